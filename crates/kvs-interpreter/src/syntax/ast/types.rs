//! The syntax of types and paths.
//!
//! Lifetimes are not represented. Slices and arrays are paths to the types `Slice` and `Array` of the interpreter's
//! library.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

use super::{Expr, Type};
use crate::error::SourcePosition;

#[derive(Clone)]
pub(crate) enum TypeKind {
    /// `_`, or an omitted type annotation.
    Inferred,
    Path(Path),
    Reference(Mutability, Type),
    Tuple(Vec<Type>),
    /// A function or closure type, such as `fn(u8) -> bool` or `Fn(u8) -> bool`.
    Function {
        parameters: Vec<Type>,
        result: Type,
    },
    /// The length of an array, or another const generic argument.
    Length(Arc<Expr>),
}

impl TypeKind {
    /// Returns the type `[item]`.
    pub(crate) fn slice(item: Type) -> Self {
        Self::library_type("Slice", vec![item])
    }

    /// Returns the type `[item; length]`.
    pub(crate) fn array(item: Type, length: Type) -> Self {
        Self::library_type("Array", vec![item, length])
    }

    fn library_type(name: &str, arguments: Vec<Type>) -> Self {
        let mut path = Path::new(PathRoot::Expansion, name);
        path.last.arguments = arguments;
        Self::Path(path)
    }
}

impl Type {
    pub(crate) fn named(at: SourcePosition, name: &str) -> Self {
        Self::new(at, TypeKind::Path(Path::new(PathRoot::Here, name)))
    }

    /// Returns the type `()`.
    pub(crate) fn unit(at: SourcePosition) -> Self {
        Self::new(at, TypeKind::Tuple(Vec::new()))
    }

    /// Whether this is a path with generic arguments, such as `Vec<u8>`.
    pub(crate) fn has_arguments(&self) -> bool {
        matches!(&*self.kind, TypeKind::Path(path) if !path.last.arguments.is_empty())
    }

    /// Returns the name of the last segment, if this type is a path.
    pub(crate) fn name(&self) -> Option<&str> {
        if let TypeKind::Path(path) = &*self.kind {
            Some(&path.last.name)
        } else {
            None
        }
    }
}

/// A name such as `std::cmp::Ordering::Less`.
#[derive(Clone)]
pub(crate) struct Path {
    pub(crate) root: PathRoot,
    /// The leading module names, such as `std` and `cmp`.
    pub(crate) modules: Vec<String>,
    /// The type or trait before the last `::`, such as `Ordering`.
    pub(crate) owner: Option<PathOwner>,
    pub(crate) last: PathSegment,
}

/// The type or trait to which the last segment of a [`Path`] belongs.
#[derive(Clone)]
pub(crate) enum PathOwner {
    /// A type or trait that is given by its name, such as the `Vec` in `Vec::new`.
    Named(PathSegment),
    /// `<Type>` or `<Type as Trait>`.
    Qualified { ty: Type, as_trait: Option<Type> },
}

impl PathOwner {
    pub(crate) fn name(&self) -> Option<&str> {
        match self {
            Self::Named(segment) => Some(&segment.name),
            Self::Qualified { .. } => None,
        }
    }

    /// Returns the trait of a `<Type as Trait>`.
    pub(crate) fn qualifying_trait(&self) -> Option<&Type> {
        match self {
            Self::Named(_) => None,
            Self::Qualified { as_trait, .. } => as_trait.as_ref(),
        }
    }
}

/// The scope in which a path is resolved.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum PathRoot {
    /// The scope in which the path is written.
    Here,
    /// The scope of the interpreter's library, including its private functions. Paths that the parser generates are
    /// resolved here, so that user code can't shadow their names.
    Expansion,
}

/// One name of a path, with its generic arguments.
#[derive(Clone)]
pub(crate) struct PathSegment {
    pub(crate) at: SourcePosition,
    pub(crate) name: String,
    pub(crate) arguments: Vec<Type>,
    /// The associated type bindings, such as `Item = u8`.
    pub(crate) bindings: Vec<(String, Type)>,
    /// Whether the segment is part of a type rather than an expression. In a type, omitted arguments take their
    /// defaults.
    pub(crate) is_in_type: bool,
}

impl PathSegment {
    pub(crate) fn new(at: SourcePosition, name: &str) -> Self {
        Self {
            at,
            name: name.into(),
            arguments: Vec::new(),
            bindings: Vec::new(),
            is_in_type: false,
        }
    }
}

impl Path {
    pub(crate) fn new(root: PathRoot, name: &str) -> Self {
        Self {
            root,
            modules: Vec::new(),
            owner: None,
            last: PathSegment::new(SourcePosition::HIDDEN, name),
        }
    }

    /// Returns the name if the path is a single plain identifier, which could refer to a variable or a type parameter.
    pub(crate) fn as_name(&self) -> Option<&str> {
        let is_plain = self.root == PathRoot::Here && self.modules.is_empty() && self.owner.is_none();
        is_plain.then_some(&self.last.name)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mutability {
    Shared,
    Mutable,
}
