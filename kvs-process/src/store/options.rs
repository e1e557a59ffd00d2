//! Gets and sets the options of a configuration by name, for the playground's form, URLs and schedules.
//!
//! A configuration consists of components, such as its protocol, its links and its disks. Each component declares its
//! own options with [`options!`](crate::options!). This module joins them into one flat list, using the table
//! [`COMPONENTS`], and hides the options that don't apply to the store.

use alloc::string::{String, ToString};
use alloc::vec::Vec;

use super::component::sharding::ShardingOptions;
use super::{CausalityTracking, ClusterConfig, ConflictResolution, GivenNames, OptionError, Replication, Shards};
use crate::data::SortedMap;
use crate::options::{CLUSTER, Needs, OptionSpec, OptionType, OptionValue, Options, switched_off};
use crate::process::Mark;
use crate::routing::RoutingOptions;
use crate::routing::map::Placement;

/// Accessors for one component of a configuration. They return `None` if the store doesn't have the component.
pub(super) struct Component {
    pub(super) get: fn(&ClusterConfig) -> Option<&dyn Options>,
    pub(super) get_mut: fn(&mut ClusterConfig) -> Option<&mut dyn Options>,
}

/// An option with its current value, and the component that it belongs to.
pub(super) struct OptionEntry {
    pub(super) component: &'static Component,
    pub(super) option: &'static OptionSpec,
    pub(super) value: OptionValue,
}

/// Creates a [`Component`] whose accessors match a field of [`ClusterConfig`] against a pattern.
macro_rules! component {
    ($field:ident: $pattern:pat => $found:expr) => {
        Component {
            get: |config| match &config.$field {
                $pattern => Some($found),
                _ => None,
            },
            get_mut: |config| match &mut config.$field {
                $pattern => Some($found),
                _ => None,
            },
        }
    };
}

/// All components, in the order in which their options are listed.
#[expect(
    unreachable_patterns,
    reason = "each store has servers, clients, links, disks and processors"
)]
const COMPONENTS: &[Component] = &[
    Component {
        get: |config| Some(config),
        get_mut: |config| Some(config),
    },
    Component {
        get: |config| Some(&*config.values),
        get_mut: |config| Some(&mut *config.values),
    },
    component!(sharding: Some(options) => options),
    component!(sharding: Some(Shards { options, .. }) => options),
    component!(sharding: Some(Shards { moves, .. }) => moves),
    component!(
        sharding: Some(Shards { options: ShardingOptions { placement: Placement::Ring(ring), .. }, .. }) => ring
    ),
    Component {
        get: |config| Some(&*config.protocol),
        get_mut: |config| Some(&mut *config.protocol),
    },
    component!(server: options => options),
    component!(client: options => options),
    component!(links: options => options),
    component!(disks: options => options),
    component!(load: options => options),
];

impl ClusterConfig {
    /// The options that don't belong to a component.
    const OPTIONS: &[OptionSpec] = &[
        CLUSTER
            .named("replicas", "Replicas")
            .between(1, 1_000)
            .needs(Needs::SeveralCopies)
            .of_field::<u32>("How many servers store a copy of each key."),
        CLUSTER
            .named("clients", "Clients")
            .between(1, 8)
            .of_field::<u32>("How many clients send requests."),
        CLUSTER
            .named("routing", "Routing")
            .of_field::<RoutingOptions>("Which server a client contacts by default."),
    ];

    /// Returns the options that the store has, with their values.
    pub fn options(&self) -> impl Iterator<Item = (&'static OptionSpec, OptionValue)> {
        self.option_entries().map(|entry| (entry.option, entry.value))
    }

    /// Like [`options`](Self::options), but also returns the component of each option.
    pub(super) fn option_entries(&self) -> impl Iterator<Item = OptionEntry> {
        COMPONENTS.iter().flat_map(move |component| {
            let options = (component.get)(self);
            let specs = options.map(Options::specs).unwrap_or_default();
            specs
                .into_iter()
                .filter(move |option| self.has(option.needs))
                .filter_map(move |option| {
                    let value = options?.get(option.name)?;
                    Some(OptionEntry {
                        component,
                        option,
                        value,
                    })
                })
        })
    }

