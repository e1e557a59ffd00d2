use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::RangeInclusive;

use serde::{Deserialize, Serialize};

use super::{Hit, MessageRule, Sim};
use crate::op::KVSOperation;
use crate::process::NodeId;
use crate::request::Request;
use crate::routing::view::{ShardName, View, ViewError};
use crate::server::{Call, Fill, Message, Node, OpenTraffic, PacketLoss, Timer, Traffic, Watch, open_traffic};
use crate::sharding;
use crate::time::Span;
use crate::world::{Envelope, LinkOptions, MessageStatus, Observer, Sequence, World};

/// An intervention of the user in a simulation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Input {
    /// A client calls an operation, after its previous ones have ended.
    Call {
        /// The client.
        client: NodeId,
        /// The operation.
        call: Arc<Call>,
    },
    /// All clients start or stop sending random requests.
    Traffic(Option<Traffic>),
    /// Links are cut.
    Cut(Links),
    /// Links are healed.
    Heal(Links),
    /// All links are healed.
    HealAll,
    /// A server crashes.
    Crash(NodeId),
    /// A server that is down boots.
    Restart(NodeId),
    /// A server crashes and loses its disk.
    Wipe(NodeId),
    /// A server is paused.
    Pause(NodeId),
    /// A paused server resumes.
    Resume(NodeId),
    /// A server's wall clock is set.
    Clock {
        /// The server.
        node: NodeId,
        /// How far it is ahead of true time, in microseconds. Negative if it is behind.
        offset_us: i64,
    },
    /// A timer fires now.
    Fire {
        /// The node.
        node: NodeId,
        /// The timer.
        timer: Timer,
    },
    /// Something happens to one message.
    Message {
        /// The message.
        id: Sequence,
        /// What happens to it.
        fate: Fate,
    },
    /// All matching messages are held, both those in flight and those sent later.
    Hold(Pattern),
    /// Ends a [`Hold`](Self::Hold) with the same pattern and releases all matching messages.
    Release(Pattern),
    /// The next matching message is dropped.
    DropNext(Pattern),
    /// The options of all links change.
    LinksEverywhere(LinkOptions),
    /// The options of some links change.
    LinksBetween(Links, LinkOptions),
    /// A new view (shard map) is announced.
    View {
        /// The new view.
        view: View,
        /// The servers that are told; if empty, all of them. The others learn the view from messages of informed nodes.
        to: Vec<NodeId>,
    },
    /// A shard is declared lost: all servers are told that its data will never arrive.
    Lost(ShardName),
    /// Clients put this many keys.
    Fill(u32),
    /// A client subscribes to changes, or unsubscribes.
    Watch {
        /// The client.
        client: NodeId,
        /// The subscription and its server.
        watch: Arc<Watch>,
    },
    /// Clients and servers drop messages with these probabilities from now on.
    PacketLoss(PacketLoss),
    /// The speed of a server's monotonic clock changes, and that of its timers.
    ClockSpeed {
        /// The server.
        node: NodeId,
        /// The speed in percent of true time, within [`SPEEDS`].
        percent: u32,
    },
    /// Something happened in a real process.
    Real(Real),
    /// A bit flips on a server's disk. The server notices when it reads the disk, which most do only when they start.
    FlipBit {
        /// The server.
        node: NodeId,
        /// The number of the byte: see [`Disk::rot_anywhere`](crate::disk::Disk::rot_anywhere).
        byte: u32,
    },
    /// Clients start or stop sending requests at a rate.
    OpenTraffic(Option<OpenTraffic>),
    /// A server becomes slower, or as fast as before.
    Slow {
        /// The server.
        node: NodeId,
        /// How much longer than usual it works on each message, up to [`SLOWEST`].
        by: Span,
    },
}

/// An event of real processes. A run that was recorded from them begins with [`Start`](Self::Start); its servers do nothing by themselves.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Real {
    /// The recording begins. No server runs yet.
    Start,
    /// The process of a server has started.
    Boot(NodeId),
    /// A timer fired.
    Fire(NodeId, Timer),
    /// A message arrived.
    Deliver(Sequence),
    /// A message was lost.
    Lose(Sequence),
    /// All writes of a server reached its disk.
    Sync(NodeId),
    /// The recording ends here. From now on, the nodes are simulated.
    End,
}

