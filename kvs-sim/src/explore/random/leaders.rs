//! Finds the server that leads, for the faults and requests that aim at it.

use alloc::vec::Vec;

use kvs_process::process::NodeId;
use kvs_process::status::Term;
use kvs_process::store::Fault;
use kvs_process::time::Span;

use super::RandomRun;
use crate::Runner;
use crate::check::Violation;

/// A server that takes itself for the leader. One of a later term is greater.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Leader {
    term: Option<Term>,
    pub(crate) node: NodeId,
}

impl Leader {
    /// Returns the server if its status says that it leads.
    pub(super) fn at(node: NodeId, runner: &Runner) -> Option<Self> {
        let status = runner.world().node(node).status();
        status.leads.then_some(Self { term: status.term, node })
    }

    /// Returns the leader of the latest term.
    pub(crate) fn among(servers: &[NodeId], runner: &Runner) -> Option<Self> {
        servers.iter().filter_map(|server| Self::at(*server, runner)).max()
    }

    /// Whether this leader has taken over from another one, or from itself in an earlier term.
    pub(super) fn succeeds(self, other: Option<Self>) -> bool {
        other.is_none_or(|other| self != other && self.term >= other.term)
    }
}

impl RandomRun<'_> {
    /// Returns how long an election may take on a good network.
    pub(super) fn election_time(&self) -> Span {
        self.hunt.config.reacts_within().map_or(Span::from_secs(3), |timeout| timeout.saturating_mul(3))
    }

    /// Whether servers show terms, so that one of them can be expected to lead.
    pub(super) fn shows_terms(&self) -> bool {
        self.servers.iter().any(|server| self.runner.world().node(*server).status().term.is_some())
    }

    /// Waits for the first leader. Until then, requests would only be refused.
    pub(super) fn await_leader(&mut self) -> Result<(), Violation> {
        let servers = self.servers.clone();
        self.run_until(self.election_time(), &mut (), |runner, ()| Leader::among(&servers, runner).is_some())
    }

    /// Returns this server if a request may be sent to it past the router.
    pub(super) fn addressable(&self, server: NodeId) -> Option<NodeId> {
        (self.swarm.allowed.contains(Fault::Roaming) && self.hunt.config.takes_requests(server)).then_some(server)
    }

    /// Returns the servers that take themselves for the leader.
    pub(super) fn leaders(&self) -> Vec<NodeId> {
        self.servers.iter().copied().filter(|server| Leader::at(*server, &self.runner).is_some()).collect()
    }

    /// Mostly draws a server that takes itself for the leader, which it may no longer be.
    pub(super) fn draw_leader(&mut self) -> Option<NodeId> {
        let leaders = self.leaders();
        if leaders.is_empty() || self.random.one_in(4) {
            return None;
        }
        let leader = self.random.pick(&leaders, leaders[0]);
        self.addressable(leader)
    }
}
