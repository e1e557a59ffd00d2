//! The list of stores that URLs, schedules, the playground and the `kvs` command can refer to by name.

use alloc::string::{String, ToString};
use alloc::sync::Arc;
use alloc::vec::Vec;

use super::{ClusterConfig, Store};
use crate::data::quotes::shortened;
use crate::data::spelling::did_you_mean;
use crate::options::{OptionKind, OptionSpec};

/// A list of stores with unique names.
///
/// There is no global registry: code that looks up a store by name, such as the parser of schedules, takes a catalog as
/// an argument. Clones are cheap, and share the stores that are [added](Self::add) later.
#[derive(Clone, Debug)]
pub struct Catalog {
    /// The stores that the catalog was created with. Never empty.
    listed: Arc<[Store]>,
    /// The stores that were added later, oldest first. A `boxcar::Vec` can grow through a shared reference.
    unlisted: Arc<boxcar::Vec<Store>>,
    /// The listed stores that have [`is_recommended`](super::StoreInfo::is_recommended) set.
    recommended: Arc<[Store]>,
}

/// Why a [`Catalog`] can't be created from a list of stores.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CatalogError {
    /// The list has no store.
    #[error("the list of stores is empty")]
    Empty,
    /// Two stores have this name.
    #[error("the list has two stores with the name `{0}`: rename one, or leave it out")]
    SameName(&'static str),
}

/// A [`Catalog`] has no store with a given name.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("there is no store `{name}`; {hint}")]
pub struct UnknownStore {
    /// The given name, shortened if it is long.
    pub name: String,
    /// The name that was probably meant, or else a few names of stores.
    pub hint: String,
}

impl Catalog {
    /// Creates a catalog of these stores, in this order.
    ///
    /// # Errors
    ///
    /// Fails if there is no store, or if two of them share a name.
    pub fn new(stores: impl IntoIterator<Item = Store>) -> Result<Self, CatalogError> {
        let mut stores: Vec<Store> = stores.into_iter().collect();
        if stores.is_empty() {
            return Err(CatalogError::Empty);
        }
        for (index, store) in stores.iter().enumerate() {
            for name in store.other_names.iter().chain([&store.name]) {
                if stores[..index].iter().any(|earlier| earlier.is_named(name)) {
                    return Err(CatalogError::SameName(name));
                }
            }
        }

        let recommended: Arc<[Store]> = stores.iter().filter(|store| store.is_recommended).cloned().collect();
        for store in &mut stores {
            store.recommended = recommended.clone();
        }
        Ok(Self {
            listed: stores.into(),
            unlisted: Arc::default(),
            recommended,
        })
    }

    /// Returns a catalog that also lists these stores.
    ///
    /// # Errors
    ///
    /// Fails if one of them has the name of another store.
    pub fn with(&self, stores: impl IntoIterator<Item = Store>) -> Result<Self, CatalogError> {
        let extended = Self::new(self.listed.iter().cloned().chain(stores))?;
        Ok(Self {
            unlisted: Arc::new(self.unlisted().cloned().collect()),
            ..extended
        })
    }

    /// Returns a copy whose stores show nodes as Alice and Berlin instead of `C1` and `S1`, as the playground does.
    /// Either kind of name is still accepted as input.
    #[must_use]
    pub fn with_plain_names(&self) -> Self {
        Self {
            listed: self.listed.iter().map(Store::with_plain_names).collect(),
            unlisted: Arc::new(self.unlisted().map(Store::with_plain_names).collect()),
            recommended: self.recommended.iter().map(Store::with_plain_names).collect(),
        }
    }

    /// Adds a store that can be looked up by name but doesn't appear in `stores()`, such as a store loaded from a file.
    ///
    /// From now on, [`find`](Self::find) finds the store in this catalog and in all its clones. It shadows any store
    /// that was added earlier under the same name.
    pub fn add(&self, mut store: Store) -> Store {
        store.recommended = self.recommended.clone();
        self.unlisted.push(store.clone());
        store
    }

    /// Returns the listed stores.
    pub fn stores(&self) -> &[Store] {
        &self.listed
    }

    /// Returns the stores that were [added](Self::add).
    pub fn unlisted(&self) -> impl Iterator<Item = &Store> {
        self.unlisted.iter().map(|(_, store)| store)
    }

