//! The only source of randomness: numbers below a bound, supplied by the caller of a step.
//!
//! The simulator takes them from a seeded [`Stream`]. A test or an exhaustive search can supply its own.

use alloc::vec::Vec;

use rand_core::{Rng, SeedableRng};
use rand_xoshiro::Xoshiro256PlusPlus;
use serde::{Deserialize, Deserializer, Serialize};
use xxhash_rust::xxh64::xxh64;

use crate::time::Span;

/// A source of numbers for the random choices of a [`Context`](crate::process::Context).
pub trait Choose {
    /// Returns a number from 0 up to, but not including, `bound`. A bound of 0 counts as 1.
    fn choose(&mut self, bound: u32) -> u32;
}

/// The purpose of a random stream. Each purpose has its own stream, so that an additional draw from one does not change
/// the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// Latency, loss and duplication of messages.
    Network,
    /// The fate of unsynced writes when a node crashes.
    Disk,
    /// The choices of one incarnation of a node.
    Node {
        /// The node's number.
        node: u32,
        /// How often the node had crashed before.
        incarnation: u32,
    },
    /// The choices of a test or a workload generator.
    Workload,
    /// Open traffic: when a client sends requests, and what for.
    Requests {
        /// The client's number.
        client: u32,
    },
}

/// A seeded stream of random numbers: xoshiro256++, which gives the same output on every platform.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stream(Xoshiro256PlusPlus);

impl Stream {
    /// In a world with this seed, all nodes draw the same numbers, also after a restart. That is possible, however
    /// unlikely, so it refutes code whose safety relies on luck.
    pub const UNLUCKY_SEED: u64 = 0x0BAD_10CC_0BAD_10CC;

    /// Creates the stream for a purpose in a world with this seed.
    pub fn new(world_seed: u64, purpose: Purpose) -> Self {
        let (tag, node, incarnation) = match purpose {
            Purpose::Network => (1, 0, 0),
            Purpose::Disk => (2, 0, 0),
            Purpose::Node { .. } if world_seed == Self::UNLUCKY_SEED => (3, 0, 0),
            Purpose::Node { node, incarnation } => (3, node, incarnation),
            Purpose::Workload => (4, 0, 0),
            Purpose::Requests { client } => (5, client, 0),
        };
        let mut bytes = [0; 12];
        bytes[..4].copy_from_slice(&u32::to_le_bytes(tag));
        bytes[4..8].copy_from_slice(&node.to_le_bytes());
        bytes[8..].copy_from_slice(&incarnation.to_le_bytes());
        Self(Xoshiro256PlusPlus::seed_from_u64(xxh64(&bytes, world_seed)))
    }

    /// Returns true with this probability.
    pub fn chance(&mut self, probability: Probability) -> bool {
        // Certain outcomes draw no number, so that a perfect network does not change the stream.
        match probability.0 {
            0 => false,
            Probability::WHOLE => true,
            ppm => self.choose(Probability::WHOLE) < ppm,
        }
    }

    /// Returns the time until the next event, if on average `events` of them happen in this span, at random moments (a
    /// Poisson process).
    pub fn gap(&mut self, span: Span, events: u32) -> Span {
        let gap = u128::from(self.exponential()) * u128::from(span.as_us()) / u128::from(events.max(1));
        Span::from_us(u64::try_from(gap >> 32).unwrap_or(u64::MAX))
    }

    /// Returns a number from the exponential distribution with mean 1, in units of 2⁻³².
    ///
    /// After von Neumann 1951, "Various techniques used in connection with random digits". It only compares numbers, so
    /// there is no rounding that could differ between platforms.
    fn exponential(&mut self) -> u64 {
        let mut whole = 0;
        loop {
            // The length of a falling sequence of random numbers is odd with probability e⁻ˣ, where x is the first one.
            let first = self.choose(u32::MAX);
            let (mut last, mut is_odd) = (first, true);
            loop {
                let next = self.choose(u32::MAX);
                if next >= last {
                    break;
                }
                (last, is_odd) = (next, !is_odd);
            }
            if is_odd {
                return (whole << 32) + u64::from(first);
            }
            whole += 1;
        }
    }
}

impl Choose for Stream {
    fn choose(&mut self, bound: u32) -> u32 {
        // Lemire's multiplication without the rejection step: a bias below bound / 2^32, and always one draw.
        let draw = self.0.next_u64() >> 32;
        ((draw * u64::from(bound.max(1))) >> 32) as u32
    }
}

/// Supplies every possible sequence of choices, one sequence per run, so that the runs together are exhaustive.
///
/// Whether a run makes another choice, and the bound of that choice, may depend only on its earlier choices.
#[derive(Clone, Debug, Default)]
pub struct Odometer {
    /// The choices of this run, each as the chosen number and its bound.
    wheels: Vec<(u32, u32)>,
    index: usize,
    runs: u64,
}

