//! Splits source code into tokens, and checks that its brackets match.
//!
//! Tokens borrow their text from the source; literals are unescaped later, by the parser. Whitespace and comments are
//! dropped. Brackets are checked before parsing, so that the error can point at the likely culprit, and not at the
//! place where the parser gets stuck.

use alloc::vec::Vec;

use super::SourceOrigin;
use crate::error::{Error, Result, SourcePosition};

/// The maximum size of a file in bytes, about four times the size of the book's longest listing.
const LENGTH_MAX: usize = 64 * 1024;
/// The maximum length of an identifier or a number, in bytes.
const WORD_MAX: usize = 80;

/// The operators of several characters, longest first.
const OPERATORS: [&str; 23] = [
    "..=", "<<=", ">>=", "::", "->", "=>", "==", "!=", "<=", ">=", "&&", "||", "..", "+=", "-=", "*=", "/=", "%=",
    "&=", "|=", "^=", "<<", ">>",
];

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum TokenKind {
    /// An identifier or a keyword.
    Word,
    Number,
    Char,
    Str,
    Lifetime,
    /// A punctuation character. Each character of an operator gets its own token, because `>>` can also close two lists
    /// of generics. The token's text is the longest operator that starts at its character, so the source `>>` becomes
    /// the two tokens `>>` and `>`.
    Punct,
    Eof,
}

#[derive(Clone, Copy)]
pub(super) struct Token<'a> {
    pub(super) kind: TokenKind,
    pub(super) text: &'a str,
    pub(super) at: SourcePosition,
}

/// Splits `text` into tokens, ending with [`TokenKind::Eof`]. Fails on an invalid token or an unmatched bracket.
pub(super) fn tokenize(text: &str, origin: SourceOrigin) -> Result<Vec<Token<'_>>> {
    let tokens = tokenize_unbalanced(text, origin)?;
    check_brackets(&tokens)?;
    Ok(tokens)
}

/// Like [`tokenize`], but accepts unmatched brackets.
pub(super) fn tokenize_unbalanced(text: &str, origin: SourceOrigin) -> Result<Vec<Token<'_>>> {
    if text.len() > LENGTH_MAX {
        return Err(SourcePosition::START.not_covered("a file of more than 64 KB"));
    }

    let mut tokens = Vec::new();
    let mut rest = text;
    let mut at = if origin == SourceOrigin::Reader {
        SourcePosition::START
    } else {
        SourcePosition::HIDDEN
    };
    while let Some(first) = rest.chars().next() {
        let length = if first.is_whitespace() {
            first.len_utf8()
        } else if rest.starts_with("//") {
            rest.find('\n').unwrap_or(rest.len())
        } else if rest.starts_with("/*") {
            comment_length(rest).ok_or_else(|| at.error("this comment has no `*/`"))?
        } else {
            let (kind, length) = scan_token(first, rest, at)?;
            tokens.push(Token {
                kind,
                text: &rest[..length],
                at,
            });
            // Each character of an operator gets its own token; see `TokenKind::Punct`.
            if kind == TokenKind::Punct { 1 } else { length }
        };
        if origin == SourceOrigin::Reader {
            at = position_after(at, &rest[..length]);
        }
        rest = &rest[length..];
    }
    tokens.push(Token {
        kind: TokenKind::Eof,
        text: "",
        at,
    });
    Ok(tokens)
}

/// Returns the position just past `text`, if `text` starts at `at`.
pub(crate) fn position_after(mut at: SourcePosition, text: &str) -> SourcePosition {
    for character in text.chars() {
        at.column += 1;
        if character == '\n' {
            at = SourcePosition {
                line: at.line + 1,
                column: 1,
            };
        }
    }
    at
}

/// Returns the kind and the length in bytes of the token at the start of `text`, whose first character is `first`.
fn scan_token(first: char, text: &str, at: SourcePosition) -> Result<(TokenKind, usize)> {
    let word = word_length(text);
    if word > WORD_MAX {
        return Err(at.not_covered("a name that is so long"));
    }

    // A word can also be the prefix of a literal, as in `b"…"`, so the character after it matters.
    let (prefix, rest) = text.split_at(word);
    let unclosed = || at.error("this string has no closing `\"`");
    match (prefix, rest.chars().next()) {
        ("" | "b", Some('"')) => Ok((TokenKind::Str, word + quoted_length(rest).ok_or_else(unclosed)?)),
        ("" | "b", Some('\'')) => {
            let (kind, length) =
                scan_lifetime_or_char(rest).ok_or_else(|| at.error("unterminated character literal"))?;
            Ok((kind, word + length))
        }
        ("r", Some('#')) if word_length(&rest[1..]) > 0 => Ok((TokenKind::Word, "r#".len() + word_length(&rest[1..]))),
        ("r" | "br", Some('"' | '#')) => Ok((TokenKind::Str, word + raw_length(rest).ok_or_else(unclosed)?)),
        ("", Some('(' | ')' | '{' | '}' | ',' | ';')) => Ok((TokenKind::Punct, 1)),
        ("", _) if first.is_ascii_punctuation() => {
            let operator = OPERATORS.into_iter().find(|operator| text.starts_with(operator));
            Ok((TokenKind::Punct, operator.map_or(1, str::len)))
        }
        ("", _) => Err(at.error(format!("Rust has no sign `{first}`"))),
        _ if first.is_ascii_digit() => Ok((TokenKind::Number, word)),
        _ => Ok((TokenKind::Word, word)),
    }
}

