//! The syntax tree.
//!
//! A [`File`] holds flat lists of items, such as [`Function`]s and type [`Definition`]s. Inside the items, each
//! [`Expr`], [`Pattern`] and [`Type`] is a tree of [`SyntaxNode`]s. Names are plain strings, which the type checker
//! resolves later.

mod expression;
mod file;
mod item;
mod types;

use alloc::boxed::Box;

pub(crate) use self::expression::{Arm, BlockLines, Closure, ExprKind, Operator, PatternKind, Statement};
pub(crate) use self::file::{File, FixedItem, SettingDecl, SourceOrigin, TestFn};
pub(crate) use self::item::{
    Alias, Bound, Definition, Field, Function, FunctionKind, Generics, Impl, ImplKind, Import, Module, ModuleId,
    PublicItem, ROOT, Variant, Visibility,
};
pub(crate) use self::types::{Mutability, Path, PathOwner, PathRoot, PathSegment, TypeKind};
use crate::error::{SourcePosition, SourceSpan};

/// An expression, a pattern or a type, with its location in the source code.
#[derive(Clone)]
pub(crate) struct SyntaxNode<T> {
    /// The position at which errors are reported. For `a + b`, this is the operator.
    pub(crate) at: SourcePosition,
    /// The full extent of an expression. It is empty for generated expressions, and for patterns and types.
    pub(crate) span: SourceSpan,
    pub(crate) kind: Box<T>,
}

impl<T> SyntaxNode<T> {
    pub(crate) fn new(at: SourcePosition, kind: T) -> Self {
        Self {
            at,
            span: SourceSpan { start: at, end: at },
            kind: kind.into(),
        }
    }
}

pub(crate) type Expr = SyntaxNode<ExprKind>;

pub(crate) type Pattern = SyntaxNode<PatternKind>;

pub(crate) type Type = SyntaxNode<TypeKind>;
