//! Accessibility: axe-core's findings on every screen, announcements for screen readers, and the printed page.

use serde_json::{Value, json};

use crate::harness::{NARROW, Page, WIDE, browse, read, read_empty, site};
use crate::scenes::{STORY, TASK, phase};
use crate::{open_scene, pause};

/// The findings of axe-core that are serious or critical.
async fn findings(page: &Page) -> Vec<String> {
    let file = std::env::var("KVS_ZOO_AXE").expect("KVS_ZOO_AXE says where axe-core is; `scripts/test e2e` sets it");
    let axe = std::fs::read_to_string(&file).unwrap_or_else(|error| panic!("{file}: {error}"));
    page.script(&axe).await;
    // The visible text of a node is its content. Its label begins with its name and describes the content in sentences.
    // That's intended, and so it is for a message, whose label names its kind, sender and receiver.
    let began = "window.found = null;
                 const isNamed = ({ element: { dataset, ariaLabel } }) => dataset.message
                     ? / from .+ to /.test(ariaLabel) : dataset.node && ariaLabel.startsWith(dataset.node + ',');
                 axe.run(document, { resultTypes: ['violations'], elementRef: true }).then(({ violations }) => {
                     const left = violations.map(({ id, impact, help, nodes }) => ({ id, impact, help,
                         nodes: id === 'label-content-name-mismatch' ? nodes.filter((node) => !isNamed(node)) : nodes }));
                     window.found = left.filter(({ impact, nodes }) => nodes.length && (impact === 'serious' || impact === 'critical')).map(
                         ({ id, help, nodes }) => `${id}: ${help}: ${nodes.slice(0, 3).map(({ html }) => html).join(' ')}`);
                 });
                 return true";
    page.script(began).await;
    page.until("axe-core is done", "return window.found !== null").await;
    let Value::Array(found) = page.script("return window.found").await else { panic!("axe-core said nothing") };
    found.iter().map(|each| each.as_str().unwrap_or_default().to_owned()).collect()
}

pub(crate) async fn assert_clean(page: &Page, screen: &str) {
    let found = findings(page).await;
    assert!(found.is_empty(), "{screen}: {found:#?}");
}

/// Sends a put and executes three events, so that the picture has messages in flight.
async fn in_trouble(page: &Page) {
    page.until("the run is shown", "return document.querySelector('[data-testid=open-requests]') !== null").await;
    page.open_drawers().await;
    // The user's own store begins with a challenge that has another request.
    page.click("[data-testid=put], [data-testid=send-value]").await;
    for _ in 0..3 {
        page.click("[data-testid=step]").await;
    }
}

#[tokio::test]
async fn axe_finds_nothing_serious_on_any_store() {
    read(WIDE, "replicated", |page| {
        Box::pin(async move {
            let stores = "return [...document.querySelectorAll('[data-store]')].map((it) => it.dataset.store)";
            let Value::Array(stores) = page.script(stores).await else { panic!("there are stores") };
            assert!(stores.len() >= 11, "every store can be chosen: {stores:?}");
            for store in stores.iter().filter_map(Value::as_str) {
                page.script(&format!("document.querySelector('[data-store={store}]').click()")).await;
                page.shows(&format!("[data-shown={store}]")).await;
                in_trouble(&page).await;
                assert_clean(&page, store).await;
            }
        })
    })
    .await;
}

/// Pages as they open, each with a selector that shows that it has loaded.
const PAGES: [(&str, &str); 3] = [("zoo", ".overview"), ("", ".stores .chip"), ("compare", "svg.cluster")];

/// Opens these pages, and scenes at each kind of stop. Runs a script in each, and then axe-core.
async fn assert_other_pages_clean(page: &Page, script: &str) {
    let check = async |what: &str| {
        page.script(script).await;
        assert_clean(page, what).await;
    };
    for (fragment, there) in PAGES {
        page.go(&format!("{}?{fragment}#{fragment}", site())).await;
        page.shows(there).await;
        check(&format!("#{fragment}")).await;
    }
    open_scene(page, STORY).await;
    phase(page, "asking").await;
    check("a question").await;
    page.click("[data-testid=scene-answer]").await;
    phase(page, "end").await;
    check("its reasons").await;
    open_scene(page, TASK).await;
    page.click("[data-testid=scene-show]").await;
    page.shows("[data-success]").await;
    check("a task that is done").await;
}

#[tokio::test]
async fn axe_finds_nothing_serious_on_any_other_page() {
    for is_dark in [false, true] {
        browse(WIDE, move |page| {
            Box::pin(async move {
                if is_dark {
                    page.in_the_dark().await;
                }
                assert_other_pages_clean(&page, "").await;
            })
        })
        .await;
    }
}

