//! `kvs draw` and `kvs mdbook`.

use std::io::Write;
use std::process::{Command, Stdio};

use serde_json::{Value, json};

use crate::KVS;

const STORY: &str = r#"figure time
hide R3
say "First step."
C1: put x=1 -> R1  expect ok
note R1 "early"
say "Second step."
run 1s
note R2 "late"
fix values=lww
C1: put x=fixed -> R1  expect ok
"#;

/// Returns the exit code, the output and the errors.
fn kvs(arguments: &str, input: &str) -> (i32, String, String) {
    let mut command = Command::new(KVS);
    command
        .args(arguments.split(' '))
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    let mut child = command.spawn().expect("kvs runs");
    child.stdin.take().unwrap().write_all(input.as_bytes()).unwrap();
    let output = child.wait_with_output().unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    (output.status.code().unwrap(), text(output.stdout), text(output.stderr))
}

fn draw(options: &str, schedule: &str) -> String {
    let (code, svg, errors) = kvs(format!("draw - {options}").trim_end(), schedule);
    assert_eq!(code, 0, "{errors}\n{schedule}");
    svg
}

#[test]
fn picture_has_the_direction_and_the_names_of_the_page() {
    let stage = draw("--show stage --at end", STORY);
    assert!(stage.contains(">Berlin<") && stage.contains(">late<"));
    assert!(!stage.contains(">Lima<") && !stage.contains(">early<") && !stage.contains("data-figure=\"time\""));
    let figure = draw("--width 375", STORY);
    assert!(figure.contains("viewBox=\"0 0 375 ") && figure.contains("data-figure=\"time\""));
    assert!(!figure.contains("class=\"cluster"));
    let both = draw("--show stage,time", STORY);
    assert!(both.contains("class=\"cluster") && both.contains("data-figure=\"time\""));
}

#[test]
fn moments_and_parts_can_be_chosen() {
    assert!(!draw("--show stage --at 500ms", STORY).contains(">late<"));
    assert!(draw("--part 2", STORY).contains("x=fixed") && !draw("", STORY).contains("x=fixed"));
    let steps = draw("--show stage --steps", STORY);
    let places = [">First step.<", ">early<", ">Second step.<", ">late<"].map(|text| steps.find(text).expect(text));
    assert!(places.is_sorted());
    // The stage shows only the present, and the diagram the whole story.
    assert!(draw("--show stage", STORY) == steps && !draw("", STORY).contains(">First step.<"));
}

#[test]
fn wrong_schedule_gives_no_picture() {
    let (code, svg, errors) = kvs("draw -", "get x expect 1");
    assert_eq!((code, &*svg), (1, ""));
    assert!(errors.contains("line 1: expected 1, found none"), "{errors}");
    assert_eq!(kvs("draw - --part 2", "run 1s").0, 2);
}

/// Preprocesses a book whose inner chapter has this text. Returns the new text, or the error.
fn preprocess(markdown: &str) -> Result<String, String> {
    let inner = json!({ "Chapter": { "content": markdown, "path": "inner.md", "sub_items": [] } });
    let items = json!(["Separator", { "Chapter": { "content": "", "path": "outer.md", "sub_items": [inner] } }]);
    let (code, book, errors) = kvs("mdbook", &json!([{ "config": {} }, { "items": items }]).to_string());
    if code != 0 {
        return Err(errors);
    }
    let book: Value = serde_json::from_str(&book).unwrap();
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
fn other_blocks_stay_and_wrong_ones_fail() {
    let quoted = "````markdown\n```kvs\nnonsense\n```\n````\n```kvsx\n```\n";
    assert_eq!(preprocess(quoted).unwrap(), quoted);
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
        assert!(
            error.contains(&format!("inner.md:{}:1: expected 1", before.lines().count() + 2)),
            "{before}: {error}"
        );
    }
    for no_block in [
        "    ```kvs\n    nonsense\n    ```\n",
        "<!--\n```kvs\nnonsense\n```\n-->\n",
    ] {
        assert_eq!(preprocess(no_block).unwrap(), no_block);
    }
    let item = preprocess("> 1. ```kvs\n>    put x=1\n>    ```\n> 2. Next\n").unwrap();
    assert!(item.starts_with("> 1. <style>"), "{item}");
    assert!(
        item.contains("\n>    <kvs-zoo schedule=\"put x=1&#10;\">\n>    <div "),
        "{item}"
    );
    assert!(item.contains("\n>    </kvs-zoo>\n>    \n> 2. Next\n"), "{item}");
}

#[test]
fn hunt_reads_a_schedule_from_standard_input() {
    let (code, found, errors) = kvs("hunt - --guarantee linearizable", "zoo gossip replicas=2\n");
    assert!(code == 1 && found.contains("replicas=2"), "{found}{errors}");
}

#[test]
fn control_characters_are_drawn_as_escapes() {
    for (code_point, character) in [("1", '\u{1}'), ("1b", '\u{1b}'), ("ffff", '\u{ffff}')] {
        let schedule = format!("zoo gossip replicas=2\nput k=\"a\\u{{{code_point}}}b\"\nrun 200ms\n");
        let (code, svg, errors) = kvs("draw - --show stage,time", &schedule);
        assert_eq!(code, 0, "{errors}");
        assert!(
            !svg.contains(character) && svg.contains(&format!("a\\u{{{code_point}}}b")),
            "{svg}"
        );
    }
}

#[test]
fn store_lists_its_messages_and_timers() {
    let (_, text, _) = kvs("stores raft", "");
    assert!(
        text.contains("\n  RequestVote ") && text.contains("\n  Election, ") && !text.contains("Handoff"),
        "{text}"
    );
}