    /// Returns every option that the store's components declare, even if it doesn't apply to this store.
    pub(crate) fn declared_options(&self) -> impl Iterator<Item = &'static OptionSpec> {
        self.components().flat_map(Options::specs)
    }

    fn components(&self) -> impl Iterator<Item = &dyn Options> {
        COMPONENTS.iter().filter_map(|component| (component.get)(self))
    }

    /// Returns the value of an option, or `None` if the store does not have it.
    pub fn option(&self, name: &str) -> Option<OptionValue> {
        self.components().find_map(|options| {
            let value = options.get(name)?;
            let applies = options
                .specs()
                .iter()
                .any(|option| option.name == name && self.has(option.needs));
            applies.then_some(value)
        })
    }

    /// Returns the safety option that `mark` belongs to, if any. A node records such a mark when it skips a rule that
    /// is switched off.
    pub fn rule_of(&self, mark: Mark) -> Option<&'static OptionSpec> {
        self.options()
            .map(|(option, _)| option)
            .find(|option| option.mark == Some(mark))
    }

    /// Returns the safety rules that are switched off.
    pub fn rules_off(&self) -> Vec<&'static OptionSpec> {
        let mut rules = Vec::new();
        for options in self.components() {
            rules.extend(switched_off(options));
        }
        rules
    }

    /// Parses `text`, and sets the option `name` to that value. Any option that loses its effect as a result is reset
    /// to its default.
    ///
    /// # Errors
    ///
    /// Fails if the option is unknown or the value is invalid. The configuration is then unchanged.
    pub fn set(&mut self, name: &str, text: &str) -> Result<(), OptionError> {
        if name == GivenNames::OPTION {
            self.names = text.parse()?;
            return Ok(());
        }

        let OptionEntry {
            component,
            option,
            value: old_value,
        } = self
            .option_entries()
            .find(|entry| entry.option.name.eq_ignore_ascii_case(name))
            .ok_or_else(|| self.missing_option(name))?;
        let value = option.kind.parse(text).ok_or_else(|| OptionError::BadValue {
            name: option.name,
            expected: option.kind.to_string(),
            got: text.to_string(),
        })?;

        // Setting the same value again isn't harmless: choosing a storage engine resets that engine's own options.
        if value != old_value {
            self.change_option(component, option, value);
        }
        Ok(())
    }

    /// Stores a new value, and updates the number of servers and the other options to match.
    fn change_option(&mut self, component: &Component, option: &OptionSpec, value: OptionValue) {
        let old_without_copies = self.servers_without_copies();
        let old_entries: Vec<_> = self.option_entries().collect();
        let defaults = self.defaults();
        let effective_changes: Vec<_> = self
            .conditional_changes(&defaults)
            .filter(|change| self.has_effect(change.option))
            .collect();

        if let Some(options) = (component.get_mut)(self) {
            options.set(option.name, value);
        }
        if let Some(shards) = &self.sharding {
            self.protocol.set_replicas(shards.replicas);
        }

        // Unless the shards or the protocol dictate the number of servers, keep the number of replicas when a view
        // service or a spare is added or removed.
        let adjusted_servers = (self.servers + self.servers_without_copies()).saturating_sub(old_without_copies);
        self.servers = self
            .sharded_server_count()
            .or(self.membership().nodes)
            .unwrap_or(adjusted_servers);

        self.reset_hidden_options(&old_entries);
        self.reset_without_effect(&effective_changes);
    }

    /// Resets the options in `old_entries` that no longer apply. Otherwise they would keep values that are invisible in
    /// the playground, and missing from a shared URL.
    fn reset_hidden_options(&mut self, old_entries: &[OptionEntry]) {
        let defaults = self.with_defaults();
        for OptionEntry { component, option, .. } in old_entries {
            if self.has(option.needs) {
                continue;
            }
            let default = (component.get)(&defaults).and_then(|options| options.get(option.name));
            if let Some(options) = (component.get_mut)(self)
                && let Some(default) = default
            {
                options.set(option.name, default);
            }
        }
    }

    /// Returns the store's default configuration. If the store offers several protocols, uses the defaults of the
    /// currently selected protocol.
    pub(super) fn defaults(&self) -> Self {
        let mut defaults = self.with_defaults();
        if let Some(choice) = self.info().protocols
            && let Some(protocol) = (choice.protocol)(self.protocol.part().name)
        {
            defaults.protocol = protocol;
        }
        defaults
    }

    fn missing_option(&self, name: &str) -> OptionError {
        OptionError::Unknown {
            name: name.to_string(),
            store: self.info().common_name(),
        }
    }

    /// Whether the store has what an option needs.
    fn has(&self, needs: Needs) -> bool {
        let has_shared_server = self.protocol.has_server_options();
        match needs {
            Needs::Component => true,
            Needs::Groups => self.has_groups(),
            Needs::NoGroups => !self.has_groups() && !self.has_fixed_shards(),
            Needs::MovingKeys => !self.has_fixed_shards(),
            Needs::SingleCopy => has_shared_server && self.replication() == Replication::None,
            Needs::SeveralCopies => self.replication() != Replication::None,
            Needs::Journal => has_shared_server && !self.acts_as_one_copy(),
            Needs::SharedServer => has_shared_server,
            Needs::MergedValues => self.values.merging().is_some(),
            Needs::Timestamps => self.conflict_resolution() == Some(ConflictResolution::Timestamp),
            Needs::Dots => self.causality_tracking() == Some(CausalityTracking::Dots),
            Needs::Dependencies => self.causality_tracking() == Some(CausalityTracking::Dependencies),
        }
    }

    /// Returns how many servers store no copy at first: the view service, the timestamp server and the spares.
    fn servers_without_copies(&self) -> u32 {
        let spares = self.membership().spares.unwrap_or(0);
        let has_service = self.has_view_service() || self.timestamp_server().is_some();
        if has_service { spares + 1 } else { spares }
    }

    /// Returns the options that differ from the store's defaults, with their values.
    pub fn changes(&self) -> impl Iterator<Item = (&'static OptionSpec, OptionValue)> {
        self.changes_since(&self.with_defaults())
    }

    /// Returns the options whose values differ from `other`, with their values in this configuration.
    pub fn changes_since<'a>(
        &'a self,
        other: &Self,
    ) -> impl Iterator<Item = (&'static OptionSpec, OptionValue)> + use<'a> {
        let before: Vec<_> = other.options().map(|(option, value)| (option.name, value)).collect();
        self.options()
            .filter(move |(option, value)| !before.contains(&(option.name, *value)))
    }
}

