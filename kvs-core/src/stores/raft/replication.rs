//! Log replication: the leader sends its entries to the followers, and commits those that a majority has stored.
//!
//! A follower accepts entries only if its log matches the leader's at the position before them. Otherwise the leader
//! backs up and tries again, or sends its snapshot if it no longer has the entries. See sections 5.3, 5.4.2 and 7 of
//! the Raft paper. The quotations are from its figures 2 and 13.
//!
//! This module adds both sides of replication to [`Raft`]. Each message carries the number of a heartbeat *round*; see
//! [`super::leadership`].

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::process::{NodeId, StoreContext};
use kvs_process::replication::{LogCommand, Members};

use super::log::{Entry, Log, Position};
use super::{
    AppendResult, Cx, INSTALLED, LOG_MISMATCH, Message, NOT_YET_COMMITTED, OLD_TERM, OVERWRITTEN, Raft, RaftRole, Rule,
    Timer,
};
use crate::storage::MachineSnapshot;

impl Raft {
    /// Appends a command to the leader's own log.
    pub(super) fn append(&mut self, command: LogCommand, cx: &mut Cx<'_>) {
        let entry = Entry {
            term: self.term,
            command,
        };
        self.replace_after(self.log.last().index, &[entry], cx);
    }

    /// Sends heartbeats, with the entries that each follower lacks or has not acknowledged.
    pub(super) fn on_heartbeat(&mut self, cx: &mut Cx<'_>) {
        if self.leads() {
            self.begin_round(cx);
            cx.set_timer(Timer::Heartbeat, self.options.heartbeat);
        }
    }

    /// Starts a heartbeat round. A reply with the new round's number proves that the follower still followed this
    /// leader after the round began.
    pub(super) fn begin_round(&mut self, cx: &mut Cx<'_>) {
        let members = self.members().clone();
        let RaftRole::Leader(leadership) = &mut self.role else {
            return;
        };
        leadership.begin_round(&members, cx.now());

        let followers: Vec<NodeId> = leadership.followers().collect();
        for follower in followers {
            self.send_entries(follower, cx);
        }
    }

    /// Sends new entries to every follower that lacks some and has nothing in flight.
    pub(super) fn replicate(&mut self, cx: &mut Cx<'_>) {
        let RaftRole::Leader(leadership) = &self.role else {
            return;
        };
        let followers: Vec<NodeId> = leadership.followers().collect();
        for follower in followers {
            self.send_new_entries(follower, cx);
        }
    }

    fn send_new_entries(&mut self, to: NodeId, cx: &mut Cx<'_>) {
        let RaftRole::Leader(leadership) = &self.role else {
            return;
        };
        let Some(follower) = leadership.followers.get(&to) else {
            return;
        };
        if follower.in_flight.is_none() && follower.next <= self.log.last().index {
            self.send_entries(to, cx);
        }
    }

    /// Sends a follower its next batch of entries, which may be empty. If those entries have been compacted away, sends
    /// the snapshot instead.
    pub(super) fn send_entries(&mut self, to: NodeId, cx: &mut Cx<'_>) {
        let RaftRole::Leader(leadership) = &mut self.role else {
            return;
        };
        let round = leadership.round;
        let Some(follower) = leadership.followers.get_mut(&to) else {
            return;
        };

        let before = follower.next.saturating_sub(1);
        let Some((prev, entries)) = self.log.following(before, self.options.batch) else {
            let last = self.log.base();
            follower.in_flight = Some(last.index);
            let machine = self.snapshot.clone();
            let members = self.log.base_members().clone();
            cx.durably().send(
                to,
                Message::InstallSnapshot {
                    term: self.term,
                    last,
                    machine,
                    members,
                    round,
                },
            );
            return;
        };

        if !entries.is_empty() {
            follower.in_flight = Some(before + entries.len() as u64);
        }
        cx.durably().send(
            to,
            Message::AppendEntries {
                term: self.term,
                prev,
                entries,
                commit: self.commit,
                round,
            },
        );
    }

    /// Tells the leader of an earlier `term` that its term is over.
    pub(super) fn reject_old_leader(&self, leader: NodeId, term: u64, round: u64, cx: &mut Cx<'_>) {
        cx.mark(OLD_TERM, term);
        self.send_append_reply(leader, round, AppendResult::TermIsOver, cx);
    }

    /// Accepts the sender of a message as the leader of the current term, and postpones the next election.
    pub(super) fn follow(&mut self, leader: NodeId, term: u64, cx: &mut Cx<'_>) {
        self.step_down(term, Some(leader), cx);
        self.heard_at = Some(cx.now());
        self.reset_election_timer(cx);
    }

    #[track_caller]
    fn send_append_reply(&self, leader: NodeId, round: u64, result: AppendResult, cx: &mut Cx<'_>) {
        let term = self.term;
        cx.durably().send(leader, Message::AppendReply { term, round, result });
    }

