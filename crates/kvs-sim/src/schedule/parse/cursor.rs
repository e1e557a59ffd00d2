//! A cursor over the tokens of one line, with the primitives from which the grammar rules are built.
//!
//! `peek` methods only look at the next token. `take` methods consume the token if it matches, and return whether it
//! did. `expect` methods fail if it doesn't match. An error points at the next token, so a rule that rejects tokens
//! after consuming them moves the cursor back before it fails.

use alloc::borrow::ToOwned;
use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::fmt::Display;
use core::str::FromStr;

use kvs_process::model::{Key, Value};
use kvs_process::options::parse_span;
use kvs_process::store::{ClusterConfig, Names};
use kvs_process::time::Span;

use super::slips;
use crate::schedule::tokens::{LocatedToken, Token, char_count, tokenize};
use crate::schedule::{ParseError, ParseProblem, Schedule};

/// A [`Span`] can hold any number of seconds with this many digits.
const SPAN_DIGITS_MAX: usize = 13;

pub(super) type Parsed<T> = Result<T, ParseError>;

pub(super) struct TokenizedLine<'a> {
    text: &'a str,
    number: u32,
    tokens: Vec<LocatedToken>,
}

impl<'a> TokenizedLine<'a> {
    pub(super) fn new(text: &'a str, number: u32) -> Parsed<Self> {
        let tokens = tokenize(text, number)?;
        Ok(Self {
            text: text.trim_end(),
            number,
            tokens,
        })
    }
}

/// A position in a line, with the context that is needed to resolve names.
pub(super) struct Cursor<'a> {
    line: &'a TokenizedLine<'a>,
    /// The tokens to parse: those of the whole line, or those of a statement that is nested in it.
    tokens: &'a [LocatedToken],
    /// The index of the next token.
    position: usize,
    pub(super) names: &'a Names,
    /// The schedule as parsed up to the previous line. After a `fix` or `instead` line, this is only the second part,
    /// which that line starts.
    pub(super) schedule: &'a Schedule,
    /// The keys and values that are spelled like the ID of a node, such as the seat `C1`.
    pub(super) data_like_ids: &'a [String],
}

impl<'a> Cursor<'a> {
    pub(super) fn new(line: &'a TokenizedLine<'a>, names: &'a Names, schedule: &'a Schedule) -> Self {
        Self {
            line,
            tokens: &line.tokens,
            position: 0,
            names,
            schedule,
            data_like_ids: &[],
        }
    }

    #[must_use]
    pub(super) fn with_data_like_ids(self, data_like_ids: &'a [String]) -> Self {
        Self { data_like_ids, ..self }
    }

    /// Returns a cursor for a statement that is nested in this line, such as the statement of a button.
    pub(super) fn nested(&self, tokens: &'a [LocatedToken]) -> Self {
        Self {
            tokens,
            position: 0,
            ..*self
        }
    }

