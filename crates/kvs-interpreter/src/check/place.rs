//! The part of the [`TypeChecker`] that checks place expressions: variables, fields and indexing.
//!
//! Each results in a [`TypedExpr`], which records where the value lives. [`coercion`](super::coercion) uses that to
//! decide whether the value may be mutated, and [`moves`](super::moves) to find a use after a move.

use alloc::string::String;
use alloc::vec::Vec;

use super::TypeChecker;
use super::lookup::Namespace;
use super::moves::{PlaceId, UseKind};
use super::types::{OPTION, RANGE, SHARED_REF, SLICE, Type, TypeHead, USIZE};
use crate::error::{Error, Result, SourcePosition, SourceSpan};
use crate::program::{Expr, Slot};
use crate::suggestion::QuickFix;
use crate::syntax::{self, ExprKind, Mutability, Variant};

// The indexes of the fields of `Range` in `library/std/types.rs`.
const RANGE_START: usize = 0;
const RANGE_END: usize = 1;

/// A checked expression with its type.
pub(super) struct TypedExpr<'a> {
    pub(super) expr: Expr,
    pub(super) ty: Type,
    pub(super) base: PlaceBase<'a>,
    /// The place that using the value would move out of. `None` for a temporary, or if moves aren't tracked.
    pub(super) place: Option<PlaceId>,
}

impl TypedExpr<'_> {
    pub(super) fn temporary(expr: Expr, ty: Type) -> Self {
        Self {
            expr,
            ty,
            base: PlaceBase::Temporary,
            place: None,
        }
    }

    /// Detaches the value from its place, so that the move check ignores what is done with it next.
    pub(super) fn untracked(self) -> Self {
        Self { place: None, ..self }
    }
}

/// Where a value lives, which decides whether it can be mutated.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum PlaceBase<'a> {
    /// The result of an expression that isn't a place, such as a call.
    Temporary,
    /// A variable, or a part of a variable.
    Variable {
        name: &'a str,
        slot: Slot,
        is_mutable: bool,
    },
    /// The target of a reference. It counts as shared if any reference on the way to it is shared.
    Deref(Mutability),
    /// A subslice such as `list[1..3]`. The interpreter copies the items, so a mutation would be lost.
    Subslice,
}

