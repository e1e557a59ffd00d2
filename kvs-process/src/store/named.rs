//! A store as a value: its texts, and its components with their default options.

use alloc::string::{String, ToString};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;
use core::ops::Deref;

use super::{ClusterConfig, DistinctOptions, Figure, OptionError, ProtocolChoice};
use crate::status::DecodeFile;

/// A store that has a name, so that links, schedules, the page and `kvs` can refer to it. Stores with equal names are
/// equal, and copies are cheap.
#[derive(Clone)]
pub struct Store {
    definition: Arc<(StoreInfo, ClusterConfig)>,
    /// The [recommended](StoreInfo::is_recommended) stores of its catalog.
    pub(super) recommended: Arc<[Self]>,
}

/// The names and texts of a store.
#[derive(Clone, Copy, Debug)]
pub struct StoreInfo {
    /// The name in links, schedules and examples.
    pub name: &'static str,
    /// More names for the store, the best known first.
    pub other_names: &'static [&'static str],
    /// The title on the page.
    pub title: &'static str,
    /// A description of the store, in a sentence or two.
    pub summary: &'static str,
    /// The store's guarantees, in a few sentences. If it is empty, they are listed by name.
    pub promise: &'static str,
    /// A first experiment for newcomers, in a few sentences.
    pub try_this: &'static str,
    /// The schedule of its first run, which the page opens with and `kvs run` plays. Empty if it has none.
    ///
    /// Its first `say` tells what has happened. The page opens there, and only the page shows a second one, which can
    /// ask the reader to click. The lines after them check what they say.
    pub opening: &'static str,
    /// Whether schedules and elements that name no store get this one.
    pub is_default: bool,
    /// Whether the explanation of an anomaly in another store tries the same run in this one, and recommends it.
    pub is_recommended: bool,
    /// The options with which the page opens the store, where they differ from its defaults.
    pub page_options: &'static [(&'static str, &'static str)],
    /// The letter in the names of servers, such as `S1`.
    pub letter: char,
    /// Whether nodes are shown with [plain names](super::Names), such as Alice and Berlin.
    pub has_plain_names: bool,
    /// The figure that shows its idea, if that is not the [usual one](Figure::of) for its components.
    pub figure: Option<Figure>,
    /// Lets the figure [`Disk`](Figure::Disk) show the records in each file, and not just its size.
    pub decode_file: Option<DecodeFile>,
    /// The protocols among which users can choose, if there are several.
    pub protocols: Option<&'static ProtocolChoice>,
}

impl StoreInfo {
    /// Creates the texts of a store that has only a name.
    pub const fn named(name: &'static str) -> Self {
        Self {
            name,
            other_names: &[],
            title: name,
            summary: "",
            promise: "",
            try_this: "",
            opening: "",
            is_default: false,
            is_recommended: false,
            page_options: &[],
            letter: 'S',
            has_plain_names: false,
            figure: None,
            decode_file: None,
            protocols: None,
        }
    }

    /// Whether this is one of the store's names, in upper or lower case.
    pub fn is_named(&self, name: &str) -> bool {
        self.other_names.iter().chain([&self.name]).any(|known| known.eq_ignore_ascii_case(name))
    }

    /// Returns the best known name, for messages: `paxos`, not `linearizable`.
    pub fn common_name(&self) -> &'static str {
        self.other_names.first().unwrap_or(&self.name)
    }
}

impl Store {
    /// Creates a store whose default options are those of this configuration.
    pub fn new(info: StoreInfo, defaults: ClusterConfig) -> Self {
        Self { definition: Arc::new((info, ClusterConfig { store: None, ..defaults })), recommended: Arc::default() }
    }

    /// Returns the store's components with the default options.
    pub fn config(&self) -> ClusterConfig {
        ClusterConfig { store: Some(self.clone()), ..self.definition.1.clone() }
    }

    /// Returns the store's components with the [options](StoreInfo::page_options) with which the page opens it.
    pub fn page_config(&self) -> ClusterConfig {
        let mut config = self.config();
        for (option, value) in self.page_options {
            let result = config.set(option, value);
            debug_assert_eq!(result, Ok(()));
        }
        config
    }

    /// Returns the store's components with the options that its author has set, as names and values.
    ///
    /// # Errors
    ///
    /// Returns a sentence if an option is unknown, or if they don't fit together.
    pub fn with_options(&self, options: &[(String, String)]) -> Result<ClusterConfig, String> {
        let (mut store, mut given) = (self.config(), DistinctOptions::default());
        for (name, value) in options {
            match given.take(name, value).and_then(|()| store.set(name, value)) {
                Err(OptionError::Unknown { .. }) => {
                    let known: Vec<_> = store.options().map(|(option, _)| option.name).collect();
                    return Err(format!("this store has no option `{name}`; it has {}", known.join(", ")));
                }
                result => result.map_err(|error| error.to_string())?,
            }
        }
        given.check_effects(&store).and_then(|()| store.validate()).map_err(|error| error.to_string())?;
        Ok(store)
    }

    /// Returns the store as the page lists it: with Alice and Berlin in place of `C1` and `S1`.
    #[must_use]
    pub fn with_plain_names(&self) -> Self {
        let plain = Self::new(StoreInfo { has_plain_names: true, ..self.definition.0 }, self.definition.1.clone());
        Self { recommended: self.recommended.iter().map(Self::with_plain_names).collect(), ..plain }
    }

    /// Returns the stores that an explanation may recommend in place of this one. A [`Catalog`](super::Catalog) has to
    /// know both.
    pub fn recommended(&self) -> &[Self] {
        &self.recommended
    }
}

impl Deref for Store {
    type Target = StoreInfo;

    fn deref(&self) -> &StoreInfo {
        &self.definition.0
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
    /// Returns the names and texts of the store that this configuration is a variant of.
    pub fn info(&self) -> &StoreInfo {
        const UNNAMED: StoreInfo = StoreInfo::named("unnamed");
        self.store.as_deref().unwrap_or(&UNNAMED)
    }

    /// Returns the name of the store.
    pub fn name(&self) -> &'static str {
        self.info().name
    }

    /// Returns the store with its default options. Those of a store without a name are its present ones.
    #[must_use]
    pub fn with_defaults(&self) -> Self {
        self.store.as_ref().map_or_else(|| self.clone(), Store::config)
    }

    /// Returns the store with the options with which the page opens it.
    #[must_use]
    pub fn with_page_options(&self) -> Self {
        self.store.as_ref().map_or_else(|| self.clone(), Store::page_config)
    }
}
