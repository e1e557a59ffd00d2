//! The methods of [`Stage`] that decide what a person's speech bubble says about their latest request, such as
//! `x=1 waits…` or `x is 2, was 1`.
//!
//! The bubble normally shows only what the client knows. If the request is the subject of an anomaly, such as a lost
//! write, the bubble shows that too.

use kvs_process::client::ClientNode;
use kvs_process::model::{KVSOperation, KVSResponse, Outcome, Value};
use kvs_sim::Operation;
use kvs_sim::check::AnomalyKind;

use super::Stage;
use super::layout::Seat;
use super::node::NOTE_SIZE;
use super::shapes::text_width;
use crate::player::is_open_traffic;

/// How many of the latest operations are searched for a person's requests.
const OPERATIONS_MAX: usize = 5_000;
/// The total width of text that fits into the two lines of a speech bubble, as a multiple of the width reserved for the
/// speaker (their `Seat`).
const BUBBLE_CAPACITY: f64 = 1.2;

/// The contents of a speech bubble.
pub(super) struct Speech {
    pub(super) words: String,
    /// The CSS class that styles the bubble.
    pub(super) class: &'static str,
}

impl Speech {
    fn waiting(words: String) -> Self {
        Self { words, class: "waits" }
    }

    fn neutral(words: String) -> Self {
        Self { words, class: "" }
    }

    fn good(words: String) -> Self {
        Self { words, class: "good" }
    }

    fn bad(words: String) -> Self {
        Self { words, class: "bad" }
    }
}

impl Stage<'_> {
    /// Returns the speech bubble that describes the latest request of the client drawn at `seat`, or None if that
    /// client has made no recent request.
    pub(super) fn speech(&self, seat: &Seat) -> Option<Speech> {
        let now = self.player.now();
        let mut operations = self
            .player
            .history()
            .numbered()
            .rev()
            .take(OPERATIONS_MAX)
            .filter(|(_, operation)| {
                operation.client() == seat.client && operation.called <= now && !is_open_traffic(operation.id)
            });
        let (number, operation) = operations.next()?;
        let request = match operation.op() {
            KVSOperation::Put(key, value) | KVSOperation::PutIf(key, value, _) => format!("{key}={value}"),
            other => self.request_words(other),
        };
        let Some(ended) = operation.ended.as_ref().filter(|ended| ended.at <= now) else {
            return Some(Speech::waiting(format!("{request} waits…")));
        };

        let speech = match &ended.outcome {
            Outcome::Ok(response) => {
                let earlier = operations.map(|(_, operation)| operation);
                self.describe_response(seat, operation, &request, response, earlier)
            }
            Outcome::Maybe | Outcome::MaybeClosed => Speech::neutral(format!("{request} may be saved, or not")),
            Outcome::Unavailable => Speech::neutral(format!("{request}: no reply")),
        };

        let anomaly = self.player.anomaly().filter(|anomaly| anomaly.subject == number);
        Some(match anomaly.map(|anomaly| anomaly.kind) {
            Some(AnomalyKind::LostWrite) => Speech::bad(format!("{request} was saved, and is lost")),
            // A reply with several values counts as an anomaly, because a single server would never give it. Don't mark
            // it as bad, though: stores that keep concurrent values do so on purpose.
            Some(AnomalyKind::WrongAnswer) if !has_siblings(&ended.outcome) => {
                // Replace the check mark, because it would suggest that all is well.
                Speech::bad(speech.words.replace(" ✓", " went through"))
            }
            _ => speech,
        })
    }

    /// Describes the response to an operation. `request` is the operation as text, and `earlier` yields the same
    /// person's earlier operations, latest first.
    fn describe_response<'o>(
        &self,
        seat: &Seat,
        operation: &Operation,
        request: &str,
        response: &KVSResponse,
        mut earlier: impl Iterator<Item = &'o Operation>,
    ) -> Speech {
        if response.refusal().is_some() {
            return Speech::neutral(format!("{request} is refused"));
        }

        let op = operation.op();
        let is_in_transaction = self
            .world
            .node(seat.client)
            .as_client()
            .is_some_and(ClientNode::is_in_transaction);
        if is_in_transaction && !op.puts().is_empty() {
            return Speech::neutral(format!("{request}, not committed"));
        }
        if let KVSResponse::GetAt(found) = response
            && let Some(key) = op.key()
        {
            return Speech::neutral(format!(
                "{key} is {}{}",
                found.value,
                self.version_suffix(found.version)
            ));
        }
        if response.is_confirmation() {
            let words = if op.puts().len() == 1 {
                format!("{request} is saved ✓")
            } else {
                format!("{request} ✓")
            };
            return Speech::good(words);
        }

        // Mention the previous value if it fits, so that the reader can see whether the new value is fresh or stale.
        if let Some(previous) = earlier.next()
            && let Some(words) = describe_change(previous, operation)
            && text_width(&words, NOTE_SIZE) < BUBBLE_CAPACITY * seat.width
        {
            return Speech::neutral(words);
        }
        Speech::neutral(describe_result(op, response))
    }
}

/// Whether a reply has several values for one key.
pub fn has_siblings(outcome: &Outcome) -> bool {
    matches!(outcome, Outcome::Ok(response) if response.values().is_some_and(|values| values.len() > 1))
}

/// Returns a text like `x is 2, was 1` if both operations read the same key, and each found a different single value.
fn describe_change(previous: &Operation, latest: &Operation) -> Option<String> {
    let KVSOperation::Get(key) = latest.op() else {
        return None;
    };
    let old = only_value(previous)?;
    let new = only_value(latest)?;
    (previous.op() == latest.op() && old != new).then(|| format!("{key} is {new}, was {old}"))
}

fn only_value(read: &Operation) -> Option<&Value> {
    let Outcome::Ok(response) = &read.ended.as_ref()?.outcome else {
        return None;
    };
    if let [only] = response.values()? {
        Some(only)
    } else {
        None
    }
}

/// Describes a response that returns data, such as `x is 1 and 2`.
fn describe_result(op: &KVSOperation, response: &KVSResponse) -> String {
    if let KVSOperation::Get(key) = op
        && let Some(values) = response.values()
    {
        if values.is_empty() {
            return format!("{key} has no value");
        }
        let values: Vec<&str> = values.iter().map(Value::as_str).collect();
        return format!("{key} is {}", values.join(" and "));
    }
    if op.is_command() {
        format!("{op}: {response}")
    } else {
        response.to_string()
    }
}
