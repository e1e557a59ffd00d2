//! Refuses options that would have no effect. If `leases-bind=off` were accepted without leases, a search that finds
//! nothing would suggest that the rule isn't needed.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use super::options::Component;
use super::{ClusterConfig, OptionError};
use crate::options::{Condition, OptionSpec, OptionValue};

/// An option that has conditions, and that differs from its default.
pub(super) struct ConditionalChange {
    component: &'static Component,
    pub(super) option: &'static OptionSpec,
    default: OptionValue,
}

impl ClusterConfig {
    /// Whether the other options let this one have an effect.
    pub fn has_effect(&self, option: &OptionSpec) -> bool {
        self.unmet(option).is_none()
    }

    /// Checks that each option that differs from its default has an effect.
    pub(super) fn validate_effects(&self) -> Result<(), OptionError> {
        self.conditional_changes(&self.defaults()).try_for_each(|change| self.check_effect(change.option))
    }

    pub(super) fn check_effect(&self, option: &OptionSpec) -> Result<(), OptionError> {
        let Some(condition) = self.unmet(option) else { return Ok(()) };
        Err(OptionError::NoEffect { name: option.name, needs: self.describe(condition) })
    }

    pub(super) fn conditional_changes(&self, defaults: &Self) -> impl Iterator<Item = ConditionalChange> {
        self.settings().filter(|(_, option, _)| !option.only_with.is_empty()).filter_map(
            |(component, option, value)| {
                let default = (component.get)(defaults)?.get(option.name)?;
                (value != default).then_some(ConditionalChange { component, option, default })
            },
        )
    }

    /// Undoes those of the changes that have no effect now.
    pub(super) fn reset_without_effect(&mut self, changes: &[ConditionalChange]) {
        for ConditionalChange { component, option, default } in changes {
            if !self.has_effect(option)
                && let Some(options) = (component.get_mut)(self)
            {
                options.set(option.name, *default);
            }
        }
    }

    /// Returns the first condition of an option that is not met.
    pub(super) fn unmet(&self, option: &OptionSpec) -> Option<Condition> {
        option.only_with.iter().copied().find(|condition| self.meets(*condition) == Some(false))
    }

    /// Whether a condition is met. None if the store has none of the options that it names.
    fn meets(&self, condition: Condition) -> Option<bool> {
        let is = |name: &str, text| {
            let (option, value) = self.options().find(|(option, _)| option.name == name)?;
            Some(option.kind.parse(text) == Some(value))
        };
        match condition {
            Condition::Is(name, text) => is(name, text),
            Condition::IsNot(name, text) => is(name, text).map(|is| !is),
            Condition::Has(name) => self.option(name).map(|_| true),
            Condition::Any(conditions) => conditions.iter().filter_map(|condition| self.meets(*condition)).max(),
        }
    }

    /// Describes a condition, without the options that this store doesn't have.
    fn describe(&self, condition: Condition) -> String {
        let Condition::Any(conditions) = condition else { return condition.to_string() };
        let possible = conditions.iter().filter(|condition| self.meets(**condition).is_some());
        possible.map(ToString::to_string).collect::<Vec<_>>().join(" or ")
    }
}
