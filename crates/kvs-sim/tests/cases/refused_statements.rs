//! A schedule fails at a statement that is impossible in the current state of its run.

use super::verification_failure;

const OPEN_TRANSACTION: &str = "zoo transactions
    C1: begin
    C1: put x=1";

#[test]
fn txn_is_refused_while_its_client_has_an_open_transaction() {
    let text = format!("{OPEN_TRANSACTION}\nC1: txn put y=2");

    let failure = verification_failure(&text).expect("a failure");

    let expected = "this client has a transaction open";
    assert!(failure.contains(expected), "{failure}");
}

#[test]
fn txn_is_accepted_if_its_client_has_no_open_transaction() {
    let text = format!(
        "{OPEN_TRANSACTION}
         C2: txn put y=2 expect ok
         C1: abort
         C1: txn put y=3 expect ok"
    );

    assert_eq!(verification_failure(&text), None);
}

/// Two copies of a put are on a FIFO link. The first is held, so neither arrives.
const BLOCKED_LINK: &str = "zoo local fifo=on
    C1: put x=1
    duplicate Request C1->S1
    hold Request C1->S1 #1
    run 100ms
    C2: get x expect none";

#[test]
fn delivery_that_overtakes_a_held_message_on_a_fifo_link_is_refused() {
    let text = format!("{BLOCKED_LINK}\ndeliver Request C1->S1 #2");

    let failure = verification_failure(&text).expect("a failure");

    let expected = "can't overtake";
    assert!(failure.contains(expected), "{failure}");
}

#[test]
fn release_of_a_held_message_on_a_fifo_link_is_accepted() {
    let text = format!(
        "{BLOCKED_LINK}
         release Request C1->S1
         run 1s
         C2: get x expect 1"
    );

    assert_eq!(verification_failure(&text), None);
}
