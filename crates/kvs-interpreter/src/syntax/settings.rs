//! The part of the [`Parser`] for the macros `rules!` and `options!`, with which a store declares its settings.
//!
//! A *rule* is a part of the protocol that can be switched off, and an *option* is a parameter such as a timeout. Each
//! macro becomes a plain type definition, plus a [`SettingDecl`] for each entry. The settings are read without running
//! any code, so their strings, ranges and defaults must be literals.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::options::OptionValue;
use kvs_process::time::Span;

use super::lexer::TokenKind;
use super::parser::Parser;
use super::{Alias, Definition, ExprKind, Field, Generics, SettingDecl, Type, Variant};
use crate::error::Result;
use crate::value::Discriminant;

/// The maximum number of rules in a [`RuleSet`](kvs_process::options::RuleSet).
const RULES_MAX: Discriminant = 64;
const MS_PER_SECOND: u64 = 1_000;

#[derive(Clone, Copy)]
enum SettingKind {
    Rule,
    Option,
}

impl Parser<'_> {
    /// Parses `rules! { … }` as an enum, or `options! { … }` as a struct.
    pub(super) fn parse_settings(&mut self) -> Result<()> {
        let start = self.index;
        let is_enum = self.advance().text == "rules";
        self.expect_all("! {")?;
        let has_pub = self.parse_attributes()?.has_pub;
        self.expect(if is_enum { "enum" } else { "struct" })?;
        let at = self.position();
        let name = self.parse_name()?;
        self.expect("{")?;

        let mut derives = ["Clone", "Debug", "PartialEq", "Eq"].map(String::from).to_vec();
        let variants = if is_enum {
            derives.push("Copy".into());
            self.file
                .aliases
                .push(Alias::exported("Process::Rule", Type::named(at, &name)));
            self.parse_rules()?
        } else {
            vec![Variant::for_struct(
                at,
                &name,
                self.parse_list('}', Self::parse_option)?,
            )]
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
        self.record_fixed_item(start);
        Ok(())
    }

    /// Parses entries of the form `Variant = ("name", "label", "mark"),` up to and including the closing brace.
    fn parse_rules(&mut self) -> Result<Vec<Variant>> {
        let mut variants = Vec::new();
        for tag in 0..=RULES_MAX {
            if self.eat("}") {
                return Ok(variants);
            }
            let at = self.position();
            let name = self.parse_name()?;
            variants.push(Variant {
                at,
                name,
                tag,
                encoded_tag: tag,
                is_default: false,
                fields: Vec::new(),
            });
            self.expect("=")?;
            let rule = self.parse_setting(SettingKind::Rule)?;
            self.file.settings.push(rule);
            self.expect(",")?;
        }
        Err(self.position().error("an enum has at most 64 rules"))
    }

    /// Parses `#[option(option("name", "label"))] pub field: Type = default`, or a field that holds a `RuleSet`.
    fn parse_option(&mut self) -> Result<Field> {
        let at = self.position();
        self.expect_all("# [")?;
        let mut option = None;
        if self.eat("option") {
            self.expect_all("( option")?;
            option = Some(self.parse_setting(SettingKind::Option)?);
            self.expect(")")?;
        } else {
            self.skip_to(&["]"]);
        }

        self.expect_all("] pub")?;
        let name = self.parse_name()?;
        self.expect(":")?;
        let type_name = self.peek().text;
        let ty = self.parse_type()?;
        self.expect("=")?;

        match (option, type_name) {
            (Some(option), "bool" | "u32" | "u64" | "Span") => {
                let default = self.parse_default(type_name)?;
                self.file.settings.push(SettingDecl {
                    field: Some(name.clone()),
                    default,
                    ..option
                });
            }
            (None, "RuleSet") => self.expect_all("RuleSet :: default ( )")?,
            _ => return Err(at.not_covered("other options than a `bool`, a `u32`, a `Span` and a `RuleSet`")),
        }
        Ok(Field {
            name,
            is_public: true,
            ty,
        })
    }

    /// Parses the parenthesized strings that declare a setting, followed by builder calls such as `.between(1, 9)`.
    fn parse_setting(&mut self, kind: SettingKind) -> Result<SettingDecl> {
        let at = self.position();
        self.expect("(")?;
        let strings = self.parse_list(')', Self::parse_string)?;
        let (name, label, mark) = match (kind, &strings[..]) {
            (SettingKind::Option, [name, label]) => (name, label, None),
            (SettingKind::Rule, [name, label, mark]) => (name, label, Some(mark)),
            _ => {
                let message = "an option has a name and a label, and a rule also says what a server did without it";
                return Err(at.error(message));
            }
        };
        let mut setting = SettingDecl {
            line: at.line,
            field: None,
            name: name.clone(),
            label: label.clone(),
            // Rules are on by default. For an option, the caller replaces this with the default that follows the
            // field's type.
            default: OptionValue::Switch(true),
            mark: mark.cloned(),
            reason: None,
            range: None,
            varied: Vec::new(),
        };

        while self.eat(".") {
            let method = self.advance();
            self.expect("(")?;
            match method.text {
                "saying" => setting.reason = self.parse_list(')', Self::parse_string)?.pop(),
                "between" if let [min, max] = self.parse_list(')', Self::parse_u32)?[..] => {
                    setting.range = Some((min, max));
                }
                "varied" => {
                    self.expect_all("& [")?;
                    setting.varied = self.parse_list(']', Self::parse_string)?;
                    self.expect(")")?;
                }
                other => return Err(method.at.not_covered(&format!("this call of `{other}`"))),
            }
        }
        Ok(setting)
    }

    fn parse_default(&mut self, type_name: &str) -> Result<OptionValue> {
        match type_name {
            "bool" => {
                let is_on = self.eat("true");
                if !is_on {
                    self.expect("false")?;
                }
                Ok(OptionValue::Switch(is_on))
            }
            "Span" => {
                self.expect_all("Span ::")?;
                let ms_per_unit = if self.eat("from_secs") {
                    MS_PER_SECOND
                } else {
                    self.expect("from_ms")?;
                    1
                };
                self.expect("(")?;
                let units = u64::from(self.parse_u32()?);
                self.expect(")")?;
                Ok(OptionValue::Span(Span::from_ms(units * ms_per_unit)))
            }
            _ => self.parse_u32().map(OptionValue::Count),
        }
    }

    fn parse_u32(&mut self) -> Result<u32> {
        let at = self.position();
        if self.peek().kind == TokenKind::Number
            && let ExprKind::Integer(number, _) = *self.parse_literal()?.kind
            && let Ok(number) = number.try_into()
        {
            return Ok(number);
        }
        Err(at.not_covered("anything but a number of 32 bits here"))
    }

    /// Consumes a sequence of tokens, given as a space-separated string.
    fn expect_all(&mut self, tokens: &str) -> Result<()> {
        tokens.split(' ').try_for_each(|token| self.expect(token))
    }
}
