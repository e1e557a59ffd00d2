//! The entry points for checking an expression, and the checks of tuple, array and struct literals.
//!
//! Types flow in both directions. The expected type is passed down as a hint, and the actual type comes back up in a
//! [`TypedExpr`]. Callers use [`TypeChecker::check_expr`] if the value must be coerced to the expected type, and
//! [`TypeChecker::infer_expr`] if they expect nothing.

use alloc::string::String;
use alloc::vec::Vec;

use super::TypeChecker;
use super::lookup::NameKind;
use super::lowering::length_type;
use super::moves::UseKind;
use super::place::TypedExpr;
use super::types::{ARRAY, BOOL, CHAR, SHARED_REF, STR, Type, TypeHead};
use super::writeback::IntegerLiteral;
use crate::error::{Result, SourcePosition};
use crate::program::Expr;
use crate::syntax::{self, ExprKind, Operator, Path};
use crate::value::Value;

/// The maximum nesting of expressions, which protects the stack. The parser's own limit isn't enough, because it builds
/// the deep tree for `1 + 1 + …` without recursion.
const DEPTH_MAX: u32 = 100;

impl<'a> TypeChecker<'a> {
    /// Checks an expression, and coerces it to the type `expected`.
    pub(super) fn check_expr(&mut self, expr: &'a syntax::Expr, expected: &Type) -> Result<Expr> {
        let value = self.check_expr_with_hint(expr, expected)?;
        self.coerce_or_suggest(value, expected, expr)
    }

    /// Like [`check_expr`](Self::check_expr), but doesn't count as a use or a move of the value. This is for code that
    /// may take only some of its fields, such as `..base` in a struct literal.
    pub(super) fn check_expr_in_place(&mut self, expr: &'a syntax::Expr, expected: &Type) -> Result<Expr> {
        let value = self.check_expr_with_hint(expr, expected)?;
        self.body.moves.set_use_kind(value.place, UseKind::Unread);
        self.coerce_or_suggest(value.untracked(), expected, expr)
    }

