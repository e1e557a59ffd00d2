//! The part of the [`TypeChecker`] that looks up methods and associated functions (The Rust Reference, "Method-call
//! expressions").
//!
//! A lookup first collects all visible functions with the right name as candidates, in the order that
//! [`method_order`](super::method_order) defines. It then dereferences the receiver step by step (*autoderef*), and
//! picks the first candidate whose `self` fits the receiver or a reference to it (*autoref*). It passes over the
//! candidates that [`method_scope`](super::method_scope) rules out.
//!
//! The *library* is the interpreter's own version of `std` and `kvs-zoo`. All other code is *user* code.

use alloc::vec::Vec;

use super::call::Callee;
use super::items::{ItemRef, Trait};
use super::lookup::Namespace;
use super::place::{PlaceBase, TypedExpr};
use super::types::{ITERATOR, MUT_REF, RANGE, SLICE, STR, Type, TypeHead};
use super::{FnInstance, TypeChecker};
use crate::error::{Result, SourcePosition};
use crate::program::Expr;
use crate::syntax::{self, Bound, ExprKind, Function, Mutability, PathSegment};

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

/// The adapters whose result is an `ExactSizeIterator` only if their receiver is one.
const EXACTNESS_PRESERVING_ADAPTERS: [&str; 11] = [
    "cloned",
    "copied",
    "enumerate",
    "inspect",
    "map",
    "peekable",
    "rev",
    "skip",
    "step_by",
    "take",
    "zip",
];

/// The syntax with which a call names its function.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum LookupMode {
    /// `receiver.name(…)`
    MethodCall,
    /// `Type::name(…)`
    Path,
    /// An operator or a `for` loop, which calls a method of the library, whatever user code defines.
    Operator,
}

/// A function that a call may refer to, with fresh inference variables as its type arguments.
#[derive(Clone)]
struct MethodCandidate<'a> {
    instance: FnInstance<'a>,
    /// The type that this function can be called on. For `receiver.name(…)` it is the type of the `self` parameter, and
    /// for `Type::name(…)` it is `Self`.
    ty: Type,
    /// Whether rustc would [consider](TypeChecker::is_considered) the function.
    is_considered: bool,
}

