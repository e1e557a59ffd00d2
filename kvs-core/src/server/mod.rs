//! The client, and the servers that several stores share.
//!
//! | server | stores | how it handles a request |
//! |---|---|---|
//! | [`DirectServer`] | without agreement: local, gossip replication, sharded, causal | execute, gossip, reply |
//! | [`ReplicatedLog`] | Raft, Multi-Paxos, Rabia, Viewstamped Replication, primary-backup | order, execute, reply |
//!
//! Both can be one of several shards ([`sharding`](crate::sharding)). Clients pick the server
//! ([`routing`](crate::routing)).

mod client;
mod direct;
mod node;
mod notifier;
mod packet_loss;
mod replicated_log;
mod subscriber;
mod timestamps;

pub use client::{
    COPIES_POSSIBLE, ClerkOptions, Client, ClientOptions, ClientTimer, Create, FIRST_COPY, GAVE_UP, IN_ANOTHER_LIFE,
    MAY_HAVE_ARRIVED, MAY_STILL_ARRIVE, NEVER_LEFT, NEVER_THERE, OVERWRITES, OnMismatch, PUT_ON_TOP, REDIRECTED,
    REROUTED, RETRIED, ReadContext, Recovery, SECOND_ROUND, TAKEN_FOR_SUCCESS,
};
pub use direct::{DirectServer, DirectTimer, PARKED, Pipeline, ReplicatedInto, ServerOptions, ServerRule};
pub use node::{Node, Work};
pub use packet_loss::PacketLossWrapper;
pub use replicated_log::{LogTimer, ReplicatedLog};
pub use subscriber::Subscription;
pub use timestamps::{RESERVED, TimestampServer};

pub use crate::message::open_traffic::{self, OpenTraffic};
pub use crate::message::subscriptions::{self, Notice, Noticed, Watch};
pub use crate::message::{Call, ClerkMessage, Fill, Message, PacketLoss, Return, Traffic};
use crate::process::Mark;
pub use crate::process::{Server, Timer};
pub use crate::request::{Request, Response, Seen};

/// A retry was answered with the stored response.
pub const REPEATED: Mark = Mark("repeated request: answered from memory");
/// A request was ignored: a later request of the same client has been served.
pub const OUTDATED: Mark = Mark("outdated request: ignored");
/// A server has recovered its state from the journal.
pub const RECOVERED: Mark = Mark("recovered from the journal");
