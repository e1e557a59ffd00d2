//! Extra checks for a standalone file, which should also compile with cargo.
//!
//! The interpreter can run code that lacks a `pub` or the import of a trait, but rustc rejects such code. These checks
//! catch the most common of those omissions. Missing imports of types are found by the type checker.

use super::lexer::{Token, tokenize};
use super::{Definition, File, SourceOrigin};
use crate::error::{Error, Result};

impl File {
    /// Checks that `text` imports the traits `Process` and `SyncContext` if it uses them.
    pub(crate) fn expect_imports(text: &str) -> Result<()> {
        let tokens = tokenize(text, SourceOrigin::Reader)?;
        let is_imported = |module, name| {
            tokens
                .split(|token| token.text == ";")
                .any(|statement| imports(statement, module, name))
        };

        let unqualified = tokens
            .windows(2)
            .find(|pair| pair[0].text == "impl" && pair[1].text == "Process");
        if let Some([_, token]) = unqualified
            && !is_imported("prelude", "Process")
        {
            return Err(missing_import(token, "kvs_zoo::prelude::*"));
        }

        match tokens
            .iter()
            .find(|token| ["durably_if", "when_synced"].contains(&token.text))
        {
            Some(token) if !is_imported("disk", "SyncContext") => {
                Err(missing_import(token, "kvs_zoo::disk::SyncContext"))
            }
            _ => Ok(()),
        }
    }

    /// Checks that if the type that implements `Process` is public, its `Message` and `Timer` types are public, too.
    pub(crate) fn expect_public_types(&self) -> Result<()> {
        if self.private_type("Process::Self").is_some() {
            return Ok(());
        }
        for alias in ["Process::Message", "Process::Timer"] {
            if let Some(Definition { at, name, .. }) = self.private_type(alias) {
                return Err(at.error(format!("private type `{name}` in public interface: it needs `pub`")));
            }
        }
        Ok(())
    }

    /// Returns the type that an alias refers to, if this file defines that type without `pub`.
    fn private_type(&self, alias_name: &str) -> Option<&Definition> {
        let alias = self.aliases.iter().find(|alias| alias.name == alias_name)?;
        let name = alias.ty.name()?;
        self.types
            .iter()
            .find(|definition| definition.name == name && !definition.has_pub)
    }
}

/// Whether `statement` looks like a `use` of `name`, or of `module::*`.
fn imports(statement: &[Token<'_>], module: &str, name: &str) -> bool {
    let has = |word| statement.iter().any(|token| token.text == word);
    has("use") && (has(name) || (has(module) && has("*")))
}

fn missing_import(token: &Token<'_>, path: &str) -> Error {
    token
        .at
        .error(format!("`{}` needs `use {path};` at the top of the file", token.text))
}
