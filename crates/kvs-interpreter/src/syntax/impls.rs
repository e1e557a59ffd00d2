//! The part of the [`Parser`] for `impl` blocks and traits.
//!
//! The traits `Process` and `Crdt` of `kvs-zoo` get special handling, because the simulator calls into user code
//! through them. Their types are *exported* as aliases such as `Process::Message`, so that the interpreter's library
//! can name them, and methods that the interpreter never runs are skipped.

use alloc::sync::Arc;
use alloc::vec::Vec;

use super::lexer::TokenKind;
use super::parser::Parser;
use super::{Alias, Bound, Generics, Impl, ImplKind, Path, PathRoot, SourceOrigin, Type, TypeKind};
use crate::error::Result;

/// The traits of `kvs-zoo` that only compiled code can implement.
const COMPILED_TRAITS: [&str; 3] = ["Payload", "Router", "StateMachine"];

/// How the interpreter uses a method.
#[derive(PartialEq, Eq)]
enum MethodUse {
    /// An ordinary method, which is interpreted.
    Interpreted,
    /// The method only describes or checks a server; see [`Function::is_descriptive`](super::Function::is_descriptive).
    Descriptive,
    /// Only compiled code calls the method, so it is skipped.
    Unused,
    /// The method is in an `impl Process` or an `impl Crdt`, but the interpreter doesn't know it.
    NotCovered,
}

fn classify_method(method: &str, kind: &ImplKind) -> MethodUse {
    match (kind, method) {
        (ImplKind::Entry("Process"), "status" | "waits" | "values" | "actions" | "describe" | "describe_timer")
        | (ImplKind::Entry("Crdt") | ImplKind::Inherent, "invariant") => MethodUse::Descriptive,
        (ImplKind::Entry("Crdt"), "random_update") => MethodUse::Unused,
        (ImplKind::Entry("Process"), "boot" | "on_request" | "on_message" | "on_timer")
        | (ImplKind::Entry("Crdt"), "update" | "reading" | "check_updates")
        | (ImplKind::Inherent | ImplKind::OfTrait(_) | ImplKind::Trait { .. }, _) => MethodUse::Interpreted,
        (ImplKind::Entry(_), _) => MethodUse::NotCovered,
    }
}

