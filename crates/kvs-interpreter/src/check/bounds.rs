//! The part of the [`TypeChecker`] that turns trait bounds into obligations and assumptions.
//!
//! A bound such as `T: Ord` has two sides. For the caller of a generic function, it is an [`Obligation`], which `solve`
//! proves once enough is known about `T`. Inside that function, it is an *assumption*. Generic code is checked with
//! concrete types, so assumptions serve to pick the same methods and `impl` blocks that rustc would pick.

use alloc::rc::Rc;
use alloc::vec::Vec;
use core::mem::take;

use super::TypeChecker;
use super::items::Trait;
use super::scope::TypeScope;
use super::types::{Parameter, Type, TypeHead};
use crate::error::{Result, SourcePosition};
use crate::operator::ComparisonOp;
use crate::syntax::{self, Bound, Generics, TypeKind};

/// A bound that has to be proved, such as `T: Add<u8, Output = U>`.
#[derive(Clone)]
pub(super) struct Obligation<'a> {
    /// The type that must implement the trait.
    pub(super) ty: Type,
    /// The trait, or `None` if the obligation comes from a path such as `T::Value`, which doesn't name a trait.
    pub(super) trait_ref: Option<Trait<'a>>,
    /// The type arguments of the trait.
    pub(super) arguments: Vec<Type>,
    /// The required associated types, such as `Output = U`.
    pub(super) bindings: Vec<(&'a str, Type)>,
    /// The comparison operator that caused the obligation, for the error message.
    pub(super) operator: Option<ComparisonOp>,
    pub(super) at: SourcePosition,
}

impl<'a> Obligation<'a> {
    pub(super) fn new(ty: &Type, trait_ref: Option<Trait<'a>>, at: SourcePosition) -> Self {
        Self {
            ty: ty.clone(),
            trait_ref,
            arguments: Vec::new(),
            bindings: Vec::new(),
            operator: None,
            at,
        }
    }

    /// Returns the name of the trait if the library defines it.
    pub(super) fn library_name(&self) -> Option<&'a str> {
        self.trait_ref?.library_name()
    }

    /// Returns the type, followed by the arguments of the trait.
    pub(super) fn types(&self) -> Vec<Type> {
        [&self.ty].into_iter().chain(&self.arguments).cloned().collect()
    }

    /// Whether proving the obligation can infer types. A plain bound such as `T: Clone` can only hold or fail.
    pub(super) fn may_infer_types(&self) -> bool {
        let is_library_trait = self.trait_ref.is_some_and(|trait_ref| trait_ref.is_library);
        !is_library_trait || !self.arguments.is_empty() || !self.bindings.is_empty()
    }
}

/// Methods for obligations: trait bounds that have to be proved.
impl<'a> TypeChecker<'a> {
    /// Registers the obligation that `ty` implements the library trait called `name`.
    pub(super) fn require_trait(
        &mut self,
        ty: &Type,
        name: &str,
        operator: Option<ComparisonOp>,
        at: SourcePosition,
    ) -> Result<()> {
        let obligation = Obligation::new(ty, Some(self.library_trait(name)?), at);
        self.body.obligations.push(Obligation { operator, ..obligation });
        Ok(())
    }

    /// Registers the bounds of a called function, or of a selected `impl`, as obligations.
    pub(super) fn require_bounds(
        &mut self,
        generics: &'a Generics,
        scope: &TypeScope<'a>,
        at: SourcePosition,
    ) -> Result<()> {
        for Bound { subject, constraint } in &generics.bounds {
            let ty = self.lower_type(subject, scope, 0)?;
            let Some(mut obligation) = self.lower_bound(&ty, constraint, scope, at, 0)? else {
                // The checker models `Fn` and `Iterator` as types instead of traits, so it proves such a bound by
                // unifying `ty` with that type.
                let expected = self.lower_type(constraint, scope, 0)?;
                self.expect_type(&ty, &expected, at)?;
                continue;
            };
            if let TypeKind::Path(path) = &*constraint.kind {
                for (name, value) in &path.last.bindings {
                    obligation.bindings.push((name, self.lower_type(value, scope, 0)?));
                }
            }
            self.body.obligations.push(obligation);
        }
        Ok(())
    }

    /// Returns the obligation for `ty: bound`, without its associated types. Returns `None` for `Fn` and `Iterator`,
    /// which the checker models as types.
    pub(super) fn lower_bound(
        &mut self,
        ty: &Type,
        bound: &'a syntax::Type,
        scope: &TypeScope<'a>,
        at: SourcePosition,
        depth: u32,
    ) -> Result<Option<Obligation<'a>>> {
        let Some(trait_ref) = self.bound_trait(bound, scope.is_library)? else {
            return Ok(None);
        };
        let TypeKind::Path(path) = &*bound.kind else {
            return Ok(None);
        };

