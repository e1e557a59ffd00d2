//! The links between nodes: latency, loss, duplication and partitions.
//!
//! The network randomly decides each message's latency, loss and duplication, but doesn't store the messages
//! themselves. For FIFO links, it tracks the order of their IDs, because arrival times alone can't preserve that order
//! once a message is held or duplicated by hand.

use alloc::collections::{BTreeMap, BTreeSet, VecDeque};

use kvs_process::data::SortedMap;
use kvs_process::process::NodeId;
use kvs_process::random::{Choose, Stream};
use kvs_process::store::LinkOptions;
use kvs_process::store::invariant::Sequence;
use kvs_process::time::{Span, Time};

/// A link from one node to another, in this direction only.
type DirectedLink = (NodeId, NodeId);

#[derive(Clone, Debug)]
pub(super) struct NetworkState {
    default_options: LinkOptions,
    // One input can change thousands of links, which would take quadratic time in a sorted list.
    /// The options of the links that don't use `default_options`.
    pub(super) overrides: BTreeMap<DirectedLink, LinkOptions>,
    pub(super) cut: BTreeSet<DirectedLink>,
    /// When the last message on each FIFO link arrives.
    last_due: SortedMap<DirectedLink, Time>,
    /// The messages on each FIFO link, in the order in which they must arrive.
    fifo_queues: SortedMap<DirectedLink, VecDeque<Sequence>>,
    pub(super) random: Stream,
}

impl NetworkState {
    pub(super) fn new(default_options: LinkOptions, random: Stream) -> Self {
        Self {
            default_options,
            overrides: BTreeMap::new(),
            cut: BTreeSet::new(),
            last_due: SortedMap::new(),
            fifo_queues: SortedMap::new(),
            random,
        }
    }

    pub(super) fn options(&self, link: DirectedLink) -> &LinkOptions {
        // A fast path: `overrides` is nearly always empty, and this runs for every message.
        if self.overrides.is_empty() {
            &self.default_options
        } else {
            self.overrides.get(&link).unwrap_or(&self.default_options)
        }
    }

    pub(super) fn set_options_everywhere(&mut self, options: LinkOptions) {
        self.default_options = options;
        self.overrides.clear();
    }

    pub(super) fn is_cut(&self, link: DirectedLink) -> bool {
        !self.cut.is_empty() && self.cut.contains(&link)
    }

    pub(super) fn draw_loss(&mut self, link: DirectedLink) -> bool {
        let loss = self.options(link).loss;
        self.random.chance(loss)
    }

    pub(super) fn draw_duplication(&mut self, link: DirectedLink) -> bool {
        let duplication = self.options(link).duplication;
        self.random.chance(duplication)
    }

    /// Records that a new message must arrive after all others on its link. Does nothing unless the link is FIFO.
    pub(super) fn push_fifo(&mut self, link: DirectedLink, id: Sequence) {
        if self.options(link).fifo {
            self.fifo_queues.entry(link).or_default().push_back(id);
        }
    }

    /// Records that a duplicate must arrive right after its original, if the original is on a FIFO link.
    pub(super) fn insert_fifo_after(&mut self, link: DirectedLink, original: Sequence, copy: Sequence) {
        if let Some(position) = self.fifo_position(link, original) {
            self.fifo_queues.entry(link).or_default().insert(position + 1, copy);
        }
    }

    /// Returns how many messages are ahead of the message `id`, or `None` if it is not in the link's FIFO queue.
    pub(super) fn fifo_position(&self, link: DirectedLink, id: Sequence) -> Option<usize> {
        self.fifo_queues.get(&link)?.iter().position(|other| *other == id)
    }

    pub(super) fn fifo_link_of(&self, id: Sequence) -> Option<DirectedLink> {
        self.fifo_queues
            .iter()
            .find(|(_, queue)| queue.contains(&id))
            .map(|(link, _)| *link)
    }

    /// Removes a message from its FIFO queue, and returns the message that is now at the front.
    pub(super) fn remove_fifo(&mut self, link: DirectedLink, id: Sequence) -> Option<Sequence> {
        let position = self.fifo_position(link, id)?;
        let queue = self.fifo_queues.get_mut(&link)?;
        queue.remove(position);
        queue.front().copied()
    }

    /// Draws a latency uniformly from the link's range, and returns when a message that is sent `now` arrives.
    pub(super) fn draw_arrival_time(&mut self, link: DirectedLink, now: Time) -> Time {
        let options = *self.options(link);
        let spread = options.latency_max - options.latency_min;
        let spread_us = u32::try_from(spread.as_us()).unwrap_or(u32::MAX - 1);
        let jitter = Span::from_us(u64::from(self.random.choose(spread_us + 1)));
        let due = now + options.latency_min + jitter;
        if !options.fifo {
            return due;
        }

        // On a FIFO link, a message with a short latency must not overtake the previous message.
        let last = self.last_due.entry(link).or_default();
        *last = due.max(*last + Span::from_us(1));
        *last
    }
}
