//! The lookup of methods and associated functions (The Rust Reference, "Method-call expressions").

use alloc::vec::Vec;

use super::call::Callee;
use super::items::Item;
use super::names::Namespace;
use super::place::{Access, Typed};
use super::traits::{OWN_ITERATOR, Trait};
use super::types::{Head, ITERATOR, MUTABLE, RANGE, SHARED, SLICE, STR, Type};
use super::{Checker, Instance};
use crate::error::{Position, Result};
use crate::program::Expr;
use crate::syntax::{self, ExprKind, Function, FunctionKind, ImplKind, Mutability, Segment};

/// The adapters after which an iterator doesn't know its length.
const INEXACT_ADAPTERS: [&str; 8] =
    ["chain", "filter", "filter_map", "flat_map", "flatten", "map_while", "skip_while", "take_while"];

/// A function that a call may mean, with fresh type variables.
struct Candidate<'a> {
    instance: Instance<'a>,
    /// The type of its `self` in a method call, and otherwise that of its block.
    ty: Type,
}

/// The order in which kinds of function are tried.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    /// A method of `Process` or `Crdt`, if the library calls it.
    Handler,
    Inherent,
    OfTrait,
}

/// Whether a function is in a trait, or in an `impl<T> T`.
pub(super) fn is_blanket(function: &Function) -> bool {
    function.generics.names.iter().any(|name| Some(name.as_str()) == function.owner_name())
}

/// Candidates.
impl<'a> Checker<'a> {
    /// Returns None if the current function can't call this one. `is_generic` says that the type is a type parameter.
    fn rank(&self, Item { syntax, is_library }: Item<'a, Function>, is_generic: bool) -> Option<Rank> {
        let is_in_library = self.body.scope.is_library;
        let (rank, is_visible) = match (&syntax.owner.as_ref()?.kind, is_library) {
            // The call names the function of the trait, and is dispatched later.
            (ImplKind::Of(_), _) => return None,
            (ImplKind::Entry(_), _) => (if is_in_library { Rank::Handler } else { Rank::OfTrait }, true),
            (ImplKind::Inherent, true) => (Rank::Inherent, syntax.is_public || is_in_library),
            (ImplKind::Trait { .. }, true) => (Rank::OfTrait, syntax.is_public || is_in_library),
            // Where generic code calls `max` or `merge`, it means that of the trait.
            (ImplKind::Inherent, false) => (Rank::Inherent, self.body.is_entry || !(is_in_library || is_generic)),
            (ImplKind::Trait { .. }, false) => (Rank::OfTrait, !is_in_library),
        };
        is_visible.then_some(rank)
    }

    fn candidates(&mut self, owner: &Type, name: &str, by_receiver: bool, at: Position) -> Result<Vec<Candidate<'a>>> {
        self.types.charge_for_search(self.items.functions.len());
        let is_generic = self.is_generic(owner);
        let mut ranked: Vec<(Rank, Item<'a, Function>)> = Vec::new();
        for function in self.items.functions(name) {
            if let Some(rank) = self.rank(function, is_generic)
                && (function.syntax.kind == FunctionKind::Method || !by_receiver)
            {
                ranked.insert(ranked.partition_point(|(earlier, _)| *earlier <= rank), (rank, function));
            }
        }
        // A bound with a trait of the store means that trait's function, and no namesake in the library.
        let is_of_bound = |function| Trait::declaring(function).is_some_and(|of| !of.is_library && self.is_assumed(of));
        if is_generic && ranked.iter().any(|(_, function)| is_of_bound(*function)) {
            ranked.retain(|(_, function)| !function.is_library);
        } else if is_generic && ranked.iter().any(|(_, function)| !function.is_library) {
            // It may be that of a supertrait. The library's own methods stay, because they stand in for `Iterator`.
            let inherent = ranked.partition_point(|(rank, _)| *rank == Rank::Inherent);
            ranked.rotate_left(inherent);
        }
        let mut candidates = Vec::new();
        for (_, function) in ranked {
            let instance = self.fresh_instance(function, at);
            let scope = self.scope_of(&instance)?;
            let ty = match scope.parameter("Self") {
                Some(own_type) if !by_receiver => own_type.clone(),
                _ => self.ty(&function.syntax.parameters[0].1, &scope, 0)?,
            };
            candidates.push(Candidate { instance, ty });
        }
        Ok(candidates)
    }

