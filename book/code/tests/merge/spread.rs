//! Measures how a write of the key `news` spreads through a cluster.

use kvs_zoo::prelude::*;

const RUNS: u32 = 100;
const ROUND: Duration = Duration::from_millis(100);

/// The results of many runs with one rumor each.
#[derive(Debug)]
pub(super) struct Spread {
    /// The median time until half of the replicas have heard it, in rounds.
    pub(super) rounds: usize,
    /// The share of all replicas that never hear it.
    pub(super) missed_percent: f64,
    /// The number of runs in which all hear it.
    pub(super) complete: u64,
}

pub(super) fn count_informed<V, P>(cluster: &Cluster<V, P>) -> usize {
    let has_heard = |server: &&NodeId| cluster.contents(**server).unwrap().concat().contains("news");
    cluster.servers().iter().filter(has_heard).count()
}

/// Returns the number of informed replicas in each round, until the rumor has died out.
fn informed_by_round<V, P>(cluster: &mut Cluster<V, P>) -> Vec<usize> {
    const QUIET_ROUNDS: usize = 10;
    let mut counts = Vec::new();
    loop {
        let informed = count_informed(cluster);
        counts.push(informed);
        cluster.run_for(ROUND).unwrap();
        if counts.ends_with(&[informed; QUIET_ROUNDS]) {
            return counts;
        }
    }
}

/// `start` returns a cluster in which one replica has just got the news.
pub(super) fn measure<V, P>(start: impl Fn(Seed) -> Cluster<V, P>) -> Spread {
    let mut rounds = Vec::new();
    let mut missed = 0.0;
    let mut complete = 0;
    for seed in 1..=RUNS {
        let mut cluster = start(Seed(seed.into()));
        let replicas = cluster.servers().len();
        let informed = informed_by_round(&mut cluster);
        let uninformed = replicas - informed.last().unwrap();

        rounds.push(informed.iter().position(|count| 2 * count >= replicas).unwrap_or(usize::MAX));
        missed += uninformed as f64 / replicas as f64;
        complete += u64::from(uninformed == 0);
    }

    rounds.sort_unstable();
    Spread { rounds: rounds[rounds.len() / 2], missed_percent: 100.0 * missed / f64::from(RUNS), complete }
}
