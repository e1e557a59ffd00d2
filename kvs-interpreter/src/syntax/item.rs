//! The grammar of a file: its items, modules, imports and tests.

use alloc::string::String;
use alloc::vec::Vec;
use core::mem::replace;

use super::attribute::Attributes;
use super::lexer::Kind;
use super::parser::Parser;
use super::{File, Import, Module, Origin, ROOT, Test};
use crate::error::{Error, Position, Result, Span};

/// The most names that a file imports. Each lookup goes through all of them.
const IMPORTS_MAX: usize = 200;

const ITEM_KEYWORDS: [&str; 9] = ["use", "mod", "struct", "enum", "type", "fn", "const", "impl", "trait"];

impl Parser<'_> {
    pub(super) fn file(mut self) -> Result<File> {
        self.items_until("")?;
        if self.file.implements("Process") {
            self.export_generic_process();
        }
        Ok(self.file)
    }

    /// Parses items up to a token with this text. The end of the file has the empty one.
    fn items_until(&mut self, end: &str) -> Result<()> {
        loop {
            let attributes = self.attributes()?;
            if self.is_at(end) || self.peek().kind == Kind::End {
                return Ok(());
            }
            if !self.item(attributes)? {
                return Err(self.expected("`fn`, `struct` or another item"));
            }
        }
    }

    /// Adds the next item to the file. Returns false if no item begins here.
    pub(super) fn item(&mut self, attributes: Attributes) -> Result<bool> {
        if self.skip_if_off(&attributes)? {
            return Ok(true);
        }
        let start = self.at();
        let has_pub = attributes.has_pub;
        match self.peek().text {
            "use" => self.import()?,
            "mod" => self.module()?,
            "struct" | "enum" => self.definition(attributes)?,
            "type" => self.alias(None)?,
            "fn" if attributes.is_test => self.test(attributes),
            "fn" | "const" | "static" => self.function(None, attributes.is_public)?,
            "impl" => self.impl_block()?,
            "trait" => self.trait_block(attributes.is_public)?,
            "rules" | "options" if self.ahead(1).text == "!" => self.settings()?,
            _ => return Ok(false),
        }
        self.module_has_items = true;
        if has_pub {
            self.file.public_items.push((self.module, self.since(start)));
        }
        Ok(true)
    }

    /// Skips an item that a `cfg` leaves out. Returns whether it has done so.
    pub(super) fn skip_if_off(&mut self, attributes: &Attributes) -> Result<bool> {
        if !attributes.is_off {
            return Ok(false);
        }
        if !ITEM_KEYWORDS.contains(&self.peek().text) {
            return Err(self.at().not_covered("`cfg` here"));
        }
        self.skip_to_end_of_item();
        Ok(true)
    }

    /// Parses a test. One that can't be parsed is skipped, so that the others can still run.
    fn test(&mut self, attributes: Attributes) {
        let start = self.index;
        let module = self.module;
        let name = self.ahead(1);
        let has_parameters = [2, 3].map(|distance| self.ahead(distance).text) != ["(", ")"];
        let mut error = self.function(None, true).err();
        if error.is_none() && has_parameters {
            error = Some(name.at.error("functions used as tests can not have any arguments"));
        } else if error.is_some() {
            self.index = start;
            self.module = module;
            self.generics = None;
            self.skip_to_end_of_item();
        }
        let Attributes { is_ignored, expected_panic, .. } = attributes;
        self.file.tests.push(Test { at: name.at, name: name.text.into(), is_ignored, expected_panic, error });
    }

    fn module(&mut self) -> Result<()> {
        let start = self.index;
        let at = self.advance().at;
        let name = self.name()?;
        if self.is_at(";") {
            let span = Span { start: at, end: at };
            self.file.modules.push(Module { id: ROOT, name: Some(name), parent: self.module, span });
            self.skip_item(start, at.not_covered("a store in several files"));
            return Ok(());
        }
        self.in_module(Some(name), |parser| {
            parser.expect("{")?;
            parser.nested(|parser| parser.items_until("}"))?;
            parser.expect("}")
        })
    }

    /// Parses the braces of a module or a block, whose items are local to it.
    pub(super) fn in_module<T>(&mut self, name: Option<String>, parse: impl Fn(&mut Self) -> Result<T>) -> Result<T> {
        // Other files have no positions, so all of their items are at the top level.
        if self.file.origin != Origin::Reader {
            return parse(self);
        }
        let id = self.at();
        let parent = replace(&mut self.module, id);
        let parent_has_items = replace(&mut self.module_has_items, name.is_some());
        let parsed = parse(self)?;
        self.module = parent;
        if replace(&mut self.module_has_items, parent_has_items) {
            self.file.modules.push(Module { id, name, parent, span: self.since(id) });
        }
        Ok(parsed)
    }

    fn import(&mut self) -> Result<()> {
        self.expect("use")?;
        self.eat("::");
        self.import_tree(Vec::new())?;
        self.expect(";")
    }

    /// Parses the rest of a `use`, after the names in `path`.
    fn import_tree(&mut self, mut path: Vec<String>) -> Result<()> {
        let at = self.at();
        loop {
            if self.eat("*") {
                return self.add_import(at, path, None);
            }
            if self.eat("{") {
                while !self.eat("}") {
                    self.nested(|parser| parser.import_tree(path.clone()))?;
                    self.comma('}')?;
                }
                return Ok(());
            }
            let name = self.name()?;
            if name != "self" || path.is_empty() {
                path.push(name);
            }
            if !self.eat("::") {
                let name = if self.eat("as") { Some(self.name()?) } else { path.last().cloned() };
                return self.add_import(at, path, name);
            }
            self.expect_short_path(&path)?;
        }
    }

    fn add_import(&mut self, at: Position, path: Vec<String>, name: Option<String>) -> Result<()> {
        if self.file.imports.len() >= IMPORTS_MAX {
            return Err(at.not_covered("so many imports"));
        }
        self.file.imports.push(Import { at, module: self.module, path, name });
        Ok(())
    }

    /// Skips the item that begins with the token `start`. The error is for a file that can't do without it.
    pub(super) fn skip_item(&mut self, start: usize, error: Error) {
        self.skip_to_end_of_item();
        self.file.skipped.get_or_insert(error);
        self.note_fixed(start);
    }

    pub(super) fn skip_to_end_of_item(&mut self) {
        self.skip_to(&["{", ";"]);
        if self.advance().text == "{" {
            self.skip_to(&["}"]);
            self.advance();
            self.eat(";");
        }
    }

    /// Notes the tokens of the item that has begun with the token `start`, and has just ended.
    pub(super) fn note_fixed(&mut self, start: usize) {
        let text = self.tokens[start..self.index].iter().map(|token| token.text).collect();
        self.file.fixed.push((self.tokens[start].at, text));
    }
}
