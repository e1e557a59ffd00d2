//! The stores that are examples of the typed API, in random runs: they keep what they claim, and break what the book
//! says they break.

use kvs_core::fault::Fault;
use kvs_core::zoo::Guarantee;
use kvs_sim::check::play;
use kvs_sim::explore::Hunt;

use crate::support::parse_schedule;

fn hunt(store: &str) -> Hunt {
    Hunt::new(parse_schedule(&format!("zoo {store}")).unwrap_or_else(|error| panic!("{error}")).architecture)
}

#[test]
fn claims_hold_in_random_runs() {
    use Guarantee::{Convergence, Durability, Linearizability, MonotonicReads, ReadYourWrites};
    let runs = crate::effort::effort(40, 2_000);
    for (store, claimed) in [
        ("followers", &[Convergence, Durability, MonotonicReads][..]),
        ("followers wait-for=2 replicas=4 retries=3 crash-fate=torn", &[Convergence, Durability, MonotonicReads]),
        ("followers leader-reads=on", &[Convergence, Durability, Linearizability]),
        ("followers failover=on wait-for=1", &[]),
        ("dynamo", &[Durability, ReadYourWrites]),
        ("dynamo replicas=5 r=3 w=1 read-repair=off", &[Durability, ReadYourWrites]),
        ("dynamo replicas=5 sloppy=on", &[Durability]),
    ] {
        let hunt = hunt(store);
        let claims = hunt.architecture.own_claims();
        assert!(claims.len() == claimed.len() && claims.iter().all(|it| claimed.contains(&it.guarantee)), "{store}");
        if let Some((seed, found)) = (1..=runs).find_map(|seed| Some((seed, hunt.run(seed)?))) {
            panic!("{store}, seed {seed}: {}", found.violation);
        }
    }
}

#[test]
fn search_breaks_what_is_not_claimed() {
    for (store, goal) in [
        ("followers", Guarantee::ReadYourWrites),
        ("followers failover=on", Guarantee::Durability),
        ("dynamo r=1", Guarantee::ReadYourWrites),
        ("dynamo replicas=5 sloppy=on", Guarantee::ReadYourWrites),
        ("dynamo r=1 w=3", Guarantee::Linearizability),
        ("dynamo clients=3 read-repair=off", Guarantee::Linearizability),
    ] {
        let usual = hunt(store);
        // A wrong clock would break each of Dynamo's, whatever the quorums are.
        let hunt =
            Hunt { target: Some(goal).into(), faults: usual.faults.without(&[Fault::Skew, Fault::Drift]), ..usual };
        assert!((1..=1_000).any(|seed| hunt.run(seed).is_some()), "{store} keeps {goal:?}");
    }
}

/// The follower loses the leader's heartbeats a moment before those of the other follower. That is no majority.
#[test]
fn follower_that_is_cut_off_does_not_take_over() {
    for cut_after in (0..250).step_by(25) {
        let text = format!(
            "zoo followers failover=on\ncrash S2\ncrash S3\nrun 90ms\nrestart S2\nrun 90ms\nrestart S3\nrun 1s\n\
             run {cut_after}ms\ncut S2 | S1 S3\nput x=1 -> S1 expect ok\nrun 3s\nheal\nrun 1s\nexpect S2 x = 1"
        );
        let schedule = parse_schedule(&text).unwrap_or_else(|error| panic!("{error}"));
        assert_eq!(play(&schedule, &mut ()).failure, None, "{text}");
    }
}
