//! The page opens what earlier releases have stored, and leaves alone what later ones have.

use serde_json::{Value, json};

use crate::harness::element::open_blank_page;
use crate::harness::run::ALICE_GETS;
use crate::harness::text::assert_starts_with;
use crate::harness::{LAPTOP, Page, WIDE, browse, site};
use crate::progress::holes::wait_for_words;
use crate::progress::storage::{STATUS, export, import};
use crate::progress::{book_address, local_storage, scroll_to_scene};

const RELEASED_LINKS: &str = include_str!("../stored/a2dc00731/links.txt");
const RELEASED_EXPORT: &str = include_str!("../stored/a2dc00731/kvs-zoo-progress.json");
const RELEASED_STORAGE: &str = include_str!("../stored/a2dc00731/browser-storage.json");
const STORAGE_2: &str = include_str!("../stored/storage-2/browser-storage.json");

/// Intact data whose first byte names an encoding that doesn't exist yet.
const LATER_DATA: &str = "-CDXAgA";

fn released_link(name: &str) -> String {
    let mut links = RELEASED_LINKS.lines().filter_map(|line| line.split_once('\t'));
    let (_, link) = links.find(|(other, _)| *other == name).expect(name);
    format!("{}{link}", site())
}

fn fill_storages(page: &Page, sample: &str) {
    open_blank_page(page);
    page.script(&format!(
        "for (const [name, entries] of Object.entries({sample})) Object.assign(window[name], entries)"
    ));
}

fn assert_has_the_readers_work(page: &Page) {
    page.go(&book_address("raft.html"));
    let scene = scroll_to_scene(page, "who_wins");
    wait_for_words(&scene, "// my own words");
    assert_eq!(scene.eval("element.dataset.solved"), "✓ Solved");

    page.go(&format!("{}#workshop", site()));
    page.wait_for_editor_text(".cm-line", "// kept from an earlier release");
}

fn value_of(page: &Page, testid: &str) -> String {
    page.wait_for(&format!("[data-testid={testid}]"));
    page.string(&format!(
        "return document.querySelector('[data-testid={testid}]').value"
    ))
}

#[test]
fn released_links_open() {
    let page = browse(LAPTOP);

    page.go(&released_link("run"));
    page.wait_for_text(".narration", "To commit entry 3, Lima needed");
    page.wait_for_text("[data-testid=caption]", "Alice's write is confirmed.");
    assert_eq!(page.count("[data-testid=notice]"), 0);

    page.go(&released_link("scene"));
    page.wait_for_text("[data-testid=scene]", "First: Tokyo is cut off.");

    page.go(&released_link("workshop"));
    page.wait_for_editor_text(".cm-line", "// kept from an earlier release");

    page.go(&released_link("answer"));
    wait_for_words(&scroll_to_scene(&page, "who_wins"), "// my own words");
}

#[test]
fn released_export_opens() {
    let page = browse(LAPTOP);
    page.go(&book_address("index.html"));

    import(&page, &json!(RELEASED_EXPORT).to_string());

    page.wait_for_text(STATUS, "File imported");
    assert_has_the_readers_work(&page);
}

#[test]
fn export_of_version_1_is_written_as_in_its_sample() {
    let page = browse(LAPTOP);
    page.go(&book_address("index.html"));
    import(&page, &json!(RELEASED_EXPORT).to_string());
    page.wait_for_text(STATUS, "File imported");

    export(&page);

    let sorted = |file: &str| {
        let mut file: Value = serde_json::from_str(file).unwrap();
        file["entries"].as_array_mut().unwrap().sort_by_key(Value::to_string);
        file
    };
    assert_eq!(sorted(&page.string("return exported.text()")), sorted(RELEASED_EXPORT));
}

#[test]
fn released_storage_opens_and_stays_as_it_is() {
    let page = browse(WIDE);
    fill_storages(&page, RELEASED_STORAGE);
    let before = local_storage(&page);

    assert_has_the_readers_work(&page);
    page.visit("local");
    page.click("[data-testid=open-embed]");
    page.click("[data-testid=embed-text]");

    assert_starts_with(&value_of(&page, "schedule-input"), "title \"Three steps\"");
    let after = local_storage(&page);
    for (key, value) in before.as_object().unwrap() {
        assert_eq!(after[key], *value, "{key}");
    }
}

#[test]
fn storage_of_version_2_opens() {
    let page = browse(WIDE);
    fill_storages(&page, STORAGE_2);

    assert_has_the_readers_work(&page);
    page.visit("replicated");
    page.click("[data-testid=heal]");
    page.click("[data-testid=open-embed]");

    assert_eq!(value_of(&page, "scene-title"), "The wall");
    assert_eq!(value_of(&page, "step-caption"), "The wall falls.");
}

#[test]
fn work_of_a_later_version_is_named_and_left_alone() {
    let page = browse(LAPTOP);
    let rule = "kvs-zoo/book(/book/)/hole/small-raft/a-friendly-voter/rule";
    let mark = "kvs-zoo/book(/book/)/solved/scenes/raft/two_votes.kvs";
    let later = json!({ "localStorage": { rule: LATER_DATA, mark: r#"{"stars":3}"# } });
    fill_storages(&page, &later.to_string());
    page.go(&book_address("raft.html"));
    let scene = crate::progress::press_buttons(&page, "two_votes", &["Fix it"]);
    wait_for_words(&scene, "comes from a later version");

    crate::progress::holes::fill_raft_rule_2(&page);

    page.go(&book_address("raft-log.html"));
    wait_for_words(&scroll_to_scene(&page, "long_log"), "your rule 2");
    page.go(&book_address("index.html"));
    page.wait_for_text(STATUS, "a later version");
    page.wait_for_text("#progress li", "1 of");
    for key in [rule, mark] {
        assert_eq!(local_storage(&page)[key], later["localStorage"][key]);
    }
}

#[test]
fn link_of_a_later_version_stays_in_the_history() {
    let page = browse(WIDE);
    page.visit("raft");
    let link = format!("{}#raft?v=4&seed=7", site());
    page.go(&link);
    page.wait_for_text("[data-testid=notice]", "a later version");

    page.click(ALICE_GETS);
    page.wait_for_fragment("v=3");
    page.back();

    page.wait_until(
        "the link is back",
        &format!("return location.href === {}", Value::from(link)),
    );
}
