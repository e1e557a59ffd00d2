//! Collects the parts and options of a user's store, and turns them into a store of the simulator.

use std::fmt;
use std::sync::Arc;

use kvs_core::catalog;
use kvs_core::custom::Part;
use kvs_core::op::KVSOperation as Op;
use kvs_core::routing::RoutingOptions;
use kvs_core::storage::smr::KVStoreConfig;
use kvs_core::zoo::{AnyProtocol, OptionError};
use kvs_core::zoo::{Architecture, CustomParts, DistinctOptions, Guarantee, StorageOptions};
use kvs_sim::explore::CustomCheck;

use crate::guard::CatchUnwind;
use crate::{Error, Random};

/// Creates a check for one run.
pub(crate) type NewCheck = fn() -> Box<dyn CustomCheck>;

/// A store without its types.
#[derive(Clone, Debug)]
pub struct Blueprint {
    pub(crate) name: String,
    /// The store of the catalog that this one is a variant of.
    pub(crate) kind: &'static str,
    /// The options that follow from the types of the parts.
    pub(crate) presets: Vec<(String, String)>,
    /// The options that the user has set.
    pub(crate) options: Vec<(String, String)>,
    pub(crate) routing: RoutingOptions,
    pub(crate) custom: CustomParts,
    /// Whether the machine is a [`KVStoreSMR`](crate::KVStoreSMR).
    pub(crate) is_smr: bool,
    /// A user's protocol, in place of that of the catalog.
    pub(crate) protocol: Option<AnyProtocol>,
    /// Draws a request for a user's type.
    pub(crate) request: Option<fn(&mut Random<'_>) -> Op>,
    /// The check of a user's laws and invariants.
    pub(crate) invariants: Option<NewCheck>,
    /// The only guarantee that a user's type can be checked for, with its check unless the built-in judge has one.
    pub(crate) guarantee: Option<(Guarantee, Option<NewCheck>)>,
}

impl Blueprint {
    pub(crate) fn of(kind: &'static str) -> Self {
        Self {
            name: String::new(),
            kind,
            presets: Vec::new(),
            options: Vec::new(),
            routing: RoutingOptions::Sticky,
            custom: CustomParts::default(),
            is_smr: false,
            protocol: None,
            request: None,
            invariants: None,
            guarantee: None,
        }
    }

    pub(crate) fn with(mut self, option: &str, value: impl fmt::Display) -> Self {
        self.presets.push((option.into(), value.to_string()));
        self
    }

    /// Whether all parts are built in, so that the page can run the store.
    pub(crate) fn is_built_in(&self) -> bool {
        // The catalog has a `KVStoreSMR` only on Rabia.
        self.custom == CustomParts::default() && self.protocol.is_none() && (!self.is_smr || self.kind == "smr")
    }

    /// Returns the store for the simulator, with this number of clients.
    pub(crate) fn architecture(&self, clients: u32) -> Result<Architecture, Error> {
        let defaults = match &self.protocol {
            Some(protocol) => Architecture { protocol: protocol.clone(), ..Architecture::without_retries(()) },
            None => catalog::get(self.kind).architecture(),
        };
        let mut store = Architecture { clients, routing: self.routing, ..defaults };
        if self.custom.machine.is_some() {
            store.storage = StorageOptions::Core;
        } else if self.is_smr {
            store.storage = StorageOptions::Smr(KVStoreConfig::default());
        }
        self.presets.iter().try_for_each(|(name, value)| store.set(name, value)).map_err(Error::invalid)?;
        let mut given = DistinctOptions::default();
        for (name, value) in &self.options {
            match given.take(name, value).and_then(|()| store.set(name, value)) {
                Err(OptionError::Unknown { .. }) => {
                    let known: Vec<_> = store.options().map(|(option, _)| option.name).collect();
                    let known = known.join(", ");
                    return Err(Error::Invalid(format!("this store has no option `{name}`; it has {known}")));
                }
                result => result.map_err(Error::invalid)?,
            }
        }
        given.check_effects(&store).and_then(|()| store.validate()).map_err(Error::invalid)?;
        store.custom = self.custom.clone();
        if !self.is_built_in() {
            store.custom.guard = Some(Part(Arc::new(CatchUnwind)));
        }
        Ok(store)
    }
}
