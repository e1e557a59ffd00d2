//! The part of the [`Parser`] that parses unfinished code, so that the editor can offer completions while the reader
//! types.
//!
//! The placeholder name [`CURSOR`] is inserted at the cursor, and the rest of the enclosing function is replaced by a
//! single token, the *gap*. The parser accepts the gap in place of any name, punctuation or closing bracket that it
//! needs, until the function is complete. For example, `if self.Cursor__ <gap>` parses as a whole `if`.

use super::lexer::{Token, TokenKind, tokenize_unbalanced};
use super::parser::Parser;
use super::{File, SourceOrigin};

/// The placeholder for the word being typed. It is capitalized so that a pattern treats it as a path, not as a binding.
pub(crate) const CURSOR: &str = "Cursor__";
/// The text of the *gap* token, which replaces the rest of the function after the cursor. `_` was chosen because it
/// parses as a pattern, a type and an expression.
const GAP: &str = "_";

impl File {
    /// Parses a file, given the text before and after the cursor.
    ///
    /// Returns `None` if the cursor is in a comment, in a string or outside of any function, or if other code has a
    /// syntax error.
    pub(crate) fn parse_around_cursor(before: &str, rest: &str) -> Option<Self> {
        let text = [before, CURSOR, " ", rest].concat();
        let mut tokens = tokenize_unbalanced(&text, SourceOrigin::Reader).ok()?;
        let cursor = tokens.iter().position(|token| token.text == CURSOR)?;
        let end = function_end(&tokens, cursor)?;
        tokens[end] = Token {
            kind: TokenKind::Eof,
            text: GAP,
            ..tokens[end]
        };
        tokens.drain(cursor + 1..end);

        let mut parser = Parser::new(tokens, SourceOrigin::Reader);
        parser.has_cursor = true;
        parser.parse_file().ok()
    }
}

/// Where the `fn` keyword of a function is.
#[derive(Clone, Copy)]
struct FunctionStart {
    /// The number of open braces around the function.
    depth: i32,
    /// The indentation of the line with the `fn` keyword, as the column of its first token.
    indent: u32,
}

/// Returns the index of the `}` that ends the outermost function around the cursor.
fn function_end(tokens: &[Token<'_>], cursor: usize) -> Option<usize> {
    let is_balanced = tokens.iter().map(depth_change).sum::<i32>() == 0;
    let mut depth = 0;
    let mut line_start = tokens[0].at;
    let mut function = None;
    for (index, token) in tokens.iter().enumerate() {
        depth += depth_change(token);
        if token.at.line != line_start.line {
            line_start = token.at;
        }

        match (token.text, function) {
            ("fn", None) if index < cursor => {
                function = Some(FunctionStart {
                    depth,
                    indent: line_start.column,
                });
            }
            // Ignore a `}` that is followed by `:`, `,` or `)`, because it can't end a function. It may end a
            // parameter's pattern, as in `fn f(Point { x }: Point)`.
            ("}", _) if matches!(tokens[index + 1].text, ":" | "," | ")") => {}
            ("}", Some(start)) if index < cursor && depth <= start.depth => function = None,
            ("}", Some(start)) if index > cursor => {
                // If the file's braces are unbalanced, the depth is unreliable. In that case, look for a `}` with the
                // same indentation as the `fn` line.
                let is_end = if is_balanced {
                    depth == start.depth
                } else {
                    token.at.column == start.indent
                };
                if is_end {
                    return Some(index);
                }
            }
            _ => {}
        }
    }
    None
}

fn depth_change(token: &Token<'_>) -> i32 {
    match token.text {
        "{" => 1,
        "}" => -1,
        _ => 0,
    }
}

impl Parser<'_> {
    pub(super) fn is_at_gap(&self) -> bool {
        matches!(
            self.peek(),
            Token {
                kind: TokenKind::Eof,
                text: GAP,
                ..
            }
        )
    }
}
