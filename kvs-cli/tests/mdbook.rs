//! `kvs mdbook` turns the `kvs` blocks of a chapter into scenes.

use serde_json::{Value, json};

use crate::program::{CommandExt, Printed, kvs};

/// Preprocesses a book whose inner chapter has this text. Returns the new text, or the error.
fn preprocess(markdown: &str) -> Result<String, String> {
    let inner = json!({ "Chapter": { "content": markdown, "path": "inner.md", "sub_items": [] } });
    let items = json!(["Separator", { "Chapter": { "content": "", "path": "outer.md", "sub_items": [inner] } }]);
    let input = json!([{ "config": {} }, { "items": items }]).to_string();
    let output = kvs("mdbook").input(&input).output().unwrap();
    if !output.status.success() {
        return Err(Printed::from(output).stderr);
    }
    let book: Value = serde_json::from_slice(&output.stdout).unwrap();
    Ok(book["items"][1]["Chapter"]["sub_items"][0]["Chapter"]["content"]
        .as_str()
        .unwrap()
        .into())
}

#[test]
fn fenced_block_becomes_a_scene_with_its_picture() {
    let html = preprocess("Before\n```kvs\nsay \"a < b\"\n\nput x=1\n```\nAfter").unwrap();

    let lines: Vec<&str> = html.lines().collect();
    assert_eq!(lines[0], "Before");
    assert!(lines[1].starts_with("<style>"), "{html}");
    assert_eq!(
        lines[2],
        "<kvs-zoo schedule=\"say &quot;a &lt; b&quot;&#10;&#10;put x=1&#10;\">"
    );
    assert!(lines[3].starts_with("<div class=\"kvs-poster\""), "{html}");
    assert_eq!(lines[4..7], ["</kvs-zoo>", "", "After"]);
    assert!(html.contains("<script "), "{html}");
}

#[test]
fn a_still_in_a_quotation_stays_in_it_and_has_no_element() {
    let html = preprocess("> ```kvs still\n> put x=1\n> ```\n").unwrap();

    assert!(html.contains("\n> <div class=\"kvs-poster kvs-still\">"), "{html}");
    assert!(!html.contains("<kvs-zoo"), "{html}");
}

#[test]
fn other_blocks_stay() {
    let quoted = "````markdown\n```kvs\nnonsense\n```\n````\n```kvsx\n```\n";
    assert_eq!(preprocess(quoted).unwrap(), quoted);
}

#[test]
fn wrong_block_fails_with_its_line() {
    let error = preprocess("```kvs\nrun 1s\n```\n```kvs\nget x expect 1\n```").unwrap_err();
    assert!(error.contains("inner.md:5:1: expected 1, found none"), "{error}");
}

#[test]
fn blocks_are_found_wherever_markdown_has_them() {
    let wrong = "```kvs\nget x expect 1\n```\n";
    for before in [
        "1. ```sh\n   echo\n   ```\n\n",
        "    ```\n\n",
        "> ```\n\n",
        "<!--\n```\n-->\n",
    ] {
        let error = preprocess(&format!("{before}{wrong}")).unwrap_err();
        // The `get` is the second line of the block.
        let line = before.lines().count() + 2;
        assert!(
            error.contains(&format!("inner.md:{line}:1: expected 1")),
            "{before}: {error}"
        );
    }
}

#[test]
fn indented_code_and_comments_have_no_blocks() {
    for no_block in [
        "    ```kvs\n    nonsense\n    ```\n",
        "<!--\n```kvs\nnonsense\n```\n-->\n",
    ] {
        assert_eq!(preprocess(no_block).unwrap(), no_block);
    }
}

#[test]
fn block_in_a_list_item_stays_in_it() {
    let item = preprocess("> 1. ```kvs\n>    put x=1\n>    ```\n> 2. Next\n").unwrap();
    assert!(item.starts_with("> 1. <style>"), "{item}");
    assert!(
        item.contains("\n>    <kvs-zoo schedule=\"put x=1&#10;\">\n>    <div "),
        "{item}"
    );
    assert!(item.contains("\n>    </kvs-zoo>\n>    \n> 2. Next\n"), "{item}");
}
