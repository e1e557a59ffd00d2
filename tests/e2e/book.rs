//! Our own book: its links, figures and buttons, its search, and what readers get without the program.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use crate::access::assert_clean;
use crate::embed::{alive, look, until};
use crate::harness::{NARROW, Page, WIDE, browse, built, site};

/// Returns the files of all pages of the book, such as `reference/cli.html`.
fn pages() -> Vec<String> {
    let files = include_str!("../../book/src/SUMMARY.md").lines().filter_map(|line| line.split_once("]("));
    files.map(|(_, file)| file.replace(".md)", ".html")).collect()
}

fn chapters() -> Vec<String> {
    pages().into_iter().filter(|page| !page.contains('/') && page != "index.html").collect()
}

fn html(page: &str) -> String {
    std::fs::read_to_string(built().join("book").join(page)).unwrap_or_else(|error| panic!("{page}: {error}"))
}

async fn open(page: &Page, file: &str) {
    page.go(&format!("{}book/{file}", site())).await;
    page.until("the element is defined", "return customElements.get('kvs-zoo') !== undefined").await;
}

#[tokio::test]
async fn each_link_leads_to_a_heading_or_to_a_run() {
    browse(WIDE, |page| {
        Box::pin(async move {
            open(&page, "index.html").await;
            let links = format!(
                "const read = async (address) => {{
                     const answer = await fetch(address);
                     return answer.ok && new DOMParser().parseFromString(await answer.text(), 'text/html');
                 }};
                 const broken = [], routes = [];
                 return (async () => {{
                     for (const file of {}) {{
                         const base = new URL(file, location);
                         for (const link of (await read(base)).querySelectorAll('main a[href], .site a')) {{
                             const to = new URL(link.getAttribute('href'), base);
                             if (to.origin !== location.origin) continue;
                             if (to.pathname === '/index.html') {{ routes.push(to.hash.slice(1)); continue; }}
                             const target = to.pathname === base.pathname ? link.ownerDocument : await read(to);
                             const id = decodeURIComponent(to.hash.slice(1));
                             if (!target || (id && !target.getElementById(id))) broken.push(`${{file}}: ${{to}}`);
                         }}
                     }}
                     return [broken, routes];
                 }})()",
                json!(pages())
            );
            let (broken, routes): (Vec<String>, BTreeSet<String>) =
                serde_json::from_value(page.script(&links).await).expect("two lists");
            assert_eq!(broken, [""; 0]);
            let lessons = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../../book/lessons");
            for route in routes.iter().filter(|route| !["", "levels", "lessons", "compare"].contains(&route.as_str())) {
                let file = match route.split_once('/') {
                    Some(("lesson", name)) => format!("{name}.kvs"),
                    Some(("level", name)) => format!("levels/{name}.kvs"),
                    _ => {
                        let run = format!(
                            "return import('../kvs-zoo.js').then(({{ playground }}) => playground())
                                 .then(({{ Run }}) => new Run({{ run: {} }}).now >= 0)",
                            json!(route)
                        );
                        assert_eq!(page.script(&run).await, true, "{route}");
                        continue;
                    }
                };
                assert!(lessons.join(file).exists(), "{route}");
            }
        })
    })
    .await;
}

/// A server sends it for addresses at any depth, where no relative address works.
#[test]
fn the_page_for_missing_files_needs_no_other_file() {
    for page in [html("404.html"), html("../404.html")] {
        assert!(page.contains("<style>") && !page.contains("stylesheet") && !page.contains(" src="), "{page}");
    }
}

#[test]
fn each_lesson_is_in_a_chapter() {
    let text: String = chapters().iter().map(|chapter| html(chapter)).collect();
    let names = include_str!("../../book/lessons/order.txt").lines();
    let names = names.filter(|line| !line.is_empty() && !line.starts_with('#'));
    let missing = names.filter(|name| !text.contains(&format!("lesson=\"{name}\"")));
    assert_eq!(missing.filter(|name| !text.contains(&format!("#lesson/{name}\""))).collect::<Vec<_>>(), [""; 0]);
}

