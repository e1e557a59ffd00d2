//! The methods of [`ClusterConfig`] that evaluate the [`Condition`]s under which an option has an effect.
//!
//! Changing an option that has no effect is an error, because it would mislead the user. Suppose that the safety rule
//! `heed-leader` could be switched off in a store that doesn't use leases. A search would find no failure, which would
//! wrongly suggest that the rule isn't needed.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use super::config_component::Component;
use super::{ClusterConfig, OptionError};
use crate::options::{Condition, OptionSpec, OptionValue};
use crate::store::environment::DISK_IN_USE;

/// An option that has been changed from its default, and that only has an effect if other options meet certain
/// conditions.
pub(super) struct ConditionalOverride {
    component: Component,
    pub(super) option: &'static OptionSpec,
    default: OptionValue,
}

impl ConditionalOverride {
    /// Sets the option back to its default.
    pub(super) fn reset(&self, config: &mut ClusterConfig) {
        self.component.write(config, self.option.name, self.default);
    }
}

impl ClusterConfig {
    /// Whether `option` has an effect, given the current values of the other options.
    pub fn has_effect(&self, option: &OptionSpec) -> bool {
        self.first_unmet_condition(option).is_none()
    }

    /// Whether servers may write to their disks. If the options rule that out, the options of disks have no effect.
    pub fn may_use_disks(&self) -> bool {
        DISK_IN_USE
            .iter()
            .all(|condition| self.meets(*condition) != Some(false))
    }

    /// Checks that each option that differs from its default has an effect.
    pub(super) fn validate_effects(&self) -> Result<(), OptionError> {
        self.conditional_overrides()
            .try_for_each(|overridden| self.check_effect(overridden.option))
    }

    pub(super) fn check_effect(&self, option: &OptionSpec) -> Result<(), OptionError> {
        match self.first_unmet_condition(option) {
            Some(condition) => Err(OptionError::NoEffect {
                name: option.name,
                needs: self.describe_condition(condition),
            }),
            None => Ok(()),
        }
    }

    /// Returns the options that have been changed from their defaults, and whose effect depends on other options.
    pub(super) fn conditional_overrides(&self) -> impl Iterator<Item = ConditionalOverride> {
        let defaults = self.defaults_for_selected_protocol();
        self.option_entries()
            .filter(|entry| !entry.option.only_with.is_empty())
            .filter_map(move |entry| {
                let default = entry.component.read(&defaults, entry.option.name)?;
                (entry.value != default).then_some(ConditionalOverride {
                    component: entry.component,
                    option: entry.option,
                    default,
                })
            })
    }

    /// Returns the store's default configuration. If the store offers several protocols, uses the defaults of the
    /// currently selected protocol.
    fn defaults_for_selected_protocol(&self) -> Self {
        let mut defaults = self.store_defaults();
        if let Some(choice) = self.info().protocols
            && let Some(protocol) = (choice.protocol)(self.protocol.part().name)
        {
            defaults.protocol = protocol;
        }
        defaults
    }

    fn first_unmet_condition(&self, option: &OptionSpec) -> Option<Condition> {
        option
            .only_with
            .iter()
            .copied()
            .find(|condition| self.meets(*condition) == Some(false))
    }

    /// Whether a condition is met. Returns `None` if the store has none of the options that the condition refers to.
    fn meets(&self, condition: Condition) -> Option<bool> {
        match condition {
            Condition::Is(name, text) => self.option_equals(name, text),
            Condition::IsNot(name, text) => self.option_equals(name, text).map(|is_equal| !is_equal),
            Condition::Has(name) => self.option(name).map(|_| true),
            Condition::Any(conditions) => conditions
                .iter()
                .filter_map(|condition| self.meets(*condition))
                .reduce(|a, b| a || b),
        }
    }

    /// Whether the option `name` has the value written as `text`. Returns `None` if the store has no such option.
    fn option_equals(&self, name: &str, text: &str) -> Option<bool> {
        let (option, value) = self.options().find(|(option, _)| option.name == name)?;
        Some(option.kind.parse(text) == Some(value))
    }

    /// Describes a condition for an error message, omitting alternatives that this store doesn't offer.
    fn describe_condition(&self, condition: Condition) -> String {
        let Condition::Any(conditions) = condition else {
            return condition.to_string();
        };
        let alternatives: Vec<String> = conditions
            .iter()
            .filter(|condition| self.meets(**condition).is_some())
            .map(ToString::to_string)
            .collect();
        alternatives.join(" or ")
    }
}
