//! Turns a user's description of a store into a configuration for the simulator.
//!
//! `Servers` and `KVSServer` are generic over the user's types, but the simulator is not. The two builders implement
//! [`Testable`], which converts them to an [`ErasedStore`]. Its settings are validated only when a configuration is
//! requested, so the builder methods don't have to return errors.

use std::any::type_name;

use kvs_process::store::guard::protect;
use kvs_process::store::{ClusterConfig, Store, StoreInfo};

use crate::Error;

/// The placeholder name of a composed store that is not in the catalog.
pub(crate) const UNNAMED: &str = "composed";

/// A store that [`hunt`](crate::hunt()) and [`Cluster`](crate::Cluster) can run: [`Servers`](crate::Servers) of your
/// own protocol, or a `KVSServer` of built-in parts. You don't implement this trait.
#[diagnostic::on_unimplemented(note = "use `Servers::<YourProcess>::new(3)`, or a `KVSServer`")]
pub trait Testable {
    /// The store's value type, which determines the requests that a [`Client`](crate::Client) can send.
    type Values;
    /// The type that [`Cluster::server`](crate::Cluster::server) returns; `()` if the servers are built in.
    type Server;

    #[doc(hidden)]
    fn erase(&self) -> ErasedStore;
}

/// The description of a store, without its type parameters.
#[derive(Clone, Debug)]
pub struct ErasedStore {
    /// Identifies the store in the names of report files.
    pub(crate) name: String,
    /// The composed store, with its default options.
    pub(crate) config: ClusterConfig,
    /// The names and values of the options that the user has set. They are not yet applied to `config`.
    pub(crate) options: Vec<(String, String)>,
    /// Why the parts don't fit together, for conflicts that validating `config` wouldn't detect, such as nested shards.
    pub(crate) conflict: Option<&'static str>,
}

impl ErasedStore {
    pub(crate) fn new(config: ClusterConfig) -> Self {
        Self {
            name: String::new(),
            config,
            options: Vec::new(),
            conflict: None,
        }
    }

    /// Returns the configuration for simulating the store with `clients` clients. It is set up so that a panic fails
    /// the run. If the store matches one in the built-in catalog, the configuration gets that store's name.
    pub(crate) fn config(&self, clients: u32) -> Result<ClusterConfig, Error> {
        let mut config = self.with_options(clients)?;
        #[cfg(feature = "stores")]
        if let Some(listed) = kvs_core::catalog::built_in().identify(&config) {
            config = listed;
        }
        protect(&mut config);
        Ok(config)
    }

    /// Returns the configuration for running the servers as real processes.
    pub(crate) fn config_for_processes(&self) -> Result<ClusterConfig, Error> {
        let mut config = self.config(1)?;
        // Remove the placeholder name. A client of real processes would look it up in its catalog, and not find it.
        // Without a store name, the client falls back on the protocol's name.
        config.store.take_if(|store| store.name == UNNAMED);
        Ok(config)
    }

    /// Converts the store to a catalog entry. The options that the user has set become its defaults.
    pub(crate) fn into_store(self, info: StoreInfo) -> Result<Store, Error> {
        if !is_valid_store_name(info.name) {
            let name = info.name;
            return Err(Error::Invalid(format!(
                "`{name}` can't name a store: use small letters, digits and hyphens"
            )));
        }

        let mut defaults = self.with_options(self.config.clients)?;
        defaults.custom.fixed_options = self.options.into_iter().map(|(name, _)| name).collect();
        Ok(Store::new(info, defaults))
    }

    /// Returns the configuration with the user's options applied and validated.
    fn with_options(&self, clients: u32) -> Result<ClusterConfig, Error> {
        if let Some(conflict) = self.conflict {
            return Err(Error::Invalid(conflict.into()));
        }

        let info = StoreInfo {
            letter: self.config.info().letter,
            ..StoreInfo::named(UNNAMED)
        };
        let store = Store::new(
            info,
            ClusterConfig {
                clients,
                ..self.config.clone()
            },
        );
        store
            .with_options(&self.options)
            .map_err(|error| Error::Invalid(error.to_string()))
    }
}

fn is_valid_store_name(name: &str) -> bool {
    name.starts_with(|c: char| c.is_ascii_lowercase())
        && name
            .chars()
            .all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-')
}

/// Returns the name of a type in a form that suits file names: `backend::Sharded<backend::Raft>` gives `Sharded-Raft`.
pub(crate) fn short_name<T>() -> String {
    type_name::<T>()
        .split(|c: char| !c.is_alphanumeric() && !matches!(c, '_' | ':'))
        .filter_map(|path| path.rsplit(':').next())
        .filter(|name| !name.is_empty())
        .collect::<Vec<_>>()
        .join("-")
}
