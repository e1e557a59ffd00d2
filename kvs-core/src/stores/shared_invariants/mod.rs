//! The invariants that several stores share, and what they need to know about a protocol.

mod client_table;
mod log;
mod notices;
mod reference;

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt::Display;
use core::ops::Range;

pub(super) use client_table::ClientTableInvariants;
use kvs_process::data::SortedMap;
use kvs_process::disk::{CrashFate, Disk};
use kvs_process::model::{Key, OperationKind};
use kvs_process::process::{NodeId, Server};
use kvs_process::random::Odometer;
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::{ClusterView, Invariant, InvariantList};
use log::LogInvariants;
use notices::NoticeInvariants;
pub(super) use reference::Reference;

use super::sharded::invariants::ShardingInvariants;
use super::sharded_raft::invariants::GroupInvariants;
use super::transactions::invariants::TransactionInvariants;
use crate::server::{DirectServer, ReplicatedLog};
use crate::sharding::Sharding;
use crate::storage::Sessions;
use crate::stores::transactions::TransactionOptions;

/// The facts about a protocol that the invariants of all replicated logs need. Its options implement this trait.
pub(super) trait LogProtocol: Send + Sync + 'static {
    /// Returns a server's state, if it is up and runs this protocol.
    fn log<'a>(&self, server: &'a Server) -> Option<&'a ReplicatedLog>;

    /// Whether a slot can have several requests.
    fn has_batches(&self) -> bool {
        false
    }

    /// Whether one server can go on without all others.
    fn needs_no_majority(&self) -> bool {
        false
    }

    /// Returns the view whose state a server has, if each view begins with a transfer of the whole state. That can undo
    /// operations for which no client has a reply.
    fn view(&self, _server: &Server) -> u32 {
        0
    }

    /// Returns how far a server has got. None if it may also have executed requests that are not decided.
    fn decided(&self, server: &Server) -> Option<Decided> {
        Some(Decided { view: 0, slots: self.log(server)?.agreement().applied()? })
    }

    /// Whether a server that is alone in its group has executed its whole log again after a crash.
    fn has_replayed_log(&self, _server: &Server) -> bool {
        false
    }

    /// Whether a server may have executed slots that are on no disk, because it is or was the only member.
    fn was_alone(&self, _node: NodeId, _server: &Server) -> bool {
        false
    }

    /// Returns the last slot on the disk of a server that [was alone](Self::was_alone).
    fn last_slot_on(&self, _disk: &Disk) -> u64 {
        u64::MAX
    }

    /// Whether one of these servers must catch up with the others once the run is quiet.
    fn must_catch_up(&self, _node: NodeId, _servers: &Range<u32>, _cluster: &dyn ClusterView) -> bool {
        true
    }
}

/// The decided slots that a server has executed.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Decided {
    /// See [`LogProtocol::view`].
    pub(super) view: u32,
    pub(super) slots: u64,
}

/// Adds all invariants of a store whose servers agree on an order. `own` creates those of the protocol, for one group
/// of servers.
pub(super) fn add_log_invariants<P: LogProtocol + Clone, I: Invariant + 'static>(
    protocol: &P,
    config: &ClusterConfig,
    list: &mut InvariantList,
    own: impl Fn(&P, &ClusterConfig, &Range<u32>) -> I,
) {
    let shared = || -> Arc<dyn LogProtocol> { Arc::new(protocol.clone()) };
    list.add(ClientTableInvariants::new(Some(shared())));
    if let Some(shards) = &config.sharding {
        list.add(ShardingInvariants::new(config, shards));
        list.add(GroupInvariants::new(shared(), config));
    }
    if config.takes(OperationKind::Subscribe) {
        list.add(NoticeInvariants::default());
    }
    if let Some(options) = config.values.downcast_ref::<TransactionOptions>() {
        list.add(TransactionInvariants::new(shared(), options.isolation));
    }
    for servers in config.groups() {
        list.add_for(servers.clone(), own(protocol, config, &servers));
        list.add_for(servers.clone(), LogInvariants::new(shared(), config, &servers));
    }
}

/// Returns the protocol's state in a [`ReplicatedLog`]. None while the server is down.
pub(super) fn agreement<A: 'static>(server: &Server) -> Option<&A> {
    server.get::<ReplicatedLog<A>>().map(ReplicatedLog::agreement)
}

/// Returns the client table of a [`DirectServer`].
pub(super) fn sessions(server: &Server) -> Option<&Sessions> {
    server.get().map(DirectServer::sessions)
}

/// Returns the shard map and the handoffs of a [`DirectServer`].
pub(super) fn sharding(server: &Server) -> Option<&Sharding> {
    server.get().and_then(DirectServer::sharding)
}

/// Formats the data of a server.
pub(super) fn shown(map: &SortedMap<Key, impl Display>) -> String {
    let entries: Vec<String> = map.iter().map(|(key, value)| format!("{key} = {value}")).collect();
    if entries.is_empty() { "nothing".into() } else { entries.join(", ") }
}

/// Returns what a disk would contain after a power loss now.
pub(super) fn after_power_loss(disk: &Disk) -> Disk {
    let mut disk = disk.clone();
    // If all pending writes are lost, nothing is left to choose.
    disk.crash(CrashFate::Dropped, &mut Odometer::default());
    disk
}
