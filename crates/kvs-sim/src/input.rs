//! The inputs to a simulation, and the reasons for which it may refuse one.
//!
//! Every request, fault and repair is an [`Input`], whether it comes from a click, a test or a random search. Inputs
//! are plain data, so they can be recorded and replayed. [`Links`] and [`Pattern`] select the links and messages that
//! an input affects.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::RangeInclusive;

use kvs_process::disk::FileDamage;
use kvs_process::message::{Call, Message, OpenTraffic, PacketLoss, Traffic, Watch};
use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::routing::view::{ShardName, ShardView, ViewError};
use kvs_process::store::LinkOptions;
use kvs_process::store::invariant::Sequence;
use kvs_process::time::Span;
use serde::{Deserialize, Serialize};

use crate::world::{Envelope, MessageStatus, World};

/// Something that the user does to a simulation, such as sending a request or injecting a fault.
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
    /// A timer fires now, or a server takes one of its [actions](kvs_process::process::Process::actions).
    Fire {
        /// The node.
        node: NodeId,
        /// The name of the timer or action.
        timer: Arc<str>,
    },
    /// A single message is dropped, duplicated, held, released or delivered.
    Message {
        /// The message.
        id: Sequence,
        /// The action to apply to the message.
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
        view: ShardView,
        /// The servers that receive the announcement. An empty list means all servers. Servers that are left out learn
        /// the view from the messages of nodes that know it.
        to: Vec<NodeId>,
    },
    /// A shard is declared lost: all servers are told that its data will never arrive.
    Lost(ShardName),
    /// The clients fill the store by writing this many keys in total.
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
    /// The speed of a server's monotonic clock changes, which also affects its timers.
    ClockSpeed {
        /// The server.
        node: NodeId,
        /// The speed in percent of true time, within [`CLOCK_SPEEDS`].
        percent: u32,
    },
    /// A bit flips on a server's disk. Most servers read their disk only when they boot, and don't notice until then.
    FlipBit {
        /// The server.
        node: NodeId,
        /// The offset of the byte, counted across all files. See
        /// [`Disk::rot_anywhere`](kvs_process::disk::Disk::rot_anywhere).
        byte: u32,
    },
    /// Clients start or stop open-loop traffic: they send requests at a given rate, without waiting for replies.
    OpenTraffic(Option<OpenTraffic>),
    /// A server is slowed down, or returns to its normal speed if `by` is zero.
    Slow {
        /// The server.
        node: NodeId,
        /// How much longer than usual it works on each message, up to [`SLOWDOWN_MAX`].
        by: Span,
    },
    /// A file of a server that is down loses synced data.
    DamageFile {
        /// The server.
        node: NodeId,
        /// The kind of damage to the file.
        how: FileDamage,
        /// Selects the file and the position in it, by an offset across all files as in [`Self::FlipBit`].
        byte: u32,
    },
    /// A client sends its later [calls](Self::Call) to this server, unless a call names another.
    Connect {
        /// The client.
        client: NodeId,
        /// The server, or `None` to leave the choice to the client's router again.
        server: Option<NodeId>,
    },
    /// The user becomes the network, or hands the run back to the clock.
    ///
    /// While she is the network, messages wait until she delivers them, links lose none at random, and disks sync at
    /// once. Only messages that aren't worth a move arrive by themselves, such as a heartbeat without news. Saying
    /// `true` again changes nothing, and marks the end of a wait.
    ByHand(bool),
}

impl Input {
    /// Creates an [`Input::Call`]. If `to` is `None`, the client's router chooses the server.
    pub fn call(client: NodeId, op: KVSOperation, to: Option<NodeId>) -> Self {
        let call = Arc::new(Call { op, to });
        Self::Call { client, call }
    }

    /// Creates an [`Input::Message`].
    pub fn message(id: Sequence, fate: Fate) -> Self {
        Self::Message { id, fate }
    }

    /// Whether clients make requests because of this input, now or later.
    pub fn makes_requests(&self) -> bool {
        matches!(
            self,
            Self::Call { .. } | Self::Traffic(_) | Self::OpenTraffic(_) | Self::Fill(_)
        )
    }
}

