//! The part of the [`TypeChecker`] that decides which methods rustc would consider for a call.
//!
//! rustc passes over a private method of another module, and over the methods of a trait that isn't in scope. On a type
//! parameter, it sees only what the bounds and blanket `impl` blocks provide. [Method lookup](super::method) prefers
//! the other methods. It takes one of these only if nothing else fits, which happens only in code that rustc rejects.

use alloc::string::String;
use alloc::vec::Vec;

use super::TypeChecker;
use super::items::{ItemRef, Trait};
use super::types::{DEQUE, Parameter, Type, TypeHead};
use crate::error::SourcePosition;
use crate::syntax::{Function, ImplKind, TypeKind};

/// The library has these as inherent methods, but `std` has them in traits that its prelude lacks.
const METHODS_OF_UNIMPORTED_TRAITS: [&str; 3] = ["index", "not", "write_str"];

/// The library has these only for slices, but in `std`, a `VecDeque` has them itself.
const METHODS_OF_QUEUES: [&str; 12] = [
    "binary_search",
    "binary_search_by",
    "binary_search_by_key",
    "contains",
    "get",
    "get_mut",
    "iter",
    "iter_mut",
    "partition_point",
    "rotate_left",
    "rotate_right",
    "swap",
];

impl<'a> TypeChecker<'a> {
    /// Whether rustc would consider `function` for a call on the type `owner` at `at`.
    pub(super) fn is_considered(&self, function: ItemRef<'a, Function>, owner: &Type, at: SourcePosition) -> bool {
        let Some(trait_ref) = Trait::declaring(function) else {
            return self.is_accessible(function, owner, at);
        };
        let name = function.syntax.name.as_str();
        if let Some(parameter) = self.parameter_behind(owner) {
            if self.bounds_on(parameter).contains(&trait_ref) {
                return true;
            }
            // The bounds of an associated type may stand in its trait, where the parser drops them.
            let may_apply = trait_ref.is_library || parameter == Parameter::Projected || self.has_blanket(trait_ref);
            if !may_apply {
                return false;
            }
        } else if self.types.peel_refs(owner).head == DEQUE && METHODS_OF_QUEUES.contains(&name) {
            return false;
        }
        self.current_trait() == Some(trait_ref) || self.is_trait_in_scope(trait_ref, at)
    }

    /// Whether the code at `at` may call a function that no trait declares.
    fn is_accessible(&self, function: ItemRef<'a, Function>, owner: &Type, at: SourcePosition) -> bool {
        let ItemRef { syntax, is_library } = function;
        if is_library {
            let head = self.types.peel_refs(owner).head;
            let is_own_method = ["NodeId", "Formatter"]
                .iter()
                .any(|name| self.items.is_library_type(head, name));
            return is_own_method || !METHODS_OF_UNIMPORTED_TRAITS.contains(&syntax.name.as_str());
        }
        let is_entry = matches!(syntax.owner.as_ref().map(|block| &block.kind), Some(ImplKind::Entry(_)));
        is_entry || self.items.is_visible(syntax.module, syntax.at, at)
    }

    /// Returns the trait whose declaration or `impl` encloses the current function.
    pub(super) fn current_trait(&self) -> Option<Trait<'a>> {
        let block = self.body.scope.block?;
        let mut impls = self.items.impls.iter();
        match impls.find(|known| core::ptr::eq(known.block.syntax, block)) {
            Some(known) => Some(known.trait_ref),
            None => Trait::declared_by(block, self.body.scope.is_library),
        }
    }

    /// Whether a trait has an `impl` for a type parameter, as in `impl<T: Ord> Shape for T`, or for a reference to one.
    fn has_blanket(&self, trait_ref: Trait<'a>) -> bool {
        self.items.impls.iter().any(|known| {
            let block = known.block.syntax;
            let subject = match &*block.ty.kind {
                TypeKind::Reference(_, target) => target,
                _ => &block.ty,
            };
            let is_subject = |name: &String| subject.name() == Some(name.as_str());
            known.trait_ref == trait_ref && block.generics.names.iter().any(is_subject)
        })
    }

    /// Returns the type parameter that a type is, or refers to.
    pub(super) fn parameter_behind(&self, ty: &Type) -> Option<Parameter> {
        let ty = self.types.shallow_resolve(ty);
        match ty.head {
            TypeHead::Reference(_) if ty.parameter.is_none() => self.parameter_behind(ty.inner()),
            _ => ty.parameter,
        }
    }

    /// Returns the traits that the current function's bounds name for a type parameter, and their supertraits.
    pub(super) fn bounds_on(&self, parameter: Parameter) -> Vec<Trait<'a>> {
        let assumptions = self.body.assumptions.iter();
        let mut pending: Vec<Trait<'a>> = assumptions
            .filter(|assumed| self.types.shallow_resolve(&assumed.ty).parameter == Some(parameter))
            .filter_map(|assumed| assumed.trait_ref)
            .collect();

        let mut traits = Vec::new();
        while let Some(trait_ref) = pending.pop() {
            if traits.contains(&trait_ref) {
                continue;
            }
            traits.push(trait_ref);
            if let ImplKind::Trait { supertraits, .. } = &trait_ref.block.kind {
                // A supertrait that the library lacks has no methods to find.
                let resolve = |bound| self.bound_trait(bound, trait_ref.is_library).ok().flatten();
                pending.extend(supertraits.iter().filter_map(resolve));
            }
        }
        traits
    }
}
