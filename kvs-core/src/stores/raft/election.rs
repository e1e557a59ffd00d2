//! Leader election: the methods with which a [`Raft`] server runs for leader and votes.
//!
//! A server that stops hearing from its leader first asks for *pre-votes*, to find out whether it could win without
//! disturbing anyone's term. If a majority agrees, it starts a new term and asks for real votes. See sections 5.2 and
//! 5.4.1 of the Raft paper, and section 9.6 of Ongaro's thesis. The quotations are from figure 2 of the paper.

use alloc::boxed::Box;

use kvs_process::process::{NodeId, StoreContext};
use kvs_process::replication::{LogCommand, ReadMode, Votes};
use kvs_process::time::{Instant, Span};

use super::leadership::Leadership;
use super::log::Position;
use super::{
    Cx, DEPOSED, ELECTED, LEADER_HEARD, LEADER_SILENT, LOST_ENTRIES, Message, NO_MAJORITY, NOT_ELECTED, OLD_TERM,
    OUTDATED_LOG, REFUSED_VOTE, Raft, RaftRole, Rule, Timer,
};

impl Raft {
    /// Starts the election timer with a random timeout, so that usually one server's timer fires before the others'.
    pub(super) fn reset_election_timer(&self, cx: &mut Cx<'_>) {
        let timeout = self.options.election_timeout;
        let jitter_us = cx.random_below(u32::try_from(timeout.as_us()).unwrap_or(u32::MAX));
        cx.set_timer(Timer::Election, timeout + Span::from_us(u64::from(jitter_us)));
    }

    /// Steps down if a message reveals a newer term, by this rule from figure 2 of the Raft paper:
    ///
    /// "If RPC request or response contains term T > currentTerm: set currentTerm = T, convert to follower." Two kinds
    /// of messages don't count: pre-vote messages about a term that has not started, and vote requests that this server
    /// must ignore.
    pub(super) fn observe_term(&mut self, from: NodeId, message: &Message, cx: &mut Cx<'_>) {
        let term_counts = match message {
            Message::PreVote { .. } | Message::PreVoteReply { granted: true, .. } => false,
            Message::RequestVote { .. } => !self.ignores_candidate(from, cx),
            _ => true,
        };
        if term_counts && message.term() > self.term {
            let is_from_leader = matches!(message, Message::AppendEntries { .. } | Message::InstallSnapshot { .. });
            self.step_down(message.term(), is_from_leader.then_some(from), cx);
        }
    }

    /// Becomes a follower of `leader`, if that is known. Adopts and persists `term` if it is newer.
    pub(super) fn step_down(&mut self, term: u64, leader: Option<NodeId>, cx: &mut Cx<'_>) {
        if term > self.term {
            if self.leads() {
                cx.mark(DEPOSED, term);
            }
            self.term = term;
            self.voted_for = None;
            self.persist_vote(cx);
        }
        self.leader = leader;

        if let RaftRole::Leader(leadership) = core::mem::replace(&mut self.role, RaftRole::Follower) {
            cx.cancel_timer(Timer::Heartbeat);
            for read in leadership.reads {
                cx.redirect(read.request.id, leader);
            }
            self.reset_election_timer(cx);
        }
    }

    /// Whether this server leads or has heard from a leader within the minimum election timeout.
    fn hears_leader(&self, now: Instant) -> bool {
        let is_recent = |heard_at| now < heard_at + self.options.election_timeout;
        self.leads() || self.heard_at.is_some_and(is_recent)
    }

    /// Whether this server has replied to a leader so recently that the leader may rely on a lease.
    pub(super) fn has_granted_lease(&self, now: Instant) -> bool {
        self.options.reads == ReadMode::Lease && self.hears_leader(now)
    }

    /// Whether to ignore a vote request. That happens only while this server hears from a leader, in two cases:
    ///
    /// - The candidate is not a member, so it may have been removed without knowing it (thesis, section 4.2.3). It
    ///   could also be a new member that this server's log doesn't list yet, which is why its requests count once the
    ///   leader falls silent.
    /// - The leader may rely on a lease from this server.
    fn ignores_candidate(&self, candidate: NodeId, cx: &mut Cx<'_>) -> bool {
        let now = cx.now();
        if !self.members().contains(candidate) {
            return self.hears_leader(now);
        }
        cx.rule(Rule::HeedLeader, self.has_granted_lease(now))
    }

    /// Handles the election timer. A leader checks that a majority still replies. Any other server runs for leader, if
    /// it is eligible.
    pub(super) fn on_election_timeout(&mut self, cx: &mut Cx<'_>) {
        let members = self.members().clone();
        if let RaftRole::Leader(leadership) = &mut self.role {
            // Step down if a majority no longer replies: such a leader can commit nothing, and clients should not wait
            // for it. Thesis, section 6.2.
            let responsive = leadership.take_responsive(&members);
            if responsive < members.majority() {
                cx.mark(NO_MAJORITY, self.term);
                self.step_down(self.term, None, cx);
            } else {
                cx.set_timer(Timer::Election, self.options.election_timeout);
            }
            return;
        }

        if !self.may_start_election() {
            // A server that is not a member can't run for leader, so it just forgets the leader that has fallen silent.
            self.leader = None;
            return;
        }

        self.reset_election_timer(cx);
        let now = cx.now();
        if cx.rule(Rule::HeedLeader, self.has_granted_lease(now)) {
            cx.mark(LEADER_HEARD, self.term);
            return;
        }
        self.leader = None;
        if self.log.last() < self.last_before_damage {
            // Disk damage has destroyed entries that may be committed, so this server must not lead until it has them
            // back.
            cx.mark(LOST_ENTRIES, self.log.last().index + 1);
            return;
        }

        if matches!(self.role, RaftRole::Follower) {
            cx.mark(LEADER_SILENT, self.term);
        } else if matches!(self.role, RaftRole::Candidate(_)) {
            cx.mark(NOT_ELECTED, self.term);
        }
        if self.options.pre_vote {
            self.ask_for_pre_votes(cx);
        } else {
            self.start_election(cx);
        }
    }

