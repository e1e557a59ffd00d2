//! Searches for an execution that explains all replies.
//!
//! The search keeps an order of the graph's nodes, and replays the transactions in it. If the replay reaches the
//! horizon, the level holds. Otherwise it stops at a [`Mismatch`], and every execution avoids this mismatch in one of a
//! few ways. The search adds the edges of one way and repairs the order (Marchetti-Spaccamela, Nanni and Rohnert,
//! *Maintaining a topological order under edge insertions*, 1996). If each way closes a cycle, it jumps back to the
//! latest choice that is in these cycles (Prosser, *Hybrid algorithms for the constraint satisfaction problem*, 1993).
//!
//! The first order follows real time. So most repairs are local, and most histories take about linear time.

use alloc::vec::Vec;

use super::anomaly::{CycleStep, Dependency, IsolationAnomaly};
use super::graph::{Edge, Graph};
use super::paths::{Paths, Turn};
use super::versions::{Effect, Read, Versions};
use super::{IsolationLevel, NONE, count};
use crate::{Budget, CheckProgress, Undecided, Verdict};

#[derive(Clone, Copy)]
enum Mismatch<'a> {
    /// A transaction would read another value: that of the writer `seen`, or none.
    Value { reader: u32, read: &'a Read, seen: Option<u32> },
    /// Two transactions that overlap would write the same key.
    Overlap { first: u32, second: u32, key: u32 },
}

#[derive(Clone, Copy)]
enum Way {
    /// The transaction, which got no reply, did not commit.
    Abort(u32),
    /// The reader sees the value of `writer`, which overwrites that of `seen`.
    ReadFrom { writer: u32, reader: u32, seen: Option<u32>, key: u32 },
    /// One transaction precedes another.
    Order(CycleStep),
}

/// A mismatch, and what is known about the ways to avoid it.
struct Choice<'a> {
    mismatch: Mismatch<'a>,
    /// The ways that were not tried yet, the next one last.
    ways: Vec<Way>,
    /// The number of edges before this choice.
    edges: u32,
    /// The earlier choices because of which the ways so far failed.
    blamed: Vec<u32>,
    /// The transactions because of which they failed.
    witnesses: Vec<u32>,
}

struct Search<'a> {
    versions: &'a Versions<'a>,
    level: IsolationLevel,
    graph: Graph,
    /// The number of edges that were there before any choice.
    facts: u32,
    order: Vec<u32>,
    /// The index of each node in `order`.
    places: Vec<u32>,
    /// The number of nodes that were replayed.
    replayed: u32,
    /// The last write of each key in the replay.
    current: Vec<u32>,
    /// The previous content of `current` for each replayed write.
    undo: Vec<u32>,
    choices: Vec<Choice<'a>>,
    /// The cycle that the last failed way would have closed.
    cycle: Vec<Edge>,
    paths: Paths,
    steps: u64,
}

/// Searches for an execution at a level from read committed on. `order` is an order of the graph.
pub(super) fn run(
    versions: &Versions<'_>,
    level: IsolationLevel,
    mut graph: Graph,
    order: Vec<u32>,
    budget: Budget,
    watch: &mut dyn FnMut(CheckProgress),
) -> Verdict<IsolationAnomaly> {
    let total = count(versions.transactions.len());
    if versions.effects.contains(&Effect::Possible) {
        for number in (0..total).filter(|number| versions.is_certain(*number)) {
            graph.push(graph.commit(number), graph.horizon, None);
        }
    }
    let mut places = vec![0; order.len()];
    for (place, node) in (0..).zip(&order) {
        places[*node as usize] = place;
    }
    let mut search = Search {
        versions,
        level,
        facts: count(graph.edges.len()),
        paths: Paths::new(&graph),
        graph,
        order,
        places,
        replayed: 0,
        current: vec![NONE; versions.lists.len()],
        undo: Vec::new(),
        choices: Vec::new(),
        cycle: Vec::new(),
        steps: 0,
    };
    let mut next_report = CheckProgress::INTERVAL;
    while let Some(mismatch) = search.replay() {
        let (ways, edges) = (search.ways(mismatch), count(search.graph.edges.len()));
        search.cycle.clear();
        search.choices.push(Choice { mismatch, ways, edges, blamed: Vec::new(), witnesses: Vec::new() });
        loop {
            if search.steps >= next_report {
                next_report = search.steps + CheckProgress::INTERVAL;
                let ordered = u64::from(search.replayed) * u64::from(total) / search.order.len() as u64;
                watch(CheckProgress { steps: search.steps, ordered, total: total.into() });
            }
            if search.steps > budget.steps {
                return Verdict::Undecided(Undecided::OutOfSteps);
            }
            if search.choices.len() > budget.configurations as usize {
                return Verdict::Undecided(Undecided::OutOfMemory);
            }
            match search.choices.last_mut().and_then(|choice| choice.ways.pop()) {
                Some(way) if search.take(way) => break,
                Some(_) => {}
                None => {
                    if let Some(witnesses) = search.jump_back() {
                        return Verdict::Broken(search.explain(witnesses));
                    }
                }
            }
        }
    }
    Verdict::Holds
}

