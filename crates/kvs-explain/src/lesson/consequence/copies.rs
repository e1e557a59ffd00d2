//! Compares the values that the servers of one key have with each other, and with the history of that key.

use alloc::collections::BTreeSet;
use alloc::vec::Vec;

use kvs_process::message::Color;
use kvs_process::model::{KVSOperation, Key, ObjectType, Outcome, Write};
use kvs_process::process::NodeId;
use kvs_process::time::Time;
use kvs_sim::check::CheckedRun;
use kvs_sim::{Input, Operation};

use super::{ConfirmedWrite, Consequence, ReplicaGroup, Staleness};
use crate::anomaly::{MissedWrite, WriteEvidence};
use crate::events::Absence;
use crate::lesson::owners::Owners;
use crate::lesson::request::{Reply, RequestEnding};
use crate::lesson::stakes::has_one_winner;

/// The servers that store one key, with their current values.
pub(super) struct Copies<'a> {
    pub(super) run: &'a CheckedRun<'a>,
    pub(super) key: Key,
    servers: Vec<NodeId>,
}

impl<'a> Copies<'a> {
    /// Returns `None` if `op` is about several keys, or if the store has transactions, whose reads may be old.
    pub(super) fn new(op: &KVSOperation, run: &'a CheckedRun<'a>, owners: &Owners<'_>) -> Option<Self> {
        if run.config.has_transactions() {
            return None;
        }
        let object = run.config.workload().object();
        let key = op.key().cloned().or_else(|| object.map(ObjectType::key))?;
        Some(Self::of_key(key, run, owners))
    }

    pub(super) fn of_key(key: Key, run: &'a CheckedRun<'a>, owners: &Owners<'_>) -> Self {
        let servers = owners.of(&key);
        Self { run, key, servers }
    }

    /// Returns the keys on which the running replicas of a store with merging values disagree.
    pub(super) fn disputed_keys(run: &'a CheckedRun<'a>, owners: &Owners<'_>) -> Vec<Key> {
        if run.config.values.merging().is_none() {
            return Vec::new();
        }
        let running = run.config.server_ids().filter(|server| run.world.is_up(*server));
        let servers = running.filter_map(|server| run.world.node(server).as_server());
        let keys: BTreeSet<Key> = servers.flat_map(|server| server.storage().keys()).collect();
        let is_disputed = |key: &Key| Self::of_key(key.clone(), run, owners).groups().len() > 1;
        keys.into_iter().filter(is_disputed).collect()
    }

    /// Groups the running replicas by their values, the largest group first.
    pub(super) fn groups(&self) -> Vec<ReplicaGroup> {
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
                    other_keys: Vec::new(),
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

    /// Finds out whether the write of `request` has lost against an earlier one, so that no replica has it.
    pub(super) fn judge_write(&self, request: &RequestEnding) -> Option<Consequence> {
        let latest = self.writes().next_back()?;
        let is_own = latest.client() == request.client && latest.called == request.began;
        let own = ConfirmedWrite::new(latest, &self.key).filter(|own| self.holders(&own.write).is_empty())?;
        let is_plain = matches!(latest.op(), KVSOperation::Put(..) | KVSOperation::Delete(_));
        (is_own && is_plain && self.only_a_conflict_can_erase(latest.called)).then_some(Consequence::LostConflict(own))
    }

    /// Finds out whether the put of `request` has replaced the siblings that its client has just read, on each replica
    /// that has it.
    pub(super) fn find_resolution(&self, request: &RequestEnding) -> Option<Consequence> {
        let KVSOperation::Put(_, value) = &request.op else {
            return None;
        };
        let mut operations = self.run.operations().iter();
        let previous =
            operations.rfind(|read| read.client() == request.client && read.is_answered_by(request.began))?;
        let (KVSOperation::Get(key), Outcome::Ok(response)) = (previous.op(), &previous.ended.as_ref()?.outcome) else {
            return None;
        };
        let siblings = response
            .values()
            .filter(|values| *key == self.key && values.len() > 1)?;

        let (reached, others): (Vec<_>, Vec<_>) = self
            .groups()
            .into_iter()
            .partition(|group| group.values.contains(value));
        let [only] = &reached[..] else { return None };
        (only.values.len() == 1).then(|| Consequence::Resolution {
            siblings: siblings.to_vec(),
            only_on: (!others.is_empty()).then(|| only.replicas.clone()),
        })
    }

    /// Finds out whether all running replicas have a value that only a put without a reply can have written.
    pub(super) fn find_late_write(&self) -> Option<Consequence> {
        let groups = self.groups();
        let [ReplicaGroup { values, .. }] = &groups[..] else {
            return None;
        };
        let [value] = &values[..] else { return None };
        let writers: Vec<&Operation> = self
            .writes()
            .filter(|write| write.op().puts().contains(&(&self.key, value)))
            .collect();
        let [put] = writers[..] else { return None };

        let confirmed = self.writes().rfind(|write| write.is_answered());
        (put.ended.as_ref()?.outcome == Outcome::Maybe).then_some(Consequence::LateWrite {
            client: put.client(),
            write: Write::from_op(put.op(), &self.key)?,
            overwritten: confirmed.and_then(|write| ConfirmedWrite::new(write, &self.key)),
        })
    }

    /// Says why the read of `request` has missed a write, if it has.
    pub(super) fn judge_read(&self, request: &RequestEnding) -> Option<Consequence> {
        let operations = self.run.operations();
        let is_own = |read: &Operation| read.client() == request.client && read.called == request.began;
        let read = operations.iter().rposition(is_own)?;
        let MissedWrite { write, known, .. } = MissedWrite::by_read(operations, read, self.run.config)?;
        let write = &operations[write];
        let missed = ConfirmedWrite::new(write, &self.key)?;
        let source = self.source(request.reply()?, &missed.write, write.called);

        if let WriteEvidence::Read(earlier) = known {
            return Some(Consequence::NonMonotonicRead {
                reader: operations[earlier].client(),
                seen: missed.write,
                source,
            });
        }
        if self.holders(&missed.write).is_empty() {
            if self.only_a_conflict_can_erase(write.called) {
                return Some(Consequence::LostConflict(missed));
            }
            // The read isn't stale: no replica will ever answer it differently.
            if self.keeps_siblings() && self.has_failed_to_delete(write) {
                return None;
            }
        }
        Some(Consequence::StaleRead { missed, source })
    }

    /// Returns the replica that has given a reply, and why it has done so without a write that began at the time
    /// `called`.
    fn source(&self, reply: &Reply, write: &Write, called: Time) -> Option<(NodeId, Staleness)> {
        let replica = reply
            .visited
            .iter()
            .copied()
            .rfind(|node| self.servers.contains(node))?;
        let holders = self.holders(write);
        let mut absent = Absence::among(&holders, replica, self.run.world);
        // A message that is held only comes late.
        absent.retain(|(_, why)| *why != Absence::Held);
        let crashed = self.crashed_since(called);
        let is_in_quorum = |holder: &NodeId| reply.quorum.is_empty() || reply.quorum.contains(holder);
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
    pub(super) fn holders(&self, write: &Write) -> Vec<NodeId> {
        let mut groups = self.groups();
        groups.retain(|group| write.is_reflected_in(&group.values));
        groups.into_iter().flat_map(|group| group.replicas).collect()
    }

    pub(super) fn servers_holding_back(&self) -> Vec<NodeId> {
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
        has_one_winner(self.run.config) && self.is_undisturbed_since(called)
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
}
