//! The interpreter needs no `use` and no `pub`. But cargo is to compile a whole file, so this finds the usual slips.

use super::lexer::{Token, tokens};
use super::{File, Origin, Type, TypeKind};
use crate::error::{Error, Result};

/// The modules with names that need an import, each with those names.
const HOMES: [(&str, &[&str]); 8] = [
    ("kvs_zoo::prelude", &["Process"]),
    ("kvs_zoo::lattice", &["DomPair", "Dot", "MapUnion", "Max", "Pair", "ReplicaId", "SetUnion"]),
    ("kvs_zoo::status", &["Ballot", "Color", "Field", "Label", "LogEntry", "MessageKind", "Routine"]),
    ("kvs_zoo::status", &["ServerRole", "ServerStatus", "ServerValues", "Term"]),
    ("kvs_zoo::time", &["Time"]),
    ("kvs_zoo::values", &["ClientId", "KVStoreError"]),
    ("std::cmp", &["Ordering", "Reverse"]),
    ("std::collections", &["BTreeSet", "VecDeque"]),
];

impl File {
    /// Checks that `text`, which is that of this file, imports the types that it names.
    pub(crate) fn expect_imports(&self, text: &str) -> Result<()> {
        let tokens = tokens(text, Origin::Reader)?;
        let statements = || tokens.split(|token| token.text == ";");
        for (path, name) in HOMES.iter().flat_map(|(path, names)| names.iter().map(move |name| (path, *name))) {
            let module = path.rsplit("::").next().unwrap_or_default();
            let unqualified = tokens.windows(3).find(|three| three[2].text == name && three[0].text != "::");
            if let Some([.., token]) = unqualified
                && !statements().any(|statement| imports(statement, module, name))
                && !self.defines(name)
            {
                let item = if module == "prelude" { "*" } else { name };
                return Err(missing_import(token, &format!("{path}::{item}")));
            }
        }
        let needs_trait = tokens.iter().find(|token| ["durably_if", "when_synced"].contains(&token.text));
        match needs_trait {
            Some(token) if !statements().any(|statement| imports(statement, "disk", "SyncContext")) => {
                Err(missing_import(token, "kvs_zoo::disk::SyncContext"))
            }
            _ => Ok(()),
        }
    }

    fn defines(&self, name: &str) -> bool {
        self.aliases.iter().any(|(alias, _)| alias == name)
            || self.types.iter().any(|it| it.name == name || it.variants.iter().any(|variant| variant.name == name))
    }

    /// Checks that the types in the `impl Process` of a public state are public, too.
    pub(crate) fn expect_public_types(&self) -> Result<()> {
        let private = |ty: &Type| match &*ty.kind {
            TypeKind::Path(path) => self.types.iter().find(|it| it.name == path.last.name && !it.has_pub),
            _ => None,
        };
        let of_process = |name| self.aliases.iter().find(|it| it.0 == name).and_then(|(_, ty)| private(ty));
        match (of_process("Process::Self"), of_process("Process::Message").or(of_process("Process::Timer"))) {
            (None, Some(it)) => {
                Err(it.at.error(format!("`{}` needs `pub`, because the server's type has it", it.name)))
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