    /// Checks an expression that may have any type.
    pub(super) fn infer_expr(&mut self, expr: &'a syntax::Expr) -> Result<TypedExpr<'a>> {
        let any = self.types.fresh();
        self.check_expr_with_hint(expr, &any)
    }

    /// Checks an expression without coercing it, so the result may not have the type `expected`. That type only guides
    /// inference, for example in the branches of an `if` and the parameters of a closure.
    pub(super) fn check_expr_with_hint(&mut self, expr: &'a syntax::Expr, expected: &Type) -> Result<TypedExpr<'a>> {
        self.body.depth += 1;
        let value = if self.body.depth > DEPTH_MAX {
            Err(expr.at.not_covered("code that is nested so deeply"))
        } else {
            self.check_expr_kind(expr, expected)
        };
        self.body.depth -= 1;

        self.body.at = expr.at;
        let value = self.recover(value, TypedExpr::temporary(Expr::UNIT, expected.clone()))?;
        Ok(self.probe_expression(expr, value))
    }

    fn check_expr_kind(&mut self, expr: &'a syntax::Expr, expected: &Type) -> Result<TypedExpr<'a>> {
        let at = expr.at;
        let as_expected = |expr| TypedExpr::temporary(expr, expected.clone());
        match &*expr.kind {
            ExprKind::Integer(number, suffix) => {
                let ty = match suffix {
                    Some(integer) => TypeHead::Integer(*integer).to_type(),
                    None => self.types.fresh_integer(),
                };
                self.body.writeback.literals.push(IntegerLiteral {
                    value: *number,
                    ty: ty.clone(),
                    at,
                });
                Ok(TypedExpr::temporary(Expr::Constant(Value::Number(*number)), ty))
            }
            ExprKind::Char(code) => Ok(TypedExpr::temporary(Expr::Constant((*code).into()), CHAR.to_type())),
            ExprKind::Text(text) => {
                let literal = Expr::Constant(Value::Text(text.as_str().into()));
                Ok(TypedExpr::temporary(literal, SHARED_REF.wrap(&STR.to_type())))
            }
            ExprKind::Path(path) => self.check_path(path, at),
            ExprKind::Tuple(parts) => self.check_tuple(parts, expected, at),
            ExprKind::Array(items) => self.check_array(items, expected, at),
            ExprKind::Repeat(item, length) => self.check_array_repeat(item, length, expected, at),
            ExprKind::Struct { path, fields, base } => {
                self.check_struct_literal(path, fields, base.as_ref(), expected, at)
            }
            ExprKind::Field(owner, name) => self.check_field(owner, name, at),
            ExprKind::Index(list, index) => self.check_index(list, index, at),
            ExprKind::Call(function, arguments) => self.check_call(function, arguments, expected),
            ExprKind::Method(receiver, method, arguments) => {
                self.check_method_call(receiver, method, arguments, expected, at)
            }
            ExprKind::Closure(closure) => self.check_closure(closure, expected, at),
            ExprKind::Borrow(mutability, place) => {
                let place = self.infer_expr(place)?;
                self.borrow(place, *mutability, at)
            }
            ExprKind::Deref(reference) => self.check_deref(reference, at),
            ExprKind::Not(operand) => self.check_not(operand),
            ExprKind::Binary(Operator::Assign, left, _)
                if self.types.head(expected) == BOOL && !self.is_completing() =>
            {
                Err(self.assignment_in_condition_error(left, at))
            }
            ExprKind::Binary(operator, left, right) => self.check_binary(*operator, left, right, at),
            ExprKind::Cast(operand, ty) => self.check_cast(operand, ty, at),
            ExprKind::Try(operand) => self.check_try(operand, at),
            ExprKind::Matches(pattern, value) => {
                let value = self.infer_expr(value)?;
                let (value, pattern) = self.match_value(value, pattern)?;
                Ok(TypedExpr::temporary(
                    Expr::Matches(value.into(), pattern.into()),
                    BOOL.to_type(),
                ))
            }
            ExprKind::Block(statements, tail, lines) => self
                .check_block(statements, tail.as_ref(), lines, expected, at)
                .map(as_expected),
            ExprKind::Labeled(label, block) => self.check_labeled_block(label, block, expected).map(as_expected),
            ExprKind::If(condition, then, otherwise) => self
                .check_if(condition, then, otherwise.as_ref(), expected, at)
                .map(as_expected),
            ExprKind::Match(value, arms) => self.check_match(value, arms, expected, at).map(as_expected),
            ExprKind::Loop { label, items, body } => self.check_loop(label.as_deref(), items.as_ref(), body, at),
            ExprKind::Break(label, value) => self
                .check_break_or_continue(label.as_deref(), Some(value), at)
                .map(as_expected),
            ExprKind::Continue(label) => self
                .check_break_or_continue(label.as_deref(), None, at)
                .map(as_expected),
            ExprKind::Return(value) => self.check_return(value, expr).map(as_expected),
        }
    }

    fn check_tuple(&mut self, parts: &'a [syntax::Expr], hint: &Type, at: SourcePosition) -> Result<TypedExpr<'a>> {
        let ty = TypeHead::Tuple.with_arguments(&self.types.fresh_many(parts.len()));
        self.apply_hint(&ty, hint);
        let parts = self.check_arguments(parts, &ty.arguments, at)?;
        Ok(TypedExpr::temporary(
            Expr::Data {
                tag: 0,
                fields: parts.into_iter().enumerate().collect(),
                base: None,
            },
            ty,
        ))
    }

    fn check_array(&mut self, items: &'a [syntax::Expr], hint: &Type, at: SourcePosition) -> Result<TypedExpr<'a>> {
        let ty = ARRAY.with_arguments(&[self.types.fresh(), length_type(items.len() as i128, at)?]);
        self.apply_hint(&ty, hint);
        let item_types = vec![ty.inner().clone(); items.len()];
        let items = self.check_arguments(items, &item_types, at)?;
        Ok(TypedExpr::temporary(Expr::List(items), ty))
    }

    /// Checks `[item; length]`, which becomes a call of the library function `filled`.
    fn check_array_repeat(
        &mut self,
        item: &'a syntax::Expr,
        length: &'a syntax::Expr,
        hint: &Type,
        at: SourcePosition,
    ) -> Result<TypedExpr<'a>> {
        let ty = ARRAY.with_arguments(&[self.types.fresh(), self.lower_length(length, &self.body.scope.clone())?]);
        self.apply_hint(&ty, hint);

        let item = TypedExpr::temporary(self.check_expr(item, ty.inner())?, ty.inner().clone());
        let array = self.call_library(self.items.library_function("filled")?, vec![item], at)?;
        self.expect_type(&array.ty, &ty, at)?;
        Ok(array)
    }

    /// Checks `Path { given…, ..base }`.
    fn check_struct_literal(
        &mut self,
        path: &'a Path,
        given: &'a [(String, syntax::Expr)],
        base: Option<&'a syntax::Expr>,
        hint: &Type,
        at: SourcePosition,
    ) -> Result<TypedExpr<'a>> {
        let (variant, ty) = self.resolve_variant(path, NameKind::Braced, at)?;
        self.apply_hint(&ty, hint);

        let mut fields = Vec::new();
        for (name, value) in given {
            let (index, field_type) = self.lookup_variant_field(&ty, variant, name, value.at)?;
            if fields.iter().any(|(earlier, _)| *earlier == index) {
                return Err(value.at.error(format!("field `{name}` specified more than once")));
            }
            fields.push((index, self.check_expr(value, &field_type)?));
        }

        let missing = variant
            .fields
            .iter()
            .find(|field| given.iter().all(|(name, _)| *name != field.name));
        let base = match (base, missing) {
            (Some(base), _) => Some(self.check_expr_in_place(base, &ty)?.into()),
            (None, Some(field)) => {
                return Err(at.error(format!(
                    "missing field `{}` in initializer of `{}`",
                    field.name, variant.name
                )));
            }
            (None, None) => None,
        };
        Ok(TypedExpr::temporary(
            Expr::Data {
                tag: variant.tag,
                fields,
                base,
            },
            ty,
        ))
    }
}
