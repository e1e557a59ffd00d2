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
