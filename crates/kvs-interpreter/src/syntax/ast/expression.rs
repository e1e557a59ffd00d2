//! The syntax of expressions, statements and patterns.
//!
//! There are no nodes for macros, range expressions, negation or `while`, because the parser rewrites them in terms of
//! the other nodes.

use alloc::string::String;
use alloc::vec::Vec;
use core::ops::{Range, RangeInclusive};

use super::{Expr, Mutability, Path, PathRoot, PathSegment, Pattern, Type};
use crate::error::SourcePosition;
use crate::integer::Integer;
use crate::operator::{Arithmetic, ComparisonOp};

pub(crate) enum ExprKind {
    /// An integer literal, and its type suffix.
    Integer(i128, Option<Integer>),
    Char(char),
    Text(String),
    Path(Path),
    Tuple(Vec<Expr>),
    Array(Vec<Expr>),
    /// `[item; length]`
    Repeat(Expr, Expr),
    Struct {
        path: Path,
        fields: Vec<(String, Expr)>,
        base: Option<Expr>,
    },
    Field(Expr, String),
    Index(Expr, Expr),
    Call(Expr, Vec<Expr>),
    /// `receiver.method(arguments)`
    Method(Expr, PathSegment, Vec<Expr>),
    Closure(Closure),
    Borrow(Mutability, Expr),
    Deref(Expr),
    Not(Expr),
    Binary(Operator, Expr, Expr),
    Cast(Expr, Type),
    Try(Expr),
    /// A `let` in a condition.
    Matches(Pattern, Expr),
    /// `{ statements; tail }`
    Block(Vec<Statement>, Option<Expr>, BlockLines),
    /// `'label: { … }`
    Labeled(String, Expr),
    /// The condition, the `then` block and the `else` branch.
    If(Expr, Expr, Option<Expr>),
    Match(Expr, Vec<Arm>),
    /// A `loop` or a `for`. A `while` is desugared to a `loop`.
    Loop {
        label: Option<String>,
        /// The `pattern in iterable` of a `for`.
        items: Option<(Pattern, Expr)>,
        body: Expr,
    },
    /// `break 'label value`. An omitted value is `()`.
    Break(Option<String>, Expr),
    Continue(Option<String>),
    Return(Expr),
}

#[derive(Clone, Copy)]
pub(crate) enum Operator {
    Arithmetic(Arithmetic),
    Compare(ComparisonOp),
    And,
    Or,
    Assign,
    /// `+=` and the like.
    Update(Arithmetic),
}

pub(crate) struct Closure {
    pub(crate) is_move: bool,
    pub(crate) parameters: Vec<(Pattern, Type)>,
    pub(crate) result: Type,
    pub(crate) body: Expr,
}

/// The line numbers of a block, which are used to show which lines have run.
pub(crate) struct BlockLines {
    /// The lines strictly between the opening and the closing brace.
    pub(crate) inside: Range<u32>,
    /// The lines of each statement, followed by the lines of the tail expression.
    pub(crate) statements: Vec<RangeInclusive<u32>>,
}

/// An arm of a `match`.
pub(crate) struct Arm {
    /// The lines of the arm, or `None` if a macro generated it.
    pub(crate) lines: Option<RangeInclusive<u32>>,
    pub(crate) pattern: Pattern,
    pub(crate) guard: Option<Expr>,
    pub(crate) body: Expr,
}

pub(crate) enum Statement {
    /// `let pattern: ty = value else { otherwise };`
    Let {
        pattern: Pattern,
        ty: Type,
        value: Option<Expr>,
        otherwise: Option<Expr>,
    },
    /// An expression statement. Without a semicolon, its type must be `()`.
    Expr { expr: Expr, has_semicolon: bool },
}

/// Constructors for the code that the parser generates when it expands macros and desugars syntax.
impl Expr {
    pub(crate) fn unit(at: SourcePosition) -> Self {
        Self::new(at, ExprKind::Tuple(Vec::new()))
    }

    /// Returns a path to an item of the interpreter's library.
    pub(crate) fn library(at: SourcePosition, name: &str) -> Self {
        Self::new(at, ExprKind::Path(Path::new(PathRoot::Expansion, name)))
    }

    pub(crate) fn variable(at: SourcePosition, name: &str) -> Self {
        Self::new(at, ExprKind::Path(Path::new(PathRoot::Here, name)))
    }

    /// Returns an expression that creates a `String` with this text.
    pub(crate) fn string(at: SourcePosition, text: &str) -> Self {
        Self::library_call(at, "display", vec![Self::new(at, ExprKind::Text(text.into()))])
    }

    pub(crate) fn borrowed(self) -> Self {
        Self::new(self.at, ExprKind::Borrow(Mutability::Shared, self))
    }

    pub(crate) fn library_call(at: SourcePosition, name: &str, arguments: Vec<Self>) -> Self {
        Self::new(at, ExprKind::Call(Self::library(at, name), arguments))
    }
}

pub(crate) enum PatternKind {
    /// `_`
    Any,
    /// `..`
    Rest,
    /// `name`, `mut name`, `ref name` or `name @ inner`.
    Binding {
        name: String,
        is_mutable: bool,
        by_reference: Option<Mutability>,
        inner: Option<Pattern>,
    },
    /// A string literal. Numbers and characters are represented as ranges, even if they are single values.
    Literal(Expr),
    Range(RangeInclusive<i128>),
    CharRange(RangeInclusive<i128>),
    Reference(Pattern),
    Path(Path),
    /// `(a, b)` or `Path(a, b)`.
    Tuple(Option<Path>, Vec<Pattern>),
    Struct {
        path: Path,
        fields: Vec<(String, Pattern)>,
        has_rest: bool,
    },
    Slice(Vec<Pattern>),
    /// `a | b`
    Either(Vec<Pattern>),
}

impl Pattern {
    /// Returns the pattern `name` or `mut name`.
    pub(crate) fn variable(at: SourcePosition, name: &str, mutability: Mutability) -> Self {
        let is_mutable = mutability == Mutability::Mutable;
        Self::new(
            at,
            PatternKind::Binding {
                name: name.into(),
                is_mutable,
                by_reference: None,
                inner: None,
            },
        )
    }
}
