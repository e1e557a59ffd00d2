use alloc::borrow::Cow;
use alloc::string::String;
use alloc::vec::Vec;
use core::fmt::{self, Debug, Display, Write as _};

use crate::op::{Key, Value};
use crate::request::Write;

/// The description of a message or a timer, for figures, reports and schedules. `Display` writes its words.
pub struct Label<'a> {
    /// The name in schedules, such as `AppendEntries`. It is one word.
    pub kind: Cow<'static, str>,
    /// Whether it is routine, as a heartbeat is. Figures and reports leave it out.
    pub is_idle: bool,
    words: Words<'a>,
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
}

impl<'a> Label<'a> {
    /// Creates a label from a kind and a few words: `Label::new("Vote", "you have my vote")`.
    pub fn new(kind: &'static str, words: impl Into<Cow<'static, str>>) -> Self {
        Self::with_words(kind.into(), Words::Text(words.into()))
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
        Self { kind, is_idle: false, words, writes: Vec::new() }
    }

    /// Marks the message as routine.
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