impl Odometer {
    /// Starts the next run. Must be called before the first run, too. Returns false after the last one.
    pub fn turn(&mut self) -> bool {
        self.index = 0;
        self.runs += 1;
        if self.runs == 1 {
            return true;
        }
        while self.wheels.pop_if(|(answer, bound)| *answer + 1 >= *bound).is_some() {}
        self.wheels.last_mut().map(|(answer, _)| *answer += 1).is_some()
    }

    /// Returns the number of this run, from 1.
    pub fn runs(&self) -> u64 {
        self.runs
    }
}

impl Choose for Odometer {
    fn choose(&mut self, bound: u32) -> u32 {
        if self.index == self.wheels.len() {
            self.wheels.push((0, bound.max(1)));
        }
        self.index += 1;
        self.wheels[self.index - 1].0
    }
}

/// A probability in parts per million. Integers keep decisions free of floating-point differences.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Probability(#[serde(deserialize_with = "at_most_whole")] u32);

/// Reads a probability. A link can contain any number.
fn at_most_whole<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u32, D::Error> {
    u32::deserialize(deserializer).map(|ppm| Probability::from_ppm(ppm).0)
}

impl Probability {
    /// Probability 0.
    pub const NEVER: Self = Self(0);
    const WHOLE: u32 = 1_000_000;

    /// Creates a probability from parts per million. More than a million counts as always.
    pub const fn from_ppm(ppm: u32) -> Self {
        Self(if ppm > Self::WHOLE { Self::WHOLE } else { ppm })
    }

    /// Creates a probability from percent. More than a hundred counts as always.
    pub const fn from_percent(percent: u32) -> Self {
        Self::from_ppm(percent.saturating_mul(10_000))
    }

    /// Returns the probability in parts per million.
    pub const fn as_ppm(self) -> u32 {
        self.0
    }
}

/// Random choices for the requests of a `hunt`. They follow from the run's seed.
///
/// Choose from few values, such as three accounts: bugs show when requests meet.
pub struct Random<'a> {
    #[doc(hidden)]
    pub source: &'a mut dyn Choose,
    #[doc(hidden)]
    pub number: u32,
}

impl Random<'_> {
    /// Returns a number from 0 up to, but not including, `bound`; 0 if `bound` is 0.
    pub fn below(&mut self, bound: u32) -> u32 {
        self.source.choose(bound)
    }

    /// Returns one of these items.
    ///
    /// # Panics
    ///
    /// Panics if there is none.
    pub fn pick<T: Clone>(&mut self, items: &[T]) -> T {
        items[self.below(u32::try_from(items.len()).unwrap_or(u32::MAX)) as usize].clone()
    }

    /// Returns the number of the request that is being made. No other request of the run has it. The requests
    /// after the last fault count from 1,000,000.
    pub fn unique(&self) -> u32 {
        self.number
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn streams_are_reproducible_and_independent() {
        let draws = |purpose| {
            let mut stream = Stream::new(42, purpose);
            [(); 4].map(|()| stream.choose(1_000))
        };
        let first = draws(Purpose::Node { node: 0, incarnation: 1 });
        assert_eq!(first, draws(Purpose::Node { node: 0, incarnation: 1 }));
        assert_ne!(first, draws(Purpose::Node { node: 0, incarnation: 2 }));
        assert_ne!(first, draws(Purpose::Network));
    }

    #[test]
    fn odometer_enumerates_every_combination_once() {
        let (mut odometer, mut seen) = (Odometer::default(), Vec::new());
        while odometer.turn() {
            let first = odometer.choose(3);
            // The number of choices depends on the first one.
            let second = if first == 1 { odometer.choose(2) } else { 0 };
            seen.push((first, second));
        }
        assert_eq!(seen, [(0, 0), (1, 0), (1, 1), (2, 0)]);
    }

    #[test]
    fn choices_cover_the_whole_range() {
        let mut stream = Stream::new(7, Purpose::Workload);
        let mut seen = [false; 5];
        for _ in 0..1_000 {
            seen[stream.choose(5) as usize] = true;
        }
        assert_eq!(seen, [true; 5]);
        assert_eq!(stream.choose(0), 0);
    }

    #[test]
    fn gaps_are_exponential() {
        let mut stream = Stream::new(1, Purpose::Workload);
        let (runs, mean) = (200_000_u64, 1_000_u64);
        let gaps: Vec<u64> = (0..runs).map(|_| stream.gap(Span::from_ms(50), 50).as_us()).collect();
        assert!((gaps.iter().sum::<u64>() / runs).abs_diff(mean) < 10);
        // e⁻¹, e⁻² and e⁻³, in thousandths.
        for (means, expected) in [(1, 368), (2, 135), (3, 50)] {
            let share = gaps.iter().filter(|gap| **gap >= means * mean).count() as u64 * 1_000 / runs;
            assert!(share.abs_diff(expected) <= 3, "{share} instead of {expected}");
        }
    }
}
