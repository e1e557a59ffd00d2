//! Runs openraft 0.9 as a store in the simulator, on the library's usual tokio runtime.
//!
//! `network` and `storage` implement the library's traits on top of the simulated network and disk. This module passes
//! client requests to the library, reports each server's status, and lets the simulator trigger snapshots and
//! membership changes.
//!
//! Fatal errors are unwrapped on purpose: the simulator reports a panic as a failed run.

mod network;
mod storage;

use std::collections::BTreeSet;
use std::sync::{Arc, LazyLock};

use kvs_zoo::asynchronous::{AsyncContext, AsyncProcess, Tokio};
use kvs_zoo::prelude::*;
use kvs_zoo::status::{Label, LogEntry, ServerRole, ServerStatus};
use openraft::{Config, EmptyNode, EntryPayload, ServerState};

use self::network::{Call, Network, Reply};
use self::storage::Storage;

openraft::declare_raft_types!(
    pub Types: D = (RequestId, KVSOperation), R = Option<KVSResponse>, NodeId = u32, Node = EmptyNode,
        SnapshotData = KeyValue
);

type Cx = AsyncContext<OpenRaft>;
type Entry = openraft::Entry<Types>;
type LogId = openraft::LogId<u32>;
type SnapshotMeta = openraft::SnapshotMeta<u32, EmptyNode>;
type Vote = openraft::Vote<u32>;

/// An operator's command, which the simulator can issue during a run.
#[derive(Clone, Debug, PartialEq)]
pub enum Action {
    TakeSnapshot,
    /// Turns a random voter into a learner, as an operator would before taking it down for maintenance.
    DemoteOne,
    /// Makes all servers voters again.
    PromoteAll,
}

/// One server: a Raft node, and a handle to the storage that the node uses.
pub struct OpenRaft {
    raft: openraft::Raft<Types>,
    storage: Storage,
}

/// Configures three servers, with clients that look for the leader.
///
/// The store doesn't promise to survive the permanent loss of a server, because it needs both remaining voters after a
/// demotion. The latency is low because the library's calls time out after 50 ms.
pub fn store() -> Servers<Tokio<OpenRaft>> {
    Servers::minimal(3)
        .routing(Leader)
        .surviving(Survives::TransientFaults)
        .latency(Duration::from_millis(1), Duration::from_millis(15))
}

impl AsyncProcess for OpenRaft {
    type Call = Call;
    type Reply = Reply;
    type Action = Action;
    type Options = ();

    const TICK: Duration = Duration::from_millis(25);

    async fn boot(cx: &Cx) -> Self {
        let storage = Storage::open(cx);
        let network = Network(cx.clone());
        let raft = openraft::Raft::new(cx.me().0, config(cx), network, storage.clone(), storage.clone())
            .await
            .unwrap();
        if !raft.is_initialized().await.unwrap() {
            raft.initialize(all_servers(cx)).await.unwrap();
        }
        Self { raft, storage }
    }

    // ANCHOR: request
    /// Sends no reply after an error, because a write may still take effect.
    async fn on_request(&self, Request { id, op, .. }: Request, cx: &Cx) {
        let leader = self.raft.current_leader().await.map(NodeId);
        if leader != Some(cx.me()) {
            cx.redirect(id, leader);
        } else if op.is_write() {
            if let Ok(written) = self.raft.client_write((id, op)).await {
                cx.reply(id, written.data.expect("a request has a response"));
            }
        } else if self.raft.ensure_linearizable().await.is_ok() {
            cx.reply(id, self.storage.lock().machine.data.apply_command(&op));
        }
    }
    // ANCHOR_END: request

    async fn on_call(&self, _from: NodeId, call: Call, _cx: &Cx) -> Reply {
        network::serve(&self.raft, call).await
    }

