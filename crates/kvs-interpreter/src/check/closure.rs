//! The part of the [`TypeChecker`] that checks closures, and works out which variables they capture.
//!
//! A closure numbers its variables together with those of the enclosing function, so a variable is captured if its slot
//! comes before the closure's first slot. A closure that only reads its captures gets copies of them. A closure that
//! mutates a borrowed variable runs in the frame of the enclosing function instead.

use alloc::vec::Vec;

use super::TypeChecker;
use super::place::TypedExpr;
use super::types::{Type, TypeHead};
use crate::error::{Result, SourcePosition};
use crate::program::{Closure, Expr, ProbeRole, Slot};
use crate::syntax;

/// A closure that is being checked.
pub(super) struct ClosureScope {
    /// The slot of the closure's first variable. Variables in earlier slots are declared outside the closure.
    first_slot: Slot,
    is_move: bool,
    captures: Captures,
}

/// How a closure gets at the variables of the enclosing code.
enum Captures {
    /// The closure gets its own copies of these variables.
    Copied(Vec<Slot>),
    /// The closure runs in the enclosing frame, because it mutates a variable there.
    SharedFrame,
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

        let first_slot = self.body.slots;
        self.body.closures.push(ClosureScope {
            first_slot,
            is_move: closure.is_move,
            captures: Captures::Copied(Vec::new()),
        });
        let body = self.check_body(&closure.parameters, &types, &closure.body, &result)?;
        let body = self.probe(ProbeRole::Closure, at.line, body, &result);
        let captures = self.body.closures.pop().and_then(|scope| match scope.captures {
            Captures::Copied(slots) => Some(slots),
            Captures::SharedFrame => None,
        });
        let closure = Closure {
            first_argument: first_slot,
            slots: self.body.slots,
            captures,
            body,
        };
        Ok(TypedExpr::temporary(Expr::Closure(closure.into()), ty))
    }

    /// Records a use of a variable. Each enclosing closure captures the variable if it is declared outside
    /// that closure.
    pub(super) fn capture(&mut self, slot: Slot) {
        for closure in &mut self.body.closures {
            if let Captures::Copied(captures) = &mut closure.captures
                && slot < closure.first_slot
                && !captures.contains(&slot)
            {
                captures.push(slot);
            }
        }
    }

    /// Records that the variable in `slot` is mutated. The enclosing closures that borrow it must then share the outer
    /// stack frame instead of working on a copy.
    pub(super) fn capture_mutably(&mut self, slot: Slot, at: SourcePosition) -> Result<()> {
        let innermost_first = self.body.closures.iter_mut().rev();
        for closure in innermost_first.take_while(|closure| slot < closure.first_slot) {
            if !closure.is_move {
                closure.captures = Captures::SharedFrame;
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
}
