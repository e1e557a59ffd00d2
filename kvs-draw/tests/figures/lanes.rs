//! The figure of transactions, with a lane for each client.

use kvs_draw::player::Player;
use kvs_process::store::Figure;
use kvs_process::time::Time;

use super::{column, place_of, roomy, wide};
use crate::drawing::{attribute, parts, texts};
use crate::runs::{played, run, saved};

#[test]
fn lanes_have_the_values_that_were_read_and_written() {
    let steps = "C1: txn put a=10 expect ok\nC2: begin\nrun 1s\nC1: put a=20 expect ok\nC2: get a expect 10";
    let drawing = roomy(Figure::Lanes, &run(&format!("zoo transactions\n{steps}")));

    assert_eq!(column(&drawing, "read a").first(), Some(&"10"));
    assert!(
        drawing.description.contains("C1: write a 20."),
        "{}",
        drawing.description
    );
}

#[test]
fn a_read_with_a_clock_that_is_behind_lands_before_the_write_and_its_value() {
    let drawing = wide(Figure::Lanes, &played(&saved("clock_set_back")));
    let [snapshot, write, read] = ["reads as of here", "write x", "read x"].map(|label| {
        let [left, right, _] = place_of(&drawing, label);
        left.midpoint(right)
    });
    let lock = parts(&drawing).find(|part| part.tag == "rect" && attribute(part, "class").contains("f-dashed"));
    let locked: f64 = attribute(lock.unwrap(), "x").parse().unwrap();

    assert!(snapshot < write, "snapshot at {snapshot}, write at {write}");
    assert!(write < locked, "write at {write}, lock at {locked}");
    assert!(locked < read, "lock at {locked}, read at {read}");
}

#[test]
fn transactions_begin_with_the_lanes_and_values_of_their_scene() {
    let schedule = "zoo transactions\nnames C1=Ann C2=Bob\nAnn: txn put a=1, put b=2 expect ok\nrun 2s\nBob: begin";
    let player = Player::at(run(schedule).recording().clone(), Time::from_us(2_000_000));

    assert_eq!(
        texts(&wide(Figure::Lanes, &player), ""),
        ["Ann", "Bob", "What the store holds", "a", "1", "b", "2"]
    );
}
