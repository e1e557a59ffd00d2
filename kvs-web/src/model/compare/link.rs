//! Links to a comparison of stores under a fault scenario.
//!
//! An example is `compare?scenario=partition&seed=3&store=replicated&replicas=5&store=raft&at=4.2s`. The parameters
//! `scenario`, `seed` and `at` apply to the whole comparison. Each `store` adds a store, and any other parameter is an
//! option of the store before it.

use std::fmt::Write;

use kvs_lesson::share;
use kvs_process::options::{OptionKind, OptionSpec, OptionValue, parse_span};
use kvs_process::store::{Catalog, ClusterConfig, DistinctOptions, OptionError, Store};
use kvs_process::time::Time;
use kvs_sim::Recording;
use kvs_sim::explore::{FaultScenario, ScenarioInputs};

use super::lanes::TITLE_SEPARATOR;

/// The part of a link before the `?`.
const PAGE_NAME: &str = "compare";
/// The stores that are compared if a link names none.
const DEFAULT_STORES: [&str; 3] = ["replicated", "primary-backup", "raft"];
/// The most characters of an invalid parameter that an error message quotes.
const QUOTED_CHARS_MAX: usize = 30;
/// The maximum number of servers per store. The pictures in a comparison are too small to show more.
const SERVERS_MAX: u32 = 24;

/// The reason why a link is invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ComparisonError {
    /// The link is too long.
    #[error("This link is too long. Here is the default comparison instead.")]
    TooLong,
    /// This parameter is malformed, or is a store's option that comes before the first `store`.
    #[error("The part `{0}` of this link is invalid. Here is the default comparison instead.")]
    BadParameter(String),
    /// The fault scenario is unknown.
    #[error("This link names an unknown fault scenario ({0}). Here is the default comparison instead.")]
    UnknownScenario(String),
    /// The store is unknown.
    #[error("This link names an unknown store ({0}). Here is the default comparison instead.")]
    UnknownStore(String),
    /// An option is invalid.
    #[error("This link has an invalid option: {0}. Here is the default comparison instead.")]
    Option(#[from] OptionError),
    /// There are too few or too many stores.
    #[error("You can compare two to six stores, and this link names {0}. Here is the default comparison instead.")]
    Stores(usize),
    /// A store has too many servers.
    #[error(
        "A comparison supports at most {SERVERS_MAX} servers per store, and this link needs {0}. Here is the default \
         comparison instead."
    )]
    TooLarge(u32),
}

/// A comparison of stores under a fault scenario.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ComparisonLink {
    /// The kind of fault scenario.
    pub scenario: FaultScenario,
    /// The random seed.
    pub seed: u64,
    /// The stores, two to six.
    pub stores: Vec<ClusterConfig>,
    /// The time to show.
    pub at: Time,
}

impl ComparisonLink {
    /// Minimum number of stores.
    pub const STORES_MIN: usize = 2;
    /// Maximum number of stores.
    pub const STORES_MAX: usize = 6;

    /// Returns a comparison of three well-known stores under the default scenario.
    pub fn with_defaults(catalog: &Catalog) -> Self {
        let mut stores: Vec<_> = DEFAULT_STORES
            .into_iter()
            .filter_map(|name| catalog.find(name))
            .map(|store| store.config())
            .collect();
        // A custom catalog may lack the default stores. In that case, compare its first two stores, or its only store
        // with itself.
        if stores.len() < Self::STORES_MIN {
            stores = catalog
                .stores()
                .iter()
                .cycle()
                .take(Self::STORES_MIN)
                .map(Store::config)
                .collect();
        }
        Self {
            scenario: FaultScenario::default(),
            seed: 1,
            stores,
            at: Time::ZERO,
        }
    }

    /// Returns a comparison of the store in `config` with two default stores, under the default scenario. If `config`
    /// has too many servers, returns the default comparison instead.
    pub fn with_store(config: &ClusterConfig, catalog: &Catalog) -> Self {
        let mut link = Self::with_defaults(catalog);
        if config.servers <= SERVERS_MAX {
            link.stores.retain(|other| other.name() != config.name());
            link.stores.insert(0, config.clone());
            link.stores.truncate(DEFAULT_STORES.len());
        }
        link
    }

    /// Whether an address fragment is a link to a comparison.
    pub fn is_comparison(fragment: &str) -> bool {
        fragment.split('?').next() == Some(PAGE_NAME)
    }

    /// Returns the address fragment, without `#`.
    pub fn encode(&self) -> String {
        let mut text = format!("{PAGE_NAME}?scenario={}&seed={}", self.scenario.name(), self.seed);
        let mut add = |name: &str, value: &str| {
            // Writing to a string does not fail.
            let _infallible = write!(text, "&{name}={}", value.replace('%', "%25"));
        };
        if self.at > Time::ZERO {
            add("at", &self.at.to_string());
        }
        for store in &self.stores {
            add("store", store.name());
            for (option, value) in store.changes_since(&store.store_defaults()) {
                add(option.name, &value.to_string());
            }
        }
        text
    }

