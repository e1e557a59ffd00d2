//! Primary-backup stores whose servers crash with the data. `is_stuck` says whether a store is expected to stop
//! serving, because every server that could lead has lost its state.

use kvs_check::Verdict;
use kvs_process::store::{Fault, Guarantee};
use kvs_sim::check::is_stuck;

use crate::helpers::{judgment, run, world_of};

const BOTH_CRASH: &str = "C1: put k=1 expect ok
    crash S1
    crash S2
    run 1s
    restart S1
    restart S2
    run 2s";

#[test]
fn store_is_stuck_when_every_copy_of_the_state_is_lost() {
    let text = format!("zoo primary-backup journal=off\n{BOTH_CRASH}");

    let outcome = run(&text);

    assert!(is_stuck(&outcome.recording.config, &world_of(&outcome)));
}

#[test]
fn read_is_unavailable_when_every_copy_of_the_state_is_lost() {
    run(&format!(
        "zoo primary-backup journal=off
         {BOTH_CRASH}
         C1: get k expect unavailable"
    ));
}

#[test]
fn store_with_journals_is_not_stuck_after_both_servers_crash() {
    let text = format!("zoo primary-backup journal=on\n{BOTH_CRASH}");

    let outcome = run(&text);

    assert!(!is_stuck(&outcome.recording.config, &world_of(&outcome)));
}

#[test]
fn journals_keep_a_write_when_both_servers_crash() {
    run(&format!(
        "zoo primary-backup journal=on
         {BOTH_CRASH}
         C1: get k expect 1"
    ));
}

#[test]
fn store_is_not_stuck_after_one_crash() {
    let one_crashes = run("zoo primary-backup
        crash S1
        run 2s");

    assert!(!is_stuck(&one_crashes.recording.config, &world_of(&one_crashes)));
}

#[test]
fn durability_ends_when_the_only_server_of_the_view_crashes() {
    for form in ["primary-backup", "chain"] {
        let text = format!(
            "zoo primary-backup form={form} views=external
             view all = S1
             run 500ms
             C1: put k=1 expect ok
             crash S1
             restart S1
             view all = S1 S2 S3
             run 60s"
        );

        let durability = judgment(&run(&text), Guarantee::Durability);

        assert_eq!(durability.ended_by, [Fault::LostMemory].into(), "{form}");
        assert!(durability.verdict.is_broken(), "{form}: {:?}", durability.verdict);
    }
}

/// The view service VS can't reach S2, and removes it from the view.
#[test]
fn durability_ends_when_the_primary_crashes_after_losing_its_backup() {
    for form in ["primary-backup", "chain"] {
        let text = format!(
            "zoo primary-backup form={form} replicas=2
             cut VS | S2
             run 2s
             C1: put k=1 expect ok
             crash S1
             restart S1
             heal
             run 60s"
        );

        let durability = judgment(&run(&text), Guarantee::Durability);

        assert_eq!(durability.ended_by, [Fault::LostMemory].into(), "{form}");
        assert!(durability.verdict.is_broken(), "{form}: {:?}", durability.verdict);
    }
}

#[test]
fn durability_lasts_while_another_server_has_the_state() {
    for form in ["primary-backup", "chain"] {
        let one_by_one = format!(
            "zoo primary-backup form={form}
             C1: put k=1 expect ok
             crash S1
             run 2s
             restart S1
             run 2s
             crash S2
             run 2s
             restart S2
             run 60s"
        );

        let kept = judgment(&run(&one_by_one), Guarantee::Durability);

        assert_eq!(kept.ended_by, [].into(), "{form}");
        assert_eq!(kept.verdict, Verdict::Holds, "{form}");
    }
}
