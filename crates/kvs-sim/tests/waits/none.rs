//! When servers report that they don't wait for any other server.

use kvs_process::process::NodeId;
use kvs_sim::{Input, Links, Runner};

use super::{PATIENCE, is_answered, play, stated_waits};

const STORES: [&str; 22] = [
    "local",
    "versioned",
    "replicated",
    "replicated delivery=causal",
    "sharded routing=sticky",
    "sharded-replicated",
    "sharded-replicated values=mv-register",
    "sharded-causal",
    "primary-backup",
    "primary-backup backups=0",
    "primary-backup form=chain",
    "primary-backup form=chain answered-by=head",
    "abd",
    "abd ask-majority=off",
    "abd read-quorum=1 write-quorum=1",
    "abd read-quorum=3 write-quorum=1",
    "raft spares=1",
    "sharded-raft",
    "paxos",
    "paxos roles=together",
    "rabia",
    "transactions replicas=3",
];

#[test]
fn idle_cluster_states_no_waits() {
    for store in STORES {
        let run = play(&format!(
            "zoo {store}
             put x=1 expect ok
             run 2s"
        ));

        assert_eq!(stated_waits(&run), [], "{store}");
    }
}

fn cut_all_links_between(run: &mut Runner, servers: &[NodeId]) {
    for (index, one) in servers.iter().enumerate() {
        for other in &servers[..index] {
            run.act(Input::Cut(Links::pair(*one, *other)), &mut ()).expect("a link");
        }
    }
}

/// A server that confirms writes without waiting must explain that in the `trade_off` of its status.
#[test]
fn isolated_servers_confirm_a_write_exactly_if_they_state_a_trade_off() {
    for store in STORES {
        let mut run = play(&format!(
            "zoo {store}
             run 2s
             put x=1"
        ));
        let servers: Vec<NodeId> = run.config().server_ids().collect();
        let has_trade_off = servers
            .iter()
            .any(|server| run.world().node(*server).status().trade_off.is_some());

        cut_all_links_between(&mut run, &servers);
        run.advance_to(run.now() + PATIENCE, &mut ());

        assert_eq!(is_answered(&run), has_trade_off, "{store}");
    }
}
