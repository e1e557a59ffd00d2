//! The scenes in the chapters: they load in place, fit the screen, and can be played.

use serde_json::{Value, json};

use crate::harness::book::{
    ALL_SCENES, LAPTOP_PAGE, PHONE_PAGE, SCREENS, chapters, check_scenes, is_later_part, open_book, prepare_reader,
};
use crate::harness::element::{look, until};
use crate::harness::{LAPTOP, NARROW, Page, browse};

#[test]
fn a_caption_appears_when_the_task_is_done() {
    let page = browse(LAPTOP);
    open_book(&page, "raft.html");
    let caption = "document.querySelector('kvs-zoo > p').checkVisibility({ visibilityProperty: true })";
    let show = "document.querySelector('kvs-zoo').shadowRoot.querySelector('[data-testid=scene-show]')";
    page.script("document.querySelector('kvs-zoo').scrollIntoView()");
    page.until("the task is open", &format!("return {show} !== null && !{caption}"));

    page.script(&format!("{show}.click()"));
    page.until("the caption is shown", &format!("return {caption}"));
}

#[test]
fn the_tasks_of_one_chapter_are_won_by_clicks() {
    check_scenes("solve", "scenes/quorums/", LAPTOP_PAGE);
}

#[test]
fn every_stop_of_every_scene_fits_a_laptop_with_all_its_labels() {
    check_scenes("look", ALL_SCENES, LAPTOP_PAGE);
}

#[test]
fn every_stop_of_every_scene_fits_a_phone_with_all_its_labels() {
    check_scenes("look", ALL_SCENES, PHONE_PAGE);
}

#[test]
fn the_failures_of_holes_and_searches_fit_both_screens() {
    for size in SCREENS {
        check_scenes(
            "fail",
            "paxos/which_value,raft/two_votes,disk/comes_back,quorums/all_rules",
            size,
        );
    }
}

#[test]
fn every_chapter_has_a_live_cluster_within_two_screens_which_rests_out_of_sight() {
    for size in SCREENS {
        let page = browse(LAPTOP);
        prepare_reader(&page, size);
        let mut findings = Vec::new();
        // A later part of a chapter may begin with a puzzle or a proof.
        for chapter in chapters().into_iter().filter(|page| !is_later_part(page)) {
            open_book(&page, &chapter);
            // A workbench may reach into the margins of the content, if these show it.
            let fits = "const content = document.querySelector('#mdbook-content');
                const box = getComputedStyle(content).overflowX === 'visible' ? document.body : content;
                return box.scrollWidth <= box.clientWidth";
            let (screens, in_sight, out_of_sight): (f64, bool, bool) =
                serde_json::from_value(page.script("return reader.first()")).expect("three values");
            assert!(in_sight, "{chapter} asks for no frames in sight");
            assert!(!out_of_sight, "{chapter} asks for frames out of sight");
            assert_eq!(page.script(fits), true, "{chapter} is too wide");
            if screens > 2.0 {
                findings.push(format!("{chapter} after {screens:.1} screens"));
            }
        }
        assert_eq!(findings, [""; 0], "at {size:?}");
    }
}

/// Scrolls to a scene of the open chapter, and gives it the ID `scene`.
fn go_to_scene(page: &Page, name: &str) {
    page.script(&format!(
        "const scene = document.querySelector('[src$=\"/{name}.kvs\"]'); scene.id = 'scene'; scene.scrollIntoView()"
    ));
}

#[test]
fn while_the_program_loads_a_scene_shows_its_task_and_its_first_picture_and_no_answer() {
    let page = browse(NARROW);
    page.prepare_pages("WebAssembly.instantiateStreaming = () => new Promise(() => {})");
    for (chapter, name, task) in [
        ("raft-log.html", "long_log", "Make the store lose"),
        ("merge.html", "swap", "Get both replicas"),
    ] {
        open_book(&page, chapter);
        go_to_scene(&page, name);

        let cover = look(&page, "scene", "it.querySelector('.kvs-cover').innerText").to_string();
        assert!(cover.contains(task), "{name} lacks its task: {cover}");
        assert!(cover.contains("Berlin"), "{name} lacks its picture: {cover}");
        let shows_ending = "[...it.querySelectorAll('.kvs-story, :scope > p')]
            .some((ending) => ending.checkVisibility({ visibilityProperty: true }))";
        assert_eq!(look(&page, "scene", shows_ending), false, "{name}");
        assert_eq!(look(&page, "scene", "run === undefined"), true);
    }
}

#[test]
fn a_scene_takes_over_in_the_box_of_its_poster() {
    let page = browse(LAPTOP);
    for (width, height) in SCREENS {
        page.resize(width, height);
        for chapter in ["quorums.html", "shards.html"] {
            open_book(&page, chapter);
            page.script("window.scenes = [...document.querySelectorAll('kvs-zoo:not(details *)')]");

            page.script("return Promise.all(scenes.map((scene) => scene.load())).then(() => true)");
            page.until(
                "all scenes are live",
                "return scenes.every((scene) => scene.shadowRoot.querySelector('.scene'))",
            );

            let misfits = "return scenes.filter((scene) => {
                const live = scene.shadowRoot.querySelector('.scene');
                return live.offsetHeight !== scene.querySelector('.kvs-poster').offsetHeight;
            }).map((scene) => scene.src)";
            assert_eq!(page.script(misfits), json!([]), "at a width of {width}");
        }
    }
}

/// Opens the report of the scene, replays its run, and counts the leaders at its end.
fn leaders_in_report(page: &Page) -> Value {
    look(
        page,
        "scene",
        "(window.report = undefined, find('[data-testid=report]').click())",
    );
    page.until(
        "the report is open",
        "return window.report?.get('body').includes('raft.html#answer=') === true",
    );
    page.script(
        "return import('../kvs-zoo.js').then(({ playground }) => playground()).then(({ Run }) => {
             const [, run] = /^Run: (.*)/m.exec(report.get('body'));
             const servers = new Run({ run }).state().nodes.filter((node) => node.isServer);
             return servers.filter((server) => /Leader/.test(JSON.stringify(server))).length;
         })",
    )
}

#[test]
fn a_report_goes_to_the_owners_address_with_the_code_and_a_run_that_replays() {
    let page = browse(LAPTOP);
    open_book(&page, "raft.html");
    page.script(
        "const content = 'https://example.org/new?title={title}&body={body}';
         document.head.prepend(Object.assign(document.createElement('meta'), { name: 'kvs-zoo-report', content }));
         window.open = (address) => { window.report = new URL(address).searchParams; return null }",
    );
    go_to_scene(&page, "two_votes");
    until(
        &page,
        "scene",
        "it has the link",
        "find('[data-testid=report]') !== null",
    );

    assert_ne!(leaders_in_report(&page), 2);

    look(&page, "scene", "find('[data-testid=scene-show]').click()");
    assert_eq!(leaders_in_report(&page), 2);
}
