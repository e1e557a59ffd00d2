//! The part of the [`TypeChecker`] that borrows, dereferences and coerces values.
//!
//! At run time, a `&T` or a `Box<T>` is represented by the `T` itself, and only a `&mut T` is an address. So most
//! borrows and dereferences change the type of a [`TypedExpr`] without emitting code. They also update its
//! [`PlaceBase`], which decides whether the value may be mutated.

use core::mem::take;

use super::TypeChecker;
use super::moves::UseKind;
use super::place::{PlaceBase, TypedExpr};
use super::types::{ARRAY, BOX, DEQUE, ITERATOR, MUT_REF, RANGE, SHARED_REF, SLICE, STR, STRING, Type, TypeHead, VEC};
use crate::error::{Result, SourcePosition};
use crate::program::Expr;
use crate::syntax::{self, Mutability};

/// The way in which code mutates a place, for the wording of errors.
#[derive(Clone, Copy)]
pub(super) enum MutationKind {
    Assignment,
    Borrow,
}

impl<'a> TypeChecker<'a> {
    /// Records that a value is moved or copied out of its place.
    pub(super) fn consume(&mut self, value: &TypedExpr<'_>) {
        // Commit only this move. Moves that are waiting for a pattern to match must stay pending, so set them aside
        // meanwhile.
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
            self.capture_target(value.place);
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
        value: &TypedExpr<'a>,
        mutation: MutationKind,
        at: SourcePosition,
    ) -> Result<()> {
        let message = match (value.base, mutation) {
            (PlaceBase::Temporary | PlaceBase::Deref(Mutability::Mutable), _) => return Ok(()),
            (PlaceBase::Variable { slot, is_mutable, .. }, _) if is_mutable => return self.capture_mutably(slot, at),
            (PlaceBase::Subslice, _) => return Err(at.not_covered("changing a range of a list in place")),
            (PlaceBase::Variable { name, .. }, MutationKind::Borrow) => {
                format!("cannot borrow `{name}` as mutable, as it is not declared as mutable; write `mut {name}`")
            }
            (PlaceBase::Variable { name, .. }, MutationKind::Assignment) => {
                format!("cannot assign to `{name}`, as it is not declared as mutable; write `mut {name}`")
            }
            (PlaceBase::Deref(_), _) => {
                let name = self.body.moves.quoted_name(value.place);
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
        value: TypedExpr<'a>,
        mutability: Mutability,
        at: SourcePosition,
    ) -> Result<TypedExpr<'a>> {
        self.body.moves.set_use_kind(value.place, UseKind::Borrow);
        let ty = TypeHead::Reference(mutability).wrap(&value.ty);
        if mutability == Mutability::Shared {
            return Ok(TypedExpr::temporary(value.expr, ty));
        }

        self.expect_mutable(&value, MutationKind::Borrow, at)?;
        let expr = match value.expr {
            // `&x` compiles to the same code as `x`. Wrap a temporary in a block to force a copy, so that a write
            // through `&mut &x` can't modify `x`.
            temporary if value.base == PlaceBase::Temporary => Expr::Borrow(Expr::Block(vec![temporary]).into()),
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

                // An earlier branch of an `if` or `match`, such as `&[]`, may have set the expected type to an array or
                // a `Vec`, when the common type of all branches is really a slice. So accept any list with the same
                // item type.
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
