//! A parsed source file.
//!
//! Items are kept in one flat list per kind, however deeply they are nested in the source. Each item records the module
//! or the `impl` block that it belongs to.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::options::OptionValue;

use super::{Alias, Definition, Function, Impl, ImplKind, Import, Module, PublicItem, ROOT};
use crate::error::{Error, Result, SourcePosition};

/// Where a source file comes from.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum SourceOrigin {
    /// The file that the reader edits. It is the only file whose tokens have positions.
    Reader,
    /// Another file of the reader's store.
    Module,
    /// The interpreter's own version of `std` and `kvs-zoo`, which may use a few extensions of Rust's syntax.
    Library,
}

/// The items of a source file, including those inside its modules and functions.
pub(crate) struct File {
    pub(crate) origin: SourceOrigin,
    /// Whether cargo would compile this file on its own. If so, it must have all imports and derives that rustc
    /// requires.
    pub(crate) is_standalone: bool,
    pub(crate) types: Vec<Definition>,
    pub(crate) aliases: Vec<Alias>,
    pub(crate) functions: Vec<Function>,
    /// The headers of the `impl` blocks and traits.
    pub(crate) impls: Vec<Arc<Impl>>,
    /// The modules. A nested module comes before its parent.
    pub(crate) modules: Vec<Module>,
    pub(crate) imports: Vec<Import>,
    pub(crate) public_items: Vec<PublicItem>,
    /// The entries of the `rules!` and `options!` macros.
    pub(crate) settings: Vec<SettingDecl>,
    /// The items that the reader may not change when editing an existing store, such as `fn status`.
    pub(crate) fixed_items: Vec<FixedItem>,
    /// The error for the first item that the parser skipped because the interpreter can't run it, such as an
    /// `impl Router`. It is reported only if the store has no compiled version. Otherwise, the compiled version of the
    /// item is used.
    pub(crate) skipped_item_error: Option<Error>,
    /// The file's `#[test]` functions. Empty unless the file is [parsed with its tests](Self::parse_with_tests).
    pub(crate) tests: Vec<TestFn>,
}

impl File {
    pub(crate) fn new(origin: SourceOrigin) -> Self {
        Self {
            origin,
            is_standalone: false,
            types: Vec::new(),
            aliases: Vec::new(),
            functions: Vec::new(),
            impls: Vec::new(),
            modules: Vec::new(),
            imports: Vec::new(),
            public_items: Vec::new(),
            settings: Vec::new(),
            fixed_items: Vec::new(),
            skipped_item_error: None,
            tests: Vec::new(),
        }
    }

    /// Fails if the reader has added or changed a [`FixedItem`], compared to those of the `original` file. Such an edit
    /// would either have no effect, or could hide a bug from the checks of the store.
    pub(crate) fn expect_fixed_items_unchanged(&self, original: &[FixedItem]) -> Result<()> {
        let is_unchanged = |item: &FixedItem| original.iter().any(|old| old.tokens == item.tokens);
        match self.fixed_items.iter().find(|item| !is_unchanged(item)) {
            Some(item) => Err(item
                .at
                .not_covered("a change to what routes, describes or checks a server")),
            None => Ok(()),
        }
    }

    /// Whether the file implements the trait `name`, which must be `Process` or `Crdt`.
    pub(crate) fn implements(&self, name: &str) -> bool {
        self.impls
            .iter()
            .any(|block| matches!(block.kind, ImplKind::Entry(trait_name) if trait_name == name))
    }

    /// Returns the top-level function `server`, which assembles the store.
    pub(crate) fn server(&self) -> Option<&Function> {
        let is_at_top_level = |function: &Function| function.owner.is_none() && function.module == ROOT;
        self.functions
            .iter()
            .find(|function| function.name == "server" && is_at_top_level(function))
    }

    /// Returns the index of the innermost function whose body contains `at`.
    pub(crate) fn function_at(&self, at: SourcePosition) -> Option<usize> {
        // The first match is the innermost one, because the parser lists a nested function before the function around
        // it.
        self.functions
            .iter()
            .position(|function| function.body.as_ref().is_some_and(|body| body.span.contains(at)))
    }
}

/// An item that the reader may not edit.
pub(crate) struct FixedItem {
    pub(crate) at: SourcePosition,
    /// The item's tokens, concatenated, so that a comparison ignores whitespace and comments.
    pub(crate) tokens: String,
}

/// A `#[test]` function.
pub(crate) struct TestFn {
    pub(crate) at: SourcePosition,
    pub(crate) name: String,
    pub(crate) is_ignored: bool,
    /// For a `#[should_panic]` test, the text that the panic message must contain. It may be empty.
    pub(crate) expected_panic: Option<String>,
    /// The syntax error that keeps this test from running, if any.
    pub(crate) error: Option<Error>,
}

/// A rule declared in `rules!`, or an option declared in `options!`.
#[derive(Clone)]
pub(crate) struct SettingDecl {
    /// The line of the declaration, which is used to find the doc comment above it.
    pub(crate) line: u32,
    /// The name of an option's struct field, or `None` for a rule.
    pub(crate) field: Option<String>,
    pub(crate) name: String,
    pub(crate) label: String,
    pub(crate) default: OptionValue,
    /// For a rule, the text that describes what a server did because the rule was off.
    pub(crate) mark: Option<String>,
    /// The argument of `.saying(…)`.
    pub(crate) reason: Option<String>,
    /// The arguments of `.between(min, max)`.
    pub(crate) range: Option<(u32, u32)>,
    /// The values in `.varied(&[…])`.
    pub(crate) varied: Vec<String>,
}
