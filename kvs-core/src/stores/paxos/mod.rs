//! Multi-Paxos: proxies take requests, proposers order them, acceptors vote, replicas execute. Each role has servers of
//! its own, or each server plays [all roles](AllRoles).
//!
//! A [`Proxy`] forwards a request to the [`Proposer`] that leads. That proposer has won promises for its *ballot* from
//! a majority of the [`Acceptor`]s (phase 1), and now asks them to accept the request for the next *slot* of the log
//! (phase 2). Once a majority has accepted it, the request is *chosen*, and each [`Replica`] executes it.
//!
//! This follows Lamport 1998 and 2001 ("Paxos Made Simple"), and van Renesse and Altınbüken 2015 ("Paxos Made
//! Moderately Complex"). The roles are those of the 2015 paper, except that proxies, not replicas, send requests to the
//! leader.
//!
//! **Guarantee**: at most one command is chosen for each slot, whatever messages are lost, late or repeated and
//! whichever nodes crash, as long as no disk is lost. Replicas that execute the slots in order therefore behave like a
//! single server. Requests are answered while `f + 1` of the `2f + 1` acceptors, a proposer, a replica and a proxy
//! are connected. A request that gets no reply may still be executed.
//!
//! Not implemented: membership changes, and removal of old clients (the last response to each client is kept forever).
//!
//! # Reading order
//!
//! 1. `message.rs`: what the roles say to each other.
//! 2. `acceptor.rs`: promises and votes.
//! 3. `proposer.rs`: phase 1, in which a proposer becomes the leader.
//! 4. `leader.rs`: phase 2, in which commands are chosen.
//! 5. `replica.rs` and `slot_order.rs`: executing them in order.
//! 6. `proxy.rs`: finding the leader.
//!
//! The folder of each role has what the papers leave to the implementer, such as recovery from a damaged disk
//! (`disk.rs`), and what the pictures show (`show.rs`).

mod acceptor;
mod all_roles;
mod captions;
mod invariants;
mod message;
mod options;
mod proposer;
mod proxy;
mod replica;
mod show;
mod slot_order;
mod store;

use alloc::sync::Arc;

use kvs_process::process::NodeId;
use kvs_process::status::Ballot;

pub use self::acceptor::{Acceptor, LOST_VOTES, STALE_BALLOT};
pub use self::all_roles::AllRoles;
pub use self::message::{LogValue, Message, P1b, P2a, P2b, Timer};
pub use self::options::{Adopts, PaxosConfig, PaxosNodes, PaxosRole, Roles, Rule};
pub use self::proposer::leader::{QUEUED, STALE_VOTE};
pub use self::proposer::{FILLED_GAP, LEADER_SILENT, LEADS, Proposer, STEPPED_DOWN};
pub use self::proxy::Proxy;
pub use self::replica::{BEHIND, CAUGHT_UP, CHECKPOINT, FORWARDED_TO_PROXY, LOST_SNAPSHOT, Replica};
pub use self::slot_order::SlotOrderEnforcer;
pub use self::store::store;

/// The options and the nodes of one Paxos group. Each role gets them when it boots.
#[derive(Debug)]
pub struct PaxosGroup {
    config: Arc<PaxosConfig>,
    cluster: Arc<PaxosNodes>,
}

/// Returns the next node in round-robin order, and advances `cursor`. None if there are no nodes.
fn next_round_robin(nodes: &[NodeId], cursor: &mut u32) -> Option<NodeId> {
    let count = u32::try_from(nodes.len()).ok().filter(|count| *count > 0)?;
    let node = nodes[(*cursor % count) as usize];
    *cursor = cursor.wrapping_add(1);
    Some(node)
}