#[test]
fn each_listing_has_code() {
    for chapter in chapters() {
        // mdBook includes nothing for an anchor that doesn't exist, and says nothing.
        let listings: Vec<_> = html(&chapter).split("<pre").skip(1).map(|rest| rest.find("</code>")).collect();
        assert!(!listings.is_empty() && listings.iter().all(|length| *length > Some(60)), "{chapter}: {listings:?}");
    }
}

#[tokio::test]
async fn each_figure_fits_a_phone_and_each_button_changes_its_run() {
    browse(NARROW, |page| {
        Box::pin(async move {
            for file in chapters().into_iter().chain(["index.html", "reference/figures.html"].map(String::from)) {
                open(&page, &file).await;
                let name = "return [...document.querySelectorAll('kvs-zoo')].map((it, n) => it.id ||= `figure${n}`)";
                let ids: Vec<String> = serde_json::from_value(page.script(name).await).expect("names");
                assert!(!ids.is_empty(), "{file}");
                for id in ids {
                    look(&page, &id, "it.load().then(() => it.scrollIntoView())").await;
                    alive(&page, &id).await;
                }
                let press =
                    "const runs = () => [...document.querySelectorAll('kvs-zoo')].map(it => it.run.link).join();
                     const press = async (button, state) => {
                         button.click();
                         while (button.ariaPressed !== state && !button.dataset.kvsTrouble)
                             await new Promise(done => setTimeout(done));
                         return runs();
                     };
                     return (async () => {
                         const failed = [];
                         for (const button of document.querySelectorAll('[data-kvs-options]')) {
                             const before = runs(), on = await press(button, 'true');
                             const off = await press(button, 'false');
                             if (on === before || off !== before) failed.push(button.outerHTML);
                         }
                         return failed;
                     })()";
                assert_eq!(page.script(press).await, json!([]), "{file}");
                let fits = "const { scrollWidth, clientWidth } = document.querySelector('#mdbook-content');
                    return scrollWidth <= clientWidth";
                assert_eq!(page.script(fits).await, true, "{file}");
            }
        })
    })
    .await;
}

#[tokio::test]
async fn a_chapter_loads_the_program_when_a_figure_comes_near_and_its_slider_goes_back() {
    browse(NARROW, |page| {
        Box::pin(async move {
            open(&page, "merge.html").await;
            let has_program = "return performance.getEntriesByType('resource').some(it => it.name.endsWith('.wasm'))";
            assert_eq!(page.script(has_program).await, false);
            page.script("const it = document.querySelector('kvs-zoo'); it.id = 'cart'; it.scrollIntoView()").await;
            until(&page, "cart", "the run is at its end", "find('.sheet')?.textContent.includes('eggs') === true")
                .await;
            let drag = "(find('.slider input').value = 0, find('.slider input').dispatchEvent(new Event('input')))";
            look(&page, "cart", drag).await;
            until(&page, "cart", "it is at its start", "!find('.sheet').textContent.includes('eggs')").await;
            look(&page, "cart", "find('.slider button').click()").await;
            until(&page, "cart", "it plays", "find('.sheet').textContent.includes('eggs')").await;
            assert_clean(&page, "a chapter").await;
        })
    })
    .await;
}

#[tokio::test]
async fn the_search_of_the_front_page_finds_the_terms_of_the_book() {
    browse(WIDE, |page| {
        Box::pin(async move {
            for (term, chapter) in [
                ("fsync", "one-server"),
                ("CAP", "copies"),
                ("vector clock", "merge"),
                ("consistent hashing", "shards"),
                ("sloppy quorum", "quorums"),
                ("fencing token", "consensus"),
                ("two-phase commit", "transactions"),
                ("metastable", "load"),
            ] {
                page.go(site()).await;
                page.until("it can be used", "return document.querySelector('[data-testid=find]') !== null").await;
                page.fill("[data-testid=find]", term).await;
                page.click("[data-testid=search-book]").await;
                let first = "return [...document.querySelectorAll('#mdbook-searchresults a')].slice(0, 3)";
                page.until(term, &format!("{first}.length > 0")).await;
                let found = page.script(&format!("{first}.map(it => it.pathname)")).await;
                let wanted = Value::from(format!("/book/{chapter}.html"));
                assert!(found.as_array().is_some_and(|found| found.contains(&wanted)), "{term}: {found}");
            }
        })
    })
    .await;
}
