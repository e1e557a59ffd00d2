use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt::{self, Debug};
use core::marker::PhantomData;
use core::ops::Range;

use super::error::check;
use super::{Claim, ClusterConfig, OptionError, Part, StoreProtocol, Survives};
use crate::client::ClientOptions;
use crate::data::Data;
use crate::message::Codec;
use crate::model::{KeyValue, OperationKind, OperationKinds, StateMachine};
use crate::options::{OptionSpec, OptionValue, Options};
use crate::process::{Capabilities, NodeId, Process, Server};
use crate::store::invariant::{Checked, ClusterView, ConsensusInvariants, Facts, Invariant, InvariantList, violated};
use crate::store::{AnyProtocol, Testability};
use crate::time::Span;

/// The options that a [`Process`] needs to be a store by itself: `()`, or a struct of [`options!`](crate::options!).
pub trait ProcessOptions: Options + Clone + Debug + Default + PartialEq + Send + Sync + 'static {}

impl<T: Options + Clone + Debug + Default + PartialEq + Send + Sync + 'static> ProcessOptions for T {}

type SurvivesWith<O> = dyn Fn(&O) -> Option<Survives> + Send + Sync;
type CheckServers<P> = fn(&[&P]) -> Result<(), String>;

/// The protocol whose servers `S1`, `S2`, … all run the [`Process`] `P`.
pub struct Servers<P: Process<M>, M: StateMachine = KeyValue> {
    options: P::Options,
    claims: Vec<Claim>,
    survives: Arc<SurvivesWith<P::Options>>,
    invariant: Option<CheckServers<P>>,
    eventually: Vec<CheckServers<P>>,
    can: Capabilities<P>,
    operations: OperationKinds,
    testability: Testability,
    types: PhantomData<fn() -> (P, M)>,
}

impl<P: Process<M, Options: ProcessOptions>, M: StateMachine> Servers<P, M> {
    /// Creates the protocol with its default options.
    pub fn new() -> Self
    where
        P: Clone,
        P::Message: Data,
    {
        Self::minimal().with_clone().with_serde()
    }

    /// Like [`new`](Self::new), for a process that isn't `Clone`, or whose messages have only `Clone` and `Debug`. That
    /// is enough for random runs, their reports and the page: a server is then copied by repeating its steps.
    pub fn minimal() -> Self {
        let can = Capabilities { clone: None, codec: None };
        let (options, claims) = (P::Options::default(), Vec::new());
        let survives = Arc::new(|_: &P::Options| None);
        Self {
            options,
            claims,
            survives,
            invariant: None,
            can,
            eventually: Vec::new(),
            operations: OperationKinds::PUT_AND_GET,
            testability: Testability::UNSTATED,
            types: PhantomData,
        }
    }

    /// Lets the simulator clone the process. The exhaustive search needs that, and the page rewinds faster.
    #[must_use]
    pub fn with_clone(mut self) -> Self
    where
        P: Clone,
    {
        self.can.clone = Some(P::clone);
        self
    }

    /// Lets messages be encoded. Real processes need that.
    #[must_use]
    pub fn with_serde(mut self) -> Self
    where
        P::Message: Data,
    {
        self.can.codec = Some(Codec::of::<P::Message>());
        self
    }

    /// Lets clients send [compare-and-set](crate::model::OperationOf::Cas), in schedules, on the page and in searches.
    #[must_use]
    pub fn with_compare_and_set(mut self) -> Self {
        self.operations = self.operations.with(OperationKind::CompareAndSet);
        self
    }

    /// Lets clients send deletes, on the page and in searches.
    #[must_use]
    pub fn with_deletes(mut self) -> Self {
        self.operations = self.operations.with(OperationKind::Delete);
        self
    }

    /// Lets clients send [begin, commit and abort](crate::model::transaction::TransactionOp). Runs are then checked for
    /// isolation levels, and not for the guarantees of single operations.
    ///
    /// A transaction belongs to the [`ClientId`](crate::model::ClientId) of its requests. After any timeout, a client goes
    /// on with a new one, as if it had lost its connection. So refuse a get, put or commit whose client has no open
    /// transaction: it may be the rest of one that a timeout or a crash has ended.
    #[must_use]
    pub fn with_transactions(mut self) -> Self {
        self.operations = self.operations.with(OperationKind::Transaction);
        self
    }