#[tokio::test]
async fn axe_finds_nothing_serious_in_what_opens_and_in_the_dark() {
    for (screen, is_dark) in [(WIDE, true), (NARROW, false)] {
        read_empty(screen, "replicated", move |page| {
            Box::pin(async move {
                if is_dark {
                    page.in_the_dark().await;
                }
                in_trouble(&page).await;
                for dialog in ["options", "schedule", "help"] {
                    page.click(&format!("[data-testid=open-{dialog}]")).await;
                    assert_clean(&page, dialog).await;
                    page.click(&format!("[data-testid=open-{dialog}]")).await;
                }
                page.click("[data-menu='0']").await;
                assert_clean(&page, "the menu of a server").await;
                page.click("[data-testid=isolate]").await;
                crate::crash(&page, 2).await;
                assert_clean(&page, "a partition and a crash").await;
            })
        })
        .await;
    }
}

#[tokio::test]
async fn buttons_and_links_can_be_read_under_the_pointer() {
    // There is only one pointer, so a class takes the place of `:hover`. Both have the same weight in a selector.
    let hover = "const change = (rule) => {
                     if (rule.selectorText) rule.selectorText = rule.selectorText.replaceAll(':hover', '.hovered');
                     [...rule.cssRules ?? []].forEach(change);
                 };
                 [...document.styleSheets].forEach(change);
                 document.querySelectorAll('a, button').forEach(({ classList }) => classList.add('hovered'));";
    for is_dark in [false, true] {
        browse(WIDE, move |page| {
            Box::pin(async move {
                if is_dark {
                    page.in_the_dark().await;
                }
                assert_other_pages_clean(&page, hover).await;
            })
        })
        .await;
    }
}

#[tokio::test]
async fn key_events_are_announced_and_the_whole_log_is_printed() {
    read(WIDE, "replicated?seed=1&at=1us", |page| {
        Box::pin(async move {
            page.click("[data-testid=put]").await;
            let said = "return document.querySelector('[data-testid=said]').innerText";
            page.until("it is said aloud", &format!("{said}.includes('Alice calls put x=1.')")).await;
            page.until("the answer, too", &format!("{said}.includes('Alice returns')")).await;
            pause(&page).await;

            let log = page.text("[data-testid=log]").await;
            assert!(log.contains("Alice calls put x=1.") && !log.contains("receives"), "{log}");
            page.choose("[data-testid=log-filter]", "Every message").await;
            page.until(
                "every message",
                "return document.querySelector('[data-testid=log]').innerText.includes('receives')",
            )
            .await;

            page.on_paper(true).await;
            let height = "const list = document.querySelector('[data-testid=log]'); return list.scrollHeight <= \
                          list.clientHeight";
            assert_eq!(page.script(height).await, json!(true), "paper does not scroll");
            let shown = "return ['.transport', '.share', '.operations'].every(
                             (part) => document.querySelector(part).offsetParent === null)
                             && document.querySelector('svg.cluster').getBoundingClientRect().height > 100";
            assert_eq!(page.script(shown).await, json!(true), "buttons are of no use on paper");
            page.on_paper(false).await;
        })
    })
    .await;
}

/// The layout shift since the page was opened (browsers advise to stay below 0.1), and the elements that moved.
async fn jumped(page: &Page) -> (f64, String) {
    let script = "const observer = new PerformanceObserver(() => {});
                  observer.observe({ type: 'layout-shift', buffered: true });
                  const moved = observer.takeRecords().filter(({ hadRecentInput }) => !hadRecentInput);
                  const name = ({ node, previousRect: from, currentRect: to }) =>
                      `${node?.className?.baseVal ?? node?.className ?? node?.nodeName} from ${from.y} (${from.height} high) to ${to.y} (${to.height})`;
                  return [moved.reduce((sum, { value }) => sum + value, 0), moved.flatMap(({ sources }) => sources.map(name)).join('; ')]";
    let moved = page.script(script).await;
    (moved[0].as_f64().expect("a number"), moved[1].to_string())
}

#[tokio::test]
async fn the_layout_does_not_shift_while_a_page_loads() {
    let pages = [
        ("", "document.querySelector('.stores .chip') !== null"),
        ("replicated", "document.querySelector('[data-node]') !== null"),
        ("raft", "document.querySelector('[data-node]') !== null"),
        ("compare", "document.querySelector('[data-testid=compare]')?.dataset.ready === 'true'"),
    ];
    for screen in [WIDE, NARROW] {
        browse(screen, move |page| {
            Box::pin(async move {
                for (fragment, is_there) in pages {
                    page.go("about:blank").await;
                    page.go(&format!("{}#{fragment}", site())).await;
                    page.until("the page is there", &format!("return {is_there}")).await;
                    let (jumped, elements) = jumped(&page).await;
                    assert!(jumped < 0.01, "#{fragment} at {} pixels: {jumped}: {elements}", screen.width);
                }
            })
        })
        .await;
    }
}
