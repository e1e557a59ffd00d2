//! A reader's progress is kept safely in `localStorage`. A *scene* is an interactive exercise in a chapter.

use serde_json::{Value, json};

use super::{badge_once_answered, book_address, local_storage, press_buttons, scroll_to_scene};
use crate::harness::axe::assert_accessible;
use crate::harness::text::assert_contains;
use crate::harness::{LAPTOP, Page, browse, site};

pub(crate) const STATUS: &str = "#progress [role=status]";

/// Solves the scene `filters` of `disk.html`, which asks for a read of the key `rum`.
fn solve_filters(page: &Page) {
    press_buttons(page, "filters", &["rum"]);
}

/// Fills the storage with progress, a file of the reader, and an entry of another site. Returns all entries.
fn fill_storage(page: &Page) -> Value {
    let entries = json!({
        "kvs-zoo/book(/book/)/solved/scenes/disk/delete.kvs": "true",
        "kvs-zoo/book(/book/)/hole/a/b/code/f": "rule",
        "kvs-zoo/book(/book/)/place": r#"{"file":"disk.html"}"#,
        "kvs-zoo/file/7": "old",
        "other": "site",
    });
    page.script(&format!("localStorage.clear(); Object.assign(localStorage, {entries})"));
    entries
}

/// Exports the progress into the JavaScript variable `exported`.
pub(crate) fn export(page: &Page) {
    page.script("URL.createObjectURL = (blob) => { window.exported = blob; return 'javascript:' }");
    page.click("[name=export]");
}

/// Imports a file whose contents are the value of a JavaScript expression.
pub(crate) fn import(page: &Page, contents: &str) {
    let choose = format!(
        "const picker = document.querySelector('#progress input'), chosen = new DataTransfer();
         document.querySelector('{STATUS}').textContent = '';
         chosen.items.add(new File([{contents}], 'progress.json'));
         picker.files = chosen.files;
         picker.dispatchEvent(new Event('change'))"
    );
    page.script(&choose);
}

/// Returns a JavaScript expression for a progress file that has a valid entry, and then these.
fn file_with(entries: &str) -> String {
    format!("JSON.stringify({{ format: 'kvs-zoo progress 1', entries: [['kvs-zoo/place', ''], {entries}] }})")
}

#[test]
fn reader_resumes_with_the_progress_of_both_tabs() {
    let page = browse(LAPTOP);
    page.go(&book_address("disk.html"));
    let first_tab = page.go_in_new_tab(&book_address("disk.html"));
    press_buttons(&page, "first_flush", &["set tea to 5", "read tea"]);
    page.wait_for_text(".sidebar .active", "1 of 7 solved");

    // In the other tab, give up on one scene and solve another.
    page.show_tab(&first_tab);
    press_buttons(&page, "delete", &["Show me"]);
    assert_eq!(badge_once_answered(&page, "delete"), Value::Null);
    let last_scene = press_buttons(&page, "filters", &["rum"]);
    page.wait_for_text(".sidebar .active", "2 of 7 solved");
    // The browser reports the scrolling with its next frame.
    last_scene.eval("element.scrollIntoView(), new Promise(requestAnimationFrame)");

    // Resume from the front page.
    page.go(site());
    page.wait_for_text("[data-testid=front] .tracks [href$='disk.html']", "2 of 7 solved");
    page.click(".go-on");

    let top = "document.querySelector('[src$=\"/filters.kvs\"][data-live]')?.getBoundingClientRect().top";
    page.wait_until("the last scene is in view", &format!("return Math.abs({top}) < 200"));
    assert_eq!(badge_once_answered(&page, "filters"), "✓ Solved");
    assert_eq!(
        scroll_to_scene(&page, "first_flush").eval("element.dataset.solved"),
        "✓ Solved"
    );
    assert_eq!(page.count(".answer[open]"), 2);
}

#[test]
fn confirmed_start_over_deletes_only_the_progress() {
    let page = browse(LAPTOP);
    page.go(&book_address("index.html"));
    let entries = fill_storage(&page);

    page.script("window.confirm = () => false");
    page.click("[name=start-over]");
    assert_eq!(local_storage(&page), entries, "the reader has declined");

    page.script("window.confirm = () => true");
    page.click("[name=start-over]");
    assert_eq!(
        local_storage(&page),
        json!({ "kvs-zoo/file/7": "old", "other": "site" })
    );
}

#[test]
fn start_over_keeps_what_other_books_have_saved() {
    let page = browse(LAPTOP);
    page.go(&book_address("index.html"));
    let others = json!({
        "kvs-zoo/book(/another/book/)/hole/a/b/code/1": "in a copy of this book",
        "kvs-zoo/guest/hole/a/b/c/code/1": "on another author's page",
        "kvs-zoo/hole/a/b/code/1": "in any book, by an earlier release",
        "kvs-zoo/solved/scenes/disk/delete.kvs": "true",
    });
    page.script(&format!("Object.assign(localStorage, {others})"));
    page.reload();
    page.wait_for_text("#progress li", "1 of 7 solved");

    page.script("window.confirm = () => true");
    page.click("[name=start-over]");

    page.wait_until_gone("#progress li");
    for (key, value) in others.as_object().unwrap() {
        assert_eq!(local_storage(&page)[key], *value, "{key}");
    }
}

