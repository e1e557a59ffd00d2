//! Hybrid logical clocks, whose timestamps respect causality and stay close to wall-clock time.
//!
//! See Kulkarni et al., *Logical Physical Clocks*, OPODIS 2014.

use core::fmt;

use serde::{Deserialize, Serialize};

use crate::time::{Span, Time};

/// A timestamp of a hybrid logical clock: the latest clock reading that its writer had seen, and a counter for writes
/// with the same reading.
///
/// A write gets a greater timestamp than everything its writer had seen, even if the writer's clock is slow. In that
/// case it increments `count` and leaves `time` unchanged, so timestamps never run ahead of the fastest clock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct HybridTimestamp {
    /// The latest wall-clock reading that the writer had seen. Kulkarni et al. call it `l`.
    pub time: Time,
    /// The number of earlier writes with the same `time`. Kulkarni et al. call it `c`.
    pub count: u32,
}

impl HybridTimestamp {
    /// Returns the timestamp of a write that follows `self`, on a node whose clock shows `now`.
    #[must_use]
    pub fn next(self, now: Time) -> Self {
        if now > self.time {
            return Self { time: now, count: 0 };
        }
        match self.count.checked_add(1) {
            Some(count) => Self { count, ..self },
            // The counter is exhausted, so only a later time can make the timestamp greater.
            None => Self {
                time: self.time + Span::from_us(1),
                count: 0,
            },
        }
    }
}

impl fmt::Display for HybridTimestamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.time)?;
        if self.count > 0 {
            write!(f, " (write {} of that time)", self.count + 1)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Theorems 1 and 3 of the paper: a later write has a greater timestamp, and no timestamp is ahead of the fastest
    /// clock.
    #[test]
    fn timestamps_respect_causality_and_stay_close_to_the_clocks() {
        // Two replicas reply to each other 1,000 times in 1,000 µs. The clock of the second is 300 µs slow.
        let mut last = HybridTimestamp::default();
        for now in 1_000..2_000 {
            let clock = if now % 2 == 0 { now } else { now - 300 };
            let next = last.next(Time::from_us(clock));
            assert!(next > last && next.time <= Time::from_us(now), "{last} {next}");
            last = next;
        }
        assert!(
            last.time >= Time::from_us(1_998),
            "it has kept up with the faster clock: {last}"
        );

        let full = HybridTimestamp {
            time: Time::from_us(7),
            count: u32::MAX,
        };
        assert!(full.next(Time::ZERO) > full);
    }
}
