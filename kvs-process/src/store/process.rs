//! Turns a [`Process`] into the protocol of a store.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt::{self, Debug};
use core::marker::PhantomData;
use core::ops::Range;

use super::error::check;
use super::{Claim, ClusterConfig, OptionError, PartNames, StoreProtocol, Survives};
use crate::client::ClientOptions;
use crate::data::Data;
use crate::message::Codec;
use crate::model::{KeyValue, OperationKinds, StateMachine};
use crate::options::{OptionSpec, OptionValue, Options};
use crate::process::{Capabilities, NodeId, Process, Server};
use crate::store::invariant::{Checked, ClusterView, ConsensusInvariants, Facts, Invariant, InvariantList, Violated};
use crate::store::{AnyProtocol, Testability};
use crate::time::Span;

/// The options that a [`Process`] needs to be a store by itself: `()`, or a struct of [`options!`](crate::options!).
pub trait ProcessOptions: Options + Clone + Debug + Default + PartialEq + Send + Sync + 'static {}

impl<T: Options + Clone + Debug + Default + PartialEq + Send + Sync + 'static> ProcessOptions for T {}

/// A check of the states of some servers. Its error says what doesn't hold.
pub type StateCheck<P> = Arc<dyn Fn(&[&P]) -> Result<(), String> + Send + Sync>;

type SurvivesWith<O> = Arc<dyn Fn(&O) -> Option<Survives> + Send + Sync>;

/// A condition that must hold after each step.
pub struct NamedInvariant<P> {
    /// The name by which reports and schedules call it.
    pub name: &'static str,
    /// The check. It gets the servers of one shard that are up.
    pub condition: StateCheck<P>,
}

impl<P> NamedInvariant<P> {
    /// Checks it on these servers.
    pub fn check(&self, servers: &[&P]) -> Checked {
        (self.condition)(servers).or_else(|why| broken_invariant(self.name, &why))
    }
}

impl<P> Clone for NamedInvariant<P> {
    fn clone(&self) -> Self {
        Self { name: self.name, condition: self.condition.clone() }
    }
}

/// Reports that an invariant of a user's process doesn't hold.
pub fn broken_invariant(name: &'static str, why: &str) -> Checked {
    Err(Violated {
        name,
        node: None,
        what: format!("the invariant \"{name}\" is broken: {why}"),
        has_users_words: true,
    })
}

/// The protocol whose servers all run the [`Process`] `P`. Users build it with `kvs_zoo::Servers`.
pub struct ProcessProtocol<P: Process<M>, M: StateMachine = KeyValue> {
    /// The guarantees that it states.
    pub claims: Vec<Claim>,
    /// How many servers it can lose, given its options. None promises no progress.
    pub survives: SurvivesWith<P::Options>,
    /// The invariants that are checked after each step, besides the [standard ones](ConsensusInvariants).
    pub invariants: Vec<NamedInvariant<P>>,
    /// The liveness conditions, which must become true once the faults of a run have ended.
    pub eventually: Vec<StateCheck<P>>,
    /// The requests that it takes.
    pub operations: OperationKinds,
    /// The limits for searches. `can_clone`, `can_encode` and `has_invariants` are derived from the other fields.
    pub testability: Testability,
    options: P::Options,
    can: Capabilities<P>,
    machine: PhantomData<fn() -> M>,
}

impl<P: Process<M, Options: ProcessOptions>, M: StateMachine> ProcessProtocol<P, M> {
    /// Lets the simulator clone the process.
    pub fn allow_cloning(&mut self)
    where
        P: Clone,
    {
        self.can.clone = Some(P::clone);
    }

    /// Lets messages be encoded.
    pub fn allow_encoding(&mut self)
    where
        P::Message: Data,
    {
        self.can.codec = Some(Codec::of::<P::Message>());
    }
}

impl<P: Process<M, Options: ProcessOptions>, M: StateMachine> StoreProtocol for ProcessProtocol<P, M> {
    fn part(&self) -> PartNames {
        PartNames::PROCESS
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
            if !self.invariants.is_empty() {
                list.add_for(servers.clone(), ProcessInvariants { servers, invariants: self.invariants.clone() });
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
            has_invariants: !self.invariants.is_empty() || !self.eventually.is_empty(),
            ..self.testability
        }
    }

    fn validate(&self, config: &ClusterConfig) -> Result<(), OptionError> {
        config.check_process_count()
    }
}

impl<P: Process<M, Options: ProcessOptions>, M: StateMachine> Options for ProcessProtocol<P, M> {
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

/// A protocol that takes puts and gets, and states nothing.
impl<P: Process<M, Options: ProcessOptions>, M: StateMachine> Default for ProcessProtocol<P, M> {
    fn default() -> Self {
        Self {
            claims: Vec::new(),
            survives: Arc::new(|_| None),
            invariants: Vec::new(),
            eventually: Vec::new(),
            operations: OperationKinds::PUT_AND_GET,
            testability: Testability::UNSTATED,
            options: P::Options::default(),
            can: Capabilities { clone: None, codec: None },
            machine: PhantomData,
        }
    }
}

impl<P: Process<M, Options: ProcessOptions>, M: StateMachine> Clone for ProcessProtocol<P, M> {
    fn clone(&self) -> Self {
        Self {
            options: self.options.clone(),
            claims: self.claims.clone(),
            survives: self.survives.clone(),
            invariants: self.invariants.clone(),
            eventually: self.eventually.clone(),
            ..*self
        }
    }
}

impl<P: Process<M, Options: ProcessOptions>, M: StateMachine> PartialEq for ProcessProtocol<P, M> {
    fn eq(&self, other: &Self) -> bool {
        let survives_same = (self.survives)(&self.options) == (other.survives)(&other.options);
        self.options == other.options
            && self.claims == other.claims
            && survives_same
            && self.operations == other.operations
            && self.testability == other.testability
    }
}

impl<P: Process<M, Options: ProcessOptions>, M: StateMachine> Debug for ProcessProtocol<P, M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("ProcessProtocol").field(&self.options).finish()
    }
}

/// Checks the invariants of a process on the servers of one shard.
struct ProcessInvariants<P> {
    servers: Range<u32>,
    invariants: Vec<NamedInvariant<P>>,
}

impl<P> Clone for ProcessInvariants<P> {
    fn clone(&self) -> Self {
        Self { servers: self.servers.clone(), invariants: self.invariants.clone() }
    }
}

impl<P: 'static> Invariant for ProcessInvariants<P> {
    fn after_step(&mut self, cluster: &dyn ClusterView, _facts: &Facts) -> Checked {
        let up: Vec<&P> = self.servers.clone().filter_map(|node| cluster.node(NodeId(node)).get()).collect();
        self.invariants.iter().try_for_each(|invariant| invariant.check(&up))
    }
}

impl ClusterConfig {
    /// Creates a store of three servers, whose clients wait for a second and don't retry. Its protocol then needs no
    /// client table.
    pub fn without_retries(protocol: AnyProtocol) -> Self {
        let client = ClientOptions { retries: 0, retry_after: Span::from_secs(1), ..ClientOptions::default() };
        Self { servers: 3, client, ..Self::with_protocol(protocol) }
    }

    /// Puts the number of servers in front of the options of a [`Process`], unless they name one.
    pub fn add_replicas_option(options: &mut Vec<(String, String)>, replicas: u32) {
        if options.iter().all(|(name, _)| name != "replicas") {
            options.insert(0, ("replicas".into(), format!("{replicas}")));
        }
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