fn word_length(text: &str) -> usize {
    text.find(|character: char| !character.is_alphanumeric() && character != '_')
        .unwrap_or(text.len())
}

/// Returns the kind and the length of a token that starts with `'`, or `None` if it is an unterminated literal.
fn scan_lifetime_or_char(text: &str) -> Option<(TokenKind, usize)> {
    let length = 1 + word_length(&text[1..]);
    if length > 1 && !text[length..].starts_with('\'') {
        return Some((TokenKind::Lifetime, length));
    }
    Some((TokenKind::Char, quoted_length(text)?))
}

/// Returns the length of the string or character literal at the start of `text`, including its quotes.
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
    let delimiter = ["\"", hashes].concat();
    let content_length = quoted.strip_prefix('"')?.find(&delimiter)?;
    Some(content_length + 2 * delimiter.len())
}

/// Returns the length of the block comment at the start of `text`, including any nested comments.
fn comment_length(text: &str) -> Option<usize> {
    let mut index = "/*".len();
    let mut depth = 1;
    while depth > 0 {
        match text.as_bytes().get(index..index + 2)? {
            b"/*" => {
                depth += 1;
                index += 2;
            }
            b"*/" => {
                depth -= 1;
                index += 2;
            }
            _ => index += 1,
        }
    }
    Some(index)
}

/// A bracket that hasn't been closed yet.
struct OpenBracket<'a> {
    token: &'a Token<'a>,
    /// The indentation of the bracket's line, as the column of the line's first token.
    line_indent: u32,
    /// The indentation of the first line of the statement that contains the bracket. If an `if` condition spans several
    /// lines, the closing `}` lines up with this column.
    statement_indent: u32,
}

/// Checks that all brackets match.
///
/// If a brace is missing, all later braces pair up wrongly, and the mismatch only shows at the end. The error therefore
/// blames the first pair of braces whose lines are indented differently, if there is such a pair.
fn check_brackets(tokens: &[Token<'_>]) -> Result<()> {
    let mut open = Vec::new();
    let mut misaligned_pair = None;
    let mut line_start = SourcePosition::HIDDEN;
    let mut statement_indent = 1;
    let mut starts_statement = true;
    for token in tokens {
        if token.at.line != line_start.line {
            line_start = token.at;
        }
        let line_indent = line_start.column;
        if starts_statement {
            statement_indent = line_indent;
        }
        starts_statement = matches!(token.text, ";" | "{" | "}");

        match token.text {
            "(" | "[" | "{" => open.push(OpenBracket {
                token,
                line_indent,
                statement_indent,
            }),
            ")" | "]" | "}" => {
                let Some(opening) = open.pop() else {
                    return Err(unopened_error(misaligned_pair.map_or(token, |(_, closing)| closing)));
                };
                let expected = partner(token.text);
                if opening.token.text != expected {
                    let closes_outer = open.iter().any(|outer| outer.token.text == expected);
                    return Err(if closes_outer {
                        unclosed_error(opening.token)
                    } else {
                        unopened_error(token)
                    });
                }
                let is_aligned = line_indent == opening.line_indent || line_indent == opening.statement_indent;
                if token.text == "}" && !is_aligned {
                    misaligned_pair.get_or_insert((opening.token, token));
                }
            }
            _ => {}
        }
    }

    match open.pop() {
        Some(last) => Err(unclosed_error(
            misaligned_pair.map_or(last.token, |(opening, _)| opening),
        )),
        None => Ok(()),
    }
}

fn unclosed_error(token: &Token<'_>) -> Error {
    token.at.error(format!(
        "this `{}` is never closed: add its `{}`",
        token.text,
        partner(token.text)
    ))
}

fn unopened_error(token: &Token<'_>) -> Error {
    token.at.error(format!(
        "this `{}` closes nothing: remove it, or add its `{}`",
        token.text,
        partner(token.text)
    ))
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
