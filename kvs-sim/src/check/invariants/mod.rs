//! Invariants of the internal state: those that hold after every step, and those that hold once a run is quiet.
//!
//! Each protocol has a file that implements the trait `Invariant`. Its constructor returns None for stores that need
//! not keep these invariants.
//!
//! "One incarnation" of a server is the time between two of its crashes. "When quiet" means: no faults, all servers up,
//! and enough time.
//!
//! | id | holds for | invariant |
//! |---|---|---|
//! | G3 | all | every answer belongs to a request and has the right type, and every operation ends at most once |
//! | G4 | all | every value read was written, and a replica answers a read with what it stores |
//! | L1 | single server | the server equals a reference map that applies requests in order of arrival, each once |
//! | L2 | single server with a journal | replaying the journal gives the server's state |
//! | L3 | all | a server never forgets a request that it has executed, within one incarnation |
//! | D1 | single server with a journal | after a crash, a prefix of the writes is left that includes all acknowledged ones |
//! | R1 | gossip | merging the states that were reached is commutative, associative and idempotent |
//! | R2 | gossip | the state of a replica only grows (in its lattice) within one incarnation |
//! | R3 | gossip, when quiet | all replicas have equal data, which reflects every acknowledged write that no crash has taken |
//! | R4 | gossip | a version that a replica has replaced never reappears there within one incarnation |
//! | R5 | gossip | a version identifies one value, on all replicas |
//! | R6 | gossip | a removed rumor stays removed; only a newer version of the key becomes infective again |
//! | R7 | gossip, causal delivery | a replica applies an update only after all its dependencies |
//! | H1 | sharded | a server stores only keys of its own shard, and no two shards answer for one key |
//! | H2 | sharded | all nodes with the same shard map agree on the owner of every key, and an epoch has one shard map |
//! | H3 | sharded | a server never applies a request that it has refused |
//! | H4 | sharded, with a journal | a server knows even after a crash which writes it has forwarded |
//! | H5 | sharded | a server deletes a key of another shard only after all servers of that shard have acknowledged it |
//! | S1 | shards that agree on an order | at most one group of servers answers for a key |
//! | S2 | shards that agree on an order | a client's write takes effect in one group only |
//! | S3 | shards that agree on an order, when quiet | all groups use the newest shard map, and each key is in its own group only |
//! | S4 | shards that agree on an order | a group deletes keys that have moved only after their new owner has stored them |
//! | S5 | shards that agree on an order | keys arrive with everything that their former owner has stored |
//! | C2 | sharded causal | a version is greater than all versions that it depends on |
//! | C3 | sharded causal | a version, even that of a deletion, depends on everything that its client had seen |
//! | C6 | sharded, when quiet | all servers use the newest shard map, wait for no keys, and store no keys of other shards |
//! | C7 | sharded by a ring | keys move only to a shard that joins or away from a shard that leaves |
//! | SR1 | sharded gossip | gossip stays within its shard |
//! | P6 | ordered | servers that have executed equally many slots have equal states |
//! | P8 | ordered | a server executes no slot twice within one incarnation |
//! | A5 | ordered | all servers give the same answer to a write; with a primary and backups, also to a read |
//! | W1 | ordered, when quiet | every request is answered (checked in `explore`) |
//! | B1 | Rabia | a replica sends one proposal per slot, and one state and one vote per phase, even across crashes |
//! | B2 | Rabia | no two votes of a phase are for different values |
//! | B3 | Rabia | a replica votes for a value only if a majority had it as their state |
//! | B4 | Rabia | once `f + 1` replicas have voted for a value, it is the state of all replicas in the next phase |
//! | B5 | Rabia | a slot has the same content everywhere: either null, or what a majority proposed for it |
//! | B6 | Rabia | slots contain only requests that clients have sent, and no request is in two slots |
//! | B7 | Rabia | a replica tosses the coin only if it received nothing but `?` votes, and the coin is the same everywhere |
//! | B8 | ordered, when quiet | every member that is up has executed all slots that another server executed some time ago |
//! | B12 | ordered | a read reflects all slots that any server had executed when it was called; not with local reads |
//! | B13 | Rabia | a replica that has sent state 1 for a slot keeps the slot's request, even across crashes |
//! | B10 | stores with batches | a batch is executed completely or not at all |
//! | B11 | stores with notifications | all subscribers get the same changes, in order, each once, and are told of gaps |
//! | F1 | Raft | election safety: a term has at most one leader |
//! | F2 | Raft | leader append-only: a leader never changes or deletes entries of its own log |
//! | F3 | Raft | log matching: logs with an entry of the same index and term are equal up to that entry |
//! | F4 | Raft | leader completeness: a new leader has all entries that were committed in earlier terms |
//! | F5 | Raft | state machine safety: no two servers commit different entries at one index |
//! | F6 | Raft | a server votes for at most one candidate per term, even across crashes |
//! | F7 | Raft | a server's term never decreases; after a crash, it is at least the highest term that the server has sent to others |
//! | F8 | Raft, with leases | as long as a leader has a lease, a majority would vote in no later term, if clocks run at nearly the same speed |
//! | F9 | Raft | any majority of one configuration and any majority of the next have a server in common |
//! | F10 | Raft | a majority of the members has every entry that a leader treats as committed; on disk, if they are down |
//! | F12 | Raft | a follower has all entries up to the index that the leader has recorded as matched |
//! | F11 | Raft, when quiet | the members are those of the last requested configuration |
//! | F13 | Raft, with pre-votes | a server starts an election only with the pre-votes of a majority for exactly that term |
//! | F14 | Raft | a leader has the votes of a majority |
//! | F15 | Raft | a snapshot has the members that were committed last before its end |
//! | A1 | primary-backup | one server completes the operations of a view, and every later primary knows them |
//! | A2 | primary-backup | every backup has applied all completed operations |
//! | A3 | primary-backup | servers that have applied a view up to the same operation have equal states |
//! | A4 | primary-backup | a primary that takes over knows every request that was ever answered |
//! | A6 | primary-backup | a server applies the operations of a view in order and without gaps |
//! | A7 | primary-backup, with leases | as long as a server has a lease, every new view includes it, and none is active without it, if clocks run alike |
//! | A10 | primary-backup | a view becomes active only when all its members have the state with which it starts |
//! | A9 | chain replication | the tail has every operation that another server treats as complete |
//! | A8 | primary-backup | the view service counts a view as acknowledged only if its primary was active |
//! | P1 | Multi-Paxos | the promised ballot of an acceptor never decreases, even across crashes |
//! | P2 | Multi-Paxos | an acceptor has accepted no ballot above the one it has promised |
//! | P3 | Multi-Paxos | a ballot proposes at most one command per slot |
//! | P4 | Multi-Paxos | once a command is chosen for a slot, every higher ballot proposes the same command |
//! | P5 | Multi-Paxos | replicas learn one command per slot, and it was chosen |
//! | P7 | Raft, Multi-Paxos, VR | the state of a replica equals executing the slots in order, each request once |
//! | P9 | Multi-Paxos | acceptors delete only slots that `f + 1` replicas have in snapshots on disk |
//! | P10 | Multi-Paxos | a leader passes on no read before it knows what was chosen before its ballot |
//! | P11 | Multi-Paxos | a ballot has one leader, and `f + 1` acceptors have promised it |
//! | P12 | Multi-Paxos, with leases | as long as a leader has a lease, `f + 1` acceptors would promise no higher ballot, if clocks run alike |
//! | VR1 | VR | replicas in normal status in one view have equal logs, up to the end of the shorter one |
//! | VR2 | VR | all replicas execute the same request in a slot, and every new primary has it in its log |
//! | VR3 | VR | a replica never takes part in a view older than one it has announced, even across crashes |
//! | VR4 | VR | as long as a backup is in a view, it keeps what it has acknowledged there |
//! | VR5 | VR | a replica leaves its view only if `f` others want that, and a view starts with the logs of `f + 1` replicas |
//! | VR7 | VR | a replica that has lost its state takes part again only after a majority has answered it |
//! | VR6 | VR | a primary executes only what `f` backups have acknowledged in its view |
//! | Q1 | ABD | a replica never returns to an older tag than it has shown to others, even across crashes |
//! | Q2 | ABD | no two values share a tag |
//! | Q3 | ABD | a write has one tag, however often its client sends it |
//! | Q4 | ABD | a majority has what a client is told, or newer values |
//! | X1 | transactions | no transaction is committed at one key and rolled back at another |
//! | X2 | transactions | all writes of a transaction have one commit timestamp |
//! | X3 | transactions | a transaction is committed at its primary key before any other |
//! | X4 | transactions | no two requests get the same timestamp |
//! | X5 | transactions, when quiet | a committed transaction has its write, or still its lock, on each key that it wrote |
//! | X6 | serializable transactions | a transaction commits only if it has locked every key that it has read |
//! | X7 | transactions | a lock ends only by a command that commits or rolls back its own transaction |
//! | X8 | transactions | a key never forgets that a transaction was rolled back |
//! | V1 | versioned | the versions of a key go 1, 2, 3, … without gaps within one incarnation, and no key disappears |
//! | V2 | versioned | of the puts that name one version of a key, at most one is confirmed, by the server and to clients |
//! | V3 | versioned, when quiet | a version counts all confirmed puts, and otherwise only puts with an unknown outcome |
//! | V4 | versioned, if it survives crashes | a confirmed put is on disk |
//! | V5 | versioned, if it survives crashes | after a crash, a prefix of the writes is left that includes all that clients have seen |
//! | R8 | gossip, when quiet | a deleted key stays deleted as long as some server should have its dormant death certificate |
//! | R9 | gossip | a deletion gets its timestamp from a client's delete, and from nothing else |
//! | R10 | gossip | a death certificate is kept, and then kept dormant, until it is as old as the options say |
//!
//! A store keeps all of these if its safety options are on. Switching off a safety option breaks one of them.

