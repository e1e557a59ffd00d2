//! Operators, casts and assignments.

use alloc::string::ToString;

use super::Checker;
use super::place::{Access, Typed};
use super::types::{BOOL, Head, ORDERING, Type};
use crate::error::{Position, Result};
use crate::integer::Arithmetic;
use crate::program::Expr;
use crate::syntax::{self, ExprKind, Mutability, Operator};
use crate::value::{Comparison, Value};

const TRUE: Expr = Expr::Constant(Value::Number(1));
const FALSE: Expr = Expr::Constant(Value::Number(0));

impl<'a> Checker<'a> {
    pub(super) fn star(&mut self, reference: &'a syntax::Expr, at: Position) -> Result<Typed<'a>> {
        let mut value = self.infer(reference)?;
        self.known(&value.ty, at)?;
        if !self.dereference(&mut value) {
            return Err(at.error(format!("`{}` is no reference: leave out the `*`", self.show(&value.ty))));
        }
        Ok(value)
    }

    /// Checks the operand of an operator that takes a reference as well as a value.
    fn operand(&mut self, operand: &'a syntax::Expr) -> Result<Typed<'a>> {
        let mut value = self.infer(operand)?;
        self.follow_references(&mut value)?;
        Ok(value)
    }

    pub(super) fn not(&mut self, operand: &'a syntax::Expr) -> Result<Typed<'a>> {
        let value = self.operand(operand)?;
        if value.ty.head.is_integer() {
            return self.operator_call(value, "not", None, operand.at);
        }
        self.expect(&value.ty, &BOOL.plain(), operand.at)?;
        Ok(Typed::value(Expr::branch(value.expr, FALSE, TRUE), value.ty))
    }

    pub(super) fn cast(&mut self, operand: &'a syntax::Expr, ty: &syntax::Type, at: Position) -> Result<Typed<'a>> {
        let (value, target) = (self.infer(operand)?, self.written(ty)?);
        if is_literal(operand) {
            self.types.unify(&value.ty, &target);
        }
        let source = self.resolved(&value.ty)?.head;
        if source.is_unknown() {
            self.demand(&value.ty, "Integer", at);
        }
        let is_plain_enum = self.items.definition(source).is_some_and(|definition| {
            definition.is_enum && definition.variants.iter().all(|variant| variant.fields.is_empty())
        });
        // The tags of `Ordering` aren't its numbers.
        let is_number = source.is_integer() || source.is_unknown() || (is_plain_enum && source != ORDERING);
        if !is_number || !(target.head.is_integer() || target.head.is_unknown()) {
            let (from, to) = (self.show(&value.ty), self.show(&target));
            return Err(at.error(format!("`{from}` can't be cast to `{to}`, or the interpreter doesn't cover that")));
        }
        Ok(Typed::value(Expr::Cast { operand: value.expr.into(), integer: self.integer(&target, at) }, target))
    }

    pub(super) fn binary(
        &mut self,
        operator: Operator,
        left: &'a syntax::Expr,
        right: &'a syntax::Expr,
        at: Position,
    ) -> Result<Typed<'a>> {
        match operator {
            Operator::Arithmetic(operator) => {
                let (one, other) = (self.operand(left)?, self.operand(right)?);
                let types = (one.ty.clone(), other.ty.clone());
                self.arithmetic(operator, one, other, at)
                    .inspect_err(|_| self.guess_operands((left, &types.0), (right, &types.1)))
            }
            Operator::Compare(comparison) => self.comparison(comparison, left, right, at),
            Operator::And | Operator::Or => {
                let (left, (right, _)) = (self.check(left, &BOOL.plain())?, self.branch(right, &BOOL.plain())?);
                let (then, otherwise) = if let Operator::And = operator { (right, FALSE) } else { (TRUE, right) };
                Ok(Typed::value(Expr::branch(left, then, otherwise), BOOL.plain()))
            }
            Operator::Assign => {
                let (slot, ty) = (self.new_slot(), self.types.fresh());
                let assignment = self.assignment(left, Expr::Variable(slot), &ty)?;
                Ok(Typed::value(Expr::Block(vec![Expr::set(slot, self.check(right, &ty)?), assignment]), Type::unit()))
            }
            Operator::Update(operator) => self.update(operator, left, right, at),
        }
    }

    fn arithmetic(
        &mut self,
        operator: Arithmetic,
        left: Typed<'a>,
        right: Typed<'a>,
        at: Position,
    ) -> Result<Typed<'a>> {
        let head = self.types.head(&left.ty);
        let is_logic = head == BOOL && matches!(operator, Arithmetic::BitAnd | Arithmetic::BitOr | Arithmetic::BitXor);
        if !head.is_integer() && !head.is_unknown() && !is_logic {
            return self.operator_call(left, &operator.to_string(), Some(right), at);
        }
        if let Arithmetic::Shl | Arithmetic::Shr = operator {
            self.demand(&right.ty, "Integer", at);
        } else {
            self.expect_same(&left.ty, &right.ty, at)?;
        }
        let (integer, operands) = (self.integer(&left.ty, at), [left.expr, right.expr].into());
        Ok(Typed::value(Expr::Arithmetic { operator, operands, integer, at }, left.ty))
    }

    fn expect_same(&mut self, left: &Type, right: &Type, at: Position) -> Result<()> {
        if self.types.unify(left, right) {
            return Ok(());
        }
        Err(at.error(format!("the left side is `{}`, but the right side is `{}`", self.show(left), self.show(right))))
    }

    fn comparison(
        &mut self,
        comparison: Comparison,
        left: &'a syntax::Expr,
        right: &'a syntax::Expr,
        at: Position,
    ) -> Result<Typed<'a>> {
        let sides = (left, right);
        let (mut left, mut right) = (self.infer(left)?, self.infer(right)?);
        let written = (left.ty.clone(), right.ty.clone());
        self.types.unify(&left.ty, &right.ty);
        let references = (self.follow_references(&mut left)?, self.follow_references(&mut right)?);
        // A `Vec` can be compared with an array or a `&[T]`, and a `String` with a `&str`.
        let is_mixed = left.ty.head != right.ty.head && (self.dereference(&mut left) | self.dereference(&mut right));
        if (references.0 != references.1 && !is_mixed) || !self.types.unify(&left.ty, &right.ty) {
            self.expect_same(&written.0, &written.1, at)
                .inspect_err(|_| self.guess_operands((sides.0, &written.0), (sides.1, &written.1)))?;
        }
        if let Comparison::Eq | Comparison::Ne = comparison {
            self.demand(&left.ty, "PartialEq", at);
        } else if self.items.definition_id("VectorClock", false).map(Head::Named) == Some(left.ty.head) {
            // The only type whose order is partial.
            let right = self.borrow(right, Mutability::Shared, at)?;
            return self.operator_call(left, &comparison.to_string(), Some(right), at);
        } else {
            self.demand(&left.ty, "PartialOrd", at);
        }
        Ok(Typed::value(Expr::Compare(comparison, [left.expr, right.expr].into()), BOOL.plain()))
    }

    fn assignee(&mut self, place: &'a syntax::Expr) -> Result<Typed<'a>> {
        let assignee = self.infer(place)?;
        if self.is_completing() {
            return Ok(assignee);
        }
        if assignee.access == Access::Temporary {
            return Err(place
                .at
                .error("only a variable, a field or an item can get a new value; to compare, write `==`"));
        }
        self.expect_mutable(&assignee, place.at)?;
        Ok(assignee)
    }

    /// Assigns a value of the type `ty` to a place, to a tuple of places, or to `_`.
    fn assignment(&mut self, place: &'a syntax::Expr, value: Expr, ty: &Type) -> Result<Expr> {
        match &*place.kind {
            ExprKind::Path(path) if path.as_name() == Some("_") => Ok(Expr::UNIT),
            ExprKind::Tuple(places) => {
                let (slot, types) = (self.new_slot(), self.types.several(places.len()));
                self.expect(&Head::Tuple.of(&types), ty, place.at)?;
                let mut steps = vec![Expr::set(slot, value)];
                for (index, (place, ty)) in places.iter().zip(&types).enumerate() {
                    steps.push(self.assignment(place, Expr::Field(Expr::Variable(slot).into(), index), ty)?);
                }
                Ok(Expr::Block(steps))
            }
            ExprKind::Array(_) | ExprKind::Struct { .. } => Err(place.at.not_covered("an assignment to this pattern")),
            _ => {
                let assignee = self.assignee(place)?;
                self.expect(&assignee.ty, ty, place.at)?;
                Ok(Expr::Assign([assignee.expr, value].into()))
            }
        }
    }

    /// Checks `place += operand`. As with Rust's integers, the operand is evaluated first.
    fn update(
        &mut self,
        operator: Arithmetic,
        place: &'a syntax::Expr,
        operand: &'a syntax::Expr,
        at: Position,
    ) -> Result<Typed<'a>> {
        let (written, place, operand) = (operand, self.assignee(place)?, self.operand(operand)?);
        let (address, right) = (self.new_slot(), self.new_slot());
        let target = || Expr::Deref(Expr::Variable(address).into());
        let (old, change) =
            (Typed::value(target(), place.ty.clone()), Typed::value(Expr::Variable(right), operand.ty.clone()));
        let new = self
            .arithmetic(operator, old, change, at)
            .inspect_err(|_| self.guess_conversion(written, &operand.ty, &place.ty))?;
        let steps = vec![
            Expr::set(right, operand.expr),
            Expr::set(address, Expr::Borrow(place.expr.into())),
            Expr::Assign([target(), self.coerce(new, &place.ty, at)?].into()),
        ];
        Ok(Typed::value(Expr::Block(steps), Type::unit()))
    }
}

/// Whether a cast gives its type to this operand, as in `5_000_000_000 as u64`.
fn is_literal(operand: &syntax::Expr) -> bool {
    match &*operand.kind {
        ExprKind::Integer(..) => true,
        ExprKind::Not(inner) => is_literal(inner),
        _ => false,
    }
}
