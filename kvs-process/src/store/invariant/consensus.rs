//! The invariants of all protocols that agree on a log. They read only the [status](ServerStatus) of each server.

use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::ops::Add;

use super::{Checked, ClusterView, Facts, Invariant, PreviousStates, Step, WorldEvent, check, violated_at};
use crate::data::SortedMap;
use crate::disk::WriteNumber;
use crate::process::NodeId;
use crate::status::{EntryState, LogEntry, ServerStatus, Term};

/// The standard invariants of one group of servers. Each is checked as far as their statuses have its parts, and none
/// for a server that [may diverge](ServerStatus::may_diverge).
///
/// - **election safety**: a term has at most one leader. If yours may have several, show a [`Term::Ranked`].
/// - **state machine safety**: no two servers commit different entries at one index.
/// - **commits stay**: until it crashes, a server neither takes a commit back nor drops a committed entry from the end
///   of its log.
/// - **leader completeness**: a leader has all entries that were committed in earlier terms. The leader of a
///   [ballot](Term::Ballot) need not: it may learn them later.
#[derive(Clone, Default)]
pub struct ConsensusInvariants {
    past: PreviousStates<Progress>,
    /// The first leader of each term.
    leaders: SortedMap<Term, NodeId>,
    /// By index.
    committed: SortedMap<u64, Committed>,
    unsynced: Vec<Unsynced>,
    /// The entries that each server has accepted and not committed.
    uncommitted: PreviousStates<Vec<LogEntry>>,
    counts: ConsensusCounts,
}

/// How often the events have happened that put a consensus protocol to the test.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct ConsensusCounts {
    /// The number of terms that have got a leader. None if no server has led a term.
    pub elections: Option<u64>,
    /// How often a running server has removed or replaced an uncommitted entry. None if no server has shown one.
    pub dropped_entries: Option<u64>,
}

impl Add for ConsensusCounts {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        let sum = |own: Option<u64>, theirs: Option<u64>| own.into_iter().chain(theirs).reduce(u64::add);
        Self {
            elections: sum(self.elections, other.elections),
            dropped_entries: sum(self.dropped_entries, other.dropped_entries),
        }
    }
}

/// A server after a step.
#[derive(Clone, Copy)]
struct Progress {
    leads_in: Option<Term>,
    next_to_apply: u64,
}

#[derive(Clone)]
struct Committed {
    entry: LogEntry,
    /// The first server that has committed it.
    by: NodeId,
    /// The earliest term in which a server has committed it.
    since: Option<Term>,
}

/// A fact that only one server knows, and that its disk doesn't have yet. A crash may undo it: the only member of a
/// cluster leads and commits at once, and only its replies wait for the disk.
#[derive(Clone)]
struct Unsynced {
    node: NodeId,
    needs: WriteNumber,
    fact: Fact,
}

#[derive(Clone, Copy, PartialEq)]
enum Fact {
    Leader(Term),
    Commit(u64),
}

impl Invariant for ConsensusInvariants {
    fn on_event(&mut self, event: &WorldEvent<'_>, _facts: &Facts) -> Checked {
        let WorldEvent::Crashed { node } = *event else { return Ok(()) };
        for lost in self.unsynced.extract_if(.., |unsynced| unsynced.node == node) {
            match lost.fact {
                Fact::Leader(term) => drop(self.leaders.remove(&term)),
                Fact::Commit(index) => drop(self.committed.remove(&index)),
            }
        }
        Ok(())
    }

    fn on_step(&mut self, step: &Step<'_>) -> Checked {
        let status = step.state.status();
        if status.may_diverge {
            return Ok(());
        }
        let now = Progress { leads_in: status.term.filter(|_| status.leads), next_to_apply: status.next_to_apply };
        let before = self.past.replace(step, now).unwrap_or(Progress { leads_in: None, next_to_apply: 0 });
        check(now.next_to_apply >= before.next_to_apply, "commits stay", || {
            format!("it takes back its commit of entry {}", before.next_to_apply - 1)
        })?;
        let known = self.committed.len();
        self.check_commits(step, status, before.next_to_apply)?;
        if let Some(term) = now.leads_in.filter(|_| now.leads_in != before.leads_in) {
            self.check_election(step, term)?;
            self.check_leader(step.node, step.cluster)?;
        }
        if self.committed.len() > known {
            self.check_later_leaders(step)?;
        }
        Ok(())
    }

    fn after_step(&mut self, cluster: &dyn ClusterView, _facts: &Facts) -> Checked {
        self.unsynced.retain(|unsynced| !cluster.disk(unsynced.node).admits(unsynced.needs));
        Ok(())
    }

    fn counts(&self) -> ConsensusCounts {
        self.counts
    }
}

