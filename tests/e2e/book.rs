//! Our own book: its links, its scenes, and what readers get without the program.

use std::collections::BTreeSet;

use serde_json::json;

use crate::access::assert_clean;
use crate::embed::{alive, look, until};
use crate::harness::{LAPTOP, NARROW, Page, WIDE, browse, built, site};

const SUMMARY: &str = include_str!("../../book/src/SUMMARY.md");

/// Returns the files of all pages of the book, such as `reference/cli.html`.
fn pages() -> Vec<String> {
    let files = SUMMARY.lines().filter_map(|line| line.split_once("]("));
    files.map(|(_, file)| file.replace(".md)", ".html")).collect()
}

fn chapters() -> Vec<String> {
    pages()
        .into_iter()
        .filter(|page| !page.contains('/') && page != "index.html")
        .collect()
}

fn is_later_part(page: &str) -> bool {
    let link = format!("({})", page.replace(".html", ".md"));
    SUMMARY
        .lines()
        .any(|line| line.starts_with(' ') && line.ends_with(&link))
}

fn html(page: &str) -> String {
    std::fs::read_to_string(built().join("book").join(page)).unwrap_or_else(|error| panic!("{page}: {error}"))
}

fn open(page: &Page, file: &str) {
    page.go(&format!("{}book/{file}", site()));
    page.until(
        "the element is defined",
        "return customElements.get('kvs-zoo') !== undefined",
    );
}

#[test]
fn each_link_leads_to_a_heading_or_to_a_run() {
    let page = browse(WIDE);
    open(&page, "index.html");
    let links = format!(
        "const read = async (address) => {{
             const answer = await fetch(address);
             return answer.ok && new DOMParser().parseFromString(await answer.text(), 'text/html');
         }};
         const broken = [], routes = [];
         return (async () => {{
             for (const file of {}) {{
                 const base = new URL(file, location);
                 for (const link of (await read(base)).querySelectorAll('main a[href], .site a')) {{
                     const to = new URL(link.getAttribute('href'), base);
                     if (to.origin !== location.origin) continue;
                     if (to.pathname === '/index.html') {{ routes.push(to.hash.slice(1)); continue; }}
                     const target = to.pathname === base.pathname ? link.ownerDocument : await read(to);
                     const id = decodeURIComponent(to.hash.slice(1));
                     if (!target || (id && !target.getElementById(id))) broken.push(`${{file}}: ${{to}}`);
                 }}
             }}
             return [broken, routes];
         }})()",
        json!(pages())
    );
    let (broken, routes): (Vec<String>, BTreeSet<String>) =
        serde_json::from_value(page.script(&links)).expect("two lists");
    assert_eq!(broken, [""; 0]);
    let (templates, routes): (Vec<_>, Vec<_>) = routes.into_iter().partition(|it| it.starts_with("workshop"));
    for route in routes.iter().filter(|route| !["", "zoo"].contains(&route.as_str())) {
        let run = format!(
            "return import('../kvs-zoo.js').then(({{ playground }}) => playground())
                 .then((module) => new module.Run({{ run: {} }}).now >= 0)",
            json!(route.trim_start_matches("search/"))
        );
        assert_eq!(page.script(&run), true, "{route}");
    }
    for name in templates.iter().filter_map(|route| route.strip_prefix("workshop/")) {
        page.go(&format!("{}#workshop/{name}", site()));
        page.says(".workbench > header", &format!("{}.rs", name.replace('-', "_")));
    }
}

#[test]
fn the_readers_place_is_kept_after_a_reload_and_after_back() {
    let page = browse(LAPTOP);
    let heading = "[...document.querySelectorAll('main h2')].at(2)";
    let is_in_place = format!("Math.abs({heading}.getBoundingClientRect().top - 200) < 2");
    let has_live_scene = "document.querySelector('kvs-zoo[data-live]') !== null";
    open(&page, "raft-log.html");
    let scroll = format!("scrollBy(0, {heading}.getBoundingClientRect().top - 200)");
    page.until(
        "a scene near the heading runs",
        &format!("{scroll}; return {has_live_scene}"),
    );
    page.script(&scroll);
    page.reload();
    let is_back = format!("return {has_live_scene} && {is_in_place}");
    page.until("the heading is where it was before the reload", &is_back);
    open(&page, "paxos.html");
    page.back();
    page.until("the heading is where it was before the link", &is_back);
}

#[test]
fn a_caption_appears_when_the_task_is_done() {
    let page = browse(LAPTOP);
    open(&page, "raft.html");
    let caption = "document.querySelector('kvs-zoo > p').checkVisibility({ visibilityProperty: true })";
    let show = "document.querySelector('kvs-zoo').shadowRoot.querySelector('[data-testid=scene-show]')";
    page.script("document.querySelector('kvs-zoo').scrollIntoView()");
    page.until("the task is open", &format!("return {show} !== null && !{caption}"));
    page.script(&format!("{show}.click()"));
    page.until("the caption is shown", &format!("return {caption}"));
}

/// A server sends it for addresses at any depth, where no relative address works.
#[test]
fn the_page_for_missing_files_needs_no_other_file() {
    for page in [html("404.html"), html("../404.html")] {
        assert!(
            page.contains("<style>") && !page.contains("stylesheet") && !page.contains(" src="),
            "{page}"
        );
    }
}

#[test]
fn a_puzzle_is_printed_as_its_solved_diagram() {
    let chapter = html("raft-log.html");
    let (_, rest) = chapter.split_once("old_vote.kvs").expect("the scene");
    let (scene, _) = rest.split_once("</kvs-zoo>").expect("its end");
    assert!(scene.contains("Berlin counted a reply of an earlier term"), "{scene}");
}

