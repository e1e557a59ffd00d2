//! An index of the items of all files: types, aliases, functions, traits and modules.
//!
//! [`Items`] knows what each module defines directly. Following paths and imports is left to `lookup`. The items of the
//! library, which stands in for `std` and `kvs-zoo`, all share the one module [`LIBRARY`].

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use super::types::{BOOL, DefinitionId, OPTION, RESULT, TypeHead};
use crate::error::{Result, SourcePosition};
use crate::syntax::{
    self, Alias, Definition, File, Function, Impl, ImplKind, Import, Module, ModuleId, PublicItem, ROOT, SourceOrigin,
    Variant, Visibility,
};

/// The maximum number of types, modules and `impl` blocks in a file. Some lookups scan all of them.
const TYPES_MAX: usize = 400;

/// The module that has all items of the library.
pub(super) const LIBRARY: ModuleId = SourcePosition::HIDDEN;

/// The syntax of an item, and whether it comes from the library or from user code.
pub(super) struct ItemRef<'a, T> {
    pub(super) syntax: &'a T,
    pub(super) is_library: bool,
}

// Implemented by hand, because `#[derive(Clone)]` would require `T: Clone`.
impl<T> Clone for ItemRef<'_, T> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<T> Copy for ItemRef<'_, T> {}

/// What a name refers to.
#[derive(Clone, Copy)]
pub(super) enum Resolution<'a> {
    Definition(DefinitionId),
    Alias(ItemRef<'a, Alias>),
    Function(ItemRef<'a, Function>),
    Trait(Trait<'a>),
    Variant(DefinitionId, &'a Variant),
    Module(ModuleId),
    /// A module of another crate, identified by the last segment of its path.
    ForeignModule(&'a str),
    /// An item from another crate, such as `std`, that the interpreter's library doesn't provide.
    Foreign(&'a str),
}

/// The declaration of a trait. Two traits with the same name in different modules are not equal.
#[derive(Clone, Copy)]
pub(super) struct Trait<'a> {
    pub(super) name: &'a str,
    pub(super) block: &'a Impl,
    pub(super) is_library: bool,
}

impl PartialEq for Trait<'_> {
    fn eq(&self, other: &Self) -> bool {
        core::ptr::eq(self.block, other.block)
    }
}

impl<'a> Trait<'a> {
    /// Returns the trait that declares a function.
    pub(super) fn declaring(function: ItemRef<'a, Function>) -> Option<Self> {
        Self::declared_by(function.syntax.owner.as_deref()?, function.is_library)
    }

    /// Returns the trait that a block declares, unless the block is an `impl`.
    pub(super) fn declared_by(block: &'a Impl, is_library: bool) -> Option<Self> {
        let ImplKind::Trait { name, .. } = &block.kind else {
            return None;
        };
        Some(Self {
            name,
            block,
            is_library,
        })
    }

    /// Returns the trait's name if the library defines it. The built-in rules for a trait such as `Clone` go by this
    /// name, so that they don't apply to a user trait that is also called `Clone`.
    pub(super) fn library_name(self) -> Option<&'a str> {
        self.is_library.then_some(self.name)
    }

    /// Returns the number of type parameters, not counting `Self`.
    pub(super) fn arity(self) -> usize {
        self.block.generics.names.len() - 1
    }
}

/// An `impl` of a trait.
#[derive(Clone, Copy)]
pub(super) struct TraitImpl<'a> {
    pub(super) block: ItemRef<'a, Impl>,
    pub(super) trait_ref: Trait<'a>,
    /// The type arguments of the trait, such as the `u8` in `impl From<u8> for Id`.
    pub(super) arguments: &'a [syntax::Type],
}

/// The items of all files. In each list, the library's items come first.
#[derive(Default)]
pub(super) struct Items<'a> {
    pub(super) definitions: Vec<ItemRef<'a, Definition>>,
    pub(super) aliases: Vec<ItemRef<'a, Alias>>,
    pub(super) functions: Vec<ItemRef<'a, Function>>,
    /// The `impl` blocks of traits.
    pub(super) impls: Vec<TraitImpl<'a>>,
    pub(super) modules: Vec<&'a Module>,
    /// The imports of the file that the reader edits.
    pub(super) imports: &'a [Import],
    /// The `pub` items of the file that the reader edits.
    public_items: &'a [PublicItem],
    /// Whether the reader's file has to compile with cargo on its own. If so, a missing import or derive is an error.
    pub(super) is_standalone: bool,
    names: BTreeMap<(ModuleId, &'a str), Resolution<'a>>,
}

impl<'a> Items<'a> {
    pub(super) fn new(files: &[&'a File]) -> Result<Self> {
        let mut items = Self::default();
        for file in files {
            items.add(file)?;
        }

        // The variants of `bool`, `Option` and `Result` can be used without the name of their enum, as in `Some` for
        // `Option::Some`.
        for head in [BOOL, OPTION, RESULT] {
            let TypeHead::Named(id) = head else { continue };
            for variant in &items.definitions[id].syntax.variants {
                items
                    .names
                    .insert((LIBRARY, &variant.name), Resolution::Variant(id, variant));
            }
        }
        Ok(items)
    }

    fn add(&mut self, file: &'a File) -> Result<()> {
        let is_library = file.origin == SourceOrigin::Library;
        if !is_library {
            expect_few_types(file)?;
            expect_distinct_methods(file)?;
        }
        if file.origin == SourceOrigin::Reader {
            self.imports = &file.imports;
            self.public_items = &file.public_items;
            self.is_standalone = file.is_standalone;
        }
        self.modules.extend(&file.modules);

        let module_of = |module| if is_library { LIBRARY } else { module };
        for syntax in &file.types {
            let id = self.definitions.len();
            self.define(
                module_of(syntax.module),
                &syntax.name,
                Resolution::Definition(id),
                syntax.at,
            )?;
            self.definitions.push(ItemRef { syntax, is_library });
        }
        for syntax in &file.aliases {
            let alias = ItemRef { syntax, is_library };
            self.aliases.push(alias);
            if syntax.owner.is_none() {
                self.define(
                    module_of(syntax.module),
                    &syntax.name,
                    Resolution::Alias(alias),
                    syntax.at,
                )?;
            }
        }
        for syntax in &file.functions {
            let function = ItemRef { syntax, is_library };
            self.functions.push(function);
            if syntax.owner.is_none() {
                self.define(
                    module_of(syntax.module),
                    &syntax.name,
                    Resolution::Function(function),
                    syntax.at,
                )?;
            }
        }
        for block in &file.impls {
            if let ImplKind::Trait { name, module, .. } = &block.kind {
                self.define(
                    module_of(*module),
                    name,
                    Resolution::Trait(Trait {
                        name,
                        block,
                        is_library,
                    }),
                    block.at,
                )?;
            }
        }
        Ok(())
    }

    fn define(
        &mut self,
        module: ModuleId,
        name: &'a str,
        resolution: Resolution<'a>,
        at: SourcePosition,
    ) -> Result<()> {
        match self.names.insert((module, name), resolution) {
            Some(_) => Err(at.not_covered(&format!("two items with the name `{name}`"))),
            None => Ok(()),
        }
    }

    /// Returns the item that a module itself defines under this name.
    pub(super) fn get(&self, module: ModuleId, name: &str) -> Option<Resolution<'a>> {
        // Shorten the lifetime of the keys, so that `name` doesn't have to live for `'a`.
        let names: &BTreeMap<(ModuleId, &str), Resolution<'a>> = &self.names;
        names.get(&(module, name)).copied()
    }

    /// Returns the modules that enclose a position, innermost first. A block with items counts as a module.
    pub(super) fn modules_around(&self, at: SourcePosition) -> impl Iterator<Item = &'a Module> {
        self.modules
            .iter()
            .copied()
            .filter(move |module| module.span.contains(at))
    }

    /// Whether an item of `module` is visible to the code at `use_site`. `item` is the position of the item's
    /// definition.
    pub(super) fn is_visible(&self, module: ModuleId, item: SourcePosition, use_site: SourcePosition) -> bool {
        let is_item = |public: &&PublicItem| public.module == module && public.span.contains(item);
        let levels = match self.public_items.iter().find(is_item).map(|public| public.visibility) {
            None | Some(Visibility::Private) => 0,
            Some(Visibility::Parent) => 1,
            Some(Visibility::Crate) => return true,
        };
        let home = self.enclosing_module(module, levels);
        home == ROOT || self.modules_around(use_site).any(|around| around.id == home)
    }

    /// Returns the `mod` around a position, after going up `levels` times as `super` does.
    pub(super) fn enclosing_module(&self, at: SourcePosition, levels: usize) -> ModuleId {
        self.modules_around(at)
            .filter(|module| module.name.is_some())
            .nth(levels)
            .map_or(ROOT, |module| module.id)
    }

    /// Returns all functions and methods with this name, starting with those of user code.
    pub(super) fn functions_named(&self, name: &str) -> impl Iterator<Item = ItemRef<'a, Function>> {
        self.functions
            .iter()
            .rev()
            .filter(move |function| function.syntax.name == name)
            .copied()
    }

    /// Returns a free function of the library.
    pub(super) fn library_function(&self, name: &str) -> Result<ItemRef<'a, Function>> {
        match self.get(LIBRARY, name) {
            Some(Resolution::Function(function)) => Ok(function),
            _ => Err(SourcePosition::HIDDEN.error(format!("the library has no function `{name}`"))),
        }
    }

    /// Whether `head` is the library's type called `name`.
    pub(super) fn is_library_type(&self, head: TypeHead, name: &str) -> bool {
        !self.is_user_type(head) && self.definition(head).is_some_and(|definition| definition.name == name)
    }

    /// Returns an alias such as `Process::Message`, which the parser adds so that the library can name a user type.
    pub(super) fn exported_alias(&self, name: &str) -> Option<ItemRef<'a, Alias>> {
        match self.get(ROOT, name).or_else(|| self.get(LIBRARY, name))? {
            Resolution::Alias(alias) => Some(alias),
            _ => None,
        }
    }

    /// Returns an associated type of an `impl` or a trait.
    pub(super) fn associated_type(&self, block: &Impl, name: &str) -> Option<&'a Alias> {
        let is_in_block = |alias: &Alias| alias.owner.as_deref().is_some_and(|owner| core::ptr::eq(owner, block));
        self.aliases
            .iter()
            .map(|alias| alias.syntax)
            .find(|alias| is_in_block(alias) && alias.name == name)
    }

    pub(super) fn definition(&self, head: TypeHead) -> Option<&'a Definition> {
        if let TypeHead::Named(id) = head {
            Some(self.definitions[id].syntax)
        } else {
            None
        }
    }

    pub(super) fn is_enum(&self, head: TypeHead) -> bool {
        self.definition(head).is_some_and(|definition| definition.is_enum)
    }

    /// Whether `head` is a struct or an enum that user code defines.
    pub(super) fn is_user_type(&self, head: TypeHead) -> bool {
        matches!(head, TypeHead::Named(id) if !self.definitions[id].is_library)
    }

    /// Returns the position of the type that implements `Process` or `Crdt`, or else the start of the file.
    pub(super) fn process_position(&self) -> SourcePosition {
        ["Process::Self", "Crdt::Self"]
            .into_iter()
            .filter_map(|name| self.exported_alias(name))
            .find(|alias| !alias.is_library)
            .map_or(SourcePosition::START, |alias| alias.syntax.at)
    }
}

