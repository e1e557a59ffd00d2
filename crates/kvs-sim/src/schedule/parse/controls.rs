//! The methods of [`Cursor`] that parse the header lines that give the reader controls: buttons, settings and sliders.
//!
//! A `button` executes fixed statements, a `setting` changes an option of the store, and a `dial` line defines a slider
//! that inserts its number into a statement. Every value that a control offers is parsed here, so that the author
//! learns about a mistake before a reader picks that value.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_process::options::OptionKind;

use super::cursor::{Cursor, Parsed};
use crate::schedule::tokens::{LocatedToken, Token, tokenize};
use crate::schedule::{Control, OptionControl, ParseError, ParseProblem, SceneButton, Slider, Statement};

/// The maximum number of positions on a slider, which is enough for the range `0 to 100`.
const POSITIONS_MAX: usize = 101;

impl Cursor<'_> {
    /// Parses the rest of a line such as `button Alice: get x` or `button "Reboot" crash S1; restart S1`.
    pub(super) fn button(&mut self) -> Parsed<SceneButton> {
        let has_label = matches!(self.peek(), Some(Token::Quoted(_)));
        let label = if has_label { Some(self.prose("a label")?) } else { None };

        let mut statements = Vec::new();
        for tokens in split_at_semicolons(self.remaining()) {
            statements.extend(self.control_statements(&tokens)?);
        }
        if !has_label && !matches!(statements[..], [Statement::Call { .. }]) {
            return self.expected("a label in quotes, because this button doesn't send a single request");
        }
        self.skip_to_end();
        Ok(SceneButton { label, statements })
    }

    /// Parses the rest of a line such as `finish Alice: get seat`.
    pub(super) fn finishing_request(&mut self) -> Parsed<SceneButton> {
        let statements = self.control_statements(self.remaining())?;
        if !matches!(statements[..], [Statement::Call { .. }]) {
            return self.expected("a request, such as `Alice: get seat`");
        }
        self.skip_to_end();
        Ok(SceneButton {
            label: None,
            statements,
        })
    }

    /// Parses `tokens` as the statements that a control executes. Doesn't move this cursor.
    fn control_statements(&self, tokens: &[LocatedToken]) -> Parsed<Vec<Statement>> {
        let mut cursor = self.nested(tokens);
        let statements = cursor.statements()?;
        cursor.expect_end()?;

        if !statements.iter().all(is_allowed_in_control) {
            cursor.rewind_to(0);
            return cursor.expected("a request or a fault, without `expect`");
        }
        Ok(statements)
    }

    /// Parses the rest of a line such as `setting w "W" 1 to 5` or `setting router "Keys" modulo ring`.
    pub(super) fn setting_control(&mut self) -> Parsed<Control> {
        let config = self.config();
        let option = self.parse_word("an option of this store, such as replicas", |word| {
            config
                .options()
                .map(|(option, _)| option)
                .find(|option| option.name == word)
        })?;
        let label = self.prose("a label")?;

        let column = self.column();
        let is_range = matches!(self.peek_nth(1), Some(Token::Word(word)) if word == "to");
        let choices = if is_range {
            let is_percentage = self.peek_word().is_some_and(|word| word.ends_with('%'));
            let unit = if is_percentage { "%" } else { "" };
            let numbers = self.range(unit)?;
            numbers.iter().map(|number| (format!("{number}{unit}"), None)).collect()
        } else {
            self.choices(option.kind)?
        };

        let mut values = Vec::new();
        let mut labels = Vec::new();
        for (word, label) in choices {
            // Check only the value itself. Whether it conflicts with other options can't be known yet, because the
            // reader may change those with another setting.
            config
                .clone()
                .set(option.name, &word)
                .map_err(|error| self.error_at(column, error))?;
            let normalized = option.kind.parse(&word).map_or(word, |value| value.to_string());
            labels.extend(label.map(|label| (normalized.clone(), label)));
            values.push(normalized);
        }
        Ok(Control::Setting(OptionControl {
            option: option.name,
            label,
            values,
            labels,
            is_range,
        }))
    }

    /// Parses the values that a setting offers, each with its label if it is followed by one, as in `lww: "Latest"`.
    /// Without a list, a switch or a choice offers all of its values.
    fn choices(&mut self, kind: OptionKind) -> Parsed<Vec<(String, Option<String>)>> {
        let defaults = match kind {
            OptionKind::Switch if self.is_at_end() => vec!["off", "on"],
            OptionKind::Choice(names) if self.is_at_end() => names.iter().map(|(name, _)| *name).collect(),
            _ => Vec::new(),
        };
        let mut choices: Vec<_> = defaults.into_iter().map(|value| (value.into(), None)).collect();
        while choices.len() < 2 || !self.is_at_end() {
            let is_quoted = matches!(self.peek(), Some(Token::Quoted(_)));
            let value = self.text("at least two values, or a range such as `1 to 5`")?;
            if is_quoted && kind.parse(&value).is_none() && !choices.is_empty() {
                self.step_back();
                return self.expected("`:` before a label");
            }

            let column = self.column();
            let label = self.take_sign(":").then(|| self.words("a label")).transpose()?;
            if let Some(label) = &label
                && choices.iter().any(|(_, other)| other.as_ref() == Some(label))
            {
                return Err(self.error_at(column, ParseProblem::Duplicate(label.clone())));
            }
            choices.push((value, label));
        }
        Ok(choices)
    }

    /// Parses the rest of a line such as `dial "Requests" 50 to 600 by 50 from 100: open-traffic {}/s`.
    pub(super) fn slider(&mut self) -> Parsed<Control> {
        let label = self.prose("a label")?;
        let numbers = self.range("")?;
        let mut start = 0;
        if self.take_word("from") {
            start = self.parse_word("one of the dial's numbers", |word| {
                numbers.iter().position(|number| word.parse() == Ok(*number))
            })?;
        }
        self.expect_sign(":")?;

        let template = self.remaining_text();
        if !template.contains("{}") {
            return self.expected("a statement with `{}` in place of a number");
        }
        let mut positions = Vec::new();
        for number in numbers {
            positions.push((number, self.fill_template(&template, number)?));
        }

        self.skip_to_end();
        Ok(Control::Slider(Slider {
            label,
            positions,
            start,
            template,
        }))
    }

    /// Parses a slider's statement, with `number` in place of `{}`.
    fn fill_template(&self, template: &str, number: i32) -> Parsed<Statement> {
        let text = template.replace("{}", &number.to_string());

        // Columns in the filled-in text don't match those in the line, so errors point at the start of the template.
        let statements = tokenize(&text, self.line_number())
            .and_then(|tokens| self.control_statements(&tokens))
            .map_err(|error| ParseError {
                column: self.column(),
                ..error
            })?;
        match statements.as_slice() {
            [statement] => Ok(statement.clone()),
            _ => self.expected("a single statement"),
        }
    }

    /// Parses an inclusive range such as `1 to 5` or `0% to 100% by 10%`, and returns all of its numbers. They may be
    /// followed by `unit`.
    fn range(&mut self, unit: &str) -> Parsed<Vec<i32>> {
        let number = |word: &str| word.strip_suffix(unit).unwrap_or(word).parse::<i32>().ok();
        let start = self.position();
        let first = self.parse_word("a range, such as `1 to 5`", number)?;
        self.expect_word("to")?;
        let last = self.parse_word("the last number of the range", number)?;
        let mut step = 1;
        if self.take_word("by") {
            let positive = |word: &str| usize::try_from(number(word)?).ok().filter(|step| *step > 0);
            step = self.parse_word("a step above 0", positive)?;
        }

        // One extra number is enough to detect a range that is too long, without allocating all of it.
        let numbers: Vec<i32> = (first..=last).step_by(step).take(POSITIONS_MAX + 1).collect();
        if !(2..=POSITIONS_MAX).contains(&numbers.len()) {
            self.rewind_to(start);
            return self.expected(format!("a range of 2 to {POSITIONS_MAX} numbers"));
        }
        Ok(numbers)
    }
}

/// Splits a button's tokens into one group per statement. The tokenizer doesn't split words at `;`, so each semicolon
/// arrives as the end of a word.
fn split_at_semicolons(tokens: &[LocatedToken]) -> Vec<Vec<LocatedToken>> {
    let mut groups = Vec::new();
    let mut group = Vec::new();
    for located in tokens {
        if let Token::Word(word) = &located.token
            && let Some(last_word) = word.strip_suffix(';')
        {
            if !last_word.is_empty() {
                group.push(LocatedToken {
                    token: Token::Word(last_word.into()),
                    column: located.column,
                });
            }
            groups.push(core::mem::take(&mut group));
        } else {
            group.push(located.clone());
        }
    }
    groups.push(group);
    groups
}

fn is_allowed_in_control(statement: &Statement) -> bool {
    match statement {
        Statement::Say(_)
        | Statement::Ask { .. }
        | Statement::Task(_)
        | Statement::Set { .. }
        | Statement::Note { .. } => false,
        _ => !statement.has_expectation(),
    }
}
