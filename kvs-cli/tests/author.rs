//! An author's own files in `kvs scenes`, `mdbook`, `run`, `draw` and `hunt`.

#[expect(unreachable_pub, reason = "it is an author's whole library")]
#[path = "../../tests/mdbook/src/own/chain.rs"]
#[rustfmt::skip] // Tests edit this file as text.
mod chain;

use std::fs::{self, File};
use std::process::Command;

use kvs_zoo::prelude::hunt;
use serde_json::json;
use tempfile::TempDir;

use crate::KVS;

const STORE: &str = include_str!("../../tests/mdbook/src/own/chain.rs");
const SCENE: &str = include_str!("../../tests/mdbook/src/own/late_copy.kvs");
const LATTICE: &str = include_str!("../../book/code/src/lattices/amount.rs");
const RULE: &str = "version > self.version";

/// A folder with the example in `src`. Its file `input` is the standard input.
struct Book(TempDir);

impl Book {
    fn new() -> Self {
        Self(TempDir::new().unwrap())
            .with("input", "")
            .with("src/chain.rs", STORE)
            .with("src/a.kvs", SCENE)
    }

    fn with(self, path: &str, text: &str) -> Self {
        let path = self.0.path().join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
        self
    }

    /// Runs `kvs`, which must exit with this code and print these words. Returns its standard output.
    #[track_caller]
    fn expect(&self, arguments: &str, code: i32, words: &str) -> String {
        let input = File::open(self.0.path().join("input")).unwrap();
        let output = Command::new(KVS)
            .args(arguments.split(' '))
            .current_dir(&self.0)
            .stdin(input)
            .output()
            .unwrap();
        let [out, errors] = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
        let has_words = out.contains(words) || errors.contains(words);
        assert_eq!(output.status.code(), Some(code), "kvs {arguments}: {out:.2000}{errors}");
        assert!(has_words, "expected `{words}`: {out:.2000}{errors}");
        out
    }
}

#[test]
fn each_mistake_in_a_scene_gets_its_line() {
    for (old, new, words) in [
        ("zoo \"chain", "zoo \"none", "2:1: src/none.rs: "),
        (
            "listing \"chain",
            "listing \"other",
            "6:1: the listing must name the file of the store",
        ),
        (
            "on_message takes",
            "on_mail takes",
            "6:1: chain.rs has no function `on_mail`",
        ),
        (
            "hole takes",
            "hole takes from \"let n\"",
            "7:1: no line of `takes` begins with `let n`",
        ),
        ("title \"A late copy\"", "", "7:1: a reader's code is saved under"),
        (
            "suggestion right",
            "suggestion wrong",
            "7:1: a hole needs a `suggestion right`",
        ),
        (
            "\n\nlisting",
            "\nhide Cpoy\nlisting",
            "5:1: chain.rs has no message or timer `Cpoy`",
        ),
        (
            "\n\nlisting",
            "\nbutton \"Boom\" crash Berlin; restart Berlin\nlisting",
            "5:1: in a puzzle, a button",
        ),
        ("| true", "| yes", "8:1: "),
        (
            "| true",
            "| true\nfold takes: \"It\"",
            "9:1: the lines of a fold must be outside",
        ),
        (
            "| true",
            "| true\nfold on_message until \"loop\": \"It\"",
            "9:1: no line of `on_message`",
        ),
        ("| true", "| true\nattack \"none.kvs\"", "9:1: src/none.kvs: "),
        ("version + 1", "edition + 1", "12:1: "),
        ("button Bob: get", "# get", "15:1: a reader can't make move 4"),
        (
            "goal linearizable broken",
            "goal Bob 7",
            "15:1: expected moves below it that reach all goals",
        ),
        (
            "goal linearizable broken",
            "goal Berlin up",
            "15:1: the setup already wins",
        ),
        ("| true", "| version > self.version", "22:1: expected"),
    ] {
        Book::new()
            .with("src/a.kvs", &SCENE.replace(old, new))
            .expect("scenes src", 1, &format!("src/a.kvs:{words}"));
    }
}

#[test]
fn a_suggestion_must_get_the_verdict_that_its_author_says() {
    Book::new().expect("scenes src --runs 5", 0, "no mistake");
    for (old, new, words) in [
        (
            RULE,
            "version != self.version",
            "a.kvs:9:1: this suggestion is marked `right`, but it fails",
        ),
        (
            "== self.version + 1",
            ">= self.version + 1",
            "a.kvs:11:1: this suggestion is marked `wrong`, but no failure",
        ),
    ] {
        Book::new()
            .with("src/a.kvs", &SCENE.replace(old, new))
            .expect("scenes src --runs 5", 1, words);
    }
}

#[test]
fn another_scene_refutes_a_suggestion_that_the_search_cannot() {
    let scene = SCENE.replace(RULE, "version > self.version && version != 150");
    let attack =
        "zoo \"chain.rs\"\n".to_owned() + &"put x=1 expect ok\n".repeat(149) + "put x=2 expect ok\nget x expect 2";
    let book = Book::new().with("src/b.kvs", &attack).with("src/a.kvs", &scene);
    book.expect("scenes src --runs 1", 0, "no mistake");
    let book = book.with("src/a.kvs", &scene.replace("\n\nAlice", "\nattack \"b.kvs\"\nAlice"));
    book.expect(
        "scenes src --runs 1",
        1,
        "a.kvs:9:1: this suggestion is marked `right`, but it fails",
    );
}

