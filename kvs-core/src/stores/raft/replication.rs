//! Log replication and commitment. Sections 5.3, 5.4.2 and 7.

use alloc::collections::VecDeque;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::process::{NodeId, StoreContext};
use kvs_process::replication::{LogCommand, Members, Votes};
use kvs_process::time::{Instant, Span};
use serde::Serialize;

use super::log::{Entry, Log, Position};
use super::{
    Appended, Cx, INSTALLED, MISSING, Message, NOT_YET_COMMITTED, OLD_TERM, OVERWRITTEN, Raft, RaftRole, Rule, Timer,
    WaitingRead,
};
use crate::storage::MachineSnapshot;

/// A leader's knowledge of one follower. Figure 2, "volatile state on leaders".
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(super) struct FollowerProgress {
    /// The index of the next entry to send.
    next: u64,
    /// The last index that the follower is known to store.
    matched: u64,
    /// The last index in flight: sent and not acknowledged.
    under_way: Option<u64>,
    /// The last heartbeat round that the follower has answered.
    round: u64,
    /// When the follower last replied. Until its first reply: when the leader started to replicate to it.
    heard_at: Instant,
    /// For a learner that has not caught up yet.
    catching_up: Option<CatchingUp>,
}

/// The index that a learner must reach to have caught up, and when the leader set that goal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
struct CatchingUp {
    upto: u64,
    since: Instant,
}

impl FollowerProgress {
    /// Progress of a follower whose log is unknown. The leader first tries to send what follows `last`.
    fn new(last: u64, now: Instant) -> Self {
        Self { next: last + 1, matched: 0, under_way: None, round: 0, heard_at: now, catching_up: None }
    }

    /// Progress of a learner: like [`new`](Self::new), with the goal to reach `last`.
    pub(super) fn of_learner(last: u64, now: Instant) -> Self {
        Self { catching_up: Some(CatchingUp { upto: last, since: now }), ..Self::new(last, now) }
    }
}

/// A leader's volatile state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Leadership {
    me: NodeId,
    /// The other members, and the learners.
    followers: SortedMap<NodeId, FollowerProgress>,
    /// The servers that have replied since the last election timeout.
    heard: Votes,
    /// The number of the latest heartbeat round.
    pub(super) round: u64,
    /// The start times of the last confirmed round, from which the lease counts, and of all later rounds.
    pub(super) rounds: VecDeque<(u64, Instant)>,
    /// The last confirmed round, and when it was confirmed.
    pub(super) confirmed: (u64, Instant),
    /// Reads that wait for a round.
    pub(super) reads: Vec<WaitingRead>,
    /// Before a live server is removed: the round that a majority of the remaining members must answer first.
    pub(super) removal_round: Option<u64>,
}

impl Leadership {
    pub(super) fn new(me: NodeId, followers: impl Iterator<Item = NodeId>, last: u64, now: Instant) -> Self {
        let progress = FollowerProgress::new(last, now);
        let mut heard = Votes::default();
        heard.add(me);
        Self {
            me,
            followers: followers.map(|follower| (follower, progress)).collect(),
            heard,
            round: 0,
            rounds: VecDeque::new(),
            confirmed: (0, Instant::START),
            reads: Vec::new(),
            removal_round: None,
        }
    }

    /// Returns how many members have replied since the last call, the leader included.
    #[expect(clippy::cast_possible_truncation, reason = "nodes are numbered by u32")]
    pub(super) fn take_responsive(&mut self, members: &Members) -> u32 {
        let heard = core::mem::take(&mut self.heard);
        self.heard.add(self.me);
        heard.voters().filter(|server| members.has(*server)).count() as u32
    }

    /// Returns the greatest number that a majority of the members has reached. The leader itself has reached `mine`; it
    /// counts only if it is a member.
    fn reached(&self, members: &Members, mine: u64, of: impl Fn(&FollowerProgress) -> u64) -> u64 {
        let number =
            |server: &NodeId| if *server == self.me { mine } else { self.followers.get(server).map_or(0, &of) };
        let mut numbers: Vec<u64> = members.servers.iter().map(number).collect();
        numbers.sort_unstable();
        numbers.iter().rev().nth(members.majority().saturating_sub(1) as usize).copied().unwrap_or(0)
    }

