//! The simulation engine: nodes, links, disks and clocks in one value, which advances one event at a time.
//!
//! A [`World`] keeps a `queue` of future events, such as messages that arrive and timers that fire. The event loop in
//! `run` takes the earliest event, lets a node handle it, and carries out the effects that the node requests, which
//! queue further events. `messages` and `network` carry messages between nodes, `disks` makes writes durable, and
//! `load` models the time that a node needs for its work. Requests and faults come from `outside`. An [`Observer`] sees
//! everything that happens.
//!
//! Cloning a world is cheap: nodes and disks are behind [`Arc`] and copied on write. Two worlds created with the same
//! arguments and given the same calls stay equal.

mod clock;
mod disks;
mod load;
mod messages;
mod network;
mod node;
mod observer;
mod outside;
mod queue;
mod run;
#[cfg(test)]
mod tests;
mod timing;

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::client::ClientNode;
use kvs_process::data::{CustomPart, SortedSet};
use kvs_process::disk::{Disk, WriteNumber};
use kvs_process::message::{Message, Timer};
use kvs_process::process::{Effect, Event, Mark, NodeId, SourceLine};
use kvs_process::random::{Stream, StreamPurpose};
use kvs_process::store::invariant::{ClusterView, LossReason, Sequence, WorldEvent};
use kvs_process::store::{CaughtPanic, DiskOptions, Guard, LinkOptions, LoadOptions, Node};
use kvs_process::time::{Instant, Time};
use serde::{Deserialize, Serialize};

pub(crate) use self::clock::NORMAL_CLOCK_SPEED;
use self::network::NetworkState;
use self::node::{ActiveTimer, DiskWork, NodeSlot, ParkedMessage};
pub use self::observer::Observer;
use self::queue::EventQueue;
pub use self::timing::Timing;
use self::timing::TimingReplay;

/// A point in a run: a time, and the number of events that have happened at exactly that time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Moment {
    /// The time.
    pub time: Time,
    /// The number of events that have happened at that time.
    pub events: u32,
}

impl From<Time> for Moment {
    /// Returns the end of an instant, after all its events.
    fn from(time: Time) -> Self {
        Self { time, events: u32::MAX }
    }
}

impl Moment {
    /// Returns the moment after one more event, which is due at `at`.
    fn after_event(self, at: Time) -> Self {
        if at > self.time {
            Self { time: at, events: 1 }
        } else {
            Self {
                events: self.events + 1,
                ..self
            }
        }
    }
}

/// A message in flight.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Envelope {
    /// Its sender.
    pub from: NodeId,
    /// Its receiver.
    pub to: NodeId,
    /// When it was sent.
    pub sent: Time,
    /// The content.
    pub message: Message,
    /// The line of source code that sent the message.
    pub line: SourceLine,
}

impl Envelope {
    /// Whether both have the same sender, the same receiver and the same content.
    pub fn is_copy_of(&self, other: &Self) -> bool {
        self.from == other.from && self.to == other.to && self.message == other.message
    }

    /// Returns the event that tells observers that this message was lost.
    fn loss_event(&self, id: Sequence, why: LossReason) -> WorldEvent<'_> {
        WorldEvent::Lost {
            id,
            from: self.from,
            to: self.to,
            message: &self.message,
            why,
        }
    }
}

/// The state of a message that was sent and has not arrived.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MessageStatus {
    /// On the link. It arrives at this time.
    Traveling(Time),
    /// Stopped on the link: either until the user releases it, or behind an earlier message on a FIFO link.
    Held,
    /// Waiting until a write on its sender's disk is durable.
    Parked,
}

