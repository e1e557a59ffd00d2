//! `kvs mdbook` turns the `kvs` code blocks of a chapter into scenes: interactive `<kvs-zoo>` elements with a picture.

use std::process::Command;

use serde_json::{Value, json};

use crate::program::{CommandExt, ERROR, SUCCESS, assert_contains, assert_lacks, kvs};

/// Prepares `kvs mdbook` for a book whose nested chapter, `inner.md`, has this text.
fn mdbook(markdown: &str) -> Command {
    let inner = json!({ "Chapter": { "content": markdown, "path": "inner.md", "sub_items": [] } });
    let items = json!(["Separator", { "Chapter": { "content": "", "path": "outer.md", "sub_items": [inner] } }]);
    let mut command = kvs("mdbook");
    command.input(&json!([{ "config": {} }, { "items": items }]).to_string());
    command
}

/// Returns the new text of the chapter.
fn preprocess(markdown: &str) -> String {
    let output = mdbook(markdown).exits_with(SUCCESS).stdout;
    let book: Value = serde_json::from_str(&output).unwrap();
    let outer = book["items"].as_array().unwrap().last().unwrap();
    let inner = &outer["Chapter"]["sub_items"][0];
    inner["Chapter"]["content"].as_str().unwrap().into()
}

#[test]
fn fenced_block_becomes_a_scene_with_its_picture() {
    let markdown = r#"Before
```kvs
say "a < b"

put x=1
```
After"#;

    let html = preprocess(markdown);

    let lines: Vec<&str> = html.lines().collect();
    let ["Before", style, start_tag, picture, "</kvs-zoo>", "", "After", ..] = lines[..] else {
        panic!("unexpected structure:\n{html}")
    };
    assert!(style.starts_with("<style>"), "{style}");
    assert_eq!(
        start_tag,
        r#"<kvs-zoo schedule="say &quot;a &lt; b&quot;&#10;&#10;put x=1&#10;">"#
    );
    assert!(picture.starts_with(r#"<div class="kvs-poster""#), "{picture}");
    assert_contains(&html, "<script ");
}

#[test]
fn still_block_in_a_quotation_becomes_only_a_quoted_picture() {
    let markdown = "\
> ```kvs still
> put x=1
> ```
";

    let html = preprocess(markdown);

    assert_contains(&html, "\n> <div class=\"kvs-poster kvs-still\">");
    assert_lacks(&html, "<kvs-zoo");
}

#[test]
fn scene_in_a_list_item_keeps_the_indentation() {
    let markdown = "\
> 1. ```kvs
>    put x=1
>    ```
> 2. Next
";

    let html = preprocess(markdown);

    assert!(html.starts_with("> 1. <style>"), "{html}");
    assert_contains(&html, "\n>    <kvs-zoo schedule=\"put x=1&#10;\">\n>    <div ");
    assert_contains(&html, "\n>    </kvs-zoo>\n>    \n> 2. Next\n");
}

#[test]
fn blocks_of_other_languages_are_unchanged() {
    let markdown = "\
````markdown
```kvs
nonsense
```
````
```kvsx
```
";

    assert_eq!(preprocess(markdown), markdown);
}

#[test]
fn block_in_indented_code_is_unchanged() {
    let markdown = "
    ```kvs
    nonsense
    ```
";

    assert_eq!(preprocess(markdown), markdown);
}

#[test]
fn block_in_a_comment_is_unchanged() {
    let markdown = "\
<!--
```kvs
nonsense
```
-->
";

    assert_eq!(preprocess(markdown), markdown);
}

#[test]
fn failed_expectation_is_reported_with_its_line_in_the_chapter() {
    let markdown = "\
```kvs
run 1s
```
```kvs
get x expect 1
```";

    let errors = mdbook(markdown).exits_with(ERROR).stderr;

    assert_contains(&errors, "inner.md:5:1: expected 1, found none");
}

#[test]
fn earlier_fence_in_another_construct_does_not_hide_a_block() {
    let failing_block = "\
```kvs
get x expect 1
```
";
    for (construct, before) in [
        ("list item", "1. ```sh\n   echo\n   ```\n\n"),
        ("indented code", "    ```\n\n"),
        ("quotation", "> ```\n\n"),
        ("comment", "<!--\n```\n-->\n"),
    ] {
        let errors = mdbook(&format!("{before}{failing_block}")).exits_with(ERROR).stderr;

        // The `get` is the second line of the block.
        let expected = format!("inner.md:{}:1: expected 1", before.lines().count() + 2);
        assert!(errors.contains(&expected), "{construct}: {errors}");
    }
}