/// The maximum number of keys in an [`Input::Fill`].
pub(crate) const FILL_MAX: u32 = 1_000;

/// The possible speeds of a clock, in percent of true time.
pub const CLOCK_SPEEDS: RangeInclusive<u32> = 1..=10_000;

/// The longest delay that [`Input::Slow`] can add to each message.
pub const SLOWDOWN_MAX: Span = Span::from_secs(1);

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

    /// Returns how many [`directions`](Self::directions) there are at most, without listing them.
    pub fn count(&self) -> u64 {
        match self {
            Self::OneWay { from, to } => from.len() as u64 * to.len() as u64,
            Self::Between(groups) => {
                let sizes = groups.iter().map(|group| group.len() as u64);
                let nodes: u64 = sizes.clone().sum();
                sizes.map(|size| size * (nodes - size)).sum()
            }
        }
    }

    /// Returns a `(from, to)` pair for each direction of each link, without links from a node to itself.
    pub fn directions(&self) -> Vec<(NodeId, NodeId)> {
        let mut directions = Vec::new();
        match self {
            Self::OneWay { from, to } => {
                directions.extend(all_pairs(from, to));
            }
            Self::Between(groups) => {
                for (index, group) in groups.iter().enumerate() {
                    for other in groups.iter().skip(index + 1) {
                        for (from, to) in all_pairs(group, other) {
                            directions.push((from, to));
                            directions.push((to, from));
                        }
                    }
                }
            }
        }
        directions.retain(|(from, to)| from != to);
        directions
    }

    pub(crate) fn nodes(&self) -> Vec<NodeId> {
        match self {
            Self::Between(groups) => groups.concat(),
            Self::OneWay { from, to } => from.iter().chain(to).copied().collect(),
        }
    }
}

fn all_pairs(senders: &[NodeId], receivers: &[NodeId]) -> impl Iterator<Item = (NodeId, NodeId)> {
    senders
        .iter()
        .flat_map(move |&from| receivers.iter().map(move |&to| (from, to)))
}

/// What happens to a single message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Fate {
    /// The message is dropped.
    Drop,
    /// The message is duplicated.
    Duplicate,
    /// The message stays on its link, and doesn't arrive until it is released or delivered by hand.
    Hold,
    /// A message that was held continues on its way.
    Release,
    /// The message is delivered now.
    Deliver,
}

/// A filter for messages. A field that is `None` matches anything.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pattern {
    /// The message's [kind](Message::kind).
    pub kind: Option<Arc<str>>,
    /// The sender.
    pub from: Option<NodeId>,
    /// The receiver.
    pub to: Option<NodeId>,
}

impl Pattern {
    /// Returns the pattern of the messages that have the same kind, sender and receiver as this one.
    pub fn from_envelope(envelope: &Envelope) -> Self {
        let kind = Some(envelope.message.kind().into());
        Self {
            kind,
            from: Some(envelope.from),
            to: Some(envelope.to),
        }
    }

    /// Returns the pattern of all messages that `sender` sends.
    pub fn sent_by(sender: NodeId) -> Self {
        Self {
            kind: None,
            from: Some(sender),
            to: None,
        }
    }

    /// Whether a message matches.
    pub fn matches(&self, from: NodeId, to: NodeId, message: &Message) -> bool {
        self.from.is_none_or(|wanted| wanted == from)
            && self.to.is_none_or(|wanted| wanted == to)
            && self
                .kind
                .as_ref()
                .is_none_or(|kind| kind.eq_ignore_ascii_case(&message.kind()))
    }

    /// Returns the matching messages that have not arrived, oldest first.
    pub fn find(&self, world: &World) -> Vec<(Sequence, MessageStatus)> {
        world
            .in_flight()
            .into_iter()
            .filter(|(_, _, envelope)| self.matches(envelope.from, envelope.to, &envelope.message))
            .map(|(id, status, _)| (id, status))
            .collect()
    }
}

