//! Decides whether a scene as a whole is solved, so that a book can remember that.

use kvs_draw::order::OrderStatus;

use super::{Playthrough, Success};
use crate::scene::{PassageText, Question};

impl Playthrough {
    /// Returns who has solved the scene's last game of orders, or else its task or puzzle, or else its last question.
    /// None whenever that solution isn't shown.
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
        let (game, is_last) = self.game()?;
        match game.outcome() {
            OrderStatus::Solved if is_last => Some(Success::Reader),
            OrderStatus::Shown if is_last => Some(Success::Author),
            _ => None,
        }
    }

    /// After a wrong answer, the author gives the right one.
    fn last_question_solved_by(&self) -> Option<Success> {
        let (foot, last) = (self.foot(), self.last_question()?);
        // A scene may ask the same question twice.
        if !foot.has_reasons || !std::ptr::eq(foot.question?, last) {
            return None;
        }
        Some(if last.answers.get(foot.chosen?)?.is_right { Success::Reader } else { Success::Author })
    }

    fn last_question(&self) -> Option<&Question> {
        let passages = self.scene.parts.iter().flat_map(|part| &part.passages);
        passages.rev().find_map(|passage| match &passage.text {
            PassageText::Ask(question) => Some(question),
            _ => None,
        })
    }
}
