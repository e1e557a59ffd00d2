//! The grammar of `impl` blocks and traits.

use alloc::sync::Arc;

use super::lexer::Kind;
use super::parser::Parser;
use super::{Alias, Generics, Impl, ImplKind, Origin, Path, ROOT, Root, Type, TypeKind};
use crate::error::Result;

/// The zoo's traits that only compiled code can implement.
const COMPILED_TRAITS: [&str; 3] = ["Payload", "Router", "StateMachine"];

/// The meaning of a method for the interpreter.
#[derive(PartialEq, Eq)]
enum Treatment {
    Runs,
    /// See [`Function::describes`](super::Function::describes).
    Describes,
    /// Only compiled code calls it.
    Unused,
    NotCovered,
}

fn treatment(method: &str, kind: &ImplKind) -> Treatment {
    match (kind, method) {
        (ImplKind::Entry("Process"), "status" | "values" | "actions" | "describe" | "describe_timer")
        | (ImplKind::Entry("Crdt") | ImplKind::Inherent, "invariant") => Treatment::Describes,
        (ImplKind::Entry("Crdt"), "random_update") => Treatment::Unused,
        (ImplKind::Entry("Process"), "boot" | "on_request" | "on_message" | "on_timer")
        | (ImplKind::Entry("Crdt"), "update" | "reading" | "check_updates")
        | (ImplKind::Inherent | ImplKind::Of(_) | ImplKind::Trait { .. }, _) => Treatment::Runs,
        (ImplKind::Entry(_), _) => Treatment::NotCovered,
    }
}

