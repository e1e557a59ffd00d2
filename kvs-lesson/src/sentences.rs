//! Finds where the sentences of a caption end.
//!
//! A period that may belong to an abbreviation ends no sentence. If that guess is wrong, two sentences stay together,
//! which does less harm than a cut in the middle of one.

use std::iter;

use crate::emphasis::delimited_spans;

/// Abbreviations that a capital letter or a number often follows.
const ABBREVIATIONS: [&str; 24] = [
    "al", "approx", "bzw", "ca", "cf", "ch", "dr", "eq", "etc", "fig", "incl", "jr", "max", "min", "mr", "mrs", "ms",
    "no", "pp", "prof", "sec", "st", "vol", "vs",
];

/// Splits a text after its first sentence. No sentence ends within markup.
pub fn split_first_sentence(text: &str) -> (&str, &str) {
    let markup = delimited_spans(text);
    let end = text
        .match_indices(' ')
        .map(|(space, _)| space)
        .filter(|space| !markup.iter().any(|span| span.range.contains(space)))
        .find(|space| ends_sentence(&text[..*space], &text[*space..]));
    text.split_at(end.unwrap_or(text.len()))
}

/// Returns the sentences of a text, without the spaces between them.
pub fn sentences(mut text: &str) -> impl Iterator<Item = &str> {
    iter::from_fn(move || {
        let (sentence, rest) = split_first_sentence(text);
        text = rest.trim_start();
        (!sentence.is_empty()).then(|| sentence.trim())
    })
}

/// Whether a sentence ends between these two texts.
fn ends_sentence(before: &str, after: &str) -> bool {
    let before = before.trim_end_matches('*');
    let continues = after.trim_start().starts_with(char::is_lowercase);
    let has_full_stop = before.strip_suffix('.').is_some_and(|words| is_full_stop(words, after));
    !continues && (has_full_stop || before.ends_with(['?', '!']))
}

/// Whether the period between these two texts belongs to neither an abbreviation nor a number.
fn is_full_stop(before: &str, after: &str) -> bool {
    let mut words = before.rsplit([' ', '(']);
    let word = words.next().unwrap_or_default();
    let previous_word = words.next();
    let is_number = |text: &str| text.parse::<f64>().is_ok();

    // In "5 ms" and "says no", the word is no title and no "number".
    let is_unit = previous_word.is_some_and(is_number);
    let is_answer = word == "no" && !after.trim_start().starts_with(|next: char| next.is_ascii_digit());
    let is_listed = ABBREVIATIONS.contains(&word.to_lowercase().as_str()) && !is_unit && !is_answer;

    // As in "e.g.", "z. B." and "L. Lamport". Shards and keys have such names, too.
    let is_letter = |part: &str| part.chars().count() == 1 && part.chars().all(char::is_alphabetic);
    let is_initial = word.split('.').all(is_letter) && !matches!(previous_word, Some("shard" | "Shard" | "key"));

    let numbers_an_item = previous_word.is_none() && is_number(word);
    !(is_listed || is_initial || numbers_an_item)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn punctuation_and_a_space_end_a_sentence() {
        for first in [
            "Lima crashes.",
            "Ballot 2.1 wins.",
            "It takes 5 ms.",
            "Lima says no.",
            "It moves to shard B.",
            "Who leads?",
            "**Crash Lima.**",
        ] {
            assert_eq!(split_first_sentence(&format!("{first} Why?")), (first, " Why?"));
        }
    }

    #[test]
    fn abbreviations_and_markup_do_not_end_a_sentence() {
        for first in [
            "Dr. Smith writes.",
            "A replica, e.g. Lima, crashes.",
            "Raft vs. Paxos (cf. Fig. 8) is close.",
            "L. Lamport agrees.",
            "1. Lima votes.",
            "It has misc. data.",
            "It has `a. B` and *c. D*.",
        ] {
            assert_eq!(sentences(&format!("{first} So.")).collect::<Vec<_>>(), [first, "So."]);
        }
    }
}
