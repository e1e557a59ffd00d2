//! Composes values, a backend and a router into a store.

use std::fmt;
use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

use kvs_process::store::{ClusterConfig, Store, StoreInfo};

use crate::Error;
use crate::backend::Backend;
use crate::erased_store::{ErasedStore, Testable, short_name};
use crate::routing::Routing;
use crate::time::Span;

/// A store, composed of values `V`, a backend `S` that stores and replicates them, and a router `R`.
///
/// It is only a description. A [`Cluster`](crate::Cluster) runs it step by step, and [`hunt`](crate::hunt()) runs it
/// with random faults. Both return [`Error::Invalid`] if its settings don't fit together. [`Backend`] has a table of
/// the values that each backend takes. For a protocol of your own, use [`Servers`](crate::Servers).
///
/// ```
/// use kvs_zoo::backend::{Gossip, Local, Raft, Sharded};
/// use kvs_zoo::prelude::*;
/// use kvs_zoo::values::Siblings;
///
/// let local = KVSServer::<KeyValue, _, _>::new(Local, Sticky).journal();
/// let replicated = KVSServer::<Siblings, _, _>::new(Gossip::causal(), RoundRobin).replicas(5);
/// let sharded = KVSServer::<KeyValue, _, _>::new(Sharded::new(3, Raft), Leader);
/// ```
///
/// A backend that can't keep the values is a compile error:
///
/// ```compile_fail,E0277
/// # use kvs_zoo::backend::Gossip;
/// # use kvs_zoo::prelude::*;
/// KVSServer::<KeyValue, _, _>::new(Gossip::default(), Sticky); // Plain values can't be merged.
/// ```
#[must_use]
pub struct KVSServer<V, S, R> {
    backend: S,
    router: Arc<R>,
    /// The names and values of the options that the user has set, in order.
    options: Vec<(String, String)>,
    values: PhantomData<fn() -> V>,
}

impl<V, S: Backend<V>, R: Routing> KVSServer<V, S, R> {
    /// Creates a store from a backend and a router. Specify the value type explicitly, as in
    /// `KVSServer::<KeyValue, _, _>::new(Raft, Leader)`.
    pub fn new(backend: S, router: R) -> Self {
        Self {
            backend,
            router: Arc::new(router),
            options: Vec::new(),
            values: PhantomData,
        }
    }

    /// Returns a name made of the value type and the backend, such as `KeyValue-Raft`.
    fn name() -> String {
        format!("{}-{}", short_name::<V>(), short_name::<S>())
    }

    /// Sets how many servers keep a copy of each key. The default is 3, in all stores that have copies.
    pub fn replicas(self, replicas: u32) -> Self {
        self.option("replicas", replicas)
    }

    /// Makes servers write to a journal before they reply, so that a crash loses nothing.
    ///
    /// This applies to [`Local`](crate::backend::Local), [`Gossip`](crate::backend::Gossip),
    /// [`PrimaryBackup`](crate::backend::PrimaryBackup) and [`Chain`](crate::backend::Chain). Raft, Multi-Paxos and
    /// Rabia always use a journal.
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
        self.option("latency-min", Span::from(min))
            .option("latency-max", Span::from(max))
    }

    /// Sets any other option by its name, such as `option("election-timeout", "150ms")` or
    /// `option("crash-fate", "torn")`.
    ///
    /// An unknown name causes an error that lists the store's options. The [command](crate#further) `kvs stores`
    /// explains them, as in `kvs stores raft`. It is also an error to give an option two different values, or to set an
    /// option that undoes an earlier setting.
    pub fn option(mut self, name: &str, value: impl fmt::Display) -> Self {
        let option = (name.into(), value.to_string());
        if !self.options.contains(&option) {
            self.options.push(option);
        }
        self
    }

    /// Gives the store a name, so that it can join the [catalog](crate::catalog) of the playground and of `kvs`. The
    /// options that were set become its defaults.
    ///
    /// ```
    /// use kvs_zoo::backend::{Abd, Sharded};
    /// use kvs_zoo::catalog::StoreInfo;
    /// use kvs_zoo::prelude::*;
    ///
    /// let info = StoreInfo { title: "Two shards of ABD", ..StoreInfo::named("sharded-abd") };
    /// let store = KVSServer::new(Sharded::new(2, Abd), Sticky).into_store(info)?;
    /// let stores = kvs_zoo::catalog::built_in().with([store])?;
    /// # Ok::<(), Error>(())
    /// ```
    ///
    /// # Errors
    ///
    /// Returns [`Error::Invalid`] if the settings don't fit together, or if the name is not a word of lowercase
    /// letters, digits and hyphens.
    pub fn into_store(self, info: StoreInfo) -> Result<Store, Error> {
        self.erase().into_store(info)
    }
}

impl<V, S: Backend<V>, R: Routing> Testable for KVSServer<V, S, R> {
    type Values = V;
    type Server = ();

    fn erase(&self) -> ErasedStore {
        let mut store = self.backend.erase();
        self.router.clone().add_to(&mut store);
        ErasedStore {
            name: Self::name(),
            options: self.options.clone(),
            ..store
        }
    }
}

/// Converts the store to the configuration that other crates take. `kvs-cli` uses it to run real processes.
impl<V, S: Backend<V>, R: Routing> TryFrom<KVSServer<V, S, R>> for ClusterConfig {
    type Error = Error;

    fn try_from(store: KVSServer<V, S, R>) -> Result<Self, Error> {
        store.erase().config_for_processes()
    }
}

impl<V, S: Clone, R> Clone for KVSServer<V, S, R> {
    fn clone(&self) -> Self {
        Self {
            backend: self.backend.clone(),
            router: self.router.clone(),
            options: self.options.clone(),
            ..*self
        }
    }
}

impl<V, S: Backend<V>, R: Routing> fmt::Debug for KVSServer<V, S, R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("KVSServer")
            .field(&Self::name())
            .field(&self.options)
            .finish()
    }
}
