//! The breadth-first search for a cycle through an edge.

use alloc::collections::{BinaryHeap, VecDeque};
use alloc::vec::Vec;
use core::cmp::Reverse;

use super::NONE;
use super::graph::{Edge, Graph};

pub(super) enum Turn {
    /// Before those that wait, because it doesn't make a path longer.
    Next,
    /// After those that wait.
    Queued,
    /// When no others are left, the oldest one first.
    Last,
    Never,
}

/// The paths that the latest search has found. The next one reuses their memory.
pub(super) struct Paths {
    /// The edge by which the search came to each node.
    came_by: Vec<u32>,
    reached: Vec<u32>,
}

impl Paths {
    pub(super) fn new(graph: &Graph) -> Self {
        Self { came_by: vec![NONE; graph.nodes()], reached: Vec::new() }
    }

    /// Follows the edge `first`, and others in the order that `turn` gives, until it is back at the beginning of
    /// `first`. Returns the indices of the edges of that cycle, from `first` on. None if there is no way back.
    pub(super) fn cycle_through(
        &mut self,
        graph: &Graph,
        first: u32,
        mut turn: impl FnMut(u32, &Edge) -> Turn,
    ) -> Option<Vec<u32>> {
        let Self { came_by, reached } = self;
        reached.drain(..).for_each(|node| came_by[node as usize] = NONE);
        let goal = graph.edges[first as usize].from;
        let (mut queue, mut last) = (VecDeque::from([first]), BinaryHeap::new());
        loop {
            let index = queue.pop_front().or_else(|| last.pop().map(|Reverse(index)| index))?;
            let node = graph.edges[index as usize].to;
            if came_by[node as usize] != NONE {
                continue;
            }
            came_by[node as usize] = index;
            reached.push(node);
            if node == goal {
                break;
            }
            for (index, edge) in graph.edges_from(node) {
                match turn(index, edge) {
                    Turn::Never => {}
                    _ if came_by[edge.to as usize] != NONE => {}
                    Turn::Next => queue.push_front(index),
                    Turn::Queued => queue.push_back(index),
                    Turn::Last => last.push(Reverse(index)),
                }
            }
        }
        let before = |index: &u32| (*index != first).then(|| came_by[graph.edges[*index as usize].from as usize]);
        let mut cycle: Vec<u32> = core::iter::successors(Some(came_by[goal as usize]), before).collect();
        cycle.reverse();
        Some(cycle)
    }

    /// Returns the number of nodes that the latest search has reached.
    pub(super) fn reached(&self) -> usize {
        self.reached.len()
    }

    pub(super) fn has_reached(&self, node: u32) -> bool {
        self.came_by[node as usize] != NONE
    }
}
