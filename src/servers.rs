//! The builder for a store whose servers run a user's [`Process`].
//!
//! The methods of [`Servers`] come in three groups: the shape of the cluster, the behavior of its clients, and the
//! properties to check.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use kvs_process::model::{KeyValue, OperationKind};
use kvs_process::options::SafetyRule;
use kvs_process::store::{
    AnyProtocol, ClusterConfig, NamedInvariant, ProcessOptions, ProcessProtocol, Store, StoreInfo,
};
use kvs_process::time::Span;

use crate::erased_store::{ErasedStore, Testable, short_name};
use crate::routing::{Routing, Sticky};
use crate::{Claim, Data, Error, Process, StateMachine, Survives, machine};

const UNUSED_CAS: &str = "transactions have only gets and puts, so a search would never try compare-and-set: test \
                          `with_transactions` and `with_compare_and_set` apart";

/// A store whose servers all run your [`Process`] `P`, together with its settings and the properties to check.
///
/// It is only a description. [`hunt`](crate::hunt()) runs it with random faults, and a [`Cluster`](crate::Cluster) step
/// by step. Both return [`Error::Invalid`] if its settings don't fit together.
///
/// Clients send the commands of the machine `M`, by default puts and gets. The servers are `NodeId(0)`, `NodeId(1)`, …,
/// which reports call `S1`, `S2`, ….
///
/// ```
/// use kvs_zoo::prelude::*;
///
/// /// Passes a token around a ring.
/// #[derive(Clone, Debug)]
/// struct Ring { has_token: bool, rounds: u32 }
///
/// impl Process for Ring {
///     type Message = ();
///     type Timer = ();
///     type Options = ();
///
///     fn boot(cx: &mut Context<'_, Self>) -> Self {
///         cx.set_timer((), Span::from_ms(100));
///         Self { has_token: cx.me() == NodeId(0), rounds: 0 }
///     }
///
///     fn on_message(&mut self, _from: NodeId, (): (), cx: &mut Context<'_, Self>) {
///         self.has_token = true;
///         self.rounds += 1;
///         cx.set_timer((), Span::from_ms(100));
///     }
///
///     fn on_timer(&mut self, (): (), cx: &mut Context<'_, Self>) {
///         if self.has_token {
///             self.has_token = false;
///             let next = (cx.me().index() + 1) % cx.servers().len();
///             cx.send(cx.servers()[next], ());
///         }
///     }
/// }
///
/// fn one_token(servers: &[&Ring]) -> Result<(), String> {
///     match servers.iter().filter(|server| server.has_token).count() {
///         0 | 1 => Ok(()),
///         tokens => Err(format!("{tokens} servers have a token")),
///     }
/// }
///
/// let limit = 10_000;
/// let store = Servers::<Ring>::new(3)
///     .without_clients()
///     .invariant("one token", one_token)
///     .invariant("few rounds", move |servers| match servers.iter().find(|server| server.rounds > limit) {
///         Some(server) => Err(format!("{} rounds", server.rounds)),
///         None => Ok(()),
///     });
///
/// // A duplicated message or a restart makes a second token.
/// let error = hunt(&store).check_invariants().unwrap_err();
/// assert_eq!(error.failure().unwrap().name(), "one token");
///
/// let mut cluster = Cluster::new(&store, Seed(1))?;
/// cluster.crash(NodeId(2))?;
/// cluster.run_for(Duration::from_secs(1))?;
/// assert_eq!(cluster.server(NodeId(1))?.rounds, 1);
/// # Ok::<(), Error>(())
/// ```
#[must_use]
pub struct Servers<P: Process<M>, M: StateMachine = KeyValue> {
    protocol: ProcessProtocol<P, M>,
    replicas: u32,
    shards: Option<u32>,
    routing: Arc<dyn Routing>,
    /// The names and values of the options that the user has set, in order.
    options: Vec<(String, String)>,
}

/// # The cluster
impl<P: Process<M, Options: ProcessOptions>, M: StateMachine> Servers<P, M> {
    /// Creates a store with `replicas` servers, which must be 1 to 25. By default, each client always uses the same
    /// server, waits up to one second for a reply, and doesn't retry.
    pub fn new(replicas: u32) -> Self
    where
        P: Clone,
        P::Message: Data,
    {
        Self::minimal(replicas).with_clone().with_serde()
    }

    /// Like [`new`](Self::new), but doesn't require the process to be `Clone`, or its messages to be serializable.
    /// Random runs, reports and the playground still work: when the simulator needs a copy of a server, it replays that
    /// server's steps.
    pub fn minimal(replicas: u32) -> Self {
        let protocol = ProcessProtocol::default();
        Self {
            protocol,
            replicas,
            shards: None,
            routing: Arc::new(Sticky),
            options: Vec::new(),
        }
    }

