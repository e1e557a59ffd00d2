//! Named stores.
//!
//! A [`Store`] combines a default [`ClusterConfig`] with a [`StoreInfo`], which holds its names and descriptions. A
//! configuration remembers which store it came from, so it can be written as that store's name plus the changed
//! options.

use alloc::string::String;
use alloc::sync::Arc;
use core::fmt;
use core::ops::Deref;

use super::{ClusterConfig, DistinctOptions, Figure, OptionError, ProtocolChoice};
use crate::status::DecodeFile;

/// A default configuration with a name, by which URLs, schedules and the `kvs` command refer to it.
///
/// Stores are compared by name only, and are cheap to clone.
#[derive(Clone)]
pub struct Store {
    definition: Arc<StoreDefinition>,
    /// The [recommended](StoreInfo::is_recommended) stores of the catalog that this store belongs to.
    pub(super) recommended: Arc<[Self]>,
}

struct StoreDefinition {
    info: StoreInfo,
    defaults: ClusterConfig,
}

/// The names and descriptions of a store, and how to present it.
#[derive(Clone, Copy, Debug)]
pub struct StoreInfo {
    /// The name in URLs, schedules and examples.
    pub name: &'static str,
    /// Aliases of the store, the best known first.
    pub other_names: &'static [&'static str],
    /// The title in the playground.
    pub title: &'static str,
    /// A description of the store, in a sentence or two.
    pub summary: &'static str,
    /// The store's guarantees, in a few sentences. If this is empty, a list is generated from the store's claims.
    pub promise: &'static str,
    /// The schedule of an introductory run, which the playground opens with and `kvs run` plays. May be empty.
    ///
    /// The playground opens at the schedule's first `say` statement, the headline of a caption that describes what has
    /// happened so far. A second `say` is the line below that headline. A `task` after them is the one thing that the
    /// playground suggests to try: it offers each input of the solution in turn, and then shows the `done` text.
    pub opening: &'static str,
    /// Whether this store is used when a schedule or a `<kvs-zoo>` element doesn't specify a store.
    pub is_default: bool,
    /// Whether to suggest this store as a fix. When another store shows an anomaly, the same run is tried on this
    /// store, to see if it avoids the anomaly.
    pub is_recommended: bool,
    /// The letter that server names start with, such as the `S` in `S1`.
    pub letter: char,
    /// Whether nodes are shown with [plain names](super::Names), such as Alice and Berlin.
    pub has_plain_names: bool,
    /// The figure that best illustrates the store. If `None`, a figure is chosen based on the store's components.
    pub figure: Option<Figure>,
    /// Decodes the store's files, so that the [`Disk`](Figure::Disk) figure can show the records in each file. Without
    /// it, the figure only shows file sizes.
    pub decode_file: Option<DecodeFile>,
    /// The protocols among which users can choose, if there are several.
    pub protocols: Option<&'static ProtocolChoice>,
}

impl StoreInfo {
    /// Creates an info with the given name, no descriptions, and default settings.
    pub const fn named(name: &'static str) -> Self {
        Self {
            name,
            other_names: &[],
            title: name,
            summary: "",
            promise: "",
            opening: "",
            is_default: false,
            is_recommended: false,
            letter: 'S',
            has_plain_names: false,
            figure: None,
            decode_file: None,
            protocols: None,
        }
    }

    /// Whether this is one of the store's names, ignoring case.
    pub fn is_named(&self, name: &str) -> bool {
        self.other_names
            .iter()
            .chain([&self.name])
            .any(|known| known.eq_ignore_ascii_case(name))
    }

    /// Returns the store's best-known name, for use in messages. That is its first alias if it has one: for example,
    /// `paxos` for the store named `linearizable`.
    pub fn common_name(&self) -> &'static str {
        self.other_names.first().unwrap_or(&self.name)
    }
}

impl Store {
    /// Creates a store whose default options are those of this configuration.
    pub fn new(info: StoreInfo, defaults: ClusterConfig) -> Self {
        let defaults = ClusterConfig {
            store: None,
            ..defaults
        };
        Self {
            definition: Arc::new(StoreDefinition { info, defaults }),
            recommended: Arc::default(),
        }
    }

    /// Returns the store's default configuration.
    pub fn config(&self) -> ClusterConfig {
        ClusterConfig {
            store: Some(self.clone()),
            ..self.definition.defaults.clone()
        }
    }

    /// Returns the default configuration with the given `(name, value)` pairs applied in order.
    ///
    /// # Errors
    ///
    /// Fails if an option is unknown, invalid or repeated, or if the options contradict each other.
    pub fn with_options(&self, options: &[(String, String)]) -> Result<ClusterConfig, OptionError> {
        let mut config = self.config();
        let mut given = DistinctOptions::default();
        for (name, value) in options {
            given.record(name, value)?;
            match config.set(name, value) {
                Err(OptionError::Unknown { name, .. }) => {
                    let available = config.options().map(|(option, _)| option.name).collect();
                    return Err(OptionError::UnknownAmong { name, available });
                }
                result => result?,
            }
        }

        given.check_effects(&config)?;
        config.validate()?;
        Ok(config)
    }

    /// Returns a copy that shows nodes as Alice and Berlin instead of `C1` and `S1`, as the playground does.
    #[must_use]
    pub fn with_plain_names(&self) -> Self {
        let info = StoreInfo {
            has_plain_names: true,
            ..self.definition.info
        };
        let plain = Self::new(info, self.definition.defaults.clone());
        Self {
            recommended: self.recommended.iter().map(Self::with_plain_names).collect(),
            ..plain
        }
    }

    /// Returns the stores that may be suggested as a fix when this store shows an anomaly. Empty unless this store came
    /// from a [`Catalog`](super::Catalog).
    pub fn recommended(&self) -> &[Self] {
        &self.recommended
    }
}

impl Deref for Store {
    type Target = StoreInfo;

    fn deref(&self) -> &StoreInfo {
        &self.definition.info
    }
}

impl PartialEq for Store {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

impl Eq for Store {}

impl fmt::Debug for Store {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name)
    }
}

impl ClusterConfig {
    /// Returns the info of the store that this configuration came from, or a placeholder if it is unnamed.
    pub fn info(&self) -> &StoreInfo {
        const UNNAMED: StoreInfo = StoreInfo::named("unnamed");
        self.store.as_deref().unwrap_or(&UNNAMED)
    }

    /// Returns the name of the store.
    pub fn name(&self) -> &'static str {
        self.info().name
    }

    /// Returns the store's default configuration. An unnamed configuration has no defaults, and is returned unchanged.
    #[must_use]
    pub fn store_defaults(&self) -> Self {
        self.store.as_ref().map_or_else(|| self.clone(), Store::config)
    }
}