/// The possible speeds of a clock, in percent of true time.
pub const SPEEDS: RangeInclusive<u32> = 1..=10_000;

/// The maximum of [`Input::Slow`].
pub const SLOWEST: Span = Span::from_secs(1);

/// A set of links.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Links {
    /// All links between members of different groups, in both directions.
    Between(Vec<Vec<NodeId>>),
    /// All links from one set of nodes to another.
    OneWay {
        /// Senders.
        from: Vec<NodeId>,
        /// Receivers.
        to: Vec<NodeId>,
    },
}

impl Links {
    /// Both directions between two nodes.
    pub fn pair(one: NodeId, other: NodeId) -> Self {
        Self::Between(vec![vec![one], vec![other]])
    }

    /// Returns the links, each in one direction.
    pub fn directions(&self) -> Vec<(NodeId, NodeId)> {
        let mut directions = Vec::new();
        match self {
            Self::OneWay { from, to } => {
                directions.extend(from.iter().flat_map(|&from| to.iter().map(move |&to| (from, to))));
            }
            Self::Between(groups) => {
                for (index, group) in groups.iter().enumerate() {
                    for other in groups.iter().skip(index + 1) {
                        let pairs = group.iter().flat_map(|&a| other.iter().flat_map(move |&b| [(a, b), (b, a)]));
                        directions.extend(pairs);
                    }
                }
            }
        }
        directions.retain(|(from, to)| from != to);
        directions
    }

    fn nodes(&self) -> Vec<NodeId> {
        match self {
            Self::Between(groups) => groups.concat(),
            Self::OneWay { from, to } => from.iter().chain(to).copied().collect(),
        }
    }
}

/// What happens to a single message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Fate {
    /// It is dropped.
    Drop,
    /// It is duplicated.
    Duplicate,
    /// It is held on its link.
    Hold,
    /// It is released.
    Release,
    /// It is delivered now.
    Deliver,
}

/// A filter for messages. A field that is `None` matches anything.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pattern {
    /// The index of the message's kind in [`Message::KINDS`].
    pub kind: Option<u8>,
    /// The sender.
    pub from: Option<NodeId>,
    /// The receiver.
    pub to: Option<NodeId>,
}

impl Pattern {
    /// Returns the pattern of the messages that have the same kind, sender and receiver as this one.
    pub fn of(envelope: &Envelope<Message>) -> Self {
        let kind = Message::KINDS.iter().position(|kind| *kind == envelope.message.kind());
        let kind = kind.and_then(|kind| u8::try_from(kind).ok());
        Self { kind, from: Some(envelope.from), to: Some(envelope.to) }
    }

    /// Whether a message matches.
    pub fn matches(&self, from: NodeId, to: NodeId, message: &Message) -> bool {
        let kind = self.kind.map(|kind| Message::KINDS.get(usize::from(kind)));
        kind.is_none_or(|kind| kind == Some(&message.kind()))
            && self.from.is_none_or(|wanted| wanted == from)
            && self.to.is_none_or(|wanted| wanted == to)
    }

    /// Returns the matching messages that have not arrived, oldest first.
    pub fn find(&self, world: &World<Node>) -> Vec<(Sequence, MessageStatus)> {
        let envelopes = world.in_flight().into_iter();
        let matching = envelopes.filter(|(_, _, envelope)| self.matches(envelope.from, envelope.to, &envelope.message));
        matching.map(|(id, status, _)| (id, status)).collect()
    }
}

