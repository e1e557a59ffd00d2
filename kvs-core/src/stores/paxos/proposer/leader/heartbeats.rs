//! The leader's heartbeats, which keep the replicas up to date and the log short.
//!
//! Replicas answer a heartbeat with their progress. The leader resends what they lack, and lets acceptors delete the
//! slots that enough replicas have in snapshots.

use alloc::vec::Vec;

use kvs_process::process::{Context, NodeId};
use serde::Serialize;

use super::Leader;
use crate::stores::paxos::message::SLOTS_AT_ONCE;
use crate::stores::paxos::{Message, PaxosNodes, Proposer, Timer};

/// The maximum number of decisions that are resent to a replica per heartbeat, unless the `limits` option lowers it.
const RESENT_AT_ONCE: u32 = 8;

/// A replica's progress, as it last reported.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub(super) struct ReplicaProgress {
    /// The first slot that the replica has not executed.
    next_slot: u64,
    /// The first slot that the replica's snapshot on disk does not cover.
    snapshot_slot: u64,
    /// The commit index at the last heartbeat. The replica should have executed all slots before it by now.
    expected_slot: u64,
}

impl Leader {
    /// Sends a heartbeat to the other proposers and to the replicas, and sets the timer for the next one.
    pub(in crate::stores::paxos) fn send_heartbeats(&mut self, cx: &mut Context<'_, Proposer>) {
        let message = Message::IAmLeader {
            ballot: self.ballot,
            commit: self.commit,
        };
        let PaxosNodes {
            proposers, replicas, ..
        } = &*self.cluster;
        // A server that is both a proposer and a replica needs only one heartbeat.
        let others = proposers
            .iter()
            .filter(|proposer| **proposer != cx.me() && !replicas.contains(proposer));
        for node in others.chain(replicas.iter()).copied().collect::<Vec<_>>() {
            cx.send(node, message.clone());
        }

        self.resend_chosen(cx);
        cx.set_timer(Timer::SendIAmLeader, self.config.i_am_leader_send_timeout);
    }

    /// Resends chosen commands to replicas that should have executed them by now.
    fn resend_chosen(&mut self, cx: &mut Context<'_, Proposer>) {
        let limit = self.config.limits.records(RESENT_AT_ONCE) as usize;
        for (replica, progress) in self.replicas.iter_mut() {
            let missing = self
                .log
                .range(progress.next_slot..progress.expected_slot.max(progress.next_slot));
            for (slot, proposal) in missing.filter(|(_, proposal)| proposal.is_chosen).take(limit) {
                cx.send(
                    *replica,
                    Message::Decide {
                        slot: *slot,
                        command: proposal.command.clone(),
                    },
                );
            }
            progress.expected_slot = self.commit;
        }
    }

    /// Records a replica's progress, and truncates the slots that enough replicas now have in snapshots.
    pub(in crate::stores::paxos) fn on_applied(
        &mut self,
        from: NodeId,
        next_slot: u64,
        snapshot_slot: u64,
        cx: &mut Context<'_, Proposer>,
    ) {
        let Some(progress) = self.replicas.get_mut(&from) else {
            return;
        };
        // A replica that crashed may have executed less than it reported before.
        progress.next_slot = next_slot;
        progress.snapshot_slot = progress.snapshot_slot.max(snapshot_slot);

        // With `f + 1` snapshots of a slot, one of them is left if `f` replicas fail.
        let mut snapshot_slots: Vec<u64> = self.replicas.values().map(|progress| progress.snapshot_slot).collect();
        snapshot_slots.sort_unstable();
        let covered = snapshot_slots.into_iter().nth_back(self.config.f as usize).unwrap_or(0);
        let upto = covered.min(self.commit);
        if upto <= self.truncated {
            return;
        }

        self.truncated = upto;
        self.log = self.log.split_off(&upto);
        for acceptor in self.cluster.acceptors.iter() {
            cx.send(*acceptor, Message::Truncate { upto });
        }
    }

    /// Sends a replica the chosen commands from a slot on, if they are still in memory.
    pub(in crate::stores::paxos) fn on_learn(&mut self, from: NodeId, slot: u64, cx: &mut Context<'_, Proposer>) {
        if slot < self.truncated || slot >= self.commit {
            return;
        }
        let chosen = self
            .log
            .range(slot..self.commit)
            .take(self.config.limits.records(SLOTS_AT_ONCE) as usize);
        let decisions = chosen
            .map(|(slot, proposal)| (*slot, proposal.command.clone()))
            .collect();
        cx.send(
            from,
            Message::LearnReply {
                snapshot: None,
                decisions,
            },
        );
    }

    pub(in crate::stores::paxos) fn truncated(&self) -> u64 {
        self.truncated
    }
}
