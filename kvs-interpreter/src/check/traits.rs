//! Traits: which types implement one, and which `impl` a call of one of its functions runs.
//!
//! A call first finds the function in the trait itself, whose signature is enough to infer types. Once the caller's
//! types are all known, [`Checker::dispatch`] replaces it with the function of the `impl`. If there is none, the
//! trait's own runs: a default method, or for a trait of the library, the code that `derive` would write.

use alloc::vec::Vec;

use super::items::{Item, LIBRARY};
use super::lookup::{Named, Wanted};
use super::types::{BOOL, BOX, CHAR, Head, ITERATOR, MUTABLE, SHARED, SLICE, STR, STRING, Type};
use super::written::Scope;
use super::{Checker, Instance};
use crate::error::{Position, Result};
use crate::syntax::{self, File, Function, Generics, Impl, ImplKind, Origin, TypeKind};

/// The derives that decide what a program may do.
pub(super) const DERIVES: [&str; 8] = ["Clone", "Copy", "Default", "PartialEq", "Eq", "PartialOrd", "Ord", "Hash"];
/// The derives that only cargo needs.
pub(super) const PASSIVE_DERIVES: [&str; 3] = ["Debug", "Serialize", "Deserialize"];
/// The library's name for the trait `Iterator`, because it has a type with that name.
pub(super) const OWN_ITERATOR: &str = "OwnIterator";
/// The library's traits that hold for any type, or whose demands `bounds` checks by rules of its own.
const UNIVERSAL: [&str; 9] =
    ["Borrow", "CopyOf", "DeserializeOwned", "From", "Into", "Send", "Sized", "SliceIndex", "Sync"];

#[derive(Clone, Copy)]
pub(super) struct Trait<'a> {
    pub(super) name: &'a str,
    pub(super) block: &'a Impl,
    pub(super) is_library: bool,
}

impl PartialEq for Trait<'_> {
    fn eq(&self, other: &Self) -> bool {
        core::ptr::eq(self.block, other.block)
    }
}

impl<'a> Trait<'a> {
    /// Returns the trait that declares a function.
    pub(super) fn declaring(function: Item<'a, Function>) -> Option<Self> {
        let block = function.syntax.owner.as_deref()?;
        let ImplKind::Trait { name, .. } = &block.kind else { return None };
        Some(Self { name, block, is_library: function.is_library })
    }

    /// Returns its name if it is the library's. A trait of the store has no meaning for the checker, whatever its name.
    pub(super) fn library_name(self) -> &'a str {
        if self.is_library { self.name } else { "" }
    }

    /// Returns the number of its type parameters, without `Self`.
    pub(super) fn arity(self) -> usize {
        self.block.generics.names.len() - 1
    }
}

/// An `impl` of a trait.
#[derive(Clone, Copy)]
pub(super) struct TraitImpl<'a> {
    pub(super) block: Item<'a, Impl>,
    pub(super) of: Trait<'a>,
    /// The types after the trait's name.
    arguments: &'a [syntax::Type],
}

