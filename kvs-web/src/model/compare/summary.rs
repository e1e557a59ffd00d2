//! Formats the summary below each run of a comparison: whether its guarantees held, and how well it served clients.

use kvs_check::Verdict;
use kvs_process::store::Guarantee;
use kvs_process::time::Span;
use kvs_sim::check::Judgment;
use kvs_sim::explore::{Measurements, ServedTime};

/// Whether a value is styled as good or bad.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rating {
    /// A plain measurement, or a result that the store makes no promise about.
    Neutral,
    /// A guarantee held.
    Good,
    /// The store broke a guarantee that it claims.
    Bad,
}

/// A labeled value in the summary of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SummaryRow {
    /// The identifier by which tests and scripts find the row in the HTML.
    pub name: &'static str,
    /// The name that the reader sees.
    pub label: &'static str,
    /// The formatted value.
    pub value: String,
    /// Explains what the value means.
    pub help: &'static str,
    /// Whether the value is good or bad.
    pub rating: Rating,
}

/// Returns the summary of a run. All runs have the same rows in the same order.
pub fn rows(measurements: &Measurements) -> Vec<SummaryRow> {
    vec![
        guarantees_row(&measurements.judgments),
        linearizability_row(&measurements.judgments),
        SummaryRow {
            name: "served",
            label: "Served during the faults",
            value: format_served_time(&measurements.served),
            help: "How much of the time clients got replies within a second while the faults lasted. Without faults, \
                   the whole run counts.",
            rating: Rating::Neutral,
        },
        SummaryRow {
            name: "answered",
            label: "Answered in the end",
            value: format_outcomes(measurements),
            help: "Covers the whole run, including replies that come after the faults. Failed requests had no effect. \
                   Unknown requests may or may not have taken effect.",
            rating: Rating::Neutral,
        },
        SummaryRow {
            name: "waited",
            label: "Reply time",
            value: format_latency(measurements),
            help: "How long clients waited for a reply: the median and the 99th percentile.",
            rating: Rating::Neutral,
        },
        SummaryRow {
            name: "stale",
            label: "Stale reads",
            value: format_stale_reads(measurements),
            help: "Reads that returned a value after an acknowledged write had replaced it, and the age of the oldest \
                   such value.",
            rating: Rating::Neutral,
        },
        SummaryRow {
            name: "messages",
            label: "Messages",
            value: format_messages(measurements),
            help: "All messages that were sent, divided by the number of operations.",
            rating: Rating::Neutral,
        },
    ]
}

fn guarantees_row(judgments: &[Judgment]) -> SummaryRow {
    let claimed = || judgments.iter().filter(|judgment| judgment.claim.is_some());
    let broken: Vec<&str> = claimed()
        .filter(|judgment| judgment.is_breach())
        .map(|judgment| judgment.guarantee.title())
        .collect();
    // Count the claims that no longer apply. A store may claim a guarantee only until a certain fault happens, such as
    // a crash.
    let ended = claimed().filter(|judgment| !judgment.ended_by.is_empty()).count();
    let all = claimed().count();

    let (value, rating) = if let Some((first, rest)) = broken.split_first() {
        let more = if rest.is_empty() {
            String::new()
        } else {
            format!(" and {} more", rest.len())
        };
        (format!("✕ broken: {first}{more}"), Rating::Bad)
    } else if ended == 0 {
        ("✓ kept".into(), Rating::Good)
    } else if ended == all {
        ("– no longer guaranteed after these faults".into(), Rating::Neutral)
    } else {
        (
            format!("✓ kept, but {ended} of {all} no longer apply after these faults"),
            Rating::Good,
        )
    };
    SummaryRow {
        name: "promises",
        label: "Guarantees",
        value,
        help: "The guarantees of this store, and whether this run kept them.",
        rating,
    }
}

fn linearizability_row(judgments: &[Judgment]) -> SummaryRow {
    let guarantee = Guarantee::Linearizability;
    let (value, rating) = match judgments.iter().find(|judgment| judgment.guarantee == guarantee) {
        Some(judgment) => describe_verdict(judgment),
        None => ("… not checked".into(), Rating::Neutral),
    };
    SummaryRow {
        name: "linearizable",
        label: "Linearizable",
        value,
        help: guarantee.meaning(),
        rating,
    }
}

/// Says whether a guarantee held. A violation is rated as bad only if the store still claims the guarantee.
fn describe_verdict(judgment: &Judgment) -> (String, Rating) {
    let (aside, rating_if_broken) = match judgment.claim {
        None => (" (not guaranteed)", Rating::Neutral),
        Some(_) if !judgment.ended_by.is_empty() => (" (no longer guaranteed)", Rating::Neutral),
        Some(_) => ("", Rating::Bad),
    };
    match judgment.verdict {
        Verdict::Holds => (format!("✓ yes{aside}"), Rating::Good),
        Verdict::Broken(_) => (format!("✕ no{aside}"), rating_if_broken),
        Verdict::Undecided(_) => ("… not decided".into(), Rating::Neutral),
    }
}

/// Says for how much of the time clients were served: all of them, or those on each side of a partition.
fn format_served_time(shares: &[ServedTime]) -> String {
    match shares {
        [minority, majority] if minority.to_string() == majority.to_string() => {
            format!("{minority} of the time on both sides")
        }
        [minority, majority] => format!("{minority} of the time on the minority side, {majority} on the majority side"),
        [all] => format!("{all} of the time"),
        _ => "no requests".into(),
    }
}

fn format_outcomes(measurements: &Measurements) -> String {
    let mut text = format!("{} of {} requests", measurements.answered, measurements.requested);
    for (count, word) in [
        (measurements.failed, "failed"),
        (measurements.unknown, "unknown"),
        (measurements.open(), "open"),
    ] {
        if count > 0 {
            text.push_str(&format!(", {count} {word}"));
        }
    }
    text
}

fn format_latency(measurements: &Measurements) -> String {
    match measurements.latency {
        Some(latency) => format!(
            "half within {}, 99% within {}",
            format_span(latency.p50),
            format_span(latency.p99)
        ),
        None => "no replies".into(),
    }
}

fn format_stale_reads(measurements: &Measurements) -> String {
    match measurements.stale {
        0 if measurements.reads == 0 => "no reads".into(),
        0 => format!("none of {}", measurements.reads),
        stale => format!(
            "{stale} of {}, up to {} old",
            measurements.reads,
            format_span(measurements.staleness)
        ),
    }
}

fn format_messages(measurements: &Measurements) -> String {
    match measurements.messages_per_ten_operations() {
        Some(tenths) => format!("{:.1} per operation", tenths as f64 / 10.0),
        None => measurements.messages.to_string(),
    }
}

/// Formats a span: in milliseconds below a second, otherwise in seconds with one decimal.
pub fn format_span(span: Span) -> String {
    let ms = span.as_us() / 1_000;
    if ms < 1_000 {
        format!("{ms} ms")
    } else {
        format!("{:.1} s", (ms / 100) as f64 / 10.0)
    }
}
