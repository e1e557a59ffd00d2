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

use super::anomaly::{CycleStep, Dependency, IsolationAnomaly};
use super::cycle_finder::{CycleFinder, EdgePriority};
use super::graph::{Edge, Graph};
use super::versions::{CommitEvidence, ExternalRead, VersionTable};
use super::{IsolationLevel, NONE, to_u32};
use crate::{Budget, CheckProgress, Undecided, Verdict};

/// Shifting nodes within the order is cheap, so this many positions count as one step of the budget.
const POSITIONS_PER_STEP: u64 = 8;

/// A reason why the replay can't continue in the current order.
#[derive(Clone, Copy)]
enum Mismatch<'a> {
    /// A read would not get its recorded result. `seen` is the transaction whose write it would get instead, if any.
    Value {
        reader: u32,
        read: &'a ExternalRead,
        seen: Option<u32>,
    },
    /// Two transactions that overlap would write the same key.
    Overlap { first: u32, second: u32, key: u32 },
}

/// An assumption about the execution that avoids a mismatch.
#[derive(Clone, Copy)]
enum Constraint {
    /// The transaction, which got no reply, did not commit.
    Abort(u32),
    /// The reader sees the value of `writer`, which overwrites that of `seen`.
    ReadFrom {
        writer: u32,
        reader: u32,
        seen: Option<u32>,
        key: u32,
    },
    /// One transaction precedes another.
    Order(CycleStep),
}

/// A mismatch at which the search has to choose a constraint.
struct ChoicePoint<'a> {
    mismatch: Mismatch<'a>,
    /// The constraints that have not been tried yet. The last one is tried next.
    constraints: Vec<Constraint>,
    /// The number of edges before this choice.
    edges: u32,
    /// The indices of the earlier choices that made the constraints tried so far fail.
    blamed: Vec<u32>,
    /// The transactions involved in those failures.
    witnesses: Vec<u32>,
}

struct ExecutionSearch<'a> {
    versions: &'a VersionTable<'a>,
    level: IsolationLevel,
    graph: Graph,
    /// The number of edges that were there before any choice.
    fixed_edges: u32,
    /// The nodes of the graph in topological order.
    order: Vec<u32>,
    /// The index of each node in `order`.
    positions: Vec<u32>,
    /// The number of nodes that were replayed.
    replayed: u32,
    /// The last write of each key in the replay.
    current: Vec<u32>,
    /// The previous content of `current` for each replayed write.
    undo: Vec<u32>,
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
    let total = versions.transactions.len() as u64;
    let mut search = ExecutionSearch::new(versions, level, graph, order);
    let mut next_report = CheckProgress::INTERVAL;
    while let Some(mismatch) = search.replay() {
        search.push_choice(mismatch);

        // Try constraints, jumping back to earlier choices if necessary, until one fits into the graph.
        loop {
            if search.steps >= next_report {
                next_report = search.steps + CheckProgress::INTERVAL;
                let ordered = u64::from(search.replayed) * total / search.order.len() as u64;
                watch(CheckProgress {
                    steps: search.steps,
                    ordered,
                    total,
                });
            }
            if search.steps > budget.steps {
                return Verdict::Undecided(Undecided::OutOfSteps);
            }
            if search.choices.len() > budget.configurations as usize {
                return Verdict::Undecided(Undecided::OutOfMemory);
            }

            if let Some(constraint) = search.choices.last_mut().and_then(|choice| choice.constraints.pop()) {
                if search.try_constraint(constraint) {
                    break;
                }
            } else if let Some(witnesses) = search.jump_back() {
                return Verdict::Broken(search.explain(witnesses));
            }
        }
    }
    Verdict::Holds
}

