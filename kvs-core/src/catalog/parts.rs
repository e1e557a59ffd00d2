//! The parts from which `KVSServer<V, Storage, Router>` composes a store.
//!
//! A [`Composition`] is a [`ValueKind`], a [`BackendKind`] and an optional number of shards. It converts to and from a
//! [`ClusterConfig`], so the playground's menus can offer the same choices as the type parameters of `KVSServer`.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::model::{KeyValue, OperationKind};
use kvs_process::options::{OptionKind, OptionValue};
use kvs_process::store::{Catalog, ClusterConfig, MenuEntry, Store, StoreInfo};

use crate::crdt::{CRDTS, CrdtType};
use crate::storage::smr::KVStoreConfig;
use crate::stores;

/// A way to store and replicate values: the `Storage` parameter of `KVSServer`, without any `Sharded` wrapper.
#[derive(Clone, Copy, Debug)]
pub struct BackendKind {
    /// The name of the backend's Rust type, and a one-sentence description.
    pub menu: MenuEntry,
    /// The built-in store that uses this backend.
    store: fn() -> Store,
    /// The name and value of the option that selects this backend in `store`. None if no option has to be set.
    selected_by: Option<(&'static str, &'static str)>,
}

/// Declares a constant for each backend, and the list of them all.
macro_rules! backends {
    ($($NAME:ident = ($type_name:literal, $description:literal, $store:ident, $selected_by:expr);)*) => {
        impl BackendKind {
            $(
                #[doc = $description]
                pub const $NAME: Self = Self {
                    menu: MenuEntry { type_name: $type_name, description: $description },
                    store: stores::$store::store,
                    selected_by: $selected_by,
                };
            )*

            /// All backends, in the order of the menu.
            pub const ALL: &[Self] = &[$(Self::$NAME),*];
        }
    };
}

backends! {
    LOCAL = ("Local", "One server, no copies.", local, None);
    GOSSIP = ("Gossip", "Replicas reply first and merge later.", replicated, None);
    MULTI_PAXOS = ("MultiPaxos", "A majority votes on each request.", paxos, None);
    RAFT = ("Raft", "An elected leader copies its log.", raft, None);
    RABIA = ("Rabia", "Consensus without a leader.", rabia, None);
    PRIMARY_BACKUP = ("PrimaryBackup", "A primary waits for its backups.", primary_backup, None);
    CHAIN = ("Chain", "Writes pass from head to tail.", primary_backup, Some(("form", "chain")));
    ABD = ("Abd", "Majorities, without a log.", abd, None);
    IN_MEMORY = ("InMemory", "One server with versions in memory.", versioned, Some(("engine", "memory")));
    FLAT_FILE = ("FlatFile", "One server with versions in a text file.", versioned, Some(("engine", "flat-file")));
    EMBEDDED_DB = ("EmbeddedDb", "One server with versions in an LSM tree.", versioned, Some(("engine", "embedded")));
}

impl BackendKind {
    /// Returns the configuration of a store with this backend, and with its default value type and options.
    pub fn config(self) -> ClusterConfig {
        let mut config = (self.store)().config();
        if let Some((option, value)) = self.selected_by {
            let result = config.set(option, value);
            debug_assert_eq!(result, Ok(()));
        }
        config
    }

    /// Whether the backend can store this kind of values.
    pub fn supports(self, values: ValueKind) -> bool {
        let config = self.config();
        // A backend that orders requests can run any state machine, and a backend that gossips can merge any CRDT.
        match values {
            ValueKind::KeyValue => config.is_ordered() || ValueKind::from_config(&config) == Some(ValueKind::KeyValue),
            ValueKind::Smr => config.is_ordered(),
            ValueKind::Versioned => config.supports(OperationKind::ConditionalPut),
            ValueKind::Crdt(_) => config.replication().gossips(),
        }
    }

