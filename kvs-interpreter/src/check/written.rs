//! The meaning of a type as it is written, and the way in which an error writes one.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use super::bounds::Obligation;
use super::items::Item;
use super::lookup::{Named, Wanted};
use super::names::Namespace;
use super::types::{ARRAY, Head, ITERATOR, MUTABLE, SHARED, SLICE, Type};
use super::{Checker, Instance};
use crate::error::{Position, Result};
use crate::integer::Integer;
use crate::syntax::{
    self, Alias, ExprKind, Function, FunctionKind, Generics, Impl, ImplKind, Operator, Path, Root, Segment, TypeKind,
    Variant,
};

/// The length of a search that takes as long as finding the type of a field.
const WORK_PER_FIELD: usize = 400;

/// The names of types at some place.
#[derive(Clone, Default)]
pub(super) struct Scope<'a> {
    pub(super) is_library: bool,
    /// The type parameters and `Self`.
    pub(super) parameters: Vec<(&'a str, Type)>,
    /// The `impl` or the trait around the place.
    pub(super) block: Option<&'a Impl>,
    /// The bounds on the type parameters, as they are written.
    pub(super) bounds: &'a [(syntax::Type, syntax::Type)],
}

impl<'a> Scope<'a> {
    pub(super) fn new(is_library: bool, names: &'a [String], arguments: &[Type]) -> Self {
        let parameters = names.iter().map(String::as_str).zip(arguments.iter().cloned()).collect();
        Self { is_library, parameters, block: None, bounds: &[] }
    }

    pub(super) fn parameter(&self, name: &str) -> Option<&Type> {
        self.parameters.iter().find(|(parameter, _)| *parameter == name).map(|(_, ty)| ty)
    }
}

impl<'a> Checker<'a> {
    /// Returns the type that is written in the current function.
    pub(super) fn written(&mut self, ty: &'a syntax::Type) -> Result<Type> {
        self.ty(ty, &self.body.scope.clone(), 0)
    }

    pub(super) fn ty(&mut self, ty: &'a syntax::Type, scope: &Scope<'a>, depth: u32) -> Result<Type> {
        if !self.types.may_visit(depth) {
            return Err(ty.at.not_covered("a type that is so large, or contains itself"));
        }
        match &*ty.kind {
            TypeKind::Inferred => Ok(self.types.fresh()),
            TypeKind::Reference(kind, target) => {
                Ok(Head::Reference(*kind).around(&self.ty(target, scope, depth + 1)?))
            }
            TypeKind::Tuple(parts) => Ok(Head::Tuple.of(&self.all_types(parts, scope, depth)?)),
            TypeKind::Function(parts) => Ok(Head::Function.of(&self.all_types(parts, scope, depth)?)),
            TypeKind::Length(length) => self.length(length, scope),
            TypeKind::Path(path) => match &path.owner {
                Some(owner) => self.associated_type(path, owner, scope, ty.at, depth),
                None => self.named_type(path, &path.last, scope, ty.at, depth),
            },
        }
    }

    pub(super) fn all_types(&mut self, types: &'a [syntax::Type], scope: &Scope<'a>, depth: u32) -> Result<Vec<Type>> {
        types.iter().map(|ty| self.ty(ty, scope, depth + 1)).collect()
    }

    /// Returns the type that the segment after the modules of a path names.
    pub(super) fn named_type(
        &mut self,
        path: &'a Path,
        segment: &'a Segment,
        scope: &Scope<'a>,
        at: Position,
        depth: u32,
    ) -> Result<Type> {
        let name = &segment.name;
        if name == Segment::QUALIFIED {
            return self.ty(&segment.arguments[0], scope, depth + 1);
        }
        let is_unqualified = path.modules.is_empty() && path.root == Root::Here;
        if is_unqualified && let Some(ty) = scope.parameter(name) {
            return Ok(ty.clone());
        }
        if let Ok(integer) = name.parse() {
            return Ok(Head::Integer(integer).plain());
        }
        match self.find(path, name, Wanted::Type, scope.is_library, at)? {
            Some(Named::Definition(id)) => {
                let generics = &self.items.definitions[id].syntax.generics;
                Ok(Head::Named(id).of(&self.type_arguments(segment, generics, scope, at, depth)?))
            }
            Some(Named::Alias(alias)) => {
                let arguments = self.type_arguments(segment, &alias.syntax.generics, scope, at, depth)?;
                self.aliased(alias, &arguments, depth)
            }
            Some(Named::Trait(_)) => Err(at.error(format!("expected a type, found a trait: `{name}`"))),
            _ if let Some(Named::Function(_)) = self.find(path, name, Wanted::Value, scope.is_library, at)? => {
                length_type(self.constant_named(path, scope, at, depth)?, at)
            }
            _ => {
                self.note_unknown(name, segment.at, Namespace::Types);
                Err(at.error(format!("cannot find type `{name}` in this scope")))
            }
        }
    }

