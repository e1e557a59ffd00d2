//! The invariants of all protocols that agree on a log. They read only the [status](ServerStatus) of each server.

use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::ops::Add;

use super::{
    ClusterView, Invariant, InvariantResult, ObservedStep, PreviousStates, RunFacts, WorldEvent, check, violated_at,
};
use crate::data::SortedMap;
use crate::disk::WriteNumber;
use crate::process::NodeId;
use crate::status::{EntryState, LogEntry, ServerStatus, Term};

/// The standard consensus invariants for one group of servers.
///
/// An invariant is checked only if the servers' statuses include the data that it needs. Servers that [may
/// diverge](ServerStatus::may_diverge) are skipped.
///
/// - **election safety**: a term has at most one leader. A protocol that allows several must use [`Term::Ranked`].
/// - **state machine safety**: no two servers commit different entries at one index.
/// - **commits stay**: unless it crashes, a server never marks a committed entry as uncommitted again, and never drops
///   a committed entry from the end of its log.
/// - **leader completeness**: a leader has all entries that were committed in earlier terms. The leader of a Paxos
///   [ballot](Term::Ballot) is exempt, because it may learn those entries after its election.
#[derive(Clone, Default)]
pub struct ConsensusInvariants {
    progress: PreviousStates<ServerProgress>,
    /// The first leader of each term.
    leaders: SortedMap<Term, NodeId>,
    /// The entries that any server has committed, by log index.
    committed: SortedMap<u64, CommittedEntry>,
    /// The records in `leaders` and `committed` that a crash can still undo.
    unsynced: Vec<UnsyncedDecision>,
    /// The entries that each server has accepted and not committed.
    uncommitted: PreviousStates<Vec<LogEntry>>,
    counts: ConsensusCounts,
}

/// Counts of the events that stress a consensus protocol. They indicate how thoroughly a search has tested it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct ConsensusCounts {
    /// The number of terms in which a leader was elected. `None` if no server has led a term.
    pub elections: Option<u64>,
    /// How often a running server has removed or replaced an uncommitted entry. `None` if no server has reported any
    /// uncommitted entries.
    pub dropped_entries: Option<u64>,
}

impl Add for ConsensusCounts {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        let sum = |left: Option<u64>, right: Option<u64>| match (left, right) {
            (Some(left), Some(right)) => Some(left + right),
            _ => left.or(right),
        };
        Self {
            elections: sum(self.elections, other.elections),
            dropped_entries: sum(self.dropped_entries, other.dropped_entries),
        }
    }
}

/// The part of a server's status that is compared from one step to the next.
#[derive(Clone, Copy, Default)]
struct ServerProgress {
    /// The server's term, if it is the leader.
    leads_in: Option<Term>,
    next_to_apply: u64,
}

#[derive(Clone)]
struct CommittedEntry {
    entry: LogEntry,
    /// The first server that committed the entry.
    committer: NodeId,
    /// The earliest term in which any server committed the entry.
    earliest_term: Option<Term>,
}

/// An election win or a commit that only one server knows about, and that is not on that server's disk yet.
///
/// A crash may undo such a decision without violating any invariant. For example, the only server of a cluster elects
/// itself and commits entries right away. Only its replies wait for the disk, so no client has seen what the crash
/// undoes.
#[derive(Clone)]
struct UnsyncedDecision {
    node: NodeId,
    /// The decision is final once this write is durable.
    write: WriteNumber,
    decision: ServerDecision,
}

#[derive(Clone, Copy, PartialEq)]
enum ServerDecision {
    /// The server became the leader of this term.
    Leader(Term),
    /// The server committed the entry at this index.
    Commit(u64),
}

impl Invariant for ConsensusInvariants {
    fn on_event(&mut self, event: &WorldEvent<'_>, _facts: &RunFacts) -> InvariantResult {
        let WorldEvent::Crashed { node } = *event else {
            return Ok(());
        };
        for lost in self.unsynced.extract_if(.., |unsynced| unsynced.node == node) {
            match lost.decision {
                ServerDecision::Leader(term) => {
                    self.leaders.remove(&term);
                }
                ServerDecision::Commit(index) => {
                    self.committed.remove(&index);
                }
            }
        }
        Ok(())
    }

