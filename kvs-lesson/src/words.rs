//! Text formatting that this crate shares with the playground.

use kvs_process::model::Outcome;
use kvs_process::process::SourceLine;
use kvs_sim::Operation;

/// Formats a source location as `FILE:LINE`, if it is known.
pub fn source_location(line: SourceLine) -> Option<String> {
    line.location().map(|(file, line)| format!("{file}:{line}"))
}

/// Turns a text into a sentence, with a capital letter and a period or question mark.
///
/// The first word is capitalized only if it consists of letters, so that code such as `x=1` keeps its spelling.
pub fn sentence(text: &str) -> String {
    let text = text.trim_end_matches('.');
    let end = if text.ends_with('?') { "" } else { "." };

    let first_word = text.split(' ').next().unwrap_or_default();
    let mut characters = text.chars();
    match characters.next() {
        Some(first) if first_word.chars().all(char::is_alphabetic) => {
            format!("{}{}{end}", first.to_ascii_uppercase(), characters.as_str())
        }
        _ => format!("{text}{end}"),
    }
}

/// Describes the outcome of a request as a phrase that follows the client's name, such as "waits" or "was refused".
pub fn describe_outcome(operation: &Operation) -> String {
    let Some(ended) = &operation.ended else {
        return "waits".into();
    };
    if ended.outcome.is_refused() {
        return "was refused".into();
    }
    let Outcome::Ok(response) = &ended.outcome else {
        return "gave up".into();
    };
    if response.is_confirmation() {
        return "got ok ✓".into();
    }

    match response.values() {
        Some([]) => "found no value".into(),
        Some(_) => format!("read “{response}”"),
        None => format!("got {response}"),
    }
}