fn expect_few_types(file: &File) -> Result<()> {
    if file.types.len() + file.aliases.len() + file.impls.len() + file.modules.len() > TYPES_MAX {
        return Err(SourcePosition::START.not_covered("so many types, modules and `impl` blocks"));
    }
    Ok(())
}

/// Rejects two methods with the same name in one block, or in two inherent `impl` blocks of one type. Blocks with
/// bounds or type arguments are not compared, because `impl Id<u8>` and `impl Id<u16>` may share a method name.
fn expect_distinct_methods(file: &File) -> Result<()> {
    let is_unconditional = |block: &Impl| {
        matches!(block.kind, ImplKind::Inherent) && block.generics.bounds.is_empty() && !block.ty.has_arguments()
    };
    for (index, function) in file.functions.iter().enumerate() {
        let Some(block) = &function.owner else { continue };
        let conflicts_with = |earlier: &Function| {
            let has_same_type = earlier.module == function.module && earlier.owner_name() == function.owner_name();
            earlier.is_in(block)
                || (has_same_type && is_unconditional(block) && earlier.owner.as_deref().is_some_and(is_unconditional))
        };
        if file.functions[..index]
            .iter()
            .any(|earlier| earlier.name == function.name && conflicts_with(earlier))
        {
            return Err(function
                .at
                .error(format!("duplicate definitions with name `{}`", function.name)));
        }
    }
    Ok(())
}