/// Why an input was refused. A refused input changes nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// It names a node that does not exist.
    #[error("there is no such node")]
    NoSuchNode,
    /// The node is a server.
    #[error("only a client can do that")]
    NotAClient,
    /// The node is a client.
    #[error("only a server can do that")]
    NotAServer,
    /// The server is already down.
    #[error("the server is already down")]
    AlreadyDown,
    /// The server is already up.
    #[error("the server is already up")]
    AlreadyUp,
    /// The server is paused or down.
    #[error("the server isn't running")]
    NotRunning,
    /// The server is not paused.
    #[error("the server isn't paused")]
    NotPaused,
    /// The server's disk has no files.
    #[error("the server's disk is empty")]
    EmptyDisk,
    /// The timer is not set.
    #[error("that timer isn't set")]
    NoSuchTimer,
    /// The message is not in flight, or not held.
    #[error("that message isn't in flight")]
    NoSuchMessage,
    /// The latencies contradict each other, or a number is out of range.
    #[error("a number is out of range, or the minimum exceeds the maximum")]
    Contradiction,
    /// The store has no shards.
    #[error("this store has no shards")]
    NotSharded,
    /// The Raft cluster has no spare servers, so its members are fixed.
    #[error("no server can join or leave: set spares to 1 or more")]
    NoSpares,
    /// The views of this store come from its view service.
    #[error("the view service announces the views here: set views=external to do it yourself")]
    ViewService,
    /// With causal delivery, only the log tells which updates a replica has applied, and a handoff does not include the log.
    #[error("shards can't change with causal delivery: set delivery=eventual")]
    FixedShards,
    /// The servers of each shard agree on an order, so the shard has its data again as soon as a majority of them is up.
    #[error("a shard whose servers have a log can't be lost: restart them")]
    NeverLost,
    /// The view is invalid.
    #[error(transparent)]
    View(#[from] ViewError),
    /// A multi-get has no keys, too many, or not in strictly ascending order.
    #[error("mget asks for 1 to {} different keys", KVSOperation::KEYS_MAX)]
    Keys,
    /// The store does not support this operation.
    #[error("this store supports only put, get and delete")]
    NoCommand,
    /// A client runs one transaction at a time.
    #[error("a client of this store sends one request at a time: use `traffic`")]
    OneAtATime,
    /// The store has no transactions.
    #[error("this store has no transactions: use `zoo transactions`")]
    NoTransactions,
    /// Only users' programs support this operation.
    #[error("this request needs a store of your own: `zoo own`")]
    OnlyOwn,
    /// The store's values have no versions.
    #[error("this store can't create a key only if it doesn't exist: its values have no versions")]
    NoVersions,
    /// A versioned store supports only put and get, and so does a program from outside.
    #[error("this store supports only put and get")]
    OfVersions,
    /// A batch is empty or too long.
    #[error("a batch has 1 to {} commands", KVSOperation::BATCH_MAX)]
    Batch,
    /// In this store, only the network loses messages.
    #[error("only the network loses messages in this store: see the options for links")]
    NoPacketLoss,
    /// The store does not support subscriptions.
    #[error("clients can't subscribe to changes in this store")]
    NoNotifications,
    /// The program's workload has no such operation.
    #[error("clients can't send this here: see the option `workload`")]
    OtherWorkload,
    /// Only servers use the service of users' programs.
    #[error("clients can't use this service, only servers can")]
    NotForClients,
    /// The service of users' programs does not fail.
    #[error("this service never fails: cut its links instead")]
    Service,
}

/// The maximum for [`Input::Fill`].
pub(crate) const FILL_MAX: u32 = 1_000;

impl Input {
    /// Whether clients make requests because of this input, now or later.
    pub fn makes_requests(&self) -> bool {
        matches!(self, Self::Call { .. } | Self::Traffic(_) | Self::OpenTraffic(_) | Self::Fill(_))
    }
}

impl Sim {
    /// Returns the input that makes a request that a client has just called. A client that sends random traffic would send other requests in a
    /// run with a change. Inputs keep them the same.
    pub fn call_of(&self, request: &Request) -> Option<Input> {
        let client = request.id.client.node;
        let call = if self.has_transactions {
            // Some of these operations have already ended, because they need no message.
            Call { op: request.op.clone(), to: None }
        } else {
            self.world.node(client).as_client()?.call()?
        };
        Some(Input::Call { client, call: Arc::new(call) })
    }

