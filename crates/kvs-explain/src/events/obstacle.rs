//! Finds out why a request has no reply.
//!
//! The servers state what they [wait](Wait) for. The simulator adds what they can't know: why an answer is missing.

use alloc::boxed::Box;
use alloc::vec::Vec;
use core::cell::LazyCell;
use core::ops::Range;

use kvs_process::process::NodeId;
use kvs_process::status::{Blocked, Need, ServerRole, Term, Wait};
use kvs_process::store::{ClusterConfig, Node};
use kvs_sim::world::{MessageStatus, World};

use super::{EventLog, MessageOutcome, ServerState, Transmission};

/// What keeps a request from getting its reply.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Obstacle {
    /// A server waits.
    Wait(Box<Shortfall>),
    /// The request or its reply can't get from one node to the next.
    Unreachable {
        /// The sender.
        from: NodeId,
        /// The receiver.
        to: NodeId,
        /// Why the receiver is out of reach.
        why: Absence,
        /// The client and the epoch of its shard map, if a newer map gives the key to other servers.
        outdated_map: Option<(NodeId, u32)>,
    },
}

/// A server's wait, with the servers that can't help to end it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shortfall {
    /// The server that waits.
    pub server: NodeId,
    /// The wait that this server states.
    pub wait: Wait,
    /// The servers that haven't answered, and are out of its reach.
    pub absent: Vec<(NodeId, Absence)>,
    /// Whether a server has answered, but is out of its reach by now.
    pub has_lost_voter: bool,
}

/// Why one node can't get an answer from another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Absence {
    /// The other node has crashed.
    Down,
    /// No chain of links leads there, not even through other servers.
    BehindWall,
    /// The direct link is cut, in at least one direction.
    LinkCut,
    /// The other node is paused.
    Paused,
    /// The user holds a message between the two.
    Held,
}

/// How well an obstacle explains that a request is stuck. Later variants are better.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Weight {
    /// The wait may end by itself.
    OpenWait,
    Unreachable,
    HopelessWait,
    /// A quorum is out of reach, so another choice of server wouldn't help.
    NoQuorum,
    NoQuorumForRequest,
}

impl Obstacle {
    /// Finds the obstacle of `attempt`, a request that a client has sent.
    pub(super) fn find(
        attempt: &Transmission,
        log: &EventLog,
        servers: &[ServerState],
        config: &ClusterConfig,
        world: &World,
    ) -> Option<Self> {
        let request = attempt.attempted_request()?;
        let mut obstacles = Vec::new();

        // No request ever reaches a view service. But while no server of its group leads, a request depends on it.
        let messages = messages_since(attempt, log);
        let is_reached = |group: &Range<u32>| messages.iter().any(|sent| group.contains(&sent.to.0));
        let groups: Vec<Range<u32>> = config.groups().filter(is_reached).collect();
        let mut peers = servers
            .iter()
            .filter(|server| groups.iter().any(|group| group.contains(&server.id.0)));
        let has_leader = peers.clone().any(|server| server.leads() && world.is_up(server.id));
        if !has_leader
            && let Some(service) = peers.find(|server| server.role() == Some(ServerRole::ViewService))
            && let Some(wait) = service.waits.first()
        {
            return Some(Self::Wait(Box::new(Shortfall::new(service.id, wait, world))));
        }

        // A server that waits for an election only holds up the request if the request depends on that server.
        let mut involved = Vec::new();
        for sent in messages {
            if sent.handled_in().is_some() {
                involved.push(sent.to);
            } else if (sent.carries_request() || sent.id == attempt.id || sent.message.replied_to().is_some())
                && let Some((_, why)) = Absence::among(&[sent.to], sent.from, world).pop()
                && (why != Absence::Held || sent.outcome == MessageOutcome::Outstanding)
            {
                obstacles.push(Self::Unreachable {
                    from: sent.from,
                    to: sent.to,
                    why,
                    outdated_map: outdated_map(sent, world),
                });
            }
        }
        for server in servers {
            for wait in server.waits.iter().filter(|wait| wait.is_for(request)) {
                let shortfall = Shortfall::new(server.id, wait, world);
                involved.extend(shortfall.in_reach());
                obstacles.push(Self::Wait(Box::new(shortfall)));
            }
        }
        for server in servers.iter().filter(|server| involved.contains(&server.id)) {
            for wait in server.waits.iter().filter(|wait| wait.blocked == Blocked::All) {
                obstacles.push(Self::Wait(Box::new(Shortfall::new(server.id, wait, world))));
            }
        }
        Self::weightiest(&obstacles)
    }

    /// Returns the obstacle that explains the most. In a tie, returns the first.
    pub(crate) fn weightiest<'a>(obstacles: impl IntoIterator<Item = &'a Self>) -> Option<Self> {
        let best = obstacles
            .into_iter()
            .min_by_key(|obstacle| core::cmp::Reverse(obstacle.weight()));
        best.cloned()
    }

    pub(crate) fn weight(&self) -> Weight {
        let Self::Wait(shortfall) = self else {
            return Weight::Unreachable;
        };
        match (&shortfall.wait.need, &shortfall.wait.blocked) {
            _ if !shortfall.is_hopeless() => Weight::OpenWait,
            (Need::Answers(2..), Blocked::Requests(_)) => Weight::NoQuorumForRequest,
            (Need::Answers(2..), Blocked::All) => Weight::NoQuorum,
            _ => Weight::HopelessWait,
        }
    }

    /// Whether the obstacle stays for as long as the faults last.
    pub(crate) fn is_lasting(&self) -> bool {
        self.weight() > Weight::OpenWait
    }
}

