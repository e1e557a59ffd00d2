//! How far the folder of a node has come, in a form that tells it from any older copy of itself.
//!
//! Each start of a node begins a *run* with a random ID. Within a run, files only grow until the node cleans up, so the
//! number of cleanups and the size of the files order all of the folder's states. The size is read from the files, so
//! it is as durable as they are, and a write needs no second sync.
//!
//! A node that starts on an older copy ends a run too early, or repeats a run's number with another ID. Its lineage
//! then *forks* from the one that other members have seen, however far it gets afterward.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// How many runs a lineage keeps. It must fit into a handshake, along with those of all other members.
const RUNS_MAX: usize = 16;

/// The lineages of nodes, by name.
pub(crate) type Lineages = BTreeMap<String, Lineage>;

/// The latest runs of a node, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Lineage(Vec<NodeRun>);

/// The time from a start of a node to its end, or to the present.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct NodeRun {
    number: u64,
    id: u64,
    /// How often the node has removed, emptied or replaced files.
    cleanups: u64,
    /// The size of the node's files.
    bytes: u64,
}

impl Lineage {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Adds a run. `id` must be random.
    pub(crate) fn begin_run(&mut self, id: u64) {
        let number = self.0.last().map_or(1, |last| last.number.saturating_add(1));
        if self.0.len() >= RUNS_MAX {
            self.0.remove(0);
        }
        self.0.push(NodeRun {
            number,
            id,
            cleanups: 0,
            bytes: 0,
        });
    }

    /// Counts a cleanup in the latest run. The count must be durable before any file shrinks.
    pub(crate) fn count_cleanup(&mut self) {
        if let Some(run) = self.0.last_mut() {
            run.cleanups += 1;
            run.bytes = 0;
        }
    }

    /// Sets the size that the files have reached in the latest run.
    pub(crate) fn set_bytes(&mut self, bytes: u64) {
        if let Some(run) = self.0.last_mut() {
            run.bytes = bytes;
        }
    }

    /// Whether the folder has passed through the latest state of `other`, or is in that state. Also true if that state
    /// is older than all runs that are still kept.
    pub(crate) fn includes(&self, other: &Self) -> bool {
        let Some(latest) = other.0.last() else {
            return true;
        };
        match self.0.iter().find(|run| run.number == latest.number) {
            Some(run) => run.id == latest.id && (run.cleanups, run.bytes) >= (latest.cleanups, latest.bytes),
            None => self.0.first().is_some_and(|oldest| oldest.number > latest.number),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn after_run(earlier: &Lineage, id: u64, bytes: u64) -> Lineage {
        let mut lineage = earlier.clone();
        lineage.begin_run(id);
        lineage.set_bytes(bytes);
        lineage
    }

    #[test]
    fn a_folder_includes_its_earlier_states_even_after_it_has_shrunk() {
        let early = after_run(&Lineage::default(), 7, 500);
        let mut late = early.clone();
        late.count_cleanup();
        late.set_bytes(20);

        assert!(late.includes(&early));
        assert!(!early.includes(&late));
    }

    #[test]
    fn a_copy_from_the_middle_of_a_run_never_catches_up() {
        let original = after_run(&Lineage::default(), 7, 500);
        let copy = after_run(&Lineage::default(), 7, 499);

        let continued = after_run(&copy, 8, 10_000);

        assert!(!continued.includes(&original));
        assert!(!original.includes(&continued));
    }

    #[test]
    fn a_copy_from_between_two_runs_never_catches_up() {
        let copy = after_run(&Lineage::default(), 7, 500);
        let original = after_run(&copy, 8, 600);

        let continued = after_run(&copy, 9, 10_000);

        assert!(!continued.includes(&original));
        assert!(!original.includes(&continued));
    }

    #[test]
    fn many_restarts_are_no_fork() {
        let first = after_run(&Lineage::default(), 0, 500);

        let last = (1..100).fold(first.clone(), |lineage, id| after_run(&lineage, id, 1));

        assert!(last.includes(&first));
        assert!(!first.includes(&last));
    }
}