mod abd;
mod gossip;
mod groups;
mod local;
mod notices;
mod ordered;
mod paxos;
mod primary_backup;
mod rabia;
mod raft;
mod reference;
mod requests;
mod sharding;
mod transactions;
mod versioned;
mod vr;

use alloc::boxed::Box;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;
use core::ops::Range;

use kvs_core::choice::Odometer;
use kvs_core::disk::{CrashFate, Disk};
use kvs_core::op::{KVSOperation, Key, Outcome, RequestId};
use kvs_core::process::NodeId;
use kvs_core::server::{ClerkMessage, Message, Node, Request, Response, Server};
use kvs_core::sorted::{SortedMap, SortedSet};
use kvs_core::time::Time;
use kvs_core::zoo::{Architecture, Role};

use crate::world::{Observer, World, WorldEvent};

/// Whether a store has stopped by design, because no server that may lead has the state any more. A user's program must
/// survive only one crash: it may need the memory of all other servers.
pub fn is_stuck(architecture: &Architecture, world: &World) -> bool {
    let has_lost_memory = architecture.program.is_some() && world.crashes() > 1;
    has_lost_memory
        || architecture.groups().any(|servers| primary_backup::is_stuck(architecture, world, &servers))
        || architecture.groups().any(|servers| vr::is_stuck(world, &servers))
        || lacks_damaged_server(architecture, world)
}

