//! `kvs scenes` passes only scenes that it has checked, and names the parts that it has skipped.

use super::{Book, SCENE};
use crate::program::{CommandExt, ERROR, FAILURE, SUCCESS, assert_contains, kvs};

#[test]
fn scenes_of_the_first_release_have_no_mistake() {
    let printed = kvs("scenes ../tests/stored/a2dc00731").exits_with(SUCCESS);

    assert_eq!(printed.text(), "no mistake; scenes checked: 2\n");
}

#[test]
fn quick_pass_names_the_suggestions_that_it_has_not_tested() {
    let report = Book::new().kvs("scenes --quick src").exits_with(SUCCESS).stdout;

    assert_contains(&report, "the suggestions for this hole compile, but weren't tested");
}

#[test]
fn cheap_win_is_a_warning_with_its_run() {
    let scene = r#"zoo raft
button Alice: put x=1
run 1s
task "Crash Berlin, and write."
goal Alice ok
done "Two servers are enough."
crash Berlin
Alice: put x=1  expect ok
"#;
    let book = Book::new().with("src/b.kvs", scene);

    let printed = book.kvs("scenes src/b.kvs").exits_with(SUCCESS);

    assert_contains(&printed.stderr, "b.kvs:4:1: this task can be won with fewer steps");
    assert_contains(&printed.stderr, "\n    Alice: put x=1\n    run ");
    assert_contains(&printed.stdout, "no mistake");
}

#[test]
fn empty_scene_does_not_pass() {
    let book = Book::new().with("src/b.kvs", "# To do.\n\n");

    let errors = book.kvs("scenes src/b.kvs").exits_with(FAILURE).stderr;

    assert_contains(&errors, "this scene is empty");
}

#[test]
fn extension_may_be_in_capitals() {
    let book = Book::new().with("src/B.KVS", "get x expect 1\n");

    let errors = book.kvs("scenes --quick src").exits_with(FAILURE).stderr;

    assert_contains(&errors, "B.KVS:1:1: expected 1, found none");
}

#[test]
fn file_of_a_store_is_found_after_a_no_break_space_and_in_curly_quotes() {
    let scene = SCENE.replacen("zoo \"chain.rs\"", "zoo\u{a0}“chain.rs”", 1);
    assert_ne!(scene, SCENE);

    Book::new()
        .with("src/a.kvs", &scene)
        .kvs("scenes --quick src")
        .exits_with(SUCCESS);
}

#[test]
fn verdict_before_the_answer_to_a_request_does_not_pass() {
    let schedule = "cut R1 | R2 R3\nput x=1 -> R1 expect ok\nC2: get x -> R3\nexpect linearizable holds";
    let book = Book::new().with("src/b.kvs", schedule);

    for (command, exit_code) in [("scenes src/b.kvs", FAILURE), ("run src/b.kvs", ERROR)] {
        let errors = book.kvs(command).exits_with(exit_code).stderr;

        assert_contains(&errors, "comes before the request in line 3 has an answer");
    }
}

#[test]
fn servers_that_are_all_down_do_not_agree() {
    let book = Book::new().with("src/b.kvs", "zoo local\ncrash Berlin\nexpect agree");

    let errors = book.kvs("scenes src/b.kvs").exits_with(FAILURE).stderr;

    assert_contains(&errors, "expected equal data, found no server that is up");
}

#[test]
fn number_sign_in_a_value_does_not_hide_an_expectation() {
    let book = Book::new().with("src/b.kvs", "put issue=bug #12 -> Tokyo  expect none");

    let errors = book.kvs("scenes src/b.kvs").exits_with(FAILURE).stderr;

    assert_contains(&errors, "b.kvs:1:15: this `#` makes the rest of the line a comment");
}

#[test]
fn two_holes_with_one_title_do_not_pass() {
    let book = Book::new().with("src/b.kvs", &format!("{SCENE}\n# A copy.\n"));

    let errors = book.kvs("scenes --quick src").exits_with(FAILURE).stderr;

    assert_contains(&errors, "has the same `title`");
}
