//! The chapter "Bugs in real libraries" finds a bug in release 0.4 of the Raft library noraft: a server that lacks a
//! committed entry can become the leader. The chapter prints the anchored code and the snapshots.

use kvs_book::noraft::{stores, v0_4, v0_5};
use kvs_search::explore::{RandomRuns, verify};
use kvs_zoo::prelude::*;

use crate::claims::assert_says;
use crate::runs::parse_schedule;

#[test]
fn write_survives_a_simple_crash_of_the_leader() -> Result<(), Error> {
    // ANCHOR: by_hand
    let mut cluster = Cluster::new(&v0_4::server(), Seed(1))?;
    cluster.run_for(Duration::from_secs(2))?;
    let leader = cluster.leader().unwrap();
    cluster.client("Bob").at(leader).put("seat", "Bob")?;

    cluster.crash(leader)?;
    cluster.run_for(Duration::from_secs(2))?;
    let leader = cluster.leader().unwrap();
    assert_eq!(cluster.client("Bob").at(leader).get("seat")?.as_deref(), Some("Bob"));
    // ANCHOR_END: by_hand
    Ok(())
}

/// The search finds the bug. The name of this test is part of the report that the chapter prints.
#[test]
fn linearizable() {
    // ANCHOR: hunt
    let result = hunt(&v0_4::server()).check(Guarantee::Linearizability);
    // ANCHOR_END: hunt

    let report = result.unwrap_err().to_string().replace('\\', "/");
    // The chapter explains these parts of it.
    for words in ["leads term 3 without entry 1", "12. S1 gets `AskVote` from S2", "13. S2 gets `Vote`"] {
        assert!(report.contains(words), "no {words:?} in: {report}");
    }
    assert!(!report.contains("put"), "{report}");
    assert!(!report.contains("reboot"), "{report}");
    insta::assert_snapshot!(report);
}

// ANCHOR: replay
#[test]
fn a_leader_has_all_committed_entries() {
    let run = include_str!("stale_leader.run");
    let before = hunt(&v0_4::server()).replay(run).check(Guarantee::Linearizability);
    let after = hunt(&v0_5::server()).replay(run).check(Guarantee::Linearizability);
    assert!(matches!(before, Err(Error::Failed(_))));
    assert!(after.is_ok());
}
// ANCHOR_END: replay

#[test]
fn report_of_three_elections_details_only_the_last_vote() {
    let result = hunt(&v0_4::server()).replay(include_str!("stale_leader.run")).check(Guarantee::Linearizability);
    let report = result.unwrap_err().to_string();

    for (words, count) in [("becomes the leader", 3), ("gets `Vote` from", 3), ("sends `Vote`", 1)] {
        assert_eq!(report.matches(words).count(), count, "{words}: {report}");
    }
    assert!(report.lines().count() <= 20, "{report}");
}

const RUNS: u64 = 2_000;

fn count_failures(runs: &RandomRuns) -> usize {
    (1..=RUNS).filter_map(|seed| runs.run_with_observer(seed, &mut ())).count()
}

#[test]
fn invariants_reveal_the_bug_far_more_often_than_replies_to_clients() {
    let [release_0_4, _] = stores().unwrap();
    let runs = RandomRuns::new(release_0_4.config());

    let by_invariants = count_failures(&RandomRuns { checks_invariants: true, ..runs.clone() });
    let by_replies = count_failures(&RandomRuns { checks_invariants: false, ..runs });

    assert_says("libraries.md", "about 5 in 1,000 show the bug in 0.4.0 to clients, and 1 in 5 breaks an invariant");
    assert!((8..=12).contains(&by_replies), "{by_replies} of {RUNS}");
    assert!((360..=440).contains(&by_invariants), "{by_invariants} of {RUNS}");
    let table = format!(
        "| the search checks | runs that fail, of {RUNS} |\n\
         |---|--:|\n\
         | only the replies to clients | {by_replies} |\n\
         | also the four invariants | {by_invariants} |"
    );
    insta::assert_snapshot!("invariants_see_more_than_clients", table);
}

#[test]
fn release_0_5_passes_a_short_search() {
    let summary = hunt(&v0_5::server()).runs(100).check(Guarantee::Linearizability).unwrap();

    insta::assert_snapshot!("the_next_release_passes", summary);
}

/// The exercise: if the leader has repaired the log of the server that was cut off, its crash does no harm.
#[test]
fn write_survives_if_the_partition_heals_before_the_leader_crashes() {
    let (setup, _) = include_str!("../../src/scenes/libraries/lost_booking.kvs").split_once("\ntask").unwrap();
    let text = format!(
        "{setup}
        heal
        run 3s
        crash Tokyo
        run 3s
        expect Berlin seat = Bob
        expect Lima seat = Bob"
    );
    let schedule = parse_schedule(&text);

    let failure = verify(schedule.parts().next().unwrap(), &mut ()).failure;

    assert_eq!(failure.map(|failure| failure.to_string()), None);
}
