//! Invariants: checks of the internal state and the messages of a store, which the simulator runs after every step.
//!
//! A protocol lists its [`Invariant`]s in [`StoreProtocol::invariants`](crate::store::StoreProtocol::invariants). They
//! must hold as long as all safety options are on. [`ConsensusInvariants`] work for any protocol that agrees on a log.
//! The invariants of the built-in stores are in `kvs-core`, in `stores/<store>/invariants.rs`.
//!
//! Two terms recur in descriptions of invariants. An *incarnation* of a server lasts from one of its crashes to the
//! next. A run is *quiet* once the faults have ended, all servers are up, and they have had time to catch up.

mod cluster;
mod consensus;
mod event;

use alloc::boxed::Box;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::Range;

pub use cluster::ClusterView;
pub use consensus::{ConsensusCounts, ConsensusInvariants};
pub use event::{LossReason, Sequence, WorldEvent};

use crate::data::{SortedMap, SortedSet};
use crate::model::{Request, RequestId, Response};
use crate::process::{NodeId, Server};
use crate::store::Node;
use crate::time::Span;

/// A checker for one or more invariants. It can keep state, to remember what has happened earlier in the run.
pub trait Invariant: CloneInvariant + Send + Sync {
    /// Checks an event, before any node handles it.
    fn on_event(&mut self, _event: &WorldEvent<'_>, _facts: &RunFacts) -> InvariantResult {
        Ok(())
    }

    /// Checks a reply as it leaves a server. Not called again if the network or the user duplicates the reply.
    fn on_reply(&mut self, _server: NodeId, _request: &Request, _response: &Arc<Response>) -> InvariantResult {
        Ok(())
    }

    /// Checks a server that has taken a step and is still up.
    fn on_step(&mut self, _step: &ObservedStep<'_>) -> InvariantResult {
        Ok(())
    }

    /// Checks the whole cluster after each event or input. Called after the `on_*` methods.
    fn after_step(&mut self, _cluster: &dyn ClusterView, _facts: &RunFacts) -> InvariantResult {
        Ok(())
    }

    /// Checks the cluster once the run is quiet: the faults have ended, all servers are up, and they have had time to
    /// catch up.
    fn when_quiet(&self, _cluster: &dyn ClusterView, _facts: &RunFacts) -> InvariantResult {
        Ok(())
    }

    /// Whether the servers have nothing left to do, so that a run can end early.
    fn is_quiet(&self, cluster: &dyn ClusterView, facts: &RunFacts) -> bool {
        self.when_quiet(cluster, facts).is_ok()
    }

    /// Returns the numbers of elections and dropped log entries so far, if this invariant tracks them.
    fn counts(&self) -> ConsensusCounts {
        ConsensusCounts::default()
    }
}

/// Lets a `Box<dyn Invariant>` be cloned. Implemented automatically for every invariant that is `Clone`.
pub trait CloneInvariant {
    #[doc(hidden)]
    fn clone_boxed(&self) -> Box<dyn Invariant>;
}

impl<I: Invariant + Clone + 'static> CloneInvariant for I {
    fn clone_boxed(&self) -> Box<dyn Invariant> {
        Box::new(self.clone())
    }
}

impl Clone for Box<dyn Invariant> {
    fn clone(&self) -> Self {
        (**self).clone_boxed()
    }
}

/// The result of checking invariants.
pub type InvariantResult = Result<(), InvariantViolation>;

/// A violation of an invariant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InvariantViolation {
    /// The invariant's name, such as "election safety". When a failing run is shrunk, a smaller run only counts as the
    /// same failure if this name matches.
    pub name: &'static str,
    /// The node at fault. If `None`, the simulator blames the node whose event, reply or step was being checked.
    pub node: Option<NodeId>,
    /// A description, with the keys, values and requests involved.
    pub description: String,
    /// The code that has written the description.
    pub origin: Origin,
}

/// The code that has written the description of a violation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Origin {
    /// A check of this project.
    Check,
    /// An invariant of a user's process. The description has its name.
    UserInvariant,
    /// A panic at this place in a user's code.
    Panic(String),
    /// Any other code of a user.
    UserCode,
}

impl InvariantViolation {
    /// Names the node that violates the invariant.
    #[must_use]
    pub fn at(self, node: NodeId) -> Self {
        Self {
            node: Some(node),
            ..self
        }
    }
}

