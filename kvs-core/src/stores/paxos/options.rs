//! The options of Multi-Paxos, and the roles and timeouts that follow from them.
//!
//! The rules and the `SAFETY` options plant well-known bugs, to show what goes wrong. Their defaults are safe. The doc
//! comments of options and rules are also the help texts that users see.

use alloc::sync::Arc;

use kvs_process::model::Request;
use kvs_process::options::{
    CLUSTER, Condition, LIMITS, Limits, Needs, ORDER, RuleSet, SAFETY, choices, options, rules,
};
use kvs_process::process::NodeId;
use kvs_process::replication::{READS, ReadMode};
use kvs_process::time::Span;

/// The condition of the options that count the servers of one role.
const SEPARATE: &[Condition] = &[Condition::Is("roles", "separate")];

options! {
    /// Cluster size, timeouts and safety options.
    pub struct PaxosConfig {
        /// How the Paxos roles are divided among servers. Together: each of the 2f + 1 servers acts as proxy, proposer,
        /// acceptor and replica. Separate: each role has its own servers.
        #[option(CLUSTER.named("roles", "Roles"))]
        pub roles: Roles = Roles::Separate,
        /// How many acceptors can be down at the same time. Tolerating f failures takes 2f + 1 acceptors.
        #[option(CLUSTER.named("f", "Tolerated failures").between(1, 2))]
        pub f: u32 = 1,
        /// How many servers store a copy of each key.
        // Must be at least `f + 1`. In a sharded store, this counts the replicas of one shard.
        #[option(CLUSTER.named("replicas", "Replicas").between(1, 1_000).needs(Needs::NoGroups).only_with(SEPARATE))]
        pub replicas: u32 = 3,
        /// How many nodes can become leader. Only one leads at a time.
        // There must be at least `f + 1` proposers.
        #[option(CLUSTER.named("proposers", "Proposers").between(2, 5).only_with(SEPARATE))]
        pub proposers: u32 = 3,
        /// How many nodes take requests from clients. A client that gets no reply tries the next one.
        #[option(CLUSTER.named("proxies", "Proxies").between(1, 5).only_with(SEPARATE))]
        pub proxies: u32 = 1,
        /// How often the leader sends a heartbeat.
        #[option(ORDER.named("i-am-leader-send", "Leader heartbeat").between(10, 60_000))]
        pub i_am_leader_send_timeout: Span = Span::from_ms(250),
        /// How long a proposer waits for a heartbeat before it tries to become leader. The actual time is random, up to
        /// twice as long.
        #[option(ORDER.named("i-am-leader-check", "Leader timeout").between(10, 60_000))]
        pub i_am_leader_check_timeout: Span = Span::from_secs(1),
        /// On: a proposer that was preempted waits for a random time before it tries again. Off: it tries again
        /// immediately, and two proposers can block each other.
        // The random wait grows with each failed election.
        #[option(ORDER.named("backoff", "Backoff"))]
        pub backoff: bool = true,
        /// The maximum number of requests that the leader puts into one slot.
        #[option(ORDER.named("batch", "Requests per slot").between(1, 64))]
        pub batch: u32 = 4,
        /// How many undecided slots the leader can work on at the same time.
        #[option(ORDER.named("window", "Open slots").between(1, 64))]
        pub window: u32 = 4,
        /// How many slots a replica executes before it writes a snapshot to its disk.
        #[option(ORDER.named("checkpoint-frequency", "Slots per snapshot").between(1, 1_000))]
        pub checkpoint_frequency: u32 = 16,
        /// How reads are answered: in the log, or by a replica from its own state.
        #[option(READS)]
        pub reads: ReadMode = ReadMode::Log,
        /// How many records an acceptor's journal holds, and how many slots a message carries.
        #[option(LIMITS)]
        pub limits: Limits = Limits::Usual,
        /// The safety rules.
        #[options(RuleSet<Rule>)]
        pub rules: RuleSet<Rule> = RuleSet::default(),
        /// Which value a new leader proposes when acceptors report several for one slot. The safe choice is the value
        /// with the highest ballot. With “Any value”, a decided value can be replaced.
        #[option(SAFETY.named("adopts", "A new leader adopts"))]
        pub adopts: Adopts = Adopts::HighestBallot,
    }
}

rules! {
    /// The safety rules of Multi-Paxos.
    pub enum Rule {
        /// On: an acceptor writes its promises and votes to disk before it sends them. Off: a crash makes it forget
        /// them, and decided values can change.
        AcceptorJournal = ("acceptor-journal", "Acceptors write to disk", "restarted without its promises and votes"),
        /// On: a proposer writes its ballot number to disk. Off: after a crash it may use the same ballot twice.
        BallotJournal = ("ballot-journal", "Proposers write to disk", "used a ballot without writing it to disk"),
        /// On: a vote counts only in the ballot it was cast in. Off: votes from different ballots are added up.
        VotesByBallot = ("votes-by-ballot", "Votes belong to a ballot", "counted a vote from another ballot"),
        /// On: a new leader fills gaps in the log with no-ops. Off: replicas can get stuck at a gap.
        FillHoles = ("fill-holes", "Fill gaps", "left a gap in the log"),
        /// On: a snapshot records which requests were executed. Off: a retry can execute a request twice.
        TableInSnapshot =
            ("table-in-snapshot", "Snapshots include request IDs", "made a snapshot without the request IDs"),
    }
}

choices! {
    /// How the roles are divided among servers.
    pub enum Roles {
        /// Each server plays all roles.
        Together = ("together", "Together on each server"),
        /// Each server plays one role.
        Separate = ("separate", "On separate servers"),
    }
}

