//! The types and functions of all files by name, and the meaning of a type as it is written.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use super::names::Namespace;
use super::types::{ARRAY, DEQUE, DefinitionId, Head, ITERATOR, MUTABLE, SHARED, SLICE, STR, STRING, Type, VEC};
use super::{Checker, Instance};
use crate::error::{Error, Position, Result};
use crate::layout::{self, Layout};
use crate::syntax::{self, Definition, File, Function, Import, Origin, Root, Segment, TypeKind, Variant};

/// The most types in a file. Each lookup goes through all of them.
const TYPES_MAX: usize = 200;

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

/// The items of the library, and then those of the store. Searches begin at the end, so a later item hides an earlier
/// one.
#[derive(Default)]
pub(super) struct Items<'a> {
    pub(super) definitions: Vec<Item<'a, Definition>>,
    pub(super) aliases: Vec<Item<'a, (String, syntax::Type)>>,
    pub(super) functions: Vec<Item<'a, Function>>,
    /// Those of the reader's file.
    pub(super) imports: &'a [Import],
    /// Whether that file is a whole store. Then no `impl` is hidden in compiled code.
    pub(super) is_whole: bool,
}

/// The names of types at some place.
#[derive(Clone, Default)]
pub(super) struct Scope<'a> {
    pub(super) is_library: bool,
    /// The type parameters and `Self`.
    pub(super) parameters: Vec<(&'a str, Type)>,
}

impl<'a> Scope<'a> {
    fn new(is_library: bool, names: &'a [String], arguments: &[Type]) -> Self {
        Self { is_library, parameters: names.iter().map(String::as_str).zip(arguments.iter().cloned()).collect() }
    }

    /// Whether a path with this root can name an item of the store.
    pub(super) fn sees_store(&self, root: Root) -> bool {
        root == Root::Store || (root == Root::Variables && !self.is_library)
    }
}

impl<'a> Items<'a> {
    pub(super) fn new(files: &[&'a File]) -> Result<Self> {
        let (mut items, mut names) = (Self::default(), Vec::new());
        for file in files {
            let is_library = file.origin == Origin::Library;
            items.definitions.extend(file.types.iter().map(|syntax| Item { syntax, is_library }));
            items.aliases.extend(file.aliases.iter().map(|syntax| Item { syntax, is_library }));
            items.functions.extend(file.functions.iter().map(|syntax| Item { syntax, is_library }));
            if file.origin == Origin::Reader {
                items.imports = &file.imports;
            }
            if !is_library {
                if file.types.len() + file.aliases.len() > TYPES_MAX {
                    return Err(Position::START.not_covered("so many types"));
                }
                names.extend(file.types.iter().map(|it| (None, &it.name, it.at)));
                names.extend(file.aliases.iter().map(|(name, ty)| (None, name, ty.at)));
                names.extend(file.functions.iter().map(|it| (it.owner_name(), &it.name, it.at)));
            }
        }
        for (index, (owner, name, at)) in names.iter().enumerate() {
            if names[..index].iter().any(|earlier| earlier.0 == *owner && earlier.1 == *name) {
                return Err(at.not_covered(&format!("two items with the name `{name}`")));
            }
        }
        items.is_whole = items.definition_id("Servers", false).is_some();
        Ok(items)
    }

    pub(super) fn functions(&self, name: &str) -> impl Iterator<Item = Item<'a, Function>> {
        self.functions.iter().rev().filter(move |function| function.syntax.name == name).copied()
    }

    fn alias(&self, name: &str, sees_store: bool) -> Option<Item<'a, (String, syntax::Type)>> {
        self.aliases.iter().rfind(|alias| alias.syntax.0 == name && (sees_store || alias.is_library)).copied()
    }

    pub(super) fn definition_id(&self, name: &str, sees_store: bool) -> Option<DefinitionId> {
        self.definitions.iter().rposition(|it| it.syntax.name == name && (sees_store || it.is_library))
    }

    pub(super) fn definition(&self, head: Head) -> Option<&'a Definition> {
        if let Head::Named(id) = head { Some(self.definitions[id].syntax) } else { None }
    }

    /// Whether the store defines this type. Then all of its methods are known.
    pub(super) fn is_own(&self, head: Head) -> bool {
        matches!(head, Head::Named(id) if !self.definitions[id].is_library)
    }

    pub(super) fn process_position(&self) -> Position {
        self.alias("Process::Self", true).map_or(Position::START, |alias| alias.syntax.1.at)
    }
}

fn unknown_type(name: &str, at: Position) -> Error {
    match name {
        "HashMap" | "HashSet" => {
            at.not_covered(&format!("`{name}`, whose order is random: use `{}`", name.replace("Hash", "BTree")))
        }
        _ => at.error(format!("there is no type `{name}`, or the interpreter doesn't cover it")),
    }
}

impl<'a> Checker<'a> {
    /// Returns the type that is written in the current function.
    pub(super) fn written(&mut self, ty: &syntax::Type) -> Result<Type> {
        self.ty(ty, &self.body.scope.clone(), 0)
    }

