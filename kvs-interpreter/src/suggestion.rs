//! The suggestions of the checker: names for the cursor, and fixes for an error.

use alloc::string::String;

use serde::{Deserialize, Serialize};

use crate::error::Span;

/// A name that can stand at the cursor.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Completion {
    /// The name.
    pub label: String,
    /// The kind of thing that it names.
    pub kind: CompletionKind,
    /// Its type, or its signature without `self`. For a type: `struct`, `enum` or `type`.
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

/// A change of the text that may mend an error.
pub(crate) struct QuickFix {
    pub(crate) replaced: Span,
    /// The new code, in which `…` stands for the code at `kept`.
    pub(crate) template: String,
    pub(crate) kept: Span,
    /// The end of the error's sentence, in which `…` stands for the new code.
    pub(crate) advice: &'static str,
    /// Whether it is worth a question even if the code has a further mistake behind it.
    pub(crate) is_likely: bool,
}

impl QuickFix {
    pub(crate) fn new(replaced: Span, template: &str) -> Self {
        Self { replaced, template: template.into(), kept: replaced, advice: "; write `…`", is_likely: false }
    }

    pub(crate) fn likely(replaced: Span, template: &str) -> Self {
        Self { is_likely: true, ..Self::new(replaced, template) }
    }
}
