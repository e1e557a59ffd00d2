//! The part of the [`TypeChecker`] that checks assignments: `a = b`, the destructuring `(a, _) = pair`, and compound
//! forms such as `a += b`.
//!
//! The left side is checked first, because it determines the type of the right side. But Rust evaluates the right side
//! first. So the emitted code keeps the right side's value in a temporary slot, and any moves on the left side are
//! postponed until the right side has been checked.

use alloc::vec::Vec;

use super::TypeChecker;
use super::coercion::MutationKind;
use super::moves::{PlaceId, UseKind};
use super::place::{PlaceBase, TypedExpr};
use super::types::{Type, TypeHead};
use crate::error::{Result, SourcePosition};
use crate::operator::Arithmetic;
use crate::program::Expr;
use crate::syntax::{self, ExprKind, Mutability};

impl<'a> TypeChecker<'a> {
    /// Checks `left = right`.
    pub(super) fn check_assignment(
        &mut self,
        left: &'a syntax::Expr,
        right: &'a syntax::Expr,
    ) -> Result<TypedExpr<'a>> {
        let slot = self.new_slot();
        let ty = self.types.fresh();
        let start = self.body.moves.snapshot(slot);
        let mut places = Vec::new();
        let assignment = self.assign_to(left, Expr::Variable(slot), &ty, &mut places)?;

        let moves_of_left = self.body.moves.postpone(&start);
        let value = match &*left.kind {
            // A `_`, by itself or in a tuple, doesn't move the value that it matches.
            ExprKind::Tuple(_) => self.check_expr_in_place(right, &ty)?,
            ExprKind::Path(path) if path.as_name() == Some("_") => self.check_expr_in_place(right, &ty)?,
            _ => self.check_expr(right, &ty)?,
        };
        self.body.moves.resume(moves_of_left);

        for place in places {
            self.body.moves.note_assignment(place);
        }
        Ok(TypedExpr::temporary(
            Expr::Block(vec![Expr::set(slot, value), assignment]),
            Type::unit(),
        ))
    }

    /// Returns code that stores `value`, of the type `ty`, in a place, a tuple of places, or `_`. Adds each place that
    /// is written to `assigned`.
    fn assign_to(
        &mut self,
        place: &'a syntax::Expr,
        value: Expr,
        ty: &Type,
        assigned: &mut Vec<PlaceId>,
    ) -> Result<Expr> {
        match &*place.kind {
            ExprKind::Path(path) if path.as_name() == Some("_") => Ok(Expr::UNIT),
            ExprKind::Tuple(places) => {
                let slot = self.new_slot();
                let types = self.types.fresh_many(places.len());
                self.expect_type(&TypeHead::Tuple.with_arguments(&types), ty, place.at)?;

                let mut steps = vec![Expr::set(slot, value)];
                for (index, (place, ty)) in places.iter().zip(&types).enumerate() {
                    let field = Expr::Field(Expr::Variable(slot).into(), index);
                    steps.push(self.assign_to(place, field, ty, assigned)?);
                }
                Ok(Expr::Block(steps))
            }
            ExprKind::Array(_) | ExprKind::Struct { .. } => Err(place.at.not_covered("an assignment to this pattern")),
            _ => {
                let assignee = self.check_assignee(place)?;
                self.expect_type(&assignee.ty, ty, place.at)?;
                self.body.moves.set_use_kind(assignee.place, UseKind::Unread);
                if let Some(place) = assignee.place {
                    assigned.push(place);
                }
                Ok(Expr::Assign([assignee.expr, value].into()))
            }
        }
    }

    /// Checks an expression that is assigned to, which must be a mutable place.
    fn check_assignee(&mut self, place: &'a syntax::Expr) -> Result<TypedExpr<'a>> {
        let assignee = self.infer_expr(place)?;
        if self.is_completing() {
            return Ok(assignee);
        }
        if assignee.base == PlaceBase::Temporary {
            return Err(place
                .at
                .error("invalid left-hand side of assignment; to compare, write `==`"));
        }
        self.expect_mutable(&assignee, MutationKind::Assignment, place.at)?;
        Ok(assignee)
    }

    /// Checks `place += operand`, or the same with another operator.
    pub(super) fn check_compound_assignment(
        &mut self,
        operator: Arithmetic,
        place: &'a syntax::Expr,
        operand_syntax: &'a syntax::Expr,
        at: SourcePosition,
    ) -> Result<TypedExpr<'a>> {
        let start = self.body.moves.snapshot(self.body.slots);
        let place = self.check_assignee(place)?;
        let moves_of_place = self.body.moves.postpone(&start);
        let operand = self.infer_expr(operand_syntax)?;
        self.body.moves.resume(moves_of_place);

        // An overloaded operator is an ordinary method call, which evaluates the place first.
        if !self.is_built_in_operator(operator, &place.ty)? {
            let ty = place.ty.clone();
            let operand_type = operand.ty.clone();
            let place = self.borrow(place, Mutability::Mutable, at)?;
            let method = format!("{operator}_assign");
            return self
                .call_overloaded(&method, &ty, place, operand, at)
                .inspect_err(|_| self.suggest_conversion(operand_syntax, &operand_type, &ty));
        }

        // Expand to `right = operand; address = &mut place; *address = *address + right`, so that the place is
        // evaluated only once.
        let address = self.new_slot();
        let right = self.new_slot();
        let target = || Expr::Deref(Expr::Variable(address).into());
        let old = TypedExpr::temporary(target(), place.ty.clone());
        let change = TypedExpr::temporary(Expr::Variable(right), operand.ty.clone());
        let new = self
            .apply_arithmetic(operator, old, change, at)
            .inspect_err(|_| self.suggest_conversion(operand_syntax, &operand.ty, &place.ty))?;
        let steps = vec![
            Expr::set(right, operand.expr),
            Expr::set(address, Expr::Borrow(place.expr.into())),
            Expr::Assign([target(), self.coerce(new, &place.ty, at)?].into()),
        ];
        Ok(TypedExpr::temporary(Expr::Block(steps), Type::unit()))
    }
}
