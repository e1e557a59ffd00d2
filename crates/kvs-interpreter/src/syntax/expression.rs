//! The part of the [`Parser`] for operators and their operands. Blocks and control flow are in
//! [`control`](super::control).
//!
//! Binary operators are parsed by precedence climbing: after an operator, the parser recurses for the right operand,
//! and that call only accepts operators that bind more tightly. Range expressions and negation have no nodes of their
//! own, and are desugared here.

use alloc::vec::Vec;

use super::lexer::{Token, TokenKind};
use super::parser::Parser;
use super::types::PathStyle;
use super::{Closure, Expr, ExprKind, Operator};
use crate::error::{Result, SourcePosition};
use crate::operator::{Arithmetic, ComparisonOp};

/// How tightly an operator binds (The Rust Reference, "Expression precedence").
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Precedence {
    Lowest,
    Assign,
    Range,
    Or,
    And,
    Compare,
    BitOr,
    BitXor,
    BitAnd,
    Shift,
    Sum,
    Product,
    Cast,
}

/// The meaning of a `{` that follows a path.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Brace {
    /// It starts the fields of a struct literal.
    Struct,
    /// It ends the expression and starts a block, as in `if x == y {`.
    Block,
}

/// Looks up a binary operator by its text.
fn binary_operator(text: &str) -> Option<(Operator, Precedence)> {
    let arithmetic = |operator, precedence| Some((Operator::Arithmetic(operator), precedence));
    let compare = |comparison| Some((Operator::Compare(comparison), Precedence::Compare));
    match text {
        "*" => arithmetic(Arithmetic::Mul, Precedence::Product),
        "/" => arithmetic(Arithmetic::Div, Precedence::Product),
        "%" => arithmetic(Arithmetic::Rem, Precedence::Product),
        "+" => arithmetic(Arithmetic::Add, Precedence::Sum),
        "-" => arithmetic(Arithmetic::Sub, Precedence::Sum),
        "<<" => arithmetic(Arithmetic::Shl, Precedence::Shift),
        ">>" => arithmetic(Arithmetic::Shr, Precedence::Shift),
        "&" => arithmetic(Arithmetic::BitAnd, Precedence::BitAnd),
        "^" => arithmetic(Arithmetic::BitXor, Precedence::BitXor),
        "|" => arithmetic(Arithmetic::BitOr, Precedence::BitOr),
        "==" => compare(ComparisonOp::Eq),
        "!=" => compare(ComparisonOp::Ne),
        "<" => compare(ComparisonOp::Lt),
        "<=" => compare(ComparisonOp::Le),
        ">" => compare(ComparisonOp::Gt),
        ">=" => compare(ComparisonOp::Ge),
        "&&" => Some((Operator::And, Precedence::And)),
        "||" => Some((Operator::Or, Precedence::Or)),
        "=" => Some((Operator::Assign, Precedence::Assign)),
        // A compound assignment, such as `+=`.
        _ => match binary_operator(text.strip_suffix('=')?)? {
            (Operator::Arithmetic(operator), _) => Some((Operator::Update(operator), Precedence::Assign)),
            _ => None,
        },
    }
}