    fn ask_for_pre_votes(&mut self, cx: &mut Cx<'_>) {
        let votes = self.own_vote();
        let count = votes.count();
        self.role = RaftRole::PreCandidate(votes);
        if count >= self.majority() {
            self.start_election(cx);
            return;
        }

        let term = self.term.saturating_add(1);
        let last = self.log.last();
        for peer in self.peers() {
            cx.durably().send(peer, Message::PreVote { term, last });
        }
    }

    /// Returns the candidate's vote for itself; no vote if it is no longer a member.
    fn own_vote(&self) -> Votes {
        let mut votes = Votes::default();
        if self.is_member() {
            votes.add(self.me);
        }
        votes
    }

    /// Replies whether this server would vote for the sender. Changes no state and promises nothing.
    pub(super) fn on_pre_vote(&mut self, from: NodeId, term: u64, last: Position, cx: &mut Cx<'_>) {
        let granted = if term <= self.term {
            cx.mark(OLD_TERM, term);
            false
        } else if self.hears_leader(cx.now()) {
            cx.mark(LEADER_HEARD, term);
            false
        } else {
            self.is_up_to_date(last, cx)
        };
        let term = if granted { term } else { self.term };
        cx.durably().send(from, Message::PreVoteReply { term, granted });
    }

    pub(super) fn on_pre_vote_reply(&mut self, from: NodeId, term: u64, granted: bool, cx: &mut Cx<'_>) {
        if !granted || term != self.term.saturating_add(1) || !self.members().contains(from) {
            return;
        }
        let RaftRole::PreCandidate(votes) = &mut self.role else {
            return;
        };

        let count = votes.add(from);
        if count >= self.majority() {
            self.start_election(cx);
        }
    }

    /// Becomes a candidate in a new term, by this rule from figure 2 of the Raft paper:
    ///
    /// "On conversion to candidate, start election: increment currentTerm, vote for self, reset election timer, send
    /// RequestVote RPCs to all other servers."
    fn start_election(&mut self, cx: &mut Cx<'_>) {
        self.term = self.term.saturating_add(1);
        self.voted_for = Some(cx.me());
        self.persist_vote(cx);
        self.leader = None;
        self.reset_election_timer(cx);

        let votes = self.own_vote();
        let count = votes.count();
        self.role = RaftRole::Candidate(votes);
        if count >= self.majority() {
            self.become_leader(cx);
            return;
        }

        let last = self.log.last();
        for peer in self.peers() {
            cx.durably().send(peer, Message::RequestVote { term: self.term, last });
        }
    }

    /// Grants or refuses a vote, by these rules from figure 2 of the Raft paper:
    ///
    /// "1. Reply false if term < currentTerm. 2. If votedFor is null or candidateId, and candidate's log is at least as
    /// up-to-date as receiver's log, grant vote."
    pub(super) fn on_request_vote(&mut self, from: NodeId, term: u64, last: Position, cx: &mut Cx<'_>) {
        if self.ignores_candidate(from, cx) {
            cx.mark(LEADER_HEARD, term);
            return;
        }

        let has_voted_for_another = self.voted_for.is_some_and(|candidate| candidate != from);
        let granted = if term < self.term {
            cx.mark(OLD_TERM, term);
            false
        } else if cx.rule(Rule::VoteOnce, has_voted_for_another) {
            cx.mark(REFUSED_VOTE, term);
            false
        } else {
            self.is_up_to_date(last, cx)
        };

        if granted {
            if self.voted_for != Some(from) {
                self.voted_for = Some(from);
                self.persist_vote(cx);
            }
            if !self.leads() {
                self.reset_election_timer(cx);
            }
        }
        cx.durably().send(
            from,
            Message::VoteReply {
                term: self.term,
                granted,
            },
        );
    }

    /// Whether a candidate's log is at least as up to date as this server's. If so, the candidate has every committed
    /// entry that this server has.
    fn is_up_to_date(&self, last: Position, cx: &mut Cx<'_>) -> bool {
        if cx.rule(Rule::VoteForWholeLogs, last < self.last_known()) {
            cx.mark(OUTDATED_LOG, last.index);
            return false;
        }
        true
    }

    pub(super) fn on_vote_reply(&mut self, from: NodeId, term: u64, granted: bool, cx: &mut Cx<'_>) {
        if !granted || term != self.term || !self.members().contains(from) {
            return;
        }
        let RaftRole::Candidate(votes) = &mut self.role else {
            return;
        };

        let count = votes.add(from);
        if count >= self.majority() {
            self.become_leader(cx);
        }
    }

    /// Becomes leader and appends a no-op. Committing the no-op also commits all entries of earlier terms, which the
    /// leader can't commit directly. Section 8.
    fn become_leader(&mut self, cx: &mut Cx<'_>) {
        cx.mark(ELECTED, self.term);
        let last = self.log.last().index;
        self.role = RaftRole::Leader(Box::new(Leadership::new(self.me, self.peers(), last, cx.now())));
        self.leader = Some(cx.me());
        cx.set_timer(Timer::Election, self.options.election_timeout);

        self.append(LogCommand::Noop, cx);
        self.advance_commit(cx);
        self.on_heartbeat(cx);
        self.change_members(cx);
    }
}
