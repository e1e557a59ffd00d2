//! Finds the scenes in a chapter.

use std::ops::Range;

use pulldown_cmark::{CodeBlockKind, Event, OffsetIter, Options, Parser, Tag};

/// Parses a chapter as mdBook does, with those of its extensions that nest blocks.
fn events(markdown: &str) -> OffsetIter<'_> {
    let options = Options::ENABLE_FOOTNOTES | Options::ENABLE_TABLES | Options::ENABLE_DEFINITION_LIST;
    Parser::new_ext(markdown, options).into_offset_iter()
}

/// A fenced block `kvs`.
pub(super) struct Block {
    /// Its bytes in the chapter, from the first mark of its opening fence to the last of its closing one.
    pub(super) place: Range<usize>,
    /// The words after `kvs`.
    pub(super) words: Vec<String>,
    /// Its lines, without the indentation and the marks of the lists and block quotes around it.
    pub(super) schedule: String,
}

pub(super) fn find_blocks(markdown: &str) -> Vec<Block> {
    let mut events = events(markdown);
    let mut blocks = Vec::new();
    while let Some((event, place)) = events.next() {
        let Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(info))) = event else { continue };
        let mut words = info.split([' ', '\t', ',']).filter(|word| !word.is_empty());
        if words.next() != Some("kvs") {
            continue;
        }
        let mut schedule = String::new();
        while let Some((Event::Text(text), _)) = events.next() {
            schedule.push_str(&text);
        }
        let end = place.start + markdown[place.clone()].trim_end().len();
        blocks.push(Block { place: place.start..end, words: words.map(String::from).collect(), schedule });
    }
    blocks
}

/// Returns the text with which a line continues the lists and block quotes that this text ends in.
pub(super) fn continuation(before: &str) -> String {
    let line = before.rsplit('\n').next().unwrap_or_default();
    line.chars().map(|mark| if matches!(mark, '>' | '\t') { mark } else { ' ' }).collect()
}

/// Returns the text of each opening tag `<kvs-zoo>` that is neither in code nor in a comment.
pub(super) fn find_tags(markdown: &str) -> Vec<&str> {
    let mut tags = Vec::new();
    for (_, place) in
        events(markdown).filter(|(it, _)| matches!(it, Event::Start(Tag::HtmlBlock) | Event::InlineHtml(_)))
    {
        let html = &markdown[place];
        for (start, _) in html.match_indices("<kvs-zoo") {
            if html[..start].rfind("<!--") <= html[..start].rfind("-->") {
                tags.extend(html[start..].split_inclusive('>').next());
            }
        }
    }
    tags
}

/// Returns the value of an attribute in a tag.
pub(super) fn attribute<'a>(tag: &'a str, name: &str) -> Option<&'a str> {
    let (start, head) =
        tag.match_indices(&format!("{name}=")).find(|(at, _)| tag[..*at].ends_with(char::is_whitespace))?;
    let value = &tag[start + head.len()..];
    match value.chars().next()? {
        quote @ ('"' | '\'') => value.split(quote).nth(1),
        _ => value.split([' ', '\n', '>']).next(),
    }
}