/// An event that has not happened yet.
#[derive(Clone)]
enum PendingEvent {
    Arrival(Envelope),
    Timer {
        node: NodeId,
        timer: Timer,
    },
    /// A sync or write-back completes, which makes all writes up to `write` durable. Ignored if the node is no longer
    /// in this `incarnation`, because it has crashed since.
    Synced {
        node: NodeId,
        incarnation: u32,
        write: WriteNumber,
    },
    /// The node finishes the first event in its work queue. Ignored if the node has crashed since the work began, which
    /// changes its `incarnation`.
    WorkDone {
        node: NodeId,
        incarnation: u32,
    },
}

impl PendingEvent {
    /// Returns the node at which the event happens.
    fn node(&self) -> NodeId {
        match self {
            Self::Arrival(envelope) => envelope.to,
            Self::Timer { node, .. } | Self::Synced { node, .. } | Self::WorkDone { node, .. } => *node,
        }
    }

    fn envelope(&self) -> Option<&Envelope> {
        match self {
            Self::Arrival(envelope) => Some(envelope),
            Self::Timer { .. } | Self::Synced { .. } | Self::WorkDone { .. } => None,
        }
    }
}

/// The complete state of a simulation: nodes, links, disks and a clock.
#[derive(Clone)]
pub struct World {
    now: Moment,
    seed: u64,
    events_executed: u64,
    messages_delivered: u64,
    actions_triggered: u64,
    /// The safety rules that have taken effect on any node so far, each listed once.
    applied_rules: Arc<Vec<Mark>>,
    /// How many events were queued a second time, because a paused node resumed or a held message was released.
    events_resumed: usize,
    queue: EventQueue<PendingEvent>,
    network: NetworkState,
    nodes: Vec<NodeSlot>,
    /// The initial state of each node's process, for its first boot and for restarts after a crash.
    initial_nodes: Arc<[Node]>,
    disk_options: DiskOptions,
    /// The random stream that decides what a crash does to unsynced writes.
    disk_random: Stream,
    load: LoadOptions,
    /// Whether disks sync at once, and links neither lose nor duplicate messages at random.
    is_instant_and_reliable: bool,
    /// Messages that are stopped on their link, either by the user or behind an earlier message on a FIFO link.
    held: Vec<(Sequence, Envelope)>,
    /// The messages in `held` that only wait for an earlier message on their FIFO link, and not for the user.
    blocked: SortedSet<Sequence>,
    /// The buffer for the effects of a step, which is reused to avoid allocations.
    effects: Vec<Effect>,
    /// Catches the panics of nodes. See [`Self::guarded`].
    guard: Option<CustomPart<dyn Guard>>,
    first_panic: Option<(NodeId, CaughtPanic)>,
    /// Set while the world records its random draws, or repeats those of another run.
    timing: Option<TimingReplay>,
}

impl World {
    /// Creates a world and boots its nodes, at time zero.
    pub fn new(
        nodes: impl IntoIterator<Item = Node>,
        seed: u64,
        links: LinkOptions,
        disk_options: DiskOptions,
        observer: &mut dyn Observer,
    ) -> Self {
        Self::guarded(None, nodes, seed, links, disk_options, observer)
    }

    /// Like [`new`](Self::new), with an optional guard that catches panics. If a node panics under a guard, only that
    /// node crashes, as a real process would.
    pub fn guarded(
        guard: Option<CustomPart<dyn Guard>>,
        nodes: impl IntoIterator<Item = Node>,
        seed: u64,
        links: LinkOptions,
        disk_options: DiskOptions,
        observer: &mut dyn Observer,
    ) -> Self {
        let initial_nodes: Arc<[Node]> = nodes.into_iter().collect();
        let nodes = (0..)
            .zip(initial_nodes.iter())
            .map(|(node, process)| NodeSlot::new(node, process, seed, &disk_options))
            .collect();
        let mut world = Self {
            now: Moment::default(),
            seed,
            events_executed: 0,
            messages_delivered: 0,
            actions_triggered: 0,
            applied_rules: Arc::default(),
            events_resumed: 0,
            queue: EventQueue::new(),
            network: NetworkState::new(links, Stream::new(seed, StreamPurpose::Network)),
            nodes,
            initial_nodes,
            disk_options,
            disk_random: Stream::new(seed, StreamPurpose::Disk),
            load: LoadOptions::default(),
            is_instant_and_reliable: false,
            held: Vec::new(),
            blocked: SortedSet::new(),
            effects: Vec::new(),
            guard,
            first_panic: None,
            timing: None,
        };

        for node in world.node_ids() {
            observer.on_event(Time::ZERO, WorldEvent::Booted { node });
            world.step_node(node, Event::Boot, observer);
        }
        world
    }

