//! The line of a server in real time, if it has neither a term nor fields: its values as bands in the colors of their
//! writers, and its roles.

use kvs_process::process::{NodeId, Server};

use super::{BAR, BESIDE, Diagram, role};
use crate::figure::canvas::{Canvas, END, MARGIN, START, breadth};
use crate::figure::faults::Stamp;
use crate::figure::labels::spot;
use crate::geometry::{Area, point};
use crate::player::{Held, ServerState};

/// The distance between the beginning of a band and its label, and how far that may move aside for an arrow.
const INDENT: f64 = 6.0;
const SHIFT_MAX: f64 = 80.0;
/// A role isn't named if it lasts for fewer pixels: it would only take the place of the next one.
const ROLE_MIN: f64 = 45.0;

/// A state of a server, with the part of the line for which it lasts.
type Stretch<'a> = (&'a ServerState, Area);

impl Diagram<'_> {
    pub(super) fn values(&self, canvas: &mut Canvas, node: NodeId, changes: &[&ServerState], since: Stamp) {
        let (Some(y), run) = (self.y(node), self.run) else { return };
        let mut own = changes.iter().filter(|it| it.node == node && it.step <= run.player.progress()).peekable();
        let mut stretches: Vec<Stretch<'_>> = Vec::new();
        while let Some(state) = own.next() {
            let until = own.peek().map_or(self.now, |next| next.stamp());
            if until >= since {
                stretches.push((state, self.strip(y, self.axis.x(state.stamp().max(since)), self.axis.x(until))));
            }
        }
        self.roles(canvas, &stretches);
        for (values, area) in bands(&stretches).iter().rev() {
            self.value_band(canvas, values, *area);
        }

        // Without a storage, a server may have a part with no values. Without clients, the story is about messages.
        let is_store = !run.config.client_ids().all(|client| run.hides(client));
        let is_empty = stretches.last().is_none_or(|(state, _)| state.held.is_empty());
        if is_store
            && is_empty
            && run.world.is_up(node)
            && run.world.node(node).as_server().is_some_and(Server::has_storage)
        {
            canvas.label("muted", "empty", &[spot(self.now_at - INDENT, y, END)]);
        }
    }

    /// Names each role where it begins, and draws a line above a leader.
    fn roles(&self, canvas: &mut Canvas, stretches: &[Stretch<'_>]) {
        let mut named = "";
        let mut parts = stretches.chunk_by(|(one, _), (next, _)| role(one) == role(next)).peekable();
        while let Some(part) = parts.next() {
            let ((state, first), (_, last)) = (part[0], part[part.len() - 1]);
            let (name, leads) = role(state);
            let lasts =
                last.right - first.left > ROLE_MIN && parts.peek().is_none_or(|it| role(it[0].0) != (name, true));
            let is_usual = named.is_empty() && matches!(name, "follower" | "replica" | "proxy");
            let (look, words) = if leads {
                canvas.line("stroke thick", &[point(first.left, first.top), point(last.right, first.top)]);
                ("strong", format!("★ {name}"))
            } else if name != named && lasts && !is_usual && self.run.config.takes_requests(state.node) {
                ("muted", name.into())
            } else {
                continue;
            };
            let y = first.middle().y;
            let above = [0.0, 0.3, 0.6].map(|part| spot(first.left + part * SHIFT_MAX, y - BESIDE, START));
            if !canvas.label(look, &words, &above) {
                canvas.label(look, &words, &[spot(first.left, y, START)]);
            }
            named = name;
        }
    }

    fn value_band(&self, canvas: &mut Canvas, values: &[&Held], area: Area) {
        let (hue, y) = (self.run.hue_of_value(&values[0].key, &values[0].value), area.middle().y);
        for look in ["paper", &format!("band {hue}")] {
            canvas.rounded(look, Area { left: area.left, ..area.shrunk(1.0) }, BAR / 2.0);
        }
        // Of values that change in one step, all are named if there is room.
        let all = values.iter().map(|value| value.line()).collect::<Vec<_>>().join(", ");
        let words = if breadth("strong", &all) + 2.0 * MARGIN < area.width() { all } else { values[0].line() };
        let look = format!("{hue} {}", if breadth("strong", &words) < area.width() { "strong" } else { "" });
        let room = area.width() - breadth(&look, &words) - 2.0 * MARGIN;
        let start = area.left + INDENT;
        let inside = [0.0, 0.25, 0.5, 0.75, 1.0].map(|part| spot(start + part * room.clamp(0.0, SHIFT_MAX), y, START));
        let below = [spot(start, y + BESIDE, START), spot(area.right, y + BESIDE, END)];
        // A label may jut out only of the last band.
        let fits = room >= 0.0 || area.right >= self.now_at;
        let (best, other) = if fits { (&inside[..], &below[..]) } else { (&below[..], &inside[..]) };
        if !canvas.label(&look, &words, best) {
            canvas.label(&look, &words, other);
        }
    }
}

/// Returns a band for each change of the values: those that are new, or else one that is left.
fn bands<'a>(stretches: &[Stretch<'a>]) -> Vec<(Vec<&'a Held>, Area)> {
    let (mut bands, mut before) = (Vec::<(Vec<&Held>, Area)>::new(), &[][..]);
    for (ServerState { held, .. }, area) in stretches {
        let mut values: Vec<&Held> = held.iter().filter(|value| !value.is_among(before)).collect();
        if values.is_empty() && held.len() < before.len() {
            values.extend(held.first());
        }
        if !values.is_empty() {
            bands.push((values, *area));
        } else if !held.is_empty()
            && let Some((_, last)) = bands.last_mut()
        {
            last.right = area.right;
        }
        before = held;
    }
    bands
}
