//! The part of the [`TypeChecker`] that registers the `impl` blocks of traits, and checks those in user code against
//! the trait's declaration.
//!
//! This happens before any function body is checked, so methods are compared only by name. Their signatures are
//! compared once a call reaches them, in [`TypeChecker::dispatch`].

use super::TypeChecker;
use super::items::{ItemRef, Resolution, Trait, TraitImpl};
use super::lookup::NameKind;
use super::traits::{CARGO_ONLY_DERIVES, ITERATOR_TRAIT};
use super::types::{ITERATOR, TypeHead};
use crate::error::{Result, SourcePosition};
use crate::syntax::{self, File, Function, Impl, ImplKind, Path, SourceOrigin};

impl<'a> TypeChecker<'a> {
    /// Registers the trait `impl` blocks of a file. In user code, also checks each block against its trait.
    pub(super) fn add_impls(&mut self, file: &'a File) -> Result<()> {
        let is_library = file.origin == SourceOrigin::Library;
        for block in &file.impls {
            let (trait_ref, arguments) = match &block.kind {
                ImplKind::Inherent | ImplKind::Trait { .. } => continue,
                ImplKind::Entry("Crdt") if !block.generics.names.is_empty() => {
                    let feature = "type parameters on this `impl`: name the types, as in `OrSet<u32>`";
                    return Err(block.at.not_covered(feature));
                }
                ImplKind::Entry(name) => (self.library_trait(name)?, &[][..]),
                ImplKind::OfTrait(path) => self.implemented_trait(path, is_library, block.at)?,
            };

            let trait_impl = TraitImpl {
                block: ItemRef {
                    syntax: block,
                    is_library,
                },
                trait_ref,
                arguments,
            };
            if !is_library && matches!(block.kind, ImplKind::OfTrait(_)) {
                self.check_impl(trait_impl)?;
            }
            self.items.impls.push(trait_impl);
        }
        Ok(())
    }

    /// Resolves the `path` in `impl path for Type`. Returns the trait and its type arguments.
    fn implemented_trait(
        &self,
        path: &'a Path,
        is_in_library: bool,
        at: SourcePosition,
    ) -> Result<(Trait<'a>, &'a [syntax::Type])> {
        let name = &path.last.name;
        match self.lookup_name(path, name, NameKind::Type, is_in_library, at)? {
            Some(Resolution::Trait(trait_ref)) => Ok((trait_ref, &path.last.arguments)),
            Some(Resolution::Definition(id)) if TypeHead::Named(id) == ITERATOR => {
                Ok((self.library_trait(ITERATOR_TRAIT)?, &[]))
            }
            Some(_) => Err(at.not_covered(&format!("an `impl` of `{name}`"))),
            None => Err(at.error(format!("cannot find trait `{name}` in this scope"))),
        }
    }

    /// Checks that user code may implement the trait, and that the block matches the trait's declaration.
    fn check_impl(&mut self, trait_impl: TraitImpl<'a>) -> Result<()> {
        let TraitImpl {
            block: ItemRef { syntax: block, .. },
            trait_ref,
            arguments,
        } = trait_impl;
        let name = if trait_ref.library_name() == Some(ITERATOR_TRAIT) {
            "Iterator"
        } else {
            trait_ref.name
        };
        if matches!(trait_ref.block.kind, ImplKind::Trait { is_public: false, .. }) {
            let advice = if CARGO_ONLY_DERIVES.contains(&name) {
                "; derive it"
            } else {
                ""
            };
            return Err(block.at.not_covered(&format!("an `impl` of `{name}`{advice}")));
        }
        if arguments.len() > trait_ref.arity() {
            return Err(block
                .at
                .not_covered(&format!("an `impl` of `{name}` with another type")));
        }
        // Resolve the types in the `impl` header, only to get an error if one of them is unknown.
        self.fresh_impl_header(trait_impl, 0)?;
        self.check_impl_members(block, trait_ref, name)
    }

    /// Checks that `block` has all required methods of its trait, and no unknown ones. `name` is the trait's name for
    /// error messages.
    fn check_impl_members(&self, block: &'a Impl, trait_ref: Trait<'a>, name: &str) -> Result<()> {
        self.types.charge_for_search(self.items.functions.len());
        let members = |block| {
            self.items
                .functions
                .iter()
                .map(|item| item.syntax)
                .filter(move |item| item.is_in(block))
        };
        let has_member = |block, wanted: &Function| members(block).any(|member| member.name == wanted.name);
        // The library copies values without calling `clone`, so a custom `clone` would be skipped.
        if trait_ref.library_name() == Some("Clone") && !members(block).all(Function::only_copies_self) {
            return Err(block
                .at
                .not_covered("an `impl Clone` that does more than clone each field; derive it"));
        }
        if let Some(extra) = members(block).find(|member| !has_member(trait_ref.block, member)) {
            let caveat = if trait_ref.is_library {
                ", or the interpreter doesn't cover it"
            } else {
                ""
            };
            return Err(extra.at.error(format!(
                "method `{}` is not a member of trait `{name}`{caveat}",
                extra.name
            )));
        }

        // In a library trait, the body of the first method is not a default. It holds the code that `derive` would
        // generate, so a handwritten `impl` still has to define that method.
        for (index, declared) in members(trait_ref.block).enumerate() {
            let is_required = declared.body.is_none() || (trait_ref.is_library && index == 0);
            if is_required && !has_member(block, declared) {
                return Err(block
                    .at
                    .error(format!("not all trait items implemented, missing: `{}`", declared.name)));
            }
        }
        Ok(())
    }
}
