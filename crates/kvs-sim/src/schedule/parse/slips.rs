//! Recognizes the slips that a word processor or the habits of another language cause, so that errors name them.

use alloc::string::String;

use kvs_process::data::quotes::{ARROWHEADS, word_length};
use kvs_process::store::Names;

use crate::schedule::tokens::char_count;
use crate::schedule::{ParseError, ParseProblem};

/// The characters other than LF that editors show as line breaks.
const LINE_BREAKS: [char; 5] = ['\r', '\u{b}', '\u{85}', '\u{2028}', '\u{2029}'];

/// Fails if a line really is several. If the first of them were a comment, all others would go unread.
pub(super) fn check_line_breaks(line: &str, number: u32) -> Result<(), ParseError> {
    let mut characters = line.trim_end().char_indices();
    let Some((index, character)) = characters.find(|(_, character)| LINE_BREAKS.contains(character)) else {
        return Ok(());
    };
    Err(ParseError {
        line: number,
        column: char_count(&line[..index]).saturating_add(1),
        problem: ParseProblem::LineBreak(character),
    })
}

/// Returns the problem with an unquoted key or value that has probably swallowed what follows it, as `1–>Berlin` has.
pub(super) fn swallowed_punctuation(word: &str, names: &Names) -> Option<ParseProblem> {
    if word.ends_with(';') {
        return Some(ParseProblem::Semicolon);
    }
    let (_, target) = word.rsplit_once(ARROWHEADS)?;
    names.node(target).map(|_| ParseProblem::NotAnArrow)
}

/// Returns a hint if a word has a character that looks like a sign of the language.
pub(super) fn hint_at_lookalike(word: &str) -> Option<String> {
    word.chars().find_map(|character| {
        let sign = match character {
            '‐' | '‑' | '–' | '—' | '−' => "-",
            '：' => ":",
            '＝' => "=",
            '，' => ",",
            '｜' => "|",
            '>' => return None,
            _ if ARROWHEADS.contains(&character) => "->",
            _ => return None,
        };
        Some(format!("type `{sign}` in place of `{character}`"))
    })
}

/// Returns a better error if the word at which `error` points would be accepted in lowercase. `first_error` parses a
/// changed text.
pub(super) fn explain_upper_case(
    text: &str,
    error: &ParseError,
    first_error: impl FnOnce(&str) -> Option<ParseError>,
) -> Option<ParseError> {
    let ParseProblem::Expected { .. } = error.problem else {
        return None;
    };
    let lines_above = text.split_inclusive('\n').take(error.line as usize - 1);
    let line_start: usize = lines_above.map(str::len).sum();
    let (offset, _) = text[line_start..].char_indices().nth(error.column as usize - 1)?;
    let (before, rest) = text.split_at(line_start + offset);
    let (word, after) = rest.split_at(word_length(rest, false));
    let lowercase = word.to_ascii_lowercase();
    if lowercase == word {
        return None;
    }

    let next_error = first_error(&[before, &lowercase, after].concat());
    let gets_further = next_error.is_none_or(|next| (next.line, next.column) > (error.line, error.column));
    gets_further.then_some(ParseError {
        problem: ParseProblem::UpperCase(lowercase),
        ..*error
    })
}
