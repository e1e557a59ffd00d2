//! The part of the [`Parser`] for attributes and visibility.
//!
//! An attribute is accepted only if the interpreter implements it, or if it doesn't affect what a program does.
//! Ignoring any other attribute could make a program behave differently than it does when compiled.

use alloc::string::String;
use alloc::vec::Vec;

use super::lexer::TokenKind;
use super::parser::Parser;
use super::types::PathStyle;
use super::{ROOT, SourceOrigin, Visibility};
use crate::error::Result;

/// The attributes that don't change what a program does.
const HARMLESS: [&str; 15] = [
    "allow",
    "clippy",
    "cold",
    "deny",
    "deprecated",
    "doc",
    "expect",
    "forbid",
    "inline",
    "must_use",
    "non_exhaustive",
    "repr",
    "rustfmt",
    "track_caller",
    "warn",
];
/// The traits that the reader's code may derive.
const DERIVES: [&str; 11] = [
    "Clone",
    "Copy",
    "Debug",
    "Default",
    "Deserialize",
    "Eq",
    "Hash",
    "Ord",
    "PartialEq",
    "PartialOrd",
    "Serialize",
];
/// The options of `#[serde(…)]` that don't affect how `postcard` encodes a value.
const HARMLESS_FOR_SERDE: [&str; 7] = [
    "alias",
    "bound",
    "default",
    "deny_unknown_fields",
    "rename",
    "rename_all",
    "transparent",
];

/// The attributes and the visibility of an item, a field or a variant.
#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "each stands for one attribute")]
pub(super) struct Attributes {
    pub(super) derives: Vec<String>,
    /// Whether a variant is marked `#[default]`.
    pub(super) is_default: bool,
    /// Whether user code can use the item. This is false only for library items without `pub`.
    pub(super) is_public: bool,
    /// Whether the item is marked `pub`, with or without a restriction such as `(crate)`.
    pub(super) has_pub: bool,
    pub(super) visibility: Visibility,
    /// Whether conditional compilation removes the item.
    pub(super) is_disabled: bool,
    pub(super) is_test: bool,
    pub(super) is_ignored: bool,
    /// See [`TestFn::expected_panic`](super::TestFn::expected_panic).
    pub(super) expected_panic: Option<String>,
}

