//! Deterministic randomness.
//!
//! Nodes have no random number generator of their own. Every random decision goes through the [`Choose`] trait, so the
//! code that runs a node controls the result. The simulator supplies a seeded [`Stream`], and a test can use an
//! [`Odometer`] to try every possible sequence of choices.

use alloc::vec::Vec;

use rand_core::{Rng, SeedableRng};
use rand_xoshiro::Xoshiro256PlusPlus;
use serde::{Deserialize, Deserializer, Serialize};
use xxhash_rust::xxh64::xxh64;

use crate::time::Span;

/// The number of fractional bits in the fixed-point result of [`Stream::exponential`].
const FRACTION_BITS: u32 = 32;

/// A source of numbers for the random choices of a [`Context`](crate::process::Context).
pub trait Choose {
    /// Returns a number from 0 up to, but not including, `bound`. A bound of 0 counts as 1.
    fn choose(&mut self, bound: u32) -> u32;
}

/// The purpose of a random stream. Each purpose has its own stream, so that an additional draw from one does not change
/// the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StreamPurpose {
    /// Latency, loss and duplication of messages.
    Network,
    /// The fate of unsynced writes when a node crashes.
    Disk,
    /// The choices of one incarnation of a node.
    Node {
        /// The node's number.
        node: u32,
        /// How many times the node had crashed before.
        incarnation: u32,
    },
    /// The choices of a test or a workload generator.
    Workload,
    /// The timing and contents of a client's requests in [open traffic](crate::message::open_traffic).
    Requests {
        /// The client's number.
        client: u32,
    },
}

/// A seeded stream of random numbers: xoshiro256++, which gives the same output on every platform.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stream(Xoshiro256PlusPlus);

impl Stream {
    /// A special seed with which all nodes draw the same numbers, even after a restart. Real nodes could do that by
    /// chance, so this seed exposes code that is safe only if random numbers never collide.
    pub const UNLUCKY_SEED: u64 = 0x0BAD_10CC_0BAD_10CC;

    /// Creates the stream for a purpose in a world with this seed.
    pub fn new(world_seed: u64, purpose: StreamPurpose) -> Self {
        let (tag, node, incarnation) = match purpose {
            StreamPurpose::Network => (1, 0, 0),
            StreamPurpose::Disk => (2, 0, 0),
            StreamPurpose::Node { .. } if world_seed == Self::UNLUCKY_SEED => (3, 0, 0),
            StreamPurpose::Node { node, incarnation } => (3, node, incarnation),
            StreamPurpose::Workload => (4, 0, 0),
            StreamPurpose::Requests { client } => (5, client, 0),
        };

        let mut bytes = [0; 12];
        bytes[..4].copy_from_slice(&u32::to_le_bytes(tag));
        bytes[4..8].copy_from_slice(&node.to_le_bytes());
        bytes[8..].copy_from_slice(&incarnation.to_le_bytes());
        Self(Xoshiro256PlusPlus::seed_from_u64(xxh64(&bytes, world_seed)))
    }

    /// Returns true with this probability.
    pub fn chance(&mut self, probability: Probability) -> bool {
        // Don't draw a number if the outcome is certain, so that a fault that is switched off doesn't advance the
        // stream.
        match probability.0 {
            0 => false,
            Probability::PPM_MAX => true,
            ppm => self.choose(Probability::PPM_MAX) < ppm,
        }
    }

    /// Returns a random waiting time until the next event of a Poisson process that averages `events` events per
    /// `span`.
    pub fn gap(&mut self, span: Span, events: u32) -> Span {
        let scaled_gap = u128::from(self.exponential()) * u128::from(span.as_us()) / u128::from(events.max(1));
        let gap_us = scaled_gap >> FRACTION_BITS;
        Span::from_us(u64::try_from(gap_us).unwrap_or(u64::MAX))
    }

    /// Returns a number from the exponential distribution with mean 1, in units of 2⁻³².
    ///
    /// After von Neumann 1951, "Various techniques used in connection with random digits". It only compares numbers, so
    /// there is no rounding that could differ between platforms.
    fn exponential(&mut self) -> u64 {
        let mut whole = 0;
        loop {
            // Draw numbers for as long as they decrease. If the first number is x, the length of this sequence is odd
            // with probability e⁻ˣ. In that case, x becomes the fractional part of the result.
            let first = self.choose(u32::MAX);
            let mut last = first;
            let mut is_length_odd = true;
            loop {
                let next = self.choose(u32::MAX);
                if next >= last {
                    break;
                }
                last = next;
                is_length_odd = !is_length_odd;
            }

            if is_length_odd {
                return (whole << FRACTION_BITS) + u64::from(first);
            }
            whole += 1;
        }
    }
}

impl Choose for Stream {
    fn choose(&mut self, bound: u32) -> u32 {
        // This is Lemire's multiply-and-shift method. Leaving out its rejection step means that every choice takes
        // exactly one draw, at the cost of a bias below bound / 2³².
        let draw = self.0.next_u64() >> 32;
        ((draw * u64::from(bound.max(1))) >> 32) as u32
    }
}

