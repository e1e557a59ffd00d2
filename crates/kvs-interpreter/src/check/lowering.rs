//! The part of the [`TypeChecker`] that lowers the syntax of a type to a [`Type`].
//!
//! Lowering substitutes type parameters, expands aliases, looks up associated types, and evaluates array lengths.
//! Aliases and constants can refer to themselves, so most functions pass along a recursion `depth`, which is limited.

use alloc::vec::Vec;

use super::TypeChecker;
use super::bounds::Obligation;
use super::items::{ItemRef, Resolution};
use super::lookup::{NameKind, Namespace};
use super::scope::TypeScope;
use super::types::{Type, TypeHead};
use crate::error::{Result, SourcePosition};
use crate::integer::Integer;
use crate::syntax::{
    self, Alias, ExprKind, Function, FunctionKind, Generics, ImplKind, Operator, Path, PathOwner, PathRoot,
    PathSegment, TypeKind, Variant,
};

/// How much of the checker's work budget it costs to lower the type of one field: as much as a linear search through
/// this many items.
const SEARCH_LENGTH_PER_FIELD: usize = 400;

/// The types of a function's parameters and of its result.
pub(super) struct Signature {
    pub(super) parameters: Vec<Type>,
    pub(super) result: Type,
}

impl<'a> TypeChecker<'a> {
    /// Lowers a type that is written in the body of the current function.
    pub(super) fn lower_body_type(&mut self, ty: &'a syntax::Type) -> Result<Type> {
        self.lower_type(ty, &self.body.scope.clone(), 0)
    }

    pub(super) fn lower_type(&mut self, ty: &'a syntax::Type, scope: &TypeScope<'a>, depth: u32) -> Result<Type> {
        if !self.types.try_visit(depth) {
            return Err(ty.at.not_covered("a type that is so large, or contains itself"));
        }
        match &*ty.kind {
            TypeKind::Inferred => Ok(self.types.fresh()),
            TypeKind::Reference(kind, target) => {
                Ok(TypeHead::Reference(*kind).wrap(&self.lower_type(target, scope, depth + 1)?))
            }
            TypeKind::Tuple(parts) => Ok(TypeHead::Tuple.with_arguments(&self.lower_types(parts, scope, depth)?)),
            TypeKind::Function { parameters, result } => {
                let mut types = self.lower_types(parameters, scope, depth)?;
                types.push(self.lower_type(result, scope, depth + 1)?);
                Ok(TypeHead::Function.with_arguments(&types))
            }
            TypeKind::Length(length) => self.lower_length(length, scope),
            TypeKind::Path(path) => match &path.owner {
                Some(owner) => self.lower_associated_type(path, owner, scope, ty.at, depth),
                None => self.lower_named_type(path, &path.last, scope, ty.at, depth),
            },
        }
    }

    pub(super) fn lower_types(
        &mut self,
        types: &'a [syntax::Type],
        scope: &TypeScope<'a>,
        depth: u32,
    ) -> Result<Vec<Type>> {
        types.iter().map(|ty| self.lower_type(ty, scope, depth + 1)).collect()
    }

    /// Lowers the type before the last `::` of `path`.
    pub(super) fn lower_path_owner(
        &mut self,
        path: &'a Path,
        owner: &'a PathOwner,
        scope: &TypeScope<'a>,
        at: SourcePosition,
        depth: u32,
    ) -> Result<Type> {
        match owner {
            PathOwner::Named(segment) => self.lower_named_type(path, segment, scope, at, depth),
            PathOwner::Qualified { ty, .. } => self.lower_type(ty, scope, depth + 1),
        }
    }

    /// Lowers the type that `segment` names. It must be the first segment of `path` after the modules.
    pub(super) fn lower_named_type(
        &mut self,
        path: &'a Path,
        segment: &'a PathSegment,
        scope: &TypeScope<'a>,
        at: SourcePosition,
        depth: u32,
    ) -> Result<Type> {
        let name = &segment.name;
        let is_unqualified = path.modules.is_empty() && path.root == PathRoot::Here;
        if is_unqualified && let Some(ty) = scope.parameter(name) {
            return Ok(ty.clone());
        }
        if let Ok(integer) = name.parse() {
            return Ok(TypeHead::Integer(integer).to_type());
        }

        match self.lookup_name(path, name, NameKind::Type, scope.is_library, at)? {
            Some(Resolution::Definition(id)) => {
                let generics = &self.items.definitions[id].syntax.generics;
                let arguments = self.lower_type_arguments(segment, generics, scope, at, depth)?;
                Ok(TypeHead::Named(id).with_arguments(&arguments))
            }
            Some(Resolution::Alias(alias)) => {
                let arguments = self.lower_type_arguments(segment, &alias.syntax.generics, scope, at, depth)?;
                self.expand_alias(alias, &arguments, depth)
            }
            Some(Resolution::Trait(_)) => Err(at.error(format!("expected a type, found a trait: `{name}`"))),
            _ => {
                // The parser can't tell a constant from a type in an argument list such as `Buffer<SIZE>`.
                if let Some(Resolution::Function(_)) =
                    self.lookup_name(path, name, NameKind::Value, scope.is_library, at)?
                {
                    return length_type(self.eval_named_constant(path, scope, at, depth)?, at);
                }
                self.note_unknown_name(name, segment.at, Namespace::Types);
                Err(at.error(format!("cannot find type `{name}` in this scope")))
            }
        }
    }

