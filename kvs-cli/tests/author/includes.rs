//! `kvs mdbook` follows each form of mdBook's `{{#include}}` to the file in which a scene is written.

use serde_json::json;

use super::{Book, STORE};
use crate::program::{CommandExt, ERROR, SUCCESS, assert_contains};

const SCENE: &str = "zoo \"mine.rs\"\nput x=1 expect ok";
/// Has [`SCENE`] in its lines 3 and 4.
const EXCERPTS: &str = "\
nonsense
# ANCHOR: 2nd-story
zoo \"mine.rs\"
put x=1 expect ok
# ANCHOR_END: 2nd-story
nonsense";

/// Returns a book with scenes in `src/scenes`. Beside the chapter is a broken file with the name of their store.
fn book() -> Book {
    Book::new()
        .with("src/mine.rs", "nonsense")
        .with("src/scenes/mine.rs", STORE)
        .with("src/scenes/whole.kvs", SCENE)
        .with("src/scenes/my story.kvs", SCENE)
        .with("src/scenes/parts.kvs", EXCERPTS)
        .with("src/scenes/part.md", &block("{{#include whole.kvs}}"))
        .with("src/outer.kvs", "{{#include scenes/whole.kvs}}")
}

fn block(text: &str) -> String {
    format!("```kvs\n{text}\n```")
}

/// Preprocesses the chapter `src/c.md`, which is `written` on disk, and which mdBook has `expanded`.
#[track_caller]
fn preprocess(book: Book, written: &str, expanded: &str, exit_code: i32) -> String {
    let context = json!({ "config": { "preprocessor": { "kvs": { "after": ["links"], "script": "" } } } });
    let items = json!([{ "Chapter": { "content": expanded, "source_path": "c.md", "sub_items": [] } }]);
    let input = json!([context, { "items": items }]).to_string();
    let book = book.with("src/c.md", written);
    book.kvs("mdbook --quick").input(&input).exits_with(exit_code).text()
}

#[test]
fn paths_are_relative_to_the_included_file() {
    let titled = format!("title \"Mine\"\n{SCENE}");
    let commented = format!("# nonsense\n{SCENE}\n# nonsense");
    for (written, expanded) in [
        ("{{ #include  scenes/whole.kvs }}", SCENE),
        ("{{#include scenes/parts.kvs:2nd-story}}", SCENE),
        ("{{#include scenes/parts.kvs:3:4}}", SCENE),
        ("{{#include scenes/whole.kvs:1:}}", SCENE),
        ("{{#include scenes/whole.kvs::2}}", SCENE),
        ("{{#include scenes/parts.kvs:3}}\nput x=1 expect ok", SCENE),
        ("{{#include \"scenes/my story.kvs\"}}", SCENE),
        ("{{#include outer.kvs}}", SCENE),
        ("title \"Mine\"\n{{#include scenes/whole.kvs}}", &titled),
        ("{{#rustdoc_include scenes/parts.kvs:2nd-story}}", &commented),
    ] {
        let output = preprocess(book(), &block(written), &block(expanded), SUCCESS);

        assert!(output.contains("//! A chain"), "{written}: {output}");
    }
}

#[test]
fn block_in_included_markdown_is_followed_to_its_file() {
    let output = preprocess(book(), "{{#include scenes/part.md}}", &block(SCENE), SUCCESS);

    assert_contains(&output, "//! A chain");
}

#[test]
fn file_beside_the_chapter_is_found_if_the_included_scene_has_none() {
    let scene = "zoo \"chain.rs\"\nput x=1 expect ok";
    let book = book().with("src/scenes/far.kvs", scene);

    let output = preprocess(book, &block("{{#include scenes/far.kvs:1:2}}"), &block(scene), SUCCESS);

    assert_contains(&output, "//! A chain");
}

#[test]
fn mistake_in_an_excerpt_gets_its_line_in_the_included_file() {
    let wrong = |text: &str| text.replace("put x=1 expect ok", "get x expect 1");
    let book = book().with("src/scenes/parts.kvs", &wrong(EXCERPTS));
    let written = block("{{#include scenes/parts.kvs:2nd-story}}");

    let output = preprocess(book, &written, &block(&wrong(SCENE)), ERROR);

    assert_contains(&output, "parts.kvs:4:1: expected 1");
}

#[test]
fn include_that_selects_nothing_is_an_error() {
    for (include, cause) in [
        ("{{ #include scenes/parts.kvs:story }}", "no line with `ANCHOR: story`"),
        (
            "{{#include scenes/parts.kvs:3rd-story}}",
            "no line with `ANCHOR: 3rd-story`",
        ),
        ("{{#include scenes/parts.kvs:_story}}", "no line with `ANCHOR: _story`"),
        ("{{#include scenes/parts.kvs:7:9}}", "no lines in `7:9`"),
    ] {
        let written = block(&format!("put x=1\n{include}"));

        let output = preprocess(book(), &written, &block("put x=1\n"), ERROR);

        assert_contains(&output, &format!("c.md:3:1: scenes/parts.kvs has {cause}"));
    }
}

#[test]
fn include_that_mdbook_has_left_in_a_block_is_an_error() {
    let chapter = block("{{ #include nowhere.kvs }}");

    let output = preprocess(book(), &chapter, &chapter, ERROR);

    assert_contains(&output, "this file is not included");
}
