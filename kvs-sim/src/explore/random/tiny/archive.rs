//! Keeps one state for each shape, and draws those that runs have seldom reached.

use alloc::vec::Vec;

use kvs_process::data::SortedMap;

use crate::explore::Random;

/// A draw returns the best of this many random states.
const CANDIDATES: u32 = 6;

/// What a run has spent to reach a state. Requests count first, because a run has only a few.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Cost {
    pub(super) requests: u32,
    /// The number of steps that have changed the run's [outline](super::Outline).
    pub(super) changes: usize,
}

struct Entry<S> {
    state: S,
    cost: Cost,
    /// How often runs have reached its shape, or have gone on from it.
    visits: u64,
}

impl<S> Entry<S> {
    /// Lower is better. The number of shapes grows fast with the changes, so a late one is rare without being special.
    fn rank(&self) -> u64 {
        (self.visits + 1) * (self.cost.changes as u64 + 1).pow(2)
    }
}

pub(super) struct Archive<S> {
    entries: Vec<Entry<S>>,
    index_of_shape: SortedMap<u64, usize>,
}

impl<S> Default for Archive<S> {
    fn default() -> Self {
        Self { entries: Vec::new(), index_of_shape: SortedMap::new() }
    }
}

impl<S> Archive<S> {
    pub(super) fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// Counts a visit to a shape. Keeps the state if it is the cheapest one with that shape.
    pub(super) fn visit(&mut self, shape: u64, cost: Cost, copy_state: impl FnOnce() -> S) {
        let Some(&index) = self.index_of_shape.get(&shape) else {
            self.index_of_shape.insert(shape, self.entries.len());
            self.entries.push(Entry { state: copy_state(), cost, visits: 1 });
            return;
        };
        let entry = &mut self.entries[index];
        entry.visits += 1;
        if cost < entry.cost {
            entry.state = copy_state();
            entry.cost = cost;
        }
    }

    /// Draws a state, mostly an early one with few visits. That counts as a visit.
    pub(super) fn draw(&mut self, random: &mut Random) -> Option<&S> {
        let candidates = (0..CANDIDATES).filter_map(|_| random.index(self.entries.len()));
        let best = candidates.min_by_key(|index| self.entries[*index].rank())?;
        self.entries[best].visits += 1;
        Some(&self.entries[best].state)
    }
}
