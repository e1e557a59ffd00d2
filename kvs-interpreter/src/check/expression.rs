//! The check of an expression, and those expressions that build a value.

use alloc::string::String;
use alloc::vec::Vec;

use super::Checker;
use super::call::{Callee, CalleeKind};
use super::lookup::Wanted;
use super::moves::Usage;
use super::place::Typed;
use super::types::{ARRAY, BOOL, CHAR, Head, SHARED, STR, Type};
use super::written::length_type;
use crate::error::{Position, Result};
use crate::program::Expr;
use crate::syntax::{self, ExprKind, Operator, Path, Variant};
use crate::value::Value;

/// The deepest expression. Chains of operators can make a tree deeper than the parser's recursion.
const DEPTH_MAX: u32 = 100;

impl<'a> Checker<'a> {
    /// Checks an expression that must have a type.
    pub(super) fn check(&mut self, expr: &'a syntax::Expr, expected: &Type) -> Result<Expr> {
        let value = self.expression(expr, expected)?;
        self.coerce_written(value, expected, expr)
    }

    /// The same for a value of which only some parts may be needed, so that it isn't moved or even used as a whole.
    pub(super) fn check_in_place(&mut self, expr: &'a syntax::Expr, expected: &Type) -> Result<Expr> {
        let value = self.expression(expr, expected)?;
        self.body.moves.set_usage(value.place, Usage::None);
        self.coerce_written(Typed { place: None, ..value }, expected, expr)
    }

