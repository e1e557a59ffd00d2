//! The items of all files, and the checks of those that have no code.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use super::Checker;
use super::lookup::Named;
use super::traits::{Trait, TraitImpl};
use super::types::{BOOL, DefinitionId, Head, OPTION, RESULT, Type};
use crate::error::{Position, Result, Span};
use crate::syntax::{Alias, Definition, File, Function, Impl, ImplKind, Import, Module, ModuleId, Origin, ROOT};

/// The most types and `impl` blocks in a file. Some lookups go through all of them.
const TYPES_MAX: usize = 400;

/// Each derive that needs another trait, with that trait.
const SUPERTRAITS: [(&str, &str); 5] =
    [("Copy", "Clone"), ("Eq", "PartialEq"), ("PartialOrd", "PartialEq"), ("Ord", "Eq"), ("Ord", "PartialOrd")];

/// The module that has all items of the library.
pub(super) const LIBRARY: ModuleId = Position::HIDDEN;

pub(super) struct Item<'a, T> {
    pub(super) syntax: &'a T,
    pub(super) is_library: bool,
}

impl<T> Clone for Item<'_, T> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<T> Copy for Item<'_, T> {}

/// The items of the library, and then those of the store.
#[derive(Default)]
pub(super) struct Items<'a> {
    pub(super) definitions: Vec<Item<'a, Definition>>,
    pub(super) aliases: Vec<Item<'a, Alias>>,
    pub(super) functions: Vec<Item<'a, Function>>,
    /// The `impl` blocks of traits.
    pub(super) impls: Vec<TraitImpl<'a>>,
    pub(super) modules: Vec<&'a Module>,
    /// Those of the reader's file.
    pub(super) imports: &'a [Import],
    public_items: &'a [(ModuleId, Span)],
    /// See [`File::stands_alone`].
    pub(super) is_whole: bool,
    names: BTreeMap<(ModuleId, &'a str), Named<'a>>,
}

impl<'a> Items<'a> {
    pub(super) fn new(files: &[&'a File]) -> Result<Self> {
        let mut items = Self::default();
        for file in files {
            items.add(file)?;
        }
        for head in [BOOL, OPTION, RESULT] {
            let Head::Named(id) = head else { continue };
            for variant in &items.definitions[id].syntax.variants {
                items.names.insert((LIBRARY, &variant.name), Named::Variant(id, variant));
            }
        }
        Ok(items)
    }

    fn add(&mut self, file: &'a File) -> Result<()> {
        let is_library = file.origin == Origin::Library;
        if !is_library {
            expect_few_types(file)?;
            expect_distinct_methods(file)?;
        }
        if file.origin == Origin::Reader {
            self.imports = &file.imports;
            self.public_items = &file.public_items;
            self.is_whole = file.stands_alone;
        }
        self.modules.extend(&file.modules);
        let module_of = |module| if is_library { LIBRARY } else { module };
        for syntax in &file.types {
            self.define(module_of(syntax.module), &syntax.name, Named::Definition(self.definitions.len()), syntax.at)?;
            self.definitions.push(Item { syntax, is_library });
        }
        for syntax in &file.aliases {
            let alias = Item { syntax, is_library };
            self.aliases.push(alias);
            if syntax.owner.is_none() {
                self.define(module_of(syntax.module), &syntax.name, Named::Alias(alias), syntax.at)?;
            }
        }
        for syntax in &file.functions {
            let function = Item { syntax, is_library };
            self.functions.push(function);
            if syntax.owner.is_none() {
                self.define(module_of(syntax.module), &syntax.name, Named::Function(function), syntax.at)?;
            }
        }
        for block in &file.impls {
            if let ImplKind::Trait { name, module, .. } = &block.kind {
                self.define(module_of(*module), name, Named::Trait(Trait { name, block, is_library }), block.at)?;
            }
        }
        Ok(())
    }

    fn define(&mut self, module: ModuleId, name: &'a str, named: Named<'a>, at: Position) -> Result<()> {
        match self.names.insert((module, name), named) {
            Some(_) => Err(at.not_covered(&format!("two items with the name `{name}`"))),
            None => Ok(()),
        }
    }

    /// Returns the item that a module itself defines under this name.
    pub(super) fn named(&self, module: ModuleId, name: &str) -> Option<Named<'a>> {
        let names: &BTreeMap<(ModuleId, &str), Named<'a>> = &self.names;
        names.get(&(module, name)).copied()
    }

