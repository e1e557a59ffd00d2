//! Searches for an execution of a history's transactions that explains all replies.
//!
//! The search keeps a topological order of the dependency graph, and replays the transactions in that order. If the
//! replay reaches the graph's *horizon*, the node that follows all committed transactions, the isolation level holds.
//! Otherwise it stops at a [`Mismatch`], which a valid execution must avoid by one of a few [`Constraint`]s. The search
//! adds the edges of one constraint and repairs the order (Marchetti-Spaccamela, Nanni and Rohnert, *Maintaining a
//! topological order under edge insertions*, 1996). If every constraint closes a cycle, it jumps back to the latest
//! choice that contributed to these cycles (Prosser, *Hybrid algorithms for the constraint satisfaction problem*,
//! 1993).
//!
//! The initial order follows real time. So most repairs are local, and most histories take about linear time.

use alloc::vec::Vec;

use super::anomaly::{Dependency, DependencyKind, IsolationAnomaly};
use super::cycle_finder::{CycleFinder, EdgePriority};
use super::graph::{Edge, Graph};
use super::replay::{Mismatch, Replay};
use super::versions::{CommitEvidence, ExternalRead, VersionTable};
use super::{IsolationLevel, to_u32};
use crate::{Budget, CheckProgress, Undecided, Verdict};

/// Shifting nodes within the order is cheap, so this many positions count as one step of the budget.
const POSITIONS_PER_STEP: u64 = 8;

/// An assumption about the execution that the search can make to resolve a `Mismatch` between its current order and the
/// history.
#[derive(Clone, Copy)]
enum Constraint {
    /// The transaction, which got no reply, did not commit.
    Abort(u32),
    /// `reader` sees the value of `writer`. This requires `writer` to commit before the read, but after
    /// `latest_writer`, whose value the read would get in the current order.
    ReadFrom {
        writer: u32,
        reader: u32,
        latest_writer: Option<u32>,
        key: u32,
    },
    /// One transaction precedes another.
    Order(Dependency),
}

/// A point at which the current order contradicts the history, so that the search has to choose one of several ways to
/// fix it.
struct ChoicePoint<'a> {
    mismatch: Mismatch<'a>,
    /// The constraints that have not been tried yet. The last one is tried next.
    constraints: Vec<Constraint>,
    /// The index of the first edge that this choice adds to the graph.
    first_edge: u32,
    /// The indices of the earlier choices that conflicted with the constraints tried here so far.
    blamed: Vec<u32>,
    /// The transactions that were involved when a constraint of this choice failed.
    witnesses: Vec<u32>,
}

/// The result of giving up a choice whose constraints have all failed.
enum Backjump {
    /// The search continues with the next constraint of an earlier choice.
    Resumed,
    /// No earlier choice is to blame, so no execution exists. The `witnesses` are the transactions that prove it.
    Refuted { witnesses: Vec<u32> },
}

struct ExecutionSearch<'a> {
    versions: &'a VersionTable<'a>,
    level: IsolationLevel,
    graph: Graph,
    /// The number of edges that the graph had before the search added any.
    fixed_edges: u32,
    replay: Replay<'a>,
    /// The choices that are in effect, oldest first.
    choices: Vec<ChoicePoint<'a>>,
    /// The cycle that the last failed constraint would have closed.
    cycle: Vec<Edge>,
    cycle_finder: CycleFinder,
    /// The work done so far, in steps of the budget.
    steps: u64,
}

/// Searches for an execution at `level`, which must be read committed or stronger. `order` must be a topological order
/// of `graph`.
pub(super) fn run(
    versions: &VersionTable<'_>,
    level: IsolationLevel,
    graph: Graph,
    order: Vec<u32>,
    budget: Budget,
    watch: &mut dyn FnMut(CheckProgress),
) -> Verdict<IsolationAnomaly> {
    let mut search = ExecutionSearch::new(versions, level, graph, order);
    let mut next_report = CheckProgress::INTERVAL;
    while let Some(mismatch) = search.replay.advance(&search.graph) {
        search.push_choice(mismatch);

        // Try constraints until one can be added without creating a cycle, jumping back to earlier choices if
        // necessary.
        loop {
            if search.steps >= next_report {
                next_report = search.steps + CheckProgress::INTERVAL;
                watch(search.progress());
            }
            if search.steps > budget.steps {
                return Verdict::Undecided(Undecided::OutOfSteps);
            }
            if search.choices.len() > budget.configurations as usize {
                return Verdict::Undecided(Undecided::OutOfMemory);
            }

            let constraint = search.choices.last_mut().and_then(|choice| choice.constraints.pop());
            match constraint {
                Some(constraint) => {
                    if search.try_constraint(constraint) {
                        break;
                    }
                }
                None => match search.jump_back() {
                    Backjump::Resumed => {}
                    Backjump::Refuted { witnesses } => return Verdict::Broken(search.explain(witnesses)),
                },
            }
        }
    }
    Verdict::Holds
}

