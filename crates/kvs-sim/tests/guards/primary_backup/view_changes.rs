//! View changes in primary-backup and chain replication. A view lists the members, with the primary first, as in `view
//! all = S1 S2`. It is ready once a `StateTransfer` has brought the state to all of them.
//!
//! The `expect` lines of a schedule are assertions, which `Run::play` checks.

use kvs_core::stores::primary_backup::IN_PLACE;

use crate::guards::run::Run;

/// S1 is the primary or the head, and S2 and S3 follow. The test announces all further views.
const MANUAL_VIEWS: &str = "zoo primary-backup views=external clients=3 retry-after=60s";

#[test]
fn state_is_on_disk_before_it_is_acknowledged() {
    for form in ["primary-backup", "chain"] {
        Run::play(&format!(
            "{MANUAL_VIEWS} form={form} journal=on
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

/// The run ends before the first resend, which is due after 100 ms.
#[test]
fn waiting_request_is_answered_as_soon_as_the_new_view_is_ready() {
    for form in ["primary-backup", "chain"] {
        let run = Run::play(&format!(
            "{MANUAL_VIEWS} form={form}
             view all = S1 S2 S3
             put x=1
             run 90ms
             expect C1 ok"
        ));

        assert_eq!(run.sent("Replicate"), 2, "{form}: one for each backup");
    }
}

#[test]
fn only_remaining_server_answers_the_pending_requests() {
    for form in ["primary-backup", "chain"] {
        Run::play(&format!(
            "{MANUAL_VIEWS} form={form}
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
fn view_becomes_ready_although_messages_of_the_state_transfer_are_lost() {
    for form in ["primary-backup", "chain"] {
        let run = Run::play(&format!(
            "{MANUAL_VIEWS} form={form}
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
            "{MANUAL_VIEWS} form=chain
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
        "{MANUAL_VIEWS} form=chain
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

/// Only S2 has applied the write. When S1 leaves, it redirects the client C1, which retries at S2.
#[test]
fn new_primary_answers_no_retry_before_its_backups_have_the_state() {
    Run::play(&format!(
        "{MANUAL_VIEWS}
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
        "{MANUAL_VIEWS}
         leave S3
         hold GetViewState
         view all = S3
         put x=1 -> S3
         run 50ms"
    ));

    assert_eq!(run.sent("Redirect S3->C1"), 1, "S3 must redirect the client");
}

#[test]
fn state_passes_through_views_that_are_announced_at_once() {
    Run::play(&format!(
        "{MANUAL_VIEWS}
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
        "{MANUAL_VIEWS}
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
fn new_primary_answers_no_local_read_before_its_backups_have_the_state() {
    Run::play(
        "zoo primary-backup backups=2 primary-reads=local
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