    /// Returns the inputs that make the requests of random traffic that a client has just begun: one, or those of a transaction.
    pub(super) fn calls_of_traffic(&self, begun: &[Arc<Request>]) -> Vec<Input> {
        let Some(first) = begun.first() else { return Vec::new() };
        let client = first.id.client.node;
        match self.world.node(client).as_client().filter(|_| self.has_transactions) {
            Some(state) => {
                let input = |op| Input::Call { client, call: Call { op, to: None }.into() };
                state.orders_of_traffic(begun).into_iter().map(input).collect()
            }
            None => self.call_of(first).into_iter().collect(),
        }
    }

    /// Checks an input and applies it.
    pub fn apply(&mut self, input: &Input, observer: &mut dyn Observer<Node>) -> Result<(), Refusal> {
        self.check(input)?;
        self.apply_checked(input, observer)?;
        self.begin_programs(observer);
        Ok(())
    }

    fn apply_checked(&mut self, input: &Input, observer: &mut dyn Observer<Node>) -> Result<(), Refusal> {
        match input {
            Input::Hold(pattern) => {
                self.orders.push(MessageRule { pattern: pattern.clone(), what: Hit::Hold });
                for (id, _) in pattern.find(&self.world) {
                    self.world.hold_message(id);
                }
                Ok(())
            }
            Input::DropNext(pattern) => {
                self.orders.push(MessageRule { pattern: pattern.clone(), what: Hit::Drop });
                Ok(())
            }
            Input::Release(pattern) => {
                self.orders.retain(|order| order.what != Hit::Hold || order.pattern != *pattern);
                for (id, _) in pattern.find(&self.world) {
                    self.world.release_message(id, observer);
                }
                Ok(())
            }
            // A message released by hand is not held again, even if a rule matches it.
            Input::Message { fate: Fate::Release, .. } => act(&mut self.world, input, observer),
            Input::View { view, to } => {
                self.learn_view(view);
                let servers = (0..self.servers).map(NodeId);
                let told = if to.is_empty() { servers.collect() } else { to.clone() };
                self.send_to(&told, &sharding::Message::View { views: self.views.clone() }, observer);
                Ok(())
            }
            Input::PacketLoss(loss) => {
                self.told_loss = Some(*loss);
                self.apply_with_rules(observer, |world, watch| act(world, input, watch))
            }
            Input::Real(Real::Start) => {
                self.world.follow(self.servers);
                Ok(())
            }
            // A restarted server uses the packet loss from its options, so it is told the current one.
            Input::Restart(node) if self.told_loss.is_some() => {
                let loss = self.told_loss;
                self.apply_with_rules(observer, |world, watch| {
                    act(world, input, watch)?;
                    if let Some(loss) = loss {
                        world.ask(*node, Message::PacketLoss(loss), watch);
                    }
                    Ok(())
                })
            }
            Input::Restart(node) if self.views.len() > 1 || self.tells_who_starts => {
                self.apply_with_rules(observer, |world, watch| act(world, input, watch))?;
                // Tells the restarted server what it may have missed.
                self.send_to(&[*node], &sharding::Message::View { views: self.views.clone() }, observer);
                for lost in self.lost.clone() {
                    self.send_to(&[*node], &lost, observer);
                }
                Ok(())
            }
            Input::Lost(shard) => {
                let servers: Vec<NodeId> = (0..self.servers).map(NodeId).collect();
                let until = self.newest_view().map_or(0, |view| view.epoch);
                let lost = sharding::Message::Lost { shard: shard.clone(), until };
                self.send_to(&servers, &lost, observer);
                self.lost.push(lost);
                Ok(())
            }
            _ => self.apply_with_rules(observer, |world, watch| act(world, input, watch)),
        }
    }

    fn send_to(&mut self, nodes: &[NodeId], message: &sharding::Message, observer: &mut dyn Observer<Node>) {
        self.apply_with_rules(observer, |world, watch| {
            for node in nodes {
                world.ask(*node, Message::Sharding(message.clone()), watch);
            }
        });
    }

