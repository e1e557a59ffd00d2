//! Finds the write that a stale read should have returned.
//!
//! A read that lacks a write isn't necessarily stale, because the write may not have taken effect yet. So we need two
//! things: a [`WriteEvidence`] which shows that the write had taken effect, and proof that the value that was read is
//! older.

use alloc::vec::Vec;

use kvs_process::model::{KVSOperation, Key, Value};
use kvs_process::store::{ClusterConfig, Guarantee};
use kvs_process::time::Time;
use kvs_sim::Operation;
use kvs_sim::check::{Anomaly, is_refused, successful_reply};

use super::operations::{has_seen, is_same_client, knew_about, values_read, write_of, writers};

/// How far back [`find_missed_write`] looks, since each candidate costs a pass over the history. It tries this many of
/// a key's latest writes, plus any older ones that the [`Anomaly`] lists. For each write, it tries this many of the
/// reads that saw it as evidence that it had taken effect.
const RECENT_OPERATIONS: usize = 32;

/// The evidence that a write had taken effect before a stale read. Operations are indices into the history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WriteEvidence {
    /// The write was acknowledged before the stale read began.
    Acknowledgment,
    /// The earlier read with this index had already returned the written value.
    Read(usize),
    /// The reading client has seen another write that came after the missed one. It saw that write either in the stale
    /// read itself or in an earlier read.
    Effect {
        /// The read that found the later write.
        read: usize,
        /// The later write.
        effect: usize,
    },
}

/// A write that a read should have returned.
pub struct MissedWrite<'a> {
    /// The key.
    pub key: &'a Key,
    /// The index of the write in the history.
    pub write: usize,
    /// The evidence that it had taken effect.
    pub known: WriteEvidence,
}

impl<'a> MissedWrite<'a> {
    /// Finds a write that the get with the index `read` has missed. This is cheap enough for every frame, because it
    /// tries only two: the latest write that was confirmed before the get began, and the one that the last get saw.
    pub fn by_read(operations: &'a [Operation], read: usize, config: &ClusterConfig) -> Option<Self> {
        let get = operations.get(read)?;
        let KVSOperation::Get(key) = get.op() else { return None };
        // Such a store may drop a key by itself.
        if config.values.evicts() && values_read(get, key)?.is_empty() {
            return None;
        }
        // The result of any other write, such as an append, isn't in its request.
        let is_plain = |write: &Operation| write_of(write, key).is_some();
        if !operations.iter().filter(|write| write.op().writes(key)).all(is_plain) {
            return None;
        }

        let earlier = &operations[..read];
        let confirmed = earlier
            .iter()
            .rposition(|write| write.op().writes(key) && write.is_answered_by(get.called));
        let last_get = earlier
            .iter()
            .rfind(|other| other.op() == get.op() && other.is_answered_by(get.called));
        let seen = last_get.and_then(|last| earlier.iter().rposition(|write| has_seen(last, write)));

        confirmed.into_iter().chain(seen).find_map(|write| {
            let known = *real_time_evidence(operations, read, key, write).first()?;
            // If the last get has found an older value than this one, it is that get that was stale.
            let is_older = is_stale(operations, get, key, &operations[write], operations[write].called);
            is_older.then_some(Self { key, write, known })
        })
    }
}

/// Finds a write to one of the `keys` that the anomaly's read should have seen, but didn't. If there are several, picks
/// the one with the most convincing evidence.
pub(super) fn find_missed_write<'a>(
    operations: &[Operation],
    anomaly: &Anomaly,
    keys: &[&'a Key],
) -> Option<MissedWrite<'a>> {
    let mut best = None;
    let mut best_rank = None;
    for &key in keys {
        let newest_first = (0..operations.len())
            .rev()
            .filter(|index| operations[*index].op().writes(key));
        for (newer_writes, write) in newest_first.enumerate() {
            let is_in_proof = anomaly.operations.contains(&write);
            if newer_writes >= RECENT_OPERATIONS && !is_in_proof {
                continue;
            }

            let mut evidence = real_time_evidence(operations, anomaly.subject, key, write);
            if let Some(known) = causal_evidence(operations, anomaly, key, write) {
                evidence.push(known);
            }
            for known in evidence {
                // Prefer evidence that fits the broken guarantee, then a write from the proof, then the newest write.
                let rank = (fits_guarantee(operations, anomaly, write, known), is_in_proof, write);
                if best_rank.is_none_or(|best_rank| rank > best_rank) {
                    best_rank = Some(rank);
                    best = Some(MissedWrite { key, write, known });
                }
            }
        }
    }
    best
}

/// Whether the evidence shows a violation of the very guarantee that the anomaly names. For example, "read your writes"
/// calls for an acknowledged write by the reading client.
fn fits_guarantee(operations: &[Operation], anomaly: &Anomaly, write: usize, known: WriteEvidence) -> bool {
    let witness = match (anomaly.guarantee, known) {
        (Guarantee::Linearizability, _) => return known == WriteEvidence::Acknowledgment,
        (Guarantee::ReadYourWrites, WriteEvidence::Acknowledgment) => write,
        (Guarantee::MonotonicReads, WriteEvidence::Read(read)) => read,
        (Guarantee::ReadYourWrites | Guarantee::MonotonicReads, _) => return false,
        (_, WriteEvidence::Acknowledgment) => write,
        (_, WriteEvidence::Read(read)) => read,
        (_, WriteEvidence::Effect { .. }) => return true,
    };
    is_same_client(&operations[witness], &operations[anomaly.subject])
}