    /// Returns the last round that a majority of the members has answered.
    pub(super) fn confirmed_round(&self, members: &Members) -> u64 {
        self.reached(members, self.round, |follower| follower.round)
    }

    /// Returns the last index that each follower is known to store.
    pub(super) fn matched(&self) -> impl Iterator<Item = (NodeId, u64)> + '_ {
        self.followers.iter().map(|(follower, progress)| (*follower, progress.matched))
    }

    /// Records that a follower has answered a round.
    fn note_round(&mut self, from: NodeId, round: u64, members: &Members, now: Instant) {
        let Some(follower) = self.followers.get_mut(&from) else { return };
        follower.round = follower.round.max(round);
        let confirmed = self.confirmed_round(members);
        if confirmed > self.confirmed.0 {
            self.confirmed = (confirmed, now);
        }
    }

    /// Returns the servers to which the leader replicates its log.
    pub(super) fn followers(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.followers.keys().copied()
    }

    /// Starts to replicate to a server. Returns false if the leader already does.
    pub(super) fn start_replicating(&mut self, server: NodeId, progress: FollowerProgress) -> bool {
        let is_new = !self.followers.contains_key(&server);
        self.followers.entry(server).or_insert(progress);
        is_new
    }

    pub(super) fn stop_replicating(&mut self, server: NodeId) {
        self.followers.remove(&server);
    }

    /// Whether a follower has not replied for `timeout`.
    pub(super) fn is_silent(&self, server: NodeId, now: Instant, timeout: Span) -> bool {
        self.followers.get(&server).is_some_and(|progress| now >= progress.heard_at + timeout)
    }

    /// Whether a follower's log is complete enough for it to vote.
    pub(super) fn has_caught_up(&self, server: NodeId) -> bool {
        self.followers.get(&server).is_some_and(|progress| progress.catching_up.is_none())
    }

    /// Checks whether a learner has just caught up. If it reached its goal but took longer than `timeout`, it gets a
    /// new goal: `last`.
    pub(super) fn note_catching_up(&mut self, server: NodeId, last: u64, now: Instant, timeout: Span) -> bool {
        let Some(progress) = self.followers.get_mut(&server) else { return false };
        let Some(CatchingUp { upto, since }) = progress.catching_up else { return false };
        if progress.matched < upto {
            return false;
        }
        let is_quick = now < since + timeout;
        progress.catching_up = (!is_quick).then_some(CatchingUp { upto: last, since: now });
        is_quick
    }
}

impl Raft {
    /// Appends a command to the leader's own log.
    pub(super) fn append(&mut self, command: LogCommand, cx: &mut Cx<'_>) {
        let entry = Entry { term: self.term, command };
        self.replace_after(self.log.last().index, &[entry], cx);
    }

    /// Sends heartbeats, with the entries that each follower lacks or has not acknowledged.
    pub(super) fn on_heartbeat(&mut self, cx: &mut Cx<'_>) {
        if self.leads() {
            self.begin_round(cx);
            cx.set_timer(Timer::Heartbeat, self.options.heartbeat);
        }
    }

    /// Starts a heartbeat round. A reply to it proves that the follower still followed this leader after now.
    pub(super) fn begin_round(&mut self, cx: &mut Cx<'_>) {
        let members = self.members().clone();
        let RaftRole::Leader(leadership) = &mut self.role else { return };
        leadership.round += 1;
        leadership.rounds.push_back((leadership.round, cx.now()));
        let confirmed = leadership.confirmed_round(&members);
        while leadership.rounds.front().is_some_and(|(round, _)| *round < confirmed) {
            leadership.rounds.pop_front();
        }
        let followers: Vec<NodeId> = leadership.followers().collect();
        for follower in followers {
            self.send_entries(follower, cx);
        }
    }

    /// Sends new entries to every follower that lacks some and has nothing in flight.
    pub(super) fn replicate(&mut self, cx: &mut Cx<'_>) {
        let RaftRole::Leader(leadership) = &self.role else { return };
        let followers: Vec<NodeId> = leadership.followers().collect();
        for follower in followers {
            self.send_new_entries(follower, cx);
        }
    }

    fn send_new_entries(&mut self, to: NodeId, cx: &mut Cx<'_>) {
        let RaftRole::Leader(leadership) = &self.role else { return };
        let last = self.log.last().index;
        let is_due = |follower: &FollowerProgress| follower.under_way.is_none() && follower.next <= last;
        if leadership.followers.get(&to).is_some_and(is_due) {
            self.send_entries(to, cx);
        }
    }

