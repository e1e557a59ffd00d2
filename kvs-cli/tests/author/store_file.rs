//! The commands interpret a store that an author has written as one Rust file.

#[expect(unreachable_pub, reason = "it is an author's whole library")]
#[path = "../../../tests/mdbook/src/own/chain.rs"]
#[rustfmt::skip] // Tests edit this file as text.
mod chain;

use kvs_zoo::prelude::hunt;

use super::{Book, CORRECT_RULE, STORE};
use crate::program::{CommandExt, ERROR, FAILURE, SUCCESS, assert_contains};

#[test]
fn function_of_an_exercise_is_found_despite_unusual_formatting() {
    let byte_order_mark = '\u{feff}';
    let misleading_comment = "// fn takes(it)";
    let store = format!("{byte_order_mark}{misleading_comment}\n{STORE}")
        .replace("(&self, version: u32)", "(\n&self,\nversion: u32,\n)")
        .replace("    ", "\t")
        .replace('\n', "\r\n");
    let book = Book::new().with("src/chain.rs", &store);

    let output = book.kvs("scenes src --quick").exits_with(SUCCESS).text();

    assert_contains(&output, "no mistake");
}

#[test]
fn function_of_an_exercise_cannot_be_on_one_line() {
    let store = STORE.replace(&format!("\n        {CORRECT_RULE}\n"), CORRECT_RULE);
    let book = Book::new().with("src/chain.rs", &store);

    let output = book.kvs("scenes src --quick").exits_with(FAILURE).text();

    assert_contains(&output, "a.kvs:7:1: the body of `takes` must be on lines");
}

#[test]
fn compile_error_is_reported_with_its_position_in_the_store() {
    let store = STORE.replace("self.version += 1", "self.edition += 1");
    let book = Book::new().with("src/chain.rs", &store);

    let output = book.kvs("scenes src --quick").exits_with(FAILURE).text();

    assert_contains(&output, "src/chain.rs:38:14: ");
}

#[test]
fn each_scene_uses_the_store_file_in_its_own_folder() {
    let keeps_write = r#"zoo "chain.rs"
        put x=1 expect ok
        get x expect 1"#;
    let loses_write = r#"zoo "chain.rs"
        put x=1 expect ok
        get x expect none
        expect linearizable broken"#;
    let book = Book::new()
        .with("src/a.kvs", keeps_write)
        .with("src/b/a.kvs", loses_write)
        .with("src/b/chain.rs", &STORE.replace(CORRECT_RULE, "false"));

    let output = book.kvs("scenes src").exits_with(SUCCESS).text();

    assert_contains(&output, "checked: 2");
}

#[test]
fn draw_takes_a_store_file_without_a_scene() {
    let book = Book::new();

    let output = book.kvs("draw src/chain.rs").exits_with(SUCCESS).text();

    assert_contains(&output, "<svg");
}

#[test]
fn draw_fails_with_the_line_in_which_the_store_panics() {
    let underflows = STORE.replace(CORRECT_RULE, "self.version - version > 0");
    let scene = "zoo chain.rs
        put x=1
        run 1s";
    let book = Book::new().with("chain.rs", &underflows).with("a.kvs", scene);

    let output = book.kvs("draw a.kvs").exits_with(ERROR).text();

    assert_contains(&output, "a.kvs:1:1: in chain.rs, Tokyo stops in line 60");
}

#[test]
fn draw_refuses_a_listing_of_the_store_that_it_would_not_show() {
    let scene = r#"zoo chain.rs
        listing "chain.rs" takes
        task "Do it."
        goal S1 down"#;
    let book = Book::new().with("chain.rs", STORE).with("a.kvs", scene);

    let output = book.kvs("draw a.kvs").exits_with(ERROR).text();

    assert_contains(&output, "a.kvs:3:1: a `listing` goes with");
}

#[test]
fn hunt_gives_the_same_summary_as_for_the_compiled_store() {
    let compiled = hunt(&chain::server()).runs(10).check_all().unwrap();
    let book = Book::new();

    let output = book.kvs("hunt src/chain.rs --runs 10").exits_with(SUCCESS).text();

    assert_contains(&output, &compiled.to_string());
}

#[test]
fn counterexample_for_a_store_file_replays_from_another_folder() {
    let book = Book::new().with("src/bug.rs", &STORE.replace(CORRECT_RULE, "true"));
    let counterexample = book.kvs("hunt src/bug.rs").exits_with(FAILURE).stdout;
    assert_contains(&counterexample, "zoo src/bug.rs");
    let book = book.with("saved/found.kvs", &counterexample);

    let output = book.kvs("run saved/found.kvs").exits_with(SUCCESS).text();

    assert_contains(&output, "violation at");
}

#[test]
fn serve_refuses_a_store_file() {
    let book = Book::new();

    let output = book.kvs("serve src/chain.rs").exits_with(ERROR).text();

    assert_contains(&output, "only in the simulator");
}