    /// Appends the leader's entries at a follower, by these rules from figure 2 of the Raft paper:
    ///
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
                cx.mark(LOG_MISMATCH, prev.index);
                refused
            }
            None => {
                let could_lead = self.may_start_election();
                let last_new = prev.index.saturating_add(entries.len() as u64);
                self.append_missing(prev.index, entries, cx);
                self.commit = self.commit.max(commit.min(last_new));
                if could_lead && !self.may_start_election() {
                    // The server has just learned that its removal is committed.
                    self.retire(cx);
                }
                AppendResult::UpTo(last_new)
            }
        };
        self.apply(cx);
        self.send_append_reply(from, round, result, cx);
    }

    /// Returns the rejection if this server's log has no matching entry at `prev`; None if the entries can be appended.
    fn refusal(&self, prev: Position) -> Option<AppendResult> {
        // If `prev` is inside the snapshot, it must match: snapshots cover only committed entries, which are equal on
        // all servers.
        if prev.index < self.log.base().index {
            return None;
        }
        match self.log.term_at(prev.index) {
            Some(term) if term == prev.term => None,
            Some(term) => Some(AppendResult::Refused {
                term: Some(term),
                index: self.log.first_of_term_at(prev.index),
            }),
            None => Some(AppendResult::Refused {
                term: None,
                index: self.log.last().index + 1,
            }),
        }
    }

    /// Appends the entries that this server lacks, and truncates its log at the first conflict.
    fn append_missing(&mut self, prev: u64, entries: &[Entry], cx: &mut Cx<'_>) {
        let base = self.log.base().index;
        let already_stored = (prev.saturating_add(1)..)
            .zip(entries)
            .take_while(|(index, entry)| {
                *index <= base || self.log.get(*index).is_some_and(|mine| mine.term == entry.term)
            })
            .count();
        let last_match = prev.saturating_add(already_stored as u64);
        let missing = &entries[already_stored..];
        let has_later_entries = self.log.last().index > last_match;

        if !missing.is_empty() {
            if has_later_entries {
                cx.mark(OVERWRITTEN, last_match.saturating_add(1));
            }
            self.replace_after(last_match, missing, cx);
        } else if has_later_entries && last_match > base && !cx.rule(Rule::TruncateOnConflict, true) {
            // A deliberate bug while the rule is off: a late message deletes entries that arrived before it.
            self.replace_after(last_match, &[], cx);
        }
    }

    /// Updates a follower's progress from its reply, and does whatever was waiting for that progress.
    pub(super) fn on_append_reply(
        &mut self,
        from: NodeId,
        term: u64,
        round: u64,
        result: AppendResult,
        cx: &mut Cx<'_>,
    ) {
        let last = self.log.last().index;
        let RaftRole::Leader(leadership) = &mut self.role else {
            return;
        };
        if cx.rule(Rule::RepliesByTerm, term < self.term) {
            cx.mark(OLD_TERM, term);
            return;
        }

        // `TermIsOver` answers a message that this server sent as the leader of an earlier term. Round numbers start
        // over in each term, so the reply's number confirms nothing.
        if result != AppendResult::TermIsOver {
            leadership.record_round(from, round, self.log.members(), cx.now());
        }
        let Some(follower) = leadership.followers.get_mut(&from) else {
            return;
        };
        follower.heard_at = cx.now();
        leadership.responsive.add(from);

        match result {
            AppendResult::UpTo(index) => {
                follower.matched = follower.matched.max(index.min(last));
                follower.next = follower.matched + 1;
                follower.in_flight = follower.in_flight.filter(|sent| *sent > follower.matched);
                self.advance_commit(cx);
                self.send_new_entries(from, cx);
                self.update_learner(from, cx);
                self.change_members(cx);
            }
            AppendResult::Refused { term, index } => {
                if term.is_none() {
                    // The follower's log ends before `index`. If disk damage has destroyed entries, the log can be
                    // shorter than what the follower has acknowledged.
                    follower.matched = follower.matched.min(index.saturating_sub(1));
                }
                // Back up by a whole term instead of one entry at a time.
                let after_term = term.and_then(|term| self.log.last_of_term(term)).map(|last| last + 1);
                follower.next = after_term.unwrap_or(index).clamp(1, last + 1);
                follower.in_flight = None;
                self.send_entries(from, cx);
            }
            AppendResult::TermIsOver => {}
        }
        self.serve_reads(cx);
    }

    /// Commits and executes the entries that a majority has stored, by this rule from figure 2 of the Raft paper:
    ///
    /// "If there exists an N such that N > commitIndex, a majority of matchIndex[i] >= N, and log[N].term ==
    /// currentTerm: set commitIndex = N." The leader's own log counts too, because the leader writes entries to its
    /// disk before it sends them.
    pub(super) fn advance_commit(&mut self, cx: &mut Cx<'_>) {
        let RaftRole::Leader(leadership) = &self.role else {
            return;
        };
        let reached =
            leadership.reached_by_majority(self.members(), self.log.last().index, |follower| follower.matched);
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

    /// Executes committed entries in order, and takes a snapshot after `snapshot_every` of them. Because a large
    /// snapshot is expensive to write, the next one is put off until the journal's records are as large as the previous
    /// snapshot.
    pub(super) fn apply(&mut self, cx: &mut Cx<'_>) {
        while self.applied < self.commit {
            let Some(entry) = self.log.get(self.applied + 1) else {
                debug_assert!(false, "the log has each committed entry that is not executed");
                break;
            };
            cx.execute(&entry.command);
            self.applied += 1;
        }

        if self.is_compaction_due(self.applied)
            && self.journal.is_checkpoint_due(0, cx.disk())
            && let Some(last) = self.log.position(self.applied)
        {
            self.compact(cx.machine.snapshot(), last, cx);
        }
    }

    /// Installs the leader's snapshot, unless all of it is already committed here. From figure 13 of the Raft paper:
    ///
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
            let is_installed = cx.install(machine);
            if !is_installed {
                return;
            }
            if self.log.term_at(last.index) == Some(last.term) {
                self.log.compact(last.index);
            } else {
                self.log = Log::new(last, members, Vec::new());
            }
            self.snapshot = machine.clone();
            self.checkpoint(cx);
            self.commit = last.index;
            self.applied = last.index;
            cx.mark(INSTALLED, last.index);
        }

        let result = AppendResult::UpTo(last.index);
        self.send_append_reply(from, round, result, cx);
    }
}
