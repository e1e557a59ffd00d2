//! Crashes of the program and of its workers: users learn about them, and get back to their run.

use serde_json::{Value, json};

use crate::harness::element::{alive, look, until};
use crate::harness::run::{now_us, seek};
use crate::harness::{Page, WIDE, browse, read_empty, site};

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

fn report(page: &Page) -> String {
    let text = page.script("return document.querySelector('[data-testid=crash] textarea').value");
    text.as_str().expect("text").to_owned()
}

#[test]
fn after_a_panic_a_link_opens_the_same_run() {
    let page = read_empty(WIDE, "replicated?seed=4");
    page.click("[data-testid=put]");
    seek(&page, 700_000);
    let follows = "return location.href === document.querySelector('[data-testid=link]').value";
    page.until("the address follows", follows);
    let address = page.address();
    let shown = "return document.querySelector('svg.cluster .nodes').textContent";
    let before = page.script(shown);

    page.script(INTERFERE);
    page.click(".server[data-id='1']");
    page.until("the user is told", IS_TOLD);
    assert!(page.text("[data-testid=crash]").contains("has crashed"));
    let report = report(&page);
    assert!(report.contains("panicked at"), "{report}");
    assert!(report.contains(&address), "{report}");
    assert_eq!(
        page.script("return document.getElementById('kvs-zoo-page').inert"),
        json!(true)
    );

    page.click("[data-testid=crash-again]");
    let is_new = "return document.querySelector('[data-testid=crash]') === null && \
                  document.querySelector('[data-node]') !== null";
    page.until("the page is loaded again", is_new);
    assert_eq!(now_us(&page), 700_000);
    assert_eq!(page.script(shown), before);
    page.click(".server[data-id='1']");
    page.shows("[data-testid=popover]");
}

#[test]
fn after_a_panic_each_embedded_run_has_a_link() {
    let page = browse(WIDE);
    page.go(&format!("{}a/chapter/chapter.html", site()));
    alive(&page, "first");
    page.script("document.getElementById('first').run.input('put k=x -> Berlin; run 1s'); return true");
    let link = "decodeURIComponent(find('[data-testid=open-page]').href).split('#')[1]";
    until(
        &page,
        "first",
        "the link follows",
        &format!("{link} === decodeURIComponent(run.link)"),
    );
    let run = look(&page, "first", "run.link");

    page.script(INTERFERE);
    page.script(
        "document.getElementById('first').shadowRoot.querySelector('[data-node=Bob]').dispatchEvent(new \
                 MouseEvent('click', { bubbles: true, composed: true })); return true",
    );
    until(
        &page,
        "first",
        "the user is told",
        "find('[data-testid=crash]') !== null",
    );
    let again = "decodeURIComponent(find('[data-testid=crash-again]').href).split('#')[1]";
    let run = run.as_str().expect("a link").to_owned();
    assert_eq!(
        look(&page, "first", &format!("{again} === decodeURIComponent({run:?})")),
        json!(true)
    );
    assert_eq!(
        look(&page, "first", "run === undefined"),
        json!(true),
        "scripts can't use it either"
    );
    assert_eq!(
        page.script("return window.violations"),
        json!([]),
        "nothing that a strict page forbids"
    );
}

#[test]
fn after_a_crash_of_a_worker_the_page_goes_on() {
    let page = read_empty(WIDE, "replicated?seed=4");
    page.click("[data-testid=put]");

    page.script(DAMAGE_WORKERS);
    page.click("[data-testid=search]");
    page.until("the user is told", IS_TOLD);
    let text = page.text("[data-testid=crash]");
    assert!(text.contains("background worker"), "{text}");
    assert!(report(&page).contains("in a background worker"));

    page.script("document.querySelector('[data-testid=crash] button:last-of-type').click(); return true");
    assert_eq!(page.script(IS_TOLD), Value::Bool(false), "it can be closed");
    seek(&page, 900_000);
}