#[test]
fn each_listing_has_code() {
    for chapter in chapters() {
        // mdBook includes nothing for an anchor that doesn't exist, and says nothing.
        let html = html(&chapter);
        let listings: Vec<_> = html
            .split("<pre")
            .skip(1)
            .filter_map(|rest| rest.split_once("</code>"))
            .collect();
        let is_empty =
            |(listing, _): &(&str, &str)| listing.splitn(3, '>').nth(2).is_none_or(|it| it.trim().is_empty());
        assert!(!listings.is_empty() && !listings.iter().any(is_empty), "{chapter}");
    }
}

/// The sizes of a laptop's and a phone's page.
const SCREENS: [(u32, u32); 2] = [(1366, 768), (390, 700)];

/// Gives pages a size, a virtual clock, and the reader of `reader.js`.
fn prepare_reader(page: &Page, (width, height): (u32, u32)) {
    let source = std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/reader.js")).expect("the reader");
    page.prepare_pages(&source);
    page.resize(width, height);
    if width < height {
        page.with_touch();
    }
}

const ALL_SCENES: &str = ".kvs";

/// Runs a check of `reader.js` on scenes, and moves the mouse for it. A selection such as `two_quorums,raft` has those
/// whose paths contain one of its words. `KVS_SCENES` replaces it.
fn check_scenes(check: &'static str, selection: &str, size: (u32, u32)) {
    let selection = std::env::var("KVS_SCENES").unwrap_or_else(|_| selection.into());
    let page = browse(LAPTOP);
    prepare_reader(&page, size);
    let words: Vec<&str> = selection.split(',').collect();
    let (mut checked, mut findings) = (0, Vec::new());
    let is_selected = |html: &str| html.contains("<kvs-zoo") && words.iter().any(|word| html.contains(word));
    for file in pages().iter().filter(|file| is_selected(&html(file))) {
        open(&page, file);
        page.script(&format!("window.check = reader.{check}({})", json!(words)));
        let (count, found): (usize, Vec<String>) = loop {
            let mut step = page.script("return check.next()");
            if step["done"] == true {
                break serde_json::from_value(step["value"].take()).expect("a number and findings");
            }
            let points: Vec<[f64; 2]> = serde_json::from_value(step["value"].take()).expect("points");
            if !points.is_empty() {
                page.drag(&points);
            }
        };
        checked += count;
        findings.extend(found);
    }
    assert!(checked > 0, "no scene matches `{selection}`");
    assert!(
        findings.is_empty(),
        "in {checked} scenes at {size:?}:\n{}",
        findings.join("\n")
    );
}

#[test]
fn the_tasks_of_one_chapter_are_won_by_clicks() {
    check_scenes("solve", "scenes/quorums/", SCREENS[0]);
}

#[test]
#[ignore = "slow: `scripts/test tasks` runs it"]
fn every_task_is_won_by_clicks_that_are_two_seconds_apart_and_not_by_doing_nothing() {
    check_scenes("solve", ALL_SCENES, SCREENS[0]);
}

#[test]
fn every_stop_of_every_scene_fits_a_laptop_with_all_its_labels() {
    check_scenes("look", ALL_SCENES, SCREENS[0]);
}

#[test]
fn every_stop_of_every_scene_fits_a_phone_with_all_its_labels() {
    check_scenes("look", ALL_SCENES, SCREENS[1]);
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
            open(&page, &chapter);
            // A workbench may reach into the margins of the content, if these show it.
            let fits = "const content = document.querySelector('#mdbook-content');
                const box = getComputedStyle(content).overflowX === 'visible' ? document.body : content;
                return box.scrollWidth <= box.clientWidth";
            let (screens, in_sight, out_of_sight): (f64, bool, bool) =
                serde_json::from_value(page.script("return reader.first()")).expect("three values");
            assert_eq!(
                (in_sight, out_of_sight),
                (true, false),
                "whether {chapter} asks for frames"
            );
            assert_eq!(page.script(fits), true, "{chapter} is too wide");
            if screens > 2.0 {
                findings.push(format!("{chapter} after {screens:.1} screens"));
            }
        }
        assert_eq!(findings, [""; 0], "at {size:?}");
    }
}

#[test]
fn a_chapter_is_accessible_and_prints_a_picture_of_each_scene() {
    let page = browse(NARROW);
    open(&page, "quorums.html");
    page.script("const it = document.querySelector('kvs-zoo'); it.id = 'first'; it.scrollIntoView()");
    alive(&page, "first");
    assert_clean(&page, "a chapter");
    let pictures = "return [...new Set([...document.querySelectorAll('kvs-zoo:not(details *)')]
        .map((it) => it.querySelector('.kvs-story').checkVisibility()))]";
    assert_eq!(
        page.script(pictures),
        json!([false]),
        "they would give away the answers"
    );
    page.on_paper(true);
    assert_eq!(page.script(pictures), json!([true]));
    assert_eq!(look(&page, "first", "find('.scene').checkVisibility()"), false);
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
        open(&page, chapter);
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
            open(&page, chapter);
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

#[test]
fn a_report_goes_to_the_owners_address_with_the_code_and_a_run_that_replays() {
    let page = browse(LAPTOP);
    open(&page, "raft.html");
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
    let leaders_in_report = || {
        look(
            &page,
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
    };
    assert_ne!(leaders_in_report(), 2);
    look(&page, "scene", "find('[data-testid=scene-show]').click()");
    assert_eq!(leaders_in_report(), 2);
}