    /// Returns the option value that selects this backend, such as `chain`. For most backends, that is the name of
    /// their protocol.
    fn choice(self) -> &'static str {
        match self.selected_by {
            Some((_, value)) => value,
            None => self.config().protocol.part().name,
        }
    }

    fn is_used_by(self, config: &ClusterConfig) -> bool {
        config.protocol.part() == self.config().protocol.part()
            && self
                .selected_by
                .is_none_or(|(option, value)| config.option(option) == Some(OptionValue::Choice(value)))
    }
}

impl PartialEq for BackendKind {
    fn eq(&self, other: &Self) -> bool {
        self.menu == other.menu
    }
}

/// A built-in value type: the `V` parameter of `KVSServer`.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum ValueKind {
    /// One string under each key.
    KeyValue,
    /// Values that merge.
    Crdt(CrdtType),
    /// Strings with batches, expiry and subscriptions.
    Smr,
    /// Strings with versions.
    Versioned,
}

impl ValueKind {
    /// Returns the value types that the playground's menu offers, in the menu's order.
    pub fn in_menu() -> Vec<Self> {
        let crdts = CRDTS.iter().filter(|crdt| crdt.is_lattice).copied().map(Self::Crdt);
        [Self::KeyValue]
            .into_iter()
            .chain(crdts)
            .chain([Self::Smr, Self::Versioned])
            .collect()
    }

    /// Returns the name of the Rust type, and a one-sentence description.
    pub fn menu(self) -> MenuEntry {
        match self {
            Self::KeyValue => MenuEntry {
                type_name: "KeyValue",
                description: "A write replaces the value.",
            },
            Self::Crdt(crdt) => crdt.menu,
            Self::Smr => MenuEntry {
                type_name: "KVStoreSMR",
                description: "Adds batches and subscriptions.",
            },
            Self::Versioned => MenuEntry {
                type_name: "Versioned",
                description: "A write names the version that it replaces.",
            },
        }
    }

    /// Returns the value type of a store. None if that type isn't built in.
    pub fn from_config(config: &ClusterConfig) -> Option<Self> {
        if let Some(crdt) = config.values.downcast_ref() {
            return Some(Self::Crdt(*crdt));
        }
        if config.values.downcast_ref::<KVStoreConfig>().is_some() {
            return Some(Self::Smr);
        }
        config.values.downcast_ref::<KeyValue>()?;
        Some(if config.supports(OperationKind::ConditionalPut) {
            Self::Versioned
        } else {
            Self::KeyValue
        })
    }

    /// Replaces the value type of `config` with this one, and resets the value type's options to their defaults.
    pub fn apply_to(self, config: ClusterConfig) -> ClusterConfig {
        match self {
            Self::KeyValue | Self::Versioned => config.with_values(KeyValue::default()),
            Self::Crdt(crdt) => config.with_values(crdt),
            Self::Smr => config.with_values(KVStoreConfig::default()),
        }
    }
}

/// The building blocks of a store: its value type, its backend and its number of shards. The router and the options are
/// not included.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Composition {
    /// The value type.
    pub values: ValueKind,
    /// The backend, which must [support](BackendKind::supports) the value type.
    pub backend: BackendKind,
    /// The number of shards, if the backend is `Sharded`.
    pub shards: Option<u32>,
}

impl Composition {
    /// Returns the value type, backend and number of shards of a store. Returns None if the store uses a custom value
    /// type, backend or router.
    pub fn from_config(config: &ClusterConfig) -> Option<Self> {
        if config.custom.has_own_storage || config.custom.router.is_some() {
            return None;
        }
        let backend = *BackendKind::ALL.iter().find(|backend| backend.is_used_by(config))?;
        let shards = config.sharding.as_ref().map(|shards| shards.shards);
        Some(Self {
            values: ValueKind::from_config(config)?,
            backend,
            shards,
        })
    }

    /// Returns the configuration that `KVSServer::new` builds for this composition. The result is not necessarily
    /// [valid](ClusterConfig::validate).
    pub fn config(self) -> ClusterConfig {
        let unsharded = self.values.apply_to(self.backend.config());
        match self.shards {
            Some(shards) => unsharded.in_shards(shards),
            None => unsharded,
        }
    }

