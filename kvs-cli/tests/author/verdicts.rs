//! What a pass of `kvs scenes` covers.

use super::{Book, SCENE};
use crate::program::{CommandExt, FAILURE, SUCCESS, assert_contains, kvs};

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
