//! From a run to a published figure: Share, Embed, and their pictures.

use serde_json::{Value, json};

use crate::harness::run::{now_us, open_run};
use crate::harness::{Page, WIDE, browse};

const LINK: &str = "return document.querySelector('[data-testid=link]').value";

#[test]
fn the_run_holds_still_when_share_opens() {
    let page = browse(WIDE);
    page.visit("raft");
    page.shows("[data-testid=play][aria-label^=Pause]");
    page.click("[data-testid=open-share]");
    page.shows("[data-testid=play][aria-label^=Play]");
    page.shows("[data-testid=link]");
    let then = now_us(&page);
    let link = page.script(LINK);

    page.script("return new Promise((done) => setTimeout(done, 500))");

    assert_eq!(now_us(&page), then);
    assert_eq!(page.script(LINK), link);
}

/// Clicks a button that saves a file. Returns what `read` makes of its `name` and its `blob`.
fn saved(page: &Page, button: &str, read: &str) -> Value {
    let catch = "window.saved = undefined;
        HTMLAnchorElement.prototype.click = function () {
            window.saved = fetch(this.href).then(async (file) => ({ name: this.download, blob: await file.blob() }));
        }";
    page.script(catch);
    page.click(&format!("[data-testid={button}]"));
    page.until("a file is saved", "return window.saved !== undefined");
    page.script(&format!("return saved.then(async ({{ name, blob }}) => {{ {read} }})"))
}

#[test]
fn embed_saves_the_steps_as_svg_and_as_png() {
    let svg = "const svg = new DOMParser().parseFromString(await blob.text(), 'image/svg+xml').documentElement;
        const has = (words) => [...svg.querySelectorAll('text')].some((text) => text.textContent.includes(words));
        window.height = Number(svg.getAttribute('height'));
        return { name, root: svg.localName, hasCluster: svg.querySelector('.cluster') !== null,
            values: ['early', 'late'].filter(has) }";
    let png = "const image = await createImageBitmap(blob);
        const canvas = new OffscreenCanvas(image.width, image.height).getContext('2d');
        canvas.drawImage(image, 0, 0);
        const colors = new Set(new Uint32Array(canvas.getImageData(0, 0, image.width, image.height).data.buffer));
        return { name, type: blob.type, width: image.width,
            isTwiceAsHigh: image.height === 2 * height, hasColors: colors.size > 50 }";
    let page = browse(WIDE);
    open_run(&page, "zoo local\nput x=early expect ok\nat 2s\nput x=late expect ok");
    page.click("[data-testid=open-embed]");

    assert_eq!(
        saved(&page, "save-svg", svg),
        json!({ "name": "scene.svg", "root": "svg", "hasCluster": true, "values": ["early", "late"] })
    );
    assert_eq!(
        saved(&page, "save-png", png),
        json!({ "name": "scene.png", "type": "image/png", "width": 1440, "isTwiceAsHigh": true, "hasColors": true })
    );
}

#[test]
fn embed_gives_the_tag_of_the_zoo_with_its_run() {
    let page = browse(WIDE);
    page.visit("primary-backup");
    page.click("[data-testid=open-embed]");
    page.click("[data-testid=embed-zoo]");
    page.says(
        "[data-testid=zoo-tag]",
        r#"<kvs-zoo preset="primary-backup"></kvs-zoo>"#,
    );

    page.click("[data-testid=embed] .heading button");
    page.click("[data-button='1']");
    page.click("[data-testid=open-embed]");
    page.click("[data-testid=embed-zoo]");
    page.says(
        "[data-testid=zoo-tag]",
        r#"preset="primary-backup" run="primary-backup?"#,
    );
}

#[test]
fn a_caption_is_kept_while_the_author_plays_on() {
    let page = browse(WIDE);
    page.visit("replicated");
    page.click("[data-testid=heal]");
    page.click("[data-testid=open-embed]");
    page.script("document.querySelector('[data-testid=step-caption]').select()");
    page.type_in("The wall falls.");
    page.click("[data-testid=embed] .heading button");

    page.click("[data-button='1']");
    page.click("[data-testid=open-embed]");
    page.shows("[data-testid=scene-picture]");
    let captions = "return [...document.querySelectorAll('[data-testid=step-caption]')].map((field) => field.value)";
    let captions = page.script(captions);
    assert_eq!(captions[0], "The wall falls.");
    assert!(
        captions[1]
            .as_str()
            .is_some_and(|text| text.starts_with("Alice sends `get cart`")),
        "{captions}"
    );
}
