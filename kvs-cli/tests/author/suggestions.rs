//! `kvs scenes` verifies suggestions: the answers to a coding exercise, which the author marks as `right` or `wrong`.

use super::{Book, CORRECT_RULE, SCENE};
use crate::program::{CommandExt, FAILURE, SUCCESS, assert_contains};

/// A rule that drops only the 150th write, which a short random search doesn't reach.
const RARELY_WRONG_RULE: &str = "version > self.version && version != 150";

fn schedule_that_reads_write_150() -> String {
    let mut lines = vec![r#"zoo "chain.rs""#];
    lines.extend(["put x=1 expect ok"; 149]);
    lines.extend(["put x=2 expect ok", "get x expect 2"]);
    lines.join("\n")
}

#[test]
fn correctly_marked_suggestions_pass() {
    let book = Book::new();

    let output = book.kvs("scenes src --runs 5").exits_with(SUCCESS).text();

    assert_contains(&output, "no mistake");
}

#[test]
fn right_suggestion_that_fails_is_a_mistake() {
    let scene = SCENE.replace(CORRECT_RULE, "version != self.version");
    let book = Book::new().with("src/a.kvs", &scene);

    let output = book.kvs("scenes src --runs 5").exits_with(FAILURE).text();

    assert_contains(&output, "a.kvs:9:1: this suggestion is marked `right`, but it fails");
}

#[test]
fn wrong_suggestion_that_passes_is_a_mistake() {
    let scene = SCENE.replace("== self.version + 1", ">= self.version + 1");
    let book = Book::new().with("src/a.kvs", &scene);

    let output = book.kvs("scenes src --runs 5").exits_with(FAILURE).text();

    assert_contains(&output, "a.kvs:11:1: this suggestion is marked `wrong`, but no failure");
}

#[test]
fn suggestion_is_not_tested_against_unrelated_schedules() {
    let scene = SCENE.replace(CORRECT_RULE, RARELY_WRONG_RULE);
    let book = Book::new()
        .with("src/a.kvs", &scene)
        .with("src/b.kvs", &schedule_that_reads_write_150());

    let output = book.kvs("scenes src --runs 1").exits_with(SUCCESS).text();

    assert_contains(&output, "no mistake");
}

#[test]
fn suggestion_is_tested_against_a_schedule_that_the_scene_names_as_an_attack() {
    let scene = SCENE
        .replace(CORRECT_RULE, RARELY_WRONG_RULE)
        .replace("\n\nAlice", "\nattack \"b.kvs\"\nAlice");
    let book = Book::new()
        .with("src/a.kvs", &scene)
        .with("src/b.kvs", &schedule_that_reads_write_150());

    let output = book.kvs("scenes src --runs 1").exits_with(FAILURE).text();

    assert_contains(&output, "a.kvs:9:1: this suggestion is marked `right`, but it fails");
}
