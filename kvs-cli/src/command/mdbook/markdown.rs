//! Finds the scenes in a Markdown chapter. A scene is either a fenced `kvs` code block or a `<kvs-zoo>` HTML tag.

use std::collections::BTreeMap;
use std::ops::Range;

use html5gum::{DefaultEmitter, HtmlString, StartTag, Token, Tokenizer};
use kvs_process::data::spelling::did_you_mean;
use pulldown_cmark::{CodeBlockKind, Event, OffsetIter, Options, Parser, Tag as Element, TagEnd};

const TAG_NAME: &str = "kvs-zoo";
pub(super) const TAG_START: &str = "<kvs-zoo";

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

impl SceneBlock {
    /// Whether readers can play the block. `kvs still` and `kvs steps` are only pictures.
    pub(super) fn is_scene(&self) -> bool {
        self.words.is_empty()
    }
}

pub(super) fn find_blocks(markdown: &str) -> Vec<SceneBlock> {
    let mut events = events(markdown);
    let mut blocks = Vec::new();
    while let Some((event, range)) = events.next() {
        let Event::Start(Element::CodeBlock(CodeBlockKind::Fenced(info))) = event else {
            continue;
        };
        let mut words = info.split([' ', '\t', ',']).filter(|word| !word.is_empty());
        let language = words.next().unwrap_or_default().to_lowercase();
        if language != "kvs" && language != TAG_NAME {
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

/// An opening tag `<kvs-zoo>`.
pub(super) struct Tag {
    /// The offset of its `<` in the chapter, in bytes.
    pub(super) start: usize,
    /// Its attributes by name, or why a browser wouldn't get the element that its author has meant.
    pub(super) attributes: Result<BTreeMap<String, String>, TagError>,
}

#[derive(Debug, thiserror::Error)]
pub(super) enum TagError {
    #[error("Markdown doesn't read this tag as HTML: check its quotes, and remove any blank line from it")]
    NotHtml,
    #[error("this tag has no `</kvs-zoo>`, so the text after it would become its caption (`/>` doesn't close it)")]
    NotClosed,
    #[error("this tag has the same attribute twice")]
    RepeatedAttribute,
    #[error("there is no such tag; did you mean `<kvs-zoo>`?")]
    Misspelled,
    #[error("the text between the tags is a caption: put a schedule into a `kvs` block, or name its file with `src`")]
    ScheduleAsContent,
}

/// Returns the opening tags that are neither in code nor in a comment, in order.
pub(super) fn find_tags(markdown: &str) -> Vec<Tag> {
    let mut tags = tags_in_html(markdown);
    for start in tags_in_text(markdown) {
        let attributes = Err(TagError::NotHtml);
        tags.push(Tag { start, attributes });
    }
    tags.sort_by_key(|tag| tag.start);
    tags
}

/// Returns a chapter with spaces in place of everything that isn't HTML, so that each tag keeps its offset.
fn only_html(markdown: &str) -> Vec<u8> {
    let blank = |byte| if byte == b'\n' { byte } else { b' ' };
    let mut html: Vec<u8> = markdown.bytes().map(blank).collect();
    for (event, range) in events(markdown) {
        // The text may be shorter than the range, since it lacks the markers of enclosing block quotes.
        if let Event::Html(text) | Event::InlineHtml(text) = event {
            for (place, byte) in html[range].iter_mut().zip(text.bytes()) {
                *place = byte;
            }
        }
    }
    html
}

fn tags_in_html(markdown: &str) -> Vec<Tag> {
    let html = &only_html(markdown)[..];
    let mut emitter = DefaultEmitter::<usize>::new_with_span();
    // Skips the contents of elements such as `<script>`.
    emitter.naively_switch_states(true);

    let mut tags = Vec::new();
    let mut open_tag = None;
    let mut last_repeated_attribute = None;
    for Ok(token) in Tokenizer::new_with_emitter(html, emitter) {
        match token {
            Token::Error(error) if error.value == html5gum::Error::DuplicateAttribute => {
                last_repeated_attribute = Some(error.span.start);
            }
            Token::StartTag(tag) if *tag.name == TAG_NAME.as_bytes() => {
                tags.extend(
                    open_tag
                        .replace(tag)
                        .map(|unclosed| refused(&unclosed, TagError::NotClosed)),
                );
            }
            Token::StartTag(tag) if is_misspelled(&tag.name) => tags.push(refused(&tag, TagError::Misspelled)),
            Token::EndTag(end) if *end.name == TAG_NAME.as_bytes() => {
                let Some(tag) = open_tag.take() else { continue };
                if last_repeated_attribute.is_some_and(|at| (tag.span.start..tag.span.end).contains(&at)) {
                    tags.push(refused(&tag, TagError::RepeatedAttribute));
                } else if is_schedule_misplaced(&tag, markdown.get(tag.span.end..end.span.start)) {
                    tags.push(refused(&tag, TagError::ScheduleAsContent));
                } else {
                    tags.push(accepted(&tag));
                }
            }
            Token::Error(error) if error.value == html5gum::Error::EofInTag => {
                tags.extend(unfinished_tag(html, tags.last().map_or(0, |tag: &Tag| tag.start + 1)));
            }
            _ => {}
        }
    }
    tags.extend(open_tag.map(|unclosed| refused(&unclosed, TagError::NotClosed)));
    tags
}

/// Whether a tag has no schedule, but its content has a line that names a store, or that expects the reply to a put.
fn is_schedule_misplaced(tag: &StartTag<usize>, content: Option<&str>) -> bool {
    let has_schedule = tag
        .attributes
        .keys()
        .any(|name| matches!(&name[..], b"src" | b"schedule" | b"run"));
    let is_statement = |line: &str| match &line.split_whitespace().collect::<Vec<_>>()[..] {
        ["zoo", _, options @ ..] => options.iter().all(|option| option.contains('=')),
        ["put", pair, rest @ ..] | [_, "put", pair, rest @ ..] => pair.contains('=') && rest.contains(&"expect"),
        _ => false,
    };
    !has_schedule && content.unwrap_or_default().lines().any(is_statement)
}

/// Whether the name of another tag is close to ours. A longer one, such as `kvs-zoo-box`, is the author's own.
fn is_misspelled(name: &[u8]) -> bool {
    let name = String::from_utf8_lossy(name);
    name.len() <= TAG_NAME.len() + 1 && did_you_mean(&name, [TAG_NAME]).is_some()
}

/// Returns the first tag from the offset `from` on, in HTML that ends in the middle of a tag.
fn unfinished_tag(html: &[u8], from: usize) -> Option<Tag> {
    let start = (from..html.len()).find(|&at| html[at..].starts_with(TAG_START.as_bytes()))?;
    let attributes = Err(TagError::NotHtml);
    Some(Tag { start, attributes })
}

fn accepted(tag: &StartTag<usize>) -> Tag {
    let text = |bytes: &HtmlString| String::from_utf8_lossy(bytes).into_owned();
    let attributes = tag.attributes.iter().map(|(name, value)| (text(name), text(value)));
    Tag {
        start: tag.span.start,
        attributes: Ok(attributes.collect()),
    }
}

fn refused(tag: &StartTag<usize>, error: TagError) -> Tag {
    Tag {
        start: tag.span.start,
        attributes: Err(error),
    }
}

/// Returns the offsets of the tags that Markdown would print as text, although their `<` isn't escaped.
fn tags_in_text(markdown: &str) -> Vec<usize> {
    let mut starts = Vec::new();
    let mut is_in_code = false;
    for (event, range) in events(markdown) {
        match event {
            Event::Start(Element::CodeBlock(_)) => is_in_code = true,
            Event::End(TagEnd::CodeBlock) => is_in_code = false,
            Event::Text(_) if !is_in_code => {
                let (before, rest) = markdown.split_at(range.start);
                if rest.starts_with(TAG_START) && !before.ends_with('\\') {
                    starts.push(range.start);
                }
            }
            _ => {}
        }
    }
    starts
}