impl<'a> ExecutionSearch<'a> {
    fn new(versions: &'a VersionTable<'a>, level: IsolationLevel, mut graph: Graph, order: Vec<u32>) -> Self {
        // To treat a transaction as aborted, the search moves it, and everything that depends on it, past the `horizon`
        // node that ends the execution. An edge from each committed transaction to that node keeps committed ones from
        // being moved there.
        if versions.evidence.contains(&CommitEvidence::Possible) {
            for transaction in 0..to_u32(versions.transactions.len()) {
                if versions.has_committed(transaction) {
                    graph.push(graph.commit(transaction), graph.horizon, None);
                }
            }
        }

        Self {
            versions,
            level,
            fixed_edges: to_u32(graph.edges.len()),
            cycle_finder: CycleFinder::new(&graph),
            graph,
            replay: Replay::new(versions, level, order),
            choices: Vec::new(),
            cycle: Vec::new(),
            steps: 0,
        }
    }

    fn progress(&self) -> CheckProgress {
        let total = self.versions.transactions.len() as u64;
        CheckProgress {
            steps: self.steps,
            // The replay counts nodes, of which there are more than transactions, so scale its position.
            ordered: u64::from(self.replay.replayed()) * total / self.graph.node_count() as u64,
            total,
        }
    }

    /// Pushes a choice point that lists every constraint that could resolve `mismatch`.
    fn push_choice(&mut self, mismatch: Mismatch<'a>) {
        let constraints = match mismatch {
            Mismatch::Value {
                reader,
                read,
                latest_writer,
            } => self.constraints_for_read(reader, read, latest_writer),
            Mismatch::Overlap { first, second, key } => {
                vec![
                    Constraint::Order(Dependency::changed(second, first, key)),
                    Constraint::Order(Dependency::changed(first, second, key)),
                ]
            }
        };
        let first_edge = to_u32(self.graph.edges.len());
        self.cycle.clear();
        self.choices.push(ChoicePoint {
            mismatch,
            constraints,
            first_edge,
            blamed: Vec::new(),
            witnesses: Vec::new(),
        });
    }

    /// Returns the constraints that avoid a [`Mismatch::Value`], with the one to try first at the end.
    fn constraints_for_read(
        &mut self,
        reader: u32,
        read: &ExternalRead,
        latest_writer: Option<u32>,
    ) -> Vec<Constraint> {
        let versions = self.versions;
        let key = read.key;
        let mut constraints = Vec::with_capacity(2);

        // A read that missed its own transaction's write is wrong in any order. Only read committed tolerates it.
        let can_reordering_help = !read.misses_own_write || self.level == IsolationLevel::ReadCommitted;
        if can_reordering_help {
            // Push this constraint first, so that it is tried last. If every constraint fails, the reported cycle then
            // includes the change that the read missed, which is needed to classify the anomaly.
            if let Some(to) = latest_writer {
                constraints.push(Constraint::Order(Dependency::missed(reader, to, key)));
            }

            // Among the writers of the right value, try the closest in the current order first.
            let mut writers: Vec<(u64, u32)> = Vec::new();
            for write in versions.writes_by_others(reader, &read.sources) {
                let writer = versions.writes[write as usize].writer;
                let is_overwritten =
                    latest_writer.is_some_and(|latest_writer| self.must_precede(writer, latest_writer));
                if !is_overwritten && !self.must_precede(reader, writer) {
                    let distance = self
                        .replay
                        .position(self.graph.commit(writer))
                        .abs_diff(self.replay.replayed());
                    writers.push((distance.into(), writer));
                }
            }
            writers.sort_unstable();
            constraints.extend(writers.into_iter().rev().map(|(_, writer)| Constraint::ReadFrom {
                writer,
                reader,
                latest_writer,
                key,
            }));
            self.steps += read.sources.len() as u64;
        }

        if !versions.has_committed(reader) {
            constraints.push(Constraint::Abort(reader));
        }
        constraints
    }

    /// Whether real time forces the transaction `first` to come before `second` at this level.
    fn must_precede(&self, first: u32, second: u32) -> bool {
        self.level.has_real_time() && self.versions.ends_before(first, second)
    }

    /// Adds the edges of a constraint for the latest choice. If they close a cycle, records the reasons, removes the
    /// edges again, and returns false.
    fn try_constraint(&mut self, constraint: Constraint) -> bool {
        let is_possible = match constraint {
            Constraint::Abort(transaction) => self.try_add_edge(self.graph.horizon, transaction, None),
            Constraint::Order(dependency) => self.try_add_dependency(dependency),
            Constraint::ReadFrom {
                writer,
                reader,
                latest_writer,
                key,
            } => {
                let can_overwrite = match latest_writer {
                    Some(from) => self.try_add_dependency(Dependency::changed(from, writer, key)),
                    None => true,
                };
                can_overwrite && self.try_add_dependency(Dependency::read(writer, reader, key))
            }
        };
        if !is_possible && let Some(choice) = self.choices.last() {
            self.graph.truncate(choice.first_edge);
        }
        is_possible
    }

