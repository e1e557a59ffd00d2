//! Finds what contradicts the reply that a client got. It looks only at what clients saw.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_check::transactions::Phenomenon;
use kvs_process::model::{KVSOperation, Key, Value, Write};
use kvs_process::process::NodeId;
use kvs_process::store::{Guarantee, Names};
use kvs_process::time::Time;

use crate::check::{Anomaly, AnomalyKind, CheckedRun, WrongRead, answered, isolation, replicas};
use crate::edit::is_open;
use crate::world::World;
use crate::{HistoryEvent, Operation};

/// How many of the newest writes of a key are examined, besides those of the proof. Each takes a pass over the history.
const RECENT_WRITES: usize = 32;

/// The contradiction that proves an anomaly. Operations are indices into the history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Contradiction {
    /// The read lacks a write.
    Missed {
        /// The key.
        key: Key,
        /// The write.
        write: usize,
        /// How it is known that the write had taken effect.
        known: KnownBy,
    },
    /// The read found several values under this key.
    Siblings(Key),
    /// The read found the value of this write, which was refused.
    Refused(Key, usize),
    /// The write was acknowledged, and is gone.
    Lost,
    /// Two replicas have different values for a key.
    Diverged(Key, [(NodeId, Vec<Value>); 2]),
    /// The reply breaks the rule of the workload.
    Mistake(WrongRead),
    /// Transactions were not isolated from each other. The check says who read what, and which operations missed a
    /// write.
    NotIsolated(Phenomenon, String, Vec<usize>),
    /// Nothing is known but the operations of the proof.
    Unspecified,
}

/// How it is known that a write had taken effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KnownBy {
    /// Its client got an acknowledgment before the read began.
    Acknowledgment,
    /// This earlier read had found it.
    Read(usize),
    /// The client has found a later write, with the wrong read or with an earlier one.
    Effect {
        /// The read that found the later write.
        read: usize,
        /// The later write.
        effect: usize,
    },
}

impl Contradiction {
    /// Finds what contradicts the reply of an anomaly, without a replay.
    pub fn of(run: &CheckedRun<'_>, anomaly: &Anomaly) -> Self {
        let (store, operations, subject) = (run.config, run.operations(), anomaly.subject);
        if store.has_transactions() {
            // The client can have called its next operation in the same step.
            let returned = run.history.events().iter().position(|event| *event == HistoryEvent::Returned(subject));
            for events in [returned.map_or(run.events, |index| index + 1), run.events] {
                if let Some((_, found)) = isolation::broken(run.history, events, &Names::new(store)) {
                    return Self::NotIsolated(found.kind, found.story, found.misses);
                }
            }
        }
        if let Some(mistake) = WrongRead::of(store.workload(), operations, subject) {
            return Self::Mistake(mistake);
        }
        match anomaly.kind {
            AnomalyKind::LostWrite => Self::Lost,
            AnomalyKind::Divergence if let Some(diverged) = diverged(run, subject) => diverged,
            AnomalyKind::Divergence if replicas::has_lost(run, subject) => Self::Lost,
            AnomalyKind::Divergence => Self::Unspecified,
            AnomalyKind::WrongAnswer => of_read(operations, anomaly).unwrap_or(Self::Unspecified),
        }
    }

    /// Returns the key that it is about, if that is one of several in a reply.
    pub(super) fn key(&self) -> Option<&Key> {
        match self {
            Self::Missed { key, .. } | Self::Siblings(key) | Self::Refused(key, _) | Self::Diverged(key, _) => {
                Some(key)
            }
            _ => None,
        }
    }

    pub(super) fn operations(&self) -> Vec<usize> {
        match *self {
            Self::Missed { write, known: KnownBy::Acknowledgment, .. } | Self::Refused(_, write) => vec![write],
            Self::Missed { write, known: KnownBy::Read(read), .. } => vec![write, read],
            Self::Missed { write, known: KnownBy::Effect { read, effect }, .. } => vec![write, read, effect],
            _ => Vec::new(),
        }
    }
}

/// Returns what an operation writes to a key. None if it doesn't, or if the value is of a user's type.
pub(super) fn write_of(operation: &Operation, key: &Key) -> Option<Write> {
    Write::of(operation.op(), key).filter(|_| !matches!(operation.op(), KVSOperation::Custom(_)))
}

