//! The part of the [`Parser`] that expands the macros of the standard library while parsing.
//!
//! There is no general macro system. Each supported macro has a function that parses its arguments, and builds an
//! ordinary expression from them. These functions start after the opening bracket, and consume the `closing` one. `at`
//! is the position of the macro's name, which the generated code inherits.

use alloc::string::String;
use alloc::vec::Vec;

use super::parser::Parser;
use super::{Arm, Expr, ExprKind, Mutability, Operator, PathSegment, Pattern, PatternKind};
use crate::error::{Result, SourcePosition};
use crate::operator::ComparisonOp;

/// The generated variable that holds both sides of an `assert_eq!`. The space keeps it from clashing with a user's
/// variable.
const SIDES: &str = "compared values";

impl Parser<'_> {
    /// Parses the bracketed arguments after `name!`, and returns the expansion.
    pub(super) fn expand_macro(&mut self, name: &str, at: SourcePosition) -> Result<Expr> {
        let closing = match self.peek().text {
            "(" => ')',
            "[" => ']',
            "{" => '}',
            _ => return Err(self.expected("`(`")),
        };
        self.advance();

        match name {
            "vec" => self.expand_vec(at, closing),
            "matches" => self.expand_matches(at, closing),
            "format" => self.expand_format(at, closing, ""),
            "write" => self.expand_write(at, closing, ""),
            "writeln" => self.expand_write(at, closing, "\n"),
            "panic" | "unreachable" | "todo" | "unimplemented" => {
                self.expand_panic(vec![Expr::string(at, &format!("it reaches `{name}!`"))], at, closing)
            }
            // The interpreter acts like a debug build, so `debug_assert!` is the same as `assert!`.
            "assert" | "debug_assert" => self.expand_assert(at, closing),
            "assert_eq" | "debug_assert_eq" => self.expand_assert_cmp(ComparisonOp::Eq, at, closing),
            "assert_ne" | "debug_assert_ne" => self.expand_assert_cmp(ComparisonOp::Ne, at, closing),
            // The output of these macros only appears beside the code in the editor.
            "dbg" => self.expand_dbg(at, closing),
            "print" | "println" | "eprint" | "eprintln" | "note" => self.expand_print(at, closing),
            _ => Err(at.not_covered(&format!("the macro `{name}!`"))),
        }
    }

    fn expand_vec(&mut self, at: SourcePosition, closing: char) -> Result<Expr> {
        let array = self.parse_array(at, closing)?;
        Ok(match *array.kind {
            ExprKind::Repeat(item, count) => Expr::library_call(at, "repeated", vec![item, count]),
            items => Expr::library_call(at, "new_vec", vec![Expr::new(at, items)]),
        })
    }

    /// Expands `write!(output, …)` to `output.write_str(&format!(…))`.
    fn expand_write(&mut self, at: SourcePosition, closing: char, line_end: &str) -> Result<Expr> {
        let output = self.parse_expr()?;
        self.expect_comma(closing)?;
        let text = self.expand_format(at, closing, line_end)?.borrowed();
        Ok(Expr::new(
            at,
            ExprKind::Method(output, PathSegment::new(at, "write_str"), vec![text]),
        ))
    }

    /// Expands `matches!(value, pattern)` to `match value { pattern => true, _ => false }`.
    fn expand_matches(&mut self, at: SourcePosition, closing: char) -> Result<Expr> {
        let value = self.parse_expr()?;
        self.expect(",")?;
        let yes = Arm {
            lines: None,
            pattern: self.parse_pattern()?,
            guard: self.parse_guard()?,
            body: Expr::library(at, "true"),
        };
        let no = Arm {
            lines: None,
            pattern: Pattern::new(at, PatternKind::Any),
            guard: None,
            body: Expr::library(at, "false"),
        };
        self.eat(",");
        self.expect(&String::from(closing))?;
        Ok(Expr::new(at, ExprKind::Match(value, vec![yes, no])))
    }

    /// Expands `assert!(condition)` to `if condition {} else { panic!(…) }`.
    fn expand_assert(&mut self, at: SourcePosition, closing: char) -> Result<Expr> {
        let condition = self.parse_expr()?;
        self.expect_comma(closing)?;
        let failure = self.expand_panic(vec![Expr::string(at, "the assertion fails")], at, closing)?;
        Ok(Expr::new(at, ExprKind::If(condition, Expr::unit(at), Some(failure))))
    }

    /// Expands `assert_eq!` or `assert_ne!` to `match (&left, &right) { sides => … }`, so that each side is evaluated
    /// only once, but can appear in both the comparison and the message.
    fn expand_assert_cmp(&mut self, comparison: ComparisonOp, at: SourcePosition, closing: char) -> Result<Expr> {
        let left = self.parse_expr()?;
        self.expect(",")?;
        let sides = Expr::new(
            at,
            ExprKind::Tuple(vec![left.borrowed(), self.parse_expr()?.borrowed()]),
        );
        self.expect_comma(closing)?;

        let side = |index: &str| {
            Expr::new(
                at,
                ExprKind::Field(Expr::variable(SourcePosition::HIDDEN, SIDES), index.into()),
            )
        };
        let left = Expr::new(at, ExprKind::Deref(side("0")));
        let right = Expr::new(at, ExprKind::Deref(side("1")));
        let condition = Expr::new(at, ExprKind::Binary(Operator::Compare(comparison), left, right));
        let description = Expr::library_call(at, "failed_comparison", vec![side("0"), side("1")]);
        let failure = self.expand_panic(vec![description], at, closing)?;
        let body = Expr::new(at, ExprKind::If(condition, Expr::unit(at), Some(failure)));

        let pattern = Pattern::variable(SourcePosition::HIDDEN, SIDES, Mutability::Shared);
        let arm = Arm {
            lines: None,
            pattern,
            guard: None,
            body,
        };
        Ok(Expr::new(at, ExprKind::Match(sides, vec![arm])))
    }

    /// Parses a macro's optional message, and returns code that panics with the strings in `parts` followed by that
    /// message.
    fn expand_panic(&mut self, mut parts: Vec<Expr>, at: SourcePosition, closing: char) -> Result<Expr> {
        if !self.eat_punct(closing) {
            if at == SourcePosition::HIDDEN {
                // This macro call is in code that the reader can't see, so drop a prefix such as "the assertion fails",
                // which would be confusing.
                parts.clear();
            } else {
                parts.push(Expr::string(at, ": "));
            }
            parts.push(self.expand_format(at, closing, "")?);
        }
        let message = Expr::library_call(at, "concat", vec![Expr::new(at, ExprKind::Array(parts)).borrowed()]);
        // Wrapping the call in a `return` tells the type checker that it diverges.
        Ok(Expr::new(
            at,
            ExprKind::Return(Expr::library_call(at, "panic", vec![message.borrowed()])),
        ))
    }

    fn expand_dbg(&mut self, at: SourcePosition, closing: char) -> Result<Expr> {
        let mut values = self.parse_list(closing, Self::parse_expr)?;
        if values.len() != 1 {
            values = vec![Expr::new(at, ExprKind::Tuple(values))];
        }
        Ok(Expr::library_call(at, "dbg", values))
    }
}
