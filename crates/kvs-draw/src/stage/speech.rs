//! Decides what a person's speech bubble says, such as `x=1 waits…` or `x is 2, was 1`.
//!
//! The bubble normally shows only what the client knows. If the request is the subject of an anomaly, such as a lost
//! write, the bubble shows that too.

use kvs_explain::rounds::Episode;
use kvs_player::{Player, is_open_traffic};
use kvs_process::client::ClientNode;
use kvs_process::message::Message;
use kvs_process::model::{KVSOperation, KVSResponse, OperationKind, Outcome, Value};
use kvs_process::process::NodeId;
use kvs_sim::check::AnomalyKind;
use kvs_sim::{Input, Operation, TraceEvent};

use super::options::StageOptions;
use super::style::Class;
use super::view::ClusterView;

/// How many of the latest operations are searched for a person's requests.
const OPERATIONS_MAX: usize = 5_000;
/// How many of the latest trace entries are searched for a notification.
const ENTRIES_MAX: usize = 5_000;
/// The most bytes that a bubble spends on comparing a read with the one before it.
const COMPARISON_LENGTH_MAX: usize = 26;

/// The contents of a speech bubble.
pub(super) struct Speech {
    pub(super) words: String,
    /// The CSS class that styles the bubble.
    pub(super) class: Class,
}

impl Speech {
    fn waiting(words: String) -> Self {
        Self {
            words,
            class: Class::Waits,
        }
    }

    fn neutral(words: String) -> Self {
        Self {
            words,
            class: Class::Plain,
        }
    }

    fn good(words: String) -> Self {
        Self {
            words,
            class: Class::Good,
        }
    }

    fn bad(words: String) -> Self {
        Self {
            words,
            class: Class::Bad,
        }
    }
}

/// A client with a speech bubble.
pub(super) struct Speaker<'a> {
    pub(super) view: &'a ClusterView<'a>,
    pub(super) client: NodeId,
}

/// Returns the words on a client's card: her latest request, its result, or a notification.
pub fn words_of_client(player: &Player, options: &StageOptions, client: NodeId) -> Option<String> {
    let view = &ClusterView::new(player, options);
    Some(Speaker { view, client }.speech()?.words)
}

impl Speaker<'_> {
    /// Returns what the client has heard or asked last, or `None` if there is nothing to say.
    pub(super) fn speech(&self) -> Option<Speech> {
        self.notification().or_else(|| self.latest_request())
    }

    /// Whether the user has moved on to something else since the client's last request ended.
    pub(super) fn is_past(&self) -> bool {
        let player = self.view.player;
        let mut operations = player.history().latest(player.now()).take(OPERATIONS_MAX);
        let own = operations.find(|operation| operation.client() == self.client);
        let Some(ended) = own.and_then(|operation| operation.ended.as_ref()) else {
            return false;
        };
        let mut inputs = player.past_inputs().iter().rev();
        let action = inputs.find(|(_, input)| Episode::begins_with(input));
        action.is_some_and(|(at, _)| at.time > ended.at)
    }

    /// Describes a new subscription or its latest notification, unless a call or a reply has followed it.
    pub(super) fn notification(&self) -> Option<Speech> {
        if !self.view.config.supports(OperationKind::Subscribe) {
            return None;
        }
        let mut recent = self.view.player.trace().iter().rev().take(ENTRIES_MAX);
        let latest = recent.find(|entry| match entry.event {
            TraceEvent::ToOutside { node, .. } => node == self.client,
            TraceEvent::Input(Input::Watch { client, .. }) => client == self.client,
            _ => false,
        })?;
        Some(Speech::neutral(match &latest.event {
            TraceEvent::ToOutside {
                message: Message::Noticed(report),
                ..
            } => format!("notified: {:#}", report.notice),
            TraceEvent::Input(Input::Watch { watch, .. }) if watch.is_on => {
                format!("subscribes at {}", self.view.name(watch.server))
            }
            _ => return None,
        }))
    }

    fn latest_request(&self) -> Option<Speech> {
        let (number, operation) = self.view.player.own_operation_of(self.client)?;
        let request = match operation.op() {
            KVSOperation::Put(key, value) | KVSOperation::PutIf(key, value, _) => format!("{key}={value}"),
            other => self.view.options.request_words(other),
        };
        let Some(ended) = &operation.ended else {
            return Some(Speech::waiting(match self.view.player.waiting_calls(self.client) {
                0 => format!("{request} waits…"),
                queued => format!("{request} waits… (+{queued} queued)"),
            }));
        };

        let speech = match &ended.outcome {
            Outcome::Ok(response) => self.describe_response(operation, *number, &request, response),
            Outcome::Maybe | Outcome::MaybeClosed => Speech::neutral(format!("{request}: outcome unknown")),
            Outcome::Unavailable => Speech::neutral(format!("{request}: no reply")),
        };

        let anomaly = self.view.player.anomaly().filter(|anomaly| anomaly.subject == *number);
        Some(match anomaly.map(|anomaly| anomaly.kind) {
            Some(AnomalyKind::LostWrite) => Speech::bad(format!("{request} confirmed, but lost")),
            // A check mark would suggest that all is well.
            Some(AnomalyKind::WrongAnswer) if speech.class == Class::Good => {
                Speech::bad(format!("{request} went through"))
            }
            // A reply with several values counts as an anomaly, because a single server would never give it. Don't mark
            // it as bad, though: stores that keep concurrent values do so on purpose.
            Some(AnomalyKind::WrongAnswer) if !has_siblings(&ended.outcome) => Speech::bad(speech.words),
            _ => speech,
        })
    }

    /// Describes the response to the operation with this number. `request` is the operation as text.
    fn describe_response(&self, operation: &Operation, number: usize, request: &str, response: &KVSResponse) -> Speech {
        if response.refusal().is_some() {
            return Speech::neutral(format!("{request} is refused"));
        }

        let op = operation.op();
        let is_in_transaction = self
            .view
            .world
            .node(self.client)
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
                self.view.version_suffix(found.version)
            ));
        }
        if response.is_confirmation() {
            let words = if op.puts().len() == 1 {
                format!("{request} confirmed ✓")
            } else {
                format!("{request} ✓")
            };
            return Speech::good(words);
        }

        // Mention the previous value if it fits, so that the reader can see whether the new value is fresh or stale.
        if let Some(previous) = self.operation_before(number)
            && let Some(words) = describe_change(previous, operation)
            && words.len() <= COMPARISON_LENGTH_MAX
        {
            return Speech::neutral(words);
        }
        Speech::neutral(describe_result(op, response))
    }

    /// Returns the person's request before the operation with this number, unless that was long ago.
    fn operation_before(&self, number: usize) -> Option<&Operation> {
        let history = self.view.player.history();
        let earlier = (0..number).rev().take(OPERATIONS_MAX);
        earlier
            .map_while(|number| history.operation(number))
            .find(|operation| operation.client() == self.client && !is_open_traffic(operation.id))
    }
}

/// Whether a reply has several values for one key.
fn has_siblings(outcome: &Outcome) -> bool {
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
    if let KVSOperation::Batch(_) = op {
        format!("batch: {response}")
    } else if op.is_command() {
        format!("{op}: {response}")
    } else {
        response.to_string()
    }
}
