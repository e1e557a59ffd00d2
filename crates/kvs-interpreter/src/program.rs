//! The output of the type checker: a tree of simple expressions that the machine can run.
//!
//! Compared with the syntax tree, names have become indexes, borrows and dereferences are explicit, and all jumps are
//! breaks out of labeled expressions. A *traced* program also contains [`Probe`]s, which record the values that the
//! editor shows beside each line.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::{Range, RangeInclusive};

use crate::builtin::{HostCall, Native};
use crate::error::{Error, SourcePosition};
use crate::integer::Integer;
use crate::layout::Layout;
use crate::operator::{Arithmetic, ComparisonOp};
use crate::value::{Discriminant, Value};

/// The index of a variable in the frame of its function. The arguments come first.
pub(crate) type Slot = usize;
/// An index into [`CheckedProgram::functions`].
pub(crate) type FunctionId = usize;
/// Identifies an [`Expr::Labeled`] within its function.
pub(crate) type LabelId = usize;

/// The label around the body of each function and closure, which `return` breaks out of.
pub(crate) const RETURN: LabelId = 0;

/// A type-checked program.
///
/// The checker emits expressions before it has inferred all types. An expression that depends on a type therefore holds
/// an index into `callees`, `integers` or `comparisons`, which the checker fills in at the end of each function.
#[derive(Default)]
pub(crate) struct CheckedProgram {
    /// All functions. A generic function appears once for each set of type arguments.
    pub(crate) functions: Vec<Function>,
    /// The target of each [`Expr::Call`].
    pub(crate) callees: Vec<FunctionId>,
    /// The type of each arithmetic operation and cast.
    pub(crate) integers: Vec<Integer>,
    /// The function to call for each [`Expr::Compare`], or `None` if the machine can compare the values directly.
    pub(crate) comparisons: Vec<Option<FunctionId>>,
    pub(crate) own_lines: OwnLines,
    /// The pieces of code whose values are recorded at run time. Empty unless tracing is on.
    pub(crate) probes: Vec<Probe>,
}

impl CheckedProgram {
    /// Whether the program iterates over a `HashMap` or a `HashSet`, and so may depend on the iteration order.
    pub(crate) fn has_hash_order(&self) -> bool {
        self.functions
            .iter()
            .any(|function| matches!(function, Function::Host(HostCall::HashSeed, _)))
    }
}

/// The ranges of lines that the reader has written, as opposed to the given code around them.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct OwnLines(pub(crate) Vec<Range<u32>>);

impl OwnLines {
    pub(crate) fn contains(&self, line: u32) -> bool {
        line != SourcePosition::HIDDEN.line && self.0.iter().any(|lines| lines.contains(&line))
    }

    /// Returns the position at which the first range begins.
    pub(crate) fn start(&self) -> Option<SourcePosition> {
        let line = self.0.first()?.start;
        Some(SourcePosition { line, column: 1 })
    }

    /// Whether a run-time error may be blamed on `line`, which normally means that the reader wrote it. If the reader
    /// hasn't written any lines, every visible line qualifies.
    pub(crate) fn may_blame(&self, line: u32) -> bool {
        self.contains(line) || (self.0.is_empty() && line != SourcePosition::HIDDEN.line)
    }
}

pub(crate) enum Function {
    Interpreted {
        /// The number of variables in the function's stack frame.
        slots: usize,
        body: Expr,
    },
    /// A function built into the machine. Values don't know their types, so a generic function such as `default::<T>`
    /// comes with the layout of its last type argument.
    Native(Native, Layout),
    /// A function that the host provides, with the layout of its last type argument.
    Host(HostCall, Arc<Layout>),
    /// A function that failed to type-check. Calling it traps with this error.
    Broken(Error),
}