    /// Checks whether an input is valid here. It can come from an untrusted source, such as a link.
    pub fn check(&self, input: &Input) -> Result<(), Refusal> {
        let nodes = self.world.node_ids().len();
        let is_known = |node: &NodeId| node.index() < nodes;
        let server = |node: &NodeId| match node {
            node if !is_known(node) => Err(Refusal::NoSuchNode),
            node if self.is_server(*node) => Ok(()),
            _ => Err(Refusal::NotAServer),
        };
        let links = |links: &Links| {
            links.nodes().iter().all(is_known).then_some(()).ok_or(Refusal::NoSuchNode)?;
            let is_whole = match links {
                Links::Between(groups) => groups.len() > 1 && groups.iter().all(|group| !group.is_empty()),
                Links::OneWay { from, to } => !from.is_empty() && !to.is_empty(),
            };
            is_whole.then_some(()).ok_or(Refusal::Contradiction)
        };
        let sensible = |options: &LinkOptions| options.is_valid().then_some(()).ok_or(Refusal::Contradiction);
        match input {
            Input::Call { client, call } => {
                call.to.as_ref().map_or(Ok(()), server)?;
                if call.to.is_some() && call.to == self.service {
                    return Err(Refusal::NotForClients);
                }
                if let KVSOperation::MGet(keys) = &call.op {
                    let is_set = keys.windows(2).all(|pair| pair[0] < pair[1]);
                    if !is_set || keys.is_empty() || keys.len() > KVSOperation::KEYS_MAX {
                        return Err(Refusal::Keys);
                    }
                }
                let (op, has_versions) = (&call.op, self.has_versions);
                if has_versions && !matches!(op, KVSOperation::Put(..) | KVSOperation::PutIf(..) | KVSOperation::Get(_))
                {
                    return Err(Refusal::OfVersions);
                }
                match (op, self.has_transactions) {
                    (KVSOperation::Transaction(_), false) => return Err(Refusal::NoTransactions),
                    (KVSOperation::Transaction(op), true) if op.is_of_users() => {}
                    (KVSOperation::Put(..) | KVSOperation::Get(_) | KVSOperation::Delete(_), _) | (_, false) => {}
                    (_, true) => return Err(Refusal::NoCommand),
                }
                match self.task {
                    Some(workload) if !workload.has(op) => return Err(Refusal::OtherWorkload),
                    None if matches!(op, KVSOperation::Tick | KVSOperation::Cas(..) | KVSOperation::Keyless(_)) => {
                        return Err(Refusal::OnlyOwn);
                    }
                    _ if matches!(op, KVSOperation::Move(_)) => return Err(Refusal::NoCommand),
                    _ => {}
                }
                if !has_versions && matches!(op, KVSOperation::PutIf(..)) {
                    return Err(Refusal::NoVersions);
                }
                if call.op.is_command() && !self.takes_commands && self.task.is_none() {
                    return Err(Refusal::NoCommand);
                }
                if let KVSOperation::Batch(commands) = &call.op
                    && (commands.is_empty() || commands.len() > KVSOperation::BATCH_MAX)
                {
                    return Err(Refusal::Batch);
                }
                match client {
                    client if !is_known(client) => Err(Refusal::NoSuchNode),
                    client if self.is_server(*client) => Err(Refusal::NotAClient),
                    _ => Ok(()),
                }
            }
            Input::Watch { watch, .. } if !self.notifies => server(&watch.server).and(Err(Refusal::NoNotifications)),
            Input::Watch { client, watch } => match client {
                client if !is_known(client) => Err(Refusal::NoSuchNode),
                client if self.is_server(*client) => Err(Refusal::NotAClient),
                _ => server(&watch.server),
            },
            Input::Traffic(Some(traffic)) => {
                let is_sensible = traffic.every > Span::ZERO
                    && (1..=Traffic::KEYS_MAX).contains(&traffic.keys)
                    && traffic.reads_percent <= 100;
                is_sensible.then_some(()).ok_or(Refusal::Contradiction)
            }
            Input::OpenTraffic(Some(_)) if self.has_transactions => Err(Refusal::OneAtATime),
            Input::OpenTraffic(Some(traffic)) => {
                let is_sensible = (1..=OpenTraffic::RATE_MAX).contains(&traffic.rate)
                    && (1..=Traffic::KEYS_MAX).contains(&traffic.keys)
                    && traffic.reads_percent.max(traffic.popular_percent) <= 100;
                is_sensible.then_some(()).ok_or(Refusal::Contradiction)
            }
            Input::Cut(some) | Input::Heal(some) => links(some),
            Input::LinksBetween(some, options) => links(some).and_then(|()| sensible(options)),
            Input::LinksEverywhere(options) => sensible(options),
            Input::Crash(node) | Input::Wipe(node) | Input::FlipBit { node, .. } if self.service == Some(*node) => {
                Err(Refusal::Service)
            }
            // Transactions can take their timestamps from the clocks of clients.
            Input::Clock { node, .. } if self.has_transactions => {
                is_known(node).then_some(()).ok_or(Refusal::NoSuchNode)
            }
            Input::Crash(node)
            | Input::Restart(node)
            | Input::Wipe(node)
            | Input::Pause(node)
            | Input::Resume(node)
            | Input::Clock { node, .. }
            | Input::FlipBit { node, .. }
            | Input::Real(Real::Boot(node) | Real::Sync(node)) => server(node),
            Input::ClockSpeed { node, percent } => {
                server(node).and(SPEEDS.contains(percent).then_some(()).ok_or(Refusal::Contradiction))
            }
            Input::Slow { node, by } => server(node).and((*by <= SLOWEST).then_some(()).ok_or(Refusal::Contradiction)),
            Input::Fire { node, .. } | Input::Real(Real::Fire(node, _)) => {
                is_known(node).then_some(()).ok_or(Refusal::NoSuchNode)
            }
            Input::Hold(pattern) | Input::Release(pattern) | Input::DropNext(pattern) => {
                pattern.from.iter().chain(&pattern.to).all(is_known).then_some(()).ok_or(Refusal::NoSuchNode)
            }
            Input::View { view, to } => {
                to.iter().all(is_known).then_some(()).ok_or(Refusal::NoSuchNode)?;
                self.check_view(view)
            }
            Input::PacketLoss(_) => self.first_loss.map(|_| ()).ok_or(Refusal::NoPacketLoss),
            Input::Lost(_) if self.has_groups => Err(Refusal::NeverLost),
            Input::Lost(_) => self.view_to_follow().map(|_| ()),
            Input::Fill(keys) => (1..=FILL_MAX).contains(keys).then_some(()).ok_or(Refusal::Contradiction),
            Input::Traffic(None)
            | Input::OpenTraffic(None)
            | Input::HealAll
            | Input::Message { .. }
            | Input::Real(_) => Ok(()),
        }
    }