    /// Lets the simulator clone the servers of a store that was created with [`minimal`](Self::minimal). The exhaustive
    /// search requires this, and it makes rewinding in the playground faster.
    pub fn with_clone(mut self) -> Self
    where
        P: Clone,
    {
        self.protocol.allow_cloning();
        self
    }

    /// Enables the serialization of messages for a store that was created with [`minimal`](Self::minimal). This is
    /// required to run the servers as real processes.
    pub fn with_serde(mut self) -> Self
    where
        P::Message: Data,
    {
        self.protocol.allow_encoding();
        self
    }

    /// Changes the number of servers. With [shards](Self::shards), this is the number per shard.
    pub fn replicas(self, replicas: u32) -> Self {
        Self { replicas, ..self }
    }

    /// Divides the keys among 1 to 12 shards. Each shard runs the protocol on its own
    /// [`servers`](crate::Context::servers), and gets only the requests for its keys. Reports call the servers `A1`,
    /// `A2`, …, `B1`, ….
    pub fn shards(self, shards: u32) -> Self {
        Self {
            shards: Some(shards),
            ..self
        }
    }

    /// Sets the shortest and the longest time that a message takes. The default is 20 to 60 ms.
    pub fn latency(self, min: Duration, max: Duration) -> Self {
        self.option("latency-min", Span::from(min))
            .option("latency-max", Span::from(max))
    }

    /// Sets any other option by its name: one of [your own](Process::Options), as in `option("quorum", 2)`, or one of
    /// the simulator, as in `option("crash-fate", "torn")`.
    ///
    /// The error for an unknown name lists the store's options. It is also an error to give an option two values.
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
    /// # Errors
    ///
    /// Returns [`Error::Invalid`] if the settings don't fit together, or if the name is not a word of lowercase
    /// letters, digits and hyphens.
    pub fn into_store(self, info: StoreInfo) -> Result<Store, Error> {
        self.erase().into_store(info)
    }
}

/// # Its clients
impl<P: Process<M, Options: ProcessOptions>, M: StateMachine> Servers<P, M> {
    /// Sets how clients choose a server. The default is [`Sticky`].
    pub fn routing(self, routing: impl Routing) -> Self {
        Self {
            routing: Arc::new(routing),
            ..self
        }
    }

    /// Sets how many times a client resends a request that gets no reply. The default is 0. Retries are not
    /// deduplicated for you, so servers must recognize a repeated request by its [`RequestId`](crate::RequestId).
    pub fn retries(self, retries: u32) -> Self {
        self.option("retries", retries)
    }

    /// Sets how long a client waits for a reply before it retries or gives up. The default is one second.
    pub fn retry_after(self, timeout: Duration) -> Self {
        self.option("retry-after", Span::from(timeout))
    }

    /// Lets clients send deletes, in the playground and in searches.
    pub fn with_deletes(self) -> Self {
        self.with_operation(OperationKind::Delete)
    }

    /// Lets clients send compare-and-set, in schedules, in the playground and in searches.
    pub fn with_compare_and_set(self) -> Self {
        self.with_operation(OperationKind::CompareAndSet)
    }

    /// Lets clients send [begin, commit and abort](crate::values::TransactionOp). Runs are then checked for isolation
    /// levels, and not for the guarantees of single operations.
    ///
    /// A transaction belongs to the [`ClientId`](crate::values::ClientId) of its requests. After any timeout, a client
    /// continues with a new ID, as if it had lost its connection. So refuse a get, put or commit whose client has no
    /// open transaction: the request may belong to a transaction that a timeout or a crash has ended.
    pub fn with_transactions(self) -> Self {
        self.with_operation(OperationKind::Transaction)
    }

    fn with_operation(mut self, kind: OperationKind) -> Self {
        self.protocol.operations = self.protocol.operations.with(kind);
        self
    }

    /// Lets a client have many open requests while a search [overloads](crate::Fault::Overload) the store. Each request
    /// has a different [`sender`](crate::values::ClientId::sender).
    pub fn with_concurrent_requests(mut self) -> Self {
        self.protocol.testability.takes_concurrent_requests = true;
        self
    }

    /// Says that the protocol has no clients, like a leader election. Searches then send no requests, and check only
    /// its [invariants](Self::invariant) and what must [eventually](Self::eventually) hold.
    pub fn without_clients(mut self) -> Self {
        self.protocol.operations = self.protocol.operations.without(OperationKind::PutAndGet);
        self
    }
}

