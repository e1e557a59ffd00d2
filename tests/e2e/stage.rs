//! Gestures on the *stage*, the picture of the cluster. A stroke across links cuts them, and is drawn as a *wall*.

use serde_json::json;

use crate::harness::run::{cut_links, stroke_across};
use crate::harness::scene::open_scene;
use crate::harness::{NARROW, WIDE, browse, open_empty_store};

/// A task whose solution, in the last line, needs no partition.
const CRASH_TASK: &str = r#"zoo raft
task "Crash it."
goal Berlin down
crash Berlin"#;

/// A task whose solution needs a partition.
const PARTITION_TASK: &str = r#"zoo replicated replicas=2
task "Cut it."
goal Berlin down
cut Berlin | Tokyo"#;

const TASK_WITH_CLOCKS: &str = r#"zoo replicated
show clocks
task "Turn it."
goal Berlin down
crash Berlin"#;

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

#[test]
fn wall_can_be_drawn_with_keys() {
    let page = open_empty_store(WIDE, "raft");
    page.focus("[data-link=Berlin-Tokyo]");

    // `w3w` puts a wall around the third server, Lima.
    page.type_in("w3w");
    page.wait_for("[data-wall]");
    assert_eq!(cut_links(&page), json!(["Berlin-Lima", "Tokyo-Lima"]));

    page.press_with_control('z');
    assert_eq!(cut_links(&page), json!([]), "Ctrl+Z takes the wall back");
}

#[test]
fn swipe_across_links_cuts_them() {
    let page = browse(NARROW);
    page.visit("raft?at=1us");

    page.swipe(&stroke_across(&page, ["Berlin-Tokyo", "Tokyo-Lima"]));
    page.wait_for("[data-wall]");
}

#[test]
fn swipe_from_a_client_to_a_server_connects_them() {
    let page = browse(NARROW);
    page.visit("raft?at=1us");

    page.swipe(&[page.middle("[data-node=Alice] .body"), page.middle("[data-node=Tokyo]")]);
    page.wait_for("[data-link=Tokyo-Alice].up");
}

#[test]
fn vertical_swipe_scrolls_the_page_if_the_task_needs_no_partition() {
    let page = browse(NARROW);
    open_scene(&page, CRASH_TASK);
    page.script("document.body.style.height = '200vh'; scrollTo(0, 0)");

    let [x, y] = page.middle(".stage");
    page.swipe(&[[x, y + 60.0], [x, y + 20.0], [x, y - 20.0], [x, y - 60.0]]);

    page.wait_until("the page scrolls", "return scrollY > 0");
    assert_eq!(cut_links(&page), json!([]));
}

#[test]
fn vertical_swipe_draws_a_wall_if_the_task_needs_a_partition() {
    let page = browse(NARROW);
    open_scene(&page, PARTITION_TASK);
    page.wait_for("[data-stroke] [data-link=Berlin-Tokyo]");

    let [x, y] = page.middle("[data-link=Berlin-Tokyo]");
    page.swipe(&[[x, y + 45.0], [x, y + 15.0], [x, y - 15.0], [x, y - 45.0]]);

    page.wait_for(".scene:not([data-stroke]) [data-wall]");
}

#[test]
fn clock_is_set_back_by_dragging_or_clicking_its_hand() {
    let tokyos_clock = "[data-clock='1']";
    let page = browse(WIDE);
    open_scene(&page, TASK_WITH_CLOCKS);

    // A quarter turn counterclockwise. A full turn is four seconds.
    let [x, y] = page.middle(tokyos_clock);
    page.drag(&[[x, y - 8.0], [x - 30.0, y - 30.0], [x - 50.0, y]]);
    page.wait_for_text("[data-node=Tokyo]", "1 s slow");
    assert_eq!(cut_links(&page), json!([]), "the drag must not draw a wall");

    page.click(tokyos_clock);
    page.wait_for_text("[data-node=Tokyo]", "1.5 s slow");
}
