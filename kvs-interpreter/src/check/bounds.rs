//! The bounds of type parameters. Some tell a type, as `FromIterator` does for `collect`. Others are only checked.

use alloc::string::String;
use alloc::vec::Vec;
use core::mem::take;

use super::Checker;
use super::place::Typed;
use super::traits::{DERIVES, PASSIVE_DERIVES, Trait, TraitImpl};
use super::types::{
    ARRAY, BOOL, BOX, DEQUE, Head, ITERATOR, Parameter, RANGE, SHARED, SLICE, STR, STRING, Type, USIZE, VEC,
};
use super::written::Scope;
use crate::error::{Error, Position, Result};
use crate::program::Expr;
use crate::syntax::{self, Generics, TypeKind};
use crate::value::Comparison;

/// The work that using an `impl` counts as. Its bounds may ask for the same one again, without end.
const WORK_PER_IMPL: u32 = 200;

/// A demand such as `T: Add<u8, Output = U>`, which waits until enough is known about its types.
#[derive(Clone)]
pub(super) struct Obligation<'a> {
    ty: Type,
    /// None for a type such as `T::Value`, which doesn't name its trait.
    of: Option<Trait<'a>>,
    arguments: Vec<Type>,
    /// The associated types, with their names.
    bindings: Vec<(&'a str, Type)>,
    /// The operator that has asked for it.
    operator: Option<Comparison>,
    at: Position,
}

impl<'a> Obligation<'a> {
    pub(super) fn new(ty: &Type, of: Option<Trait<'a>>, at: Position) -> Self {
        Self { ty: ty.clone(), of, arguments: Vec::new(), bindings: Vec::new(), operator: None, at }
    }

    fn library_name(&self) -> &'a str {
        self.of.map_or("", Trait::library_name)
    }

    /// Returns the type, followed by the arguments of the trait.
    fn types(&self) -> Vec<Type> {
        [&self.ty].into_iter().chain(&self.arguments).cloned().collect()
    }

    /// Whether there is more to learn from it than that it holds.
    fn may_tell_types(&self) -> bool {
        self.of.is_none_or(|of| !of.is_library) || !self.arguments.is_empty() || !self.bindings.is_empty()
    }
}

/// Making demands.
impl<'a> Checker<'a> {
    /// Demands a trait of the library.
    pub(super) fn demand(&mut self, ty: &Type, name: &str, operator: Option<Comparison>, at: Position) -> Result<()> {
        let obligation = Obligation::new(ty, Some(self.library_trait(name)?), at);
        self.body.obligations.push(Obligation { operator, ..obligation });
        Ok(())
    }

    /// Demands the bounds of a function that is called here, or of an `impl` that is used.
    pub(super) fn demand_bounds(&mut self, generics: &'a Generics, scope: &Scope<'a>, at: Position) -> Result<()> {
        for (subject, bound) in &generics.bounds {
            let ty = self.ty(subject, scope, 0)?;
            let Some(mut obligation) = self.obligation_of(&ty, bound, scope, at, 0)? else {
                let bound = self.ty(bound, scope, 0)?;
                self.expect(&ty, &bound, at)?;
                continue;
            };
            if let TypeKind::Path(path) = &*bound.kind {
                for (name, bound) in &path.last.bindings {
                    obligation.bindings.push((name, self.ty(bound, scope, 0)?));
                }
            }
            self.body.obligations.push(obligation);
        }
        Ok(())
    }

