//! Extends [`Diagram`] to show a server's values and roles on its line, unless the line has
//! [status bands](crate::figure::diagram::bands).
//!
//! Whenever the server stores a new value, a band begins in the color of the client that wrote it. The server's role is
//! written above the line where it changes. All lengths are in pixels.

use kvs_process::process::{NodeId, Server};

use crate::figure::canvas::{Canvas, END, MARGIN, START, text_width};
use crate::figure::diagram::{Diagram, HALF_STRIP, LABEL_OFFSET};
use crate::figure::labels::spot;
use crate::geometry::{Area, point};
use crate::player::{RecordedState, Stamp, StoredValue};

/// The distance between the start of a band and its label.
const LABEL_INDENT: f64 = 6.0;
/// How far a label may move to the right to avoid an arrow.
const SHIFT_MAX: f64 = 80.0;
/// The shifts to try for a value's label, as fractions of the largest possible shift.
const VALUE_SHIFTS: [f64; 5] = [0.0, 0.25, 0.5, 0.75, 1.0];
/// The shifts to try for a role's label, as fractions of [`SHIFT_MAX`].
const ROLE_SHIFTS: [f64; 3] = [0.0, 0.3, 0.6];
/// The length of line that a role must cover to get a label. The label of a shorter-lived role would leave no room for
/// the next role's label.
const ROLE_LENGTH_MIN: f64 = 45.0;
/// The ordinary roles. They get no label, unless the server's line already has a label for another role.
const DEFAULT_ROLES: [&str; 3] = ["follower", "replica", "proxy"];

/// A state of a server, with the part of its line during which the state lasts.
struct StatePeriod<'a> {
    state: &'a RecordedState,
    area: Area,
}

struct ValueBand<'a> {
    /// The values to name on the band. Never empty.
    values: Vec<&'a StoredValue>,
    area: Area,
}

