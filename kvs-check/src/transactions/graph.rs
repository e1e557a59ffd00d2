//! The graph of what must happen before what, at one isolation level. The level allows no cycle in it.
//!
//! With snapshots, a transaction has two nodes: its start, at which it reads, and its commit, at which it writes. A
//! missed change leads from a start to a commit, and every other dependency from a commit to a start. So a cycle can't
//! have two missed changes in a row, which is Cerone and Gotsman's rule. At the other levels, both are the same node.

use alloc::collections::BinaryHeap;
use alloc::vec::Vec;
use core::cmp::Reverse;

use super::anomaly::{CycleStep, Dependency};
use super::dependencies::Dependencies;
use super::versions::{Effect, Versions};
use super::{IsolationLevel, NONE, count};

#[derive(Clone, Copy, Debug)]
pub(super) struct Edge {
    pub(super) from: u32,
    pub(super) to: u32,
    /// None within a transaction, and to or from the [horizon](Graph::horizon).
    pub(super) why: Option<Dependency>,
    /// The previous edge from the same node.
    previous: u32,
}

/// The nodes are the starts of the transactions, the junctions, the horizon, and with snapshots the commits.
pub(super) struct Graph {
    transactions: u32,
    /// The node after all transactions that took effect.
    pub(super) horizon: u32,
    /// What to add to a transaction's number to get the node of its commit.
    commit_offset: u32,
    pub(super) edges: Vec<Edge>,
    /// For each node, the last edge from it.
    last: Vec<u32>,
}

impl Graph {
    pub(super) fn new(dependencies: &Dependencies, level: IsolationLevel) -> Self {
        let Dependencies { transactions, points: horizon, ref of_data, ref of_time } = *dependencies;
        let (commit_offset, commits) = if level.has_snapshots() { (horizon + 1, transactions) } else { (0, 0) };
        let of_time = if level.has_real_time() { &of_time[..] } else { &[] };
        let edges = Vec::with_capacity(commits as usize + of_data.len() + of_time.len());
        let last = vec![NONE; (horizon + 1 + commits) as usize];
        let mut graph = Self { transactions, horizon, commit_offset, edges, last };
        for start in 0..commits {
            graph.push(start, graph.commit(start), None);
        }
        for step in of_data.iter().chain(of_time) {
            let counts = match (level, step.why) {
                (IsolationLevel::ReadUncommitted, why) => matches!(why, Dependency::Changed(_)),
                (IsolationLevel::ReadCommitted, why) => !matches!(why, Dependency::Missed(_)),
                _ => true,
            };
            if counts {
                let (from, to) = graph.ends(*step);
                graph.push(from, to, Some(step.why));
            }
        }
        graph
    }

    pub(super) fn nodes(&self) -> usize {
        self.last.len()
    }

    /// Returns the node of a transaction's commit. A junction has only one node.
    pub(super) fn commit(&self, point: u32) -> u32 {
        if point < self.transactions { point + self.commit_offset } else { point }
    }

    /// Returns the transaction that starts or commits at a node.
    pub(super) fn transaction(&self, node: u32) -> Option<u32> {
        let point = if node > self.horizon { node - self.commit_offset } else { node };
        (point < self.transactions).then_some(point)
    }

    /// Returns the nodes that a dependency connects.
    pub(super) fn ends(&self, CycleStep { from, to, why }: CycleStep) -> (u32, u32) {
        if matches!(why, Dependency::Missed(_)) { (from, self.commit(to)) } else { (self.commit(from), to) }
    }

    pub(super) fn push(&mut self, from: u32, to: u32, why: Option<Dependency>) {
        let previous = core::mem::replace(&mut self.last[from as usize], count(self.edges.len()));
        self.edges.push(Edge { from, to, why, previous });
    }

    /// Removes the latest edges, so that this many remain.
    pub(super) fn truncate(&mut self, edges: u32) {
        for edge in self.edges.drain(edges as usize..).rev() {
            self.last[edge.from as usize] = edge.previous;
        }
    }

    pub(super) fn edges_from(&self, node: u32) -> Edges<'_> {
        Edges { edges: &self.edges, next: self.last[node as usize] }
    }

    /// Returns an order of the nodes in which all edges lead forward, and which is close to real time. None if there is
    /// a cycle.
    pub(super) fn order(&self, versions: &Versions<'_>) -> Option<Vec<u32>> {
        let entry = |node: u32| {
            let time = match self.transaction(node).map(|number| (number, versions.effects[number as usize])) {
                Some((number, Effect::Certain(ended))) if node == self.commit(number) => ended,
                Some((number, _)) => versions.transactions[number as usize].began,
                None if node == self.horizon => NONE,
                None => 0,
            };
            Reverse((u64::from(time) + u64::from(node == self.horizon), node))
        };
        let mut waits_for = vec![0_u32; self.nodes()];
        self.edges.iter().for_each(|edge| waits_for[edge.to as usize] += 1);
        let mut ready: BinaryHeap<_> =
            (0..).zip(&waits_for).filter(|(_, edges)| **edges == 0).map(|(node, _)| entry(node)).collect();
        let mut order = Vec::with_capacity(self.nodes());
        while let Some(Reverse((_, node))) = ready.pop() {
            order.push(node);
            for (_, edge) in self.edges_from(node) {
                waits_for[edge.to as usize] -= 1;
                if waits_for[edge.to as usize] == 0 {
                    ready.push(entry(edge.to));
                }
            }
        }
        (order.len() == self.nodes()).then_some(order)
    }

    /// Returns the dependencies between transactions along a cycle of edges.
    pub(super) fn steps(&self, cycle: &[Edge]) -> Vec<CycleStep> {
        let leaving = cycle.iter().filter_map(|edge| Some((self.transaction(edge.from)?, edge.why?)));
        let next = leaving.clone().chain(leaving.clone()).skip(1);
        leaving.zip(next).map(|((from, why), (to, _))| CycleStep { from, to, why }).collect()
    }
}

/// The edges from one node, the latest first.
pub(super) struct Edges<'a> {
    edges: &'a [Edge],
    next: u32,
}

impl<'a> Iterator for Edges<'a> {
    type Item = (u32, &'a Edge);

    fn next(&mut self) -> Option<Self::Item> {
        let edge = self.edges.get(self.next as usize)?;
        Some((core::mem::replace(&mut self.next, edge.previous), edge))
    }
}
