//! Checks the data of servers: whether replicas have converged, and whether every acknowledged write still exists.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_check::{Undecided, Verdict};
use kvs_process::data::SortedSet;
use kvs_process::disk::Disk;
use kvs_process::message::sharding::RESEND as HANDOFF_RESEND;
use kvs_process::message::{Message, sharding};
use kvs_process::model::{KVSOperation, Key, Outcome, Stored, Value, Write};
use kvs_process::process::{ClockReadings, Event, Host, NodeId, Server};
use kvs_process::random::Odometer;
use kvs_process::routing::view::Shard;
use kvs_process::status::{MergedValues, ServerRole, ServerStatus, ShardStatus, StorageRef};
use kvs_process::store::{ClusterConfig, ConflictResolution, Names, Replication};
use kvs_process::time::{Span, Time};

use super::CheckedRun;
use crate::world::World;
use crate::{Ended, Input, Operation};

const HIDDEN_VALUES: Undecided = Undecided::NotYet("the servers don't show their values");

/// A violation, and the operations that prove it, as indices into the history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Missing {
    /// The lost write; for a lost delete, also the put that it deleted. If replicas differ: all writes of a key on
    /// which they differ.
    pub(super) operations: Vec<usize>,
    /// A description, in one sentence.
    pub(super) what: String,
}

/// Checks whether all replicas have equal data once they had enough time, and whether that data includes every
/// acknowledged write that was called after `excused_until`.
pub(super) fn convergence(run: &CheckedRun<'_>, excused_until: Time) -> Verdict<Missing> {
    let CheckedRun { world, config, .. } = run;
    if hides_values(world) {
        return Verdict::Undecided(HIDDEN_VALUES);
    }
    let mut servers = config.server_ids();
    if servers.any(|server| !world.is_up(server) || world.is_paused(server)) {
        return Verdict::Undecided(Undecided::NotYet("a server is down"));
    }
    if config.server_ids().any(|server| is_resharding(world, server)) {
        return Verdict::Undecided(Undecided::NotYet("keys are still moving"));
    }
    let Some((one, other, key)) = groups(world).iter().find_map(|group| difference(world, group)) else {
        return match lost(run, excused_until) {
            Some(missing) => Verdict::Broken(missing),
            None => Verdict::Holds,
        };
    };
    if world.cuts().any(|(from, to)| config.is_server(from) && config.is_server(to)) {
        return Verdict::Undecided(Undecided::NotYet("replicas are cut off from each other"));
    }
    if may_be_converging(run) {
        return Verdict::Undecided(Undecided::NotYet("replicas still differ: updates take time"));
    }
    let names = Names::new(config);
    let what = format!(
        "{} and {} have different data for {key}, although they have been connected for {}",
        names.name(one),
        names.name(other),
        world.now().since(run.quiet_since)
    );
    Verdict::Broken(Missing { operations: run.about(&key), what })
}

/// Checks that no acknowledged write is lost: each one must still be on a server or in a message. Skips writes that
/// were called before `excused_until` or that another write may have replaced.
pub(super) fn durability(run: &CheckedRun<'_>, excused_until: Time) -> Verdict<Missing> {
    if hides_values(run.world) {
        return Verdict::Undecided(HIDDEN_VALUES);
    }
    // Acknowledged writes are in the logs of a majority. Servers may take some time to execute them.
    if run.config.is_one_copy() && may_lag(run) {
        return Verdict::Undecided(Undecided::NotYet("some servers may have to catch up"));
    }
    match lost(run, excused_until) {
        Some(missing) => Verdict::Broken(missing),
        None => Verdict::Holds,
    }
}

fn hides_values(world: &World) -> bool {
    world.node_ids().any(|node| world.node(node).as_server().is_some_and(Server::hides_values))
}

