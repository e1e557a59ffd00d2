//! The figure of transactions, with a lane for each client.

use kvs_player::Player;
use kvs_process::store::Figure;
use kvs_process::time::Time;

use super::{all_texts, column, coordinate, draw_large, draw_medium, place_of, with_class};
use crate::runs::{played, run, saved};

#[test]
fn lanes_have_the_values_that_were_read_and_written() {
    let player = run("
        zoo transactions
        C1: txn put a=10 expect ok
        C2: begin
        run 1s
        C1: put a=20 expect ok
        C2: get a expect 10
    ");

    let drawing = draw_large(Figure::Lanes, &player);

    assert_eq!(column(&drawing, "read a").first(), Some(&"10"));
    assert!(
        drawing.description.contains("C1: write a 20."),
        "{}",
        drawing.description
    );
}

#[test]
fn snapshot_of_a_reader_with_a_slow_clock_is_drawn_before_an_earlier_write() {
    let drawing = draw_medium(Figure::Lanes, &played(&saved("clock_set_back")));

    let snapshot = place_of(&drawing, "reads as of here").center;
    let write = place_of(&drawing, "write x").center;
    let read = place_of(&drawing, "read x").center;
    let lock = with_class(&drawing, "f-dashed")
        .into_iter()
        .find(|part| part.tag == "rect");
    let locked = coordinate(lock.expect("a lock is a dashed box"), "x");

    assert!(snapshot < write, "snapshot at {snapshot}, write at {write}");
    assert!(write < locked, "write at {write}, lock at {locked}");
    assert!(locked < read, "lock at {locked}, read at {read}");
}

#[test]
fn lanes_and_stored_values_are_shown_before_the_next_transaction_begins() {
    let schedule = "
        zoo transactions
        names C1=Ann C2=Bob
        Ann: txn put a=1, put b=2 expect ok
        run 2s
        Bob: begin
    ";
    let player = Player::at(run(schedule).recording().clone(), Time::from_us(2_000_000));

    assert_eq!(
        all_texts(&draw_medium(Figure::Lanes, &player)),
        ["Ann", "Bob", "What the store holds", "a", "1", "b", "2"]
    );
}
