//! Numbers, characters and strings (The Rust Reference, "Literals").

use alloc::string::String;
use core::str::Chars;

use super::lexer::{Kind, Token};
use super::parser::Parser;
use super::{Expr, ExprKind};
use crate::error::{Position, Result};
use crate::integer::Integer;

impl Parser<'_> {
    pub(super) fn is_at_literal(&self) -> bool {
        matches!(self.peek().kind, Kind::Number | Kind::Char | Kind::Text)
    }

    pub(super) fn literal(&mut self) -> Result<Expr> {
        let sign = if self.eat("-") { -1 } else { 1 };
        let Token { kind, text, at } = self.advance();
        let byte = |code: char| Expr::new(at, ExprKind::Integer(u32::from(code).into(), Some(Integer::U8)));
        let is_bytes = text.starts_with('b');
        match kind {
            Kind::Text if is_bytes => {
                let bytes = unescape(text, at)?.chars().map(byte).collect();
                Ok(Expr::new(at, ExprKind::Array(bytes)).borrowed())
            }
            Kind::Text => Ok(Expr::new(at, ExprKind::Text(unescape(text, at)?))),
            Kind::Char => match unescape(text, at)?.parse() {
                Ok(code) if is_bytes => Ok(byte(code)),
                Ok(code) => Ok(Expr::new(at, ExprKind::Char(code))),
                Err(_) => Err(at.error("character literal may only contain one codepoint; a string needs `\"`")),
            },
            _ => self.integer(text, sign, at),
        }
    }

    fn integer(&self, text: &str, sign: i128, at: Position) -> Result<Expr> {
        // In `pair.0.1` and `1.max(2)`, the dot belongs to no number.
        let has_fraction = self.is_at(".") && self.ahead(1).kind != Kind::Word;
        let text = text.replace('_', "");
        if has_fraction || (text.contains(['e', 'f']) && !text.contains(['x', 'z'])) {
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
    pub(super) fn text(&mut self) -> Result<String> {
        let at = self.at();
        if self.peek().kind == Kind::Text { unescape(self.advance().text, at) } else { Err(self.expected("a string")) }
    }
}

/// Returns the content of a literal in quotes. A byte becomes the character with its number.
fn unescape(literal: &str, at: Position) -> Result<String> {
    let literal = literal.strip_prefix('b').unwrap_or(literal);
    let quoted = literal.trim_start_matches('r').trim_matches('#');
    let content = &quoted[1..quoted.len() - 1];
    if literal.starts_with('r') {
        return Ok(content.into());
    }
    let mut text = String::new();
    let mut rest = content.chars();
    while let Some(sign) = rest.next() {
        if sign != '\\' {
            text.push(sign);
        } else if rest.as_str().starts_with(['\n', '\r']) {
            // The string goes on after the indentation of the next line.
            rest = rest.as_str().trim_start_matches([' ', '\t', '\n', '\r']).chars();
        } else {
            text.push(escape(&mut rest).ok_or_else(|| at.error("unknown character escape"))?);
        }
    }
    Ok(text)
}

/// Takes what follows a backslash, and returns the character that it stands for.
fn escape(rest: &mut Chars<'_>) -> Option<char> {
    let (digits, after) = match rest.next()? {
        'n' => return Some('\n'),
        'r' => return Some('\r'),
        't' => return Some('\t'),
        '0' => return Some('\0'),
        sign @ ('\\' | '"' | '\'') => return Some(sign),
        'x' => rest.as_str().split_at_checked(2)?,
        'u' => rest.as_str().strip_prefix('{')?.split_once('}')?,
        _ => return None,
    };
    *rest = after.chars();
    char::from_u32(u32::from_str_radix(&digits.replace('_', ""), 16).ok()?)
}
