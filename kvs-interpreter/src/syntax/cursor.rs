//! Parses a text in which the reader is typing.
//!
//! The name [`CURSOR`] stands for her word. One token, the gap, replaces the rest of her function. The parser takes the
//! gap for any name, sign or closing bracket that it needs, until that function is complete.

use super::lexer::{Kind, Token, split};
use super::parser::Parser;
use super::{File, Origin};

/// The name at the cursor. It has a capital so that a pattern looks it up, too.
pub(crate) const CURSOR: &str = "Cursor__";
/// The text of the gap, which is a pattern, a type and an expression.
const GAP: &str = "_";

impl File {
    /// Returns None if the cursor is in a comment, in a string or in no function, or if other code has a syntax error.
    pub(crate) fn parse_around_cursor(before: &str, rest: &str) -> Option<Self> {
        let text = [before, CURSOR, " ", rest].concat();
        let mut tokens = split(&text, Origin::Reader).ok()?;
        let cursor = tokens.iter().position(|token| token.text == CURSOR)?;
        let end = function_end(&tokens, cursor)?;
        tokens[end] = Token { kind: Kind::End, text: GAP, ..tokens[end] };
        tokens.drain(cursor + 1..end);
        let mut parser = Parser::new(tokens, Self::new(Origin::Reader));
        parser.has_cursor = true;
        parser.file().ok()
    }
}

/// Returns the index of the `}` that ends the outermost function around the cursor.
fn function_end(tokens: &[Token<'_>], cursor: usize) -> Option<usize> {
    let step = |token: &Token<'_>| i32::from(token.text == "{") - i32::from(token.text == "}");
    let is_balanced = tokens.iter().map(step).sum::<i32>() == 0;
    let (mut depth, mut line_start, mut function) = (0, tokens[0].at, None);
    for (index, token) in tokens.iter().enumerate() {
        depth += step(token);
        if token.at.line != line_start.line {
            line_start = token.at;
        }
        match (token.text, function) {
            ("fn", None) if index < cursor => function = Some((depth, line_start.column)),
            // Such a brace ends no function, but it may end the pattern of a parameter.
            ("}", _) if matches!(tokens[index + 1].text, ":" | "," | ")") => {}
            ("}", Some((outer, _))) if index < cursor && depth <= outer => function = None,
            ("}", Some((outer, _))) if index > cursor && is_balanced && depth == outer => return Some(index),
            // While a brace is missing, only the indentation tells.
            ("}", Some((_, indent))) if index > cursor && !is_balanced && token.at.column == indent => {
                return Some(index);
            }
            _ => {}
        }
    }
    None
}

impl Parser<'_> {
    pub(super) fn is_at_gap(&self) -> bool {
        matches!(self.peek(), Token { kind: Kind::End, text: GAP, .. })
    }
}
