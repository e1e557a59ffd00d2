//! The state of one node in a [`World`](super::World): its process, disk and clocks, and any work waiting at the node.

use alloc::collections::VecDeque;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::disk::{Disk, WriteNumber};
use kvs_process::message::Timer;
use kvs_process::random::{Stream, StreamPurpose};
use kvs_process::store::invariant::Sequence;
use kvs_process::store::{DiskOptions, Node};
use kvs_process::time::Span;

use super::clock::Clock;
use super::queue::Ticket;
use super::{Envelope, PendingEvent};

/// A timer that a node has set, and that has not fired yet.
#[derive(Clone)]
pub(super) struct ActiveTimer {
    pub(super) timer: Timer,
    /// Refers to the event that will fire the timer. Resetting the timer replaces that event.
    pub(super) ticket: Ticket,
}

impl ActiveTimer {
    /// Whether the queued event with the number `id`, which fires `timer`, is the one that this timer is waiting for.
    /// It isn't if the timer has been reset since the event was queued.
    pub(super) fn is_fired_by(&self, id: Sequence, timer: &Timer) -> bool {
        self.ticket.sequence == id && self.timer == *timer
    }
}

/// A message that may not leave its sender until a write is durable.
#[derive(Clone, Debug)]
pub(super) struct ParkedMessage {
    pub(super) id: Sequence,
    /// The write that must be durable first.
    pub(super) needs: WriteNumber,
    /// Whether the message waits for all earlier writes, even those that the node has not synced. See
    /// [`SendWhen::WhenWritten`](kvs_process::process::SendWhen::WhenWritten).
    pub(super) needs_all_writes: bool,
    pub(super) envelope: Envelope,
}

/// The current activity of a node's disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DiskWork {
    Idle,
    /// The disk is flushing writes in the background, and no message or timer is waiting for them. The ticket refers to
    /// the event that completes this write-back, so that a sync can cancel it and take over.
    WritingBack(Ticket),
    /// Flushing writes that a message or timer waits for.
    Syncing,
}

/// A node's process, and everything else that the world keeps for that node.
#[derive(Clone)]
pub(super) struct NodeSlot {
    pub(super) process: Arc<Node>,
    pub(super) disk: Arc<Disk>,
    pub(super) is_up: bool,
    pub(super) is_paused: bool,
    /// How often the node has crashed.
    pub(super) incarnation: u32,
    pub(super) clock: Clock,
    /// The source of the process's random choices.
    pub(super) choices: Stream,
    pub(super) timers: Vec<ActiveTimer>,
    /// The outgoing messages that wait for the disk, oldest first.
    pub(super) parked: VecDeque<ParkedMessage>,
    /// The timers that fire when a write is durable, oldest first.
    pub(super) after_sync: VecDeque<(WriteNumber, Timer)>,
    pub(super) disk_work: DiskWork,
    /// Events that came due while the node was paused.
    pub(super) backlog: Vec<(Sequence, PendingEvent)>,
    /// The message or timer that the node is working on, followed by those that wait for their turn.
    pub(super) work_queue: VecDeque<(Sequence, PendingEvent)>,
    pub(super) time_worked: Span,
    /// How much longer than usual the node works on each message.
    pub(super) delay: Span,
}

impl NodeSlot {
    pub(super) fn new(node: u32, process: &Node, seed: u64, disk_options: &DiskOptions) -> Self {
        Self {
            process: Arc::new(process.clone()),
            disk: Arc::new(disk_options.new_disk()),
            is_up: true,
            is_paused: false,
            incarnation: 0,
            clock: Clock::EXACT,
            choices: Stream::new(seed, StreamPurpose::Node { node, incarnation: 0 }),
            timers: Vec::new(),
            parked: VecDeque::new(),
            after_sync: VecDeque::new(),
            disk_work: DiskWork::Idle,
            backlog: Vec::new(),
            work_queue: VecDeque::new(),
            time_worked: Span::ZERO,
            delay: Span::ZERO,
        }
    }
}
