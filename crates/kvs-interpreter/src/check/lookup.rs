//! The part of the [`TypeChecker`] that finds the item that a path names, through modules and imports (The Rust
//! Reference, "Name resolution").
//!
//! The library, which stands in for `std` and `kvs-zoo`, is a single flat module that is searched last, like Rust's
//! prelude. A user item therefore shadows a library item, and the modules in a path such as `std::cmp::max` are mostly
//! ignored. Where two items of `std` share a name, the library adds a prefix: it calls `fmt::Result` `fmt_Result`.

use alloc::string::String;
use alloc::vec::Vec;

use super::TypeChecker;
use super::items::{Items, LIBRARY, Resolution, Trait};
use super::types::{Type, Unifier};
use crate::error::{Result, SourcePosition};
use crate::syntax::{Import, ModuleId, Path, PathRoot, ROOT, Variant};

/// The library names that a file must import if it also has to compile with cargo, grouped by the module to import them
/// from.
const REQUIRED_IMPORTS: [(&str, &[&str]); 11] = [
    (
        "kvs_zoo::lattice",
        &["DomPair", "Dot", "MapUnion", "Max", "Pair", "ReplicaId", "SetUnion"],
    ),
    (
        "kvs_zoo::status",
        &[
            "Ballot",
            "Color",
            "Field",
            "Label",
            "LogEntry",
            "MessageKind",
            "Routine",
            "ServerRole",
            "ServerStatus",
            "ServerValues",
            "Term",
            "Wait",
        ],
    ),
    ("kvs_zoo::time", &["Time"]),
    ("kvs_zoo::values", &["ClientId", "KVStoreError", "TransactionOp"]),
    ("std::cmp", &["Ordering", "Reverse"]),
    (
        "std::collections",
        &["BTreeSet", "BinaryHeap", "HashMap", "HashSet", "VecDeque"],
    ),
    ("std::collections::hash_map", &["Entry"]),
    ("std::fmt", &["Debug", "Display", "Formatter"]),
    ("std::hash", &["DefaultHasher", "Hash", "Hasher"]),
    ("std::num", &["ParseIntError"]),
    ("std::str", &["FromStr"]),
];

/// The names in the preludes of `std` and `kvs-zoo` that the library lacks.
const UNSUPPORTED_PRELUDE: [&str; 12] = [
    "Cluster",
    "Drop",
    "Error",
    "KVSServer",
    "Random",
    "Seed",
    "StateMachine",
    "TryInto",
    "f32",
    "f64",
    "hunt",
    "size_of",
];

/// The modules of `std` whose items are never looked up in the interpreter's library. Otherwise `atomic::Ordering`, for
/// example, would be mistaken for `cmp::Ordering`.
const UNSUPPORTED_MODULES: [&str; 4] = ["atomic", "io", "ptr", "sync"];

/// The kind of item that a name must refer to, judging by where it appears. In Rust, items of different kinds can share
/// a name.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum NameKind {
    Module,
    /// A type or a trait.
    Type,
    /// A struct or a variant before `{`.
    Braced,
    Value,
    /// A value that is called, such as the `f` in `f(…)`.
    Function,
}

impl NameKind {
    /// Guesses from its capitalization whether a name before `::` is a type or a module.
    fn before_colons(name: &str) -> Self {
        if name.starts_with(char::is_uppercase) {
            Self::Type
        } else {
            Self::Module
        }
    }
}