/// Whether there is nothing left to wait for: all servers run and have equal data, which includes every acknowledged
/// write.
pub fn have_caught_up(run: &CheckedRun<'_>) -> bool {
    let CheckedRun { world, config, .. } = run;
    let is_busy = |server| !world.is_up(server) || world.is_paused(server) || is_resharding(world, server);
    !config.server_ids().any(|server| is_busy(server) || holds_back(world, server))
        && groups(world).iter().all(|group| difference(world, group).is_none())
        && states(world) <= 1
        && lost(run, Time::ZERO).is_none()
}

/// Whether a server stores a value that its readers don't get yet.
fn holds_back(world: &World, node: NodeId) -> bool {
    let copies = lattice(world, node).and_then(|stored| Some((stored, read_copy(world, node)?)));
    copies.is_some_and(|(stored, shown)| first_difference(stored, shown).is_some())
}

/// Whether a server has keys left to hand over or to receive after a change of the shard map.
fn is_resharding(world: &World, node: NodeId) -> bool {
    match shards(world, node) {
        Some(shards) if shards.group.is_some() => !shards.is_settled,
        Some(shards) => shards.is_handing_over || shards.waits_for.is_some(),
        None => false,
    }
}

fn shards(world: &World, node: NodeId) -> Option<ShardStatus<'_>> {
    world.node(node).status().shards
}

/// Returns the groups of servers that should have equal data: those of each shard, or all. Leaves out servers that are
/// down.
pub(super) fn groups(world: &World) -> Vec<Vec<NodeId>> {
    let servers = || world.node_ids().filter(|node| world.is_up(*node) && world.node(*node).as_server().is_some());
    let views = servers().filter_map(|node| Some(shards(world, node)?.map.view()));
    match views.max_by_key(|view| view.epoch) {
        None => [servers().collect()].into(),
        Some(view) => {
            // The shard map may name only the proxies of a group.
            let keeps = |shard: &Shard, node: NodeId| match shards(world, node).and_then(|shards| shards.group) {
                Some(group) => *group == shard.name,
                None => shard.nodes.contains(&node),
            };
            let of_shard = |shard: &Shard| servers().filter(|node| keeps(shard, *node)).collect();
            view.shards.iter().map(of_shard).collect()
        }
    }
}

/// Counts the different states among servers that should have equal data. With several shards, returns the count of the
/// shard with the most. Ignores servers that are down and, with a primary and backups, servers that are neither.
pub fn states(world: &World) -> usize {
    let contents = |node: &NodeId| -> Vec<(Key, Vec<Value>)> {
        let all = server(world, *node).map(|server| server.storage().all());
        all.iter().flat_map(|all| all.iter()).map(|kept| (kept.key.clone(), kept.values.clone())).collect()
    };
    let serves = |node: &&NodeId| world.node(**node).status().role != Some(ServerRole::Idle);
    let groups = groups(world).into_iter();
    groups.map(|group| group.iter().filter(serves).map(contents).collect::<SortedSet<_>>().len()).max().unwrap_or(0)
}

fn difference(world: &World, servers: &[NodeId]) -> Option<(NodeId, NodeId, Key)> {
    let (first, rest) = servers.split_first()?;
    rest.iter().find_map(|other| {
        let key = match (server(world, *first)?, server(world, *other)?) {
            (one, other) if !one.has_storage() => first_other_value(one.storage(), other.storage())?,
            _ => first_difference(lattice(world, *first)?, lattice(world, *other)?)
                .or_else(|| first_difference(read_copy(world, *first)?, read_copy(world, *other)?))?,
        };
        Some((*first, *other, key))
    })
}

fn first_other_value(one: StorageRef<'_>, other: StorageRef<'_>) -> Option<Key> {
    one.keys().into_iter().chain(other.keys()).find(|key| one.read(key) != other.read(key))
}

