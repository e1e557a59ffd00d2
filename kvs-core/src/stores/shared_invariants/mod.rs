//! Invariants that several stores share.
//!
//! - `log` and `reference` check replicated logs. [`LogProtocol`] hides the differences between the protocols.
//! - `shards` checks sharded servers that execute requests directly, and `groups` checks shards that each have a log.
//! - `client_table`, `notices` and `transactions` check features that work on top of several protocols.
//!
//! A store with a log gets the invariants that fit its configuration from [`add_log_invariants`].

mod client_table;
mod groups;
mod log;
mod notices;
mod reference;
mod shards;
mod transactions;

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt::Display;
use core::ops::Range;

use kvs_process::data::SortedMap;
use kvs_process::disk::{CrashFate, Disk};
use kvs_process::model::{Key, OperationKind};
use kvs_process::process::{NodeId, Server};
use kvs_process::random::Odometer;
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::{ClusterView, Invariant, InvariantList};

pub(super) use self::client_table::ClientTableInvariants;
use self::groups::GroupInvariants;
use self::log::LogInvariants;
use self::notices::NoticeInvariants;
pub(super) use self::reference::ReferenceMachine;
pub(super) use self::shards::ShardingInvariants;
use self::transactions::TransactionInvariants;
use crate::server::{DirectServer, ReplicatedLog};
use crate::sharding::Sharding;
use crate::storage::Sessions;
use crate::transactions::TransactionOptions;

/// The number of the shard map that a sharded store starts with.
const FIRST_EPOCH: u32 = 1;

/// The interface through which the shared invariants inspect a log replication protocol. Each protocol implements this
/// trait on its options type.
pub(super) trait LogProtocol: Send + Sync + 'static {
    /// Returns a server's state, if it is up and runs this protocol.
    fn log<'a>(&self, server: &'a Server) -> Option<&'a ReplicatedLog>;

    /// Whether a slot can have several requests.
    fn has_batches(&self) -> bool {
        false
    }

    /// Whether a single server can keep serving requests after all other servers of its group have failed.
    fn needs_no_majority(&self) -> bool {
        false
    }

    /// Returns the number of the view that a server's state belongs to, or 0 if the protocol has no views.
    ///
    /// In primary-backup replication, each view begins with a state transfer, which can undo operations that were never
    /// acknowledged. So invariants only compare states of the same view.
    fn view(&self, _server: &Server) -> u32 {
        0
    }

    /// Returns how many decided slots a server has executed, or `None` if its state may include undecided requests.
    fn decided(&self, server: &Server) -> Option<DecidedPosition> {
        Some(DecidedPosition {
            view: 0,
            slots: self.log(server)?.agreement().applied()?,
        })
    }

    /// Whether a server that is alone in its group has executed its whole log again after a crash.
    fn has_replayed_log(&self, _server: &Server) -> bool {
        false
    }

    /// Whether a server is or was the only member of its group. Such a server needs no acknowledgments, so it may
    /// execute slots before they are on any disk, and a crash can undo them.
    fn was_alone(&self, _node: NodeId, _server: &Server) -> bool {
        false
    }

    /// Returns the last slot that survived the crash of a server that [was alone](Self::was_alone). By default, all
    /// slots count as surviving.
    fn last_slot_on(&self, _disk: &Disk) -> u64 {
        u64::MAX
    }

    /// Whether a member of the group `servers` is expected to catch up with the others once the faults have ended.
    fn must_catch_up(&self, _node: NodeId, _servers: &Range<u32>, _cluster: &dyn ClusterView) -> bool {
        true
    }
}

/// A server's progress through the decided slots, ordered by view first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct DecidedPosition {
    /// The view that the server's state belongs to. See [`LogProtocol::view`].
    pub(super) view: u32,
    pub(super) slots: u64,
}

/// Adds all invariants of a store with a replicated log. `protocol_invariants` creates the protocol's own invariants,
/// and is called once for each group of servers.
pub(super) fn add_log_invariants<P: LogProtocol + Clone, I: Invariant + 'static>(
    protocol: &P,
    config: &ClusterConfig,
    list: &mut InvariantList,
    protocol_invariants: impl Fn(&P, &ClusterConfig, &Range<u32>) -> I,
) {
    let shared = || -> Arc<dyn LogProtocol> { Arc::new(protocol.clone()) };
    list.add(ClientTableInvariants::new(Some(shared())));
    if let Some(shards) = &config.sharding {
        list.add(ShardingInvariants::new(config, shards));
        list.add(GroupInvariants::new(shared(), config));
    }
    if config.supports(OperationKind::Subscribe) {
        list.add(NoticeInvariants::default());
    }
    if let Some(options) = config.values.downcast_ref::<TransactionOptions>() {
        list.add(TransactionInvariants::new(shared(), options.isolation));
    }

    for servers in config.groups() {
        list.add_for(servers.clone(), protocol_invariants(protocol, config, &servers));
        list.add_for(servers.clone(), LogInvariants::new(shared(), config, &servers));
    }
}

/// Returns the state of the consensus protocol `A` inside a server's [`ReplicatedLog`], or `None` if the server is
/// down.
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

/// Formats a server's data for the description of a violation, such as `x = 1, y = 2`.
pub(super) fn format_entries(map: &SortedMap<Key, impl Display>) -> String {
    let entries: Vec<String> = map.iter().map(|(key, value)| format!("{key} = {value}")).collect();
    if entries.is_empty() {
        "nothing".into()
    } else {
        entries.join(", ")
    }
}

/// Returns what a disk would contain after a power loss now.
pub(super) fn after_power_loss(disk: &Disk) -> Disk {
    let mut disk = disk.clone();
    // Dropping all pending writes involves no random choices, so any source of choices will do.
    disk.crash(CrashFate::Dropped, &mut Odometer::default());
    disk
}
