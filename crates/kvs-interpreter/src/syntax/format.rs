//! The part of the [`Parser`] that expands `format!` and `println!` (see "Syntax" in the documentation of `std::fmt`).
//!
//! The format string is split into pieces, each of which becomes a call of the interpreter's library. For example,
//! `format!("x = {x:?}")` becomes roughly `concat(&[display(&"x = "), debug(&x)])`. A *spec* is the text after the `:`
//! in a placeholder.

use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::ops::RangeFrom;

use super::parser::Parser;
use super::{Arm, Expr, ExprKind, Mutability, Pattern};
use crate::error::{Result, SourcePosition};
use crate::integer::Integer;

/// The generated variable that holds the macro's arguments. The space keeps it from clashing with a user's variable.
const ARGUMENTS: &str = "format arguments";

/// A part of a format string.
enum Piece {
    Literal(String),
    /// A `{…}` placeholder: the value to format, and the format spec after the `:`, such as `?`.
    Argument(ArgumentRef, String),
}

/// The value that a placeholder refers to.
enum ArgumentRef {
    /// An index into the macro's arguments.
    Given(usize),
    /// A variable captured from the surrounding scope, as in `{name}`.
    Variable(String),
}

/// A parsed format string, and the arguments after it.
struct FormatArgs {
    at: SourcePosition,
    pieces: Vec<Piece>,
    arguments: Vec<Expr>,
}

impl Parser<'_> {
    /// Expands the arguments of `format!` to an expression of type `String`. `line_end` is appended to the format
    /// string.
    pub(super) fn expand_format(&mut self, at: SourcePosition, closing: char, line_end: &str) -> Result<Expr> {
        self.parse_format_args(at, closing, line_end)?
            .expand(format_value, |texts| {
                Expr::library_call(at, "concat", vec![Expr::new(at, ExprKind::Array(texts)).borrowed()])
            })
    }

    /// Expands `println!` or a similar macro. The output is only shown beside the code in the editor, so most values
    /// aren't formatted at run time. Instead, each is paired with a format name such as `"debug"`, and is formatted
    /// when it is shown.
    pub(super) fn expand_print(&mut self, at: SourcePosition, closing: char) -> Result<Expr> {
        let pair = |mut value, spec: &str| {
            // The editor can do without padding, but a number in another radix would look like a different number.
            if spec.ends_with(['b', 'o', 'x', 'X']) {
                value = format_value(value, spec)?.borrowed();
            }
            let format = Expr::new(at, ExprKind::Text(formatter(spec).into()));
            Ok(Expr::new(at, ExprKind::Tuple(vec![format, value])))
        };
        let print = |pairs| Expr::library_call(at, "print", vec![Expr::new(at, ExprKind::Tuple(pairs))]);
        self.parse_format_args(at, closing, "")?.expand(pair, print)
    }

    fn parse_format_args(&mut self, at: SourcePosition, closing: char, line_end: &str) -> Result<FormatArgs> {
        let mut text = String::new();
        if !self.peek().text.starts_with(closing) {
            if self.look_ahead(1).text == "!" {
                return Err(self.position().not_covered("a macro in the place of a format string"));
            }
            text = self.parse_string()?;
            self.expect_comma(closing)?;
        }
        text += line_end;

        let (names, arguments): (Vec<_>, Vec<_>) = self
            .parse_list(closing, Self::parse_named_argument)?
            .into_iter()
            .unzip();
        let pieces = split_format_string(&text, &names, at)?;
        for (index, argument) in arguments.iter().enumerate() {
            if !pieces.iter().any(|piece| piece.argument_index() == Some(index)) {
                return Err(argument.at.error("argument never used: the string has no `{}` for it"));
            }
        }
        Ok(FormatArgs { at, pieces, arguments })
    }

    /// Parses an argument, with its name if it has one.
    fn parse_named_argument(&mut self) -> Result<(Option<String>, Expr)> {
        let mut name = None;
        if self.look_ahead(1).text == "=" {
            name = Some(self.parse_name()?);
            self.advance();
        }
        Ok((name, self.parse_expr()?))
    }
}

/// Splits a format string into pieces. `names` has an entry for each macro argument: its name, if it has one.
fn split_format_string(mut rest: &str, names: &[Option<String>], at: SourcePosition) -> Result<Vec<Piece>> {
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

        let source = ArgumentRef::resolve(name.trim(), names, &mut unnamed, at)?;
        pieces.extend([Piece::Literal(before.into()), Piece::Argument(source, spec.into())]);
        rest = after;
    }
    pieces.push(Piece::Literal(rest.into()));
    Ok(pieces)
}

