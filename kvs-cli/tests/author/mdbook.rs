//! `kvs mdbook` resolves the files to which a chapter or the settings refer.

use serde_json::{Value, json};

use super::{Book, SCENE, STORE};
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
    let book = book
        .with("src/kvs/kvs-zoo.js", "")
        .with("src/deep/tea.kvs", "put cup=tea expect ok");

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

#[test]
fn file_beside_a_nested_chapter_is_embedded_in_its_tag() {
    let output = preprocess(SCENE, r#"<kvs-zoo src="tea.kvs"></kvs-zoo>"#, SUCCESS);

    let files = "{&quot;tea.kvs&quot;:&quot;put cup=tea expect ok&quot;}";
    assert_contains(&output, &format!(r#"<kvs-zoo files=\"{files}\" src=\"tea.kvs\">"#));
}

/// Preprocesses a chapter that has only a tag, with this table `preprocessor.kvs`.
#[track_caller]
fn preprocess_tag(book: &Book, settings: &Value, exit_code: i32) -> String {
    let chapter = json!({ "content": r#"<kvs-zoo src="a.kvs"></kvs-zoo>"#, "path": "c.md", "sub_items": [] });
    let context = json!({ "config": { "preprocessor": { "kvs": settings } } });
    let input = json!([context, { "items": [{ "Chapter": chapter }] }]).to_string();
    book.kvs("mdbook --quick").input(&input).exits_with(exit_code).text()
}

#[test]
fn puzzle_of_a_tag_is_checked() {
    let book = Book::new().with("src/a.kvs", &SCENE.replace("button Bob: get", "# get"));

    let output = preprocess_tag(&book, &json!({ "script": "" }), ERROR);

    assert_contains(&output, "a.kvs:15:1: ");
}

#[test]
fn default_script_is_loaded_from_the_book() {
    let book = Book::new().with("src/kvs/kvs-zoo.js", "");

    let output = preprocess_tag(&book, &json!({}), SUCCESS);

    assert_contains(&output, r#"import(new URL(\"kvs/kvs-zoo.js\""#);
}

#[test]
fn book_without_the_script_is_told_how_to_get_it() {
    let output = preprocess_tag(&Book::new(), &json!({}), ERROR);

    assert_contains(&output, "`npx kvs-zoo copy src/kvs`");
}

#[test]
fn mistyped_setting_is_refused() {
    let output = preprocess_tag(&Book::new(), &json!({ "scirpt": "" }), ERROR);

    assert_contains(&output, "unknown field `scirpt`");
}

#[test]
fn settings_are_read_under_any_name() {
    let chapter = json!({ "content": r#"<kvs-zoo src="a.kvs"></kvs-zoo>"#, "path": "c.md", "sub_items": [] });
    for (name, command) in [
        ("kvs-zoo", "kvs mdbook"),
        ("scenes", "cargo run -- mdbook"),
        ("kvs-zoo", "./scenes.sh"),
    ] {
        let tables = json!({
            "admonish": { "command": "mdbook-admonish", "assets_version": "3.0.0" },
            name: { "command": command, "script": "far/away.js" },
        });
        let input = json!([{ "config": { "preprocessor": tables } }, { "items": [{ "Chapter": chapter }] }]);
        let book = Book::new();

        let output = book.kvs("mdbook --quick").input(&input.to_string()).exits_with(SUCCESS);

        assert_contains(&output.text(), r#"import(new URL(\"far/away.js\""#);
    }
}

#[test]
fn mistyped_anchor_of_an_include_is_an_error() {
    let scene = "# ANCHOR: story\nput x=1 expect ok\n# ANCHOR_END: story";

    let output = preprocess(scene, &kvs_block("{{#include ../a.kvs:stroy}}"), ERROR);

    assert_contains(&output, "c.md:6:1: ../a.kvs has no line with `ANCHOR: stroy`");
}

#[test]
fn path_of_two_different_files_is_an_error() {
    let book = Book::new().with("src/deep/a.kvs", "put cup=tea expect ok");
    let chapter = json!({ "content": r#"<kvs-zoo src="a.kvs"></kvs-zoo>"#, "path": "deep/c.md", "sub_items": [] });
    let input = json!([{}, { "items": [{ "Chapter": chapter }] }]).to_string();

    let output = book.kvs("mdbook").input(&input).exits_with(ERROR).text();

    assert_contains(&output, "a.kvs could be src/a.kvs or src/deep/a.kvs");
}

/// Builds a book whose chapter has the scene `src/a.kvs`, in a folder that keeps its cache from build to build.
#[track_caller]
fn build(book: &Book, scene: &str, flags: &str, exit_code: i32) {
    let context = json!({ "root": ".", "config": { "preprocessor": { "kvs": { "after": ["links"], "script": "" } } } });
    let items = json!([{ "Chapter": { "content": kvs_block(scene), "source_path": "c.md", "sub_items": [] } }]);
    let input = json!([context, { "items": items }]).to_string();
    book.kvs(&format!("mdbook {flags}")).input(&input).exits_with(exit_code);
}

#[test]
fn rebuild_checks_a_scene_that_has_changed_or_failed() {
    let book = Book::new();
    build(&book, SCENE, "--quick", SUCCESS);
    build(&book, SCENE, "--quick", SUCCESS);
    let unsolvable = SCENE.replace("button Bob: get", "# get");

    build(&book, &unsolvable, "--quick", ERROR);
    build(&book, &unsolvable, "--quick", ERROR);
}

#[test]
fn rebuild_checks_a_suggestion_that_has_changed() {
    let book = Book::new();
    build(&book, SCENE, "--runs 10", SUCCESS);

    let mislabeled = SCENE.replacen("suggestion wrong", "suggestion right", 1);

    build(&book, &mislabeled, "--runs 10", ERROR);
}

#[test]
fn quick_pass_does_not_count_for_a_full_build() {
    let book = Book::new();
    let mislabeled = SCENE.replacen("suggestion wrong", "suggestion right", 1);
    build(&book, &mislabeled, "--quick", SUCCESS);

    build(&book, &mislabeled, "--runs 10", ERROR);
}

#[test]
fn rebuild_checks_a_scene_whose_store_has_changed() {
    let book = Book::new();
    build(&book, SCENE, "--runs 10", SUCCESS);

    let takes_every_copy = STORE.replace("if self.takes(version)", "if self.takes(version) || true");
    let book = book.with("src/chain.rs", &takes_every_copy);

    build(&book, SCENE, "--runs 10", ERROR);
}
