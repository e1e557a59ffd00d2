//! The tokenizer: splits a line into words, quoted texts and signs.

use alloc::borrow::{Cow, ToOwned};
use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::data::quotes::{SIGNS, in_quotes, word_length};

use super::{ParseError, ParseProblem};
use crate::Fate;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Token {
    Word(String),
    Quoted(String),
    Sign(&'static str),
}

impl Token {
    pub(super) fn show(&self) -> String {
        match self {
            Self::Word(text) => format!("`{}`", shortened(text)),
            Self::Quoted(text) => in_quotes(&shortened(text)),
            Self::Sign(sign) => format!("`{sign}`"),
        }
    }
}

/// Shortens a text for use in an error message.
fn shortened(text: &str) -> Cow<'_, str> {
    const CHARS_MAX: usize = 40;
    match text.char_indices().nth(CHARS_MAX) {
        Some((index, _)) => format!("{}…", &text[..index]).into(),
        None => text.into(),
    }
}

/// The statements about messages. Only in these, `#2` is the number of a message instead of a comment.
const FATES: [(&str, Fate); 5] = [
    ("drop", Fate::Drop),
    ("hold", Fate::Hold),
    ("release", Fate::Release),
    ("deliver", Fate::Deliver),
    ("duplicate", Fate::Duplicate),
];

pub(super) fn fate(word: &str) -> Option<Fate> {
    FATES.iter().find(|(name, _)| *name == word).map(|(_, fate)| *fate)
}

pub(super) fn fate_word(fate: Fate) -> &'static str {
    FATES.iter().find(|(_, known)| *known == fate).map_or("drop", |(name, _)| name)
}

/// Returns the tokens of a line with their columns, without comments.
pub(super) fn tokens(line: &str, number: u32) -> Result<Vec<(u32, Token)>, ParseError> {
    let mut tokens: Vec<(u32, Token)> = Vec::new();
    let mut rest = line;
    let mut column: u32 = 1;
    while let Some(first) = rest.chars().next() {
        let may_name_a_place = matches!(tokens.first(), Some((_, Token::Word(word))) if fate(word).is_some());
        let (token, length) = if first.is_whitespace() {
            (None, first.len_utf8())
        } else if first == '#' {
            let is_place = may_name_a_place
                && rest[1..].starts_with(|next: char| next.is_ascii_digit())
                && !tokens.iter().any(|(_, token)| *token == Token::Sign("#"));
            if !is_place {
                return Ok(tokens);
            }
            (Some(Token::Sign("#")), 1)
        } else if first == '"' {
            let read = quotation(rest);
            let (text, length) = read.map_err(|(characters, problem)| ParseError {
                line: number,
                column: column.saturating_add(characters),
                problem,
            })?;
            (Some(Token::Quoted(text)), length)
        } else if let Some(sign) = SIGNS.iter().find(|sign| rest.starts_with(**sign)) {
            (Some(Token::Sign(sign)), sign.len())
        } else {
            let length = word_length(rest, may_name_a_place);
            (Some(Token::Word(rest[..length].to_owned())), length)
        };
        tokens.extend(token.map(|token| (column, token)));
        column = column.saturating_add(characters(&rest[..length]));
        rest = &rest[length..];
    }
    Ok(tokens)
}

fn characters(text: &str) -> u32 {
    u32::try_from(text.chars().count()).unwrap_or(u32::MAX)
}

/// Parses the quoted text at the front. Returns its content and its length including the quotes; on an error, the
/// offset in characters.
fn quotation(text: &str) -> Result<(String, usize), (u32, ParseProblem)> {
    let mut out = String::new();
    let mut rest = text.char_indices().skip(1);
    while let Some((index, character)) = rest.next() {
        let (escape, plain) = match character {
            '"' => return Ok((out, index + 1)),
            '\\' => (index, rest.next().ok_or((0, ParseProblem::OpenQuote))?.1),
            plain => {
                out.push(plain);
                continue;
            }
        };
        let meant = match plain {
            'n' => Some('\n'),
            't' => Some('\t'),
            '"' | '\\' => Some(plain),
            'u' => code_point(&mut rest),
            _ => None,
        };
        out.push(meant.ok_or_else(|| (characters(&text[..escape]), ParseProblem::BadEscape))?);
    }
    Err((0, ParseProblem::OpenQuote))
}

/// Parses the rest of an escape like `\u{1f993}`, from the opening brace on.
fn code_point(rest: &mut impl Iterator<Item = (usize, char)>) -> Option<char> {
    const DIGITS_MAX: usize = 6;
    if rest.next()?.1 != '{' {
        return None;
    }
    let (mut code, mut digits) = (0, 0);
    loop {
        match rest.next()?.1 {
            '}' if digits > 0 => return char::from_u32(code),
            digit if digits < DIGITS_MAX => {
                code = code * 16 + digit.to_digit(16)?;
                digits += 1;
            }
            _ => return None,
        }
    }
}
