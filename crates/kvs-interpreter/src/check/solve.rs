//! The part of the [`TypeChecker`] that proves obligations: the trait bounds that the current function has to satisfy.
//!
//! Some obligations drive inference, as `FromIterator` does for `collect`. They are retried whenever the checker needs
//! to know more about a type, and stay pending until their own types are known well enough. At the end of the function,
//! each remaining obligation is either proved or reported.
//!
//! Most traits are proved by selecting an `impl`. A few traits of the interpreter's library have built-in rules.

use alloc::vec::Vec;
use core::mem::take;

use super::TypeChecker;
use super::bounds::Obligation;
use super::items::{Trait, TraitImpl};
use super::place::TypedExpr;
use super::types::{
    ARRAY, BOOL, BOX, DEQUE, ITERATOR, RANGE, SHARED_REF, SLICE, STR, STRING, Type, TypeHead, USIZE, VEC,
};
use crate::error::{Result, SourcePosition};
use crate::program::Expr;

/// How much of the checker's work budget it costs to select an `impl`. The bounds of an `impl` can require that same
/// `impl` again, and this cost ends such a cycle by using up the budget.
const WORK_PER_IMPL: u32 = 200;

impl<'a> TypeChecker<'a> {
    /// Retries the pending obligations until no more of them can be solved.
    pub(super) fn solve_pending(&mut self) -> Result<()> {
        let mut made_progress = true;
        while made_progress {
            made_progress = false;
            let mut waiting = Vec::new();
            for obligation in take(&mut self.body.obligations) {
                if self.try_solve(&obligation, 0)? {
                    made_progress = true;
                } else {
                    waiting.push(obligation);
                }
            }
            // Solving may have registered new obligations, which must be kept, too.
            self.body.obligations.append(&mut waiting);
        }
        Ok(())
    }

    /// Proves or reports all obligations that remain at the end of a function.
    pub(super) fn solve_remaining(&mut self) -> Result<()> {
        self.solve_pending()?;
        while !self.body.obligations.is_empty() && !self.types.is_exhausted() {
            for obligation in take(&mut self.body.obligations) {
                if !self.try_solve(&obligation, 0)? {
                    self.solve_or_report(&obligation)?;
                }
            }
        }
        Ok(())
    }

    /// Proves as many pending trait bounds as possible, and returns whether all the others could still hold.
    pub(super) fn may_meet_obligations(&mut self) -> bool {
        if self.solve_pending().is_err() {
            return false;
        }
        let waiting = self.body.obligations.clone();
        waiting.iter().all(|obligation| {
            obligation
                .trait_ref
                .is_none_or(|trait_ref| self.implements(&obligation.ty, trait_ref))
        })
    }

    /// Fails if `ty` is already known not to implement the trait. This checks immediately, instead of recording a bound
    /// to prove later.
    pub(super) fn expect_trait(&mut self, ty: &Type, trait_ref: Trait<'a>, at: SourcePosition) -> Result<()> {
        if self.implements(ty, trait_ref) {
            Ok(())
        } else {
            Err(self.unsatisfied_bound_error(ty, trait_ref, &[], at))
        }
    }

    /// Runs `step` one level deeper in trait solving. Bounds can be cyclic, so this returns `None` at the depth limit.
    pub(super) fn with_depth_limit<T>(&mut self, step: impl FnOnce(&mut Self) -> T) -> Option<T> {
        self.solver_depth += 1;
        let result = self.types.try_visit(self.solver_depth).then(|| step(self));
        self.solver_depth -= 1;
        result
    }

    /// Tries to prove a trait bound. Returns false if it can't be decided yet, and has to be tried again later.
    pub(super) fn try_solve(&mut self, obligation: &Obligation<'a>, depth: u32) -> Result<bool> {
        self.with_depth_limit(|checker| checker.try_solve_inner(obligation, depth))
            .unwrap_or(Ok(false))
    }

