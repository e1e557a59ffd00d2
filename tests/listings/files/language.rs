//! The interpreter runs a store that is written in everyday Rust, as `student.rs` is.

use kvs_interpreter::load;
use kvs_search::explore::CheckTarget;
use kvs_search::search::{Search, SearchVerdict};

use super::STUDENT;
use crate::{assert_same, run};

#[test]
fn summary_of_a_pass_says_how_the_interpreter_has_treated_the_file() {
    let config = load("student", STUDENT).unwrap().config();
    let search = Search {
        runs: 5,
        ..Search::new(config, CheckTarget::Claims, &[])
    };

    let verdict = search.run(&mut |_| true);

    let SearchVerdict::Passed(summary) = verdict else {
        panic!("{verdict:?}")
    };
    let summary = summary.to_string();
    for words in [
        "2 tests of the file passed",
        // The store iterates over a hash map.
        "a compiled test needs `BTreeMap`",
        // The third test of the file is skipped.
        "the test `the_compiled_store_c",
        "doesn't cover `hunt`",
    ] {
        assert!(summary.contains(words), "no {words:?} in: {summary}");
    }
}

#[test]
fn generic_process_runs_like_the_plain_one() {
    // Only the return type of `fn server` says that `T` is `Table`.
    let text = STUDENT
        .replace(
            "impl Process for Node {",
            "type Node = Of<Table>; impl<T: Merge> Process for Of<T> {",
        )
        .replace("struct Node {\n    table: Table,", "struct Of<T> {\n    table: T,")
        .replace("type Message = Table;", "type Message = T;");

    let generic = load("student", &text).unwrap().config();
    let plain = load("student", STUDENT).unwrap().config();

    let seed = 1;
    assert_same(&run(&generic, seed), &run(&plain, seed), "generic");
}
