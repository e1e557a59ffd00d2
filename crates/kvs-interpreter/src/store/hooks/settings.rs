//! The methods of [`FileHooks`] that connect the `rules!` and `options!` of a standalone file to the simulator.
//!
//! The interpreter doesn't expand these macros; it parses each entry into a [`SettingDecl`]. This module does the work
//! of the expansion: it builds an [`OptionSpec`] for each entry, and assembles the options' current values into the
//! file's `Options` type.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::options::{OptionSpec, OptionValue, Options, option, switch};
use kvs_process::process::Mark;
use kvs_process::time::Span;

use super::FileHooks;
use crate::error::Result;
use crate::layout::Layout;
use crate::store::encoding::newtype;
use crate::syntax::SettingDecl;
use crate::value::Value;

impl FileHooks {
    fn rule_settings(&self) -> impl Iterator<Item = &SettingDecl> {
        self.settings.iter().filter(|setting| setting.field.is_none())
    }

    fn option_for_field(&self, field: &str) -> Option<&SettingDecl> {
        self.settings
            .iter()
            .find(|setting| setting.field.as_deref() == Some(field))
    }

    /// Returns the rules and options that the type `options` contains, in the order of its fields.
    pub(crate) fn settings_of(&self, options: &Layout) -> Result<Vec<&SettingDecl>> {
        let Layout::Struct(options) = options else {
            return Err(self
                .composition
                .at
                .error("`Options` must be `()`, a `RuleSet`, or a struct of `options!`"));
        };
        if options.name == "RuleSet" {
            return Ok(self.rule_settings().collect());
        }

        let mut settings = Vec::new();
        for field in &options.fields {
            match self.option_for_field(&field.name) {
                Some(option) => settings.push(option),
                // A field that isn't an option itself must be a `RuleSet` or a nested struct of options.
                None => settings.extend(self.settings_of(&field.layout)?),
            }
        }
        Ok(settings)
    }

    /// For each of the file's rules, returns the option that turns it on or off, or `None` if the rule isn't part of
    /// the file's `Options` type.
    pub(in crate::store) fn rule_specs(&self, protocol: &dyn Options) -> Vec<Option<&'static OptionSpec>> {
        let specs = protocol.specs();
        self.rule_settings()
            .map(|rule| specs.iter().copied().find(|spec| spec.name == rule.name))
            .collect()
    }

    /// Builds the value that `cx.options()` returns, from the current option values in `protocol`.
    pub(in crate::store) fn options_value(&self, layout: &Layout, protocol: &dyn Options) -> Value {
        let Layout::Struct(options) = layout else {
            return Value::UNSET;
        };
        if options.name == "RuleSet" {
            return self.rule_set_value(protocol);
        }

        let fields = options.fields.iter().map(|field| {
            match self
                .option_for_field(&field.name)
                .and_then(|option| protocol.get(&option.name))
            {
                Some(OptionValue::Switch(is_on)) => is_on.into(),
                Some(OptionValue::Count(count)) => Value::Number(count.into()),
                Some(OptionValue::Span(span)) => newtype(span.as_us()),
                _ => self.options_value(&field.layout, protocol),
            }
        });
        Value::data(0, fields.collect())
    }

    /// Builds a `RuleSet`, which is a bit mask of the rules that are turned off.
    fn rule_set_value(&self, protocol: &dyn Options) -> Value {
        let mut rules_off = 0;
        for (rule, bit) in self.rule_settings().zip(0..u64::BITS) {
            if protocol.get(&rule.name) == Some(OptionValue::Switch(false)) {
                rules_off |= 1 << bit;
            }
        }
        newtype(rules_off)
    }
}

impl SettingDecl {
    /// Builds the `OptionSpec` for this rule or option, and leaks it to get a `'static` reference. `text` is the file's
    /// source, whose doc comment for the setting becomes the help text.
    pub(crate) fn leak_spec(&self, text: &str) -> &'static OptionSpec {
        let name = leak(&self.name);
        let label = leak(&self.label);
        let help = leak(&docs_above(self.line, text));

        let (min, max) = self.range.unwrap_or((0, u32::MAX));
        let plain = option(name, label).between(min, max);
        let mut spec = match (&self.mark, self.default) {
            // A setting with a `mark` is a rule. The mark is the note that says what a server did because the rule was
            // off.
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

/// Returns the doc comment directly above `line`, which counts from 1.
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