    /// Returns the demand of a bound, without its associated types. None for `Fn` and `Iterator`, which are types here.
    pub(super) fn obligation_of(
        &mut self,
        ty: &Type,
        bound: &'a syntax::Type,
        scope: &Scope<'a>,
        at: Position,
        depth: u32,
    ) -> Result<Option<Obligation<'a>>> {
        let (Some(of), TypeKind::Path(path)) = (self.bound_trait(bound, scope.is_library)?, &*bound.kind) else {
            return Ok(None);
        };
        // In `T: From<T::Part>`, the argument can't come from the bound that it is in.
        let mut arguments = self.all_types(&path.last.arguments, &Scope { bounds: &[], ..scope.clone() }, depth)?;
        // `T: Add` means `T: Add<T>`.
        arguments.resize(of.arity(), ty.clone());
        Ok(Some(Obligation { arguments, ..Obligation::new(ty, Some(of), at) }))
    }

    /// Whether the trait of an obligation has an associated type with this name.
    pub(super) fn declares(&self, obligation: &Obligation<'a>, name: &str) -> bool {
        obligation.of.is_some_and(|of| self.items.associated_type(of.block, name).is_some())
    }

    /// Returns an associated type of the `impl` that meets an obligation.
    pub(super) fn project(&mut self, mut obligation: Obligation<'a>, name: &'a str, depth: u32) -> Result<Type> {
        let owner = obligation.ty.clone();
        let result = self.types.fresh();
        obligation.bindings.push((name, result.clone()));
        if !self.discharge(&obligation, depth + 1)? {
            self.body.obligations.push(obligation);
        }
        Ok(self.as_projected(&owner, name, &result))
    }

    /// Returns `real`, which is an associated type of `owner`, as generic code sees it. For rustc, a part of a type
    /// parameter is as unknown as the parameter, unless a bound says what it is.
    pub(super) fn as_projected(&self, owner: &Type, name: &str, real: &Type) -> Type {
        let mut bindings = self.assumptions_about(owner).flat_map(|assumed| &assumed.bindings);
        match bindings.find(|(bound, ty)| *bound == name && self.types.deep(ty) == self.types.deep(real)) {
            Some((_, stated)) => stated.clone(),
            None if self.types.shallow(owner).parameter.is_some() => {
                Type { parameter: Some(Parameter::PROJECTED), ..self.types.shallow(real) }
            }
            None => real.clone(),
        }
    }

    /// Returns the bounds of the current function on a type, if that is one of its parameters.
    fn assumptions_about(&self, ty: &Type) -> impl Iterator<Item = &Obligation<'a>> + use<'_, 'a> {
        let parameter = self.types.shallow(ty).parameter.filter(|parameter| *parameter != Parameter::PROJECTED);
        self.body.assumptions.iter().filter(move |assumed| parameter.is_some() && assumed.ty.parameter == parameter)
    }

    /// Takes the bounds of a function for granted inside of it. Returns its scope, in which a parameter that is a
    /// closure or an iterator has the parts that its bound names.
    pub(super) fn assume_bounds(
        &mut self,
        generics: &'a Generics,
        mut scope: Scope<'a>,
        at: Position,
    ) -> Result<Scope<'a>> {
        self.demand_bounds(generics, &scope, at)?;
        self.body.assumptions = take(&mut self.body.obligations);
        for (subject, bound) in &generics.bounds {
            if self.bound_trait(bound, scope.is_library)?.is_none()
                && let Some(index) = scope.parameters.iter().position(|(name, _)| Some(*name) == subject.name())
            {
                let stated = self.ty(bound, &scope, 0)?;
                let real = &mut scope.parameters[index].1;
                // A part that the bound leaves open, as `I: Iterator` does, is unknown to generic code.
                let part = |(stated, real): (&Type, &Type)| match stated.head {
                    Head::Variable(_) => Type { parameter: Some(Parameter::PROJECTED), ..real.clone() },
                    _ => stated.clone(),
                };
                if self.types.unify(real, &stated) {
                    real.arguments = stated.arguments.iter().zip(&*real.arguments).map(part).collect();
                }
            }
        }
        Ok(scope)
    }
}

/// Meeting them.
impl<'a> Checker<'a> {
    /// Learns all that the obligations tell by now.
    pub(super) fn solve(&mut self) -> Result<()> {
        let mut has_learned = true;
        while take(&mut has_learned) {
            let mut waiting = Vec::new();
            for obligation in take(&mut self.body.obligations) {
                if self.discharge(&obligation, 0)? {
                    has_learned = true;
                } else {
                    waiting.push(obligation);
                }
            }
            self.body.obligations.append(&mut waiting);
        }
        Ok(())
    }

    /// Checks the obligations that are left at the end of a function.
    pub(super) fn solve_finally(&mut self) -> Result<()> {
        self.solve()?;
        while !self.body.obligations.is_empty() && !self.types.is_exhausted() {
            for obligation in take(&mut self.body.obligations) {
                if !self.discharge(&obligation, 0)? {
                    self.settle(&obligation)?;
                }
            }
        }
        Ok(())
    }

