//! Decides whether a scene as a whole is solved, so that the book can track the reader's progress.

use kvs_player::order::OrderStatus;

use super::{Playthrough, Success};
use crate::scene::{PassageText, Question};

impl Playthrough {
    /// Returns who has solved the scene, or `None` if no solution is currently shown.
    ///
    /// A scene with ordering games is solved by solving the last game. Any other scene is solved by completing its task
    /// or puzzle or, if it has neither, by answering its last question.
    pub fn solved_by(&self) -> Option<Success> {
        if !self.scene.games.is_empty() {
            self.last_game_solved_by()
        } else if !self.scene.has_task() {
            self.last_question_solved_by()
        } else if self.has_begun {
            self.success
        } else {
            None
        }
    }

    fn last_game_solved_by(&self) -> Option<Success> {
        if !self.is_last_game() {
            return None;
        }
        match self.game()?.status() {
            OrderStatus::Solved => Some(Success::Reader),
            OrderStatus::SolutionShown => Some(Success::Author),
            _ => None,
        }
    }

    /// Returns who has solved the scene's last question. A wrong answer gives the credit to the author, because the
    /// scene then reveals the right one.
    fn last_question_solved_by(&self) -> Option<Success> {
        let below = self.text_below();
        let question = self.last_question()?;
        // Compare addresses, because a scene may ask the same question twice.
        if !below.shows_explanations || !std::ptr::eq(below.question?, question) {
            return None;
        }

        let answer = question.answers.get(below.chosen?)?;
        Some(if answer.is_right {
            Success::Reader
        } else {
            Success::Author
        })
    }

    fn last_question(&self) -> Option<&Question> {
        let passages = self.scene.parts.iter().flat_map(|part| &part.passages);
        passages.rev().find_map(|passage| match &passage.text {
            PassageText::Ask(question) => Some(question),
            _ => None,
        })
    }
}
