//! Composes values, a backend and a router into a store.

use std::any::type_name;
use std::fmt;
use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

use kvs_core::custom::Part;
use kvs_core::op::KVSOperation as Op;
use kvs_core::routing::RoutingOptions;
use kvs_core::server::CustomServer;
use kvs_core::time::Span;
use kvs_core::zoo::{Architecture, CustomParts, Guarantee, StorageOptions, StoreKind, catalog, options};
use kvs_sim::explore::CustomCheck;

use crate::data::span;
use crate::guard::CatchUnwind;
use crate::{Backend, Error, Random, Routing, Setting};

/// A store, composed of values `V`, a backend `S` that stores and replicates them, and a router `R`.
///
/// It is only a description. A [`Cluster`](crate::Cluster) runs it step by step, and [`hunt`](crate::hunt()) runs it
/// with random faults. Both return [`Error::Invalid`] if its settings don't fit together. [`Backend`] has a table of
/// the values that each backend takes.
///
/// ```
/// use kvs_zoo::prelude::*;
///
/// let local = KVSServer::<KeyValue, _, _>::new(Local, Sticky).journal();
/// let replicated = KVSServer::<Siblings, _, _>::new(Gossip::causal(), RoundRobin).replicas(5);
/// let sharded = KVSServer::<KeyValue, _, _>::new(Sharded::new(3, Raft), Leader);
/// ```
///
/// A backend that can't keep the values is a compile error:
///
/// ```compile_fail,E0277
/// # use kvs_zoo::prelude::*;
/// KVSServer::<KeyValue, _, _>::new(Gossip::default(), Sticky); // Plain values can't be merged.
/// ```
#[must_use]
pub struct KVSServer<V, S, R> {
    pub(crate) blueprint: Blueprint,
    parts: PhantomData<fn(V, S, R)>,
}

impl<V, S: Backend<V>, R: Routing> KVSServer<V, S, R> {
    /// Composes a store. Name the values, as in `KVSServer::<KeyValue, _, _>::new(Raft, Leader)`.
    pub fn new(backend: S, router: R) -> Self {
        let mut blueprint = backend.into_blueprint();
        router.add_to(&mut blueprint);
        blueprint.name = format!("{}-{}", short_name::<V>(), short_name::<S>());
        Self { blueprint, parts: PhantomData }
    }
}

impl<V, S, R> KVSServer<V, S, R> {
    /// Sets how many servers keep a copy of each key. The default is 3, in all stores that have copies.
    pub fn replicas(self, replicas: u32) -> Self {
        self.option("replicas", replicas)
    }

    /// Makes servers write to a journal before they reply, so that a crash loses nothing.
    ///
    /// For [`Local`](crate::Local), [`Gossip`](crate::Gossip), [`PrimaryBackup`](crate::PrimaryBackup) and
    /// [`Chain`](crate::Chain). Raft, Multi-Paxos and Rabia always have one.
    pub fn journal(self) -> Self {
        self.option("journal", "on")
    }

    /// Lets any replica of Raft, Multi-Paxos or Rabia answer reads from its own state. That is fast, and not
    /// linearizable.
    pub fn local_reads(self) -> Self {
        self.option("reads", "local")
    }

    /// Sets the shortest and the longest time that a message takes. The default is 20 to 60 ms.
    pub fn latency(self, min: Duration, max: Duration) -> Self {
        self.option("latency-min", span(min)).option("latency-max", span(max))
    }

    /// Sets any other option by its name, such as `option("election-timeout", "150ms")` or
    /// `option("crash-fate", "torn")`. A [`Process`](crate::Process) can have
    /// [options of its own](crate::Process::OPTIONS).
    ///
    /// The error for an unknown name lists those of this store. The [command](crate#further) `kvs stores raft` also
    /// explains them.
    pub fn option(mut self, name: &str, value: impl fmt::Display) -> Self {
        self.blueprint.options.push((name.into(), value.to_string()));
        self
    }
}

/// Gives the store to the crates below this one, for example to `kvs-cli`, which runs it as real processes.
impl<V, S, R> TryFrom<KVSServer<V, S, R>> for Architecture {
    type Error = Error;

    fn try_from(store: KVSServer<V, S, R>) -> Result<Self, Error> {
        store.blueprint.architecture(1)
    }
}

impl<V, S, R> Clone for KVSServer<V, S, R> {
    fn clone(&self) -> Self {
        Self { blueprint: self.blueprint.clone(), parts: PhantomData }
    }
}

impl<V, S, R> fmt::Debug for KVSServer<V, S, R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("KVSServer").field(&self.blueprint.name).field(&self.blueprint.options).finish()
    }
}

/// Returns the name of a type without paths, for file names: `Sharded-Raft`.
fn short_name<T>() -> String {
    let paths = type_name::<T>().split(|sign: char| !sign.is_alphanumeric() && !matches!(sign, '_' | ':'));
    let names = paths.filter_map(|path| path.rsplit(':').next()).filter(|name| !name.is_empty());
    names.collect::<Vec<_>>().join("-")
}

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
        self.options.push((option.into(), value.to_string()));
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
        let mut settings = self.settings.to_vec();
        for (name, value) in &self.options {
            match self.server {
                _ if let Some((_, own)) = settings.iter_mut().find(|(own, _)| own == name) => set(own, name, value)?,
                _ if name != "replicas" && options().all(|option| option.name != name) => {
                    return Err(self.unknown_option(name, &store));
                }
                Some(_) => set_for_process(&mut store, name, value)?,
                None => store.set(name, value).map_err(Error::invalid)?,
            }
        }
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

/// Sets an option of a store whose servers a user has written. Only clients, links and disks have options there.
fn set_for_process(store: &mut Architecture, name: &str, value: &str) -> Result<(), Error> {
    const SERVERS_MAX: u32 = 25;
    if name == "replicas" {
        let servers = value.parse().ok().filter(|servers| (1..=SERVERS_MAX).contains(servers));
        let wrong = || Error::Invalid(format!("`replicas` must be a number from 1 to {SERVERS_MAX}, not `{value}`"));
        store.servers = servers.ok_or_else(wrong)?;
        return Ok(());
    }
    let before = store.server.clone();
    store.set(name, value).map_err(Error::invalid)?;
    if store.server != before {
        return Err(Error::Invalid(format!(
            "the option `{name}` is for built-in servers: a `Process` does that itself"
        )));
    }
    Ok(())
}
