//! How a report describes a server that goes down.

use super::{error_of_a_panic, report_of_a_lost_write};
use crate::assert_contains;

#[test]
fn a_panic_is_not_called_a_crash() {
    let report = error_of_a_panic().to_string();

    assert_contains(&report, " fails.");
    for word in ["crashes", "crashed"] {
        assert!(!report.contains(word), "unexpected `{word}` in:\n{report}");
    }
}

#[test]
fn only_a_crash_that_undoes_a_write_mentions_the_disk() {
    // The server crashes twice, but has an unsynced write only the first time.
    let report = report_of_a_lost_write();

    let with_lost_write = "S1 reboots before its last write is on disk";
    assert_eq!(report.matches("reboots").count(), 2, "{report}");
    assert_eq!(report.matches(with_lost_write).count(), 1, "{report}");
}
