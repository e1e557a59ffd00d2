use alloc::borrow::Cow;
use alloc::string::{String, ToString};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt::{self, Debug, Display, Write as _};

use super::{Color, MessageKind, RoundId, RoundStep, Routine};
use crate::model::{Key, Request, Response, Value, Write};

/// The description of a message or a timer, for figures, reports and schedules. `Display` writes its words.
pub struct Label<'a> {
    /// The name in schedules, such as `AppendEntries`. It is one word.
    pub kind: Cow<'static, str>,
    /// Whether it is a heartbeat: it only says that the sender is up. Figures and reports leave it out.
    pub is_idle: bool,
    /// Whether the words of a timer can follow the server's name: see [`deed`](Self::deed).
    pub is_deed: bool,
    kinds: &'static [MessageKind],
    words: Words<'a>,
    brief: Option<&'static str>,
    writes: Vec<Write>,
}

/// The words of a label. Most labels are made only for their kind, so their words are not formatted in advance.
enum Words<'a> {
    Text(Cow<'static, str>),
    Debug(&'a dyn Debug),
    Payload(&'a dyn Payload),
}

/// A message that describes itself: `Display` writes a few words.
pub trait Payload: Display {
    /// Whether the message contains this write.
    fn carries(&self, _write: &Write) -> bool {
        false
    }

    /// Whether the message contains a state of the key that lacks this value, such as a tombstone.
    fn replaces(&self, _key: &Key, _value: &Value) -> bool {
        false
    }

    /// Returns a word or three for an arrow in a figure, if the usual words are too many.
    fn brief(&self) -> Option<String> {
        None
    }

    /// Returns the round of votes that the message belongs to, and its part in it.
    fn round(&self) -> Option<(RoundId, RoundStep)> {
        None
    }

    /// Returns the client's request, if this message of a client library takes one to a server.
    fn request(&self) -> Option<&Arc<Request>> {
        None
    }

    /// Returns the response, if this message takes one back to a client library.
    fn response(&self) -> Option<&Arc<Response>> {
        None
    }
}

impl<'a> Label<'a> {
    /// Creates a label from a kind and a few words: `Label::new("Vote", "you have my vote")`.
    pub fn new(kind: &'static str, words: impl Into<Cow<'static, str>>) -> Self {
        Self::with_words(kind.into(), Words::Text(words.into()))
    }

    /// Creates the label of a timer that is a step of the server's own work. Captions put the words after its name:
    /// `Label::deed("Snapshot", "takes a snapshot")`.
    pub fn deed(kind: &'static str, words: &'static str) -> Self {
        Self { is_deed: true, ..Self::new(kind, words) }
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
        Self { kind, is_idle: false, is_deed: false, kinds: &[], words, brief: None, writes: Vec::new() }
    }

    /// Names the list that has the color and the meaning of this label's kind.
    #[must_use]
    pub fn among(self, kinds: &'static [MessageKind]) -> Self {
        Self { kinds, ..self }
    }

    /// Adds a word or two for an arrow that has no room for more: `vote?`.
    #[must_use]
    pub fn briefly(self, words: &'static str) -> Self {
        Self { brief: Some(words), ..self }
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

    /// Whether the words say what kind of message it is. Those of a [`Payload`] only say what is in it.
    pub fn is_self_explanatory(&self) -> bool {
        !matches!(self.words, Words::Payload(_)) || self.kinds.is_empty()
    }

    /// Returns the words for an arrow in a figure.
    pub fn brief(&self) -> String {
        match self.words {
            _ if let Some(brief) = self.brief => brief.into(),
            Words::Payload(message) if let Some(brief) = message.brief() => brief,
            _ => self.to_string(),
        }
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

/// Collects a text up to the end of its first word, and then fails, so that the rest is not formatted.
struct FirstWord(String);

impl fmt::Write for FirstWord {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        let end = text.find(|sign: char| !sign.is_alphanumeric() && sign != '_');
        self.0.push_str(&text[..end.unwrap_or(text.len())]);
        if end.is_some() { Err(fmt::Error) } else { Ok(()) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn kind_is_the_first_word_of_the_debug_text() {
        assert_eq!(Label::debug(&Some((1, 2)), "Message").kind, "Some");
        assert_eq!(Label::debug(&None::<u32>, "Message").kind, "None");
        assert_eq!(Label::debug(&(Some(1), 2), "Message").kind, "Message");
        assert_eq!(Label::debug(&17, "Message").kind, "Message");
    }
}
