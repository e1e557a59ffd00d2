//! The part of the [`Parser`] for patterns.
//!
//! Names aren't resolved yet, so the parser relies on Rust's naming conventions: a capitalized name refers to a
//! constant, a struct or a variant, and a lowercase name binds a new variable.

use alloc::vec::Vec;

use super::lexer::{Token, TokenKind};
use super::parser::Parser;
use super::types::PathStyle;
use super::{ExprKind, Pattern, PatternKind};
use crate::error::Result;

impl Parser<'_> {
    /// Parses a pattern, which may have several alternatives separated by `|`.
    pub(super) fn parse_pattern(&mut self) -> Result<Pattern> {
        self.eat("|");
        let at = self.position();
        let mut alternatives = vec![self.parse_single_pattern()?];
        while self.eat("|") {
            alternatives.push(self.parse_single_pattern()?);
        }
        if alternatives.len() == 1 {
            return Ok(alternatives.remove(0));
        }
        Ok(Pattern::new(at, PatternKind::Either(alternatives)))
    }

    /// Parses a pattern without a top-level `|`, as in a parameter list.
    pub(super) fn parse_single_pattern(&mut self) -> Result<Pattern> {
        Ok(Pattern::new(self.position(), self.nested(Self::parse_pattern_kind)?))
    }

    fn parse_pattern_kind(&mut self) -> Result<PatternKind> {
        let Token { kind, text, .. } = self.peek();
        let is_path = text.starts_with(char::is_uppercase) || matches!(text, "true" | "false");
        if self.eat("_") {
            Ok(PatternKind::Any)
        } else if self.eat_punct('&') {
            self.parse_mutability();
            Ok(PatternKind::Reference(self.parse_single_pattern()?))
        } else if self.eat("(") {
            let mut parts = self.parse_list(')', Self::parse_pattern)?;
            Ok(if self.was_parenthesized(parts.len()) {
                *parts.remove(0).kind
            } else {
                PatternKind::Tuple(None, parts)
            })
        } else if self.eat("[") {
            Ok(PatternKind::Slice(self.parse_list(']', Self::parse_pattern)?))
        } else if kind == TokenKind::Str && text.starts_with('b') {
            Err(self.position().not_covered("a byte string in a pattern"))
        } else if kind == TokenKind::Str {
            Ok(PatternKind::Literal(self.parse_literal()?))
        } else if self.is_at_literal() || matches!(text, "-" | ".." | "..=") {
            self.parse_range_pattern()
        } else if is_path || matches!(self.look_ahead(1).text, "::" | "(") {
            self.parse_path_pattern()
        } else {
            self.parse_binding()
        }
    }

    /// Parses `ref mut name @ pattern`, in which everything but the name is optional.
    fn parse_binding(&mut self) -> Result<PatternKind> {
        let by_reference = if self.eat("ref") {
            Some(self.parse_mutability())
        } else {
            None
        };
        let is_mutable = self.eat("mut");
        let name = self.parse_name()?;
        let inner = if self.eat("@") {
            Some(self.parse_single_pattern()?)
        } else {
            None
        };
        Ok(PatternKind::Binding {
            name,
            is_mutable,
            by_reference,
            inner,
        })
    }

    /// Parses a range, a bare `..`, or a single number or character, which becomes a range of one value.
    fn parse_range_pattern(&mut self) -> Result<PatternKind> {
        let is_char = self.peek().text.starts_with('\'');
        let start = self.parse_range_bound()?;
        let end = if self.eat("..=") {
            self.parse_range_bound()?
        } else if self.eat("..") {
            self.parse_range_bound()?.map(|end| end - 1)
        } else {
            start
        };
        if start.is_none() && end.is_none() {
            return Ok(PatternKind::Rest);
        }

        let range = start.unwrap_or(i128::MIN)..=end.unwrap_or(i128::MAX);
        Ok(if is_char {
            PatternKind::CharRange(range)
        } else {
            PatternKind::Range(range)
        })
    }

    /// Parses the number or the character at one end of a range, if there is one.
    fn parse_range_bound(&mut self) -> Result<Option<i128>> {
        if self.is_at_name() {
            return Err(self.position().not_covered("a constant in the pattern of a range"));
        }
        if !self.is_at_literal() && !self.is_at("-") {
            return Ok(None);
        }
        Ok(match *self.parse_literal()?.kind {
            ExprKind::Integer(number, _) => Some(number),
            ExprKind::Char(code) => Some(u32::from(code).into()),
            _ => None,
        })
    }

    /// Parses `Path`, `Path(…)` or `Path { … }`.
    fn parse_path_pattern(&mut self) -> Result<PatternKind> {
        let path = self.parse_path(PathStyle::Expr)?;
        if self.eat("(") {
            return Ok(PatternKind::Tuple(
                Some(path),
                self.parse_list(')', Self::parse_pattern)?,
            ));
        }
        if self.peek().text.starts_with("..") {
            return Err(self.position().not_covered("a constant in the pattern of a range"));
        }
        if !self.eat("{") {
            return Ok(PatternKind::Path(path));
        }

        let mut fields = Vec::new();
        let mut has_rest = false;
        while !self.eat("}") {
            if self.eat("..") {
                has_rest = true;
            } else if self.look_ahead(1).text == ":" {
                let name = self.advance().text.into();
                self.advance();
                fields.push((name, self.parse_pattern()?));
            } else {
                // In a shorthand such as `ref mut name`, the last token is also the name of the field.
                let binding = Pattern::new(self.position(), self.parse_binding()?);
                fields.push((self.look_behind(1).text.into(), binding));
            }
            self.expect_comma('}')?;
        }
        Ok(PatternKind::Struct { path, fields, has_rest })
    }
}