#[test]
fn import_restores_an_export_without_overwriting_newer_files() {
    let page = browse(LAPTOP);
    page.go(&book_address("index.html"));
    let mut entries = fill_storage(&page);
    export(&page);
    page.script("window.confirm = () => true");
    page.click("[name=start-over]");
    page.script("localStorage['kvs-zoo/file/7'] = 'new'");

    // The exported file gets the next number, however often it is imported.
    let code = entries
        .as_object_mut()
        .unwrap()
        .remove("kvs-zoo/book(/book/)/hole/a/b/code/f");
    entries["kvs-zoo/hole/a/b/code/f"] = code.unwrap();
    entries["kvs-zoo/file/7"] = "new".into();
    entries["kvs-zoo/file/8"] = "old".into();
    for attempt in ["first", "second"] {
        import(&page, "exported");
        page.wait_for_text(STATUS, "File imported");
        assert_eq!(local_storage(&page), entries, "after the {attempt} import");
    }
    page.wait_for_text("#progress li", "1 of 7 solved");
    assert_accessible(&page, "the imported progress");
}

#[test]
fn import_replaces_no_kind_of_entry() {
    let page = browse(LAPTOP);
    page.go(&book_address("index.html"));
    let names = [
        "hole/a/b/rule",
        "hole/a/b/attack",
        "hole/a/b/code/f",
        "file/7",
        "solved/a",
        "seen/a",
        "setting/a",
        "place",
    ];
    let fill = |value| {
        page.script(&format!(
            "for (const name of {names:?}) localStorage['kvs-zoo/' + name] = '{value}'"
        ))
    };
    fill("imported");
    export(&page);
    fill("own");

    import(&page, "exported");

    page.wait_for_text(STATUS, "File imported");
    let entries = local_storage(&page);
    for name in names {
        assert_eq!(entries[format!("kvs-zoo/{name}")], "own", "{name}");
    }
}

#[test]
fn failed_import_changes_nothing() {
    let page = browse(LAPTOP);
    page.go(&book_address("index.html"));
    let entries = fill_storage(&page);
    export(&page);
    let truncated = "exported.slice(0, 99)";
    let with_foreign_entry = file_with("['other', '']");
    let over_quota = file_with("['kvs-zoo/a', ''], ['kvs-zoo/b', 'x'.repeat(2e7)]");

    for (contents, error) in [
        (truncated, "is damaged"),
        ("'null'", "is damaged"),
        ("`{ \"format\": \"kvs-zoo progress 2\" }`", "a later version"),
        (with_foreign_entry.as_str(), "is damaged"),
        (over_quota.as_str(), "no room"),
    ] {
        import(&page, contents);

        page.wait_for_text(STATUS, error);
        assert_eq!(local_storage(&page), entries, "{contents}");
    }
}

const DAMAGE_STORAGE: &str = r#"Storage.prototype.getItem = (key) => {
    if (!key.startsWith('kvs-zoo/')) return null;
    return key.endsWith('place') ? '{"file":[]}' : '{';
}"#;
const EXHAUST_QUOTA: &str = "Storage.prototype.setItem = () => { throw new DOMException('', 'QuotaExceededError'); }";
const BLOCK_STORAGE: &str = "for (const name of ['localStorage', 'sessionStorage'])
    Object.defineProperty(window, name, { get() { throw Object.assign(new Error(), { name: 'SecurityError' }); } })";

/// Keeps an uncaught error in `window.failure`. Ignores mdBook's sidebar, which throws without a storage, but works.
const RECORD_ERRORS: &str = "addEventListener('error', ({ error }) => {
    if (!error.stack.includes('/toc')) window.failure = error.stack;
})";

/// Opens `disk.html` as a returning reader, after a script has broken the storage.
fn open_chapter_with(fault: &str) -> Page {
    let page = browse(LAPTOP);
    page.prepare_pages(RECORD_ERRORS);
    page.prepare_pages(fault);
    page.go(&book_address("disk.html#go-on"));
    page.reload();
    page
}

#[test]
fn damaged_entries_are_ignored() {
    let page = open_chapter_with(DAMAGE_STORAGE);

    solve_filters(&page);

    let badge = badge_once_answered(&page, "filters").to_string();
    assert!(!badge.contains("can't save"), "{badge}");
    assert_eq!(page.script("return window.failure"), Value::Null);
}

#[test]
fn solved_scene_warns_if_the_storage_is_full() {
    let page = open_chapter_with(EXHAUST_QUOTA);

    solve_filters(&page);

    assert_contains(&badge_once_answered(&page, "filters").to_string(), "can't save");
    assert_eq!(page.script("return window.failure"), Value::Null);
}

#[test]
fn solved_scene_warns_if_the_storage_is_both_damaged_and_full() {
    let page = open_chapter_with(&format!("{DAMAGE_STORAGE}; {EXHAUST_QUOTA}"));

    solve_filters(&page);

    assert_contains(&badge_once_answered(&page, "filters").to_string(), "can't save");
    assert_eq!(page.script("return window.failure"), Value::Null);
}

#[test]
fn solved_scene_warns_if_the_storage_is_blocked() {
    let page = open_chapter_with(BLOCK_STORAGE);

    solve_filters(&page);

    assert_contains(&badge_once_answered(&page, "filters").to_string(), "can't save");
    assert_eq!(page.script("return window.failure"), Value::Null);
}

#[test]
fn export_reports_that_the_storage_is_blocked() {
    let page = browse(LAPTOP);
    page.prepare_pages(BLOCK_STORAGE);
    page.go(&book_address("index.html"));

    page.click("[name=export]");

    page.wait_for_text(STATUS, "Storage is blocked");
}
