//! The view that invariants have of a running cluster.
//!
//! Unlike a node, an invariant can see everything: the state, the disk and the clocks of all nodes. The simulator
//! implements [`ClusterView`], so that stores can define invariants without depending on it.

use crate::disk::Disk;
use crate::process::{NodeId, Server};
use crate::store::Node;
use crate::time::{Instant, Time, is_drift_tolerable};

/// A read-only view of all nodes of a simulation, between two steps.
pub trait ClusterView: 'static {
    /// Returns the true simulated time, which the clocks of nodes may deviate from.
    fn now(&self) -> Time;

    /// Returns the number of nodes: servers first, then clients.
    fn node_count(&self) -> usize;

    /// Returns the state of a node. A server that is down has no process.
    fn node(&self, node: NodeId) -> &Node;

    /// Returns the disk of a node, even if the node is down.
    fn disk(&self, node: NodeId) -> &Disk;

    /// Whether the node is running. A paused node is still up.
    fn is_up(&self, node: NodeId) -> bool;

    /// Returns how many times the node has crashed.
    fn incarnation(&self, node: NodeId) -> u32;

    /// Returns how far the node's wall clock is ahead of true time, in microseconds.
    fn clock_offset_us(&self, node: NodeId) -> i64;

    /// Returns the speed of the node's monotonic clock, in percent of true time.
    fn clock_speed(&self, node: NodeId) -> u32;

    /// Returns the reading of the node's monotonic clock.
    fn monotonic_clock(&self, node: NodeId) -> Instant;
}

impl dyn ClusterView {
    /// Returns the IDs of all nodes, in order.
    pub fn node_ids(&self) -> impl Iterator<Item = NodeId> + use<> {
        (0..).take(self.node_count()).map(NodeId)
    }

    /// Returns a node if it is a server that stores values.
    pub fn server(&self, node: NodeId) -> Option<&Server> {
        self.node(node).as_server()
    }

    /// Whether all clocks run at nearly the same speed, as leases assume.
    pub fn has_bounded_drift(&self) -> bool {
        is_drift_tolerable(self.node_ids().map(|node| self.clock_speed(node)))
    }
}
