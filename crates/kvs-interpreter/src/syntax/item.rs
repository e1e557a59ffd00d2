//! The part of the [`Parser`] for the structure of a file: its items, modules, imports and tests.
//!
//! Items aren't returned to the caller. Each is added to the parser's [`File`], along with the module that it belongs
//! to.

use alloc::string::String;
use alloc::vec::Vec;
use core::mem::replace;

use super::attribute::Attributes;
use super::lexer::TokenKind;
use super::parser::Parser;
use super::{File, FixedItem, Import, Module, PublicItem, ROOT, SourceOrigin, TestFn, Visibility};
use crate::error::{Error, Result, SourcePosition, SourceSpan};

/// The maximum number of imports in a file. It is limited because name lookup searches them linearly.
const IMPORTS_MAX: usize = 200;

const ITEM_KEYWORDS: [&str; 9] = ["use", "mod", "struct", "enum", "type", "fn", "const", "impl", "trait"];

impl Parser<'_> {
    pub(super) fn parse_file(mut self) -> Result<File> {
        self.parse_items_until("")?;
        if self.file.implements("Process") {
            self.export_generic_process();
        }
        Ok(self.file)
    }

    /// Parses items until the next token is `end`. An empty `end` stands for the end of the file.
    fn parse_items_until(&mut self, end: &str) -> Result<()> {
        loop {
            let attributes = self.parse_attributes()?;
            if self.is_at(end) || self.peek().kind == TokenKind::Eof {
                return Ok(());
            }
            if !self.parse_item(attributes)? {
                return Err(self.expected("`fn`, `struct` or another item"));
            }
        }
    }

    /// Adds the next item to the file. Returns false if no item begins here.
    pub(super) fn parse_item(&mut self, attributes: Attributes) -> Result<bool> {
        if self.skip_if_disabled(&attributes)? {
            return Ok(true);
        }

        let start = self.position();
        let visibility = attributes.visibility;
        match self.peek().text {
            "use" => self.parse_import()?,
            "mod" => self.parse_module()?,
            "struct" | "enum" => self.parse_definition(attributes)?,
            "type" => self.parse_alias(None)?,
            "fn" if attributes.is_test => self.parse_test(attributes),
            "fn" | "const" | "static" => self.parse_function(None, attributes.is_public)?,
            "impl" => self.parse_impl()?,
            "trait" => self.parse_trait(attributes.is_public)?,
            "rules" | "options" if self.look_ahead(1).text == "!" => self.parse_settings()?,
            _ => return Ok(false),
        }

        self.module_has_items = true;
        self.record_visibility(start, visibility);
        Ok(true)
    }

    /// Records the visibility of the item or the method that began at `start`, and ends here.
    pub(super) fn record_visibility(&mut self, start: SourcePosition, visibility: Visibility) {
        if visibility != Visibility::Private {
            self.file.public_items.push(PublicItem {
                module: self.module,
                span: self.span_since(start),
                visibility,
            });
        }
    }

    /// Skips the next item if a `cfg` disables it. Returns whether the item was skipped.
    pub(super) fn skip_if_disabled(&mut self, attributes: &Attributes) -> Result<bool> {
        if !attributes.is_disabled {
            return Ok(false);
        }
        if !ITEM_KEYWORDS.contains(&self.peek().text) {
            return Err(self.position().not_covered("`cfg` here"));
        }
        self.skip_to_end_of_item();
        Ok(true)
    }

    /// Parses a `#[test]` function. A test with a syntax error is skipped, so that the other tests can still run.
    fn parse_test(&mut self, attributes: Attributes) {
        let start = self.index;
        let module = self.module;
        let name = self.look_ahead(1);
        let has_parameters = self.look_ahead(2).text != "(" || self.look_ahead(3).text != ")";

        let error = match self.parse_function(None, attributes.is_public) {
            Ok(()) if has_parameters => Some(name.at.error("functions used as tests can not have any arguments")),
            Ok(()) => None,
            Err(error) => {
                // Undo what the failed attempt did to the parser's state.
                self.index = start;
                self.module = module;
                self.signature_generics = None;
                self.skip_to_end_of_item();
                Some(error)
            }
        };

        let Attributes {
            is_ignored,
            expected_panic,
            ..
        } = attributes;
        self.file.tests.push(TestFn {
            at: name.at,
            name: name.text.into(),
            is_ignored,
            expected_panic,
            error,
        });
    }

    fn parse_module(&mut self) -> Result<()> {
        let start = self.index;
        let at = self.advance().at;
        let name = self.parse_name()?;
        if self.is_at(";") {
            let span = SourceSpan { start: at, end: at };
            self.file.modules.push(Module {
                id: ROOT,
                name: Some(name),
                parent: self.module,
                span,
            });
            self.skip_unsupported_item(start, at.not_covered("a store in several files"));
            return Ok(());
        }
        self.in_module(Some(name), |parser| {
            parser.expect("{")?;
            parser.nested(|parser| parser.parse_items_until("}"))?;
            parser.expect("}")
        })
    }

    /// Runs `parse` in the scope of a new module, or of a block if `name` is `None`.
    pub(super) fn in_module<T>(&mut self, name: Option<String>, parse: impl Fn(&mut Self) -> Result<T>) -> Result<T> {
        // Modules are identified by their source position, and only the file that the reader edits has positions. In
        // other files, all items count as top-level items.
        if self.file.origin != SourceOrigin::Reader {
            return parse(self);
        }

        let id = self.position();
        let parent = replace(&mut self.module, id);
        let parent_has_items = replace(&mut self.module_has_items, name.is_some());
        let parsed = parse(self)?;

        self.module = parent;
        let has_items = replace(&mut self.module_has_items, parent_has_items);
        if has_items {
            self.file.modules.push(Module {
                id,
                name,
                parent,
                span: self.span_since(id),
            });
        }
        Ok(parsed)
    }

    fn parse_import(&mut self) -> Result<()> {
        self.expect("use")?;
        self.eat("::");
        self.parse_import_tree(Vec::new())?;
        self.expect(";")
    }

    /// Parses the rest of a `use`, after the names in `path`.
    fn parse_import_tree(&mut self, mut path: Vec<String>) -> Result<()> {
        let at = self.position();
        loop {
            if self.eat("*") {
                return self.add_import(at, path, None);
            }
            if self.eat("{") {
                while !self.eat("}") {
                    self.nested(|parser| parser.parse_import_tree(path.clone()))?;
                    self.expect_comma('}')?;
                }
                return Ok(());
            }

            let name = self.parse_name()?;
            // `use a::{self}` imports `a` itself.
            if name != "self" || path.is_empty() {
                path.push(name);
            }
            if !self.eat("::") {
                let name = if self.eat("as") {
                    Some(self.parse_name()?)
                } else {
                    path.last().cloned()
                };
                return self.add_import(at, path, name);
            }
            self.expect_short_path(&path)?;
        }
    }

    fn add_import(&mut self, at: SourcePosition, path: Vec<String>, name: Option<String>) -> Result<()> {
        if self.file.imports.len() >= IMPORTS_MAX {
            return Err(at.not_covered("so many imports"));
        }
        self.file.imports.push(Import {
            at,
            module: self.module,
            path,
            name,
        });
        Ok(())
    }

    /// Skips an unsupported item that starts at token index `start`. The first such `error` is kept in
    /// [`File::skipped_item_error`], because only the caller of the parser knows whether the item is needed.
    pub(super) fn skip_unsupported_item(&mut self, start: usize, error: Error) {
        self.skip_to_end_of_item();
        self.file.skipped_item_error.get_or_insert(error);
        self.record_fixed_item(start);
    }

    pub(super) fn skip_to_end_of_item(&mut self) {
        self.skip_to(&["{", ";"]);
        if self.advance().text == "{" {
            self.skip_past("}");
            self.eat(";");
        }
    }

    /// Records the tokens from index `start` up to here as an item that the reader may not edit.
    pub(super) fn record_fixed_item(&mut self, start: usize) {
        let tokens = self.tokens[start..self.index].iter().map(|token| token.text).collect();
        self.file.fixed_items.push(FixedItem {
            at: self.tokens[start].at,
            tokens,
        });
    }
}
