//! The servers that several stores share.
//!
//! | server | stores | how it handles a request |
//! |---|---|---|
//! | [`DirectServer`] | without agreement: local, gossip replication, sharded, causal | execute, gossip, reply |
//! | [`ReplicatedLog`] | Raft, Multi-Paxos, Rabia, primary-backup | order, execute, reply |
//!
//! Both can be one of several shards ([`sharding`](crate::sharding)). Clients pick the server
//! ([`routing`](kvs_process::routing)), or leave that to a proxy in front of the shards.

mod build;
mod direct;
mod proxy;
mod replicated_log;

pub use build::{checks_dependencies, direct_servers, initial_group, replicated_log};
pub use direct::{DirectServer, DirectTimer, HELD_BACK, PARKED};
use kvs_process::process::Mark;
pub use replicated_log::{LogTimer, ReplicatedLog};

/// A retry was answered with the stored response.
pub const REPEATED: Mark = Mark("sends the saved reply, because the request was already executed");
/// A request was ignored: a later request of the same client has been served.
pub const OUTDATED: Mark = Mark("ignores the request, because the client has sent a newer one");
/// A server has recovered its state from the journal.
pub const RECOVERED: Mark = Mark("recovers its data from disk");
/// A server that writes no values to disk has restarted.
pub const STARTS_EMPTY: Mark = Mark("starts with no data, because it kept its data only in memory");

/// The trade-off of a server that has the only copy of its keys.
pub(crate) const ONE_COPY: &str = "Only one server has this key, so it has no other server to wait for. The price is \
                                   that the key can't be read or written while that server is out of reach.";
/// The trade-off of a replica that confirms a write before the others have it.
pub(crate) const ANSWERS_ALONE: &str = "A replica confirms a write before the others have it, so the reply is fast. \
                                        The price is that the others have old data until the write reaches them.";
