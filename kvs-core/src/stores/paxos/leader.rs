//! The work of a Multi-Paxos proposer once it has won phase 1.
//!
//! - **Phase 2**: it proposes requests for the next slots of the log, and tells the replicas which ones are chosen. A
//!   slot is *open* from its proposal until it is chosen, and only a window of slots may be open at once.
//! - **Heartbeats**: replicas answer them with their progress. The leader resends what they lack, and lets acceptors
//!   delete the slots that enough replicas have in snapshots.
//! - **Reads** that bypass the log: the leader makes sure that it still leads, by asking the acceptors or by holding a
//!   lease, and then passes the read to a replica.

use alloc::boxed::Box;
use alloc::collections::VecDeque;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::model::{Request, RequestId, Sender};
use kvs_process::process::{Context, Mark, NodeId, StoreContext};
use kvs_process::replication::{LogCommand, ReadMode, Votes};
use kvs_process::status::{EntryState, LogEntry, Wait};
use kvs_process::time::{Instant, Span};
use serde::Serialize;

use super::message::SLOTS_AT_ONCE;
use super::waits::{WHY_LEASE, WHY_READ, WHY_VOTES, acceptors_wait};
use super::{Ballot, Message, P2a, PaxosConfig, PaxosNodes, Proposer, Rule, Timer, TruncatesAt};

/// A new leader fills a gap: a slot for which no acceptor has reported a command.
pub const FILLED_GAP: Mark = Mark("proposes the earlier slots again, and fills any gaps with no-ops");
/// A vote for another ballot, or for a slot that is not in the leader's log, was ignored.
pub const STALE_VOTE: Mark = Mark("ignores the answer, because it is outdated");
/// A request waits, because the leader already has the maximum number of slots that are proposed but not yet chosen.
pub const QUEUED: Mark = Mark("queues the request, because too many slots are open");
/// A read found no valid lease, so the leader asks the acceptors.
pub const NO_LEASE: Mark = Mark("asks the acceptors first, because it has no lease");

/// The maximum number of decisions that are resent to a replica per heartbeat, unless the `limits` option lowers it.
const RESENT_AT_ONCE: u32 = 8;
/// How many tenths of a lease's duration the leader relies on. The rest is a margin for clock drift.
const TRUSTED_LEASE_TENTHS: u64 = 9;

/// A command that this leader has proposed for a slot, and the acceptors that have accepted it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Proposal {
    command: LogCommand,
    votes: Votes,
    is_chosen: bool,
}

/// A replica's progress, as it last reported.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
struct ReplicaProgress {
    /// The first slot that the replica has not executed.
    next_slot: u64,
    /// The first slot that the replica's snapshot on disk does not cover.
    snapshot_slot: u64,
    /// The commit index at the last heartbeat. The replica should have executed all slots before it by now.
    expected_slot: u64,
}

/// A read that bypasses the log, and waits for confirmation that this proposer still leads.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Read {
    request: Arc<Request>,
    /// The proxy that forwarded the read most recently.
    proxy: NodeId,
    /// The commit index when the read started. A replica must execute all earlier slots before it answers. None while
    /// the read waits for this leader to learn what earlier leaders have chosen.
    index: Option<u64>,
    votes: Votes,
}

/// The leases that acceptors have granted to this leader.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Leases {
    /// The number of the latest lease request.
    round: u32,
    /// When the leader sent the latest lease request.
    requested_at: Instant,
    /// The acceptors that have granted the latest request.
    grants: Votes,
    /// When the leader stops trusting its lease. None until a majority has granted one.
    until: Option<Instant>,
}

