//! Evaluates the [`Condition`]s under which an option has an effect.
//!
//! Changing an option that has no effect is an error, because it would mislead the user. Suppose that the safety rule
//! `leases-bind` could be switched off in a store that doesn't use leases. A search would find no failure, which would
//! wrongly suggest that the rule isn't needed.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use super::options::{Component, OptionEntry};
use super::{ClusterConfig, OptionError};
use crate::options::{Condition, OptionSpec, OptionValue};

/// An option that has conditions, and that differs from its default.
pub(super) struct ConditionalChange {
    component: &'static Component,
    pub(super) option: &'static OptionSpec,
    default: OptionValue,
}

impl ClusterConfig {
    /// Whether `option` has an effect, given the current values of the other options.
    pub fn has_effect(&self, option: &OptionSpec) -> bool {
        self.first_unmet_condition(option).is_none()
    }

    /// Checks that each option that differs from its default has an effect.
    pub(super) fn validate_effects(&self) -> Result<(), OptionError> {
        self.conditional_changes(&self.defaults())
            .try_for_each(|change| self.check_effect(change.option))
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

    /// Returns the options that have conditions, and whose values differ from `defaults`.
    pub(super) fn conditional_changes(&self, defaults: &Self) -> impl Iterator<Item = ConditionalChange> {
        self.option_entries().filter_map(
            |OptionEntry {
                 component,
                 option,
                 value,
             }| {
                if option.only_with.is_empty() {
                    return None;
                }
                let default = (component.get)(defaults)?.get(option.name)?;
                (value != default).then_some(ConditionalChange {
                    component,
                    option,
                    default,
                })
            },
        )
    }

    /// Resets each option in `changes` to its default if the option no longer has an effect.
    pub(super) fn reset_without_effect(&mut self, changes: &[ConditionalChange]) {
        for ConditionalChange {
            component,
            option,
            default,
        } in changes
        {
            if !self.has_effect(option)
                && let Some(options) = (component.get_mut)(self)
            {
                options.set(option.name, *default);
            }
        }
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
