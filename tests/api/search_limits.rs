//! The limits on the resources of a search: its runs, its time and its threads.

use kvs_zoo::Hunt;
use kvs_zoo::prelude::*;

use crate::failure_of;
use crate::fixtures::caching_server::{RIGHT, caching_server};

/// Returns a search of a server that claims to be linearizable until it crashes.
fn search_on_threads(threads: usize) -> Hunt {
    hunt(&caching_server::<RIGHT>()).threads(threads)
}

#[test]
fn summary_of_a_pass_does_not_depend_on_the_number_of_threads() {
    let serial = search_on_threads(1).runs(60).check_all();
    let parallel = search_on_threads(7).runs(60).check_all();

    assert_eq!(serial.unwrap(), parallel.unwrap());
}

#[test]
fn failure_does_not_depend_on_the_number_of_threads() {
    // Unlike `check_all`, `check` asks for the guarantee after a crash, too.
    let serial = search_on_threads(1).runs(60).check(Guarantee::Linearizability);
    let parallel = search_on_threads(7).runs(60).check(Guarantee::Linearizability);

    assert_eq!(failure_of(serial), failure_of(parallel));
}

#[test]
fn search_without_time_ends_after_its_first_run() {
    let search = search_on_threads(1).without_faults().time(Duration::ZERO);

    assert_eq!(search.check_all().unwrap().runs, 1);
}

#[test]
fn search_with_unlimited_time_ends_after_the_given_runs() {
    let search = search_on_threads(1).without_faults().time(Duration::MAX).runs(3);

    assert_eq!(search.check_all().unwrap().runs, 3);
}
