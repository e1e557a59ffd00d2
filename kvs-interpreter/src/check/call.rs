//! Paths, calls, and the lookup of methods.

use alloc::vec::Vec;

use super::items::Item;
use super::names::Namespace;
use super::place::{Access, Typed};
use super::types::{BOOL, Head, ITERATOR, MUTABLE, OPTION, RANGE, RESULT, SHARED, Type};
use super::{Checker, Instance};
use crate::error::{Error, Position, Result};
use crate::program::{Closure, Expr};
use crate::syntax::{
    self, ExprKind, Function, FunctionKind, Mutability, Path, Root, Segment, TypeKind, Variant, is_handler,
};

/// The traits whose functions a path can name, as in `Default::default()`.
const TRAITS: [&str; 8] = ["Clone", "Default", "From", "Into", "Ord", "PartialEq", "PartialOrd", "ToOwned"];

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
}

/// Whether a function is in an `impl<T> T`, with which the library stands in for a trait.
pub(super) fn is_blanket(function: &Function) -> bool {
    function.generics.names.iter().any(|name| Some(name.as_str()) == function.owner_name())
}

/// Paths.
impl<'a> Checker<'a> {
    pub(super) fn resolve(&mut self, path: &Path, at: Position) -> Result<Callee<'a>> {
        let (name, scope) = (path.last.name.as_str(), self.body.scope.clone());
        if path.as_name().is_some()
            && let Some(variant) = self.imported_variant(name, at)?
        {
            return Ok(variant);
        }
        let owner = match (&path.owner, name) {
            (Some(owner), _) if TRAITS.contains(&owner.name.as_str()) => self.types.fresh(),
            (Some(owner), _) => self.named_type(owner, path.root, &scope, at, 0)?,
            (None, "true" | "false") => BOOL.plain(),
            (None, "Some" | "None") => OPTION.of(&self.types.several(1)),
            (None, "Ok" | "Err") => RESULT.of(&self.types.several(2)),
            (None, _) => return self.resolve_name(path, at),
        };
        if let Some(definition) = self.items.definition(owner.head)
            && let Some(variant) = definition.variants.iter().find(|variant| variant.name == name)
        {
            self.apply_turbofish(&owner.arguments, &path.last)?;
            return self.constructor(owner, variant);
        }
        let Some(callee) = self.associated_function(&owner, name, at)? else {
            self.note_unknown(name, path.last.at, Namespace::Associated(&owner));
            return Err(self.lacks(&owner, name, at));
        };
        self.with_turbofish(callee, &path.last)
    }

    /// Finds a function, a constant or a struct.
    fn resolve_name(&mut self, Path { root, last, .. }: &Path, at: Position) -> Result<Callee<'a>> {
        let (name, scope) = (&last.name, self.body.scope.clone());
        let sees_private = scope.is_library || *root == Root::Expansion;
        let function = self.items.functions(name).find(|Item { syntax, is_library }| {
            syntax.owner.is_none() && (syntax.is_public || sees_private) && (*is_library || scope.sees_store(*root))
        });
        if let Some(function) = function {
            let arguments = self.types.several(function.syntax.generics.names.len());
            let callee = self.callee(Instance { function, arguments, at })?;
            return self.with_turbofish(callee, last);
        }
        if let Ok(ty) = self.named_type(last, *root, &scope, at, 0)
            && let Some(definition) = self.items.definition(ty.head)
            && !definition.is_enum
        {
            return self.constructor(ty, &definition.variants[0]);
        }
        if *root == Root::Variables {
            self.note_unknown(name, last.at, Namespace::Scope);
            return Err(at.error(format!("nothing has the name `{name}` here")));
        }
        Err(at.error(format!("there is no `{name}`, or the interpreter doesn't cover it")))
    }

    pub(super) fn constructor(&mut self, result: Type, variant: &'a Variant) -> Result<Callee<'a>> {
        Ok(Callee { kind: CalleeKind::Constructor(variant), parameters: self.field_types(&result, variant)?, result })
    }

    pub(super) fn callee(&mut self, instance: Instance<'a>) -> Result<Callee<'a>> {
        let scope = self.scope_of(&instance)?;
        let (parameters, result) = self.signature(instance.function.syntax, &scope)?;
        self.demand_bounds(instance.function.syntax, &scope, instance.at)?;
        Ok(Callee { kind: CalleeKind::Function(instance), parameters, result })
    }

    fn with_turbofish(&mut self, callee: Callee<'a>, segment: &Segment) -> Result<Callee<'a>> {
        if let CalleeKind::Function(Instance { function, arguments, .. }) = &callee.kind {
            let inherited = function.syntax.owner.as_ref().map_or(0, |owner| owner.generics.names.len());
            self.apply_turbofish(&arguments[inherited..], segment)?;
        }
        Ok(callee)
    }

    fn apply_turbofish(&mut self, parameters: &[Type], segment: &Segment) -> Result<()> {
        for (parameter, argument) in parameters.iter().zip(&segment.arguments) {
            let ty = self.written(argument)?;
            self.expect(&ty, parameter, argument.at)?;
        }
        Ok(())
    }

    fn lacks(&self, owner: &Type, name: &str, at: Position) -> Error {
        let doubt = if self.items.is_own(owner.head) { "" } else { ", or the interpreter doesn't cover it" };
        at.error(format!("`{}` has no `{name}`{doubt}", self.show(owner)))
    }

    /// Returns the functions of `impl` blocks that have this name, with fresh type variables. Each comes with the type
    /// of its `self`, or else with the type of its block.
    fn candidates(&mut self, name: &str, by_receiver: bool, at: Position) -> Result<Vec<(Instance<'a>, Type)>> {
        let mut candidates = Vec::new();
        self.types.charge_for_search(self.items.functions.len());
        for function in self.items.functions(name).collect::<Vec<_>>() {
            let Function { owner: Some(owner), kind, parameters, generics, is_public, .. } = function.syntax else {
                continue;
            };
            // Where the library calls `max` or `default`, it means that of the trait.
            let is_visible = if self.body.scope.is_library {
                function.is_library || function.syntax.describes || is_handler(name) || name == "merge"
            } else {
                *is_public
            };
            if is_visible && (*kind == FunctionKind::Method || !by_receiver) {
                let instance = Instance { function, arguments: self.types.several(generics.names.len()), at };
                let scope = self.scope_of(&instance)?;
                candidates
                    .push((instance, self.ty(if by_receiver { &parameters[0].1 } else { &owner.ty }, &scope, 0)?));
            }
        }
        Ok(candidates)
    }

    /// Whether a function of an `impl<T: Bound> T` is there for this type.
    fn applies_to(&self, function: &Function, ty: &Type) -> bool {
        let ty = self.types.deep(ty);
        function.owner.iter().flat_map(|owner| &owner.generics.bounds).all(|(_, bound)| match &*bound.kind {
            TypeKind::Path(path) => self.implements(&ty, &path.last.name),
            _ => true,
        })
    }

    pub(super) fn associated_function(&mut self, owner: &Type, name: &str, at: Position) -> Result<Option<Callee<'a>>> {
        for (instance, ty) in self.candidates(name, false, at)? {
            let function = instance.function.syntax;
            // The function of a trait has no known type yet, and so would fit any block.
            let may_fit = match owner.head {
                Head::Variable(_) => is_blanket(function) && self.applies_to(function, &BOOL.plain()),
                _ => !is_blanket(function) || self.applies_to(function, owner),
            };
            if may_fit && self.types.unify(owner, &ty) {
                return self.callee(instance).map(Some);
            }
        }
        Ok(None)
    }

    /// Checks a path that isn't called. A function becomes a closure.
    pub(super) fn path(&mut self, path: &Path, at: Position) -> Result<Typed<'a>> {
        if let Some(variable) = path.as_name().and_then(|name| self.variable(name)) {
            return Ok(variable);
        }
        let callee = self.resolve(path, at)?;
        if callee.is_constant() {
            return self.finish_call(callee, Vec::new(), at);
        }
        let (slots, mut types) = (callee.parameters.len(), callee.parameters.clone());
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
            && path.as_name().and_then(|name| self.variable(name)).is_none()
        {
            let callee = self.resolve(path, at)?;
            if callee.is_constant() {
                return Err(at.error(format!("`{}` is no function: leave out the parentheses", path.last.name)));
            }
            self.take_hint(&callee.result, hint);
            let arguments = self.arguments(given, &callee.parameters, at)?;
            return self.finish_call(callee, arguments, at);
        }
        let mut closure = self.infer(function)?;
        self.follow_references(&mut closure)?;
        let (Head::Function, [parameters @ .., result]) = (closure.ty.head, &*closure.ty.arguments) else {
            return Err(at.error(format!("expected a function, but this is `{}`", self.show(&closure.ty))));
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

    pub(super) fn method_call(
        &mut self,
        written: &'a syntax::Expr,
        method: &Segment,
        given: &'a [syntax::Expr],
        hint: &Type,
        at: Position,
    ) -> Result<Typed<'a>> {
        let receiver = self.infer(written)?;
        let owner = self.known(&self.peeled(&receiver.ty), at)?;
        if method.name == "into_iter" && given.is_empty() && !self.items.is_own(owner.head) {
            return self.iterator_over(receiver, at);
        }
        let (callee, receiver) = self.method(receiver, &method.name, at).inspect_err(|_| {
            self.guess_method(written, &owner, method);
            self.note_unknown(&method.name, at, Namespace::Members(&owner));
        })?;
        let callee = self.with_turbofish(callee, method)?;
        self.take_hint(&callee.result, hint);
        let mut arguments = self.arguments(given, &callee.parameters[1..], at)?;
        arguments.insert(0, receiver);
        self.finish_call(callee, arguments, at)
    }

    /// Calls the method that an operator or a loop stands for.
    pub(super) fn operator_call(
        &mut self,
        receiver: Typed<'a>,
        name: &str,
        operand: Option<Typed<'a>>,
        at: Position,
    ) -> Result<Typed<'a>> {
        let (callee, receiver) = self.method(receiver, name, at)?;
        let arguments = match (operand, &callee.parameters[1..]) {
            (None, []) => vec![receiver],
            (Some(operand), [ty]) => vec![receiver, self.coerce(operand, ty, at)?],
            _ => return Err(at.error(format!("`{name}` of this type takes other arguments"))),
        };
        self.finish_call(callee, arguments, at)
    }

    /// Applies `IntoIterator`.
    pub(super) fn iterator_over(&mut self, mut items: Typed<'a>, at: Position) -> Result<Typed<'a>> {
        let ty = self.known(&items.ty, at)?;
        match ty.head {
            ITERATOR => Ok(Typed::value(items.expr, ty)),
            MUTABLE if self.types.head(ty.inner()) == ITERATOR => {
                self.dereference(&mut items);
                Ok(Typed::value(items.expr, items.ty))
            }
            MUTABLE => self.operator_call(items, "iter_mut", None, at),
            SHARED => self.operator_call(items, "iter", None, at),
            _ => self.operator_call(items, "into_iter", None, at),
        }
    }

    /// Finds a method, and returns it with its `self` (The Rust Reference, "Method-call expressions"). It tries the
    /// receiver, a `&` and a `&mut` to it, and then the same with its target.
    pub(super) fn method(&mut self, mut receiver: Typed<'a>, name: &str, at: Position) -> Result<(Callee<'a>, Expr)> {
        let candidates = self.candidates(name, true, at)?;
        let (mut owner, mut is_range_in_place) = (None, false);
        loop {
            let ty = self.known(&receiver.ty, at)?;
            for borrow in [None, Some(Mutability::Shared), Some(Mutability::Mutable)] {
                let adjusted = borrow.map_or_else(|| ty.clone(), |mutability| Head::Reference(mutability).around(&ty));
                let Some(instance) = self.pick(&candidates, &adjusted) else { continue };
                if is_range_in_place && borrow == Some(Mutability::Mutable) {
                    return Err(at.not_covered("advancing a range in a variable: add `.into_iter()` to the range"));
                }
                if let Some(mutability) = borrow {
                    receiver = self.borrow(receiver, mutability, at)?;
                }
                return Ok((self.callee(instance)?, receiver.expr));
            }
            if !matches!(ty.head, Head::Reference(_)) {
                owner.get_or_insert(ty.clone());
            }
            if ty.head == RANGE {
                is_range_in_place = receiver.access != Access::Temporary;
                receiver = self.iterator_over(receiver, at)?;
            } else if !self.dereference(&mut receiver) {
                return Err(self.lacks(&owner.unwrap_or(ty), name, at));
            }
        }
    }

    /// Returns the first candidate whose `self` can have this type.
    fn pick(&mut self, candidates: &[(Instance<'a>, Type)], receiver: &Type) -> Option<Instance<'a>> {
        for (instance, ty) in candidates {
            let function = instance.function.syntax;
            let is_borrowed = matches!(ty.head, Head::Reference(_)) && ty.head == receiver.head;
            let owner = if is_borrowed { receiver.inner() } else { receiver };
            if (!is_blanket(function) || self.applies_to(function, owner)) && self.types.unify(receiver, ty) {
                return Some(instance.clone());
            }
        }
        None
    }
}