impl ConsensusInvariants {
    fn check_election(&mut self, step: &Step<'_>, term: Term) -> Checked {
        let Some(&first) = self.leaders.get(&term) else {
            self.leaders.insert(term, step.node);
            *self.counts.elections.get_or_insert(0) += 1;
            self.note_unsynced(step, Fact::Leader(term));
            return Ok(());
        };
        check(first == step.node, "election safety", || format!("it leads {term}, and so does {first}"))
    }

    /// Checks the entries that a server has committed in this step, and the last one before them.
    fn check_commits(&mut self, step: &Step<'_>, status: ServerStatus<'_>, first_new: u64) -> Checked {
        let Some(log) = status.log else { return Ok(()) };
        let mut log = log.rev().peekable();
        if let Some(last) = log.peek() {
            check(last.index + 1 >= status.next_to_apply, "commits stay", || {
                format!("it has dropped entry {}, which it had committed", last.index + 1)
            })?;
        }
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
        // Of several wrong entries, the first one says the most.
        let mut checked = Ok(());
        for entry in tail.extract_if(.., |entry| entry.state >= EntryState::Chosen) {
            checked = checked.and(self.check_commit(step, entry, status.term));
        }
        tail.retain(|entry| entry.state == EntryState::Accepted);
        self.uncommitted.replace(step, tail);
        checked
    }

    /// Counts the uncommitted entries that a server had before this step, and that the end of its log now lacks.
    fn count_dropped(&mut self, step: &Step<'_>, tail: &[LogEntry], next_to_apply: u64) {
        if step.has_started {
            return;
        }
        for old in self.uncommitted.get(step.node).into_iter().flatten() {
            let is_dropped = match tail.binary_search_by_key(&old.index, |entry| entry.index) {
                Ok(position) => !tail[position].is_copy_of(old),
                // An earlier one may have gone into a snapshot.
                Err(_) => old.index >= next_to_apply,
            };
            *self.counts.dropped_entries.get_or_insert(0) += u64::from(is_dropped);
        }
    }

    fn check_commit(&mut self, step: &Step<'_>, entry: LogEntry, term: Option<Term>) -> Checked {
        let fact = Fact::Commit(entry.index);
        let Some(first) = self.committed.get_mut(&entry.index) else {
            self.committed.insert(entry.index, Committed { entry, by: step.node, since: term });
            self.note_unsynced(step, fact);
            return Ok(());
        };
        first.since = first.since.min(term);
        self.unsynced.retain(|unsynced| unsynced.fact != fact || unsynced.node == step.node);
        check(entry.is_copy_of(&first.entry), "state machine safety", || {
            let (index, own, by, theirs) = (entry.index, describe(&entry), first.by, describe(&first.entry));
            format!("it commits entry {index} ({own}), but {by} has committed another one there ({theirs})")
        })
    }

    /// Checks the leaders of later terms than that of a server that has just committed. It may not have heard of them.
    fn check_later_leaders(&self, step: &Step<'_>) -> Checked {
        let term = step.state.status().term;
        for (node, progress) in self.past.iter() {
            if progress.leads_in > term {
                self.check_leader(*node, step.cluster)?;
            }
        }
        Ok(())
    }

    /// Checks that a leader's log has the entries of earlier terms that are committed, and that it has not executed.
    fn check_leader(&self, node: NodeId, cluster: &dyn ClusterView) -> Checked {
        let status = cluster.node(node).status();
        let (Some(term @ (Term::Election(_) | Term::Ranked(..) | Term::View(_))), Some(log)) =
            (status.term, status.log)
        else {
            return Ok(());
        };
        let open: Vec<LogEntry> = log.rev().take_while(|entry| entry.index >= status.next_to_apply).collect();
        for (index, Committed { entry, by, since }) in self.committed.range(status.next_to_apply..) {
            if since.is_some_and(|since| since < term) && !open.iter().any(|own| own.is_copy_of(entry)) {
                let what =
                    format!("it leads {term} without entry {index} ({}), which {by} has committed", describe(entry));
                return violated_at("leader completeness", node, what);
            }
        }
        Ok(())
    }

    fn note_unsynced(&mut self, step: &Step<'_>, fact: Fact) {
        self.unsynced.push(Unsynced { node: step.node, needs: step.cluster.disk(step.node).last_write(), fact });
    }
}

/// Returns the command of an entry, with its term: `put x=1, of term 2`.
fn describe(entry: &LogEntry) -> String {
    let command = entry.command.as_ref().map_or_else(|| "a hole".into(), ToString::to_string);
    match entry.term {
        Some(term) => format!("{command}, of {term}"),
        None => command,
    }
}
