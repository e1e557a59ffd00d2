//! Parses the inline Markdown in the texts of scenes: `**term**`, `*name*`, and code between backticks.

use std::ops::Range;

/// The delimiters with their styles. `**` comes before `*`, so that the longer one matches first.
const DELIMITERS: [(&str, InlineStyle); 3] = [
    ("**", InlineStyle::Term),
    ("*", InlineStyle::Name),
    ("`", InlineStyle::Code),
];

/// How a part of a text is shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InlineStyle {
    /// Plain text.
    Plain,
    /// A term that the text explains.
    Term,
    /// The name of a control, or a stressed word.
    Name,
    /// Code.
    Code,
}

/// Splits a text into styled spans, without their delimiters. Spans don't nest.
///
/// A delimiter is plain text if it is never closed, or if it is part of a formula, as in `2 * 3 * 4` and `a*b*c`.
pub fn spans(text: &str) -> Vec<(InlineStyle, &str)> {
    let mut spans = Vec::new();
    let mut consumed = 0;
    for span in delimited_spans(text) {
        spans.push((InlineStyle::Plain, &text[consumed..span.range.start]));
        spans.push((span.style, span.content));
        consumed = span.range.end;
    }
    spans.push((InlineStyle::Plain, &text[consumed..]));
    spans.retain(|(_, text)| !text.is_empty());
    spans
}

/// Returns a text as it reads, without its delimiters.
pub fn without_markup(text: &str) -> String {
    let mut plain = String::new();
    for (style, content) in spans(text) {
        match style {
            // A term may contain code.
            InlineStyle::Term => plain += &without_markup(content),
            InlineStyle::Plain | InlineStyle::Name | InlineStyle::Code => plain += content,
        }
    }
    plain
}

/// A part of a text that has a style.
pub(crate) struct DelimitedSpan<'a> {
    pub(crate) style: InlineStyle,
    pub(crate) content: &'a str,
    /// The bytes of the text that it covers, including both delimiters.
    pub(crate) range: Range<usize>,
}

/// Returns the parts of a text that have a style, in order.
pub(crate) fn delimited_spans(text: &str) -> Vec<DelimitedSpan<'_>> {
    let mut spans: Vec<DelimitedSpan<'_>> = Vec::new();
    for (start, _) in text.match_indices(['*', '`']) {
        if spans.last().is_none_or(|last| start >= last.range.end) {
            spans.extend(DelimitedSpan::parse(text, start));
        }
    }
    spans
}

impl<'a> DelimitedSpan<'a> {
    /// Parses the span that begins at the byte `start` of `text`, if there is one.
    fn parse(text: &'a str, start: usize) -> Option<Self> {
        let (before, rest) = text.split_at(start);
        let (delimiter, style) = DELIMITERS
            .into_iter()
            .find(|(delimiter, _)| rest.starts_with(delimiter))?;
        let (content, after) = rest[delimiter.len()..].split_once(delimiter)?;

        // Only ASCII counts, because some scripts have no spaces between their words.
        let is_operand = |character: char| character.is_ascii_alphanumeric();
        let is_formula = match style {
            InlineStyle::Term => before.ends_with(is_operand) && after.starts_with(is_operand),
            InlineStyle::Name => {
                before.ends_with(is_operand)
                    || before.ends_with([')', '/', '*'])
                    || content.ends_with(char::is_whitespace)
            }
            InlineStyle::Plain | InlineStyle::Code => false,
        };
        let starts_with_word = content.starts_with(|first: char| !first.is_whitespace());
        (starts_with_word && !is_formula).then_some(Self {
            style,
            content,
            range: start..text.len() - after.len(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::InlineStyle::{Code, Name, Plain, Term};
    use super::*;

    #[test]
    fn a_formula_keeps_its_asterisks() {
        for text in [
            "a*b*c",
            "2**3**4",
            "x**2 + y**2",
            "(a)*b*c",
            "user/*,cart/*",
            "*a and *b",
        ] {
            assert_eq!(spans(text), [(Plain, text)]);
            assert_eq!(without_markup(text), text);
        }
    }

    #[test]
    fn a_term_may_touch_other_words() {
        assert_eq!(spans("**quorum**s"), [(Term, "quorum"), (Plain, "s")]);
        assert_eq!(spans("是**分区**的"), [(Plain, "是"), (Term, "分区"), (Plain, "的")]);
    }

    #[test]
    fn plain_text_loses_only_the_delimiters() {
        assert_eq!(without_markup("**A `b`** *c* `d**e**`"), "A b c d**e**");
    }

    #[test]
    fn marks_need_a_partner_and_do_not_count_in_code() {
        assert_eq!(
            spans("**A** *b* `c*d*`"),
            [(Term, "A"), (Plain, " "), (Name, "b"), (Plain, " "), (Code, "c*d*")]
        );
        assert_eq!(spans("2 * 3 * 4 `é"), [(Plain, "2 * 3 * 4 `é")]);
    }
}