/// Reports a violation of the invariant with this name.
pub fn violated(name: &'static str, description: String) -> InvariantResult {
    Err(InvariantViolation {
        name,
        node: None,
        description,
        origin: Origin::Check,
    })
}

/// Reports a violation at a certain node.
pub fn violated_at(name: &'static str, node: NodeId, description: String) -> InvariantResult {
    violated(name, description).map_err(|violation| violation.at(node))
}

/// Reports a violation unless `holds` is true. Calls `describe` only if there is a violation.
pub fn check(holds: bool, name: &'static str, describe: impl FnOnce() -> String) -> InvariantResult {
    if holds { Ok(()) } else { violated(name, describe()) }
}

/// The data about a run that all invariants share.
#[derive(Clone, Default)]
pub struct RunFacts {
    /// The requests of all clients so far.
    pub requests: SortedMap<RequestId, Arc<Request>>,
    /// The writes that clients know to have succeeded.
    pub acknowledged: SortedSet<RequestId>,
    /// The longest time that a lagging server may need to catch up with the others, if there are no faults.
    pub catching_up_time: Span,
}

/// A server that has just taken a step, as passed to [`Invariant::on_step`].
pub struct ObservedStep<'a> {
    /// The server's ID.
    pub node: NodeId,
    /// Whether the server has just started, and has forgotten what was not on its disk.
    pub has_started: bool,
    /// The server's state.
    pub state: &'a Node,
    /// All nodes.
    pub cluster: &'a dyn ClusterView,
}

impl<'a> ObservedStep<'a> {
    /// Returns the server, if it stores values.
    pub fn server(&self) -> Option<&'a Server> {
        self.state.as_server()
    }
}

/// Remembers a part of each node's state, so that an invariant can compare it before and after a step.
///
/// Keeping the whole node would be simpler, but would force the simulator to clone the node at every step.
#[derive(Clone)]
pub struct PreviousStates<T>(SortedMap<NodeId, T>);

impl<T> Default for PreviousStates<T> {
    fn default() -> Self {
        Self(SortedMap::new())
    }
}

impl<T: Clone> PreviousStates<T> {
    /// Returns the state after a node's last step, even if it has crashed since.
    pub fn get(&self, node: NodeId) -> Option<&T> {
        self.0.get(&node)
    }

    /// Returns the states of all nodes that have taken a step.
    pub fn iter(&self) -> impl Iterator<Item = (&NodeId, &T)> {
        self.0.iter()
    }

    /// Stores a node's current state, and returns its previous state. Returns `None` if the node has just started or
    /// restarted.
    pub fn replace(&mut self, step: &ObservedStep<'_>, current: T) -> Option<T> {
        let previous = self.0.insert(step.node, current);
        if step.has_started { None } else { previous }
    }
}

/// The invariants of a store. They are checked in the order in which they were added.
#[derive(Clone, Default)]
pub struct InvariantList(Vec<ScopedInvariant>);

/// An invariant, and the IDs of the servers that it applies to.
#[derive(Clone)]
struct ScopedInvariant {
    servers: Range<u32>,
    invariant: Box<dyn Invariant>,
}

impl InvariantList {
    /// Adds an invariant of the whole store.
    pub fn add(&mut self, invariant: impl Invariant + 'static) {
        self.add_for(0..u32::MAX, invariant);
    }

    /// Adds an invariant that only sees the events of the given servers and of all clients.
    pub fn add_for(&mut self, servers: Range<u32>, invariant: impl Invariant + 'static) {
        self.0.push(ScopedInvariant {
            servers,
            invariant: Box::new(invariant),
        });
    }

    /// Returns all invariants.
    pub fn iter(&self) -> impl Iterator<Item = &dyn Invariant> {
        self.0.iter().map(|scoped| &*scoped.invariant)
    }

    /// Returns the invariants that apply to `server`, or all invariants if `server` is `None`.
    pub fn for_server(&mut self, server: Option<NodeId>) -> impl Iterator<Item = &mut Box<dyn Invariant>> {
        self.0
            .iter_mut()
            .filter(move |scoped| server.is_none_or(|server| scoped.servers.contains(&server.0)))
            .map(|scoped| &mut scoped.invariant)
    }
}
