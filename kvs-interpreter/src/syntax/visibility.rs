//! The interpreter needs no `pub`, and no import of a trait. But cargo is to compile a whole file, so this finds the
//! usual slips. The checker finds the missing imports of types.

use super::lexer::{Token, tokens};
use super::{File, Origin};
use crate::error::{Error, Result};

impl File {
    /// Checks that `text`, which is that of this file, imports the zoo's traits that it needs.
    pub(crate) fn expect_imports(text: &str) -> Result<()> {
        let tokens = tokens(text, Origin::Reader)?;
        let is_imported =
            |module, name| tokens.split(|token| token.text == ";").any(|statement| imports(statement, module, name));
        let unqualified = tokens.windows(2).find(|pair| pair[0].text == "impl" && pair[1].text == "Process");
        if let Some([_, token]) = unqualified
            && !is_imported("prelude", "Process")
        {
            return Err(missing_import(token, "kvs_zoo::prelude::*"));
        }
        match tokens.iter().find(|token| ["durably_if", "when_synced"].contains(&token.text)) {
            Some(token) if !is_imported("disk", "SyncContext") => {
                Err(missing_import(token, "kvs_zoo::disk::SyncContext"))
            }
            _ => Ok(()),
        }
    }

    /// Checks that the types in the `impl Process` of a public state are public, too.
    pub(crate) fn expect_public_types(&self) -> Result<()> {
        let private = |exported: &str| {
            let name = self.aliases.iter().find(|alias| alias.name == exported)?.ty.name()?;
            self.types.iter().find(|definition| definition.name == name && !definition.has_pub)
        };
        match (private("Process::Self"), private("Process::Message").or(private("Process::Timer"))) {
            (None, Some(definition)) => {
                let name = &definition.name;
                Err(definition.at.error(format!("private type `{name}` in public interface: it needs `pub`")))
            }
            _ => Ok(()),
        }
    }
}

/// Whether a statement imports a name of a module, by itself or with `*`.
fn imports(statement: &[Token<'_>], module: &str, name: &str) -> bool {
    let has = |word| statement.iter().any(|token| token.text == word);
    has("use") && (has(name) || (has(module) && has("*")))
}

fn missing_import(token: &Token<'_>, path: &str) -> Error {
    token.at.error(format!("`{}` needs `use {path};` at the top of the file", token.text))
}
