//! Collects the parts and options of a user's store, and turns them into a store of the simulator.

use std::any::type_name;

use kvs_process::store::{ClusterConfig, Store, StoreInfo};

use crate::Error;
use crate::guard::protect;

/// The name of a composed store that is not in the catalog.
pub(crate) const UNNAMED: &str = "composed";

/// A store that [`hunt`](crate::hunt()) and [`Cluster`](crate::Cluster) can run: [`Servers`](crate::Servers) of your
/// own protocol, or a `KVSServer` of built-in parts. You don't implement this trait.
#[diagnostic::on_unimplemented(note = "use `Servers::<YourProcess>::new(3)`, or a `KVSServer`")]
pub trait Testable {
    /// The values, which determine the requests of a [`Client`](crate::Client).
    type Values;
    /// The type that [`Cluster::server`](crate::Cluster::server) returns; `()` if the servers are built in.
    type Server;

    #[doc(hidden)]
    fn blueprint(&self) -> ErasedStore;
}

/// A store without its types.
#[derive(Clone, Debug)]
pub struct ErasedStore {
    pub(crate) name: String,
    /// The composed store, with its default options.
    pub(crate) config: ClusterConfig,
    /// The options that the user has set.
    pub(crate) options: Vec<(String, String)>,
    /// Why the parts don't fit together, if `store` can't show that.
    pub(crate) refusal: Option<&'static str>,
}

impl ErasedStore {
    pub(crate) fn of(config: ClusterConfig) -> Self {
        Self { name: String::new(), config, options: Vec::new(), refusal: None }
    }

    /// Returns the store for the simulator, with this number of clients. One that the catalog has gets its name.
    pub(crate) fn config(&self, clients: u32) -> Result<ClusterConfig, Error> {
        let mut config = self.with_options(clients)?;
        #[cfg(feature = "stores")]
        if let Some(listed) = kvs_core::catalog::built_in().identify(&config) {
            config = listed;
        }
        protect(&mut config);
        Ok(config)
    }

    /// Returns the store for real processes.
    pub(crate) fn config_for_processes(&self) -> Result<ClusterConfig, Error> {
        let mut config = self.config(1)?;
        // Their client looks up the name of a store in its catalog. Without one, it takes the protocol's.
        config.store.take_if(|store| store.name == UNNAMED);
        Ok(config)
    }

    /// Returns the store for a catalog.
    pub(crate) fn into_store(self, info: StoreInfo) -> Result<Store, Error> {
        let is_allowed = |sign: char| sign.is_ascii_lowercase() || sign.is_ascii_digit() || sign == '-';
        if !info.name.starts_with(|sign: char| sign.is_ascii_lowercase()) || !info.name.chars().all(is_allowed) {
            let name = info.name;
            return Err(Error::Invalid(format!("`{name}` can't name a store: use small letters, digits and hyphens")));
        }
        let mut defaults = self.with_options(self.config.clients)?;
        defaults.custom.fixed_options = self.options.into_iter().map(|(name, _)| name).collect();
        Ok(Store::new(info, defaults))
    }

    fn with_options(&self, clients: u32) -> Result<ClusterConfig, Error> {
        if let Some(why) = self.refusal {
            return Err(Error::Invalid(why.into()));
        }
        let info = StoreInfo { letter: self.config.info().letter, ..StoreInfo::named(UNNAMED) };
        let store = Store::new(info, ClusterConfig { clients, ..self.config.clone() });
        store.with_options(&self.options).map_err(|error| Error::Invalid(error.to_string()))
    }
}

/// Returns the name of a type without paths, for file names: `Sharded-Raft`.
pub(crate) fn short_name<T>() -> String {
    let paths = type_name::<T>().split(|sign: char| !sign.is_alphanumeric() && !matches!(sign, '_' | ':'));
    let names = paths.filter_map(|path| path.rsplit(':').next()).filter(|name| !name.is_empty());
    names.collect::<Vec<_>>().join("-")
}