    /// Returns the modules and the blocks with items that have this place, innermost first.
    pub(super) fn modules_around(&self, at: Position) -> impl Iterator<Item = &'a Module> {
        self.modules.iter().copied().filter(move |module| module.span.contains(at))
    }

    /// Whether code at `user` may use the item at `item`, which is in this module.
    pub(super) fn is_visible(&self, module: ModuleId, item: Position, user: Position) -> bool {
        module == ROOT
            || self.modules_around(user).any(|around| around.id == module)
            || self.public_items.iter().any(|(parent, span)| *parent == module && span.contains(item))
    }

    /// Returns all functions with this name, those of the store first.
    pub(super) fn functions(&self, name: &str) -> impl Iterator<Item = Item<'a, Function>> {
        self.functions.iter().rev().filter(move |function| function.syntax.name == name).copied()
    }

    /// Returns a function of the library that is in no `impl`.
    pub(super) fn library_function(&self, name: &str) -> Result<Item<'a, Function>> {
        match self.named(LIBRARY, name) {
            Some(Named::Function(function)) => Ok(function),
            _ => Err(Position::HIDDEN.error(format!("the library has no function `{name}`"))),
        }
    }

    /// Whether this is the library's type with that name.
    pub(super) fn is_library_type(&self, head: Head, name: &str) -> bool {
        !self.is_own(head) && self.definition(head).is_some_and(|definition| definition.name == name)
    }

    /// Returns an alias such as `Process::Message`.
    pub(super) fn exported(&self, name: &str) -> Option<Item<'a, Alias>> {
        match self.named(ROOT, name).or_else(|| self.named(LIBRARY, name))? {
            Named::Alias(alias) => Some(alias),
            _ => None,
        }
    }

    /// Returns an associated type of an `impl` or a trait.
    pub(super) fn associated_type(&self, block: &Impl, name: &str) -> Option<&'a Alias> {
        let is_in_block = |alias: &Alias| alias.owner.as_deref().is_some_and(|owner| core::ptr::eq(owner, block));
        self.aliases.iter().map(|alias| alias.syntax).find(|alias| is_in_block(alias) && alias.name == name)
    }

    pub(super) fn definition(&self, head: Head) -> Option<&'a Definition> {
        if let Head::Named(id) = head { Some(self.definitions[id].syntax) } else { None }
    }

    /// Whether the store defines this type. Then all of its methods are known.
    pub(super) fn is_own(&self, head: Head) -> bool {
        matches!(head, Head::Named(id) if !self.definitions[id].is_library)
    }

    pub(super) fn process_position(&self) -> Position {
        let aliases = ["Process::Self", "Crdt::Self"].map(|name| self.exported(name));
        aliases.into_iter().flatten().find(|alias| !alias.is_library).map_or(Position::START, |alias| alias.syntax.at)
    }
}

fn expect_few_types(file: &File) -> Result<()> {
    if file.types.len() + file.aliases.len() + file.impls.len() + file.modules.len() > TYPES_MAX {
        return Err(Position::START.not_covered("so many types, modules and `impl` blocks"));
    }
    Ok(())
}

/// Checks that no method hides another one of the same type.
fn expect_distinct_methods(file: &File) -> Result<()> {
    let is_inherent = |block: &Impl| {
        matches!(block.kind, ImplKind::Inherent) && block.generics.bounds.is_empty() && !block.ty.has_arguments()
    };
    for (index, function) in file.functions.iter().enumerate() {
        let Some(block) = &function.owner else { continue };
        let is_rival = |earlier: &Function| {
            let has_same_type = earlier.module == function.module && earlier.owner_name() == function.owner_name();
            earlier.is_in(block)
                || (has_same_type && is_inherent(block) && earlier.owner.as_deref().is_some_and(is_inherent))
        };
        if file.functions[..index].iter().any(|earlier| earlier.name == function.name && is_rival(earlier)) {
            return Err(function.at.error(format!("duplicate definitions with name `{}`", function.name)));
        }
    }
    Ok(())
}

impl Checker<'_> {
    /// Checks that the store's types are finite, and that their fields allow their derives.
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
        let ty = Head::Named(id).of(&self.types.several(definition.generics.names.len()));
        // A generic type may need other arguments than `()`. It is checked again wherever a value of it is made.
        let example = Head::Named(id).of(&vec![Type::unit(); definition.generics.names.len()]);
        if let Err(error) = self.layout(&example)
            && (definition.generics.names.is_empty() || self.types.is_exhausted())
        {
            return Err(error.or_at(definition.at));
        }
        let has_default = definition.variants.iter().any(|variant| variant.is_default);
        if definition.derives("Default") && !has_default {
            return Err(definition.at.error("to derive `Default`, mark one variant with `#[default]`"));
        }
        for (derive, needed) in SUPERTRAITS {
            if definition.derives(derive) {
                self.expect_trait(&ty, self.library_trait(needed)?, definition.at)?;
            }
        }
        for variant in &definition.variants {
            let types = self.field_types(&ty, variant)?;
            for name in definition.derives.iter().filter(|name| *name != "Default" || variant.is_default) {
                for (field, ty) in variant.fields.iter().zip(&types) {
                    self.expect_trait(ty, self.library_trait(name)?, field.ty.at)?;
                }
            }
        }
        Ok(())
    }
}
