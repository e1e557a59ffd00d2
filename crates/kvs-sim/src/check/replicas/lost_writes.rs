//! Finds acknowledged writes that a store has lost.
//!
//! A put is lost if the cluster has no copy of its value. A delete is lost if the deleted value is still there and
//! nothing remembers the deletion. To avoid false alarms, a write is not reported if any other write of its key may
//! have replaced it.
//!
//! Some stores are allowed to lose writes in a fault such as a crash. `excused_until` is the time of the last such
//! fault, and only the writes that are called from then on have to survive.

use alloc::collections::BTreeSet;
use alloc::vec::Vec;

use kvs_process::data::SortedSet;
use kvs_process::model::{KVSOperation, Key, Outcome, Value};
use kvs_process::store::ConflictResolution;
use kvs_process::time::Time;

use super::copies::{has_copy, is_known_as_replaced, may_be_served};
use crate::check::{CheckedRun, Proof};
use crate::{Input, Operation, OperationEnd};

/// An operation that writes `key`.
#[derive(Clone, Copy)]
struct WriteOperation<'a> {
    /// The index of the operation in the history.
    index: usize,
    operation: &'a Operation,
    key: &'a Key,
}

/// Finds a lost write among those that were called at or after `excused_until`. The returned proof lists the lost write
/// last. The run must write at most `keys_max` different keys.
pub(super) fn find_lost_write(run: &CheckedRun<'_>, excused_until: Time, keys_max: usize) -> Option<Proof> {
    let newest = newest_writes(run, keys_max);
    find_lost_put(run, &newest, excused_until).or_else(|| find_lost_delete(run, &newest, excused_until))
}

/// Whether the write with this index was acknowledged and is gone, although no other write can have replaced it.
pub fn is_write_lost(run: &CheckedRun<'_>, index: usize) -> bool {
    let operation = &run.operations()[index];
    if !is_acknowledged(run, index) {
        return false;
    }

    let puts = operation.op().puts();
    if puts.is_empty() {
        let newest = newest_writes(run, usize::MAX);
        return find_lost_delete(run, &newest, Time::ZERO).is_some_and(|proof| proof.operations.contains(&index));
    }
    puts.into_iter().any(|(key, value)| {
        !may_be_overwritten(run, WriteOperation { index, operation, key }, Time::ZERO) && !has_copy(run, key, value)
    })
}

/// Whether the delete with this index was acknowledged and is gone. It must be the newest write of its key.
pub(super) fn is_delete_lost(run: &CheckedRun<'_>, index: usize, key: &Key) -> bool {
    let operation = &run.operations()[index];
    find_lost_delete(run, &[WriteOperation { index, operation, key }], Time::ZERO).is_some()
}

fn find_lost_put(run: &CheckedRun<'_>, newest: &[WriteOperation<'_>], excused_until: Time) -> Option<Proof> {
    for &write in newest {
        let WriteOperation { index, operation, key } = write;
        let (KVSOperation::Put(_, value) | KVSOperation::PutIf(_, value, _)) = operation.op() else {
            continue;
        };
        let is_lost = operation.called >= excused_until
            && is_acknowledged(run, index)
            && !has_copy(run, key, value)
            && !may_be_overwritten(run, write, excused_until);
        if is_lost {
            let what = format!("{key}={value} was confirmed, and no server has it anymore");
            return Some(Proof {
                operations: vec![index],
                what,
            });
        }
    }
    None
}

/// Finds an acknowledged delete that was lost, so that the deleted value can still be read. Only considers values that
/// the deleting client had read or written.
fn find_lost_delete(run: &CheckedRun<'_>, newest: &[WriteOperation<'_>], excused_until: Time) -> Option<Proof> {
    let tombstone_lifetime = run.config.replication().tombstone_lifetime();
    if tombstone_lifetime.is_some() && may_have_erased_tombstones(run) {
        return None;
    }

    let operations = run.operations();
    for &write in newest {
        let WriteOperation { index, operation, key } = write;
        let must_be_remembered = matches!(operation.op(), KVSOperation::Delete(_))
            && operation.called >= excused_until
            && is_acknowledged(run, index)
            && tombstone_lifetime.is_none_or(|lifetime| run.world.now().since(operation.called) < lifetime)
            && !may_be_overwritten(run, write, excused_until);
        if !must_be_remembered {
            continue;
        }

        for value in values_known_before(run, write) {
            // Skip a value that several puts wrote, because the surviving copy may come from a put that the deleting
            // client didn't know about.
            let Some(put) = only_put_of(&operations[..index], key, value) else {
                continue;
            };
            if may_be_served(run, key, value) && !is_known_as_replaced(run, key, value) {
                let what = format!("the deletion of {key}={value} was confirmed, and no server has it");
                return Some(Proof {
                    operations: vec![put, index],
                    what,
                });
            }
        }
    }
    None
}

