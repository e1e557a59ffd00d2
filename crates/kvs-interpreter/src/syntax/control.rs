//! The part of the [`Parser`] for blocks, statements and control flow.
//!
//! An expression that ends with a block, such as an `if` or a `match`, is called *block-like*. As in Rust, it needs no
//! `;` when used as a statement, and no `,` when used as the body of a match arm.

use alloc::vec::Vec;

use super::lexer::{Token, TokenKind};
use super::parser::Parser;
use super::{Arm, BlockLines, Expr, ExprKind, Statement};
use crate::error::{Result, SourcePosition};

impl Parser<'_> {
    pub(super) fn is_at_block_like(&self) -> bool {
        let Token { kind, text, .. } = self.peek();
        kind == TokenKind::Lifetime || matches!(text, "{" | "if" | "match" | "loop" | "while" | "for")
    }

    /// Parses a block, an `if`, a `match` or a loop, with its label if it has one.
    pub(super) fn parse_block_like(&mut self) -> Result<Expr> {
        let at = self.position();
        let label = self.eat_lifetime();
        if label.is_some() {
            self.expect(":")?;
        }

        let kind = if self.eat("if") {
            let condition = self.parse_expr_before_block()?;
            let then = self.parse_block()?;
            let otherwise = if self.eat("else") {
                Some(self.nested(Self::parse_block_like)?)
            } else {
                None
            };
            ExprKind::If(condition, then, otherwise)
        } else if self.eat("match") {
            ExprKind::Match(self.parse_expr_before_block()?, self.nested(Self::parse_arms)?)
        } else if self.eat("loop") {
            ExprKind::Loop {
                label,
                items: None,
                body: self.parse_block()?,
            }
        } else if self.eat("while") {
            ExprKind::Loop {
                label,
                items: None,
                body: self.parse_while(at)?,
            }
        } else if self.eat("for") {
            let pattern = self.parse_pattern()?;
            self.expect("in")?;
            ExprKind::Loop {
                label,
                items: Some((pattern, self.parse_expr_before_block()?)),
                body: self.parse_block()?,
            }
        } else if let Some(label) = label {
            ExprKind::Labeled(label, self.parse_block()?)
        } else {
            return self.parse_block();
        };
        Ok(self.with_span(at, Expr::new(at, kind)))
    }

    /// Parses a `while` after its keyword, and returns the body of the equivalent
    /// `loop { if condition { … } else { break } }`.
    fn parse_while(&mut self, at: SourcePosition) -> Result<Expr> {
        let condition = self.parse_expr_before_block()?;
        let body = self.parse_block()?;
        let leave = Expr::new(at, ExprKind::Break(None, Expr::unit(at)));
        Ok(Expr::new(at, ExprKind::If(condition, body, Some(leave))))
    }

    fn parse_arms(&mut self) -> Result<Vec<Arm>> {
        self.expect("{")?;
        let mut arms = Vec::new();
        while !self.eat("}") {
            self.parse_non_item_attributes()?;
            let pattern = self.parse_pattern()?;
            let guard = self.parse_guard()?;
            self.expect("=>")?;
            let (body, is_block_like) = self.nested(Self::parse_statement_expr)?;
            if !is_block_like || self.is_at(",") {
                self.expect_comma('}')?;
            }
            arms.push(Arm {
                lines: Some(pattern.at.line..=self.previous_line()),
                pattern,
                guard,
                body,
            });
        }
        Ok(arms)
    }

    pub(super) fn parse_guard(&mut self) -> Result<Option<Expr>> {
        if self.eat("if") {
            self.parse_expr().map(Some)
        } else {
            Ok(None)
        }
    }

    /// Parses the expression of a statement or a match arm. Also returns whether it is block-like.
    fn parse_statement_expr(&mut self) -> Result<(Expr, bool)> {
        if !self.is_at_block_like() {
            return Ok((self.parse_expr()?, false));
        }

        // At the start of a statement, an expression that ends in a block continues only if `.` or `?` follows. For
        // example, `if a {} *b = 1;` is two statements, and not a multiplication.
        let control = self.parse_block_like()?;
        if !self.is_at(".") && !self.is_at("?") {
            return Ok((control, true));
        }
        Ok((self.parse_expr_after(control)?, false))
    }

    pub(super) fn parse_block(&mut self) -> Result<Expr> {
        self.in_module(None, Self::parse_statements)
    }

    /// Parses a block, including its braces. Items in the block are added to the file, and don't become statements.
    fn parse_statements(&mut self) -> Result<Expr> {
        let at = self.position();
        self.expect("{")?;

        let mut statements = Vec::new();
        let mut tail = None;
        let mut lines = Vec::new();
        while !self.eat("}") {
            let attributes = self.parse_attributes()?;
            if self.eat(";") || self.nested(|parser| parser.parse_item(attributes))? {
                continue;
            }

            let first_line = self.position().line;
            if self.eat("let") {
                statements.push(self.nested(Self::parse_let_statement)?);
                lines.push(first_line..=self.previous_line());
                continue;
            }

            let (expr, is_block_like) = self.nested(Self::parse_statement_expr)?;
            lines.push(first_line..=self.previous_line());
            if self.is_at("}") {
                tail = Some(expr);
            } else if is_block_like || self.is_at(";") || self.has_cursor {
                statements.push(Statement::Expr {
                    expr,
                    has_semicolon: self.eat(";"),
                });
            } else {
                return Err(self.expected("`;`"));
            }
        }

        let lines = BlockLines {
            inside: at.line + 1..self.previous_line(),
            statements: lines,
        };
        Ok(self.with_span(at, Expr::new(at, ExprKind::Block(statements, tail, lines))))
    }

    /// Returns the line of the last consumed token.
    fn previous_line(&self) -> u32 {
        self.look_behind(1).at.line
    }

    /// Parses a `let` statement, after its keyword.
    fn parse_let_statement(&mut self) -> Result<Statement> {
        let pattern = self.parse_pattern()?;
        let ty = self.parse_type_after(":")?;
        let value = if self.eat("=") { Some(self.parse_expr()?) } else { None };
        let otherwise = if self.eat("else") {
            Some(self.parse_block()?)
        } else {
            None
        };
        self.expect(";")?;
        Ok(Statement::Let {
            pattern,
            ty,
            value,
            otherwise,
        })
    }
}