fn first_difference(one: &dyn MergedValues, other: &dyn MergedValues) -> Option<Key> {
    let differs = |one: &dyn MergedValues, other: &dyn MergedValues| {
        let is_there = |key, stored| other.get(key).is_some_and(|there| there.is_equivalent(stored));
        one.visible().find(|(key, stored)| !is_there(key, stored)).map(|(key, _)| key.clone())
    };
    differs(one, other).or_else(|| differs(other, one))
}

fn server(world: &World, node: NodeId) -> Option<&Server> {
    world.node(node).as_server()
}

fn lattice(world: &World, node: NodeId) -> Option<&dyn MergedValues> {
    match server(world, node)?.storage() {
        StorageRef::Lattice(store) => Some(store),
        _ => None,
    }
}

/// Returns the merged values that readers get, if the server keeps them apart from those that it stores.
fn read_copy(world: &World, node: NodeId) -> Option<&dyn MergedValues> {
    match world.node(node).status().read_copy? {
        StorageRef::Lattice(shown) => Some(shown),
        _ => None,
    }
}

/// Whether some server may not have executed all decided writes: a server is down or paused, a link is cut, or too
/// little time has passed.
fn may_lag(run: &CheckedRun<'_>) -> bool {
    let CheckedRun { world, config, .. } = run;
    let is_away = |server: NodeId| !world.is_up(server) || world.is_paused(server);
    config.server_ids().any(is_away) || world.cuts().next().is_some() || may_be_converging(run)
}

/// Whether updates may still be in flight, because not enough time has passed since the last disturbance.
fn may_be_converging(run: &CheckedRun<'_>) -> bool {
    run.world.now().since(run.quiet_since) < catching_up_time(run.config)
}

/// Returns how long servers may take until all of them have what one of them has, if nothing disturbs them. In an
/// ordered store, that is a few elections at most, since it doesn't depend on random contacts.
pub fn catching_up_time(config: &ClusterConfig) -> Span {
    let settling = settling_time(config);
    if config.has_groups() {
        // Many shard maps may follow each other, and each takes several agreements.
        return settling.saturating_mul(3);
    }
    if config.is_one_copy() { Span::from_us(settling.as_us() / 3) } else { settling }
}

/// Returns how long replicas may take to converge if nothing disturbs them: some rounds of the slowest protocol that is
/// switched on.
pub fn settling_time(config: &ClusterConfig) -> Span {
    /// With random contacts, an update reaches all of 1,000 replicas in about 20 rounds.
    const ROUNDS: u64 = 30;
    let gossip_round = match config.replication() {
        Replication::Gossip { round, .. } => Some(round),
        _ => None,
    };
    let round = gossip_round.max(config.reacts_within()).max(config.sharding.is_some().then_some(HANDOFF_RESEND));
    let has_copies = gossip_round.is_some() || config.is_one_copy() || config.servers > 1;
    if !has_copies && config.sharding.is_none() {
        return Span::ZERO;
    }
    let latency = config.links.latency_max;
    (round.unwrap_or(Span::ZERO) + latency + latency).saturating_mul(ROUNDS)
}

/// Returns an acknowledged write that is gone although no other write has replaced it.
fn lost(run: &CheckedRun<'_>, excused_until: Time) -> Option<Missing> {
    lost_put(run, excused_until).or_else(|| lost_delete(run, excused_until))
}

/// Returns the newest write of each key with its index in the history, in the order of their calls. Leaves out refused
/// writes. Every older write may have been replaced.
fn newest_writes<'a>(run: &CheckedRun<'a>) -> Vec<(usize, &'a Operation, &'a Key)> {
    let mut newest: Vec<(usize, &Operation, &Key)> = Vec::new();
    for (index, operation) in run.operations().iter().enumerate().rev() {
        if let Some(key) = operation.op().written()
            && !newest.iter().any(|(_, _, known)| *known == key)
            && !is_refused(run, index)
        {
            newest.push((index, operation, key));
        }
    }
    newest.reverse();
    newest
}