    pub(super) fn ty(&mut self, ty: &syntax::Type, scope: &Scope<'_>, depth: u32) -> Result<Type> {
        if !self.types.may_visit(depth) {
            return Err(ty.at.not_covered("a type that is so large, or contains itself"));
        }
        match &*ty.kind {
            TypeKind::Inferred => Ok(self.types.fresh()),
            TypeKind::Reference(kind, target) => {
                Ok(Head::Reference(*kind).around(&self.ty(target, scope, depth + 1)?))
            }
            TypeKind::Tuple(parts) => Ok(Head::Tuple.of(&self.all_types(parts, scope, depth)?)),
            TypeKind::Function(parts) => Ok(Head::Function.of(&self.all_types(parts, scope, depth)?)),
            TypeKind::Path(path) if let Some(owner) = &path.owner => {
                self.associated_type(&owner.name, &path.last.name, ty.at, depth)
            }
            TypeKind::Path(path) => self.named_type(&path.last, path.root, scope, ty.at, depth),
        }
    }

    pub(super) fn all_types(&mut self, types: &[syntax::Type], scope: &Scope<'_>, depth: u32) -> Result<Vec<Type>> {
        types.iter().map(|ty| self.ty(ty, scope, depth + 1)).collect()
    }

    /// Returns an associated type. Only `Process` and `Crdt` have any.
    fn associated_type(&mut self, owner: &str, name: &str, at: Position, depth: u32) -> Result<Type> {
        let of_trait = if owner == "Crdt" || name == "Update" { "Crdt" } else { "Process" };
        match self.items.alias(&format!("{of_trait}::{name}"), true) {
            Some(alias) => self.ty(&alias.syntax.1, &Scope::default(), depth + 1),
            None => Err(at.not_covered(&format!("a type `{name}` that is not in `impl {of_trait}`"))),
        }
    }

    pub(super) fn named_type(
        &mut self,
        Segment { at: name_at, name, arguments }: &Segment,
        root: Root,
        scope: &Scope<'_>,
        at: Position,
        depth: u32,
    ) -> Result<Type> {
        if let Some((_, ty)) = scope.parameters.iter().find(|(parameter, _)| parameter == name) {
            return Ok(ty.clone());
        }
        if let Ok(integer) = name.parse() {
            return Ok(Head::Integer(integer).plain());
        }
        let id = self.items.definition_id(name, scope.sees_store(root));
        if let Some(Item { syntax: (_, ty), is_library }) = self.items.alias(name, scope.sees_store(root))
            && (id.is_none() || !is_library)
        {
            return self.ty(ty, &Scope::new(is_library, &[], &[]), depth + 1);
        }
        let Some(id) = id else {
            if root == Root::Variables {
                self.note_unknown(name, *name_at, Namespace::Types);
            }
            return Err(unknown_type(name, at));
        };
        let count = self.items.definitions[id].syntax.parameters.len();
        match arguments.len() {
            0 => Ok(Head::Named(id).of(&self.types.several(count))),
            given if given == count => Ok(Head::Named(id).of(&self.all_types(arguments, scope, depth)?)),
            given => Err(at.error(format!("the number of types that `{name}` takes is {count}, not {given}"))),
        }
    }

