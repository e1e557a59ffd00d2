//! The methods of [`ClusterConfig`] that list and read its options, for the playground's form, URLs and schedules.
//!
//! Each [`Component`] of a configuration, such as its protocol or its disks, declares its own options. This module
//! joins them into one flat list, and hides the options that don't apply to the store. To change an option, see
//! [`ClusterConfig::set`].

use alloc::string::ToString;
use alloc::vec::Vec;

use super::config_component::Component;
use super::{CausalityTracking, ClusterConfig, ConflictResolution, OptionError, Replication};
use crate::options::{Needs, OptionSpec, OptionValue, Options, switched_off};
use crate::process::Mark;

/// An option with its current value, and the component that it belongs to.
pub(super) struct OptionEntry {
    pub(super) component: Component,
    pub(super) option: &'static OptionSpec,
    pub(super) value: OptionValue,
}

impl ClusterConfig {
    /// Returns the options that the store has, with their values.
    pub fn options(&self) -> impl Iterator<Item = (&'static OptionSpec, OptionValue)> {
        self.option_entries().map(|entry| (entry.option, entry.value))
    }

    /// Returns the value of an option, or `None` if the store does not have it.
    pub fn option(&self, name: &str) -> Option<OptionValue> {
        // Listing a component's options allocates, so skip the components that don't know the name.
        Component::all()
            .filter(|component| component.read(self, name).is_some())
            .flat_map(|component| self.entries_of(component))
            .find(|entry| entry.option.name == name)
            .map(|entry| entry.value)
    }

    /// Returns the options that differ from the store's defaults, with their values.
    pub fn changes(&self) -> impl Iterator<Item = (&'static OptionSpec, OptionValue)> {
        self.changes_since(&self.store_defaults())
    }

    /// Returns the options whose values differ from `other`, with their values in this configuration.
    pub fn changes_since<'a>(
        &'a self,
        other: &Self,
    ) -> impl Iterator<Item = (&'static OptionSpec, OptionValue)> + use<'a> {
        let other_values: Vec<_> = other.options().map(|(option, value)| (option.name, value)).collect();
        self.options()
            .filter(move |(option, value)| !other_values.contains(&(option.name, *value)))
    }

    /// Returns the safety option that `mark` belongs to, if any. A node records an option's mark (a note on its step)
    /// when it skips a safety rule because that option is off.
    pub fn rule_of(&self, mark: Mark) -> Option<&'static OptionSpec> {
        self.options()
            .map(|(option, _)| option)
            .find(|option| option.mark == Some(mark))
    }

    /// Returns the safety rules that are switched off.
    pub fn rules_off(&self) -> Vec<&'static OptionSpec> {
        let mut rules = Vec::new();
        for options in self.component_options() {
            rules.extend(switched_off(options));
        }
        rules
    }

    /// Returns every option that the store's components declare, even if it doesn't apply to this store.
    pub(crate) fn declared_options(&self) -> impl Iterator<Item = &'static OptionSpec> {
        self.component_options().flat_map(Options::specs)
    }

    /// Like [`options`](Self::options), but also returns the component of each option.
    pub(super) fn option_entries(&self) -> impl Iterator<Item = OptionEntry> {
        Component::all().flat_map(|component| self.entries_of(component))
    }

    /// Returns the options of one component that apply to this store.
    fn entries_of(&self, component: Component) -> impl Iterator<Item = OptionEntry> {
        let declared = component.options(self).map(Options::specs).unwrap_or_default();
        declared
            .into_iter()
            .filter(|option| self.provides(option.needs))
            .filter_map(move |option| {
                let value = component.read(self, option.name)?;
                Some(OptionEntry {
                    component,
                    option,
                    value,
                })
            })
    }

    fn component_options(&self) -> impl Iterator<Item = &dyn Options> {
        Component::all().filter_map(|component| component.options(self))
    }

    /// Whether the store has the feature that an option needs. If not, the option is hidden.
    pub(super) fn provides(&self, needs: Needs) -> bool {
        let has_shared_server = self.protocol.has_server_options();
        match needs {
            Needs::Component => true,
            Needs::Groups => self.has_groups(),
            Needs::NoGroups => !self.has_groups() && !self.has_fixed_shards(),
            Needs::MovingKeys => !self.has_fixed_shards(),
            Needs::SeveralCopies => self.replication() != Replication::None,
            Needs::Journal => has_shared_server && !self.acts_as_one_copy(),
            Needs::SharedServer => has_shared_server,
            Needs::MergedValues => self.values.merging().is_some(),
            Needs::Timestamps => self.conflict_resolution() == Some(ConflictResolution::Timestamp),
            Needs::Dots => self.causality_tracking() == Some(CausalityTracking::Dots),
            Needs::Dependencies => self.causality_tracking() == Some(CausalityTracking::Dependencies),
        }
    }

    pub(super) fn unknown_option_error(&self, name: &str) -> OptionError {
        OptionError::Unknown {
            name: name.to_string(),
            store: self.info().common_name(),
        }
    }
}
