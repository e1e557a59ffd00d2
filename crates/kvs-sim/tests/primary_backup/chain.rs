//! Chain replication under faults. The chain begins as S1 (the head), S2 and S3 (the tail). VS is the view service,
//! whose views list the head as the primary.
//!
//! `run` plays a schedule, and fails unless each `expect` in it holds.

use super::{S1, S2, S3, last_view};
use crate::helpers::run;

/// Section 3 of the chain replication paper: the head, middle or tail fails.
#[test]
fn chain_survives_a_crash_of_any_server() {
    for (crashed, head, tail) in [("S1", S2, S3), ("S2", S1, S3), ("S3", S1, S2)] {
        let outcome = run(&format!(
            "zoo primary-backup form=chain backups=2
             C1: put k=1 expect ok
             crash {crashed}
             C1: put k=2 expect ok
             C2: get k expect 2
             run 2s
             expect agree
             expect linearizable holds"
        ));

        let view = last_view(&outcome);
        assert_eq!(view.primary, head, "without {crashed}");
        assert_eq!(view.backups, [tail], "without {crashed}");
        assert!(view.is_acknowledged, "without {crashed}");
    }
}

#[test]
fn restarted_head_joins_at_the_end_of_the_chain() {
    let outcome = run("zoo primary-backup form=chain backups=2
        C1: put k=1 expect ok
        crash S1
        run 2s
        restart S1
        run 2s
        expect S1 k = 1
        C1: put k=2 expect ok
        expect S1 k = 2
        expect agree");

    let view = last_view(&outcome);
    assert_eq!(view.number, 3, "the crash and the restart each change the view");
    assert_eq!(view.primary, S2);
    assert_eq!(view.backups, [S3, S1]);
    assert!(view.is_acknowledged);
}

/// Each message between the servers of a chain is lost once and must be resent.
#[test]
fn chain_resends_lost_messages() {
    for lost in [
        "Replicate S1->S2",
        "Replicate S2->S3",
        "ReplicateAck S3->S2",
        "ReplicateAck S2->S1",
        "Response S3->C1",
    ] {
        run(&format!(
            "zoo primary-backup form=chain backups=2
             drop next {lost}
             C1: put k=1 expect ok
             run 500ms
             expect S3 k = 1
             C2: get k expect 1
             expect linearizable holds"
        ));
    }
}

/// The head must not repeat a reply before the tail has the write: the write could still be lost.
#[test]
fn head_acknowledges_no_retry_before_the_tail_has_the_write() {
    run("zoo primary-backup form=chain backups=2 retry-after=100ms
         hold Replicate S1->S2
         C1: put k=1
         run 400ms
         expect C1 pending
         expect S1 k = 1
         heal
         release Replicate S1->S2
         run 1s
         expect C1 ok");
}