    pub(super) fn send_entries(&mut self, to: NodeId, cx: &mut Cx<'_>) {
        let RaftRole::Leader(leadership) = &mut self.role else { return };
        let round = leadership.round;
        let Some(follower) = leadership.followers.get_mut(&to) else { return };
        let before = follower.next.saturating_sub(1);
        let Some((prev, entries)) = self.log.following(before, self.options.batch) else {
            let last = self.log.base();
            follower.under_way = Some(last.index);
            let (machine, members) = (self.snapshot.clone(), self.log.base_members().clone());
            cx.durably().send(to, Message::InstallSnapshot { term: self.term, last, machine, members, round });
            return;
        };
        if !entries.is_empty() {
            follower.under_way = Some(before + entries.len() as u64);
        }
        let (term, commit) = (self.term, self.commit);
        cx.durably().send(to, Message::AppendEntries { term, prev, entries, commit, round });
    }

    /// Checks the term of a leader's message. Returns true and follows the sender if the term is current; otherwise
    /// rejects the message.
    pub(super) fn follow(&mut self, leader: NodeId, term: u64, round: u64, cx: &mut Cx<'_>) -> bool {
        if term < self.term {
            cx.mark(OLD_TERM, term);
            let result = Appended::TermIsOver;
            cx.durably().send(leader, Message::AppendReply { term: self.term, round, result });
            return false;
        }
        self.step_down(term, Some(leader), cx);
        self.heard_at = Some(cx.now());
        self.await_leader(cx);
        true
    }

    /// "2. Reply false if log doesn't contain an entry at prevLogIndex whose term matches prevLogTerm. 3. If an
    /// existing entry conflicts with a new one (same index but different terms), delete the existing entry and all that
    /// follow it. 4. Append any new entries not already in the log. 5. If leaderCommit > commitIndex, set commitIndex =
    /// min(leaderCommit, index of last new entry)."
    pub(super) fn on_append_entries(
        &mut self,
        from: NodeId,
        prev: Position,
        entries: &[Entry],
        commit: u64,
        round: u64,
        cx: &mut Cx<'_>,
    ) {
        let result = match self.refusal(prev) {
            Some(refused) => {
                cx.mark(MISSING, prev.index);
                refused
            }
            None => {
                let may_lead = self.may_start_election();
                let last_new = prev.index.saturating_add(entries.len() as u64);
                self.append_missing(prev.index, entries, cx);
                self.commit = self.commit.max(commit.min(last_new));
                if may_lead && !self.may_start_election() {
                    self.retire(cx);
                }
                Appended::UpTo(last_new)
            }
        };
        self.apply(cx);
        cx.durably().send(from, Message::AppendReply { term: self.term, round, result });
    }

    /// Returns the rejection if this server's log has no matching entry at `prev`; None if the entries can be appended.
    fn refusal(&self, prev: Position) -> Option<Appended> {
        // The snapshot replaced only committed entries, and those are equal on all servers.
        if prev.index < self.log.base().index {
            return None;
        }
        match self.log.term_at(prev.index) {
            Some(term) if term == prev.term => None,
            Some(term) => Some(Appended::Refused { term: Some(term), index: self.log.first_of_term_at(prev.index) }),
            None => Some(Appended::Refused { term: None, index: self.log.last().index + 1 }),
        }
    }

    /// Appends the entries that this server lacks, and truncates its log at the first conflict.
    fn append_missing(&mut self, prev: u64, entries: &[Entry], cx: &mut Cx<'_>) {
        let base = self.log.base().index;
        let is_here = |(index, entry): &(u64, &Entry)| {
            *index <= base || self.log.get(*index).is_some_and(|mine| mine.term == entry.term)
        };
        let here = (prev.saturating_add(1)..).zip(entries).take_while(is_here).count();
        let (kept, rest) = (prev.saturating_add(here as u64), &entries[here..]);
        let is_longer = self.log.last().index > kept;
        if !rest.is_empty() {
            if is_longer {
                cx.mark(OVERWRITTEN, kept.saturating_add(1));
            }
            self.replace_after(kept, rest, cx);
        } else if is_longer && kept > base && !cx.rule(Rule::TruncateOnConflict, true) {
            self.replace_after(kept, &[], cx);
        }
    }