choices! {
    /// Which of the commands that acceptors report a new leader adopts for a slot.
    pub enum Adopts {
        /// The one with the highest ballot. If a command was chosen, it is this one.
        HighestBallot = ("highest-ballot", "Value with the highest ballot"),
        /// The first one in the reports.
        Any = ("any", "Any value"),
    }
}

/// The role of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PaxosRole {
    /// Executes the chosen commands and stores the values.
    Replica,
    /// Proposes a command for each slot.
    Proposer,
    /// Votes on proposals.
    Acceptor,
    /// Takes requests from clients and forwards them.
    Proxy,
}

impl PaxosConfig {
    /// Returns the number of acceptors.
    pub fn acceptors(&self) -> u32 {
        2 * self.f + 1
    }

    /// Returns how many acceptors make a majority.
    pub(super) fn majority(&self) -> u32 {
        self.f + 1
    }

    /// Whether a replica answers this request from its own state, without a slot in the log.
    pub(super) fn is_local_read(&self, request: &Request) -> bool {
        self.reads == ReadMode::Local && !request.op.is_write()
    }

    /// Returns the number of nodes, clients not included.
    pub fn nodes(&self) -> u32 {
        match self.roles {
            Roles::Together => self.acceptors(),
            Roles::Separate => self.replicas + self.proposers + self.acceptors() + self.proxies,
        }
    }

    /// Returns the role of `node`, and its index among the nodes with that role. `node` counts from 0 within the group.
    /// Returns None for a client, and for a server that plays all roles.
    pub fn role_of(&self, node: NodeId) -> Option<(PaxosRole, u32)> {
        if self.roles == Roles::Together {
            return None;
        }

        let role_counts = [
            (PaxosRole::Replica, self.replicas),
            (PaxosRole::Proposer, self.proposers),
            (PaxosRole::Acceptor, self.acceptors()),
            (PaxosRole::Proxy, self.proxies),
        ];
        let mut index = node.0;
        for (role, count) in role_counts {
            if index < count {
                return Some((role, index));
            }
            index -= count;
        }
        None
    }

    /// Returns how long a proposer waits before it resends messages to acceptors that have not replied.
    pub(super) fn resend_after(&self) -> Span {
        self.i_am_leader_send_timeout.saturating_mul(2)
    }

    /// Returns the extra time that a proposer waits for a heartbeat. Each proposer waits one heartbeat interval longer
    /// than the previous one, so that they don't all try to lead at once.
    pub(super) fn stagger(&self, proposer_id: u32) -> Span {
        self.i_am_leader_send_timeout
            .saturating_mul(u64::from(proposer_id.saturating_sub(1)))
    }

    /// Returns the longest interval between a proposer's checks for a heartbeat, not counting backoff after failed
    /// elections. A proposer only tries to lead after a whole interval without a heartbeat, so it can take up to two
    /// intervals to notice that the leader is gone.
    pub fn longest_silence(&self) -> Span {
        let proposers = if self.roles == Roles::Together {
            self.nodes()
        } else {
            self.proposers
        };
        // The random part of the timeout is at most as long as the timeout itself.
        self.i_am_leader_check_timeout.saturating_mul(2) + self.stagger(proposers)
    }
}

/// The nodes of a store, by role.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PaxosNodes {
    /// The replicas, in order.
    pub replicas: Arc<[NodeId]>,
    /// The proposers, in order.
    pub proposers: Arc<[NodeId]>,
    /// The acceptors, in order.
    pub acceptors: Arc<[NodeId]>,
    /// The proxies.
    pub proxies: Arc<[NodeId]>,
}

impl PaxosNodes {
    /// Assigns roles to these nodes. If the roles are separate: replicas first, then proposers, acceptors and proxies.
    pub fn new(config: &PaxosConfig, nodes: &[NodeId]) -> Self {
        let with_role = |wanted: PaxosRole| -> Arc<[NodeId]> {
            // A server without a role of its own plays all of them.
            nodes
                .iter()
                .zip(0..)
                .filter(|(_, index)| config.role_of(NodeId(*index)).is_none_or(|(role, _)| role == wanted))
                .map(|(node, _)| *node)
                .collect()
        };
        Self {
            replicas: with_role(PaxosRole::Replica),
            proposers: with_role(PaxosRole::Proposer),
            acceptors: with_role(PaxosRole::Acceptor),
            proxies: with_role(PaxosRole::Proxy),
        }
    }

    /// Returns the node with the `proposer_id` of a ballot. These IDs count from 1.
    pub fn proposer(&self, proposer_id: u32) -> Option<NodeId> {
        self.proposers.get(proposer_id.checked_sub(1)? as usize).copied()
    }
}

#[cfg(test)]
mod tests {
    use alloc::vec::Vec;

    use super::*;

    #[test]
    fn every_node_has_one_role_and_replicas_come_first() {
        for f in 1..=2 {
            let config = PaxosConfig {
                f,
                proxies: f,
                ..PaxosConfig::default()
            };
            let nodes: Vec<NodeId> = (0..config.nodes()).map(NodeId).collect();
            let cluster = PaxosNodes::new(&config, &nodes);
            let all: Vec<u32> = cluster
                .replicas
                .iter()
                .chain(&*cluster.proposers)
                .chain(&*cluster.acceptors)
                .chain(&*cluster.proxies)
                .map(|node| node.0)
                .collect();
            assert_eq!(all, (0..config.nodes()).collect::<Vec<u32>>());
            assert_eq!(config.role_of(NodeId(config.nodes())), None);
            assert_eq!(cluster.proposer(1), Some(NodeId(3)));
            assert_eq!(cluster.proposer(0), None);
        }
    }
}