    /// Checks an expression that may have any type.
    pub(super) fn infer(&mut self, expr: &'a syntax::Expr) -> Result<Typed<'a>> {
        let any = self.types.fresh();
        self.expression(expr, &any)
    }

    /// `expected` reaches the branches of an `if` and the parameters of a closure. The result may have another type.
    pub(super) fn expression(&mut self, expr: &'a syntax::Expr, expected: &Type) -> Result<Typed<'a>> {
        self.body.depth += 1;
        let value = if self.body.depth > DEPTH_MAX {
            Err(expr.at.not_covered("code that is nested so deeply"))
        } else {
            self.expression_inner(expr, expected)
        };
        self.body.depth -= 1;
        self.body.at = expr.at;
        let value = self.recover(value, Typed::value(Expr::UNIT, expected.clone()))?;
        Ok(self.probe_expression(expr, value))
    }

    fn expression_inner(&mut self, expr: &'a syntax::Expr, expected: &Type) -> Result<Typed<'a>> {
        let at = expr.at;
        let as_expected = |expr| Typed::value(expr, expected.clone());
        match &*expr.kind {
            ExprKind::Integer(number, suffix) => {
                let ty = suffix.map_or_else(|| self.types.fresh_integer(), |integer| Head::Integer(integer).plain());
                self.body.literals.push((*number, ty.clone(), at));
                Ok(Typed::value(Expr::Constant(Value::Number(*number)), ty))
            }
            ExprKind::Char(code) => Ok(Typed::value(Expr::Constant((*code).into()), CHAR.plain())),
            ExprKind::Text(text) => {
                Ok(Typed::value(Expr::Constant(Value::Text(text.as_str().into())), SHARED.around(&STR.plain())))
            }
            ExprKind::Path(path) => self.path(path, at),
            ExprKind::Tuple(parts) => self.tuple(parts, expected, at),
            ExprKind::Array(items) => self.array(items, expected, at),
            ExprKind::Repeat(item, length) => self.repeated(item, length, expected, at),
            ExprKind::Struct { path, fields, base } => self.structure(path, fields, base.as_ref(), expected, at),
            ExprKind::Field(owner, name) => self.field(owner, name, at),
            ExprKind::Index(list, index) => self.index(list, index, at),
            ExprKind::Call(function, arguments) => self.call(function, arguments, expected),
            ExprKind::Method(receiver, method, arguments) => {
                self.method_call(receiver, method, arguments, expected, at)
            }
            ExprKind::Closure(closure) => self.closure(closure, expected, at),
            ExprKind::Borrow(mutability, place) => {
                let place = self.infer(place)?;
                self.borrow(place, *mutability, at)
            }
            ExprKind::Deref(reference) => self.star(reference, at),
            ExprKind::Not(operand) => self.not(operand),
            ExprKind::Binary(Operator::Assign, left, _)
                if self.types.head(expected) == BOOL && !self.is_completing() =>
            {
                Err(self.assignment_as_condition(left, at))
            }
            ExprKind::Binary(operator, left, right) => self.binary(*operator, left, right, at),
            ExprKind::Cast(operand, ty) => self.cast(operand, ty, at),
            ExprKind::Try(operand) => self.question_mark(operand, at),
            ExprKind::Matches(pattern, value) => {
                let value = self.infer(value)?;
                let (value, pattern) = self.matched(value, pattern)?;
                Ok(Typed::value(Expr::Matches(value.into(), pattern.into()), BOOL.plain()))
            }
            ExprKind::Block(statements, tail, lines) => {
                self.block(statements, tail.as_ref(), lines, expected, at).map(as_expected)
            }
            ExprKind::Labeled(label, block) => self.labeled(label, block, expected).map(as_expected),
            ExprKind::If(condition, then, otherwise) => {
                self.conditional(condition, then, otherwise.as_ref(), expected, at).map(as_expected)
            }
            ExprKind::Match(value, arms) => self.arms(value, arms, expected, at).map(as_expected),
            ExprKind::Loop { label, items, body } => self.repeat(label.as_deref(), items.as_ref(), body, at),
            ExprKind::Break(label, value) => self.leave_loop(label.as_deref(), Some(value), at).map(as_expected),
            ExprKind::Continue(label) => self.leave_loop(label.as_deref(), None, at).map(as_expected),
            ExprKind::Return(value) => self.leave_function(value, expr).map(as_expected),
        }
    }

    fn tuple(&mut self, parts: &'a [syntax::Expr], hint: &Type, at: Position) -> Result<Typed<'a>> {
        let ty = Head::Tuple.of(&self.types.several(parts.len()));
        self.take_hint(&ty, hint);
        let parts = self.arguments(parts, &ty.arguments, at)?;
        Ok(Typed::value(Expr::Data(0, parts.into_iter().enumerate().collect(), None), ty))
    }

    fn array(&mut self, items: &'a [syntax::Expr], hint: &Type, at: Position) -> Result<Typed<'a>> {
        let ty = ARRAY.of(&[self.types.fresh(), length_type(items.len() as i128, at)?]);
        self.take_hint(&ty, hint);
        Ok(Typed::value(Expr::List(self.arguments(items, &vec![ty.inner().clone(); items.len()], at)?), ty))
    }

    fn repeated(
        &mut self,
        item: &'a syntax::Expr,
        length: &'a syntax::Expr,
        hint: &Type,
        at: Position,
    ) -> Result<Typed<'a>> {
        let ty = ARRAY.of(&[self.types.fresh(), self.length(length, &self.body.scope.clone())?]);
        self.take_hint(&ty, hint);
        let item = Typed::value(self.check(item, ty.inner())?, ty.inner().clone());
        let array = self.library_call(self.items.library_function("filled")?, vec![item], at)?;
        self.expect(&array.ty, &ty, at)?;
        Ok(array)
    }

    /// Returns the struct or the variant that a path names, with its type.
    pub(super) fn variant(&mut self, path: &'a Path, wanted: Wanted, at: Position) -> Result<(&'a Variant, Type)> {
        match self.resolve(path, wanted, at)? {
            Callee { kind: CalleeKind::Constructor(variant), result, .. } => Ok((variant, result)),
            _ => Err(at.error(format!("`{}` is neither a struct nor a variant", path.last.name))),
        }
    }

    fn structure(
        &mut self,
        path: &'a Path,
        given: &'a [(String, syntax::Expr)],
        base: Option<&'a syntax::Expr>,
        hint: &Type,
        at: Position,
    ) -> Result<Typed<'a>> {
        let (variant, ty) = self.variant(path, Wanted::Braced, at)?;
        self.take_hint(&ty, hint);
        let mut fields = Vec::new();
        for (name, value) in given {
            let (index, field_type) = self.field_of(&ty, variant, name, value.at)?;
            if fields.iter().any(|(earlier, _)| *earlier == index) {
                return Err(value.at.error(format!("field `{name}` specified more than once")));
            }
            fields.push((index, self.check(value, &field_type)?));
        }
        let missing = variant.fields.iter().find(|field| given.iter().all(|(name, _)| *name != field.name));
        let base = match (base, missing) {
            (Some(base), _) => Some(self.check_in_place(base, &ty)?.into()),
            (None, Some(field)) => {
                return Err(at.error(format!("missing field `{}` in initializer of `{}`", field.name, variant.name)));
            }
            (None, None) => None,
        };
        Ok(Typed::value(Expr::Data(variant.tag, fields, base), ty))
    }
}
