//! Failover with the view service VS. It checks every 300 ms which servers have pinged it, and announces a new view
//! (the primary and its backups) if a member has failed. At first, S1 is the primary and S2 its backup.
//!
//! The `expect` lines of a schedule are assertions, which `Run::play` checks.

use kvs_core::stores::primary_backup::VIEW_CHANGED;

use crate::guards::run::Run;

/// The check at 300 ms still finds a ping from S1. Those at 600 ms and 900 ms find none.
#[test]
fn view_service_replaces_a_server_after_two_missed_checks() {
    let run = Run::play(
        "zoo primary-backup
         at 200ms
         crash S1
         at 850ms",
    );

    assert_eq!(run.marks("VS", VIEW_CHANGED), 0, "S1 has missed only one check");

    let later = run.then("at 950ms");

    assert_eq!(later.marks("VS", VIEW_CHANGED), 1, "S1 has missed two checks");
}

#[test]
fn view_service_ignores_a_ping_from_before_a_crash() {
    let run = Run::play(
        "zoo primary-backup replicas=2
         hold Ping S2->VS #1
         crash S2
         restart S2
         run 1s",
    );

    let later = run.then(
        "deliver Ping S2->VS
         fire PingCheck VS",
    );

    assert_eq!(later.marks("VS", VIEW_CHANGED), 0, "the old ping must change no view");
}

#[test]
fn restarted_view_service_gives_the_members_time_to_ping() {
    let run = Run::play(
        "zoo primary-backup
         run 150ms
         crash VS
         restart VS
         hold Ping S1->VS
         run 400ms",
    );

    assert_eq!(run.marks("VS", VIEW_CHANGED), 0, "VS must not replace S1 yet");
}

#[test]
fn restarted_view_service_knows_that_its_view_was_confirmed() {
    Run::play(
        "zoo primary-backup
         put x=1 expect ok
         crash S2
         run 2s
         crash S1
         run 50ms
         crash VS
         restart VS
         run 2s
         get x expect 1",
    );
}

#[test]
fn view_service_promotes_a_backup_that_restarts_with_its_journal() {
    Run::play(
        "zoo primary-backup journal=on
         put x=1 expect ok
         crash S1
         crash S2
         run 1s
         restart S2
         run 1s
         get x expect 1",
    );
}

#[test]
fn primary_that_restarts_with_its_journal_serves_again() {
    Run::play(
        "zoo primary-backup replicas=2 journal=on
         put x=1 expect ok
         crash S2
         run 2s
         crash S1
         restart S1
         run 1s
         get x expect 1",
    );
}

/// One view adds S3, the next only removes it, and a third adds S4.
#[test]
fn view_service_adds_no_backup_to_an_unconfirmed_view() {
    let run = Run::play(
        "zoo primary-backup replicas=4
         hold StateTransfer
         crash S2
         run 1s
         crash S3
         run 2s",
    );

    assert_eq!(run.marks("VS", VIEW_CHANGED), 3);
}
