//! Small pieces of text that lessons and the page share.

use kvs_process::model::Outcome;
use kvs_process::process::SourceLine;
use kvs_sim::Operation;

/// Returns a line as `FILE:LINE`, if it is known.
pub fn place_of(line: SourceLine) -> Option<String> {
    line.place().map(|(file, line)| format!("{file}:{line}"))
}

/// Turns a text into a sentence: adds a period unless it is a question, and capitalizes the first word unless it
/// contains anything but letters.
pub fn sentence(text: &str) -> String {
    let text = text.trim_end_matches('.');
    let end = if text.ends_with('?') { "" } else { "." };
    let is_word = |word: &str| word.chars().all(char::is_alphabetic);
    let mut characters = text.chars();
    match characters.next() {
        Some(first) if text.split(' ').next().is_some_and(is_word) => {
            format!("{}{}{end}", first.to_ascii_uppercase(), characters.as_str())
        }
        _ => format!("{text}{end}"),
    }
}

/// Says how a request has ended, as a predicate for its client: "waits", "was refused".
pub fn outcome(operation: &Operation) -> String {
    match operation.ended.as_ref().map(|ended| &ended.outcome) {
        None => "waits".into(),
        Some(outcome) if outcome.is_refused() => "was refused".into(),
        Some(Outcome::Ok(response)) if response.is_confirmation() => "got ok ✓".into(),
        Some(Outcome::Ok(response)) if response.values().is_some_and(<[_]>::is_empty) => "read nothing".into(),
        Some(Outcome::Ok(response)) if response.values().is_some() => format!("read “{response}”"),
        Some(Outcome::Ok(response)) => format!("got {response}"),
        Some(_) => "gave up".into(),
    }
}