    /// Lowers the type arguments (`<…>`) of a path segment, and fills in defaults for omitted ones. If that leaves the
    /// list empty, returns a fresh inference variable for each type parameter.
    fn lower_type_arguments(
        &mut self,
        segment: &'a PathSegment,
        generics: &'a Generics,
        scope: &TypeScope<'a>,
        at: SourcePosition,
        depth: u32,
    ) -> Result<Vec<Type>> {
        let Generics { names, defaults, .. } = generics;
        let mut arguments = self.lower_types(&segment.arguments, scope, depth)?;
        // The library models `Iterator<Item = T>` as the type `Iterator<T>`, so treat `Item = T` as an ordinary type
        // argument.
        for (_, ty) in &segment.bindings {
            arguments.push(self.lower_type(ty, scope, depth + 1)?);
        }

        // Use the defaults for omitted type arguments, provided that all of them have one. The exception is a name
        // without any `<…>` in an expression, whose type arguments are all inferred.
        let count = names.len();
        let uses_defaults = segment.is_in_type || !arguments.is_empty();
        if uses_defaults && let Some(first_default) = (arguments.len() + defaults.len()).checked_sub(count) {
            for default in defaults.iter().skip(first_default) {
                arguments.push(self.lower_type(default, &TypeScope::new(false, names, &arguments), depth + 1)?);
            }
        }

        match arguments.len() {
            0 => Ok(self.types.fresh_many(count)),
            given if given == count => Ok(arguments),
            given => Err(at.error(format!(
                "the number of types that `{}` takes here is {count}, not {given}",
                segment.name
            ))),
        }
    }

    pub(super) fn expand_alias(&mut self, alias: ItemRef<'a, Alias>, arguments: &[Type], depth: u32) -> Result<Type> {
        let scope = TypeScope::new(alias.is_library, &alias.syntax.generics.names, arguments);
        self.lower_type(&alias.syntax.ty, &scope, depth + 1)
    }

    /// Lowers a type such as `Self::Output` or `T::Value`.
    fn lower_associated_type(
        &mut self,
        path: &'a Path,
        owner: &'a PathOwner,
        scope: &TypeScope<'a>,
        at: SourcePosition,
        depth: u32,
    ) -> Result<Type> {
        let name = &path.last.name;
        if scope.is_library
            && let Some(trait_name @ ("Process" | "Crdt")) = owner.name()
        {
            return self.lower_exported_type(trait_name, name, at, depth);
        }

        let ty = self.lower_path_owner(path, owner, scope, at, depth + 1)?;
        if owner.name() == Some("Self")
            && let Some(block) = scope.block
            && !matches!(block.kind, ImplKind::Trait { .. })
            && let Some(alias) = self.items.associated_type(block, name)
        {
            return self.lower_type(&alias.ty, scope, depth + 1);
        }

        // A type may implement several traits with an associated type of this name, such as `Output`. Prefer the trait
        // that is named in the path or in a bound.
        let bound_traits = scope
            .bounds
            .iter()
            .filter(|bound| owner.name().is_some() && bound.subject.name() == owner.name())
            .map(|bound| &bound.constraint);
        for bound in owner.qualifying_trait().into_iter().chain(bound_traits) {
            if let Some(obligation) = self.lower_bound(&ty, bound, scope, at, depth)?
                && self.declares_associated_type(&obligation, name)
            {
                return self.project(obligation, name, depth);
            }
        }
        self.project(Obligation::new(&ty, None, at), name, depth)
    }

