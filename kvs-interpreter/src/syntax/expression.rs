//! The grammar of expressions and statements. Operators are parsed by precedence climbing.

use alloc::vec::Vec;

use super::lexer::{Kind, Token};
use super::parser::Parser;
use super::{Arm, BlockLines, Closure, Expr, ExprKind, Operator, Statement, TypeKind};
use crate::error::{Position, Result};
use crate::integer::Arithmetic;
use crate::value::Comparison;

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

/// The meaning of a `{` after a name. In the head of an `if` or a loop, it begins the block.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Brace {
    Struct,
    Block,
}

fn operator(text: &str) -> Option<(Operator, Precedence)> {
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
        "==" => compare(Comparison::Eq),
        "!=" => compare(Comparison::Ne),
        "<" => compare(Comparison::Lt),
        "<=" => compare(Comparison::Le),
        ">" => compare(Comparison::Gt),
        ">=" => compare(Comparison::Ge),
        "&&" => Some((Operator::And, Precedence::And)),
        "||" => Some((Operator::Or, Precedence::Or)),
        "=" => Some((Operator::Assign, Precedence::Assign)),
        _ => match operator(text.strip_suffix('=')?)? {
            (Operator::Arithmetic(operator), _) => Some((Operator::Update(operator), Precedence::Assign)),
            _ => None,
        },
    }
}

/// Operators.
impl Parser<'_> {
    pub(super) fn expression(&mut self) -> Result<Expr> {
        self.above(Precedence::Lowest, Brace::Struct)
    }

    fn head(&mut self) -> Result<Expr> {
        self.above(Precedence::Lowest, Brace::Block)
    }

    /// Parses an expression whose operators bind more tightly than `floor`.
    fn above(&mut self, floor: Precedence, brace: Brace) -> Result<Expr> {
        self.nested(|parser| {
            let (start, first) = (parser.at(), parser.prefixed(brace)?);
            parser.infixed(parser.spanning(start, first), floor, brace)
        })
    }

    fn infixed(&mut self, mut left: Expr, floor: Precedence, brace: Brace) -> Result<Expr> {
        let start = left.span.start;
        loop {
            let Token { text, at, .. } = self.peek();
            left = if floor < Precedence::Cast && self.eat("as") {
                Expr::new(at, ExprKind::Cast(left, self.ty()?))
            } else if floor < Precedence::Range && text.starts_with("..") {
                self.range(Some(left), brace)?
            } else if let Some((operator, precedence)) = operator(text)
                && floor < precedence
            {
                self.advance();
                Expr::new(at, ExprKind::Binary(operator, left, self.above(precedence, brace)?))
            } else {
                return Ok(left);
            };
            left.span = self.since(start);
            self.descend()?;
        }
    }

    fn has_operand(&self, brace: Brace) -> bool {
        match self.peek().text {
            ")" | "]" | "}" | "," | ";" | "=>" => false,
            "{" => brace == Brace::Struct,
            _ => true,
        }
    }

    fn range(&mut self, start: Option<Expr>, brace: Brace) -> Result<Expr> {
        let Token { text, at, .. } = self.advance();
        let end = if self.has_operand(brace) { Some(self.above(Precedence::Range, brace)?) } else { None };
        let option = |limit| match limit {
            Some(limit) => Expr::library_call(at, "Some", vec![limit]),
            None => Expr::library(at, "None"),
        };
        let is_inclusive = Expr::library(at, if text == "..=" { "true" } else { "false" });
        Ok(Expr::library_call(at, "new_range", vec![option(start), option(end), is_inclusive]))
    }

    fn prefixed(&mut self, brace: Brace) -> Result<Expr> {
        let at = self.at();
        let kind = if self.eat("!") {
            ExprKind::Not(self.above(Precedence::Cast, brace)?)
        } else if self.eat("*") {
            ExprKind::Deref(self.above(Precedence::Cast, brace)?)
        } else if self.eat_sign('&') {
            ExprKind::Borrow(self.mutability(), self.above(Precedence::Cast, brace)?)
        } else if self.eat("-") {
            let (zero, operand) = (Expr::new(at, ExprKind::Integer(0, None)), self.above(Precedence::Cast, brace)?);
            match *operand.kind {
                ExprKind::Integer(number, suffix) => ExprKind::Integer(-number, suffix),
                _ => ExprKind::Binary(Operator::Arithmetic(Arithmetic::Sub), zero, operand),
            }
        } else {
            let operand = Expr::new(at, self.primary(brace)?);
            return self.postfixed(operand);
        };
        Ok(Expr::new(at, kind))
    }

    fn postfixed(&mut self, mut operand: Expr) -> Result<Expr> {
        let start = operand.at;
        loop {
            operand.span = self.since(start);
            let at = self.at();
            operand = if self.eat("?") {
                Expr::new(at, ExprKind::Try(operand))
            } else if self.eat("(") {
                Expr::new(operand.at, ExprKind::Call(operand, self.list(')', Self::expression)?))
            } else if self.eat("[") {
                let index = self.expression()?;
                self.expect("]")?;
                Expr::new(at, ExprKind::Index(operand, index))
            } else if self.eat(".") {
                Expr::new(self.at(), self.member(operand)?)
            } else {
                return Ok(operand);
            };
            self.descend()?;
        }
    }

    fn member(&mut self, operand: Expr) -> Result<ExprKind> {
        if self.peek().kind == Kind::Number {
            return Ok(ExprKind::Field(operand, self.advance().text.into()));
        }
        let segment = self.segment(false)?;
        if self.eat("(") {
            return Ok(ExprKind::Method(operand, segment, self.list(')', Self::expression)?));
        }
        Ok(ExprKind::Field(operand, segment.name))
    }
}

