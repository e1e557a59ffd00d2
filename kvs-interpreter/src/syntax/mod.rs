//! The syntax tree, and a recursive-descent parser for it.
//!
//! The parser is our own because it is a tenth of the download of `syn`, limits its depth, and can say in a reader's
//! words what is missing. It drops lifetimes, and expands macros, ranges and `while`.

mod attribute;
mod cloning;
mod cursor;
mod definition;
mod expression;
mod format;
mod function;
mod impls;
mod item;
mod lexer;
mod literal;
mod macros;
mod parser;
mod settings;
mod visibility;

use alloc::boxed::Box;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::{Range, RangeInclusive};

pub(crate) use self::cursor::CURSOR;
pub(crate) use self::lexer::after;
pub(crate) use self::settings::Setting;
use crate::error::{Error, Position, Result, Span};
use crate::integer::{Arithmetic, Integer};
use crate::value::{Comparison, Tag};

/// Where a text comes from.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Origin {
    /// The file that the reader edits.
    Reader,
    /// Another file of the reader's store.
    Module,
    Library,
}

/// The items of a file, also those inside its modules and functions.
pub(crate) struct File {
    pub(crate) origin: Origin,
    /// Whether it is all that cargo would compile. Then it must have the imports and derives that cargo needs.
    pub(crate) stands_alone: bool,
    pub(crate) types: Vec<Definition>,
    pub(crate) aliases: Vec<Alias>,
    pub(crate) functions: Vec<Function>,
    /// The heads of the `impl` blocks and of the traits.
    pub(crate) impls: Vec<Arc<Impl>>,
    /// An inner one comes before those around it.
    pub(crate) modules: Vec<Module>,
    pub(crate) imports: Vec<Import>,
    /// The items with `pub`, each with its module.
    pub(crate) public_items: Vec<(ModuleId, Span)>,
    pub(crate) settings: Vec<Setting>,
    /// The tokens of each item that a reader can't change in another person's store, such as `fn status`.
    pub(crate) fixed: Vec<(Position, String)>,
    /// The first item that only compiled code can stand in for, such as an `impl Router`.
    pub(crate) skipped: Option<Error>,
    /// Empty unless the file is [parsed with its tests](Self::parse_with_tests).
    pub(crate) tests: Vec<Test>,
}

impl File {
    /// Refuses a change to the fixed items. It would have no effect, or could fool the checks.
    pub(crate) fn expect_fixed(&self, original: &[(Position, String)]) -> Result<()> {
        let is_unchanged = |tokens: &String| original.iter().any(|(_, theirs)| theirs == tokens);
        match self.fixed.iter().find(|(_, tokens)| !is_unchanged(tokens)) {
            Some((at, _)) => Err(at.not_covered("a change to what routes, describes or checks a server")),
            None => Ok(()),
        }
    }

    /// Parses the items that `cargo build` compiles.
    pub(crate) fn parse(text: &str, origin: Origin) -> Result<Self> {
        parser::Parser::new(lexer::tokens(text, origin)?, Self::new(origin)).file()
    }

    /// Parses the items that `cargo test` compiles.
    pub(crate) fn parse_with_tests(text: &str) -> Result<Self> {
        let mut parser = parser::Parser::new(lexer::tokens(text, Origin::Reader)?, Self::new(Origin::Reader));
        parser.has_tests = true;
        parser.file()
    }

    fn new(origin: Origin) -> Self {
        Self {
            origin,
            stands_alone: false,
            types: Vec::new(),
            aliases: Vec::new(),
            functions: Vec::new(),
            impls: Vec::new(),
            modules: Vec::new(),
            imports: Vec::new(),
            public_items: Vec::new(),
            settings: Vec::new(),
            fixed: Vec::new(),
            skipped: None,
            tests: Vec::new(),
        }
    }

    /// Whether it has an `impl` of the zoo's `Process`, or of its `Crdt`.
    pub(crate) fn implements(&self, name: &str) -> bool {
        self.impls.iter().any(|block| matches!(block.kind, ImplKind::Entry(of) if of == name))
    }

    /// Returns the function that composes a store.
    pub(crate) fn server(&self) -> Option<&Function> {
        let is_at_top_level = |function: &Function| function.owner.is_none() && function.module == ROOT;
        self.functions.iter().find(|function| function.name == "server" && is_at_top_level(function))
    }

