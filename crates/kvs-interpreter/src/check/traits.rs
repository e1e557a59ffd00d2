//! The part of the [`TypeChecker`] that decides which types implement a trait, and which `impl` a call of a trait
//! method runs.
//!
//! A call first resolves to the declaration in the trait, whose signature is enough to infer types. Once the caller's
//! types are all known, [`TypeChecker::dispatch`] replaces it with the method of the matching `impl`. If there is no
//! such method, the trait's own version runs. That is either a default method or, in the interpreter's library, the
//! code that `derive` would generate.

use alloc::vec::Vec;

use super::items::{LIBRARY, Resolution, Trait, TraitImpl};
use super::lookup::NameKind;
use super::scope::TypeScope;
use super::types::{BOOL, BOX, CHAR, MUT_REF, SHARED_REF, SLICE, STR, STRING, Type, TypeHead};
use super::{FnInstance, TypeChecker};
use crate::error::{Result, SourcePosition};
use crate::syntax::{self, Bound, Generics, TypeKind};

/// The derivable traits that affect what a program may do. Using one on a type that doesn't implement it is always an
/// error.
pub(super) const DERIVES: [&str; 8] = [
    "Clone",
    "Copy",
    "Default",
    "PartialEq",
    "Eq",
    "PartialOrd",
    "Ord",
    "Hash",
];

/// The derivable traits that the interpreter doesn't need. A missing derive of one is an error only in a file that also
/// has to compile with cargo on its own.
pub(super) const CARGO_ONLY_DERIVES: [&str; 3] = ["Debug", "Serialize", "Deserialize"];

/// What the interpreter's library calls the trait `Iterator`. The name `Iterator` itself is taken by the type of all
/// built-in iterators.
pub(super) const ITERATOR_TRAIT: &str = "OwnIterator";

/// The library traits that every type is assumed to implement. For some of them, the `solve` module applies stricter
/// rules afterward.
const UNIVERSAL_TRAITS: [&str; 9] = [
    "Borrow",
    "CopyOf",
    "DeserializeOwned",
    "From",
    "Into",
    "Send",
    "Sized",
    "SliceIndex",
    "Sync",
];

/// The header of an `impl`, with fresh inference variables for its type parameters.
pub(super) struct ImplHeader<'a> {
    scope: TypeScope<'a>,
    /// The `Self` type, followed by the type arguments of the trait.
    types: Vec<Type>,
}

/// Looking up traits.
impl<'a> TypeChecker<'a> {
    pub(super) fn library_trait(&self, name: &str) -> Result<Trait<'a>> {
        match self.items.get(LIBRARY, name) {
            Some(Resolution::Trait(found)) => Ok(found),
            _ => Err(SourcePosition::HIDDEN.not_covered(&format!("the trait `{name}`"))),
        }
    }

    /// Returns the trait that a bound names, or `None` for `Fn` and `Iterator`, which the checker models as types.
    pub(super) fn bound_trait(&self, bound: &'a syntax::Type, is_in_library: bool) -> Result<Option<Trait<'a>>> {
        let TypeKind::Path(path) = &*bound.kind else {
            return Ok(None);
        };
        match self.lookup_name(path, &path.last.name, NameKind::Type, is_in_library, bound.at)? {
            Some(Resolution::Trait(found)) => Ok(Some(found)),
            Some(_) => Ok(None),
            None => Err(bound
                .at
                .error(format!("cannot find trait `{}` in this scope", path.last.name))),
        }
    }
}