    /// Parses an untrusted address fragment. Missing parameters are taken from [`Self::with_defaults`].
    pub fn decode(fragment: &str, catalog: &Catalog) -> Result<Self, ComparisonError> {
        if fragment.len() > share::LENGTH_MAX {
            return Err(ComparisonError::TooLong);
        }

        let query = fragment.split_once('?').map_or("", |(_, query)| query);
        let mut link = Self::parse_query(query, catalog)?;
        if link.stores.is_empty() {
            link.stores = Self::with_defaults(catalog).stores;
        }
        link.validate_stores()?;
        link.at = link.at.min(Self::horizon());
        Ok(link)
    }

    fn parse_query(query: &str, catalog: &Catalog) -> Result<Self, ComparisonError> {
        let mut link = Self {
            stores: Vec::new(),
            ..Self::with_defaults(catalog)
        };
        // A parameter may not be repeated, but different stores may set the same option.
        let mut link_parameters = DistinctOptions::default();
        let mut store_options = Vec::new();

        for parameter in query.split('&').filter(|parameter| !parameter.is_empty()) {
            let bad_parameter = || ComparisonError::BadParameter(shorten(parameter));
            let (name, value) = parameter.split_once('=').ok_or_else(bad_parameter)?;
            let value = value.replace("%25", "%");
            match name {
                "scenario" => {
                    link_parameters.record(name, &value)?;
                    link.scenario = FaultScenario::from_name(&value)
                        .ok_or_else(|| ComparisonError::UnknownScenario(shorten(&value)))?;
                }
                "seed" => {
                    link_parameters.record(name, &value)?;
                    link.seed = value.parse().map_err(|_| bad_parameter())?;
                }
                "at" => {
                    link_parameters.record(name, &value)?;
                    link.at = Time::ZERO + parse_span(&value).ok_or_else(bad_parameter)?;
                }
                "store" => {
                    let store = catalog
                        .find(&value)
                        .ok_or_else(|| ComparisonError::UnknownStore(shorten(&value)))?;
                    link.stores.push(store.config());
                    store_options.push(DistinctOptions::default());
                }
                option => {
                    store_options
                        .last_mut()
                        .ok_or_else(bad_parameter)?
                        .record(option, &value)?;
                    link.stores.last_mut().ok_or_else(bad_parameter)?.set(option, &value)?;
                }
            }
        }

        for (options, store) in store_options.iter().zip(&link.stores) {
            options.check_effects(store)?;
        }
        Ok(link)
    }

    fn validate_stores(&self) -> Result<(), ComparisonError> {
        if !(Self::STORES_MIN..=Self::STORES_MAX).contains(&self.stores.len()) {
            return Err(ComparisonError::Stores(self.stores.len()));
        }
        for store in &self.stores {
            store.validate()?;
            if store.servers > SERVERS_MAX {
                return Err(ComparisonError::TooLarge(store.servers));
            }
        }
        Ok(())
    }

    /// The time at which all runs end.
    pub fn horizon() -> Time {
        Time::ZERO + ScenarioInputs::LENGTH
    }

    /// Returns the requests and faults that every store gets.
    pub fn scenario_inputs(&self) -> ScenarioInputs {
        ScenarioInputs::new(self.scenario, self.seed)
    }

    /// Returns a title and a run for each store.
    pub fn runs(&self) -> Vec<(String, Recording)> {
        let inputs = self.scenario_inputs();
        self.stores
            .iter()
            .map(|store| (title(store, &self.stores), inputs.recording(store)))
            .collect()
    }
}

/// Shortens a value for an error message.
fn shorten(text: &str) -> String {
    text.chars().take(QUOTED_CHARS_MAX).collect()
}

/// Returns the title of a store in a comparison. If `all` has other configurations of the same store, the title names
/// the options that set this one apart. Otherwise it names the options that differ from the defaults.
pub(crate) fn title(config: &ClusterConfig, all: &[ClusterConfig]) -> String {
    let others: Vec<&ClusterConfig> = all
        .iter()
        .filter(|other| other.name() == config.name() && *other != config)
        .collect();
    let details = if others.is_empty() {
        let changed: Vec<_> = config.changes_since(&config.store_defaults()).collect();
        list_options(&changed)
    } else {
        describe_differences(config, &others)
    };

    let store = config.info().title;
    if details.is_empty() {
        store.into()
    } else {
        format!("{store}{TITLE_SEPARATOR}{details}")
    }
}

/// Names the options in which `config` differs from any of the `others`.
fn describe_differences(config: &ClusterConfig, others: &[&ClusterConfig]) -> String {
    let mut differences = Vec::new();
    for (option, value) in config.options() {
        let mut other_values = others.iter().filter_map(|other| other.option(option.name));
        if other_values.any(|other_value| other_value != value) {
            differences.push((option, value));
        }
    }

    // If the only difference is a multiple-choice option, the label of the chosen value says enough.
    if let [(option, OptionValue::Choice(name))] = differences[..]
        && let OptionKind::Choice(labels) = option.kind
    {
        let chosen = labels.iter().find(|(known, _)| *known == name);
        return chosen.map_or(name, |(_, label)| *label).to_owned();
    }
    list_options(&differences)
}

/// Formats options as in `replicas=5, loss=10%`.
fn list_options(options: &[(&OptionSpec, OptionValue)]) -> String {
    let pairs: Vec<_> = options
        .iter()
        .map(|(option, value)| format!("{}={value}", option.name))
        .collect();
    pairs.join(", ")
}
