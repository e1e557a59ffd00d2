//! After random faults, each store of the book answers again, even without as many servers as it claims it can lose.

use kvs_search::explore::{RandomRun, RandomRuns, Tally};

use crate::runs::parse_schedule;
use crate::sweep::sweep;

/// Stores with their options, and how many servers they can lose.
const STORES: &[(&str, usize)] = &[
    ("raft", 1),
    ("raft replicas=5 reads=lease", 2),
    ("raft replicas=4 routing=sticky", 1),
    ("multi-paxos", 3),
    ("multi-paxos roles=together f=2", 2),
    ("rabia", 1),
    ("rabia replicas=5", 2),
    ("abd", 1),
    ("abd replicas=5 read-quorum=2 write-quorum=4", 1),
    ("raft spares=2", 1),
    ("sharded-raft", 4),
    ("transactions replicas=3", 3),
    ("primary-backup", 1),
    ("primary-backup views=external", 0),
    ("replicated", 2),
    ("replicated delivery=causal", 2),
    ("sharded-causal journal=on", 6),
    ("sharded-causal", 6),
    ("versioned", 0),
    ("small-gossip", 2),
    ("shop", 0),
    ("database", 0),
    ("small-raft", 1),
    ("small-raft replicas=5", 2),
    ("small-paxos", 1),
    ("small-paxos replicas=5", 2),
    ("small-quorums", 1),
    ("small-quorums r=1 w=3", 0),
    ("small-shards", 0),
    ("leaderless", 2),
    ("one-server", 0),
    ("small-lsm", 0),
    ("copies", 0),
    ("two-phase", 0),
    ("noraft-0-5", 1),
];

/// `KVS_RUNS` sets the number of runs of each store.
#[test]
fn no_correct_store_stalls() {
    let last_seed = std::env::var("KVS_RUNS").map_or(40, |runs| runs.parse().unwrap());
    sweep(STORES.iter().copied(), |store, tolerated_losses| {
        let runs = RandomRuns::new(parse_schedule(&format!("zoo {store}")).config);
        let mut tally = Tally::default();

        for seed in 1..=last_seed {
            let mut observer = ();
            let mut run = RandomRun::new(&runs, seed, &mut observer);
            run.play_fault_phase().expect(store);

            let stall = runs.find_stall(run.runner().clone(), &mut tally);

            assert_eq!(stall.map(|stall| stall.summary()), None, "seed {seed}");
        }

        assert_eq!(tally.served_without, Some(tolerated_losses), "the most servers that a run has lost");
    });
}