/// # What is checked
impl<P: Process<M, Options: ProcessOptions>, M: StateMachine> Servers<P, M> {
    /// Adds an invariant, such as "a shard has at most one owner". It is checked after each step of each run.
    ///
    /// `check` is called with the servers that are up, in the order of their IDs. With [shards](Self::shards), it is
    /// called for each shard separately. To fail the run, return an error that says what is wrong.
    ///
    /// Since servers can be missing, an index into the slice is not a server's ID. If you need the ID, keep
    /// [`me`](crate::Context::me) in your state. A closure that uses a local variable needs `move`.
    pub fn invariant(
        mut self,
        name: &'static str,
        check: impl Fn(&[&P]) -> Result<(), String> + Send + Sync + 'static,
    ) -> Self {
        self.protocol.invariants.push(NamedInvariant {
            name,
            condition: Arc::new(check),
        });
        self
    }

    /// Adds a liveness condition, such as "exactly one server leads". While the condition doesn't hold, `check` should
    /// return an error that says why.
    ///
    /// Once a run's faults have ended, the condition must become true within a minute, and then stay true for five
    /// seconds. If you have declared that the store [survives](Self::surviving) some failed servers, that many stay
    /// down or cut off during this time, and `check` is only given the remaining servers.
    pub fn eventually(mut self, check: impl Fn(&[&P]) -> Result<(), String> + Send + Sync + 'static) -> Self {
        self.protocol.eventually.push(Arc::new(check));
        self
    }

    /// Adds a guarantee, which [`Hunt::check_all`](crate::Hunt::check_all), `kvs hunt` and the playground check.
    pub fn claiming(mut self, claim: Claim) -> Self {
        self.protocol.claims.push(claim);
        self
    }

    /// Declares how many failed servers the store can tolerate, which makes searches check its progress, too. After a
    /// run's random faults, that many servers are kept down or cut off, and the remaining ones must still serve a
    /// client. If clients retry, a request must also succeed when its first reply is lost.
    pub fn surviving(self, survives: Survives) -> Self {
        self.surviving_with(move |_| Some(survives))
    }

    /// Like [`surviving`](Self::surviving), for a store whose fault tolerance depends on its options. Return `None` for
    /// options with which it doesn't promise progress.
    pub fn surviving_with(
        mut self,
        survives: impl Fn(&P::Options) -> Option<Survives> + Send + Sync + 'static,
    ) -> Self {
        self.protocol.survives = Arc::new(survives);
        self
    }

    /// Switches off one of the safety rules that you declared with [`rules!`](crate::options::rules), to see whether a
    /// search notices. For a rule named `vote-once`, this is short for `option("vote-once", "off")`.
    pub fn without_rule<R: SafetyRule>(self, rule: R) -> Self {
        self.option(R::OPTIONS[rule.index()].name, "off")
    }

    /// Lets searches fire timers before they are due. Use it unless safety depends on a timer, as with a lease.
    pub fn with_early_timers(mut self) -> Self {
        self.protocol.testability.tolerates_early_timers = true;
        self
    }

    /// Declares that a step of this process takes about `factor` times as long as a typical step, which is a few
    /// microseconds. To compensate, a search makes fewer attempts at shrinking, and shortens its longest runs.
    pub fn with_slowdown(mut self, factor: u32) -> Self {
        self.protocol.testability.step_cost = factor.max(1).into();
        self
    }
}

impl<P: Process<M, Options: ProcessOptions>, M: StateMachine> Testable for Servers<P, M> {
    type Values = M;
    type Server = P;

    fn erase(&self) -> ErasedStore {
        let config = ClusterConfig::without_retries(AnyProtocol::new(self.protocol.clone()));
        let mut store = machine::set_specification::<M>(ErasedStore::new(config));
        if let Some(shards) = self.shards {
            store.config = store.config.in_shards(shards);
        }
        self.routing.clone().add_to(&mut store);

        let mut options = self.options.clone();
        ClusterConfig::add_replicas_option(&mut options, self.replicas);
        let supports = |kind| store.config.supports(kind);
        let has_unused_cas = supports(OperationKind::CompareAndSet) && supports(OperationKind::Transaction);
        ErasedStore {
            name: short_name::<P>(),
            options,
            conflict: store.conflict.or(has_unused_cas.then_some(UNUSED_CAS)),
            ..store
        }
    }
}

/// Converts the store to the configuration that other crates take. `kvs-cli` uses it to run real processes.
impl<P: Process<M, Options: ProcessOptions>, M: StateMachine> TryFrom<Servers<P, M>> for ClusterConfig {
    type Error = Error;

    fn try_from(store: Servers<P, M>) -> Result<Self, Error> {
        store.erase().config_for_processes()
    }
}

impl<P: Process<M, Options: ProcessOptions>, M: StateMachine> Clone for Servers<P, M> {
    fn clone(&self) -> Self {
        Self {
            protocol: self.protocol.clone(),
            routing: self.routing.clone(),
            options: self.options.clone(),
            ..*self
        }
    }
}

impl<P: Process<M>, M: StateMachine> fmt::Debug for Servers<P, M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Servers")
            .field(&short_name::<P>())
            .field(&self.replicas)
            .field(&self.options)
            .finish()
    }
}
