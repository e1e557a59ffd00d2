//! The part of the [`TypeChecker`] that resolves a path in an expression or a pattern, such as `max`, `Some`,
//! `Vec::<u8>::new` or `Default::default`.
//!
//! Unless it names a variable, such a path resolves to a [`Callee`]. That includes constants and unit variants, which
//! are treated as calls without arguments. Type arguments start as inference variables, which a turbofish then binds.

use alloc::vec::Vec;

use super::call::{Callee, CalleeKind};
use super::items::{Resolution, Trait};
use super::lookup::{NameKind, Namespace};
use super::place::TypedExpr;
use super::types::{Type, TypeHead, USIZE};
use super::{FnInstance, TypeChecker};
use crate::error::{Result, SourcePosition};
use crate::program::{Closure, Expr};
use crate::syntax::{Path, PathOwner, PathSegment, TypeKind, Variant};
use crate::value::Value;

impl<'a> TypeChecker<'a> {
    /// Checks a path that is used as a value, and not called.
    pub(super) fn check_path(&mut self, path: &'a Path, at: SourcePosition) -> Result<TypedExpr<'a>> {
        if let Some(name) = path.as_name() {
            if let Some(variable) = self.use_variable(name, at) {
                return Ok(variable);
            }
            // A const generic parameter, such as the `N` of `[T; N]`.
            if let Some(Type {
                head: TypeHead::Length(length),
                ..
            }) = self.body.scope.parameter(name)
            {
                return Ok(TypedExpr::temporary(
                    Expr::Constant(Value::Number((*length).into())),
                    USIZE.to_type(),
                ));
            }
        }

        let callee = self.resolve_path(path, NameKind::Value, at)?;
        if callee.is_constant() {
            return self.finish_call(callee, Vec::new(), at);
        }

        self.function_as_closure(callee, at)
    }

    /// Turns a function that is used as a value into a closure that forwards its arguments.
    fn function_as_closure(&mut self, callee: Callee<'a>, at: SourcePosition) -> Result<TypedExpr<'a>> {
        let slots = callee.parameters.len();
        let mut types = callee.parameters.clone();
        let arguments = (0..slots).map(Expr::Variable).collect();
        let TypedExpr { expr: body, ty, .. } = self.finish_call(callee, arguments, at)?;
        types.push(ty);
        let closure = Closure {
            first_argument: 0,
            slots,
            captures: Vec::new(),
            shares_frame: false,
            consumes_captures: false,
            body,
        };
        Ok(TypedExpr::temporary(
            Expr::Closure(closure.into()),
            TypeHead::Function.with_arguments(&types),
        ))
    }

    /// Returns the struct or the variant that a path names, with its type.
    pub(super) fn resolve_variant(
        &mut self,
        path: &'a Path,
        name_kind: NameKind,
        at: SourcePosition,
    ) -> Result<(&'a Variant, Type)> {
        match self.resolve_path(path, name_kind, at)? {
            Callee {
                kind: CalleeKind::Constructor(variant),
                result,
                ..
            } => Ok((variant, result)),
            _ => Err(at.error(format!("`{}` is neither a struct nor a variant", path.last.name))),
        }
    }

    /// Resolves a path to a function, a constant, a struct or a variant.
    pub(super) fn resolve_path(
        &mut self,
        path: &'a Path,
        name_kind: NameKind,
        at: SourcePosition,
    ) -> Result<Callee<'a>> {
        let Some(owner) = &path.owner else {
            return self.resolve_name(path, name_kind, at);
        };
        let name = path.last.name.as_str();
        let scope = self.body.scope.clone();

        // The path may have the form `Trait::function`, which leaves `Self` to inference.
        if let PathOwner::Named(owner) = owner
            && scope.parameter(&owner.name).is_none()
            && let Some(Resolution::Trait(trait_ref)) =
                self.lookup_name(path, &owner.name, NameKind::Type, scope.is_library, at)?
        {
            let self_type = self.types.fresh();
            return self.resolve_in_trait(&self_type, trait_ref, owner, &path.last, at);
        }

        // A path of the form `<Type as Trait>::function` names `Self` explicitly.
        let qualifying = owner.qualifying_trait();
        let owner = self.lower_path_owner(path, owner, &scope, at, 0)?;
        if let Some(bound) = qualifying
            && let Some(trait_ref) = self.bound_trait(bound, scope.is_library)?
            && let TypeKind::Path(trait_path) = &*bound.kind
        {
            return self.resolve_in_trait(&owner, trait_ref, &trait_path.last, &path.last, at);
        }

        // In `Type::name`, a variant takes precedence over an associated function.
        if let Some(definition) = self.items.definition(owner.head)
            && let Some(variant) = definition.variants.iter().find(|variant| variant.name == name)
        {
            self.apply_turbofish(&owner.arguments, &path.last)?;
            return self.instantiate_constructor(owner, variant, at);
        }
        let Some(callee) = self.lookup_associated_function(&owner, name, at)? else {
            self.note_unknown_name(name, path.last.at, Namespace::Associated(&owner));
            let kind = if self.items.is_enum(owner.head) {
                "variant, associated function, or constant"
            } else {
                "associated function or constant"
            };
            return Err(self.missing_item_error(&owner, kind, name, at));
        };
        self.with_turbofish(callee, &path.last)
    }

    /// Resolves a path such as `Default::default`, whose segments are `owner` and `last`.
    fn resolve_in_trait(
        &mut self,
        self_type: &Type,
        trait_ref: Trait<'a>,
        owner: &'a PathSegment,
        last: &'a PathSegment,
        at: SourcePosition,
    ) -> Result<Callee<'a>> {
        let Some(function) = self
            .items
            .functions_named(&last.name)
            .find(|function| function.syntax.is_in(trait_ref.block))
        else {
            return Err(at.not_covered(&format!("`{}::{}`", trait_ref.name, last.name)));
        };

        // The type arguments of a trait method start with `Self`, followed by the arguments of the trait.
        let instance = self.fresh_instance(function, at);
        self.expect_type(self_type, &instance.arguments[0], at)?;
        self.apply_turbofish(&instance.arguments[1..], owner)?;
        let callee = self.instantiate(instance)?;
        self.with_turbofish(callee, last)
    }