/// The state of a proposer while it leads one ballot. None of it is on disk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Leader {
    #[serde(skip)]
    config: Arc<PaxosConfig>,
    #[serde(skip)]
    cluster: Arc<PaxosNodes>,
    ballot: Ballot,
    log: SortedMap<u64, Proposal>,
    next_slot: u64,
    /// The commit index: all slots before this one are chosen.
    commit: u64,
    /// The first slot after those that earlier leaders may have used. Once this slot is committed, the leader knows all
    /// commands that were chosen before its election.
    first_own_slot: u64,
    /// Requests that can't be proposed yet, because too many slots are still waiting to be chosen.
    queue: VecDeque<Arc<Request>>,
    reads: SortedMap<Sender, Read>,
    replicas: SortedMap<NodeId, ReplicaProgress>,
    leases: Leases,
    /// Enough replicas have snapshots of all slots before this one, so acceptors may delete those slots.
    truncated: u64,
    /// Whether the resend timer is set.
    is_resend_timer_set: bool,
    /// The value of `next_slot` when the resend timer last fired. Only earlier slots are old enough to be resent.
    resend_before: u64,
    /// The round-robin position that picks the replica for the next read.
    replica_cursor: u32,
}

impl Leader {
    /// Creates the leader of `ballot`. All slots before `first` are already chosen and truncated.
    pub(super) fn new(config: Arc<PaxosConfig>, cluster: Arc<PaxosNodes>, ballot: Ballot, first: u64) -> Self {
        let replicas = cluster
            .replicas
            .iter()
            .map(|replica| (*replica, ReplicaProgress::default()))
            .collect();
        let grants = Votes::new(config.counted);
        Self {
            config,
            cluster,
            ballot,
            log: SortedMap::new(),
            next_slot: first,
            commit: first,
            first_own_slot: first,
            queue: VecDeque::new(),
            reads: SortedMap::new(),
            replicas,
            leases: Leases {
                round: 0,
                requested_at: Instant::START,
                grants,
                until: None,
            },
            truncated: first,
            is_resend_timer_set: false,
            resend_before: 0,
            replica_cursor: 0,
        }
    }

    pub(super) fn ballot(&self) -> Ballot {
        self.ballot
    }

    /// Whether the leader knows all commands that were chosen before its election.
    pub(super) fn has_recovered_log(&self) -> bool {
        self.commit > self.first_own_slot
    }

    /// Whether the leader holds a lease: a majority of acceptors follows no one else for now. `now` is this node's
    /// monotonic clock.
    pub(super) fn has_lease(&self, now: Instant) -> bool {
        self.leases.until.is_some_and(|until| now < until)
    }

    pub(super) fn truncated(&self) -> u64 {
        self.truncated
    }

    // ---- phase 2

    /// Proposes a command that an acceptor may have accepted in an earlier ballot, or a no-op that fills a gap.
    pub(super) fn propose_recovered(&mut self, slot: u64, command: LogCommand, cx: &mut Context<'_, Proposer>) {
        if command == LogCommand::Noop {
            cx.mark(FILLED_GAP, slot);
        }
        self.send_p2a(slot, command, cx);
    }

    /// Skips a slot that an earlier leader has used, instead of proposing a command for it again. This happens only
    /// with unsafe options.
    pub(super) fn skip_slot(&mut self, slot: u64) {
        self.next_slot = self.next_slot.max(slot + 1);
    }

    /// Proposes a no-op after the slots of earlier leaders. Reads wait until it is committed.
    pub(super) fn propose_first_noop(&mut self, cx: &mut Context<'_, Proposer>) {
        self.first_own_slot = self.next_slot;
        self.send_p2a(self.first_own_slot, LogCommand::Noop, cx);
    }

    fn send_p2a(&mut self, slot: u64, command: LogCommand, cx: &mut Context<'_, Proposer>) {
        for acceptor in self.cluster.acceptors.iter() {
            let proposal = P2a {
                ballot: self.ballot,
                slot,
                command: command.clone(),
            };
            cx.durably().send(*acceptor, Message::P2a(proposal));
        }
        let votes = Votes::new(self.config.counted);
        self.log.insert(
            slot,
            Proposal {
                command,
                votes,
                is_chosen: false,
            },
        );
        self.next_slot = self.next_slot.max(slot + 1);
        self.set_resend_timer(cx);
    }

