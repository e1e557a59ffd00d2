//! Simulated time in whole microseconds, so that every platform computes the same times.
//!
//! A [`Time`] is a point in time: the simulation's own time, or the reading of a node's wall clock, which can be wrong
//! and can be set. An [`Instant`] is a reading of a node's monotonic clock. The types are separate so that **a timeout
//! can't be measured with a clock that can be set**: leases and timeouts use instants.
//!
//! The arithmetic operators match those of `std::time`, except that they saturate instead of panicking on overflow.

use core::fmt;
use core::ops::{Add, AddAssign, Div, Mul, Sub, SubAssign};
use core::time::Duration;

use serde::{Deserialize, Serialize};

const US_PER_MS: u64 = 1_000;
const US_PER_SEC: u64 = 1_000_000;

/// A point in time: microseconds since the start of the simulation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Time(u64);

/// A reading of a node's monotonic clock: microseconds since the node started. The clock can't be set, but it may run
/// too fast or too slow.
///
/// An instant is valid only on the node that read it, and only until that node restarts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Instant(u64);

/// A duration in microseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Span(u64);

impl Time {
    /// The start of every simulation.
    pub const ZERO: Self = Self(0);
    /// Later than any event.
    pub const MAX: Self = Self(u64::MAX);

    /// Creates the time `us` microseconds after the start.
    pub const fn from_us(us: u64) -> Self {
        Self(us)
    }

    /// Returns the microseconds since the start.
    pub const fn as_us(self) -> u64 {
        self.0
    }

    /// Returns the time that has passed since `earlier`; zero if `earlier` is in the future.
    pub const fn since(self, earlier: Self) -> Span {
        Span(self.0.saturating_sub(earlier.0))
    }

    /// Returns this time as shown by a clock that is `offset_us` microseconds fast (negative: slow).
    pub const fn shifted(self, offset_us: i64) -> Self {
        Self(self.0.saturating_add_signed(offset_us))
    }
}

impl Instant {
    /// The start of the node.
    pub const START: Self = Self(0);

    /// Returns the time that has passed since `earlier`; zero if `earlier` is in the future.
    pub const fn since(self, earlier: Self) -> Span {
        Span(self.0.saturating_sub(earlier.0))
    }
}

impl Span {
    /// A duration of zero.
    pub const ZERO: Self = Self(0);

    /// Creates a span of `us` microseconds.
    pub const fn from_us(us: u64) -> Self {
        Self(us)
    }

    /// Creates a span of `ms` milliseconds.
    pub const fn from_ms(ms: u64) -> Self {
        Self(ms.saturating_mul(US_PER_MS))
    }

    /// Creates a span of `secs` seconds.
    pub const fn from_secs(secs: u64) -> Self {
        Self(secs.saturating_mul(US_PER_SEC))
    }

    /// Returns the span in microseconds.
    pub const fn as_us(self) -> u64 {
        self.0
    }

    /// Returns the span multiplied by `times`.
    pub const fn saturating_mul(self, times: u64) -> Self {
        Self(self.0.saturating_mul(times))
    }
}

/// Rounds down to whole microseconds.
impl From<Duration> for Span {
    fn from(duration: Duration) -> Self {
        Self(u64::try_from(duration.as_micros()).unwrap_or(u64::MAX))
    }
}

/// Implements `+`, `-`, `+=` and `-=` with a [`Span`] on the right.
macro_rules! shift_by_span {
    ($($Type:ident),*) => {$(
        impl Add<Span> for $Type {
            type Output = Self;
            fn add(self, span: Span) -> Self {
                Self(self.0.saturating_add(span.0))
            }
        }

        impl Sub<Span> for $Type {
            type Output = Self;
            fn sub(self, span: Span) -> Self {
                Self(self.0.saturating_sub(span.0))
            }
        }

        impl AddAssign<Span> for $Type {
            fn add_assign(&mut self, span: Span) {
                *self = *self + span;
            }
        }

        impl SubAssign<Span> for $Type {
            fn sub_assign(&mut self, span: Span) {
                *self = *self - span;
            }
        }
    )*};
}

shift_by_span!(Time, Instant, Span);

impl Sub for Time {
    type Output = Span;
    fn sub(self, earlier: Self) -> Span {
        self.since(earlier)
    }
}

impl Sub for Instant {
    type Output = Span;
    fn sub(self, earlier: Self) -> Span {
        self.since(earlier)
    }
}

impl Mul<u32> for Span {
    type Output = Self;
    fn mul(self, times: u32) -> Self {
        self.saturating_mul(times.into())
    }
}

impl Mul<Span> for u32 {
    type Output = Span;
    fn mul(self, span: Span) -> Span {
        span * self
    }
}

/// Rounds down to whole microseconds. Panics if `parts` is 0.
impl Div<u32> for Span {
    type Output = Self;
    fn div(self, parts: u32) -> Self {
        Self(self.0 / u64::from(parts))
    }
}

/// Prints the exact value in the largest unit that fits: `1.25s`, `20ms`, `7us`.
impl fmt::Display for Span {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            0 => f.write_str("0s"),
            us @ 1..US_PER_MS => write!(f, "{us}us"),
            us @ US_PER_MS..US_PER_SEC => write_decimal(f, us, US_PER_MS, "ms"),
            us => write_decimal(f, us, US_PER_SEC, "s"),
        }
    }
}

impl fmt::Display for Time {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Span(self.0).fmt(f)
    }
}

/// Whether clocks with these speeds, in percent, differ by at most a tenth. Leases rely on this: a lease holder stops
/// using its lease after nine tenths of the granted time.
pub fn is_drift_tolerable(speeds: impl Iterator<Item = u32>) -> bool {
    let mut slowest = u32::MAX;
    let mut fastest = 0;
    for speed in speeds {
        slowest = slowest.min(speed);
        fastest = fastest.max(speed);
    }
    u64::from(fastest) * 9 <= u64::from(slowest) * 10
}

/// Writes `us / unit_us` with as many decimals as needed, then the unit.
fn write_decimal(f: &mut fmt::Formatter<'_>, us: u64, unit_us: u64, unit: &str) -> fmt::Result {
    write!(f, "{}", us / unit_us)?;

    let mut rest = us % unit_us;
    if rest > 0 {
        f.write_str(".")?;
        let mut place_value = unit_us / 10;
        while rest > 0 {
            write!(f, "{}", rest / place_value)?;
            rest %= place_value;
            place_value /= 10;
        }
    }
    f.write_str(unit)
}

#[cfg(test)]
mod tests {
    use alloc::string::ToString;

    use super::*;

    #[test]
    fn prints_the_shortest_exact_form() {
        let cases = [
            (0, "0s"),
            (7, "7us"),
            (20_000, "20ms"),
            (1_500, "1.5ms"),
            (1_250_000, "1.25s"),
            (60_000_001, "60.000001s"),
        ];
        for (us, text) in cases {
            assert_eq!(Span::from_us(us).to_string(), text);
        }
    }
}