    /// Whether no obligation is known to fail.
    pub(super) fn may_meet_obligations(&mut self) -> bool {
        if self.solve().is_err() {
            return false;
        }
        let waiting = self.body.obligations.clone();
        waiting.iter().all(|obligation| obligation.of.is_none_or(|of| self.implements(&obligation.ty, of)))
    }

    /// Returns false if the obligation has to wait.
    fn discharge(&mut self, obligation: &Obligation<'a>, depth: u32) -> Result<bool> {
        self.nested(|checker| checker.discharge_inner(obligation, depth)).unwrap_or(Ok(false))
    }

    fn discharge_inner(&mut self, obligation: &Obligation<'a>, depth: u32) -> Result<bool> {
        let ty = self.types.shallow(&obligation.ty);
        let at = obligation.at;
        if !self.types.may_visit(depth) || !obligation.may_tell_types() || self.peeled(&ty).head.is_unknown() {
            return Ok(false);
        }
        self.apply_assumption(&ty, obligation);
        match (obligation.library_name(), &obligation.arguments[..], &obligation.bindings[..]) {
            ("FromIterator", [item], _) if !self.items.is_own(ty.head) => self.expect_collection(&ty, item, at)?,
            ("SliceIndex", [item, selected], _) => {
                let is_range = ty.head == RANGE;
                self.expect(if is_range { ty.inner() } else { &ty }, &USIZE.plain(), at)?;
                self.expect(&if is_range { SLICE.around(item) } else { item.clone() }, selected, at)?;
            }
            ("CopyOf", [original], _) if !self.types.head(original).is_unknown() => {
                self.expect(&self.peeled(&ty), &self.peeled(original), at)?;
            }
            ("CopyOf", [original], _) if ty.head != SHARED => self.expect(&ty, original, at)?,
            ("CopyOf", ..) => return Ok(false),
            ("Borrow", [borrowed], _) => return self.expect_borrowed_form(&ty, borrowed, at),
            ("From", [source], _) => return self.convert(source, &ty, at),
            ("Into", [target], _) => return Ok(self.select_impl(obligation, depth)? || self.convert(&ty, target, at)?),
            (_, _, [(name @ ("Item" | "IntoIter"), bound)]) if self.candidates_for(obligation, depth).is_empty() => {
                let iterator = self.iterator_over(Typed::value(Expr::UNIT, ty), at)?;
                self.expect(&iterator.ty, &if *name == "Item" { ITERATOR.around(bound) } else { bound.clone() }, at)?;
            }
            _ => return self.select_impl(obligation, depth),
        }
        Ok(true)
    }

    /// Lets a bound of the current function choose among the `impl` blocks of a type parameter's real type. With
    /// `T: Into<String>`, `into` gives a `String`, whatever else that type converts into.
    fn apply_assumption(&mut self, ty: &Type, obligation: &Obligation<'a>) {
        let relevant: Vec<_> = self.assumptions_about(ty).filter(|assumed| assumed.of == obligation.of).collect();
        if let [only] = relevant[..] {
            let assumed = Head::Tuple.of(&only.arguments);
            self.types.unify(&assumed, &Head::Tuple.of(&obligation.arguments));
        }
    }

    /// Whether a bound of the current function names this trait.
    pub(super) fn is_assumed(&self, of: Trait<'a>) -> bool {
        self.body.assumptions.iter().any(|assumed| assumed.of == Some(of))
    }

