//! Finds the puts and appends with an unknown outcome that can't explain any answer.
//!
//! The search would try such a write in every later place. An order stays valid without it, because no read comes
//! between it and the next put.

use alloc::borrow::Cow;
use alloc::vec::Vec;

use aho_corasick::AhoCorasick;

/// The texts that the reads of a history have found.
pub(super) struct FoundTexts<'a> {
    /// In order, and without repetitions.
    answers: Vec<Cow<'a, str>>,
    /// The written texts that no answer can consist of, in order.
    unread_parts: Vec<Cow<'a, str>>,
    has_appends: bool,
}

impl<'a> FoundTexts<'a> {
    /// `written` has the texts of all puts and appends. It may be empty if no append has an unknown outcome.
    pub(super) fn new(mut answers: Vec<Cow<'a, str>>, written: Vec<Cow<'a, str>>, has_appends: bool) -> Self {
        answers.sort_unstable();
        answers.dedup();
        Self {
            unread_parts: unread_parts(&answers, written),
            answers,
            has_appends,
        }
    }

    /// Whether no read can have got its answer from a put of this text.
    pub(super) fn is_unread_put(&self, text: &str) -> bool {
        let index = self.answers.partition_point(|answer| **answer < *text);
        self.answers
            .get(index)
            .is_none_or(|answer| answer != text && !(self.has_appends && answer.starts_with(text)))
    }

    /// The same for an append with an unknown outcome.
    pub(super) fn is_unread_append(&self, text: &str) -> bool {
        self.unread_parts.binary_search(&text.into()).is_ok()
    }
}

/// Returns those of `texts` that are part of no answer, in order.
///
/// An answer is a sequence of written texts, so a text only counts where such a sequence leads up to it. That tells an
/// append of `1;` from the end of `21;`.
fn unread_parts<'a>(answers: &[Cow<'_, str>], mut texts: Vec<Cow<'a, str>>) -> Vec<Cow<'a, str>> {
    texts.retain(|text| !text.is_empty());
    texts.sort_unstable();
    texts.dedup();
    if texts.is_empty() {
        return texts;
    }
    // This only fails for gigabytes of text. Then every append takes part in the search.
    let Ok(finder) = AhoCorasick::new(texts.iter().map(|text| text.as_bytes())) else {
        return Vec::new();
    };

    let mut is_found = vec![false; texts.len()];
    for answer in answers {
        let mut is_boundary = vec![false; answer.len() + 1];
        is_boundary[0] = true;
        // Matches come in the order of their ends.
        for found in finder.find_overlapping_iter(answer.as_bytes()) {
            if is_boundary[found.start()] {
                is_boundary[found.end()] = true;
                is_found[found.pattern()] = true;
            }
        }
    }
    let unread = texts.into_iter().zip(is_found).filter(|(_, is_found)| !is_found);
    unread.map(|(text, _)| text).collect()
}