        // Lower the trait's arguments in a scope without bounds. Otherwise, looking up `T::Part` in `T: From<T::Part>`
        // would lower this same bound again.
        let unbounded_scope = TypeScope {
            bounds: &[],
            ..scope.clone()
        };
        let mut arguments = self.lower_types(&path.last.arguments, &unbounded_scope, depth)?;
        // `T: Add` means `T: Add<T>`.
        arguments.resize(trait_ref.arity(), ty.clone());
        Ok(Some(Obligation {
            arguments,
            ..Obligation::new(ty, Some(trait_ref), at)
        }))
    }

    /// Whether the trait of an obligation has an associated type with this name.
    pub(super) fn declares_associated_type(&self, obligation: &Obligation<'a>, name: &str) -> bool {
        obligation
            .trait_ref
            .is_some_and(|trait_ref| self.items.associated_type(trait_ref.block, name).is_some())
    }

    /// Returns the associated type `name` of the `impl` that satisfies an obligation. If that `impl` isn't known yet,
    /// the result is an inference variable, which is bound when the obligation is solved.
    pub(super) fn project(&mut self, mut obligation: Obligation<'a>, name: &'a str, depth: u32) -> Result<Type> {
        let owner = obligation.ty.clone();
        let result = self.types.fresh();
        obligation.bindings.push((name, result.clone()));
        let is_solved = self.try_solve(&obligation, depth + 1)?;
        if !is_solved {
            self.body.obligations.push(obligation);
        }
        Ok(self.as_projected(&owner, name, &result))
    }
}

/// Methods for assumptions: trait bounds that the body of a generic function can rely on.
impl<'a> TypeChecker<'a> {
    /// Records the trait bounds of the current function as facts that its body can rely on, and returns the updated
    /// `scope`.
    pub(super) fn assume_bounds(
        &mut self,
        generics: &'a Generics,
        mut scope: TypeScope<'a>,
        at: SourcePosition,
    ) -> Result<TypeScope<'a>> {
        // Lower the bounds as for a call, but keep the resulting obligations as facts instead of proving them.
        self.require_bounds(generics, &scope, at)?;
        self.body.assumptions = take(&mut self.body.obligations);

        // With `I: Iterator<Item = T>`, the items of `I` must count as the type parameter `T`, and not only as the
        // concrete type behind it. The same goes for the arguments and the result in an `Fn` bound.
        for Bound { subject, constraint } in &generics.bounds {
            let is_modeled_as_type = self.bound_trait(constraint, scope.is_library)?.is_none();
            let is_subject = |(name, _): &(&str, Type)| Some(*name) == subject.name();
            if is_modeled_as_type && let Some(index) = scope.parameters.iter().position(is_subject) {
                let stated = self.lower_type(constraint, &scope, 0)?;
                let (_, concrete) = &mut scope.parameters[index];
                if self.types.unify(concrete, &stated) {
                    concrete.arguments = arguments_as_stated(&stated, concrete);
                }
            }
        }
        Ok(scope)
    }

    /// Returns the current function's bounds on `ty`. There are none unless `ty` is one of its type parameters.
    pub(super) fn assumptions_about(&self, ty: &Type) -> impl Iterator<Item = &Obligation<'a>> + use<'_, 'a> {
        let parameter = self
            .types
            .shallow_resolve(ty)
            .parameter
            .filter(|parameter| *parameter != Parameter::Projected);
        self.body
            .assumptions
            .iter()
            .filter(move |assumed| parameter.is_some() && assumed.ty.parameter == parameter)
    }

    /// Returns an associated type such as `T::Item` as generic code sees it. Here `owner` is `T`, `name` is `Item`, and
    /// `concrete` is the actual type.
    ///
    /// To rustc, `T::Item` is as opaque as `T` itself, unless a bound such as `T: IntoIterator<Item = u8>` spells it
    /// out.
    pub(super) fn as_projected(&self, owner: &Type, name: &str, concrete: &Type) -> Type {
        let binding = self
            .assumptions_about(owner)
            .flat_map(|assumed| &assumed.bindings)
            .find(|(other, ty)| *other == name && self.types.deep_resolve(ty) == self.types.deep_resolve(concrete));
        match binding {
            Some((_, stated)) => stated.clone(),
            None if self.types.shallow_resolve(owner).parameter.is_some() => Type {
                parameter: Some(Parameter::Projected),
                ..self.types.shallow_resolve(concrete)
            },
            None => concrete.clone(),
        }
    }
}

/// Returns the type arguments of `concrete` as they appear to generic code, which knows only the `stated` bound.
fn arguments_as_stated(stated: &Type, concrete: &Type) -> Rc<[Type]> {
    let pairs = stated.arguments.iter().zip(&*concrete.arguments);
    pairs
        .map(|(stated, concrete)| match stated.head {
            // The bound doesn't specify this argument, so it is opaque. With a plain `I: Iterator`, for example, the
            // item type is known only as `I::Item`.
            TypeHead::Variable(_) => Type {
                parameter: Some(Parameter::Projected),
                ..concrete.clone()
            },
            _ => stated.clone(),
        })
        .collect()
}
