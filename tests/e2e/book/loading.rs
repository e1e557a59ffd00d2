//! Until the program has loaded, a static *poster* stands in for each interactive scene of a chapter.

use serde_json::json;

use crate::harness::book::{PageSize, SCREENS, go_to_scene, open_book};
use crate::harness::{LAPTOP, NARROW, browse};

#[test]
fn poster_shows_the_task_but_not_its_solution() {
    let page = browse(NARROW);
    // The program never loads.
    page.prepare_pages("WebAssembly.instantiateStreaming = () => new Promise(() => {})");

    for (chapter, name, task) in [
        ("raft-log.html", "long_log", "Make the store lose"),
        ("merge.html", "swap", "Get both replicas"),
    ] {
        open_book(&page, chapter);
        let scene = go_to_scene(&page, name);

        let cover = scene.eval("element.querySelector('.kvs-cover').innerText").to_string();
        assert!(cover.contains(task), "{name} lacks its task: {cover}");
        assert!(cover.contains("Berlin"), "{name} lacks its picture: {cover}");

        let shows_solution = "[...element.querySelectorAll('.kvs-story, :scope > p')]
            .some((solution) => solution.checkVisibility({ visibilityProperty: true }))";
        assert_eq!(scene.eval(shows_solution), false, "{name} shows its solution");
        assert!(!scene.has_run(), "{name} has loaded");
    }
}

#[test]
fn tap_on_a_poster_reaches_the_scene_once_that_has_loaded() {
    let page = browse(NARROW);
    let held_program = "const instantiate = WebAssembly.instantiateStreaming;
        const released = new Promise((release) => (window.releaseProgram = release));
        WebAssembly.instantiateStreaming = (...given) => released.then(() => instantiate(...given))";
    page.prepare_pages(held_program);
    open_book(&page, "quorums.html");
    let scene = go_to_scene(&page, "two_quorums");

    // An impatient reader taps twice.
    for _ in 0..2 {
        page.click("#scene .kvs-narrow [data-tap^='Bob:']");
    }
    page.wait_for("#scene .kvs-tapped");
    assert!(!scene.has_run(), "the scene has loaded");
    page.script("releaseProgram()");

    let requests = "document.querySelector('#scene').run?.history().filter(({ client }) => client === 'Bob').length";
    page.wait_until("Bob has sent a request", &format!("return {requests} > 0"));
    assert_eq!(page.script(&format!("return {requests}")), 1);
}

#[test]
fn scene_with_traffic_shows_its_progress_on_the_way_to_its_solution() {
    let page = browse(NARROW);
    open_book(&page, "load.html");
    let scene = go_to_scene(&page, "budget");
    scene.wait_for("[data-testid=scene-show]:enabled");
    scene.wait_for(".scene-panes:not(:has([data-testid=seek-progress]))");
    // The stage is behind the figure, so the note mustn't be a part of it.
    scene.eval(
        "new MutationObserver(() => (window.wasBusy ||= find('[data-testid=seek-progress]:not(.stage *)') !== null))
            .observe(element.shadowRoot, { childList: true, subtree: true })",
    );

    scene.click("[data-testid=scene-show]");

    page.wait_until("the scene has shown its progress", "return window.wasBusy === true");
    scene.wait_until_gone("[data-testid=seek-progress]");
    scene.wait_for_text("[data-testid=scene-head]", "The shop comes back");
}

#[test]
fn scene_can_be_stopped_on_its_way_and_go_on() {
    let page = browse(NARROW);
    open_book(&page, "load.html");
    let scene = go_to_scene(&page, "budget");
    scene.wait_for("[data-testid=scene-show]:enabled");
    scene.wait_for(".scene-panes:not(:has([data-testid=seek-progress]))");
    // A click from outside could come too late on a fast machine.
    scene.eval(
        "new MutationObserver((_, observer) => {
            const stop = find('[data-testid=stop-seek]');
            if (stop) observer.disconnect();
            stop?.click();
        }).observe(element.shadowRoot, { childList: true, subtree: true })",
    );

    scene.click("[data-testid=scene-show]");
    scene.wait_for_text(".travelling", "Stopped on the way");
    scene.click("[data-testid=stop-seek]");

    scene.wait_for_text("[data-testid=scene-head]", "The shop comes back");
}

#[test]
fn loaded_scene_is_as_high_as_its_poster() {
    let page = browse(LAPTOP);
    for PageSize { width, height } in SCREENS {
        page.resize(width, height);
        for chapter in ["quorums.html", "shards.html"] {
            open_book(&page, chapter);
            page.script("window.scenes = [...document.querySelectorAll('kvs-zoo:not(details *)')]");
            assert_ne!(page.script("return scenes.length"), 0, "{chapter} has no scenes");

            page.script("return Promise.all(scenes.map((scene) => scene.load())).then(() => true)");
            page.wait_until(
                "all scenes are live",
                "return scenes.every((scene) => scene.shadowRoot.querySelector('.scene'))",
            );

            let misfits = "return scenes.filter((scene) => {
                const live = scene.shadowRoot.querySelector('.scene');
                return live.offsetHeight !== scene.querySelector('.kvs-poster').offsetHeight;
            }).map((scene) => scene.src)";
            assert_eq!(page.script(misfits), json!([]), "{chapter} at a width of {width}");
        }
    }
}
