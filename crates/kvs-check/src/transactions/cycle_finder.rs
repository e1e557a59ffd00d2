//! A breadth-first search for a cycle through a given edge.
//!
//! The caller assigns a priority to each edge that the search comes across, and so controls which cycle is found first.

use alloc::collections::{BinaryHeap, VecDeque};
use alloc::vec::Vec;
use core::cmp::Reverse;

use super::NONE;
use super::graph::{Edge, Graph};

/// How soon the search for a cycle should follow an edge.
pub(super) enum EdgePriority {
    /// Follow the edge before all queued edges. This is for edges that don't count toward the length of a path.
    Immediate,
    /// Follow the edge after those that are already queued.
    Queued,
    /// Follow the edge only once the queue is empty. Deferred edges are followed in the order in which they were added
    /// to the graph.
    Deferred,
    /// Don't follow the edge.
    Never,
}

/// Searches a graph for cycles. It records which nodes the latest search reached, and reuses its buffers between
/// searches.
pub(super) struct CycleFinder {
    /// For each node, the edge by which the search reached it, or [`NONE`].
    reached_by: Vec<u32>,
    /// The nodes that the search reached, so that `reached_by` can be reset without scanning all of it.
    reached: Vec<u32>,
}

impl CycleFinder {
    pub(super) fn new(graph: &Graph) -> Self {
        Self {
            reached_by: vec![NONE; graph.node_count()],
            reached: Vec::new(),
        }
    }

    /// Returns the edge indices of a cycle that begins with the edge `first`, or None if the search finds no way back.
    pub(super) fn cycle_through(
        &mut self,
        graph: &Graph,
        first: u32,
        mut priority: impl FnMut(u32, &Edge) -> EdgePriority,
    ) -> Option<Vec<u32>> {
        let Self { reached_by, reached } = self;
        for node in reached.drain(..) {
            reached_by[node as usize] = NONE;
        }

        let goal = graph.edges[first as usize].from;
        let mut queue = VecDeque::from([first]);
        let mut deferred = BinaryHeap::new();
        loop {
            let index = queue
                .pop_front()
                .or_else(|| deferred.pop().map(|Reverse(index)| index))?;
            let node = graph.edges[index as usize].to;
            if reached_by[node as usize] != NONE {
                continue;
            }
            reached_by[node as usize] = index;
            reached.push(node);
            if node == goal {
                break;
            }

            for (index, edge) in graph.edges_from(node) {
                // Call `priority` even for an edge to a node that was already reached, because the caller may use it to
                // count edges.
                let priority = priority(index, edge);
                if reached_by[edge.to as usize] != NONE {
                    continue;
                }
                match priority {
                    EdgePriority::Immediate => queue.push_front(index),
                    EdgePriority::Queued => queue.push_back(index),
                    EdgePriority::Deferred => deferred.push(Reverse(index)),
                    EdgePriority::Never => {}
                }
            }
        }

        // Walk back from the goal to collect the cycle.
        let mut index = reached_by[goal as usize];
        let mut cycle = vec![index];
        while index != first {
            let node = graph.edges[index as usize].from;
            index = reached_by[node as usize];
            cycle.push(index);
        }
        cycle.reverse();
        Some(cycle)
    }

    /// Returns the number of nodes that the latest search has reached.
    pub(super) fn reached(&self) -> usize {
        self.reached.len()
    }

    pub(super) fn has_reached(&self, node: u32) -> bool {
        self.reached_by[node as usize] != NONE
    }
}
