//! `Duration`, and the simulator's `Span`, `Instant` and `Time`.
//!
//! Each block is both compiled and interpreted. It must have the same value both ways, or panic both ways.

use std::time::Duration;

use kvs_process::process::NodeId;
use kvs_process::time::{Instant, Span, Time};

use crate::tests::same_as_rustc;

same_as_rustc! { spans_are_added_and_subtracted:
    {
        (Span::from_secs(1) - Span::from_ms(2) + Span::from_us(3), Span::ZERO - Span::from_ms(u64::MAX))
    }
}

same_as_rustc! { instants_and_times_differ_by_spans:
    {
        let span = Span::from(Duration::from_millis(2));
        ((Instant::START + span).since(Instant::START), span.as_us())
    }
    { ((Time::ZERO + Span::from_ms(1)).since(Time::from_us(5)), NodeId(2).index()) }
    {
        let span = Span::from_ms(3);
        let mut later = Instant::START + span * 3;
        later += 2 * span;
        later -= span / 2;
        (later - Instant::START, Instant::START - later, later - span, Time::from_us(9) - Time::from_us(2))
    }
}

same_as_rustc! { durations_are_scaled_and_converted:
    {
        let mut d = Duration::from_micros(500) * 3 + 2 * Duration::from_secs(1) / 4;
        d += Duration::ZERO;
        (d.as_micros(), d.as_millis(), (d * 9).as_secs(), (d - d).is_zero(), d.saturating_sub(d * 2).is_zero())
    }
    { (Duration::from_millis(100) / 3, Duration::MAX, Duration::from_nanos(7).as_nanos(), Span::from(Duration::MAX)) }
}

same_as_rustc! { duration_out_of_range_panics:
    { Duration::ZERO - Duration::from_secs(1) == Duration::ZERO }
    { Duration::MAX * 2 }
}
