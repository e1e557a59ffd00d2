//! The syntax of items: modules, imports, type definitions, `impl` blocks and functions.
//!
//! Items don't contain each other. Instead, an item refers to its module by a [`ModuleId`], and a method or an
//! associated type refers to the [`Impl`] that owns it.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

use super::{Expr, ExprKind, Path, Pattern, Type};
use crate::error::{SourcePosition, SourceSpan};
use crate::value::Discriminant;

/// Identifies a module by the position of its opening brace.
pub(crate) type ModuleId = SourcePosition;

/// The top-level module, which all files of a store share.
pub(crate) const ROOT: ModuleId = SourcePosition { line: 0, column: 1 };

/// A `mod`, or a block that contains items, which acts as an anonymous module.
pub(crate) struct Module {
    /// Identifies the module. For `mod name;`, this is [`ROOT`], because the items of other files are all treated as
    /// top-level items.
    pub(crate) id: ModuleId,
    pub(crate) name: Option<String>,
    pub(crate) parent: ModuleId,
    pub(crate) span: SourceSpan,
}

/// An item or a method that code outside its module may use.
pub(crate) struct PublicItem {
    pub(crate) module: ModuleId,
    pub(crate) span: SourceSpan,
    pub(crate) visibility: Visibility,
}

/// The code that may use an item.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Visibility {
    /// The code inside the item's `mod`.
    #[default]
    Private,
    /// The code inside the parent of the item's `mod`: `pub(super)`.
    Parent,
    /// All code of the file.
    Crate,
}

/// A single name or glob that a `use` imports.
pub(crate) struct Import {
    pub(crate) at: SourcePosition,
    pub(crate) module: ModuleId,
    pub(crate) path: Vec<String>,
    /// The name under which the item is imported, or `None` for a glob.
    pub(crate) name: Option<String>,
}

/// A `type` item.
pub(crate) struct Alias {
    pub(crate) at: SourcePosition,
    pub(crate) module: ModuleId,
    /// The alias's name. The parser also generates aliases such as `Process::Message`, by which the library refers to
    /// the types of the user's `impl Process`.
    pub(crate) name: String,
    /// For an associated type, the enclosing `impl` or trait.
    pub(crate) owner: Option<Arc<Impl>>,
    pub(crate) generics: Generics,
    pub(crate) ty: Type,
}

impl Alias {
    /// Whether this is an associated type of an `impl Process` or an `impl Crdt`.
    pub(crate) fn is_in_entry(&self) -> bool {
        self.owner
            .as_ref()
            .is_some_and(|block| matches!(block.kind, ImplKind::Entry(_)))
    }

    /// Creates a top-level alias for the library's use, with a name such as `Process::Message`.
    pub(crate) fn exported(name: &str, ty: Type) -> Self {
        Self {
            at: ty.at,
            module: ROOT,
            name: name.into(),
            owner: None,
            generics: Generics::default(),
            ty,
        }
    }
}

/// The definition of an enum or a struct. A struct is represented as a single variant.
pub(crate) struct Definition {
    pub(crate) at: SourcePosition,
    pub(crate) module: ModuleId,
    pub(crate) name: String,
    pub(crate) has_pub: bool,
    pub(crate) is_enum: bool,
    pub(crate) generics: Generics,
    pub(crate) derives: Vec<String>,
    pub(crate) variants: Vec<Variant>,
}

impl Definition {
    pub(crate) fn derives(&self, name: &str) -> bool {
        self.derives.iter().any(|derive| derive == name)
    }

    /// Whether the type's name is also a value or a constructor function, as with `struct Empty;` and
    /// `struct Id(u32);`.
    pub(crate) fn is_value(&self) -> bool {
        !self.is_enum && self.variants[0].fields.first().is_none_or(|field| field.name == "0")
    }
}

pub(crate) struct Variant {
    pub(crate) at: SourcePosition,
    pub(crate) name: String,
    /// The discriminant.
    pub(crate) tag: Discriminant,
    /// The number that identifies this variant in the `postcard` encoding, which is its index in the compiled enum.
    pub(crate) encoded_tag: Discriminant,
    /// Whether a derived `Default` constructs this variant.
    pub(crate) is_default: bool,
    /// The fields. Tuple fields are named `0`, `1`, and so on.
    pub(crate) fields: Vec<Field>,
}

impl Variant {
    /// Returns the only variant of a struct or a tuple.
    pub(crate) fn for_struct(at: SourcePosition, name: &str, fields: Vec<Field>) -> Self {
        Self {
            at,
            name: name.into(),
            tag: 0,
            encoded_tag: 0,
            is_default: true,
            fields,
        }
    }
}

