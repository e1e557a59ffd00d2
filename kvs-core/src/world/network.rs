//! The links between nodes: latency, loss, duplication and partitions.

use alloc::string::ToString;

use crate::choice::{Choose, Probability, Stream};
use crate::options::{LINKS, NamedOptions, OptionSpec, options};
use crate::process::NodeId;
use crate::sorted::{SortedMap, SortedSet};
use crate::time::{Span, Time};

options! {
    /// The options of a link.
    #[derive(Copy)]
    pub struct LinkOptions {
        /// The shortest time that a message takes.
        #[option(LINKS.named("latency-min", "Minimum latency").between(0, 10_000))]
        pub latency_min: Span = Span::from_ms(20),
        /// The longest time that a message takes.
        #[option(LINKS.named("latency-max", "Maximum latency").between(0, 10_000))]
        pub latency_max: Span = Span::from_ms(60),
        /// How likely the network loses a message.
        #[option(LINKS.named("loss", "Loss"))]
        pub loss: Probability = Probability::NEVER,
        /// How likely the network delivers a message twice.
        #[option(LINKS.named("duplication", "Duplication"))]
        pub duplication: Probability = Probability::NEVER,
        /// On: each link delivers messages in the order in which they were sent.
        // If not, a fast message can overtake a slow one.
        #[option(LINKS.named("fifo", "Keep message order"))]
        pub fifo: bool = false,
    }
}

impl LinkOptions {
    /// Whether all values are in the ranges of their options, and the minimum latency is not above the maximum. Options in a link to the page
    /// can have any values.
    pub(crate) fn is_valid(&self) -> bool {
        let is_in_range = |spec: &OptionSpec| {
            self.get(spec.name).is_some_and(|value| spec.kind.parse(&value.to_string()) == Some(value))
        };
        self.latency_min <= self.latency_max && Self::OPTIONS.iter().all(is_in_range)
    }
}

/// A link from one node to another, in this direction only.
type Link = (NodeId, NodeId);

#[derive(Clone, Debug)]
pub(super) struct Network {
    everywhere: LinkOptions,
    /// The links with options of their own.
    special: SortedMap<Link, LinkOptions>,
    cut: SortedSet<Link>,
    /// When the last message on each FIFO link arrives.
    last_due: SortedMap<Link, Time>,
    random: Stream,
}

impl Network {
    pub(super) fn new(everywhere: LinkOptions, random: Stream) -> Self {
        Self { everywhere, special: SortedMap::new(), cut: SortedSet::new(), last_due: SortedMap::new(), random }
    }

    pub(super) fn options(&self, link: Link) -> &LinkOptions {
        // A fast path: `special` is nearly always empty, and this runs for every message.
        if self.special.is_empty() { &self.everywhere } else { self.special.get(&link).unwrap_or(&self.everywhere) }
    }

    pub(super) fn set_options_everywhere(&mut self, options: LinkOptions) {
        self.everywhere = options;
        self.special.clear();
    }

    pub(super) fn set_options(&mut self, link: Link, options: LinkOptions) {
        self.special.insert(link, options);
    }

    pub(super) fn is_cut(&self, link: Link) -> bool {
        !self.cut.is_empty() && self.cut.contains(&link)
    }

    pub(super) fn cut(&mut self, link: Link) {
        self.cut.insert(link);
    }

    pub(super) fn heal(&mut self, link: Link) {
        self.cut.remove(&link);
    }

    pub(super) fn heal_everything(&mut self) {
        self.cut.clear();
    }

    pub(super) fn cuts(&self) -> impl Iterator<Item = Link> {
        self.cut.iter().copied()
    }

    pub(super) fn is_lost(&mut self, link: Link) -> bool {
        let loss = self.options(link).loss;
        self.random.chance(loss)
    }

    pub(super) fn is_duplicated(&mut self, link: Link) -> bool {
        let duplication = self.options(link).duplication;
        self.random.chance(duplication)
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
