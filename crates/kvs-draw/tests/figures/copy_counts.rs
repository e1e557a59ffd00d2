//! Helpers that find how many copies of a log entry a figure shows, and how many the servers really have.

use kvs_core::server::ReplicatedLog;
use kvs_core::stores::raft::Raft;
use kvs_draw::figure::Drawing;
use kvs_player::Player;
use kvs_process::process::NodeId;
use kvs_sim::world::World;

use super::column;

#[derive(Debug, PartialEq)]
pub(super) struct Count {
    pub(super) copies: usize,
    pub(super) of: usize,
}

/// Returns the count below a slot, if the figure has one.
pub(super) fn count_below(drawing: &Drawing, slot: &str) -> Option<Count> {
    column(drawing, slot).into_iter().find_map(|text| {
        let (copies, of) = text.split(':').next()?.split_once(" of ")?;
        Some(Count {
            copies: copies.parse().ok()?,
            of: of.parse().ok()?,
        })
    })
}

pub(super) fn raft(world: &World, node: NodeId) -> &Raft {
    world.node(node).get::<ReplicatedLog<Raft>>().unwrap().agreement()
}

/// Returns the present with all servers running, so that their logs can be read.
pub(super) fn restarted_world(player: &Player) -> World {
    let mut world = player.world().clone();
    for server in player.config().server_ids() {
        world.restart(server, &mut ());
    }
    world
}

/// Returns the number of copies of the committed entry in a slot. If that is unknown, returns the number for each
/// entry in the slot.
pub(super) fn correct_counts(servers: &[&Raft], slot: u64) -> Vec<usize> {
    let entries: Vec<_> = servers.iter().filter_map(|server| server.log().get(slot)).collect();
    let copies = |term: u64| entries.iter().filter(|entry| entry.term == term).count();

    let committer = servers.iter().find(|server| server.committed() >= slot);
    match committer.and_then(|server| server.log().get(slot)) {
        Some(committed) => vec![copies(committed.term)],
        None => entries.iter().map(|entry| copies(entry.term)).collect(),
    }
}