    pub(super) fn scope_of(&mut self, Instance { function, arguments, .. }: &Instance<'a>) -> Result<Scope<'a>> {
        let mut scope = Scope::new(function.is_library, &function.syntax.generics.names, arguments);
        if let Some(owner) = &function.syntax.owner {
            let ty = self.ty(&owner.ty, &scope, 0)?;
            scope.parameters.push(("Self", ty));
        }
        Ok(scope)
    }

    /// Returns the types of the parameters, and of the result.
    pub(super) fn signature(&mut self, function: &Function, scope: &Scope<'_>) -> Result<(Vec<Type>, Type)> {
        let parameters = function.parameters.iter().map(|(_, ty)| self.ty(ty, scope, 0)).collect::<Result<_>>()?;
        Ok((parameters, self.ty(&function.result, scope, 0)?))
    }

    /// Returns the types of the fields of one variant of `owner`.
    pub(super) fn field_types(&mut self, owner: &Type, variant: &Variant) -> Result<Vec<Type>> {
        let names = self.items.definition(owner.head).map_or(&[][..], |definition| &definition.parameters);
        let scope = Scope::new(!self.items.is_own(owner.head), names, &owner.arguments);
        self.types.charge_for_search(variant.fields.len() * self.items.definitions.len());
        variant.fields.iter().map(|field| self.ty(&field.ty, &scope, 0)).collect()
    }

    /// Checks that the store's types are finite, and that their fields allow their derives.
    pub(super) fn check_definitions(&mut self) -> Result<()> {
        for id in 0..self.items.definitions.len() {
            let Item { syntax: definition, is_library: false } = self.items.definitions[id] else { continue };
            let ty = Head::Named(id).plain();
            self.layout(&ty, 0).map_err(|error| error.or_at(definition.at))?;
            let has_default = definition.variants.iter().any(|variant| variant.is_default);
            if self.implements(&ty, "Default") && !has_default {
                return Err(definition.at.error("to derive `Default`, mark one variant with `#[default]`"));
            }
            for variant in &definition.variants {
                for (field, ty) in variant.fields.iter().zip(self.field_types(&ty, variant)?) {
                    for name in definition.derives.iter().filter(|name| *name != "Default" || variant.is_default) {
                        self.expect_trait(&ty, name, field.ty.at)?;
                    }
                }
            }
        }
        Ok(())
    }

    /// Returns the layout of a type of the library.
    pub(crate) fn layout_of(&mut self, name: &str) -> Result<Layout> {
        let (name, at) = (Segment::new(Position::HIDDEN, name), self.items.process_position());
        let ty = self.named_type(&name, Root::Library, &Scope::default(), at, 0).map_err(|error| error.or_at(at))?;
        self.layout(&ty, 0)
    }

    pub(super) fn layout(&mut self, ty: &Type, depth: u32) -> Result<Layout> {
        // A layout stays in memory, so it counts as many looks.
        self.types.charge(30);
        if !self.types.may_visit(depth) {
            return Err(Position::HIDDEN.not_covered("a type that is so large, or contains itself"));
        }
        match ty.head {
            Head::Integer(integer) => Ok(Layout::Integer(integer)),
            SHARED => self.layout(ty.inner(), depth + 1),
            STR | STRING => Ok(Layout::Text),
            SLICE | ARRAY | VEC | DEQUE => Ok(Layout::List(self.layout(ty.inner(), depth + 1)?.into())),
            MUTABLE => Ok(Layout::Mutable(self.layout(ty.inner(), depth + 1)?.into())),
            ITERATOR | Head::Function => Ok(Layout::Opaque),
            Head::Variable(_) | Head::IntegerVariable(_) => {
                Err(Position::HIDDEN.error("a type here lacks its argument, as in `Option<u32>`"))
            }
            Head::Tuple => {
                let (name, fields) = (String::new(), Vec::new());
                let tuple = Variant { at: Position::HIDDEN, name, tag: 0, is_default: true, fields };
                Ok(Layout::Struct(self.variant_layout(&tuple, &ty.arguments, depth)?))
            }
            Head::Named(id) => {
                let (definition, mut variants) = (self.items.definitions[id].syntax, Vec::new());
                let has_own_debug = self.items.is_own(ty.head) && definition.derives.iter().all(|it| it != "Debug");
                for variant in &definition.variants {
                    let types = self.field_types(ty, variant)?;
                    let layout = self.variant_layout(variant, &types, depth).map_err(|it| it.or_at(variant.at))?;
                    variants.push(layout::Variant { has_own_debug, ..layout });
                }
                Ok(if definition.is_enum { Layout::Enum(variants) } else { Layout::Struct(variants.remove(0)) })
            }
        }
    }

    fn variant_layout(&mut self, variant: &Variant, types: &[Type], depth: u32) -> Result<layout::Variant> {
        let mut fields = Vec::new();
        for (index, ty) in types.iter().enumerate() {
            let name = variant.fields.get(index).map_or_else(|| index.to_string(), |field| field.name.clone());
            fields.push(layout::Field { name, index, layout: self.layout(ty, depth + 1)? });
        }
        let Variant { at, tag, is_default, .. } = *variant;
        Ok(layout::Variant {
            name: variant.name.clone(),
            at,
            tag,
            encoded_tag: tag,
            is_default,
            has_own_debug: false,
            fields,
        })
    }

    /// Returns a type as a reader would write it.
    pub(super) fn show(&self, ty: &Type) -> String {
        const PARTS_MAX: usize = 30;
        self.show_parts(ty, &mut { PARTS_MAX })
    }

    fn show_parts(&self, ty: &Type, left: &mut usize) -> String {
        if *left == 0 {
            return "…".into();
        }
        *left -= 1;
        let ty = self.types.shallow(ty);
        let mut parts: Vec<String> = ty.arguments.iter().map(|inner| self.show_parts(inner, left)).collect();
        let inner = parts.join(", ");
        match ty.head {
            Head::Variable(_) => "_".into(),
            Head::IntegerVariable(_) => "{integer}".into(),
            Head::Integer(integer) => integer.to_string(),
            SHARED => format!("&{inner}"),
            MUTABLE => format!("&mut {inner}"),
            SLICE => format!("[{inner}]"),
            ARRAY => format!("[{inner}; _]"),
            ITERATOR => format!("impl Iterator<Item = {inner}>"),
            Head::Tuple => format!("({inner})"),
            Head::Function => {
                let result = parts.pop().unwrap_or_default();
                format!("fn({}) -> {result}", parts.join(", "))
            }
            Head::Named(id) if parts.is_empty() => self.items.definitions[id].syntax.name.clone(),
            Head::Named(id) => format!("{}<{inner}>", self.items.definitions[id].syntax.name),
        }
    }
}