    pub(super) fn on_append_reply(&mut self, from: NodeId, term: u64, round: u64, result: Appended, cx: &mut Cx<'_>) {
        let last = self.log.last().index;
        let RaftRole::Leader(leadership) = &mut self.role else { return };
        if cx.rule(Rule::RepliesByTerm, term < self.term) {
            cx.mark(OLD_TERM, term);
            return;
        }
        // A rejection answers a message from an earlier term, in which this server may have led, too, with other
        // rounds.
        if result != Appended::TermIsOver {
            leadership.note_round(from, round, self.log.members(), cx.now());
        }
        let Some(follower) = leadership.followers.get_mut(&from) else { return };
        follower.heard_at = cx.now();
        leadership.heard.add(from);
        match result {
            Appended::UpTo(index) => {
                follower.matched = follower.matched.max(index.min(last));
                follower.next = follower.matched + 1;
                follower.under_way = follower.under_way.filter(|sent| *sent > follower.matched);
                self.advance_commit(cx);
                self.send_new_entries(from, cx);
                self.note_catching_up(from, cx);
                self.change_members(cx);
            }
            Appended::Refused { term, index } => {
                if term.is_none() {
                    // A follower with a damaged disk has lost entries that it had acknowledged.
                    follower.matched = follower.matched.min(index.saturating_sub(1));
                }
                let after_term = term.and_then(|term| self.log.last_of_term(term)).map(|last| last + 1);
                follower.next = after_term.unwrap_or(index).clamp(1, last + 1);
                follower.under_way = None;
                self.send_entries(from, cx);
            }
            Appended::TermIsOver => {}
        }
        self.serve_reads(cx);
    }

    /// "If there exists an N such that N > commitIndex, a majority of matchIndex[i] >= N, and log[N].term ==
    /// currentTerm: set commitIndex = N." The leader's own log counts too, because the leader writes entries to its
    /// disk before it sends them.
    pub(super) fn advance_commit(&mut self, cx: &mut Cx<'_>) {
        let RaftRole::Leader(leadership) = &self.role else { return };
        let reached = leadership.reached(self.members(), self.log.last().index, |follower| follower.matched);
        if reached <= self.commit {
            return;
        }
        if cx.rule(Rule::CommitOwnTerm, self.log.term_at(reached) != Some(self.term)) {
            cx.mark(NOT_YET_COMMITTED, reached);
            return;
        }
        self.commit = reached;
        self.apply(cx);
        self.change_members(cx);
    }

    /// Executes committed entries in order. Takes a snapshot after `snapshot_every` of them, or later if there is much
    /// data.
    pub(super) fn apply(&mut self, cx: &mut Cx<'_>) {
        while self.applied < self.commit {
            let Some(entry) = self.log.get(self.applied + 1) else {
                debug_assert!(false, "the log has each committed entry that is not executed");
                break;
            };
            cx.execute(&entry.command);
            self.applied += 1;
        }
        if self.may_compact(self.applied)
            && self.journal.is_due(0, cx.disk())
            && let Some(last) = self.log.position(self.applied)
        {
            self.compact(cx.machine.snapshot(), last, cx);
        }
    }

    /// "If existing log entry has same index and term as snapshot's last included entry, retain log entries following
    /// it and reply. [Otherwise] discard the entire log. Reset state machine using snapshot contents" (as well as
    /// cluster configuration).
    pub(super) fn on_install_snapshot(
        &mut self,
        from: NodeId,
        last: Position,
        machine: &Arc<MachineSnapshot>,
        members: Members,
        round: u64,
        cx: &mut Cx<'_>,
    ) {
        if last.index > self.commit {
            if !cx.install(machine) {
                return;
            }
            if self.log.term_at(last.index) == Some(last.term) {
                self.log.compact(last.index);
            } else {
                self.log = Log::new(last, members, Vec::new());
            }
            self.snapshot = machine.clone();
            self.checkpoint(cx);
            (self.commit, self.applied) = (last.index, last.index);
            cx.mark(INSTALLED, last.index);
        }
        let result = Appended::UpTo(last.index);
        cx.durably().send(from, Message::AppendReply { term: self.term, round, result });
    }
}
