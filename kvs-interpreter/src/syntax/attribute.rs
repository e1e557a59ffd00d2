//! Attributes and visibility. An attribute is refused unless it has the same effect here as in rustc, or none at all.

use alloc::string::String;
use alloc::vec::Vec;

use super::Origin;
use super::lexer::Kind;
use super::parser::Parser;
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
const DERIVES: [&str; 11] =
    ["Clone", "Copy", "Debug", "Default", "Deserialize", "Eq", "Hash", "Ord", "PartialEq", "PartialOrd", "Serialize"];
/// The options of `#[serde(…)]` that don't change the bytes of `postcard`.
const HARMLESS_FOR_SERDE: [&str; 7] =
    ["alias", "bound", "default", "deny_unknown_fields", "rename", "rename_all", "transparent"];

#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "each stands for one attribute")]
pub(super) struct Attributes {
    pub(super) derives: Vec<String>,
    pub(super) is_default: bool,
    /// Whether a reader can use the item. Only the library hides any.
    pub(super) is_public: bool,
    pub(super) has_pub: bool,
    /// Whether a `cfg` leaves the item out.
    pub(super) is_off: bool,
    pub(super) is_test: bool,
    pub(super) is_ignored: bool,
    /// See [`Test::expected_panic`](super::Test::expected_panic).
    pub(super) expected_panic: Option<String>,
}

impl Parser<'_> {
    /// Parses the attributes and the visibility before an item.
    pub(super) fn attributes(&mut self) -> Result<Attributes> {
        let mut attributes = Attributes::default();
        while self.eat("#") {
            self.eat("!");
            self.expect("[")?;
            self.attribute(&mut attributes)?;
            self.skip_to(&["]"]);
            self.advance();
        }
        attributes.has_pub = self.eat("pub");
        if attributes.has_pub && matches!(self.ahead(1).text, "crate" | "super" | "self" | "in") && self.eat("(") {
            self.skip_to(&[")"]);
            self.advance();
        }
        attributes.is_public = attributes.has_pub || self.file.origin != Origin::Library;
        Ok(attributes)
    }

    /// The same before a field, a variant or an arm, none of which can be left out here.
    pub(super) fn inner_attributes(&mut self) -> Result<Attributes> {
        let attributes = self.attributes()?;
        if attributes.is_off {
            return Err(self.at().not_covered("`cfg` here"));
        }
        Ok(attributes)
    }

    fn attribute(&mut self, attributes: &mut Attributes) -> Result<()> {
        let name = self.advance();
        match name.text {
            "derive" => {
                self.expect("(")?;
                attributes.derives.extend(self.list(')', Self::derive)?);
            }
            "serde" => {
                self.expect("(")?;
                self.list(')', Self::serde_option)?;
            }
            "default" => attributes.is_default = true,
            "cfg" => attributes.is_off |= self.conditions()? != [true],
            "cfg_attr" => {
                self.expect("(")?;
                let applies = self.condition()?;
                while applies && self.eat(",") && !self.is_at(")") {
                    self.nested(|parser| parser.attribute(attributes))?;
                    self.skip_to(&[",", ")"]);
                }
                self.skip_to(&[")"]);
                self.advance();
            }
            "test" => {
                attributes.is_off |= !self.has_tests;
                attributes.is_test = true;
            }
            "ignore" => attributes.is_ignored = true,
            "should_panic" => attributes.expected_panic = Some(self.expected_panic()?),
            harmless if HARMLESS.contains(&harmless) => {}
            other => return Err(name.at.not_covered(&format!("the attribute `{other}`"))),
        }
        Ok(())
    }

    /// Evaluates a condition of `cfg` for a debug build of a crate without features.
    fn condition(&mut self) -> Result<bool> {
        let name = self.advance();
        match name.text {
            "test" => Ok(self.has_tests),
            "debug_assertions" => Ok(true),
            "feature" => self.expect("=").and_then(|()| self.text()).map(|_| false),
            "all" => Ok(!self.conditions()?.contains(&false)),
            "any" => Ok(self.conditions()?.contains(&true)),
            "not" => Ok(!self.conditions()?.contains(&true)),
            other => Err(name.at.not_covered(&format!("the condition `{other}`"))),
        }
    }

    fn conditions(&mut self) -> Result<Vec<bool>> {
        self.expect("(")?;
        self.nested(|parser| parser.list(')', Self::condition))
    }

    fn derive(&mut self) -> Result<String> {
        let at = self.at();
        let name = self.path(false)?.last.name;
        if self.file.origin == Origin::Reader && !DERIVES.contains(&name.as_str()) {
            return Err(at.not_covered(&format!("deriving `{name}`")));
        }
        Ok(name)
    }

    fn serde_option(&mut self) -> Result<()> {
        let option = self.advance();
        if !HARMLESS_FOR_SERDE.contains(&option.text) {
            return Err(option.at.not_covered(&format!("`#[serde({})]`", option.text)));
        }
        self.skip_to(&[",", ")"]);
        Ok(())
    }

    /// Parses `(expected = "…")` or `= "…"`, if one follows.
    fn expected_panic(&mut self) -> Result<String> {
        let has_parentheses = self.eat("(");
        self.eat("expected");
        self.eat("=");
        let message = if self.peek().kind == Kind::Text { self.text()? } else { String::new() };
        if has_parentheses {
            self.expect(")")?;
        }
        Ok(message)
    }
}
