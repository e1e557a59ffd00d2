//! The words of a scene that plays on the clock: its captions, questions and tasks.

use kvs_explain::Topic;
use kvs_player::Player;

use super::{Mood, SceneWords, YOUR_TURN};
use crate::emphasis::without_markup;
use crate::playthrough::{Feedback, PassageState, Playthrough, Success, TextAbove, TextBelow, foreseeable_texts};
use crate::scene::{Question, Scene};

/// Introduces words that the picture may no longer bear out.
const OUTDATED: &str = "Before your last change:";
/// Introduces a question that the author has written for another run than the reader's.
const ABOUT_SOLUTION: &str = "About my solution: ";

impl SceneWords {
    /// Returns the words for the current moment of a scene that is neither a puzzle nor a game.
    pub fn of_story(playthrough: &Playthrough, player: &Player) -> Self {
        let scene = playthrough.scene();
        let mut below = playthrough.text_below();
        // On the way to the author's solution, the picture is still the old one.
        if player.is_seeking() && playthrough.state() == PassageState::Playing {
            below = TextBelow {
                done: None,
                conclusion: None,
                ..below
            };
        }
        let mut words = arrange(scene, playthrough.text_above(), below);
        if let Some(hint) = playthrough.hint(player) {
            return words.with_feedback(Mood::Hint, "Hint", &hint);
        }
        if playthrough.tells_round(player) && playthrough.keeps_authors_words() {
            words.add_round(player);
        } else if playthrough.tells_round(player) {
            words.tell_round(player);
        } else if scene.header.shows_path && words.note.is_empty() && player.round().is_none() {
            words.note = player.narration().map(|ending| ending.to_string()).unwrap_or_default();
        }
        words
    }

    /// Puts the caption of the current round below the author's words, unless they have no room or quote it already.
    fn add_round(&mut self, player: &Player) {
        let Some(narration) = player.narration() else { return };
        let is_quoted = self.headline == narration.headline || self.reason.contains(&narration.headline);
        if self.note.is_empty() && !is_quoted {
            self.note = format!("{} {}", narration.headline, narration.about(&[Topic::Cause]));
        }
    }

    /// Lets the caption of the current round take the place of the author's words. The label keeps their headline, or
    /// else the reader's next step.
    fn tell_round(&mut self, player: &Player) {
        let Some(narration) = player.narration() else { return };
        if self.mood == Mood::OnTrack {
            self.label = format!("{} {}", self.label, self.reason);
        } else {
            self.mood = Mood::Plain;
            self.label = without_markup(&self.headline);
        }
        self.reason = narration.about(&[Topic::Cause]);
        self.headline = narration.headline;
        self.note.clear();
        self.conclusion.clear();
    }
}

pub(super) fn all_words(scene: &Scene) -> Vec<SceneWords> {
    let texts = foreseeable_texts(scene).into_iter();
    texts.map(|(above, below)| arrange(scene, above, below)).collect()
}

fn arrange(scene: &Scene, above: TextAbove<'_>, below: TextBelow<'_>) -> SceneWords {
    let mut words = match (above.task, below.done) {
        (Some(task), Some((success, done))) => SceneWords::of_success(task, done, success == Success::Reader),
        _ => opening(scene, above),
    };
    match below.feedback {
        Some(Feedback::NextStep(step)) => {
            words = words.with_feedback(Mood::OnTrack, "✓ Good.", &format!("Now {step}."));
        }
        Some(Feedback::Miss(miss)) if below.was_won => {
            words = words.with_feedback(Mood::Missed, "That setting changes the outcome.", miss);
        }
        Some(Feedback::Miss(miss)) => words = words.with_feedback(Mood::Missed, "Not yet.", miss),
        Some(Feedback::DeadEnd(miss)) => {
            words = words.with_feedback(Mood::Missed, "The usual way won't work now.", miss);
        }
        None => {}
    }

    let subject = if below.is_about_other_run { ABOUT_SOLUTION } else { "" };
    match (below.question, below.chosen) {
        (Some(question), Some(chosen)) if below.shows_explanations => {
            words = explanation(question, chosen);
            words.headline.insert_str(0, subject);
        }
        (Some(question), chosen) => {
            if below.done.is_some() {
                words.note = format!("{subject}{}", question.text);
            }
            words.answers = question.answers.iter().map(|answer| answer.text.clone()).collect();
            words.chosen = chosen;
        }
        (None, _) => {}
    }
    if below.is_outdated {
        words.label = match words.mood {
            Mood::Won => format!("{} {OUTDATED}", words.label),
            _ => OUTDATED.into(),
        };
    }
    words.conclusion = below.conclusion.unwrap_or_default().into();
    words
}

/// Returns the words with which a passage begins.
fn opening(scene: &Scene, above: TextAbove<'_>) -> SceneWords {
    let part = match (above.is_second_part, above.is_other_ending) {
        (false, _) => None,
        (true, false) => Some("With the fix"),
        (true, true) => Some("Another ending"),
    };
    let caption = above.caption.unwrap_or_default();
    let Some(prompt) = above.task.or(above.question) else {
        let title = scene.title().filter(|title| *title != without_markup(caption));
        return SceneWords::of_caption(part.or(title.as_deref()).unwrap_or_default(), caption);
    };

    let mut words = SceneWords::of_task(prompt);
    words.reason = format!("{caption} {}", words.reason).trim().into();
    if let Some(part) = part {
        words.label = format!("{part}. {YOUR_TURN}");
    }
    words
}

/// Explains the right answer, after the reader's own if that is wrong.
fn explanation(question: &Question, chosen: usize) -> SceneWords {
    let answer = &question.answers[chosen];
    let said = without_markup(&answer.text);
    let words = SceneWords::of_task(&question.text);
    if answer.is_right {
        return words.with_feedback(Mood::Right, &format!("✓ Right: {said}"), &answer.why);
    }

    let mut words = words.with_feedback(Mood::Wrong, &format!("✕ You said: {said}"), &answer.why);
    if let Some(right) = question.answers.iter().find(|answer| answer.is_right) {
        words.note = format!("**✓ The answer: {}** — {}", without_markup(&right.text), right.why);
    }
    words
}
