//! Compares the values that the servers of one key have with each other, and with the history of that key.

use alloc::vec::Vec;

use kvs_process::message::Color;
use kvs_process::model::{KVSOperation, Key, ObjectType, Outcome, Value, Write};
use kvs_process::process::NodeId;
use kvs_process::store::ConflictResolution;
use kvs_process::time::Time;
use kvs_sim::check::CheckedRun;
use kvs_sim::{Input, Operation, Sim};

use super::{ConfirmedWrite, Consequence, ReplicaGroup, Staleness};
use crate::events::Absence;
use crate::path::RequestPath;

/// The servers that store one key, with their current values.
pub(super) struct Copies<'a> {
    pub(super) run: &'a CheckedRun<'a>,
    pub(super) key: Key,
    servers: Vec<NodeId>,
}

impl<'a> Copies<'a> {
    /// Returns `None` if `op` is about several keys, or if the store has transactions, whose reads may be old.
    pub(super) fn new(op: &KVSOperation, run: &'a CheckedRun<'a>, sim: &Sim) -> Option<Self> {
        if run.config.has_transactions() {
            return None;
        }
        let object = run.config.workload().object();
        let key = op.key().cloned().or_else(|| object.map(ObjectType::key))?;
        let servers = sim.servers_of_key(&key, run.config);
        Some(Self { run, key, servers })
    }

    /// Groups the running replicas by their values, the largest group first.
    fn groups(&self) -> Vec<ReplicaGroup> {
        let world = self.run.world;
        let mut groups: Vec<ReplicaGroup> = Vec::new();
        for &replica in self.servers.iter().filter(|server| world.is_up(**server)) {
            let Some(server) = world.node(replica).as_server().filter(|server| !server.hides_values()) else {
                continue;
            };
            let mut values = server.read(&self.key).values().unwrap_or_default().to_vec();
            values.sort();
            match groups.iter_mut().find(|group| group.values == values) {
                Some(group) => group.replicas.push(replica),
                None => groups.push(ReplicaGroup {
                    replicas: vec![replica],
                    values,
                }),
            }
        }
        groups.sort_by_key(|group| core::cmp::Reverse(group.replicas.len()));
        groups
    }

    /// Compares the replicas of a store whose values merge. In other stores, clients don't see a replica that lags.
    pub(super) fn compare(&self) -> Option<Consequence> {
        self.run.config.values.merging()?;
        match &self.groups()[..] {
            [] => None,
            [only] if only.replicas.len() < 2 => None,
            [only] if only.values.is_empty() && !self.is_deleted(only) => None,
            [only] => Some(Consequence::Agreement {
                key: self.key.clone(),
                values: only.values.clone(),
                conflicts: self.conflicts(only),
            }),
            groups @ [_, others @ ..] => {
                let last_write = self.writes().next_back();
                let mut restarted = last_write
                    .map(|write| self.crashed_since(write.called))
                    .unwrap_or_default();
                restarted.retain(|server| others.iter().any(|group| group.replicas.contains(server)));
                Some(Consequence::Disagreement {
                    key: self.key.clone(),
                    groups: groups.to_vec(),
                    restarted,
                    holding_back: self.servers_holding_back(),
                    is_rumor_dead: self.is_rumor_dead(),
                })
            }
        }
    }

    fn is_rumor_dead(&self) -> bool {
        let world = self.run.world;
        let is_silent = |server: &NodeId| {
            let status = world.node(*server).status();
            status.spreads_rumors && status.spreading == 0
        };
        let writes: Vec<Write> = self
            .writes()
            .filter_map(|write| Write::from_op(write.op(), &self.key))
            .collect();
        let is_on_its_way = world.unhandled().any(|envelope| {
            let label = envelope.message.label();
            label.look().color == Color::Data || writes.iter().any(|write| label.carries(write))
        });
        !is_on_its_way
            && self
                .servers
                .iter()
                .filter(|server| world.is_up(**server))
                .all(is_silent)
    }