    /// Queues a request for the next free slot. Ignores it if it is queued or proposed already.
    pub(super) fn on_request(&mut self, request: &Arc<Request>, cx: &mut Context<'_, Proposer>) {
        let is_same = |other: &Arc<Request>| other.id == request.id;
        let mut proposed = self
            .log
            .range(self.commit..)
            .filter(|(_, proposal)| !proposal.is_chosen)
            .flat_map(|(_, proposal)| proposal.command.requests());
        if self.queue.iter().any(is_same) || proposed.any(is_same) {
            return;
        }

        self.queue.push_back(request.clone());
        if !self.has_room() {
            cx.mark(QUEUED, self.next_slot);
        }
        self.propose_queued(cx);
    }

    fn has_room(&self) -> bool {
        self.next_slot - self.commit < u64::from(self.config.window)
    }

    fn propose_queued(&mut self, cx: &mut Context<'_, Proposer>) {
        while self.has_room() && !self.queue.is_empty() {
            let count = self.queue.len().min(self.config.batch.max(1) as usize);
            let requests: Vec<Arc<Request>> = self.queue.drain(..count).collect();
            self.send_p2a(self.next_slot, LogCommand::from_requests(&requests), cx);
        }
    }

    /// Counts a vote. Once `f + 1` of the `2f + 1` acceptors have accepted, the command is chosen, and the leader tells
    /// the replicas.
    pub(super) fn on_p2b(
        &mut self,
        from: NodeId,
        promised: Ballot,
        ballot: Ballot,
        slot: u64,
        truncated: u64,
        cx: &mut Context<'_, Proposer>,
    ) {
        if truncated > slot {
            // This is not a vote: the slot was chosen long ago, and the acceptor has deleted it.
            self.skip_to(truncated, cx);
            return;
        }
        let Some(proposal) = self.log.get_mut(&slot) else {
            return cx.mark(STALE_VOTE, slot);
        };
        if promised != ballot || cx.rule(Rule::VotesByBallot, ballot != self.ballot) {
            return cx.mark(STALE_VOTE, slot);
        }

        let votes = proposal.votes.add(from);
        if proposal.is_chosen || votes <= self.config.f {
            return;
        }

        proposal.is_chosen = true;
        let command = proposal.command.clone();
        for replica in self.cluster.replicas.iter() {
            cx.send(
                *replica,
                Message::Decide {
                    slot,
                    command: command.clone(),
                },
            );
        }
        self.advance_commit(cx);
    }

