//! A checked program. Its names have become indexes, and its borrows and dereferences are explicit.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::{Range, RangeInclusive};

use strum::EnumString;

use crate::error::{Error, Position};
use crate::integer::{Arithmetic, Integer};
use crate::layout::Layout;
use crate::value::{Comparison, Tag, Value};

/// The index of a variable in the frame of its function. The arguments come first.
pub(crate) type Slot = usize;
/// An index into [`Program::functions`].
pub(crate) type FunctionId = usize;
/// The name of a [labeled](Expr::Labeled) expression within its function.
pub(crate) type Label = usize;

/// The label around the body of each function and closure.
pub(crate) const RETURN: Label = 0;

/// Types are known only at the end of a function. So an expression that depends on one has an index into a table.
#[derive(Default)]
pub(crate) struct Program {
    /// A generic function is here once for each choice of its types.
    pub(crate) functions: Vec<Function>,
    /// The function that each call calls.
    pub(crate) callees: Vec<FunctionId>,
    /// The type of each arithmetic operation and cast.
    pub(crate) integers: Vec<Integer>,
    /// The function for each comparison. None if no `impl` takes part in it, so that the machine can do it alone.
    pub(crate) comparisons: Vec<Option<FunctionId>>,
    pub(crate) own_lines: OwnLines,
    /// Empty unless the program is traced.
    pub(crate) probes: Vec<Probe>,
}

impl Program {
    /// Whether it goes through a `HashMap` or a `HashSet`, and so may depend on their order.
    pub(crate) fn has_hash_order(&self) -> bool {
        self.functions.iter().any(|function| matches!(function, Function::Host(HostCall::HashSeed, _)))
    }
}

/// The lines that the reader has written.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct OwnLines(pub(crate) Vec<Range<u32>>);

impl OwnLines {
    pub(crate) fn contains(&self, line: u32) -> bool {
        line != Position::HIDDEN.line && self.0.iter().any(|lines| lines.contains(&line))
    }

    /// Whether a trap may be reported at this line. If no line is the reader's, any line of the file will do.
    pub(crate) fn may_blame(&self, line: u32) -> bool {
        self.contains(line) || (self.0.is_empty() && line != Position::HIDDEN.line)
    }
}

pub(crate) enum Function {
    Interpreted {
        slots: usize,
        body: Expr,
    },
    /// With the layout of its last type parameter.
    Native(Native, Layout),
    Host(HostCall, Arc<Layout>),
    /// It has this mistake, and traps if it is called.
    Broken(Error),
}

pub(crate) enum Expr {
    Constant(Value),
    Variable(Slot),
    Field(Box<Expr>, usize),
    Index(Box<[Expr; 2]>, Position),
    /// The target of a `&mut`.
    Deref(Box<Expr>),
    /// A `&mut` to one of the four kinds above, or to a temporary.
    Borrow(Box<Expr>),
    /// A place and its new value.
    Assign(Box<[Expr; 2]>),
    /// Fields by index, in the order in which they are evaluated, and the value from which the others come.
    Data(Tag, Vec<(usize, Expr)>, Option<Box<Expr>>),
    List(Vec<Expr>),
    Arithmetic {
        operator: Arithmetic,
        operands: Box<[Expr; 2]>,
        integer: usize,
        at: Position,
    },
    Cast {
        operand: Box<Expr>,
        integer: usize,
    },
    Compare {
        comparison: Comparison,
        operands: Box<[Expr; 2]>,
        function: usize,
    },
    Call {
        callee: usize,
        arguments: Vec<Expr>,
        at: Position,
    },
    Closure(Box<Closure>),
    CallClosure(Box<Expr>, Vec<Expr>),
    /// Its value is that of the last expression.
    Block(Vec<Expr>),
    If(Box<[Expr; 3]>),
    /// Whether a value matches. If it does, the variables of the pattern are set.
    Matches(Box<Expr>, Box<Pattern>),
    /// Sets the variables of a pattern that must match.
    Let(Box<Expr>, Box<Pattern>, Position),
    Match(Box<Expr>, Vec<Arm>, Position),
    Loop(Box<Expr>, Position),
    /// Puts the next item of an iterator into a variable, and says whether there was one.
    Next {
        iterator: Slot,
        item: Slot,
    },
    Labeled(Label, Box<Expr>),
    /// Leaves a labeled expression. `return` and `continue` do that, too.
    Break(Label, Box<Expr>),
    /// Notes that control has reached this one of the [`OwnLines`].
    OwnLine(u32),
    /// Traces a value or a place, for an entry of [`Program::probes`].
    Probe(usize, Box<Expr>),
}

