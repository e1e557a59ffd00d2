//! Checks place expressions (variables, fields and indexing), and borrows, dereferences and coerces values.
//!
//! At run time, a `&T` or a `Box<T>` is represented by the `T` itself, and only a `&mut T` is an address. So most
//! borrows and dereferences change the type of a [`TypedExpr`] without emitting code. They also update its
//! [`PlaceBase`], which decides whether the value may be mutated.

use alloc::string::String;
use alloc::vec::Vec;
use core::mem::take;

use super::TypeChecker;
use super::lookup::Namespace;
use super::moves::{PlaceId, UseKind};
use super::types::{
    ARRAY, BOX, DEQUE, ITERATOR, MUT_REF, OPTION, RANGE, SHARED_REF, SLICE, STR, STRING, Type, TypeHead, USIZE, VEC,
};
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

/// The way in which code mutates a place, for the wording of errors.
#[derive(Clone, Copy)]
pub(super) enum MutationKind {
    Assignment,
    Borrow,
}

/// Borrows, dereferences and coercions.
impl<'a> TypeChecker<'a> {
    /// Records that a value is moved or copied out of its place.
    pub(super) fn consume(&mut self, value: &TypedExpr<'_>) {
        // This move happens right away, but the moves of a pattern that hasn't matched yet must stay pending.
        let pattern_moves = take(&mut self.body.moves.pending);
        self.add_pending_move(value.place, &value.ty);
        self.body.moves.commit_pending();
        self.body.moves.pending = pattern_moves;
    }

    /// Applies `*` to a value. Returns false, and changes nothing, if its type can't be dereferenced.
    pub(super) fn dereference(&mut self, value: &mut TypedExpr<'a>) -> bool {
        let ty = self.types.shallow_resolve(&value.ty);
        value.ty = match ty.head {
            SHARED_REF | MUT_REF | BOX => self.types.shallow_resolve(ty.inner()),
            ARRAY | VEC | DEQUE => SLICE.wrap(ty.inner()),
            STRING => STR.to_type(),
            _ => return false,
        };

        if ty.head == MUT_REF {
            value.expr = Expr::Deref(core::mem::replace(&mut value.expr, Expr::UNIT).into());
        }
        if let TypeHead::Reference(mutability) = ty.head {
            value.place = self.body.moves.deref_place(value.place, mutability, self.body.at);
            if value.base != PlaceBase::Deref(Mutability::Shared) {
                value.base = PlaceBase::Deref(mutability);
            }
        }
        true
    }

    /// Dereferences a value until it is no longer a reference, and returns how many references it had.
    pub(super) fn follow_references(&mut self, value: &mut TypedExpr<'a>) -> Result<usize> {
        let mut count = 0;
        loop {
            value.ty = self.try_resolve_type(&value.ty)?;
            if !matches!(value.ty.head, TypeHead::Reference(_)) {
                return Ok(count);
            }
            self.dereference(value);
            count += 1;
        }
    }

    /// Dereferences a value until it is neither a reference nor a `Box`.
    pub(super) fn follow_pointers(&mut self, value: &mut TypedExpr<'a>) -> Result<()> {
        self.follow_references(value)?;
        while value.ty.head == BOX {
            self.dereference(value);
            self.follow_references(value)?;
        }
        Ok(())
    }

    /// Checks that a place may be mutated, and records the mutation in any closure that captures it.
    pub(super) fn expect_mutable(
        &mut self,
        place: &TypedExpr<'a>,
        mutation: MutationKind,
        at: SourcePosition,
    ) -> Result<()> {
        let message = match (place.base, mutation) {
            (PlaceBase::Temporary | PlaceBase::Deref(Mutability::Mutable), _) => return Ok(()),
            (
                PlaceBase::Variable {
                    slot, is_mutable: true, ..
                },
                _,
            ) => return self.capture_mutably(slot, at),
            (PlaceBase::Subslice, _) => return Err(at.not_covered("changing a range of a list in place")),
            (PlaceBase::Variable { name, .. }, MutationKind::Borrow) => {
                format!("cannot borrow `{name}` as mutable, as it is not declared as mutable; write `mut {name}`")
            }
            (PlaceBase::Variable { name, .. }, MutationKind::Assignment) => {
                format!("cannot assign to `{name}`, as it is not declared as mutable; write `mut {name}`")
            }
            (PlaceBase::Deref(_), _) => {
                let name = self.body.moves.quoted_name(place.place);
                let advice = if name.starts_with("`self.") {
                    "; the method needs `&mut self`"
                } else {
                    ""
                };
                match mutation {
                    MutationKind::Borrow => {
                        format!("cannot borrow {name} as mutable, as it is behind a `&` reference{advice}")
                    }
                    MutationKind::Assignment => {
                        format!("cannot assign to {name}, which is behind a `&` reference{advice}")
                    }
                }
            }
        };
        Err(at.error(message))
    }

