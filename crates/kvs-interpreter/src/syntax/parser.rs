//! The state of the parser, and the basic operations on which the grammar in the sibling modules is built.
//!
//! By convention, `is_at…` looks at the next token, `eat…` consumes it if it matches, and `expect…` fails if it
//! doesn't. During code completion, the unfinished rest of a function is replaced by a *gap* token, which stands in for
//! whatever the parser needs next; see [`cursor`](super::cursor).

use alloc::string::String;
use alloc::vec::Vec;

use super::lexer::{Token, TokenKind, position_after};
use super::{Expr, File, Generics, ModuleId, Mutability, ROOT, SourceOrigin};
use crate::error::{Error, Result, SourcePosition, SourceSpan};

/// The maximum depth of the syntax tree, which keeps recursion from overflowing the stack.
const DEPTH_MAX: u32 = 80;

const KEYWORDS: [&str; 27] = [
    "as", "break", "const", "continue", "else", "enum", "fn", "for", "if", "impl", "in", "let", "loop", "match", "mod",
    "move", "mut", "pub", "ref", "return", "static", "struct", "trait", "type", "use", "where", "while",
];
/// The keywords of features that the interpreter doesn't support.
const KEYWORDS_NOT_COVERED: [&str; 6] = ["async", "await", "dyn", "extern", "macro_rules", "unsafe"];

pub(super) struct Parser<'a> {
    pub(super) tokens: Vec<Token<'a>>,
    /// The index of the next token.
    pub(super) index: usize,
    /// The items that have been parsed so far.
    pub(super) file: File,
    /// The generics of the function whose parameters are being parsed, or `None` elsewhere. Each `impl Trait` in the
    /// parameters adds a type parameter here.
    pub(super) signature_generics: Option<Generics>,
    /// The innermost module or block.
    pub(super) module: ModuleId,
    /// Whether `module` is a `mod`, or a block that declares items. Other blocks aren't listed in [`File::modules`].
    pub(super) module_has_items: bool,
    /// Whether to parse as with `cfg(test)`.
    pub(super) includes_tests: bool,
    /// Whether the file is being parsed for code completion, in which case semicolons may be missing.
    pub(super) has_cursor: bool,
    /// The depth in the syntax tree of the node that is being parsed.
    pub(super) depth: u32,
}

impl<'a> Parser<'a> {
    pub(super) fn new(tokens: Vec<Token<'a>>, origin: SourceOrigin) -> Self {
        Self {
            tokens,
            index: 0,
            file: File::new(origin),
            signature_generics: None,
            module: ROOT,
            module_has_items: false,
            includes_tests: false,
            has_cursor: false,
            depth: 0,
        }
    }

