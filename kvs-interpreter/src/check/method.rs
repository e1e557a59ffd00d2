//! The part of the [`TypeChecker`] that looks up methods and associated functions (The Rust Reference, "Method-call
//! expressions").
//!
//! A lookup first collects all visible functions with the right name as candidates, inherent methods before trait
//! methods. It then dereferences the receiver step by step, and picks the first candidate whose `self` fits.
//!
//! Generic code is checked with concrete types, but must call the same methods as under rustc, which sees only the
//! bounds of a type parameter. So several rules differ if the receiver's type stands for a type parameter.

use alloc::vec::Vec;

use super::call::Callee;
use super::items::{ItemRef, Trait};
use super::lookup::Namespace;
use super::place::{PlaceBase, TypedExpr};
use super::types::{ITERATOR, MUT_REF, RANGE, SLICE, STR, Type, TypeHead};
use super::{FnInstance, TypeChecker};
use crate::error::{Result, SourcePosition};
use crate::program::Expr;
use crate::syntax::{self, Bound, ExprKind, Function, FunctionKind, ImplKind, Mutability, PathSegment};

/// The adapters whose result is not an `ExactSizeIterator`, and so has no `len`.
const INEXACT_ADAPTERS: [&str; 8] = [
    "chain",
    "filter",
    "filter_map",
    "flat_map",
    "flatten",
    "map_while",
    "skip_while",
    "take_while",
];

/// The syntax with which a call names its function.
#[derive(Clone, Copy, PartialEq, Eq)]
enum LookupMode {
    /// `receiver.name(…)`
    MethodCall,
    /// `Type::name(…)`
    Path,
}

/// A function that a call may refer to, with fresh inference variables as its type arguments.
struct MethodCandidate<'a> {
    instance: FnInstance<'a>,
    /// The type that this function can be called on. For `receiver.name(…)` it is the type of the `self` parameter, and
    /// for `Type::name(…)` it is `Self`.
    ty: Type,
}

/// The kinds of methods, in the order in which method lookup tries them.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum MethodRank {
    /// A method of an `impl Process` or an `impl Crdt`, when called from the library. It ranks first so that an
    /// inherent method with the same name cannot take its place.
    Handler,
    Inherent,
    Trait,
}

/// Method calls and lookup.
impl<'a> TypeChecker<'a> {
    /// Checks `receiver_syntax.method(given…)`.
    pub(super) fn check_method_call(
        &mut self,
        receiver_syntax: &'a syntax::Expr,
        method: &'a PathSegment,
        given: &'a [syntax::Expr],
        hint: &Type,
        at: SourcePosition,
    ) -> Result<TypedExpr<'a>> {
        let receiver = self.infer_expr(receiver_syntax)?;
        let owner = self.resolve_type(&self.types.peel_shared_refs(&receiver.ty), at)?;

        // Handle `into_iter` with the same built-in conversion as a `for` loop. Only a user type that isn't an iterator
        // goes through normal method lookup.
        let is_user_type = self.items.is_user_type(self.types.peel_refs(&owner).head);
        if method.name == "into_iter"
            && given.is_empty()
            && (!is_user_type || self.is_user_iterator(&self.types.peel_refs(&owner)))
        {
            return self.iterator_over(receiver, at);
        }
        // All iterators share one type in the interpreter, so only the syntax shows whether rustc would allow `len`.
        if method.name == "len" && owner.head == ITERATOR && has_inexact_adapter(receiver_syntax) {
            return Err(at.error("no method named `len` found for this iterator; write `.count()`"));
        }

        let (callee, receiver) = self.lookup_method(receiver, &method.name, at).inspect_err(|_| {
            self.suggest_for_method(receiver_syntax, &owner, method);
            self.note_unknown_name(&method.name, at, Namespace::Members(&owner));
        })?;
        let callee = self.with_turbofish(callee, method)?;
        // Solve pending trait bounds before checking the arguments, because they may determine a parameter's type. In
        // `map.get(key)`, for example, a bound ties the type of `key` to the map.
        if !given.is_empty() {
            self.solve_pending()?;
        }