#[test]
fn a_file_works_in_other_layouts_or_is_told_what_to_change() {
    let check = |text: &str, code, words| {
        Book::new()
            .with("src/chain.rs", text)
            .expect("scenes src --quick", code, words)
    };
    let windows = STORE
        .replace("(&self, version: u32)", "(\n&self,\nversion: u32,\n)")
        .replace("    ", "\t");
    check(
        &format!("\u{feff}// fn takes(it)\n{windows}").replace('\n', "\r\n"),
        0,
        "no mistake",
    );
    check(
        &STORE.replace(&format!("\n        {RULE}\n"), RULE),
        1,
        "a.kvs:7:1: the body of `takes` must be on lines",
    );
    check(
        &STORE.replace("self.version += 1", "self.edition += 1"),
        1,
        "src/chain.rs:38:14: ",
    );
}

#[test]
fn no_picture_is_drawn_of_a_scene_that_would_lack_a_part() {
    for (lines, words) in [
        ("put x=1\nrun 1s", "a.kvs:1:1: in chain.rs, Tokyo stops in line 60"),
        (
            "listing \"chain.rs\" takes\ntask \"Do it.\"\ngoal S1 down",
            "a.kvs:3:1: a `listing` goes with",
        ),
    ] {
        let book = Book::new().with("chain.rs", &STORE.replace(RULE, "self.version - version > 0"));
        book.with("a.kvs", &format!("zoo chain.rs\n{lines}"))
            .expect("draw a.kvs", 2, words);
    }
}

#[test]
fn two_files_of_one_name_stay_apart() {
    let scene = "zoo \"chain.rs\"\nput x=1 expect ok\nget x expect";
    let book = Book::new()
        .with("src/a.kvs", &format!("{scene} 1"))
        .with("src/b/chain.rs", &STORE.replace(RULE, "false"));
    book.with("src/b/a.kvs", &format!("{scene} none\nexpect linearizable broken"))
        .expect("scenes src", 0, "checked: 2");
}

#[test]
fn the_books_scenes_can_be_copied_and_only_its_stores_have_holes() {
    let scene = include_str!("../../book/src/scenes/raft/two_votes.kvs");
    Book::new().with("a.kvs", scene).expect("draw a.kvs", 0, "<svg");
    for (store, words) in [
        ("raft", "one of these: "),
        ("small-raft", "must be in \"book/code/src/raft.rs\""),
    ] {
        let scene = format!("zoo {store}\nlisting \"src/chain.rs\" takes\nhole takes: \"Write it.\"");
        Book::new().with("a.kvs", &scene).expect("scenes a.kvs", 1, words);
    }
}

#[test]
fn mdbook_ships_the_file_and_names_the_places_as_they_were_written() {
    let build = |scene: &str, rest: &str, code, words| {
        let chapter = |block: &str| format!("```kvs\n{block}\n```\n\n{rest}");
        let items = json!([{ "Chapter": { "content": chapter(scene), "source_path": "deep/c.md", "sub_items": [] } }]);
        let book = Book::new()
            .with("input", &json!([{}, { "items": items }]).to_string())
            .with("src/a.kvs", scene);
        book.with("src/deep/c.md", &chapter("{{#include ../a.kvs}}"))
            .expect("mdbook --quick", code, words);
    };
    build(
        SCENE,
        "<!-- <kvs-zoo src=\"none.kvs\"> -->",
        0,
        "files=\\\"{&quot;chain.rs&quot;:&quot;//! A chain",
    );
    build(&SCENE.replace("button Bob: get", "# get"), "", 2, "a.kvs:15:1: ");
    build(
        SCENE,
        "```kvs\nzoo \"../chain.rs\"\nget x expect 1\n```",
        2,
        "c.md:7:1: expected 1",
    );
    build(
        SCENE,
        "<kvs-zoo src=\"none.kvs\"></kvs-zoo>",
        2,
        "c.md:5:1: src/none.kvs",
    );
}

#[test]
fn hunt_judges_a_file_as_cargo_does_and_its_counterexample_replays() {
    let book = Book::new().with("src/bug.rs", &STORE.replace(RULE, "true"));
    book.expect(
        "hunt src/chain.rs --runs 10",
        0,
        &hunt(&chain::server()).runs(10).check_all().unwrap().to_string(),
    );
    let found = book.expect("hunt src/bug.rs", 1, "zoo src/bug.rs");
    let book = book.with("saved/found.kvs", &found);
    book.expect("run saved/found.kvs", 0, "violation at");
    book.expect("draw src/chain.rs", 0, "<svg");
    book.expect("serve src/chain.rs", 2, "only in the simulator");
}

#[test]
fn a_lattice_of_her_own_has_a_scene_and_is_judged_by_the_laws() {
    let scene = include_str!("../../book/src/scenes/merge/swap.kvs").replace("book/code/src/lattices/", "");
    let book = Book::new().with("amount.rs", LATTICE).with("a.kvs", &scene);
    book.expect("scenes a.kvs", 0, "no mistake");
    book.expect("hunt amount.rs replicas=4 --runs 20", 0, "4 servers");
    let book = book.with("a.kvs", &scene.replace("| theirs", "| mine.max(theirs)"));
    book.expect("scenes a.kvs", 1, "a.kvs:19:1: the search finds no run");
    book.with("amount.rs", &LATTICE.replace("mine.max(theirs)", "mine + theirs"))
        .expect("hunt amount.rs", 1, "merge is not idempotent");
}
