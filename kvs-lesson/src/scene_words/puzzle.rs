//! The words of a puzzle, and of a failure that a search has found.

use kvs_sim::schedule::Task;
use kvs_sim::words::counted;

use super::{Mood, SceneWords};
use crate::playthrough::{RunDiagram, Success};
use crate::prompt::Prompt;
use crate::puzzle::{Attempt, Puzzle, PuzzleResult};

impl SceneWords {
    /// Returns the words for the position that a puzzle shows. The goal stays in the headline, and the reason tells the
    /// latest move.
    pub fn of_puzzle(diagram: &RunDiagram, attempt: &Attempt, success: Option<Success>) -> Self {
        let puzzle = attempt.puzzle();
        if let Some((index, _)) = attempt.caption() {
            return setup_caption(puzzle, index);
        }
        if attempt.is_repelled() {
            return repelled(diagram, attempt);
        }
        if let Some(result) = attempt.result()
            && !attempt.is_ending()
        {
            return won(diagram, attempt, result, success);
        }

        let words = Self::of_task(&puzzle.task.text);
        let status = diagram.status();
        if attempt.hint().is_some() {
            let authors = Prompt::parse(&puzzle.task.text).hint.unwrap_or_default();
            words.with_feedback(Mood::Hint, "Hint", format!("{status} {authors}").trim())
        } else if attempt.is_ending() {
            words.with_feedback(Mood::OnTrack, "The damage is done. The rest plays by itself.", &status)
        } else if attempt.has_changed_config() {
            words.with_feedback(
                Mood::Plain,
                "You have changed the store. See what it does now.",
                &status,
            )
        } else if attempt.shown().moves().len() == attempt.setup_len() {
            opening(puzzle)
        } else {
            Self {
                reason: status,
                ..words
            }
        }
    }

    /// Returns the words for a step of a failing run. `verdict` says what has gone wrong.
    pub fn of_failure(diagram: &RunDiagram, verdict: &str) -> Self {
        let mut words = match diagram.attempt() {
            Some(attempt) if attempt.is_repelled() => return repelled(diagram, attempt),
            // The verdict no longer applies if the reader's changes have made the failure go away.
            Some(attempt) if !attempt.is_won() => Self::of_task("Can you break it, too?"),
            _ => Self {
                mood: Mood::Wrong,
                label: "✕ A run fails".into(),
                headline: verdict.into(),
                ..Self::default()
            },
        };
        words.reason = diagram.status();
        words
    }
}

pub(super) fn all_words(puzzle: &Puzzle) -> Vec<SceneWords> {
    let Task {
        text,
        done,
        conditional_done,
        ..
    } = &puzzle.task;
    let results = done.iter().chain(conditional_done.iter().map(|(_, done)| done));
    let mut all = vec![opening(puzzle)];
    all.extend(results.map(|done| SceneWords::of_success(text, done, true)));
    all.extend((0..puzzle.captions.len()).map(|index| setup_caption(puzzle, index)));
    all
}

fn opening(puzzle: &Puzzle) -> SceneWords {
    let mut words = SceneWords::of_task(&puzzle.task.text);
    words.add_reason(puzzle.instruction());
    words
}

fn setup_caption(puzzle: &Puzzle, index: usize) -> SceneWords {
    let label = format!("The setup, {} of {}", index + 1, puzzle.captions.len());
    SceneWords::of_caption(&label, &puzzle.captions[index].text)
}

fn won(diagram: &RunDiagram, attempt: &Attempt, result: &PuzzleResult, success: Option<Success>) -> SceneWords {
    let puzzle = attempt.puzzle();
    let mut words = SceneWords::of_success(&puzzle.task.text, &result.text, success != Some(Success::Author));
    if success == Some(Success::Reader) {
        let par = puzzle.without_ending(&puzzle.solution).len();
        words.label += &format!(" You made {} (par is {par}).", counted(attempt.moves_made(), "move"));
    }
    // At the end, the picture circles the culprit.
    if attempt.has_next() {
        words.reason = diagram.status();
    } else if result.is_partial {
        words.add_reason(&diagram.status());
    }
    words
}

fn repelled(diagram: &RunDiagram, attempt: &Attempt) -> SceneWords {
    let impossible = match attempt.impossible_moves() {
        0 => String::new(),
        1 => "One of the moves is no longer possible.".into(),
        moves => format!("{moves} of the moves are no longer possible."),
    };
    SceneWords {
        mood: Mood::Repelled,
        label: "✓ Fixed.".into(),
        headline: "The same attack fails now.".into(),
        reason: impossible,
        note: diagram.status(),
        ..SceneWords::default()
    }
}