    /// Checks an input without applying it. Remembers the view that it announces, so that later inputs are checked as if it had been applied.
    pub fn foresee(&mut self, input: &Input) -> Result<(), Refusal> {
        self.check(input)?;
        if let Input::View { view, .. } = input {
            self.learn_view(view);
        }
        Ok(())
    }

    fn learn_view(&mut self, view: &View) {
        self.views = self.views.iter().cloned().chain([Arc::new(view.clone())]).collect();
    }

    fn check_view(&self, view: &View) -> Result<(), Refusal> {
        let newest = self.view_to_follow()?;
        if !self.may_reshard {
            return Err(Refusal::FixedShards);
        }
        view.validate()?;
        if view.epoch != newest.epoch.saturating_add(1) {
            return Err(ViewError::WrongEpoch(newest.epoch.saturating_add(1)).into());
        }
        if !view.nodes().all(|node| self.is_server(node)) {
            return Err(ViewError::UnknownNode.into());
        }
        if !self.is_replicated && view.shards.iter().any(|shard| shard.nodes.len() > 1) {
            return Err(ViewError::NotReplicated.into());
        }
        if self.has_groups && view.shards.iter().any(|shard| *shard.nodes != *self.servers_of(&shard.name)) {
            return Err(ViewError::DividedGroup.into());
        }
        Ok(())
    }

    fn is_server(&self, node: NodeId) -> bool {
        node.0 < self.servers
    }
}

/// Sends a message to each client. The message can depend on the client's index among the clients, and on their number.
fn ask_clients(world: &mut World<Node>, observer: &mut dyn Observer<Node>, message: impl Fn(u32, u32) -> Message) {
    let clients = world.node_ids().filter(|node| world.node(*node).as_client().is_some());
    let clients: Vec<NodeId> = clients.collect();
    let count = u32::try_from(clients.len()).unwrap_or(u32::MAX);
    for (client, index) in clients.into_iter().zip(0..) {
        world.ask(client, message(index, count), observer);
    }
}

