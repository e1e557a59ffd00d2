//! When the playground's own program crashes, the user gets a notice and a way back to the run.

use serde_json::json;

use crate::harness::element::{csp_violations, open_test_chapter};
use crate::harness::run::{now_us, seek_ms, wait_until_address_is_current};
use crate::harness::text::assert_contains;
use crate::harness::{Page, WIDE, browse, open_empty_store};

const NOTICE: &str = "[data-testid=crash]";

/// Makes the program panic when it shows something new. Browser extensions that change pages, such as translators, do
/// the same.
const BREAK_RENDERING: &str = "Node.prototype.insertBefore = () => { throw new Error('not here'); }";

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
    }";

fn crash_report(page: &Page) -> String {
    page.string("return document.querySelector('[data-testid=crash] textarea').value")
}

fn text_of_nodes(page: &Page) -> String {
    page.string("return document.querySelector('svg.cluster .nodes').textContent")
}

#[test]
fn panic_notice_leads_back_to_the_same_run() {
    let page = open_empty_store(WIDE, "replicated?seed=4");
    page.click("[data-testid=put]");
    seek_ms(&page, 700);
    wait_until_address_is_current(&page);
    let address = page.address();
    let nodes_before = text_of_nodes(&page);

    // Opening a server's menu now panics.
    page.script(BREAK_RENDERING);
    page.click("[data-node=Tokyo]");
    page.wait_for(NOTICE);
    assert_contains(&page.text(NOTICE), "has crashed");
    let report = crash_report(&page);
    assert_contains(&report, "panicked at");
    assert_contains(&report, &address);
    assert_eq!(
        page.script("return document.getElementById('kvs-zoo-page').inert"),
        true,
        "the crashed page still takes input"
    );

    // The link in the notice restores the run, in which the menu works again.
    page.click("[data-testid=crash-again]");
    page.wait_for(":root:not(:has([data-testid=crash])) [data-node]");
    assert_eq!(now_us(&page), 700_000);
    assert_eq!(text_of_nodes(&page), nodes_before);
    page.click("[data-node=Tokyo]");
    page.wait_for("[data-testid=popover]");
}

#[test]
fn panic_replaces_an_embedded_run_with_a_link_to_it() {
    let page = browse(WIDE);
    let element = open_test_chapter(&page);
    element.input("put k=x -> Berlin; run 1s");
    let target_of = |link: &str| format!("decodeURIComponent(find('[data-testid={link}]').href).split('#')[1]");
    let run_link = "decodeURIComponent(run.link)";
    element.wait_until(
        "the input is rendered",
        &format!("{} === {run_link}", target_of("open-page")),
    );
    let link_before = element.eval(run_link);

    page.script(BREAK_RENDERING);
    element.eval("find('[data-node=Bob]').dispatchEvent(new MouseEvent('click', { bubbles: true, composed: true }))");

    element.wait_for(NOTICE);
    assert_eq!(element.eval(&target_of("crash-again")), link_before);
    assert!(!element.has_run(), "scripts can still use the crashed run");
    assert_eq!(csp_violations(&page), json!([]));
}

#[test]
fn page_keeps_working_after_a_worker_crashes() {
    let page = open_empty_store(WIDE, "replicated?seed=4");
    page.click("[data-testid=put]");

    page.script(DAMAGE_WORKERS);
    page.click("[data-testid=search]");
    page.wait_for(NOTICE);
    assert_contains(&page.text(NOTICE), "background worker");
    assert_contains(&crash_report(&page), "in a background worker");

    // Close the notice. Seeking fails unless the run still responds.
    page.script("document.querySelector('[data-testid=crash] button:last-of-type').click()");
    assert_eq!(page.count(NOTICE), 0);
    seek_ms(&page, 900);
}
