//! Finds lines in the text of a scene by their first word, without parsing the scene.
//!
//! The parser can't do this job for two reasons: a scene's files must be loaded before it can be parsed, and a parsed
//! header doesn't have the line numbers that error messages need.

use crate::library::BYTE_ORDER_MARK;

/// The prefix of each line of Rust code in a scene. Unlike a real keyword, it needs no space after it.
pub(super) const CODE_PREFIX: &str = "|";

/// A line of a scene that begins with a certain keyword.
pub(super) struct KeywordLine<'a> {
    /// The line number, counting from 1.
    pub(super) number: u32,
    /// The text after the keyword, without leading whitespace.
    pub(super) rest: &'a str,
}

/// Returns all lines of `text` that begin with `keyword`.
pub(super) fn keyword_lines<'a>(keyword: &'a str, text: &'a str) -> impl Iterator<Item = KeywordLine<'a>> {
    (1..).zip(text.lines()).filter_map(move |(number, line)| {
        let rest = line
            .trim_start_matches(BYTE_ORDER_MARK)
            .trim_start()
            .strip_prefix(keyword)?;
        let is_whole_word =
            keyword == CODE_PREFIX || rest.starts_with(|next: char| next.is_whitespace() || next == '"');
        is_whole_word.then_some(KeywordLine {
            number,
            rest: rest.trim_start(),
        })
    })
}

/// Whether any line of `text` begins with `keyword`.
pub(super) fn has_keyword(keyword: &str, text: &str) -> bool {
    keyword_lines(keyword, text).next().is_some()
}

/// Returns the number of the first line that begins with `keyword`, or 1 if there is no such line.
pub(super) fn line_number(keyword: &str, text: &str) -> u32 {
    keyword_lines(keyword, text).next().map_or(1, |line| line.number)
}

/// Whether `text` has only comments and blank lines.
pub(super) fn is_blank(text: &str) -> bool {
    let mut lines = text.trim_start_matches(BYTE_ORDER_MARK).lines().map(str::trim);
    lines.all(|line| line.is_empty() || line.starts_with('#'))
}
