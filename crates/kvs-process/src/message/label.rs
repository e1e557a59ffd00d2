//! Human-readable descriptions of messages and timers.
//!
//! Figures and reports don't know the message types of a protocol, so each message describes itself with a [`Label`]. A
//! label has a *kind*, such as `Stored`, and *contents*, such as `2 entries`. The contents come from a string, from the
//! message's `Debug` output, or from its [`Payload`] implementation.

use alloc::borrow::Cow;
use alloc::string::{String, ToString};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt::{self, Debug, Display, Write as _};

use super::{Caption, Color, MessageKind, Pill, RoundContext, RoundId, RoundStep, Routine, Wording};
use crate::model::{Key, Request, Response, Value, Write};

/// The most characters of a message that a sentence quotes, which is about one line of a report.
const QUOTED_LENGTH_MAX: usize = 100;

/// The presentation of a message whose kind the protocol doesn't list.
const GENERIC_KIND: MessageKind = MessageKind::new(Label::UNNAMED_MESSAGE, Color::Data, "a message between servers");

/// The presentation of every message that is marked as [idle](Label::idle).
const HEARTBEAT_KIND: MessageKind =
    MessageKind::new("Heartbeat", Color::Ack, "the sender is up").routine(Routine::Always);

/// The description of a message or a timer, for figures, reports and schedules. `Display` writes its contents.
///
/// The contents shouldn't repeat the kind, because arrows and captions already show it.
pub struct Label<'a> {
    /// The name, such as `AppendEntries`. It is one word, usually the name of the variant.
    pub kind: Cow<'static, str>,
    /// Whether the message is a heartbeat, which only says that the sender is up. Figures and reports leave heartbeats
    /// out.
    pub is_idle: bool,
    /// Whether the label describes something that a server does, such as "takes a snapshot". See
    /// [`action`](Self::action).
    pub is_action: bool,
    /// For a timer that detects a failure: why the node acts when it fires, in one sentence. Otherwise, it is empty.
    pub reason: &'static str,
    /// The term that a message carries, in a protocol with elections.
    pub term: Option<u64>,
    /// The protocol's message kinds, in which `kind` is looked up.
    kinds: &'static [MessageKind],
    contents: LabelContents<'a>,
    /// The writes added with [`carrying`](Self::carrying).
    writes: Vec<Write>,
    /// The words added with [`worded_by`](Self::worded_by).
    wording: Option<&'a dyn Wording>,
}

