//! Parses the inline Markdown in the texts of scenes: `**term**`, `*name*`, and code between backticks.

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
/// A delimiter is plain text if it is never closed, or if a space follows it, as in `2 * 3 * 4`.
pub fn spans(text: &str) -> Vec<(InlineStyle, &str)> {
    let mut spans = Vec::new();
    let mut consumed = 0;
    for (start, _) in text.match_indices(['*', '`']) {
        if start >= consumed
            && let Some(span) = DelimitedSpan::parse(&text[start..])
        {
            spans.push((InlineStyle::Plain, &text[consumed..start]));
            spans.push((span.style, span.content));
            consumed = start + span.len;
        }
    }
    spans.push((InlineStyle::Plain, &text[consumed..]));
    spans.retain(|(_, text)| !text.is_empty());
    spans
}

/// Splits a text after its first sentence. A period within markup doesn't end one.
pub fn split_headline(text: &str) -> (&str, &str) {
    let is_outside_markup = |end: &usize| {
        ["`", "**"]
            .iter()
            .all(|mark| text[..*end].matches(mark).count() % 2 == 0)
    };
    let mut ends = text.match_indices(". ").map(|(period, _)| period + 1);
    text.split_at(ends.find(is_outside_markup).unwrap_or(text.len()))
}

struct DelimitedSpan<'a> {
    style: InlineStyle,
    content: &'a str,
    /// The length in bytes, including both delimiters.
    len: usize,
}

impl<'a> DelimitedSpan<'a> {
    /// Parses the span at the very beginning of `text`, if there is one.
    fn parse(text: &'a str) -> Option<Self> {
        let (delimiter, style) = DELIMITERS
            .into_iter()
            .find(|(delimiter, _)| text.starts_with(delimiter))?;
        let (content, _) = text[delimiter.len()..].split_once(delimiter)?;
        let starts_with_word = content.starts_with(|first: char| !first.is_whitespace());
        starts_with_word.then_some(Self {
            style,
            content,
            len: content.len() + 2 * delimiter.len(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::InlineStyle::{Code, Name, Plain, Term};
    use super::*;

    #[test]
    fn a_headline_is_the_first_sentence() {
        assert_eq!(split_headline("Lima crashes. Why?"), ("Lima crashes.", " Why?"));
        assert_eq!(split_headline("It has `a. b`. So"), ("It has `a. b`.", " So"));
        assert_eq!(split_headline("Ballot 2.1 wins."), ("Ballot 2.1 wins.", ""));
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