impl Expr {
    pub(crate) const UNIT: Self = Self::Constant(Value::UNIT);

    pub(crate) fn branch(condition: Self, then: Self, otherwise: Self) -> Self {
        Self::If([condition, then, otherwise].into())
    }

    /// Returns code that takes these steps first.
    pub(crate) fn after(self, mut steps: Vec<Self>) -> Self {
        if steps.is_empty() {
            return self;
        }
        steps.push(self);
        Self::Block(steps)
    }

    pub(crate) fn set(slot: Slot, value: Self) -> Self {
        Self::Assign([Self::Variable(slot), value].into())
    }
}

/// A place in the text whose values are traced.
pub(crate) struct Probe {
    pub(crate) role: Role,
    pub(crate) line: u32,
    pub(crate) function: FunctionId,
    pub(crate) is_in_closure: bool,
    pub(crate) layout: Arc<Layout>,
}

/// The kind of code in a [`Probe`].
pub(crate) enum Role {
    /// The body of the function with this name.
    Function(String),
    /// The body of a closure.
    Closure,
    /// One pass through the body of a loop.
    Pass,
    /// A statement, the tail of a block, or the body of an arm.
    Statement {
        last_line: u32,
    },
    /// The place at which control reaches the reader's own lines.
    OwnLines,
    /// A variable that a pattern has just set.
    Binding(String),
    Variable(String),
    Field(String),
    Call(String),
    Method(String),
    Comparison(Comparison),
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
    /// `println!` or a relative. Its argument has a pair of a format and a value for each piece.
    Print,
    Other,
}

pub(crate) struct Arm {
    /// The guard is tried after each alternative that matches.
    pub(crate) alternatives: Vec<Pattern>,
    pub(crate) guard: Option<Expr>,
    pub(crate) body: Expr,
}

/// A closure numbers its variables together with those of the function around it.
pub(crate) struct Closure {
    pub(crate) first_argument: Slot,
    pub(crate) slots: usize,
    /// The variables of which it has copies. None if it changes a variable that it has borrowed: it then can't outlive
    /// the frame of that variable, and runs in it.
    pub(crate) captures: Option<Vec<Slot>>,
    pub(crate) body: Expr,
}

pub(crate) enum Pattern {
    Any,
    Bind(Slot),
    /// Sets the variable to a `&mut` to the value.
    BindMut(Slot),
    /// Matches the target of a `&mut`.
    Deref(Box<Pattern>),
    Equal(Expr),
    Range(RangeInclusive<i128>),
    Data(Tag, Vec<(usize, Pattern)>),
    /// The patterns of a slice, with the index of the one that takes any number of items.
    List(Vec<Pattern>, Option<usize>),
    Both(Box<[Pattern; 2]>),
    Either(Vec<Pattern>),
}

/// The functions that `library/std` declares without a body.
#[derive(Clone, Copy, EnumString)]
#[strum(serialize_all = "snake_case")]
pub(crate) enum Native {
    #[strum(serialize = "identity", serialize = "clone", serialize = "from", serialize = "to_vec")]
    Identity,
    Panic,
    NotCovered,
    Encode,
    Decode,
    LengthOf,

    Default,
    Eq,
    PartialCmp,
    Cmp,
    Display,
    Debug,
    DebugPretty,
    DebugLenient,
    HashedBytes,
    SipHash,

    #[strum(disabled)]
    Integer(IntegerNative),
    #[strum(disabled)]
    Text(TextNative),