        self.apply_hint(&callee.result, hint);
        let mut arguments = self.check_arguments(given, &callee.parameters[1..], at)?;
        arguments.insert(0, receiver);
        self.finish_call(callee, arguments, at)
    }

    /// Emits the method call that an operator or a `for` loop stands for.
    pub(super) fn call_operator_method(
        &mut self,
        receiver: TypedExpr<'a>,
        name: &str,
        operand: Option<TypedExpr<'a>>,
        at: SourcePosition,
    ) -> Result<TypedExpr<'a>> {
        let (callee, receiver) = self.lookup_method(receiver, name, at)?;
        self.solve_pending()?;
        let arguments = match (operand, &callee.parameters[1..]) {
            (None, []) => vec![receiver],
            (Some(operand), [ty]) => vec![receiver, self.coerce(operand, ty, at)?],
            _ => return Err(at.error(format!("`{name}` of this type takes other arguments"))),
        };
        self.finish_call(callee, arguments, at)
    }

    /// Looks up `owner::name`.
    pub(super) fn lookup_associated_function(
        &mut self,
        owner: &Type,
        name: &str,
        at: SourcePosition,
    ) -> Result<Option<Callee<'a>>> {
        let candidates = self.collect_candidates(owner, name, LookupMode::Path, at)?;
        let instance = self.pick_candidate(&candidates, &self.types.shallow_resolve(owner), LookupMode::Path)?;
        instance.map(|instance| self.instantiate(instance)).transpose()
    }

    /// Looks up `receiver.name`, and returns the method with the code for its `self` argument.
    ///
    /// Tries `receiver`, `&receiver` and `&mut receiver`, then dereferences the receiver and starts over.
    pub(super) fn lookup_method(
        &mut self,
        mut receiver: TypedExpr<'a>,
        name: &str,
        at: SourcePosition,
    ) -> Result<(Callee<'a>, Expr)> {
        let candidates = self.collect_candidates(&receiver.ty, name, LookupMode::MethodCall, at)?;
        // If no method is found, the error names the receiver's type without its references: `Vec<u8>` for a
        // `&Vec<u8>`, even though the search goes on to `[u8]`.
        let mut reported_type = None;
        let mut is_stored_range = false;
        loop {
            let ty = self.resolve_type(&receiver.ty, at)?;
            for borrow in [None, Some(Mutability::Shared), Some(Mutability::Mutable)] {
                let adjusted = match borrow {
                    Some(mutability) => TypeHead::Reference(mutability).wrap(&ty),
                    None => ty.clone(),
                };
                let Some(instance) = self.pick_candidate(&candidates, &adjusted, LookupMode::MethodCall)? else {
                    continue;
                };
                // Reject a `&mut self` method such as `next` on a range that is stored in a variable. It would advance
                // a temporary iterator, and leave the range itself unchanged.
                if is_stored_range && borrow == Some(Mutability::Mutable) {
                    return Err(at.not_covered("advancing a range in a variable: add `.into_iter()` to the range"));
                }
                match borrow {
                    Some(mutability) => receiver = self.borrow(receiver, mutability, at)?,
                    None => self.consume(&receiver),
                }
                return Ok((self.instantiate(instance)?, receiver.expr));
            }

            if !matches!(ty.head, TypeHead::Reference(_)) {
                reported_type.get_or_insert(ty.clone());
            }
            if ty.head == RANGE {
                is_stored_range = receiver.base != PlaceBase::Temporary;
                // Convert the range to an iterator without recording a move, because in Rust a range already is an
                // iterator.
                receiver = self.iterator_over(receiver.untracked(), at)?;
            } else if self.is_user_iterator(&ty) {
                receiver = self.wrap_user_iterator(receiver, &candidates, at)?;
            } else if !self.dereference(&mut receiver) {
                return Err(self.missing_item_error(&reported_type.unwrap_or(ty), "method", name, at));
            }
        }
    }

    /// Wraps a receiver that has an `impl Iterator` in the built-in iterator type, which has the methods such as `map`.
    fn wrap_user_iterator(
        &mut self,
        mut receiver: TypedExpr<'a>,
        candidates: &[MethodCandidate<'a>],
        at: SourcePosition,
    ) -> Result<TypedExpr<'a>> {
        // A method such as `find` takes `&mut self`, so it must advance the original iterator, and not a copy.
        let borrows =
            |candidate: &MethodCandidate<'a>| candidate.ty.head == MUT_REF && candidate.ty.inner().head == ITERATOR;
        if candidates.iter().any(borrows) || receiver.base == PlaceBase::Deref(Mutability::Mutable) {
            receiver = self.borrow(receiver, Mutability::Mutable, at)?;
        }
        self.iterator_over(receiver, at)
    }
}

