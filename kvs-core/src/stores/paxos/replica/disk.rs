//! The replica's checkpoints: writing them, and starting from one after a crash.

use kvs_process::disk::Disk;
use kvs_process::disk::journal::Journal;
use kvs_process::process::{Mark, StoreContext};
use serde::{Deserialize, Serialize};

use super::Replica;
use crate::consensus::ReplicaContext;
use crate::storage::MachineSnapshot;
use crate::stores::paxos::Rule;

/// A replica has written a snapshot to disk.
pub const CHECKPOINT: Mark = Mark("writes a snapshot to disk");
/// A replica's disk is damaged.
pub const LOST_SNAPSHOT: Mark = Mark("starts without its snapshot, because its disk is damaged");

/// The prefix of the names of checkpoint files.
pub(super) const FILE_PREFIX: &str = "journal-snapshot-";

/// A replica's durable state: a snapshot of its state machine, and the place in the log where it was taken.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Checkpoint {
    /// The first slot that has not been executed.
    next_slot: u64,
    machine: MachineSnapshot,
}

impl Replica {
    /// Restores the latest checkpoint, or starts empty at slot 0 if there is none. The leader's next heartbeat reveals
    /// which slots have been chosen since, and the replica then asks for them.
    pub(super) fn recover(&mut self, cx: &mut ReplicaContext<'_, Self>) {
        // A replica casts no votes, so it can safely start empty if its checkpoint is damaged. It can catch up from the
        // others, because acceptors delete only slots that `f + 1` replicas have in checkpoints.
        let recovered = match self.journal.recover(cx.disk()) {
            Ok(recovered) => recovered,
            Err(damaged) if damaged.is_undecodable() => return cx.refuse_to_start(damaged.fault),
            Err(_) => {
                cx.mark(LOST_SNAPSHOT, 0);
                None
            }
        };
        let (checkpoint, _) = recovered.unwrap_or_default();
        let is_restored = cx.restore(&checkpoint.machine);
        if !is_restored {
            // The snapshot can't be decoded, so `restore` has made the server refuse to start.
            return;
        }

        // A journal must begin a new file after recovery, because the old one may be torn or damaged.
        self.journal.checkpoint(cx.disk(), &checkpoint);
        self.buffer.skip_to(checkpoint.next_slot);
        self.checkpoint_slot = checkpoint.next_slot;
    }

    pub(super) fn write_checkpoint(&mut self, cx: &mut ReplicaContext<'_, Self>) {
        cx.mark(CHECKPOINT, self.next_slot());
        self.checkpoint_slot = self.next_slot();
        self.executed = self.executed.split_off(&self.checkpoint_slot);
        let machine = Self::machine_snapshot(cx);
        self.journal.checkpoint(
            cx.disk(),
            &Checkpoint {
                next_slot: self.checkpoint_slot,
                machine,
            },
        );
    }

    /// Returns a snapshot of the state machine. If [`Rule::TableInSnapshot`] is switched off, the snapshot lacks the
    /// last response to each client. That is a deliberate bug: a replica that restores it executes retries again.
    pub(super) fn machine_snapshot(cx: &mut ReplicaContext<'_, Self>) -> MachineSnapshot {
        let snapshot = cx.machine.snapshot();
        if cx.rule(Rule::TableInSnapshot, true) {
            snapshot
        } else {
            MachineSnapshot {
                state: snapshot.state,
                origin: snapshot.origin,
                ..MachineSnapshot::default()
            }
        }
    }

    /// Returns the first slot that the checkpoint on a disk does not cover, or 0 if there is no intact checkpoint.
    pub(in crate::stores::paxos) fn durable_slot(disk: &Disk) -> u64 {
        let recovered = Journal::<Checkpoint, ()>::with_prefix(FILE_PREFIX)
            .recover(disk)
            .ok()
            .flatten();
        recovered.map_or(0, |(checkpoint, _)| checkpoint.next_slot)
    }
}
