//! Connects the leaderless store to the simulator. The algorithm itself is in the parent module.
//!
//! This module describes replicas and messages for pictures and failure reports, and defines an invariant. [`server`]
//! configures the cluster, and [`store`] adds the name and description for the catalog.

mod captions;

use std::fmt;

use kvs_zoo::catalog::{Store, StoreInfo};
use kvs_zoo::lattice::ReplicaId;
use kvs_zoo::prelude::*;
use kvs_zoo::status::{Color, Field, Label, MessageKind, Routine, ServerStatus, ServerValues, Wait};

use super::{Leaderless, Message, Write};

const KINDS: &[MessageKind] = &[
    MessageKind::new("Write", Color::Data, "a write, from the replica that took it").routine(Routine::OnceKnown),
    MessageKind::new("Applied", Color::Ack, "a replica has applied the writes").routine(Routine::Always),
];

/// Checks that the replicas apply writes in causal order, and keep exactly the writes that no client has replaced.
fn check(replicas: &[&Leaderless]) -> Result<(), String> {
    for replica in replicas {
        for (index, write) in replica.log.iter().enumerate() {
            if !replica.clock.has_seen(&write.clock) {
                return Err(format!("{write:?} was applied before one of its causes"));
            }

            // A write may be dropped only if a client saw it and then wrote the same key.
            let (earlier, later) = replica.log.split_at(index);
            let is_seen = later.iter().chain(earlier).any(|new| new.author_had_seen(write) && new.key == write.key);
            if !is_seen && !replica.has(write) {
                return Err(format!("a replica dropped {write:?}, although no later writer had seen it"));
            }
        }

        // Conversely, a write must be dropped once a client that read or wrote it has overwritten it.
        for old in &replica.current {
            if let Some(new) = replica.log.iter().find(|new| new.key == old.key && new.author_had_seen(old)) {
                return Err(format!("a replica keeps {old:?}, although a client had seen it and then wrote {new:?}"));
            }
        }

        // A write may wait only while one of its causes is missing.
        for write in &replica.waiting {
            let mut afterward = replica.clock.clone();
            if afterward.bump(write.dot.replica) == write.dot.count && afterward.has_seen(&write.clock) {
                return Err(format!("{write:?} is still waiting, although all its causes have been applied"));
            }
        }

        // Replicas that have applied the same writes must agree, whatever the order of arrival.
        for other in replicas.iter().filter(|other| other.clock == replica.clock) {
            if let Some(write) = replica.current.iter().find(|write| !other.has(write)) {
                return Err(format!("two replicas have applied the same writes, and only one keeps {write:?}"));
            }
        }
    }
    Ok(())
}

impl Leaderless {
    /// Whether `write` is among this replica's current values.
    fn has(&self, write: &Write) -> bool {
        self.current.iter().any(|own| own.dot == write.dot)
    }
}

pub(super) fn status(replica: &Leaderless) -> ServerStatus<'_> {
    let trade_off = Some("Writes succeed even during a partition, but two replicas can take conflicting writes.");
    ServerStatus { waiting: replica.waiting.len(), trade_off, ..ServerStatus::default() }
        .with_fields(|| fields(replica))
}

/// Shows the vector clock, the Lamport clock, and the writes that can't be applied yet. Failure reports list every
/// change in these fields, so timestamps and dots appear only when they matter.
fn fields(replica: &Leaderless) -> Vec<Field> {
    let ids = replica.replicas.iter().map(|&node| ReplicaId { node, ..ReplicaId::default() });
    let counts: Vec<_> = ids.map(|id| replica.clock.get(id).to_string()).collect();
    let waiting = match &replica.waiting[..] {
        [] => None,
        [only] => Some(format!("{only:?}")),
        several => Some(format!("{} writes", several.len())),
    };
    vec![
        Field::text("vector", Some(format!("[{}]", counts.join(",")))),
        Field::text("counter", Some(replica.lamport)),
        Field::text("waiting", waiting),
        Field::text("timestamps", reversed_timestamps(replica)),
        Field::text("dots", dots_of_siblings(replica)),
    ]
}

/// Formats the wall-clock times of the last two writes, if both wrote the same key and the second has the earlier time.
fn reversed_timestamps(replica: &Leaderless) -> Option<String> {
    let [.., first, second] = &replica.log[..] else { return None };
    let words = |write: &Write| format!("{} {:.2} s", write.value, write.wall_clock.as_us() as f64 / 1e6);
    let is_reversed = first.key == second.key && second.wall_clock < first.wall_clock;
    is_reversed.then(|| format!("{}, {}", words(first), words(second)))
}

/// Formats the dot (replica and sequence number) of each value of the most recently written key. Returns `None` unless
/// that key has siblings, that is, several concurrent values.
fn dots_of_siblings(replica: &Leaderless) -> Option<String> {
    let key = &replica.log.last()?.key;
    let siblings = replica.current.iter().filter(|write| write.key == *key);
    let dots: Vec<_> = siblings.map(|write| format!("{} {}", write.dot.replica.node, write.dot.count)).collect();
    (dots.len() > 1).then(|| dots.join(", "))
}

/// Returns all current values, including concurrent ones, ordered by wall-clock time.
pub(super) fn values(replica: &Leaderless) -> ServerValues<'_> {
    let mut writes: Vec<&Write> = replica.current.iter().collect();
    writes.sort_by_key(|write| (write.wall_clock, write.dot));
    ServerValues::Siblings(writes.into_iter().map(|write| (&write.key, &write.value)).collect())
}

pub(super) fn waits(replica: &Leaderless) -> Vec<Wait> {
    let wait = |write: &Write| {
        let missing = format!("an earlier write that {} had applied", write.dot.replica.node);
        Wait::needing(format!("apply `{}={}`", write.key, write.value), missing, &[])
            .because("Otherwise, a client could see an effect before its cause.")
    };
    replica.waiting.iter().map(wait).collect()
}

pub(super) fn message(message: &Message) -> Label<'_> {
    let label = match message {
        Message::Write(write) => Label::new("Write", format!("{write:?}")).carrying(&write.key, &write.value),
        Message::Applied(count) => Label::new("Applied", count.to_string()),
    };
    label.among(KINDS).worded_by(message)
}

impl fmt::Debug for Write {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}={}", self.key, self.value)
    }
}

/// Prints only the current and the waiting writes, because failure reports list every change in this output.
impl fmt::Debug for Leaderless {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Leaderless").field("current", &self.current).field("waiting", &self.waiting).finish()
    }
}

/// Configures three replicas, with clients that each stay with one replica. The session guarantees end if a client
/// switches replicas or a disk is wiped.
pub fn server() -> Servers<Leaderless> {
    let while_they_stay = |guarantee| Claim::new(guarantee, &[Fault::Roaming, Fault::Wipe]);
    Servers::new(3)
        .invariant("causal order", check)
        .surviving(Survives::AllBut(1))
        .claiming(while_they_stay(Guarantee::ReadYourWrites))
        .claiming(while_they_stay(Guarantee::MonotonicReads))
}

/// Returns the store `leaderless`.
///
/// # Errors
///
/// Returns an error if its options don't fit together.
pub fn store() -> Result<Store, Error> {
    server().into_store(StoreInfo {
        title: "Clocks from scratch",
        summary: "The leaderless store that the book builds: each replica takes writes, and sends them to the others.",
        promise: "A write is replaced only by a client that had seen it, and is applied only after its causes.",
        ..StoreInfo::named("leaderless")
    })
}
