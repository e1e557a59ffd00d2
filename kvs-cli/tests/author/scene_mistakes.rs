//! A mistake in a scene is reported with its line. The tests edit `late_copy.kvs`, whose `listing` shows a store's code
//! with a `hole` for the reader to fill in. Lines that begin with `|` are code for that hole.

use super::{Book, SCENE};
use crate::program::{CommandExt, FAILURE, assert_contains};

const LAST_BUTTON: &str = "button Bob: get milk -> Tokyo";
/// The code with which the hole begins.
const INITIAL_CODE: &str = "| true";

fn with_line_after(existing: &str, added: &str) -> String {
    SCENE.replace(existing, &format!("{existing}\n{added}"))
}

/// Asserts that `kvs scenes` reports a mistake that begins with `expected`, as in `LINE:COLUMN: MESSAGE`.
#[track_caller]
fn assert_mistake(scene: &str, expected: &str) {
    let book = Book::new().with("src/a.kvs", scene);
    let output = book.kvs("scenes src").exits_with(FAILURE).text();
    assert_contains(&output, &format!("src/a.kvs:{expected}"));
}

#[test]
fn store_file_must_exist() {
    let scene = SCENE.replace(r#"zoo "chain.rs""#, r#"zoo "none.rs""#);

    assert_mistake(&scene, "2:1: src/none.rs: ");
}

#[test]
fn listing_must_show_the_file_of_the_store() {
    let scene = SCENE.replace(r#"listing "chain.rs""#, r#"listing "other.rs""#);

    assert_mistake(&scene, "6:1: the listing must name the file of the store");
}

#[test]
fn listed_function_must_exist() {
    let scene = SCENE.replace("on_message takes", "on_mail takes");

    assert_mistake(&scene, "6:1: chain.rs has no function `on_mail`");
}

#[test]
fn first_line_of_a_hole_must_exist() {
    let scene = SCENE.replace("hole takes", r#"hole takes from "let n""#);

    assert_mistake(&scene, "7:1: no line of `takes` begins with `let n`");
}

#[test]
fn scene_with_a_hole_needs_a_title() {
    let scene = SCENE.replace(r#"title "A late copy""#, "");

    assert_mistake(&scene, "7:1: a reader's code is saved under");
}

#[test]
fn hole_needs_a_right_suggestion() {
    let scene = SCENE.replace("suggestion right", "suggestion wrong");

    assert_mistake(&scene, "7:1: a hole needs a `suggestion right`");
}

#[test]
fn hidden_message_must_exist() {
    let scene = with_line_after(LAST_BUTTON, "hide Cpoy");

    assert_mistake(&scene, "5:1: chain.rs has no message or timer `Cpoy`");
}

#[test]
fn button_in_a_puzzle_cannot_reboot_a_server() {
    let scene = with_line_after(LAST_BUTTON, r#"button "Boom" crash Berlin; restart Berlin"#);

    assert_mistake(&scene, "5:1: in a puzzle, a button");
}

#[test]
fn initial_code_must_compile() {
    let scene = SCENE.replace(INITIAL_CODE, "| yes");

    assert_mistake(&scene, "8:1: ");
}

#[test]
fn folded_lines_must_be_outside_the_hole() {
    let scene = with_line_after(INITIAL_CODE, r#"fold takes: "It""#);

    assert_mistake(&scene, "9:1: the lines of a fold must be outside");
}

#[test]
fn end_of_a_fold_must_exist() {
    let scene = with_line_after(INITIAL_CODE, r#"fold on_message until "loop": "It""#);

    assert_mistake(&scene, "9:1: no line of `on_message`");
}

#[test]
fn attack_file_must_exist() {
    let scene = with_line_after(INITIAL_CODE, r#"attack "none.kvs""#);

    assert_mistake(&scene, "9:1: src/none.kvs: ");
}

#[test]
fn suggested_code_must_compile() {
    let scene = SCENE.replace("version + 1", "edition + 1");

    assert_mistake(&scene, "12:1: ");
}

#[test]
fn each_request_of_the_solution_needs_a_button() {
    let scene = SCENE.replace(LAST_BUTTON, "# no button");

    assert_mistake(&scene, "15:1: a reader can't make move 4");
}

#[test]
fn solution_must_reach_the_goal() {
    let scene = SCENE.replace("goal linearizable broken", "goal Bob 7");

    assert_mistake(&scene, "15:1: expected moves below it that reach all goals");
}

#[test]
fn goal_must_not_hold_from_the_start() {
    let scene = SCENE.replace("goal linearizable broken", "goal Berlin up");

    assert_mistake(&scene, "15:1: the setup already wins");
}

#[test]
fn expectations_must_hold_with_the_initial_code() {
    let scene = SCENE.replace(INITIAL_CODE, "| version > self.version");

    assert_mistake(&scene, "22:1: expected");
}

#[test]
fn built_in_store_cannot_have_a_hole() {
    let scene = r#"zoo raft
        listing "src/chain.rs" takes
        hole takes: "Write it.""#;
    let book = Book::new().with("a.kvs", scene);

    let output = book.kvs("scenes a.kvs").exits_with(FAILURE).text();

    assert_contains(&output, "one of these: ");
}

#[test]
fn hole_in_a_store_of_our_book_must_be_in_its_own_file() {
    let scene = r#"zoo small-raft
        listing "src/chain.rs" takes
        hole takes: "Write it.""#;
    let book = Book::new().with("a.kvs", scene);

    let output = book.kvs("scenes a.kvs").exits_with(FAILURE).text();

    assert_contains(&output, "must be in \"book/code/src/raft.rs\"");
}
