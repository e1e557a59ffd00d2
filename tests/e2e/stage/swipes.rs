//! What a swipe does on a phone. A partition is drawn as a *wall*.

use serde_json::json;

use crate::harness::run::{cut_links, stroke_across};
use crate::harness::scene::open_scene;
use crate::harness::{NARROW, browse};

/// A store at the very start of its run.
const NEW_RAFT: &str = "raft?at=1us";

/// A task whose solution, in the last line, needs no partition.
const CRASH_TASK: &str = r#"zoo raft
task "Crash it."
goal Berlin down
crash Berlin"#;

/// A task whose solution needs a partition. Its goal stays unmet, so that the task goes on.
const PARTITION_TASK: &str = r#"zoo replicated replicas=2
task "Cut it."
goal Berlin down
cut Berlin | Tokyo"#;

#[test]
fn swipe_across_links_cuts_them() {
    let page = browse(NARROW);
    page.visit(NEW_RAFT);

    page.swipe(&stroke_across(&page, ["Berlin-Tokyo", "Tokyo-Lima"]));

    page.wait_for("[data-wall]");
    assert_eq!(cut_links(&page), json!(["Berlin-Tokyo", "Tokyo-Lima"]));
}

#[test]
fn swipe_from_a_client_to_a_server_connects_them() {
    let page = browse(NARROW);
    page.visit(NEW_RAFT);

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
    // The scene has `data-stroke` for as long as it waits for a wall.
    page.wait_for("[data-stroke] [data-link=Berlin-Tokyo]");

    let [x, y] = page.middle("[data-link=Berlin-Tokyo]");
    page.swipe(&[[x, y + 10.0], [x, y - 20.0], [x, y - 50.0], [x, y - 80.0]]);

    page.wait_for(".scene:not([data-stroke]) [data-wall]");
}