/// The set of names that a failed lookup searched. The editor draws its suggestions from the same set.
#[derive(Clone, Copy)]
pub(super) enum Namespace<'t, 'a> {
    /// The variables and items that an expression can name without a prefix.
    Scope,
    /// The types in scope.
    Types,
    /// The fields and methods that can follow a `.`.
    Members(&'t Type),
    /// The variants and associated items that can follow a `::`.
    Associated(&'t Type),
    /// The fields between the braces of a struct literal or a struct pattern.
    Fields(&'t Type, &'a Variant),
}

impl<'a> TypeChecker<'a> {
    /// Resolves `name` in the scope at `at`. `name` is the first segment of `path` that isn't a module, such as
    /// `Ordering` in `std::cmp::Ordering::Less`.
    ///
    /// If the name is unknown, returns an error when there is a specific explanation, such as a missing import, and
    /// `None` otherwise.
    pub(super) fn lookup_name(
        &self,
        path: &'a Path,
        name: &'a str,
        kind: NameKind,
        is_in_library: bool,
        at: SourcePosition,
    ) -> Result<Option<Resolution<'a>>> {
        if path.root == PathRoot::Expansion || (is_in_library && path.modules.is_empty()) {
            return Ok(self.items.get(LIBRARY, name));
        }

        let mut resolver = self.name_resolver();
        if let Some(resolution) = resolver.resolve_path(&path.modules, name, kind, at) {
            return match resolution {
                Resolution::Foreign(name) => Err(at.not_covered(&format!("`{name}`"))),
                resolution => Ok(Some(resolution)),
            };
        }
        if !path.modules.is_empty() {
            return Ok(None);
        }

        // User code neither defines nor imports the name, so only the prelude is left.
        if self.items.is_standalone
            && let Some(source) = import_path(name)
        {
            return Err(at.error(format!(
                "cannot find `{name}` in this scope; add `use {source}::{name};`"
            )));
        }
        if UNSUPPORTED_PRELUDE.contains(&name) {
            return Err(at.not_covered(&format!("`{name}`")));
        }
        let found = resolver.find_in_library(name);

        // An import such as `std::rc::*` may provide a type that the library lacks.
        let may_be_std_type = kind == NameKind::Type && is_camel_case(name);
        let is_std_glob =
            |import: &Import| import.name.is_none() && import.path.first().is_some_and(|root| root == "std");
        if found.is_none() && may_be_std_type && self.items.imports.iter().any(is_std_glob) {
            return Err(at.error(format!(
                "cannot find `{name}` in this scope, or the interpreter doesn't cover it"
            )));
        }
        Ok(found)
    }

    /// Whether the methods of a trait can be called at `at`, because the trait is declared or imported there.
    pub(super) fn is_trait_in_scope(&self, wanted: Trait<'a>, at: SourcePosition) -> bool {
        if wanted.is_library && module_of_trait(wanted).is_none() {
            return true;
        }
        let mut resolver = self.name_resolver();
        for module in self.items.modules_around(at) {
            let is_found = resolver.has_trait(module.id, wanted, at);
            // A block sees the traits around it, but a `mod` doesn't.
            if is_found || module.name.is_some() {
                return is_found;
            }
        }
        resolver.has_trait(ROOT, wanted, at)
    }

    fn name_resolver(&self) -> NameResolver<'_, 'a> {
        NameResolver {
            items: &self.items,
            types: &self.types,
            import_stack: Vec::new(),
        }
    }
}

/// Returns the last name of the module that has a trait of the library, unless the prelude of `std` has the trait.
fn module_of_trait(trait_ref: Trait<'_>) -> Option<&'static str> {
    let name = trait_ref.library_name()?;
    match name.trim_end_matches("Assign") {
        "Add" | "Sub" | "Mul" | "Div" | "Rem" | "BitAnd" | "BitOr" | "BitXor" => Some("ops"),
        "Debug" | "Display" => Some("fmt"),
        "Hash" | "Hasher" => Some("hash"),
        "FromStr" => Some("str"),
        _ => None,
    }
}

fn is_camel_case(name: &str) -> bool {
    name.starts_with(char::is_uppercase) && name.contains(char::is_lowercase) && !name.contains('_')
}

/// Returns the module from which a library item has to be imported, if it needs an import.
fn import_path(name: &str) -> Option<&'static str> {
    let (source, _) = REQUIRED_IMPORTS.iter().find(|(_, names)| names.contains(&name))?;
    Some(source)
}

/// The state of one search through modules and imports.
struct NameResolver<'s, 'a> {
    items: &'s Items<'a>,
    /// Used only for the checker's work budget, which ends the search if following the imports takes too long.
    types: &'s Unifier,
    /// The imports that are being resolved, innermost last. The search skips them, so that it can't run in a cycle.
    import_stack: Vec<&'a Import>,
}

impl<'a> NameResolver<'_, 'a> {
    /// Resolves `prefix::name`.
    fn resolve_path(
        &mut self,
        prefix: &'a [String],
        name: &'a str,
        kind: NameKind,
        at: SourcePosition,
    ) -> Option<Resolution<'a>> {
        let Some((last, before)) = prefix.split_last() else {
            return self.resolve_first_segment(name, kind, at);
        };
        let owner = self.resolve_owner(before, last, at)?;
        self.resolve_member(owner, name, kind)
    }

    /// Resolves `prefix::name` where it is followed by another `::`, so that it names a module or an enum. An unknown
    /// module is assumed to belong to another crate.
    fn resolve_owner(&mut self, prefix: &'a [String], name: &'a str, at: SourcePosition) -> Option<Resolution<'a>> {
        let kind = NameKind::before_colons(name);
        match (self.resolve_path(prefix, name, kind, at), kind) {
            (None, NameKind::Module) => Some(Resolution::ForeignModule(name)),
            (None, _) => self.find_in_library(name),
            (found, _) => found,
        }
    }

    /// Resolves the first segment of a path: in the blocks around `at`, and then in the enclosing module.
    fn resolve_first_segment(&mut self, name: &'a str, kind: NameKind, at: SourcePosition) -> Option<Resolution<'a>> {
        match (name, kind) {
            ("crate", _) => return Some(Resolution::Module(ROOT)),
            ("self", NameKind::Module) => return Some(Resolution::Module(self.items.enclosing_module(at, 0))),
            ("super", _) => return Some(Resolution::Module(self.items.enclosing_module(at, 1))),
            ("std" | "core" | "alloc" | "kvs_zoo", NameKind::Module) => return Some(Resolution::ForeignModule(name)),
            _ => {}
        }

        for module in self.items.modules_around(at) {
            let found = self.find_in_module(module.id, name, kind);
            // A block sees the names around it, but a `mod` doesn't.
            if found.is_some() || module.name.is_some() {
                return found;
            }
        }
        self.find_in_module(ROOT, name, kind)
    }

    /// Resolves `owner::name`.
    fn resolve_member(&mut self, owner: Resolution<'a>, name: &'a str, kind: NameKind) -> Option<Resolution<'a>> {
        match owner {
            Resolution::Module(id) if name == "super" => Some(Resolution::Module(self.items.enclosing_module(id, 1))),
            Resolution::Module(id) => self.find_in_module(id, name, kind),
            Resolution::Definition(id) if !matches!(kind, NameKind::Module | NameKind::Type) => {
                let variants = &self.items.definitions[id].syntax.variants;
                self.types.charge_for_search(variants.len());
                Some(Resolution::Variant(
                    id,
                    variants.iter().find(|variant| variant.name == name)?,
                ))
            }
            Resolution::ForeignModule(_) if kind == NameKind::Module => Some(Resolution::ForeignModule(name)),
            Resolution::ForeignModule(module) if UNSUPPORTED_MODULES.contains(&module) => {
                Some(Resolution::Foreign(name))
            }
            Resolution::ForeignModule(module) => {
                let found = self
                    .find_in_library(&format!("{module}_{name}"))
                    .or_else(|| self.find_in_library(name));
                found.or(Some(Resolution::Foreign(name)))
            }
            Resolution::Foreign(_) => Some(owner),
            _ => None,
        }
    }

    fn find_in_library(&self, name: &str) -> Option<Resolution<'a>> {
        match self.items.get(LIBRARY, name)? {
            Resolution::Function(function) if !function.syntax.is_public => None,
            resolution => Some(resolution),
        }
    }

    /// Looks for a name in a module. The module's own items shadow named imports, which shadow glob imports.
    fn find_in_module(&mut self, id: ModuleId, name: &'a str, kind: NameKind) -> Option<Resolution<'a>> {
        // Privacy is checked only where it affects what a name means, as for glob imports. Other privacy errors are
        // left to rustc.
        let glob = self
            .import_stack
            .last()
            .filter(|import| import.name.is_none())
            .map(|import| import.at);
        let items = self.items;
        let is_visible = move |item| glob.is_none_or(|glob| items.is_visible(id, item, glob));
        if let Some((item, at)) = self.find_item(id, name, kind) {
            return is_visible(at).then_some(item);
        }

        self.types.charge_for_search(items.imports.len());
        let imports = || items.imports.iter().filter(move |import| import.module == id);
        let by_name = imports().filter(|import| import.name.as_deref() == Some(name));
        let globs = imports().filter(|import| import.name.is_none());
        by_name
            .chain(globs)
            .filter(|import| is_visible(import.at))
            .find_map(|import| self.follow_import(import, name, kind))
    }

    /// Whether a module declares a trait, or imports it under any name, in a way that is visible at `at`.
    fn has_trait(&mut self, id: ModuleId, wanted: Trait<'a>, at: SourcePosition) -> bool {
        let items = self.items;
        let is_wanted = |resolution| matches!(resolution, Some(Resolution::Trait(found)) if found == wanted);
        if is_wanted(items.get(id, wanted.name)) {
            return items.is_visible(id, wanted.block.at, at);
        }

        self.types.charge_for_search(items.imports.len());
        let mut imports = items.imports.iter().filter(|import| import.module == id);
        imports.any(|import| {
            let is_found = match &import.name {
                Some(name) => is_wanted(self.follow_import(import, name, NameKind::Type)),
                None => self.glob_has_trait(import, wanted),
            };
            is_found && items.is_visible(id, import.at, at)
        })
    }

    fn glob_has_trait(&mut self, import: &'a Import, wanted: Trait<'a>) -> bool {
        let has_trait = self.within_import(import, |resolver, prefix, last| {
            match resolver.resolve_owner(prefix, last, import.at)? {
                Resolution::Module(id) => Some(resolver.has_trait(id, wanted, import.at)),
                Resolution::ForeignModule(module) => Some(module_of_trait(wanted) == Some(module)),
                _ => None,
            }
        });
        has_trait == Some(true)
    }

    /// Returns an item that the module itself defines, and its position.
    fn find_item(&self, id: ModuleId, name: &str, kind: NameKind) -> Option<(Resolution<'a>, SourcePosition)> {
        if kind == NameKind::Module {
            let module = self
                .items
                .modules
                .iter()
                .find(|module| module.parent == id && module.name.as_deref() == Some(name))?;
            return Some((Resolution::Module(module.id), module.span.start));
        }

        let resolution = self.items.get(id, name)?;
        let wants_value = matches!(kind, NameKind::Value | NameKind::Function);
        let (fits, at) = match resolution {
            Resolution::Function(function) => (wants_value, function.syntax.at),
            Resolution::Definition(id) => {
                let definition = self.items.definitions[id].syntax;
                (!wants_value || definition.is_value(), definition.at)
            }
            Resolution::Alias(alias) => (!wants_value, alias.syntax.at),
            Resolution::Trait(found) => (!wants_value, found.block.at),
            _ => return None,
        };
        fits.then_some((resolution, at))
    }

    /// Looks for a name through one import.
    fn follow_import(&mut self, import: &'a Import, name: &'a str, kind: NameKind) -> Option<Resolution<'a>> {
        self.within_import(import, |resolver, prefix, last| match import.name {
            Some(_) => resolver.resolve_path(prefix, last, kind, import.at),
            None => resolver.follow_glob(prefix, last, name, kind, import.at),
        })
    }

    /// Calls `search` with the path of an import, split before its last segment, unless that would run in a cycle.
    fn within_import<T>(
        &mut self,
        import: &'a Import,
        search: impl FnOnce(&mut Self, &'a [String], &'a str) -> Option<T>,
    ) -> Option<T> {
        let is_open = self.import_stack.iter().any(|open| core::ptr::eq(*open, import));
        if is_open || !self.types.try_visit(self.import_stack.len().try_into().ok()?) {
            return None;
        }

        let (last, prefix) = import.path.split_last()?;
        self.import_stack.push(import);
        let found = search(self, prefix, last);
        self.import_stack.pop();
        found
    }

    /// Looks for a name through `use prefix::last::*`.
    fn follow_glob(
        &mut self,
        prefix: &'a [String],
        last: &'a str,
        name: &'a str,
        kind: NameKind,
        at: SourcePosition,
    ) -> Option<Resolution<'a>> {
        // A glob import from an enum can't provide a module or a type, so save time by skipping it when looking for one
        // of those.
        if NameKind::before_colons(last) == NameKind::Type && matches!(kind, NameKind::Module | NameKind::Type) {
            return None;
        }
        match self.resolve_owner(prefix, last, at)? {
            // The interpreter's library has no modules, so ask `import_path` whether `name` belongs to the module that
            // the glob imports.
            Resolution::ForeignModule(module) if import_path(name).is_some_and(|source| source.ends_with(module)) => {
                self.find_in_library(name)
            }
            Resolution::ForeignModule(module) => self.find_in_library(&format!("{module}_{name}")),
            Resolution::Foreign(_) => None,
            owner => self.resolve_member(owner, name, kind),
        }
    }
}
