//! The options of a store's environment: its links, its disks, and how long its servers work on a message.

use alloc::string::ToString;

use crate::disk::{CrashFate, Disk, Honesty};
use crate::options::{Condition, DISKS, LINKS, LOAD, OptionSpec, Options, SAFETY, options};
use crate::random::Probability;
use crate::time::Span;

/// The condition under which the disk options have an effect: something must write to disk. That can be a journal, a
/// storage engine, a view service, or the protocol that orders a shard's requests.
pub(super) const DISK_IN_USE: &[Condition] = &[Condition::Any(&[
    Condition::Is("journal", "on"),
    Condition::IsNot("engine", "memory"),
    Condition::Is("views", "service"),
    Condition::Has("ordering"),
])];

options! {
    /// The options of a network link between two nodes.
    #[derive(Copy)]
    pub struct LinkOptions {
        /// The shortest time that a message takes to arrive.
        #[option(LINKS.named("latency-min", "Minimum latency").between(0, 10_000))]
        pub latency_min: Span = Span::from_ms(20),
        /// The longest time that a message takes to arrive.
        #[option(LINKS.named("latency-max", "Maximum latency").between(0, 10_000))]
        pub latency_max: Span = Span::from_ms(60),
        /// The chance that the network loses a message.
        #[option(LINKS.named("loss", "Loss"))]
        pub loss: Probability = Probability::NEVER,
        /// The chance that the network delivers a message twice.
        #[option(LINKS.named("duplication", "Duplication"))]
        pub duplication: Probability = Probability::NEVER,
        /// On: each link delivers messages in the order in which they were sent.
        // A message that waits for a disk sync counts as sent only when it actually leaves the node.
        #[option(LINKS.named("fifo", "Keep message order"))]
        pub fifo: bool = false,
    }
}

impl LinkOptions {
    /// Whether all values are within their ranges, and the minimum latency is not above the maximum.
    ///
    /// Options that were decoded from a shared URL need this check, because a URL can contain any values.
    pub fn is_valid(&self) -> bool {
        let is_in_range = |spec: &OptionSpec| {
            self.get(spec.name)
                .is_some_and(|value| spec.kind.parse(&value.to_string()) == Some(value))
        };
        self.latency_min <= self.latency_max && self.specs().into_iter().all(is_in_range)
    }
}

options! {
    /// The options of all disks in a world.
    #[derive(Copy)]
    pub struct DiskOptions {
        /// Whether the disk honors syncs. Reliable: a sync ends when the data is on disk. Ignored: the disk reports
        /// success immediately, and a power failure can lose the data.
        #[option(DISKS.named("disk", "Disk sync").only_with(DISK_IN_USE))]
        pub honesty: Honesty = Honesty::Honest,
        /// What a crash does to unsynced writes. Dropped: all are lost. Kept: all survive. Torn: they survive up to a
        /// point, and the last one is incomplete. Reordered: any of them can survive.
        #[option(DISKS.named("crash-fate", "Unsynced writes after a crash")
            .only_with(DISK_IN_USE)
            .varied(&["torn", "reordered"]))]
        pub crash_fate: CrashFate = CrashFate::Dropped,
        /// How long a disk sync takes.
        #[option(DISKS.named(DiskOptions::SYNC_LATENCY, "Sync time").between(0, 10_000).only_with(DISK_IN_USE))]
        pub sync_latency: Span = Span::from_ms(8),
        /// How long the disk takes to store unsynced writes on its own. A write that arrives during that time waits for
        /// the next round.
        #[option(DISKS.named("write-back", "Write-back delay")
            .between(1, 60_000)
            .only_with(DISK_IN_USE))]
        pub write_back: Span = Span::from_secs(2),
        /// On: a server notices damaged records. Off: it treats the first damaged record as the end of its data, and
        /// forgets the rest.
        #[option(SAFETY.named("find-damage", "Notice damaged disks").only_with(DISK_IN_USE))]
        pub finds_damage: bool = true,
    }
}

impl DiskOptions {
    /// The name of the option for [`sync_latency`](Self::sync_latency).
    pub const SYNC_LATENCY: &str = "sync-latency";

    /// Creates an empty disk.
    pub fn new_disk(&self) -> Disk {
        Disk::new(self.honesty).ignoring_damage(!self.finds_damage)
    }
}

options! {
    /// How long servers work on messages, and how many can wait.
    #[derive(Copy)]
    pub struct LoadOptions {
        /// How long a server works on a client's request. Meanwhile, other messages wait.
        #[option(LOAD.named("request-time", "Time per request").between(0, 1_000))]
        pub request_time: Span = Span::ZERO,
        /// How long a server works on a message that isn't a client's request.
        #[option(LOAD.named("message-time", "Time per message").between(0, 1_000))]
        pub message_time: Span = Span::ZERO,
        /// How many messages and timers can wait in a server's queue before the server drops requests. 0 means no
        /// limit.
        #[option(LOAD.named("queue-limit", "Queue limit").between(0, 100_000))]
        pub queue_limit: u32 = 0,
    }
}

impl LoadOptions {
    /// Whether a server with `waiting` events in its queue drops the next request.
    pub fn is_full(&self, waiting: usize) -> bool {
        self.queue_limit > 0 && waiting >= self.queue_limit as usize
    }
}