    /// Returns the index of the innermost function whose body has this place.
    pub(crate) fn function_at(&self, at: Position) -> Option<usize> {
        self.functions.iter().position(|function| function.body.as_ref().is_some_and(|body| body.span.contains(at)))
    }
}

/// The name of a module, which is the place at which it begins.
pub(crate) type ModuleId = Position;

/// The top level of a store. All of its files share it.
pub(crate) const ROOT: ModuleId = Position { line: 0, column: 1 };

/// A `mod`, or a block with items, which is a module without a name.
pub(crate) struct Module {
    /// That of another file is [`ROOT`].
    pub(crate) id: ModuleId,
    pub(crate) name: Option<String>,
    pub(crate) parent: ModuleId,
    pub(crate) span: Span,
}

/// One name of a `use`, or its `*`.
pub(crate) struct Import {
    pub(crate) at: Position,
    pub(crate) module: ModuleId,
    pub(crate) path: Vec<String>,
    /// The name that the item gets here. None for a `*`.
    pub(crate) name: Option<String>,
}

/// A `#[test]` function.
pub(crate) struct Test {
    pub(crate) at: Position,
    pub(crate) name: String,
    pub(crate) is_ignored: bool,
    /// With `#[should_panic]`: a part of the message, which may be empty.
    pub(crate) expected_panic: Option<String>,
    /// The reason why it couldn't be parsed.
    pub(crate) error: Option<Error>,
}

/// A `type` item.
pub(crate) struct Alias {
    pub(crate) at: Position,
    pub(crate) module: ModuleId,
    /// The library finds the types of `impl Process` under names such as `Process::Message`.
    pub(crate) name: String,
    /// The `impl` of an associated type.
    pub(crate) owner: Option<Arc<Impl>>,
    pub(crate) generics: Generics,
    pub(crate) ty: Type,
}

/// An enum, or a struct, which has one variant.
pub(crate) struct Definition {
    pub(crate) at: Position,
    pub(crate) module: ModuleId,
    pub(crate) name: String,
    has_pub: bool,
    pub(crate) is_enum: bool,
    pub(crate) generics: Generics,
    pub(crate) derives: Vec<String>,
    pub(crate) variants: Vec<Variant>,
}

impl Definition {
    pub(crate) fn derives(&self, name: &str) -> bool {
        self.derives.iter().any(|derive| derive == name)
    }

    /// Whether its name is also that of a value or a function, as with `struct Empty;` and `struct Id(u32);`.
    pub(crate) fn is_value(&self) -> bool {
        !self.is_enum && self.variants[0].fields.first().is_none_or(|field| field.name == "0")
    }
}

pub(crate) struct Variant {
    pub(crate) at: Position,
    pub(crate) name: String,
    /// Its discriminant.
    pub(crate) tag: Tag,
    /// The number that `postcard` writes for it.
    pub(crate) encoded_tag: Tag,
    pub(crate) is_default: bool,
    /// Those of a tuple have the names `0`, `1`, ….
    pub(crate) fields: Vec<Field>,
}

impl Variant {
    /// Returns the only variant of a struct or a tuple.
    pub(crate) fn of_struct(at: Position, name: &str, fields: Vec<Field>) -> Self {
        Self { at, name: name.into(), tag: 0, encoded_tag: 0, is_default: true, fields }
    }
}

pub(crate) struct Field {
    pub(crate) name: String,
    pub(crate) is_public: bool,
    pub(crate) ty: Type,
}

#[derive(Clone, Default)]
pub(crate) struct Generics {
    pub(crate) names: Vec<String>,
    /// The default types of the last parameters.
    pub(crate) defaults: Vec<Type>,
    /// A type, and a trait that it must implement.
    pub(crate) bounds: Vec<(Type, Type)>,
}

/// The head of an `impl` block, or of a trait.
pub(crate) struct Impl {
    pub(crate) at: Position,
    pub(crate) generics: Generics,
    pub(crate) ty: Type,
    pub(crate) kind: ImplKind,
}