    pub(super) fn config(&self) -> &'a ClusterConfig {
        &self.schedule.config
    }

    pub(super) fn line_number(&self) -> u32 {
        self.line.number
    }

    /// Returns the column of the next token, or the column after the end of the line if no token is left.
    pub(super) fn column(&self) -> u32 {
        match self.remaining().first() {
            Some(next) => next.column,
            None => char_count(self.line.text).saturating_add(1),
        }
    }

    pub(super) fn remaining(&self) -> &'a [LocatedToken] {
        self.tokens.get(self.position..).unwrap_or_default()
    }

    /// Returns the rest of the line as it was written, starting at the next token.
    pub(super) fn remaining_text(&self) -> String {
        self.line.text.chars().skip(self.column() as usize - 1).collect()
    }

    pub(super) fn is_at_end(&self) -> bool {
        self.remaining().is_empty()
    }

    pub(super) fn peek(&self) -> Option<&'a Token> {
        self.peek_nth(0)
    }

    pub(super) fn peek_nth(&self, n: usize) -> Option<&'a Token> {
        self.remaining().get(n).map(|located| &located.token)
    }

    pub(super) fn peek_word(&self) -> Option<&'a str> {
        match self.peek() {
            Some(Token::Word(word)) => Some(word),
            _ => None,
        }
    }

    /// Whether the token after the next one is `sign`.
    pub(super) fn is_followed_by(&self, sign: &str) -> bool {
        matches!(self.peek_nth(1), Some(Token::Sign(found)) if *found == sign)
    }

    pub(super) fn position(&self) -> usize {
        self.position
    }

    pub(super) fn rewind_to(&mut self, position: usize) {
        self.position = position;
    }

    pub(super) fn advance(&mut self) {
        self.position += 1;
    }

    pub(super) fn step_back(&mut self) {
        self.position -= 1;
    }

    pub(super) fn skip_to_end(&mut self) {
        self.position = self.tokens.len();
    }

    pub(super) fn error_at(&self, column: u32, problem: impl Into<ParseProblem>) -> ParseError {
        ParseError {
            line: self.line.number,
            column,
            problem: problem.into(),
        }
    }

    /// Fails with an error that points at the next token.
    pub(super) fn fail<T>(&self, problem: impl Into<ParseProblem>) -> Parsed<T> {
        Err(self.error_at(self.column(), problem))
    }

    /// Fails with an error that says what was expected in place of the next token.
    pub(super) fn expected<T>(&self, expected: impl Into<String>) -> Parsed<T> {
        let mut found = self
            .peek()
            .map_or_else(|| "the end of the line".to_owned(), Token::describe);
        if let Some(hint) = self.hint_at_lookalike() {
            found = format!("{found}; {hint}");
        }
        self.fail(ParseProblem::Expected {
            expected: expected.into(),
            found,
        })
    }

    /// Looks for a mistyped sign in the next word, and in the one before, which may have swallowed it.
    fn hint_at_lookalike(&self) -> Option<String> {
        let mut around = self.tokens.iter().take(self.position + 1).rev().take(2);
        around.find_map(|located| match &located.token {
            Token::Word(word) => slips::hint_at_lookalike(word),
            _ => None,
        })
    }

    pub(super) fn take_sign(&mut self, sign: &str) -> bool {
        let is_match = matches!(self.peek(), Some(Token::Sign(found)) if *found == sign);
        if is_match {
            self.advance();
        }
        is_match
    }

    pub(super) fn take_word(&mut self, word: &str) -> bool {
        let is_match = self.peek_word() == Some(word);
        if is_match {
            self.advance();
        }
        is_match
    }

    pub(super) fn expect_sign(&mut self, sign: &str) -> Parsed<()> {
        if self.take_sign(sign) {
            Ok(())
        } else {
            self.expected(format!("`{sign}`"))
        }
    }

    pub(super) fn expect_word(&mut self, word: &str) -> Parsed<()> {
        if self.take_word(word) {
            Ok(())
        } else {
            self.expected(format!("`{word}`"))
        }
    }

    pub(super) fn expect_end(&self) -> Parsed<()> {
        if self.is_at_end() {
            Ok(())
        } else {
            self.expected("the end of the line")
        }
    }

    /// Converts the next word with `parse`, and consumes it. `expected` describes a valid word for the error message.
    pub(super) fn parse_word<T>(&mut self, expected: &str, parse: impl FnOnce(&str) -> Option<T>) -> Parsed<T> {
        let Some(value) = self.peek_word().and_then(parse) else {
            return self.expected(expected);
        };
        self.advance();
        Ok(value)
    }

    /// Parses one or more items, up to the end of the line.
    pub(super) fn one_or_more<T>(&mut self, parse_item: impl Fn(&mut Self) -> Parsed<T>) -> Parsed<Vec<T>> {
        let mut items = Vec::new();
        while items.is_empty() || !self.is_at_end() {
            items.push(parse_item(self)?);
        }
        Ok(items)
    }

    /// Like [`one_or_more`](Self::one_or_more), but no item may be repeated.
    pub(super) fn distinct<T: Display + PartialEq>(
        &mut self,
        parse_item: impl Fn(&mut Self) -> Parsed<T>,
    ) -> Parsed<Vec<T>> {
        let mut items = Vec::new();
        while items.is_empty() || !self.is_at_end() {
            let column = self.column();
            let item = parse_item(self)?;
            if items.contains(&item) {
                return Err(self.error_at(column, ParseProblem::Duplicate(item.to_string())));
            }
            items.push(item);
        }
        Ok(items)
    }

    pub(super) fn number<T: FromStr>(&mut self, expected: &str) -> Parsed<T> {
        self.parse_word(expected, |word| word.parse().ok())
    }

    pub(super) fn span(&mut self) -> Parsed<Span> {
        let digits = |word: &str| word.bytes().take_while(u8::is_ascii_digit).count();
        let expected = if self.peek_word().is_some_and(|word| digits(word) > SPAN_DIGITS_MAX) {
            "a shorter time"
        } else {
            "a time, such as 200ms or 1.5s"
        };
        self.parse_word(expected, parse_span)
    }

    /// Parses a word or a quoted text.
    pub(super) fn text(&mut self, expected: &str) -> Parsed<String> {
        let Some(Token::Word(text) | Token::Quoted(text)) = self.peek() else {
            return self.expected(expected);
        };
        self.advance();
        Ok(text.clone())
    }

    /// Parses the text of a key or a value.
    fn data(&mut self, expected: &str) -> Parsed<String> {
        if let Some(word) = self.peek_word()
            && let Some(problem) = slips::swallowed_punctuation(word, self.names)
        {
            return self.fail(problem);
        }
        if self.is_at_end() && self.line.text.contains('#') {
            return self.expected(format!(
                "{expected} (in quotes if it begins with `#`, which starts a comment)"
            ));
        }
        self.text(expected)
    }

    pub(super) fn key(&mut self) -> Parsed<Key> {
        let column = self.column();
        let text = self.data("a key")?;
        Key::new(&text).map_err(|error| self.error_at(column, error))
    }

    pub(super) fn value(&mut self) -> Parsed<Value> {
        let column = self.column();
        let text = self.data("a value")?;
        Value::new(&text).map_err(|error| self.error_at(column, error))
    }
}
