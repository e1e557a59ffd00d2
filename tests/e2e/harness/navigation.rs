//! The ways into the site: its front page and its search.

use super::browser::{Screen, browse};
use super::page::Page;
use super::server::site;

/// Opens the front page.
fn home(page: &Page) {
    page.go("about:blank");
    page.go(site());
    page.wait_for(".stores .chip");
}

/// Opens a browser at the front page.
pub(crate) fn open_front_page(screen: Screen) -> Page {
    let page = browse(screen);
    home(&page);
    page
}

pub(crate) const SEARCH_FIELD: &str = "kvs-search input";

/// Types a query, and returns the addresses of its results, from the top of the site.
pub(crate) fn search(page: &Page, query: &str) -> Vec<String> {
    page.fill(SEARCH_FIELD, query);
    page.wait_for("kvs-search a");
    let links = "return [...document.querySelectorAll('kvs-search a')].map((link) => link.pathname + link.hash)";
    serde_json::from_value(page.script(links)).expect("a list")
}
