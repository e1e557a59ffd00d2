//! A section that has moved to another page is still found by an old link, and by a reader who has stopped there.

use serde_json::json;

use crate::harness::{LAPTOP, Page, browse};
use crate::progress::book_address;

fn wait_for_the_moved_section(page: &Page) {
    let address = json!(book_address("merge-lattices.html#counting"));
    page.wait_until("the section is open", &format!("return location.href === {address}"));
}

#[test]
fn old_link_leads_to_the_new_page() {
    let page = browse(LAPTOP);

    page.go(&book_address("merge.html#counting"));

    wait_for_the_moved_section(&page);
}

#[test]
fn reader_goes_on_at_the_new_page() {
    let place = json!({ "file": "merge.html", "id": "counting", "section": "Counting", "offset": 0, "top": 80 });
    let page = browse(LAPTOP);
    page.go(&book_address("index.html"));
    page.script(&format!(
        "localStorage['kvs-zoo/book(/book/)/place'] = JSON.stringify({place})"
    ));

    page.go(&book_address("merge.html#go-on"));

    wait_for_the_moved_section(&page);
}
