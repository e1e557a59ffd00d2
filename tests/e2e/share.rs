//! Publishing a run with the dialogs Share and Embed.

use serde_json::Value;

use crate::harness::run::{ALICE_GETS, now_us, open_run, seek_ms, share_link};
use crate::harness::scene::write_schedule;
use crate::harness::text::{assert_contains, assert_starts_with};
use crate::harness::{Page, WIDE, browse};

const CLOSE_EMBED: &str = "[data-testid=embed] .heading button";

const TWO_PUTS: &str = "zoo local
put x=early expect ok
at 2s
put x=late expect ok";

const DESCRIBE_SVG: &str = "
    const svg = new DOMParser().parseFromString(await blob.text(), 'image/svg+xml').documentElement;
    return {
        name,
        root: svg.localName,
        height: Number(svg.getAttribute('height')),
        hasCluster: svg.querySelector('.cluster') !== null,
        texts: [...svg.querySelectorAll('text')].map((text) => text.textContent),
    }";

const DESCRIBE_PNG: &str = "
    const image = await createImageBitmap(blob);
    const { width, height } = image;
    const canvas = new OffscreenCanvas(width, height).getContext('2d');
    canvas.drawImage(image, 0, 0);
    const pixels = new Uint32Array(canvas.getImageData(0, 0, width, height).data.buffer);
    return { name, type: blob.type, width, height, colors: new Set(pixels).size }";

/// Clicks a button that saves a file. Returns what the script `describe` makes of its `name` and its `blob`.
fn download(page: &Page, button: &str, describe: &str) -> Value {
    let intercept = "window.saved = undefined;
        HTMLAnchorElement.prototype.click = function () {
            window.saved = fetch(this.href).then(async (file) => ({ name: this.download, blob: await file.blob() }));
        }";
    page.script(intercept);
    page.click(&format!("[data-testid={button}]"));
    page.wait_until("a file is saved", "return window.saved !== undefined");
    page.script(&format!(
        "return saved.then(async ({{ name, blob }}) => {{ {describe} }})"
    ))
}

#[test]
fn opening_share_pauses_the_run() {
    let page = browse(WIDE);
    page.visit("raft");
    page.wait_for("[data-testid=play][aria-label^=Pause]");

    page.click("[data-testid=open-share]");
    page.wait_for("[data-testid=play][aria-label^=Play]");
    page.wait_for("[data-testid=link]");
    let paused_at = now_us(&page);
    let link = share_link(&page);

    page.sleep_ms(500);
    assert_eq!(now_us(&page), paused_at);
    assert_eq!(share_link(&page), link);
}

#[test]
fn embed_saves_a_picture_of_all_steps_in_either_format() {
    let page = browse(WIDE);
    open_run(&page, TWO_PUTS);
    page.click("[data-testid=open-embed]");

    let svg = download(&page, "save-svg", DESCRIBE_SVG);
    assert_eq!(svg["name"], "scene.svg");
    assert_eq!(svg["root"], "svg");
    assert_eq!(svg["hasCluster"], true, "the picture lacks the cluster");
    assert_contains(&svg["texts"].to_string(), "early");
    assert_contains(&svg["texts"].to_string(), "late");

    // The PNG has twice the resolution.
    let png = download(&page, "save-png", DESCRIBE_PNG);
    assert_eq!(png["name"], "scene.png");
    assert_eq!(png["type"], "image/png");
    assert_eq!(png["width"], 1440);
    assert_eq!(png["height"], 2.0 * svg["height"].as_f64().unwrap());
    assert!(png["colors"].as_u64().unwrap() > 50, "the picture is blank: {png}");
}

#[test]
fn html_tag_includes_the_run_once_the_user_has_changed_it() {
    let page = browse(WIDE);
    page.visit("primary-backup");
    page.click("[data-testid=open-embed]");
    page.click("[data-testid=embed-zoo]");
    page.wait_for_text(
        "[data-testid=zoo-tag]",
        r#"<kvs-zoo preset="primary-backup"></kvs-zoo>"#,
    );

    page.click(CLOSE_EMBED);
    page.click(ALICE_GETS);
    page.click("[data-testid=open-embed]");
    page.click("[data-testid=embed-zoo]");
    page.wait_for_text(
        "[data-testid=zoo-tag]",
        r#"preset="primary-backup" run="primary-backup?"#,
    );
}

#[test]
fn edited_caption_is_kept_when_the_run_gets_another_step() {
    let page = browse(WIDE);
    page.visit("replicated");
    page.click("[data-testid=heal]");
    page.click("[data-testid=open-embed]");
    page.script("document.querySelector('[data-testid=step-caption]').select()");
    page.type_in("The wall falls.");
    page.click(CLOSE_EMBED);

    page.click(ALICE_GETS);
    page.click("[data-testid=open-embed]");
    page.wait_for("[data-testid=scene-picture]");

    let captions =
        page.strings("return [...document.querySelectorAll('[data-testid=step-caption]')].map(({ value }) => value)");
    let [edited, generated, ..] = captions.as_slice() else {
        panic!("a step is missing: {captions:?}")
    };
    assert_eq!(edited, "The wall falls.");
    assert_starts_with(generated, "Alice sends a read of cart");
}