/// Operators.
impl Parser<'_> {
    pub(super) fn parse_expr(&mut self) -> Result<Expr> {
        self.parse_expr_above(Precedence::Lowest, Brace::Struct)
    }

    /// Parses the expression between a keyword such as `if` or `match` and its block.
    pub(super) fn parse_expr_before_block(&mut self) -> Result<Expr> {
        self.parse_expr_above(Precedence::Lowest, Brace::Block)
    }

    /// Parses the rest of an expression whose first operand has already been parsed.
    pub(super) fn parse_expr_after(&mut self, first: Expr) -> Result<Expr> {
        let operand = self.parse_postfix(first)?;
        self.parse_infix(operand, Precedence::Lowest, Brace::Struct)
    }

    /// Parses an expression whose operators bind more tightly than `floor`.
    fn parse_expr_above(&mut self, floor: Precedence, brace: Brace) -> Result<Expr> {
        self.nested(|parser| {
            let start = parser.position();
            let first = parser.parse_prefix(brace)?;
            parser.parse_infix(parser.with_span(start, first), floor, brace)
        })
    }

    /// Extends `left` with all following binary operators, casts and ranges that bind more tightly than `floor`.
    fn parse_infix(&mut self, mut left: Expr, floor: Precedence, brace: Brace) -> Result<Expr> {
        let start = left.span.start;
        loop {
            let Token { text, at, .. } = self.peek();
            left = if floor < Precedence::Cast && self.eat("as") {
                Expr::new(at, ExprKind::Cast(left, self.parse_type()?))
            } else if floor < Precedence::Range && text.starts_with("..") {
                self.parse_range(Some(left), brace)?
            } else if let Some((operator, precedence)) = binary_operator(text)
                && floor < precedence
            {
                self.advance();
                Expr::new(
                    at,
                    ExprKind::Binary(operator, left, self.parse_expr_above(precedence, brace)?),
                )
            } else {
                return Ok(left);
            };
            left.span = self.span_since(start);
            // Count each operator toward the depth limit. It makes the syntax tree deeper, even though this loop
            // doesn't recurse.
            self.descend()?;
        }
    }

    /// Whether an optional operand follows, as it may after `return` or `..`.
    fn has_operand(&self, brace: Brace) -> bool {
        match self.peek().text {
            ")" | "]" | "}" | "," | ";" | "=>" => false,
            "{" => brace == Brace::Struct,
            _ => true,
        }
    }

    /// Parses the rest of a range, starting at its `..` or `..=`, and desugars it to a call of the library's
    /// `new_range`.
    fn parse_range(&mut self, start: Option<Expr>, brace: Brace) -> Result<Expr> {
        let Token { text, at, .. } = self.advance();
        let end = if self.has_operand(brace) {
            Some(self.parse_expr_above(Precedence::Range, brace)?)
        } else {
            None
        };
        let option = |limit| match limit {
            Some(limit) => Expr::library_call(at, "Some", vec![limit]),
            None => Expr::library(at, "None"),
        };
        let is_inclusive = Expr::library(at, if text == "..=" { "true" } else { "false" });
        Ok(Expr::library_call(
            at,
            "new_range",
            vec![option(start), option(end), is_inclusive],
        ))
    }

    /// Parses an operand with its unary operators.
    fn parse_prefix(&mut self, brace: Brace) -> Result<Expr> {
        let at = self.position();
        let kind = if self.eat("!") {
            ExprKind::Not(self.parse_expr_above(Precedence::Cast, brace)?)
        } else if self.eat("*") {
            ExprKind::Deref(self.parse_expr_above(Precedence::Cast, brace)?)
        } else if self.eat_punct('&') {
            ExprKind::Borrow(self.parse_mutability(), self.parse_expr_above(Precedence::Cast, brace)?)
        } else if self.eat("-") {
            let zero = Expr::new(at, ExprKind::Integer(0, None));
            let operand = self.parse_expr_above(Precedence::Cast, brace)?;
            // Negate a literal directly, because the `128` in `-128i8` is out of range. Any other `-x` becomes `0 - x`.
            match *operand.kind {
                ExprKind::Integer(number, suffix) => ExprKind::Integer(-number, suffix),
                _ => ExprKind::Binary(Operator::Arithmetic(Arithmetic::Sub), zero, operand),
            }
        } else {
            let operand = Expr::new(at, self.parse_primary(brace)?);
            return self.parse_postfix(operand);
        };
        Ok(Expr::new(at, kind))
    }

    /// Extends `operand` with all following calls, indexes, field accesses and `?`s.
    fn parse_postfix(&mut self, mut operand: Expr) -> Result<Expr> {
        let start = operand.at;
        loop {
            operand.span = self.span_since(start);
            let at = self.position();
            operand = if self.eat("?") {
                Expr::new(at, ExprKind::Try(operand))
            } else if self.eat("(") {
                Expr::new(
                    operand.at,
                    ExprKind::Call(operand, self.parse_list(')', Self::parse_expr)?),
                )
            } else if self.eat("[") {
                let index = self.parse_expr()?;
                self.expect("]")?;
                Expr::new(at, ExprKind::Index(operand, index))
            } else if self.eat(".") {
                Expr::new(self.position(), self.parse_member(operand)?)
            } else {
                return Ok(operand);
            };
            self.descend()?;
        }
    }

    /// Parses a field access or a method call, after its `.`.
    fn parse_member(&mut self, operand: Expr) -> Result<ExprKind> {
        if self.peek().kind == TokenKind::Number {
            return Ok(ExprKind::Field(operand, self.advance().text.into()));
        }
        let segment = self.parse_segment(PathStyle::Expr)?;
        if self.eat("(") {
            return Ok(ExprKind::Method(
                operand,
                segment,
                self.parse_list(')', Self::parse_expr)?,
            ));
        }
        Ok(ExprKind::Field(operand, segment.name))
    }
}

