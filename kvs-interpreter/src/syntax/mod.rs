//! The syntax tree, and a recursive-descent parser for it.
//!
//! The parser is our own because it is a tenth of the download of `syn`, limits its depth, and can say in a reader's
//! words what is missing. It drops lifetimes, and expands macros, ranges and `while`.

mod cursor;
mod expression;
mod item;
mod lexer;
mod macros;
mod parser;
mod settings;
mod visibility;

use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::{Range, RangeInclusive};

pub(crate) use self::cursor::CURSOR;
pub(crate) use self::lexer::after;
pub(crate) use self::settings::Setting;
use crate::error::{Error, Position, Result, Span};
use crate::integer::{Arithmetic, Integer};
use crate::value::{Comparison, Tag};

/// Whether this method of `Process` takes a step.
pub(crate) fn is_handler(method: &str) -> bool {
    matches!(method, "boot" | "on_request" | "on_message" | "on_timer")
}

/// Where a text comes from.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Origin {
    /// The file that the reader edits.
    Reader,
    /// Another file of the reader's store.
    Module,
    Library,
}

/// The items of a file, also those inside its functions.
pub(crate) struct File {
    pub(crate) origin: Origin,
    pub(crate) types: Vec<Definition>,
    /// Those of `impl Process` have names such as `Process::Message`.
    pub(crate) aliases: Vec<(String, Type)>,
    pub(crate) functions: Vec<Function>,
    /// In the order in which they hide each other.
    pub(crate) imports: Vec<Import>,
    pub(crate) settings: Vec<Setting>,
    /// The tokens of each item that a reader can't change in another person's store, such as `fn status`.
    pub(crate) fixed: Vec<(Position, String)>,
    /// The first item that only compiled code can stand in for, such as an `impl Display`.
    pub(crate) skipped: Option<Error>,
    /// Whether it has tests, which only cargo runs.
    pub(crate) has_tests: bool,
}

impl File {
    /// Refuses a change to the fixed items. It would have no effect, or could fool the checks.
    pub(crate) fn expect_fixed(&self, original: &[(Position, String)]) -> Result<()> {
        if let Some((at, _)) = self.fixed.iter().find(|(_, own)| original.iter().all(|it| it.1 != *own)) {
            return Err(at.not_covered("a new `impl` of a trait, or a change to what describes or checks a server"));
        }
        Ok(())
    }

    pub(crate) fn parse(text: &str, origin: Origin) -> Result<Self> {
        parser::Parser::new(lexer::tokens(text, origin)?, Self::new(origin)).file()
    }

    fn new(origin: Origin) -> Self {
        let (types, aliases, functions, imports, settings, fixed, skipped) = Default::default();
        Self { origin, types, aliases, functions, imports, settings, fixed, skipped, has_tests: false }
    }

    /// Whether it has an `impl` of `Process`, or of `Crdt`.
    pub(crate) fn implements(&self, name: &str) -> bool {
        self.aliases.iter().any(|(alias, _)| alias.strip_suffix("::Self") == Some(name))
    }

    /// Returns the index of the innermost function whose body has this place.
    pub(crate) fn function_at(&self, at: Position) -> Option<usize> {
        self.functions.iter().position(|function| function.body.as_ref().is_some_and(|body| body.span.contains(at)))
    }
}

/// A `use` of variants.
pub(crate) struct Import {
    pub(crate) root: Root,
    pub(crate) owner: Segment,
    /// None for `*`.
    pub(crate) variant: Option<String>,
    /// The block or the file that has the `use`.
    pub(crate) scope: Span,
}

/// An enum, or a struct, which has one variant.
pub(crate) struct Definition {
    pub(crate) at: Position,
    pub(crate) name: String,
    has_pub: bool,
    pub(crate) is_enum: bool,
    pub(crate) parameters: Vec<String>,
    pub(crate) derives: Vec<String>,
    pub(crate) variants: Vec<Variant>,
}

pub(crate) struct Variant {
    pub(crate) at: Position,
    pub(crate) name: String,
    pub(crate) tag: Tag,
    pub(crate) is_default: bool,
    /// Those of a tuple have the names `0`, `1`, ….
    pub(crate) fields: Vec<Field>,
}

pub(crate) struct Field {
    pub(crate) name: String,
    pub(crate) is_public: bool,
    pub(crate) ty: Type,
}

#[derive(Clone, Default)]
pub(crate) struct Generics {
    pub(crate) names: Vec<String>,
    /// A type, and a trait that it must implement.
    pub(crate) bounds: Vec<(Type, Type)>,
}

/// The head of an `impl` block.
#[derive(Clone)]
pub(crate) struct Impl {
    pub(crate) generics: Generics,
    pub(crate) ty: Type,
}

pub(crate) struct Function {
    pub(crate) at: Position,
    pub(crate) name: String,
    pub(crate) is_public: bool,
    /// Whether it only describes or checks a server. It is checked only if no compiled store answers for it.
    pub(crate) describes: bool,
    pub(crate) kind: FunctionKind,
    pub(crate) owner: Option<Impl>,
    /// Those of the `impl` come first, and those that `impl Trait` stands for come last.
    pub(crate) generics: Generics,
    pub(crate) parameters: Vec<(Pattern, Type)>,
    pub(crate) result: Type,
    pub(crate) body: Option<Expr>,
}

impl Function {
    /// Whether a line is between those of the braces of its body.
    pub(crate) fn encloses(&self, line: u32) -> bool {
        let Some(body) = &self.body else { return false };
        matches!(&*body.kind, ExprKind::Block(.., lines) if lines.inside.contains(&line))
    }

