//! The part of the [`TypeChecker`] that checks unary and binary operators, and casts.
//!
//! The interpreter computes directly with integers and `bool`. Arithmetic on any other type becomes a call of the
//! operator's trait method, such as `Add::add`. The logical operators `!`, `&&` and `||` become branches.

use alloc::string::ToString;

use super::TypeChecker;
use super::call::{Callee, CalleeKind};
use super::items::Trait;
use super::moves::UseKind;
use super::place::TypedExpr;
use super::types::{ARRAY, BOOL, CHAR, DEQUE, ORDERING, SLICE, STR, STRING, Type, TypeHead, VEC};
use crate::error::{Result, SourcePosition};
use crate::integer::Integer;
use crate::operator::{Arithmetic, ComparisonOp};
use crate::program::Expr;
use crate::syntax::{self, ExprKind, Operator};
use crate::value::Value;

const TRUE: Expr = Expr::Constant(Value::Number(1));
const FALSE: Expr = Expr::Constant(Value::Number(0));

impl<'a> TypeChecker<'a> {
    /// Checks `*reference`.
    pub(super) fn check_deref(&mut self, reference: &'a syntax::Expr, at: SourcePosition) -> Result<TypedExpr<'a>> {
        let mut value = self.infer_expr(reference)?;
        self.resolve_type(&value.ty, at)?;
        if !self.dereference(&mut value) {
            let ty = self.type_name(&value.ty);
            return Err(at.error(format!("type `{ty}` cannot be dereferenced; leave out the `*`")));
        }
        Ok(value)
    }

    /// Checks `!operand`, which is bitwise for an integer and logical for a `bool`.
    pub(super) fn check_not(&mut self, operand: &'a syntax::Expr) -> Result<TypedExpr<'a>> {
        let mut value = self.infer_expr(operand)?;
        self.follow_references(&mut value)?;
        if value.ty.head.is_integer() {
            return self.call_operator_method(value, "not", None, operand.at);
        }
        self.expect_type(&value.ty, &BOOL.to_type(), operand.at)?;
        Ok(TypedExpr::temporary(Expr::branch(value.expr, FALSE, TRUE), value.ty))
    }

    /// Checks `operand as ty`. The target must be an integer type, except in `u8 as char`.
    pub(super) fn check_cast(
        &mut self,
        operand: &'a syntax::Expr,
        ty: &'a syntax::Type,
        at: SourcePosition,
    ) -> Result<TypedExpr<'a>> {
        let value = self.infer_expr(operand)?;
        let target = self.lower_body_type(ty)?;
        // `u8 as char` needs no code, because a `char` is represented by its code point.
        if target.head == CHAR && self.types.unify(&value.ty, &TypeHead::Integer(Integer::U8).to_type()) {
            return Ok(TypedExpr::temporary(value.expr, target));
        }

        if is_literal(operand) {
            self.types.unify(&value.ty, &target);
        }
        let source = self.try_resolve_type(&value.ty)?.head;
        if source.is_unknown() {
            self.require_trait(&value.ty, "Integer", None, at)?;
        }
        let is_valid_target = target.head.is_integer() || target.head.is_unknown();
        if !self.casts_to_integer(source) || !is_valid_target {
            let from = self.type_name(&value.ty);
            let to = self.type_name(&target);
            return Err(at.error(format!(
                "casting `{from}` as `{to}` is invalid, or the interpreter doesn't cover it"
            )));
        }

        let integer = self.reserve_integer(&target, at);
        Ok(TypedExpr::temporary(
            Expr::Cast {
                operand: value.expr.into(),
                integer,
            },
            target,
        ))
    }

    fn casts_to_integer(&self, source: TypeHead) -> bool {
        let is_fieldless_enum = self.items.definition(source).is_some_and(|definition| {
            definition.is_enum && definition.variants.iter().all(|variant| variant.fields.is_empty())
        });
        // An `Ordering` can't be cast, because the interpreter numbers its variants from 0, but Rust from -1.
        source.is_integer() || source.is_unknown() || source == CHAR || (is_fieldless_enum && source != ORDERING)
    }

    pub(super) fn check_binary(
        &mut self,
        operator: Operator,
        left: &'a syntax::Expr,
        right: &'a syntax::Expr,
        at: SourcePosition,
    ) -> Result<TypedExpr<'a>> {
        match operator {
            Operator::Arithmetic(operator) => {
                let left_value = self.infer_expr(left)?;
                let right_value = self.infer_expr(right)?;
                let left_type = left_value.ty.clone();
                let right_type = right_value.ty.clone();
                self.apply_arithmetic(operator, left_value, right_value, at)
                    .inspect_err(|_| self.suggest_for_operands(left, &left_type, right, &right_type))
            }
            Operator::Compare(comparison) => self.check_comparison(comparison, left, right, at),
            Operator::And | Operator::Or => {
                let left = self.check_expr(left, &BOOL.to_type())?;
                let right = self.check_skippable(right, &BOOL.to_type())?;
                let (then, otherwise) = if let Operator::And = operator {
                    (right, FALSE)
                } else {
                    (TRUE, right)
                };
                Ok(TypedExpr::temporary(
                    Expr::branch(left, then, otherwise),
                    BOOL.to_type(),
                ))
            }
            Operator::Assign => self.check_assignment(left, right),
            Operator::Update(operator) => self.check_compound_assignment(operator, left, right, at),
        }
    }

