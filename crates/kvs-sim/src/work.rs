//! Estimates the work of a simulation, so that a page can limit it in the same way on every device.
//!
//! Counting events isn't enough: an event takes much longer to execute, check and describe if the cluster has many
//! nodes, messages or values. So each step has a *weight*. The unit is one event of a small, idle cluster.

use alloc::collections::BTreeMap;

use kvs_process::model::Key;
use kvs_process::process::NodeId;

use crate::world::World;
use crate::{History, Input};

const NODES_PER_UNIT: u64 = 32;
/// The weight grows with the square of the backlog: scenes about load need a small one, and a large one can't be drawn.
const BACKLOG_PER_UNIT: u64 = 2_000;
/// Open-loop requests pile up inside of the nodes, where they can't be counted. So their rate stands in for them.
const RATE_PER_UNIT: u64 = 1_250;
const VALUES_PER_UNIT: u64 = 16;
/// A large disk means a long log, which a server may search for each request.
const DISK_BYTES_PER_UNIT: u64 = 32_000;
const RING_POINTS_PER_UNIT: u64 = 16;
/// A merge compares each pair of a key's siblings. This many pairs count as one value.
const PAIRS_PER_VALUE: u64 = 256;
/// A judge compares each read with the earlier writes of its key. This many comparisons count as one event.
const COMPARISONS_PER_EVENT: u64 = 2;
/// A restart reads the whole disk, so it counts as this many events.
const RESTART_EVENTS: u64 = 10;
/// Weighing the stored data is slow, so it is only done once in this many steps.
const STEPS_PER_WEIGHING: u64 = 256;

/// Adds up the work of the steps of a run.
#[derive(Clone, Debug, Default)]
pub struct WorkMeter {
    spent: u64,
    steps: u64,
    views: u64,
    /// The weight of the data on the fullest server, when it was last weighed.
    data_weight: u64,
    /// The rate of the open-loop traffic, in requests per second.
    rate: u64,
}

impl WorkMeter {
    /// Returns the work so far.
    pub fn spent(&self) -> u64 {
        self.spent
    }

    /// Returns the work of one event in `world`, which is at least 1.
    pub fn weight(&self, world: &World) -> u64 {
        let nodes = world.node_ids().len() as u64;
        let backlog = world.backlog() as u64 / BACKLOG_PER_UNIT;
        1 + nodes / NODES_PER_UNIT + backlog * backlog + self.rate / RATE_PER_UNIT + self.data_weight
    }

    /// Adds one step of `world`: the given input, or else an event.
    pub fn add_step(&mut self, input: Option<&Input>, world: &World) {
        if self.steps.is_multiple_of(STEPS_PER_WEIGHING) {
            let running = world.node_ids().filter(|node| world.is_up(*node));
            self.data_weight = running.filter_map(|node| data_weight(node, world)).max().unwrap_or(0);
        }
        self.steps += 1;
        if let Some(Input::OpenTraffic(traffic)) = input {
            self.rate = traffic.map_or(0, |traffic| u64::from(traffic.rate));
        }

        let weight = self.weight(world);
        self.spent += match input {
            Some(Input::Cut(links) | Input::Heal(links) | Input::LinksBetween(links, _)) => weight + links.count(),
            // Each node builds a ring for a new shard map, and a server that restarts builds those of all maps.
            Some(Input::View { .. }) => {
                self.views += 1;
                weight + ring_work(world) * world.node_ids().len() as u64
            }
            Some(Input::Restart(_)) => weight * RESTART_EVENTS + ring_work(world) * (self.views + 1),
            _ => weight,
        };
    }

    /// Adds other work, which takes as long as this many events of `world`.
    pub fn add_events(&mut self, events: u64, world: &World) {
        self.spent += events * self.weight(world);
    }
}

/// Returns the number of events that take as long as a judge needs to read `history`.
pub fn judging_events(history: &History) -> u64 {
    let mut writes: BTreeMap<&Key, u64> = BTreeMap::new();
    let mut comparisons = 0;
    for operation in history.operations() {
        let Some(key) = operation.op().key() else { continue };
        let earlier_writes = writes.entry(key).or_default();
        if operation.op().is_write() {
            *earlier_writes += 1;
        } else {
            comparisons += *earlier_writes;
        }
    }
    history.events().len() as u64 + comparisons / COMPARISONS_PER_EVENT
}

/// Returns the work of building the store's hash ring, if it has one.
fn ring_work(world: &World) -> u64 {
    let points = world
        .node_ids()
        .filter_map(|node| Some(world.node(node).status().shards?.map.ring()?.points().len()));
    points.max().unwrap_or(0) as u64 / RING_POINTS_PER_UNIT
}

/// Returns the weight of a server's values and files, or `None` for a client.
fn data_weight(node: NodeId, world: &World) -> Option<u64> {
    let storage = world.node(node).as_server()?.storage();
    let mut values = 0;
    for key in storage.keys() {
        // A tombstone has no value, but replicas still compare it.
        let siblings = storage.entry(&key).values.len().max(1) as u64;
        values += siblings + siblings * siblings / PAIRS_PER_VALUE;
    }
    let disk = world.disk(node);
    let bytes: usize = disk.files().filter_map(|file| disk.read(file)).map(<[u8]>::len).sum();
    Some(values / VALUES_PER_UNIT + bytes as u64 / DISK_BYTES_PER_UNIT)
}