/// Why an input was refused. A refused input changes nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// The input names a node that does not exist.
    #[error("there is no such node")]
    NoSuchNode,
    /// The input needs a client, but names a server.
    #[error("only a client can do that")]
    NotAClient,
    /// The input needs a server, but names a client.
    #[error("only a server can do that")]
    NotAServer,
    /// The server is already down.
    #[error("the server is already down")]
    AlreadyDown,
    /// The server is already up.
    #[error("the server is already up")]
    AlreadyUp,
    /// The server to pause is already paused, or is down.
    #[error("the server isn't running")]
    NotRunning,
    /// The server to resume is not paused.
    #[error("the server isn't paused")]
    NotPaused,
    /// The input would damage a server's disk, but that disk has no files.
    #[error("the server's disk is empty")]
    EmptyDisk,
    /// The input would damage a file of a server that is still up.
    #[error("the server is up: crash it first")]
    NotDown,
    /// The timer is not set.
    #[error("that timer isn't set")]
    NoSuchTimer,
    /// The message is not in flight, or the input releases a message that is not being held.
    #[error("that message isn't in flight")]
    NoSuchMessage,
    /// The message can't be delivered yet, because an earlier message is still ahead of it on a FIFO link.
    #[error("with fifo=on, that message can't overtake an earlier one on its link: deliver or drop that one first")]
    Overtakes,
    /// A number is out of range, the minimum latency exceeds the maximum, or a set of links has an empty side.
    #[error("a number is out of range, or the minimum exceeds the maximum")]
    OutOfRange,
    /// The input changes shards, but the store has none.
    #[error("this store has no shards")]
    NotSharded,
    /// The input changes shards, but the store can't move keys between them.
    #[error("this store's shards are fixed, because it can't move keys between them")]
    FixedShards,
    /// The Raft cluster has no spare servers, so its members are fixed.
    #[error("no server can join or leave: set spares to 1 or more")]
    NoSpares,
    /// The input announces a view, but in this store only the view service does that.
    #[error("the view service announces the views here: set views=external to do it yourself")]
    ViewService,
    /// The input changes the shards of a store with causal delivery. Such a store uses each replica's log to know which
    /// updates were applied, and that log is not handed over when keys move to another shard.
    #[error("shards can't change with causal delivery: set delivery=eventual")]
    CausalDelivery,
    /// The input declares a shard lost, but the shard has a replicated log, so its data is back as soon as a majority
    /// of its servers is up.
    #[error("a shard whose servers have a log can't be lost: restart them")]
    NeverLost,
    /// The view is invalid.
    #[error(transparent)]
    View(#[from] ViewError),
    /// A multi-get has no keys or too many, or its keys are not in strictly ascending order.
    #[error("mget asks for 1 to {} different keys", KVSOperation::KEYS_MAX)]
    InvalidKeys,
    /// The store does not support this operation.
    #[error("this store supports only put, get and delete")]
    UnsupportedOperation,
    /// The input starts open-loop traffic (requests that don't wait for replies), but this store's clients run only one
    /// transaction at a time.
    #[error("a client of this store sends one request at a time: use `traffic`")]
    OneAtATime,
    /// The store has no transactions.
    #[error("this store has no transactions: use `zoo transactions`")]
    NoTransactions,
    /// The operation is meant for a set or a counter, but the store maps keys to values.
    #[error("this request needs a counter or a set: use `zoo gossip` with values=counter or values=set")]
    NeedsKeyless,
    /// The operation is a conditional put, but the store's values have no versions to compare.
    #[error("this store has no versions, so a put can't depend on one")]
    NoVersions,
    /// The operation is neither a put nor a get, which are all that a versioned store supports.
    #[error("this store supports only put and get")]
    OnlyPutAndGet,
    /// A batch is empty or too long.
    #[error("a batch has 1 to {} commands", KVSOperation::BATCH_MAX)]
    InvalidBatchSize,
    /// The input makes clients and servers drop messages, but in this store only the network can lose them.
    #[error("only the network loses messages in this store: see the options for links")]
    NoPacketLoss,
    /// The store does not support subscriptions.
    #[error("clients can't subscribe to changes in this store")]
    NoNotifications,
    /// The store keeps a single object, such as a set, and the operation is not one that this object offers.
    #[error("this store keeps one object, such as a set: use its own requests, such as `add` and `read`")]
    NoKeys,
    /// The store does not support compare-and-set.
    #[error("this store has no compare-and-set")]
    NoCas,
}