    /// Returns the time of the last event, or the time set by [`advance_to`](Self::advance_to) if that is later.
    pub fn now(&self) -> Time {
        self.now.time
    }

    /// Returns the node and the message of the first panic that the guard has caught.
    pub fn first_panic(&self) -> Option<&(NodeId, CaughtPanic)> {
        self.first_panic.as_ref()
    }

    /// Returns the seed of all random streams.
    pub fn seed(&self) -> u64 {
        self.seed
    }

    /// Returns the current moment.
    pub fn moment(&self) -> Moment {
        self.now
    }

    /// Returns the number of events executed so far, such as arrivals of messages, timers and syncs.
    pub fn events(&self) -> u64 {
        self.events_executed
    }

    /// Returns the number of delivered messages.
    pub fn delivered(&self) -> u64 {
        self.messages_delivered
    }

    /// Returns the number of [actions](kvs_process::process::Process::actions) that were triggered.
    pub fn actions(&self) -> u64 {
        self.actions_triggered
    }

    /// Returns the [safety rules](kvs_process::process::Context::rule) that have taken effect on any node so far, each
    /// identified by its `Mark`.
    pub fn applied_rules(&self) -> &[Mark] {
        &self.applied_rules
    }

    /// Returns the IDs of all nodes, in order.
    #[expect(clippy::cast_possible_truncation, reason = "nodes are numbered by u32")]
    pub fn node_ids(&self) -> impl DoubleEndedIterator<Item = NodeId> + ExactSizeIterator + use<> {
        (0..self.nodes.len() as u32).map(NodeId)
    }

    /// Returns the state of a node. Cloned worlds share it until one of them changes it.
    pub fn node(&self, node: NodeId) -> &Arc<Node> {
        &self.nodes[node.index()].process
    }

    /// Returns the disk of a node.
    pub fn disk(&self, node: NodeId) -> &Arc<Disk> {
        &self.nodes[node.index()].disk
    }

    /// Whether the node is running. A paused node is still up.
    pub fn is_up(&self, node: NodeId) -> bool {
        self.nodes[node.index()].is_up
    }

    /// Returns the running server that leads in the latest term.
    pub fn leader(&self) -> Option<NodeId> {
        let status = |node| self.node(node).status();
        let leaders = self.node_ids().filter(|node| status(*node).leads);
        leaders.max_by_key(|node| status(*node).term)
    }

    /// Returns how often the node has crashed.
    pub fn incarnation(&self, node: NodeId) -> u32 {
        self.nodes[node.index()].incarnation
    }

    /// Returns the total number of crashes of all nodes.
    pub fn crashes(&self) -> u32 {
        self.node_ids().map(|node| self.incarnation(node)).sum()
    }

    /// Whether the node is paused.
    pub fn is_paused(&self, node: NodeId) -> bool {
        self.nodes[node.index()].is_paused
    }

    /// Returns how far the node's wall clock is ahead of true time, in microseconds.
    pub fn clock_offset_us(&self, node: NodeId) -> i64 {
        self.nodes[node.index()].clock.offset_us
    }

    /// Returns the speed of the node's monotonic clock, in percent of true time.
    pub fn clock_speed(&self, node: NodeId) -> u32 {
        self.nodes[node.index()].clock.speed()
    }

