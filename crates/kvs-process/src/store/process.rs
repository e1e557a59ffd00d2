//! Turns a [`Process`] into the protocol of a store.
//!
//! A `Process` only defines how one server reacts to events. [`ProcessProtocol`] adds what the simulator needs to test
//! a cluster of such servers, such as their claims and invariants. Users therefore don't have to implement
//! [`StoreProtocol`] themselves.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt::{self, Debug};
use core::marker::PhantomData;
use core::ops::Range;

use super::error::check;
use super::invariant::{
    ClusterView, ConsensusInvariants, Invariant, InvariantList, InvariantResult, InvariantViolation, Origin, RunFacts,
};
use super::{AnyProtocol, Claim, ClusterConfig, OptionError, PartNames, StoreProtocol, Survives, Testability};
use crate::client::ClientOptions;
use crate::data::Data;
use crate::message::Codec;
use crate::model::{KeyValue, OperationKinds, StateMachine};
use crate::options::{OptionSpec, OptionValue, Options};
use crate::process::{Capabilities, NodeId, Process, Server};
use crate::time::Span;

/// The bounds on the options of a [`Process`] in a [`ProcessProtocol`]. `()` and any struct declared with
/// [`options!`](crate::options!) satisfy them.
pub trait ProcessOptions: Options + Clone + Debug + Default + PartialEq + Send + Sync + 'static {}

impl<T: Options + Clone + Debug + Default + PartialEq + Send + Sync + 'static> ProcessOptions for T {}

/// A user's check of the states of several servers. On failure, it returns an explanation for the report.
pub type StateCheck<P> = Arc<dyn Fn(&[&P]) -> Result<(), String> + Send + Sync>;

/// Computes a protocol's fault tolerance from its options.
type SurvivesWith<O> = Arc<dyn Fn(&O) -> Option<Survives> + Send + Sync>;

/// A condition that must hold after each step.
pub struct NamedInvariant<P> {
    /// The invariant's name in reports and schedules.
    pub name: &'static str,
    /// The check, which is called with the running servers of one shard.
    pub condition: StateCheck<P>,
}

impl<P> NamedInvariant<P> {
    /// Checks the invariant on the given servers.
    pub fn check(&self, servers: &[&P]) -> InvariantResult {
        (self.condition)(servers).or_else(|why| broken_invariant(self.name, &why))
    }
}

// Deriving `Clone` would require `P: Clone`.
impl<P> Clone for NamedInvariant<P> {
    fn clone(&self) -> Self {
        Self {
            name: self.name,
            condition: self.condition.clone(),
        }
    }
}

/// Reports that an invariant of a user's process doesn't hold.
pub fn broken_invariant(name: &'static str, why: &str) -> InvariantResult {
    Err(InvariantViolation {
        name,
        node: None,
        description: format!("the invariant \"{name}\" is broken: {why}"),
        origin: Origin::UserInvariant,
    })
}

/// The protocol whose servers all run the [`Process`] `P`. Users build it with `kvs_zoo::Servers`.
pub struct ProcessProtocol<P: Process<M>, M: StateMachine = KeyValue> {
    /// The guarantees that the protocol claims.
    pub claims: Vec<Claim>,
    /// Computes how many servers the store can lose and still make progress. Returns `None` if progress isn't promised.
    pub survives: SurvivesWith<P::Options>,
    /// The invariants that are checked after each step, besides the [standard ones](ConsensusInvariants).
    pub invariants: Vec<NamedInvariant<P>>,
    /// The liveness conditions, which must become true once the faults of a run have ended.
    pub eventually: Vec<StateCheck<P>>,
    /// The kinds of operation that the servers support.
    pub operations: OperationKinds,
    /// Which techniques a search for bugs may use on the servers. The `can_clone`, `can_encode` and `has_invariants`
    /// flags in this field are ignored: `testability()` computes them from the protocol's other fields.
    pub testability: Testability,
    options: P::Options,
    capabilities: Capabilities<P>,
    machine: PhantomData<fn() -> M>,
}

impl<P: Process<M, Options: ProcessOptions>, M: StateMachine> ProcessProtocol<P, M> {
    /// Lets the simulator clone the process.
    pub fn allow_cloning(&mut self)
    where
        P: Clone,
    {
        self.capabilities.clone = Some(P::clone);
    }

    /// Lets messages be serialized, which is required to run the servers as real processes.
    pub fn allow_encoding(&mut self)
    where
        P::Message: Data,
    {
        self.capabilities.codec = Some(Codec::new::<P::Message>());
    }
}

