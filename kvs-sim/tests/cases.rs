//! Schedules for bugs that other systems reported. Each must hold here, and fails without the rule that prevents the
//! bug. Also tests what makes such a schedule fail: an unexpected verdict, or an impossible statement.

use std::fs;
use std::path::Path;

use kvs_sim::explore::verify;

use crate::support::parse_schedule;

/// Returns what is wrong with a case, if anything.
fn fault(text: &str) -> Option<String> {
    let schedule = match parse_schedule(text) {
        Ok(schedule) => schedule,
        Err(error) => return Some(error.to_string()),
    };
    verify(&schedule, &mut ()).failure.map(|failure| failure.to_string())
}

#[test]
fn every_case_holds() {
    crate::file_stores::load();
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/cases");
    let mut files: Vec<_> = fs::read_dir(folder)
        .expect("a folder")
        .map(|entry| entry.expect("a file").path())
        .collect();
    files.sort_unstable();
    let faults: Vec<String> = (files.iter())
        .filter_map(|file| {
            let text = fs::read_to_string(file).expect("a text");
            Some(format!("{}: {}", file.display(), fault(&text)?))
        })
        .collect();

    assert!(files.len() > 2, "too few cases: {files:?}");
    assert!(faults.is_empty(), "\n{}", faults.join("\n"));
}

/// A late duplicate of the first put is executed again.
const TWICE: &str = "zoo local dedupe=off\nC1: put x=1\nduplicate Request C1->S1\nhold Request C1->S1 #2\nrun 1s\n\
                 C2: put x=2 expect ok\nrelease Request C1->S1\nrun 1s\n";

fn assert_fails_with(text: &str, words: &str) {
    let found = fault(text).unwrap_or_default();
    assert!(found.contains(words), "{text}\n{found}");
}

#[test]
fn violations_fail_a_schedule_unless_it_expects_them() {
    assert_fails_with(TWICE, "add the line `expect invariant \"reference map\" broken`");
    assert_eq!(
        fault(&format!("{TWICE}expect invariant \"reference map\" broken")),
        None
    );
}

#[test]
fn expecting_an_invariant_to_break_fails_if_it_holds() {
    assert_fails_with(
        &format!("{TWICE}expect invariant \"durable prefix\" broken"),
        "line 9: expected invariant \"durable prefix\" broken, found invariant \"reference map\"",
    );
    assert_fails_with(
        "zoo local\nC1: put x=1 expect ok\nexpect invariant \"reference map\" broken",
        "found all invariants hold",
    );
}

#[test]
fn broken_guarantee_fails_a_schedule_unless_it_is_expected() {
    let kept = "zoo replicated own-writes=off\nC1: put x=1 expect ok\nC1: delete x expect ok\nC1: get x expect 1\n";
    assert_fails_with(kept, "if this is intended");
    assert_eq!(fault(&format!("{kept}expect read-your-writes broken")), None);
}

#[test]
fn txn_inside_a_transaction_is_refused() {
    let open = "zoo transactions\nC1: begin\nC1: put x=1\n";
    let refusal = fault(&format!("{open}C1: txn put y=2")).unwrap_or_default();
    assert!(refusal.contains("this client has a transaction open"), "{refusal}");
    assert_eq!(
        fault(&format!(
            "{open}C2: txn put y=2 expect ok\nC1: abort\nC1: txn put y=3 expect ok"
        )),
        None
    );
}

#[test]
fn message_on_a_fifo_link_waits_behind_a_held_one() {
    let held = "zoo local fifo=on\nC1: put x=1\nduplicate Request C1->S1\nhold Request C1->S1 #1\nrun 100ms\n\
                C2: get x expect none\n";
    assert_eq!(
        fault(&format!("{held}release Request C1->S1\nrun 1s\nC2: get x expect 1")),
        None
    );
    let refusal = fault(&format!("{held}deliver Request C1->S1 #2")).unwrap_or_default();
    assert!(refusal.contains("can't overtake"), "{refusal}");
}
