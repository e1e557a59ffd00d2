//! The graph of what must happen before what, at one isolation level. A cycle in the graph violates the level.
//!
//! With snapshots, a transaction has two nodes: its start, at which it reads, and its commit, at which it writes. An
//! anti-dependency (a read that missed a change) leads from a start to a commit, and every other dependency from a
//! commit to a start. So a cycle can't have two anti-dependencies in a row, which matches Cerone and Gotsman's
//! characterization of snapshot isolation. At the other levels, start and commit are the same node.
//!
//! Two kinds of nodes belong to no transaction. A *junction* bundles the dependencies of many transactions on many
//! others. The *horizon* marks the end of the execution: a transaction that is ordered after it never took effect.

use alloc::collections::BinaryHeap;
use alloc::vec::Vec;
use core::cmp::Reverse;

use super::anomaly::{Dependency, DependencyKind};
use super::dependencies::KnownDependencies;
use super::versions::{CommitEvidence, VersionTable};
use super::{IsolationLevel, NONE, to_u32};

#[derive(Clone, Copy, Debug)]
pub(super) struct Edge {
    pub(super) from: u32,
    pub(super) to: u32,
    /// The dependency that the edge stands for. None for the edge from a transaction's start to its commit, and for
    /// edges to or from `Graph::horizon`.
    pub(super) why: Option<DependencyKind>,
    /// The previous edge from the same node.
    previous: u32,
}

/// A directed graph whose latest edges can be removed cheaply.
///
/// Nodes are numbered in this order: the starts of the transactions, the junctions, the horizon, and the commits if the
/// level has snapshots.
pub(super) struct Graph {
    transaction_count: u32,
    /// The node that marks the end of the execution. Every transaction that took effect is ordered before it.
    pub(super) horizon: u32,
    /// What to add to a transaction's number to get the node of its commit.
    commit_offset: u32,
    pub(super) edges: Vec<Edge>,
    /// For each node, its latest outgoing edge, which is the head of a list linked by [`Edge::previous`].
    last_edge: Vec<u32>,
}

impl Graph {
    pub(super) fn new(dependencies: &KnownDependencies, level: IsolationLevel) -> Self {
        let KnownDependencies {
            transaction_count,
            node_count: horizon,
            ref from_data,
            ref from_real_time,
        } = *dependencies;
        let commits = if level.has_snapshots() { transaction_count } else { 0 };
        let commit_offset = if level.has_snapshots() { horizon + 1 } else { 0 };
        let from_real_time = if level.has_real_time() {
            &from_real_time[..]
        } else {
            &[]
        };
        let edges = Vec::with_capacity(commits as usize + from_data.len() + from_real_time.len());
        let last_edge = vec![NONE; (horizon + 1 + commits) as usize];
        let mut graph = Self {
            transaction_count,
            horizon,
            commit_offset,
            edges,
            last_edge,
        };

        for start in 0..commits {
            graph.push(start, graph.commit(start), None);
        }
        for dependency in from_data.iter().chain(from_real_time) {
            let applies = match (level, dependency.why) {
                (IsolationLevel::ReadUncommitted, why) => matches!(why, DependencyKind::Changed(_)),
                (IsolationLevel::ReadCommitted, why) => !matches!(why, DependencyKind::Missed(_)),
                _ => true,
            };
            if applies {
                let (from, to) = graph.endpoints(*dependency);
                graph.push(from, to, Some(dependency.why));
            }
        }
        graph
    }

    pub(super) fn node_count(&self) -> usize {
        self.last_edge.len()
    }

    /// Returns the commit node of a transaction, given its `start` node, which is also the transaction's number. A node
    /// that belongs to no transaction is returned unchanged.
    pub(super) fn commit(&self, start: u32) -> u32 {
        if start < self.transaction_count {
            start + self.commit_offset
        } else {
            start
        }
    }

