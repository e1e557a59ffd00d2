//! Extends [`Diagram`] to write a server's role, such as "backup", above its line wherever the role changes.
//!
//! All lengths are in pixels.

use kvs_process::process::NodeId;
use kvs_process::status::ServerRole;

use super::periods::StatePeriod;
use crate::figure::canvas::{Canvas, START};
use crate::figure::diagram::{Diagram, LABEL_OFFSET};
use crate::figure::labels::spot;
use crate::figure::look::{Look, MUTED, STROKE, STRONG, THICK};
use crate::geometry::{Area, point};

/// The distances by which a label may move to the right to avoid an arrow.
const LABEL_SHIFTS: [f64; 3] = [0.0, 24.0, 48.0];
/// The length of line that a role must cover to get a label, unless the server leads. The label of a shorter-lived role
/// would leave no room for the next role's label.
const ROLE_LENGTH_MIN: f64 = 45.0;
/// The roles that go without saying. They only get a label after a label for another role.
const DEFAULT_ROLES: [ServerRole; 3] = [ServerRole::Follower, ServerRole::Replica, ServerRole::Proxy];

/// A part of a server's line in which the server keeps its role, and neither starts nor stops leading.
struct Tenure {
    /// None if the server is down or reports no status.
    role: Option<ServerRole>,
    is_leader: bool,
    area: Area,
}

impl Diagram<'_> {
    /// Names each role where it begins, and draws a thick line along the periods in which the server leads.
    pub(super) fn draw_roles(&self, canvas: &mut Canvas, node: NodeId, periods: &[StatePeriod<'_>]) {
        let mut last_labeled = None;
        let mut tenures = tenures(periods).peekable();
        while let Some(Tenure { role, is_leader, area }) = tenures.next() {
            let is_notable = is_leader || (area.width() > ROLE_LENGTH_MIN && self.run.config.takes_requests(node));
            if !is_notable {
                continue;
            }
            let Some(role) = role else {
                // After a long time without a role, label the next role as if it were the first on the line.
                last_labeled = None;
                continue;
            };

            if is_leader {
                draw_leading_role(canvas, role, area);
                last_labeled = Some(role);
            } else if is_informative(role, last_labeled, tenures.peek()) {
                label_role(canvas, MUTED, role.name(), area);
                last_labeled = Some(role);
            }
        }
    }
}

/// Joins consecutive periods that have the same role.
fn tenures(periods: &[StatePeriod<'_>]) -> impl Iterator<Item = Tenure> {
    periods
        .chunk_by(|one, next| one.state.has_same_role(next.state))
        .map(|chunk| Tenure {
            role: chunk[0].state.role(),
            is_leader: chunk[0].state.is_leader(),
            area: Area {
                right: chunk[chunk.len() - 1].area.right,
                ..chunk[0].area
            },
        })
}

/// Whether a label for a role in which the server doesn't lead would tell the reader something new.
fn is_informative(role: ServerRole, last_labeled: Option<ServerRole>, next: Option<&Tenure>) -> bool {
    // If the server is about to lead in the same role, the label that it gets then is enough.
    if next.is_some_and(|next| next.is_leader && next.role == Some(role)) {
        return false;
    }
    match last_labeled {
        Some(previous) => role != previous,
        None => !DEFAULT_ROLES.contains(&role),
    }
}

fn draw_leading_role(canvas: &mut Canvas, role: ServerRole, area: Area) {
    let top_edge = [point(area.left, area.top), point(area.right, area.top)];
    canvas.line(STROKE + THICK, &top_edge);
    label_role(canvas, STRONG, &format!("★ {}", role.name()), area);
}

/// Writes a role above the start of an area, or inside the area if there is no room above.
fn label_role(canvas: &mut Canvas, look: Look, text: &str, area: Area) {
    let y = area.middle().y;
    let above = LABEL_SHIFTS.map(|shift| spot(area.left + shift, y - LABEL_OFFSET, START));
    let is_placed = canvas.label(look, text, &above);
    if !is_placed {
        canvas.label(look, text, &[spot(area.left, y, START)]);
    }
}
