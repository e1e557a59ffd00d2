//! Expands the macros of the standard library.

use alloc::string::String;
use alloc::vec::Vec;

use super::expression::unescape;
use super::lexer::Kind;
use super::parser::Parser;
use super::{Arm, Expr, ExprKind, Mutability, Operator, Path, Pattern, PatternKind, Root};
use crate::error::{Position, Result};
use crate::value::Comparison;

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
            "vec" => Ok(Expr::library_call(at, "new_vec", vec![self.array(at, closing)?])),
            "matches" => self.matches(at, closing),
            "format" => self.format(at, closing),
            "panic" | "unreachable" | "todo" | "unimplemented" => {
                self.panic(format!("it reaches `{name}!`"), at, closing)
            }
            "assert" => self.assertion(None, at, closing),
            "assert_eq" => self.assertion(Some(Comparison::Eq), at, closing),
            "assert_ne" => self.assertion(Some(Comparison::Ne), at, closing),
            // Only a trace shows their output.
            "dbg" => self.dbg(at, closing),
            "print" | "println" | "eprint" | "eprintln" | "note" => self.print(at, closing),
            _ => Err(at.not_covered(&format!("the macro `{name}!`"))),
        }
    }

    fn format_argument(&mut self) -> Result<Expr> {
        if self.ahead(1).text == "=" { Err(self.at().not_covered("arguments with names")) } else { self.expression() }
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

    fn assertion(&mut self, comparison: Option<Comparison>, at: Position, closing: char) -> Result<Expr> {
        let mut condition = self.expression()?;
        if let Some(comparison) = comparison {
            self.expect(",")?;
            condition = Expr::new(at, ExprKind::Binary(Operator::Compare(comparison), condition, self.expression()?));
        }
        self.comma(closing)?;
        let failure = self.panic("the assertion fails".into(), at, closing)?;
        Ok(Expr::new(at, ExprKind::If(condition, Expr::unit(at), Some(failure))))
    }

    /// The message of a panic is quoted as it is written. No program can observe it.
    fn panic(&mut self, mut message: String, at: Position, closing: char) -> Result<Expr> {
        if self.peek().kind == Kind::Text {
            let text = unescape(self.peek().text, at)?;
            message = if at == Position::HIDDEN { text } else { format!("{message}: {text}") };
        }
        self.list(closing, Self::format_argument)?;
        let call = Expr::library_call(at, "panic", vec![Expr::new(at, ExprKind::Text(message))]);
        // The `return` tells the checker that nothing follows.
        Ok(Expr::new(at, ExprKind::Return(call)))
    }

    fn dbg(&mut self, at: Position, closing: char) -> Result<Expr> {
        let mut values = self.list(closing, Self::expression)?;
        if values.len() != 1 {
            values = vec![Expr::new(at, ExprKind::Tuple(values))];
        }
        Ok(Expr::library_call(at, "dbg", values))
    }

    /// The arguments are evaluated, but not formatted.
    fn print(&mut self, at: Position, closing: char) -> Result<Expr> {
        let pieces = if self.eat_sign(closing) { Vec::new() } else { self.pieces(at, closing)? };
        let pairs = pieces.into_iter().map(|(format, value)| {
            Expr::new(at, ExprKind::Tuple(vec![Expr::new(at, ExprKind::Text(format.into())), value]))
        });
        Ok(Expr::library_call(at, "print", vec![Expr::new(at, ExprKind::Tuple(pairs.collect()))]))
    }

    fn format(&mut self, at: Position, closing: char) -> Result<Expr> {
        let pieces = self.pieces(at, closing)?.into_iter();
        let texts = pieces.map(|(format, value)| Expr::library_call(at, format, vec![value])).collect();
        Ok(Expr::library_call(at, "concat", vec![Expr::new(at, ExprKind::Array(texts))]))
    }

    /// Parses a format string and its arguments. Returns a reference to each piece, after the name of the library's
    /// function that formats it.
    fn pieces(&mut self, at: Position, closing: char) -> Result<Vec<(&'static str, Expr)>> {
        if self.peek().kind != Kind::Text {
            return Err(self.expected("a string"));
        }
        let template = unescape(self.advance().text, at)?;
        self.comma(closing)?;
        let mut arguments = self.list(closing, Self::format_argument)?.into_iter();
        let refusal = || at.not_covered("other formats than `{}`, `{:?}` and `{:#?}`, each with an argument or a name");
        let borrowed = |piece| Expr::new(at, ExprKind::Borrow(Mutability::Shared, piece));
        let literal = |text: &str| ("display", borrowed(Expr::new(at, ExprKind::Text(text.into()))));
        let (mut pieces, mut rest) = (Vec::new(), template.as_str());
        while let Some(brace) = rest.find(['{', '}']) {
            if rest[brace + 1..].starts_with(&rest[brace..=brace]) {
                pieces.push(literal(&rest[..=brace]));
                rest = &rest[brace + 2..];
                continue;
            }
            let (inside, after) =
                rest[brace..].strip_prefix('{').and_then(|it| it.split_once('}')).ok_or_else(refusal)?;
            let (name, format) = match inside.split_once(':').unwrap_or((inside, "")) {
                (name, "") => (name, "display"),
                (name, "?") => (name, "debug"),
                (name, "#?") => (name, "debug_pretty"),
                _ => return Err(refusal()),
            };
            let value = match name {
                "" => arguments.next().ok_or_else(refusal)?,
                _ if name.starts_with(char::is_numeric) => return Err(refusal()),
                _ => Expr::new(at, ExprKind::Path(Path::new(Root::Variables, name))),
            };
            pieces.extend([literal(&rest[..brace]), (format, borrowed(value))]);
            rest = after;
        }
        if let Some(unused) = arguments.next() {
            return Err(unused.at.error("the string has no `{}` for this argument"));
        }
        pieces.push(literal(rest));
        Ok(pieces)
    }
}