impl Parser<'_> {
    /// Parses `trait Name<A> { … }`, and represents it like `impl<Self: Name<A>, A> Self { … }`.
    pub(super) fn parse_trait(&mut self, is_public: bool) -> Result<()> {
        self.expect("trait")?;
        let at = self.position();
        let name = self.parse_name()?;
        let ty = Type::named(at, "Self");
        let mut generics = self.parse_generics(Generics {
            names: vec!["Self".into()],
            ..Generics::default()
        })?;
        // Allow only `Self` as the default of a trait's parameter, as in `Add<Rhs = Self>`, because the checker always
        // uses `Self` for an omitted argument.
        if generics.defaults.iter().any(|default| default.name() != Some("Self")) {
            return Err(at.not_covered("another default than `Self` for a parameter of a trait"));
        }

        // Add the bound `Self: Name<A>`, whose arguments are all parameters except for the leading `Self`.
        let mut path = Path::new(PathRoot::Here, &name);
        path.last.arguments = generics.names[1..]
            .iter()
            .map(|parameter| Type::named(at, parameter))
            .collect();
        generics.bounds.push(Bound {
            subject: ty.clone(),
            constraint: Type::new(at, TypeKind::Path(path)),
        });

        // Supertraits only decide which methods generic code calls. They aren't checked as bounds.
        let supertraits = if self.eat(":") {
            self.parse_bounds()?
        } else {
            Vec::new()
        };
        self.parse_where_clause(&mut generics)?;
        self.parse_members(Impl {
            at,
            generics,
            ty,
            kind: ImplKind::Trait {
                name,
                module: self.module,
                is_public,
                supertraits,
            },
        })
    }

    pub(super) fn parse_impl(&mut self) -> Result<()> {
        let start = self.index;
        let at = self.advance().at;
        let mut generics = self.parse_generics(Generics::default())?;

        // This is the trait in `impl Trait for Type`, or the type in `impl Type`. We only know which once we see
        // whether `for` follows.
        let trait_or_type = self.parse_type()?;
        let (of_trait, self_type) = if self.eat("for") {
            let TypeKind::Path(path) = *trait_or_type.kind else {
                return Err(at.not_covered("an `impl` of this trait"));
            };
            if let Some(name) = self.zoo_trait(&path, &COMPILED_TRAITS) {
                self.skip_unsupported_item(start, at.not_covered(&format!("an `impl` of `{name}`")));
                return Ok(());
            }
            (Some(path), self.parse_type()?)
        } else {
            (None, trait_or_type)
        };

        // The library can share a block among several types, as in `impl A | B`. The members are parsed once per type.
        let mut types = vec![self_type];
        while self.file.origin == SourceOrigin::Library && self.eat("|") {
            types.push(self.parse_type()?);
        }
        self.parse_where_clause(&mut generics)?;
        let first_member = self.index;
        for ty in types {
            self.index = first_member;
            self.parse_members(Impl {
                at,
                generics: generics.clone(),
                ty,
                kind: self.impl_kind(of_trait.as_ref()),
            })?;
        }
        Ok(())
    }

    fn impl_kind(&self, of_trait: Option<&Path>) -> ImplKind {
        let Some(path) = of_trait else {
            return ImplKind::Inherent;
        };
        match self.zoo_trait(path, &["Process", "Crdt"]) {
            Some(name) => ImplKind::Entry(name),
            None => ImplKind::OfTrait(path.clone()),
        }
    }

    /// If `path` refers to a trait of `kvs-zoo` that is listed in `names`, returns that name.
    ///
    /// The parser has to work this out before name resolution, because the answer decides which unsupported code it
    /// skips.
    fn zoo_trait(&self, path: &Path, names: &[&'static str]) -> Option<&'static str> {
        let written = &path.last.name;
        let import = self
            .file
            .imports
            .iter()
            .rfind(|import| import.name.as_ref() == Some(written));
        let (crate_name, original_name) = match import {
            Some(import) if path.modules.is_empty() => (import.path.first(), import.path.last()?),
            _ => (path.modules.first(), written),
        };
        let name = *names.iter().find(|name| *name == original_name)?;

        // The file may define its own trait with the same name.
        let is_shadowed = self
            .tokens
            .windows(2)
            .any(|pair| pair[0].text == "trait" && pair[1].text == name);
        let is_qualified = crate_name.is_some_and(|name| name == "kvs_zoo");
        (is_qualified || !is_shadowed).then_some(name)
    }

    /// Parses the body of an `impl` or a trait, including its braces.
    fn parse_members(&mut self, block: Impl) -> Result<()> {
        let block = Arc::new(block);
        self.file.impls.push(block.clone());
        self.export_type(&block, "Self", block.ty.clone());

        self.expect("{")?;
        while !self.eat("}") {
            // Fail at the end of the file. The code below that skips a member consumes nothing there, so the loop might
            // otherwise never end.
            if self.peek().kind == TokenKind::Eof {
                return Err(self.expected("`}`"));
            }
            let attributes = self.parse_attributes()?;
            if self.is_at("}") || self.skip_if_disabled(&attributes)? {
                continue;
            }
            if self.is_at("type") {
                self.parse_associated_type(&block)?;
            } else {
                let start = self.position();
                self.parse_method(&block, attributes.is_public)?;
                self.record_visibility(start, attributes.visibility);
            }
        }
        Ok(())
    }

    fn parse_associated_type(&mut self, block: &Arc<Impl>) -> Result<()> {
        self.parse_alias(Some(block))?;
        if let Some(Alias { name, ty, .. }) = self.file.aliases.last() {
            self.export_type(block, &name.clone(), ty.clone());
        }
        Ok(())
    }

    /// If `block` is a non-generic `impl Process` or `impl Crdt`, adds an alias for `ty`, such as `Process::Message`,
    /// so that the interpreter's library can refer to that type.
    fn export_type(&mut self, block: &Impl, name: &str, ty: Type) {
        if let ImplKind::Entry(of_trait) = block.kind
            && block.generics.names.is_empty()
        {
            self.file
                .aliases
                .push(Alias::exported(&format!("{of_trait}::{name}"), ty));
        }
    }

    /// Adds the alias `Process::Self` for a generic `impl Process`. The concrete type is the `T` in the `Servers<T>`
    /// that `fn server` returns.
    pub(super) fn export_generic_process(&mut self) {
        let is_exported = self.file.aliases.iter().any(|alias| alias.name == "Process::Self");
        if !is_exported
            && let Some(server) = self.file.server()
            && let TypeKind::Path(servers) = &*server.result.kind
            && let [process] = &servers.last.arguments[..]
        {
            self.file
                .aliases
                .push(Alias::exported("Process::Self", process.clone()));
        }
    }

    fn parse_method(&mut self, block: &Arc<Impl>, is_public: bool) -> Result<()> {
        let start = self.index;
        let name = self.look_ahead(1).text;
        match classify_method(name, &block.kind) {
            MethodUse::Interpreted => self.parse_function(Some(block), is_public)?,
            MethodUse::Descriptive => {
                let first = self.file.functions.len();
                self.parse_function(Some(block), is_public)?;
                // Mark the method as descriptive, along with any functions nested in it.
                for function in &mut self.file.functions[first..] {
                    function.is_descriptive = true;
                }
                self.record_fixed_item(start);
            }
            MethodUse::Unused => {
                self.skip_to_end_of_item();
                self.record_fixed_item(start);
            }
            MethodUse::NotCovered => {
                let why = format!("method `{name}` is not a member of this trait, or the interpreter doesn't cover it");
                self.skip_unsupported_item(start, self.position().error(why));
            }
        }
        Ok(())
    }
}
