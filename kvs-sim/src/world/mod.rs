//! The simulation engine: nodes, links, disks and a clock in one value, advanced one event at a time.
//!
//! Cloning a world is cheap: nodes and disks are behind [`Arc`] and copied on write. Two worlds created with the same
//! arguments and given the same calls stay equal.

mod clock;
mod load;
mod network;
mod observer;
mod outside;
mod queue;
mod run;
#[cfg(test)]
mod tests;
mod timing;

use alloc::collections::VecDeque;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

use clock::Clock;
use kvs_process::data::{CustomPart, SortedSet};
use kvs_process::disk::{Disk, WriteNumber};
use kvs_process::message::{Message, Timer};
use kvs_process::process::{Effect, Event, Mark, NodeId, SourceLine};
use kvs_process::random::{Purpose, Stream};
use kvs_process::store::invariant::{ClusterView, Loss, Sequence, WorldEvent};
use kvs_process::store::{DiskOptions, Guard, LinkOptions, LoadOptions, Node};
use kvs_process::time::{Instant, Span, Time};
use network::Network;
pub use observer::Observer;
use queue::{Queue, Ticket};
use serde::{Deserialize, Serialize};
use timing::Pins;
pub(crate) use timing::Timing;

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
        if at > self.time { Self { time: at, events: 1 } } else { Self { events: self.events + 1, ..self } }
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
    /// The line that has sent it.
    pub line: SourceLine,
}

/// The state of a message that was sent and has not arrived.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MessageStatus {
    /// On the link. It arrives at this time.
    Travelling(Time),
    /// Held on the link until the user releases it.
    Held,
    /// Waiting until a write on its sender's disk is durable.
    Parked,
}

#[derive(Clone)]
enum Due {
    Arrival(Envelope),
    Timer {
        node: NodeId,
        timer: Timer,
    },
    /// A sync or write-back of this incarnation completes: everything up to `write` is on the medium.
    Synced {
        node: NodeId,
        incarnation: u32,
        write: WriteNumber,
    },
    /// This incarnation has finished its work on the first event in its queue.
    Worked {
        node: NodeId,
        incarnation: u32,
    },
}

#[derive(Clone, Debug)]
struct ParkedMessage {
    id: Sequence,
    needs: WriteNumber,
    /// Whether the message waits for all earlier writes, synced or not; see
    /// [`Leaves::WhenWritten`](kvs_process::process::Leaves::WhenWritten).
    takes_all: bool,
    envelope: Envelope,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum DiskWork {
    Idle,
    WritingBack(Ticket),
    Syncing,
}

#[derive(Clone)]
struct NodeSlot {
    process: Arc<Node>,
    disk: Arc<Disk>,
    is_up: bool,
    is_paused: bool,
    incarnation: u32,
    clock: Clock,
    choices: Stream,
    timers: Vec<(Timer, Ticket)>,
    parked: VecDeque<ParkedMessage>,
    /// The timers that fire when a write is durable, oldest first.
    after_sync: VecDeque<(WriteNumber, Timer)>,
    disk_work: DiskWork,
    /// Events that came due while the node was paused.
    backlog: Vec<(Sequence, Due)>,
    /// The message or timer that the node works on, and those that wait for it.
    queue: VecDeque<(Sequence, Due)>,
    worked: Span,
    /// How much longer than usual the node works on each message.
    delay: Span,
}

/// The complete state of a simulation: nodes, links, disks and a clock.
#[derive(Clone)]
pub struct World {
    now: Moment,
    seed: u64,
    events: u64,
    delivered: u64,
    actions: u64,
    applied_rules: Arc<Vec<Mark>>,
    resumed: usize,
    queue: Queue<Due>,
    network: Network,
    nodes: Vec<NodeSlot>,
    /// The initial state of each node's process, for its first boot and for restarts after a crash.
    fresh: Arc<[Node]>,
    disk_options: DiskOptions,
    disk_random: Stream,
    load: LoadOptions,
    held: Vec<(Sequence, Envelope)>,
    /// Those of them that only wait for an earlier message on their FIFO link.
    blocked: SortedSet<Sequence>,
    effects: Vec<Effect>,
    guard: Option<CustomPart<dyn Guard>>,
    first_panic: Option<(NodeId, String)>,
    pins: Option<Pins>,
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

    /// Like [`new`](Self::new). With a guard, a panic in a step crashes only its node, as it would a real process.
    #[expect(clippy::cast_possible_truncation, reason = "nodes are numbered by u32")]
    pub fn guarded(
        guard: Option<CustomPart<dyn Guard>>,
        nodes: impl IntoIterator<Item = Node>,
        seed: u64,
        links: LinkOptions,
        disk_options: DiskOptions,
        observer: &mut dyn Observer,
    ) -> Self {
        let fresh: Arc<[Node]> = nodes.into_iter().collect();
        let slots = fresh.iter().enumerate().map(|(node, process)| NodeSlot {
            process: Arc::new(process.clone()),
            disk: Arc::new(disk_options.new_disk()),
            is_up: true,
            is_paused: false,
            incarnation: 0,
            clock: Clock::RIGHT,
            choices: Stream::new(seed, Purpose::Node { node: node as u32, incarnation: 0 }),
            timers: Vec::new(),
            parked: VecDeque::new(),
            after_sync: VecDeque::new(),
            disk_work: DiskWork::Idle,
            backlog: Vec::new(),
            queue: VecDeque::new(),
            worked: Span::ZERO,
            delay: Span::ZERO,
        });
        let mut world = Self {
            now: Moment::default(),
            seed,
            events: 0,
            delivered: 0,
            actions: 0,
            applied_rules: Arc::default(),
            resumed: 0,
            queue: Queue::new(),
            network: Network::new(links, Stream::new(seed, Purpose::Network)),
            nodes: slots.collect(),
            fresh,
            disk_options,
            disk_random: Stream::new(seed, Purpose::Disk),
            load: LoadOptions::default(),
            held: Vec::new(),
            blocked: SortedSet::new(),
            effects: Vec::new(),
            guard,
            first_panic: None,
            pins: None,
        };
        for node in world.node_ids() {
            observer.saw(Time::ZERO, WorldEvent::Booted { node });
            world.run(node, Event::Boot, observer);
        }
        world
    }