/// Operands.
impl Parser<'_> {
    fn parse_primary(&mut self, brace: Brace) -> Result<ExprKind> {
        let Token { text, at, .. } = self.peek();
        if self.is_at_literal() {
            Ok(*self.parse_literal()?.kind)
        } else if self.is_at_block_like() {
            Ok(*self.parse_block_like()?.kind)
        } else if matches!(text, "move" | "|" | "||") {
            self.parse_closure(brace)
        } else if text.starts_with("..") {
            Ok(*self.parse_range(None, brace)?.kind)
        } else if self.eat("(") {
            let mut parts = self.parse_list(')', Self::parse_expr)?;
            let is_tuple = parts.len() != 1 || self.look_behind(2).text == ",";
            Ok(if is_tuple {
                ExprKind::Tuple(parts)
            } else {
                *parts.remove(0).kind
            })
        } else if self.eat("[") {
            Ok(*self.parse_array(at, ']')?.kind)
        } else if self.eat("let") {
            let pattern = self.parse_pattern()?;
            self.expect("=")?;
            Ok(ExprKind::Matches(
                pattern,
                self.parse_expr_above(Precedence::And, brace)?,
            ))
        } else if self.eat("return") {
            Ok(ExprKind::Return(self.parse_operand_or_unit(at, brace)?))
        } else if self.eat("break") {
            Ok(ExprKind::Break(
                self.eat_lifetime(),
                self.parse_operand_or_unit(at, brace)?,
            ))
        } else if self.eat("continue") {
            Ok(ExprKind::Continue(self.eat_lifetime()))
        } else if self.is_at_path() || self.is_at_gap() {
            self.parse_path_expr(brace)
        } else if matches!(text, "<<" | "const") {
            Err(at.not_covered(&format!("an expression that begins with `{text}`")))
        } else {
            Err(self.expected("an expression"))
        }
    }

    fn parse_operand_or_unit(&mut self, at: SourcePosition, brace: Brace) -> Result<Expr> {
        if self.has_operand(brace) {
            self.parse_expr_above(Precedence::Lowest, brace)
        } else {
            Ok(Expr::unit(at))
        }
    }

    /// Parses the contents of an array or a `vec!`, either `a, b, c` or `item; length`, and the `closing` bracket.
    pub(super) fn parse_array(&mut self, at: SourcePosition, closing: char) -> Result<Expr> {
        let mut items = Vec::new();
        while !self.eat_punct(closing) {
            let item = self.parse_expr()?;
            if items.is_empty() && self.eat(";") {
                let length = self.parse_expr()?;
                self.expect(closing.encode_utf8(&mut [0]))?;
                return Ok(Expr::new(at, ExprKind::Repeat(item, length)));
            }
            items.push(item);
            self.expect_comma(closing)?;
        }
        Ok(Expr::new(at, ExprKind::Array(items)))
    }

    /// Parses a variable, a path, a struct or a macro.
    fn parse_path_expr(&mut self, brace: Brace) -> Result<ExprKind> {
        let at = self.position();
        let path = self.parse_path(PathStyle::Expr)?;
        if self.eat("!") {
            return Ok(*self.expand_macro(&path.last.name, at)?.kind);
        }
        if brace == Brace::Block || !self.eat("{") {
            return Ok(ExprKind::Path(path));
        }

        let mut fields = Vec::new();
        let mut base = None;
        while !self.eat("}") {
            if self.eat("..") {
                base = Some(self.parse_expr()?);
            } else {
                let at = self.position();
                let name = self.parse_name()?;
                let value = if self.eat(":") {
                    self.parse_expr()?
                } else {
                    Expr::variable(at, &name)
                };
                fields.push((name, value));
            }
            self.expect_comma('}')?;
        }
        Ok(ExprKind::Struct { path, fields, base })
    }

    fn parse_closure(&mut self, brace: Brace) -> Result<ExprKind> {
        let is_move = self.eat("move");
        if !self.eat_punct('|') {
            return Err(self.expected("`|`"));
        }
        let parameters = self.parse_list('|', |parser| {
            let pattern = parser.parse_single_pattern()?;
            let ty = parser.parse_type_after(":")?;
            Ok((pattern, ty))
        })?;
        let result = self.parse_type_after("->")?;
        let body = self.parse_expr_above(Precedence::Lowest, brace)?;
        Ok(ExprKind::Closure(Closure {
            is_move,
            parameters,
            result,
            body,
        }))
    }
}