impl Parser<'_> {
    pub(super) fn trait_block(&mut self, is_public: bool) -> Result<()> {
        self.expect("trait")?;
        let at = self.at();
        let name = self.name()?;
        let ty = Type::named(at, "Self");
        let mut generics = self.generics(Generics { names: vec!["Self".into()], ..Generics::default() })?;
        // The checker fills in `Self`, as the traits of `std` need it.
        if generics.defaults.iter().any(|default| default.name() != Some("Self")) {
            return Err(at.not_covered("another default than `Self` for a parameter of a trait"));
        }
        let mut path = Path::new(Root::Here, &name);
        path.last.arguments = generics.names[1..].iter().map(|parameter| Type::named(at, parameter)).collect();
        generics.bounds.push((ty.clone(), Type::new(at, TypeKind::Path(path))));
        // A generic function is checked with the types of each call, so it needs no promise of supertraits.
        if self.eat(":") {
            self.bounds()?;
        }
        self.where_clause(&mut generics)?;
        self.members(Impl { at, generics, ty, kind: ImplKind::Trait { name, module: self.module, is_public } })
    }

    pub(super) fn impl_block(&mut self) -> Result<()> {
        let start = self.index;
        let at = self.advance().at;
        let mut generics = self.generics(Generics::default())?;
        let mut types = vec![self.ty()?];
        let mut of_trait = None;
        if self.eat("for") {
            let TypeKind::Path(path) = *types.remove(0).kind else {
                return Err(at.not_covered("an `impl` of this trait"));
            };
            if let Some(name) = self.zoo_trait(&path, &COMPILED_TRAITS) {
                self.skip_item(start, at.not_covered(&format!("an `impl` of `{name}`")));
                return Ok(());
            }
            of_trait = Some(path);
            types.push(self.ty()?);
        }
        // The library writes one block for several types as `impl A | B`.
        while self.file.origin == Origin::Library && self.eat("|") {
            types.push(self.ty()?);
        }
        self.where_clause(&mut generics)?;
        let first_member = self.index;
        for ty in types {
            self.index = first_member;
            self.members(Impl { at, generics: generics.clone(), ty, kind: self.impl_kind(of_trait.as_ref()) })?;
        }
        Ok(())
    }

    fn impl_kind(&self, of_trait: Option<&Path>) -> ImplKind {
        let Some(path) = of_trait else { return ImplKind::Inherent };
        self.zoo_trait(path, &["Process", "Crdt"]).map_or_else(|| ImplKind::Of(path.clone()), ImplKind::Entry)
    }

    /// Returns that one of these traits of the zoo which a path names. The parser has to know, because it skips what
    /// only compiled code can run.
    fn zoo_trait(&self, path: &Path, names: &[&'static str]) -> Option<&'static str> {
        let written = &path.last.name;
        let import = self.file.imports.iter().rfind(|import| import.name.as_ref() == Some(written));
        let (first, last) = match import {
            Some(import) if path.modules.is_empty() => (import.path.first(), import.path.last()?),
            _ => (path.modules.first(), written),
        };
        let name = *names.iter().find(|name| *name == last)?;
        let is_hidden = self.tokens.windows(2).any(|pair| pair[0].text == "trait" && pair[1].text == name);
        (!is_hidden || first.is_some_and(|first| first == "kvs_zoo")).then_some(name)
    }

    /// Parses the braces of an `impl` or a trait.
    fn members(&mut self, block: Impl) -> Result<()> {
        let block = Arc::new(block);
        self.file.impls.push(block.clone());
        self.export_type(&block, "Self", block.ty.clone());
        self.expect("{")?;
        while !self.eat("}") {
            // Skipping an item takes no token at the end of the text, so this loop would never end.
            if self.peek().kind == Kind::End {
                return Err(self.expected("`}`"));
            }
            let attributes = self.attributes()?;
            if self.is_at("}") || self.skip_if_off(&attributes)? {
                continue;
            }
            if self.is_at("type") {
                self.associated_type(&block)?;
            } else {
                self.method(&block, attributes.is_public)?;
            }
        }
        Ok(())
    }

    fn associated_type(&mut self, block: &Arc<Impl>) -> Result<()> {
        self.alias(Some(block))?;
        if let Some(Alias { name, ty, .. }) = self.file.aliases.last() {
            self.export_type(block, &name.clone(), ty.clone());
        }
        Ok(())
    }

    /// Gives a type of `impl Process` or `impl Crdt` the name under which the library looks for it.
    fn export_type(&mut self, block: &Impl, name: &str, ty: Type) {
        if let ImplKind::Entry(of_trait) = block.kind
            && block.generics.names.is_empty()
        {
            self.file.aliases.push(Alias::exported(&format!("{of_trait}::{name}"), ty));
        }
    }

    /// If the `impl Process` has type parameters, lets the result of the function `server` choose them.
    pub(super) fn export_generic_process(&mut self) {
        let is_exported = self.file.aliases.iter().any(|alias| alias.name == "Process::Self");
        if !is_exported
            && let Some(server) = self.file.server()
            && let TypeKind::Path(servers) = &*server.result.kind
            && let [process] = &servers.last.arguments[..]
        {
            self.file.aliases.push(Alias::exported("Process::Self", process.clone()));
        }
    }

    fn method(&mut self, block: &Arc<Impl>, is_public: bool) -> Result<()> {
        let start = self.index;
        let name = self.ahead(1).text;
        match treatment(name, &block.kind) {
            Treatment::Runs => self.function(Some(block), is_public)?,
            Treatment::Describes => {
                let first = self.file.functions.len();
                self.function(Some(block), is_public)?;
                for function in &mut self.file.functions[first..] {
                    function.describes = true;
                }
                self.note_fixed(start);
            }
            Treatment::Unused => {
                self.skip_to_end_of_item();
                self.note_fixed(start);
            }
            Treatment::NotCovered => {
                let why = format!("method `{name}` is not a member of this trait, or the interpreter doesn't cover it");
                self.skip_item(start, self.at().error(why));
            }
        }
        Ok(())
    }
}

impl Alias {
    /// Whether it is in an `impl Process` or an `impl Crdt`.
    pub(crate) fn is_in_entry(&self) -> bool {
        self.owner.as_ref().is_some_and(|block| matches!(block.kind, ImplKind::Entry(_)))
    }

    /// Returns an alias with a name such as `Process::Message`.
    pub(super) fn exported(name: &str, ty: Type) -> Self {
        Self { at: ty.at, module: ROOT, name: name.into(), owner: None, generics: Generics::default(), ty }
    }
}
