//! Links to a comparison of stores under a fault scenario.
//!
//! `compare?scenario=partition&seed=3&store=replicated&replicas=5&store=raft&at=4.2s`.
//!
//! Options belong to the `store` before them.

use std::fmt::Write;

use kvs_lesson::share;
use kvs_process::options::{OptionKind, OptionSpec, OptionValue, parse_span};
use kvs_process::store::{Catalog, ClusterConfig, DistinctOptions, OptionError, Store};
use kvs_process::time::Time;
use kvs_sim::Recording;
use kvs_sim::explore::{FaultScenario, ScenarioInputs};

use super::lanes::ASIDE;

/// The beginning of these links.
const NAME: &str = "compare";
/// Maximum number of servers per store. A small picture has no room for more.
const SERVERS_MAX: u32 = 24;

/// The reason why a link is invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ComparisonError {
    /// The link is too long.
    #[error("This link is too long. Here is the default comparison instead.")]
    TooLong,
    /// A part of the link is invalid.
    #[error("The part `{0}` of this link is invalid. Here is the default comparison instead.")]
    BadPart(String),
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
    pub fn usual(catalog: &Catalog) -> Self {
        let usual = ["replicated", "primary-backup", "raft"].into_iter().filter_map(|name| catalog.find(name));
        let mut stores: Vec<_> = usual.map(|store| store.page_config()).collect();
        if stores.len() < Self::STORES_MIN {
            stores = catalog.stores().iter().cycle().take(Self::STORES_MIN).map(Store::page_config).collect();
        }
        Self { scenario: FaultScenario::default(), seed: 1, stores, at: Time::ZERO }
    }

    /// Returns a comparison of a store with two others under the default scenario. If the store has too many servers,
    /// returns the default comparison without it.
    pub fn with(config: &ClusterConfig, catalog: &Catalog) -> Self {
        let mut link = Self::usual(catalog);
        if config.servers <= SERVERS_MAX {
            link.stores.retain(|other| other.name() != config.name());
            link.stores.insert(0, config.clone());
            link.stores.truncate(3);
        }
        link
    }

    /// Whether an address fragment is a link to a comparison.
    pub fn is_one(fragment: &str) -> bool {
        fragment.split('?').next() == Some(NAME)
    }

    /// Returns the address fragment, without `#`.
    pub fn encode(&self) -> String {
        let mut text = format!("{NAME}?scenario={}&seed={}", self.scenario.name(), self.seed);
        let mut add = |name: &str, value: &str| {
            // Writing to a string does not fail.
            let _infallible = write!(text, "&{name}={}", value.replace('%', "%25"));
        };
        if self.at > Time::ZERO {
            add("at", &self.at.to_string());
        }
        for store in &self.stores {
            add("store", store.name());
            for (option, value) in store.changes_since(&store.with_page_options()) {
                add(option.name, &value.to_string());
            }
        }
        text
    }

    /// Parses an address fragment, which may come from anywhere. Missing parts are as in [`ComparisonLink::usual`].
    pub fn decode(fragment: &str, catalog: &Catalog) -> Result<Self, ComparisonError> {
        if fragment.len() > share::LENGTH_MAX {
            return Err(ComparisonError::TooLong);
        }
        let short = |text: &str| text.chars().take(30).collect::<String>();
        let mut link = Self { stores: Vec::new(), ..Self::usual(catalog) };
        // Each store has options of its own.
        let (mut of_link, mut of_stores) = (DistinctOptions::default(), Vec::new());
        let rest = fragment.split_once('?').map_or("", |(_, rest)| rest);
        for part in rest.split('&').filter(|part| !part.is_empty()) {
            let bad = || ComparisonError::BadPart(short(part));
            let (name, value) = part.split_once('=').ok_or_else(bad)?;
            let value = value.replace("%25", "%");
            match name {
                "store" => of_stores.push(DistinctOptions::default()),
                "scenario" | "seed" | "at" => of_link.take(name, &value)?,
                option => of_stores.last_mut().ok_or_else(bad)?.take(option, &value)?,
            }
            match name {
                "scenario" => {
                    link.scenario =
                        FaultScenario::named(&value).ok_or_else(|| ComparisonError::UnknownScenario(short(&value)))?;
                }
                "seed" => link.seed = value.parse().map_err(|_| bad())?,
                "at" => link.at = parse_span(&value).map(|span| Time::ZERO + span).ok_or_else(bad)?,
                "store" => {
                    let info = catalog.find(&value).ok_or_else(|| ComparisonError::UnknownStore(short(&value)))?;
                    link.stores.push(info.page_config());
                }
                option => link.stores.last_mut().ok_or_else(bad)?.set(option, &value)?,
            }
        }
        of_stores.iter().zip(&link.stores).try_for_each(|(given, store)| given.check_effects(store))?;
        if link.stores.is_empty() {
            link.stores = Self::usual(catalog).stores;
        }
        if !(Self::STORES_MIN..=Self::STORES_MAX).contains(&link.stores.len()) {
            return Err(ComparisonError::Stores(link.stores.len()));
        }
        for store in &link.stores {
            store.validate()?;
            if store.servers > SERVERS_MAX {
                return Err(ComparisonError::TooLarge(store.servers));
            }
        }
        link.at = link.at.min(Self::horizon());
        Ok(link)
    }

    /// The time at which all runs end.
    pub fn horizon() -> Time {
        Time::ZERO + ScenarioInputs::LENGTH
    }

    /// Returns the fault scenario.
    pub fn scenario_run(&self) -> ScenarioInputs {
        ScenarioInputs::new(self.scenario, self.seed)
    }

    /// Returns a title and a run for each store.
    pub fn runs(&self) -> Vec<(String, Recording)> {
        let run = self.scenario_run();
        let titles = self.stores.iter().map(|store| title(store, &self.stores));
        titles.zip(&self.stores).map(|(title, store)| (title, run.recording(store))).collect()
    }
}

/// Returns the title of a store in a comparison. It names the options that tell the store from others of its kind. If
/// there are no others, it names the options that differ from the defaults.
pub(crate) fn title(config: &ClusterConfig, all: &[ClusterConfig]) -> String {
    let others: Vec<&ClusterConfig> =
        all.iter().filter(|other| other.name() == config.name() && *other != config).collect();
    let differs = |option: &OptionSpec, value| {
        others.iter().any(|other| other.option(option.name).is_some_and(|of_other| of_other != value))
    };
    let what: Vec<(&OptionSpec, OptionValue)> = if others.is_empty() {
        config.changes_since(&config.with_page_options()).collect()
    } else {
        config.options().filter(|(option, value)| differs(option, *value)).collect()
    };
    let words = match what.as_slice() {
        // If the stores differ only in this choice, its label is enough.
        [(OptionSpec { kind: OptionKind::Choice(labels), .. }, OptionValue::Choice(name))] if !others.is_empty() => {
            labels.iter().find(|(known, _)| known == name).map_or(*name, |(_, label)| *label).to_owned()
        }
        what => what.iter().map(|(option, value)| format!("{}={value}", option.name)).collect::<Vec<_>>().join(", "),
    };
    let info = config.info().title;
    if words.is_empty() { info.into() } else { format!("{info}{ASIDE}{words}") }
}