/// The `impl` blocks themselves.
impl<'a> Checker<'a> {
    pub(super) fn library_trait(&self, name: &str) -> Result<Trait<'a>> {
        match self.items.named(LIBRARY, name) {
            Some(Named::Trait(found)) => Ok(found),
            _ => Err(Position::HIDDEN.not_covered(&format!("the trait `{name}`"))),
        }
    }

    /// Returns the trait that a bound names. None for `Fn` and `Iterator`, which are types here.
    pub(super) fn bound_trait(&self, bound: &'a syntax::Type, is_in_library: bool) -> Result<Option<Trait<'a>>> {
        let TypeKind::Path(path) = &*bound.kind else { return Ok(None) };
        match self.find(path, &path.last.name, Wanted::Type, is_in_library, bound.at)? {
            Some(Named::Trait(found)) => Ok(Some(found)),
            Some(_) => Ok(None),
            None => Err(bound.at.error(format!("cannot find trait `{}` in this scope", path.last.name))),
        }
    }

    /// Finds the trait of each `impl` of a file, and checks those of the store.
    pub(super) fn add_impls(&mut self, file: &'a File) -> Result<()> {
        let is_library = file.origin == Origin::Library;
        for block in &file.impls {
            let (of, arguments) = match &block.kind {
                ImplKind::Inherent | ImplKind::Trait { .. } => continue,
                ImplKind::Entry("Crdt") if !block.generics.names.is_empty() => {
                    return Err(block
                        .at
                        .not_covered("type parameters on this `impl`: name the types, as in `OrSet<u32>`"));
                }
                ImplKind::Entry(name) => (self.library_trait(name)?, &[][..]),
                ImplKind::Of(path) => match self.find(path, &path.last.name, Wanted::Type, is_library, block.at)? {
                    Some(Named::Trait(of)) => (of, &path.last.arguments[..]),
                    Some(Named::Definition(id)) if Head::Named(id) == ITERATOR => {
                        (self.library_trait(OWN_ITERATOR)?, &[][..])
                    }
                    Some(_) => return Err(block.at.not_covered(&format!("an `impl` of `{}`", path.last.name))),
                    None => {
                        return Err(block.at.error(format!("cannot find trait `{}` in this scope", path.last.name)));
                    }
                },
            };
            let new = TraitImpl { block: Item { syntax: block, is_library }, of, arguments };
            if !is_library && matches!(block.kind, ImplKind::Of(_)) {
                self.check_impl(new)?;
            }
            self.items.impls.push(new);
        }
        Ok(())
    }

    fn check_impl(&mut self, checked: TraitImpl<'a>) -> Result<()> {
        let TraitImpl { block: Item { syntax: block, .. }, of, arguments } = checked;
        let name = if of.library_name() == OWN_ITERATOR { "Iterator" } else { of.name };
        if matches!(of.block.kind, ImplKind::Trait { is_public: false, .. }) {
            let advice = if PASSIVE_DERIVES.contains(&name) { "; derive it" } else { "" };
            return Err(block.at.not_covered(&format!("an `impl` of `{name}`{advice}")));
        }
        if arguments.len() > of.arity() {
            return Err(block.at.not_covered(&format!("an `impl` of `{name}` with another type")));
        }
        self.head_of(checked, 0)?;
        self.types.charge_for_search(self.items.functions.len());
        let members = |block| self.items.functions.iter().map(|item| item.syntax).filter(move |item| item.is_in(block));
        let has = |block, wanted: &Function| members(block).any(|member| member.name == wanted.name);
        if of.library_name() == "Clone" && !members(block).all(Function::only_copies_self) {
            return Err(block.at.not_covered("an `impl Clone` that does more than clone each field; derive it"));
        }
        if let Some(extra) = members(block).find(|member| !has(of.block, member)) {
            let doubt = if of.is_library { ", or the interpreter doesn't cover it" } else { "" };
            return Err(extra.at.error(format!("method `{}` is not a member of trait `{name}`{doubt}", extra.name)));
        }
        // The body of the first function of a library's trait is the derived code, and no default.
        let is_required = |index, declared: &Function| declared.body.is_none() || (of.is_library && index == 0);
        let mut declared = members(of.block).enumerate();
        match declared.find(|(index, declared)| is_required(*index, declared) && !has(block, declared)) {
            Some((_, missing)) => {
                Err(block.at.error(format!("not all trait items implemented, missing: `{}`", missing.name)))
            }
            None => Ok(()),
        }
    }

    /// Returns the scope of an `impl` with fresh type variables, and its type followed by the arguments of its trait.
    fn head_of(
        &mut self,
        TraitImpl { block, of, arguments }: TraitImpl<'a>,
        depth: u32,
    ) -> Result<(Scope<'a>, Vec<Type>)> {
        let Generics { names, bounds, .. } = &block.syntax.generics;
        let scope = Scope { bounds, ..Scope::new(block.is_library, names, &self.types.several(names.len())) };
        let scope = self.inside(block.syntax, scope, depth)?;
        let ty = scope.parameters[names.len()].1.clone();
        let mut types = vec![ty.clone()];
        types.extend(self.all_types(arguments, &scope, depth)?);
        // `impl Add for T` means `impl Add<T> for T`.
        types.resize(1 + of.arity(), ty);
        Ok((scope, types))
    }

    /// Unifies the head of an `impl` with a type and with as many arguments of the trait as follow it. Returns the
    /// scope of the `impl` if they fit, and if its bounds may hold. If not, the caller has to undo what was inferred.
    pub(super) fn apply_impl(&mut self, candidate: TraitImpl<'a>, types: &[Type], depth: u32) -> Option<Scope<'a>> {
        let (scope, head) = self.head_of(candidate, depth).ok()?;
        if !head.iter().zip(types).all(|(own, wanted)| self.types.unify(own, wanted)) {
            return None;
        }
        for (subject, bound) in &candidate.block.syntax.generics.bounds {
            let subject = self.ty(subject, &scope, depth).ok()?;
            let holds = match self.bound_trait(bound, scope.is_library).ok()? {
                Some(of) => self.implements_within(&subject, of, depth + 1),
                None => {
                    let bound = self.ty(bound, &scope, depth).ok()?;
                    self.types.unify(&subject, &bound)
                }
            };
            if !holds {
                return None;
            }
        }
        Some(scope)
    }

    /// Returns those wanted `impl` blocks that may be for these types. It infers nothing.
    pub(super) fn impls_for(
        &mut self,
        types: &[Type],
        depth: u32,
        is_wanted: &dyn Fn(&Self, &TraitImpl<'a>) -> bool,
    ) -> Vec<TraitImpl<'a>> {
        let mut found = Vec::new();
        self.types.charge_for_search(self.items.impls.len());
        for index in 0..self.items.impls.len() {
            let candidate = self.items.impls[index];
            if !is_wanted(self, &candidate) {
                continue;
            }
            let mark = self.types.mark();
            let waiting = self.body.obligations.len();
            if self.nested(|checker| checker.apply_impl(candidate, types, depth)).flatten().is_some() {
                found.push(candidate);
            }
            self.types.undo(mark);
            self.body.obligations.truncate(waiting);
        }
        found
    }

    /// Whether the library or the store has written an `impl` of a trait for a type.
    pub(super) fn has_impl(&mut self, ty: &Type, of: Trait<'a>, depth: u32) -> bool {
        !self.impls_for(core::slice::from_ref(ty), depth, &|_, candidate| candidate.of == of).is_empty()
    }

    /// The same for a trait of the library.
    pub(super) fn has_impl_of(&mut self, ty: &Type, name: &str) -> bool {
        self.library_trait(name).is_ok_and(|of| self.has_impl(ty, of, 0))
    }

    /// Returns the function that runs for a call whose types are all known.
    pub(super) fn dispatch(&mut self, called: Instance<'a>) -> Result<Instance<'a>> {
        let Some(of) = Trait::declaring(called.function) else { return Ok(called) };
        let name = &called.function.syntax.name;
        let (head, own_arguments) = called.arguments.split_at(1 + of.arity());
        let Some(&chosen) = self.impls_for(head, 0, &|_, candidate| candidate.of == of).last() else {
            return if of.is_library { Ok(called) } else { Err(self.unmet(&head[0], of, &head[1..], called.at)) };
        };
        let block = chosen.block.syntax;
        let Some(function) = self.items.functions(name).find(|function| function.syntax.is_in(block)) else {
            return Ok(called);
        };
        let mismatch = || function.syntax.at.error(format!("method `{name}` has an incompatible type for trait"));
        let scope = self.apply_impl(chosen, head, 0).ok_or_else(mismatch)?;
        let inherited = scope.parameters.into_iter().take(block.generics.names.len()).map(|(_, ty)| ty);
        let arguments: Vec<Type> = inherited.chain(own_arguments.iter().cloned()).collect();
        if arguments.len() != function.syntax.generics.names.len() {
            return Err(mismatch());
        }
        let instance = Instance { function, arguments, at: called.at };
        let declared = self.callee(called.clone())?.into_type();
        let written = self.callee(instance.clone())?.into_type();
        self.solve()?;
        if !self.types.unify(&declared, &written) {
            return Err(mismatch());
        }
        self.solve_finally()?;
        Ok(self.finished(&instance))
    }
}

/// The question whether a type implements a trait.
impl<'a> Checker<'a> {
    /// Whether a type may implement a trait, as far as the type is known.
    pub(super) fn implements(&mut self, ty: &Type, of: Trait<'a>) -> bool {
        self.implements_within(ty, of, 0)
    }

    pub(super) fn is_copy(&mut self, ty: &Type) -> bool {
        self.library_trait("Copy").is_ok_and(|copy| self.implements(ty, copy))
    }

    fn implements_within(&mut self, ty: &Type, of: Trait<'a>, depth: u32) -> bool {
        let ty = &self.types.shallow(ty);
        if ty.head.is_unknown() || !self.types.may_visit(depth) || self.has_impl(ty, of, depth) {
            return true;
        }
        let name = of.library_name();
        let is_passive = PASSIVE_DERIVES.contains(&name);
        let is_own = self.items.is_own(ty.head);
        let derives = self.items.definition(ty.head).is_some_and(|definition| definition.derives(name));
        let depends_on_parts = match (ty.head, name) {
            (_, "Integer") => return ty.head.is_integer(),
            (STR | STRING | BOOL | CHAR | Head::Integer(_) | Head::IntegerVariable(_), "Display") => return true,
            (SHARED | MUTABLE | BOX, "Display") => true,
            (_, "Display") => return derives,
            // A hole can't see the `impl Debug` blocks of the store's other files.
            _ if is_passive && !self.items.is_whole => return true,
            _ if is_passive => derives || !is_own,
            _ if !DERIVES.contains(&name) => return UNIVERSAL.contains(&name),
            (Head::Integer(_) | Head::IntegerVariable(_) | Head::Length(_), _)
            | (SHARED | Head::Function, "Clone" | "Copy") => return true,
            (SHARED, "Default") => return matches!(self.types.head(ty.inner()), SLICE | STR),
            (MUTABLE, "Clone" | "Copy" | "Default") | (Head::Function, _) => false,
            // An empty collection needs no default item.
            (Head::Named(_), "Default") if !is_own && ty.head != BOX => return derives,
            (Head::Named(_), "Hash") => derives || !is_own,
            (Head::Named(_), _) => derives,
            _ => true,
        };
        depends_on_parts && ty.arguments.iter().all(|part| self.implements_within(part, of, depth + 1))
    }
}
