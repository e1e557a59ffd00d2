//! Finds the scenes in a Markdown chapter. A scene is either a fenced `kvs` code block or a `<kvs-zoo>` HTML tag.

use std::ops::Range;

use pulldown_cmark::{CodeBlockKind, Event, OffsetIter, Options, Parser, Tag};

/// Parses a chapter. Of mdBook's Markdown extensions, only those that affect the block structure are enabled.
fn events(markdown: &str) -> OffsetIter<'_> {
    let options = Options::ENABLE_FOOTNOTES | Options::ENABLE_TABLES | Options::ENABLE_DEFINITION_LIST;
    Parser::new_ext(markdown, options).into_offset_iter()
}

/// A fenced code block with the language `kvs`.
pub(super) struct SceneBlock {
    /// The block's byte range in the chapter, including both fences.
    pub(super) range: Range<usize>,
    /// The words after `kvs` on the opening fence, such as `still`.
    pub(super) words: Vec<String>,
    /// The block's content, without the indentation and `>` markers of any enclosing lists and block quotes.
    pub(super) schedule: String,
}

pub(super) fn find_blocks(markdown: &str) -> Vec<SceneBlock> {
    let mut events = events(markdown);
    let mut blocks = Vec::new();
    while let Some((event, range)) = events.next() {
        let Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(info))) = event else {
            continue;
        };
        let mut words = info.split([' ', '\t', ',']).filter(|word| !word.is_empty());
        if words.next() != Some("kvs") {
            continue;
        }

        let mut schedule = String::new();
        while let Some((Event::Text(text), _)) = events.next() {
            schedule.push_str(&text);
        }
        let end = range.start + markdown[range.clone()].trim_end().len();
        blocks.push(SceneBlock {
            range: range.start..end,
            words: words.map(String::from).collect(),
            schedule,
        });
    }
    blocks
}

/// Returns the prefix that keeps a new line inside the lists and block quotes that are open at the end of `before`. For
/// example, after `"> - "` the prefix is `">   "`.
pub(super) fn continuation_prefix(before: &str) -> String {
    let line = before.rsplit('\n').next().unwrap_or_default();
    line.chars()
        .map(|c| if matches!(c, '>' | '\t') { c } else { ' ' })
        .collect()
}

/// Returns the text of each opening tag `<kvs-zoo>` that is neither in code nor in a comment.
pub(super) fn find_tags(markdown: &str) -> Vec<&str> {
    let mut tags = Vec::new();
    for (event, range) in events(markdown) {
        if !matches!(event, Event::Start(Tag::HtmlBlock) | Event::InlineHtml(_)) {
            continue;
        }
        let html = &markdown[range];
        for (start, _) in html.match_indices("<kvs-zoo") {
            let (before, rest) = html.split_at(start);
            let is_in_comment = before.rfind("<!--") > before.rfind("-->");
            if !is_in_comment && let Some(tag) = rest.split_inclusive('>').next() {
                tags.push(tag);
            }
        }
    }
    tags
}

/// Returns the value of an attribute in a tag.
pub(super) fn attribute<'a>(tag: &'a str, name: &str) -> Option<&'a str> {
    let prefix = format!("{name}=");
    // Require whitespace before the name, so that `src` doesn't match `data-src`.
    let (start, _) = tag
        .match_indices(&prefix)
        .find(|(at, _)| tag[..*at].ends_with(char::is_whitespace))?;
    let value = &tag[start + prefix.len()..];
    match value.chars().next()? {
        quote @ ('"' | '\'') => value.split(quote).nth(1),
        _ => value.split([' ', '\n', '>']).next(),
    }
}