    /// Returns the types in the `<…>` of a segment. Without any, they are still to be inferred.
    fn type_arguments(
        &mut self,
        segment: &'a Segment,
        Generics { names, defaults, .. }: &'a Generics,
        scope: &Scope<'a>,
        at: Position,
        depth: u32,
    ) -> Result<Vec<Type>> {
        let mut arguments = self.all_types(&segment.arguments, scope, depth)?;
        // `Iterator<Item = T>` is a type here.
        for (_, ty) in &segment.bindings {
            arguments.push(self.ty(ty, scope, depth + 1)?);
        }
        let count = names.len();
        if (segment.is_in_type || !arguments.is_empty())
            && let Some(first) = (arguments.len() + defaults.len()).checked_sub(count)
        {
            for default in defaults.iter().skip(first) {
                arguments.push(self.ty(default, &Scope::new(false, names, &arguments), depth + 1)?);
            }
        }
        match arguments.len() {
            0 => Ok(self.types.several(count)),
            given if given == count => Ok(arguments),
            given => {
                Err(at.error(format!("the number of types that `{}` takes here is {count}, not {given}", segment.name)))
            }
        }
    }

    pub(super) fn aliased(&mut self, alias: Item<'a, Alias>, arguments: &[Type], depth: u32) -> Result<Type> {
        self.ty(&alias.syntax.ty, &Scope::new(alias.is_library, &alias.syntax.generics.names, arguments), depth + 1)
    }

    /// Returns a type such as `Self::Output` or `T::Value`.
    fn associated_type(
        &mut self,
        path: &'a Path,
        owner: &'a Segment,
        scope: &Scope<'a>,
        at: Position,
        depth: u32,
    ) -> Result<Type> {
        let name = &path.last.name;
        if scope.is_library && matches!(owner.name.as_str(), "Process" | "Crdt") {
            let exported = |name| self.items.exported(&format!("{}::{name}", owner.name));
            let alias = exported(name.as_str());
            // An `impl` with type parameters exports only `Self`.
            if let (None, Some(own_type)) = (alias, exported("Self"))
                && self.items.aliases.iter().any(|alias| alias.syntax.name == *name && alias.syntax.is_in_entry())
            {
                let own_type = self.aliased(own_type, &[], depth)?;
                let of = self.library_trait(&owner.name)?;
                return self.project(Obligation::new(&own_type, Some(of), at), name, depth);
            }
            let alias = alias.ok_or_else(|| at.error(format!("not all trait items implemented, missing: `{name}`")))?;
            return self.aliased(alias, &[], depth);
        }
        let ty = self.named_type(path, owner, scope, at, depth + 1)?;
        if owner.name == "Self"
            && let Some(block) = scope.block.filter(|block| !matches!(block.kind, ImplKind::Trait { .. }))
            && let Some(alias) = self.items.associated_type(block, name)
        {
            return self.ty(&alias.ty, scope, depth + 1);
        }
        // A type may implement several traits with an `Output`. The one that counts is among its bounds.
        let bounds = scope.bounds.iter().filter(|(subject, _)| subject.name() == Some(&owner.name));
        for bound in owner.qualifying_trait().into_iter().chain(bounds.map(|(_, bound)| bound)) {
            if let Some(obligation) = self.obligation_of(&ty, bound, scope, at, depth)?
                && self.declares(&obligation, name)
            {
                return self.project(obligation, name, depth);
            }
        }
        self.project(Obligation::new(&ty, None, at), name, depth)
    }

    /// Returns the length of an array as a type.
    pub(super) fn length(&mut self, length: &'a syntax::Expr, scope: &Scope<'a>) -> Result<Type> {
        if let ExprKind::Path(path) = &*length.kind
            && let Some(parameter) = path.as_name().and_then(|name| scope.parameter(name))
        {
            return Ok(parameter.clone());
        }
        length_type(self.constant(length, scope, 0)?, length.at)
    }

