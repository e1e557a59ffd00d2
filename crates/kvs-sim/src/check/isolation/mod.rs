//! Judges how well a run isolates its transactions.
//!
//! This module numbers the keys and values that clients saw, and passes their transactions to
//! [`kvs_check::transactions`]. If the checker finds an anomaly, [`cycle`] reduces it to its simplest form, and
//! [`words`] describes it.

mod cycle;
mod words;

use alloc::string::String;
use alloc::vec::Vec;

use kvs_check::numbers::{Numbering, number};
use kvs_check::transactions::{IsolationLevel, MicroOp, Phenomenon, Transaction, check};
use kvs_check::{Budget, Verdict};
use kvs_process::model::{Key, Value};
use kvs_process::store::{ClusterConfig, Guarantee, Names};

use self::cycle::DependencyCycle;
use super::observed::{ObservedTransaction, transactions};
use super::proof::Proof;
use crate::History;

/// The isolation levels that stores with transactions can guarantee, weakest first.
const LEVELS: [(Guarantee, IsolationLevel); 3] = [
    (Guarantee::ReadCommitted, IsolationLevel::ReadCommitted),
    (Guarantee::SnapshotIsolation, IsolationLevel::StrongSnapshot),
    (Guarantee::StrictSerializability, IsolationLevel::StrictSerializable),
];

/// Transactions that were not isolated from each other.
pub struct IsolationFailure {
    /// The kind of failure.
    pub phenomenon: Phenomenon,
    pub(super) proof: Proof,
    /// Says who read what and who changed it, without the name of the phenomenon.
    pub description: String,
    /// The operations that missed or overwrote another transaction's write, as indices into the history.
    pub conflicts: Vec<usize>,
}

/// Judges the strongest isolation level that a store claims. Returns `None` if it claims no isolation.
///
/// `history` must start from an empty store. The check doesn't look at the servers' state, so it also works on a
/// history recorded from real processes.
pub fn judge_isolation(config: &ClusterConfig, history: &History) -> Option<Verdict<Proof>> {
    let claims = config.claims();
    let (_, level) = LEVELS
        .iter()
        .rfind(|(guarantee, _)| claims.iter().any(|claim| claim.guarantee == *guarantee))?;
    let verdict = judge(history, usize::MAX, &Names::new(config), *level, Budget::PATIENT);
    Some(verdict.map(|failure| failure.proof))
}

/// Returns the weakest isolation level that the first `events` events of a history break.
pub fn weakest_broken_level(history: &History, events: usize, names: &Names) -> Option<(Guarantee, IsolationFailure)> {
    let judge_level = |level| judge(history, events, names, level, Budget::LIVE);
    // Most histories break no level, which a single check of the strongest level can confirm.
    if matches!(judge_level(IsolationLevel::StrictSerializable), Verdict::Holds) {
        return None;
    }
    LEVELS
        .into_iter()
        .find_map(|(guarantee, level)| match judge_level(level) {
            Verdict::Broken(failure) => Some((guarantee, failure)),
            _ => None,
        })
}

/// Checks whether the first `events` events of a history satisfy an isolation level.
pub(super) fn judge(
    history: &History,
    events: usize,
    names: &Names,
    level: IsolationLevel,
    budget: Budget,
) -> Verdict<IsolationFailure> {
    let observed = transactions(history, events);
    let mut keys = Numbering::new();
    let mut values = Numbering::new();
    let numbered: Vec<_> = observed
        .iter()
        .map(|transaction| translate(transaction, &mut keys, &mut values))
        .collect();

    check(&numbered, level, budget).map(|anomaly| {
        let mut cycle = DependencyCycle::new(anomaly, &observed, &keys, names);
        cycle.simplify(level);

        let phenomenon = cycle.anomaly.kind;
        let description = cycle.describe();
        let proof = Proof {
            operations: cycle.operations(),
            what: format!("{}: {description}", phenomenon.title()),
        };
        IsolationFailure {
            phenomenon,
            proof,
            description,
            conflicts: cycle.conflicts(),
        }
    })
}

/// Translates a transaction for the checker, which expects numbers in place of keys and values.
fn translate<'a>(
    transaction: &ObservedTransaction<'a>,
    keys: &mut Numbering<&'a Key>,
    values: &mut Numbering<&'a Value>,
) -> Transaction {
    let mut requests = Vec::with_capacity(transaction.accesses.len());
    for access in &transaction.accesses {
        let key = number(keys, &access.key);
        let value = access.value.map(|value| number(values, &value));
        requests.push(if access.is_write {
            MicroOp::Write { key, value }
        } else {
            MicroOp::Read {
                key,
                value,
                timestamp: access.timestamp,
            }
        });
    }
    Transaction {
        began: transaction.first_event,
        outcome: transaction.outcome,
        timestamp: transaction.timestamp,
        requests,
    }
}