/// Operands.
impl Parser<'_> {
    fn primary(&mut self, brace: Brace) -> Result<ExprKind> {
        let Token { text, at, .. } = self.peek();
        if self.is_at_literal() {
            Ok(*self.literal()?.kind)
        } else if self.is_at_control() {
            Ok(*self.control()?.kind)
        } else if matches!(text, "move" | "|" | "||") {
            self.closure(brace)
        } else if text.starts_with("..") {
            Ok(*self.range(None, brace)?.kind)
        } else if self.eat("(") {
            let mut parts = self.list(')', Self::expression)?;
            let is_tuple = parts.len() != 1 || self.tokens[self.index - 2].text == ",";
            Ok(if is_tuple { ExprKind::Tuple(parts) } else { *parts.remove(0).kind })
        } else if self.eat("[") {
            Ok(*self.array(at, ']')?.kind)
        } else if self.eat("let") {
            let pattern = self.pattern()?;
            self.expect("=")?;
            Ok(ExprKind::Matches(pattern, self.above(Precedence::And, brace)?))
        } else if self.eat("return") {
            Ok(ExprKind::Return(self.operand_or_unit(at, brace)?))
        } else if self.eat("break") {
            Ok(ExprKind::Break(self.lifetime(), self.operand_or_unit(at, brace)?))
        } else if self.eat("continue") {
            Ok(ExprKind::Continue(self.lifetime()))
        } else if self.is_at_path() || self.is_at_gap() {
            self.named(brace)
        } else if matches!(text, "<<" | "const") {
            Err(at.not_covered(&format!("an expression that begins with `{text}`")))
        } else {
            Err(self.expected("an expression"))
        }
    }

    fn operand_or_unit(&mut self, at: Position, brace: Brace) -> Result<Expr> {
        if self.has_operand(brace) { self.above(Precedence::Lowest, brace) } else { Ok(Expr::unit(at)) }
    }

    /// Parses `a, b, c]` or `item; length]`.
    pub(super) fn array(&mut self, at: Position, closing: char) -> Result<Expr> {
        let mut items = Vec::new();
        while !self.eat_sign(closing) {
            let item = self.expression()?;
            if items.is_empty() && self.eat(";") {
                let length = self.expression()?;
                self.expect(closing.encode_utf8(&mut [0]))?;
                return Ok(Expr::new(at, ExprKind::Repeat(item, length)));
            }
            items.push(item);
            self.comma(closing)?;
        }
        Ok(Expr::new(at, ExprKind::Array(items)))
    }

    /// Parses a variable, a path, a struct or a macro.
    fn named(&mut self, brace: Brace) -> Result<ExprKind> {
        let (at, path) = (self.at(), self.path(false)?);
        if self.eat("!") {
            return Ok(*self.expand(&path.last.name, at)?.kind);
        }
        if brace == Brace::Block || !self.eat("{") {
            return Ok(ExprKind::Path(path));
        }
        let (mut fields, mut base) = (Vec::new(), None);
        while !self.eat("}") {
            if self.eat("..") {
                base = Some(self.expression()?);
            } else {
                let (at, name) = (self.at(), self.name()?);
                let shorthand = Expr::variable(at, &name);
                fields.push((name, if self.eat(":") { self.expression()? } else { shorthand }));
            }
            self.comma('}')?;
        }
        Ok(ExprKind::Struct { path, fields, base })
    }

    fn closure(&mut self, brace: Brace) -> Result<ExprKind> {
        let is_move = self.eat("move");
        if !self.eat_sign('|') {
            return Err(self.expected("`|`"));
        }
        let parameters = self.list('|', |it| Ok((it.alternative()?, it.type_after(":", TypeKind::Inferred)?)))?;
        let result = self.type_after("->", TypeKind::Inferred)?;
        Ok(ExprKind::Closure(Closure { is_move, parameters, result, body: self.above(Precedence::Lowest, brace)? }))
    }
}