    /// Computes the length of an array. Nothing can run yet, so it covers only arithmetic on constants.
    fn constant(&mut self, expr: &'a syntax::Expr, scope: &Scope<'a>, depth: u32) -> Result<i128> {
        let refusal = || expr.at.not_covered("this length of an array; `vec!` takes any");
        match &*expr.kind {
            _ if !self.types.may_visit(depth) => Err(refusal()),
            ExprKind::Integer(number, _) => Ok(*number),
            ExprKind::Cast(operand, ty) if ty.name() == Some("usize") => self.constant(operand, scope, depth + 1),
            ExprKind::Binary(Operator::Arithmetic(operator), left, right) => {
                let left = self.constant(left, scope, depth + 1)?;
                let right = self.constant(right, scope, depth + 1)?;
                Integer::Usize.apply(*operator, left, right).ok_or_else(refusal)
            }
            ExprKind::Path(path) => self.constant_named(path, scope, expr.at, depth),
            _ => Err(refusal()),
        }
    }

    fn constant_named(&mut self, path: &'a Path, scope: &Scope<'a>, at: Position, depth: u32) -> Result<i128> {
        if path.owner.is_none()
            && let Some(Named::Function(constant)) =
                self.find(path, &path.last.name, Wanted::Value, scope.is_library, at)?
            && let Function { kind: FunctionKind::Constant, body: Some(value), .. } = constant.syntax
        {
            return self.constant(value, &Scope::default(), depth + 1);
        }
        Err(at.not_covered("a length of an array that is no plain constant; `vec!` takes any"))
    }

    pub(super) fn scope_of(&mut self, Instance { function, arguments, .. }: &Instance<'a>) -> Result<Scope<'a>> {
        let Generics { names, bounds, .. } = &function.syntax.generics;
        let scope = Scope { bounds, ..Scope::new(function.is_library, names, arguments) };
        match &function.syntax.owner {
            Some(block) => self.inside(block, scope, 0),
            None => Ok(scope),
        }
    }

    /// Adds `Self` to a scope that has the type parameters of a block.
    pub(super) fn inside(&mut self, block: &'a Impl, mut scope: Scope<'a>, depth: u32) -> Result<Scope<'a>> {
        let ty = self.ty(&block.ty, &scope, depth)?;
        scope.parameters.push(("Self", ty));
        scope.block = Some(block);
        Ok(scope)
    }

    /// Returns the types of the parameters, and of the result.
    pub(super) fn signature(&mut self, function: &'a Function, scope: &Scope<'a>) -> Result<(Vec<Type>, Type)> {
        let parameters = function.parameters.iter().map(|(_, ty)| self.ty(ty, scope, 0)).collect::<Result<_>>()?;
        Ok((parameters, self.ty(&function.result, scope, 0)?))
    }

    /// Returns the types of the fields of one variant of `owner`.
    pub(super) fn field_types(&mut self, owner: &Type, variant: &'a Variant) -> Result<Vec<Type>> {
        let names = self.items.definition(owner.head).map_or(&[][..], |definition| &definition.generics.names);
        let mut scope = Scope::new(!self.items.is_own(owner.head), names, &owner.arguments);
        scope.parameters.push(("Self", owner.clone()));
        self.types.charge_for_search(variant.fields.len() * WORK_PER_FIELD);
        variant.fields.iter().map(|field| self.ty(&field.ty, &scope, 0)).collect()
    }

    /// Returns a type as a reader would write it.
    pub(super) fn show(&self, ty: &Type) -> String {
        const PARTS_MAX: usize = 30;
        self.show_parts(ty, &mut { PARTS_MAX })
    }

    fn show_parts(&self, ty: &Type, left: &mut usize) -> String {
        if *left == 0 {
            return "…".into();
        }
        *left -= 1;
        let ty = self.types.shallow(ty);
        let mut parts: Vec<String> = ty.arguments.iter().map(|inner| self.show_parts(inner, left)).collect();
        let inner = parts.join(", ");
        match ty.head {
            Head::Variable(_) => "_".into(),
            Head::IntegerVariable(_) => "{integer}".into(),
            Head::Integer(integer) => integer.to_string(),
            Head::Length(length) => length.to_string(),
            SHARED => format!("&{inner}"),
            MUTABLE => format!("&mut {inner}"),
            SLICE | ARRAY => format!("[{}]", parts.join("; ")),
            ITERATOR => format!("impl Iterator<Item = {inner}>"),
            Head::Tuple => format!("({inner})"),
            Head::Function => {
                let result = parts.pop().unwrap_or_default();
                format!("fn({}) -> {result}", parts.join(", "))
            }
            Head::Named(id) => {
                let Item { syntax, is_library } = self.items.definitions[id];
                let name = if is_library { syntax.name.replace('_', "::") } else { syntax.name.clone() };
                if parts.is_empty() { name } else { format!("{name}<{inner}>") }
            }
        }
    }
}

pub(super) fn length_type(length: i128, at: Position) -> Result<Type> {
    let length = length.try_into().map_err(|_| at.not_covered("an array that is so long"))?;
    Ok(Head::Length(length).plain())
}
