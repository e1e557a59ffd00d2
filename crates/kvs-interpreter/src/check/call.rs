//! The part of the [`TypeChecker`] that checks calls of functions, tuple constructors and closures.
//!
//! A call first instantiates its target as a [`Callee`], with inference variables for the type arguments. The expected
//! type of the result is applied next, so that it can guide inference in the arguments. Then the arguments are checked
//! from left to right, and the call is emitted.

use alloc::vec::Vec;

use super::items::{ItemRef, Trait};
use super::lookup::NameKind;
use super::lowering::Signature;
use super::place::TypedExpr;
use super::types::{ITERATOR, Type, TypeHead};
use super::{FnInstance, TypeChecker};
use crate::error::{Result, SourcePosition};
use crate::program::Expr;
use crate::syntax::{self, ExprKind, Function, FunctionKind, Variant};

/// A function or a constructor, with its signature instantiated for one call.
pub(super) struct Callee<'a> {
    pub(super) kind: CalleeKind<'a>,
    pub(super) parameters: Vec<Type>,
    pub(super) result: Type,
}

pub(super) enum CalleeKind<'a> {
    Function(FnInstance<'a>),
    Constructor(&'a Variant),
}

impl Callee<'_> {
    /// Whether this is a `const`, a unit struct or a unit variant, which are all used without parentheses.
    pub(super) fn is_constant(&self) -> bool {
        match &self.kind {
            CalleeKind::Function(instance) => instance.function.syntax.kind == FunctionKind::Constant,
            CalleeKind::Constructor(variant) => variant.fields.is_empty(),
        }
    }

    /// Returns the signature as a function type.
    pub(super) fn into_type(mut self) -> Type {
        self.parameters.push(self.result);
        TypeHead::Function.with_arguments(&self.parameters)
    }
}

impl<'a> TypeChecker<'a> {
    /// Checks `function(given…)`.
    pub(super) fn check_call(
        &mut self,
        function: &'a syntax::Expr,
        given: &'a [syntax::Expr],
        hint: &Type,
    ) -> Result<TypedExpr<'a>> {
        let at = function.at;
        if let ExprKind::Path(path) = &*function.kind
            && !self
                .body
                .variables
                .iter()
                .any(|variable| Some(variable.name) == path.as_name())
        {
            let callee = self.resolve_path(path, NameKind::Function, at)?;
            if callee.is_constant() {
                let name = &path.last.name;
                return Err(at.error(format!("expected function, found `{name}`; leave out the parentheses")));
            }
            if let Some(comparison) = self.equality_operator(&callee)
                && let [receiver, other] = given
            {
                let receiver = self.check_expr(receiver, &callee.parameters[0])?;
                return self.check_equality_call(comparison, callee, receiver, other, at);
            }
            self.apply_hint(&callee.result, hint);
            let arguments = self.check_arguments(given, &callee.parameters, at)?;
            return self.finish_call(callee, arguments, at);
        }

