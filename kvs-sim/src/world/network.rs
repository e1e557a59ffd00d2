//! The links between nodes: latency, loss, duplication and partitions.

use alloc::collections::VecDeque;

use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::process::NodeId;
use kvs_process::random::{Choose, Stream};
use kvs_process::store::LinkOptions;
use kvs_process::time::{Span, Time};

use super::Sequence;

/// A link from one node to another, in this direction only.
type Link = (NodeId, NodeId);

#[derive(Clone, Debug)]
pub(super) struct Network {
    everywhere: LinkOptions,
    /// The links with options of their own.
    pub(super) special: SortedMap<Link, LinkOptions>,
    pub(super) cut: SortedSet<Link>,
    /// When the last message on each FIFO link arrives.
    last_due: SortedMap<Link, Time>,
    /// The messages on each FIFO link, in the order in which they must arrive.
    lines: SortedMap<Link, VecDeque<Sequence>>,
    pub(super) random: Stream,
}

impl Network {
    pub(super) fn new(everywhere: LinkOptions, random: Stream) -> Self {
        let (last_due, lines) = (SortedMap::new(), SortedMap::new());
        Self { everywhere, special: SortedMap::new(), cut: SortedSet::new(), last_due, lines, random }
    }

    pub(super) fn options(&self, link: Link) -> &LinkOptions {
        // A fast path: `special` is nearly always empty, and this runs for every message.
        if self.special.is_empty() { &self.everywhere } else { self.special.get(&link).unwrap_or(&self.everywhere) }
    }

    pub(super) fn set_options_everywhere(&mut self, options: LinkOptions) {
        self.everywhere = options;
        self.special.clear();
    }

    pub(super) fn is_cut(&self, link: Link) -> bool {
        !self.cut.is_empty() && self.cut.contains(&link)
    }

    pub(super) fn is_lost(&mut self, link: Link) -> bool {
        let loss = self.options(link).loss;
        self.random.chance(loss)
    }

    pub(super) fn is_duplicated(&mut self, link: Link) -> bool {
        let duplication = self.options(link).duplication;
        self.random.chance(duplication)
    }

    /// Puts a new message at the end of the line, if the link keeps the order.
    pub(super) fn line_up(&mut self, link: Link, id: Sequence) {
        if self.options(link).fifo {
            self.lines.entry(link).or_default().push_back(id);
        }
    }

    /// Puts a copy right after its original, if that is in a line.
    pub(super) fn line_up_behind(&mut self, link: Link, original: Sequence, copy: Sequence) {
        if let Some(place) = self.place(link, original) {
            self.lines.entry(link).or_default().insert(place + 1, copy);
        }
    }

    /// Returns how many messages must arrive before this one. None if it is in no line.
    pub(super) fn place(&self, link: Link, id: Sequence) -> Option<usize> {
        self.lines.get(&link)?.iter().position(|other| *other == id)
    }

    pub(super) fn link_of(&self, id: Sequence) -> Option<Link> {
        self.lines.iter().find(|(_, line)| line.contains(&id)).map(|(link, _)| *link)
    }

    /// Takes a message out of its line. Returns the one that is first then.
    pub(super) fn leave_line(&mut self, link: Link, id: Sequence) -> Option<Sequence> {
        let place = self.place(link, id)?;
        let line = self.lines.get_mut(&link)?;
        line.remove(place);
        line.front().copied()
    }

    /// Returns when a message sent now arrives.
    pub(super) fn due(&mut self, link: Link, now: Time) -> Time {
        let options = *self.options(link);
        let spread = options.latency_max - options.latency_min;
        let spread_us = u32::try_from(spread.as_us()).unwrap_or(u32::MAX - 1);
        let due = now + options.latency_min + Span::from_us(u64::from(self.random.choose(spread_us + 1)));
        if !options.fifo {
            return due;
        }
        let last = self.last_due.entry(link).or_default();
        *last = due.max(*last + Span::from_us(1));
        *last
    }
}