    /// Finds out whether the write of `path` has lost against an earlier one, so that no replica has it.
    pub(super) fn judge_write(&self, path: &RequestPath) -> Option<Consequence> {
        let latest = self.writes().next_back()?;
        let is_own = latest.client() == path.client && latest.called == path.began;
        let own = ConfirmedWrite::new(latest, &self.key).filter(|own| self.holders(&own.write).is_empty())?;
        let is_plain = matches!(latest.op(), KVSOperation::Put(..) | KVSOperation::Delete(_));
        (is_own && is_plain && self.only_a_conflict_can_erase(latest.called)).then_some(Consequence::LostConflict(own))
    }

    /// Finds out whether the put of `path` has replaced the siblings that its client has just read, on each replica
    /// that has it.
    pub(super) fn find_resolution(&self, path: &RequestPath) -> Option<Consequence> {
        let KVSOperation::Put(_, value) = &path.op else {
            return None;
        };
        let mut operations = self.run.operations().iter();
        let previous = operations.rfind(|read| read.client() == path.client && read.is_answered_by(path.began))?;
        let (KVSOperation::Get(key), Outcome::Ok(response)) = (previous.op(), &previous.ended.as_ref()?.outcome) else {
            return None;
        };
        let siblings = response
            .values()
            .filter(|values| *key == self.key && values.len() > 1)?;

        let mut groups = self.groups();
        groups.retain(|group| group.values.contains(value));
        let are_replaced = !groups.is_empty() && groups.iter().all(|group| group.values.len() == 1);
        are_replaced.then(|| Consequence::Resolution(siblings.to_vec()))
    }

    /// Says why the read of `path` has missed a confirmed write, if it has.
    pub(super) fn judge_read(&self, path: &RequestPath) -> Option<Consequence> {
        let write = self.writes().rfind(|write| write.is_answered_by(path.began))?;
        if !self.has_missed(path, write) {
            return None;
        }
        let missed = ConfirmedWrite::new(write, &self.key)?;
        if self.holders(&missed.write).is_empty() {
            if self.only_a_conflict_can_erase(write.called) {
                return Some(Consequence::LostConflict(missed));
            }
            // The read isn't stale: no replica will ever answer it differently.
            if self.keeps_siblings() && self.has_failed_to_delete(write) {
                return None;
            }
        }
        let source = self.source(path, &missed.write, write.called);
        Some(Consequence::StaleRead { missed, source })
    }

    /// Says why the read of `path` has missed the write that the read before it has returned, if it has.
    pub(super) fn compare_reads(&self, path: &RequestPath) -> Option<Consequence> {
        let is_read = |read: &&Operation| matches!(read.op(), KVSOperation::Get(key) if *key == self.key);
        let reads = self.run.operations().iter().filter(is_read);
        let earlier = reads.rev().find(|read| read.is_answered_by(path.began))?;
        let Outcome::Ok(response) = &earlier.ended.as_ref()?.outcome else {
            return None;
        };
        let found = response.values().filter(|values| values.len() == 1)?;

        let is_source = |write: &&Operation| self.may_have_written(write, found);
        let [write] = self.writes().filter(is_source).collect::<Vec<_>>()[..] else {
            return None;
        };
        let seen = Write::from_op(write.op(), &self.key)?;
        self.has_missed(path, write).then(|| Consequence::NonMonotonicRead {
            reader: earlier.client(),
            source: self.source(path, &seen, write.called),
            seen,
        })
    }