    /// Returns the reading of the node's monotonic clock.
    pub fn monotonic_clock(&self, node: NodeId) -> Instant {
        self.nodes[node.index()].clock.read(self.now.time).now
    }

    /// Whether the link in this direction is cut.
    pub fn is_cut(&self, from: NodeId, to: NodeId) -> bool {
        self.network.is_cut((from, to))
    }

    /// Returns a `(from, to)` pair for each direction in which a link is cut.
    pub fn cuts(&self) -> impl Iterator<Item = (NodeId, NodeId)> {
        self.network.cut.iter().copied()
    }

    /// Returns the options of a link.
    pub fn link_options(&self, from: NodeId, to: NodeId) -> &LinkOptions {
        self.network.options((from, to))
    }

    /// Returns the timers that are set on a node, with the times at which they fire, the next one first.
    pub fn timers(&self, node: NodeId) -> Vec<(Timer, Time)> {
        let set = self.timers_as_set(node).map(|(_, timer, due)| (timer.clone(), due));
        let mut timers: Vec<_> = set.collect();
        timers.sort_by_key(|(_, due)| *due);
        timers
    }

    /// Like [`timers`](Self::timers), but in an order that a step seldom changes. Each timer comes with the ID of the
    /// event that will fire it.
    pub fn timers_as_set(&self, node: NodeId) -> impl Iterator<Item = (Sequence, &Timer, Time)> {
        let timers = self.nodes[node.index()].timers.iter();
        timers.filter_map(|ActiveTimer { timer, ticket }| Some((ticket.sequence, timer, self.queue.due(*ticket)?)))
    }

    /// Whether a sync of a node's disk is in progress.
    pub fn is_syncing(&self, node: NodeId) -> bool {
        self.nodes[node.index()].disk_work == DiskWork::Syncing
    }

    /// Iterates over the messages of a node that wait for its disk, oldest first.
    pub fn parked(&self, node: NodeId) -> impl Iterator<Item = Sequence> {
        self.nodes[node.index()].parked.iter().map(|parked| parked.id)
    }

    /// Returns the number of events that are due later or wait at busy nodes. The cost of cloning a world grows with
    /// this number.
    pub fn pending_event_count(&self) -> usize {
        self.queue.len() + self.nodes.iter().map(|slot| slot.work_queue.len()).sum::<usize>()
    }

    /// Returns roughly how many messages, timers, calls and cuts there are, each by how much it slows the world down.
    pub(crate) fn backlog(&self) -> usize {
        // Held messages are searched one by one, while a busy node only looks at the front of its queue.
        let mut backlog = self.queue.len() + self.held.len() * 4 + self.network.cut.len() / 2;
        for slot in &self.nodes {
            backlog += slot.backlog.len() + slot.parked.len() + slot.work_queue.len() / 16;
            backlog += slot.process.as_client().map_or(0, ClientNode::waiting_count);
        }
        backlog
    }

    /// Returns how many events were postponed and later queued again, because a paused node resumed or a held message
    /// was released.
    pub fn events_resumed(&self) -> usize {
        self.events_resumed
    }
}

impl ClusterView for World {
    fn now(&self) -> Time {
        self.now()
    }

    fn node_count(&self) -> usize {
        self.nodes.len()
    }

    fn node(&self, node: NodeId) -> &Node {
        self.node(node)
    }

    fn disk(&self, node: NodeId) -> &Disk {
        self.disk(node)
    }

    fn is_up(&self, node: NodeId) -> bool {
        self.is_up(node)
    }

    fn incarnation(&self, node: NodeId) -> u32 {
        self.incarnation(node)
    }

    fn clock_offset_us(&self, node: NodeId) -> i64 {
        self.clock_offset_us(node)
    }

    fn clock_speed(&self, node: NodeId) -> u32 {
        self.clock_speed(node)
    }

    fn monotonic_clock(&self, node: NodeId) -> Instant {
        self.monotonic_clock(node)
    }
}
