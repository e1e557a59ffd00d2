//! Expands the macros of the standard library.

use alloc::string::String;
use alloc::vec::Vec;

use super::parser::Parser;
use super::{Arm, Expr, ExprKind, Operator, Pattern, PatternKind, Segment};
use crate::error::{Position, Result};
use crate::value::Comparison;

/// The variable with both sides of an `assert_eq!`. No reader can write this name.
const SIDES: &str = "compared values";

impl Parser<'_> {
    /// Parses what follows `name!`.
    pub(super) fn expand(&mut self, name: &str, at: Position) -> Result<Expr> {
        let closing = match self.peek().text {
            "(" => ')',
            "[" => ']',
            "{" => '}',
            _ => return Err(self.expected("`(`")),
        };
        self.advance();
        // As in a debug build, debug assertions count.
        match name.strip_prefix("debug_").unwrap_or(name) {
            "vec" => self.vec(at, closing),
            "matches" => self.matches(at, closing),
            "format" => self.format(at, closing, ""),
            "write" => self.write(at, closing, ""),
            "writeln" => self.write(at, closing, "\n"),
            "panic" | "unreachable" | "todo" | "unimplemented" => {
                self.panic(vec![Expr::string(at, &format!("it reaches `{name}!`"))], at, closing)
            }
            "assert" => self.assertion(at, closing),
            "assert_eq" => self.comparing_assertion(Comparison::Eq, at, closing),
            "assert_ne" => self.comparing_assertion(Comparison::Ne, at, closing),
            // Only a trace shows their output.
            "dbg" => self.dbg(at, closing),
            "print" | "println" | "eprint" | "eprintln" | "note" => self.print(at, closing),
            _ => Err(at.not_covered(&format!("the macro `{name}!`"))),
        }
    }

    fn vec(&mut self, at: Position, closing: char) -> Result<Expr> {
        let array = self.array(at, closing)?;
        Ok(match *array.kind {
            ExprKind::Repeat(item, count) => Expr::library_call(at, "repeated", vec![item, count]),
            items => Expr::library_call(at, "new_vec", vec![Expr::new(at, items)]),
        })
    }

    fn write(&mut self, at: Position, closing: char, line_end: &str) -> Result<Expr> {
        let output = self.expression()?;
        self.comma(closing)?;
        let text = self.format(at, closing, line_end)?.borrowed();
        Ok(Expr::new(at, ExprKind::Method(output, Segment::new(at, "write_str"), vec![text])))
    }

    fn matches(&mut self, at: Position, closing: char) -> Result<Expr> {
        let value = self.expression()?;
        self.expect(",")?;
        let yes = Arm { lines: None, pattern: self.pattern()?, guard: self.guard()?, body: Expr::library(at, "true") };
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

    fn assertion(&mut self, at: Position, closing: char) -> Result<Expr> {
        let condition = self.expression()?;
        self.comma(closing)?;
        let failure = self.panic(vec![Expr::string(at, "the assertion fails")], at, closing)?;
        Ok(Expr::new(at, ExprKind::If(condition, Expr::unit(at), Some(failure))))
    }

    /// Expands `assert_eq!` or `assert_ne!`. Each side is evaluated once, and is in the message.
    fn comparing_assertion(&mut self, comparison: Comparison, at: Position, closing: char) -> Result<Expr> {
        let left = self.expression()?;
        self.expect(",")?;
        let sides = Expr::new(at, ExprKind::Tuple(vec![left.borrowed(), self.expression()?.borrowed()]));
        self.comma(closing)?;
        let side = |index: &str| Expr::new(at, ExprKind::Field(Expr::variable(Position::HIDDEN, SIDES), index.into()));
        let [left, right] = ["0", "1"].map(|index| Expr::new(at, ExprKind::Deref(side(index))));
        let condition = Expr::new(at, ExprKind::Binary(Operator::Compare(comparison), left, right));
        let words = Expr::library_call(at, "failed_comparison", vec![side("0"), side("1")]);
        let body = Expr::new(at, ExprKind::If(condition, Expr::unit(at), Some(self.panic(vec![words], at, closing)?)));
        let arm = Arm { lines: None, pattern: Pattern::variable(Position::HIDDEN, SIDES, false), guard: None, body };
        Ok(Expr::new(at, ExprKind::Match(sides, vec![arm])))
    }

    /// Returns a panic whose message has these strings, and then the macro's own message.
    fn panic(&mut self, mut words: Vec<Expr>, at: Position, closing: char) -> Result<Expr> {
        if !self.eat_sign(closing) {
            words.push(Expr::string(at, ": "));
            // A reader never sees the library's macros.
            if at == Position::HIDDEN {
                words.clear();
            }
            words.push(self.format(at, closing, "")?);
        }
        let message = Expr::library_call(at, "concat", vec![Expr::new(at, ExprKind::Array(words)).borrowed()]);
        // The `return` tells the checker that nothing follows.
        Ok(Expr::new(at, ExprKind::Return(Expr::library_call(at, "panic", vec![message.borrowed()]))))
    }

    fn dbg(&mut self, at: Position, closing: char) -> Result<Expr> {
        let mut values = self.list(closing, Self::expression)?;
        if values.len() != 1 {
            values = vec![Expr::new(at, ExprKind::Tuple(values))];
        }
        Ok(Expr::library_call(at, "dbg", values))
    }
}