/// Whether the store needs a server whose disk was damaged: because only that one has its data, or because too few
/// others are left.
fn lacks_damaged_server(architecture: &Architecture, world: &World) -> bool {
    let has_fixed_servers = architecture.has_groups() || !architecture.has_views();
    let are_enough = architecture.groups().all(|servers| servers.len() >= 3);
    let goes_on_without = architecture.is_ordered() && are_enough && has_fixed_servers;
    let is_out = |node: &NodeId| {
        let is_only = matches!(architecture.role(*node), Role::ViewService | Role::TimestampServer);
        world.disk(*node).has_rotted() && (!goes_on_without || (is_only && !world.is_up(*node)))
    };
    architecture.server_ids().any(|node| is_out(&node))
}

/// A violated invariant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The invariant's ID; see the table of this module.
    pub id: &'static str,
    /// When the violation was noticed.
    pub time: Time,
    /// The node at which it was noticed.
    pub node: NodeId,
    /// A description, with the keys, values and requests involved. Nodes have their IDs in it, such as `n2`.
    pub what: String,
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} at {}, {}: {}", self.id, self.time, self.node, self.what)
    }
}

/// The result of a check: on a violation, the invariant's ID and a description.
type Found = Result<(), (&'static str, String)>;

/// The result of a check of the whole world: on a violation, the invariant's ID, the node and a description.
type FoundAt = Result<(), (&'static str, NodeId, String)>;

/// Returns a violation of the invariant with this ID, and with this description, unless the condition holds.
fn check(holds: bool, id: &'static str, otherwise: impl FnOnce() -> String) -> Found {
    if holds { Ok(()) } else { Err((id, otherwise())) }
}

/// Formats the data of a server.
fn shown(map: &SortedMap<Key, impl fmt::Display>) -> String {
    let entries: Vec<String> = map.iter().map(|(key, value)| format!("{key} = {value}")).collect();
    if entries.is_empty() { "nothing".into() } else { entries.join(", ") }
}

/// Returns what a disk would contain after a power loss now.
fn after_power_loss(disk: &Disk) -> Disk {
    let mut disk = disk.clone();
    // If all pending writes are lost, nothing is left to choose.
    disk.crash(CrashFate::Dropped, &mut Odometer::default());
    disk
}

/// The invariants of one protocol or part of a store.
trait Invariant: CloneBoxed + Send + Sync {
    /// Something happens at a node.
    fn saw(&mut self, _event: &WorldEvent<'_>, _facts: &Facts) -> Found {
        Ok(())
    }

    /// A server answers a request. Copies that the network or the user makes of the answer don't count.
    fn answered(&mut self, _server: NodeId, _request: &Request, _response: &Arc<Response>) -> Found {
        Ok(())
    }

    /// A node that is no client has taken a step.
    fn look(&mut self, _change: &SteppedNode<'_>) -> Found {
        Ok(())
    }

    /// A step has ended.
    fn after_step(&mut self, _world: &World, _facts: &Facts) -> FoundAt {
        Ok(())
    }

    /// The run is quiet: no faults, all servers up, and enough time.
    fn when_quiet(&self, _world: &World, _facts: &Facts) -> FoundAt {
        Ok(())
    }

    /// Whether the servers have come to rest, so that `when_quiet` applies.
    fn is_quiet(&self, world: &World, facts: &Facts) -> bool {
        self.when_quiet(world, facts).is_ok()
    }
}

trait CloneBoxed {
    fn clone_boxed(&self) -> Box<dyn Invariant>;
}

impl<I: Invariant + Clone + 'static> CloneBoxed for I {
    fn clone_boxed(&self) -> Box<dyn Invariant> {
        Box::new(self.clone())
    }
}

impl Clone for Box<dyn Invariant> {
    fn clone(&self) -> Self {
        (**self).clone_boxed()
    }
}

/// Data that all invariants share.
#[derive(Clone, Default)]
struct Facts {
    requests: SortedMap<RequestId, Arc<Request>>,
    /// The writes that clients know to have succeeded.
    acknowledged: SortedSet<RequestId>,
}

/// A node after a step.
struct SteppedNode<'a> {
    node: NodeId,
    /// Whether the node has just started, and has forgotten what was not on its disk.
    has_started: bool,
    now: &'a Node,
    world: &'a World,
}