    /// Returns the token `distance` places after the next one. Each character of an operator counts as a token.
    pub(super) fn look_ahead(&self, distance: usize) -> Token<'a> {
        self.tokens[(self.index + distance).min(self.tokens.len() - 1)]
    }

    /// Returns a token that has been consumed already. A `distance` of 1 gives the most recent token.
    pub(super) fn look_behind(&self, distance: usize) -> Token<'a> {
        self.tokens[self.index.saturating_sub(distance)]
    }

    pub(super) fn peek(&self) -> Token<'a> {
        self.look_ahead(0)
    }

    pub(super) fn position(&self) -> SourcePosition {
        self.peek().at
    }

    /// Whether the next token is `text`. During code completion, the gap token that replaces the code after the cursor
    /// matches any closing bracket or `;`, so that it ends all open lists and blocks.
    pub(super) fn is_at(&self, text: &str) -> bool {
        self.peek().text == text || (self.is_at_gap() && matches!(text, ")" | "]" | "}" | ";"))
    }

    /// Returns the span from `start` to the end of the last consumed token.
    pub(super) fn span_since(&self, start: SourcePosition) -> SourceSpan {
        let last = self.look_behind(1);
        // A punctuation token covers a single character, even if its text is a longer operator.
        let text = if last.kind == TokenKind::Punct {
            &last.text[..1]
        } else {
            last.text
        };
        SourceSpan {
            start,
            end: position_after(last.at, text),
        }
    }

    /// Sets the span of an expression that began at `start` and has just been parsed.
    pub(super) fn with_span(&self, start: SourcePosition, expr: Expr) -> Expr {
        Expr {
            span: self.span_since(start),
            ..expr
        }
    }

    /// Consumes the next token, or all tokens of a multi-character operator. Never moves past an `Eof` token, which
    /// includes the gap after the cursor during code completion.
    pub(super) fn advance(&mut self) -> Token<'a> {
        let token = self.peek();
        self.index += match token.kind {
            TokenKind::Punct => token.text.len(),
            TokenKind::Eof => 0,
            _ => 1,
        };
        token
    }

    pub(super) fn eat(&mut self, text: &str) -> bool {
        let is_there = self.is_at(text);
        if is_there {
            self.advance();
        }
        is_there
    }

    /// Consumes one punctuation character, even if it starts a longer operator, like the first `>` of `>>`.
    pub(super) fn eat_punct(&mut self, character: char) -> bool {
        if self.peek().text.starts_with(character) {
            self.index += 1;
            return true;
        }
        self.is_at_gap() && matches!(character, ')' | ']' | '}' | '>' | '|')
    }

    pub(super) fn expect(&mut self, text: &str) -> Result<()> {
        let is_optional = self.is_at_gap() || (self.has_cursor && text == ";");
        if self.eat(text) || is_optional {
            Ok(())
        } else {
            Err(self.expected(&format!("`{text}`")))
        }
    }

    /// Returns a syntax error for an unexpected next token. `what` describes what should have come instead.
    pub(super) fn expected(&self, what: &str) -> Error {
        let found = self.peek();
        let previous = self.look_behind(1);
        if KEYWORDS_NOT_COVERED.contains(&found.text) {
            return found.at.not_covered(&format!("`{}`", found.text));
        }
        if let Some(error) = self.foreign_syntax() {
            return error;
        }

        // If the previous line looks unfinished, as with a missing `;`, report the error at the end of that line
        // instead of at the start of the next.
        let is_unfinished_line = previous.at.line < found.at.line && !matches!(previous.text, ";" | "{" | ",");
        if is_unfinished_line || found.kind == TokenKind::Eof {
            return position_after(previous.at, previous.text)
                .error(format!("expected {what} at the end of this line"));
        }
        found.at.error(format!("expected {what}, not `{}`", found.text))
    }

    /// Returns an error if the parser has stopped at the syntax of another language, such as Python's `and`.
    fn foreign_syntax(&self) -> Option<Error> {
        let earlier = self.look_behind(2);
        let previous = self.look_behind(1);
        let found = self.peek();
        let (at, foreign, rust) = match (earlier.text, previous.text, found.text) {
            (.., "and") => (found.at, "and", "&&"),
            (.., "or") => (found.at, "or", "||"),
            (_, "not", _) => (previous.at, "not", "!(…)"),
            (_, "elif", _) => (previous.at, "elif", "else if"),
            (_, "var", _) if found.at.line == previous.at.line => (previous.at, "var", "let mut"),
            // Operator tokens overlap (see `TokenKind::Punct`), so `===` arrives as `==`, `==` and `=`.
            ("==", "==", "=") => (earlier.at, "===", "=="),
            ("!=", "==", "=") => (earlier.at, "!==", "!="),
            (_, "<", ">") => (previous.at, "<>", "!="),
            (_, "+", "+") => (previous.at, "++", "+= 1"),
            ("-", "-", ";") => (earlier.at, "--", "-= 1"),
            _ => return None,
        };
        Some(at.error(format!("Rust has no `{foreign}`: write `{rust}`")))
    }

    /// Increments `depth`, and fails if it exceeds the limit. The enclosing call of [`nested`](Self::nested) restores
    /// the depth afterward.
    pub(super) fn descend(&mut self) -> Result<()> {
        self.depth += 1;
        if self.depth > DEPTH_MAX {
            Err(self.position().not_covered("code that is nested so deeply"))
        } else {
            Ok(())
        }
    }

    /// Runs `parse` one level deeper. Fails if that exceeds [`DEPTH_MAX`].
    pub(super) fn nested<T>(&mut self, parse: impl FnOnce(&mut Self) -> Result<T>) -> Result<T> {
        let depth = self.depth;
        self.descend()?;
        let result = parse(self);
        self.depth = depth;
        result
    }

    /// Consumes the comma after a list item. The comma is optional before the `closing` bracket.
    pub(super) fn expect_comma(&mut self, closing: char) -> Result<()> {
        if self.eat(",") || self.peek().text.starts_with(closing) || self.is_at_gap() {
            return Ok(());
        }
        Err(self.expected(&format!("`,` or `{closing}`")))
    }

    /// Parses comma-separated items, up to and including the `closing` bracket.
    pub(super) fn parse_list<T>(&mut self, closing: char, item: fn(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        let mut items = Vec::new();
        while !self.eat_punct(closing) {
            items.push(item(self)?);
            self.expect_comma(closing)?;
        }
        Ok(items)
    }

    /// Whether the list that has just been parsed was a parenthesized `(x)`, rather than a tuple such as `(x,)` or
    /// `(..)`.
    pub(super) fn was_parenthesized(&self, items: usize) -> bool {
        items == 1 && !matches!(self.look_behind(2).text, "," | ".")
    }

    /// Skips ahead until the next token is one of `ends`. Bracketed groups are skipped as a whole.
    pub(super) fn skip_to(&mut self, ends: &[&str]) {
        let mut depth = 0;
        while self.peek().kind != TokenKind::Eof && (depth > 0 || !ends.contains(&self.peek().text)) {
            match self.advance().text {
                "(" | "[" | "{" => depth += 1,
                ")" | "]" | "}" => depth -= 1,
                _ => {}
            }
        }
    }

    /// Like [`skip_to`](Self::skip_to), but also consumes the `end` token.
    pub(super) fn skip_past(&mut self, end: &str) {
        self.skip_to(&[end]);
        self.advance();
    }

    pub(super) fn is_at_name(&self) -> bool {
        let Token { kind, text, .. } = self.peek();
        kind == TokenKind::Word && !KEYWORDS.contains(&text) && !KEYWORDS_NOT_COVERED.contains(&text)
    }

    pub(super) fn parse_name(&mut self) -> Result<String> {
        if self.is_at_name() || self.is_at_gap() {
            Ok(self.advance().text.into())
        } else {
            Err(self.expected("a name"))
        }
    }

    pub(super) fn eat_lifetime(&mut self) -> Option<String> {
        if self.peek().kind == TokenKind::Lifetime {
            Some(self.advance().text.into())
        } else {
            None
        }
    }

    pub(super) fn parse_mutability(&mut self) -> Mutability {
        if self.eat("mut") {
            Mutability::Mutable
        } else {
            Mutability::Shared
        }
    }
}