pub(crate) struct Field {
    pub(crate) name: String,
    pub(crate) is_public: bool,
    pub(crate) ty: Type,
}

/// The generic parameters of an item, and their bounds.
#[derive(Clone, Default)]
pub(crate) struct Generics {
    pub(crate) names: Vec<String>,
    /// The default types, such as the `u8` in `<A, B = u8>`. They belong to the last entries of `names`.
    pub(crate) defaults: Vec<Type>,
    pub(crate) bounds: Vec<Bound>,
}

impl Generics {
    /// The prefix of the generated name for the type parameter behind an `impl Trait` argument. The space keeps it from
    /// clashing with a name in the source.
    pub(crate) const ANONYMOUS_PREFIX: &str = "impl ";

    /// Requires `subject` to implement each of `traits`.
    pub(crate) fn add_bounds(&mut self, subject: &Type, traits: Vec<Type>) {
        for constraint in traits {
            self.bounds.push(Bound {
                subject: subject.clone(),
                constraint,
            });
        }
    }

    /// Adds the type parameter that an `impl Trait` argument stands for, and returns a type that refers to it.
    pub(crate) fn add_anonymous_parameter(&mut self, at: SourcePosition, traits: Vec<Type>) -> Type {
        let name = format!("{}{}", Self::ANONYMOUS_PREFIX, self.names.len());
        let parameter = Type::named(at, &name);
        self.names.push(name);
        self.add_bounds(&parameter, traits);
        parameter
    }
}

/// A trait bound `subject: constraint`, such as `T: Ord`.
#[derive(Clone)]
pub(crate) struct Bound {
    pub(crate) subject: Type,
    /// The trait that `subject` must implement. Traits have the same syntax as types.
    pub(crate) constraint: Type,
}

/// The header of an `impl` block or of a trait.
pub(crate) struct Impl {
    pub(crate) at: SourcePosition,
    pub(crate) generics: Generics,
    pub(crate) ty: Type,
    pub(crate) kind: ImplKind,
}

pub(crate) enum ImplKind {
    Inherent,
    /// An `impl` of `Process` or `Crdt`, whose methods are the entry points that the simulator calls.
    Entry(&'static str),
    /// An `impl` of any other trait.
    OfTrait(Path),
    /// A trait definition. `trait Name<A>` is represented like `impl<Self: Name<A>, A> Self`.
    Trait {
        name: String,
        module: ModuleId,
        /// Whether user code may implement the trait.
        is_public: bool,
        supertraits: Vec<Type>,
    },
}

/// A function, a method or a constant.
pub(crate) struct Function {
    pub(crate) at: SourcePosition,
    pub(crate) module: ModuleId,
    pub(crate) name: String,
    /// Whether user code may call the function. This is false only for library functions without `pub`.
    pub(crate) is_public: bool,
    /// Whether the function only describes or checks a server, as `status` does. Such a function is type-checked only
    /// if the store has no compiled version to call instead.
    pub(crate) is_descriptive: bool,
    pub(crate) kind: FunctionKind,
    /// The enclosing `impl` or trait.
    pub(crate) owner: Option<Arc<Impl>>,
    /// The generic parameters: first those of the enclosing `impl`, then the function's own, then one for each
    /// `impl Trait` argument.
    pub(crate) generics: Generics,
    pub(crate) parameters: Vec<(Pattern, Type)>,
    pub(crate) result: Type,
    /// `None` for a required trait method, and for a built-in function of the library.
    pub(crate) body: Option<Expr>,
}

impl Function {
    /// Whether `line` lies strictly between the opening and the closing brace of the body.
    pub(crate) fn encloses(&self, line: u32) -> bool {
        let Some(body) = &self.body else { return false };
        matches!(&*body.kind, ExprKind::Block(.., lines) if lines.inside.contains(&line))
    }

    /// Returns the name of the `Self` type of the enclosing `impl`.
    pub(crate) fn owner_name(&self) -> Option<&str> {
        self.owner.as_ref()?.ty.name()
    }

    /// Whether the function is a member of `block`.
    pub(crate) fn is_in(&self, block: &Impl) -> bool {
        self.owner.as_deref().is_some_and(|owner| core::ptr::eq(owner, block))
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum FunctionKind {
    Plain,
    /// A function whose first parameter is `self`.
    Method,
    /// A `const`, which is evaluated again at each use.
    Constant,
}