/// The source of a label's contents. Most callers only need the kind, so the contents are formatted on demand.
enum LabelContents<'a> {
    Text(Cow<'static, str>),
    Debug(&'a dyn Debug),
    Payload(&'a dyn Payload),
}

impl<'a> Label<'a> {
    /// The kind of a message whose type gives it no name.
    pub const UNNAMED_MESSAGE: &'static str = "Message";
    /// The same for a timer.
    pub const UNNAMED_TIMER: &'static str = "Timer";

    /// Creates a label without contents: `Label::named("Vote")`.
    pub fn named(kind: &'static str) -> Self {
        Self::new(kind, "")
    }

    /// Creates a label from a message's name and its contents: `Label::new("Stored", "2 entries")`. For a timer, the
    /// contents say what happens when it fires.
    pub fn new(kind: &'static str, contents: impl Into<Cow<'static, str>>) -> Self {
        Self::with_contents(kind.into(), LabelContents::Text(contents.into()))
    }

    /// Creates the label of a timer that makes the server do something. Captions put the contents after the server's
    /// name, so `Label::action("Snapshot", "takes a snapshot")` reads as "S1 takes a snapshot".
    pub fn action(kind: &'static str, contents: &'static str) -> Self {
        Self {
            is_action: true,
            ..Self::new(kind, contents)
        }
    }

    /// Creates a label whose contents and writes are computed only if they are needed.
    pub fn lazy(kind: &'static str, message: &'a dyn Payload) -> Self {
        Self::with_contents(kind.into(), LabelContents::Payload(message))
    }

    /// Creates a label from the `Debug` text of a value. The kind is the name of the variant or type at the start of
    /// that text. If there is no name, as for a tuple, the kind is `unnamed`.
    pub fn debug(value: &'a dyn Debug, unnamed: &'static str) -> Self {
        let mut first_word = FirstWord(String::new());
        // An error is expected here: it is how `FirstWord` stops the formatting early.
        let _ = write!(first_word, "{value:?}");

        let FirstWord(name) = first_word;
        let kind = if name.starts_with(char::is_alphabetic) {
            name.into()
        } else {
            unnamed.into()
        };
        Self::with_contents(kind, LabelContents::Debug(value))
    }

    fn with_contents(kind: Cow<'static, str>, contents: LabelContents<'a>) -> Self {
        Self {
            kind,
            is_idle: false,
            is_action: false,
            reason: "",
            term: None,
            kinds: &[],
            contents,
            writes: Vec::new(),
            wording: None,
        }
    }

    /// Attaches the protocol's list of message kinds, from which the label gets its color and meaning.
    #[must_use]
    pub fn among(self, kinds: &'static [MessageKind]) -> Self {
        Self { kinds, ..self }
    }

    /// Adds the [reason](Self::reason) of a timer.
    #[must_use]
    pub fn because(self, reason: &'static str) -> Self {
        Self { reason, ..self }
    }

    /// Adds the [term](Self::term) of a message. The stage shows it on a message that waits, which may outlast it.
    #[must_use]
    pub fn in_term(self, term: impl Into<u64>) -> Self {
        Self {
            term: Some(term.into()),
            ..self
        }
    }

    /// Adds the words with which the stage presents the message.
    #[must_use]
    pub fn worded_by(self, message: &'a dyn Wording) -> Self {
        Self {
            wording: Some(message),
            ..self
        }
    }

    /// Marks the message as a heartbeat.
    #[must_use]
    pub fn idle(self) -> Self {
        Self { is_idle: true, ..self }
    }

    /// Declares that the message contains a write of `value` to `key`. Explanations and figures use this to follow the
    /// write from server to server.
    #[must_use]
    pub fn carrying(mut self, key: &Key, value: &Value) -> Self {
        self.writes.push(Write {
            key: key.clone(),
            value: Some(value.clone()),
        });
        self
    }

    /// Whether the message contains this write.
    pub fn carries(&self, write: &Write) -> bool {
        self.writes.contains(write) || self.payload().is_some_and(|payload| payload.carries(write))
    }

    /// Whether the message carries a state of `key` that doesn't include `value`.
    pub fn replaces(&self, key: &Key, value: &Value) -> bool {
        self.payload().is_some_and(|payload| payload.replaces(key, value))
    }

    /// Returns the color and the meaning of the message, or generic defaults if its kind is not in the list given to
    /// [`among`](Self::among).
    pub fn look(&self) -> MessageKind {
        if self.is_idle {
            return HEARTBEAT_KIND;
        }
        self.kinds
            .iter()
            .find(|kind| kind.name == self.kind)
            .copied()
            .unwrap_or(GENERIC_KIND)
    }

    /// Returns the name of a message with its contents, for a caption: `Stored: 2 entries`.
    pub fn text(&self) -> String {
        self.with_name(self.to_string())
    }

    /// Like [`text`](Self::text), but with the [brief](Payload::brief) contents, for an arrow in a figure.
    pub fn brief(&self) -> String {
        match self.payload().and_then(Payload::brief) {
            Some(contents) => self.with_name(contents),
            None => self.text(),
        }
    }

    /// Returns the message in backticks, as every sentence quotes it. A long message is reduced to its kind, unless it
    /// is a client's request.
    pub fn quoted(&self) -> String {
        self.quote(&self.text())
    }

    /// Like [`quoted`](Self::quoted), for a caption of the stage, whose arrows show the [brief](Self::brief) contents.
    pub fn quoted_briefly(&self) -> String {
        self.quote(&self.brief())
    }

    fn quote(&self, text: &str) -> String {
        if text.chars().count() <= QUOTED_LENGTH_MAX || self.request().is_some() {
            format!("`{text}`")
        } else {
            format!("`{}`", self.kind)
        }
    }

    /// Returns `phrase`, followed by a colon and the message's contents if it has any. The message's name isn't added,
    /// so `phrase` should include it.
    pub fn after(&self, phrase: &str) -> String {
        join_with_colon(phrase, &self.to_string())
    }

    /// Puts the message's name in front of `contents`, unless the name would add nothing.
    fn with_name(&self, contents: String) -> String {
        // Client requests and responses are recognizable from their contents, such as `put x=1` or `ok`.
        let is_client_traffic = self.request().is_some() || self.response().is_some();
        // Contents that come from `Debug` usually start with the name already.
        let has_name = contents.split(ends_word).next() == Some(&*self.kind);
        let is_unnamed = self.kind == GENERIC_KIND.name && !contents.is_empty();
        if is_client_traffic || has_name || is_unnamed {
            contents
        } else {
            join_with_colon(&self.kind, &contents)
        }
    }

    /// Returns the round of voting that the message belongs to, and its role in that round.
    pub fn round(&self) -> Option<(RoundId, RoundStep)> {
        self.payload()?.round()
    }

    /// Returns the store's own label for the message on the stage, if it has one.
    pub fn pill(&self) -> Option<Pill> {
        Some(self.wording?.pill())
    }

    /// Returns the store's own caption for the round of this message, if it has one.
    pub fn caption(&self, round: &RoundContext<'_>) -> Option<Caption> {
        self.wording?.caption(round)
    }

    /// Returns the client's request, if the only purpose of the message is to deliver it to a server.
    pub fn request(&self) -> Option<&'a Arc<Request>> {
        self.payload()?.request()
    }

    pub(super) fn response(&self) -> Option<&'a Arc<Response>> {
        self.payload()?.response()
    }

    fn payload(&self) -> Option<&'a dyn Payload> {
        match self.contents {
            LabelContents::Payload(payload) => Some(payload),
            LabelContents::Text(_) | LabelContents::Debug(_) => None,
        }
    }
}

