//! Expands `format!` and `println!` (the documentation of `std::fmt`, "Syntax").

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use super::parser::Parser;
use super::{Arm, Expr, ExprKind, Pattern};
use crate::error::{Position, Result};
use crate::integer::Integer;

/// The variable with the arguments of a macro. No reader can write this name.
const ARGUMENTS: &str = "format arguments";

/// A part of a format string.
enum Piece {
    Literal(String),
    /// A `{…}`, with its argument and with the text after its `:`.
    Argument(Source, String),
}

enum Source {
    /// An index into the macro's arguments.
    Given(usize),
    Variable(String),
}

/// The arguments of a macro that formats.
struct Template {
    at: Position,
    pieces: Vec<Piece>,
    arguments: Vec<Expr>,
}

impl Parser<'_> {
    pub(super) fn format(&mut self, at: Position, closing: char, line_end: &str) -> Result<Expr> {
        self.template(at, closing, line_end)?.expand(formatted, |texts| {
            Expr::library_call(at, "concat", vec![Expr::new(at, ExprKind::Array(texts)).borrowed()])
        })
    }

    /// The arguments are evaluated, but only a trace formats them. It gets each with the name of its format.
    pub(super) fn print(&mut self, at: Position, closing: char) -> Result<Expr> {
        let pair = |value, spec: &str| {
            let format = Expr::new(at, ExprKind::Text(formatter(spec).into()));
            Ok(Expr::new(at, ExprKind::Tuple(vec![format, value])))
        };
        let print = |pairs| Expr::library_call(at, "print", vec![Expr::new(at, ExprKind::Tuple(pairs))]);
        self.template(at, closing, "")?.expand(pair, print)
    }

    fn template(&mut self, at: Position, closing: char, line_end: &str) -> Result<Template> {
        let mut text = String::new();
        if !self.peek().text.starts_with(closing) {
            if self.ahead(1).text == "!" {
                return Err(self.at().not_covered("a macro in the place of a format string"));
            }
            text = self.text()?;
            self.comma(closing)?;
        }
        text += line_end;
        let (names, arguments): (Vec<_>, Vec<_>) = self.list(closing, Self::format_argument)?.into_iter().unzip();
        let pieces = pieces(&text, &names, at)?;
        for (index, argument) in arguments.iter().enumerate() {
            if !pieces.iter().any(|piece| piece.given() == Some(index)) {
                return Err(argument.at.error("argument never used: the string has no `{}` for it"));
            }
        }
        Ok(Template { at, pieces, arguments })
    }

    /// Parses an argument, with its name if it has one.
    fn format_argument(&mut self) -> Result<(Option<String>, Expr)> {
        let mut name = None;
        if self.ahead(1).text == "=" {
            name = Some(self.name()?);
            self.advance();
        }
        Ok((name, self.expression()?))
    }
}

/// Splits a format string. `names` are those of the macro's arguments.
fn pieces(mut rest: &str, names: &[Option<String>], at: Position) -> Result<Vec<Piece>> {
    let mut pieces = Vec::new();
    let mut unnamed = 0..;
    while let Some(brace) = rest.find(['{', '}']) {
        let (before, from_brace) = rest.split_at(brace);
        if from_brace.starts_with("{{") || from_brace.starts_with("}}") {
            pieces.push(Piece::Literal(rest[..=brace].into()));
            rest = &from_brace[2..];
            continue;
        }
        let Some((inside, after)) = from_brace.strip_prefix('{').and_then(|inside| inside.split_once('}')) else {
            return Err(at.error("invalid format string: a brace by itself is written `{{` or `}}`"));
        };
        let (name, spec) = inside.split_once(':').unwrap_or((inside, ""));
        if spec.contains('$') || spec.contains(".*") {
            return Err(at.not_covered("a variable width or precision in a format"));
        }
        let index = match name.trim() {
            "" => unnamed.next(),
            name => name.parse().ok().or_else(|| names.iter().position(|given| given.as_deref() == Some(name))),
        };
        let source = match index {
            Some(index) if index >= names.len() => return Err(at.error("the string has more `{}` than arguments")),
            Some(index) => Source::Given(index),
            None if name.trim().contains(' ') => return Err(at.error("invalid format string: expected a name")),
            None => Source::Variable(name.trim().into()),
        };
        pieces.extend([Piece::Literal(before.into()), Piece::Argument(source, spec.into())]);
        rest = after;
    }
    pieces.push(Piece::Literal(rest.into()));
    Ok(pieces)
}

