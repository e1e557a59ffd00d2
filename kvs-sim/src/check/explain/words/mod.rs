//! Puts an explanation into sentences.

mod outcome;
mod remedy;
mod rules;

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_process::data::SortedSet;
use kvs_process::model::{KVSOperation, Key, Value};
use kvs_process::process::NodeId;
use kvs_process::store::{Fault, Guarantee};

use super::{Contradiction, Explanation};
use crate::words::list;

impl Explanation {
    /// Says which guarantee is broken, what it means, and whether the store claims it.
    pub fn guarantee(&self) -> String {
        let guarantee = self.anomaly.guarantee;
        if guarantee == Guarantee::Replies
            && let Some(model) = self.config().workload().model()
        {
            return format!("The rule: {}", model.rule());
        }
        let usual = self.config().with_defaults().claims();
        let claim = match &self.claim {
            None if usual.iter().any(|claim| claim.guarantee == guarantee) => {
                "With these options, the store doesn't guarantee it.".into()
            }
            None => "This store doesn't guarantee it.".into(),
            Some(ended_by) if ended_by.is_empty() => "This store should guarantee it.".into(),
            Some(ended_by) if self.is_after_faults => {
                let faults = list(ended_by.iter().map(Fault::to_string).collect());
                format!("This store should guarantee it, because the write came after {faults}, not before.")
            }
            Some(ended_by) => format!("This store guarantees it only as long as {}.", conditions(ended_by)),
        };
        let what = match &self.contradiction {
            Contradiction::Missed { .. } => "This stale read".into(),
            Contradiction::Lost => "This lost write".into(),
            Contradiction::NotIsolated(kind, ..) => format!("This anomaly, “{}”,", kind.title()),
            _ => String::from("This"),
        };
        format!("{what} breaks {}. The rule: {} {claim}", term(guarantee), guarantee.meaning())
    }

    fn name(&self, node: NodeId) -> &str {
        self.names.name(node)
    }

    /// Returns the name of an operation's client.
    fn client(&self, index: usize) -> &str {
        self.name(self.operations[index].client())
    }

    /// Returns the key that the anomaly is about, if an operation writes it.
    fn key_in(&self, index: usize) -> Option<&Key> {
        let key = self.contradiction.key().or(self.operations[self.anomaly.subject].op().key());
        key.filter(|key| self.operations[index].op().writes(key))
    }

    /// Returns the values that an operation stores. If it writes the anomaly's key, only that key counts.
    fn puts(&self, index: usize) -> Vec<(&Key, &Value)> {
        let puts = self.operations[index].op().puts();
        match self.key_in(index) {
            Some(key) => Vec::from_iter(puts.into_iter().rfind(|(written, _)| *written == key)),
            None => puts,
        }
    }

    /// Returns what an operation wrote: `x=1`, or `the deletion of x`.
    fn written(&self, index: usize) -> String {
        let op = self.operations[index].op();
        match (&*self.puts(index), op) {
            ([], KVSOperation::Delete(key)) => format!("the deletion of {key}"),
            ([], KVSOperation::Batch(_)) if let Some(key) = self.key_in(index) => format!("the deletion of {key}"),
            ([], KVSOperation::Clear) => "the deletion of all keys".into(),
            ([], _) => format!("“{op}”"),
            (puts, _) => list(puts.iter().map(|(key, value)| format!("{key}={value}")).collect()),
        }
    }
}

/// Says that these faults don't happen: `no server crashes`.
fn conditions(faults: &SortedSet<Fault>) -> String {
    list(faults.iter().map(|fault| fault.condition().into()).collect())
}

/// Returns the values of a key: `x=1`, `x=1 and x=2`, or `no value for x`.
fn values(key: &Key, values: &[Value]) -> String {
    match values {
        [] => format!("no value for {key}"),
        _ => list(values.iter().map(|value| format!("{key}={value}")).collect()),
    }
}

/// Returns the term for a guarantee within a sentence.
fn term(guarantee: Guarantee) -> String {
    String::from(match guarantee {
        Guarantee::Linearizability => "linearizability",
        Guarantee::SequentialConsistency => "sequential consistency",
        Guarantee::CausalConvergence => "causal convergence",
        Guarantee::CausalConsistency => "causal consistency",
        Guarantee::Convergence => "eventual consistency",
        Guarantee::Durability => "durability",
        Guarantee::StrictSerializability => "strict serializability",
        Guarantee::ReadYourWrites | Guarantee::WritesFollowReads => return guarantee.name(),
        _ => return guarantee.title().to_ascii_lowercase(),
    })
}