impl<'a> SteppedNode<'a> {
    /// Returns the server, if the node is one.
    fn server(&self) -> Option<&'a Server> {
        self.now.as_server()
    }
}

/// The part of each node that an invariant compares with the next state.
///
/// A copy of the whole node would be simpler, but then the simulator would have to copy the node for each step.
#[derive(Clone)]
struct PreviousStates<T>(SortedMap<NodeId, T>);

impl<T> Default for PreviousStates<T> {
    fn default() -> Self {
        Self(SortedMap::new())
    }
}

impl<T: Clone> PreviousStates<T> {
    /// Returns the state after a node's last step, even if it has crashed since.
    fn get(&self, node: NodeId) -> Option<&T> {
        self.0.get(&node)
    }

    /// Remembers the present state. Returns the one after the node's previous step; None if it has just started.
    fn replace(&mut self, change: &SteppedNode<'_>, now: T) -> Option<T> {
        self.0.insert(change.node, now).filter(|_| !change.has_started)
    }
}

/// An invariant, and the servers that it is about, as numbers of nodes.
type Scoped = (Range<u32>, Box<dyn Invariant>);

/// Returns the invariants to which an event at a node matters. Clients matter to all.
fn about(all: &mut [Scoped], is_server: bool, node: NodeId) -> impl Iterator<Item = &mut Box<dyn Invariant>> {
    let matters = move |(servers, _): &&mut Scoped| !is_server || servers.contains(&node.0);
    all.iter_mut().filter(matters).map(|(_, invariant)| invariant)
}