impl<P: Process<M, Options: ProcessOptions>, M: StateMachine> StoreProtocol for ProcessProtocol<P, M> {
    fn part(&self) -> PartNames {
        PartNames::PROCESS
    }

    fn build(&self, config: &ClusterConfig, servers: &Arc<[NodeId]>) -> Vec<Server> {
        let options = Arc::new(self.options.clone());
        let server = Server::with_capabilities::<P, M>(options, servers.clone(), self.capabilities);
        config.copies_of(server, servers)
    }

    fn claims(&self, _config: &ClusterConfig) -> Vec<Claim> {
        self.claims.clone()
    }

    fn survives(&self, _config: &ClusterConfig) -> Option<Survives> {
        let stated = (self.survives)(&self.options);
        if stated.is_none() && !self.eventually.is_empty() {
            // The user stated no fault tolerance, but did give a liveness condition. That implies that the store at
            // least recovers once all faults have ended.
            return Some(Survives::TransientFaults);
        }
        stated
    }

    fn eventually(&self, servers: &[NodeId], cluster: &dyn ClusterView) -> Option<Result<(), String>> {
        let states: Vec<&P> = servers
            .iter()
            .filter_map(|server| cluster.node(*server).get())
            .collect();
        self.eventually
            .iter()
            .map(|condition| condition(&states))
            .reduce(Result::and)
    }

    fn invariants(&self, config: &ClusterConfig, list: &mut InvariantList) {
        for servers in config.groups() {
            list.add_for(servers.clone(), ConsensusInvariants::default());
            if !self.invariants.is_empty() {
                list.add_for(
                    servers.clone(),
                    ProcessInvariants {
                        servers,
                        invariants: self.invariants.clone(),
                    },
                );
            }
        }
    }

    fn operations(&self) -> OperationKinds {
        self.operations
    }

    fn testability(&self) -> Testability {
        Testability {
            can_clone: self.capabilities.clone.is_some(),
            can_encode: self.capabilities.codec.is_some(),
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

/// By default, a protocol supports puts and gets, and has no claims or invariants of its own.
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
            capabilities: Capabilities {
                clone: None,
                codec: None,
            },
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

/// Ignores invariants and liveness conditions, because closures can't be compared.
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
        Self {
            servers: self.servers.clone(),
            invariants: self.invariants.clone(),
        }
    }
}

impl<P: 'static> Invariant for ProcessInvariants<P> {
    fn after_step(&mut self, cluster: &dyn ClusterView, _facts: &RunFacts) -> InvariantResult {
        let up: Vec<&P> = self
            .servers
            .clone()
            .filter_map(|node| cluster.node(NodeId(node)).get())
            .collect();
        self.invariants.iter().try_for_each(|invariant| invariant.check(&up))
    }
}

impl ClusterConfig {
    /// Creates a store of three servers, whose clients time out after a second and never retry. The protocol then
    /// doesn't have to deduplicate requests.
    pub fn without_retries(protocol: AnyProtocol) -> Self {
        let client = ClientOptions {
            retries: 0,
            retry_after: Span::from_secs(1),
        };
        Self {
            servers: 3,
            client,
            ..Self::with_protocol(protocol)
        }
    }

    /// Prepends the option `replicas` to a list of `(name, value)` pairs, unless the list already has it.
    pub fn add_replicas_option(options: &mut Vec<(String, String)>, replicas: u32) {
        if options.iter().all(|(name, _)| name != "replicas") {
            options.insert(0, ("replicas".into(), format!("{replicas}")));
        }
    }

    /// Checks that the number of replicas is within the limit for a store whose servers all run the same [`Process`].
    pub fn check_process_count(&self) -> Result<(), OptionError> {
        const SERVERS_MAX: u32 = 25;
        let servers = self.group_size();
        check(servers <= SERVERS_MAX, || {
            format!("`replicas` must be a number from 1 to {SERVERS_MAX}, not `{servers}`")
        })
    }

    /// Creates servers that all run `P`. If clients don't retry, the servers drop duplicates of a request.
    pub fn servers_running<P: Process<M, Message: Data> + Clone, M: StateMachine>(
        &self,
        options: P::Options,
        servers: &Arc<[NodeId]>,
    ) -> Vec<Server> {
        self.copies_of(Server::new::<P, M>(Arc::new(options), servers.clone()), servers)
    }

    fn copies_of(&self, mut server: Server, ids: &[NodeId]) -> Vec<Server> {
        if self.client.retries == 0 {
            // Even without retries, the network can deliver a request twice.
            server = server.dropping_duplicates();
        }
        vec![server; ids.len()]
    }
}