/// Blocks and control flow.
impl Parser<'_> {
    fn is_at_control(&self) -> bool {
        let Token { kind, text, .. } = self.peek();
        kind == Kind::Lifetime || matches!(text, "{" | "if" | "match" | "loop" | "while" | "for")
    }

    /// Parses an expression that ends with a block.
    fn control(&mut self) -> Result<Expr> {
        let (at, label) = (self.at(), self.lifetime());
        if label.is_some() {
            self.expect(":")?;
        }
        let kind = if self.eat("if") {
            let (condition, then) = (self.head()?, self.block()?);
            ExprKind::If(condition, then, if self.eat("else") { Some(self.nested(Self::control)?) } else { None })
        } else if self.eat("match") {
            ExprKind::Match(self.head()?, self.nested(Self::arms)?)
        } else if self.eat("loop") {
            ExprKind::Loop { label, items: None, body: self.block()? }
        } else if self.eat("while") {
            let leave = Expr::new(at, ExprKind::Break(None, Expr::unit(at)));
            let body = Expr::new(at, ExprKind::If(self.head()?, self.block()?, Some(leave)));
            ExprKind::Loop { label, items: None, body }
        } else if self.eat("for") {
            let pattern = self.pattern()?;
            self.expect("in")?;
            ExprKind::Loop { label, items: Some((pattern, self.head()?)), body: self.block()? }
        } else if let Some(label) = label {
            ExprKind::Labeled(label, self.block()?)
        } else {
            return self.block();
        };
        Ok(self.spanning(at, Expr::new(at, kind)))
    }

    fn arms(&mut self) -> Result<Vec<Arm>> {
        self.expect("{")?;
        let mut arms = Vec::new();
        while !self.eat("}") {
            self.inner_attributes()?;
            let (pattern, guard) = (self.pattern()?, self.guard()?);
            self.expect("=>")?;
            let (body, is_complete) = self.nested(Self::statement_expression)?;
            if !is_complete || self.is_at(",") {
                self.comma('}')?;
            }
            arms.push(Arm { lines: Some(pattern.at.line..=self.previous_line()), pattern, guard, body });
        }
        Ok(arms)
    }

    pub(super) fn guard(&mut self) -> Result<Option<Expr>> {
        if self.eat("if") { self.expression().map(Some) } else { Ok(None) }
    }

    /// Also returns whether the expression is complete without a `;`. One that begins with a block ends with it.
    fn statement_expression(&mut self) -> Result<(Expr, bool)> {
        if !self.is_at_control() {
            return Ok((self.expression()?, false));
        }
        let control = self.control()?;
        if !self.is_at(".") && !self.is_at("?") {
            return Ok((control, true));
        }
        let operand = self.postfixed(control)?;
        Ok((self.infixed(operand, Precedence::Lowest, Brace::Struct)?, false))
    }

    pub(super) fn block(&mut self) -> Result<Expr> {
        self.in_module(None, Self::statements)
    }

    /// Parses the braces of a block.
    fn statements(&mut self) -> Result<Expr> {
        let at = self.at();
        self.expect("{")?;
        let (mut statements, mut tail, mut lines) = (Vec::new(), None, Vec::new());
        while !self.eat("}") {
            let attributes = self.attributes()?;
            if self.eat(";") || self.nested(|parser| parser.item(attributes))? {
                continue;
            }
            let first_line = self.at().line;
            if self.eat("let") {
                statements.push(self.nested(Self::let_statement)?);
                lines.push(first_line..=self.previous_line());
                continue;
            }
            let (expr, is_complete) = self.nested(Self::statement_expression)?;
            lines.push(first_line..=self.previous_line());
            if self.is_at("}") {
                tail = Some(expr);
            } else if is_complete || self.is_at(";") || self.has_cursor {
                statements.push(Statement::Expr { expr, has_semicolon: self.eat(";") });
            } else {
                return Err(self.expected("`;`"));
            }
        }
        let lines = BlockLines { inside: at.line + 1..self.previous_line(), statements: lines };
        Ok(self.spanning(at, Expr::new(at, ExprKind::Block(statements, tail, lines))))
    }

    /// Returns the line of the token that was taken last.
    fn previous_line(&self) -> u32 {
        self.tokens[self.index - 1].at.line
    }

    fn let_statement(&mut self) -> Result<Statement> {
        let (pattern, ty) = (self.pattern()?, self.type_after(":", TypeKind::Inferred)?);
        let value = if self.eat("=") { Some(self.expression()?) } else { None };
        let otherwise = if self.eat("else") { Some(self.block()?) } else { None };
        self.expect(";")?;
        Ok(Statement::Let { pattern, ty, value, otherwise })
    }
}