impl<'a> Search<'a> {
    /// Returns the transaction that starts or commits at a place in the order, if it matters.
    fn at(&self, place: u32) -> Option<(u32, u32)> {
        let node = self.order[place as usize];
        let number = self.graph.transaction(node)?;
        (self.versions.effects[number as usize] != Effect::None).then_some((node, number))
    }

    /// Continues the replay up to the next mismatch. None if it reaches the horizon.
    fn replay(&mut self) -> Option<Mismatch<'a>> {
        let versions = self.versions;
        while self.order[self.replayed as usize] != self.graph.horizon {
            if let Some((node, number)) = self.at(self.replayed) {
                if node == number
                    && let Some(read) = versions.reads_of(number).iter().find(|read| !self.fits(number, read))
                {
                    let is_hiding = self.level != IsolationLevel::ReadCommitted;
                    let seen = if is_hiding { versions.writer(self.current[read.key as usize]) } else { None };
                    return Some(Mismatch::Value { reader: number, read, seen });
                }
                if node == self.graph.commit(number) {
                    let keys = versions.final_writes.of(number).iter().map(|write| (*write, versions.key(*write)));
                    if let Some(overlap) = keys.clone().find_map(|(_, key)| self.overlap(number, key)) {
                        return Some(overlap);
                    }
                    for (write, key) in keys {
                        self.undo.push(core::mem::replace(&mut self.current[key as usize], write));
                    }
                }
            }
            self.replayed += 1;
        }
        None
    }

    /// Whether a read gets its result at the present point of the replay.
    fn fits(&self, reader: u32, read: &Read) -> bool {
        if self.level == IsolationLevel::ReadCommitted {
            let is_earlier =
                |write: u32| self.place_of_commit(self.versions.writes[write as usize].writer) < self.replayed;
            return read.may_be_initial || self.versions.of_others(reader, &read.sources).any(is_earlier);
        }
        let current = self.current[read.key as usize];
        !read.misses_own_write && if current == NONE { read.may_be_initial } else { read.sources.contains(&current) }
    }

    /// Checks whether another transaction has committed a change of the key since `second` started.
    fn overlap(&self, second: u32, key: u32) -> Option<Mismatch<'a>> {
        let first = self.versions.writer(self.current[key as usize])?;
        (self.place_of_commit(first) > self.places[second as usize]).then_some(Mismatch::Overlap { first, second, key })
    }

    fn place_of_commit(&self, transaction: u32) -> u32 {
        self.places[self.graph.commit(transaction) as usize]
    }

    /// Undoes the replay from a place on.
    fn rewind(&mut self, place: u32) {
        while self.replayed > place {
            self.replayed -= 1;
            self.steps += 1;
            let Some((_, number)) = self.at(self.replayed).filter(|(node, it)| *node == self.graph.commit(*it)) else {
                continue;
            };
            for write in self.versions.final_writes.of(number).iter().rev() {
                debug_assert!(!self.undo.is_empty(), "each replayed write can be undone");
                self.current[self.versions.key(*write) as usize] = self.undo.pop().unwrap_or(NONE);
            }
        }
    }

    /// Returns all ways to avoid a mismatch, the one to try first at the end.
    fn ways(&mut self, mismatch: Mismatch<'_>) -> Vec<Way> {
        let versions = self.versions;
        let (reader, read, seen) = match mismatch {
            Mismatch::Value { reader, read, seen } => (reader, read, seen),
            Mismatch::Overlap { first, second, key } => {
                let way = |(from, to)| Way::Order(CycleStep { from, to, why: Dependency::Changed(key) });
                return [(second, first), (first, second)].map(way).into();
            }
        };
        let (key, mut ways) = (read.key, Vec::with_capacity(2));
        if !read.misses_own_write || self.level == IsolationLevel::ReadCommitted {
            // This way is tried last, so that the last cycle has the missed change, by which anomalies are named.
            ways.extend(seen.map(|to| Way::Order(CycleStep { from: reader, to, why: Dependency::Missed(key) })));
            let writers = versions.of_others(reader, &read.sources).map(|write| versions.writes[write as usize].writer);
            let possible = writers.filter(|writer| {
                !seen.is_some_and(|seen| self.ends_before(*writer, seen)) && !self.ends_before(reader, *writer)
            });
            let distance = |writer: u32| u64::from(self.place_of_commit(writer).abs_diff(self.replayed));
            let mut writers: Vec<(u64, u32)> = possible.map(|writer| (distance(writer), writer)).collect();
            writers.sort_unstable();
            ways.extend(writers.into_iter().rev().map(|(_, writer)| Way::ReadFrom { writer, reader, seen, key }));
            self.steps += read.sources.len() as u64;
        }
        if !versions.is_certain(reader) {
            ways.push(Way::Abort(reader));
        }
        ways
    }

    /// Whether real time counts, and one transaction had ended before the other began.
    fn ends_before(&self, one: u32, other: u32) -> bool {
        let all = self.versions.transactions;
        self.level.has_real_time() && all[one as usize].ended().is_some_and(|at| at < all[other as usize].began)
    }

    /// Adds the edges of a way for the latest choice. If they close a cycle, notes the reasons and returns false.
    fn take(&mut self, way: Way) -> bool {
        let is_possible = match way {
            Way::Abort(transaction) => self.add(self.graph.horizon, transaction, None),
            Way::Order(step) => self.add_step(step),
            Way::ReadFrom { writer, reader, seen, key } => {
                seen.is_none_or(|from| self.add_step(CycleStep { from, to: writer, why: Dependency::Changed(key) }))
                    && self.add_step(CycleStep { from: writer, to: reader, why: Dependency::Read(key) })
            }
        };
        if !is_possible && let Some(choice) = self.choices.last() {
            self.graph.truncate(choice.edges);
        }
        is_possible
    }

    fn add_step(&mut self, step: CycleStep) -> bool {
        let (from, to) = self.graph.ends(step);
        self.add(from, to, Some(step.why))
    }

    /// Adds an edge. If it leads backwards, moves all that must follow its end after its beginning. Returns false if
    /// it closes a cycle.
    fn add(&mut self, from: u32, to: u32, why: Option<Dependency>) -> bool {
        let edge = count(self.graph.edges.len());
        self.graph.push(from, to, why);
        let (first, last) = (self.places[to as usize], self.places[from as usize]);
        if last < first {
            return true;
        }
        // Facts come first and then the oldest choices, so that a cycle blames choices that are as early as possible.
        let cycle = self.paths.cycle_through(&self.graph, edge, |index, next| {
            if self.places[next.to as usize] > last {
                return Turn::Never;
            }
            if index < self.facts { Turn::Queued } else { Turn::Last }
        });
        self.steps += self.paths.reached() as u64;
        if let Some(cycle) = cycle {
            self.blame(&cycle);
            return false;
        }
        self.rewind(first);
        let (mut free, mut moved) = (first as usize, Vec::with_capacity(self.paths.reached()));
        for place in first as usize..=last as usize {
            let node = self.order[place];
            if self.paths.has_reached(node) {
                moved.push(node);
            } else {
                self.order[free] = node;
                free += 1;
            }
        }
        self.order[free..=last as usize].copy_from_slice(&moved);
        for place in first..=last {
            self.places[self.order[place as usize] as usize] = place;
        }
        self.steps += u64::from(last - first) / 8;
        true
    }

    /// Notes the cycle that an edge of the latest choice has closed, and the choices and transactions in it.
    fn blame(&mut self, edges: &[u32]) {
        let Self { graph, choices, cycle, .. } = self;
        debug_assert!(!choices.is_empty(), "only a choice adds edges");
        let Some((choice, earlier)) = choices.split_last_mut() else { return };
        cycle.clear();
        for &index in edges {
            let edge = graph.edges[index as usize];
            cycle.push(edge);
            choice.witnesses.extend(graph.transaction(edge.from));
            if index < choice.edges {
                choice.blamed.extend(earlier.partition_point(|other| other.edges <= index).checked_sub(1).map(count));
            }
        }
    }

    /// Gives up the latest choice, and returns to the latest one that made it fail. If there is none, the level is
    /// broken: returns the transactions that prove it.
    fn jump_back(&mut self) -> Option<Vec<u32>> {
        let Choice { mismatch, mut blamed, mut witnesses, .. } = self.choices.pop()?;
        match mismatch {
            Mismatch::Value { reader, read, seen } => {
                let source = self.versions.only_source(reader, read).and_then(|write| self.versions.writer(write));
                witnesses.extend([Some(reader), seen, source].into_iter().flatten());
            }
            Mismatch::Overlap { first, second, .. } => witnesses.extend([first, second]),
        }
        for numbers in [&mut blamed, &mut witnesses] {
            self.steps += numbers.len() as u64;
            numbers.sort_unstable();
            numbers.dedup();
        }
        let Some(latest) = blamed.pop() else { return Some(witnesses) };
        // The order stays valid without these edges, and keeps what the dropped choices have achieved.
        self.choices.truncate(latest as usize + 1);
        let choice = &mut self.choices[latest as usize];
        choice.blamed.append(&mut blamed);
        choice.witnesses.append(&mut witnesses);
        self.graph.truncate(choice.edges);
        None
    }

    /// Names the last cycle. All choices in it had no other way left, so the history implies each of its edges.
    fn explain(&self, mut witnesses: Vec<u32>) -> IsolationAnomaly {
        let needs_abort = self.cycle.iter().any(|edge| edge.from == self.graph.horizon);
        let steps = if needs_abort { Vec::new() } else { self.graph.steps(&self.cycle) };
        let anomaly = IsolationAnomaly::of_cycle(steps, self.level);
        witnesses.retain(|witness| anomaly.steps.iter().all(|step| step.from != *witness));
        IsolationAnomaly { witnesses, ..anomaly }
    }
}
