//! The words at the top of a scene's frame: a label, a headline, and a reason.
//!
//! Every kind of scene says all that it has to say there, so a reader looks in one place. The frame is as high as the
//! longest of its [possible](SceneWords::all_of) words need, so the picture holds still.

mod puzzle;
mod story;

use crate::prompt::Prompt;
use crate::scene::Scene;
use crate::sentences::split_first_sentence;

const YOUR_TURN: &str = "Your turn";

/// The words of a scene at one moment. All but the label may have inline markup, and may be empty.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SceneWords {
    /// How the reader is doing.
    pub mood: Mood,
    /// A few words above the headline, such as `Your turn`.
    pub label: String,
    /// The goal, the question, or what has happened.
    pub headline: String,
    /// The sentences that explain the headline.
    pub reason: String,
    /// A further paragraph, such as a question that follows a task.
    pub note: String,
    /// The scene's conclusion, at its very end.
    pub conclusion: String,
    /// The answers that the reader may choose from.
    pub answers: Vec<String>,
    /// The index of her answer.
    pub chosen: Option<usize>,
}

/// How the reader is doing, which sets the color of the words.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Mood {
    /// She is reading, or has yet to reach the goal.
    #[default]
    Plain,
    /// She has asked for a hint.
    Hint,
    /// Her actions are right so far.
    OnTrack,
    /// Her actions haven't reached the goal.
    Missed,
    /// The goal is reached.
    Won,
    /// A changed store withstands the moves that have won.
    Repelled,
    /// She has answered a question correctly.
    Right,
    /// She has answered it wrongly.
    Wrong,
}

impl SceneWords {
    /// Makes the first sentence of a caption the headline, and the others the reason.
    pub fn of_caption(label: &str, caption: &str) -> Self {
        let (headline, reason) = split_first_sentence(caption);
        Self {
            label: label.into(),
            headline: headline.into(),
            reason: reason.trim_start().into(),
            ..Self::default()
        }
    }

    /// Makes the goal of a task, or a question, the headline.
    pub fn of_task(text: &str) -> Self {
        let Prompt { goal, context, .. } = Prompt::parse(text);
        Self {
            label: YOUR_TURN.into(),
            headline: goal,
            reason: context,
            ..Self::default()
        }
    }

    /// Says that a task is done, with the author's explanation. Without one, the goal stays.
    pub fn of_success(task: &str, done: &str, is_readers: bool) -> Self {
        let label = if is_readers {
            "✓ You did it."
        } else {
            "✓ My solution."
        };
        let mut words = Self::of_caption(label, done);
        if done.is_empty() {
            words.headline = Prompt::parse(task).goal;
        }
        Self {
            mood: Mood::Won,
            ..words
        }
    }

    /// Returns the words that a scene can show without the reader's doing. The first are those with which it opens.
    pub fn all_of(scene: &Scene) -> Vec<Self> {
        let header = &scene.header;
        if let Some(lattice) = &header.lattice {
            let done = lattice
                .goal
                .as_ref()
                .map(|goal| Self::of_success(&lattice.text, &goal.done, true));
            return [Self::of_task(&lattice.text)].into_iter().chain(done).collect();
        }

        let mut all: Vec<Self> = header.orders.iter().map(|order| Self::of_task(&order.text)).collect();
        all.extend(match &scene.puzzle {
            Some(puzzle) => puzzle::all_words(puzzle),
            None => story::all_words(scene),
        });
        all
    }

    /// Adds sentences to the reason.
    pub fn add_reason(&mut self, sentences: &str) {
        self.reason = format!("{} {sentences}", self.reason).trim().into();
    }

    /// Keeps the goal in the headline, and tells the reader how she is doing.
    #[must_use]
    pub fn with_feedback(self, mood: Mood, label: &str, reason: &str) -> Self {
        Self {
            mood,
            label: label.into(),
            reason: reason.into(),
            ..self
        }
    }
}