    fn try_add_dependency(&mut self, dependency: Dependency) -> bool {
        let (from, to) = self.graph.endpoints(dependency);
        self.try_add_edge(from, to, Some(dependency.why))
    }

    /// Adds an edge, and repairs the order if the edge leads backward. Returns false if the edge closes a cycle.
    fn try_add_edge(&mut self, from: u32, to: u32, why: Option<DependencyKind>) -> bool {
        let edge = to_u32(self.graph.edges.len());
        self.graph.push(from, to, why);
        let first = self.replay.position(to);
        let last = self.replay.position(from);
        if last < first {
            return true;
        }

        // Look for a path back to `from`, skipping nodes that come after `from` in the order, since they can't lead to
        // it. Prefer the graph's original edges, and then those of the oldest choices: the older the choices in a
        // cycle, the further the search can jump back.
        let cycle = self.cycle_finder.cycle_through(&self.graph, edge, |index, next| {
            if self.replay.position(next.to) > last {
                return EdgePriority::Never;
            }
            if index < self.fixed_edges {
                EdgePriority::Queued
            } else {
                EdgePriority::Deferred
            }
        });
        self.steps += self.cycle_finder.reached() as u64;
        if let Some(cycle) = cycle {
            self.blame(&cycle);
            return false;
        }

        let rewound = self.replay.replayed().saturating_sub(first);
        self.steps += u64::from(rewound) + u64::from(last - first) / POSITIONS_PER_STEP;
        // The cycle search has reached exactly those nodes in `first..=last` that must now follow `from`.
        self.replay
            .postpone_reached(&self.graph, first, last, &self.cycle_finder);
        true
    }

    /// Records why the latest choice failed: the cycle of `edges` that it created, the transactions on that cycle, and
    /// the earlier choices that added edges to it.
    fn blame(&mut self, edges: &[u32]) {
        let Self {
            graph, choices, cycle, ..
        } = self;
        debug_assert!(!choices.is_empty(), "only a choice adds edges");
        let Some((choice, earlier)) = choices.split_last_mut() else {
            return;
        };
        cycle.clear();
        for &index in edges {
            let edge = graph.edges[index as usize];
            cycle.push(edge);
            if let Some(transaction) = graph.transaction(edge.from) {
                choice.witnesses.push(transaction);
            }
            // Blame the earlier choice that added this edge, unless the edge was in the graph from the start.
            if index < choice.first_edge
                && let Some(owner) = earlier
                    .partition_point(|other| other.first_edge <= index)
                    .checked_sub(1)
            {
                choice.blamed.push(to_u32(owner));
            }
        }
    }

    /// Gives up the latest choice, and goes back to the most recent choice that is to blame for its failure.
    fn jump_back(&mut self) -> Backjump {
        debug_assert!(!self.choices.is_empty(), "only a choice can fail");
        let Some(failed) = self.choices.pop() else {
            return Backjump::Resumed;
        };
        let mut blamed = failed.blamed;
        let mut witnesses = failed.witnesses;
        match failed.mismatch {
            Mismatch::Value {
                reader,
                read,
                latest_writer,
            } => {
                let source = self
                    .versions
                    .only_source(reader, read)
                    .and_then(|write| self.versions.writer(write));
                witnesses.extend([Some(reader), latest_writer, source].into_iter().flatten());
            }
            Mismatch::Overlap { first, second, .. } => witnesses.extend([first, second]),
        }

        for numbers in [&mut blamed, &mut witnesses] {
            self.steps += numbers.len() as u64;
            numbers.sort_unstable();
            numbers.dedup();
        }

        let Some(latest) = blamed.pop() else {
            return Backjump::Refuted { witnesses };
        };
        // Drop the later choices and their edges. The node order can stay as it is, because removing edges never
        // invalidates a topological order.
        self.choices.truncate(latest as usize + 1);
        let choice = &mut self.choices[latest as usize];
        choice.blamed.append(&mut blamed);
        choice.witnesses.append(&mut witnesses);
        self.graph.truncate(choice.first_edge);
        Backjump::Resumed
    }

    /// Turns the last cycle into an anomaly. The choices involved had no alternatives left, so the history implies each
    /// edge of the cycle.
    fn explain(&self, mut witnesses: Vec<u32>) -> IsolationAnomaly {
        // An edge from the `horizon` node means that a transaction is assumed to have aborted. That is not a
        // dependency, so a cycle with such an edge can't be shown.
        let has_abort = self.cycle.iter().any(|edge| edge.from == self.graph.horizon);
        let dependencies = if has_abort {
            Vec::new()
        } else {
            self.graph.dependencies_along(&self.cycle)
        };
        let anomaly = IsolationAnomaly::from_cycle(dependencies, self.level);
        witnesses.retain(|witness| anomaly.steps.iter().all(|dependency| dependency.from != *witness));
        IsolationAnomaly { witnesses, ..anomaly }
    }
}
