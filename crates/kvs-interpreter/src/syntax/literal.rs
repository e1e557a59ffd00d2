//! The part of the [`Parser`] for integer, character and string literals (The Rust Reference, "Literals").
//!
//! The lexer only finds where a literal ends. This module computes its value. A byte literal becomes a `u8`, and a byte
//! string becomes a reference to an array. Floating-point numbers are unsupported.

use alloc::string::String;
use core::str::Chars;

use super::lexer::{Token, TokenKind};
use super::parser::Parser;
use super::{Expr, ExprKind};
use crate::error::{Result, SourcePosition};
use crate::integer::Integer;

impl Parser<'_> {
    pub(super) fn is_at_literal(&self) -> bool {
        matches!(self.peek().kind, TokenKind::Number | TokenKind::Char | TokenKind::Str)
    }

    /// Parses a literal. A number may have a leading `-`, as it does in a pattern.
    pub(super) fn parse_literal(&mut self) -> Result<Expr> {
        let sign = if self.eat("-") { -1 } else { 1 };
        let Token { kind, text, at } = self.advance();
        let byte = |code: char| Expr::new(at, ExprKind::Integer(u32::from(code).into(), Some(Integer::U8)));
        let is_bytes = text.starts_with('b');
        match kind {
            TokenKind::Str if is_bytes => {
                let bytes = unescape(text, at)?.chars().map(byte).collect();
                Ok(Expr::new(at, ExprKind::Array(bytes)).borrowed())
            }
            TokenKind::Str => Ok(Expr::new(at, ExprKind::Text(unescape(text, at)?))),
            TokenKind::Char => match unescape(text, at)?.parse() {
                Ok(code) if is_bytes => Ok(byte(code)),
                Ok(code) => Ok(Expr::new(at, ExprKind::Char(code))),
                Err(_) => Err(at.error("character literal may only contain one codepoint; a string needs `\"`")),
            },
            _ => self.parse_integer(text, sign, at),
        }
    }

    /// Evaluates the number token `text`, which has just been consumed. `sign` is 1 or -1.
    fn parse_integer(&self, text: &str, sign: i128, at: SourcePosition) -> Result<Expr> {
        // A dot after the number makes it a float, unless a name follows, as in `1.max(2)`.
        let has_fraction = self.is_at(".") && self.look_ahead(1).kind != TokenKind::Word;
        let text = text.replace('_', "");
        // An `e` or `f` marks a float, as in `1e3` and `1f32`, except in hexadecimal (`0xef`) and in a suffix
        // (`1usize`). The `x` or `z` identifies those two cases.
        let has_float_letter = text.contains(['e', 'f']) && !text.contains(['x', 'z']);
        if has_fraction || has_float_letter {
            return Err(at.not_covered("floating-point numbers"));
        }

        let (digits, suffix) = text.split_at(text.find(['u', 'i']).unwrap_or(text.len()));
        let number = match digits.split_at_checked(2) {
            Some(("0x", digits)) => i128::from_str_radix(digits, 16),
            Some(("0o", digits)) => i128::from_str_radix(digits, 8),
            Some(("0b", digits)) => i128::from_str_radix(digits, 2),
            _ => digits.parse(),
        };
        match (number, suffix.parse().ok()) {
            (Ok(number), integer) if integer.is_some() || suffix.is_empty() => {
                Ok(Expr::new(at, ExprKind::Integer(sign * number, integer)))
            }
            _ => Err(at.not_covered("this number")),
        }
    }

    /// Parses a string literal, and returns its content.
    pub(super) fn parse_string(&mut self) -> Result<String> {
        let at = self.position();
        if self.peek().kind == TokenKind::Str {
            unescape(self.advance().text, at)
        } else {
            Err(self.expected("a string"))
        }
    }
}

/// Strips the quotes from a literal, and resolves its escapes. In a byte string, `\xFF` becomes the character U+00FF.
fn unescape(literal: &str, at: SourcePosition) -> Result<String> {
    let literal = literal.strip_prefix('b').unwrap_or(literal);
    let quoted = literal.trim_start_matches('r').trim_matches('#');
    // rustc reads the line endings of Windows as `\n`.
    let content = quoted[1..quoted.len() - 1].replace("\r\n", "\n");
    if literal.starts_with('r') {
        return Ok(content);
    }

    let mut text = String::new();
    let mut rest = content.chars();
    while let Some(character) = rest.next() {
        if character != '\\' {
            text.push(character);
        } else if rest.as_str().starts_with(['\n', '\r']) {
            // A backslash at the end of a line skips the line break and the indentation after it.
            rest = rest.as_str().trim_start_matches([' ', '\t', '\n', '\r']).chars();
        } else {
            text.push(parse_escape(&mut rest).ok_or_else(|| at.error("unknown character escape"))?);
        }
    }
    Ok(text)
}

/// Consumes an escape sequence after its backslash, and returns the character that it stands for.
fn parse_escape(rest: &mut Chars<'_>) -> Option<char> {
    let (digits, after) = match rest.next()? {
        'n' => return Some('\n'),
        'r' => return Some('\r'),
        't' => return Some('\t'),
        '0' => return Some('\0'),
        character @ ('\\' | '"' | '\'') => return Some(character),
        'x' => rest.as_str().split_at_checked(2)?,
        'u' => rest.as_str().strip_prefix('{')?.split_once('}')?,
        _ => return None,
    };
    *rest = after.chars();
    char::from_u32(u32::from_str_radix(&digits.replace('_', ""), 16).ok()?)
}