/// Returns the values that a read found under a key. None if it didn't read the key.
pub(super) fn found<'a>(operation: &'a Operation, key: &Key) -> Option<&'a [Value]> {
    let (_, response) = answered(operation)?;
    let item = || response.items().iter().find(|item| item.key == *key).map(|item| &*item.values);
    match operation.op() {
        KVSOperation::Get(asked) if asked == key => response.values(),
        KVSOperation::MGet(_) => item(),
        KVSOperation::GetAll => item().or(Some(&[])),
        _ => None,
    }
}

fn is_refused(operation: &Operation) -> bool {
    operation.ended.as_ref().is_some_and(|ended| ended.outcome.is_refused())
}

fn is_answered_by(operation: &Operation, time: Time) -> bool {
    answered(operation).is_some_and(|(at, _)| at <= time)
}

/// Returns the operations that may have stored this value.
fn writers<'a>(
    operations: &'a [Operation],
    key: &'a Key,
    value: &'a Value,
) -> impl DoubleEndedIterator<Item = usize> + 'a {
    let wrote = move |operation: &Operation| operation.op().puts().contains(&(key, value)) && !is_refused(operation);
    (0..operations.len()).filter(move |index| wrote(&operations[*index]))
}

/// Whether a read found a value that this write stores.
pub(super) fn shows(read: &Operation, write: &Operation) -> bool {
    write.op().puts().iter().any(|(key, value)| found(read, key).is_some_and(|values| values.contains(value)))
}

/// Whether two operations come from one client. Each session of open traffic counts as a client.
fn is_same_client(one: &Operation, other: &Operation) -> bool {
    one.id.client == other.id.client || (one.client() == other.client() && !is_open(one) && !is_open(other))
}

/// Whether the client of one write had written or read the value of another one before.
pub(super) fn knew(operations: &[Operation], write: usize, other: usize) -> bool {
    let (mine, other) = (&operations[write], &operations[other]);
    let has_seen = |read: &Operation| is_answered_by(read, mine.called) && shows(read, other);
    is_same_client(mine, other) || operations.iter().any(|read| is_same_client(read, mine) && has_seen(read))
}

/// Returns the values that a server shows under a key. None if it is down, or keeps no values.
pub(super) fn shown(world: &World, node: NodeId, key: &Key) -> Option<Vec<Value>> {
    if !world.is_up(node) {
        return None;
    }
    let server = world.node(node).as_server()?;
    let own = server.storage().kept(key).values;
    match server.status().shards.and_then(|shards| shards.leaving) {
        Some(leaving) if own.is_empty() => Some(leaving.kept(key).values),
        _ => Some(own),
    }
}

fn diverged(run: &CheckedRun<'_>, write: usize) -> Option<Contradiction> {
    let key = run.operations()[write].op().written()?;
    for group in replicas::groups(run.world) {
        let mut sides = group.into_iter().filter_map(|node| Some((node, shown(run.world, node, key)?)));
        if let Some(one) = sides.next()
            && let Some(other) = sides.find(|(_, values)| *values != one.1)
        {
            return Some(Contradiction::Diverged(key.clone(), [one, other]));
        }
    }
    None
}

fn of_read(operations: &[Operation], anomaly: &Anomaly) -> Option<Contradiction> {
    let asked = &operations[anomaly.subject];
    let others = anomaly.operations.iter().filter_map(|index| operations[*index].op().written());
    let keys = asked.op().keys().iter().chain(others.filter(|_| asked.op().keys().is_empty()));
    let keys: Vec<(&Key, &[Value])> = keys.filter_map(|key| Some((key, found(asked, key)?))).collect();
    for (key, values) in &keys {
        match values {
            [_, _, ..] => return Some(Contradiction::Siblings((*key).clone())),
            [value] if writers(operations, key, value).next().is_none() => {
                let refused = operations.iter().position(|it| it.op().puts().contains(&(*key, value)))?;
                return Some(Contradiction::Refused((*key).clone(), refused));
            }
            _ => {}
        }
    }
    let mut best = None;
    for (key, _) in keys {
        let writes = (0..operations.len()).rev().filter(|index| operations[*index].op().writes(key));
        for (newer, write) in writes.enumerate() {
            let is_in_proof = anomaly.operations.contains(&write);
            if newer >= RECENT_WRITES && !is_in_proof {
                continue;
            }
            let mut signs = signs(operations, anomaly.subject, key, write);
            signs.extend(effect(operations, anomaly, key, write));
            for known in signs {
                let rank = (proves(operations, anomaly, write, known), is_in_proof, write);
                if best.as_ref().is_none_or(|(best, _)| rank > *best) {
                    best = Some((rank, Contradiction::Missed { key: key.clone(), write, known }));
                }
            }
        }
    }
    Some(best?.1)
}

