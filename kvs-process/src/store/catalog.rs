//! The list of stores that links, schedules, the page and `kvs` can name.

use alloc::string::ToString;
use alloc::sync::Arc;
use alloc::vec::Vec;

use super::{ClusterConfig, Store};
use crate::options::{OptionKind, OptionSpec};

/// A list of stores with different names. Whatever finds a store by its name gets one as an argument.
///
/// Copies are cheap, and share the stores that are [added](Self::add) later.
#[derive(Clone, Debug)]
pub struct Catalog {
    listed: Arc<[Store]>,
    unlisted: Arc<boxcar::Vec<Store>>,
    recommended: Arc<[Store]>,
}

/// Why a list of stores is no catalog.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CatalogError {
    /// The list has no store.
    #[error("the list of stores is empty")]
    Empty,
    /// Two stores have this name.
    #[error("the list has two stores with the name `{0}`: rename one, or leave it out")]
    SameName(&'static str),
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
        Ok(Self { listed: stores.into(), unlisted: Arc::default(), recommended })
    }

    /// Returns a catalog that also lists these stores.
    ///
    /// # Errors
    ///
    /// Fails if one of them has the name of another store.
    pub fn with(&self, stores: impl IntoIterator<Item = Store>) -> Result<Self, CatalogError> {
        let extended = Self::new(self.listed.iter().cloned().chain(stores))?;
        Ok(Self { unlisted: Arc::new(self.unlisted().cloned().collect()), ..extended })
    }

    /// Returns the catalog as the page has it: nodes are Alice and Berlin, and not `C1` and `S1`. Both kinds of name
    /// are understood everywhere.
    #[must_use]
    pub fn with_plain_names(&self) -> Self {
        Self {
            listed: self.listed.iter().map(Store::with_plain_names).collect(),
            unlisted: Arc::new(self.unlisted().map(Store::with_plain_names).collect()),
            recommended: self.recommended.iter().map(Store::with_plain_names).collect(),
        }
    }

    /// Adds a store that isn't listed, such as that of a file. [`find`](Self::find) knows it from now on, also in
    /// copies of the catalog. It hides an earlier added store with its name.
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

    /// Returns the store of schedules and elements that name none: the [default](super::StoreInfo::is_default), or else
    /// the first one.
    pub fn default_store(&self) -> Store {
        self.listed.iter().find(|store| store.is_default).unwrap_or(&self.listed[0]).clone()
    }

    /// Returns the store with this name or other name, in upper or lower case.
    pub fn find(&self, name: &str) -> Option<Store> {
        let added = || self.unlisted().filter(|store| store.is_named(name)).last();
        self.listed.iter().find(|store| store.is_named(name)).or_else(added).cloned()
    }

    /// Returns the store with this name, for names that stand in the source code.
    ///
    /// # Panics
    ///
    /// Panics if the catalog has no such store.
    #[track_caller]
    #[expect(clippy::panic, reason = "`find` is for names from outside")]
    pub fn get(&self, name: &str) -> Store {
        self.find(name).unwrap_or_else(|| panic!("the catalog has no store `{name}`"))
    }

    /// Returns a configuration as a variant of the listed store from which the fewest options lead to it, so that a
    /// link or a schedule can name it. None if no store leads to it.
    pub fn identify(&self, config: &ClusterConfig) -> Option<ClusterConfig> {
        let variants = self.listed.iter().map(|store| nearest_variant(store, config));
        variants
            .filter(|variant| *variant == ClusterConfig { store: variant.store.clone(), ..config.clone() })
            .min_by_key(|variant| variant.changes().count())
    }

    /// Returns the options of all stores, also those that only a choice of another option brings. Different components
    /// can have options with the same name.
    pub fn options(&self) -> Vec<&'static OptionSpec> {
        let mut all_options: Vec<&'static OptionSpec> = Vec::new();
        for config in self.listed.iter().flat_map(Store::variants) {
            for option in config.declared_options() {
                if !all_options.iter().any(|known| (known.name, known.help) == (option.name, option.help)) {
                    all_options.push(option);
                }
            }
        }
        all_options
    }
}

/// Returns a store with as many of the options of a configuration as it takes. The caller checks whether that is
/// enough.
fn nearest_variant(store: &Store, config: &ClusterConfig) -> ClusterConfig {
    let mut variant = store.config();
    if let Some(choice) = store.protocols {
        let _is_offered = variant.set(choice.option.name, config.protocol.part().name);
    }
    // Twice, because an option can bring others, or reset them.
    for (option, value) in config.options().chain(config.options()) {
        let _is_known = variant.set(option.name, &value.to_string());
    }
    variant
}

impl Store {
    /// Returns the store with its defaults, and with each value of each option that has a few.
    pub fn variants(&self) -> Vec<ClusterConfig> {
        let mut variants = vec![self.config()];
        for (option, _) in self.config().options() {
            let OptionKind::Choice(values) = option.kind else { continue };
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
