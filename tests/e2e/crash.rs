//! Crashes of the program and of its workers: users learn about them, and get back to their run.

use serde_json::{Value, json};

use crate::embed::{alive, look, until};
use crate::harness::{Page, WIDE, browse, read_empty, site};
use crate::{now_us, seek};

/// Makes the program panic when it shows something new. Browser extensions that change pages, such as translators, do
/// the same.
const INTERFERE: &str = "Node.prototype.insertBefore = () => { throw new Error('not here'); }; return true";

/// Damages the memory of the next background workers before they get their first task, so that their program fails.
const DAMAGE_WORKERS: &str = "
    window.Worker = class extends Worker {
        constructor(script, options) {
            const program = JSON.stringify(new URL(script.replace('_worker', ''), location.href).href);
            const source = `
                import init, { serve } from ${program};
                onmessage = async ({ data: module_or_path }) => {
                    const { memory } = await init({ module_or_path });
                    serve(self);
                    new Uint8Array(memory.buffer).fill(255);
                };`;
            super(URL.createObjectURL(new Blob([source], { type: 'text/javascript' })), options);
        }
    }; return true";

const IS_TOLD: &str = "return document.querySelector('[data-testid=crash]') !== null";

async fn report(page: &Page) -> String {
    let text = page.script("return document.querySelector('[data-testid=crash] textarea').value").await;
    text.as_str().expect("text").to_owned()
}

#[tokio::test]
async fn after_a_panic_a_link_opens_the_same_run() {
    read_empty(WIDE, "replicated?seed=4", |page| {
        Box::pin(async move {
            page.click("[data-testid=put]").await;
            seek(&page, 700_000).await;
            let follows = "return location.href === document.querySelector('[data-testid=link]').value";
            page.until("the address follows", follows).await;
            let address = page.address().await;
            let shown = "return document.querySelector('svg.cluster').textContent";
            let before = page.script(shown).await;

            page.script(INTERFERE).await;
            page.click("[data-menu='1']").await;
            page.until("the user is told", IS_TOLD).await;
            assert!(page.text("[data-testid=crash]").await.contains("has crashed"));
            let report = report(&page).await;
            assert!(report.contains("panicked at") && report.contains(&address), "{report}");
            assert_eq!(page.script("return document.getElementById('kvs-zoo-page').inert").await, json!(true));

            page.click("[data-testid=crash-again]").await;
            let is_new = "return document.querySelector('[data-testid=crash]') === null && \
                          document.querySelector('[data-node]') !== null";
            page.until("the page is loaded again", is_new).await;
            assert_eq!((now_us(&page).await, page.script(shown).await), (700_000, before));
            page.click("[data-menu='1']").await;
            page.until("it works", "return document.querySelector('[data-testid=popover]') !== null").await;
        })
    })
    .await;
}

#[tokio::test]
async fn after_a_panic_each_embedded_run_has_a_link() {
    browse(WIDE, |page| {
        Box::pin(async move {
            page.go(&format!("{}a/chapter/chapter.html", site())).await;
            alive(&page, "first").await;
            page.script("document.getElementById('first').run.input('put k=x -> Berlin; run 1s'); return true").await;
            let link = "decodeURIComponent(find('[data-testid=open-page]').href).split('#')[1]";
            until(&page, "first", "the link follows", &format!("{link} === decodeURIComponent(run.link)")).await;
            let run = look(&page, "first", "run.link").await;

            page.script(INTERFERE).await;
            page.script(
                "document.getElementById('first').shadowRoot.querySelector('[data-node=Bob]').dispatchEvent(new \
                         MouseEvent('click', { bubbles: true, composed: true })); return true",
            )
            .await;
            until(&page, "first", "the user is told", "find('[data-testid=crash]') !== null").await;
            let again = "decodeURIComponent(find('[data-testid=crash-again]').href).split('#')[1]";
            let run = run.as_str().expect("a link").to_owned();
            assert_eq!(look(&page, "first", &format!("{again} === decodeURIComponent({run:?})")).await, json!(true));
            assert_eq!(look(&page, "first", "run === undefined").await, json!(true), "scripts can't use it either");
            assert_eq!(page.script("return window.violations").await, json!([]), "nothing that a strict page forbids");
        })
    })
    .await;
}

#[tokio::test]
async fn after_a_crash_of_a_worker_the_page_goes_on() {
    read_empty(WIDE, "replicated?seed=4", |page| {
        Box::pin(async move {
            page.click("[data-testid=put]").await;
            page.script(DAMAGE_WORKERS).await;
            page.click("[data-testid=search]").await;
            page.until("the user is told", IS_TOLD).await;
            let text = page.text("[data-testid=crash]").await;
            assert!(text.contains("background worker"), "{text}");
            assert!(report(&page).await.contains("in a background worker"));
            page.script("document.querySelector('[data-testid=crash] button:last-of-type').click(); return true").await;
            assert_eq!(page.script(IS_TOLD).await, Value::Bool(false), "it can be closed");
            seek(&page, 900_000).await;
        })
    })
    .await;
}
