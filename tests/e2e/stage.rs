//! What a pointer can grab: a stroke across the stage, the hand of a clock, and a spare server at the ring.

use serde_json::json;

use crate::harness::run::{across, cut_links, now_us};
use crate::harness::scene::open_scene;
use crate::harness::{NARROW, WIDE, browse, read_empty};

#[test]
fn a_link_is_cut_one_way_and_keys_put_up_a_wall() {
    let page = read_empty(WIDE, "raft");
    page.click("[data-link=Berlin-Tokyo]");
    page.click("[data-testid=backward]");
    page.shows("[aria-label*='cut from Tokyo to Berlin only']");

    // Heal all links, and put a wall around the third server.
    page.type_in("hw3w");
    page.shows("[data-wall]");
    assert_eq!(cut_links(&page), json!(["Berlin-Lima", "Tokyo-Lima"]));

    page.press_with_control('z');
    assert_eq!(cut_links(&page), json!([]), "Ctrl+Z takes the wall back");
}

#[test]
fn a_finger_draws_in_any_direction_in_the_zoo_and_moves_a_person() {
    let page = browse(NARROW);
    page.visit("raft?at=1us");
    page.swipe(&across(&page, ["Berlin-Tokyo", "Tokyo-Lima"]));
    page.shows("[data-wall]");
    page.swipe(&[page.middle("[data-node=Alice] .body"), page.middle("[data-node=Tokyo]")]);
    page.shows("[data-link=Tokyo-Alice].up");
}

#[test]
fn a_finger_scrolls_past_a_scene() {
    let page = browse(NARROW);
    open_scene(&page, "zoo raft\ntask \"Crash it.\"\ngoal Berlin down\ncrash Berlin");
    page.script("document.body.style.height = '200vh'; scrollTo(0, 0)");

    let [x, y] = page.middle(".stage");
    page.swipe(&[[x, y + 60.0], [x, y + 20.0], [x, y - 20.0], [x, y - 60.0]]);
    page.until("the page scrolls", "return scrollY > 0");
    assert_eq!(cut_links(&page), json!([]));
}

#[test]
fn a_finger_draws_a_steep_partition_where_a_task_needs_one() {
    let page = browse(NARROW);
    open_scene(
        &page,
        "zoo replicated replicas=2\ntask \"Cut it.\"\ngoal Berlin down\ncut Berlin | Tokyo",
    );
    page.shows("[data-stroke] [data-link=Berlin-Tokyo]");
    let [x, y] = page.middle("[data-link=Berlin-Tokyo]");
    page.swipe(&[[x, y + 45.0], [x, y + 15.0], [x, y - 15.0], [x, y - 45.0]]);
    page.shows(".scene:not([data-stroke]) [data-wall]");
}

#[test]
fn time_waits_while_a_menu_is_open() {
    let page = browse(WIDE);
    page.visit("raft");
    page.click(".server[data-id='0']");
    page.shows("[data-testid=popover]");

    let then = now_us(&page);
    page.script("return new Promise((done) => setTimeout(done, 500))");
    assert_eq!(now_us(&page), then);

    page.click("[data-testid=pause-node]");
    let goes_on = format!("return document.querySelector('[data-testid=now]').dataset.us > {then}");
    page.until("time goes on", &goes_on);
}

#[test]
fn the_hand_of_a_clock_can_be_turned_and_clicked() {
    let page = browse(WIDE);
    open_scene(
        &page,
        "zoo replicated\nshow clocks\ntask \"Turn it.\"\ngoal Berlin down\ncrash Berlin",
    );

    // A full turn is four seconds.
    let [x, y] = page.middle("[data-clock='1']");
    page.drag(&[[x, y - 8.0], [x - 30.0, y - 30.0], [x - 50.0, y]]);
    page.says("[data-node=Tokyo]", "1 s slow");
    assert_eq!(cut_links(&page), json!([]), "it is no stroke");

    page.click("[data-clock='1']");
    page.says("[data-node=Tokyo]", "1.5 s slow");
}

#[test]
fn a_spare_server_is_dragged_onto_the_ring() {
    let page = browse(WIDE);
    let scene = "zoo sharded routing=sticky router=ring\nfigure ring\nfill 20\nsettle\n\
                 task \"Add it.\"\ngoal Berlin down\ncrash Berlin";
    open_scene(&page, scene);

    let [x, y] = page.middle("[data-spare]");
    page.drag(&[[x, y], [x + 30.0, y], [x + 90.0, y]]);
    page.says(".own", "keys move");
    page.shows("[data-node=Oslo]:not(.outside)");
}