/// Applies a checked input to the world.
fn act(world: &mut World<Node>, input: &Input, observer: &mut dyn Observer<Node>) -> Result<(), Refusal> {
    let or = |done: bool, refusal: Refusal| if done { Ok(()) } else { Err(refusal) };
    match input {
        Input::Call { client, call } => {
            world.ask(*client, Message::Invoke(call.clone()), observer);
        }
        Input::Watch { client, watch } => {
            world.ask(*client, Message::Watch(watch.clone()), observer);
        }
        Input::Traffic(traffic) => ask_clients(world, observer, |_, _| Message::Traffic(*traffic)),
        Input::Fill(keys) => {
            ask_clients(world, observer, |index, clients| Message::Fill(Fill { keys: *keys, clients, index }));
        }
        Input::OpenTraffic(traffic) => {
            let seed = world.seed();
            ask_clients(world, observer, |_, clients| match *traffic {
                Some(traffic) => open_traffic::Message::Start { traffic, clients, seed }.into(),
                None => open_traffic::Message::Stop.into(),
            });
        }
        Input::PacketLoss(loss) => {
            for node in world.node_ids() {
                world.ask(node, Message::PacketLoss(*loss), observer);
            }
        }
        Input::Cut(links) => links.directions().into_iter().for_each(|(from, to)| world.cut(from, to)),
        Input::Heal(links) => links.directions().into_iter().for_each(|(from, to)| world.heal(from, to)),
        Input::HealAll => world.heal_everything(),
        Input::Crash(node) => return or(world.crash(*node, observer), Refusal::AlreadyDown),
        Input::Restart(node) | Input::Real(Real::Boot(node)) => {
            return or(world.restart(*node, observer), Refusal::AlreadyUp);
        }
        Input::Wipe(node) => world.wipe(*node, observer),
        Input::FlipBit { node, byte } => return or(world.flip_bit(*node, *byte), Refusal::EmptyDisk),
        Input::Pause(node) => return or(world.pause(*node), Refusal::NotRunning),
        Input::Resume(node) => return or(world.resume(*node), Refusal::NotPaused),
        Input::Clock { node, offset_us } => world.set_clock(*node, *offset_us),
        Input::ClockSpeed { node, percent } => world.set_clock_speed(*node, *percent),
        Input::Slow { node, by } => world.set_delay(*node, *by),
        Input::Fire { node, timer } => {
            return or(world.fire(*node, *timer, observer), Refusal::NoSuchTimer);
        }
        Input::Message { id, fate } => {
            let is_there = match fate {
                Fate::Drop => world.drop_message(*id, observer),
                Fate::Duplicate => world.duplicate_message(*id, observer),
                Fate::Hold => world.hold_message(*id),
                Fate::Release => world.release_message(*id, observer),
                Fate::Deliver => world.deliver_message(*id, observer),
            };
            return or(is_there, Refusal::NoSuchMessage);
        }
        Input::LinksEverywhere(options) => world.set_links(*options),
        Input::LinksBetween(links, options) => {
            links.directions().into_iter().for_each(|(from, to)| world.set_link(from, to, *options));
        }
        Input::Real(Real::Fire(node, timer)) => return or(world.fire(*node, *timer, observer), Refusal::NoSuchTimer),
        Input::Real(Real::Deliver(id)) => return or(world.deliver_message(*id, observer), Refusal::NoSuchMessage),
        Input::Real(Real::Lose(id)) => return or(world.lose_message(*id, observer), Refusal::NoSuchMessage),
        Input::Real(Real::Sync(node)) => world.sync(*node, observer),
        Input::Real(Real::End) => world.simulate(observer),
        // `Sim::apply` handles these, because rules for messages and views are not part of the world.
        Input::View { .. }
        | Input::Lost(_)
        | Input::Hold(_)
        | Input::Release(_)
        | Input::DropNext(_)
        | Input::Real(Real::Start) => {}
    }
    Ok(())
}
