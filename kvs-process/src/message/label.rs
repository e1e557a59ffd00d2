use alloc::borrow::Cow;
use alloc::string::{String, ToString};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt::{self, Debug, Display, Write as _};

use super::{Color, MessageKind, RoundId, RoundStep, Routine};
use crate::model::{Key, Request, Response, Value, Write};

/// The description of a message or a timer, for figures, reports and schedules. `Display` writes its words.
///
/// A message has one name, its kind, on its arrow and in captions. Its words add only its contents.
pub struct Label<'a> {
    /// The name, such as `AppendEntries`. It is one word, usually the name of the variant.
    pub kind: Cow<'static, str>,
    /// Whether it is a heartbeat: it only says that the sender is up. Figures and reports leave it out.
    pub is_idle: bool,
    /// Whether the words of a timer can follow the server's name: see [`action`](Self::action).
    pub is_action: bool,
    kinds: &'static [MessageKind],
    words: Words<'a>,
    writes: Vec<Write>,
}

/// The words of a label. Most labels are made only for their kind, so their words are not formatted in advance.
enum Words<'a> {
    Text(Cow<'static, str>),
    Debug(&'a dyn Debug),
    Payload(&'a dyn Payload),
}

/// A message that describes itself: `Display` writes its contents in a few words, without its name.
pub trait Payload: Display {
    /// Whether the message contains this write.
    fn carries(&self, _write: &Write) -> bool {
        false
    }

    /// Whether the message contains a state of the key that lacks this value, such as a tombstone.
    fn replaces(&self, _key: &Key, _value: &Value) -> bool {
        false
    }

    /// Returns shorter contents for an arrow in a figure. With an empty text, the arrow shows only the name.
    fn brief(&self) -> Option<String> {
        None
    }

    /// Returns the round of votes that the message belongs to, and its part in it.
    fn round(&self) -> Option<(RoundId, RoundStep)> {
        None
    }

    /// Returns the client's request, if this message only takes one to a server.
    fn request(&self) -> Option<&Arc<Request>> {
        None
    }

    /// Returns the response, if this message only takes one back to a client.
    fn response(&self) -> Option<&Arc<Response>> {
        None
    }
}

impl<'a> Label<'a> {
    /// Creates the label of a message whose name says it all: `Label::named("Vote")`.
    pub fn named(kind: &'static str) -> Self {
        Self::new(kind, "")
    }

    /// Creates a label from a message's name and its contents: `Label::new("Stored", "2 entries")`. For a timer, the
    /// words say what happens when it fires.
    pub fn new(kind: &'static str, words: impl Into<Cow<'static, str>>) -> Self {
        Self::with_words(kind.into(), Words::Text(words.into()))
    }

    /// Creates the label of a timer that is a step of the server's own work. Captions put the words after its name:
    /// `Label::action("Snapshot", "takes a snapshot")`.
    pub fn action(kind: &'static str, words: &'static str) -> Self {
        Self { is_action: true, ..Self::new(kind, words) }
    }

    /// Creates a label whose words and writes are computed only if they are needed.
    pub fn lazy(kind: &'static str, message: &'a dyn Payload) -> Self {
        Self::with_words(kind.into(), Words::Payload(message))
    }

    /// Creates a label from the `Debug` text of a value. The kind is the name of its variant or type, and `unnamed` if
    /// the text doesn't begin with one.
    pub fn debug(value: &'a dyn Debug, unnamed: &'static str) -> Self {
        let mut name = FirstWord(String::new());
        // The error only says that the word has ended.
        let _ended = write!(name, "{value:?}");
        let is_name = name.0.starts_with(char::is_alphabetic);
        Self::with_words(if is_name { name.0.into() } else { unnamed.into() }, Words::Debug(value))
    }

    fn with_words(kind: Cow<'static, str>, words: Words<'a>) -> Self {
        Self { kind, is_idle: false, is_action: false, kinds: &[], words, writes: Vec::new() }
    }

    /// Names the list that has the color and the meaning of this label's kind.
    #[must_use]
    pub fn among(self, kinds: &'static [MessageKind]) -> Self {
        Self { kinds, ..self }
    }

    /// Marks the message as a heartbeat.
    #[must_use]
    pub fn idle(self) -> Self {
        Self { is_idle: true, ..self }
    }

    /// Adds a write that the message contains. Explanations and figures follow it from server to server.
    #[must_use]
    pub fn carrying(mut self, key: &Key, value: &Value) -> Self {
        self.writes.push(Write { key: key.clone(), value: Some(value.clone()) });
        self
    }

    /// Whether the message contains this write.
    pub fn carries(&self, write: &Write) -> bool {
        self.writes.contains(write) || matches!(self.words, Words::Payload(message) if message.carries(write))
    }

    /// Whether the message contains a state of the key that lacks this value.
    pub fn replaces(&self, key: &Key, value: &Value) -> bool {
        matches!(self.words, Words::Payload(message) if message.replaces(key, value))
    }

    /// Returns the color and the meaning of the message. A kind that is not listed gets general ones.
    pub fn look(&self) -> MessageKind {
        const OTHER: MessageKind = MessageKind::new("Message", Color::Data, "a message between servers");
        const IDLE: MessageKind =
            MessageKind::new("Heartbeat", Color::Ack, "the sender is up").routine(Routine::Always);
        match self.kinds.iter().find(|kind| kind.name == self.kind) {
            _ if self.is_idle => IDLE,
            Some(kind) => *kind,
            None => OTHER,
        }
    }

    /// Returns the name of a message with its contents, for a caption: `Stored: 2 entries`.
    pub fn text(&self) -> String {
        self.with_name(self.to_string())
    }

    /// Like [`text`](Self::text), but with the [brief](Payload::brief) contents, for an arrow in a figure.
    pub fn brief(&self) -> String {
        match self.words {
            Words::Payload(message) if let Some(contents) = message.brief() => self.with_name(contents),
            _ => self.text(),
        }
    }

    /// Appends the contents of a message, if it has any, to a phrase that already names it.
    pub fn after(&self, phrase: &str) -> String {
        joined(phrase, &self.to_string())
    }

    fn with_name(&self, contents: String) -> String {
        // Readers know requests and replies by their contents: `put x=1`, `ok`.
        let is_of_client = self.request().is_some() || self.response().is_some();
        // A text that is derived from the message's type already begins with the name, if there is one.
        let has_name = contents.split(ends_word).next() == Some(&*self.kind);
        let is_unnamed = self.kind == "Message" && !contents.is_empty();
        if is_of_client || has_name || is_unnamed { contents } else { joined(&self.kind, &contents) }
    }

    /// Returns the round of votes that the message belongs to, and its part in it.
    pub fn round(&self) -> Option<(RoundId, RoundStep)> {
        let Words::Payload(message) = self.words else { return None };
        message.round()
    }

    pub(super) fn request(&self) -> Option<&'a Arc<Request>> {
        let Words::Payload(message) = self.words else { return None };
        message.request()
    }

    pub(super) fn response(&self) -> Option<&'a Arc<Response>> {
        let Words::Payload(message) = self.words else { return None };
        message.response()
    }
}