/// An expression. The `SourcePosition` in some variants is where their run-time errors are reported.
pub(crate) enum Expr {
    Constant(Value),
    Variable(Slot),
    Field(Box<Expr>, usize),
    /// `list[index]`.
    Index(Box<[Expr; 2]>, SourcePosition),
    /// The target of a `&mut`.
    Deref(Box<Expr>),
    /// A `&mut` to a place: a `Variable`, `Field`, `Index` or `Deref`. Any other operand is stored in a temporary.
    Borrow(Box<Expr>),
    /// `place = value`.
    Assign(Box<[Expr; 2]>),
    /// Builds a struct, a tuple or an enum variant.
    Data {
        tag: Discriminant,
        /// The index and the value of each field, in evaluation order.
        fields: Vec<(usize, Expr)>,
        /// The `..base` that supplies the remaining fields.
        base: Option<Box<Expr>>,
    },
    List(Vec<Expr>),
    Arithmetic {
        operator: Arithmetic,
        operands: Box<[Expr; 2]>,
        /// An index into [`CheckedProgram::integers`].
        integer: usize,
        at: SourcePosition,
    },
    Cast {
        operand: Box<Expr>,
        /// An index into [`CheckedProgram::integers`].
        integer: usize,
    },
    Compare {
        comparison: ComparisonOp,
        operands: Box<[Expr; 2]>,
        /// An index into [`CheckedProgram::comparisons`].
        function: usize,
    },
    Call {
        /// An index into [`CheckedProgram::callees`].
        callee: usize,
        arguments: Vec<Expr>,
        at: SourcePosition,
    },
    Closure(Box<Closure>),
    CallClosure(Box<Expr>, Vec<Expr>),
    /// Evaluates the expressions in order, and yields the last value.
    Block(Vec<Expr>),
    /// The condition, the `then` branch and the `else` branch.
    If(Box<[Expr; 3]>),
    /// Evaluates to whether a value matches a pattern. If it does, the pattern's variables are set.
    Matches(Box<Expr>, Box<Pattern>),
    /// `let pattern = value`. Sets the pattern's variables, or traps if the value doesn't match.
    Let(Box<Expr>, Box<Pattern>, SourcePosition),
    Match(Box<Expr>, Vec<Arm>, SourcePosition),
    Loop(Box<Expr>, SourcePosition),
    /// Stores the next item of an iterator in a variable. Yields `false` if the iterator is exhausted.
    Next {
        iterator: Slot,
        item: Slot,
    },
    Labeled(LabelId, Box<Expr>),
    /// Leaves a labeled expression with a value. `return` and `continue` are also translated to this.
    Break(LabelId, Box<Expr>),
    /// Records that execution has reached this line, which is one of the [`OwnLines`].
    OwnLine(u32),
    /// Evaluates an expression and records its value. The number is an index into [`CheckedProgram::probes`].
    Probe(usize, Box<Expr>),
}

impl Expr {
    pub(crate) const UNIT: Self = Self::Constant(Value::UNIT);

    pub(crate) fn branch(condition: Self, then: Self, otherwise: Self) -> Self {
        Self::If([condition, then, otherwise].into())
    }

    /// Returns an expression that evaluates `statements` and then `self`.
    pub(crate) fn after(self, mut statements: Vec<Self>) -> Self {
        if statements.is_empty() {
            return self;
        }
        statements.push(self);
        Self::Block(statements)
    }

    pub(crate) fn set(slot: Slot, value: Self) -> Self {
        Self::Assign([Self::Variable(slot), value].into())
    }
}

/// A piece of source code whose value is recorded each time it runs.
pub(crate) struct Probe {
    pub(crate) role: ProbeRole,
    pub(crate) line: u32,
    pub(crate) function: FunctionId,
    pub(crate) is_in_closure: bool,
    pub(crate) layout: Arc<Layout>,
}

/// The kind of code in a [`Probe`].
pub(crate) enum ProbeRole {
    /// The body of the function with this name.
    Function(String),
    /// The body of a closure.
    Closure,
    /// One pass through the body of a loop.
    Pass,
    /// A statement, the final expression of a block, or the body of a `match` arm.
    Statement {
        last_line: u32,
    },
    /// The point at which execution enters the lines that the reader has written.
    OwnLines,
    /// A variable that a pattern has just set.
    Binding(String),
    Variable(String),
    Field(String),
    Call(String),
    Method(String),
    Comparison(ComparisonOp),
    /// `&&`, `||` or `!`.
    Logic,
    /// `matches!`, or a `let` in a condition.
    Matches,
    Assignment,
    Block,
    If,
    Match,
    Return,
    Dbg,
    /// `println!` or a similar macro. Its argument has a `(format, value)` pair for each piece of the output.
    Print,
    Other,
}

/// An arm of a `match`.
pub(crate) struct Arm {
    /// The patterns between the `|`s. The guard is evaluated again for each pattern that matches.
    pub(crate) alternatives: Vec<Pattern>,
    pub(crate) guard: Option<Expr>,
    pub(crate) body: Expr,
}

/// The code of a closure. Its slot numbers continue where those of the enclosing function left off.
pub(crate) struct Closure {
    pub(crate) first_argument: Slot,
    pub(crate) slots: usize,
    /// The variables that are copied into the closure.
    pub(crate) captures: Vec<Slot>,
    /// Whether the closure mutates a borrowed variable. Such a closure can't outlive the enclosing stack frame, so it
    /// runs directly in that frame.
    pub(crate) shares_frame: bool,
    /// Whether a call moves a captured variable. Only a clone of such a closure can be called again.
    pub(crate) consumes_captures: bool,
    pub(crate) body: Expr,
}

/// A pattern, which tests a value and copies or borrows its parts into variables.
pub(crate) enum Pattern {
    Any,
    Bind(Slot),
    /// Sets the variable to a `&mut` to the value.
    BindMut(Slot),
    /// Matches the target of a `&mut`.
    Deref(Box<Pattern>),
    /// Matches a value that equals this constant.
    Equal(Expr),
    Range(RangeInclusive<i128>),
    /// Matches a struct, a tuple or an enum variant. Each subpattern comes with the index of its field.
    Data(Discriminant, Vec<(usize, Pattern)>),
    /// A slice pattern, and the index of its `..`, if any.
    List(Vec<Pattern>, Option<usize>),
    /// `name @ pattern`.
    Both(Box<[Pattern; 2]>),
    /// `a | b`.
    Either(Vec<Pattern>),
}

/// Whether a program records the value of each expression that it evaluates.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Tracing {
    Off,
    On,
}
