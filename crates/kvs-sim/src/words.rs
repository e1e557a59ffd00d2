//! Short phrases that sentences and figures share: lists, counts, durations, terms and status fields.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_process::model::KVSOperation;
use kvs_process::options::{OptionKind, OptionSpec, OptionValue};
use kvs_process::status::{FieldValue, LogEntry, Term};
use kvs_process::store::Names;
use kvs_process::time::{Span, Time};

/// Joins words as in "a, b and c".
pub fn list(mut words: Vec<String>) -> String {
    let last = words.pop().unwrap_or_default();
    if words.is_empty() {
        last
    } else {
        format!("{} and {last}", words.join(", "))
    }
}

/// Formats a count with a noun whose plural ends in "s": `1 message`, `2 messages`.
pub fn counted(count: usize, noun: &str) -> String {
    if count == 1 {
        format!("1 {noun}")
    } else {
        format!("{count} {noun}s")
    }
}

/// Formats a duration in whole milliseconds: `35 ms`, `1.25 s`.
pub fn span(span: Span) -> String {
    match span.as_us() / 1_000 {
        ms @ ..1_000 => format!("{ms} ms"),
        ms => format!("{} s", ms as f64 / 1_000.0),
    }
}

/// Formats an instant in whole milliseconds.
pub fn time(time: Time) -> String {
    span(time.since(Time::ZERO))
}

/// Describes the value of a status field in a word or two, with names in place of node IDs.
pub fn field_words(value: &FieldValue, names: &Names) -> String {
    match value {
        FieldValue::Text(text) => names.replace_ids(text),
        FieldValue::Server(server) => names.name(*server).into(),
        FieldValue::Term(term) => term.number(),
        FieldValue::Entry(entry) => with_slot(entry_label(entry, names), entry),
    }
}

/// Adds its slot to the label of a proposal that stands alone, unless that is the first. Without it, a vote for a later
/// slot would seem to replace the earlier one.
pub fn with_slot(label: String, entry: &LogEntry) -> String {
    match entry.term {
        Some(Term::Ballot(_)) if entry.index > 1 => format!("{label}, slot {}", entry.index),
        _ => label,
    }
}

/// Returns a label for a log entry that fits in a small box: `read`, `x=1`, or `Alice` if Alice writes her own name.
pub fn entry_label(entry: &LogEntry, names: &Names) -> String {
    let Some(command) = &entry.command else {
        return "hole".into();
    };
    match command.requests() {
        [request] if !request.op.is_write() => "read".into(),
        [request]
            if let KVSOperation::Put(_, value) = &request.op
                && value.as_str() == names.name(request.id.client.node) =>
        {
            value.to_string()
        }
        _ => command.brief(),
    }
}

/// Returns `term 3`, `view 2` or `ballot 2.1`.
pub fn term_words(term: Term) -> String {
    match term {
        Term::Ballot(ballot) => format!("ballot {ballot}"),
        term => term.to_string(),
    }
}

/// Returns the value of an option as the playground shows it, such as `off` or `“Local”`.
pub fn value_label(option: &OptionSpec, value: OptionValue) -> String {
    match (option.kind, value) {
        (OptionKind::Choice(names), OptionValue::Choice(chosen)) => {
            let label = names
                .iter()
                .find(|(name, _)| *name == chosen)
                .map_or(chosen, |(_, label)| label);
            format!("“{label}”")
        }
        _ => value.to_string(),
    }
}

/// Converts the first character to uppercase if it is an ASCII letter.
pub fn capitalize(mut text: String) -> String {
    if let Some(first) = text.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    text
}