    /// Whether a type is a type parameter, or a reference to one.
    fn is_generic(&self, ty: &Type) -> bool {
        let ty = self.types.shallow(ty);
        ty.parameter.is_some() || (matches!(ty.head, Head::Reference(_)) && self.is_generic(ty.inner()))
    }

    /// Whether a function of a trait, or of an `impl<T: Bound> T`, is there for this type.
    fn applies_to(&mut self, function: Item<'a, Function>, ty: &Type) -> Result<bool> {
        let (Some(block), true) = (&function.syntax.owner, is_blanket(function.syntax)) else { return Ok(true) };
        for (subject, bound) in &block.generics.bounds {
            if subject.name() == block.ty.name()
                && let Some(of) = self.bound_trait(bound, function.is_library)?
                && !self.implements(ty, of)
            {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Returns the first candidate that fits a type. `ty` is that of the receiver in a method call.
    fn pick(&mut self, candidates: &[Candidate<'a>], ty: &Type, by_receiver: bool) -> Result<Option<Instance<'a>>> {
        let mut fitting: Vec<&Candidate<'a>> = Vec::new();
        for candidate in candidates {
            let is_borrowed = by_receiver && matches!(candidate.ty.head, Head::Reference(_));
            // A type parameter that happens to be a reference is `Self`, and not `&Self`.
            if is_borrowed && (candidate.ty.head != ty.head || ty.parameter.is_some()) {
                continue;
            }
            // A slice can't be passed by value, although the library's own methods take it so.
            if by_receiver
                && !is_borrowed
                && matches!(ty.head, SLICE | STR)
                && is_blanket(candidate.instance.function.syntax)
            {
                continue;
            }
            let mark = self.types.mark();
            let fits = self.types.unify(ty, &candidate.ty);
            self.types.undo(mark);
            if !fits || !self.applies_to(candidate.instance.function, if is_borrowed { ty.inner() } else { ty })? {
                continue;
            }
            // Only the functions of traits can tie.
            let is_inherent = Trait::declaring(candidate.instance.function).is_none();
            if !is_inherent || fitting.is_empty() {
                fitting.push(candidate);
            }
            if is_inherent {
                break;
            }
        }
        let chosen = match fitting[..] {
            [] => return Ok(None),
            [only] => only,
            _ => self.break_tie(&fitting, ty)?,
        };
        self.types.unify(ty, &chosen.ty);
        Ok(Some(chosen.instance.clone()))
    }

    /// Chooses among the functions of several traits. rustc would take the one that is in scope, which the checker
    /// knows only for the trait of the current `impl`, and for the bounds of a type parameter.
    fn break_tie<'c>(&self, fitting: &[&'c Candidate<'a>], ty: &Type) -> Result<&'c Candidate<'a>> {
        let is_current = |block| self.body.scope.block.is_some_and(|current| core::ptr::eq(current, block));
        let current = self.items.impls.iter().find(|known| is_current(known.block.syntax)).map(|known| known.of);
        let is_in_scope = |of: Trait<'a>| {
            if self.is_generic(ty) { self.is_assumed(of) } else { Some(of) == current || is_current(of.block) }
        };
        let mut in_scope =
            fitting.iter().filter(|candidate| Trait::declaring(candidate.instance.function).is_some_and(is_in_scope));
        match (in_scope.next(), in_scope.next()) {
            (Some(only), None) => Ok(only),
            _ => {
                let Instance { function, at, .. } = fitting[0].instance;
                let name = &function.syntax.name;
                Err(at.not_covered(&format!("choosing among several traits with `{name}`; write `Trait::{name}(…)`")))
            }
        }
    }

    pub(super) fn associated_function(&mut self, owner: &Type, name: &str, at: Position) -> Result<Option<Callee<'a>>> {
        let candidates = self.candidates(owner, name, false, at)?;
        let instance = self.pick(&candidates, &self.types.shallow(owner), false)?;
        instance.map(|instance| self.callee(instance)).transpose()
    }

    /// Finds a method, and returns it with its `self`. It tries the receiver, a `&` and a `&mut` to it, and then the
    /// same with its target.
    pub(super) fn method(&mut self, mut receiver: Typed<'a>, name: &str, at: Position) -> Result<(Callee<'a>, Expr)> {
        let candidates = self.candidates(&receiver.ty, name, true, at)?;
        let mut owner = None;
        let mut is_range_in_place = false;
        loop {
            let ty = self.known(&receiver.ty, at)?;
            for borrow in [None, Some(Mutability::Shared), Some(Mutability::Mutable)] {
                let adjusted = borrow.map_or_else(|| ty.clone(), |mutability| Head::Reference(mutability).around(&ty));
                let Some(instance) = self.pick(&candidates, &adjusted, true)? else { continue };
                if is_range_in_place && borrow == Some(Mutability::Mutable) {
                    return Err(at.not_covered("advancing a range in a variable: add `.into_iter()` to the range"));
                }
                match borrow {
                    Some(mutability) => receiver = self.borrow(receiver, mutability, at)?,
                    None => self.consume(&receiver),
                }
                return Ok((self.callee(instance)?, receiver.expr));
            }
            if !matches!(ty.head, Head::Reference(_)) {
                owner.get_or_insert(ty.clone());
            }
            if ty.head == RANGE {
                is_range_in_place = receiver.access != Access::Temporary;
                // In Rust, a range is an iterator by itself, so this step moves nothing.
                receiver = self.iterator_over(Typed { place: None, ..receiver }, at)?;
            } else if self.is_own_iterator(&ty) {
                // A method such as `find` leaves the rest of the items where they are.
                let borrows =
                    |candidate: &Candidate<'a>| candidate.ty.head == MUTABLE && candidate.ty.inner().head == ITERATOR;
                if candidates.iter().any(borrows) || receiver.access == Access::Behind(Mutability::Mutable) {
                    receiver = self.borrow(receiver, Mutability::Mutable, at)?;
                }
                receiver = self.iterator_over(receiver, at)?;
            } else if !self.dereference(&mut receiver) {
                return Err(self.lacks(&owner.unwrap_or(ty), "method", name, at));
            }
        }
    }
}

/// Calls.
impl<'a> Checker<'a> {
    pub(super) fn method_call(
        &mut self,
        written: &'a syntax::Expr,
        method: &'a Segment,
        given: &'a [syntax::Expr],
        hint: &Type,
        at: Position,
    ) -> Result<Typed<'a>> {
        let receiver = self.infer(written)?;
        let owner = self.known(&self.peeled(&receiver.ty), at)?;
        let is_own = self.items.is_own(self.referent(&owner).head);
        if method.name == "into_iter" && given.is_empty() && (!is_own || self.is_own_iterator(&self.referent(&owner))) {
            return self.iterator_over(receiver, at);
        }
        if method.name == "len" && owner.head == ITERATOR && has_inexact_adapter(written) {
            return Err(at.error("no method named `len` found for this iterator; write `.count()`"));
        }
        let (callee, receiver) = self.method(receiver, &method.name, at).inspect_err(|_| {
            self.guess_method(written, &owner, method);
            self.note_unknown(&method.name, at, Namespace::Members(&owner));
        })?;
        let callee = self.with_turbofish(callee, method)?;
        // The receiver may tell the type of a parameter, as that of a map does for its keys.
        if !given.is_empty() {
            self.solve()?;
        }
        self.take_hint(&callee.result, hint);
        let mut arguments = self.arguments(given, &callee.parameters[1..], at)?;
        arguments.insert(0, receiver);
        self.finish_call(callee, arguments, at)
    }

    /// Calls the method that a sign or a loop stands for.
    pub(super) fn operator_call(
        &mut self,
        receiver: Typed<'a>,
        name: &str,
        operand: Option<Typed<'a>>,
        at: Position,
    ) -> Result<Typed<'a>> {
        let (callee, receiver) = self.method(receiver, name, at)?;
        self.solve()?;
        let arguments = match (operand, &callee.parameters[1..]) {
            (None, []) => vec![receiver],
            (Some(operand), [ty]) => vec![receiver, self.coerce(operand, ty, at)?],
            _ => return Err(at.error(format!("`{name}` of this type takes other arguments"))),
        };
        self.finish_call(callee, arguments, at)
    }