    /// Applies `&` or `&mut` to a value.
    pub(super) fn borrow(
        &mut self,
        place: TypedExpr<'a>,
        mutability: Mutability,
        at: SourcePosition,
    ) -> Result<TypedExpr<'a>> {
        self.body.moves.set_use_kind(place.place, UseKind::Borrow);
        let ty = TypeHead::Reference(mutability).wrap(&place.ty);
        if mutability == Mutability::Shared {
            return Ok(TypedExpr::temporary(place.expr, ty));
        }

        self.expect_mutable(&place, MutationKind::Borrow, at)?;
        let expr = match place.expr {
            // The code for `&x` is the same as for `x`. The block forces a copy, so that `&mut &x` can't modify `x`.
            temporary if place.base == PlaceBase::Temporary => Expr::Borrow(Expr::Block(vec![temporary]).into()),
            Expr::Deref(reference) => *reference,
            place => Expr::Borrow(place.into()),
        };
        Ok(TypedExpr::temporary(expr, ty))
    }

    /// Consumes a value, and coerces it to `expected` as Rust does with an argument: `&mut Vec<T>` becomes `&[T]`.
    pub(super) fn coerce(&mut self, mut value: TypedExpr<'a>, expected: &Type, at: SourcePosition) -> Result<Expr> {
        let found = self.types.shallow_resolve(&value.ty);
        let expected = self.types.shallow_resolve(expected);
        match (found.head, expected.head) {
            (TypeHead::Reference(_), TypeHead::Reference(mutability)) => {
                while self.dereference(&mut value) {
                    if self.types.unify(&value.ty, expected.inner()) {
                        return Ok(self.borrow(value, mutability, at)?.expr);
                    }
                }

                // An earlier branch such as `&[]` may have set the expected type to an array or a `Vec`, although the
                // branches have only a slice in common. Accept any list with the same items.
                let target = self.types.shallow_resolve(expected.inner());
                if matches!((expected.head, target.head), (SHARED_REF, ARRAY | VEC))
                    && self.types.unify(&value.ty, &SLICE.wrap(target.inner()))
                {
                    return Ok(value.expr);
                }
                // No coercion applies. Restore the original type for the error message.
                value.ty = found;
            }
            (TypeHead::Reference(_), TypeHead::Function) => {
                self.follow_references(&mut value)?;
            }
            (RANGE, ITERATOR) => value = self.iterator_over(value, at)?,
            (_, ITERATOR) if self.is_user_iterator(&self.types.peel_refs(&found)) => {
                value = self.iterator_over(value, at)?;
            }
            _ => {}
        }

        self.expect_type(&value.ty, &expected, at)?;
        self.consume(&value);
        Ok(value.expr)
    }

    /// Coerces `value`, which is the result of checking `expr`. If that fails, suggests fixes for `expr`.
    pub(super) fn coerce_or_suggest(
        &mut self,
        value: TypedExpr<'a>,
        expected: &Type,
        expr: &syntax::Expr,
    ) -> Result<Expr> {
        let found = value.ty.clone();
        let coerced = self
            .coerce(value, expected, expr.at)
            .inspect_err(|_| self.suggest_conversion(expr, &found, expected));
        self.recover(coerced, Expr::UNIT)
    }
}

/// Variables, fields and indexing.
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
                let fix = QuickFix::new(
                    SourceSpan {
                        end: syntax::position_after(at, name),
                        ..owner.span
                    },
                    &format!("…::{name}"),
                );
                self.suggest(QuickFix {
                    kept: owner.span,
                    ..fix
                });
            }
        })?;

        // Behind a `&`, completions must not offer methods that take `&mut self`.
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
            // The library has one type for all ranges, so its limits are options. User code gets the value inside.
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
        let mut others: Vec<String> = visible().map(|(_, field)| format!("`{}`", field.name)).collect();
        // If the name is a nested field, a quick fix will show the path to it, so don't list the other fields.
        if self
            .visible_fields(ty)
            .iter()
            .any(|(_, outer)| self.has_field(outer, name))
        {
            others.clear();
        }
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