    /// Returns the store to use when none is specified: the store marked as the
    /// [default](super::StoreInfo::is_default), or else the first in the list.
    pub fn default_store(&self) -> Store {
        self.listed
            .iter()
            .find(|store| store.is_default)
            .unwrap_or(&self.listed[0])
            .clone()
    }

    /// Looks up a store by any of its names, ignoring case. Listed stores take precedence over added stores.
    pub fn find(&self, name: &str) -> Option<Store> {
        self.listed
            .iter()
            .find(|store| store.is_named(name))
            .or_else(|| self.unlisted().filter(|store| store.is_named(name)).last())
            .cloned()
    }

    /// Looks up a store by a name that a user has typed.
    ///
    /// # Errors
    ///
    /// Fails if there is no such store. The error suggests a name.
    pub fn look_up(&self, name: &str) -> Result<Store, UnknownStore> {
        self.find(name).ok_or_else(|| UnknownStore {
            name: shortened(name).into(),
            hint: did_you_mean(name, self.names()).unwrap_or_else(|| self.describe_first_stores()),
        })
    }

    /// Returns the names and aliases of the listed stores.
    pub fn names(&self) -> impl Iterator<Item = &'static str> {
        let stores = self.listed.iter();
        stores.flat_map(|store| store.other_names.iter().copied().chain([store.name]))
    }

    fn describe_first_stores(&self) -> String {
        const NAMED_MAX: usize = 3;
        let first: Vec<&str> = self.listed.iter().take(NAMED_MAX).map(|store| store.name).collect();
        match self.listed.len() - first.len() {
            0 => format!("there are {}", first.join(", ")),
            others => format!("there are {} and {others} more", first.join(", ")),
        }
    }

    /// Looks up a store by a hard-coded name. For user input, use [`look_up`](Self::look_up).
    ///
    /// # Panics
    ///
    /// Panics if the catalog has no such store.
    #[track_caller]
    #[expect(clippy::panic, reason = "`find` is for names from outside")]
    pub fn get(&self, name: &str) -> Store {
        self.find(name)
            .unwrap_or_else(|| panic!("the catalog has no store `{name}`"))
    }

    /// Expresses `config` as a listed store plus changed options, so that a URL or a schedule can refer to it.
    ///
    /// Picks the store that needs the fewest changes. Returns `None` if no listed store can be turned into `config`.
    pub fn identify(&self, config: &ClusterConfig) -> Option<ClusterConfig> {
        self.listed
            .iter()
            .map(|store| nearest_variant(store, config))
            .filter(|variant| is_equal_except_for_store(variant, config))
            .min_by_key(|variant| variant.changes().count())
    }

    /// Returns the options of all listed stores, including options that exist only for certain values of another
    /// option.
    ///
    /// A name can occur more than once, because different components may use the same name.
    pub fn options(&self) -> Vec<&'static OptionSpec> {
        let mut all_options: Vec<&'static OptionSpec> = Vec::new();
        for config in self.listed.iter().flat_map(Store::variants) {
            for option in config.declared_options() {
                let is_known = all_options
                    .iter()
                    .any(|known| known.name == option.name && known.help == option.help);
                if !is_known {
                    all_options.push(option);
                }
            }
        }
        all_options
    }
}

fn is_equal_except_for_store(one: &ClusterConfig, other: &ClusterConfig) -> bool {
    let relabeled = ClusterConfig {
        store: one.store.clone(),
        ..other.clone()
    };
    *one == relabeled
}

/// Applies the options of `config` to `store`, skipping any that the store rejects. The result may therefore still
/// differ from `config`.
fn nearest_variant(store: &Store, config: &ClusterConfig) -> ClusterConfig {
    let mut variant = store.config();
    // Choose the protocol first, because it determines which other options exist.
    if let Some(choice) = store.protocols {
        let _is_offered = variant.set(choice.option.name, config.protocol.part().name);
    }
    // Make two passes, because setting an option can make other options available, or reset them.
    for (option, value) in config.options().chain(config.options()) {
        let _is_known = variant.set(option.name, &value.to_string());
    }
    variant
}

impl Store {
    /// Returns the default configuration, followed by one configuration for each value of each multiple-choice option.
    pub fn variants(&self) -> Vec<ClusterConfig> {
        let mut variants = vec![self.config()];
        for (option, _) in self.config().options() {
            let OptionKind::Choice(values) = option.kind else {
                continue;
            };
            for (value, _) in values {
                let mut variant = self.config();
                if variant.set(option.name, value).is_ok() {
                    variants.push(variant);
                }
            }
        }
        variants
    }
}
