//! A reader can report a problem with an exercise to the owner of the site.

use serde_json::{Value, json};

use crate::harness::book::{go_to_scene, open_book};
use crate::harness::element::Element;
use crate::harness::text::assert_contains;
use crate::harness::{LAPTOP, Page, browse};

const REPORT_BUTTON: &str = "[data-testid=report]";

/// Sets the owner's address for reports, and keeps the parameters of a report in `window.report` instead of opening it.
const INTERCEPT_REPORTS: &str = "
    const content = 'https://example.org/new?title={title}&body={body}';
    document.head.prepend(Object.assign(document.createElement('meta'), { name: 'kvs-zoo-report', content }));
    window.open = (address) => { window.report = new URL(address).searchParams; return null }";

/// Clicks the button, and returns the body of the report.
fn send_report(page: &Page, scene: &Element<'_>) -> String {
    page.script("window.report = undefined");
    scene.click(REPORT_BUTTON);
    page.wait_until("the report is sent", "return window.report !== undefined");
    page.string("return window.report.get('body')")
}

/// Replays the run in a report, and counts the leaders at its end.
fn count_leaders(page: &Page, report: &str) -> Value {
    let link = report.lines().find_map(|line| line.strip_prefix("Run: "));
    page.script(&format!(
        "return import('../kvs-zoo.js').then(({{ playground }}) => playground()).then(({{ Run }}) => {{
             const servers = new Run({{ run: {} }}).state().nodes.filter((node) => node.isServer);
             return servers.filter((server) => /Leader/.test(JSON.stringify(server))).length;
         }})",
        json!(link.expect("the report has a run"))
    ))
}

#[test]
fn report_reproduces_the_current_state_of_the_exercise() {
    let link_to_code = "raft.html#answer=";
    let page = browse(LAPTOP);
    open_book(&page, "raft.html");
    page.script(INTERCEPT_REPORTS);
    // The goal of this puzzle is to get two leaders.
    let scene = go_to_scene(&page, "two_votes");
    scene.wait_for(REPORT_BUTTON);

    let unsolved = send_report(&page, &scene);
    assert_contains(&unsolved, link_to_code);
    assert_ne!(count_leaders(&page, &unsolved), 2);

    scene.click("[data-testid=scene-show]");
    let solved = send_report(&page, &scene);
    assert_contains(&solved, link_to_code);
    assert_eq!(count_leaders(&page, &solved), 2);
}
