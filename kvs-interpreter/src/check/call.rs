//! Paths and calls.

use alloc::vec::Vec;

use super::items::Item;
use super::lookup::{Named, Wanted};
use super::names::Namespace;
use super::place::Typed;
use super::traits::Trait;
use super::types::{Head, ITERATOR, Type, USIZE};
use super::{Checker, Instance};
use crate::error::{Error, Position, Result};
use crate::program::{Closure, Expr};
use crate::syntax::{self, ExprKind, Function, FunctionKind, Path, Segment, TypeKind, Variant};
use crate::value::Value;

/// A function or a constructor, with the types of one call.
pub(super) struct Callee<'a> {
    pub(super) kind: CalleeKind<'a>,
    pub(super) parameters: Vec<Type>,
    pub(super) result: Type,
}

pub(super) enum CalleeKind<'a> {
    Function(Instance<'a>),
    Constructor(&'a Variant),
}

impl Callee<'_> {
    /// Whether it is named without parentheses.
    pub(super) fn is_constant(&self) -> bool {
        match &self.kind {
            CalleeKind::Function(instance) => instance.function.syntax.kind == FunctionKind::Constant,
            CalleeKind::Constructor(variant) => variant.fields.is_empty(),
        }
    }

    /// Returns its signature as the type of a function.
    pub(super) fn into_type(mut self) -> Type {
        self.parameters.push(self.result);
        Head::Function.of(&self.parameters)
    }
}

/// Paths.
impl<'a> Checker<'a> {
    /// Finds a function, a constant, a struct or a variant.
    pub(super) fn resolve(&mut self, path: &'a Path, wanted: Wanted, at: Position) -> Result<Callee<'a>> {
        let Some(owner) = &path.owner else { return self.resolve_name(path, wanted, at) };
        let name = path.last.name.as_str();
        let scope = self.body.scope.clone();
        if scope.parameter(&owner.name).is_none()
            && let Some(Named::Trait(of)) = self.find(path, &owner.name, Wanted::Type, scope.is_library, at)?
        {
            let own_type = self.types.fresh();
            return self.resolve_in_trait(&own_type, of, owner, &path.last, at);
        }
        let qualifying = owner.qualifying_trait();
        let owner = self.named_type(path, owner, &scope, at, 0)?;
        if let Some(bound) = qualifying
            && let (Some(of), TypeKind::Path(written)) = (self.bound_trait(bound, scope.is_library)?, &*bound.kind)
        {
            return self.resolve_in_trait(&owner, of, &written.last, &path.last, at);
        }
        if let Some(definition) = self.items.definition(owner.head)
            && let Some(variant) = definition.variants.iter().find(|variant| variant.name == name)
        {
            self.apply_turbofish(&owner.arguments, &path.last)?;
            return self.constructor(owner, variant, at);
        }
        let Some(callee) = self.associated_function(&owner, name, at)? else {
            self.note_unknown(name, path.last.at, Namespace::Associated(&owner));
            let is_enum = self.items.definition(owner.head).is_some_and(|definition| definition.is_enum);
            let kind =
                if is_enum { "variant, associated function, or constant" } else { "associated function or constant" };
            return Err(self.lacks(&owner, kind, name, at));
        };
        self.with_turbofish(callee, &path.last)
    }

    /// Finds a function such as `Default::default`. `owner` is the segment with the trait, and `own_type` its `Self`.
    fn resolve_in_trait(
        &mut self,
        own_type: &Type,
        of: Trait<'a>,
        owner: &'a Segment,
        last: &'a Segment,
        at: Position,
    ) -> Result<Callee<'a>> {
        let Some(function) = self.items.functions(&last.name).find(|function| function.syntax.is_in(of.block)) else {
            return Err(at.not_covered(&format!("`{}::{}`", of.name, last.name)));
        };
        let instance = self.fresh_instance(function, at);
        self.expect(own_type, &instance.arguments[0], at)?;
        self.apply_turbofish(&instance.arguments[1..], owner)?;
        let callee = self.callee(instance)?;
        self.with_turbofish(callee, last)
    }

