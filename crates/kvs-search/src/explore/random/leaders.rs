//! Finds the current leader, so that a [`RandomRun`] can aim faults and requests at it.
//!
//! The simulator knows no protocol, so it relies on the status that each server reports. Several servers can claim to
//! lead at once, for example when an old leader is cut off from its successor.

use alloc::vec::Vec;

use kvs_process::process::NodeId;
use kvs_process::status::Term;
use kvs_process::store::Fault;
use kvs_process::time::Span;
use kvs_sim::Runner;
use kvs_sim::check::Violation;

use super::RandomRun;

/// A server's belief that it is the leader. Claims are ordered by term first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct LeaderClaim {
    term: Option<Term>,
    pub(crate) node: NodeId,
}

impl LeaderClaim {
    /// Returns a server's claim, or `None` if its status doesn't say that it leads.
    pub(super) fn from_status(node: NodeId, runner: &Runner) -> Option<Self> {
        let status = runner.world().node(node).status();
        status.leads.then_some(Self {
            term: status.term,
            node,
        })
    }

    /// Returns the claim with the highest term among these servers.
    pub(crate) fn latest(servers: &[NodeId], runner: &Runner) -> Option<Self> {
        servers
            .iter()
            .filter_map(|server| Self::from_status(*server, runner))
            .max()
    }

    /// Whether this leader has taken over from `previous`, which may be the same server in an earlier term.
    pub(super) fn succeeds(self, previous: Option<Self>) -> bool {
        previous.is_none_or(|previous| self != previous && self.term >= previous.term)
    }
}

impl RandomRun<'_> {
    /// Returns how long an election may take on a good network.
    pub(super) fn election_time(&self) -> Span {
        /// The election time to assume for stores that don't declare how quickly they react to a failure.
        const DEFAULT: Span = Span::from_secs(3);

        self.config
            .reacts_within()
            .map_or(DEFAULT, |timeout| timeout.saturating_mul(3))
    }

    /// Whether any server reports a term in its status. If so, the protocol is assumed to elect a leader.
    pub(super) fn has_terms(&self) -> bool {
        self.servers
            .iter()
            .any(|server| self.runner.world().node(*server).status().term.is_some())
    }

    /// Waits for the first leader. Until then, requests would only be refused.
    pub(super) fn await_leader(&mut self) -> Result<(), Violation> {
        let servers = self.servers.clone();
        self.run_until(self.election_time(), &mut (), |runner, ()| {
            LeaderClaim::latest(&servers, runner).is_some()
        })
    }

    /// Returns `Some(server)` if clients may send requests directly to that server in this run. Otherwise returns
    /// `None`, which as a request's destination means that the client's router chooses.
    pub(super) fn addressable(&self, server: NodeId) -> Option<NodeId> {
        (self.swarm.allowed.contains(Fault::Roaming) && self.config.takes_requests(server)).then_some(server)
    }

    /// Returns all servers that claim to lead.
    pub(super) fn leaders(&self) -> Vec<NodeId> {
        self.servers
            .iter()
            .copied()
            .filter(|server| LeaderClaim::from_status(*server, &self.runner).is_some())
            .collect()
    }

    /// Draws the destination of a request: usually a server that claims to lead, even if it has been replaced. `None`
    /// leaves the choice to the client's router.
    pub(super) fn draw_leader(&mut self) -> Option<NodeId> {
        let leaders = self.leaders();
        if leaders.is_empty() || self.random.one_in(4) {
            return None;
        }
        let leader = *self.random.choose(&leaders)?;
        self.addressable(leader)
    }
}
