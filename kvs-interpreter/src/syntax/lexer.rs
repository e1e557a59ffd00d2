//! Splits a text into tokens, and checks that its brackets match.

use alloc::vec::Vec;

use super::Origin;
use crate::error::{Position, Result};

/// The longest text, in bytes: four times the longest listing.
const LENGTH_MAX: usize = 64 * 1024;
const WORD_MAX: usize = 80;

/// The operators of several characters, longest first.
const OPERATORS: [&str; 23] = [
    "..=", "<<=", ">>=", "::", "->", "=>", "==", "!=", "<=", ">=", "&&", "||", "..", "+=", "-=", "*=", "/=", "%=",
    "&=", "|=", "^=", "<<", ">>",
];

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Word,
    Number,
    Char,
    Text,
    Lifetime,
    /// Each character of an operator is a token, because `>>` can also close two lists. Its text is the longest
    /// operator that begins with it.
    Sign,
    End,
}

#[derive(Clone, Copy)]
pub(super) struct Token<'a> {
    pub(super) kind: Kind,
    pub(super) text: &'a str,
    pub(super) at: Position,
}

/// Returns the tokens, of which the last is the end.
pub(super) fn tokens(text: &str, origin: Origin) -> Result<Vec<Token<'_>>> {
    let tokens = split(text, origin)?;
    check_brackets(&tokens)?;
    Ok(tokens)
}

/// Returns the [`tokens`], whether or not their brackets match.
pub(super) fn split(text: &str, origin: Origin) -> Result<Vec<Token<'_>>> {
    if text.len() > LENGTH_MAX {
        return Err(Position::START.not_covered("a file of more than 64 KB"));
    }
    let (mut tokens, mut rest) = (Vec::new(), text);
    let mut at = if origin == Origin::Reader { Position::START } else { Position::HIDDEN };
    while let Some(first) = rest.chars().next() {
        let length = if first.is_whitespace() {
            first.len_utf8()
        } else if rest.starts_with("//") {
            rest.find('\n').unwrap_or(rest.len())
        } else if rest.starts_with("/*") {
            comment_length(rest).ok_or_else(|| at.error("this comment has no `*/`"))?
        } else {
            let (kind, length) = token(first, rest, at)?;
            tokens.push(Token { kind, text: &rest[..length], at });
            if kind == Kind::Sign { 1 } else { length }
        };
        if origin == Origin::Reader {
            at = after(at, &rest[..length]);
        }
        rest = &rest[length..];
    }
    tokens.push(Token { kind: Kind::End, text: "", at });
    Ok(tokens)
}

/// Returns the place after a text that begins at `at`.
pub(crate) fn after(mut at: Position, text: &str) -> Position {
    for sign in text.chars() {
        at.column += 1;
        if sign == '\n' {
            at = Position { line: at.line + 1, column: 1 };
        }
    }
    at
}

fn token(first: char, text: &str, at: Position) -> Result<(Kind, usize)> {
    let word = word_length(text);
    if word > WORD_MAX {
        return Err(at.not_covered("a name that is so long"));
    }
    let (prefix, rest) = text.split_at(word);
    let unclosed = || at.error("this string has no closing `\"`");
    match (prefix, rest.chars().next()) {
        ("" | "b", Some('"')) => Ok((Kind::Text, word + quoted_length(rest).ok_or_else(unclosed)?)),
        ("" | "b", Some('\'')) => {
            let (kind, length) = apostrophe(rest).ok_or_else(|| at.error("unterminated character literal"))?;
            Ok((kind, word + length))
        }
        ("r", Some('#')) if word_length(&rest[1..]) > 0 => Ok((Kind::Word, "r#".len() + word_length(&rest[1..]))),
        ("r" | "br", Some('"' | '#')) => Ok((Kind::Text, word + raw_length(rest).ok_or_else(unclosed)?)),
        ("", Some('(' | ')' | '{' | '}' | ',' | ';')) => Ok((Kind::Sign, 1)),
        ("", _) if first.is_ascii_punctuation() => {
            Ok((Kind::Sign, OPERATORS.into_iter().find(|operator| text.starts_with(operator)).map_or(1, str::len)))
        }
        ("", _) => Err(at.error(format!("Rust has no sign `{first}`"))),
        _ => Ok((if first.is_ascii_digit() { Kind::Number } else { Kind::Word }, word)),
    }
}

