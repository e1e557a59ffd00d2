//! What the type checker suggests to the editor: completions at the cursor, and fixes for errors.

use alloc::string::String;

use serde::{Deserialize, Serialize};

use crate::error::SourceSpan;

/// A name that can be inserted at the cursor.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Completion {
    /// The name to insert.
    pub label: String,
    /// What the name refers to.
    pub kind: CompletionKind,
    /// Extra text to show with the name: the type of a value, the signature of a function (leaving out `self`), or a
    /// keyword such as `struct` for a type.
    pub detail: String,
}

/// The kinds of completions, in the order in which they are offered.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CompletionKind {
    /// A field of a struct, a variant or a tuple.
    Field,
    /// A variable or a parameter.
    Variable,
    /// A variant of an enum.
    Variant,
    /// A function with `self`.
    Method,
    /// A function without `self`.
    Function,
    /// A `const`.
    Constant,
    /// A struct, an enum or an alias.
    Type,
}

/// An edit that may fix an error.
pub(crate) struct QuickFix {
    pub(crate) replaced: SourceSpan,
    /// The new code, in which `…` stands for the code at `kept`.
    pub(crate) template: String,
    pub(crate) kept: SourceSpan,
    /// The text to append to the error message, in which `…` stands for the new code.
    pub(crate) advice: &'static str,
    /// Whether to offer the edit as "did you mean …?" even if the edited code still fails to type-check.
    pub(crate) is_likely: bool,
}

impl QuickFix {
    /// Creates a fix whose `template` wraps or replaces the code at `replaced`. For example, `&…` borrows that code.
    pub(crate) fn new(replaced: SourceSpan, template: &str) -> Self {
        Self {
            replaced,
            template: template.into(),
            kept: replaced,
            advice: "; write `…`",
            is_likely: false,
        }
    }

    pub(crate) fn likely(replaced: SourceSpan, template: &str) -> Self {
        Self {
            is_likely: true,
            ..Self::new(replaced, template)
        }
    }
}