/// Collecting and choosing candidates.
impl<'a> TypeChecker<'a> {
    /// Returns a candidate for each of the [ranked functions](Self::ranked_functions), in the same order.
    fn collect_candidates(
        &mut self,
        owner: &Type,
        name: &str,
        mode: LookupMode,
        at: SourcePosition,
    ) -> Result<Vec<MethodCandidate<'a>>> {
        let mut candidates = Vec::new();
        for (_, function) in self.ranked_functions(owner, name, mode) {
            let instance = self.fresh_instance(function, at);
            let scope = self.scope_of(&instance)?;
            let ty = match scope.parameter("Self") {
                Some(self_type) if mode == LookupMode::Path => self_type.clone(),
                _ => {
                    let (_, receiver_type) = &function.syntax.parameters[0];
                    self.lower_type(receiver_type, &scope, 0)?
                }
            };
            candidates.push(MethodCandidate { instance, ty });
        }
        Ok(candidates)
    }

    /// Returns the visible functions called `name`, in the order in which to try them for the type `owner`.
    fn ranked_functions(&self, owner: &Type, name: &str, mode: LookupMode) -> Vec<(MethodRank, ItemRef<'a, Function>)> {
        self.types.charge_for_search(self.items.functions.len());
        let is_generic = self.is_generic(owner);
        let mut ranked: Vec<(MethodRank, ItemRef<'a, Function>)> = Vec::new();
        for function in self.items.functions_named(name) {
            if let Some(rank) = self.rank(function, is_generic)
                && (function.syntax.kind == FunctionKind::Method || mode == LookupMode::Path)
            {
                let index = ranked.partition_point(|(earlier, _)| *earlier <= rank);
                ranked.insert(index, (rank, function));
            }
        }

        // If `owner` is a type parameter, and one of the current function's bounds names a user trait with this method,
        // ignore library methods of the same name.
        let is_from_bound = |function| {
            Trait::declaring(function).is_some_and(|trait_ref| !trait_ref.is_library && self.is_assumed(trait_ref))
        };
        if is_generic && ranked.iter().any(|(_, function)| is_from_bound(*function)) {
            ranked.retain(|(_, function)| !function.is_library);
        } else if is_generic && ranked.iter().any(|(_, function)| !function.is_library) {
            // The method may come from a supertrait of a bound, so try traits first. The library's inherent methods
            // remain candidates, because they stand in for the methods of the trait `Iterator`.
            let inherent = ranked.partition_point(|(rank, _)| *rank == MethodRank::Inherent);
            ranked.rotate_left(inherent);
        }
        ranked
    }

    /// Returns the priority of `function` in method lookup, or `None` if the code being checked can't call it.
    /// `is_generic` says whether the method is called on a type parameter.
    fn rank(&self, function: ItemRef<'a, Function>, is_generic: bool) -> Option<MethodRank> {
        let is_called_by_library = self.body.scope.is_library;
        let rank = match function.syntax.owner.as_ref()?.kind {
            // A call resolves to the declaration in the trait, and is dispatched to an `impl` later.
            ImplKind::OfTrait(_) => return None,
            ImplKind::Entry(_) if is_called_by_library => return Some(MethodRank::Handler),
            ImplKind::Entry(_) => return Some(MethodRank::Trait),
            ImplKind::Inherent => MethodRank::Inherent,
            ImplKind::Trait { .. } => MethodRank::Trait,
        };

        let is_visible = if function.is_library {
            function.syntax.is_public || is_called_by_library
        } else if rank == MethodRank::Inherent {
            // Hide a user type's inherent methods from generic code and from the library, except for its entry points.
            // There, a call such as `max` means the trait method, even if the concrete type has an inherent `max`.
            self.body.is_entry || !(is_called_by_library || is_generic)
        } else {
            !is_called_by_library
        };
        is_visible.then_some(rank)
    }

    /// Whether a type is a type parameter, or a reference to one.
    fn is_generic(&self, ty: &Type) -> bool {
        let ty = self.types.shallow_resolve(ty);
        ty.parameter.is_some() || (matches!(ty.head, TypeHead::Reference(_)) && self.is_generic(ty.inner()))
    }

    /// Picks the candidate that can be called on `ty`, and unifies its type with `ty`. In a method call, `ty` is the
    /// receiver's type after automatic borrowing and dereferencing.
    fn pick_candidate(
        &mut self,
        candidates: &[MethodCandidate<'a>],
        ty: &Type,
        mode: LookupMode,
    ) -> Result<Option<FnInstance<'a>>> {
        let mut fitting: Vec<&MethodCandidate<'a>> = Vec::new();
        for candidate in candidates {
            if !self.candidate_fits(candidate, ty, mode)? {
                continue;
            }
            // An inherent method ends the search. Only trait methods can be ambiguous.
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

    /// Whether a candidate can be called on `ty`. This leaves all inference variables as they were.
    fn candidate_fits(&mut self, candidate: &MethodCandidate<'a>, ty: &Type, mode: LookupMode) -> Result<bool> {
        let function = candidate.instance.function;
        let is_method_call = mode == LookupMode::MethodCall;
        let borrows_self = is_method_call && matches!(candidate.ty.head, TypeHead::Reference(_));
        let consumes_self = is_method_call && !borrows_self;
        // A method that borrows `self` needs a reference of the same kind. A type parameter `T` doesn't count as a
        // reference, even if its concrete type is one.
        if borrows_self && (candidate.ty.head != ty.head || ty.parameter.is_some()) {
            return Ok(false);
        }
        // An unsized value can't be passed as `self`. Only the library's inherent methods are exempt from that rule.
        if consumes_self && matches!(ty.head, SLICE | STR) && is_blanket(function.syntax) {
            return Ok(false);
        }

        let snapshot = self.types.snapshot();
        let unifies = self.types.unify(ty, &candidate.ty);
        self.types.rollback_to(snapshot);
        if !unifies {
            return Ok(false);
        }
        self.applies_to(function, if borrows_self { ty.inner() } else { ty })
    }

    /// Whether `ty` satisfies the bounds on `Self` of a [blanket](is_blanket) function. True for any other function.
    fn applies_to(&mut self, function: ItemRef<'a, Function>, ty: &Type) -> Result<bool> {
        let Some(block) = &function.syntax.owner else {
            return Ok(true);
        };
        if !is_blanket(function.syntax) {
            return Ok(true);
        }

        for Bound { subject, constraint } in &block.generics.bounds {
            if subject.name() == block.ty.name()
                && let Some(trait_ref) = self.bound_trait(constraint, function.is_library)?
                && !self.implements(ty, trait_ref)
            {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Chooses a method when several traits have one that fits. rustc would take the trait that is in scope, but the
    /// checker only knows that a trait is in scope if the current `impl` or a type parameter's bound names it. Fails
    /// unless exactly one such trait fits.
    fn break_tie<'c>(&self, fitting: &[&'c MethodCandidate<'a>], ty: &Type) -> Result<&'c MethodCandidate<'a>> {
        let is_current = |block| {
            self.body
                .scope
                .block
                .is_some_and(|current| core::ptr::eq(current, block))
        };
        let current = self
            .items
            .impls
            .iter()
            .find(|known| is_current(known.block.syntax))
            .map(|known| known.trait_ref);
        let is_in_scope = |trait_ref: Trait<'a>| {
            if self.is_generic(ty) {
                self.is_assumed(trait_ref)
            } else {
                Some(trait_ref) == current || is_current(trait_ref.block)
            }
        };

        let mut in_scope = fitting
            .iter()
            .filter(|candidate| Trait::declaring(candidate.instance.function).is_some_and(is_in_scope));
        match (in_scope.next(), in_scope.next()) {
            (Some(only), None) => Ok(only),
            _ => {
                let FnInstance { function, at, .. } = fitting[0].instance;
                let name = &function.syntax.name;
                Err(at.not_covered(&format!(
                    "choosing among several traits with `{name}`; write `Trait::{name}(…)`"
                )))
            }
        }
    }
}

/// Whether the `Self` of a function is a type parameter, as in a trait or in one of the library's `impl<T> T` blocks.
pub(super) fn is_blanket(function: &Function) -> bool {
    function
        .generics
        .names
        .iter()
        .any(|name| Some(name.as_str()) == function.owner_name())
}

/// Whether a chain of calls makes an iterator that doesn't know its length.
fn has_inexact_adapter(chain: &syntax::Expr) -> bool {
    let ExprKind::Method(receiver, method, _) = &*chain.kind else {
        return false;
    };
    let keeps_length = matches!(method.name.as_str(), "map" | "cloned" | "copied" | "enumerate" | "rev");
    INEXACT_ADAPTERS.contains(&method.name.as_str()) || (keeps_length && has_inexact_adapter(receiver))
}