/// Returns an acknowledged put that no other write has replaced and that neither a server nor a message contains.
fn lost_put(run: &CheckedRun<'_>, excused_until: Time) -> Option<Missing> {
    newest_writes(run).into_iter().find_map(|(index, operation, key)| {
        let (KVSOperation::Put(_, value) | KVSOperation::PutIf(_, value, _)) = operation.op() else { return None };
        let is_lost = operation.called >= excused_until
            && is_acknowledged(run, index)
            && !is_kept(run, key, value)
            && !may_be_overwritten(run, index, operation, key, excused_until);
        let what = || format!("{key}={value} was acknowledged, and no server has it anymore");
        is_lost.then(|| Missing { operations: vec![index], what: what() })
    })
}

/// Returns an acknowledged delete of a value that its client knew, if a server still has the value and none knows of
/// the deletion.
fn lost_delete(run: &CheckedRun<'_>, excused_until: Time) -> Option<Missing> {
    let operations = run.operations();
    let lifetime = run.config.replication().tombstone_lifetime();
    // Without a journal, a crash erases dormant death certificates.
    let erases = |input: &Input| match input {
        Input::Crash(_) => !run.config.server.journal,
        Input::Wipe(_) => true,
        _ => false,
    };
    if lifetime.is_some() && run.inputs.iter().any(|(_, input)| erases(input)) {
        return None;
    }
    let may_be_forgotten =
        |delete: &Operation| lifetime.is_some_and(|lifetime| run.world.now().since(delete.called) >= lifetime);
    let standing = newest_writes(run).into_iter().filter(|(index, delete, key)| {
        matches!(delete.op(), KVSOperation::Delete(_))
            && delete.called >= excused_until
            && is_acknowledged(run, *index)
            && !may_be_forgotten(delete)
            && !may_be_overwritten(run, *index, delete, key, excused_until)
    });
    standing.into_iter().find_map(|(index, _, key)| {
        known_before(run, index, key).into_iter().find_map(|value| {
            let mut puts = (0..index).filter(|at| operations[*at].op().puts().contains(&(key, value)));
            let (put, another) = (puts.next()?, puts.next());
            let is_lost = another.is_none() && may_be_served(run, key, value) && !is_known_as_replaced(run, key, value);
            let what = || format!("the deletion of {key}={value} was acknowledged, and no server has it");
            is_lost.then(|| Missing { operations: vec![put, index], what: what() })
        })
    })
}

/// Returns the values of a key that the client of an operation had written or read before it.
fn known_before<'a>(run: &CheckedRun<'a>, index: usize, key: &Key) -> SortedSet<&'a Value> {
    let operations = run.operations();
    let client = operations[index].id.client;
    let earlier = operations[..index].iter().enumerate().filter(|(_, operation)| operation.id.client == client);
    let mut known = SortedSet::new();
    for (at, operation) in earlier {
        known.extend(operation.op().puts().into_iter().filter(|(other, _)| *other == key).map(|(_, value)| value));
        let Some(Ended { outcome: Outcome::Ok(response), .. }) = run.ended(at) else { continue };
        let read = response.values().filter(|_| operation.op().key() == Some(key)).into_iter().flatten();
        let items = response.items().iter().filter(|item| item.key == *key).flat_map(|item| &item.values);
        known.extend(read.chain(items));
    }
    known
}

/// Whether a write was acknowledged and is gone, although no other write can have replaced it.
pub(super) fn has_lost(run: &CheckedRun<'_>, index: usize) -> bool {
    let operation = &run.operations()[index];
    let puts = operation.op().puts();
    let is_replaced = |key: &Key| may_be_overwritten(run, index, operation, key, Time::ZERO);
    let is_lost = |(key, value): &(&Key, &Value)| !is_replaced(key) && !is_kept(run, key, value);
    let is_deletion_lost = || lost_delete(run, Time::ZERO).is_some_and(|lost| lost.operations.contains(&index));
    is_acknowledged(run, index) && if puts.is_empty() { is_deletion_lost() } else { puts.iter().any(is_lost) }
}