    fn try_solve_inner(&mut self, obligation: &Obligation<'a>, depth: u32) -> Result<bool> {
        let ty = self.types.shallow_resolve(&obligation.ty);
        let at = obligation.at;
        // Postpone the bound if its type isn't inferred yet. Also postpone a bound that can't help inference, such as
        // `T: Clone`, which is checked at the end of the function.
        if !self.types.try_visit(depth)
            || !obligation.may_infer_types()
            || self.types.peel_shared_refs(&ty).head.is_unknown()
        {
            return Ok(false);
        }

        self.apply_assumption(&ty, obligation);
        match (
            obligation.library_name(),
            &obligation.arguments[..],
            &obligation.bindings[..],
        ) {
            (Some("FromIterator"), [item], _) if !self.items.is_user_type(ty.head) => {
                self.expect_collection(&ty, item, at)?;
            }
            // A `usize` selects one item, and a range selects a slice.
            (Some("SliceIndex"), [item, selected], _) => {
                let is_range = ty.head == RANGE;
                let index = if is_range { ty.inner() } else { &ty };
                self.expect_type(index, &USIZE.to_type(), at)?;
                let output = if is_range { SLICE.wrap(item) } else { item.clone() };
                self.expect_type(&output, selected, at)?;
            }
            // `A: CopyOf<T>` is the library's way to say that `A` is either `T` or `&T`.
            (Some("CopyOf"), [original], _) if !self.types.head(original).is_unknown() => {
                self.expect_type(
                    &self.types.peel_shared_refs(&ty),
                    &self.types.peel_shared_refs(original),
                    at,
                )?;
            }
            (Some("CopyOf"), [original], _) if ty.head != SHARED_REF => self.expect_type(&ty, original, at)?,
            (Some("CopyOf"), ..) => return Ok(false),
            (Some("Borrow"), [borrowed], _) => return self.try_solve_borrow(&ty, borrowed, at),
            (Some("From"), [source], _) => return self.try_solve_conversion(source, &ty, at),
            (Some("Into"), [target], _) => {
                return Ok(self.select_impl(obligation, depth)? || self.try_solve_conversion(&ty, target, at)?);
            }
            // The library's collections are iterable without an `impl IntoIterator`.
            (_, _, [(name @ ("Item" | "IntoIter"), value)]) if self.impl_candidates(obligation, depth).is_empty() => {
                let iterator = self.iterator_over(TypedExpr::temporary(Expr::UNIT, ty), at)?;
                let expected = if *name == "Item" {
                    ITERATOR.wrap(value)
                } else {
                    value.clone()
                };
                self.expect_type(&iterator.ty, &expected, at)?;
            }
            _ => return self.select_impl(obligation, depth),
        }
        Ok(true)
    }

    /// Infers the trait's arguments from a bound of the current function. With `T: Into<String>`, `into` returns a
    /// `String`, even if the concrete type behind `T` has other conversions.
    fn apply_assumption(&mut self, ty: &Type, obligation: &Obligation<'a>) {
        let relevant: Vec<_> = self
            .assumptions_about(ty)
            .filter(|assumed| assumed.trait_ref == obligation.trait_ref)
            .collect();
        if let [only] = relevant[..] {
            let assumed = TypeHead::Tuple.with_arguments(&only.arguments);
            self.types
                .unify(&assumed, &TypeHead::Tuple.with_arguments(&obligation.arguments));
        }
    }

    /// Returns the `impl` blocks that may satisfy an obligation.
    fn impl_candidates(&mut self, obligation: &Obligation<'a>, depth: u32) -> Vec<TraitImpl<'a>> {
        let is_wanted =
            |checker: &Self, candidate: &TraitImpl<'a>| match (obligation.trait_ref, &obligation.bindings[..]) {
                (Some(trait_ref), _) => candidate.trait_ref == trait_ref,
                (None, [(name, _)]) => checker.items.associated_type(candidate.block.syntax, name).is_some(),
                (None, _) => false,
            };
        self.matching_impls(&obligation.types(), depth, &is_wanted)
    }

    /// If exactly one `impl` can satisfy an obligation, infers types from that `impl` and returns true.
    fn select_impl(&mut self, obligation: &Obligation<'a>, depth: u32) -> Result<bool> {
        let [only] = self.impl_candidates(obligation, depth)[..] else {
            return Ok(false);
        };
        let Some(scope) = self.match_impl(only, &obligation.types(), depth) else {
            return Ok(false);
        };
        self.types.charge(WORK_PER_IMPL);

        let block = only.block.syntax;
        self.require_bounds(&block.generics, &scope, obligation.at)?;
        for (name, expected) in &obligation.bindings {
            let found = match self.items.associated_type(block, name) {
                Some(alias) => self.lower_type(&alias.ty, &scope, depth + 1)?,
                // The `impl` doesn't define the associated type, so look for it in other traits, such as a supertrait.
                None => self.project(Obligation::new(&obligation.ty, None, obligation.at), name, depth + 1)?,
            };
            self.expect_type(&found, expected, obligation.at)?;
        }
        Ok(true)
    }

    /// Proves or reports an obligation at the end of a function, when no more type information will come.
    fn solve_or_report(&mut self, obligation: &Obligation<'a>) -> Result<()> {
        let Obligation { ty, at, .. } = obligation;
        match (obligation.library_name(), &obligation.arguments[..]) {
            // Inference hasn't shown that one type is a borrowed form of the other, as `str` is of `String`, so assume
            // that they are the same.
            (Some("CopyOf" | "Borrow"), [other]) => return self.expect_type(ty, other, *at),
            // The source type of this conversion is still unknown, as happens with the error of a `?` that can't fail.
            // Assume that it equals the target type.
            (Some("From"), [source]) if self.types.head(source).is_unknown() => {
                return self.expect_type(source, ty, *at);
            }
            _ => {}
        }

        self.resolve_type(ty, *at)?;
        if obligation.may_infer_types() && self.impl_candidates(obligation, 0).len() > 1 {
            return self.resolve_ambiguity(obligation);
        }

        match (
            obligation.trait_ref,
            obligation.library_name(),
            &obligation.arguments[..],
        ) {
            (_, Some("From"), [source]) => self.expect_conversion(source, ty, *at),
            (_, Some("Into"), [target]) => self.expect_conversion(ty, target, *at),
            (Some(trait_ref), _, []) if self.implements(ty, trait_ref) => Ok(()),
            (_, Some("IntoIterator"), _) => self
                .iterator_over(TypedExpr::temporary(Expr::UNIT, ty.clone()), *at)
                .map(drop),
            (Some(trait_ref), ..) => match obligation.operator {
                Some(operator) => Err(self.comparison_error(ty, operator, trait_ref, *at)),
                None => Err(self.unsatisfied_bound_error(ty, trait_ref, &obligation.arguments, *at)),
            },
            (None, ..) => Err(at.not_covered(&format!("this associated type of `{}`", self.type_name(ty)))),
        }
    }

