//! The methods of [`Cursor`] that parse the lines that address the reader of a scene: captions, questions and tasks.
//!
//! A question or a task spans several lines. Its first line creates the statement, and each [`ContinuationLine`] below
//! adds an answer, a goal or the success message.

use alloc::string::String;

use super::cursor::{Cursor, Parsed};
use crate::schedule::tokens::Token;
use crate::schedule::{ParseProblem, QuizAnswer, SceneHeader, Statement};

/// The maximum length of a caption, label or other text for the reader, in characters.
pub const PROSE_CHARS_MAX: usize = 300;

/// A line that adds to the `ask` or `task` statement above it: an answer, a goal or a success message.
pub(super) enum ContinuationLine {
    Answer(QuizAnswer),
    Goal(Statement),
    Done(String),
    DoneIf(Statement, String),
}

impl ContinuationLine {
    /// Adds this line to the preceding statement. Fails if there is no such statement, or if it is of the wrong kind.
    pub(super) fn add_to(self, statement: Option<&mut Statement>) -> Result<(), ParseProblem> {
        match (self, statement) {
            (Self::Answer(answer), Some(Statement::Ask { answers, .. })) => answers.push(answer),
            (Self::Answer(_), _) => return Err(ParseProblem::StrayAnswer),
            (Self::Goal(goal), Some(Statement::Task(task))) => task.goals.push(goal),
            (Self::Done(text), Some(Statement::Task(task))) => {
                if task.done.is_some() {
                    return Err(ParseProblem::Duplicate("done".into()));
                }
                task.done = Some(text);
            }
            (Self::DoneIf(condition, text), Some(Statement::Task(task))) => {
                task.conditional_done.push((condition, text));
            }
            (Self::Goal(_) | Self::Done(_) | Self::DoneIf(..), _) => return Err(ParseProblem::StrayGoal),
        }
        Ok(())
    }
}

impl Cursor<'_> {
    /// Parses a line that starts with `right`, `wrong`, `goal` or `done`. For any other line, returns `None` and
    /// consumes nothing.
    pub(super) fn continuation_line(&mut self, header: &SceneHeader) -> Parsed<Option<ContinuationLine>> {
        let continuation = if let Some(answer) = self.quiz_answer()? {
            ContinuationLine::Answer(answer)
        } else if self.take_word("goal") {
            ContinuationLine::Goal(self.goal()?)
        } else if self.take_word("done") {
            let text = self.prose("what the reader has shown")?;
            if self.is_at_end() {
                ContinuationLine::Done(text)
            } else if self.take_word("if") {
                ContinuationLine::DoneIf(self.condition(header)?, text)
            } else {
                return self.expected("`if` or the end of the line");
            }
        } else {
            return Ok(None);
        };
        self.expect_end()?;
        Ok(Some(continuation))
    }

    fn goal(&mut self) -> Parsed<Statement> {
        if self.peek_word() == Some("invariant") && self.schedule.puzzle().is_none() {
            return self.expected("a goal that the reader can see, such as `linearizable broken`");
        }
        self.expectation()
    }

    /// Parses the condition of a `done` line: a setting, such as `values=lww`, or else what a goal can be.
    fn condition(&mut self, header: &SceneHeader) -> Parsed<Statement> {
        if !self.is_followed_by("=") {
            return self.goal();
        }
        let Some(setting) = self.peek_word().and_then(|option| header.setting(option)) else {
            return self.expected("an option that has a `setting`");
        };
        self.advance();
        self.expect_sign("=")?;

        let expected = format!("a value that the `setting` offers ({})", setting.values.join(", "));
        let value = self.parse_word(&expected, |word| setting.values.iter().find(|value| *value == word))?;
        Ok(Statement::Set {
            option: setting.option.into(),
            value: value.clone(),
        })
    }

    /// Parses an answer such as `right "No value": "Why."`. Returns `None` unless the next word is `right` or `wrong`.
    pub(super) fn quiz_answer(&mut self) -> Parsed<Option<QuizAnswer>> {
        let is_right = self.take_word("right");
        if !is_right && !self.take_word("wrong") {
            return Ok(None);
        }

        let text = self.prose("an answer")?;
        self.expect_sign(":")?;
        let why = self.prose("an explanation")?;
        Ok(Some(QuizAnswer { text, why, is_right }))
    }

    /// Like [`prose`](Self::prose), but the text must not be blank.
    pub(super) fn words(&mut self, expected: &str) -> Parsed<String> {
        if matches!(self.peek(), Some(Token::Quoted(text)) if text.trim().is_empty()) {
            return self.expected(expected);
        }
        self.prose(expected)
    }

    /// Parses a quoted text for the reader. If the store shows its nodes under names such as Berlin, IDs such as `R1`
    /// in the text are replaced by those names, unless they are code, keys or values.
    pub(super) fn prose(&mut self, expected: &str) -> Parsed<String> {
        let text = match self.peek() {
            Some(Token::Quoted(text)) if text.chars().count() <= PROSE_CHARS_MAX => text,
            _ => {
                return self.expected(format!(
                    "{expected}, in quotes and with at most {PROSE_CHARS_MAX} characters"
                ));
            }
        };
        self.advance();

        if self.config().info().has_plain_names {
            Ok(self.names.replace_standard_in_prose(text, self.data_like_ids))
        } else {
            Ok(text.clone())
        }
    }
}
