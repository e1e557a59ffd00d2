//! The options with which interpreted servers are built: the program to run, and the store's own options and rules.

use alloc::vec::Vec;

use kvs_process::options::{OptionSpec, OptionValue, Options};

use super::code::Describer;
use super::encoding::decode;
use super::program::Program;
use crate::value::Value;

/// The configuration that all interpreted servers of a cluster share.
pub(super) struct InterpretedOptions {
    pub(super) program: Program,
    /// The value that `cx.options()` returns to the interpreted code.
    pub(super) value: Value,
    /// The store's safety rules, in declaration order.
    pub(super) rules: Vec<RuleSwitch>,
}

impl InterpretedOptions {
    pub(super) fn new(program: &Program, protocol: &dyn Options) -> Self {
        let layout = &program.code.options;
        let value = match &program.code.describer {
            Describer::Compiled(compiled) => decode(layout, &compiled.encode_options(protocol)).unwrap_or(Value::UNSET),
            Describer::File(hooks) => hooks.options_value(layout, protocol),
        };
        let specs = match &program.code.describer {
            Describer::Compiled(compiled) => compiled.rules().iter().map(Some).collect(),
            Describer::File(hooks) => hooks.rule_specs(protocol),
        };
        let is_on = |spec: &OptionSpec| protocol.get(spec.name) != Some(OptionValue::Switch(false));
        let rules = specs
            .into_iter()
            .map(|spec| RuleSwitch {
                spec,
                is_on: spec.is_none_or(is_on),
            })
            .collect();
        Self {
            program: program.clone(),
            value,
            rules,
        }
    }
}

/// The setting of a safety rule, which the reader can turn off to see what breaks.
pub(super) struct RuleSwitch {
    /// The option that turns the rule off, or `None` if the rule is always on.
    pub(super) spec: Option<&'static OptionSpec>,
    pub(super) is_on: bool,
}