    /// Lets a client have many open requests while a search [overloads](crate::store::Fault::Overload) the store. Each
    /// has another [`sender`](crate::model::ClientId::sender).
    #[must_use]
    pub fn with_concurrent_requests(mut self) -> Self {
        self.testability.takes_concurrent_requests = true;
        self
    }

    /// Lets searches fire timers before they are due. Use it unless safety depends on a timer, as with a lease.
    #[must_use]
    pub fn with_early_timers(mut self) -> Self {
        self.testability.tolerates_early_timers = true;
        self
    }

    /// Says that a step takes about this many times the usual few microseconds. Shrinking then makes fewer attempts,
    /// and long runs are shorter.
    #[must_use]
    pub fn with_slowdown(mut self, factor: u32) -> Self {
        self.testability.step_cost = factor.max(1).into();
        self
    }

    /// Says that the protocol has no clients, as an election. Searches then send no requests, and check only its
    /// [invariant](Self::with_invariant) and what must [eventually](Self::eventually) hold.
    #[must_use]
    pub fn without_clients(mut self) -> Self {
        self.operations = self.operations.without(OperationKind::PutAndGet);
        self
    }

    /// Adds a condition of liveness, such as "exactly one server leads". The error says what doesn't hold yet.
    ///
    /// After the faults of a run, the condition must become true within a minute, and then stay true for five seconds.
    /// As many servers as the protocol [survives](Self::surviving) stay down or cut off meanwhile, by default none.
    /// The function gets the others.
    #[must_use]
    pub fn eventually(mut self, condition: fn(&[&P]) -> Result<(), String>) -> Self {
        self.eventually.push(condition);
        self
    }

    /// Checks the states of all servers that are up, after each step. For example: a shard has at most one owner. If
    /// the function returns an error, which says what is wrong, the run fails. It replaces any earlier one.
    #[must_use]
    pub fn with_invariant(self, invariant: fn(&[&P]) -> Result<(), String>) -> Self {
        Self { invariant: Some(invariant), ..self }
    }

    /// Returns the [invariant](Self::with_invariant) that the servers have besides the standard ones.
    pub fn invariant(&self) -> Option<CheckServers<P>> {
        self.invariant
    }

    /// Adds a guarantee, which a search checks unless another one is named.
    #[must_use]
    pub fn claiming(mut self, claim: Claim) -> Self {
        self.claims.push(claim);
        self
    }

    /// Says how many servers the store can lose. Searches then check its progress, too: after their random faults, they
    /// keep that many servers down or cut off, and the others must serve a client. If clients retry, a
    /// request must also succeed when its first reply is lost.
    #[must_use]
    pub fn surviving(self, survives: Survives) -> Self {
        self.surviving_with(move |_| Some(survives))
    }

    /// Like [`surviving`](Self::surviving), if that depends on the options. None promises no progress.
    #[must_use]
    pub fn surviving_with(self, survives: impl Fn(&P::Options) -> Option<Survives> + Send + Sync + 'static) -> Self {
        Self { survives: Arc::new(survives), ..self }
    }
}

impl<P: Process<M, Options: ProcessOptions>, M: StateMachine> StoreProtocol for Servers<P, M> {
    fn part(&self) -> Part {
        Part::PROCESS
    }

    fn build(&self, config: &ClusterConfig, servers: &Arc<[NodeId]>) -> Vec<Server> {
        config.copies_of(
            Server::with_capabilities::<P, M>(Arc::new(self.options.clone()), servers.clone(), self.can),
            servers,
        )
    }

    fn claims(&self, _config: &ClusterConfig) -> Vec<Claim> {
        self.claims.clone()
    }

    fn survives(&self, _config: &ClusterConfig) -> Option<Survives> {
        (self.survives)(&self.options).or((!self.eventually.is_empty()).then_some(Survives::TransientFaults))
    }

    fn eventually(&self, servers: &[NodeId], cluster: &dyn ClusterView) -> Option<Result<(), String>> {
        let states: Vec<&P> = servers.iter().filter_map(|server| cluster.node(*server).get()).collect();
        self.eventually.iter().map(|condition| condition(&states)).reduce(Result::and)
    }