/// Enumerates all possible sequences of choices, one sequence per run. It counts like the odometer of a car, with a
/// wheel for each choice: the last wheel turns fastest, and carries over to the wheel before it.
///
/// The code under test must be deterministic: given the same earlier choices, it must always stop at the same point, or
/// ask for its next choice with the same bound.
#[derive(Clone, Debug, Default)]
pub struct Odometer {
    wheels: Vec<Wheel>,
    /// The index of the wheel that supplies the next choice of the current run.
    index: usize,
    runs: u64,
}

/// One choice of an [`Odometer`]. Over successive runs, `value` goes through `0..bound`.
#[derive(Clone, Copy, Debug)]
struct Wheel {
    value: u32,
    bound: u32,
}

impl Odometer {
    /// Advances to the next sequence of choices. Call this before every run, including the first. Returns false once
    /// all sequences have been tried.
    pub fn next_run(&mut self) -> bool {
        self.index = 0;
        self.runs += 1;
        if self.runs == 1 {
            return true;
        }

        while let Some(wheel) = self.wheels.last_mut() {
            if wheel.value + 1 < wheel.bound {
                wheel.value += 1;
                return true;
            }
            // This wheel has gone through all its values. Remove it instead of resetting it to 0, because the choice at
            // this position may have a different bound in the next run.
            self.wheels.pop();
        }
        false
    }

    /// Returns the number of this run, from 1.
    pub fn runs(&self) -> u64 {
        self.runs
    }
}

impl Choose for Odometer {
    fn choose(&mut self, bound: u32) -> u32 {
        if self.index == self.wheels.len() {
            self.wheels.push(Wheel {
                value: 0,
                bound: bound.max(1),
            });
        }
        let value = self.wheels[self.index].value;
        self.index += 1;
        value
    }
}

/// A probability in parts per million. Integers keep decisions free of floating-point differences.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Probability(#[serde(deserialize_with = "deserialize_clamped")] u32);

/// Deserializes parts per million, and clamps them to 100%. The input may come from a URL, so it can be any number.
fn deserialize_clamped<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u32, D::Error> {
    u32::deserialize(deserializer).map(|ppm| Probability::from_ppm(ppm).0)
}

impl Probability {
    /// Probability 0.
    pub const NEVER: Self = Self(0);
    const PPM_MAX: u32 = 1_000_000;

    /// Creates a probability from parts per million. More than a million counts as always.
    pub const fn from_ppm(ppm: u32) -> Self {
        Self(if ppm > Self::PPM_MAX { Self::PPM_MAX } else { ppm })
    }

    /// Creates a probability from percent. More than a hundred counts as always.
    pub const fn from_percent(percent: u32) -> Self {
        Self::from_ppm(percent.saturating_mul(Self::PPM_MAX / 100))
    }

    /// Returns the probability in parts per million.
    pub const fn as_ppm(self) -> u32 {
        self.0
    }
}

/// The source of randomness for generating requests in a `hunt`. The run's seed determines all choices.
///
/// Choose from a small set of values, such as three accounts, because most bugs need requests that touch the same data.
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
    /// Panics if `items` is empty.
    pub fn pick<T: Clone>(&mut self, items: &[T]) -> T {
        let count = u32::try_from(items.len()).unwrap_or(u32::MAX);
        items[self.below(count) as usize].clone()
    }

    /// Returns a number that is different for each request of the run, for example to write distinct values. It can be
    /// large: the requests at the end of a run, after the last fault, are numbered from 1,000,000.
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
        let first = draws(StreamPurpose::Node {
            node: 0,
            incarnation: 1,
        });
        assert_eq!(
            first,
            draws(StreamPurpose::Node {
                node: 0,
                incarnation: 1
            })
        );
        assert_ne!(
            first,
            draws(StreamPurpose::Node {
                node: 0,
                incarnation: 2
            })
        );
        assert_ne!(first, draws(StreamPurpose::Network));
    }

    #[test]
    fn odometer_enumerates_every_combination_once() {
        let mut odometer = Odometer::default();
        let mut seen = Vec::new();
        while odometer.next_run() {
            let first = odometer.choose(3);
            // The number of choices depends on the first one.
            let second = if first == 1 { odometer.choose(2) } else { 0 };
            seen.push((first, second));
        }
        assert_eq!(seen, [(0, 0), (1, 0), (1, 1), (2, 0)]);
    }

    #[test]
    fn choices_cover_the_whole_range() {
        let mut stream = Stream::new(7, StreamPurpose::Workload);
        let mut seen = [false; 5];
        for _ in 0..1_000 {
            seen[stream.choose(5) as usize] = true;
        }
        assert_eq!(seen, [true; 5]);
        assert_eq!(stream.choose(0), 0);
    }

    #[test]
    fn gaps_are_exponential() {
        let mut stream = Stream::new(1, StreamPurpose::Workload);
        let runs = 200_000_u64;
        let mean = 1_000_u64;
        let gaps: Vec<u64> = (0..runs).map(|_| stream.gap(Span::from_ms(50), 50).as_us()).collect();
        assert!((gaps.iter().sum::<u64>() / runs).abs_diff(mean) < 10);

        // The share of gaps that are at least n times the mean should be e⁻ⁿ, given here in thousandths.
        for (means, expected) in [(1, 368), (2, 135), (3, 50)] {
            let share = gaps.iter().filter(|gap| **gap >= means * mean).count() as u64 * 1_000 / runs;
            assert!(share.abs_diff(expected) <= 3, "{share} instead of {expected}");
        }
    }
}