    fn resolve_name(&mut self, path: &'a Path, wanted: Wanted, at: Position) -> Result<Callee<'a>> {
        let name = path.last.name.as_str();
        let scope = self.body.scope.clone();
        let mut named = self.find(path, name, wanted, scope.is_library, at)?;
        if named.is_none() {
            // A struct without its braces gets a better error later.
            named = self.find(path, name, Wanted::Type, scope.is_library, at)?;
        }
        match named {
            Some(Named::Function(function)) => {
                let instance = self.fresh_instance(function, at);
                let callee = self.callee(instance)?;
                return self.with_turbofish(callee, &path.last);
            }
            Some(Named::Variant(id, variant)) => {
                let arguments = self.types.several(self.items.definitions[id].syntax.generics.names.len());
                self.apply_turbofish(&arguments, &path.last)?;
                return self.constructor(Head::Named(id).of(&arguments), variant, at);
            }
            _ => {}
        }
        if matches!(named, Some(Named::Definition(_) | Named::Alias(_))) || scope.parameter(name).is_some() {
            let ty = self.named_type(path, &path.last, &scope, at, 0)?;
            if let Some(definition) = self.items.definition(ty.head).filter(|definition| !definition.is_enum) {
                return self.constructor(ty, &definition.variants[0], at);
            }
        }
        self.note_unknown(name, path.last.at, Namespace::Scope);
        let kind = match wanted {
            // rustc lists all kinds of item that such a name could be.
            _ if name.starts_with(char::is_uppercase) => "",
            Wanted::Function => "function ",
            _ => "value ",
        };
        Err(at.error(format!("cannot find {kind}`{name}` in this scope")))
    }

    pub(super) fn constructor(&mut self, result: Type, variant: &'a Variant, at: Position) -> Result<Callee<'a>> {
        if self.items.is_own(result.head) && !result.arguments.is_empty() {
            self.body.constructed.push((result.clone(), at));
        }
        Ok(Callee { kind: CalleeKind::Constructor(variant), parameters: self.field_types(&result, variant)?, result })
    }

    /// Returns a function whose types are all still to be inferred.
    pub(super) fn fresh_instance(&mut self, function: Item<'a, Function>, at: Position) -> Instance<'a> {
        Instance { function, arguments: self.types.several(function.syntax.generics.names.len()), at }
    }

    pub(super) fn callee(&mut self, instance: Instance<'a>) -> Result<Callee<'a>> {
        let scope = self.scope_of(&instance)?;
        let (parameters, result) = self.signature(instance.function.syntax, &scope)?;
        self.demand_bounds(&instance.function.syntax.generics, &scope, instance.at)?;
        Ok(Callee { kind: CalleeKind::Function(instance), parameters, result })
    }

    pub(super) fn with_turbofish(&mut self, callee: Callee<'a>, segment: &'a Segment) -> Result<Callee<'a>> {
        if let CalleeKind::Function(Instance { function, arguments, .. }) = &callee.kind {
            let inherited = function.syntax.owner.as_ref().map_or(0, |owner| owner.generics.names.len());
            self.apply_turbofish(&arguments[inherited..], segment)?;
        }
        Ok(callee)
    }

    fn apply_turbofish(&mut self, parameters: &[Type], segment: &'a Segment) -> Result<()> {
        for (parameter, argument) in parameters.iter().zip(&segment.arguments) {
            let ty = self.written(argument)?;
            self.expect(&ty, parameter, argument.at)?;
        }
        Ok(())
    }

    /// Returns the error for a type without an item of some `kind`, such as "method".
    pub(super) fn lacks(&self, owner: &Type, kind: &str, name: &str, at: Position) -> Error {
        if self.items.is_library_type(owner.head, "Instant") && matches!(name, "now" | "elapsed") {
            return at.not_covered("the machine's clock; a server has `cx.now()`");
        }
        // `std` gives these two to types that haven't asked for them.
        let is_sure = self.items.is_own(owner.head) && !matches!(name, "borrow" | "try_from");
        let doubt = if is_sure { "" } else { ", or the interpreter doesn't cover it" };
        at.error(format!("no {kind} named `{name}` found for `{}`{doubt}", self.show(owner)))
    }

    /// Checks a path that isn't called. A function becomes a closure.
    pub(super) fn path(&mut self, path: &'a Path, at: Position) -> Result<Typed<'a>> {
        if let Some(name) = path.as_name() {
            if let Some(variable) = self.variable(name, at) {
                return Ok(variable);
            }
            if let Some(Type { head: Head::Length(length), .. }) = self.body.scope.parameter(name) {
                return Ok(Typed::value(Expr::Constant(Value::Number((*length).into())), USIZE.plain()));
            }
        }
        let callee = self.resolve(path, Wanted::Value, at)?;
        if callee.is_constant() {
            return self.finish_call(callee, Vec::new(), at);
        }
        let slots = callee.parameters.len();
        let mut types = callee.parameters.clone();
        let Typed { expr: body, ty, .. } = self.finish_call(callee, (0..slots).map(Expr::Variable).collect(), at)?;
        types.push(ty);
        let closure = Closure { first_argument: 0, slots, captures: Some(Vec::new()), body };
        Ok(Typed::value(Expr::Closure(closure.into()), Head::Function.of(&types)))
    }
}

/// Calls.
impl<'a> Checker<'a> {
    pub(super) fn call(
        &mut self,
        function: &'a syntax::Expr,
        given: &'a [syntax::Expr],
        hint: &Type,
    ) -> Result<Typed<'a>> {
        let at = function.at;
        if let ExprKind::Path(path) = &*function.kind
            && !self.body.variables.iter().any(|variable| Some(variable.name) == path.as_name())
        {
            let callee = self.resolve(path, Wanted::Function, at)?;
            if callee.is_constant() {
                return Err(
                    at.error(format!("expected function, found `{}`; leave out the parentheses", path.last.name))
                );
            }
            self.take_hint(&callee.result, hint);
            let arguments = self.arguments(given, &callee.parameters, at)?;
            return self.finish_call(callee, arguments, at);
        }
        let mut closure = self.infer(function)?;
        self.follow_pointers(&mut closure)?;
        let (Head::Function, [parameters @ .., result]) = (closure.ty.head, &*closure.ty.arguments) else {
            return Err(at.error(format!("expected function, found `{}`", self.show(&closure.ty))));
        };
        let arguments = self.arguments(given, parameters, at)?;
        Ok(Typed::value(Expr::CallClosure(closure.expr.into(), arguments), result.clone()))
    }

    /// Lets the expected type reach the parts of an expression, unless a coercion may stand between them.
    pub(super) fn take_hint(&mut self, result: &Type, hint: &Type) {
        if !matches!(self.types.head(hint), Head::Reference(_) | ITERATOR) {
            self.types.unify(result, hint);
        }
    }

    pub(super) fn arguments(&mut self, given: &'a [syntax::Expr], types: &[Type], at: Position) -> Result<Vec<Expr>> {
        if given.len() != types.len() && !self.is_completing() {
            return Err(self.wrong_arguments(given, types, at));
        }
        let arguments =
            given.iter().zip(types).map(|(argument, ty)| self.check(argument, ty)).collect::<Result<_>>()?;
        self.solve()?;
        Ok(arguments)
    }

    pub(super) fn finish_call(&mut self, callee: Callee<'a>, arguments: Vec<Expr>, at: Position) -> Result<Typed<'a>> {
        let expr = match callee.kind {
            CalleeKind::Function(instance) => self.emit_call(instance, arguments),
            CalleeKind::Constructor(variant) => {
                self.expect_tuple(variant, at)?;
                Expr::Data(variant.tag, arguments.into_iter().enumerate().collect(), None)
            }
        };
        Ok(Typed::value(expr, callee.result))
    }

    pub(super) fn expect_tuple(&self, Variant { name, fields, .. }: &Variant, at: Position) -> Result<()> {
        match fields.first() {
            Some(field) if !field.is_public && !self.body.scope.is_library => {
                Err(at.error(format!("the fields of `{name}` are private")))
            }
            Some(field) if field.name != "0" => {
                Err(at.error(format!("`{name}` has fields with names: write `{name} {{ {}, .. }}`", field.name)))
            }
            _ => Ok(()),
        }
    }

    /// Calls a function of the library with values that are checked already. It may be one of a trait.
    pub(super) fn library_call(
        &mut self,
        function: Item<'a, Function>,
        values: Vec<Typed<'a>>,
        at: Position,
    ) -> Result<Typed<'a>> {
        let instance = self.fresh_instance(function, at);
        let callee = self.callee(instance)?;
        let mut arguments = Vec::new();
        for (value, parameter) in values.into_iter().zip(&callee.parameters) {
            arguments.push(self.coerce(value, parameter, at)?);
            // The first value may leave only one `impl`, to whose type the next one is then coerced.
            self.solve()?;
        }
        self.finish_call(callee, arguments, at)
    }

    /// Returns a function that one of the library's traits declares.
    pub(super) fn trait_function(&self, name: &str, at: Position) -> Result<Item<'a, Function>> {
        let is_declared = |function: &Item<'a, Function>| Trait::declaring(*function).is_some_and(|of| of.is_library);
        self.items.functions(name).find(is_declared).ok_or_else(|| at.not_covered("this operator for this type"))
    }
}
