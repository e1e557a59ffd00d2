//! What an author, or a store's page, decides about the stage.

use std::sync::Arc;

use kvs_process::message::Call;
use kvs_process::model::transaction::TransactionOp;
use kvs_process::model::{KVSOperation, Key, Keyless, Value};
use kvs_process::process::NodeId;
use kvs_sim::Input;

use crate::player::Player;

/// The direction of a stage. The default shows all nodes, without buttons.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StageOptions {
    /// The names of the nodes and of the kinds of messages to leave out.
    pub hidden: Vec<String>,
    /// The buttons below the people.
    pub buttons: Vec<RequestButton>,
    /// A few words below a server, or above a person.
    pub notes: Vec<(NodeId, String)>,
    /// Whether the servers that answered the last write and the last read are outlined.
    pub shows_quorums: bool,
    /// Whether each server has a clock. Otherwise, only those whose clock is wrong have one.
    pub shows_clocks: bool,
    /// Whether the servers of a site stand in a line. Each shard is a row then, and each layer of roles a column.
    pub shows_sites: bool,
    /// Whether there is room above the cluster for the time of a request that is followed.
    pub shows_latency: bool,
    /// Whether a server that gossips shows how many rumors it spreads.
    pub shows_rumors: bool,
    /// The fields of the servers' cards, as a schedule names them. The stage shows those that the store offers.
    pub card: Vec<String>,
    /// The only key of the story. Tokens show its values without it.
    pub key: Option<Key>,
    /// Whether the stage takes no clicks now.
    pub is_locked: bool,
}

/// A button with which a person sends a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RequestButton {
    /// The person.
    pub client: NodeId,
    /// The request.
    pub call: Arc<Call>,
    /// Its text. Without one, the text names the request, and a put of a number offers a new number each time.
    pub label: Option<String>,
}

impl StageOptions {
    /// Returns the direction of a store's page: the first two people can write and read.
    pub fn for_play(player: &Player) -> Self {
        let config = player.config();
        let calls = u32::try_from(player.inputs_done()).unwrap_or(u32::MAX);
        let mut requests: Vec<KVSOperation> = match config.workload().object() {
            Some(object) => {
                let updates = object.updates.iter().map(|update| update.request((update.argument)(calls + 1)));
                updates.chain([KVSOperation::Keyless(Keyless::Read)]).collect()
            }
            None => [false, true].into_iter().filter_map(usual).collect(),
        };
        if config.servers_run_transactions() {
            requests.insert(0, KVSOperation::Transaction(TransactionOp::Begin));
            requests.push(KVSOperation::Transaction(TransactionOp::Commit));
        }
        let mut buttons = Vec::new();
        for client in config.client_ids().take(2) {
            for op in &requests {
                buttons.push(RequestButton { client, call: Arc::new(Call { op: op.clone(), to: None }), label: None });
            }
        }
        buttons.dedup();
        Self { buttons, ..Self::default() }
    }

    pub(super) fn note_at(&self, node: NodeId) -> Option<&str> {
        self.notes.iter().find(|(noted, _)| *noted == node).map(|(_, note)| note.as_str())
    }

    /// Iterates over the servers that the buttons of a person name.
    pub(super) fn servers_of(&self, client: NodeId) -> impl Iterator<Item = NodeId> {
        self.buttons_of(client).filter_map(|(_, button)| button.call.to)
    }

    /// Iterates over the buttons of a person, with their positions among all buttons.
    pub(super) fn buttons_of(&self, client: NodeId) -> impl Iterator<Item = (usize, &RequestButton)> {
        self.buttons.iter().enumerate().filter(move |(_, button)| button.client == client)
    }
}

/// Returns `get x` or `put x=1`.
fn usual(reads: bool) -> Option<KVSOperation> {
    let key = Key::new("x").ok()?;
    Some(if reads { KVSOperation::Get(key) } else { KVSOperation::Put(key, Value::new("1").ok()?) })
}

impl RequestButton {
    /// Returns the request that a click sends at the present.
    pub fn input(&self, player: &Player) -> Input {
        Input::Call { client: self.client, call: Arc::new(Call { op: self.op(player), to: self.call.to }) }
    }

    pub(super) fn op(&self, player: &Player) -> KVSOperation {
        let (KVSOperation::Put(key, first), None) = (&self.call.op, &self.label) else { return self.call.op.clone() };
        let mut value = first.clone();
        // Values are offered in ascending order, so one pass finds the first that is new.
        for (_, input) in &player.recording().inputs()[..player.inputs_done()] {
            if let Input::Call { call, .. } = input
                && call.op.puts().contains(&(key, &value))
            {
                value = next_number(&value).unwrap_or(value);
            }
        }
        KVSOperation::Put(key.clone(), value)
    }
}

/// Returns 2 after 1, and 2222 after 1111. None if the value is no number.
fn next_number(value: &Value) -> Option<Value> {
    let (digits, number) = (value.as_str().as_bytes(), value.as_str().parse::<u64>().ok()?);
    let is_like_a_pin = digits.len() > 2 && digits[0] != b'9' && digits.iter().all(|digit| *digit == digits[0]);
    let step = if is_like_a_pin { "1".repeat(digits.len()).parse().ok()? } else { 1 };
    Value::new(&number.checked_add(step)?.to_string()).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_count_up_and_words_stay() {
        let next = |text| next_number(&Value::new(text).unwrap()).map(|value| value.to_string());
        let nexts = ["1", "11", "1111", "9999", "noon"].map(next);
        assert_eq!(nexts, [Some("2"), Some("12"), Some("2222"), Some("10000"), None].map(|it| it.map(String::from)));
    }
}