impl Diagram<'_> {
    /// Draws a server's values and roles from `since` to the current moment.
    pub(super) fn draw_values(&self, canvas: &mut Canvas, node: NodeId, changes: &[&RecordedState], since: Stamp) {
        let Some(y) = self.across(node) else { return };
        let progress = self.run.player.progress();
        let mut states = changes
            .iter()
            .filter(|state| state.node == node && state.step <= progress)
            .peekable();
        let mut periods = Vec::new();
        while let Some(state) = states.next() {
            let until = states.peek().map_or(self.now, |next| next.stamp());
            if until >= since {
                let area = self.strip(
                    y,
                    self.axis.position(state.stamp().max(since)),
                    self.axis.position(until),
                );
                periods.push(StatePeriod { state, area });
            }
        }

        self.draw_roles(canvas, &periods);
        for band in value_bands(&periods).iter().rev() {
            self.draw_value_band(canvas, band);
        }

        let is_empty = periods.last().is_none_or(|period| period.state.values.is_empty());
        if is_empty && self.expects_values(node) {
            canvas.label("muted", "empty", &[spot(self.now_along - LABEL_INDENT, y, END)]);
        }
    }

    /// Whether the reader would expect this node to hold values, so that it is worth saying when it has none.
    fn expects_values(&self, node: NodeId) -> bool {
        let run = self.run;
        // A scene that hides all clients is about messages rather than data.
        let shows_clients = run.config.client_ids().any(|client| !run.hides(client));
        shows_clients && run.world.is_up(node) && run.world.node(node).as_server().is_some_and(Server::has_storage)
    }

    /// Names each role where it begins, and draws a thick line along the periods in which the server leads.
    fn draw_roles(&self, canvas: &mut Canvas, periods: &[StatePeriod<'_>]) {
        let mut last_label = "";
        let mut tenures = periods
            .chunk_by(|one, next| one.state.has_same_role(next.state))
            .peekable();
        while let Some(tenure) = tenures.next() {
            let state = tenure[0].state;
            let area = Area {
                right: tenure[tenure.len() - 1].area.right,
                ..tenure[0].area
            };
            let role = state.role_name();
            if state.is_leader() {
                canvas.line(
                    "stroke thick",
                    &[point(area.left, area.top), point(area.right, area.top)],
                );
                label_role(canvas, "strong", &format!("★ {role}"), area);
                last_label = role;
                continue;
            }

            // A role in which the server doesn't lead only gets a label if that tells the reader something new. For
            // example, if the server is about to lead under the same role name, the starred label that follows is
            // enough.
            let next_state = tenures.peek().map(|next| next[0].state);
            let is_labeled_next = next_state.is_some_and(|next| next.is_leader() && next.role_name() == role);
            let is_default = last_label.is_empty() && DEFAULT_ROLES.contains(&role);
            let is_informative = role != last_label && !is_labeled_next && !is_default;
            if is_informative && area.width() > ROLE_LENGTH_MIN && self.run.config.takes_requests(state.node) {
                label_role(canvas, "muted", role, area);
                last_label = role;
            }
        }
    }

    fn draw_value_band(&self, canvas: &mut Canvas, ValueBand { values, area }: &ValueBand<'_>) {
        let hue = self.run.hue_of_value(&values[0].key, &values[0].value);
        let shape = Area {
            left: area.left,
            ..area.shrunk(1.0)
        };
        canvas.rounded("paper", shape, HALF_STRIP / 2.0);
        canvas.rounded(&format!("band {hue}"), shape, HALF_STRIP / 2.0);

        // If several values changed in one step, name them all if they fit, and otherwise only the first.
        let all = values.iter().map(|value| value.line()).collect::<Vec<_>>().join(", ");
        let text = if text_width("strong", &all) + 2.0 * MARGIN < area.width() {
            all
        } else {
            values[0].line()
        };
        let font = if text_width("strong", &text) < area.width() {
            "strong"
        } else {
            ""
        };
        let look = format!("{hue} {font}");

        let x = area.left + LABEL_INDENT;
        let y = area.middle().y;
        let slack = area.width() - text_width(&look, &text) - 2.0 * MARGIN;
        let inside = VALUE_SHIFTS.map(|fraction| spot(x + fraction * slack.clamp(0.0, SHIFT_MAX), y, START));
        let below = [
            spot(x, y + LABEL_OFFSET, START),
            spot(area.right, y + LABEL_OFFSET, END),
        ];

        // The label of the latest band may stick out on the right, because no other band follows.
        let fits_inside = slack >= 0.0 || area.right >= self.now_along;
        let choices: [&[_]; 2] = if fits_inside {
            [&inside, &below]
        } else {
            [&below, &inside]
        };
        for spots in choices {
            if canvas.label(&look, &text, spots) {
                return;
            }
        }
    }
}

/// Writes a role above the start of an area, or inside the area if there is no room above.
fn label_role(canvas: &mut Canvas, look: &str, text: &str, area: Area) {
    let y = area.middle().y;
    let above = ROLE_SHIFTS.map(|fraction| spot(area.left + fraction * SHIFT_MAX, y - LABEL_OFFSET, START));
    if !canvas.label(look, text, &above) {
        canvas.label(look, text, &[spot(area.left, y, START)]);
    }
}

/// Returns a band for each change to a server's values.
fn value_bands<'a>(periods: &[StatePeriod<'a>]) -> Vec<ValueBand<'a>> {
    let mut bands = Vec::new();
    let mut values_before: &[StoredValue] = &[];
    for &StatePeriod { state, area } in periods {
        let new_values: Vec<&StoredValue> = state
            .values
            .iter()
            .filter(|value| !value.is_among(values_before))
            .collect();
        if !new_values.is_empty() {
            bands.push(ValueBand {
                values: new_values,
                area,
            });
        } else if let Some(remaining) = state.values.first() {
            if state.values.len() < values_before.len() {
                // A value was removed, so the previous band's label may no longer be true. Start a new band with a
                // value that the server still has.
                bands.push(ValueBand {
                    values: vec![remaining],
                    area,
                });
            } else if let Some(previous) = bands.last_mut() {
                previous.area.right = area.right;
            }
        }
        values_before = &state.values;
    }
    bands
}
