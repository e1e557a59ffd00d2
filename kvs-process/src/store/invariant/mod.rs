//! Invariants: checks of the internal state and the messages of a store, which the simulator runs after every step.
//!
//! A protocol lists its [`Invariant`]s in [`StoreProtocol::invariants`](crate::store::StoreProtocol::invariants). Those
//! of the built-in stores are in `stores/<store>/invariants.rs`. A store keeps them if its safety options are on.
//! [`ConsensusInvariants`] fit any protocol that agrees on a log, and need only the status of its servers.
//!
//! In their descriptions, an "incarnation" of a server is the time between two of its crashes. "When quiet" means: no
//! faults, all servers up, and enough time.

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
pub use event::{Loss, Sequence, WorldEvent};

use crate::data::{SortedMap, SortedSet};
use crate::model::{Request, RequestId, Response};
use crate::process::{NodeId, Server};
use crate::store::Node;
use crate::time::Span;

/// One or more invariants, with what they must remember of a run.
pub trait Invariant: CloneInvariant + Send + Sync {
    /// Checks an event, before the step that follows from it.
    fn on_event(&mut self, _event: &WorldEvent<'_>, _facts: &Facts) -> Checked {
        Ok(())
    }

    /// Checks a reply as it leaves a server. Copies that the network or the user makes of it don't count.
    fn on_reply(&mut self, _server: NodeId, _request: &Request, _response: &Arc<Response>) -> Checked {
        Ok(())
    }

    /// Checks a server that has taken a step and is still up.
    fn on_step(&mut self, _step: &Step<'_>) -> Checked {
        Ok(())
    }

    /// Checks the cluster after each event and input, after all other methods.
    fn after_step(&mut self, _cluster: &dyn ClusterView, _facts: &Facts) -> Checked {
        Ok(())
    }

    /// Checks the cluster once the run is quiet.
    fn when_quiet(&self, _cluster: &dyn ClusterView, _facts: &Facts) -> Checked {
        Ok(())
    }

    /// Whether the servers have nothing left to do, so that a run can end early.
    fn is_quiet(&self, cluster: &dyn ClusterView, facts: &Facts) -> bool {
        self.when_quiet(cluster, facts).is_ok()
    }

    /// Returns what has happened in the run so far, if this invariant follows leaders or logs.
    fn counts(&self) -> ConsensusCounts {
        ConsensusCounts::default()
    }
}

/// Copies an invariant whose type is erased. A type has it after `#[derive(Clone)]`.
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
pub type Checked = Result<(), Violated>;

/// An invariant that doesn't hold.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violated {
    /// The invariant's name, such as "election safety". Shrinking keeps it.
    pub name: &'static str,
    /// The node that violates it. None: the node of the event, reply or step, if there is one.
    pub node: Option<NodeId>,
    /// A description, with the keys, values and requests involved.
    pub what: String,
    /// Whether a user's code has written the description.
    pub has_users_words: bool,
}

impl Violated {
    /// Names the node that violates the invariant.
    #[must_use]
    pub fn at(self, node: NodeId) -> Self {
        Self { node: Some(node), ..self }
    }
}

/// Reports a violation of the invariant with this name.
pub fn violated(name: &'static str, what: String) -> Checked {
    Err(Violated { name, node: None, what, has_users_words: false })
}

/// Reports a violation at a certain node.
pub fn violated_at(name: &'static str, node: NodeId, what: String) -> Checked {
    violated(name, what).map_err(|violated| violated.at(node))
}

/// Reports a violation unless the condition holds. Formats the description only then.
pub fn check(holds: bool, name: &'static str, otherwise: impl FnOnce() -> String) -> Checked {
    if holds { Ok(()) } else { violated(name, otherwise()) }
}

/// The data about a run that all invariants share.
#[derive(Clone, Default)]
pub struct Facts {
    /// The requests of all clients so far.
    pub requests: SortedMap<RequestId, Arc<Request>>,
    /// The writes that clients know to have succeeded.
    pub acknowledged: SortedSet<RequestId>,
    /// How long it may take without faults until all servers have executed what one of them has.
    pub catching_up_time: Span,
}

/// A server after a step.
pub struct Step<'a> {
    /// The server's ID.
    pub node: NodeId,
    /// Whether the server has just started, and has forgotten what was not on its disk.
    pub has_started: bool,
    /// The server's state.
    pub state: &'a Node,
    /// All nodes.
    pub cluster: &'a dyn ClusterView,
}

impl<'a> Step<'a> {
    /// Returns the server, if it stores values.
    pub fn server(&self) -> Option<&'a Server> {
        self.state.as_server()
    }
}

/// The part of each node that an invariant compares with the next state.
///
/// A copy of the whole node would be simpler, but then the simulator would have to copy the node for each step.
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

    /// Remembers the present state. Returns the one after the node's previous step; None if it has just started.
    pub fn replace(&mut self, step: &Step<'_>, now: T) -> Option<T> {
        self.0.insert(step.node, now).filter(|_| !step.has_started)
    }
}

/// The invariants of a store, each with the servers that it is about. They are checked in the order of the list.
#[derive(Clone, Default)]
pub struct InvariantList(Vec<(Range<u32>, Box<dyn Invariant>)>);

impl InvariantList {
    /// Adds an invariant of the whole store.
    pub fn add(&mut self, invariant: impl Invariant + 'static) {
        self.add_for(0..u32::MAX, invariant);
    }

    /// Adds an invariant that sees the events of the servers with these numbers, and of all clients.
    pub fn add_for(&mut self, servers: Range<u32>, invariant: impl Invariant + 'static) {
        self.0.push((servers, Box::new(invariant)));
    }

    /// Returns all invariants.
    pub fn iter(&self) -> impl Iterator<Item = &dyn Invariant> {
        self.0.iter().map(|(_, invariant)| &**invariant)
    }

    /// Returns the invariants that are about this server; all of them for None.
    pub fn about(&mut self, server: Option<NodeId>) -> impl Iterator<Item = &mut Box<dyn Invariant>> {
        let about = self.0.iter_mut().filter(move |(servers, _)| server.is_none_or(|it| servers.contains(&it.0)));
        about.map(|(_, invariant)| invariant)
    }
}