impl Piece {
    fn given(&self) -> Option<usize> {
        if let Self::Argument(Source::Given(index), _) = self { Some(*index) } else { None }
    }
}

impl Template {
    /// Calls `each` with a reference to each piece and with its format, and then `join` with the results.
    fn expand(self, each: impl Fn(Expr, &str) -> Result<Expr>, join: impl Fn(Vec<Expr>) -> Expr) -> Result<Expr> {
        let Self { at, pieces, arguments } = self;
        let is_in_order = pieces.iter().filter_map(Piece::given).eq(0..arguments.len());
        let mut arguments = arguments.into_iter().map(Expr::borrowed);
        let mut results = Vec::new();
        for piece in pieces {
            let (value, spec) = match piece {
                Piece::Literal(text) => (Expr::new(at, ExprKind::Text(text)).borrowed(), String::new()),
                Piece::Argument(Source::Variable(name), spec) => (Expr::variable(at, &name).borrowed(), spec),
                Piece::Argument(_, spec) if is_in_order && let Some(argument) = arguments.next() => (argument, spec),
                Piece::Argument(Source::Given(index), spec) => {
                    let all = Expr::variable(Position::HIDDEN, ARGUMENTS);
                    (Expr::new(at, ExprKind::Field(all, index.to_string())), spec)
                }
            };
            results.push(each(value, &spec)?);
        }
        let body = join(results);
        if is_in_order {
            return Ok(body);
        }
        // Each argument is evaluated once, and in the order in which they are written.
        let pattern = Pattern::variable(Position::HIDDEN, ARGUMENTS, false);
        let arm = Arm { lines: None, pattern, guard: None, body };
        Ok(Expr::new(at, ExprKind::Match(Expr::new(at, ExprKind::Tuple(arguments.collect())), vec![arm])))
    }
}

/// Returns the name of the library's function that writes a value in a format, apart from its width.
fn formatter(spec: &str) -> &'static str {
    match (spec.ends_with('?'), spec.contains('#')) {
        (false, _) => "display",
        (true, false) => "debug",
        (true, true) => "debug_pretty",
    }
}

/// Returns the code that writes the target of a reference in a format.
fn formatted(value: Expr, spec: &str) -> Result<Expr> {
    let at = value.at;
    if matches!(spec, "" | "?" | "#?") {
        return Ok(Expr::library_call(at, formatter(spec), vec![value]));
    }
    let Some(Padding { fill, align, width, radix }) = Padding::parse(spec) else {
        return Err(at.not_covered(&format!("the format `{{:{spec}}}`")));
    };
    let mut arguments = vec![value, Expr::new(at, ExprKind::Integer(width.into(), Some(Integer::Usize)))];
    arguments.extend([fill, align, radix].map(|sign| Expr::new(at, ExprKind::Char(sign))));
    Ok(Expr::library_call(at, "padded", arguments))
}

/// A format such as `*^8` or `02x`. A part that is left out is a space.
struct Padding {
    fill: char,
    /// `<`, `^`, `>`, or `0` for zeros after the sign.
    align: char,
    width: u16,
    /// `b`, `x` or `X`.
    radix: char,
}

impl Padding {
    fn parse(spec: &str) -> Option<Self> {
        let signs: Vec<char> = spec.chars().collect();
        let (fill, mut align, rest) = match signs[..] {
            [fill, align @ ('<' | '^' | '>'), ref rest @ ..] => (fill, align, rest),
            [align @ ('<' | '^' | '>'), ref rest @ ..] => (' ', align, rest),
            ref rest => (' ', ' ', rest),
        };
        let (digits, radix) = match *rest {
            [ref digits @ .., radix @ ('b' | 'x' | 'X')] => (digits, radix),
            ref digits => (digits, ' '),
        };
        if digits.first() == Some(&'0') {
            align = '0';
        }
        let mut width: u16 = 0;
        for digit in digits {
            width = width.checked_mul(10)?.checked_add(digit.to_digit(10)?.try_into().ok()?)?;
        }
        Some(Self { fill, align, width, radix })
    }
}
