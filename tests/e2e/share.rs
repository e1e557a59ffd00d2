//! From a run to a published figure: Share, its pictures, and names.

use fantoccini::key::Key;
use serde_json::{Value, json};

use crate::harness::{Page, WIDE, browse, read_empty};
use crate::{now_us, open_run, seek};

const LINK: &str = "return document.querySelector('[data-testid=link]').value";

#[tokio::test]
async fn the_run_holds_still_when_share_opens() {
    browse(WIDE, |page| {
        Box::pin(async move {
            page.visit("raft").await;
            page.shows("[data-testid=play][aria-label^=Pause]").await;
            page.click("[data-testid=open-share]").await;
            page.shows("[data-testid=play][aria-label^=Play]").await;
            page.shows("[data-testid=link]").await;
            let before = (now_us(&page).await, page.script(LINK).await);
            page.script("return new Promise((done) => setTimeout(done, 500))").await;
            assert_eq!((now_us(&page).await, page.script(LINK).await), before);
        })
    })
    .await;
}

/// Clicks a button that saves a file. Returns what `read` makes of its `name` and its `blob`.
async fn saved(page: &Page, button: &str, read: &str) -> Value {
    let catch = "window.saved = undefined;
        HTMLAnchorElement.prototype.click = function () {
            window.saved = fetch(this.href).then(async (file) => ({ name: this.download, blob: await file.blob() }));
        }";
    page.script(catch).await;
    page.click(&format!("[data-testid={button}]")).await;
    page.until("a file is saved", "return window.saved !== undefined").await;
    page.script(&format!("return saved.then(async ({{ name, blob }}) => {{ {read} }})")).await
}

#[tokio::test]
async fn share_saves_the_moment_as_svg_and_as_png() {
    let svg = "const svg = new DOMParser().parseFromString(await blob.text(), 'image/svg+xml').documentElement;
        const has = (words) => [...svg.querySelectorAll('text')].some((text) => text.textContent.includes(words));
        window.height = Number(svg.getAttribute('height'));
        return [name, svg.localName, svg.querySelector('.cluster') !== null, has('early'), has('late')]";
    let png = "const image = await createImageBitmap(blob);
        const canvas = new OffscreenCanvas(image.width, image.height).getContext('2d');
        canvas.drawImage(image, 0, 0);
        const colors = new Set(new Uint32Array(canvas.getImageData(0, 0, image.width, image.height).data.buffer));
        return [name, blob.type, image.width, image.height === 2 * height, colors.size > 50]";
    browse(WIDE, |page| {
        Box::pin(async move {
            open_run(&page, "zoo local\nput x=early expect ok\nat 2s\nput x=late expect ok").await;
            assert_eq!(saved(&page, "save-svg", svg).await, json!(["run.svg", "svg", true, false, true]));
            seek(&page, 1_000_000).await;
            page.choose("[data-testid=share-pictures]", "figure").await;
            assert_eq!(saved(&page, "save-svg", svg).await, json!(["run.svg", "svg", false, true, false]));
            assert_eq!(saved(&page, "save-png", png).await, json!(["run.png", "image/png", 1440, true, true]));
        })
    })
    .await;
}

#[tokio::test]
async fn a_renamed_node_keeps_its_run_and_its_name_is_shared() {
    read_empty(WIDE, "replicated", |page| {
        Box::pin(async move {
            page.click("[data-testid=put]").await;
            seek(&page, 1_000_000).await;
            page.click("[data-menu='0']").await;
            page.fill("[data-testid=node-name]", &format!("Paris{}", char::from(Key::Enter))).await;
            page.says("[data-node=Paris]", "x=1").await;
            let schedule = "document.querySelector('[data-testid=schedule-text]').textContent";
            page.until("the schedule has the name", &format!("return {schedule}.includes('names R1=Paris')")).await;
            let link = page.script(LINK).await;
            page.go("about:blank").await;
            page.go(link.as_str().expect("a link")).await;
            page.says("[data-node=Paris]", "x=1").await;
        })
    })
    .await;
}
