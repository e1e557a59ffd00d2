//! Navigating in the book takes the reader to the right place.

use std::collections::BTreeSet;

use serde_json::json;

use crate::harness::book::{open_book, pages};
use crate::harness::{LAPTOP, Page, WIDE, browse, site};

/// A function that follows all internal links of some pages. It returns the `broken` ones, and as `routes` the
/// fragments of those that lead to the playground.
const FOLLOW_LINKS: &str = "async (files) => {
    const load = async (address) => {
        const response = await fetch(address);
        return response.ok && new DOMParser().parseFromString(await response.text(), 'text/html');
    };
    const broken = [];
    const routes = [];
    for (const file of files) {
        const base = new URL(file, location);
        for (const link of (await load(base)).querySelectorAll('main a[href], .site a')) {
            const to = new URL(link.getAttribute('href'), base);
            if (to.origin !== location.origin) continue;
            if (to.pathname === '/index.html') {
                routes.push(to.hash.slice(1));
                continue;
            }
            const target = to.pathname === base.pathname ? link.ownerDocument : await load(to);
            const id = decodeURIComponent(to.hash.slice(1));
            if (!target || (id && !target.getElementById(id))) broken.push(`${file}: ${to}`);
        }
    }
    return { broken, routes };
}";

/// Returns whether a route describes a run, and not one of the playground's other pages.
fn is_run(route: &str) -> bool {
    !["", "zoo"].contains(&route) && !route.starts_with("workshop")
}

fn can_start_run(page: &Page, route: &str) -> bool {
    let start = format!(
        "return import('../kvs-zoo.js').then(({{ playground }}) => playground())
             .then((module) => new module.Run({{ run: {} }}).now >= 0)",
        json!(route.trim_start_matches("search/"))
    );
    page.script(&start) == true
}

#[test]
fn every_link_has_a_valid_target() {
    let page = browse(WIDE);
    open_book(&page, "index.html");

    let mut links = page.script(&format!("return ({FOLLOW_LINKS})({})", json!(pages())));
    assert_eq!(links["broken"], json!([]));

    let routes: BTreeSet<String> = serde_json::from_value(links["routes"].take()).expect("a list");
    assert!(!routes.is_empty());
    for route in routes.iter().filter(|route| is_run(route)) {
        assert!(can_start_run(&page, route), "{route}");
    }

    for template in routes.iter().filter_map(|route| route.strip_prefix("workshop/")) {
        page.go(&format!("{}#workshop/{template}", site()));
        page.wait_for_text(".workbench > header", &format!("{}.rs", template.replace('-', "_")));
    }
}

#[test]
fn scroll_position_is_restored_when_the_reader_returns() {
    let page = browse(LAPTOP);
    let heading = "[...document.querySelectorAll('main h2')].at(2)";
    let is_in_place = format!("Math.abs({heading}.getBoundingClientRect().top - 200) < 2");
    let has_live_scene = "document.querySelector('kvs-zoo[data-live]') !== null";

    // Put the third heading 200 px below the top, and again once a scene has loaded and may have moved it.
    open_book(&page, "raft-log.html");
    let scroll = format!("scrollBy(0, {heading}.getBoundingClientRect().top - 200)");
    page.wait_until(
        "a scene near the heading runs",
        &format!("{scroll}; return {has_live_scene}"),
    );
    page.script(&scroll);

    page.reload();
    let is_back = format!("return {has_live_scene} && {is_in_place}");
    page.wait_until("the heading is where it was before the reload", &is_back);

    open_book(&page, "paxos.html");
    page.back();
    page.wait_until("the heading is where it was before the link", &is_back);
}