impl Display for Label<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.words {
            Words::Text(text) => f.write_str(text),
            Words::Debug(value) => write!(f, "{value:?}"),
            Words::Payload(message) => Display::fmt(message, f),
        }
    }
}

fn joined(head: &str, contents: &str) -> String {
    if contents.is_empty() { head.into() } else { format!("{head}: {contents}") }
}

fn ends_word(sign: char) -> bool {
    !sign.is_alphanumeric() && sign != '_'
}

/// Collects a text up to the end of its first word, and then fails, so that the rest is not formatted.
struct FirstWord(String);

impl fmt::Write for FirstWord {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        let end = text.find(ends_word);
        self.0.push_str(&text[..end.unwrap_or(text.len())]);
        if end.is_some() { Err(fmt::Error) } else { Ok(()) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_is_named_once_on_its_arrow_and_in_captions() {
        for (label, expected) in [
            (Label::named("Vote"), "Vote"),
            (Label::new("Stored", "2 entries"), "Stored: 2 entries"),
            (Label::new("Store", "Storebrand"), "Store: Storebrand"),
            (Label::debug(&Some(2), "Message"), "Some(2)"),
            (Label::debug(&17, "Message"), "17"),
        ] {
            assert_eq!(label.text(), expected);
            assert_eq!(label.brief(), expected);
        }
    }

    #[test]
    fn kind_is_the_first_word_of_the_debug_text() {
        assert_eq!(Label::debug(&Some((1, 2)), "Message").kind, "Some");
        assert_eq!(Label::debug(&None::<u32>, "Message").kind, "None");
        assert_eq!(Label::debug(&(Some(1), 2), "Message").kind, "Message");
        assert_eq!(Label::debug(&17, "Message").kind, "Message");
    }
}