    /// Applies `IntoIterator`.
    pub(super) fn iterator_over(&mut self, mut items: Typed<'a>, at: Position) -> Result<Typed<'a>> {
        if self.known(&items.ty, at)?.head == SLICE {
            items = self.borrow(items, Mutability::Shared, at)?;
        }
        let ty = self.types.shallow(&items.ty);
        self.consume(&items);
        items.place = None;
        let method = match ty.head {
            ITERATOR => return Ok(Typed::value(items.expr, self.items_as_projected(&ty, ty.clone()))),
            MUTABLE if self.types.head(ty.inner()) == ITERATOR => {
                self.dereference(&mut items);
                return Ok(Typed::value(items.expr, items.ty));
            }
            MUTABLE => "iter_mut",
            SHARED => "iter",
            _ => "into_iter",
        };
        let owner = self.referent(&ty);
        let iterator = if self.items.is_own(owner.head) || owner.head.is_integer() {
            self.iterator_over_own(items, at)?
        } else {
            self.operator_call(items, method, None, at)?
        };
        Ok(Typed::value(iterator.expr, self.items_as_projected(&ty, iterator.ty)))
    }

    pub(super) fn is_own_iterator(&mut self, ty: &Type) -> bool {
        self.items.is_own(self.types.head(ty)) && self.has_impl_of(ty, OWN_ITERATOR)
    }

    /// Uses the store's `impl Iterator` or `impl IntoIterator`.
    fn iterator_over_own(&mut self, mut items: Typed<'a>, at: Position) -> Result<Typed<'a>> {
        if self.has_impl_of(&items.ty, "IntoIterator") {
            items = self.library_call(self.trait_function("into_iter", at)?, vec![items], at)?;
        }
        let ty = self.known(&items.ty, at)?;
        let wrapper = match ty.head {
            ITERATOR => return Ok(Typed::value(items.expr, ty)),
            MUTABLE if self.is_own_iterator(ty.inner()) => "wrap_borrowed_iterator",
            _ if self.is_own_iterator(&ty) => "wrap_iterator",
            _ => return Err(at.error(format!("`{}` is not an iterator", self.show(&ty)))),
        };
        self.library_call(self.items.library_function(wrapper)?, vec![items], at)
    }

    /// Returns the type of an iterator over a `collection`, as generic code sees it.
    fn items_as_projected(&self, collection: &Type, iterator: Type) -> Type {
        match &*iterator.arguments {
            [item] if collection.parameter.is_some() => ITERATOR.around(&self.as_projected(collection, "Item", item)),
            _ => iterator,
        }
    }
}

/// Whether a chain of calls makes an iterator that doesn't know its length.
fn has_inexact_adapter(chain: &syntax::Expr) -> bool {
    let ExprKind::Method(receiver, method, _) = &*chain.kind else { return false };
    let keeps_length = matches!(method.name.as_str(), "map" | "cloned" | "copied" | "enumerate" | "rev");
    INEXACT_ADAPTERS.contains(&method.name.as_str()) || (keeps_length && has_inexact_adapter(receiver))
}
