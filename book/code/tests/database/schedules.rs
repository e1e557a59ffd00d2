//! Which transactions the book's database commits, and which it refuses. Each test is a schedule for the server S1 and
//! the clients C1 to C3.

use crate::claims::assert_says;
use crate::runs::assert_expectations_hold;

/// Two open transactions, of which one has read `b` and the other `a`.
const TWO_READERS: &str = "
    C1: txn put a=1, put b=1 expect ok
    C1: begin expect ok
    C2: begin expect ok
    C1: get b expect 1
    C2: get a expect 1";

#[test]
fn locks_prevent_write_skew() {
    assert_expectations_hold(&format!(
        "zoo database locks=on snapshot=off check-writes=off check-reads=off
        {TWO_READERS}
        C1: put a=0
        run 200ms
        expect C1 pending
        C2: put b=0 expect refused
        C1: commit expect ok
        C2: commit expect refused
        expect S1 a = 0
        expect S1 b = 1"
    ));
}

#[test]
fn snapshot_hides_a_concurrent_write_even_after_its_commit() {
    assert_expectations_hold(&format!(
        "zoo database check-writes=off check-reads=off
        {TWO_READERS}
        C1: put b=2
        C1: get b expect 2
        C2: get b expect 1
        C1: commit expect ok
        C2: get b expect 1"
    ));
}

#[test]
fn first_of_two_writers_to_commit_wins() {
    assert_expectations_hold(&format!(
        "zoo database check-reads=off
        {TWO_READERS}
        C1: put a=2
        C2: put a=3
        C1: commit expect ok
        C2: commit expect refused
        expect S1 a = 2"
    ));
}

/// The transaction that has written `a` can't go on and has left nothing behind, but a new one succeeds.
const EXPECT_ABORTED: &str = "
    put b=1 expect refused
    commit expect refused
    expect S1 a = none
    expect S1 b = none
    txn put a=2 expect ok
    expect strictly-serializable holds";

#[test]
fn write_that_times_out_aborts_its_transaction() {
    assert_expectations_hold(&format!(
        "zoo database
        begin expect ok
        put a=1 expect ok
        cut C1 | S1
        put c=1 expect unknown
        heal
        {EXPECT_ABORTED}"
    ));
}

#[test]
fn abort_that_times_out_still_ends_its_transaction() {
    assert_expectations_hold(&format!(
        "zoo database
        begin expect ok
        put a=1 expect ok
        cut C1 | S1
        abort expect unavailable
        begin expect unavailable
        heal
        {EXPECT_ABORTED}"
    ));
}

#[test]
fn crash_aborts_an_open_transaction() {
    assert_expectations_hold(&format!(
        "zoo database
        begin expect ok
        put a=1 expect ok
        crash S1
        restart S1
        {EXPECT_ABORTED}"
    ));
}

#[test]
fn random_traffic_commits_conflicting_transactions_if_commits_are_unchecked() {
    assert_expectations_hold(
        "zoo database check-writes=off check-reads=off
        traffic every 50ms keys 2 reads 50%
        run 10s
        expect read-committed holds
        expect snapshot-isolation broken",
    );
}

/// The chapter's exercise "On paper": C1 and C2 each write the key that the other has read, and C3 only reads.
const WRITE_SKEW: &str = "
    txn put x=1, put y=1 expect ok
    C1: begin expect ok
    C2: begin expect ok
    C3: begin expect ok
    C1: get x expect 1
    C1: put y=2
    C2: get y expect 1
    C2: put x=3
    C3: get x expect 1
    C3: get y expect 1";

#[test]
fn snapshot_isolation_commits_a_write_skew() {
    assert_expectations_hold(&format!(
        "zoo database clients=3 check-reads=off
        {WRITE_SKEW}
        C1: commit expect ok
        C2: commit expect ok
        C3: commit expect ok
        expect strictly-serializable broken"
    ));
}

#[test]
fn check_of_reads_refuses_only_the_second_writer_of_a_write_skew() {
    assert_expectations_hold(&format!(
        "zoo database clients=3 check-reads=on
        {WRITE_SKEW}
        C1: commit expect ok
        C2: commit expect refused
        C3: commit expect ok
        expect strictly-serializable holds"
    ));
}

#[test]
fn writing_the_other_key_back_stops_write_skew_under_snapshot_isolation() {
    assert_says("transactions.md", "writes the other's key back unchanged, and the second commit is refused");

    assert_expectations_hold(
        "zoo database check-reads=off
        txn put ann=here, put bob=here expect ok
        C1: begin
        C2: begin
        C1: get bob expect here
        C2: get ann expect here
        C1: put bob=here
        C1: put ann=home
        C1: commit expect ok
        C2: put ann=here
        C2: put bob=home
        C2: commit expect refused
        expect S1 bob = here",
    );
}

#[test]
fn each_request_outside_a_transaction_is_refused() {
    for request in ["get x", "put x=1", "delete x", "mget x y"] {
        assert_expectations_hold(&format!(
            "zoo database clients=1
            C1: {request} expect refused"
        ));
    }
}
