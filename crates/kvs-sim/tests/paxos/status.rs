//! The status of Multi-Paxos servers that each have all roles.

use kvs_process::process::NodeId;
use kvs_process::status::{Ballot, EntryState, Term};
use kvs_sim::world::World;

use crate::helpers::{run, world_of};

const LEADER: NodeId = NodeId(0);
const SERVERS: [NodeId; 3] = [LEADER, NodeId(1), NodeId(2)];

/// Returns a cluster that has applied one put. The votes for a second put are held back.
fn cluster_with_a_pending_put() -> World {
    world_of(&run("zoo paxos roles=together
        put x=1 expect ok
        run 1s
        hold P2b
        put x=2
        run 300ms
        expect R2 x = 1"))
}

#[test]
fn all_servers_show_the_ballot_of_the_only_leader() {
    let world = cluster_with_a_pending_put();
    let ballot = Ballot { num: 1, proposer_id: 1 };

    for server in SERVERS {
        let status = world.node(server).status().snapshot().expect("a role");
        assert_eq!(status.leads, server == LEADER, "{server:?}");
        assert_eq!(status.term, Some(Term::Ballot(ballot)), "{server:?}");
    }
}

#[test]
fn only_followers_show_a_timer() {
    let world = cluster_with_a_pending_put();

    for server in SERVERS {
        let status = world.node(server).status().snapshot().expect("a role");
        assert_eq!(status.timer.is_some(), server != LEADER, "{server:?}");
    }
}

#[test]
fn log_shows_a_pending_put_as_accepted() {
    let world = cluster_with_a_pending_put();
    let state_by_slot = [
        (0, EntryState::Applied),
        (1, EntryState::Applied),
        (2, EntryState::Accepted),
    ];

    for server in SERVERS {
        let status = world.node(server).status().snapshot().expect("a role");
        let log: Vec<_> = status.log.iter().map(|entry| (entry.index, entry.state)).collect();
        assert_eq!(log, state_by_slot, "{server:?}");
    }
}