    fn candidates_for(&mut self, obligation: &Obligation<'a>, depth: u32) -> Vec<TraitImpl<'a>> {
        self.impls_for(
            &obligation.types(),
            depth,
            &|checker, candidate| match (obligation.of, &obligation.bindings[..]) {
                (Some(of), _) => candidate.of == of,
                (None, [(name, _)]) => checker.items.associated_type(candidate.block.syntax, name).is_some(),
                (None, _) => false,
            },
        )
    }

    /// If only one `impl` can meet an obligation, infers what that one says. Returns whether it has done so.
    fn select_impl(&mut self, obligation: &Obligation<'a>, depth: u32) -> Result<bool> {
        let [only] = self.candidates_for(obligation, depth)[..] else { return Ok(false) };
        let Some(scope) = self.apply_impl(only, &obligation.types(), depth) else { return Ok(false) };
        self.types.charge(WORK_PER_IMPL);
        let block = only.block.syntax;
        self.demand_bounds(&block.generics, &scope, obligation.at)?;
        for (name, expected) in &obligation.bindings {
            let found = match self.items.associated_type(block, name) {
                Some(alias) => self.ty(&alias.ty, &scope, depth + 1)?,
                // It belongs to a supertrait.
                None => self.project(Obligation::new(&obligation.ty, None, obligation.at), name, depth + 1)?,
            };
            self.expect(&found, expected, obligation.at)?;
        }
        Ok(true)
    }

    /// Decides an obligation about which nothing more will be learned.
    fn settle(&mut self, obligation: &Obligation<'a>) -> Result<()> {
        let Obligation { ty, at, .. } = obligation;
        match (obligation.library_name(), &obligation.arguments[..]) {
            ("CopyOf" | "Borrow", [other]) => return self.expect(ty, other, *at),
            // This is the error type of a `?` that can't fail.
            ("From", [source]) if self.types.head(source).is_unknown() => return self.expect(source, ty, *at),
            _ => {}
        }
        self.known(ty, *at)?;
        if obligation.may_tell_types() && self.candidates_for(obligation, 0).len() > 1 {
            return self.settle_choice(obligation);
        }
        match (obligation.of, obligation.library_name(), &obligation.arguments[..]) {
            (_, "From", [source]) => self.expect_conversion(source, ty, *at),
            (_, "Into", [target]) => self.expect_conversion(ty, target, *at),
            (Some(of), _, []) if self.implements(ty, of) => Ok(()),
            (_, "IntoIterator", _) => self.iterator_over(Typed::value(Expr::UNIT, ty.clone()), *at).map(drop),
            (Some(of), ..) => match obligation.operator {
                Some(operator) => Err(self.incomparable(ty, operator, of, *at)),
                None => Err(self.unmet(ty, of, &obligation.arguments, *at)),
            },
            (None, ..) => Err(at.not_covered(&format!("this associated type of `{}`", self.show(ty)))),
        }
    }

    /// Chooses among several `impl` blocks. As in rustc, an integer of no particular type is an `i32`.
    fn settle_choice(&mut self, obligation: &Obligation<'a>) -> Result<()> {
        for ty in obligation.types() {
            if self.types.head(&ty).is_integer() {
                self.types.unify(&ty, &self.types.finished(&ty));
            }
        }
        if self.select_impl(obligation, 0)? {
            return Ok(());
        }
        Err(obligation.at.error("type annotations needed: several `impl` blocks fit here"))
    }

    /// Returns a type without the shared references around it.
    pub(super) fn peeled(&self, ty: &Type) -> Type {
        let mut ty = self.types.shallow(ty);
        while ty.head == SHARED {
            ty = self.types.shallow(ty.inner());
        }
        ty
    }

    fn expect_collection(&mut self, ty: &Type, item: &Type, at: Position) -> Result<()> {
        let callee = self.associated_function(ty, "from_iter", at)?;
        let Some(items) = callee.as_ref().and_then(|callee| callee.parameters.first()) else {
            return Err(at.not_covered(&format!("collecting into `{}`", self.show(ty))));
        };
        self.expect(&ITERATOR.around(item), items, at)
    }

    /// Checks that a key can be looked up by a `&borrowed`, whose value is then the same. Returns false if that has to
    /// wait.
    fn expect_borrowed_form(&mut self, key: &Type, borrowed: &Type, at: Position) -> Result<bool> {
        let has_other_forms = matches!(key.head, STRING | VEC | ARRAY | BOX | SHARED);
        if has_other_forms && self.types.head(borrowed).is_unknown() {
            return Ok(false);
        }
        let [own_form, their_form] = [key, borrowed].map(|ty| {
            let mut value = Typed::value(Expr::UNIT, self.peeled(ty));
            self.dereference(&mut value);
            value.ty
        });
        if !(has_other_forms && self.types.unify(&own_form, &their_form)) {
            self.expect(&SHARED.around(borrowed), &SHARED.around(key), at)?;
        }
        Ok(true)
    }

    /// Looks for the `impl From` of a conversion. Returns false if that has to wait, or if there is none.
    fn convert(&mut self, source: &Type, target: &Type, at: Position) -> Result<bool> {
        if self.peeled(source).head.is_unknown() || self.types.head(target).is_unknown() {
            return Ok(false);
        }
        let mut obligation = Obligation::new(target, Some(self.library_trait("From")?), at);
        obligation.arguments.push(source.clone());
        if self.select_impl(&obligation, 0)? {
            return Ok(true);
        }
        // The source tells the type of the items.
        let is_list = matches!(self.types.head(target), VEC | DEQUE);
        if is_list {
            self.expect_conversion(source, target, at)?;
        }
        Ok(is_list)
    }

    /// Allows those uses of `from` and `into` that leave a value as it is, and so need no `impl`.
    fn expect_conversion(&mut self, from: &Type, to: &Type, at: Position) -> Result<()> {
        let source = self.peeled(from);
        let target = self.known(to, at)?;
        let is_covered = match (source.head, target.head) {
            (Head::Integer(narrow), Head::Integer(wide)) => narrow.converts_into(wide),
            (BOOL, Head::Integer(_)) | (STR | STRING, STRING) => true,
            (SLICE | ARRAY | VEC | DEQUE, VEC | DEQUE) => self.types.unify(source.inner(), target.inner()),
            _ => self.types.unify(from, to),
        };
        if is_covered {
            return Ok(());
        }
        Err(self.unmet(to, self.library_trait("From")?, core::slice::from_ref(from), at))
    }

    pub(super) fn expect_trait(&mut self, ty: &Type, of: Trait<'a>, at: Position) -> Result<()> {
        if self.implements(ty, of) { Ok(()) } else { Err(self.unmet(ty, of, &[], at)) }
    }
}

/// Errors.
impl<'a> Checker<'a> {
    /// Returns the error for a type that doesn't implement a trait with these arguments.
    pub(super) fn unmet(&self, ty: &Type, of: Trait<'a>, arguments: &[Type], at: Position) -> Error {
        let shown = self.show(ty);
        let mut bound = of.name.replace('_', "::");
        if let [argument] = arguments {
            bound += &format!("<{}>", self.show(argument));
        }
        let advice = self.trait_advice(ty, of);
        match of.library_name() {
            "Padded" => at.not_covered(&format!("a width or a radix in the format of `{shown}`")),
            "Debug" | "Display" => at.error(format!("`{shown}` doesn't implement `{bound}`{advice}")),
            _ => at.error(format!("the trait bound `{shown}: {bound}` is not satisfied{advice}")),
        }
    }