/// Whether an acknowledged write is gone, although servers had enough time to learn of it.
pub(super) fn is_lost(run: &CheckedRun<'_>, key: &Key, value: &Value) -> bool {
    let may_be_learnt = run.config.is_one_copy() && may_lag(run);
    !may_be_learnt && !is_kept(run, key, value)
}

fn is_acknowledged(run: &CheckedRun<'_>, index: usize) -> bool {
    run.ended(index).is_some_and(|ended| ended.outcome.is_success())
}

fn is_refused(run: &CheckedRun<'_>, index: usize) -> bool {
    run.ended(index).is_some_and(|ended| ended.outcome.is_refused())
}

/// Whether another write of the key may have replaced this one: one that had not ended when this one began, and was not
/// refused. A write from before `excused_until` always counts as such, because a copy of its request may still reach a
/// server that has forgotten it.
fn may_be_overwritten(run: &CheckedRun<'_>, index: usize, put: &Operation, key: &Key, excused_until: Time) -> bool {
    // If only causality orders writes, a write that had ended can still win, unless this write's session knew of it.
    let known = is_ordered_by_causes(run).then(|| known_before(run, index, key));
    // The newest write comes first: it is the most likely one.
    let mut writes = run.operations().iter().enumerate().rev().filter(|(_, operation)| operation.op().writes(key));
    writes.any(|(other, operation)| {
        let is_own = operation.id.client == put.id.client && operation.id.sequence < put.id.sequence;
        let is_over = run
            .ended(other)
            .is_some_and(|ended| (is_own || ended.at < put.called) && matches!(ended.outcome, Outcome::Ok(_)));
        let puts = || operation.op().puts().into_iter().filter(|(written, _)| *written == key);
        let is_known = known.as_ref().is_none_or(|known| is_own || puts().any(|(_, value)| known.contains(value)));
        let is_past = is_over && is_known && operation.called >= excused_until;
        other != index && !is_past && !is_refused(run, other)
    })
}

/// Whether a write may lose to one that had ended before it began. With timestamps, that requires clock skew.
fn is_ordered_by_causes(run: &CheckedRun<'_>) -> bool {
    match run.config.conflict_resolution() {
        Some(ConflictResolution::LogicalOrder) => true,
        Some(ConflictResolution::Timestamp) => {
            run.inputs.iter().any(|(_, input)| matches!(input, Input::Clock { offset_us, .. } if *offset_us != 0))
        }
        _ => false,
    }
}

/// Whether a server or a message in flight knows that this value was deleted or replaced.
fn is_known_as_replaced(run: &CheckedRun<'_>, key: &Key, value: &Value) -> bool {
    let CheckedRun { world, config, .. } = run;
    let is_replaced = |stored: &Stored| !stored.values().contains(value);
    let is_replaced_in = |store: &dyn MergedValues| store.get(key).is_some_and(is_replaced);
    let knows = |node: NodeId| match server(world, node) {
        Some(server) if world.is_up(node) => {
            let ServerStatus { shards, tombstones, .. } = server.status();
            let leaving = shards.and_then(|shards| shards.leaving);
            let is_leaving = matches!(leaving, Some(StorageRef::Lattice(store)) if is_replaced_in(store));
            let is_replaced_here = match server.storage() {
                StorageRef::Lattice(store) => is_replaced_in(store),
                one_copy => {
                    let is_owner = shards.is_none_or(|shards| shards.group.is_some() || shards.map.owns(node, key));
                    is_owner && !one_copy.kept(key).values.contains(value)
                }
            };
            tombstones.contains(&key) || is_leaving || is_replaced_here
        }
        Some(_) => config.server.journal && !recovers(world, node, key, value),
        None => false,
    };
    let is_on_its_way = || {
        world.unhandled().any(|envelope| match &envelope.message {
            Message::Peer(message) => message.label().replaces(key, value),
            Message::Sharding(sharding::Message::Handoff { parcels, .. }) => {
                parcels.iter().any(|(k, parcel)| k == key && !parcel.values().contains(value))
            }
            // A copy of the request itself may still arrive.
            Message::Sharding(sharding::Message::Proxy(request)) => request.op.writes(key),
            message => message.as_request().is_some_and(|request| request.op.writes(key)),
        })
    };
    config.server_ids().any(knows) || is_on_its_way()
}