    fn invariants(&self, config: &ClusterConfig, list: &mut InvariantList) {
        for servers in config.groups() {
            list.add_for(servers.clone(), ConsensusInvariants::default());
            if let Some(check) = self.invariant {
                list.add_for(servers.clone(), ProcessInvariant { servers, check });
            }
        }
    }

    fn operations(&self) -> OperationKinds {
        self.operations
    }

    fn testability(&self) -> Testability {
        Testability {
            can_clone: self.can.clone.is_some(),
            can_encode: self.can.codec.is_some(),
            has_invariants: self.invariant.is_some() || !self.eventually.is_empty(),
            ..self.testability
        }
    }

    fn validate(&self, config: &ClusterConfig) -> Result<(), OptionError> {
        config.check_process_count()
    }
}

impl<P: Process<M, Options: ProcessOptions>, M: StateMachine> Options for Servers<P, M> {
    fn specs(&self) -> Vec<&'static OptionSpec> {
        self.options.specs()
    }

    fn get(&self, option: &str) -> Option<OptionValue> {
        self.options.get(option)
    }

    fn set(&mut self, option: &str, value: OptionValue) {
        self.options.set(option, value);
    }
}

impl<P: Process<M, Options: ProcessOptions, Message: Data> + Clone, M: StateMachine> Default for Servers<P, M> {
    fn default() -> Self {
        Self::new()
    }
}

impl<P: Process<M, Options: ProcessOptions>, M: StateMachine> Clone for Servers<P, M> {
    fn clone(&self) -> Self {
        Self {
            options: self.options.clone(),
            claims: self.claims.clone(),
            survives: self.survives.clone(),
            eventually: self.eventually.clone(),
            ..*self
        }
    }
}

impl<P: Process<M, Options: ProcessOptions>, M: StateMachine> PartialEq for Servers<P, M> {
    fn eq(&self, other: &Self) -> bool {
        let survives_same = (self.survives)(&self.options) == (other.survives)(&other.options);
        self.options == other.options
            && self.claims == other.claims
            && survives_same
            && self.operations == other.operations
            && self.testability == other.testability
    }
}

impl<P: Process<M, Options: ProcessOptions>, M: StateMachine> Debug for Servers<P, M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Servers").field(&self.options).finish()
    }
}

/// Checks the function of [`Servers::with_invariant`] on the servers of one instance.
struct ProcessInvariant<P> {
    servers: Range<u32>,
    check: CheckServers<P>,
}

impl<P> Clone for ProcessInvariant<P> {
    fn clone(&self) -> Self {
        Self { servers: self.servers.clone(), check: self.check }
    }
}

impl<P: 'static> Invariant for ProcessInvariant<P> {
    fn after_step(&mut self, cluster: &dyn ClusterView, _facts: &Facts) -> Checked {
        let up: Vec<&P> = self.servers.clone().filter_map(|node| cluster.node(NodeId(node)).get()).collect();
        match (self.check)(&up) {
            Err(why) => violated("process", format!("the invariant is broken: {why}")),
            Ok(()) => Ok(()),
        }
    }
}

impl ClusterConfig {
    /// Creates a store of three servers, whose clients wait for a second and don't retry. Its protocol then needs no
    /// client table.
    pub fn without_retries(protocol: AnyProtocol) -> Self {
        let client = ClientOptions { retries: 0, retry_after: Span::from_secs(1), ..ClientOptions::default() };
        Self { servers: 3, client, ..Self::with_protocol(protocol) }
    }

    /// Checks the number of servers of a store whose protocol is one [`Process`].
    pub fn check_process_count(&self) -> Result<(), OptionError> {
        const SERVERS_MAX: u32 = 25;
        let servers = self.group_size();
        check(servers <= SERVERS_MAX, || {
            format!("`replicas` must be a number from 1 to {SERVERS_MAX}, not `{servers}`")
        })
    }

    /// Creates servers that all run `P`. If clients don't retry, each gets a request at most once.
    pub fn servers_running<P: Process<M, Message: Data> + Clone, M: StateMachine>(
        &self,
        options: P::Options,
        servers: &Arc<[NodeId]>,
    ) -> Vec<Server> {
        self.copies_of(Server::new::<P, M>(Arc::new(options), servers.clone()), servers)
    }

    fn copies_of(&self, server: Server, servers: &[NodeId]) -> Vec<Server> {
        vec![if self.client.retries == 0 { server.dropping_duplicates() } else { server }; servers.len()]
    }
}