/// Collects evidence that, before `read` began, `write` had already replaced the value that `read` returned. The
/// evidence can be the write's acknowledgment, or an earlier read that saw the write.
pub(super) fn real_time_evidence(operations: &[Operation], read: usize, key: &Key, write: usize) -> Vec<WriteEvidence> {
    let stale_read = &operations[read];
    let write = &operations[write];
    let is_evidence = |witness: &Operation| {
        witness.is_answered_by(stale_read.called) && is_stale(operations, stale_read, key, write, witness.called)
    };

    let mut evidence = Vec::new();
    if is_evidence(write) {
        evidence.push(WriteEvidence::Acknowledgment);
    }

    let earlier_reads = operations[..read]
        .iter()
        .enumerate()
        .rev()
        .filter(|(_, earlier)| values_read(earlier, key).is_some() && has_seen(earlier, write))
        .take(RECENT_OPERATIONS);
    for (index, earlier) in earlier_reads {
        // A read that ended before the write began must have seen another write of the same value.
        if !earlier.is_answered_by(write.called) && is_evidence(earlier) {
            evidence.push(WriteEvidence::Read(index));
        }
    }
    evidence
}

/// Looks for causal evidence that the stale read should have seen `write`: a later write, among the anomaly's
/// operations, that the reading client has already seen.
fn causal_evidence(operations: &[Operation], anomaly: &Anomaly, key: &Key, write: usize) -> Option<WriteEvidence> {
    let stale_read = &operations[anomaly.subject];
    let missed = &operations[write];
    if !is_stale(operations, stale_read, key, missed, missed.called) {
        return None;
    }

    for &read in &anomaly.operations {
        for &effect in &anomaly.operations {
            if !is_same_client(&operations[read], stale_read) || !has_seen(&operations[read], &operations[effect]) {
                continue;
            }
            // For snapshot reads, `effect` follows the missed write if it began after that write was confirmed. For all
            // other guarantees, it only follows if its client knew about the missed write.
            let follows_missed_write = if anomaly.guarantee == Guarantee::SnapshotReads {
                read == anomaly.subject && missed.is_answered_by(operations[effect].called)
            } else {
                effect > write && knew_about(operations, &operations[effect], missed)
            };
            if follows_missed_write {
                return Some(WriteEvidence::Effect { read, effect });
            }
        }
    }
    None
}

/// Whether `read` missed `write`, and instead returned only values that had already been written by the time `cutoff`.
///
/// The cutoff is the start of an operation that made or saw `write`. Anything that was written before then has been
/// replaced by `write`, whereas a value that was written later could legitimately be the newer one.
fn is_stale(operations: &[Operation], read: &Operation, key: &Key, write: &Operation, cutoff: Time) -> bool {
    let Some((read_ended, _)) = successful_reply(read) else {
        return false;
    };
    let Some(values) = values_read(read, key) else {
        return false;
    };
    if is_refused(write) || write_of(write, key).is_none_or(|write| write.is_reflected_in(values)) {
        return false;
    }
    if !values.is_empty() {
        return values
            .iter()
            .all(|value| was_written_by(operations, key, value, cutoff, read_ended));
    }

    // Finding nothing is legitimate if the value may have expired, or may have been deleted after the cutoff.
    if matches!(write.op(), KVSOperation::PutFor(_, _, ttl) if write.called + *ttl <= read_ended) {
        return false;
    }
    operations
        .iter()
        .filter(|operation| write_of(operation, key).is_some_and(|write| write.value.is_none()))
        .all(|delete| is_refused(delete) || delete.called >= read_ended || delete.is_answered_by(cutoff))
}

/// Whether a value that was read at `read_ended` is known to have been written by the `cutoff`.
fn was_written_by(operations: &[Operation], key: &Key, value: &Value, cutoff: Time, read_ended: Time) -> bool {
    let possible_writers: Vec<&Operation> = writers(operations, key, value)
        .map(|index| &operations[index])
        .filter(|write| write.called < read_ended)
        .collect();

    // If only one write can have stored this value, then any read that returned the value by the `cutoff` proves that
    // the write had taken effect, even without an acknowledgment.
    if let [writer] = *possible_writers
        && operations
            .iter()
            .any(|read| read.is_answered_by(cutoff) && has_seen(read, writer))
    {
        return true;
    }
    possible_writers.iter().all(|writer| writer.is_answered_by(cutoff))
}

/// Finds another read which proves that the value returned by `read` already existed at the time `cutoff`. Returns
/// `None` if there is no such read, or if none is needed because the value's write had been acknowledged by then.
pub(super) fn earlier_read(operations: &[Operation], read: usize, key: &Key, cutoff: Time) -> Option<usize> {
    let [value] = values_read(&operations[read], key)? else {
        return None;
    };
    let write = &operations[writers(operations, key, value).next()?];
    if write.is_answered_by(cutoff) {
        return None;
    }
    operations
        .iter()
        .position(|other| other.is_answered_by(cutoff) && values_read(other, key).is_some() && has_seen(other, write))
}
