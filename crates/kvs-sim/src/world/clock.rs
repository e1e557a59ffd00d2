//! The clocks of a simulated node, which can be set wrong or run at the wrong speed.

use kvs_process::process::ClockReadings;
use kvs_process::time::{Instant, Span, Time};

/// The speed of a clock that doesn't drift, in percent of true time.
pub(crate) const NORMAL_CLOCK_SPEED: u32 = 100;

/// The clocks of a node: a wall clock and a monotonic clock. The world itself counts true time, which nodes never see.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Clock {
    /// How far the wall clock is ahead of true time, in microseconds.
    pub(super) offset_us: i64,
    /// The speed of the monotonic clock, in percent of true time. Timers use this clock.
    speed: u32,
    /// The monotonic clock's reading at `since`.
    reading: Instant,
    /// When the node booted, or its clock speed last changed.
    since: Time,
}

impl Clock {
    /// The clocks of a node at the start of a simulation, both exact.
    pub(super) const EXACT: Self = Self {
        offset_us: 0,
        speed: NORMAL_CLOCK_SPEED,
        reading: Instant::START,
        since: Time::ZERO,
    };

    pub(super) fn speed(&self) -> u32 {
        self.speed
    }

    pub(super) fn read(&self, now: Time) -> ClockReadings {
        let elapsed = self.to_local_span(now.since(self.since));
        ClockReadings {
            now: self.reading + elapsed,
            wall: now.shifted(self.offset_us),
        }
    }

    /// Returns how far the monotonic clock advances during a span of true time.
    pub(super) fn to_local_span(self, true_span: Span) -> Span {
        Span::from_us(scaled(true_span.as_us(), self.speed, NORMAL_CLOCK_SPEED))
    }

    /// Resets the monotonic clock, as a reboot does. Its speed and the wall clock stay as they are.
    pub(super) fn restart(&mut self, now: Time) {
        self.reading = Instant::START;
        self.since = now;
    }

    /// Changes the speed of the monotonic clock from `now` on, without making its reading jump.
    pub(super) fn set_speed(&mut self, speed: u32, now: Time) {
        self.reading = self.read(now).now;
        self.since = now;
        self.speed = speed.max(1);
    }

    /// Returns how much true time passes until the monotonic clock has advanced by a span.
    pub(super) fn to_true_span(self, local_span: Span) -> Span {
        if self.speed == NORMAL_CLOCK_SPEED {
            return local_span;
        }
        // Rounded up, so that no timer fires early by its own node's clock.
        Span::from_us(scaled(local_span.as_us(), NORMAL_CLOCK_SPEED, self.speed).saturating_add(1))
    }
}

/// Returns `us * numerator / denominator`. The product can't overflow, and the result saturates.
fn scaled(us: u64, numerator: u32, denominator: u32) -> u64 {
    if numerator == denominator {
        return us;
    }
    let product = u128::from(us) * u128::from(numerator);
    u64::try_from(product / u128::from(denominator)).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn monotonic_clock_depends_on_speed_and_not_on_the_wall_clock() {
        let at = |ms: u64| Time::from_us(ms * 1_000);
        let reading_at = |clock: &Clock, ms: u64| clock.read(at(ms)).now.since(Instant::START);
        let mut clock = Clock::EXACT;
        assert_eq!(reading_at(&clock, 7), Span::from_ms(7));
        clock.set_speed(300, at(10));
        clock.offset_us = -3_600_000_000;
        assert_eq!(reading_at(&clock, 20), Span::from_ms(40));
        clock.set_speed(50, at(20));
        assert_eq!(reading_at(&clock, 30), Span::from_ms(45));
        clock.restart(at(30));
        assert_eq!(reading_at(&clock, 40), Span::from_ms(5));
    }

    #[test]
    fn waits_match_the_monotonic_clock_at_any_speed() {
        for speed in [1, 33, 90, 100, 110, 300] {
            let mut clock = Clock::EXACT;
            clock.set_speed(speed, Time::ZERO);
            for us in [0, 1, 7, 999, 1_000_000] {
                let wait = clock.to_true_span(Span::from_us(us));
                let local_us = clock.read(Time::ZERO + wait).now.since(Instant::START).as_us();
                assert!((us..=us + 4).contains(&local_us), "{us} at {speed} %: {local_us}");
            }
        }
    }
}
