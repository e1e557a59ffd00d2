//! `verify` fails a schedule whose violations are not the ones that it expects.

use super::verification_failure;

/// A late duplicate of the first put is executed again, which breaks the invariant "reference map".
const EXECUTED_TWICE: &str = "zoo local dedupe=off
    C1: put x=1
    duplicate Request C1->S1
    hold Request C1->S1 #2
    run 1s
    C2: put x=2 expect ok
    release Request C1->S1
    run 1s";

/// A client reads a value that it has deleted, which breaks read-your-writes.
const IGNORED_DELETE: &str = "zoo replicated own-writes=off
    C1: put x=1 expect ok
    C1: delete x expect ok
    C1: get x expect 1";

#[test]
fn unexpected_broken_invariant_fails_with_the_line_to_add() {
    let failure = verification_failure(EXECUTED_TWICE).expect("a failure");

    let expected = "add the line `expect invariant \"reference map\" broken`";
    assert!(failure.contains(expected), "{failure}");
}

#[test]
fn expected_broken_invariant_passes() {
    let text = format!("{EXECUTED_TWICE}\nexpect invariant \"reference map\" broken");

    assert_eq!(verification_failure(&text), None);
}

#[test]
fn expecting_the_wrong_invariant_to_break_fails() {
    let text = format!("{EXECUTED_TWICE}\nexpect invariant \"durable prefix\" broken");

    let failure = verification_failure(&text).expect("a failure");

    let expected = "line 9: expected invariant \"durable prefix\" broken, found invariant \"reference map\"";
    assert!(failure.contains(expected), "{failure}");
}

#[test]
fn expecting_an_invariant_to_break_fails_if_all_hold() {
    let text = "zoo local
                C1: put x=1 expect ok
                expect invariant \"reference map\" broken";

    let failure = verification_failure(text).expect("a failure");

    let expected = "found all invariants hold";
    assert!(failure.contains(expected), "{failure}");
}

#[test]
fn unexpected_broken_guarantee_fails() {
    let failure = verification_failure(IGNORED_DELETE).expect("a failure");

    let expected = "if this is intended";
    assert!(failure.contains(expected), "{failure}");
}

#[test]
fn expected_broken_guarantee_passes() {
    let text = format!("{IGNORED_DELETE}\nexpect read-your-writes broken");

    assert_eq!(verification_failure(&text), None);
}
