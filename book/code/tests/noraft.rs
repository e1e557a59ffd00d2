//! The tests that the chapter "Bugs in real libraries" prints, and their outputs.

use kvs_book::noraft::{stores, v0_4, v0_5};
use kvs_sim::explore::{self, verify};
use kvs_sim::schedule::Schedule;
use kvs_zoo::prelude::*;

use crate::claims::assert_says;

#[test]
fn a_calm_day() -> Result<(), Error> {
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

#[test]
fn linearizable() {
    // ANCHOR: hunt
    let result = hunt(&v0_4::server()).check(Guarantee::Linearizability);
    // ANCHOR_END: hunt
    let report = result.unwrap_err().to_string().replace('\\', "/");
    // The chapter explains these parts of it.
    for words in ["leads term 3 without entry 1", "12. S1 gets `AskVote` from S2", "13. S2 gets `Vote`"] {
        assert!(report.contains(words), "{report}");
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
fn a_long_story_sums_up_its_elections_and_tells_its_last_vote_in_full() {
    let result = hunt(&v0_4::server()).replay(include_str!("stale_leader.run")).check(Guarantee::Linearizability);
    let report = result.unwrap_err().to_string();

    for (words, count) in [("becomes the leader", 3), ("gets `Vote` from", 3), ("sends `Vote`", 1)] {
        assert_eq!(report.matches(words).count(), count, "{words}: {report}");
    }
    assert!(report.lines().count() <= 20, "{report}");
}

#[test]
fn invariants_see_more_than_clients() {
    const RUNS: u64 = 2_000;
    let [store, _] = stores().unwrap();
    let [inside, outside] = [true, false].map(|watches_inside| {
        let search =
            explore::RandomRuns { checks_invariants: watches_inside, ..explore::RandomRuns::new(store.config()) };
        (1..=RUNS).filter_map(|seed| search.run_with_observer(seed, &mut ())).count()
    });
    assert!(inside > 10 * outside, "{inside}, {outside}");
    assert!(outside > 0, "{inside}, {outside}");
    assert_says("libraries.md", "about 5 in 1,000 show the bug in 0.4.0 to clients, and 1 in 5 breaks an invariant");
    assert!((8..=12).contains(&outside), "{inside}, {outside}");
    assert!((360..=440).contains(&inside), "{inside}, {outside}");
    let table = format!(
        "| the search checks | runs that fail, of {RUNS} |\n|---|--:|\n\
         | only the replies to clients | {outside} |\n| also the four invariants | {inside} |"
    );
    insta::assert_snapshot!(table);
}

#[test]
fn the_next_release_passes() {
    let summary = hunt(&v0_5::server()).runs(100).check(Guarantee::Linearizability).unwrap();
    insta::assert_snapshot!(summary);
}

/// The exercise: if the leader has repaired the log of the server that was cut off, its crash does no harm.
#[test]
fn healing_first_saves_the_booking() {
    let (set_up, _) = include_str!("../../src/scenes/libraries/lost_booking.kvs").split_once("\ntask").unwrap();
    let text =
        format!("{set_up}\nheal\nrun 3s\ncrash Tokyo\nrun 3s\nexpect Berlin seat = Bob\nexpect Lima seat = Bob\n");
    let schedule = Schedule::parse(&text, crate::library().catalog()).unwrap();
    let failure = verify(schedule.parts().next().unwrap(), &mut ()).failure;
    assert_eq!(failure.map(|failure| failure.to_string()), None);
}
