//! Saves states of earlier runs, so that later runs can continue from the rare ones.
//!
//! Similar states share a hash, their [*shape*](super::shape). For each shape, the archive keeps the state that was
//! cheapest to reach, and counts how often runs have been there.

use alloc::vec::Vec;

use kvs_process::data::SortedMap;

use crate::explore::random::RunRng;

/// [`Archive::draw`] compares this many random states, and returns the most promising one.
const CANDIDATES: u32 = 6;

/// What a run has spent to reach a state. Costs are compared by requests first, because a run may send only a few.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct PathCost {
    pub(super) requests: u32,
    /// The number of steps that have changed the [facts](super::shape::ClusterFacts) from which the shape is computed.
    pub(super) changes: usize,
}

struct ArchiveEntry<S> {
    state: S,
    cost: PathCost,
    /// How often runs have reached this shape or continued from it.
    visits: u64,
}

impl<S> ArchiveEntry<S> {
    /// Rates the state as a starting point. Lower is better.
    ///
    /// States late in a run get a penalty: the number of possible shapes grows quickly with each change, so a late
    /// shape is rare even if it is not interesting.
    fn rank(&self) -> u64 {
        (self.visits + 1) * (self.cost.changes as u64 + 1).pow(2)
    }
}

/// One state of type `S` for each shape that has been visited.
pub(super) struct Archive<S> {
    entries: Vec<ArchiveEntry<S>>,
    index_by_shape: SortedMap<u64, usize>,
}

impl<S> Default for Archive<S> {
    fn default() -> Self {
        Self {
            entries: Vec::new(),
            index_by_shape: SortedMap::new(),
        }
    }
}

impl<S> Archive<S> {
    pub(super) fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// Counts a visit to a shape. Keeps the state if it is the cheapest one with that shape.
    pub(super) fn visit(&mut self, shape: u64, cost: PathCost, copy_state: impl FnOnce() -> S) {
        let Some(&index) = self.index_by_shape.get(&shape) else {
            self.index_by_shape.insert(shape, self.entries.len());
            self.entries.push(ArchiveEntry {
                state: copy_state(),
                cost,
                visits: 1,
            });
            return;
        };

        let entry = &mut self.entries[index];
        entry.visits += 1;
        if cost < entry.cost {
            entry.state = copy_state();
            entry.cost = cost;
        }
    }

    /// Draws a state, preferring those that come early in a run and have few visits. The draw counts as a visit.
    pub(super) fn draw(&mut self, random: &mut RunRng) -> Option<&S> {
        let candidates = (0..CANDIDATES).filter_map(|_| random.index(self.entries.len()));
        let best = candidates.min_by_key(|index| self.entries[*index].rank())?;
        self.entries[best].visits += 1;
        Some(&self.entries[best].state)
    }
}
