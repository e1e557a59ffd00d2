//! `kvs mdbook` resolves the files to which a chapter refers.

use serde_json::json;

use super::{Book, SCENE};
use crate::program::{CommandExt, ERROR, SUCCESS, assert_contains};

fn kvs_block(text: &str) -> String {
    format!("```kvs\n{text}\n```")
}

/// Preprocesses the chapter `src/deep/c.md`, which includes `scene` from `src/a.kvs`, and has `rest` from line 5 on.
#[track_caller]
fn preprocess(scene: &str, rest: &str, exit_code: i32) -> String {
    let include = "{{#include ../a.kvs}}";
    let chapter = format!("{}\n\n{rest}", kvs_block(include));
    let book = Book::new().with("src/a.kvs", scene).with("src/deep/c.md", &chapter);

    // mdBook expands includes before it calls `kvs`.
    let content = chapter.replace(include, scene);
    let items = json!([{ "Chapter": { "content": content, "source_path": "deep/c.md", "sub_items": [] } }]);
    let input = json!([{}, { "items": items }]).to_string();
    book.kvs("mdbook --quick").input(&input).exits_with(exit_code).text()
}

#[test]
fn store_file_of_an_included_scene_is_embedded_in_the_page() {
    let ignored_comment = r#"<!-- <kvs-zoo src="none.kvs"> -->"#;

    let output = preprocess(SCENE, ignored_comment, SUCCESS);

    assert_contains(&output, r#"files=\"{&quot;chain.rs&quot;:&quot;//! A chain"#);
}

#[test]
fn mistake_in_an_included_scene_gets_its_line_in_the_included_file() {
    let unsolvable = SCENE.replace("button Bob: get", "# get");

    let output = preprocess(&unsolvable, "", ERROR);

    assert_contains(&output, "a.kvs:15:1: ");
}

#[test]
fn mistake_after_an_include_gets_its_line_in_the_unexpanded_chapter() {
    let failing_block = kvs_block("zoo \"../chain.rs\"\nget x expect 1");

    let output = preprocess(SCENE, &failing_block, ERROR);

    assert_contains(&output, "c.md:7:1: expected 1");
}

#[test]
fn element_that_names_a_missing_file_is_an_error() {
    let output = preprocess(SCENE, r#"<kvs-zoo src="none.kvs"></kvs-zoo>"#, ERROR);

    assert_contains(&output, "c.md:5:1: src/none.kvs");
}