    /// Returns the transaction that starts or commits at a node.
    pub(super) fn transaction(&self, node: u32) -> Option<u32> {
        let start = if node > self.horizon {
            node - self.commit_offset
        } else {
            node
        };
        (start < self.transaction_count).then_some(start)
    }

    /// Returns the nodes that a dependency connects.
    pub(super) fn endpoints(&self, Dependency { from, to, why }: Dependency) -> (u32, u32) {
        if matches!(why, DependencyKind::Missed(_)) {
            (from, self.commit(to))
        } else {
            (self.commit(from), to)
        }
    }

    pub(super) fn push(&mut self, from: u32, to: u32, why: Option<DependencyKind>) {
        let previous = core::mem::replace(&mut self.last_edge[from as usize], to_u32(self.edges.len()));
        self.edges.push(Edge {
            from,
            to,
            why,
            previous,
        });
    }

    /// Keeps the first `edges` edges, and removes all that were added later.
    pub(super) fn truncate(&mut self, edges: u32) {
        for edge in self.edges.drain(edges as usize..).rev() {
            self.last_edge[edge.from as usize] = edge.previous;
        }
    }

    pub(super) fn edges_from(&self, node: u32) -> Edges<'_> {
        Edges {
            edges: &self.edges,
            next: self.last_edge[node as usize],
        }
    }

    /// Sorts the nodes topologically, staying close to real time. Returns None if there is a cycle.
    pub(super) fn topological_order(&self, versions: &VersionTable<'_>) -> Option<Vec<u32>> {
        let mut in_degrees = vec![0_u32; self.node_count()];
        for edge in &self.edges {
            in_degrees[edge.to as usize] += 1;
        }

        // Kahn's algorithm, which here always picks the earliest node that has no predecessors left.
        let entry = |node| Reverse((self.preferred_time(node, versions), node));
        let mut ready: BinaryHeap<_> = (0..)
            .zip(&in_degrees)
            .filter(|(_, degree)| **degree == 0)
            .map(|(node, _)| entry(node))
            .collect();
        let mut order = Vec::with_capacity(self.node_count());
        while let Some(Reverse((_, node))) = ready.pop() {
            order.push(node);
            for (_, edge) in self.edges_from(node) {
                in_degrees[edge.to as usize] -= 1;
                if in_degrees[edge.to as usize] == 0 {
                    ready.push(entry(edge.to));
                }
            }
        }
        (order.len() == self.node_count()).then_some(order)
    }

    /// Returns the time at which to place a node if the edges leave a choice. Junctions come as early as possible, and
    /// the horizon as late as possible.
    fn preferred_time(&self, node: u32, versions: &VersionTable<'_>) -> u64 {
        if node == self.horizon {
            return u64::MAX;
        }
        let Some(transaction) = self.transaction(node) else {
            return 0;
        };
        match versions.evidence[transaction as usize] {
            CommitEvidence::Certain(ended) if node == self.commit(transaction) => ended.into(),
            _ => versions.transactions[transaction as usize].began.into(),
        }
    }

    /// Returns the dependencies between transactions along a cycle of edges.
    pub(super) fn dependencies_along(&self, cycle: &[Edge]) -> Vec<Dependency> {
        // A dependency may span several edges. It begins at an edge that leaves a transaction, and ends where the next
        // dependency begins.
        let leaving = cycle
            .iter()
            .filter_map(|edge| Some((self.transaction(edge.from)?, edge.why?)));
        let next = leaving.clone().cycle().skip(1);
        leaving
            .zip(next)
            .map(|((from, why), (to, _))| Dependency { from, to, why })
            .collect()
    }
}

/// Iterates over the edges from one node and their indices, the latest first.
pub(super) struct Edges<'a> {
    edges: &'a [Edge],
    next: u32,
}

impl<'a> Iterator for Edges<'a> {
    type Item = (u32, &'a Edge);

    fn next(&mut self) -> Option<Self::Item> {
        let edge = self.edges.get(self.next as usize)?;
        let index = core::mem::replace(&mut self.next, edge.previous);
        Some((index, edge))
    }
}
