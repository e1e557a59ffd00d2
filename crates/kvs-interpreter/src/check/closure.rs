//! The part of the [`TypeChecker`] that checks closures, and works out which variables they capture.
//!
//! A closure numbers its variables together with those of the enclosing function, so a variable is captured if its slot
//! comes before the closure's first slot. A closure gets copies of the variables that it only reads, and of those that
//! it moves. A closure that mutates a borrowed variable runs in the frame of the enclosing function, and shares that
//! variable with it.
//!
//! Rust can also capture the fields of one variable in different ways. The interpreter can't, so it refuses a closure
//! if that could make a difference.

use alloc::vec::Vec;
use core::mem::take;

use super::TypeChecker;
use super::moves::PlaceId;
use super::place::TypedExpr;
use super::types::{MUT_REF, RANGE, Type, TypeHead};
use crate::error::{Error, Result, SourcePosition};
use crate::program::{Closure, Expr, ProbeRole, Slot};
use crate::syntax;

/// A closure that is being checked. Its lists are about the variables that are declared outside of it.
#[derive(Default)]
pub(super) struct ClosureScope {
    /// The slot of the closure's first variable. Variables in earlier slots are declared outside the closure.
    first_slot: Slot,
    is_move: bool,
    used: Vec<Slot>,
    mutated: Vec<Slot>,
    taken: Vec<EarlyCapture>,
}

/// A use of a variable for which Rust takes a value when it creates the closure, and not when it calls it.
#[derive(Clone)]
pub(super) struct EarlyCapture {
    slot: Slot,
    kind: EarlyCaptureKind,
    at: SourcePosition,
}

#[derive(Clone)]
enum EarlyCaptureKind {
    /// The variable is moved, unless this type is `Copy`.
    Whole(Type),
    /// A part of the variable is moved, unless this type is `Copy`.
    Part(Type),
    /// The closure follows the reference in this field of the variable.
    Reference(PlaceId),
}

impl<'a> TypeChecker<'a> {
    pub(super) fn check_closure(
        &mut self,
        closure: &'a syntax::Closure,
        expected: &Type,
        at: SourcePosition,
    ) -> Result<TypedExpr<'a>> {
        let mut types = closure
            .parameters
            .iter()
            .map(|(_, ty)| self.lower_body_type(ty))
            .collect::<Result<Vec<_>>>()?;
        let result = self.lower_body_type(&closure.result)?;
        types.push(result.clone());
        let ty = TypeHead::Function.with_arguments(&types);

        // Apply the expected type first, because the body usually needs it to know the types of the parameters.
        let fits = self.expect_type(&ty, expected, at);
        self.recover(fits, ())?;