impl<'a> ExecutionSearch<'a> {
    fn new(versions: &'a VersionTable<'a>, level: IsolationLevel, mut graph: Graph, order: Vec<u32>) -> Self {
        // The search aborts a transaction by moving it past the horizon. That must not drag committed ones along.
        if versions.evidence.contains(&CommitEvidence::Possible) {
            for transaction in 0..to_u32(versions.transactions.len()) {
                if versions.has_committed(transaction) {
                    graph.push(graph.commit(transaction), graph.horizon, None);
                }
            }
        }

        let mut positions = vec![0; order.len()];
        for (position, node) in (0..).zip(&order) {
            positions[*node as usize] = position;
        }

        Self {
            versions,
            level,
            fixed_edges: to_u32(graph.edges.len()),
            cycle_finder: CycleFinder::new(&graph),
            graph,
            order,
            positions,
            replayed: 0,
            current: vec![NONE; versions.key_count()],
            undo: Vec::new(),
            choices: Vec::new(),
            cycle: Vec::new(),
            steps: 0,
        }
    }

    /// Returns the transaction that starts or commits at `node`, unless it is known to have no effect on the history.
    fn relevant_transaction(&self, node: u32) -> Option<u32> {
        let transaction = self.graph.transaction(node)?;
        (self.versions.evidence[transaction as usize] != CommitEvidence::None).then_some(transaction)
    }