/// Whether a server has this value: among its own, among those that it hands over, or in an entry of its log that it
/// has yet to execute. If it hides its values, it may.
fn has(server: &Server, key: &Key, value: &Value) -> bool {
    let is_in = |store: StorageRef<'_>| store.kept(key).values.contains(value);
    if is_in(server.storage()) || server.hides_values() {
        return true;
    }
    let (status, write) = (server.status(), Write { key: key.clone(), value: Some(value.clone()) });
    let mut ahead = status.log.into_iter().flatten().filter(|entry| entry.index >= status.next_to_apply);
    status.shards.and_then(|shards| shards.leaving).is_some_and(is_in)
        || ahead.any(|entry| entry.command.is_some_and(|command| command.carries(&write)))
}

/// Whether a server that is down will have this value after a restart.
fn recovers(world: &World, node: NodeId, key: &Key, value: &Value) -> bool {
    let Some(mut server) = server(world, node).cloned() else { return false };
    let disk = &mut Disk::clone(world.disk(node)).into();
    let (effects, choices) = (&mut Vec::new(), &mut Odometer::default());
    server
        .step(Event::Boot, Host { me: node, incarnation: 0, clocks: ClockReadings::default(), effects, disk, choices });
    has(&server, key, value)
}

/// Whether a server has this value and may return it. In a sharded store without copies, servers that have not reached
/// the newest view or still give the key away have old values of it, in vain if the new owner has gone on without them.
fn may_be_served(run: &CheckedRun<'_>, key: &Key, value: &Value) -> bool {
    let CheckedRun { world, config, .. } = run;
    if config.sharding.is_none() || !config.has_plain_values() {
        return is_kept(run, key, value);
    }
    let servers = || config.server_ids().filter_map(|node| server(world, node));
    let epoch = |server: &Server| server.status().shards.map(|shards| shards.map.view().epoch);
    let newest = servers().filter_map(epoch).max();
    servers().any(|server| epoch(server) == newest && server.storage().kept(key).values.contains(value))
}

/// Whether a server has this value, or will have it after a restart or after a message in flight.
pub(super) fn is_kept(run: &CheckedRun<'_>, key: &Key, value: &Value) -> bool {
    let CheckedRun { world, config, .. } = run;
    let keeps = |node: NodeId| match server(world, node) {
        Some(server) if world.is_up(node) => has(server, key, value),
        // The server is down: look at what it will recover from its disk.
        Some(_) if config.protocol.recovers_values(config) => recovers(world, node, key, value),
        _ => false,
    };
    let is_on_its_way = || {
        world.unhandled().any(|envelope| match &envelope.message {
            Message::Sharding(sharding::Message::Handoff { parcels, .. }) => {
                parcels.iter().any(|(k, parcel)| k == key && parcel.values().contains(value))
            }
            // In a single copy, a confirmed write must be on the servers already.
            Message::Peer(message) if !config.is_one_copy() => {
                message.label().carries(&Write { key: key.clone(), value: Some(value.clone()) })
            }
            // A copy of the request itself may still arrive.
            Message::Sharding(sharding::Message::Proxy(request)) => request.op.puts().contains(&(key, value)),
            message => message.as_request().is_some_and(|request| request.op.puts().contains(&(key, value))),
        })
    };
    config.server_ids().any(keeps) || is_on_its_way()
}
