//! The tokenizer, which splits a line of a schedule into words, quoted texts and signs (punctuation such as `->`).
//!
//! The rules for signs and word boundaries are in [`kvs_process::data::quotes`], because the code that prints keys and
//! values needs them, too, to decide when to quote.

use alloc::borrow::ToOwned;
use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::data::quotes::{PUNCTUATION, in_quotes, is_invisible, shortened, split_other_quotes, word_length};

use super::{ParseError, ParseProblem};
use crate::Fate;

/// The marks that always begin a quoted text. A single quote may also be an apostrophe, as in `'90s`.
const DOUBLE_QUOTES: [char; 4] = ['"', '“', '”', '„'];

/// The keywords of the statements that decide what happens to a message.
const FATE_KEYWORDS: [(&str, Fate); 5] = [
    ("drop", Fate::Drop),
    ("hold", Fate::Hold),
    ("release", Fate::Release),
    ("deliver", Fate::Deliver),
    ("duplicate", Fate::Duplicate),
];

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Token {
    /// A keyword, name, number or unquoted value.
    Word(String),
    /// The text between two quotation marks, with its escapes resolved.
    Quoted(String),
    /// Punctuation, such as `=` or `->`.
    Sign(&'static str),
}

impl Token {
    /// Formats the token for an error message.
    pub(super) fn describe(&self) -> String {
        match self {
            Self::Word(text) => format!("`{}`", shortened(text)),
            Self::Quoted(text) => in_quotes(&shortened(text)),
            Self::Sign(sign) => format!("`{sign}`"),
        }
    }
}

#[derive(Clone)]
pub(super) struct LocatedToken {
    pub(super) token: Token,
    /// The column at which the token starts, counting characters from 1.
    pub(super) column: u32,
}

/// Splits a line into tokens, up to the start of a comment. Fails if a word or a quoted text is malformed.
pub(super) fn tokenize(line: &str, line_number: u32) -> Result<Vec<LocatedToken>, ParseError> {
    let mut tokens = Vec::new();
    let mut rest = line;
    let mut column: u32 = 1;

    while let Some(first) = rest.chars().next() {
        let is_number_sign = first == '#' && starts_message_number(rest, &tokens);
        // Where a value must follow, a `#` without a space before it is part of that value, as in `color=#ff0000`.
        let begins_value = line[..line.len() - rest.len()].ends_with(['=', '{']);
        if first == '#' && !is_number_sign && !begins_value {
            if !tokens.is_empty() && hides_statement(rest) {
                return Err(ParseError {
                    line: line_number,
                    column,
                    problem: ParseProblem::NumberSign,
                });
            }
            break;
        }
        if first.is_whitespace() {
            column = column.saturating_add(1);
            rest = &rest[first.len_utf8()..];
            continue;
        }

        let token = if is_number_sign {
            Ok((Token::Sign("#"), 1))
        } else {
            read_token(rest, &tokens)
        };
        let (token, length) = token.map_err(|error| ParseError {
            line: line_number,
            column: column.saturating_add(char_count(&rest[..error.offset])),
            problem: error.problem,
        })?;
        tokens.push(LocatedToken { token, column });
        column = column.saturating_add(char_count(&rest[..length]));
        rest = &rest[length..];
    }
    Ok(tokens)
}

/// Whether the `#` at the start of `rest` selects a message, as in `drop Rumor #2`.
fn starts_message_number(rest: &str, previous: &[LocatedToken]) -> bool {
    is_message_statement(previous)
        && rest[1..].starts_with(|next: char| next.is_ascii_digit())
        && !previous.iter().any(|located| located.token == Token::Sign("#"))
}

/// Whether a comment is more likely the rest of a request, as in `put issue=bug #12 expect ok`.
fn hides_statement(comment: &str) -> bool {
    let is_number = comment[1..].starts_with(|next: char| next.is_ascii_digit());
    is_number && comment.split_whitespace().any(|word| word == "expect" || word == "->")
}

fn is_message_statement(tokens: &[LocatedToken]) -> bool {
    match tokens.first().map(|located| &located.token) {
        Some(Token::Word(word)) => parse_fate(word).is_some() || word == "exchange" || word == "await",
        _ => false,
    }
}

/// A mistake in a token.
struct TokenError {
    /// The distance from the start of the token, in bytes.
    offset: usize,
    problem: ParseProblem,
}

fn fail_at<T>(offset: usize, problem: ParseProblem) -> Result<T, TokenError> {
    Err(TokenError { offset, problem })
}

/// Reads the token at the start of `rest`, and returns it with its length in bytes.
fn read_token(rest: &str, previous: &[LocatedToken]) -> Result<(Token, usize), TokenError> {
    if let Some((content, after)) = split_straight_quotes(rest).or_else(|| split_other_quotes(rest)) {
        let opening_length = rest.chars().next().map_or(0, char::len_utf8);
        let text = resolve_escapes(content).or_else(|error| fail_at(opening_length + error.offset, error.problem))?;
        return Ok((Token::Quoted(text), rest.len() - after.len()));
    }
    if rest.starts_with(DOUBLE_QUOTES) {
        let is_mixed = rest.contains('"') && rest.ends_with(['"', '”']) && rest.contains(['“', '”', '„']);
        let problem = if is_mixed {
            ParseProblem::MixedQuotes
        } else {
            ParseProblem::OpenQuote
        };
        return fail_at(0, problem);
    }
    if let Some(sign) = PUNCTUATION.iter().find(|sign| rest.starts_with(**sign)) {
        return Ok((Token::Sign(sign), sign.len()));
    }

    let (word, after) = rest.split_at(word_length(rest, is_message_statement(previous)));
    match word.char_indices().find(|(_, character)| is_invisible(*character)) {
        Some((offset, '\0' | char::REPLACEMENT_CHARACTER)) => fail_at(offset, ParseProblem::NotUtf8),
        Some((offset, character)) => fail_at(offset, ParseProblem::Invisible(character)),
        None if word.ends_with('-') && after.starts_with("->") => fail_at(word.len() - 1, ParseProblem::NotAnArrow),
        None => Ok((Token::Word(word.to_owned()), word.len())),
    }
}

/// If `text` begins with a text in straight double quotes, returns what is between them, and what follows.
fn split_straight_quotes(text: &str) -> Option<(&str, &str)> {
    let inside = text.strip_prefix('"')?;
    let mut is_escaped = false;
    for (index, character) in inside.char_indices() {
        if character == '"' && !is_escaped {
            return Some((&inside[..index], &inside[index + 1..]));
        }
        is_escaped = character == '\\' && !is_escaped;
    }
    None
}

/// Returns the text that stands between two quotation marks, with characters in place of its escape sequences.
fn resolve_escapes(raw: &str) -> Result<String, TokenError> {
    let mut content = String::new();
    let mut rest = raw.char_indices();
    while let Some((offset, character)) = rest.next() {
        match character {
            char::REPLACEMENT_CHARACTER => return fail_at(offset, ParseProblem::NotUtf8),
            '\\' => match rest.next().and_then(|(_, escaped)| unescape(escaped, &mut rest)) {
                Some(unescaped) => content.push(unescaped),
                None => return fail_at(offset, ParseProblem::BadEscape),
            },
            _ => content.push(character),
        }
    }
    Ok(content)
}

/// Resolves an escape sequence, given the character after the backslash. Returns `None` if the sequence is invalid.
fn unescape(escaped: char, rest: &mut impl Iterator<Item = (usize, char)>) -> Option<char> {
    match escaped {
        'n' => Some('\n'),
        't' => Some('\t'),
        '"' | '\\' => Some(escaped),
        'u' => read_code_point(rest.map(|(_, character)| character)),
        _ => None,
    }
}

/// Reads the rest of an escape such as `\u{1f993}`, starting at the opening brace.
fn read_code_point(mut rest: impl Iterator<Item = char>) -> Option<char> {
    const DIGITS_MAX: usize = 6;
    if rest.next()? != '{' {
        return None;
    }

    let mut code = 0;
    let mut digits = 0;
    loop {
        match rest.next()? {
            '}' if digits > 0 => return char::from_u32(code),
            digit if digits < DIGITS_MAX => {
                code = code * 16 + digit.to_digit(16)?;
                digits += 1;
            }
            _ => return None,
        }
    }
}

pub(super) fn parse_fate(word: &str) -> Option<Fate> {
    FATE_KEYWORDS
        .iter()
        .find(|(keyword, _)| *keyword == word)
        .map(|(_, fate)| *fate)
}

pub(super) fn fate_keyword(fate: Fate) -> &'static str {
    FATE_KEYWORDS
        .iter()
        .find(|(_, known)| *known == fate)
        .map_or("drop", |(keyword, _)| keyword)
}

pub(super) fn char_count(text: &str) -> u32 {
    u32::try_from(text.chars().count()).unwrap_or(u32::MAX)
}