    /// Continues the replay up to the next mismatch. Returns None if it reaches the horizon.
    fn replay(&mut self) -> Option<Mismatch<'a>> {
        loop {
            let node = self.order[self.replayed as usize];
            if node == self.graph.horizon {
                return None;
            }
            if let Err(mismatch) = self.replay_node(node) {
                return Some(mismatch);
            }
            self.replayed += 1;
        }
    }

    /// Checks a transaction's reads at its start, and applies its writes at its commit. One node may be both.
    fn replay_node(&mut self, node: u32) -> Result<(), Mismatch<'a>> {
        let versions = self.versions;
        let Some(transaction) = self.relevant_transaction(node) else {
            return Ok(());
        };

        let is_start = node == transaction;
        if is_start
            && let Some(read) = versions
                .reads_of(transaction)
                .iter()
                .find(|read| !self.fits(transaction, read))
        {
            let seen = match self.level {
                // This level may read any earlier version, so the latest write is never in the way.
                IsolationLevel::ReadCommitted => None,
                _ => versions.writer(self.current[read.key as usize]),
            };
            return Err(Mismatch::Value {
                reader: transaction,
                read,
                seen,
            });
        }

        if node == self.graph.commit(transaction) {
            let writes = versions.final_writes.get(transaction);
            if let Some(overlap) = writes
                .iter()
                .find_map(|write| self.overlap(transaction, versions.key(*write)))
            {
                return Err(overlap);
            }
            for &write in writes {
                let previous = core::mem::replace(&mut self.current[versions.key(write) as usize], write);
                self.undo.push(previous);
            }
        }
        Ok(())
    }

    /// Whether a read gets its recorded result at the current point of the replay.
    fn fits(&self, reader: u32, read: &ExternalRead) -> bool {
        if self.level == IsolationLevel::ReadCommitted {
            let is_earlier =
                |write: u32| self.commit_position(self.versions.writes[write as usize].writer) < self.replayed;
            return read.may_be_initial || self.versions.writes_by_others(reader, &read.sources).any(is_earlier);
        }
        if read.misses_own_write {
            return false;
        }
        match self.current[read.key as usize] {
            NONE => read.may_be_initial,
            current => read.sources.contains(&current),
        }
    }

    /// Checks whether another transaction has committed a change of the key since `second` started.
    fn overlap(&self, second: u32, key: u32) -> Option<Mismatch<'a>> {
        let first = self.versions.writer(self.current[key as usize])?;
        (self.commit_position(first) > self.positions[second as usize]).then_some(Mismatch::Overlap {
            first,
            second,
            key,
        })
    }

    fn commit_position(&self, transaction: u32) -> u32 {
        self.positions[self.graph.commit(transaction) as usize]
    }

    /// Undoes the replay back to `position`.
    fn rewind(&mut self, position: u32) {
        while self.replayed > position {
            self.replayed -= 1;
            self.steps += 1;
            let node = self.order[self.replayed as usize];
            let Some(transaction) = self.relevant_transaction(node) else {
                continue;
            };
            if node != self.graph.commit(transaction) {
                continue;
            }
            for write in self.versions.final_writes.get(transaction).iter().rev() {
                debug_assert!(!self.undo.is_empty(), "each replayed write can be undone");
                self.current[self.versions.key(*write) as usize] = self.undo.pop().unwrap_or(NONE);
            }
        }
    }

    /// Opens a choice among all constraints that avoid `mismatch`.
    fn push_choice(&mut self, mismatch: Mismatch<'a>) {
        let constraints = match mismatch {
            Mismatch::Value { reader, read, seen } => self.constraints_for_read(reader, read, seen),
            Mismatch::Overlap { first, second, key } => {
                let why = Dependency::Changed(key);
                vec![
                    Constraint::Order(CycleStep {
                        from: second,
                        to: first,
                        why,
                    }),
                    Constraint::Order(CycleStep {
                        from: first,
                        to: second,
                        why,
                    }),
                ]
            }
        };
        let edges = to_u32(self.graph.edges.len());
        self.cycle.clear();
        self.choices.push(ChoicePoint {
            mismatch,
            constraints,
            edges,
            blamed: Vec::new(),
            witnesses: Vec::new(),
        });
    }

    /// Returns the constraints that avoid a [`Mismatch::Value`], with the one to try first at the end.
    fn constraints_for_read(&mut self, reader: u32, read: &ExternalRead, seen: Option<u32>) -> Vec<Constraint> {
        let versions = self.versions;
        let key = read.key;
        let mut constraints = Vec::with_capacity(2);

        let can_reordering_help = !read.misses_own_write || self.level == IsolationLevel::ReadCommitted;
        if can_reordering_help {
            // Try this constraint last. If it fails too, the reported cycle then includes the change that the read
            // missed, which is needed to classify the anomaly.
            if let Some(to) = seen {
                constraints.push(Constraint::Order(CycleStep {
                    from: reader,
                    to,
                    why: Dependency::Missed(key),
                }));
            }

            // Among the writers of the right value, try the closest in the current order first.
            let mut writers: Vec<(u64, u32)> = Vec::new();
            for write in versions.writes_by_others(reader, &read.sources) {
                let writer = versions.writes[write as usize].writer;
                let is_overwritten = seen.is_some_and(|seen| self.must_precede(writer, seen));
                if !is_overwritten && !self.must_precede(reader, writer) {
                    let distance = self.commit_position(writer).abs_diff(self.replayed);
                    writers.push((distance.into(), writer));
                }
            }
            writers.sort_unstable();
            constraints.extend(writers.into_iter().rev().map(|(_, writer)| Constraint::ReadFrom {
                writer,
                reader,
                seen,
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
            Constraint::Order(step) => self.try_add_step(step),
            Constraint::ReadFrom {
                writer,
                reader,
                seen,
                key,
            } => {
                let can_overwrite = match seen {
                    Some(from) => self.try_add_step(CycleStep {
                        from,
                        to: writer,
                        why: Dependency::Changed(key),
                    }),
                    None => true,
                };
                can_overwrite
                    && self.try_add_step(CycleStep {
                        from: writer,
                        to: reader,
                        why: Dependency::Read(key),
                    })
            }
        };
        if !is_possible && let Some(choice) = self.choices.last() {
            self.graph.truncate(choice.edges);
        }
        is_possible
    }

    fn try_add_step(&mut self, step: CycleStep) -> bool {
        let (from, to) = self.graph.endpoints(step);
        self.try_add_edge(from, to, Some(step.why))
    }

    /// Adds an edge, and repairs the order if the edge leads backward. Returns false if the edge closes a cycle.
    fn try_add_edge(&mut self, from: u32, to: u32, why: Option<Dependency>) -> bool {
        let edge = to_u32(self.graph.edges.len());
        self.graph.push(from, to, why);
        let first = self.positions[to as usize];
        let last = self.positions[from as usize];
        if last < first {
            return true;
        }

        // Prefer fixed edges, and then the edges of the oldest choices, so that a cycle allows a long jump back.
        let cycle = self.cycle_finder.cycle_through(&self.graph, edge, |index, next| {
            if self.positions[next.to as usize] > last {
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

        self.rewind(first);
        self.move_reached_nodes_to_end(first, last);
        true
    }

    /// Reorders the positions `first..=last`, so that the nodes that the latest cycle search reached come after all
    /// others. Both groups keep their internal order.
    fn move_reached_nodes_to_end(&mut self, first: u32, last: u32) {
        let mut free = first as usize;
        let mut moved = Vec::with_capacity(self.cycle_finder.reached());
        for position in first as usize..=last as usize {
            let node = self.order[position];
            if self.cycle_finder.has_reached(node) {
                moved.push(node);
            } else {
                self.order[free] = node;
                free += 1;
            }
        }
        self.order[free..=last as usize].copy_from_slice(&moved);

        for position in first..=last {
            self.positions[self.order[position as usize] as usize] = position;
        }
        self.steps += u64::from(last - first) / POSITIONS_PER_STEP;
    }

    /// Notes the cycle that an edge of the latest choice has closed, and the choices and transactions in it.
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
            // Blame the earlier choice that added this edge. Fixed edges predate all choices.
            if index < choice.edges
                && let Some(owner) = earlier.partition_point(|other| other.edges <= index).checked_sub(1)
            {
                choice.blamed.push(to_u32(owner));
            }
        }
    }

    /// Gives up the latest choice, and goes back to the most recent choice that is to blame for its failure. If no
    /// choice is to blame, the level is broken, and this returns the transactions that prove it.
    fn jump_back(&mut self) -> Option<Vec<u32>> {
        let ChoicePoint {
            mismatch,
            mut blamed,
            mut witnesses,
            ..
        } = self.choices.pop()?;
        match mismatch {
            Mismatch::Value { reader, read, seen } => {
                let source = self
                    .versions
                    .only_source(reader, read)
                    .and_then(|write| self.versions.writer(write));
                witnesses.extend([Some(reader), seen, source].into_iter().flatten());
            }
            Mismatch::Overlap { first, second, .. } => witnesses.extend([first, second]),
        }

        for numbers in [&mut blamed, &mut witnesses] {
            self.steps += numbers.len() as u64;
            numbers.sort_unstable();
            numbers.dedup();
        }

        let Some(latest) = blamed.pop() else {
            return Some(witnesses);
        };
        // Removing edges can't invalidate the order, so keep it, with all repairs that the dropped choices made.
        self.choices.truncate(latest as usize + 1);
        let choice = &mut self.choices[latest as usize];
        choice.blamed.append(&mut blamed);
        choice.witnesses.append(&mut witnesses);
        self.graph.truncate(choice.edges);
        None
    }

    /// Turns the last cycle into an anomaly. The choices involved had no alternatives left, so the history implies each
    /// edge of the cycle.
    fn explain(&self, mut witnesses: Vec<u32>) -> IsolationAnomaly {
        let needs_abort = self.cycle.iter().any(|edge| edge.from == self.graph.horizon);
        let steps = if needs_abort {
            Vec::new()
        } else {
            self.graph.steps(&self.cycle)
        };
        let anomaly = IsolationAnomaly::from_cycle(steps, self.level);
        witnesses.retain(|witness| anomaly.steps.iter().all(|step| step.from != *witness));
        IsolationAnomaly { witnesses, ..anomaly }
    }
}
