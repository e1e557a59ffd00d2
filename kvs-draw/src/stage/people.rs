//! Draws clients as people: a colored figure, a bubble with the last reply, and buttons.

use kvs_process::client::ClientNode;
use kvs_process::model::{KVSOperation, KVSResponse, Outcome, Value};
use kvs_process::process::NodeId;
use kvs_sim::Operation;
use kvs_sim::check::AnomalyKind;

use super::layout::Seat;
use super::servers::{Parts, SMALL};
use super::shapes::{button, circle, group, path, rect, room_in, size_for, step, text, width_of};
use super::{Interaction, Stage};
use crate::geometry::{Area, Point, point};
use crate::markup::{Element, element};
use crate::player::is_of_crowd;
use crate::text::{shortened, wrapped};

/// A head and shoulders, 40 pixels wide and 46 high.
const FIGURE: &str = "M0-24a11 11 0 1 0 .01 0ZM-20 22a20 21 0 0 1 40 0Z";
/// How many of the latest operations are searched for a person's last one.
const OPERATIONS_MAX: usize = 5_000;
/// A person with less width than this has no bubble, and the name is below the figure.
const WIDTH_MIN: f64 = 84.0;
/// A text of this many times a person's width fits into the two lines of a bubble.
const TWO_LINES: f64 = 1.2;

impl Stage<'_> {
    pub(super) fn people(&self, interaction: &Interaction, taken: &mut Vec<Area>) -> Vec<Element> {
        self.layout.seats.iter().map(|seat| self.person(seat, interaction, taken)).collect()
    }

    fn person(&self, seat: &Seat, interaction: &Interaction, taken: &mut Vec<Area>) -> Element {
        let (name, is_tight) = (self.name(seat.client), seat.width < WIDTH_MIN);
        let size = size_for(name, seat.width - if is_tight { 2.0 } else { 34.0 }, (9.5, 14.0));
        // The figure's position and scale, and the name's position.
        let (figure, scale, label) = match (seat.is_small, is_tight) {
            (false, _) => (point(0.0, 0.0), 1.0, point(0.0, 35.0)),
            (true, false) => (point(-width_of(name, size) / 2.0 - 2.0, 0.0), 0.68, point(16.0, 7.0)),
            (true, true) => (point(0.0, -18.0), 0.68, point(0.0, 7.0)),
        };
        let body = path("body", FIGURE).with("transform", format!("scale({scale})"));
        let elements = vec![circle("reach", 30.0), group("", figure).child(body)];
        let mut parts = Parts { origin: seat.at, taken, elements };
        parts.text("name", label, size, name);
        let told = self.told(seat);
        let mut top = -27.0 * scale;
        if let Some((tone, words)) = &told
            && !is_tight
            && !self.has_old_news(seat.client)
        {
            top = bubble(&mut parts, point(figure.x, top), seat.width - 4.0, tone, words);
        }
        if let Some(note) = self.direction.note_at(seat.client) {
            let above = self.layout.whole.keep_inside(seat.at + point(0.0, top - 10.0), width_of(note, SMALL), SMALL);
            parts.text("remark", above - seat.at, SMALL, note);
        }
        let told = told.map_or_else(|| "No request yet".into(), |(_, words)| words);
        let node = self.node(seat.client, seat.at, &format!("person f-{}", self.hue_of(seat.client)), interaction);
        let label = format!("{name}, client. {told}. Press Enter for other requests.");
        button(node, self.is_node_stop(seat.client, interaction), label).children(parts.elements)
    }

    /// Whether a person's latest request had ended before the one that is followed began. Its reply would distract.
    fn has_old_news(&self, client: NodeId) -> bool {
        let Some(followed) = self.followed else { return false };
        let ended = self.player.last_operation_of(client).and_then(|operation| operation.ended.as_ref());
        ended.is_some_and(|ended| ended.at <= followed.path.called)
    }

    /// Returns the tone and the words for a person's latest request.
    fn told(&self, seat: &Seat) -> Option<(&'static str, String)> {
        let (client, now) = (seat.client, self.player.now());
        let latest = self.player.history().numbered().rev().take(OPERATIONS_MAX);
        let mut own = latest.filter(|(_, it)| it.client() == client && it.called <= now && !is_of_crowd(it.id));
        let (number, operation) = own.next()?;
        let request = match operation.op() {
            KVSOperation::Put(key, value) | KVSOperation::PutIf(key, value, _) => format!("{key}={value}"),
            other => self.request_words(other),
        };
        let Some(ended) = operation.ended.as_ref().filter(|ended| ended.at <= now) else {
            return Some(("waits", format!("{request} waits…")));
        };
        let anomaly = self.player.anomaly().filter(|anomaly| anomaly.subject == number);
        let is_in_transaction = self.world.node(client).as_client().is_some_and(ClientNode::has_begun);
        let (tone, words) = match &ended.outcome {
            Outcome::Ok(response) if response.refusal().is_some() => ("", format!("{request} is refused")),
            Outcome::Ok(_) if is_in_transaction && !operation.op().puts().is_empty() => {
                ("", format!("{request}, not committed"))
            }
            Outcome::Ok(KVSResponse::GetAt(found)) if let Some(key) = operation.op().key() => {
                ("", format!("{key} is {}{}", found.value, self.version_words(found.version)))
            }
            Outcome::Ok(response) if response.is_confirmation() && operation.op().puts().len() == 1 => {
                ("good", format!("{request} is saved ✓"))
            }
            Outcome::Ok(response) if response.is_confirmation() => ("good", format!("{request} ✓")),
            // Whether a value is new or stale shows only beside the one that the person has read before.
            Outcome::Ok(_)
                if let Some((_, previous)) = own.next()
                    && let Some(words) = change(previous, operation)
                    && width_of(&words, SMALL) < TWO_LINES * seat.width =>
            {
                ("", words)
            }
            Outcome::Ok(response) => ("", answer(operation, response)),
            Outcome::Maybe | Outcome::MaybeClosed => ("", format!("{request} may be saved, or not")),
            Outcome::Unavailable => ("", format!("{request}: no reply")),
        };
        Some(match anomaly.map(|anomaly| anomaly.kind) {
            Some(AnomalyKind::LostWrite) => ("bad", format!("{request} was saved, and is lost")),
            // No single copy returns siblings, but a store that keeps them does so on purpose.
            Some(AnomalyKind::WrongAnswer) if !has_siblings(&ended.outcome) => {
                ("bad", words.replace(" ✓", " went through"))
            }
            _ => (tone, words),
        })
    }

    pub(super) fn buttons(&self) -> Vec<Element> {
        let mut all = Vec::new();
        for seat in &self.layout.seats {
            let writes = self.direction.buttons_of(seat.client).any(|(_, each)| each.call.op.is_write());
            for ((index, each), area) in self.direction.buttons_of(seat.client).zip(&seat.buttons) {
                let op = each.op(self.player);
                let label = each.label.clone().unwrap_or_else(|| match op {
                    KVSOperation::Put(..) | KVSOperation::PutIf(..) => format!("write {}", self.request_words(&op)),
                    _ => self.request_words(&op),
                });
                let form = if writes && !op.is_write() { "hollow" } else { "solid" };
                let size = size_for(&label, area.width() - 10.0, (10.5, 14.0));
                let action = element("g")
                    .key(index.to_string())
                    .with("class", format!("action {form} f-{}", self.hue_of(seat.client)))
                    .with("data-button", index.to_string())
                    .with("aria-disabled", self.direction.is_locked.to_string())
                    .child(rect("reach", area.shrunk(-3.5), 0.0))
                    .child(rect("body", *area, 8.0))
                    .child(text("", area.middle(), size, &shortened(&label, room_in(area.width() - 6.0, size))));
                all.push(button(action, true, format!("{}: {label}", self.name(seat.client))));
            }
        }
        all
    }
}