#[test]
fn edited_caption_survives_a_reload() {
    let page = browse(WIDE);
    page.visit("replicated");
    page.click("[data-testid=heal]");
    page.wait_for_fragment("run=");
    page.click("[data-testid=open-embed]");
    page.script("document.querySelector('[data-testid=step-caption]').select()");
    page.type_in("The wall falls.");

    page.reload();
    page.click("[data-testid=open-embed]");

    page.wait_until(
        "the caption is back",
        "return document.querySelector('[data-testid=step-caption]')?.value === 'The wall falls.'",
    );
}

#[test]
fn each_store_keeps_a_title_of_its_own() {
    let page = browse(WIDE);
    let mut titles = Vec::new();
    for store in ["replicated", "sharded", "replicated"] {
        page.visit(store);
        page.click("[data-testid=open-embed]");
        titles.extend(page.strings("return [document.querySelector('[data-testid=embed] .fields input').value]"));
        page.click("[data-testid=embed] .fields input");
        page.type_in(store);
        page.click(CLOSE_EMBED);
    }

    assert_eq!(titles, ["", "", "replicated"]);
}

#[test]
fn edited_text_is_not_copied_after_a_later_move_until_the_author_chooses() {
    let page = browse(WIDE);
    page.visit("replicated");
    write_schedule(&page, TWO_PUTS);
    assert_eq!(page.count(".preview [data-testid^=copy]:disabled"), 0);
    page.click(CLOSE_EMBED);

    page.click("[data-testid=heal]");
    page.click("[data-testid=open-embed]");
    page.click("[data-testid=embed-text]");

    page.wait_for("[data-testid=text-outdated]");
    assert_eq!(page.count(".preview [data-testid^=copy]:disabled"), 3);
    page.click("[data-testid=keep-text]");
    page.wait_for_count(".preview [data-testid^=copy]:disabled", 0);
    let text = page.string("return document.querySelector('[data-testid=schedule-input]').value");
    assert_eq!(text, TWO_PUTS);
}

#[test]
fn run_that_is_too_long_for_steps_is_refused_and_its_words_are_listed() {
    let page = browse(WIDE);
    page.visit("local");
    page.click("[data-testid=open-embed]");
    page.click("[data-testid=scene-title]");
    page.type_in("My title");
    page.click(CLOSE_EMBED);

    page.visit("local?at=4000s");
    page.click("[data-testid=open-embed]");

    page.wait_for("[data-testid=draft-refused]");
    page.wait_for_text("[data-testid=kept-words]", "My title");
    assert_eq!(page.count("[data-testid=embed] [data-testid^=copy]"), 0);
}

#[test]
fn scene_that_the_preview_refuses_is_not_copied() {
    let page = browse(WIDE);
    page.visit("local");
    write_schedule(&page, TWO_PUTS);
    let clipboard = "{ value: { writeText: async (text) => { window.copied = text; } } }";
    page.script(&format!("Object.defineProperty(navigator, 'clipboard', {clipboard})"));

    // The click comes before the preview has seen the mistake.
    let type_and_copy = "const field = document.querySelector('[data-testid=schedule-input]');
        field.value = 'zoo local\\nsay \"Hi.\"\\nget x expect 1';
        field.dispatchEvent(new InputEvent('input', { bubbles: true }));
        const copy = () => document.querySelector('[data-testid=copy-block]').click();
        return new Promise(requestAnimationFrame).then(copy)";
    page.script(type_and_copy);

    page.wait_for("[data-testid=scene-mistake]");
    assert_eq!(page.script("return window.copied"), Value::Null);
    assert_eq!(page.count(".preview [data-testid^=copy]:disabled"), 3);
}

#[test]
fn run_that_is_too_long_for_a_link_is_offered_as_a_file() {
    let page = browse(WIDE);
    page.visit("local?at=86399s");
    let address = page.address();

    seek_ms(&page, 86_500_000);

    page.wait_for_text("[data-testid=notice]", "A reload would lose the end of this run");
    assert_eq!(page.address(), address);
    page.click("[data-testid=open-share]");
    page.wait_for_text("[data-testid=no-link]", "at most 24 hours");
    let schedule = download(&page, "save-run", "return blob.text()");
    assert_contains(schedule.as_str().unwrap(), "at 86500s");
}

#[test]
fn link_to_a_changed_run_says_so_and_stays_in_the_address() {
    let page = browse(WIDE);

    page.visit("raft?at=2s&fingerprint=1");

    page.wait_for_text("[data-testid=notice]", "This run has changed");
    page.reload();
    page.wait_for_text("[data-testid=notice]", "This run has changed");
}
