//! Formats the figures of a run, which are shown below its picture.

use kvs_check::Verdict;
use kvs_process::store::Guarantee;
use kvs_process::time::Span;
use kvs_sim::check::Judgment;
use kvs_sim::explore::{Measurements, ServedTime};

/// Whether a figure is good or bad.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tone {
    /// Neither.
    Plain,
    /// Good.
    Fine,
    /// Bad.
    Trouble,
}

/// A figure of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row {
    /// The name for tests and scripts.
    pub name: &'static str,
    /// The label.
    pub label: &'static str,
    /// The value.
    pub value: String,
    /// One sentence that explains the figure.
    pub help: &'static str,
    /// Whether the value is good or bad.
    pub tone: Tone,
}

/// Explains for how much of the time clients were served.
pub const SERVED: &str = "How much of the time clients got replies within a second while the faults lasted. Without \
    faults, the whole run counts.";

/// Returns all figures. Every run has the same ones, in the same order.
pub fn rows(figures: &Measurements) -> Vec<Row> {
    let row = |name, label, (value, tone): (String, Tone), help| Row { name, label, value, help, tone };
    let judgements = &figures.judgements;
    vec![
        row(
            "promises",
            "Guarantees",
            guarantees(judgements),
            "The guarantees of this store, and whether this run kept them.",
        ),
        row("linearizable", "Linearizable", linearizable(judgements), Guarantee::Linearizability.meaning()),
        row("served", "Served during the faults", (served(&figures.served), Tone::Plain), SERVED),
        row(
            "answered",
            "Answered in the end",
            answered(figures),
            "Covers the whole run, including replies that come after the faults. Failed requests had no effect. \
             Unknown requests may or may not have taken effect.",
        ),
        row(
            "waited",
            "Reply time",
            waited(figures),
            "How long clients waited for a reply: the median and the 99th percentile.",
        ),
        row(
            "stale",
            "Stale reads",
            stale(figures),
            "Reads that returned a value after an acknowledged write had replaced it, and the age of the oldest such \
             value.",
        ),
        row(
            "messages",
            "Messages",
            messages(figures),
            "All messages that were sent, divided by the number of operations.",
        ),
    ]
}

fn guarantees(judgements: &[Judgment]) -> (String, Tone) {
    let titles = |which: fn(&Judgment) -> bool| -> Vec<&str> {
        let promised = judgements.iter().filter(|judgement| judgement.claim.is_some() && which(judgement));
        promised.map(|judgement| judgement.guarantee.title()).collect()
    };
    let broken = titles(Judgment::is_breach);
    if let Some((first, rest)) = broken.split_first() {
        let more = if rest.is_empty() { String::new() } else { format!(" and {} more", rest.len()) };
        return (format!("✕ broken: {first}{more}"), Tone::Trouble);
    }
    let ended = titles(|judgement| !judgement.ended_by.is_empty()).len();
    let all = titles(|_| true).len();
    match ended {
        0 => ("✓ kept".into(), Tone::Fine),
        _ if ended == all => ("– no longer guaranteed after these faults".into(), Tone::Plain),
        _ => (format!("✓ kept, but {ended} of {all} no longer apply after these faults"), Tone::Fine),
    }
}

fn linearizable(judgements: &[Judgment]) -> (String, Tone) {
    let judgement = judgements.iter().find(|judgement| judgement.guarantee == Guarantee::Linearizability);
    let Some(Judgment { claim, ended_by, verdict, .. }) = judgement else {
        return ("… not checked".into(), Tone::Plain);
    };
    let aside = match claim {
        None => " (not guaranteed)",
        Some(_) if !ended_by.is_empty() => " (no longer guaranteed)",
        Some(_) => "",
    };
    match verdict {
        Verdict::Holds => (format!("✓ yes{aside}"), Tone::Fine),
        Verdict::Broken(_) => (format!("✕ no{aside}"), if aside.is_empty() { Tone::Trouble } else { Tone::Plain }),
        Verdict::Undecided(_) => ("… not decided".into(), Tone::Plain),
    }
}

/// Says for how much of the time clients were served: all of them, or those on each side of a partition.
pub fn served(shares: &[ServedTime]) -> String {
    match shares {
        [few, rest] if few.to_string() == rest.to_string() => format!("{few} of the time on both sides"),
        [few, rest] => format!("{few} of the time on the minority side, {rest} on the majority side"),
        [all] => format!("{all} of the time"),
        _ => "no requests".into(),
    }
}

fn answered(figures: &Measurements) -> (String, Tone) {
    let mut text = format!("{} of {} requests", figures.answered, figures.asked);
    for (count, word) in [(figures.failed, "failed"), (figures.unknown, "unknown"), (figures.open(), "open")] {
        if count > 0 {
            text.push_str(&format!(", {count} {word}"));
        }
    }
    (text, Tone::Plain)
}

fn waited(figures: &Measurements) -> (String, Tone) {
    let text = figures.latency.map_or_else(
        || String::from("no replies"),
        |latency| format!("half within {}, 99% within {}", span_words(latency.p50), span_words(latency.p99)),
    );
    (text, Tone::Plain)
}

fn stale(figures: &Measurements) -> (String, Tone) {
    match figures.stale {
        0 if figures.reads == 0 => ("no reads".into(), Tone::Plain),
        0 => (format!("none of {}", figures.reads), Tone::Plain),
        some => (format!("{some} of {}, up to {} old", figures.reads, span_words(figures.staleness)), Tone::Plain),
    }
}

fn messages(figures: &Measurements) -> (String, Tone) {
    let each = figures.tenths_of_messages_an_operation();
    let text = each
        .map_or_else(|| format!("{}", figures.messages), |tenths| format!("{:.1} per operation", tenths as f64 / 10.0));
    (text, Tone::Plain)
}

/// Formats a span: in milliseconds below a second, otherwise in seconds with one decimal.
pub fn span_words(span: Span) -> String {
    let ms = span.as_us() / 1_000;
    if ms < 1_000 { format!("{ms} ms") } else { format!("{:.1} s", (ms / 100) as f64 / 10.0) }
}
