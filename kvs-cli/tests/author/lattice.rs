//! An author's file may define only a lattice: a value with a `merge` function, which replicas exchange.

use super::Book;
use crate::program::{CommandExt, FAILURE, SUCCESS, assert_contains};

/// A number that merges with `mine.max(theirs)`.
const LATTICE: &str = include_str!("../../../book/code/src/lattices/amount.rs");

/// Returns an exercise for `amount.rs` that begins with the faulty merge `theirs`.
fn exercise() -> String {
    include_str!("../../../book/src/scenes/merge/swap.kvs").replace("book/code/src/lattices/", "")
}

#[test]
fn scene_can_use_a_lattice_file() {
    let book = Book::new().with("amount.rs", LATTICE).with("a.kvs", &exercise());

    let output = book.kvs("scenes a.kvs").exits_with(SUCCESS).text();

    assert_contains(&output, "no mistake");
}

#[test]
fn exercise_that_begins_with_a_correct_merge_is_a_mistake() {
    let solved = exercise().replace("| theirs", "| mine.max(theirs)");
    let book = Book::new().with("amount.rs", LATTICE).with("a.kvs", &solved);

    let output = book.kvs("scenes a.kvs").exits_with(FAILURE).text();

    assert_contains(&output, "a.kvs:19:1: the search finds no run");
}

#[test]
fn hunt_runs_a_lattice_on_the_requested_number_of_replicas() {
    let book = Book::new().with("amount.rs", LATTICE);

    let output = book
        .kvs("hunt amount.rs replicas=4 --runs 20")
        .exits_with(SUCCESS)
        .text();

    assert_contains(&output, "4 servers");
}

#[test]
fn hunt_finds_that_addition_is_not_idempotent() {
    let book = Book::new().with("amount.rs", &LATTICE.replace("mine.max(theirs)", "mine + theirs"));

    let output = book.kvs("hunt amount.rs").exits_with(FAILURE).text();

    assert_contains(&output, "merge is not idempotent");
}