/// Watches a world and reports violated invariants.
///
/// Pass it to the world as an observer, and call [`after_step`](Self::after_step) after every event and input.
#[derive(Clone)]
pub struct Invariants {
    all: Vec<Scoped>,
    facts: Facts,
    /// Every answer that a server gave.
    answers: SortedMap<RequestId, Vec<Arc<Response>>>,
    /// The number of nodes that are no clients. They come first.
    servers: usize,
    /// The nodes that have taken a step since the last check, and whether each has started in it.
    stepped: Vec<(NodeId, bool)>,
    violation: Option<Violation>,
}

impl Invariants {
    /// Creates the invariants that this architecture keeps.
    pub fn new(architecture: &Architecture) -> Self {
        fn boxed(invariant: Option<impl Invariant + 'static>) -> Option<Box<dyn Invariant>> {
            Some(Box::new(invariant?))
        }
        let servers = 0..architecture.servers;
        let of_all = |invariant: Option<Box<dyn Invariant>>| Some((servers.clone(), invariant?));
        let of_store = [
            boxed(Some(requests::RequestInvariants::default())),
            boxed(local::LocalInvariants::new(architecture)),
            boxed(gossip::GossipInvariants::new(architecture)),
            boxed(sharding::ShardingInvariants::new(architecture)),
            boxed(groups::GroupInvariants::new(architecture)),
            boxed(abd::AbdInvariants::new(architecture)),
            boxed(notices::NoticeInvariants::new(architecture)),
            boxed(versioned::VersionedInvariants::new(architecture)),
            boxed(transactions::TransactionInvariants::new(architecture)),
        ];
        let of_groups = architecture.groups().flat_map(|servers| {
            let of_group = [
                boxed(primary_backup::PrimaryBackupInvariants::new(architecture, &servers)),
                boxed(raft::RaftInvariants::new(architecture, &servers)),
                boxed(rabia::RabiaInvariants::new(architecture, &servers)),
                boxed(vr::VrInvariants::new(architecture, &servers)),
                boxed(paxos::PaxosInvariants::new(architecture, &servers)),
                boxed(ordered::OrderedInvariants::new(architecture, &servers)),
            ];
            of_group.into_iter().filter_map(move |invariant| Some((servers.clone(), invariant?)))
        });
        Self {
            all: of_store.into_iter().filter_map(of_all).chain(of_groups).collect(),
            facts: Facts::default(),
            answers: SortedMap::new(),
            servers: architecture.servers as usize,
            stepped: Vec::new(),
            violation: None,
        }
    }

    /// Checks all invariants after a step. Returns the first violation.
    pub fn after_step(&mut self, world: &World) -> Result<(), Violation> {
        if let Some(violation) = self.violation.take() {
            return Err(violation);
        }
        let time = world.now();
        for (node, has_started) in self.stepped.drain(..).filter(|(node, _)| world.is_up(*node)) {
            let change = SteppedNode { node, has_started, now: world.node(node), world };
            let found = about(&mut self.all, true, node).try_for_each(|invariant| invariant.look(&change));
            found.map_err(|(id, what)| Violation { id, time, node, what })?;
        }
        let found = self.all.iter_mut().try_for_each(|(_, invariant)| invariant.after_step(world, &self.facts));
        found.map_err(|(id, node, what)| Violation { id, time, node, what })
    }