    /// Applies an arithmetic or bitwise operator to operands that are already checked.
    pub(super) fn apply_arithmetic(
        &mut self,
        operator: Arithmetic,
        mut left: TypedExpr<'a>,
        mut right: TypedExpr<'a>,
        at: SourcePosition,
    ) -> Result<TypedExpr<'a>> {
        if !self.is_built_in_operator(operator, &left.ty)? || !self.is_built_in_operator(operator, &right.ty)? {
            return self.call_overloaded(&operator.to_string(), &left.ty.clone(), left, right, at);
        }

        self.follow_references(&mut left)?;
        self.follow_references(&mut right)?;
        // Only a shift allows two different integer types.
        if let Arithmetic::Shl | Arithmetic::Shr = operator {
            self.require_trait(&right.ty, "Integer", None, at)?;
        } else {
            self.expect_same_operand_types(&left.ty, &right.ty, at)?;
        }

        let integer = self.reserve_integer(&left.ty, at);
        let operands = [left.expr, right.expr].into();
        Ok(TypedExpr::temporary(
            Expr::Arithmetic {
                operator,
                operands,
                integer,
                at,
            },
            left.ty,
        ))
    }

    /// Whether the operator is built in for this type. A type that is still unknown is assumed to be an integer.
    pub(super) fn is_built_in_operator(&mut self, operator: Arithmetic, ty: &Type) -> Result<bool> {
        let head = self.try_resolve_type(&self.types.peel_refs(ty))?.head;
        let is_logic = head == BOOL && matches!(operator, Arithmetic::BitAnd | Arithmetic::BitOr | Arithmetic::BitXor);
        Ok(head.is_integer() || head.is_unknown() || is_logic)
    }

    /// Calls the trait method of an overloaded operator, such as `add_assign`. `ty` is the `Self` of that trait.
    pub(super) fn call_overloaded(
        &mut self,
        name: &str,
        ty: &Type,
        left: TypedExpr<'a>,
        right: TypedExpr<'a>,
        at: SourcePosition,
    ) -> Result<TypedExpr<'a>> {
        let function = self.trait_function(name, at)?;
        let trait_ref = Trait::declaring(function);
        let types = [ty.clone(), right.ty.clone()];
        let mut fitting = self.matching_impls(&types[..1], 0, &|_, candidate| Some(candidate.trait_ref) == trait_ref);
        // If the left operand's type has only one `impl` of this operator, a reference on the right can be coerced to
        // fit it, such as `&String` to `&str`. Otherwise, look for an `impl` that matches both types exactly.
        if fitting.len() != 1 || !matches!(self.types.head(&right.ty), TypeHead::Reference(_)) {
            fitting = self.matching_impls(&types, 0, &|_, candidate| Some(candidate.trait_ref) == trait_ref);
        }

        if fitting.is_empty() {
            let left = self.type_name(ty);
            let right = self.type_name(&right.ty);
            let problem = match name {
                "add" => format!("cannot add `{right}` to `{left}`"),
                "sub" => format!("cannot subtract `{right}` from `{left}`"),
                "mul" => format!("cannot multiply `{left}` by `{right}`"),
                "div" => format!("cannot divide `{left}` by `{right}`"),
                _ => format!(
                    "this operator cannot be applied to `{left}` and `{right}`, or the interpreter doesn't cover it"
                ),
            };
            let hint = match (left.trim_start_matches('&'), right.trim_start_matches('&')) {
                ("Span" | "Time", "Span" | "Time") => "; convert both to numbers with `.as_us()`",
                ("Duration", "Duration") => "; convert both to numbers with `.as_micros()`",
                _ => "",
            };
            return Err(at.error(problem + hint));
        }
        self.call_library(function, vec![left, right], at)
    }

    /// Unifies the types of two operands, or reports both in an error.
    fn expect_same_operand_types(&mut self, left: &Type, right: &Type, at: SourcePosition) -> Result<()> {
        if self.types.unify(left, right) {
            return Ok(());
        }

        let left = self.type_name(left);
        let right = self.type_name(right);
        // `NodeId` and `ReplicaId` both identify a server, so they are easy to mix up.
        let hint = match (left.trim_start_matches('&'), right.trim_start_matches('&')) {
            ("NodeId", "ReplicaId") | ("ReplicaId", "NodeId") => {
                "; use the replica's `.node`, or get `ReplicaId`s from a clock's `.iter()`"
            }
            _ => "",
        };
        Err(at.error(format!(
            "mismatched types: the left side is `{left}`, but the right side is `{right}`{hint}"
        )))
    }

    fn check_comparison(
        &mut self,
        comparison: ComparisonOp,
        left_syntax: &'a syntax::Expr,
        right_syntax: &'a syntax::Expr,
        at: SourcePosition,
    ) -> Result<TypedExpr<'a>> {
        let mut left = self.infer_expr(left_syntax)?;
        // Most types can be compared only with themselves, so the left type is a good hint for the right side.
        let head = self.types.head(&left.ty);
        let mut right = if equals_other_types(head) || matches!(head, TypeHead::Reference(_)) {
            self.infer_expr(right_syntax)?
        } else {
            self.check_expr_with_hint(right_syntax, &left.ty)?
        };

        let left_type = left.ty.clone();
        let right_type = right.ty.clone();
        self.unify_operands(&mut left, &mut right, at)
            .inspect_err(|_| self.suggest_for_operands(left_syntax, &left_type, right_syntax, &right_type))?;
        self.emit_comparison(comparison, left, right, at)
    }

    /// Returns `==` or `!=` if user code calls `PartialEq::eq` or `PartialEq::ne`.
    pub(super) fn equality_operator(&self, callee: &Callee<'a>) -> Option<ComparisonOp> {
        let CalleeKind::Function(instance) = &callee.kind else {
            return None;
        };
        if self.body.scope.is_library || !Trait::declaring(instance.function)?.is_library {
            return None;
        }
        match instance.function.syntax.name.as_str() {
            "eq" => Some(ComparisonOp::Eq),
            "ne" => Some(ComparisonOp::Ne),
            _ => None,
        }
    }

    /// Checks a call of `eq` or `ne`, whose first argument is already checked.
    ///
    /// The library's `PartialEq` compares only values of one type. So for strings and lists, the call follows the rules
    /// of the operator, which allow `name.eq("n1")` for a `String`.
    pub(super) fn check_equality_call(
        &mut self,
        comparison: ComparisonOp,
        callee: Callee<'a>,
        receiver: Expr,
        other: &'a syntax::Expr,
        at: SourcePosition,
    ) -> Result<TypedExpr<'a>> {
        let owner = self.types.peel_refs(&callee.parameters[0]);
        if !equals_other_types(owner.head) || self.is_generic(&owner) {
            let other = self.check_expr(other, &callee.parameters[1])?;
            self.solve_pending()?;
            return self.finish_call(callee, vec![receiver, other], at);
        }

        let mut left = TypedExpr::temporary(receiver, callee.parameters[0].clone());
        let mut right = self.infer_expr(other)?;
        if !matches!(self.types.head(&right.ty), TypeHead::Reference(_)) {
            self.expect_type(&right.ty, &callee.parameters[1], other.at)
                .inspect_err(|_| self.suggest_conversion(other, &right.ty, &callee.parameters[1]))?;
        }
        self.unify_operands(&mut left, &mut right, at)?;
        self.emit_comparison(comparison, left, right, at)
    }

    /// Strips the references from the operands of a comparison. Fails if their types can't be compared.
    fn unify_operands(
        &mut self,
        left: &mut TypedExpr<'a>,
        right: &mut TypedExpr<'a>,
        at: SourcePosition,
    ) -> Result<()> {
        // Save the original types for error messages, because the code below strips their references.
        let left_type = left.ty.clone();
        let right_type = right.ty.clone();
        // Unify the two types only to help inference. A failure isn't an error: `String` and `&str` differ, but can be
        // compared.
        self.types.unify(&left.ty, &right.ty);
        let left_depth = self.follow_references(left)?;
        let right_depth = self.follow_references(right)?;
        if self.are_comparable(&left.ty, &right.ty, left_depth == right_depth) {
            return Ok(());
        }
        self.expect_same_operand_types(&left_type, &right_type, at)
    }

    fn emit_comparison(
        &mut self,
        comparison: ComparisonOp,
        left: TypedExpr<'a>,
        right: TypedExpr<'a>,
        at: SourcePosition,
    ) -> Result<TypedExpr<'a>> {
        // A comparison only borrows its operands.
        self.body.moves.set_use_kind(left.place, UseKind::Borrow);
        self.body.moves.set_use_kind(right.place, UseKind::Borrow);

        let trait_name = if let ComparisonOp::Eq | ComparisonOp::Ne = comparison {
            "PartialEq"
        } else {
            "PartialOrd"
        };
        self.require_trait(&left.ty, trait_name, Some(comparison), at)?;
        let function = self.reserve_comparison(comparison, left.ty, at);
        let operands = [left.expr, right.expr].into();
        Ok(TypedExpr::temporary(
            Expr::Compare {
                comparison,
                operands,
                function,
            },
            BOOL.to_type(),
        ))
    }

    /// Whether values of two types can be compared, unifying the types as far as needed. They don't have to be equal: a
    /// `Vec<String>` can be compared with a `[&str; 2]`.
    ///
    /// The caller must strip the outer references from both types. `have_same_depth` says whether it stripped the same
    /// number from each.
    fn are_comparable(&mut self, left: &Type, right: &Type, have_same_depth: bool) -> bool {
        let is_mixed = left.head != right.head;
        match (left.head, right.head) {
            (STR | STRING, STR | STRING) => is_mixed || have_same_depth,
            (SLICE | ARRAY | VEC | DEQUE, SLICE | ARRAY | VEC | DEQUE) if is_mixed || have_same_depth => {
                let left_item = self.types.peel_shared_refs(left.inner());
                let right_item = self.types.peel_shared_refs(right.inner());
                self.types.unify(left.inner(), right.inner())
                    || (self.types.try_visit(0) && self.are_comparable(&left_item, &right_item, false))
            }
            _ => have_same_depth && self.types.unify(left, right),
        }
    }
}

/// Whether values of this type can equal those of another, as a `String` can equal a `str`.
fn equals_other_types(head: TypeHead) -> bool {
    matches!(head, STRING | STR | SLICE | ARRAY | VEC | DEQUE)
}

/// Whether the operand of a cast is a literal that takes on the target type, as in `5_000_000_000 as u64`.
fn is_literal(operand: &syntax::Expr) -> bool {
    match &*operand.kind {
        ExprKind::Integer(..) => true,
        ExprKind::Not(inner) => is_literal(inner),
        _ => false,
    }
}
