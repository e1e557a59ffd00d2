//! Finds out what the merges of a key's replicas have made of conflicting writes.

use alloc::vec::Vec;

use kvs_process::model::{KVSOperation, MergeBasis, Outcome, Value, ValuePart, Write};
use kvs_process::process::NodeId;
use kvs_process::store::{CausalityTracking, ConflictResolution};
use kvs_process::time::Time;
use kvs_sim::{Input, Operation};

use super::copies::Copies;
use super::{ConfirmedWrite, ReplicaGroup};

/// The result of conflicting writes, on which all running replicas of their key agree.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Conflict {
    /// The values are concurrent writes, as opposed to the elements of a set.
    Siblings,
    /// The values are a set under one clock, and a merge has united two such sets.
    Union,
    /// These clients have concurrently written this value, and the replicas keep each write as a sibling.
    EqualSiblings(Vec<NodeId>, Value),
    /// These clients have each written this value, and the replicas keep it once.
    EqualWrites(Vec<NodeId>, Value),
    /// A write has lost against another one that has left a value.
    Overwritten(ConfirmedWrite),
    /// A put has lost against a delete.
    Deleted {
        /// The put.
        put: ConfirmedWrite,
        /// The client of the delete, if only one client has ever deleted the key.
        by: Option<NodeId>,
    },
    /// The key has values in spite of this delete, in a store that doesn't simply pick a winner.
    SurvivedDelete(ConfirmedWrite),
}

impl Conflict {
    /// Returns the confirmed write that the merge has discarded, if there is one.
    pub fn loser(&self) -> Option<&ConfirmedWrite> {
        match self {
            Self::Overwritten(write) | Self::Deleted { put: write, .. } => Some(write),
            _ => None,
        }
    }
}

impl<'a> Copies<'a> {
    /// Says how a write has lost against another one, if it is confirmed, no replica has it anymore, and no client has
    /// knowingly replaced it.
    pub(super) fn defeat(&self, write: &Write) -> Option<Conflict> {
        let groups = self.groups();
        if groups.is_empty() || !self.holders(write).is_empty() || !self.servers_holding_back().is_empty() {
            return None;
        }
        let is_it = |other: &&Operation| Write::from_op(other.op(), &self.key).as_ref() == Some(write);
        let operation = self.writes().filter(is_it).rfind(|other| other.is_answered())?;

        // A write from before the replicas were kept apart has reached them all, and was then simply overwritten.
        let mut later = self.writes().filter(|other| other.called > operation.called).peekable();
        let is_contested = later.peek().is_none() || self.separated_at().is_some_and(|at| operation.called >= at);
        if !is_contested || later.any(|other| other.is_answered() && self.has_seen(other, operation, write)) {
            return None;
        }

        let loser = ConfirmedWrite::new(operation, &self.key)?;
        Some(if groups.iter().all(|group| group.values.is_empty()) {
            let by = self.only_deleter();
            Conflict::Deleted { put: loser, by }
        } else {
            Conflict::Overwritten(loser)
        })
    }

    /// Whether the client of a `later` operation has made or read the `write` of an `earlier` one by then.
    fn has_seen(&self, later: &Operation, earlier: &Operation, write: &Write) -> bool {
        let has_found_it = |read: &Operation| match read.ended.as_ref().map(|ended| &ended.outcome) {
            Some(Outcome::Ok(response)) => response.values().is_some_and(|values| write.is_reflected_in(values)),
            _ => false,
        };
        let between = |read: &&Operation| (earlier.called..later.called).contains(&read.called);
        let mut reads = self.run.operations().iter().filter(between);
        later.client() == earlier.client()
            || reads
                .any(|read| read.client() == later.client() && read.op().key() == Some(&self.key) && has_found_it(read))
    }

    /// Finds the conflicts behind the values that all running replicas have.
    pub(super) fn conflicts(&self, all: &ReplicaGroup) -> Vec<Conflict> {
        if self.run.config.workload().object().is_some() {
            return Vec::new();
        }
        let kept = self.kept_side_by_side(all).or_else(|| self.equal_writes(&all.values));
        kept.into_iter().chain(self.loser(&all.values)).collect()
    }

    /// Whether replicas without a value have a tombstone, and a contested write is a delete.
    pub(super) fn is_deleted(&self, all: &ReplicaGroup) -> bool {
        let has_tombstone = |replica: &NodeId| {
            let server = self.run.world.node(*replica).as_server();
            server.is_some_and(|server| server.storage().contains_key(&self.key))
        };
        all.replicas.iter().all(has_tombstone) && self.contested_writes().into_iter().any(is_delete)
    }

    pub(super) fn keeps_siblings(&self) -> bool {
        self.run.config.conflict_resolution() == Some(ConflictResolution::Siblings)
    }

