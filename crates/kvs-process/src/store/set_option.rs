//! [`ClusterConfig::set`], which changes one option, and updates everything that depends on it.
//!
//! A new value can change how many servers the cluster needs. It can also make other options irrelevant, in two ways:
//!
//! - An option is *hidden* if the store no longer has the feature that it [needs](crate::options::Needs).
//! - An option is *ineffective* if its [conditions](crate::options::Condition) are no longer met. For example,
//!   `sync-before-reply` has no effect after `journal=off`.
//!
//! In both cases, the option is reset to its default.

use alloc::string::ToString;
use alloc::vec::Vec;

use super::conditions::ConditionalOverride;
use super::options::OptionEntry;
use super::{ClusterConfig, GivenNames, OptionError};
use crate::options::OptionValue;

impl ClusterConfig {
    /// Parses `text`, and sets the option `name` to that value. Any option that loses its effect as a result is reset
    /// to its default.
    ///
    /// # Errors
    ///
    /// Fails if the option is unknown or the value is invalid. The configuration is then unchanged.
    pub fn set(&mut self, name: &str, text: &str) -> Result<(), OptionError> {
        // Node names are free-form text, which an `OptionValue` can't hold, so they aren't in the list of options.
        if name == GivenNames::OPTION {
            self.names = text.parse()?;
            return Ok(());
        }

        let entry = self
            .option_entries()
            .find(|entry| entry.option.name.eq_ignore_ascii_case(name))
            .ok_or_else(|| self.unknown_option_error(name))?;
        let option = entry.option;
        let value = option.kind.parse(text).ok_or_else(|| OptionError::BadValue {
            name: option.name,
            expected: option.kind.to_string(),
            got: text.to_string(),
        })?;

        // Skip the change if the option already has this value, because setting it again can have side effects. For
        // example, choosing a storage engine resets that engine's own options.
        if value != entry.value {
            self.change_option(&entry, value);
        }
        Ok(())
    }

    fn change_option(&mut self, entry: &OptionEntry, value: OptionValue) {
        let before = BeforeChange::capture(self);
        entry.component.write(self, entry.option.name, value);

        self.update_server_count(&before);
        self.reset_hidden_options(&before);
        // Do this last: whether an option has an effect depends on the values of other options, which the calls above
        // can change.
        self.reset_ineffective_options(&before);
    }

    fn update_server_count(&mut self, before: &BeforeChange) {
        // Tell the protocol the number of replicas first, because `membership()`, which is used below, can depend on
        // it.
        if let Some(shards) = &self.sharding {
            self.protocol.set_replicas(shards.replicas);
        }

        let required_servers = self.sharded_server_count().or(self.membership().nodes);
        self.servers = match required_servers {
            Some(servers) => servers,
            // Keep the number of replicas the same when a view service or a spare is added or removed.
            None => (self.servers + self.servers_without_copies()).saturating_sub(before.servers_without_copies),
        };
    }

    /// Resets the options that no longer apply to the store after the change. Otherwise they would keep values that are
    /// invisible in the playground, and missing from a shared URL.
    fn reset_hidden_options(&mut self, before: &BeforeChange) {
        let defaults = self.store_defaults();
        for OptionEntry { component, option, .. } in &before.visible_options {
            if !self.provides(option.needs)
                && let Some(default) = component.read(&defaults, option.name)
            {
                component.write(self, option.name, default);
            }
        }
    }

    /// Resets the options that the change has made ineffective. Otherwise [`validate`](Self::validate) would reject
    /// them.
    fn reset_ineffective_options(&mut self, before: &BeforeChange) {
        for overridden in &before.effective_overrides {
            if !self.has_effect(overridden.option) {
                overridden.reset(self);
            }
        }
    }
}

/// Facts about a configuration, captured just before an option is changed. They are used afterward to tell what else
/// the change has affected.
struct BeforeChange {
    /// The number of spares, plus the view service or timestamp server.
    servers_without_copies: u32,
    visible_options: Vec<OptionEntry>,
    /// The options that differed from their defaults, and whose conditions were met.
    ///
    /// An option whose conditions were already unmet is not listed, so it isn't reset. Options are set one at a time,
    /// and the option that it depends on may still be set later.
    effective_overrides: Vec<ConditionalOverride>,
}

impl BeforeChange {
    fn capture(config: &ClusterConfig) -> Self {
        Self {
            servers_without_copies: config.servers_without_copies(),
            visible_options: config.option_entries().collect(),
            effective_overrides: config
                .conditional_overrides()
                .filter(|overridden| config.has_effect(overridden.option))
                .collect(),
        }
    }
}
