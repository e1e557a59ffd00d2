//! Turns the rules and options of a file into those of a store, and their values into the file's type.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::options::{OptionSpec, OptionValue, Options, option, switch};
use kvs_process::process::Mark;
use kvs_process::time::Span;

use super::Description;
use crate::error::Result;
use crate::layout::Layout;
use crate::store::host::newtype;
use crate::syntax::SettingDecl;
use crate::value::Value;

impl Description {
    fn rule_settings(&self) -> impl Iterator<Item = &SettingDecl> {
        self.settings.iter().filter(|setting| setting.field.is_none())
    }

    fn option_of(&self, field: &str) -> Option<&SettingDecl> {
        self.settings.iter().find(|setting| setting.field.as_deref() == Some(field))
    }

    /// Returns the settings that the type `Process::Options` has, in its order.
    pub(super) fn settings_of(&self, options: &Layout) -> Result<Vec<&SettingDecl>> {
        let Layout::Struct(options) = options else {
            return Err(self.composition.at.error("`Options` must be `()`, a `RuleSet`, or a struct of `options!`"));
        };
        if options.name == "RuleSet" {
            return Ok(self.rule_settings().collect());
        }
        let mut settings = Vec::new();
        for field in &options.fields {
            match self.option_of(&field.name) {
                Some(option) => settings.push(option),
                None => settings.extend(self.settings_of(&field.layout)?),
            }
        }
        Ok(settings)
    }

    /// Returns the switch of each rule. None if it isn't among the options, and so is always on.
    pub(in crate::store) fn rules(&self, protocol: &dyn Options) -> Vec<Option<&'static OptionSpec>> {
        let specs = protocol.specs();
        self.rule_settings().map(|rule| specs.iter().copied().find(|spec| spec.name == rule.name)).collect()
    }

    /// Returns the result of `cx.options()`.
    pub(in crate::store) fn options(&self, layout: &Layout, protocol: &dyn Options) -> Value {
        let Layout::Struct(options) = layout else { return Value::UNSET };
        if options.name == "RuleSet" {
            let is_off = |rule: &SettingDecl| protocol.get(&rule.name) == Some(OptionValue::Switch(false));
            return newtype(self.rule_settings().zip(0..64).map(|(rule, bit)| u64::from(is_off(rule)) << bit).sum());
        }
        let fields = options.fields.iter().map(|field| {
            match self.option_of(&field.name).and_then(|option| protocol.get(&option.name)) {
                Some(OptionValue::Switch(is_on)) => is_on.into(),
                Some(OptionValue::Count(count)) => Value::Number(count.into()),
                Some(OptionValue::Span(span)) => newtype(span.as_us()),
                _ => self.options(&field.layout, protocol),
            }
        });
        Value::data(0, fields.collect())
    }
}

impl SettingDecl {
    /// Returns its declaration, which is never freed. `text` is its file.
    pub(super) fn spec(&self, text: &str) -> &'static OptionSpec {
        let (name, label, help) = (leak(&self.name), leak(&self.label), leak(&docs_above(self.line, text)));
        let (min, max) = self.range.unwrap_or((0, u32::MAX));
        let plain = option(name, label).between(min, max);
        let mut spec = match (&self.mark, self.default) {
            (Some(mark), _) => switch(name, label, leak(mark), help),
            (None, OptionValue::Switch(_)) => plain.of_field::<bool>(help),
            (None, OptionValue::Span(_)) => plain.of_field::<Span>(help),
            (None, _) => plain.of_field::<u32>(help),
        };
        spec.reason = self.reason.as_deref().map(leak).map(Mark);
        spec.varied = self.varied.iter().map(|value| leak(value)).collect::<Vec<_>>().leak();
        Box::leak(spec.into())
    }
}

fn leak(text: &str) -> &'static str {
    String::from(text).leak()
}

fn docs_above(line: u32, text: &str) -> String {
    let mut docs = String::new();
    for (_, text) in (1..line).zip(text.lines()) {
        match text.trim_start().strip_prefix("///") {
            Some(words) => docs += words,
            None => docs.clear(),
        }
    }
    docs
}
