//! Links can be cut and healed without drawing. A partition is shown as a *wall*.

use serde_json::json;

use crate::harness::run::cut_links;
use crate::harness::{Page, WIDE, open_empty_store};

#[test]
fn menu_cuts_one_direction_of_a_link_until_the_key_h_heals_it() {
    let page = open_empty_store(WIDE, "raft");

    page.click("[data-link=Berlin-Tokyo]");
    page.click("[data-testid=backward]");
    page.wait_for("[aria-label*='cut from Tokyo to Berlin only']");

    page.press('h');
    page.wait_until_gone("[aria-label*='cut from Tokyo to Berlin only']");
    assert_eq!(cut_links(&page), json!([]));
}

fn with_a_typed_wall_around_lima() -> Page {
    let page = open_empty_store(WIDE, "raft");
    page.focus("[data-link=Berlin-Tokyo]");

    // `w3w` puts a wall around the third server, Lima.
    page.type_in("w3w");
    page.wait_for("[data-wall]");
    page
}

#[test]
fn typed_wall_cuts_the_links_of_its_server() {
    let page = with_a_typed_wall_around_lima();

    assert_eq!(cut_links(&page), json!(["Berlin-Lima", "Tokyo-Lima"]));
}

#[test]
fn control_z_takes_a_wall_back() {
    let page = with_a_typed_wall_around_lima();

    page.press_with_control('z');

    assert_eq!(cut_links(&page), json!([]));
}
