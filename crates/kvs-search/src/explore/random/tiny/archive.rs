//! Saves states of earlier runs, so that later runs can continue from the rare ones.
//!
//! Similar states share a hash, their [*shape*](super::shape). For each shape, the archive keeps the state that was
//! cheapest to reach, and counts how often runs have been there.

use alloc::vec::Vec;

use kvs_process::data::SortedMap;

use crate::explore::random::RunRng;

/// [`Archive::draw`] compares this many random states, and returns the most promising one.
const CANDIDATES: u32 = 6;

/// The cost of the path by which a run has reached a state. Costs are compared by requests first, because a run may
/// send only a few.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct PathCost {
    pub(super) requests: u32,
    /// The number of steps that have changed the [summary of the cluster's state](super::shape::ClusterFacts), such as
    /// who leads or what is in each log.
    pub(super) changes: usize,
}

struct ArchiveEntry<S> {
    state: S,
    cost: PathCost,
    /// How many times runs have reached a state with this shape (the hash that similar states share), or have continued
    /// from this entry.
    visits: u64,
}

impl<S> ArchiveEntry<S> {
    /// Rates the state as a starting point. Lower is better.
    ///
    /// States from late in a run get a penalty. The number of possible states grows quickly as a run goes on, so a late
    /// state has few visits even if it isn't interesting.
    fn rank(&self) -> u64 {
        (self.visits + 1) * (self.cost.changes as u64 + 1).pow(2)
    }
}

/// Saved states from which later runs can continue. Similar states share a hash, called their *shape*, and one state is
/// kept for each shape.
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

    /// Records that a run has reached a state with the hash `shape`. Saves a copy of the state if the shape is new, or
    /// if `cost` is lower than that of the state already saved for it.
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