    /// Returns the name of the type in whose `impl` it is.
    pub(crate) fn owner_name(&self) -> Option<&str> {
        if let TypeKind::Path(path) = &*self.owner.as_ref()?.ty.kind { Some(&path.last.name) } else { None }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum FunctionKind {
    Plain,
    /// Its first parameter is `self`.
    Method,
    /// A `const`, which is evaluated wherever it is named.
    Constant,
}

/// A part of the text, with its place.
#[derive(Clone)]
pub(crate) struct Node<T> {
    pub(crate) at: Position,
    /// All of an expression that is written in the text. Empty for other nodes.
    pub(crate) span: Span,
    pub(crate) kind: Box<T>,
}

impl<T> Node<T> {
    fn new(at: Position, kind: T) -> Self {
        Self { at, span: Span { start: at, end: at }, kind: kind.into() }
    }
}

pub(crate) type Type = Node<TypeKind>;
pub(crate) type Pattern = Node<PatternKind>;
pub(crate) type Expr = Node<ExprKind>;

/// A name such as `std::cmp::Ordering::Less`. Each store is one namespace, so modules are left out.
#[derive(Clone)]
pub(crate) struct Path {
    pub(crate) root: Root,
    /// The type before the last `::`.
    pub(crate) owner: Option<Segment>,
    pub(crate) last: Segment,
}

/// Where the search for a name begins.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Root {
    Variables,
    Store,
    Library,
    /// The library with its private functions, for the code that a macro expands to.
    Expansion,
}

#[derive(Clone)]
pub(crate) struct Segment {
    pub(crate) at: Position,
    pub(crate) name: String,
    pub(crate) arguments: Vec<Type>,
}

impl Segment {
    pub(crate) fn new(at: Position, name: &str) -> Self {
        Self { at, name: name.into(), arguments: Vec::new() }
    }
}

impl Path {
    fn new(root: Root, name: &str) -> Self {
        Self { root, owner: None, last: Segment::new(Position::HIDDEN, name) }
    }

    /// Returns the name if it could be that of a variable or a type parameter.
    pub(crate) fn as_name(&self) -> Option<&str> {
        (self.root == Root::Variables && self.owner.is_none()).then_some(&self.last.name)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mutability {
    Shared,
    Mutable,
}

#[derive(Clone)]
pub(crate) enum TypeKind {
    Inferred,
    Path(Path),
    Reference(Mutability, Type),
    Tuple(Vec<Type>),
    /// The parameters, and at last the result.
    Function(Vec<Type>),
}

pub(crate) enum PatternKind {
    Any,
    /// `..`
    Rest,
    Binding {
        name: String,
        is_mutable: bool,
        by_reference: Option<Mutability>,
        inner: Option<Pattern>,
    },
    Literal(Expr),
    Range(RangeInclusive<i128>),
    Reference(Pattern),
    Path(Path),
    Tuple(Option<Path>, Vec<Pattern>),
    Struct {
        path: Path,
        fields: Vec<(String, Pattern)>,
        has_rest: bool,
    },
    Slice(Vec<Pattern>),
    Either(Vec<Pattern>),
}

pub(crate) enum ExprKind {
    Integer(i128, Option<Integer>),
    Text(String),
    Path(Path),
    Tuple(Vec<Expr>),
    Array(Vec<Expr>),
    Struct {
        path: Path,
        fields: Vec<(String, Expr)>,
        base: Option<Expr>,
    },
    Field(Expr, String),
    Index(Expr, Expr),
    Call(Expr, Vec<Expr>),
    Method(Expr, Segment, Vec<Expr>),
    Closure(Closure),
    Borrow(Mutability, Expr),
    Deref(Expr),
    Not(Expr),
    Binary(Operator, Expr, Expr),
    Cast(Expr, Type),
    Try(Expr),
    /// A `let` in a condition.
    Matches(Pattern, Expr),
    Block(Vec<Statement>, Option<Expr>, BlockLines),
    Labeled(String, Expr),
    If(Expr, Expr, Option<Expr>),
    Match(Expr, Vec<Arm>),
    /// With `items`, it is a `for`.
    Loop {
        label: Option<String>,
        items: Option<(Pattern, Expr)>,
        body: Expr,
    },
    Break(Option<String>, Expr),
    Continue(Option<String>),
    Return(Expr),
}

#[derive(Clone, Copy)]
pub(crate) enum Operator {
    Arithmetic(Arithmetic),
    Compare(Comparison),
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

pub(crate) struct BlockLines {
    /// The lines between those of its braces.
    pub(crate) inside: Range<u32>,
    /// The lines of each statement, and then those of the tail.
    pub(crate) statements: Vec<RangeInclusive<u32>>,
}

pub(crate) struct Arm {
    /// None in the expansion of `matches!`.
    pub(crate) lines: Option<RangeInclusive<u32>>,
    pub(crate) pattern: Pattern,
    pub(crate) guard: Option<Expr>,
    pub(crate) body: Expr,
}

pub(crate) enum Statement {
    Let {
        pattern: Pattern,
        ty: Type,
        value: Option<Expr>,
        otherwise: Option<Expr>,
    },
    /// Without a semicolon, it must have no value.
    Expr {
        expr: Expr,
        has_semicolon: bool,
    },
}

impl Expr {
    fn unit(at: Position) -> Self {
        Self::new(at, ExprKind::Tuple(Vec::new()))
    }

    fn library(at: Position, name: &str) -> Self {
        Self::new(at, ExprKind::Path(Path::new(Root::Expansion, name)))
    }

    fn library_call(at: Position, name: &str, arguments: Vec<Self>) -> Self {
        Self::new(at, ExprKind::Call(Self::library(at, name), arguments))
    }
}

impl Type {
    fn named(at: Position, name: &str) -> Self {
        Self::new(at, TypeKind::Path(Path::new(Root::Variables, name)))
    }
}
