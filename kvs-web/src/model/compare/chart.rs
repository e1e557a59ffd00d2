//! Computes the bar charts that show a measure, such as latency, over time.
//!
//! A chart has one horizontal *strip* for each run of a comparison. Time is divided into equal intervals, and a strip
//! has a bar for each interval in which something was measured.

use kvs_process::time::{Span, Time};
use kvs_sim::explore::{Measure, Sample};

use super::lanes::{Comparison, Lane};
use super::summary::format_span;

/// The height of one run's row of bars in a chart, in SVG units.
pub const HEIGHT: f64 = 100.0;
/// The space above the tallest bar, in SVG units.
const TOP_MARGIN: f64 = 4.0;
/// The least height of a bar whose value is not zero, in SVG units. This keeps small values visible.
const BAR_HEIGHT_MIN: f64 = 3.0;

/// Returns the title of a chart.
pub fn title(measure: Measure) -> &'static str {
    match measure {
        Measure::Availability => "Replies within a second",
        Measure::Latency => "Longest wait for a reply",
        Measure::Staleness => "Oldest value read",
        Measure::Convergence => "Different states among replicas",
    }
}

/// Returns the identifier by which tests and scripts find the measure's chart in the HTML.
pub fn name(measure: Measure) -> &'static str {
    match measure {
        Measure::Availability => "availability",
        Measure::Latency => "latency",
        Measure::Staleness => "staleness",
        Measure::Convergence => "convergence",
    }
}

/// Formats a sample with the unit of its measure.
pub fn format_sample(measure: Measure, sample: Option<Sample>) -> String {
    match (measure, sample) {
        (_, None) => "nothing".into(),
        (Measure::Availability, Some(sample)) => format!("{}%", sample.value),
        (Measure::Staleness, Some(Sample { value: 0, .. })) => "fresh".into(),
        (Measure::Latency | Measure::Staleness, Some(sample)) => format_span(Span::from_us(sample.value)),
        (Measure::Convergence, Some(sample)) => sample.value.to_string(),
    }
}

/// Returns the value at which a bar has its full height. It is the same for all runs, so that their bars can be
/// compared.
pub fn scale(measure: Measure, lanes: &[Lane]) -> u64 {
    let greatest = lanes
        .iter()
        .filter_map(Lane::measurements)
        .flat_map(|measurements| measurements.series(measure).iter().flatten())
        .map(|sample| sample.value)
        .max()
        .unwrap_or(0);
    match measure {
        Measure::Availability => 100,
        Measure::Latency | Measure::Staleness => greatest.max(1),
        Measure::Convergence => greatest.max(2),
    }
}

/// Returns the height of the bar for `value`, as a fraction of the full height.
fn filled_fraction(measure: Measure, value: u64, scale: u64) -> f64 {
    let baseline = match measure {
        // This measure counts the distinct states among the replicas. It is 1 when they all agree, so bars start from
        // 1.
        Measure::Convergence => 1,
        Measure::Availability | Measure::Latency | Measure::Staleness => 0,
    };
    value.saturating_sub(baseline) as f64 / scale.saturating_sub(baseline).max(1) as f64
}

/// Returns a series as an SVG path. Each interval is one unit wide. Intervals without a value are gaps.
pub fn outline(measure: Measure, samples: &[Option<Sample>], scale: u64) -> String {
    let mut path = String::new();
    for (index, sample) in samples.iter().enumerate() {
        let Some(sample) = sample else { continue };
        let mut height = filled_fraction(measure, sample.value, scale) * (HEIGHT - TOP_MARGIN);
        if sample.value > 0 {
            height = height.max(BAR_HEIGHT_MIN);
        }
        path.push_str(&format!(
            "M{index} {HEIGHT}V{:.1}H{}V{HEIGHT}Z",
            HEIGHT - height,
            index + 1
        ));
    }
    path
}

/// Returns the index of the interval that contains `time`.
pub fn interval_at(comparison: &Comparison, time: Time) -> usize {
    let interval_us = comparison.interval().as_us().max(1);
    let last = comparison.horizon().as_us().div_ceil(interval_us).saturating_sub(1);
    usize::try_from((time.as_us() / interval_us).min(last)).unwrap_or(0)
}

/// Returns the time that a click on an interval seeks to: the measured event, or the start of an empty interval.
pub fn seek_target(comparison: &Comparison, lane: usize, measure: Measure, interval: usize) -> Time {
    let measurements = comparison.lanes().get(lane).and_then(Lane::measurements);
    match measurements.and_then(|measurements| *measurements.series(measure).get(interval)?) {
        Some(sample) => sample.at,
        None => Time::ZERO + comparison.interval().saturating_mul(interval as u64),
    }
}
