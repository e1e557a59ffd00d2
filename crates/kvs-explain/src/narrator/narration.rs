//! The words for one moment of a run. Each view chooses among them, and makes none of its own.

use alloc::string::String;
use alloc::vec::Vec;
use core::{fmt, mem};

use kvs_process::message::Caption;

use super::join;

/// The words for a moment of a run, as Markdown. `Display` writes its [caption](Self::caption).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Narration {
    /// The outcome, in a sentence or two. It is empty if nothing is known about what clients get.
    pub headline: String,
    /// Whether the headline can't be understood without its cause.
    is_decisive: bool,
    sentences: Vec<(Topic, String)>,
}

/// The subject of a sentence of a [`Narration`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Topic {
    /// Why it has happened.
    Cause,
    /// How long after the reply the last replica has a write.
    Lag,
    /// The time and the messages that a request takes.
    Cost,
    /// A fact that no single server knows.
    Insight(InsightWeight),
    /// Why the store works that way.
    Principle,
}

/// How much an insight adds to the picture.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum InsightWeight {
    /// It lists what the cards show, such as the replicas' different values.
    OnCards,
    /// It says what is still open, such as a value that isn't chosen yet.
    Minor,
    /// It is a turning point, such as a value that is chosen, or a write that is lost.
    #[default]
    Major,
}

impl Narration {
    pub(crate) fn new(headline: String) -> Self {
        Self {
            headline,
            ..Self::default()
        }
    }

    /// Adds a sentence or two, unless they are empty.
    pub(crate) fn add(&mut self, topic: Topic, text: impl Into<String>) {
        let text = text.into();
        if !text.is_empty() {
            self.sentences.push((topic, text));
        }
    }

    /// Replaces the headline and its cause.
    pub fn set_caption(&mut self, caption: &Caption) {
        self.headline.clone_from(&caption.headline);
        self.is_decisive = caption.is_decisive;
        self.sentences.retain(|(topic, _)| *topic != Topic::Cause);
        self.sentences.insert(0, (Topic::Cause, caption.reason.clone()));
    }

    /// Puts a graver fact in the place of the headline, which goes before its cause.
    pub(crate) fn lead_with(&mut self, headline: String) {
        let former = mem::replace(&mut self.headline, headline);
        self.sentences.insert(0, (Topic::Cause, former));
    }

    /// Returns the sentences on these topics, as one text.
    pub fn about(&self, topics: &[Topic]) -> String {
        let chosen = self.sentences.iter().filter(|(topic, _)| topics.contains(topic));
        join(chosen.map(|(_, text)| text))
    }

    /// Returns the insight, if there is one.
    pub fn insight(&self) -> Option<(&str, InsightWeight)> {
        self.sentences.iter().find_map(|(topic, text)| match topic {
            Topic::Insight(weight) => Some((text.as_str(), *weight)),
            _ => None,
        })
    }

    /// Returns the words above the stage: the headline, with its cause, the lag and the cost.
    pub fn caption(&self) -> Caption {
        let mut caption = Caption::new(&self.headline).because(self.about(&[Topic::Cause, Topic::Lag, Topic::Cost]));
        caption.is_decisive = self.is_decisive;
        caption
    }
}

impl From<&Caption> for Narration {
    fn from(caption: &Caption) -> Self {
        let mut narration = Self::default();
        narration.set_caption(caption);
        narration
    }
}

impl fmt::Display for Narration {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Caption { headline, reason, .. } = self.caption();
        formatter.write_str(&join([headline, reason]))
    }
}