    fn actions(&self) -> Vec<Action> {
        if self.role() != ServerRole::Leader {
            return vec![Action::TakeSnapshot];
        }
        let members = self.raft.metrics().borrow().membership_config.membership().clone();
        let all_are_voters = members.get_joint_config().len() == 1 && members.learner_ids().next().is_none();
        vec![
            Action::TakeSnapshot,
            if all_are_voters {
                Action::DemoteOne
            } else {
                Action::PromoteAll
            },
        ]
    }

    async fn on_action(&self, action: Action, cx: &Cx) {
        const KEEP_AS_LEARNER: bool = true;
        let mut voters = all_servers(cx);
        match action {
            Action::TakeSnapshot => return self.raft.trigger().snapshot().await.unwrap(),
            Action::DemoteOne => _ = voters.remove(&cx.random_below(voters.len() as u32)),
            Action::PromoteAll => {}
        }
        // This fails if another change is under way, or if the leader is deposed.
        _ = self.raft.change_membership(voters, KEEP_AS_LEARNER).await;
    }

    fn status(&self) -> ServerStatus<'_> {
        let role = self.role();
        let state = self.storage.lock();
        let leader = state.saved.vote.unwrap_or_default().leader_id;
        // Show only the entries after the snapshot. This always skips entry 0, which holds the initial membership.
        let snapshot = state.saved.snapshot.last_index();
        let log: Vec<LogEntry> = state
            .saved
            .log
            .range(snapshot + 1..)
            .map(|(_, entry)| describe_entry(entry))
            .collect();
        let status = ServerStatus::new(role).in_term_of(leader.term, NodeId(leader.node_id));
        status.with_log_after(snapshot, log, state.machine.last_index())
    }

    fn describe_call(call: &Call) -> Label<'_> {
        call.label()
    }

    fn describe_reply(reply: &Reply) -> Label<'_> {
        reply.label()
    }
}

impl OpenRaft {
    fn role(&self) -> ServerRole {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow();
        // The metrics lag behind while the library waits for the disk. Derive the role from the stored vote, so that it
        // matches the term that `status` reports.
        let vote = self.storage.lock().saved.vote.unwrap_or_default();
        let is_own_vote = vote.leader_id.node_id == metrics.id;
        if matches!(metrics.state, ServerState::Learner) {
            ServerRole::Learner
        } else if !is_own_vote {
            ServerRole::Follower
        } else if vote.committed {
            ServerRole::Leader
        } else {
            ServerRole::Candidate
        }
    }
}

fn config(cx: &Cx) -> Arc<Config> {
    // `Config::default` runs a command-line parser, so call it only once.
    static DEFAULTS: LazyLock<Config> = LazyLock::new(Config::default);

    // The library draws its election timeout from `thread_rng`. To keep runs reproducible, draw the timeout here, and
    // give the library a range that contains only that value.
    let spread = DEFAULTS.election_timeout_max - DEFAULTS.election_timeout_min;
    let timeout = DEFAULTS.election_timeout_min + u64::from(cx.random_below(spread as u32));
    Arc::new(Config {
        election_timeout_min: timeout,
        election_timeout_max: timeout + 1,
        // By default, the log keeps 1,000 entries after a snapshot. No run is that long, so a leader would never need
        // to send its snapshot.
        max_in_snapshot_log_to_keep: 0,
        ..DEFAULTS.clone()
    })
}

fn all_servers(cx: &Cx) -> BTreeSet<u32> {
    cx.servers().iter().map(|server| server.0).collect()
}

fn describe_entry(entry: &Entry) -> LogEntry {
    let servers = |voters: &BTreeSet<u32>| voters.clone().into_iter().map(NodeId);
    let log_entry = match &entry.payload {
        EntryPayload::Blank => LogEntry::no_op(),
        EntryPayload::Normal((id, op)) => LogEntry::of(*id, op.clone()),
        EntryPayload::Membership(members) => match &members.get_joint_config()[..] {
            [old, new] => LogEntry::joint_members(servers(old), servers(new)),
            _ => LogEntry::members(members.voter_ids().map(NodeId)),
        },
    };
    log_entry.in_term_of(entry.log_id.leader_id.term, NodeId(entry.log_id.leader_id.node_id))
}
