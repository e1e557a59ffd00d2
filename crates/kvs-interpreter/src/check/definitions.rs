//! The part of the [`TypeChecker`] that checks the structs and enums of user code.
//!
//! A type must not contain itself, even behind a `Box` or a `Vec`, because the interpreter doesn't support recursive
//! types. For each trait that a type derives, the type must implement the supertraits, and its fields must implement
//! the trait itself.

use super::TypeChecker;
use super::types::{DefinitionId, Type, TypeHead};
use crate::error::Result;
use crate::syntax::Definition;

/// Pairs of a derivable trait and a supertrait that it requires.
const SUPERTRAITS: [(&str, &str); 5] = [
    ("Copy", "Clone"),
    ("Eq", "PartialEq"),
    ("PartialOrd", "PartialEq"),
    ("Ord", "Eq"),
    ("Ord", "PartialOrd"),
];

impl<'a> TypeChecker<'a> {
    /// Checks all user types, and stops at the first error.
    pub(super) fn check_definitions(&mut self) -> Result<()> {
        for id in 0..self.items.definitions.len() {
            if !self.items.definitions[id].is_library {
                self.check_definition(id)?;
            }
        }
        Ok(())
    }

    fn check_definition(&mut self, id: DefinitionId) -> Result<()> {
        let definition = self.items.definitions[id].syntax;
        let ty = TypeHead::Named(id).with_arguments(&self.types.fresh_many(definition.generics.names.len()));

        // Compute the type's layout, which fails if the type contains itself. For a generic type, use `()` for each
        // type argument, and ignore any other errors that this causes. The type is checked with its real arguments
        // wherever a value of it is constructed.
        let example = TypeHead::Named(id).with_arguments(&vec![Type::unit(); definition.generics.names.len()]);
        if let Err(error) = self.layout(&example)
            && (definition.generics.names.is_empty() || self.types.is_exhausted())
        {
            return Err(error.or_at(definition.at));
        }

        self.check_derives(definition, &ty)
    }

    fn check_derives(&mut self, definition: &'a Definition, ty: &Type) -> Result<()> {
        let has_default = definition.variants.iter().any(|variant| variant.is_default);
        if definition.derives("Default") && !has_default {
            return Err(definition
                .at
                .error("to derive `Default`, mark one variant with `#[default]`"));
        }

        for (derive, supertrait) in SUPERTRAITS {
            if definition.derives(derive) {
                self.expect_trait(ty, self.library_trait(supertrait)?, definition.at)?;
            }
        }

        for variant in &definition.variants {
            let types = self.field_types(ty, variant)?;
            // Every field must implement each derived trait. The exception is `Default`, which only the fields of the
            // default variant need.
            for name in definition
                .derives
                .iter()
                .filter(|name| *name != "Default" || variant.is_default)
            {
                for (field, ty) in variant.fields.iter().zip(&types) {
                    self.expect_trait(ty, self.library_trait(name)?, field.ty.at)?;
                }
            }
        }
        Ok(())
    }
}