    /// Sets the options of `config` so that it has this composition's value type, backend and number of shards. Returns
    /// None if that can't be done with options alone.
    pub fn select_in(self, mut config: ClusterConfig) -> Option<ClusterConfig> {
        if config.sharding.is_some() != self.shards.is_some() {
            return None;
        }

        if !self.backend.is_used_by(&config) {
            choose(&mut config, self.backend.choice());
        }
        // The option `values` can replace one CRDT with another, but no option changes any other value type.
        if matches!(self.values, ValueKind::Crdt(_))
            && matches!(ValueKind::from_config(&config), Some(ValueKind::Crdt(_)))
        {
            config = self.values.apply_to(config);
        }
        if let Some(shards) = self.shards {
            config.set("shards", &format!("{shards}")).ok()?;
        }

        // The store may lack an option for the backend or for the values, so check that the changes were enough.
        (Self::from_config(&config) == Some(self)).then_some(config)
    }

    /// Finds the store in `catalog` that matches this composition with the fewest option changes, and returns its
    /// configuration with those changes applied. A shared link can then describe the composition as a store name plus
    /// options.
    pub fn find_in(self, catalog: &Catalog) -> Option<ClusterConfig> {
        let stores = catalog.stores().iter().chain(catalog.unlisted());
        let variants = stores.filter_map(|store| self.select_in(store.config()));
        // Every sharded store has an option for the number of shards, so changing it doesn't count as a difference.
        variants.min_by_key(|variant| {
            variant
                .changes_since(&variant.store_defaults())
                .filter(|(option, _)| option.name != "shards")
                .count()
        })
    }

    /// Creates a store for this composition, with a generated name such as `sharded-abd`.
    fn into_store(self) -> Store {
        let base = (self.backend.store)();
        let prefix = if self.shards.is_some() { "sharded-" } else { "" };
        let has_default_values = ValueKind::from_config(&base.config()) == Some(self.values);
        let suffix = if has_default_values {
            ""
        } else if self.values == ValueKind::Smr {
            "-smr"
        } else {
            "-key-value"
        };
        // Store names are `&'static str`. The leak is small, because there are only a few compositions.
        let name = String::leak(format!("{prefix}{}{suffix}", base.common_name()));

        let config = self.config();
        let info = StoreInfo {
            title: base.title,
            summary: base.summary,
            letter: config.info().letter,
            ..StoreInfo::named(name)
        };
        Store::new(info, config)
    }
}

/// Finds the first option that offers `choice` as a value, and sets it to that value. Does nothing if there is no such
/// option.
fn choose(config: &mut ClusterConfig, choice: &str) {
    let offers_choice =
        |kind| matches!(kind, OptionKind::Choice(choices) if choices.iter().any(|(name, _)| *name == choice));
    let option = config
        .options()
        .map(|(option, _)| option)
        .find(|option| offers_choice(option.kind));
    if let Some(option) = option {
        let result = config.set(option.name, choice);
        debug_assert_eq!(result, Ok(()));
    }
}

/// [Adds](Catalog::add) a store for each composition that the catalog lacks, such as `sharded-abd`. A shared link can
/// then name every store that `KVSServer` can compose from built-in parts.
pub fn add_missing_compositions(catalog: &Catalog) {
    /// The number of shards in a generated store. The exact value doesn't matter, because the option `shards` can
    /// change it.
    const DEFAULT_SHARDS: u32 = 3;

    for &backend in BackendKind::ALL {
        // It's enough to try one CRDT, because the option `values` can switch a store to any of the others.
        let values = [
            ValueKind::KeyValue,
            ValueKind::Crdt(CRDTS[0]),
            ValueKind::Smr,
            ValueKind::Versioned,
        ];
        for values in values.into_iter().filter(|values| backend.supports(*values)) {
            for shards in [None, Some(DEFAULT_SHARDS)] {
                let composition = Composition {
                    values,
                    backend,
                    shards,
                };
                if composition.config().validate().is_ok() && composition.find_in(catalog).is_none() {
                    catalog.add(composition.into_store());
                }
            }
        }
    }
}