    Len,
    Between,
    Push,
    ReplaceBetween,
    Locate,
    LocateEqual,
    Shuffled,

    Iter,
    Numbers,
    FromFn,
    Map,
    Filter,
    Zipped,
    Chained,
    Rev,
    Skip,
    Next,
    NextBack,
    Peek,
    Remaining,
    Duplicate,
}

/// Those of `library/std/number.rs`.
#[derive(Clone, Copy, EnumString)]
#[strum(serialize_all = "snake_case")]
pub(crate) enum IntegerNative {
    MinValue,
    MaxValue,
    WidthOf,
    CountSetBits,
    Fit,
    CheckedAdd,
    CheckedSub,
    CheckedMul,
    WrappingAdd,
    WrappingSub,
    WrappingMul,
}

/// Those of `library/std/text.rs`.
#[derive(Clone, Copy, EnumString)]
#[strum(serialize_all = "snake_case")]
pub(crate) enum TextNative {
    IsAlphabetic,
    IsNumeric,
    IsWhitespace,
    IsUppercase,
    IsLowercase,
    Concat,
    AsBytes,
    #[strum(serialize = "checked_utf8")]
    CheckedUtf8,
    CharList,
    Substring,
    MatchRanges,
    ToUppercase,
    ToLowercase,
}

/// A trait whose `impl` blocks a native function has to call.
#[derive(Clone, Copy)]
pub(crate) struct Overridable {
    pub(crate) of_trait: &'static str,
    /// The function of the library that calls the `impl` for one type.
    pub(crate) adapter: &'static str,
}

impl Native {
    pub(crate) fn named(name: &str) -> Option<Self> {
        name.parse().or_else(|_| name.parse().map(Self::Integer)).or_else(|_| name.parse().map(Self::Text)).ok()
    }

    pub(crate) fn overridable(self) -> Option<Overridable> {
        let (of_trait, adapter) = match self {
            Self::Default => ("Default", "own_default"),
            Self::Eq | Self::LocateEqual => ("PartialEq", "own_eq"),
            Self::PartialCmp => ("PartialOrd", "own_partial_cmp"),
            Self::Cmp | Self::Locate => ("Ord", "own_cmp"),
            Self::Display => ("Display", "own_display"),
            Self::Debug | Self::DebugLenient => ("Debug", "own_debug"),
            Self::DebugPretty => ("Debug", "own_debug_pretty"),
            Self::HashedBytes => ("Hash", "own_hash"),
            _ => return None,
        };
        Some(Overridable { of_trait, adapter })
    }

    /// Whether it needs a layout only to find the parts that it can't compare as they are.
    pub(crate) fn compares(self) -> bool {
        matches!(self, Self::Eq | Self::PartialCmp | Self::Cmp | Self::Locate | Self::LocateEqual)
    }

    /// Whether it needs a layout although it isn't [overridable](Self::overridable).
    pub(crate) fn needs_layout(self) -> bool {
        matches!(self, Self::Integer(_) | Self::Encode | Self::Decode | Self::LengthOf)
    }
}

/// The functions without a body that are all that a program can do to the outside. Most are in `library/zoo.rs`.
#[derive(Clone, Copy, PartialEq, Eq, EnumString)]
#[strum(serialize_all = "snake_case")]
pub(crate) enum HostCall {
    Me,
    Servers,
    Options,
    Incarnation,
    Now,
    WallClock,
    RandomBelow,
    HashSeed,
    Rule,
    SendMessage,
    SendReply,
    SendRedirect,
    #[strum(serialize = "start_timer")]
    SetTimer,
    CancelTimer,
    Save,
    Load,
    Read,
    Append,
    Remove,
    Truncate,
    Rename,
    Sync,
    SyncDirectory,
}

impl HostCall {
    pub(crate) fn writes_file(self) -> bool {
        matches!(self, Self::Append | Self::Remove | Self::Truncate | Self::Rename | Self::Sync | Self::SyncDirectory)
    }
}