    /// Chooses among several `impl` blocks by letting unconstrained integers fall back to `i32`, as rustc does.
    fn resolve_ambiguity(&mut self, obligation: &Obligation<'a>) -> Result<()> {
        for ty in obligation.types() {
            if self.types.head(&ty).is_integer() {
                self.types.unify(&ty, &self.types.finalize(&ty));
            }
        }
        if self.select_impl(obligation, 0)? {
            return Ok(());
        }
        Err(obligation
            .at
            .error("type annotations needed: several `impl` blocks fit here"))
    }
}

/// Built-in rules that prove bounds on library traits, such as `FromIterator`, `Borrow` and `From`.
impl TypeChecker<'_> {
    /// Proves `ty: FromIterator<item>` for a library type, from the signature of its `from_iter`.
    fn expect_collection(&mut self, ty: &Type, item: &Type, at: SourcePosition) -> Result<()> {
        let callee = self.lookup_associated_function(ty, "from_iter", at)?;
        let Some(items) = callee.as_ref().and_then(|callee| callee.parameters.first()) else {
            return Err(at.not_covered(&format!("collecting into `{}`", self.type_name(ty))));
        };
        self.expect_type(&ITERATOR.wrap(item), items, at)
    }

    /// Proves `key: Borrow<borrowed>`, which allows looking up a `String` key by a `&str`, for example. Returns false
    /// if `borrowed` has to be inferred first.
    fn try_solve_borrow(&mut self, key: &Type, borrowed: &Type, at: SourcePosition) -> Result<bool> {
        let has_other_forms = matches!(key.head, STRING | VEC | ARRAY | BOX | SHARED_REF);
        if has_other_forms && self.types.head(borrowed).is_unknown() {
            return Ok(false);
        }

        let key_target = self.deref_target(key);
        let borrowed_target = self.deref_target(borrowed);
        let is_other_form = has_other_forms && self.types.unify(&key_target, &borrowed_target);
        if !is_other_form {
            self.expect_type(&SHARED_REF.wrap(borrowed), &SHARED_REF.wrap(key), at)?;
        }
        Ok(true)
    }

    /// Removes any `&` around a type, and then dereferences it once if possible: `&String` and `str` both give `str`.
    fn deref_target(&mut self, ty: &Type) -> Type {
        let mut value = TypedExpr::temporary(Expr::UNIT, self.types.peel_shared_refs(ty));
        self.dereference(&mut value);
        value.ty
    }

    /// Tries to prove `target: From<source>`. Returns false if the obligation has to stay pending.
    fn try_solve_conversion(&mut self, source: &Type, target: &Type, at: SourcePosition) -> Result<bool> {
        if self.types.peel_shared_refs(source).head.is_unknown() || self.types.head(target).is_unknown() {
            return Ok(false);
        }

        let mut obligation = Obligation::new(target, Some(self.library_trait("From")?), at);
        obligation.arguments.push(source.clone());
        if self.select_impl(&obligation, 0)? {
            return Ok(true);
        }

        // Check a conversion into a list right away, because the source determines the type of the items.
        let is_list = matches!(self.types.head(target), VEC | DEQUE);
        if is_list {
            self.expect_conversion(source, target, at)?;
        }
        Ok(is_list)
    }

    /// Checks that `from` converts into `to` without an `impl From`. That works if the interpreter represents both
    /// types in the same way, as with `u8` and `u32`, or `&str` and `String`.
    fn expect_conversion(&mut self, from: &Type, to: &Type, at: SourcePosition) -> Result<()> {
        let source = self.types.peel_shared_refs(from);
        let target = self.resolve_type(to, at)?;
        let is_covered = match (source.head, target.head) {
            (TypeHead::Integer(narrow), TypeHead::Integer(wide)) => narrow.converts_into(wide),
            (BOOL, TypeHead::Integer(_)) | (STR | STRING, STRING) => true,
            (SLICE | ARRAY | VEC | DEQUE, VEC | DEQUE) => self.types.unify(source.inner(), target.inner()),
            _ => self.types.unify(from, to),
        };
        if is_covered {
            return Ok(());
        }
        Err(self.unsatisfied_bound_error(to, self.library_trait("From")?, core::slice::from_ref(from), at))
    }
}