    // ---- Queries

    /// Returns the time of the last event, or the time set by [`advance_to`](Self::advance_to) if that is later.
    pub fn now(&self) -> Time {
        self.now.time
    }

    /// Returns the node and the message of the first panic that the guard has caught.
    pub fn first_panic(&self) -> Option<&(NodeId, String)> {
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

    /// Returns the number of events so far: messages delivered or lost on arrival, timers, and syncs.
    pub fn events(&self) -> u64 {
        self.events
    }

    /// Returns the number of delivered messages.
    pub fn delivered(&self) -> u64 {
        self.delivered
    }

    /// Returns the number of [actions](kvs_process::process::Process::actions) that were triggered.
    pub fn actions(&self) -> u64 {
        self.actions
    }

    /// Returns the marks of the [safety rules](kvs_process::process::Context::rule) that have applied on any node.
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

    /// Returns how often the node has crashed.
    pub fn incarnation(&self, node: NodeId) -> u32 {
        self.nodes[node.index()].incarnation
    }

    /// Returns how often nodes have crashed.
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
    pub fn stopwatch(&self, node: NodeId) -> Instant {
        self.nodes[node.index()].clock.read(self.now.time).now
    }

    /// Whether the link in this direction is cut.
    pub fn is_cut(&self, from: NodeId, to: NodeId) -> bool {
        self.network.is_cut((from, to))
    }

    /// Returns all cut links, each in one direction.
    pub fn cuts(&self) -> impl Iterator<Item = (NodeId, NodeId)> {
        self.network.cut.iter().copied()
    }

    /// Returns the options of a link.
    pub fn link_options(&self, from: NodeId, to: NodeId) -> &LinkOptions {
        self.network.options((from, to))
    }

    /// Returns the timers that are set on a node, with the times at which they fire, the next one first.
    pub fn timers(&self, node: NodeId) -> Vec<(Timer, Time)> {
        let timers = &self.nodes[node.index()].timers;
        let due = |(timer, ticket): &(Timer, Ticket)| Some((timer.clone(), self.queue.due(*ticket)?));
        let mut timers: Vec<_> = timers.iter().filter_map(due).collect();
        timers.sort_by_key(|(_, due)| *due);
        timers
    }

    /// Whether a sync of a node's disk is in progress.
    pub(crate) fn is_syncing(&self, node: NodeId) -> bool {
        self.nodes[node.index()].disk_work == DiskWork::Syncing
    }

    /// Iterates over the messages of a node that wait for its disk, oldest first.
    pub fn parked(&self, node: NodeId) -> impl Iterator<Item = Sequence> {
        self.nodes[node.index()].parked.iter().map(|parked| parked.id)
    }

    /// Returns the number of messages, timers and syncs that are due later or wait at nodes. Cloning a world copies all
    /// of them.
    pub fn waiting(&self) -> usize {
        self.queue.len() + self.nodes.iter().map(|slot| slot.queue.len()).sum::<usize>()
    }

    /// Returns the number of events that have waited at paused nodes or as held messages, and have since been let go.
    pub fn resumed(&self) -> usize {
        self.resumed
    }

    /// Returns all messages that may still be handled: those in flight, and those that wait at paused or busy nodes.
    pub fn unhandled(&self) -> impl Iterator<Item = &Envelope> {
        let waiting = self.nodes.iter().flat_map(|slot| slot.backlog.iter().chain(&slot.queue));
        let waiting = waiting.filter_map(|(_, due)| match due {
            Due::Arrival(envelope) => Some(envelope),
            Due::Timer { .. } | Due::Synced { .. } | Due::Worked { .. } => None,
        });
        self.in_flight().into_iter().map(|(_, _, envelope)| envelope).chain(waiting)
    }

    /// Returns how many messages on a FIFO link must take effect before this one. 0 on other links.
    pub fn messages_before(&self, id: Sequence, from: NodeId, to: NodeId) -> usize {
        let Some(on_link) = self.network.place((from, to), id) else { return 0 };
        let is_of_link = |due: &Due| matches!(due, Due::Arrival(envelope) if envelope.from == from);
        on_link + self.nodes[to.index()].queue.iter().filter(|(_, due)| is_of_link(due)).count()
    }

    /// Returns all messages that were sent and have not arrived, oldest first.
    pub fn in_flight(&self) -> Vec<(Sequence, MessageStatus, &Envelope)> {
        let travelling = self.queue.iter().filter_map(|(due, id, what)| match what {
            Due::Arrival(envelope) => Some((id, MessageStatus::Travelling(due), envelope)),
            Due::Timer { .. } | Due::Synced { .. } | Due::Worked { .. } => None,
        });
        let held = self.held.iter().map(|(id, envelope)| (*id, MessageStatus::Held, envelope));
        let parked = self.nodes.iter().flat_map(|slot| &slot.parked);
        let parked = parked.map(|parked| (parked.id, MessageStatus::Parked, &parked.envelope));
        let mut envelopes: Vec<_> = travelling.chain(held).chain(parked).collect();
        envelopes.sort_unstable_by_key(|(id, _, _)| *id);
        envelopes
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

    fn stopwatch(&self, node: NodeId) -> Instant {
        self.stopwatch(node)
    }
}
