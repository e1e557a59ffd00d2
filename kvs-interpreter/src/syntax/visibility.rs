//! The interpreter needs no `use` and no `pub`. But cargo is to compile a whole file, so this finds the usual slips.

use super::lexer::{Token, tokens};
use super::{File, Origin, Type, TypeKind};
use crate::error::Result;

/// Names that need an import, each with its path.
const HOMES: [(&str, &str); 6] = [
    ("Process", "kvs_zoo::prelude::*"),
    ("BTreeSet", "std::collections::BTreeSet"),
    ("VecDeque", "std::collections::VecDeque"),
    ("Ordering", "std::cmp::Ordering"),
    ("Reverse", "std::cmp::Reverse"),
    ("Ballot", "kvs_zoo::Ballot"),
];

impl File {
    /// Checks that `text`, which is that of this file, imports the types that it names.
    pub(crate) fn expect_imports(&self, text: &str) -> Result<()> {
        let tokens = tokens(text, Origin::Reader)?;
        let statements = || tokens.split(|token| token.text == ";");
        for (name, path) in HOMES {
            let has = |statement: &[Token<'_>], word| statement.iter().any(|token| token.text == word);
            let module = path.rsplit("::").nth(1).unwrap_or_default();
            let imports = |it: &[Token<'_>]| has(it, "use") && (has(it, name) || (has(it, module) && has(it, "*")));
            let unqualified = tokens.windows(3).find(|three| three[2].text == name && three[0].text != "::");
            if let Some([.., token]) = unqualified
                && !statements().any(imports)
                && !self.defines(name)
            {
                return Err(token.at.error(format!("`{name}` needs `use {path};` at the top of the file")));
            }
        }
        Ok(())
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