        // Anything else, including a variable, has to evaluate to a closure.
        let mut closure = self.infer_expr(function)?;
        self.follow_pointers(&mut closure)?;
        let (TypeHead::Function, [parameters @ .., result]) = (closure.ty.head, &*closure.ty.arguments) else {
            return Err(at.error(format!("expected function, found `{}`", self.type_name(&closure.ty))));
        };
        let arguments = self.check_arguments(given, parameters, at)?;
        Ok(TypedExpr::temporary(
            Expr::CallClosure(closure.expr.into(), arguments),
            result.clone(),
        ))
    }

    /// Returns an instance of a function with fresh inference variables as its type arguments.
    pub(super) fn fresh_instance(&mut self, function: ItemRef<'a, Function>, at: SourcePosition) -> FnInstance<'a> {
        FnInstance {
            function,
            arguments: self.types.fresh_many(function.syntax.generics.names.len()),
            at,
        }
    }

    /// Prepares a call of `instance`: computes its parameter and result types, and records its trait bounds to be
    /// proved later.
    pub(super) fn instantiate(&mut self, instance: FnInstance<'a>) -> Result<Callee<'a>> {
        let scope = self.scope_of(&instance)?;
        let Signature { parameters, result } = self.lower_signature(instance.function.syntax, &scope)?;
        self.require_bounds(&instance.function.syntax.generics, &scope, instance.at)?;
        Ok(Callee {
            kind: CalleeKind::Function(instance),
            parameters,
            result,
        })
    }

    /// Returns the constructor of a variant of the type `result`. Its parameters are the variant's fields.
    pub(super) fn instantiate_constructor(
        &mut self,
        result: Type,
        variant: &'a Variant,
        at: SourcePosition,
    ) -> Result<Callee<'a>> {
        if self.items.is_user_type(result.head) && !result.arguments.is_empty() {
            self.body.writeback.constructed.push((result.clone(), at));
        }
        let parameters = self.field_types(&result, variant)?;
        Ok(Callee {
            kind: CalleeKind::Constructor(variant),
            parameters,
            result,
        })
    }

    /// Tries to unify `result`, the type of an expression, with the expected type `hint`, before the expression's
    /// operands are checked. Does nothing if `hint` is a reference or an iterator, because other types can be coerced
    /// to those.
    pub(super) fn apply_hint(&mut self, result: &Type, hint: &Type) {
        if !matches!(self.types.head(hint), TypeHead::Reference(_) | ITERATOR) {
            self.types.unify(result, hint);
        }
    }

    /// Checks the `given` arguments against the `types` of the parameters.
    pub(super) fn check_arguments(
        &mut self,
        given: &'a [syntax::Expr],
        types: &[Type],
        at: SourcePosition,
    ) -> Result<Vec<Expr>> {
        if given.len() != types.len() && !self.is_completing() {
            return Err(self.argument_count_error(given, types, at));
        }
        let arguments = given
            .iter()
            .zip(types)
            .map(|(argument, ty)| self.check_expr(argument, ty))
            .collect::<Result<_>>()?;
        self.solve_pending()?;
        Ok(arguments)
    }

    /// Emits a call whose arguments are already checked.
    pub(super) fn finish_call(
        &mut self,
        callee: Callee<'a>,
        arguments: Vec<Expr>,
        at: SourcePosition,
    ) -> Result<TypedExpr<'a>> {
        let expr = match callee.kind {
            CalleeKind::Function(instance) => self.emit_call(instance, arguments),
            CalleeKind::Constructor(variant) => {
                self.expect_tuple(variant, at)?;
                Expr::Data {
                    tag: variant.tag,
                    fields: arguments.into_iter().enumerate().collect(),
                    base: None,
                }
            }
        };
        Ok(TypedExpr::temporary(expr, callee.result))
    }

    /// Checks that the current code may write a variant in tuple form, as `Name(…)`.
    pub(super) fn expect_tuple(&self, variant: &Variant, at: SourcePosition) -> Result<()> {
        let Variant { name, fields, .. } = variant;
        match fields.first() {
            Some(field) if !field.is_public && !self.body.scope.is_library => {
                Err(at.error(format!("the fields of `{name}` are private")))
            }
            Some(field) if field.name != "0" => Err(at.error(format!(
                "`{name}` has fields with names: write `{name} {{ {}, .. }}`",
                field.name
            ))),
            _ => Ok(()),
        }
    }

    /// Emits an implicit call of a library function, such as the `From::from` behind a `?`.
    pub(super) fn call_library(
        &mut self,
        function: ItemRef<'a, Function>,
        values: Vec<TypedExpr<'a>>,
        at: SourcePosition,
    ) -> Result<TypedExpr<'a>> {
        let instance = self.fresh_instance(function, at);
        let callee = self.instantiate(instance)?;
        let mut arguments = Vec::new();
        for (value, parameter) in values.into_iter().zip(&callee.parameters) {
            arguments.push(self.coerce(value, parameter, at)?);
            // This argument may narrow the call to one `impl`, which determines what the next argument is coerced to.
            self.solve_pending()?;
        }
        self.finish_call(callee, arguments, at)
    }

    /// Returns a function that one of the library's traits declares.
    pub(super) fn trait_function(&self, name: &str, at: SourcePosition) -> Result<ItemRef<'a, Function>> {
        let is_declared = |function: &ItemRef<'a, Function>| {
            Trait::declaring(*function).is_some_and(|trait_ref| trait_ref.is_library)
        };
        self.items
            .functions_named(name)
            .find(is_declared)
            .ok_or_else(|| at.not_covered("this operator for this type"))
    }
}