    fn on_step(&mut self, step: &ObservedStep<'_>) -> InvariantResult {
        let status = step.state.status();
        if status.may_diverge {
            return Ok(());
        }

        let leads_in = if status.leads { status.term } else { None };
        let now = ServerProgress {
            leads_in,
            next_to_apply: status.next_to_apply,
        };
        let before = self.progress.replace(step, now).unwrap_or_default();
        check(now.next_to_apply >= before.next_to_apply, "commits stay", || {
            format!("it takes back its commit of entry {}", before.next_to_apply - 1)
        })?;

        let committed_before = self.committed.len();
        self.check_commits(step, status, before.next_to_apply)?;
        if let Some(term) = now.leads_in
            && now.leads_in != before.leads_in
        {
            self.check_election(step, term)?;
            self.check_leader(step.node, step.cluster)?;
        }
        if self.committed.len() > committed_before {
            self.check_later_leaders(step)?;
        }
        Ok(())
    }

    fn after_step(&mut self, cluster: &dyn ClusterView, _facts: &RunFacts) -> InvariantResult {
        // Once a server's disk reports a decision as durable, a crash may no longer undo it, so remove it from
        // `unsynced`.
        self.unsynced
            .retain(|unsynced| !cluster.disk(unsynced.node).reports_durable(unsynced.write));
        Ok(())
    }

    fn counts(&self) -> ConsensusCounts {
        self.counts
    }
}

impl ConsensusInvariants {
    /// Checks election safety for a server that has just become the leader of `term`.
    fn check_election(&mut self, step: &ObservedStep<'_>, term: Term) -> InvariantResult {
        let Some(&first) = self.leaders.get(&term) else {
            self.leaders.insert(term, step.node);
            *self.counts.elections.get_or_insert(0) += 1;
            self.note_unsynced(step, ServerDecision::Leader(term));
            return Ok(());
        };
        check(first == step.node, "election safety", || {
            format!("it leads {term}, and so does {first}")
        })
    }

    /// Checks and records the entries that a server has committed in this step, which begin at index `first_new`. Also
    /// rechecks the entry before them, and remembers the uncommitted entries for the next step.
    fn check_commits(&mut self, step: &ObservedStep<'_>, status: ServerStatus<'_>, first_new: u64) -> InvariantResult {
        let Some(log) = status.log else { return Ok(()) };
        let mut log = log.rev().peekable();
        if let Some(last) = log.peek() {
            check(last.index + 1 >= status.next_to_apply, "commits stay", || {
                format!("it has dropped entry {}, which it had committed", last.index + 1)
            })?;
        }

        // Read the log backward, so that the cost of a step doesn't grow with the number of old entries.
        let mut tail = Vec::new();
        for entry in log {
            let is_old = entry.index < first_new;
            tail.push(entry);
            if is_old {
                break;
            }
        }
        tail.reverse();
        self.count_dropped(step, &tail, status.next_to_apply);

        // Record every commit, but report only the first violation, which is the most informative.
        let mut result = Ok(());
        for entry in tail.extract_if(.., |entry| entry.is_committed()) {
            result = result.and(self.check_commit(step, entry, status.term));
        }

        tail.retain(|entry| entry.state == EntryState::Accepted);
        self.uncommitted.replace(step, tail);
        result
    }