impl Parser<'_> {
    /// Parses the attributes and the visibility before an item.
    pub(super) fn parse_attributes(&mut self) -> Result<Attributes> {
        let mut attributes = Attributes::default();
        while self.eat("#") {
            self.eat("!");
            self.expect("[")?;
            self.parse_attribute(&mut attributes)?;
            self.skip_past("]");
        }

        attributes.has_pub = self.eat("pub");
        if attributes.has_pub {
            attributes.visibility = self.parse_restriction()?;
        }
        attributes.is_public = attributes.has_pub || self.file.origin != SourceOrigin::Library;
        Ok(attributes)
    }

    /// Parses what may follow a `pub`, such as `(crate)`.
    fn parse_restriction(&mut self) -> Result<Visibility> {
        // The parenthesis may also begin the type of a tuple field, as in `struct A(pub (u8, u8))`.
        if !self.is_at("(") || !matches!(self.look_ahead(1).text, "crate" | "super" | "self" | "in") {
            return Ok(Visibility::Crate);
        }
        self.advance();
        self.eat("in");
        let module = self.advance();
        let is_last = self.is_at(")");
        self.skip_past(")");
        match module.text {
            "self" if is_last => Ok(Visibility::Private),
            "super" if is_last => Ok(Visibility::Parent),
            // At the top of a file, each restriction allows the whole file.
            _ if is_last || self.module == ROOT => Ok(Visibility::Crate),
            _ => Err(module.at.not_covered("`pub(in …)` in a module; write `pub(crate)`")),
        }
    }

    /// Parses the attributes of a field, a variant, a parameter or a match arm. Fails on a `cfg` whose condition is
    /// false, which the interpreter supports only on items.
    pub(super) fn parse_non_item_attributes(&mut self) -> Result<Attributes> {
        let attributes = self.parse_attributes()?;
        if attributes.is_disabled {
            return Err(self.position().not_covered("`cfg` here"));
        }
        Ok(attributes)
    }

    /// Parses one attribute after its `#[`, and records it in `attributes`. The caller skips any remaining arguments.
    fn parse_attribute(&mut self, attributes: &mut Attributes) -> Result<()> {
        let name = self.advance();
        match name.text {
            "derive" => {
                self.expect("(")?;
                attributes.derives.extend(self.parse_list(')', Self::parse_derive)?);
            }
            "serde" => {
                self.expect("(")?;
                self.parse_list(')', Self::parse_serde_option)?;
            }
            "default" => attributes.is_default = true,
            "cfg" => attributes.is_disabled |= self.evaluate_cfg_list()? != [true],
            "cfg_attr" => {
                self.expect("(")?;
                let applies = self.evaluate_cfg()?;
                while applies && self.eat(",") && !self.is_at(")") {
                    self.nested(|parser| parser.parse_attribute(attributes))?;
                    self.skip_to(&[",", ")"]);
                }
                self.skip_past(")");
            }
            "test" => {
                attributes.is_disabled |= !self.includes_tests;
                attributes.is_test = true;
            }
            "ignore" => attributes.is_ignored = true,
            "should_panic" => attributes.expected_panic = Some(self.parse_expected_panic()?),
            harmless if HARMLESS.contains(&harmless) => {}
            other => return Err(name.at.not_covered(&format!("the attribute `{other}`"))),
        }
        Ok(())
    }

    /// Evaluates a condition of `cfg` for a debug build of a crate without features.
    fn evaluate_cfg(&mut self) -> Result<bool> {
        let name = self.advance();
        match name.text {
            "test" => Ok(self.includes_tests),
            "debug_assertions" => Ok(true),
            "feature" => {
                self.expect("=")?;
                self.parse_string()?;
                Ok(false)
            }
            "all" => Ok(!self.evaluate_cfg_list()?.contains(&false)),
            "any" => Ok(self.evaluate_cfg_list()?.contains(&true)),
            "not" => Ok(!self.evaluate_cfg_list()?.contains(&true)),
            other => Err(name.at.not_covered(&format!("the condition `{other}`"))),
        }
    }

    /// Evaluates a parenthesized list of `cfg` conditions.
    fn evaluate_cfg_list(&mut self) -> Result<Vec<bool>> {
        self.expect("(")?;
        self.nested(|parser| parser.parse_list(')', Self::evaluate_cfg))
    }

    fn parse_derive(&mut self) -> Result<String> {
        let at = self.position();
        let name = self.parse_path(PathStyle::Expr)?.last.name;
        if self.file.origin == SourceOrigin::Reader && !DERIVES.contains(&name.as_str()) {
            return Err(at.not_covered(&format!("deriving `{name}`")));
        }
        Ok(name)
    }

    fn parse_serde_option(&mut self) -> Result<()> {
        let option = self.advance();
        if !HARMLESS_FOR_SERDE.contains(&option.text) {
            return Err(option.at.not_covered(&format!("`#[serde({})]`", option.text)));
        }
        self.skip_to(&[",", ")"]);
        Ok(())
    }

    /// Parses the `(expected = "…")` or `= "…"` after `should_panic`. Returns an empty string if there is neither.
    fn parse_expected_panic(&mut self) -> Result<String> {
        let has_parentheses = self.eat("(");
        self.eat("expected");
        self.eat("=");
        let message = if self.peek().kind == TokenKind::Str {
            self.parse_string()?
        } else {
            String::new()
        };
        if has_parentheses {
            self.expect(")")?;
        }
        Ok(message)
    }
}
