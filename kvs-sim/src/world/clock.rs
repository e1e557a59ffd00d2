use kvs_process::process::ClockReadings;
use kvs_process::time::{Instant, Span, Time};

/// The clocks of a node: a wall clock and a monotonic clock. The world itself counts true time, which nodes never see.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Clock {
    /// How far the wall clock is ahead of true time, in microseconds.
    pub(super) offset_us: i64,
    /// The speed of the monotonic clock, in percent of true time. Timers use this clock.
    speed: u32,
    /// The monotonic clock's reading at `since`.
    counted: Instant,
    /// When the node booted, or its clock speed last changed.
    since: Time,
}

impl Clock {
    /// The clocks of a node at the start of a simulation, both exact.
    pub(super) const RIGHT: Self = Self { offset_us: 0, speed: 100, counted: Instant::START, since: Time::ZERO };

    pub(super) fn speed(&self) -> u32 {
        self.speed
    }

    pub(super) fn read(&self, now: Time) -> ClockReadings {
        ClockReadings { now: self.counted + self.counted_in(now.since(self.since)), wall: now.shifted(self.offset_us) }
    }

    /// Returns how far the monotonic clock advances during a span of true time.
    pub(super) fn counted_in(&self, passed: Span) -> Span {
        Span::from_us(scaled(passed.as_us(), self.speed, 100))
    }

    pub(super) fn restart(&mut self, now: Time) {
        (self.counted, self.since) = (Instant::START, now);
    }

    pub(super) fn set_speed(&mut self, speed: u32, now: Time) {
        (self.counted, self.since) = (self.read(now).now, now);
        self.speed = speed.max(1);
    }

    /// Returns how much true time passes until the monotonic clock has advanced by a span.
    pub(super) fn until(&self, counted: Span) -> Span {
        if self.speed == 100 {
            return counted;
        }
        // Rounded up, so that no timer fires early by its own node's clock.
        Span::from_us(scaled(counted.as_us(), 100, self.speed).saturating_add(1))
    }
}

/// Returns `us * times / by`, without overflow in between.
fn scaled(us: u64, times: u32, by: u32) -> u64 {
    if times == by {
        return us;
    }
    u64::try_from(u128::from(us) * u128::from(times) / u128::from(by)).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stopwatch_depends_on_speed_and_not_on_the_wall_clock() {
        let at = |ms: u64| Time::from_us(ms * 1_000);
        let shown = |clock: &Clock, ms: u64| clock.read(at(ms)).now.since(Instant::START);
        let mut clock = Clock::RIGHT;
        assert_eq!(shown(&clock, 7), Span::from_ms(7));
        clock.set_speed(300, at(10));
        clock.offset_us = -3_600_000_000;
        assert_eq!(shown(&clock, 20), Span::from_ms(40));
        clock.set_speed(50, at(20));
        assert_eq!(shown(&clock, 30), Span::from_ms(45));
        clock.restart(at(30));
        assert_eq!(shown(&clock, 40), Span::from_ms(5));
    }

    #[test]
    fn waits_match_the_stopwatch_at_any_speed() {
        for speed in [1, 33, 90, 100, 110, 300] {
            let mut clock = Clock::RIGHT;
            clock.set_speed(speed, Time::ZERO);
            for us in [0, 1, 7, 999, 1_000_000] {
                let wait = clock.until(Span::from_us(us));
                let counted = clock.read(Time::ZERO + wait).now.since(Instant::START).as_us();
                assert!((us..=us + 4).contains(&counted), "{us} at {speed} %: {counted}");
            }
        }
    }
}