    /// Adds to `counts.dropped_entries` the uncommitted entries that the server removed or replaced in this step.
    /// `tail` is the end of its log after the step.
    fn count_dropped(&mut self, step: &ObservedStep<'_>, tail: &[LogEntry], next_to_apply: u64) {
        // Entries that were lost in a crash don't count.
        if step.has_started {
            return;
        }
        for old in self.uncommitted.get(step.node).into_iter().flatten() {
            let is_dropped = match tail.binary_search_by_key(&old.index, |entry| entry.index) {
                Ok(position) => !tail[position].is_copy_of(old),
                // A missing entry below `next_to_apply` may just have been compacted into a snapshot.
                Err(_) => old.index >= next_to_apply,
            };
            // Start the count at 0 even if this entry wasn't dropped. `None` is reserved for runs in which no server
            // had an uncommitted entry.
            let dropped_entries = self.counts.dropped_entries.get_or_insert(0);
            if is_dropped {
                *dropped_entries += 1;
            }
        }
    }

    /// Checks state machine safety: `entry` must match the first entry that was committed at its index.
    fn check_commit(&mut self, step: &ObservedStep<'_>, entry: LogEntry, term: Option<Term>) -> InvariantResult {
        let decision = ServerDecision::Commit(entry.index);
        let Some(first) = self.committed.get_mut(&entry.index) else {
            self.committed.insert(
                entry.index,
                CommittedEntry {
                    entry,
                    committer: step.node,
                    earliest_term: term,
                },
            );
            self.note_unsynced(step, decision);
            return Ok(());
        };

        first.earliest_term = first.earliest_term.min(term);
        // Once a second server knows about the commit, a crash of the first server can no longer undo it.
        self.unsynced
            .retain(|unsynced| unsynced.decision != decision || unsynced.node == step.node);

        check(entry.is_copy_of(&first.entry), "state machine safety", || {
            format!(
                "it commits entry {} ({}), but {} has committed another one there ({})",
                entry.index,
                describe(&entry),
                first.committer,
                describe(&first.entry)
            )
        })
    }

    /// Checks leader completeness after a new commit. The committing server may be unaware that later terms already
    /// have leaders, and those leaders must have the entry, too.
    fn check_later_leaders(&self, step: &ObservedStep<'_>) -> InvariantResult {
        let term = step.state.status().term;
        for (node, progress) in self.progress.iter() {
            if progress.leads_in > term {
                self.check_leader(*node, step.cluster)?;
            }
        }
        Ok(())
    }

    /// Checks that a leader's log has every entry that was committed in an earlier term. Skips the entries that the
    /// leader has already applied.
    fn check_leader(&self, node: NodeId, cluster: &dyn ClusterView) -> InvariantResult {
        let status = cluster.node(node).status();
        // The leader of a Paxos ballot is exempt, because it may learn committed entries after its election.
        let Some(term @ (Term::Election(_) | Term::Ranked(..) | Term::View(_))) = status.term else {
            return Ok(());
        };
        let Some(log) = status.log else { return Ok(()) };

        let unapplied: Vec<LogEntry> = log
            .rev()
            .take_while(|entry| entry.index >= status.next_to_apply)
            .collect();
        for (index, committed) in self.committed.range(status.next_to_apply..) {
            let CommittedEntry { entry, committer, .. } = committed;
            let is_from_earlier_term = committed.earliest_term.is_some_and(|earliest| earliest < term);
            if is_from_earlier_term && !unapplied.iter().any(|own| own.is_copy_of(entry)) {
                let description = format!(
                    "it leads {term} without entry {index} ({}), which {committer} has committed",
                    describe(entry)
                );
                return violated_at("leader completeness", node, description);
            }
        }
        Ok(())
    }

    fn note_unsynced(&mut self, step: &ObservedStep<'_>, decision: ServerDecision) {
        let write = step.cluster.disk(step.node).last_write();
        self.unsynced.push(UnsyncedDecision {
            node: step.node,
            write,
            decision,
        });
    }
}

/// Returns the command of an entry, with its term: `put x=1, of term 2`.
fn describe(entry: &LogEntry) -> String {
    let command = entry
        .command
        .as_ref()
        .map_or_else(|| "a hole".into(), ToString::to_string);
    match entry.term {
        Some(term) => format!("{command}, of {term}"),
        None => command,
    }
}