    /// Whether a write that no replica reflects is a delete, and only merges can be the reason.
    pub(super) fn has_failed_to_delete(&self, write: &Operation) -> bool {
        is_delete(write) && self.is_undisturbed_since(write.called)
    }

    pub(super) fn latest_writer(&self) -> Option<NodeId> {
        self.writes().next_back().map(Operation::client)
    }

    fn kept_side_by_side(&self, all: &ReplicaGroup) -> Option<Conflict> {
        let parts = self.parts_on(*all.replicas.first()?);
        match &all.values[..] {
            [] => None,
            // A read returns equal siblings as one value, so only the parts tell them apart.
            [value] => {
                let mut writers = parts.iter().map(writer_of).collect::<Option<Vec<_>>>()?;
                writers.sort();
                writers.dedup();
                let is_everywhere = all.replicas.iter().all(|replica| self.parts_on(*replica) == parts);
                (writers.len() > 1 && is_everywhere).then(|| Conflict::EqualSiblings(writers, value.clone()))
            }
            _ if parts.iter().any(|part| matches!(part.basis, MergeBasis::ClockOfSet(_))) => Some(Conflict::Union),
            _ => Some(Conflict::Siblings),
        }
    }

    fn parts_on(&self, replica: NodeId) -> Vec<ValuePart> {
        let server = self.run.world.node(replica).as_server();
        server.map_or_else(Vec::new, |server| server.storage().parts(&self.key))
    }

    fn equal_writes(&self, kept: &[Value]) -> Option<Conflict> {
        // Where each write has a dot, equal writes remain siblings until one replaces the other.
        let has_dots = self.run.config.causality_tracking() == Some(CausalityTracking::Dots);
        let ([value], false) = (kept, has_dots) else {
            return None;
        };
        let mut writes = self.contested_writes();
        writes.retain(|write| write.op().puts().contains(&(&self.key, value)));
        let mut writers: Vec<NodeId> = writes.into_iter().map(Operation::client).collect();
        writers.sort();
        (writers.len() > 1).then(|| Conflict::EqualWrites(writers, value.clone()))
    }

    /// Says what has become of the latest contested write that the replicas don't reflect.
    fn loser(&self, kept: &[Value]) -> Option<Conflict> {
        let (operation, write) = self.contested_writes().into_iter().find_map(|operation| {
            let write = ConfirmedWrite::new(operation, &self.key)?;
            (!write.write.is_reflected_in(kept)).then_some((operation, write))
        })?;

        if kept.is_empty() {
            let by = self.only_deleter();
            let is_undisturbed = self.is_undisturbed_since(operation.called);
            is_undisturbed.then_some(Conflict::Deleted { put: write, by })
        } else if self.only_a_conflict_can_erase(operation.called) {
            Some(Conflict::Overwritten(write))
        } else {
            let has_failed = self.has_failed_to_delete(operation);
            has_failed.then_some(Conflict::SurvivedDelete(write))
        }
    }

    fn only_deleter(&self) -> Option<NodeId> {
        let mut deleters = self.writes().filter(|write| is_delete(write)).map(Operation::client);
        let first = deleters.next()?;
        deleters.all(|other| other == first).then_some(first)
    }

    /// Returns each client's latest write since the user has kept replicas apart, if it is confirmed. The latest comes
    /// first. If she has never kept them apart, only the latest write of all counts.
    fn contested_writes(&self) -> Vec<&'a Operation> {
        let latest_call = self.writes().next_back().map(|write| write.called);
        let start = self.separated_at().or(latest_call);
        let mut writes: Vec<&Operation> = Vec::new();
        for write in self.writes().rev().take_while(|write| Some(write.called) >= start) {
            if writes.iter().all(|later| later.client() != write.client()) {
                writes.push(write);
            }
        }
        writes.retain(|write| write.is_answered());
        writes
    }

    /// Returns when the user became the network, or else when she began to cut links after the network was last whole.
    fn separated_at(&self) -> Option<Time> {
        let inputs = self.run.inputs.iter().rev();
        let since_clock_ran = inputs.clone().take_while(|(_, input)| *input != Input::ByHand(false));
        let by_hand = since_clock_ran
            .filter(|(_, input)| *input == Input::ByHand(true))
            .last();
        let is_cut = |input: &Input| matches!(input, Input::Cut(_));
        let until_last_cut = inputs.skip_while(|(_, input)| !is_cut(input));
        let since_heal = until_last_cut.take_while(|(_, input)| *input != Input::HealAll);
        let (start, _) = by_hand.or_else(|| since_heal.filter(|(_, input)| is_cut(input)).last())?;
        Some(start.time)
    }
}

fn is_delete(write: &Operation) -> bool {
    matches!(write.op(), KVSOperation::Delete(_))
}

fn writer_of(part: &ValuePart) -> Option<NodeId> {
    match part.basis {
        MergeBasis::Sibling { writer, .. } => writer,
        _ => None,
    }
}
