//! Puts an explanation into sentences.
//!
//! [`outcome`] says what the clients saw, [`rules`] adds background on how the store works, and [`fix`] says what
//! prevents the anomaly. This file names the broken guarantee, and has the phrases that all of them share.

mod fix;
mod outcome;
mod rules;

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_process::data::SortedSet;
use kvs_process::model::{KVSOperation, Key, Value};
use kvs_process::process::NodeId;
use kvs_process::store::{Fault, Guarantee};
use kvs_sim::words::list;

use super::{Contradiction, Explanation, follows_rules};

impl Explanation {
    /// Says which guarantee is broken, what it means, and whether the store claims it.
    pub fn guarantee(&self) -> String {
        let guarantee = self.anomaly.guarantee;
        if guarantee == Guarantee::Replies
            && let Some(model) = self.config().workload().model()
        {
            return format!("The rule: {}", model.rule());
        }

        let what = match &self.contradiction {
            Contradiction::Missed { .. } => "This stale read".into(),
            Contradiction::Lost => "This lost write".into(),
            Contradiction::NotIsolated { phenomenon, .. } => format!("This anomaly, “{}”,", phenomenon.title()),
            _ => String::from("This"),
        };
        format!(
            "{what} breaks {}. That guarantee says, “{}” {}",
            guarantee.term(),
            guarantee.meaning(),
            self.describe_claim()
        )
    }

    /// Says whether the store claims the broken guarantee, and under which conditions.
    fn describe_claim(&self) -> String {
        let default_claims = self.config().store_defaults().claims();
        let is_claimed_by_default = default_claims
            .iter()
            .any(|claim| claim.guarantee == self.anomaly.guarantee);
        match &self.claim_ended_by {
            None if is_claimed_by_default => "With these options, the store doesn't guarantee it.".into(),
            None => "This store doesn't guarantee it.".into(),
            Some(ended_by) if ended_by.is_empty() && !follows_rules(self.config()) => {
                "With safe options, this store guarantees it.".into()
            }
            Some(ended_by) if ended_by.is_empty() => "This store should guarantee it.".into(),
            Some(ended_by) if self.is_after_faults => {
                let faults = list(ended_by.iter().map(Fault::to_string).collect());
                format!("This store should guarantee it, because the write came after {faults}, not before.")
            }
            Some(ended_by) => format!("This store guarantees it only as long as {}.", conditions(ended_by)),
        }
    }

    fn name(&self, node: NodeId) -> &str {
        self.names.name(node)
    }

    /// Returns the name of an operation's client.
    fn client(&self, index: usize) -> &str {
        self.name(self.operations[index].client())
    }

    /// Returns the key that the anomaly is about, if the operation with this index writes it.
    fn anomaly_key_written_by(&self, index: usize) -> Option<&Key> {
        let key = self
            .contradiction
            .key()
            .or(self.operations[self.anomaly.subject].op().key());
        key.filter(|key| self.operations[index].op().writes(key))
    }

    /// Returns the key-value pairs that the operation at `index` writes. If one of them is for the key that the anomaly
    /// is about, returns only that pair.
    fn puts(&self, index: usize) -> Vec<(&Key, &Value)> {
        let puts = self.operations[index].op().puts();
        match self.anomaly_key_written_by(index) {
            Some(key) => Vec::from_iter(puts.into_iter().rfind(|(written, _)| *written == key)),
            None => puts,
        }
    }

    /// Describes what an operation wrote, such as `x=1` or `the deletion of x`.
    fn describe_write(&self, index: usize) -> String {
        if let Some(deleted) = self.deleted_by(index) {
            return format!("the deletion of {deleted}");
        }
        match &*self.puts(index) {
            [] => format!("“{}”", self.operations[index].op()),
            puts => list(puts.iter().map(|(key, value)| format!("{key}={value}")).collect()),
        }
    }

    /// Names the keys that an operation deletes, if it stores no value.
    fn deleted_by(&self, index: usize) -> Option<String> {
        match (&*self.puts(index), self.operations[index].op()) {
            ([], KVSOperation::Delete(key)) => Some(format!("{key}")),
            ([], KVSOperation::Batch(_)) => self.anomaly_key_written_by(index).map(|key| format!("{key}")),
            ([], KVSOperation::Clear) => Some("all keys".into()),
            _ => None,
        }
    }
}

/// Says that these faults don't happen, for example `no server crashes`.
fn conditions(faults: &SortedSet<Fault>) -> String {
    list(faults.iter().map(|fault| fault.condition().into()).collect())
}

/// Describes the values of a key, such as `x=1`, `x=1 and x=2`, or `no value for x`.
fn describe_values(key: &Key, values: &[Value]) -> String {
    match values {
        [] => format!("no value for {key}"),
        _ => list(values.iter().map(|value| format!("{key}={value}")).collect()),
    }
}
