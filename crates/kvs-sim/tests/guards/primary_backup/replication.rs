//! How an operation gets from the primary to its backups, or along a chain, while the members stay the same.
//!
//! The `expect` lines of a schedule are assertions, which `Run::play` checks.

use crate::guards::run::Run;

/// S1 is the primary or the head, and S2 and S3 follow. The test announces all further views.
const MANUAL_VIEWS: &str = "zoo primary-backup views=external clients=3 retry-after=60s";

#[test]
fn operation_is_on_disk_before_it_is_acknowledged() {
    for form in ["primary-backup", "chain"] {
        Run::play(&format!(
            "{MANUAL_VIEWS} form={form} journal=on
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
        "{MANUAL_VIEWS} form=chain journal=on
         put x=1
         deliver Replicate S1->S2
         crash S1
         restart S1
         expect S1 x = 1"
    ));
}

/// The run ends before the first resend, which is due after 100 ms.
#[test]
fn backup_asks_once_for_a_missing_operation() {
    for form in ["primary-backup", "chain"] {
        let run = Run::play(&format!(
            "{MANUAL_VIEWS} form={form}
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
            "{MANUAL_VIEWS} form={form}
             links C1 -> S1 duplication=100%
             put x=1
             run 1s"
        ));

        assert_eq!(run.sent("Replicate"), 2, "{form}: one for each backup");
        assert_eq!(run.sent("ReplicateAck"), 2, "{form}");
        assert_eq!(run.timers("S1"), 0, "{form}");
    }
}

/// `#2` selects the acknowledgment of the second write.
#[test]
fn late_acknowledgment_does_not_undo_a_newer_one() {
    Run::play(&format!(
        "{MANUAL_VIEWS}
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
