//! Primary-backup and chain replication. Servers resend after 100 ms, so a shorter run shows that none had to.

use kvs_core::stores::primary_backup::{IN_PLACE, VIEW_CHANGED};

use super::run::Run;

/// S1 is the primary or the head, and S2 and S3 follow. The test announces all further views.
const BY_HAND: &str = "zoo primary-backup views=external clients=3 retry-after=60s";

#[test]
fn operation_is_on_disk_before_it_is_acknowledged() {
    for form in ["primary-backup", "chain"] {
        Run::play(&format!(
            "{BY_HAND} form={form} journal=on
             put x=1
             deliver ReplicateAck S3->*
             crash S3
             restart S3
             expect S3 x = 1"
        ));
    }
}

#[test]
fn head_has_an_operation_on_disk_before_it_passes_it_on() {
    Run::play(&format!(
        "{BY_HAND} form=chain journal=on
         put x=1
         deliver Replicate S1->S2
         crash S1
         restart S1
         expect S1 x = 1"
    ));
}

#[test]
fn state_is_on_disk_before_it_is_acknowledged() {
    for form in ["primary-backup", "chain"] {
        Run::play(&format!(
            "{BY_HAND} form={form} journal=on
             leave S3
             put x=1 expect ok
             join S3
             deliver StateTransferAck S3->*
             crash S3
             restart S3
             expect S3 x = 1"
        ));
    }
}

#[test]
fn backup_asks_once_for_a_missing_operation() {
    for form in ["primary-backup", "chain"] {
        let run = Run::play(&format!(
            "{BY_HAND} form={form}
             drop next Replicate S1->S2
             C1: put x=1 -> S1
             C2: put y=1 -> S1
             C3: put z=1 -> S1
             run 90ms
             expect C3 ok"
        ));

        assert_eq!(run.sent("GetOperations"), 1, "{form}");
    }
}

#[test]
fn request_is_replicated_only_once() {
    for form in ["primary-backup", "chain"] {
        let run = Run::play(&format!(
            "{BY_HAND} form={form}
             links C1 -> S1 duplication=100%
             put x=1
             run 1s"
        ));

        assert_eq!(run.sent("Replicate"), 2, "{form}: one for each backup");
        assert_eq!(run.sent("ReplicateAck"), 2, "{form}");
        assert_eq!(run.timers("S1"), 0, "{form}");
    }
}

#[test]
fn overtaken_acknowledgment_takes_nothing_back() {
    Run::play(&format!(
        "{BY_HAND}
         hold ReplicateAck
         C1: put x=1
         C2: put y=1 -> S1
         run 30ms
         deliver ReplicateAck S2->S1 #2
         deliver ReplicateAck S2->S1
         deliver ReplicateAck S3->S1 #2
         expect S1 y = 1"
    ));
}

#[test]
fn request_that_waits_for_a_view_is_answered_as_soon_as_that_is_in_place() {
    for form in ["primary-backup", "chain"] {
        let run = Run::play(&format!(
            "{BY_HAND} form={form}
             view all = S1 S2 S3
             put x=1
             run 90ms
             expect C1 ok"
        ));

        assert_eq!(run.sent("Replicate"), 2, "{form}: one for each backup");
    }
}

#[test]
fn last_server_answers_the_pending_requests() {
    for form in ["primary-backup", "chain"] {
        Run::play(&format!(
            "{BY_HAND} form={form}
             hold Replicate
             put x=1
             run 50ms
             view all = S1
             run 50ms
             expect C1 ok"
        ));
    }
}

#[test]
fn lost_state_and_lost_confirmation_are_resent() {
    for form in ["primary-backup", "chain"] {
        let run = Run::play(&format!(
            "{BY_HAND} form={form}
             drop next StateTransfer *->S3
             drop next StateTransferAck S2->S1
             view all = S1 S2 S3
             run 500ms"
        ));

        assert_eq!(run.marks("S1", IN_PLACE), 1, "{form}");
    }
}

#[test]
fn chain_rejects_messages_of_an_older_view() {
    for kind in ["Replicate", "StateTransfer"] {
        let run = Run::play(&format!(
            "{BY_HAND} form=chain
             hold {kind} S1->S2
             leave S3
             put x=1
             run 50ms
             view all = S1 S2 -> S2
             deliver {kind} S1->S2"
        ));

        assert_eq!(run.sent("OldView S2->S1"), 1, "{kind}");
    }
}

#[test]
fn head_answers_no_retry_before_the_new_chain_has_the_state() {
    Run::play(&format!(
        "{BY_HAND} form=chain
         hold Replicate S2->S3
         hold StateTransfer
         put x=1
         run 50ms
         view all = S1 S2 S3
         leave S1
         fire Retry C1
         run 50ms
         expect C1 pending"
    ));
}

/// Only S2 has applied the write.
#[test]
fn new_primary_answers_no_retry_before_its_backups_have_the_state() {
    Run::play(&format!(
        "{BY_HAND}
         hold Replicate S1->S3
         hold StateTransfer
         put x=1
         run 50ms
         leave S1
         run 50ms
         expect C1 pending"
    ));
}

#[test]
fn primary_without_the_state_turns_requests_away() {
    let run = Run::play(&format!(
        "{BY_HAND}
         leave S3
         hold GetViewState
         view all = S3
         put x=1 -> S3
         run 50ms"
    ));

    assert_eq!(run.sent("Redirect S3->C1"), 1);
}

#[test]
fn state_passes_through_views_that_are_announced_at_once() {
    Run::play(&format!(
        "{BY_HAND}
         view all = S1
         put x=1 expect ok
         view all = S2
         view all = S3
         run 90ms
         expect S2 x = 1
         run 200ms
         expect S3 x = 1"
    ));
}

/// While S1 is cut off, the state goes from S2 to S3 and back.
#[test]
fn primary_stops_waiting_for_the_state_of_a_view_that_is_over() {
    Run::play(&format!(
        "{BY_HAND}
         view all = S2
         put x=1 expect ok
         isolate S1
         view all = S1 S2
         view all = S3
         run 200ms
         view all = S2
         run 200ms
         view all = S1
         heal
         run 500ms
         expect S1 x = 1"
    ));
}

#[test]
fn new_primary_does_not_use_its_lease_before_its_backups_have_the_state() {
    Run::play(
        "zoo primary-backup backups=2 primary-reads=lease
         hold Replicate S1->S3
         hold StateTransfer
         C1: put x=1
         run 50ms
         crash S1
         run 2s
         C2: get x -> S2
         run 100ms
         expect C2 pending",
    );
}

#[test]
fn view_service_replaces_a_server_after_two_missed_checks() {
    let run = Run::play(
        "zoo primary-backup
         at 200ms
         crash S1
         at 850ms",
    );

    assert_eq!(run.marks("VS", VIEW_CHANGED), 0);

    let later = run.then("at 950ms");

    assert_eq!(later.marks("VS", VIEW_CHANGED), 1);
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

    assert_eq!(later.marks("VS", VIEW_CHANGED), 0);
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

    assert_eq!(run.marks("VS", VIEW_CHANGED), 0);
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
fn backup_that_restarts_with_its_journal_takes_over() {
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
fn primary_that_restarts_with_its_journal_knows_which_view_it_has_led() {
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
