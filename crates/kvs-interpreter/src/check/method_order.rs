//! The part of the [`TypeChecker`] that decides which functions [method lookup](super::method) tries, and in what
//! order.
//!
//! As in Rust, inherent methods normally come before trait methods. Generic code needs extra rules: it is checked with
//! concrete types, but must call the same methods as under rustc, which sees only the bounds of a type parameter. Given
//! `a: T` and `T: Ord`, `a.max(b)` calls `Ord::max`, even if the concrete type has an inherent `max`.
//!
//! The *library* is the interpreter's own version of `std` and `kvs-zoo`. All other code is *user* code.

use alloc::vec::Vec;

use super::TypeChecker;
use super::items::{ItemRef, Trait};
use super::method::LookupMode;
use super::types::Type;
use crate::syntax::{Function, FunctionKind, ImplKind};

#[derive(Clone, Copy, PartialEq, Eq)]
enum MethodKind {
    /// A method of an `impl Process` or an `impl Crdt`, when called from the library. It is always tried first, so that
    /// an inherent method with the same name cannot take its place.
    Handler,
    Inherent,
    Trait,
}

const INHERENT_BEFORE_TRAIT: [MethodKind; 3] = [MethodKind::Handler, MethodKind::Inherent, MethodKind::Trait];
const TRAIT_BEFORE_INHERENT: [MethodKind; 3] = [MethodKind::Handler, MethodKind::Trait, MethodKind::Inherent];

impl<'a> TypeChecker<'a> {
    /// Returns the visible functions called `name`, in the order in which to try them for the type `owner`.
    pub(super) fn functions_to_try(&self, owner: &Type, name: &str, mode: LookupMode) -> Vec<ItemRef<'a, Function>> {
        self.types.charge_for_search(self.items.functions.len());
        let is_generic = self.is_generic(owner);
        let mut functions: Vec<ItemRef<'a, Function>> = self
            .items
            .functions_named(name)
            .filter(|function| mode == LookupMode::Path || function.syntax.kind == FunctionKind::Method)
            .filter(|function| mode != LookupMode::Operator || function.is_library)
            .filter(|function| self.is_visible_method(*function, is_generic))
            .collect();

        let has_user_function = functions.iter().any(|function| !function.is_library);
        if !is_generic || !has_user_function {
            return self.ordered_by_kind(&functions, INHERENT_BEFORE_TRAIT);
        }
        let bounds = self
            .parameter_behind(owner)
            .map_or(Vec::new(), |parameter| self.bounds_on(parameter));
        let is_from_bound = |function| Trait::declaring(function).is_some_and(|trait_ref| bounds.contains(&trait_ref));
        if functions
            .iter()
            .any(|function| !function.is_library && is_from_bound(*function))
        {
            // A bound such as `T: Shape` provides the method, so ignore the library's other methods of the same name.
            functions.retain(|function| !function.is_library || is_from_bound(*function));
            return self.ordered_by_kind(&functions, INHERENT_BEFORE_TRAIT);
        }
        // The method may come from a blanket `impl`, so try traits first. The library's inherent methods remain
        // candidates, because they stand in for the methods of the trait `Iterator`.
        self.ordered_by_kind(&functions, TRAIT_BEFORE_INHERENT)
    }

    /// Whether `function` belongs to a type or trait, and the code being checked can call it. `is_generic` says whether
    /// it is called on a type parameter.
    fn is_visible_method(&self, function: ItemRef<'a, Function>, is_generic: bool) -> bool {
        let Some(block) = &function.syntax.owner else {
            return false;
        };
        let is_called_by_library = self.body.scope.is_library;
        match block.kind {
            // A call resolves to the declaration in the trait, and is dispatched to an `impl` later.
            ImplKind::OfTrait(_) => false,
            ImplKind::Entry(_) => true,
            ImplKind::Inherent | ImplKind::Trait { .. } if function.is_library => {
                function.syntax.is_public || is_called_by_library
            }
            // Generic code and the library know a user type only by its traits. The exception is the library's
            // `entry_…` functions, whose job is to call user code.
            ImplKind::Inherent => self.body.is_entry || !(is_called_by_library || is_generic),
            ImplKind::Trait { .. } => !is_called_by_library,
        }
    }

    /// Arranges `functions` in the order of `kinds`. Functions of the same kind keep their order.
    fn ordered_by_kind(
        &self,
        functions: &[ItemRef<'a, Function>],
        kinds: [MethodKind; 3],
    ) -> Vec<ItemRef<'a, Function>> {
        let mut ordered = Vec::new();
        for kind in kinds {
            ordered.extend(
                functions
                    .iter()
                    .copied()
                    .filter(|function| self.method_kind(function.syntax) == kind),
            );
        }
        ordered
    }

    fn method_kind(&self, function: &Function) -> MethodKind {
        match function.owner.as_ref().map(|block| &block.kind) {
            Some(ImplKind::Entry(_)) if self.body.scope.is_library => MethodKind::Handler,
            Some(ImplKind::Entry(_) | ImplKind::OfTrait(_) | ImplKind::Trait { .. }) => MethodKind::Trait,
            Some(ImplKind::Inherent) | None => MethodKind::Inherent,
        }
    }

    /// Whether a type is a type parameter, or a reference to one.
    pub(super) fn is_generic(&self, ty: &Type) -> bool {
        self.parameter_behind(ty).is_some()
    }
}