impl ArgumentRef {
    /// Finds the value of a placeholder such as `{}`, `{0}` or `{x}`. `name` is its text before any `:`, and `unnamed`
    /// yields the index of the argument for each `{}` in turn.
    fn resolve(
        name: &str,
        names: &[Option<String>],
        unnamed: &mut RangeFrom<usize>,
        at: SourcePosition,
    ) -> Result<Self> {
        let index = if name.is_empty() {
            unnamed.next()
        } else if let Ok(index) = name.parse() {
            Some(index)
        } else {
            names.iter().position(|given| given.as_deref() == Some(name))
        };
        match index {
            Some(index) if index >= names.len() => Err(at.error("the string has more `{}` than arguments")),
            Some(index) => Ok(Self::Given(index)),
            None if name.contains(' ') => Err(at.error("invalid format string: expected a name")),
            None => Ok(Self::Variable(name.into())),
        }
    }
}

impl Piece {
    /// Returns the index of the macro argument that this piece formats, if any.
    fn argument_index(&self) -> Option<usize> {
        if let Self::Argument(ArgumentRef::Given(index), _) = self {
            Some(*index)
        } else {
            None
        }
    }
}

impl FormatArgs {
    /// Builds the macro's expansion. `expand_piece` returns the code for one piece, given a reference to its value and
    /// its spec. `join` combines the code of all pieces.
    fn expand(
        self,
        expand_piece: impl Fn(Expr, &str) -> Result<Expr>,
        join: impl Fn(Vec<Expr>) -> Expr,
    ) -> Result<Expr> {
        let Self { at, pieces, arguments } = self;
        // Each argument must be evaluated exactly once, from left to right, and before any `{name}` is read. If the
        // placeholders are in that order, the arguments can simply be evaluated where they are used.
        let placeholders = pieces.iter().filter(|piece| matches!(piece, Piece::Argument(..)));
        let is_in_order = placeholders.enumerate().all(|(position, piece)| {
            let expected = (position < arguments.len()).then_some(position);
            piece.argument_index() == expected
        });
        let mut arguments = arguments.into_iter().map(Expr::borrowed);

        let mut results = Vec::new();
        for piece in pieces {
            let (value, spec) = match piece {
                Piece::Literal(text) => (Expr::new(at, ExprKind::Text(text)).borrowed(), String::new()),
                Piece::Argument(ArgumentRef::Variable(name), spec) => (Expr::variable(at, &name).borrowed(), spec),
                Piece::Argument(_, spec) if is_in_order && let Some(argument) = arguments.next() => (argument, spec),
                Piece::Argument(ArgumentRef::Given(index), spec) => {
                    let all = Expr::variable(SourcePosition::HIDDEN, ARGUMENTS);
                    (Expr::new(at, ExprKind::Field(all, index.to_string())), spec)
                }
            };
            results.push(expand_piece(value, &spec)?);
        }
        let body = join(results);
        if is_in_order {
            return Ok(body);
        }

        // Evaluate the arguments up front: `match (&a, &b) { arguments => body }`.
        let pattern = Pattern::variable(SourcePosition::HIDDEN, ARGUMENTS, Mutability::Shared);
        let arm = Arm {
            lines: None,
            pattern,
            guard: None,
            body,
        };
        let tuple = Expr::new(at, ExprKind::Tuple(arguments.collect()));
        Ok(Expr::new(at, ExprKind::Match(tuple, vec![arm])))
    }
}

/// Returns the name of the library function that formats a value according to `spec`, ignoring any padding.
fn formatter(spec: &str) -> &'static str {
    if !spec.ends_with('?') {
        "display"
    } else if spec.contains('#') {
        "debug_pretty"
    } else {
        "debug"
    }
}

/// Returns the code that formats `value`, which is a reference, according to `spec`.
fn format_value(value: Expr, spec: &str) -> Result<Expr> {
    let at = value.at;
    if matches!(spec, "" | "?" | "#?") {
        return Ok(Expr::library_call(at, formatter(spec), vec![value]));
    }
    let Some(Padding {
        fill,
        align,
        width,
        radix,
    }) = Padding::parse(spec)
    else {
        return Err(at.not_covered(&format!("the format `{{:{spec}}}`")));
    };
    let arguments = vec![
        value,
        Expr::new(at, ExprKind::Integer(width.into(), Some(Integer::Usize))),
        Expr::new(at, ExprKind::Char(fill)),
        Expr::new(at, ExprKind::Char(align)),
        Expr::new(at, ExprKind::Char(radix)),
    ];
    Ok(Expr::library_call(at, "padded", arguments))
}

/// A parsed format spec such as `*^8` or `02x`, as arguments for the library function `padded`. A `char` field holds a
/// space if the spec omits it.
struct Padding {
    fill: char,
    /// The alignment: `<`, `^`, `>`, or `0` to pad a number with zeros after its sign.
    align: char,
    width: u16,
    /// The number format: `b` for binary, or `x` or `X` for hexadecimal.
    radix: char,
}

impl Padding {
    fn parse(spec: &str) -> Option<Self> {
        let characters: Vec<char> = spec.chars().collect();
        let (fill, mut align, rest) = match characters[..] {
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
            let digit = u16::try_from(digit.to_digit(10)?).ok()?;
            width = width.checked_mul(10)?.checked_add(digit)?;
        }
        Some(Self {
            fill,
            align,
            width,
            radix,
        })
    }
}
