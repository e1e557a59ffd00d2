//! Collects the parts and options of a user's store, and turns them into a store of the simulator.

use kvs_core::catalog;
use kvs_process::store::{ClusterConfig, Store, StoreInfo};

use crate::Error;
use crate::guard::protect;

/// The name of a composed store that is not in the catalog.
pub(crate) const UNNAMED: &str = "composed";

/// A store without its types.
#[derive(Clone, Debug)]
pub struct Blueprint {
    pub(crate) name: String,
    /// The composed store, with its default options.
    pub(crate) config: ClusterConfig,
    /// The options that the user has set.
    pub(crate) options: Vec<(String, String)>,
    /// Why the parts don't fit together, if `store` can't show that.
    pub(crate) refusal: Option<&'static str>,
}

impl Blueprint {
    pub(crate) fn of(config: ClusterConfig) -> Self {
        Self { name: String::new(), config, options: Vec::new(), refusal: None }
    }

    /// Returns the store for the simulator, with this number of clients. One that the catalog has gets its name.
    pub(crate) fn config(&self, clients: u32) -> Result<ClusterConfig, Error> {
        let composed = self.with_options(clients)?;
        let mut config = catalog::built_in().identify(&composed).unwrap_or(composed);
        protect(&mut config);
        Ok(config)
    }

    pub(crate) fn with_options(&self, clients: u32) -> Result<ClusterConfig, Error> {
        if let Some(why) = self.refusal {
            return Err(Error::Invalid(why.into()));
        }
        let info = StoreInfo { letter: self.config.info().letter, ..StoreInfo::named(UNNAMED) };
        let store = Store::new(info, ClusterConfig { clients, ..self.config.clone() });
        store.with_options(&self.options).map_err(Error::Invalid)
    }
}