fn word_length(text: &str) -> usize {
    text.find(|sign: char| !sign.is_alphanumeric() && sign != '_').unwrap_or(text.len())
}

/// Returns the kind and the length of the token at a `'`.
fn apostrophe(text: &str) -> Option<(Kind, usize)> {
    let length = 1 + word_length(&text[1..]);
    if length > 1 && !text[length..].starts_with('\'') {
        return Some((Kind::Lifetime, length));
    }
    Some((Kind::Char, quoted_length(text)?))
}

/// Returns the length of the literal at a `"` or a `'`.
fn quoted_length(text: &str) -> Option<usize> {
    let bytes = text.as_bytes();
    let mut index = 1;
    while *bytes.get(index)? != bytes[0] {
        index += if bytes[index] == b'\\' { 2 } else { 1 };
    }
    Some(index + 1)
}

/// Returns the length of a raw string after its `r`.
fn raw_length(text: &str) -> Option<usize> {
    let quoted = text.trim_start_matches('#');
    let hashes = &text[..text.len() - quoted.len()];
    let end = ["\"", hashes].concat();
    Some(2 * end.len() + quoted.strip_prefix('"')?.find(&end)?)
}

/// Block comments nest.
fn comment_length(text: &str) -> Option<usize> {
    let (mut index, mut depth) = (2, 1);
    while depth > 0 {
        (index, depth) = match text.as_bytes().get(index..index + 2)? {
            b"/*" => (index + 2, depth + 1),
            b"*/" => (index + 2, depth - 1),
            _ => (index + 1, depth),
        };
    }
    Some(index)
}

fn partner(bracket: &str) -> &'static str {
    match bracket {
        "(" => ")",
        ")" => "(",
        "[" => "]",
        "]" => "[",
        "{" => "}",
        _ => "{",
    }
}

/// One missing brace lets all later ones close the wrong block. So the culprit is the first pair whose lines are
/// indented differently. After a condition of several lines, the `}` is indented like the first of them.
fn check_brackets(tokens: &[Token<'_>]) -> Result<()> {
    let unclosed = |token: &Token<'_>| {
        token.at.error(format!("this `{}` is never closed: add its `{}`", token.text, partner(token.text)))
    };
    let unopened = |token: &Token<'_>| {
        token.at.error(format!("this `{}` closes nothing: remove it, or add its `{}`", token.text, partner(token.text)))
    };
    let mut open: Vec<(&Token<'_>, [u32; 2])> = Vec::new();
    let (mut line_start, mut suspects) = (Position::HIDDEN, None);
    let (mut statement_indent, mut previous) = (1, ";");
    for token in tokens {
        if token.at.line != line_start.line {
            line_start = token.at;
        }
        if matches!(core::mem::replace(&mut previous, token.text), ";" | "{" | "}") {
            statement_indent = line_start.column;
        }
        let partner = match token.text {
            ")" | "]" | "}" => partner(token.text),
            "(" | "[" | "{" => {
                open.push((token, [line_start.column, statement_indent]));
                continue;
            }
            _ => continue,
        };
        let Some((opening, indents)) = open.pop() else {
            return Err(unopened(suspects.map_or(token, |(_, closing)| closing)));
        };
        if opening.text != partner {
            let is_awaited = open.iter().any(|(outer, _)| outer.text == partner);
            return Err(if is_awaited { unclosed(opening) } else { unopened(token) });
        }
        if partner == "{" && !indents.contains(&line_start.column) {
            suspects.get_or_insert((opening, token));
        }
    }
    match open.pop() {
        Some((last, _)) => Err(unclosed(suspects.map_or(last, |(opening, _)| opening))),
        None => Ok(()),
    }
}