impl Display for Label<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.contents {
            LabelContents::Text(text) => f.write_str(text),
            LabelContents::Debug(value) => write!(f, "{value:?}"),
            LabelContents::Payload(message) => Display::fmt(message, f),
        }
    }
}

/// A message that describes itself: `Display` writes its contents in a few words, without its name.
pub trait Payload: Display {
    /// Whether the message contains this write.
    fn carries(&self, _write: &Write) -> bool {
        false
    }

    /// Whether the message carries a state of `key` that doesn't include `value`, such as a tombstone.
    fn replaces(&self, _key: &Key, _value: &Value) -> bool {
        false
    }

    /// Returns shorter contents for an arrow in a figure. With `None`, the arrow shows the full contents. With an empty
    /// string, it shows only the message's name.
    fn brief(&self) -> Option<String> {
        None
    }

    /// Returns the round of voting that the message belongs to, and its role in that round.
    fn round(&self) -> Option<(RoundId, RoundStep)> {
        None
    }

    /// Returns the client's request, if the only purpose of this message is to deliver it to a server.
    fn request(&self) -> Option<&Arc<Request>> {
        None
    }

    /// Returns the response, if the only purpose of this message is to deliver it to a client.
    fn response(&self) -> Option<&Arc<Response>> {
        None
    }
}

fn join_with_colon(head: &str, contents: &str) -> String {
    if contents.is_empty() {
        head.into()
    } else {
        format!("{head}: {contents}")
    }
}

fn ends_word(character: char) -> bool {
    !character.is_alphanumeric() && character != '_'
}

/// Collects a text up to the end of its first word, and then fails, so that the rest is not formatted.
struct FirstWord(String);

impl fmt::Write for FirstWord {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        if let Some(end) = text.find(ends_word) {
            self.0.push_str(&text[..end]);
            return Err(fmt::Error);
        }
        self.0.push_str(text);
        Ok(())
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