    /// Lowers a path such as `Process::Message`, which library code uses to refer to an associated type of the user's
    /// `impl Process`.
    fn lower_exported_type(&mut self, trait_name: &str, name: &'a str, at: SourcePosition, depth: u32) -> Result<Type> {
        if let Some(alias) = self.items.exported_alias(&format!("{trait_name}::{name}")) {
            return self.expand_alias(alias, &[], depth);
        }

        // For a generic `impl`, the parser generates an alias only for `Self`, because the associated types may depend
        // on the type parameters. So resolve a path such as `Process::Message` as `<Self as Process>::Message`.
        if let Some(self_alias) = self.items.exported_alias(&format!("{trait_name}::Self"))
            && self
                .items
                .aliases
                .iter()
                .any(|alias| alias.syntax.name == name && alias.syntax.is_in_entry())
        {
            let self_type = self.expand_alias(self_alias, &[], depth)?;
            let trait_ref = self.library_trait(trait_name)?;
            return self.project(Obligation::new(&self_type, Some(trait_ref), at), name, depth);
        }
        Err(at.error(format!("not all trait items implemented, missing: `{name}`")))
    }

    /// Returns the length of an array as a type.
    pub(super) fn lower_length(&mut self, length: &'a syntax::Expr, scope: &TypeScope<'a>) -> Result<Type> {
        if let ExprKind::Path(path) = &*length.kind
            && let Some(parameter) = path.as_name().and_then(|name| scope.parameter(name))
        {
            return Ok(parameter.clone());
        }
        length_type(self.eval_constant(length, scope, 0)?, length.at)
    }

    /// Evaluates the length of an array. No code can run yet, so only arithmetic on constants is supported.
    fn eval_constant(&mut self, expr: &'a syntax::Expr, scope: &TypeScope<'a>, depth: u32) -> Result<i128> {
        let unsupported = || expr.at.not_covered("this length of an array; `vec!` takes any");
        if !self.types.try_visit(depth) {
            return Err(unsupported());
        }
        match &*expr.kind {
            ExprKind::Integer(number, _) => Ok(*number),
            ExprKind::Cast(operand, ty) if ty.name() == Some("usize") => self.eval_constant(operand, scope, depth + 1),
            ExprKind::Binary(Operator::Arithmetic(operator), left, right) => {
                let left = self.eval_constant(left, scope, depth + 1)?;
                let right = self.eval_constant(right, scope, depth + 1)?;
                Integer::Usize.apply(*operator, left, right).ok_or_else(unsupported)
            }
            ExprKind::Path(path) => self.eval_named_constant(path, scope, expr.at, depth),
            _ => Err(unsupported()),
        }
    }

    fn eval_named_constant(
        &mut self,
        path: &'a Path,
        scope: &TypeScope<'a>,
        at: SourcePosition,
        depth: u32,
    ) -> Result<i128> {
        if path.owner.is_none()
            && let Some(Resolution::Function(constant)) =
                self.lookup_name(path, &path.last.name, NameKind::Value, scope.is_library, at)?
            && let Function {
                kind: FunctionKind::Constant,
                body: Some(value),
                ..
            } = constant.syntax
        {
            return self.eval_constant(value, &TypeScope::default(), depth + 1);
        }
        Err(at.not_covered("a length of an array that is no plain constant; `vec!` takes any"))
    }

    /// Lowers the types of a function's parameters and result.
    pub(super) fn lower_signature(&mut self, function: &'a Function, scope: &TypeScope<'a>) -> Result<Signature> {
        let parameters = function
            .parameters
            .iter()
            .map(|(_, ty)| self.lower_type(ty, scope, 0))
            .collect::<Result<_>>()?;
        let result = self.lower_type(&function.result, scope, 0)?;
        Ok(Signature { parameters, result })
    }

    /// Returns the types of the fields of one variant of `owner`.
    pub(super) fn field_types(&mut self, owner: &Type, variant: &'a Variant) -> Result<Vec<Type>> {
        let names = self
            .items
            .definition(owner.head)
            .map_or(&[][..], |definition| &definition.generics.names);
        let mut scope = TypeScope::new(!self.items.is_user_type(owner.head), names, &owner.arguments);
        scope.parameters.push(("Self", owner.clone()));
        self.types
            .charge_for_search(variant.fields.len() * SEARCH_LENGTH_PER_FIELD);
        variant
            .fields
            .iter()
            .map(|field| self.lower_type(&field.ty, &scope, 0))
            .collect()
    }
}

/// Returns the type that stands for the `N` of `[T; N]`.
pub(super) fn length_type(length: i128, at: SourcePosition) -> Result<Type> {
    let length = length
        .try_into()
        .map_err(|_| at.not_covered("an array that is so long"))?;
    Ok(TypeHead::Length(length).to_type())
}