    /// Returns the replica that has answered the read of `path`, and why it has done so without a write that began at
    /// the time `called`.
    fn source(&self, path: &RequestPath, write: &Write, called: Time) -> Option<(NodeId, Staleness)> {
        let replica = path.visited.iter().copied().rfind(|node| self.servers.contains(node))?;
        let holders = self.holders(write);
        let mut absent = Absence::among(&holders, replica, self.run.world);
        // A message that is held only comes late.
        absent.retain(|(_, why)| *why != Absence::Held);
        let crashed = self.crashed_since(called);
        let is_in_quorum = |holder: &NodeId| path.quorum.is_empty() || path.quorum.contains(holder);
        let staleness = if self.holds_back(replica) {
            Staleness::HeldBack
        } else if !holders.is_empty() && absent.len() == holders.len() {
            Staleness::CutOff(absent)
        } else if crashed.contains(&replica) {
            Staleness::Crashed
        } else if holders.is_empty() && !crashed.is_empty() {
            Staleness::OthersCrashed(crashed)
        } else if !holders.is_empty() && !holders.iter().any(is_in_quorum) {
            Staleness::OutsideQuorum(holders)
        } else {
            Staleness::Lagging
        };
        Some((replica, staleness))
    }

    /// Returns the running replicas that have a write.
    fn holders(&self, write: &Write) -> Vec<NodeId> {
        let mut groups = self.groups();
        groups.retain(|group| write.is_reflected_in(&group.values));
        groups.into_iter().flat_map(|group| group.replicas).collect()
    }

    fn servers_holding_back(&self) -> Vec<NodeId> {
        let running = self.servers.iter().copied().filter(|id| self.run.world.is_up(*id));
        running.filter(|server| self.holds_back(*server)).collect()
    }

    fn holds_back(&self, server: NodeId) -> bool {
        let server = self.run.world.node(server).as_server();
        server.is_some_and(|server| server.held_back(&self.key).is_some())
    }

    /// Returns the servers that have crashed after `time`.
    pub(super) fn crashed_since(&self, time: Time) -> Vec<NodeId> {
        let later = self.run.inputs.iter().rev().take_while(|(at, _)| at.time > time);
        let mut servers = self.servers.clone();
        servers.retain(|server| {
            let mut inputs = later.clone().map(|(_, input)| input);
            inputs.any(|input| matches!(input, Input::Crash(node) | Input::Wipe(node) if node == server))
        });
        servers
    }

    /// Whether the store keeps only one of two concurrent writes, and nothing else can have erased or hidden a write
    /// that began at the time `called`.
    pub(super) fn only_a_conflict_can_erase(&self, called: Time) -> bool {
        let has_one_winner = matches!(
            self.run.config.conflict_resolution(),
            Some(ConflictResolution::Timestamp | ConflictResolution::LogicalOrder)
        );
        has_one_winner && self.is_undisturbed_since(called)
    }

    /// Whether no replica hides a write, and none has crashed since the time `called`.
    pub(super) fn is_undisturbed_since(&self, called: Time) -> bool {
        let hides_write = self.servers.iter().any(|server| self.holds_back(*server));
        !hides_write && self.crashed_since(called).is_empty()
    }

    pub(super) fn writes(&self) -> impl DoubleEndedIterator<Item = &'a Operation> {
        let operations = self.run.operations().iter();
        operations.filter(|write| write.op().writes(&self.key))
    }

    /// Whether the read of `path` has returned neither this write, nor one that may be newer.
    fn has_missed(&self, path: &RequestPath, write: &Operation) -> bool {
        let (KVSOperation::Get(_), Some(Outcome::Ok(response))) = (&path.op, &path.reply) else {
            return false;
        };
        let Some(found) = response.values() else {
            return false;
        };
        // Such a store may drop a key by itself.
        if found.is_empty() && self.run.config.values.evicts() {
            return false;
        }
        let mut candidates = self.writes().filter(|other| !other.is_answered_by(write.called));
        !candidates.any(|candidate| self.may_have_written(candidate, found))
    }

    fn may_have_written(&self, write: &Operation, found: &[Value]) -> bool {
        // The result of any other write, such as an append, isn't in its request.
        let is_plain = matches!(
            write.op(),
            KVSOperation::Put(..) | KVSOperation::PutIf(..) | KVSOperation::Delete(_)
        );
        !is_plain || Write::from_op(write.op(), &self.key).is_none_or(|write| write.is_reflected_in(found))
    }
}
