//! The pages of the book: their links, their listings, and how they are printed.

use std::collections::BTreeSet;

use serde_json::json;

use crate::harness::axe::assert_clean;
use crate::harness::book::{chapters, html, open_book, pages};
use crate::harness::element::{alive, look};
use crate::harness::{LAPTOP, NARROW, Page, WIDE, browse, site};

/// Returns the broken links of all pages, and the address fragments of their links to the playground.
fn follow_links(page: &Page) -> (Vec<String>, BTreeSet<String>) {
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
    serde_json::from_value(page.script(&links)).expect("two lists")
}

#[test]
fn each_link_leads_to_a_heading_or_to_a_run() {
    let page = browse(WIDE);
    open_book(&page, "index.html");

    let (broken, routes) = follow_links(&page);
    assert_eq!(broken, [""; 0]);

    let (templates, routes): (Vec<_>, Vec<_>) = routes.into_iter().partition(|route| route.starts_with("workshop"));
    for route in routes.iter().filter(|route| !["", "zoo"].contains(&route.as_str())) {
        let run = format!(
            "return import('../kvs-zoo.js').then(({{ playground }}) => playground())
                 .then((module) => new module.Run({{ run: {} }}).now >= 0)",
            json!(route.trim_start_matches("search/"))
        );
        assert_eq!(page.script(&run), true, "{route}");
    }

    for name in templates.iter().filter_map(|route| route.strip_prefix("workshop/")) {
        page.go(&format!("{}#workshop/{name}", site()));
        page.says(".workbench > header", &format!("{}.rs", name.replace('-', "_")));
    }
}

#[test]
fn the_readers_place_is_kept_after_a_reload_and_after_back() {
    let page = browse(LAPTOP);
    let heading = "[...document.querySelectorAll('main h2')].at(2)";
    let is_in_place = format!("Math.abs({heading}.getBoundingClientRect().top - 200) < 2");
    let has_live_scene = "document.querySelector('kvs-zoo[data-live]') !== null";
    open_book(&page, "raft-log.html");
    let scroll = format!("scrollBy(0, {heading}.getBoundingClientRect().top - 200)");
    page.until(
        "a scene near the heading runs",
        &format!("{scroll}; return {has_live_scene}"),
    );
    page.script(&scroll);

    page.reload();
    let is_back = format!("return {has_live_scene} && {is_in_place}");
    page.until("the heading is where it was before the reload", &is_back);

    open_book(&page, "paxos.html");
    page.back();
    page.until("the heading is where it was before the link", &is_back);
}

/// A server sends it for addresses at any depth, where no relative address works.
#[test]
fn the_page_for_missing_files_needs_no_other_file() {
    for page in [html("404.html"), html("../404.html")] {
        assert!(page.contains("<style>"), "{page}");
        assert!(!page.contains("stylesheet"), "{page}");
        assert!(!page.contains(" src="), "{page}");
    }
}

#[test]
fn a_puzzle_is_printed_as_its_solved_diagram() {
    let chapter = html("raft-log.html");
    let (_, rest) = chapter.split_once("old_vote.kvs").expect("the scene");
    let (scene, _) = rest.split_once("</kvs-zoo>").expect("its end");
    assert!(scene.contains("Berlin counted a reply of an earlier term"), "{scene}");
}

#[test]
fn each_listing_has_code() {
    for chapter in chapters() {
        // mdBook includes nothing for an anchor that doesn't exist, and says nothing.
        let html = html(&chapter);
        let listings: Vec<_> = html
            .split("<pre")
            .skip(1)
            .filter_map(|rest| rest.split_once("</code>"))
            .collect();

        assert!(!listings.is_empty(), "{chapter} has no listing");
        for (listing, _) in listings {
            // The code follows the tags `<pre>` and `<code>`.
            let code = listing.splitn(3, '>').nth(2).unwrap_or_default();
            assert!(!code.trim().is_empty(), "{chapter} has an empty listing");
        }
    }
}

#[test]
fn a_chapter_is_accessible_and_prints_a_picture_of_each_scene() {
    let page = browse(NARROW);
    open_book(&page, "quorums.html");
    page.script("const it = document.querySelector('kvs-zoo'); it.id = 'first'; it.scrollIntoView()");
    alive(&page, "first");
    assert_clean(&page, "a chapter");

    let pictures = "return [...new Set([...document.querySelectorAll('kvs-zoo:not(details *)')]
        .map((it) => it.querySelector('.kvs-story').checkVisibility()))]";
    assert_eq!(
        page.script(pictures),
        json!([false]),
        "they would give away the answers"
    );

    page.on_paper(true);
    assert_eq!(page.script(pictures), json!([true]));
    assert_eq!(look(&page, "first", "find('.scene').checkVisibility()"), false);
}