/// Whether a missed write, known in this way, shows that the anomaly's own guarantee is broken.
fn proves(operations: &[Operation], anomaly: &Anomaly, write: usize, known: KnownBy) -> bool {
    let witness = match (anomaly.guarantee, known) {
        (Guarantee::Linearizability, _) => return known == KnownBy::Acknowledgment,
        (Guarantee::ReadYourWrites, KnownBy::Acknowledgment) => write,
        (Guarantee::MonotonicReads, KnownBy::Read(read)) => read,
        (Guarantee::ReadYourWrites | Guarantee::MonotonicReads, _) => return false,
        (_, KnownBy::Acknowledgment) => write,
        (_, KnownBy::Read(read)) => read,
        (_, KnownBy::Effect { .. }) => return true,
    };
    is_same_client(&operations[witness], &operations[anomaly.subject])
}

/// Whether a read lacks a write, and found only what had been written by an instant.
fn is_older(operations: &[Operation], read: &Operation, key: &Key, write: &Operation, since: Time) -> bool {
    let (Some((ended, _)), Some(values)) = (answered(read), found(read, key)) else { return false };
    if is_refused(write) || write_of(write, key).is_none_or(|write| write.is_in(values)) {
        return false;
    }
    if !values.is_empty() {
        return values.iter().all(|value| was_written_by(operations, key, value, since, ended));
    }
    // The value can have expired, or a later request can have deleted it.
    if matches!(write.op(), KVSOperation::PutFor(_, _, ttl) if write.called + *ttl <= ended) {
        return false;
    }
    let mut deletions = operations.iter().filter(|it| write_of(it, key).is_some_and(|write| write.value.is_none()));
    deletions.all(|it| is_refused(it) || it.called >= ended || is_answered_by(it, since))
}

/// Whether the value that a read had found when it `ended` is known to have been written by an instant.
fn was_written_by(operations: &[Operation], key: &Key, value: &Value, since: Time, ended: Time) -> bool {
    let possible = writers(operations, key, value).map(|index| &operations[index]).filter(|it| it.called < ended);
    match &*possible.collect::<Vec<_>>() {
        [only] if operations.iter().any(|it| is_answered_by(it, since) && shows(it, only)) => true,
        all => all.iter().all(|writer| is_answered_by(writer, since)),
    }
}

/// Returns a read that had found the value of another read by an instant, if its write was not confirmed by then.
pub(super) fn earlier_read(operations: &[Operation], read: usize, key: &Key, since: Time) -> Option<usize> {
    let [value] = found(&operations[read], key)? else { return None };
    let write = &operations[writers(operations, key, value).next()?];
    if is_answered_by(write, since) {
        return None;
    }
    operations.iter().position(|it| is_answered_by(it, since) && found(it, key).is_some() && shows(it, write))
}

/// Returns the signs by which it was known, before a read began, that a write had replaced what the read found.
pub(super) fn signs(operations: &[Operation], read: usize, key: &Key, write: usize) -> Vec<KnownBy> {
    let (asked, written) = (&operations[read], &operations[write]);
    let is_sign =
        |sign: &Operation| is_answered_by(sign, asked.called) && is_older(operations, asked, key, written, sign.called);
    let mut signs = Vec::new();
    if is_sign(written) {
        signs.push(KnownBy::Acknowledgment);
    }
    let earlier = operations[..read].iter().enumerate().rev();
    let reads = earlier.filter(|(_, it)| found(it, key).is_some() && shows(it, written));
    for (index, read) in reads.take(RECENT_WRITES) {
        if !is_answered_by(read, written.called) && is_sign(read) {
            signs.push(KnownBy::Read(index));
        }
    }
    signs
}

/// Returns a later write of the proof that the client of the wrong read has found.
fn effect(operations: &[Operation], anomaly: &Anomaly, key: &Key, write: usize) -> Option<KnownBy> {
    let (asked, written) = (&operations[anomaly.subject], &operations[write]);
    if !is_older(operations, asked, key, written, written.called) {
        return None;
    }
    for &read in &anomaly.operations {
        for &effect in &anomaly.operations {
            if !is_same_client(&operations[read], asked) || !shows(&operations[read], &operations[effect]) {
                continue;
            }
            let is_later = match anomaly.guarantee {
                Guarantee::SnapshotReads => {
                    read == anomaly.subject && is_answered_by(written, operations[effect].called)
                }
                _ => effect > write && knew(operations, effect, write),
            };
            if is_later {
                return Some(KnownBy::Effect { read, effect });
            }
        }
    }
    None
}