/// Whether a server has lost its disk, or has crashed without a journal from which to recover its tombstones.
fn may_have_erased_tombstones(run: &CheckedRun<'_>) -> bool {
    run.inputs.iter().any(|(_, input)| match input {
        Input::Crash(_) => !run.config.server.journal,
        Input::Wipe(_) => true,
        _ => false,
    })
}

/// Returns the index of the operation that puts this value, if there is exactly one.
fn only_put_of(operations: &[Operation], key: &Key, value: &Value) -> Option<usize> {
    let mut puts = (0..operations.len()).filter(|index| operations[*index].op().puts().contains(&(key, value)));
    let first = puts.next()?;
    puts.next().is_none().then_some(first)
}

/// Returns the newest write of each key, ignoring refused writes. The result is in the order in which they were called.
/// The search ends once it has found `keys_max` keys.
fn newest_writes<'a>(run: &CheckedRun<'a>, keys_max: usize) -> Vec<WriteOperation<'a>> {
    let mut newest = Vec::new();
    let mut keys = BTreeSet::new();
    for (index, operation) in run.operations().iter().enumerate().rev() {
        if newest.len() == keys_max {
            break;
        }
        if let Some(key) = operation.op().written()
            && !is_refused_by_now(run, index)
            && keys.insert(key)
        {
            newest.push(WriteOperation { index, operation, key });
        }
    }
    newest.reverse();
    newest
}

/// Whether another write of the same key may have replaced `write`, which would explain why `write` is gone.
///
/// Refused writes are ruled out, and usually so are writes that succeeded before `write` began. But `excused_until`
/// is the time of the last fault in which the store was allowed to lose data. A server may have forgotten a write
/// from before that fault, and so may execute a late duplicate of it after `write`.
fn may_be_overwritten(run: &CheckedRun<'_>, write: WriteOperation<'_>, excused_until: Time) -> bool {
    let WriteOperation { index, operation, key } = write;
    // In some stores, an earlier write can win a conflict against `write`, unless the client of `write` knew about it.
    // For those stores, collect the values that the client knew.
    let known_values = can_earlier_write_win(run).then(|| values_known_before(run, write));

    // Start with the newest write, which is the most likely match.
    let mut rivals = run
        .operations()
        .iter()
        .enumerate()
        .rev()
        .filter(|(_, rival)| rival.op().writes(key));
    rivals.any(|(rival_index, rival)| {
        let is_earlier_in_session = rival.id.client == operation.id.client && rival.id.sequence < operation.id.sequence;
        let had_ended = run.ended(rival_index).is_some_and(|ended| {
            matches!(ended.outcome, Outcome::Ok(_)) && (is_earlier_in_session || ended.at < operation.called)
        });
        let was_known = is_earlier_in_session
            || known_values
                .as_ref()
                .is_none_or(|known| values_put(rival, key).any(|value| known.contains(value)));
        let is_superseded = had_ended && was_known && rival.called >= excused_until;
        rival_index != index && !is_superseded && !is_refused_by_now(run, rival_index)
    })
}

/// Whether a write can win a conflict against a write that began after it had ended. If timestamps decide conflicts,
/// this requires clock skew.
fn can_earlier_write_win(run: &CheckedRun<'_>) -> bool {
    match run.config.conflict_resolution() {
        Some(ConflictResolution::LogicalOrder) => true,
        Some(ConflictResolution::Timestamp) => run
            .inputs
            .iter()
            .any(|(_, input)| matches!(input, Input::Clock { offset_us, .. } if *offset_us != 0)),
        _ => false,
    }
}

/// Returns the values of the key that the client of `write` had written or read before.
fn values_known_before<'a>(run: &CheckedRun<'a>, write: WriteOperation<'_>) -> SortedSet<&'a Value> {
    let mut known = SortedSet::new();
    for (index, operation) in run.operations()[..write.index].iter().enumerate() {
        if operation.id.client != write.operation.id.client {
            continue;
        }
        known.extend(values_put(operation, write.key));

        let Some(OperationEnd {
            outcome: Outcome::Ok(response),
            ..
        }) = run.ended(index)
        else {
            continue;
        };
        if operation.op().key() == Some(write.key) {
            known.extend(response.values().unwrap_or_default());
        }
        for item in response.items().iter().filter(|item| item.key == *write.key) {
            known.extend(&item.values);
        }
    }
    known
}

fn values_put<'a>(operation: &'a Operation, key: &Key) -> impl Iterator<Item = &'a Value> {
    operation
        .op()
        .puts()
        .into_iter()
        .filter(move |(written, _)| *written == key)
        .map(|(_, value)| value)
}

pub(super) fn is_acknowledged(run: &CheckedRun<'_>, index: usize) -> bool {
    run.ended(index).is_some_and(|ended| ended.outcome.is_success())
}

pub(super) fn is_refused_by_now(run: &CheckedRun<'_>, index: usize) -> bool {
    run.ended(index).is_some_and(|ended| ended.outcome.is_refused())
}