    /// Moves `commit` past the chosen slots, and starts the reads and requests that were waiting for that.
    fn advance_commit(&mut self, cx: &mut Context<'_, Proposer>) {
        let had_recovered_log = self.has_recovered_log();
        while self.log.get(&self.commit).is_some_and(|proposal| proposal.is_chosen) {
            self.commit += 1;
        }

        if self.has_recovered_log() && !had_recovered_log {
            for sender in self.reads.keys().copied().collect::<Vec<_>>() {
                self.begin_read(sender, cx);
            }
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

    /// Resends the proposals that have been waiting for votes since before the timer last fired. Also asks the
    /// acceptors again about each unconfirmed read.
    pub(super) fn on_resend(&mut self, cx: &mut Context<'_, Proposer>) {
        self.is_resend_timer_set = false;
        let open = self.log.range(self.commit..self.resend_before.max(self.commit));
        for (slot, proposal) in open.filter(|(_, proposal)| !proposal.is_chosen) {
            for acceptor in self.missing_voters(&proposal.votes) {
                let proposal = P2a {
                    ballot: self.ballot,
                    slot: *slot,
                    command: proposal.command.clone(),
                };
                cx.durably().send(*acceptor, Message::P2a(proposal));
            }
        }

        for read in self.reads.values().filter(|read| read.index.is_some()) {
            // Ask only the acceptors that have not replied. If all of them replied again, a full queue could drop the
            // same replies each time.
            for acceptor in self.missing_voters(&read.votes) {
                cx.send(*acceptor, Message::ReadIndex { id: read.request.id });
            }
        }

        self.resend_before = self.next_slot;
        if self.commit < self.next_slot || !self.reads.is_empty() {
            self.set_resend_timer(cx);
        }
    }

    /// Returns the acceptors that are not among `votes`.
    fn missing_voters(&self, votes: &Votes) -> impl Iterator<Item = &NodeId> {
        self.cluster
            .acceptors
            .iter()
            .filter(|acceptor| !votes.voters().any(|voter| voter == **acceptor))
    }

    // ---- heartbeats and replicas

    /// Sends a heartbeat to the other proposers and to the replicas, and sets the timer for the next one.
    pub(super) fn on_send_i_am_leader(&mut self, cx: &mut Context<'_, Proposer>) {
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
        if self.config.reads == ReadMode::Lease {
            self.renew_lease(cx);
        }
        cx.set_timer(Timer::SendIAmLeader, self.config.i_am_leader_send_timeout);
    }

    fn renew_lease(&mut self, cx: &mut Context<'_, Proposer>) {
        self.leases.round += 1;
        self.leases.requested_at = cx.now();
        self.leases.grants = Votes::new(self.config.counted);
        for acceptor in self.cluster.acceptors.iter() {
            cx.send(
                *acceptor,
                Message::Lease {
                    ballot: self.ballot,
                    round: self.leases.round,
                },
            );
        }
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
    pub(super) fn on_applied(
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

        // Find the highest slot that the snapshots of `copies_needed` replicas have reached.
        let mut snapshot_slots: Vec<u64> = self.replicas.values().map(|progress| progress.snapshot_slot).collect();
        snapshot_slots.sort_unstable();
        let copies_needed = match self.config.truncates_at {
            TruncatesAt::Quorum => self.config.f as usize + 1,
            TruncatesAt::One => 1,
        };
        let upto = snapshot_slots
            .into_iter()
            .nth_back(copies_needed - 1)
            .unwrap_or(0)
            .min(self.commit);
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
    pub(super) fn on_learn(&mut self, from: NodeId, slot: u64, cx: &mut Context<'_, Proposer>) {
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

    // ---- reads

    /// Starts a read that bypasses the log. A retry does not restart a read in progress; otherwise a read would never
    /// finish if clients retry faster than messages travel.
    pub(super) fn on_read(&mut self, proxy: NodeId, request: &Arc<Request>, cx: &mut Context<'_, Proposer>) {
        let sender = request.id.client.sender();
        if let Some(read) = self.reads.get_mut(&sender)
            && read.request.id == request.id
        {
            read.proxy = proxy;
            return;
        }
        let votes = Votes::new(self.config.counted);
        self.reads.insert(
            sender,
            Read {
                request: request.clone(),
                proxy,
                index: None,
                votes,
            },
        );
        if self.has_recovered_log() {
            self.begin_read(sender, cx);
        }
    }

    /// Records the current commit index as the part of the log that a waiting read must see. Then asks the acceptors
    /// whether this proposer still leads, unless a lease guarantees that.
    fn begin_read(&mut self, sender: Sender, cx: &mut Context<'_, Proposer>) {
        let has_lease = self.has_lease(cx.now());
        let Some(read) = self.reads.get_mut(&sender) else {
            debug_assert!(false, "only a waiting read begins");
            return;
        };

        read.index = Some(self.commit);
        if self.config.reads == ReadMode::Lease {
            if has_lease {
                self.end_read(sender, cx);
                return;
            }
            cx.mark(NO_LEASE, u64::from(read.request.id.sequence));
        }
        for acceptor in self.cluster.acceptors.iter() {
            cx.send(*acceptor, Message::ReadIndex { id: read.request.id });
        }
        self.set_resend_timer(cx);
    }

    /// Counts an acceptor's confirmation that this proposer still leads. Once `f + 1` acceptors report no higher
    /// ballot, the read can be answered: no newer leader can have had a command chosen before the read arrived.
    ///
    /// A reply with a lower ballot also counts, because an acceptor that missed the election only learns this leader's
    /// ballot with the next write.
    pub(super) fn on_read_index_reply(
        &mut self,
        from: NodeId,
        id: RequestId,
        promised: Ballot,
        cx: &mut Context<'_, Proposer>,
    ) {
        let sender = id.client.sender();
        let Some(read) = self.reads.get_mut(&sender) else {
            return;
        };
        if read.request.id != id || read.index.is_none() || promised > self.ballot {
            return;
        }

        let votes = read.votes.add(from);
        if votes > self.config.f {
            self.end_read(sender, cx);
        }
    }

    /// Passes a confirmed read to a replica, which answers it.
    fn end_read(&mut self, sender: Sender, cx: &mut Context<'_, Proposer>) {
        let Some(Read {
            request,
            proxy,
            index: Some(slot),
            ..
        }) = self.reads.remove(&sender)
        else {
            debug_assert!(false, "only a read that has begun ends");
            return;
        };
        if self.cluster.replicas.contains(&proxy) {
            // A server with all roles answers its clients from its own replica.
            cx.send(proxy, Message::ReadAt { slot, request });
        } else if let Some(replica) = super::next_round_robin(&self.cluster.replicas, &mut self.replica_cursor) {
            cx.send(replica, Message::ReadAt { slot, request });
        }
    }

    /// Counts an acceptor's grant. With `f + 1` grants, the leader has a lease. Its duration is measured from when the
    /// leader asked, because no acceptor can have granted it earlier.
    pub(super) fn on_lease_grant(&mut self, from: NodeId, ballot: Ballot, round: u32) {
        if ballot != self.ballot || round != self.leases.round {
            return;
        }

        let grants = self.leases.grants.add(from);
        if grants > self.config.f {
            let trusted = Span::from_us(self.config.lease.as_us() / 10 * TRUSTED_LEASE_TENTHS);
            self.leases.until = Some(self.leases.requested_at + trusted);
        }
    }

    // ---- status

    /// Returns a wait for each open slot, for each unconfirmed read, and for the first lease.
    pub(super) fn waits(&self) -> Vec<Wait> {
        let wait = |goal, votes, reason| acceptors_wait(&self.config, &self.cluster, goal, votes, reason);
        let mut waits = Vec::new();
        for (slot, proposal) in self
            .log
            .range(self.commit..)
            .filter(|(_, proposal)| !proposal.is_chosen)
        {
            let mut blocked: Vec<_> = proposal.command.requests().iter().map(|request| request.id).collect();
            if *slot == self.commit {
                // Requests that haven't started yet are waiting for the commit index to move.
                let unstarted_reads = self.reads.values().filter(|read| read.index.is_none());
                blocked.extend(unstarted_reads.map(|read| read.request.id));
                blocked.extend(self.queue.iter().map(|request| request.id));
            }
            waits.push(wait(format!("commit slot {slot}"), &proposal.votes, WHY_VOTES).blocking(blocked));
        }

        for read in self.reads.values().filter(|read| read.index.is_some()) {
            let id = read.request.id;
            let goal = format!("let a replica answer {}'s read", id.client.node);
            waits.push(wait(goal, &read.votes, WHY_READ).blocking([id]));
        }

        if self.config.reads == ReadMode::Lease && self.leases.until.is_none() {
            waits.push(wait("get a lease".into(), &self.leases.grants, WHY_LEASE));
        }
        waits
    }

    /// Returns the log, for the proposer's status.
    pub(super) fn entries(&self) -> Box<dyn DoubleEndedIterator<Item = LogEntry> + '_> {
        Box::new(self.log.iter().map(|(slot, proposal)| {
            let state = if proposal.is_chosen {
                EntryState::Chosen
            } else {
                EntryState::Proposed
            };
            LogEntry::new(*slot, &proposal.command, self.ballot.as_term(), state)
        }))
    }
}
