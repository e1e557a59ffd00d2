//! Parses the reader's controls: buttons, settings and dials.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use kvs_process::options::OptionKind;

use super::super::tokens::{Token, tokens};
use super::super::{Control, OptionControl, SceneButton, Slider, Statement};
use super::ParseError;
use super::cursor::{Cursor, Parsed};

/// The most positions of a slider.
const POSITIONS_MAX: usize = 101;

impl Cursor<'_> {
    /// Parses `Alice: get x` or `"Reboot" crash S1; restart S1`.
    pub(super) fn button(&mut self) -> Parsed<SceneButton> {
        let has_label = matches!(self.peek(), Some(Token::Quoted(_)));
        let label = if has_label { Some(self.words("a label")?) } else { None };
        let (mut statements, mut group) = (Vec::new(), Vec::new());
        for (column, token) in &self.tokens[self.index..] {
            match token {
                Token::Word(word) if let Some(last) = word.strip_suffix(';') => {
                    if !last.is_empty() {
                        group.push((*column, Token::Word(last.into())));
                    }
                    statements.extend(self.actions(&core::mem::take(&mut group))?);
                }
                _ => group.push((*column, token.clone())),
            }
        }
        statements.extend(self.actions(&group)?);
        if !has_label && !matches!(statements[..], [Statement::Call { .. }]) {
            return self.expected("a label in quotes, because this button doesn't send a single request");
        }
        self.index = self.tokens.len();
        Ok(SceneButton { label, statements })
    }

    /// Parses `Alice: get seat`.
    pub(super) fn finish(&mut self) -> Parsed<SceneButton> {
        let statements = self.actions(&self.tokens[self.index..])?;
        if !matches!(statements[..], [Statement::Call { .. }]) {
            return self.expected("a request, such as `Alice: get seat`");
        }
        self.index = self.tokens.len();
        Ok(SceneButton { label: None, statements })
    }

    /// Parses tokens as a statement that the reader executes.
    fn actions(&self, tokens: &[(u32, Token)]) -> Parsed<Vec<Statement>> {
        use Statement::{Ask, Highlight, Note, Say, Set, Task};
        let mut cursor = Cursor { tokens, index: 0, ..*self };
        let statements = cursor.statements()?;
        cursor.end_of_line()?;
        let is_for_author = |statement: &Statement| {
            statement.expects()
                || matches!(statement, Say(_) | Ask { .. } | Task(_) | Set { .. } | Note { .. } | Highlight(_))
        };
        if statements.iter().any(is_for_author) {
            cursor.index = 0;
            return cursor.expected("a request or a fault, without `expect`");
        }
        Ok(statements)
    }

    /// Parses `w "W" 1 to 5`, `router "Keys" modulo ring` or `dedupe "Request IDs"`.
    pub(super) fn setting_control(&mut self) -> Parsed<Control> {
        let config = &self.schedule.config;
        let named = |word: &str| config.options().map(|(option, _)| option).find(|option| option.name == word);
        let option = self.meaning("an option of this store, such as replicas", named)?;
        let label = self.words("a label")?;
        let column = self.column();
        let is_range = matches!(self.tokens.get(self.index + 1), Some((_, Token::Word(word))) if word == "to");
        let mut words: Vec<String> = match option.kind {
            _ if is_range => self.range(false)?.iter().map(i32::to_string).collect(),
            OptionKind::Switch if self.peek().is_none() => ["off", "on"].map(String::from).into(),
            OptionKind::Choice(names) if self.peek().is_none() => {
                names.iter().map(|(name, _)| (*name).into()).collect()
            }
            _ => Vec::new(),
        };
        while words.len() < 2 || (!is_range && self.peek().is_some()) {
            words.push(self.text("at least two values, or a range such as `1 to 5`")?);
        }
        let mut values = Vec::new();
        for word in words {
            // Whether the value suits the other options depends on the other setting.
            let set = config.clone().set(option.name, &word);
            set.map_err(|error| ParseError { line: self.line, column, problem: error.into() })?;
            values.push(option.kind.parse(&word).map_or(word, |value| value.to_string()));
        }
        Ok(Control::Setting(OptionControl { option: option.name, label, values, is_range }))
    }

    /// Parses `"Requests" 50 to 600 by 50 from 100: open-traffic {}/s`. `line` is the text of the whole line.
    pub(super) fn dial(&mut self, line: &str) -> Parsed<Control> {
        let label = self.words("a label")?;
        let numbers = self.range(true)?;
        let mut start = 0;
        if self.take_word("from") {
            let position = |word: &str| numbers.iter().position(|number| word.parse() == Ok(*number));
            start = self.meaning("one of the dial's numbers", position)?;
        }
        self.sign(":")?;
        let column = self.column();
        let template: String = line.trim_end().chars().skip(column as usize - 1).collect();
        if !template.contains("{}") {
            return self.expected("a statement with `{}` in place of a number");
        }
        let mut positions = Vec::new();
        for number in numbers {
            let parsed = tokens(&template.replace("{}", &number.to_string()), self.line);
            match parsed.and_then(|tokens| self.actions(&tokens)).as_deref() {
                Ok([statement]) => positions.push((number, statement.clone())),
                Ok(_) => return self.expected("a single statement"),
                Err(error) => return Err(ParseError { column, ..error.clone() }),
            }
        }
        self.index = self.tokens.len();
        Ok(Control::Dial(Slider { label, positions, start, template }))
    }

    /// Parses `1 to 5`, or `50 to 600 by 50` if it may have a step. Returns the numbers.
    fn range(&mut self, may_step: bool) -> Parsed<Vec<i32>> {
        let before = self.index;
        let first: i32 = self.number("a range, such as `1 to 5`")?;
        if !self.take_word("to") {
            return self.expected("`to`");
        }
        let last: i32 = self.number("the last number of the range")?;
        let mut step = 1;
        if may_step && self.take_word("by") {
            step = self.meaning("a step above 0", |word| word.parse().ok().filter(|step| *step > 0))?;
        }
        let numbers: Vec<i32> = (first..=last).step_by(step).take(POSITIONS_MAX + 1).collect();
        if !(2..=POSITIONS_MAX).contains(&numbers.len()) {
            self.index = before;
            return self.expected(format!("a range of 2 to {POSITIONS_MAX} numbers"));
        }
        Ok(numbers)
    }
}