pub(crate) enum ImplKind {
    Inherent,
    /// An `impl` of the zoo's `Process` or `Crdt`, whose methods the simulator calls.
    Entry(&'static str),
    /// An `impl` of any other trait.
    Of(Path),
    /// A trait. It is read as an `impl<Self: Trait<A, …>, A, …> Self`.
    Trait {
        name: String,
        module: ModuleId,
        /// Whether a reader may implement it.
        is_public: bool,
    },
}

pub(crate) struct Function {
    pub(crate) at: Position,
    pub(crate) module: ModuleId,
    pub(crate) name: String,
    pub(crate) is_public: bool,
    /// Whether it only describes or checks a server. It is checked only if no compiled store answers for it.
    pub(crate) describes: bool,
    pub(crate) kind: FunctionKind,
    pub(crate) owner: Option<Arc<Impl>>,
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
        self.owner.as_ref()?.ty.name()
    }

    /// Whether it is an item of this block.
    pub(crate) fn is_in(&self, block: &Impl) -> bool {
        self.owner.as_deref().is_some_and(|owner| core::ptr::eq(owner, block))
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

/// A name such as `std::cmp::Ordering::Less`.
#[derive(Clone)]
pub(crate) struct Path {
    pub(crate) root: Root,
    /// The modules with which it begins.
    pub(crate) modules: Vec<String>,
    /// The type or the trait before the last `::`.
    pub(crate) owner: Option<Segment>,
    pub(crate) last: Segment,
}

/// Where the search for a name begins.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Root {
    /// At the place of the name.
    Here,
    /// In the library with its private functions, for the code that a macro or a sign stands for.
    Expansion,
}

#[derive(Clone)]
pub(crate) struct Segment {
    pub(crate) at: Position,
    pub(crate) name: String,
    pub(crate) arguments: Vec<Type>,
    /// The arguments with names, such as `Item = u8`.
    pub(crate) bindings: Vec<(String, Type)>,
    /// Whether it is in a type, where an argument that is left out has its default, and not in an expression.
    pub(crate) is_in_type: bool,
}

impl Segment {
    /// The name of the segment `<Type>` or `<Type as Trait>`, whose arguments are that type and that trait.
    pub(crate) const QUALIFIED: &str = "<";

    pub(crate) fn new(at: Position, name: &str) -> Self {
        Self { at, name: name.into(), arguments: Vec::new(), bindings: Vec::new(), is_in_type: false }
    }

    /// Returns the trait of a `<Type as Trait>`.
    pub(crate) fn qualifying_trait(&self) -> Option<&Type> {
        if self.name == Self::QUALIFIED { self.arguments.get(1) } else { None }
    }
}

impl Path {
    fn new(root: Root, name: &str) -> Self {
        Self { root, modules: Vec::new(), owner: None, last: Segment::new(Position::HIDDEN, name) }
    }

    /// Returns the name if it could be that of a variable or a type parameter.
    pub(crate) fn as_name(&self) -> Option<&str> {
        let is_plain = self.root == Root::Here && self.modules.is_empty() && self.owner.is_none();
        is_plain.then_some(&self.last.name)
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
    /// The length of an array, or another constant among the arguments of a type.
    Length(Arc<Expr>),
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
    CharRange(RangeInclusive<i128>),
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

    fn variable(at: Position, name: &str) -> Self {
        Self::new(at, ExprKind::Path(Path::new(Root::Here, name)))
    }

    /// Returns a `String` with this text.
    fn string(at: Position, text: &str) -> Self {
        Self::library_call(at, "display", vec![Self::new(at, ExprKind::Text(text.into()))])
    }

    fn borrowed(self) -> Self {
        Self::new(self.at, ExprKind::Borrow(Mutability::Shared, self))
    }

    fn library_call(at: Position, name: &str, arguments: Vec<Self>) -> Self {
        Self::new(at, ExprKind::Call(Self::library(at, name), arguments))
    }
}

impl Type {
    fn named(at: Position, name: &str) -> Self {
        Self::new(at, TypeKind::Path(Path::new(Root::Here, name)))
    }

    /// Whether it is a path with types in `<…>`.
    pub(crate) fn has_arguments(&self) -> bool {
        matches!(&*self.kind, TypeKind::Path(path) if !path.last.arguments.is_empty())
    }

    /// Returns the last name of its path, if it is one.
    pub(crate) fn name(&self) -> Option<&str> {
        if let TypeKind::Path(path) = &*self.kind { Some(&path.last.name) } else { None }
    }
}

impl Pattern {
    fn variable(at: Position, name: &str, is_mutable: bool) -> Self {
        Self::new(at, PatternKind::Binding { name: name.into(), is_mutable, by_reference: None, inner: None })
    }
}