    /// Resolves a path that has no type or trait before its last segment.
    fn resolve_name(&mut self, path: &'a Path, name_kind: NameKind, at: SourcePosition) -> Result<Callee<'a>> {
        let name = path.last.name.as_str();
        let scope = self.body.scope.clone();
        let mut resolution = self.lookup_name(path, name, name_kind, scope.is_library, at)?;
        if resolution.is_none() {
            // Try the name as a type, too. A struct that is written without its braces then gets a more helpful error
            // than "cannot find".
            resolution = self.lookup_name(path, name, NameKind::Type, scope.is_library, at)?;
        }

        match resolution {
            Some(Resolution::Function(function)) => {
                let instance = self.fresh_instance(function, at);
                let callee = self.instantiate(instance)?;
                return self.with_turbofish(callee, &path.last);
            }
            Some(Resolution::Variant(id, variant)) => {
                let arguments = self
                    .types
                    .fresh_many(self.items.definitions[id].syntax.generics.names.len());
                self.apply_turbofish(&arguments, &path.last)?;
                return self.instantiate_constructor(TypeHead::Named(id).with_arguments(&arguments), variant, at);
            }
            _ => {}
        }

        // A struct can also be constructed through an alias or through `Self`.
        if matches!(resolution, Some(Resolution::Definition(_) | Resolution::Alias(_)))
            || scope.parameter(name).is_some()
        {
            let ty = self.lower_named_type(path, &path.last, &scope, at, 0)?;
            if let Some(definition) = self.items.definition(ty.head).filter(|definition| !definition.is_enum) {
                return self.instantiate_constructor(ty, &definition.variants[0], at);
            }
        }

        self.note_unknown_name(name, path.last.at, Namespace::Scope);
        let kind = if name.starts_with(char::is_uppercase) {
            // A capitalized name could be a type, a variant or a constant, so the error doesn't say which kind of item
            // is missing.
            ""
        } else if name_kind == NameKind::Function {
            "function "
        } else {
            "value "
        };
        Err(at.error(format!("cannot find {kind}`{name}` in this scope")))
    }

    /// Applies the explicit type arguments (`::<…>`) of `segment` to the function's own type parameters, which come
    /// after those of its `impl`.
    pub(super) fn with_turbofish(&mut self, callee: Callee<'a>, segment: &'a PathSegment) -> Result<Callee<'a>> {
        if let CalleeKind::Function(FnInstance {
            function, arguments, ..
        }) = &callee.kind
        {
            let inherited = function
                .syntax
                .owner
                .as_ref()
                .map_or(0, |owner| owner.generics.names.len());
            self.apply_turbofish(&arguments[inherited..], segment)?;
        }
        Ok(callee)
    }

    fn apply_turbofish(&mut self, parameters: &[Type], segment: &'a PathSegment) -> Result<()> {
        for (parameter, argument) in parameters.iter().zip(&segment.arguments) {
            let ty = self.lower_body_type(argument)?;
            self.expect_type(&ty, parameter, argument.at)?;
        }
        Ok(())
    }
}