/// Whether a reply has several values.
pub fn has_siblings(outcome: &Outcome) -> bool {
    matches!(outcome, Outcome::Ok(response) if response.values().is_some_and(|values| values.len() > 1))
}

/// Returns `gate is A1, was B2` if two reads of a key have each found one value, and these differ.
fn change(previous: &Operation, latest: &Operation) -> Option<String> {
    let KVSOperation::Get(key) = latest.op() else { return None };
    let (old, new) = (only_value(previous)?, only_value(latest)?);
    (previous.op() == latest.op() && old != new).then(|| format!("{key} is {new}, was {old}"))
}

fn only_value(read: &Operation) -> Option<&Value> {
    let Outcome::Ok(response) = &read.ended.as_ref()?.outcome else { return None };
    if let [only] = response.values()? { Some(only) } else { None }
}

/// Puts the reply to a read into words.
fn answer(operation: &Operation, response: &KVSResponse) -> String {
    match (operation.op(), response.values()) {
        (KVSOperation::Get(key), Some([])) => format!("{key} has no value"),
        (KVSOperation::Get(key), Some(values)) => {
            let values: Vec<&str> = values.iter().map(Value::as_str).collect();
            format!("{key} is {}", values.join(" and "))
        }
        (op, _) if op.is_command() => format!("{op}: {response}"),
        _ => response.to_string(),
    }
}

/// Draws a speech bubble with its tip at a point, within a width around the person. Returns its upper edge.
fn bubble(parts: &mut Parts<'_>, tip: Point, width: f64, tone: &str, words: &str) -> f64 {
    let is_short = width_of(words, 13.0) <= width - 16.0;
    let size = if is_short { size_for(words, width - 16.0, (13.0, 14.0)) } else { 12.5 };
    let lines = wrapped(words, room_in(width - 15.0, size));
    let wide = lines.iter().map(|line| width_of(line, size)).fold(28.0, f64::max) + 16.0;
    let high = lines.len() as f64 * (size + 2.0) + 11.0;
    let middle = Area::around(tip - point(tip.x, 0.0), width, f64::MAX).keep_inside(tip, wide, high);
    let area = Area::around(point(middle.x, tip.y - 7.0 - high / 2.0), wide, high);
    parts.taken.push(Area::around(parts.origin + area.middle(), wide, high));
    let tail = step("M", tip + point(-6.0, -7.7)) + &step("L", tip) + &step("L", tip + point(6.0, -7.7));
    let mut bubble = element("g").key("bubble").with("class", format!("bubble {tone}"));
    bubble = bubble.child(rect("box", area, 9.0)).child(path("box", tail));
    for (row, line) in lines.iter().enumerate() {
        let y = area.top + 5.5 + (size + 2.0) * (row as f64 + 0.5);
        bubble = bubble.child(text("", point(middle.x, y), size, line));
    }
    parts.elements.push(bubble);
    area.top
}