/// The method that a lookup has chosen for a receiver.
struct MethodPick<'a> {
    instance: FnInstance<'a>,
    /// How the receiver must be borrowed to become `self`, or `None` if it is passed as it is.
    autoref: Option<Mutability>,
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

        let (callee, receiver) = self
            .lookup_method(receiver, &method.name, LookupMode::MethodCall, at)
            .inspect_err(|_| {
                self.suggest_for_method(receiver_syntax, &owner, method);
                self.note_unknown_name(&method.name, at, Namespace::Members(&owner));
            })?;
        let callee = self.with_turbofish(callee, method)?;
        // Solve pending trait bounds before checking the arguments, because they may determine a parameter's type. In
        // `map.get(key)`, for example, a bound ties the type of `key` to the map.
        if !given.is_empty() {
            self.solve_pending()?;
        }

        if let Some(comparison) = self.equality_operator(&callee)
            && let [other] = given
        {
            return self.check_equality_call(comparison, callee, receiver, other, at);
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
        let (callee, receiver) = self.lookup_method(receiver, name, LookupMode::Operator, at)?;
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
        let owner = self.types.shallow_resolve(owner);
        let mut instance = self.pick_candidate(&considered(&candidates), &owner, LookupMode::Path)?;
        if instance.is_none() {
            instance = self.pick_candidate(&candidates, &owner, LookupMode::Path)?;
        }
        instance.map(|instance| self.instantiate(instance)).transpose()
    }

    /// Looks up `receiver.name`, and returns the method with the code for its `self` argument.
    pub(super) fn lookup_method(
        &mut self,
        receiver: TypedExpr<'a>,
        name: &str,
        mode: LookupMode,
        at: SourcePosition,
    ) -> Result<(Callee<'a>, Expr)> {
        let mut candidates = self.collect_candidates(&receiver.ty, name, mode, at)?;
        if candidates.iter().any(|candidate| !candidate.is_considered) {
            // A search uses up its receiver, so try these on a stand-in.
            let considered = considered(&candidates);
            let stand_in = TypedExpr::temporary(Expr::UNIT, receiver.ty.clone());
            if self.search_method(stand_in, &considered, name, at).is_ok() {
                candidates = considered;
            }
        }
        let (instance, receiver) = self.search_method(receiver, &candidates, name, at)?;
        Ok((self.instantiate(instance)?, receiver))
    }

    /// Dereferences the receiver until a candidate fits. For a `&Vec<u8>`, the search goes on to `Vec<u8>` and `[u8]`.
    fn search_method(
        &mut self,
        mut receiver: TypedExpr<'a>,
        candidates: &[MethodCandidate<'a>],
        name: &str,
        at: SourcePosition,
    ) -> Result<(FnInstance<'a>, Expr)> {
        // If no method is found, the error names the receiver's type without its references: `Vec<u8>` for a
        // `&Vec<u8>`, even though the search goes on to `[u8]`.
        let mut reported_type = None;
        let mut is_stored_range = false;
        let pick = loop {
            let ty = self.resolve_type(&receiver.ty, at)?;
            if let Some(pick) = self.pick_with_autoref(candidates, &ty)? {
                break pick;
            }

            if !matches!(ty.head, TypeHead::Reference(_)) {
                reported_type.get_or_insert(ty.clone());
            }
            is_stored_range |= ty.head == RANGE && receiver.base != PlaceBase::Temporary;
            let Some(next) = self.autoderef_step(receiver, &ty, candidates, at)? else {
                return Err(self.missing_item_error(&reported_type.unwrap_or(ty), "method", name, at));
            };
            receiver = next;
        };

        match pick.autoref {
            // The search has converted the range to a temporary iterator. A `&mut self` method such as `next` would
            // advance that iterator, and leave the range in its variable unchanged.
            Some(Mutability::Mutable) if is_stored_range => {
                return Err(at.not_covered("advancing a range in a variable: add `.into_iter()` to the range"));
            }
            Some(mutability) => receiver = self.borrow(receiver, mutability, at)?,
            None => self.consume(&receiver),
        }
        Ok((pick.instance, receiver.expr))
    }

    /// Picks a method whose `self` has the type `ty`, `&ty` or `&mut ty`, in that order of preference.
    fn pick_with_autoref(&mut self, candidates: &[MethodCandidate<'a>], ty: &Type) -> Result<Option<MethodPick<'a>>> {
        for autoref in [None, Some(Mutability::Shared), Some(Mutability::Mutable)] {
            let self_type = match autoref {
                Some(mutability) => TypeHead::Reference(mutability).wrap(ty),
                None => ty.clone(),
            };
            if let Some(instance) = self.pick_candidate(candidates, &self_type, LookupMode::MethodCall)? {
                return Ok(Some(MethodPick { instance, autoref }));
            }
            if autoref.is_none() && self.is_consumed_as_iterator(candidates, ty) {
                break;
            }
        }
        Ok(None)
    }

    /// Whether `ty` is an iterator in Rust, and `Iterator` has a candidate that takes `self` by value. That comes
    /// before any user method that borrows `self`, although only the next [step](Self::autoderef_step) finds it.
    fn is_consumed_as_iterator(&mut self, candidates: &[MethodCandidate<'a>], ty: &Type) -> bool {
        let is_of_user = |candidate: &MethodCandidate<'a>| !candidate.instance.function.is_library;
        let consumes = |candidate: &MethodCandidate<'a>| !is_of_user(candidate) && candidate.ty.head == ITERATOR;
        candidates.iter().any(is_of_user)
            && candidates.iter().any(consumes)
            && (ty.head == RANGE || self.is_user_iterator(ty))
    }

    /// Returns the next receiver to try when no method fits `receiver` of type `ty`, or `None` if the search is over.
    ///
    /// That is usually `*receiver`. A range or a user's iterator is instead converted to the built-in iterator type,
    /// because only that type has the methods of `Iterator`, such as `map`.
    fn autoderef_step(
        &mut self,
        mut receiver: TypedExpr<'a>,
        ty: &Type,
        candidates: &[MethodCandidate<'a>],
        at: SourcePosition,
    ) -> Result<Option<TypedExpr<'a>>> {
        if ty.head == RANGE {
            // The conversion must not count as a move, because in Rust a range already is an iterator.
            return self.iterator_over(receiver.untracked(), at).map(Some);
        }
        if self.is_user_iterator(ty) {
            return self.wrap_user_iterator(receiver, candidates, at).map(Some);
        }
        let is_dereferenced = self.dereference(&mut receiver);
        Ok(is_dereferenced.then_some(receiver))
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
    /// Returns a candidate for each of the [functions to try](Self::functions_to_try), in the same order.
    fn collect_candidates(
        &mut self,
        owner: &Type,
        name: &str,
        mode: LookupMode,
        at: SourcePosition,
    ) -> Result<Vec<MethodCandidate<'a>>> {
        let functions = self.functions_to_try(owner, name, mode);
        // Only the file that the reader edits has scopes, and the library's own functions never hide each other.
        let is_contested = at != SourcePosition::HIDDEN
            && functions.len() > 1
            && functions.iter().any(|function| !function.is_library);

        let mut candidates = Vec::new();
        for function in functions {
            let instance = self.fresh_instance(function, at);
            let scope = self.scope_of(&instance)?;
            let ty = match scope.parameter("Self") {
                Some(self_type) if mode == LookupMode::Path => self_type.clone(),
                _ => {
                    let (_, receiver_type) = &function.syntax.parameters[0];
                    self.lower_type(receiver_type, &scope, 0)?
                }
            };
            let is_considered = !is_contested || self.is_considered(function, owner, at);
            candidates.push(MethodCandidate {
                instance,
                ty,
                is_considered,
            });
        }
        Ok(candidates)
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

    /// Chooses a method when several traits have one that fits. A type parameter's bound comes first, and for other
    /// types the current `impl`. Fails unless exactly one such trait fits.
    fn break_tie<'c>(&self, fitting: &[&'c MethodCandidate<'a>], ty: &Type) -> Result<&'c MethodCandidate<'a>> {
        let preferred = match self.parameter_behind(ty) {
            Some(parameter) => self.bounds_on(parameter),
            None => Vec::from_iter(self.current_trait()),
        };
        let is_preferred = |trait_ref| preferred.contains(&trait_ref);

        let mut chosen = fitting
            .iter()
            .filter(|candidate| Trait::declaring(candidate.instance.function).is_some_and(is_preferred));
        match (chosen.next(), chosen.next()) {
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

/// Returns the candidates that rustc would consider.
fn considered<'a>(candidates: &[MethodCandidate<'a>]) -> Vec<MethodCandidate<'a>> {
    let all = candidates.iter();
    all.filter(|candidate| candidate.is_considered).cloned().collect()
}

/// Whether the `Self` of a function is a type parameter, as in a trait or in one of the library's `impl<T> T` blocks.
pub(super) fn is_blanket(function: &Function) -> bool {
    function
        .generics
        .names
        .iter()
        .any(|name| Some(name.as_str()) == function.owner_name())
}

/// Whether a chain of calls makes an iterator that doesn't know its length, such as `items.filter(…).skip(1)`.
///
/// Only the chain itself is examined. This misses an adapter behind a variable, or in the argument of `zip`.
fn has_inexact_adapter(chain: &syntax::Expr) -> bool {
    let ExprKind::Method(receiver, method, _) = &*chain.kind else {
        return false;
    };
    let name = method.name.as_str();
    INEXACT_ADAPTERS.contains(&name) || (EXACTNESS_PRESERVING_ADAPTERS.contains(&name) && has_inexact_adapter(receiver))
}
