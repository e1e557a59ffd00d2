//! `kvs mdbook` turns the `kvs` code blocks of a chapter into scenes: interactive `<kvs-zoo>` elements with a picture.

use std::process::Command;

use serde_json::{Value, json};

use crate::program::{CommandExt, ERROR, SUCCESS, assert_contains, assert_lacks, kvs};

/// Prepares `kvs mdbook` for a book whose nested chapter, `inner.md`, has this text.
fn mdbook(markdown: &str) -> Command {
    let inner = json!({ "Chapter": { "content": markdown, "path": "inner.md", "sub_items": [] } });
    let items = json!(["Separator", { "Chapter": { "content": "", "path": "outer.md", "sub_items": [inner] } }]);
    let config = json!({ "preprocessor": { "kvs": { "after": ["links"], "script": "kvs/kvs-zoo.js" } } });
    let mut command = kvs("mdbook");
    command.input(&json!([{ "config": config }, { "items": items }]).to_string());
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

#[test]
fn book_of_mdbook_0_4_is_played() {
    let chapter = json!({ "content": "```kvs\nget cup expect tea\n```", "path": "tea.md", "sub_items": [] });
    let book = json!({ "sections": [{ "Chapter": chapter }], "__non_exhaustive": null });

    let output = kvs("mdbook").input(&json!([{}, book]).to_string()).exits_with(ERROR);

    assert_contains(&output.stderr, "tea.md:2:1: expected tea, found none");
}

#[test]
fn book_of_an_unknown_shape_is_refused() {
    let output = kvs("mdbook").input(r#"[{}, { "parts": [] }]"#).exits_with(ERROR);

    assert_contains(&output.stderr, "use mdBook 0.4 or 0.5");
}

#[test]
fn build_says_how_many_blocks_and_tags_it_has_played() {
    let markdown = r#"
```KVS
put x=1
```

<kvs-zoo store="raft"></kvs-zoo> and <kvs-zoo preset="local"></kvs-zoo>

<kvs-zoo src="https://example.org/far.kvs"></kvs-zoo>
"#;

    let errors = mdbook(markdown).exits_with(SUCCESS).stderr;

    assert_contains(
        &errors,
        "inner.md:8:1: https://example.org/far.kvs isn't a file of this book",
    );
    assert_contains(&errors, "blocks played: 1; tags played: 2; tags not played: 1");
}

#[test]
fn mistake_in_a_tag_fails_the_build() {
    for (tag, cause) in [
        (r#"<kvs-zoo store="rafft"></kvs-zoo>"#, "`rafft`"),
        (r#"<kvs-zoo stroe="raft"></kvs-zoo>"#, "did you mean `store`?"),
        (r#"<kvs-zo store="raft"></kvs-zo>"#, "did you mean `<kvs-zoo>`?"),
        (
            "<kvs-zoo>\n\nzoo raft\nget x expect 2\n\n</kvs-zoo>",
            "between the tags is a caption",
        ),
        (r#"<kvs-zoo theme="drak"></kvs-zoo>"#, "`light` or `dark`, not `drak`"),
        (r#"<KVS-ZOO seed=many></KVS-ZOO>"#, "`seed` must be a whole number"),
        (
            r#"<kvs-zoo schedule="get x expect 1"></kvs-zoo>"#,
            "expected 1, found none",
        ),
        (r#"<kvs-zoo seed="1" seed="2"></kvs-zoo>"#, "the same attribute twice"),
        (r#"<kvs-zoo store="raft" />"#, "no `</kvs-zoo>`"),
        (r#"<kvs-zoo store="raft></kvs-zoo>"#, "check its quotes"),
    ] {
        let errors = mdbook(&format!("Before\n\n{tag}\n\nAfter")).exits_with(ERROR).stderr;

        assert!(
            errors.contains("inner.md:3:1: ") && errors.contains(cause),
            "{tag}: {errors}"
        );
    }
}

#[test]
fn tag_in_code_is_unchanged() {
    let markdown = "`<kvs-zoo stroe>` or \\<kvs-zoo>\n\n```html\n<kvs-zoo stroe>\n```\n";

    assert_eq!(preprocess(markdown), markdown);
}
