//! The part of the [`TypeChecker`] that converts values into iterators, as `IntoIterator` does for a `for` loop.
//!
//! The interpreter has a single iterator type, [`ITERATOR`], which has all adapters as inherent methods. A library
//! collection is converted by calling its `iter`, `iter_mut` or `into_iter`. A user type with an `impl Iterator` is
//! wrapped in a built-in iterator that calls its `next`.

use super::TypeChecker;
use super::place::TypedExpr;
use super::traits::ITERATOR_TRAIT;
use super::types::{ITERATOR, MUT_REF, SHARED_REF, SLICE, Type};
use crate::error::{Result, SourcePosition};
use crate::syntax::Mutability;

impl<'a> TypeChecker<'a> {
    /// Consumes `items`, and returns a built-in iterator over them.
    pub(super) fn iterator_over(&mut self, mut items: TypedExpr<'a>, at: SourcePosition) -> Result<TypedExpr<'a>> {
        if self.resolve_type(&items.ty, at)?.head == SLICE {
            items = self.borrow(items, Mutability::Shared, at)?;
        }
        let ty = self.types.shallow_resolve(&items.ty);
        self.consume(&items);
        // `consume` has recorded the move of `items`. Clear its place, so that the calls below don't record the move
        // again.
        items.place = None;

        let method = match ty.head {
            ITERATOR => {
                return Ok(TypedExpr::temporary(
                    items.expr,
                    self.items_as_projected(&ty, ty.clone()),
                ));
            }
            MUT_REF if self.types.head(ty.inner()) == ITERATOR => {
                self.dereference(&mut items);
                return Ok(TypedExpr::temporary(items.expr, items.ty));
            }
            MUT_REF => "iter_mut",
            SHARED_REF => "iter",
            _ => "into_iter",
        };

        let owner = self.types.peel_refs(&ty);
        let iterator = if self.items.is_user_type(owner.head) || owner.head.is_integer() {
            self.iterator_over_user_type(items, at)?
        } else {
            self.call_operator_method(items, method, None, at)?
        };
        Ok(TypedExpr::temporary(
            iterator.expr,
            self.items_as_projected(&ty, iterator.ty),
        ))
    }

    /// Whether `ty` is a user type with an `impl Iterator`.
    pub(super) fn is_user_iterator(&mut self, ty: &Type) -> bool {
        self.items.is_user_type(self.types.head(ty)) && self.has_impl_named(ty, ITERATOR_TRAIT)
    }

    /// Converts `items` into a built-in iterator, using the `impl IntoIterator` or `impl Iterator` that user code
    /// defines for its type.
    fn iterator_over_user_type(&mut self, mut items: TypedExpr<'a>, at: SourcePosition) -> Result<TypedExpr<'a>> {
        if self.has_impl_named(&items.ty, "IntoIterator") {
            items = self.call_library(self.trait_function("into_iter", at)?, vec![items], at)?;
        }

        let ty = self.resolve_type(&items.ty, at)?;
        if ty.head == ITERATOR {
            return Ok(TypedExpr::temporary(items.expr, ty));
        }
        let wrapper = if ty.head == MUT_REF && self.is_user_iterator(ty.inner()) {
            "wrap_borrowed_iterator"
        } else if self.is_user_iterator(&ty) {
            "wrap_iterator"
        } else {
            return Err(at.error(format!("`{}` is not an iterator", self.type_name(&ty))));
        };
        self.call_library(self.items.library_function(wrapper)?, vec![items], at)
    }

    /// Returns the type `iterator` as generic code sees it: if `collection` is a type parameter `T`, the items count as
    /// `T::Item` in method lookup, and not as their concrete type.
    fn items_as_projected(&self, collection: &Type, iterator: Type) -> Type {
        match &*iterator.arguments {
            [item] if collection.parameter.is_some() => ITERATOR.wrap(&self.as_projected(collection, "Item", item)),
            _ => iterator,
        }
    }
}
