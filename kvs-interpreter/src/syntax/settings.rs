//! The macros `rules!` and `options!`. Their texts, ranges and defaults must be literals.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::options::OptionValue;
use kvs_process::time::Span;

use super::lexer::Kind;
use super::parser::Parser;
use super::{Alias, Definition, ExprKind, Field, Generics, Type, Variant};
use crate::error::Result;
use crate::value::Tag;

/// The most rules of a [`RuleSet`](kvs_process::options::RuleSet).
const RULES_MAX: Tag = 64;

/// A rule or an option, as it is written.
#[derive(Clone)]
pub(crate) struct Setting {
    /// The line below its doc comment.
    pub(crate) line: u32,
    /// The field of an option. None for a rule.
    pub(crate) field: Option<String>,
    pub(crate) name: String,
    pub(crate) label: String,
    pub(crate) default: OptionValue,
    pub(crate) mark: Option<String>,
    pub(crate) reason: Option<String>,
    pub(crate) range: Option<(u32, u32)>,
    pub(crate) varied: Vec<String>,
}

impl Parser<'_> {
    /// Reads `rules!` as a plain enum, and `options!` as a plain struct.
    pub(super) fn settings(&mut self) -> Result<()> {
        let (start, is_enum) = (self.index, self.advance().text == "rules");
        self.expect_all("! {")?;
        let has_pub = self.attributes()?.has_pub;
        self.expect(if is_enum { "enum" } else { "struct" })?;
        let (at, name) = (self.at(), self.name()?);
        self.expect("{")?;
        let mut derives = ["Clone", "Debug", "PartialEq", "Eq"].map(String::from).to_vec();
        let variants = if is_enum {
            derives.push("Copy".into());
            self.file.aliases.push(Alias::exported("Process::Rule", Type::named(at, &name)));
            self.rules()?
        } else {
            vec![Variant::of_struct(at, &name, self.list('}', Self::option)?)]
        };
        let generics = Generics::default();
        self.file.types.push(Definition {
            at,
            module: self.module,
            name,
            has_pub,
            is_enum,
            generics,
            derives,
            variants,
        });
        self.expect("}")?;
        self.note_fixed(start);
        Ok(())
    }

    fn rules(&mut self) -> Result<Vec<Variant>> {
        let mut variants = Vec::new();
        for tag in 0..=RULES_MAX {
            if self.eat("}") {
                return Ok(variants);
            }
            let at = self.at();
            let name = self.name()?;
            variants.push(Variant { at, name, tag, encoded_tag: tag, is_default: false, fields: Vec::new() });
            self.expect("=")?;
            let rule = self.setting(3)?;
            self.file.settings.push(rule);
            self.expect(",")?;
        }
        Err(self.at().error("an enum has at most 64 rules"))
    }

    fn option(&mut self) -> Result<Field> {
        let at = self.at();
        self.expect_all("# [")?;
        let mut option = None;
        if self.eat("option") {
            self.expect_all("( option")?;
            option = Some(self.setting(2)?);
            self.expect(")")?;
        } else {
            self.skip_to(&["]"]);
        }
        self.expect_all("] pub")?;
        let name = self.name()?;
        self.expect(":")?;
        let (type_name, ty) = (self.peek().text, self.ty()?);
        self.expect("=")?;
        match (option, type_name) {
            (Some(option), "bool" | "u32" | "u64" | "Span") => {
                let default = self.default_of(type_name)?;
                self.file.settings.push(Setting { field: Some(name.clone()), default, ..option });
            }
            (None, "RuleSet") => self.expect_all("RuleSet :: default ( )")?,
            _ => return Err(at.not_covered("other options than a `bool`, a `u32`, a `Span` and a `RuleSet`")),
        }
        Ok(Field { name, is_public: true, ty })
    }

    /// Parses so many texts in parentheses, and the calls after them.
    fn setting(&mut self, count: usize) -> Result<Setting> {
        let at = self.at();
        self.expect("(")?;
        let mut texts = self.list(')', Self::text)?.into_iter();
        let (true, Some(name), Some(label), mark) = (texts.len() == count, texts.next(), texts.next(), texts.next())
        else {
            return Err(at.error("an option has a name and a label, and a rule also says what a server did without it"));
        };
        let (default, varied) = (OptionValue::Switch(true), Vec::new());
        let mut setting =
            Setting { line: at.line, field: None, name, label, default, mark, reason: None, range: None, varied };
        while self.eat(".") {
            let method = self.advance();
            self.expect("(")?;
            match method.text {
                "saying" => setting.reason = self.list(')', Self::text)?.pop(),
                "between" if let [min, max] = self.list(')', Self::number)?[..] => setting.range = Some((min, max)),
                "varied" => {
                    self.expect_all("& [")?;
                    setting.varied = self.list(']', Self::text)?;
                    self.expect(")")?;
                }
                other => return Err(method.at.not_covered(&format!("this call of `{other}`"))),
            }
        }
        Ok(setting)
    }

    fn default_of(&mut self, type_name: &str) -> Result<OptionValue> {
        match type_name {
            "bool" if self.eat("true") => Ok(OptionValue::Switch(true)),
            "bool" => self.expect("false").map(|()| OptionValue::Switch(false)),
            "Span" => {
                self.expect_all("Span ::")?;
                let factor = if self.eat("from_secs") { 1_000 } else { self.expect("from_ms").map(|()| 1)? };
                self.expect("(")?;
                let span = Span::from_ms(factor * u64::from(self.number()?));
                self.expect(")").map(|()| OptionValue::Span(span))
            }
            _ => self.number().map(OptionValue::Count),
        }
    }

    fn number(&mut self) -> Result<u32> {
        let at = self.at();
        if self.peek().kind == Kind::Number
            && let ExprKind::Integer(number, _) = *self.literal()?.kind
            && let Ok(number) = number.try_into()
        {
            return Ok(number);
        }
        Err(at.not_covered("anything but a number of 32 bits here"))
    }

    fn expect_all(&mut self, tokens: &str) -> Result<()> {
        tokens.split(' ').try_for_each(|token| self.expect(token))
    }
}
