//! Phase 2 of Multi-Paxos: the work of a proposer once it has won phase 1.
//!
//! The leader proposes requests for the next slots of the log, and tells the replicas which ones are chosen. A slot is
//! *open* from its proposal until it is chosen, and only a window of slots may be open at once.

mod heartbeats;
mod show;

use alloc::collections::VecDeque;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::model::Request;
use kvs_process::process::{Context, Mark, NodeId, StoreContext};
use kvs_process::replication::{LogCommand, Votes};
use serde::Serialize;

use self::heartbeats::ReplicaProgress;
use crate::stores::paxos::{Ballot, Message, P2a, P2b, PaxosConfig, PaxosNodes, Proposer, Rule, Timer};

/// A vote for another ballot, or for a slot that is not in the leader's log, was ignored.
pub const STALE_VOTE: Mark = Mark("ignores the answer, because it is outdated");
/// A request waits, because the leader already has the maximum number of slots that are proposed but not yet chosen.
pub const QUEUED: Mark = Mark("queues the request, because too many slots are open");

/// A command that this leader has proposed for a slot, and the acceptors that have accepted it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Proposal {
    command: LogCommand,
    votes: Votes,
    is_chosen: bool,
}

impl Proposal {
    fn new(command: LogCommand) -> Self {
        Self {
            command,
            votes: Votes::default(),
            is_chosen: false,
        }
    }
}

/// The state of a proposer while it leads one ballot. None of it is on disk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(in crate::stores::paxos) struct Leader {
    #[serde(skip)]
    config: Arc<PaxosConfig>,
    #[serde(skip)]
    cluster: Arc<PaxosNodes>,
    ballot: Ballot,
    log: SortedMap<u64, Proposal>,
    next_slot: u64,
    /// The commit index: all slots before this one are chosen.
    commit: u64,
    /// Requests that can't be proposed yet, because too many slots are still waiting to be chosen.
    queue: VecDeque<Arc<Request>>,
    replicas: SortedMap<NodeId, ReplicaProgress>,
    /// Enough replicas have snapshots of all slots before this one, so acceptors may delete those slots.
    truncated: u64,
    /// Whether the resend timer is set.
    is_resend_timer_set: bool,
    /// The value of `next_slot` when the resend timer last fired. Only earlier slots are old enough to be resent.
    resend_before: u64,
}

impl Leader {
    /// Creates the leader of `ballot`. All slots before `first` are already chosen and truncated.
    pub(super) fn new(config: &Arc<PaxosConfig>, cluster: &Arc<PaxosNodes>, ballot: Ballot, first: u64) -> Self {
        let replicas = cluster
            .replicas
            .iter()
            .map(|replica| (*replica, ReplicaProgress::default()))
            .collect();
        Self {
            config: config.clone(),
            cluster: cluster.clone(),
            ballot,
            log: SortedMap::new(),
            next_slot: first,
            commit: first,
            queue: VecDeque::new(),
            replicas,
            truncated: first,
            is_resend_timer_set: false,
            resend_before: 0,
        }
    }

    /// Queues a request for the next free slot. Ignores it if it is queued or proposed already.
    pub(super) fn on_request(&mut self, request: &Arc<Request>, cx: &mut Context<'_, Proposer>) {
        let is_same = |other: &Arc<Request>| other.id == request.id;
        let is_proposed = self
            .open_slots()
            .any(|(_, proposal)| proposal.command.requests().iter().any(is_same));
        if is_proposed || self.queue.iter().any(is_same) {
            return;
        }

        self.queue.push_back(request.clone());
        if !self.has_room() {
            cx.mark(QUEUED, self.next_slot);
        }
        self.propose_queued(cx);
    }

    fn open_slots(&self) -> impl Iterator<Item = (u64, &Proposal)> {
        let uncommitted = self.log.range(self.commit..).map(|(slot, proposal)| (*slot, proposal));
        uncommitted.filter(|(_, proposal)| !proposal.is_chosen)
    }

    fn has_room(&self) -> bool {
        self.next_slot - self.commit < u64::from(self.config.window)
    }

