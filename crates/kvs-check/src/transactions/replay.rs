//! Executes transactions in a proposed order, to find the first point at which that order contradicts the history.
//!
//! The order is a list of the nodes of a dependency [`Graph`]. A transaction reads at its start node, and writes at its
//! commit node. When the replay stops at a [`Mismatch`], the [search](super::search) rearranges a part of the order,
//! and the replay resumes from the first position that changed.

use alloc::vec::Vec;

use super::cycle_finder::CycleFinder;
use super::graph::Graph;
use super::versions::{CommitEvidence, ExternalRead, VersionTable};
use super::{IsolationLevel, NONE};

/// A reason why the replay can't continue in the current order.
#[derive(Clone, Copy)]
pub(super) enum Mismatch<'a> {
    /// In the current order, a read wouldn't return its recorded result. `latest_writer` is the transaction whose value
    /// it would return instead. That is None if the only problem is that the right value hasn't been written yet.
    Value {
        reader: u32,
        read: &'a ExternalRead,
        latest_writer: Option<u32>,
    },
    /// Two transactions that overlap would write the same key.
    Overlap { first: u32, second: u32, key: u32 },
}

/// An order of a graph's nodes, and the state of the store after executing a prefix of it.
pub(super) struct Replay<'a> {
    versions: &'a VersionTable<'a>,
    level: IsolationLevel,
    /// The nodes of the graph in topological order.
    order: Vec<u32>,
    /// The index of each node in `order`.
    positions: Vec<u32>,
    /// The number of nodes that have been replayed.
    replayed: u32,
    /// For each key, the index of its latest replayed write, or [`NONE`].
    latest_writes: Vec<u32>,
    /// For each replayed write, the entry of `latest_writes` that it replaced.
    undo: Vec<u32>,
}

impl<'a> Replay<'a> {
    pub(super) fn new(versions: &'a VersionTable<'a>, level: IsolationLevel, order: Vec<u32>) -> Self {
        let mut positions = vec![0; order.len()];
        for (position, node) in (0..).zip(&order) {
            positions[*node as usize] = position;
        }

        Self {
            versions,
            level,
            order,
            positions,
            replayed: 0,
            latest_writes: vec![NONE; versions.key_count()],
            undo: Vec::new(),
        }
    }

    #[inline]
    pub(super) fn replayed(&self) -> u32 {
        self.replayed
    }

    #[inline]
    pub(super) fn position(&self, node: u32) -> u32 {
        self.positions[node as usize]
    }

    /// Returns the transaction that starts or commits at `node`, unless it is known to have no effect on the history.
    fn relevant_transaction(&self, graph: &Graph, node: u32) -> Option<u32> {
        let transaction = graph.transaction(node)?;
        (self.versions.evidence[transaction as usize] != CommitEvidence::None).then_some(transaction)
    }

    /// Continues the replay up to the next mismatch. Returns None if it reaches the [horizon](Graph::horizon), which
    /// means that the order explains all replies.
    pub(super) fn advance(&mut self, graph: &Graph) -> Option<Mismatch<'a>> {
        loop {
            let node = self.order[self.replayed as usize];
            if node == graph.horizon {
                return None;
            }
            if let Err(mismatch) = self.replay_node(graph, node) {
                return Some(mismatch);
            }
            self.replayed += 1;
        }
    }

    /// Checks a transaction's reads at its start, and applies its writes at its commit. One node may be both.
    fn replay_node(&mut self, graph: &Graph, node: u32) -> Result<(), Mismatch<'a>> {
        let versions = self.versions;
        let Some(transaction) = self.relevant_transaction(graph, node) else {
            return Ok(());
        };

        let is_start = node == transaction;
        if is_start
            && let Some(read) = versions
                .reads_of(transaction)
                .iter()
                .find(|read| !self.fits(graph, transaction, read))
        {
            let latest_writer = match self.level {
                // At read committed, a read may see any earlier version, so the latest write is never the cause of a
                // mismatch.
                IsolationLevel::ReadCommitted => None,
                _ => versions.writer(self.latest_writes[read.key as usize]),
            };
            return Err(Mismatch::Value {
                reader: transaction,
                read,
                latest_writer,
            });
        }

        if node == graph.commit(transaction) {
            let writes = versions.final_writes.get(transaction);
            if let Some(overlap) = writes
                .iter()
                .find_map(|write| self.overlap(graph, transaction, versions.key(*write)))
            {
                return Err(overlap);
            }
            for &write in writes {
                let previous = core::mem::replace(&mut self.latest_writes[versions.key(write) as usize], write);
                self.undo.push(previous);
            }
        }
        Ok(())
    }

    /// Whether a read gets its recorded result at the current point of the replay.
    fn fits(&self, graph: &Graph, reader: u32, read: &ExternalRead) -> bool {
        if self.level == IsolationLevel::ReadCommitted {
            let is_earlier =
                |write: u32| self.position(graph.commit(self.versions.writes[write as usize].writer)) < self.replayed;
            return read.may_be_initial || self.versions.writes_by_others(reader, &read.sources).any(is_earlier);
        }
        if read.misses_own_write {
            return false;
        }
        match self.latest_writes[read.key as usize] {
            NONE => read.may_be_initial,
            write => read.sources.contains(&write),
        }
    }

    /// Checks whether another transaction has committed a change of the key since `second` started.
    fn overlap(&self, graph: &Graph, second: u32, key: u32) -> Option<Mismatch<'a>> {
        let first = self.versions.writer(self.latest_writes[key as usize])?;
        let overlaps = self.position(graph.commit(first)) > self.position(second);
        overlaps.then_some(Mismatch::Overlap { first, second, key })
    }

    /// Undoes the replay back to `position`.
    fn rewind(&mut self, graph: &Graph, position: u32) {
        while self.replayed > position {
            self.replayed -= 1;
            let node = self.order[self.replayed as usize];
            let Some(transaction) = self.relevant_transaction(graph, node) else {
                continue;
            };
            if node != graph.commit(transaction) {
                continue;
            }
            for write in self.versions.final_writes.get(transaction).iter().rev() {
                debug_assert!(!self.undo.is_empty(), "each replayed write can be undone");
                self.latest_writes[self.versions.key(*write) as usize] = self.undo.pop().unwrap_or(NONE);
            }
        }
    }

    /// Reorders the positions `first..=last`, so that the nodes that `finder` has reached come after all others. Both
    /// groups keep their internal order. Whatever was replayed from `first` on is undone.
    pub(super) fn postpone_reached(&mut self, graph: &Graph, first: u32, last: u32, finder: &CycleFinder) {
        self.rewind(graph, first);

        let mut free = first as usize;
        let mut moved = Vec::with_capacity(finder.reached());
        for position in first as usize..=last as usize {
            let node = self.order[position];
            if finder.has_reached(node) {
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
    }
}