        self.body.closures.push(ClosureScope {
            first_slot: self.body.slots,
            is_move: closure.is_move,
            ..ClosureScope::default()
        });
        let body = self.check_body(&closure.parameters, &types, &closure.body, &result)?;
        let body = self.probe(ProbeRole::Closure, at.line, body, &result);
        let scope = self.body.closures.pop().unwrap_or_default();
        if scope.is_move {
            self.move_into_closure(&scope.used, at);
        }
        let closure = self.finish_closure(scope, body);
        Ok(TypedExpr::temporary(Expr::Closure(closure.into()), ty))
    }

    /// Decides which variables a closure copies, and which it shares with the enclosing function.
    fn finish_closure(&mut self, scope: ClosureScope, body: Expr) -> Closure {
        let mut moved = Vec::new();
        for capture in &scope.taken {
            // The types of ranges don't tell whether they are `Copy`, and a `&mut` may only be reborrowed.
            if let EarlyCaptureKind::Whole(ty) = &capture.kind
                && !matches!(self.types.head(ty), RANGE | MUT_REF)
                && !self.is_copy(ty)
            {
                moved.push(capture.slot);
            }
        }

        let shares_frame = scope.mutated.iter().any(|slot| !moved.contains(slot));
        let mut captures = scope.used;
        if shares_frame {
            let is_only_read = |slot: &Slot| !scope.mutated.contains(slot) && !self.may_change_in_part(*slot);
            captures.retain(|slot| moved.contains(slot) || is_only_read(slot));
            let is_shared = |capture: &EarlyCapture| !captures.contains(&capture.slot);
            self.body
                .shared_captures
                .extend(scope.taken.into_iter().filter(is_shared));
        }
        Closure {
            first_argument: scope.first_slot,
            slots: self.body.slots,
            captures,
            shares_frame,
            consumes_captures: !moved.is_empty(),
            body,
        }
    }

    /// Whether other code may write to one field of a variable while a closure reads another. That write would be lost
    /// if the closure's copy stood in the variable's place.
    fn may_change_in_part(&self, slot: Slot) -> bool {
        self.body.variables.iter().any(|variable| {
            let has_no_fields = matches!(
                self.types.head(&variable.ty),
                TypeHead::Reference(_) | TypeHead::Function
            );
            variable.slot == slot && variable.is_mutable && !has_no_fields
        })
    }

    /// Records a use of a variable. Each enclosing closure captures the variable if it is declared outside
    /// that closure.
    pub(super) fn capture(&mut self, slot: Slot) {
        for closure in &mut self.body.closures {
            if slot < closure.first_slot && !closure.used.contains(&slot) {
                closure.used.push(slot);
            }
        }
    }

    /// Records that the variable in `slot` is mutated by the enclosing closures.
    pub(super) fn capture_mutably(&mut self, slot: Slot, at: SourcePosition) -> Result<()> {
        let innermost_first = self.body.closures.iter_mut().rev();
        for closure in innermost_first.take_while(|closure| slot < closure.first_slot) {
            if !closure.is_move {
                closure.mutated.push(slot);
            } else if self.body.scope.is_library {
                break;
            } else {
                // Reject a `move` closure that mutates a captured variable: copies of the closure would share that
                // variable in the interpreter, but not in Rust. The interpreter's library is exempt because it never
                // copies such a closure.
                return Err(at.not_covered("a `move` closure that changes its variables"));
            }
        }
        Ok(())
    }

    /// Records that the value in `place` is moved or copied.
    pub(super) fn capture_by_value(&mut self, place: PlaceId, ty: &Type) {
        let Some(slot) = self.body.moves.variable_of(place) else {
            return;
        };
        let kind = if self.body.moves.is_part(place) {
            EarlyCaptureKind::Part(ty.clone())
        } else {
            EarlyCaptureKind::Whole(ty.clone())
        };
        self.capture_early(slot, kind, self.body.at);
    }

    /// Records that the reference in `place` is followed.
    pub(super) fn capture_target(&mut self, place: Option<PlaceId>) {
        if let Some(place) = place
            && let Some(slot) = self.body.moves.variable_of(place)
            && self.body.moves.is_part(place)
        {
            self.capture_early(slot, EarlyCaptureKind::Reference(place), self.body.at);
        }
    }

    /// Records, for the closures around a `move` closure, that it takes these variables or parts of them.
    fn move_into_closure(&mut self, slots: &[Slot], at: SourcePosition) {
        if self.body.scope.is_library {
            return;
        }
        for &slot in slots {
            if let Some(variable) = self.body.variables.iter().find(|variable| variable.slot == slot) {
                self.capture_early(slot, EarlyCaptureKind::Part(variable.ty.clone()), at);
            }
        }
    }

    fn capture_early(&mut self, slot: Slot, kind: EarlyCaptureKind, at: SourcePosition) {
        let capture = EarlyCapture { slot, kind, at };
        for closure in &mut self.body.closures {
            if slot < closure.first_slot {
                closure.taken.push(capture.clone());
            }
        }
    }

    /// Returns an error if a closure shares a variable from which Rust would have taken a value. The types of the
    /// current function must all be known.
    pub(super) fn capture_error(&mut self) -> Option<Error> {
        for EarlyCapture { kind, at, .. } in take(&mut self.body.shared_captures) {
            let feature = match kind {
                EarlyCaptureKind::Whole(ty) | EarlyCaptureKind::Part(ty) if !self.is_copy(&ty) => {
                    "this move in a closure that changes a variable; move the value into a new variable first"
                }
                EarlyCaptureKind::Reference(place) if self.body.moves.is_assigned_later(place) => {
                    "a closure that changes a variable, and follows a reference that is replaced later"
                }
                _ => continue,
            };
            return Some(at.not_covered(feature));
        }
        None
    }
}