    fn propose_queued(&mut self, cx: &mut Context<'_, Proposer>) {
        while self.has_room() && !self.queue.is_empty() {
            let count = self.queue.len().min(self.config.batch.max(1) as usize);
            let requests: Vec<Arc<Request>> = self.queue.drain(..count).collect();
            self.propose(self.next_slot, LogCommand::from_requests(&requests), cx);
        }
    }

    // ANCHOR: phase_2
    /// Asks all acceptors to accept a command for a slot.
    pub(super) fn propose(&mut self, slot: u64, command: LogCommand, cx: &mut Context<'_, Proposer>) {
        let p2a = P2a {
            ballot: self.ballot,
            slot,
            command: command.clone(),
        };
        for &acceptor in self.cluster.acceptors.iter() {
            cx.durably().send(acceptor, Message::P2a(p2a.clone()));
        }
        self.log.insert(slot, Proposal::new(command));
        self.next_slot = slot + 1;
        self.set_resend_timer(cx);
    }

    /// Counts a vote. With a majority, the command is chosen, and the replicas are told.
    pub(super) fn on_p2b(&mut self, from: NodeId, reply: P2b, cx: &mut Context<'_, Proposer>) {
        let slot = reply.slot;
        if slot < reply.truncated {
            // This is no vote: the slot was chosen long ago, and the acceptor has deleted it.
            self.skip_to(reply.truncated, cx);
            return;
        }
        let Some(proposal) = self.log.get_mut(&slot) else {
            cx.mark(STALE_VOTE, slot);
            return;
        };
        // The proposer steps down on a higher ballot, so any rejection here answers an earlier ballot of ours.
        let is_rejection = reply.promised != reply.ballot;
        // A vote in another ballot may be for another command.
        if is_rejection || cx.rule(Rule::VotesByBallot, reply.ballot != self.ballot) {
            cx.mark(STALE_VOTE, slot);
            return;
        }

        let votes = proposal.votes.add(from);
        if votes >= self.config.majority() && !proposal.is_chosen {
            proposal.is_chosen = true;
            for &replica in self.cluster.replicas.iter() {
                let command = proposal.command.clone();
                cx.send(replica, Message::Decide { slot, command });
            }
            self.advance_commit(cx);
        }
    }
    // ANCHOR_END: phase_2

    /// Moves `commit` past the chosen slots, which makes room for queued requests.
    fn advance_commit(&mut self, cx: &mut Context<'_, Proposer>) {
        while self.log.get(&self.commit).is_some_and(|proposal| proposal.is_chosen) {
            self.commit += 1;
        }
        self.propose_queued(cx);
    }

    /// Advances the commit index to `slot`. Called when an acceptor reports that it has deleted all earlier slots,
    /// which means that they are chosen.
    fn skip_to(&mut self, slot: u64, cx: &mut Context<'_, Proposer>) {
        if slot > self.commit {
            self.log = self.log.split_off(&slot);
            self.commit = slot;
            self.next_slot = self.next_slot.max(slot);
            self.truncated = self.truncated.max(slot);
            self.advance_commit(cx);
        }
    }

    fn set_resend_timer(&mut self, cx: &mut Context<'_, Proposer>) {
        if !self.is_resend_timer_set {
            self.is_resend_timer_set = true;
            cx.set_timer(Timer::Resend, self.config.resend_after());
        }
    }

    /// Resends the proposals that were already open when the timer last fired, to the acceptors that haven't voted.
    pub(super) fn on_resend(&mut self, cx: &mut Context<'_, Proposer>) {
        self.is_resend_timer_set = false;
        for (slot, proposal) in self.open_slots().take_while(|(slot, _)| *slot < self.resend_before) {
            let p2a = P2a {
                ballot: self.ballot,
                slot,
                command: proposal.command.clone(),
            };
            for &acceptor in self.cluster.acceptors.iter() {
                if !proposal.votes.voters().any(|voter| voter == acceptor) {
                    cx.durably().send(acceptor, Message::P2a(p2a.clone()));
                }
            }
        }

        self.resend_before = self.next_slot;
        if self.commit < self.next_slot {
            self.set_resend_timer(cx);
        }
    }
}
