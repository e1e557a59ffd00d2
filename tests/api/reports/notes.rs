//! A report includes the lines that the user's code writes with `note!`.

use kvs_zoo::prelude::*;

use crate::fixtures::withholder::{FINDS_NOTHING, hunt_withholder};
use crate::{assert_starts_with, failure_of};

#[test]
fn report_has_each_note_of_the_failing_run_once() {
    // The server notes each request. Its smallest failing run is a put, and a get that finds nothing.
    let search = hunt_withholder::<FINDS_NOTHING>();

    let report = failure_of(search.check(Guarantee::Linearizability)).to_string();

    let (_, rest) = report.split_once("Your notes in this run:\n").expect(&report);
    let notes: Vec<&str> = rest.lines().take_while(|line| !line.is_empty()).collect();
    let [put, get] = notes[..] else {
        panic!("expected two notes: {report}")
    };
    assert_starts_with(put, "  S1: got put");
    assert_starts_with(get, "  S1: got get");
}
