//! The verdicts on guarantees, the space-time diagram, and the search for violations.

use crate::harness::run::{open_run, seek};
use crate::harness::{Page, WIDE, browse, read, read_empty};

fn verdict(page: &Page, guarantee: &str) -> String {
    let script = format!("return document.querySelector('[data-guarantee=\"{guarantee}\"]').dataset.verdict");
    page.script(&script).as_str().expect("a word").to_owned()
}

/// Breaks a guarantee by hand: after a partition, replicas can't synchronize because anti-entropy and rumors are off.
#[test]
fn a_broken_guarantee_highlights_the_operations_that_prove_it() {
    let page = read_empty(WIDE, "replicated?seed=1");
    assert_eq!(page.text("[data-testid=breaches]"), "Its guarantees hold so far.");

    let schedule = "zoo replicated anti-entropy=off rumors=off\ncut Berlin | Tokyo Lima\nAlice: put k=one -> Berlin\n\
                    Bob: put k=two -> Tokyo\nrun 1s\nheal\nrun 60s\n";
    open_run(&page, schedule);
    page.shows("[data-verdict=breach]");
    assert_eq!(verdict(&page, "Eventually consistent"), "breach");
    assert!(page.text("[data-testid=breaches]").contains("broken."));

    page.click("[data-guarantee='Eventually consistent'] button");
    let pointed = "[...document.querySelectorAll('.own [data-pointed]')].map((it) => it.dataset.operation)";
    page.until(
        "both are marked",
        &format!("return [...new Set({pointed})].sort().join() === '0,1'"),
    );

    // Before the violation, the verdict is different.
    seek(&page, 500_000);
    page.lacks("[data-verdict=breach]");
}

#[test]
fn the_space_time_diagram_goes_to_a_moment() {
    let page = read_empty(WIDE, "replicated?seed=1");
    page.click("[data-testid=put]");
    seek(&page, 1_000_000);
    page.choose("[data-testid=choose-figure]", "time");
    assert_eq!(page.count(".own [data-operation]"), 1);
    assert!(page.count(".own [data-id]") > 3, "messages are drawn");

    // A click on an arrow selects the message and goes to the moment when it was sent.
    page.script(
        "const arrow = document.querySelector('.own [data-id]');
         window.sent = Number(arrow.dataset.go);
         arrow.dispatchEvent(new MouseEvent('click', { bubbles: true }))",
    );
    page.until(
        "the present is there",
        "return Number(document.querySelector('[data-testid=now]').dataset.us) === window.sent",
    );
    page.shows(".message.picked");

    // A drag to the left goes back in time.
    seek(&page, 1_000_000);
    let drag = "const diagram = document.querySelector('.own .figure-box');
        const { left, width } = diagram.getBoundingClientRect();
        for (const [type, part] of [['pointerdown', 0.9], ['pointermove', 0.4]])
            diagram.dispatchEvent(new PointerEvent(type, { bubbles: true, clientX: left + part * width }))";
    page.script(drag);
    page.until(
        "it is earlier",
        "return Number(document.querySelector('[data-testid=now]').dataset.us) < 1000000",
    );
}

/// Raft with local reads gives no linearizability. Even after a stale read, the search looks for one only on request.
#[test]
fn the_search_checks_another_guarantee_only_if_the_reader_names_it() {
    let page = browse(WIDE);
    let schedule = "zoo raft reads=local\nfire Election Berlin\nrun 250ms\nAlice: put x=1 -> Berlin expect ok\n\
                    run 200ms\nisolate Berlin\nrun 2s\n\
                    Alice: put x=2 -> Tokyo expect ok\nBob: get x -> Berlin expect 1\n";
    open_run(&page, schedule);
    let goal = "document.querySelector('[data-testid=search-goal]')";
    page.until("it looks for its own", &format!("return {goal}?.value === ''"));

    let change = "dispatchEvent(new Event('change', { bubbles: true }))";
    page.until(
        "it is named",
        &format!("{goal}.value = 'linearizable'; return {goal}.{change}"),
    );
    page.click("[data-testid=search]");
    page.shows("[data-testid=found]");
    assert!(page.text("[data-testid=found]").starts_with("Linearizable: broken."));
    page.shows("[data-testid=found] .board svg");
}

#[test]
fn a_background_worker_ends_with_the_page_of_the_run_that_it_judges() {
    let page = read(WIDE, "raft");
    let count = "const Original = window.Worker;
         [window.started, window.ended] = [0, 0];
         window.Worker = class extends Original {
             constructor(...values) { super(...values); window.started += 1; }
             postMessage(message) { super.postMessage(message); window.first ??= message; }
             terminate() { super.terminate(); window.ended += 1; }
         };
         return true";
    page.script(count);

    page.click("[data-testid=traffic]");
    page.choose("[data-testid=speed]", "10×");
    page.until("a worker judges the run", "return window.started === 1");
    page.until(
        "it has the compiled program",
        "return window.first instanceof WebAssembly.Module",
    );

    page.click("[data-testid=home]");
    page.until("it has ended", "return window.ended === 1");
}