    /// Checks the invariants that hold once a run is quiet: no faults, all servers up, and enough time.
    pub fn when_quiet(&self, world: &World) -> Result<(), Violation> {
        let found = self.all.iter().try_for_each(|(_, invariant)| invariant.when_quiet(world, &self.facts));
        found.map_err(|(id, node, what)| Violation { id, time: world.now(), node, what })
    }

    /// Whether servers agree on who belongs to the cluster, and have nothing left to do.
    pub fn are_quiet(&self, world: &World) -> bool {
        self.all.iter().all(|(_, invariant)| invariant.is_quiet(world, &self.facts))
    }

    /// Keeps the first violation until the end of the step.
    fn note(&mut self, found: Found, time: Time, node: NodeId) {
        if let Err((id, what)) = found {
            self.violation.get_or_insert(Violation { id, time, node, what });
        }
    }

    /// A node takes a step.
    fn steps(&mut self, node: NodeId, starts: bool) {
        if node.index() >= self.servers {
            return;
        }
        match self.stepped.iter_mut().find(|(known, _)| *known == node) {
            Some((_, has_started)) => *has_started |= starts,
            None => self.stepped.push((node, starts)),
        }
    }

    fn on_response(&mut self, now: Time, server: NodeId, response: &Arc<Response>) {
        // Another server has asked for that, to move keys.
        if response.id.client.node.index() < self.servers {
            return;
        }
        let answers = self.answers.entry(response.id).or_default();
        if answers.iter().any(|known| Arc::ptr_eq(known, response)) {
            return;
        }
        answers.push(response.clone());
        let found = match self.facts.requests.get(&response.id) {
            None => Err(("G3", format!("{} got a reply, but was never sent", response.id))),
            Some(request) => {
                about(&mut self.all, true, server).try_for_each(|it| it.answered(server, request, response))
            }
        };
        self.note(found, now, server);
    }
}

impl Observer for Invariants {
    fn saw(&mut self, now: Time, event: WorldEvent<'_>) {
        match event {
            WorldEvent::Told { message: Message::Called(request), .. } => {
                self.facts.requests.insert(request.id, request.clone());
            }
            // The requests by which a client runs a transaction.
            WorldEvent::Sent { message: Message::Request(request), .. }
            | WorldEvent::Lost { message: Message::Request(request), .. }
                if matches!(request.op, KVSOperation::Transaction(_)) =>
            {
                self.facts.requests.insert(request.id, request.clone());
            }
            _ => {}
        }
        let node = event.node();
        let is_server = node.index() < self.servers;
        let found = about(&mut self.all, is_server, node).try_for_each(|it| it.saw(&event, &self.facts));
        self.note(found, now, node);
        match event {
            WorldEvent::Delivered { to: node, .. }
            | WorldEvent::Asked { node, .. }
            | WorldEvent::Fired { node, .. } => {
                self.steps(node, false);
            }
            WorldEvent::Booted { node } => self.steps(node, true),
            WorldEvent::Told { message: Message::Returned(returned), .. } => {
                let request = self.facts.requests.get(&returned.id);
                if matches!(returned.outcome, Outcome::Ok(_)) && request.is_some_and(|request| request.op.is_write()) {
                    self.facts.acknowledged.insert(returned.id);
                }
            }
            // A lost answer was still given.
            WorldEvent::Sent {
                from,
                message: Message::Response(response) | Message::Clerk(ClerkMessage::Answer { response, .. }),
                ..
            }
            | WorldEvent::Lost {
                from,
                message: Message::Response(response) | Message::Clerk(ClerkMessage::Answer { response, .. }),
                ..
            } => self.on_response(now, from, response),
            _ => {}
        }
    }
}
