//! Collects the parts and options of a user's store, and turns them into a store of the simulator.

use std::fmt;
use std::sync::Arc;

use kvs_core::custom::Part;
use kvs_core::op::KVSOperation as Op;
use kvs_core::routing::RoutingOptions;
use kvs_core::server::CustomServer;
use kvs_core::time::Span;
use kvs_core::typed::Setting;
use kvs_core::zoo::{
    Architecture, CustomParts, DistinctOptions, Guarantee, StorageOptions, StoreKind, catalog, options,
};
use kvs_sim::explore::CustomCheck;

use crate::guard::CatchUnwind;
use crate::{Error, Random};

/// Creates a check for one run.
pub(crate) type NewCheck = fn() -> Box<dyn CustomCheck>;

/// Creates a user's server, which has to know the size of its cluster.
type NewServer = fn(&Architecture, &[(&'static str, Setting)]) -> Part<dyn CustomServer>;

/// A store without its types.
#[derive(Clone, Debug)]
pub struct Blueprint {
    pub(crate) name: String,
    /// The store of the catalog that this one is a variant of.
    pub(crate) kind: StoreKind,
    /// The options that follow from the types of the parts.
    pub(crate) presets: Vec<(String, String)>,
    /// The options that the user has set.
    pub(crate) options: Vec<(String, String)>,
    pub(crate) routing: RoutingOptions,
    pub(crate) custom: CustomParts,
    pub(crate) server: Option<NewServer>,
    /// The options of a user's server, with their defaults.
    pub(crate) settings: &'static [(&'static str, Setting)],
    /// Draws a request for a user's type.
    pub(crate) request: Option<fn(&mut Random<'_>) -> Op>,
    /// The check of a user's laws and invariants.
    pub(crate) invariants: Option<NewCheck>,
    /// The only guarantee that a user's type can be checked for, with its check unless the built-in judge has one.
    pub(crate) guarantee: Option<(Guarantee, Option<NewCheck>)>,
}

impl Blueprint {
    pub(crate) fn of(kind: StoreKind) -> Self {
        Self {
            name: String::new(),
            kind,
            presets: Vec::new(),
            options: Vec::new(),
            routing: RoutingOptions::Sticky,
            custom: CustomParts::default(),
            server: None,
            settings: &[],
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
        self.custom == CustomParts::default() && self.server.is_none()
    }

    fn unknown_option(&self, name: &str, store: &Architecture) -> Error {
        let built_in = store.options().map(|(option, _)| option.name);
        let known: Vec<_> = self.settings.iter().map(|(name, _)| *name).chain(built_in).collect();
        Error::Invalid(format!("there is no option `{name}`; this store has {}", known.join(", ")))
    }

    /// Returns the store for the simulator, with this number of clients.
    pub(crate) fn architecture(&self, clients: u32) -> Result<Architecture, Error> {
        let mut store = Architecture { clients, routing: self.routing, ..catalog::info(self.kind).architecture() };
        if self.custom.machine.is_some() {
            store.storage = StorageOptions::Core;
        }
        if self.server.is_some() {
            (store.servers, store.client.retries, store.client.retry_after) = (3, 0, Span::from_secs(1));
        }
        self.presets.iter().try_for_each(|(name, value)| store.set(name, value)).map_err(Error::invalid)?;
        let mut settings = self.settings.to_vec();
        let (mut given, mut built_in) = (DistinctOptions::default(), DistinctOptions::default());
        for (name, value) in &self.options {
            given.take(name, value).map_err(Error::invalid)?;
            if let Some((_, own)) = settings.iter_mut().find(|(own, _)| own == name) {
                set(own, name, value)?;
            } else if options().all(|option| option.name != name) {
                return Err(self.unknown_option(name, &store));
            } else if self.server.is_some() && name == "replicas" {
                store.servers = servers_of_process(value)?;
            } else {
                let before = store.server.clone();
                built_in.take(name, value).and_then(|()| store.set(name, value)).map_err(Error::invalid)?;
                // Only clients, links and disks have options if a user has written the servers.
                if self.server.is_some() && store.server != before {
                    return Err(Error::Invalid(format!(
                        "the option `{name}` is for built-in servers: a `Process` does that itself"
                    )));
                }
            }
        }
        built_in.check_effects(&store).map_err(Error::invalid)?;
        // The options of disks have an effect on a user's server, as on a built-in one with a journal.
        let mut checked = store.clone();
        checked.server.journal |= self.server.is_some();
        checked.validate().map_err(Error::invalid)?;
        store.custom = self.custom.clone();
        store.custom.server = self.server.map(|new| new(&store, &settings));
        if !self.is_built_in() {
            store.custom.guard = Some(Part(Arc::new(CatchUnwind)));
        }
        Ok(store)
    }
}

/// Sets one of the options that a user's server declares.
fn set(setting: &mut Setting, name: &str, value: &str) -> Result<(), Error> {
    let wrong = |expected| Error::Invalid(format!("`{name}` must be {expected}, not `{value}`"));
    *setting = match (*setting, value) {
        (Setting::Number(_), _) => Setting::Number(value.parse().map_err(|_| wrong("a whole number"))?),
        (Setting::Switch(_), "on" | "off") => Setting::Switch(value == "on"),
        (Setting::Switch(_), _) => return Err(wrong("on or off")),
    };
    Ok(())
}

/// Parses the number of servers that run a user's process.
fn servers_of_process(value: &str) -> Result<u32, Error> {
    const SERVERS_MAX: u32 = 25;
    let servers = value.parse().ok().filter(|servers| (1..=SERVERS_MAX).contains(servers));
    servers.ok_or_else(|| Error::Invalid(format!("`replicas` must be a number from 1 to {SERVERS_MAX}, not `{value}`")))
}
