//! The methods of [`Interpreter`] that execute the statements that address the reader: captions and questions.
//!
//! A question asks the reader to predict what happens next, and the first expectation after it reveals the answer.
//! Until then, the question is *open*. The run fails if it reaches another text, or its end, with an open question.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::time::Span;

use super::{Interpreter, LineError, LineProblem, MetExpectation, Narration};
use crate::schedule::{QuizAnswer, Statement};
use crate::world::Observer;

/// The simulated time that passes after a question, and again after its answer is revealed. Without this gap, the
/// picture that the reader sees at that instant would already show the effects of the schedule's next lines.
pub(crate) const QUESTION_DURATION: Span = Span::from_ms(1);

/// A question for the reader that is still waiting for the next `expect` line, which will reveal its answer.
pub(super) struct OpenQuestion {
    /// The question's index in the interpreter's `narration`.
    index: usize,
    line_number: u32,
}

impl Interpreter<'_> {
    pub(super) fn show_caption(&mut self, text: String, observer: &mut dyn Observer) -> Result<(), LineProblem> {
        self.record_unanswered_question();
        self.advance_past_answer(observer)?;
        self.narration.push((self.world().now(), Narration::Caption(text)));
        Ok(())
    }

    pub(super) fn ask(
        &mut self,
        question: String,
        answers: Vec<QuizAnswer>,
        line_number: u32,
        observer: &mut dyn Observer,
    ) -> Result<(), LineProblem> {
        self.record_unanswered_question();

        // A question after a task appears once the task is done, so no expectation has to reveal its answer.
        if !self.is_in_solution {
            self.open_question = Some(OpenQuestion {
                index: self.narration.len(),
                line_number,
            });
        }
        self.narration.push((
            self.world().now(),
            Narration::Question {
                question,
                answers,
                shown: None,
            },
        ));
        self.run_for(QUESTION_DURATION, observer)
    }

    /// If a question is waiting for its answer, records `expectation`, which has just been met, as the line that
    /// reveals it.
    pub(super) fn reveal_answer(&mut self, expectation: &Statement) {
        let Some(question) = self.open_question.take() else {
            return;
        };
        if let Some((_, Narration::Question { shown, .. })) = self.narration.get_mut(question.index) {
            *shown = Some(MetExpectation {
                at: self.runner.now(),
                line: expectation.text(&self.names),
            });
        }
    }

    /// Fails the run if the last question hasn't been followed by an `expect` that reveals its answer. An earlier
    /// failure takes precedence.
    ///
    /// The error belongs to the question's line and not to the current one, so it is stored instead of returned. The
    /// interpreter stops once the current line is done.
    pub(super) fn record_unanswered_question(&mut self) {
        if let Some(question) = self.open_question.take() {
            self.failure.get_or_insert(LineError {
                line: question.line_number,
                problem: LineProblem::UnansweredQuestion,
            });
        }
    }

    /// Lets [`QUESTION_DURATION`] pass if an answer was revealed at the current instant, so that the picture of the
    /// answer doesn't already show what the next line does.
    pub(super) fn advance_past_answer(&mut self, observer: &mut dyn Observer) -> Result<(), LineProblem> {
        if let Some((_, Narration::Question { shown, .. })) = self.narration.last()
            && let Some(answer) = shown
            && answer.at == self.world().now()
        {
            self.run_for(QUESTION_DURATION, observer)?;
        }
        Ok(())
    }
}