/// If a request is sent to a server that has lost its key in a later shard map, returns its client and its epoch.
fn outdated_map(sent: &Transmission, world: &World) -> Option<(NodeId, u32)> {
    let label = sent.message.label();
    let request = label.request()?;
    let key = request.op.key()?;
    let statuses = world.node_ids().filter_map(|node| world.node(node).status().shards);
    let newest = statuses.map(|shards| shards.map).max_by_key(|map| map.view().epoch)?;
    let is_shard = world.node(sent.to).status().role != Some(ServerRole::Proxy);
    let has_moved = is_shard && newest.view().epoch > request.epoch && !newest.owns(sent.to, key);
    has_moved.then_some((request.id.client.node, request.epoch))
}

/// If a running server leads, but another one of its group does so in a later term, returns that one.
pub(crate) fn successor_of(leader: NodeId, world: &World, config: &ClusterConfig) -> Option<NodeId> {
    let term = term_led_by(leader, world)?;
    let group = config.groups().find(|group| group.contains(&leader.0))?;
    let latest = group.map(NodeId).max_by_key(|server| term_led_by(*server, world))?;
    (term_led_by(latest, world) > Some(term)).then_some(latest)
}

fn term_led_by(server: NodeId, world: &World) -> Option<Term> {
    let status = world.node(server).status();
    if status.leads && world.is_up(server) {
        status.term
    } else {
        None
    }
}

/// Returns the waits that a node states. A client states none.
pub(crate) fn waits_of(id: NodeId, world: &World) -> Vec<Wait> {
    match &**world.node(id) {
        Node::Server(server) => server.waits(id),
        _ => Vec::new(),
    }
}

/// Returns `first`, and the messages that are direct or indirect reactions to it.
fn messages_since<'a>(first: &'a Transmission, log: &'a EventLog) -> Vec<&'a Transmission> {
    let mut messages = vec![first];
    let mut next = 0;
    while let Some(sent) = messages.get(next) {
        if let Some(step) = sent.handled_in() {
            messages.extend(log.steps[step].sent.iter().map(|index| &log.messages[*index]));
        }
        next += 1;
    }
    messages
}

impl Shortfall {
    pub(crate) fn new(server: NodeId, wait: &Wait, world: &World) -> Self {
        Self {
            server,
            wait: wait.clone(),
            absent: Absence::among(&wait.missing(), server, world),
            has_lost_voter: Absence::among(&wait.answered, server, world)
                .iter()
                .any(|(_, why)| *why != Absence::Held),
        }
    }

    /// Like [`Self::new`], but counts a server as within reach if its messages are only held.
    pub(crate) fn ignoring_holds(server: NodeId, wait: &Wait, world: &World) -> Self {
        let mut shortfall = Self::new(server, wait, world);
        shortfall.absent.retain(|(_, why)| *why != Absence::Held);
        shortfall
    }

    /// Returns the servers that have answered, or still can.
    pub(crate) fn in_reach(&self) -> Vec<NodeId> {
        let mut servers = self.wait.among.clone();
        servers.retain(|server| self.absent.iter().all(|(absent, _)| absent != server));
        servers
    }

    /// Whether the wait can't be completed as long as the faults last.
    pub(crate) fn is_hopeless(&self) -> bool {
        match self.wait.need {
            Need::Answers(needed) => self.in_reach().len() < needed,
            Need::Other(_) => self.in_reach().is_empty() && !self.absent.is_empty(),
        }
    }
}

impl Absence {
    /// Returns those of the `nodes` from which `asker` can't get an answer.
    pub(crate) fn among(nodes: &[NodeId], asker: NodeId, world: &World) -> Vec<(NodeId, Self)> {
        let is_connected = LazyCell::new(|| connected_to(asker, world));
        let mut held = world.in_flight();
        held.retain(|(_, status, _)| *status == MessageStatus::Held);

        let mut absent = Vec::new();
        // A user's store may name any ID in a wait.
        for &node in nodes.iter().filter(|node| node.index() < world.node_ids().len()) {
            let links = [(asker, node), (node, asker)];
            let is_cut = links.iter().any(|(from, to)| world.is_cut(*from, *to));
            let why = if !world.is_up(node) {
                Self::Down
            } else if is_cut && is_connected[node.index()] {
                Self::LinkCut
            } else if is_cut {
                Self::BehindWall
            } else if world.is_paused(node) {
                Self::Paused
            } else if held
                .iter()
                .any(|(_, _, envelope)| links.contains(&(envelope.from, envelope.to)))
            {
                Self::Held
            } else {
                continue;
            };
            absent.push((node, why));
        }
        absent
    }
}

/// Returns the nodes on a client's side of all walls. If those let its messages through, its side is that of the
/// server that it talks to, which is its `contact`.
pub(crate) fn side_of(client: NodeId, contact: Option<NodeId>, world: &World) -> Vec<NodeId> {
    let mut is_near = connected_to(client, world);
    let mut servers = world.node_ids().filter(|node| world.node(*node).as_client().is_none());
    if servers.all(|server| is_near[server.index()]) {
        let Some(contact) = contact else { return Vec::new() };
        is_near = connected_to(contact, world);
    }
    world.node_ids().filter(|node| is_near[node.index()]).collect()
}

/// Returns for each node whether a chain of servers connects it to `from`, over links that work in at least one
/// direction.
fn connected_to(from: NodeId, world: &World) -> Vec<bool> {
    let mut is_reached: Vec<bool> = world.node_ids().map(|node| node == from).collect();
    let mut frontier = vec![from];
    while let Some(node) = frontier.pop() {
        for other in world.node_ids() {
            if is_reached[other.index()] || (world.is_cut(node, other) && world.is_cut(other, node)) {
                continue;
            }
            is_reached[other.index()] = true;
            if world.node(other).as_client().is_none() {
                frontier.push(other);
            }
        }
    }
    is_reached
}
