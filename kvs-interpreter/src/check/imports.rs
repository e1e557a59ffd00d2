//! The variants that a `use` brings into scope.

use super::Checker;
use super::call::Callee;
use crate::error::{Position, Result};
use crate::syntax::Import;

impl<'a> Checker<'a> {
    /// Returns the variant that has this name here, if there is one.
    pub(super) fn imported_variant(&mut self, name: &str, at: Position) -> Result<Option<Callee<'a>>> {
        // An inner block comes before an outer one, and within a block a name comes before a `*`.
        for Import { owner, root, variant, scope } in self.items.imports {
            if !scope.contains(at) || variant.as_ref().is_some_and(|variant| variant != name) {
                continue;
            }
            let ty = self.named_type(owner, *root, &self.body.scope.clone(), owner.at, 0)?;
            let variants = self.items.definition(ty.head).map_or(&[][..], |definition| &definition.variants);
            self.types.charge_for_search(variants.len() + self.items.definitions.len());
            if self.types.is_exhausted() {
                return Err(owner.at.not_covered("importing so many variants"));
            }
            // A pattern would take it for a new variable.
            if variants.iter().any(|variant| !variant.name.starts_with(char::is_uppercase)) {
                return Err(owner.at.not_covered("importing a variant whose name doesn't begin with a capital"));
            }
            let Some(variant) = variants.iter().find(|variant| variant.name == name) else { continue };
            let has_rival =
                self.items.definitions.iter().any(|it| it.syntax.name == name && scope.contains(it.syntax.at))
                    || self.items.functions(name).any(|it| scope.contains(it.syntax.at));
            if has_rival {
                return Err(at.not_covered(&format!("an item and an imported variant with the name `{name}`")));
            }
            return self.constructor(ty, variant).map(Some);
        }
        Ok(None)
    }
}