/// Selecting an `impl`.
impl<'a> TypeChecker<'a> {
    pub(super) fn fresh_impl_header(&mut self, trait_impl: TraitImpl<'a>, depth: u32) -> Result<ImplHeader<'a>> {
        let TraitImpl {
            block,
            trait_ref,
            arguments,
        } = trait_impl;
        let Generics { names, bounds, .. } = &block.syntax.generics;
        let scope = TypeScope {
            bounds,
            ..TypeScope::new(block.is_library, names, &self.types.fresh_many(names.len()))
        };
        let scope = self.enter_impl(block.syntax, scope, depth)?;

        // In the scope, `Self` comes right after the type parameters.
        let self_type = scope.parameters[names.len()].1.clone();
        let mut types = vec![self_type.clone()];
        types.extend(self.lower_types(arguments, &scope, depth)?);
        // `impl Add for T` means `impl Add<T> for T`.
        types.resize(1 + trait_ref.arity(), self_type);
        Ok(ImplHeader { scope, types })
    }

    /// Unifies the header of an `impl` with `types`: a `Self` type, optionally followed by the arguments of the trait.
    ///
    /// Returns the scope of the `impl` if the types match and its bounds may hold. Otherwise, the caller has to roll
    /// back what was inferred.
    pub(super) fn match_impl(&mut self, candidate: TraitImpl<'a>, types: &[Type], depth: u32) -> Option<TypeScope<'a>> {
        let ImplHeader { scope, types: header } = self.fresh_impl_header(candidate, depth).ok()?;
        if !header
            .iter()
            .zip(types)
            .all(|(declared, wanted)| self.types.unify(declared, wanted))
        {
            return None;
        }

        for Bound { subject, constraint } in &candidate.block.syntax.generics.bounds {
            let subject = self.lower_type(subject, &scope, depth).ok()?;
            let holds = match self.bound_trait(constraint, scope.is_library).ok()? {
                Some(trait_ref) => self.implements_at_depth(&subject, trait_ref, depth + 1),
                None => {
                    let expected = self.lower_type(constraint, &scope, depth).ok()?;
                    self.types.unify(&subject, &expected)
                }
            };
            if !holds {
                return None;
            }
        }
        Some(scope)
    }

    /// Returns the `impl` blocks that pass `is_wanted` and [match](Self::match_impl) `types`, without
    /// inferring anything.
    pub(super) fn matching_impls(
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

            let snapshot = self.types.snapshot();
            let obligation_count = self.body.obligations.len();
            let is_match = self
                .with_depth_limit(|checker| checker.match_impl(candidate, types, depth))
                .flatten()
                .is_some();
            if is_match {
                found.push(candidate);
            }
            self.types.rollback_to(snapshot);
            self.body.obligations.truncate(obligation_count);
        }
        found
    }

    /// Whether a type has an explicit `impl` of a trait. Derives don't count.
    pub(super) fn has_impl(&mut self, ty: &Type, trait_ref: Trait<'a>, depth: u32) -> bool {
        let types = core::slice::from_ref(ty);
        !self
            .matching_impls(types, depth, &|_, candidate| candidate.trait_ref == trait_ref)
            .is_empty()
    }

    /// Whether a type has an explicit `impl` of the library trait called `name`.
    pub(super) fn has_impl_named(&mut self, ty: &Type, name: &str) -> bool {
        self.library_trait(name)
            .is_ok_and(|trait_ref| self.has_impl(ty, trait_ref, 0))
    }

    /// Resolves a call of a trait method to the method of the matching `impl`, if there is one. Other calls are
    /// returned unchanged. All type arguments must already be inferred.
    pub(super) fn dispatch(&mut self, called: FnInstance<'a>) -> Result<FnInstance<'a>> {
        let Some(trait_ref) = Trait::declaring(called.function) else {
            return Ok(called);
        };
        let name = &called.function.syntax.name;
        let (header, method_arguments) = called.arguments.split_at(1 + trait_ref.arity());
        let impls = self.matching_impls(header, 0, &|_, candidate| candidate.trait_ref == trait_ref);
        // Take the last matching `impl`. The library's are listed first, so one in user code takes precedence.
        let Some(&chosen) = impls.last() else {
            // No `impl` matches. For a library trait, call the method in the trait's declaration, which does what
            // `derive` would generate.
            return if trait_ref.is_library {
                Ok(called)
            } else {
                Err(self.unsatisfied_bound_error(&header[0], trait_ref, &header[1..], called.at))
            };
        };
        let block = chosen.block.syntax;
        let Some(function) = self
            .items
            .functions_named(name)
            .find(|function| function.syntax.is_in(block))
        else {
            // The `impl` doesn't override the trait's default method.
            return Ok(called);
        };

        // The method's type arguments are those of its `impl`, followed by those that it declares itself.
        let mismatch = || {
            function
                .syntax
                .at
                .error(format!("method `{name}` has an incompatible type for trait"))
        };
        let scope = self.match_impl(chosen, header, 0).ok_or_else(mismatch)?;
        let inherited = scope
            .parameters
            .into_iter()
            .take(block.generics.names.len())
            .map(|(_, ty)| ty);
        let arguments: Vec<Type> = inherited.chain(method_arguments.iter().cloned()).collect();
        if arguments.len() != function.syntax.generics.names.len() {
            return Err(mismatch());
        }
        let instance = FnInstance {
            function,
            arguments,
            at: called.at,
        };

        // The caller was checked against the signature in the trait, so the `impl` must have the same signature.
        let declared = self.instantiate(called.clone())?.into_type();
        let implemented = self.instantiate(instance.clone())?.into_type();
        self.solve_pending()?;
        if !self.types.unify(&declared, &implemented) {
            return Err(mismatch());
        }
        self.solve_remaining()?;
        Ok(self.finalize_instance(&instance))
    }
}

/// Deciding whether a type implements a trait.
impl<'a> TypeChecker<'a> {
    /// Whether `ty` could implement a trait. Any parts of `ty` that aren't inferred yet are assumed to implement it.
    pub(super) fn implements(&mut self, ty: &Type, trait_ref: Trait<'a>) -> bool {
        self.implements_at_depth(ty, trait_ref, 0)
    }

    pub(super) fn is_copy(&mut self, ty: &Type) -> bool {
        self.library_trait("Copy").is_ok_and(|copy| self.implements(ty, copy))
    }

    fn implements_at_depth(&mut self, ty: &Type, trait_ref: Trait<'a>, depth: u32) -> bool {
        let ty = &self.types.shallow_resolve(ty);
        if ty.head.is_unknown() || !self.types.try_visit(depth) || self.has_impl(ty, trait_ref, depth) {
            return true;
        }
        // A user trait can only be implemented explicitly.
        let Some(name) = trait_ref.library_name() else {
            return false;
        };
        match self.implicit_impl(ty, name) {
            ImplicitImpl::Always => true,
            ImplicitImpl::Never => false,
            ImplicitImpl::IfArgumentsDo => ty
                .arguments
                .iter()
                .all(|argument| self.implements_at_depth(argument, trait_ref, depth + 1)),
        }
    }

    /// Decides whether `ty` implements the library trait `name` through a derive or a built-in rule, given that it has
    /// no explicit `impl`.
    fn implicit_impl(&self, ty: &Type, name: &str) -> ImplicitImpl {
        use ImplicitImpl::{Always, IfArgumentsDo, Never};

        let is_user_type = self.items.is_user_type(ty.head);
        let derives = self
            .items
            .definition(ty.head)
            .is_some_and(|definition| definition.derives(name));
        if CARGO_ONLY_DERIVES.contains(&name) {
            // If the file is only a part of a store, assume that the trait is implemented: an `impl Debug`, for
            // example, may be in a file that the checker doesn't see.
            if !self.items.is_standalone {
                return Always;
            }
            return if derives || !is_user_type { IfArgumentsDo } else { Never };
        }

        let always_if = |holds| if holds { Always } else { Never };
        if !DERIVES.contains(&name) {
            return match (ty.head, name) {
                (_, "Integer") => always_if(ty.head.is_integer()),
                (STR | STRING | BOOL | CHAR | TypeHead::Integer(_) | TypeHead::IntegerVariable(_), "Display") => Always,
                (SHARED_REF | MUT_REF | BOX, "Display") => IfArgumentsDo,
                (_, "Display") => always_if(derives),
                _ => always_if(UNIVERSAL_TRAITS.contains(&name)),
            };
        }

        match (ty.head, name) {
            (TypeHead::Integer(_) | TypeHead::IntegerVariable(_) | TypeHead::Length(_), _)
            | (SHARED_REF | TypeHead::Function, "Clone" | "Copy") => Always,
            (SHARED_REF, "Default") => always_if(matches!(self.types.head(ty.inner()), SLICE | STR)),
            (MUT_REF, "Clone" | "Copy" | "Default") | (TypeHead::Function, _) => Never,
            // The default of a collection is empty, so its items don't need a default.
            (TypeHead::Named(_), "Default") if !is_user_type && ty.head != BOX => always_if(derives),
            (TypeHead::Named(_), "Hash") if !is_user_type => IfArgumentsDo,
            (TypeHead::Named(_), _) if !derives => Never,
            _ => IfArgumentsDo,
        }
    }
}

/// Whether a type implements a trait without an explicit `impl`.
enum ImplicitImpl {
    Always,
    Never,
    /// Only if all of its type arguments implement the trait, as `Vec<T>` is `Clone` only if `T` is.
    IfArgumentsDo,
}