    fn incomparable(&self, ty: &Type, operator: Comparison, of: Trait<'a>, at: Position) -> Error {
        let head = self.peeled(ty).head;
        let is_struct = self.items.definition(head).is_some_and(|definition| !definition.is_enum);
        let advice = match of.name {
            // A derived order would depend on the order of the fields, which is seldom the one that is meant.
            "PartialOrd" if self.items.is_own(head) && is_struct => {
                "; compare its fields, one by one or as a tuple".into()
            }
            "PartialEq" if self.items.is_own(head) && !is_struct => "; use `matches!`, or derive `PartialEq`".into(),
            _ => self.trait_advice(ty, of),
        };
        let sign = operator.sign();
        at.error(format!("binary operation `{sign}` cannot be applied to type `{}`{advice}", self.show(ty)))
    }

    fn trait_advice(&self, ty: &Type, of: Trait<'a>) -> String {
        let name = of.library_name();
        let is_own = self.items.is_own(self.peeled(ty).head);
        let is_type = |name| self.items.is_library_type(self.types.head(ty), name);
        if name == "From" && is_type("Span") {
            "; write `Span::from_ms(…)`".into()
        } else if name == "From" && (is_type("Key") || is_type("Value")) {
            format!("; write `{}::abridged(…)`", self.show(ty))
        } else if PASSIVE_DERIVES.contains(&name) || (is_own && DERIVES.contains(&name)) {
            format!("; add `{name}` to the `derive` of your type")
        } else if is_own || !of.is_library || name == "Copy" {
            String::new()
        } else {
            ", or the interpreter doesn't cover that".into()
        }
    }
}