impl<'a> TypeChecker<'a> {
    /// Looks up the innermost variable called `name`, and records its use.
    pub(super) fn use_variable(&mut self, name: &str, at: SourcePosition) -> Option<TypedExpr<'a>> {
        let variable = self
            .body
            .variables
            .iter()
            .rfind(|variable| variable.name == name)?
            .clone();
        self.capture(variable.slot);
        let base = PlaceBase::Variable {
            name: variable.name,
            slot: variable.slot,
            is_mutable: variable.is_mutable,
        };
        let place = self.body.moves.use_variable(variable.slot, name, at);
        Some(TypedExpr {
            expr: Expr::Variable(variable.slot),
            ty: variable.ty,
            base,
            place,
        })
    }

    /// Checks `owner.name`.
    pub(super) fn check_field(
        &mut self,
        owner: &'a syntax::Expr,
        name: &str,
        at: SourcePosition,
    ) -> Result<TypedExpr<'a>> {
        let value = self.infer_expr(owner).inspect_err(|_| {
            // The reader may have written `Role.Leader` for `Role::Leader`.
            if let ExprKind::Path(_) = *owner.kind {
                let span = SourceSpan {
                    end: syntax::position_after(at, name),
                    ..owner.span
                };
                let fix = QuickFix::new(span, &format!("…::{name}"));
                self.suggest(QuickFix {
                    kept: owner.span,
                    ..fix
                });
            }
        })?;

        // If the value is behind a `&`, look up completions on a `&T`, so that they leave out methods that take
        // `&mut self`.
        let ty = if value.base == PlaceBase::Deref(Mutability::Shared) {
            SHARED_REF.wrap(&value.ty)
        } else {
            value.ty.clone()
        };
        self.access_field(value, name, at)
            .inspect_err(|_| self.note_unknown_name(name, at, Namespace::Members(&ty)))
    }

    /// Accesses a field of a value, through any references and boxes around it.
    fn access_field(&mut self, mut owner: TypedExpr<'a>, name: &str, at: SourcePosition) -> Result<TypedExpr<'a>> {
        self.follow_pointers(&mut owner)?;
        let ty = self.resolve_type(&owner.ty, at)?;
        let is_range_limit = ty.head == RANGE && matches!(name, "start" | "end");
        let (index, ty) = if is_range_limit && !self.body.scope.is_library {
            // The library has one type for all kinds of ranges, so it stores `start` and `end` as `Option`s. User code
            // expects the plain value, which is field 0 of the `Some`.
            let limit = if name == "start" { RANGE_START } else { RANGE_END };
            owner.expr = Expr::Field(owner.expr.into(), limit);
            (0, ty.inner().clone())
        } else {
            self.lookup_field(&ty, name, at)?
        };

        let place = self.body.moves.use_field(owner.place, name);
        Ok(TypedExpr {
            expr: Expr::Field(owner.expr.into(), index),
            ty,
            base: owner.base,
            place,
        })
    }

    /// Returns the index and the type of a field of a struct or a tuple.
    fn lookup_field(&mut self, ty: &Type, name: &str, at: SourcePosition) -> Result<(usize, Type)> {
        if let Some(definition) = self.items.definition(ty.head)
            && !definition.is_enum
        {
            return self.lookup_variant_field(ty, &definition.variants[0], name, at);
        }
        if ty.head == TypeHead::Tuple
            && let Ok(index) = name.parse::<usize>()
            && let Some(field_type) = ty.arguments.get(index)
        {
            return Ok((index, field_type.clone()));
        }

        if ty.head == OPTION && self.has_field(ty.inner(), name) {
            let ty = self.type_name(ty);
            return Err(at.error(format!(
                "no field `{name}` on type `{ty}`; get at it with `if let Some(…)`"
            )));
        }
        Err(self.unknown_field_error(ty, name, "", at))
    }

    /// Returns the index and the type of a field of one variant of `ty`.
    pub(super) fn lookup_variant_field(
        &mut self,
        ty: &Type,
        variant: &'a Variant,
        name: &str,
        at: SourcePosition,
    ) -> Result<(usize, Type)> {
        let is_library = self.body.scope.is_library;
        let visible = || {
            variant
                .fields
                .iter()
                .enumerate()
                .filter(|(_, field)| field.is_public || is_library)
        };
        if let Some((index, _)) = visible().find(|(_, field)| field.name == name) {
            return Ok((index, self.field_types(ty, variant)?.swap_remove(index)));
        }

        if self.is_completing() {
            self.note_unknown_name(name, at, Namespace::Fields(ty, variant));
        }
        // The error normally lists the fields that do exist. Skip that list if `name` is a field of one of those
        // fields, because a quick fix will show the full path.
        let is_nested = self
            .visible_fields(ty)
            .iter()
            .any(|(_, outer)| self.has_field(outer, name));
        let others: Vec<String> = if is_nested {
            Vec::new()
        } else {
            visible().map(|(_, field)| format!("`{}`", field.name)).collect()
        };
        Err(self.unknown_field_error(ty, name, &others.join(", "), at))
    }

    /// Returns the error for an unknown field. `others` lists the fields that do exist, and may be empty.
    fn unknown_field_error(&self, ty: &Type, name: &str, others: &str, at: SourcePosition) -> Error {
        let only = if others.is_empty() { "" } else { ", only " };
        // The library omits some fields of the `Server…` types of `kvs-zoo`.
        let may_be_partial = self
            .items
            .definition(ty.head)
            .is_some_and(|definition| definition.name.starts_with("Server"))
            && !self.items.is_user_type(ty.head);
        let caveat = if may_be_partial {
            ", or the interpreter doesn't cover it"
        } else {
            ""
        };
        at.error(format!(
            "no field `{name}` on type `{}`{only}{others}{caveat}",
            self.type_name(ty)
        ))
    }

    /// Checks `list[index]`.
    pub(super) fn check_index(
        &mut self,
        list: &'a syntax::Expr,
        index_syntax: &'a syntax::Expr,
        at: SourcePosition,
    ) -> Result<TypedExpr<'a>> {
        let mut list = self.infer_expr(list)?;
        let index = self.infer_expr(index_syntax)?;
        self.follow_pointers(&mut list)?;
        self.body.moves.set_use_kind(list.place, UseKind::Borrow);
        let place = self.body.moves.index_place(&list.ty, at);
        // An array, a `Vec` or a `VecDeque` is indexed as a slice, and a `String` as a `str`.
        self.dereference(&mut list);
        if self.items.is_user_type(list.ty.head) {
            return Err(at.error(format!(
                "cannot index into a value of type `{}`",
                self.type_name(&list.ty)
            )));
        }

        let is_list = self.resolve_type(&list.ty, at)?.head == SLICE;
        if is_list && self.types.head(&index.ty) != RANGE {
            let index = self.coerce_or_suggest(index, &USIZE.to_type(), index_syntax)?;
            let expr = Expr::Index([list.expr, index].into(), at);
            return Ok(TypedExpr {
                expr,
                ty: list.ty.inner().clone(),
                base: list.base,
                place,
            });
        }

        // Subslices, strings and maps go through the library's `index` methods, which return a reference.
        let mut item = self.call_operator_method(list, "index", Some(index), at)?;
        self.dereference(&mut item);
        item.place = place;
        if is_list {
            item.base = PlaceBase::Subslice;
        }
        Ok(item)
    }
}