/// The top-level options, which form the first entry of `COMPONENTS`.
impl Options for ClusterConfig {
    fn specs(&self) -> Vec<&'static OptionSpec> {
        Self::OPTIONS
            .iter()
            .chain(self.info().protocols.map(|choice| &choice.option))
            .collect()
    }

    fn get(&self, option: &str) -> Option<OptionValue> {
        match option {
            "replicas" if self.sharding.is_none() && self.membership().nodes.is_none() => {
                Some(self.servers.saturating_sub(self.servers_without_copies()).to_value())
            }
            "clients" => Some(self.clients.to_value()),
            "routing" if self.has(Needs::SeveralCopies) || self.has_views() => Some(self.routing.to_value()),
            _ => {
                let choice = self.info().protocols?;
                (choice.option.name == option).then(|| OptionValue::Choice(self.protocol.part().name))
            }
        }
    }

    fn set(&mut self, option: &str, value: OptionValue) {
        match (option, value) {
            ("replicas", OptionValue::Count(replicas)) => self.servers = replicas + self.servers_without_copies(),
            ("clients", OptionValue::Count(clients)) => self.clients = clients,
            ("routing", value) => self.routing = RoutingOptions::from_value(value).unwrap_or(self.routing),
            (_, OptionValue::Choice(name)) => {
                if let Some(choice) = self.info().protocols
                    && choice.option.name == option
                    && let Some(protocol) = (choice.protocol)(name)
                {
                    self.protocol = protocol;
                }
            }
            _ => {}
        }
    }
}

/// Tracks the options that a user has given, to detect options that are repeated or that override each other.
#[derive(Clone, Debug, Default)]
pub struct DistinctOptions(SortedMap<String, String>);

impl DistinctOptions {
    /// Records an option. Fails if the same name was recorded before, ignoring case.
    pub fn record(&mut self, name: &str, value: &str) -> Result<(), OptionError> {
        /// Names and values are truncated to this length, because error messages quote them.
        const CHARS_MAX: usize = 40;

        let second: String = value.chars().take(CHARS_MAX).collect();
        match self.0.insert(name.to_ascii_lowercase(), second.clone()) {
            None => Ok(()),
            Some(first) => Err(OptionError::Twice {
                name: name.chars().take(CHARS_MAX).collect(),
                first,
                second,
            }),
        }
    }

    /// Checks that each recorded option still has its given value, after all of them were applied to `config`.
    ///
    /// A later option may have reset an earlier option. Rejecting that ensures that the same options never produce
    /// different stores, depending on their order.
    pub fn check_effects(&self, config: &ClusterConfig) -> Result<(), OptionError> {
        for (name, text) in self.0.iter() {
            if name == GivenNames::OPTION {
                continue;
            }
            let Some((option, value)) = config.options().find(|(option, _)| option.name == *name) else {
                return Err(config.missing_option(name));
            };
            if option.kind.parse(text) != Some(value) {
                // If the option was reset because it has no effect, report that as the more specific error.
                config.check_effect(option)?;
                return Err(OptionError::Replaced {
                    name: option.name,
                    given: text.clone(),
                    now: value.to_string(),
                });
            }
        }
        Ok(())
    }
}
