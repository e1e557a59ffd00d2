//! How a replica gets the chosen commands that it has missed: from the leader, or from another replica.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::process::{Mark, NodeId, StoreContext};
use kvs_process::replication::LogCommand;

use super::Replica;
use crate::consensus::ReplicaContext;
use crate::storage::MachineSnapshot;
use crate::stores::paxos::message::SLOTS_AT_ONCE;
use crate::stores::paxos::{Ballot, Message, Timer, next_round_robin};

/// A replica lacks chosen slots and asks for them.
pub const BEHIND: Mark = Mark("asks for the slots that it has missed");
/// A replica has installed another replica's snapshot.
pub const CAUGHT_UP: Mark = Mark("installs another replica's snapshot");

impl Replica {
    /// Handles the leader's heartbeat, and answers with this replica's progress.
    pub(super) fn on_i_am_leader(
        &mut self,
        from: NodeId,
        ballot: Ballot,
        commit: u64,
        cx: &mut ReplicaContext<'_, Self>,
    ) {
        self.leader_ballot = self.leader_ballot.max(ballot);
        self.commit = self.commit.max(commit);
        // The leader lets acceptors delete the slots that checkpoints cover, so this report must not leave before the
        // checkpoint is on disk.
        let applied = Message::Applied {
            slot_out: self.next_slot(),
            snapshot: self.checkpoint_slot,
        };
        cx.durably().send(from, applied);
        self.set_gap_timer_if_behind(cx);
    }

    pub(super) fn is_behind(&self) -> bool {
        self.buffer.has_gap() || self.next_slot() < self.commit
    }

    /// Sets a timer if slots are missing. They may still be in flight, so the replica doesn't ask for them at once.
    pub(super) fn set_gap_timer_if_behind(&mut self, cx: &mut ReplicaContext<'_, Self>) {
        if self.is_behind() && !self.is_gap_timer_set {
            self.is_gap_timer_set = true;
            cx.set_timer(Timer::Gap, self.config.i_am_leader_send_timeout);
        }
    }

    /// Asks another node for the missing slots if they are still missing. Each attempt asks a different node.
    pub(super) fn on_gap_timer(&mut self, cx: &mut ReplicaContext<'_, Self>) {
        self.is_gap_timer_set = false;
        if !self.is_behind() {
            return;
        }

        cx.mark(BEHIND, self.next_slot());
        let others = self
            .cluster
            .replicas
            .iter()
            .copied()
            .filter(|replica| *replica != cx.me());
        let others: Vec<NodeId> = self.leader().into_iter().chain(others).collect();
        if let Some(other) = next_round_robin(&others, &mut self.peer_cursor) {
            cx.send(other, Message::Learn { from: self.next_slot() });
        }
        self.set_gap_timer_if_behind(cx);
    }

    /// Helps another replica catch up: sends the commands from `slot` on, or a snapshot if they have been discarded.
    pub(super) fn on_learn(&self, from: NodeId, slot: u64, cx: &mut ReplicaContext<'_, Self>) {
        if slot >= self.next_slot() {
            // This replica is no further along. The sender will ask another node when its timer fires.
            return;
        }
        if slot < self.checkpoint_slot {
            let snapshot = Some((self.next_slot(), Arc::new(Self::machine_snapshot(cx))));
            cx.send(
                from,
                Message::LearnReply {
                    snapshot,
                    decisions: Arc::default(),
                },
            );
            return;
        }

        let executed = self
            .executed
            .range(slot..)
            .take(self.config.limits.records(SLOTS_AT_ONCE) as usize);
        let decisions = executed.map(|(slot, command)| (*slot, command.clone())).collect();
        cx.send(
            from,
            Message::LearnReply {
                snapshot: None,
                decisions,
            },
        );
    }

    pub(super) fn on_learn_reply(
        &mut self,
        snapshot: Option<(u64, Arc<MachineSnapshot>)>,
        decisions: &[(u64, LogCommand)],
        cx: &mut ReplicaContext<'_, Self>,
    ) {
        if let Some((slot, machine)) = snapshot
            && slot > self.next_slot()
        {
            self.install_snapshot(slot, &machine, cx);
        }

        for (slot, command) in decisions {
            self.buffer.push(*slot, command.clone());
        }
        self.execute_ready(cx);
        self.set_gap_timer_if_behind(cx);
    }

    /// Installs another replica's snapshot of all slots before `slot`, and continues from there. Does nothing if the
    /// snapshot can't be decoded.
    fn install_snapshot(&mut self, slot: u64, snapshot: &MachineSnapshot, cx: &mut ReplicaContext<'_, Self>) {
        let is_installed = cx.install(snapshot);
        if is_installed {
            cx.mark(CAUGHT_UP, slot);
            self.buffer.skip_to(slot);
            self.write_checkpoint(cx);
        }
    }
}
