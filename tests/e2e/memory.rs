//! The book's memory: solved scenes, folded answers, the reader's place, and the file that has them all.

use serde_json::{Value, json};

use crate::harness::axe::assert_clean;
use crate::harness::element::{look, until};
use crate::harness::{LAPTOP, Page, browse, site};

const STATUS: &str = "#progress [role=status]";

fn address(file: &str) -> String {
    format!("{}book/{file}", site())
}

/// Scrolls to a scene, whose name becomes its ID.
fn reach(page: &Page, scene: &str) {
    page.script(&format!(
        "document.querySelector('[src$=\"/{scene}.kvs\"]').id = '{scene}'"
    ));
    // The page holds its place after a reload, until the reader acts.
    page.script("dispatchEvent(new Event('wheel'))");
    until(page, scene, "the scene runs", "it.scrollIntoView(), run !== undefined");
}

/// Presses the buttons with these labels.
fn play(page: &Page, scene: &str, labels: &[&str]) {
    reach(page, scene);
    for label in labels {
        let buttons = "[...it.shadowRoot.querySelectorAll('button:enabled, [role=button]')]";
        let button = format!(
            "{buttons}.find((button) => button.textContent.trim() === {})",
            json!(label)
        );
        let click = "new MouseEvent('click', { bubbles: true, composed: true })";
        until(
            page,
            scene,
            label,
            &format!("{button}?.dispatchEvent({click}) !== undefined"),
        );
    }
}

/// Replaces the text of a scene's hole.
fn write(page: &Page, scene: &str, code: &str) {
    let content = "find('kvs-editor')?.shadowRoot?.querySelector('.cm-content:has(.hole)')";
    reach(page, scene);
    until(page, scene, "the editor is open", &format!("!!{content}"));

    look(page, scene, &format!("{content}.focus()"));
    page.press_with_control('a');
    page.type_in(code);
    let has_code = format!("{content}.textContent.includes({})", json!(code));
    until(page, scene, "the editor has the code", &has_code);
}

/// Waits until the answer of a scene is open, and returns the scene's mark.
fn mark_with_answer(page: &Page, scene: &str) -> Value {
    reach(page, scene);
    until(page, scene, "the answer is open", "it.nextElementSibling.open");
    look(page, scene, "it.dataset.solved")
}

fn saved(page: &Page) -> Value {
    page.script("return { ...localStorage }")
}

fn import(page: &Page, text: &str, words: &str) {
    let choose = format!(
        "const picker = document.querySelector('#progress input'), chosen = new DataTransfer();
         document.querySelector('{STATUS}').textContent = '';
         chosen.items.add(new File([{text}], 'progress.json'));
         picker.files = chosen.files;
         picker.dispatchEvent(new Event('change'))"
    );
    page.script(&choose);
    page.says(STATUS, words);
}

#[test]
fn the_wins_of_two_tabs_add_up_and_the_front_page_leads_back() {
    let page = browse(LAPTOP);
    page.go(&address("disk.html"));
    let first = page.go_in_new_tab(&address("disk.html"));
    play(&page, "everywhere", &["soy"]);
    assert_eq!(mark_with_answer(&page, "everywhere"), "✓ Solved");

    page.show_tab(&first);
    play(&page, "delete", &["Show me"]);
    assert_eq!(mark_with_answer(&page, "delete"), Value::Null);
    play(&page, "filters", &["rum"]);
    page.says(".sidebar .active", "2 of 10 solved");
    // The browser reports the scrolling with its next frame.
    look(
        &page,
        "filters",
        "it.scrollIntoView(), new Promise(requestAnimationFrame)",
    );

    page.go(site());
    page.says("[data-testid=front] .tracks [href$='disk.html']", "2 of 10 solved");
    page.click(".go-on");
    let top = "document.querySelector('[src$=\"/filters.kvs\"][data-live]')?.getBoundingClientRect().top";
    page.until("the last scene is in sight", &format!("return Math.abs({top}) < 200"));
    assert_eq!(mark_with_answer(&page, "everywhere"), "✓ Solved");
    assert_eq!(page.count(".answer[open]"), 3);
}

#[test]
fn a_hole_is_solved_by_a_right_suggestion_and_not_by_a_wrong_one_or_by_the_books_answer() {
    let page = browse(LAPTOP);
    for (file, scene, wrong, right) in [
        (
            "one-server.html",
            "who_waits",
            "the reply to each write",
            "the reply to each request",
        ),
        ("merge.html", "swap", "keep mine", "add them up"),
    ] {
        page.go(&address(file));
        play(&page, scene, &["Show suggestions", wrong]);
        until(&page, scene, "it fails", "find('[data-verdict=fails]') !== null");
        assert_eq!(look(&page, scene, "it.nextElementSibling.open"), false, "{scene}");

        play(&page, scene, &["Show suggestions", "Show the book's answer"]);
        until(
            &page,
            scene,
            "it passes",
            "find('[data-verdict=alike], [data-verdict=passes]') !== null",
        );
        assert_eq!(mark_with_answer(&page, scene), Value::Null, "{scene}");

        play(&page, scene, &["Show suggestions", right]);
        until(&page, scene, "it is solved", "'solved' in it.dataset");
    }
}

#[test]
fn solved_is_taken_back_when_the_long_search_refutes_the_code() {
    // Only a long run uses this key, and the search takes hundreds of other runs to get to one.
    let code = r#"let waits = true; assert!(op.key().is_none_or(|key| key.as_str() != "k8"));"#;
    let entry = "kvs-zoo/solved/scenes/one_server/who_waits.kvs";
    let page = browse(LAPTOP);
    page.go(&address("one-server.html"));
    write(&page, "who_waits", code);

    look(&page, "who_waits", "find('[data-testid=test-code]').click()");
    until(&page, "who_waits", "it is solved", "'solved' in it.dataset");
    assert_eq!(saved(&page)[entry], "true");

    until(&page, "who_waits", "it fails", "find('[data-verdict=fails]') !== null");
    assert_eq!(look(&page, "who_waits", "it.dataset.solved"), Value::Null);
    assert_eq!(saved(&page)[entry], Value::Null);
}

#[test]
fn an_answer_opens_for_a_click_and_on_paper_and_moves_no_later_text() {
    let page = browse(LAPTOP);
    let rules = "return [...document.querySelectorAll('.answer blockquote strong')]
        .filter((it) => it.checkVisibility()).map((it) => it.textContent).join(' ')";
    page.go(&address("disk.html"));
    assert_eq!(page.script(rules), "");
    page.script("document.querySelector('.answer summary').focus()");
    page.press(' ');
    assert_eq!(page.script(rules), "Rule 1.");

    // Not all browsers anchor the text by themselves.
    let jump = "document.documentElement.style.overflowAnchor = 'none';
        const heading = document.getElementById('bloom-filters');
        heading.scrollIntoView();
        const before = heading.getBoundingClientRect().top;
        document.querySelector('[src$=\"/delete.kvs\"]')
            .dispatchEvent(new CustomEvent('kvs-zoo:solved', { detail: 'reader' }));
        return Math.floor(Math.abs(heading.getBoundingClientRect().top - before))";
    assert_eq!(page.script(jump), 0);
    assert_eq!(page.script(rules), "Rule 1. Rule 3.");
    page.on_paper(true);
    assert_eq!(page.script(rules), "Rule 1. Rule 3. Rule 4. Rule 5.");
}

#[test]
fn an_exported_file_undoes_starting_over_and_no_import_loses_anything() {
    let page = browse(LAPTOP);
    page.go(&address("index.html"));
    let mut all = json!({
        "kvs-zoo/solved/scenes/disk/delete.kvs": "true", "kvs-zoo/hole/a/b/code/f": "rule",
        "kvs-zoo/place": "{\"file\":\"disk.html\"}", "kvs-zoo/file/7": "old", "other": "site",
    });
    page.script(&format!("localStorage.clear(); Object.assign(localStorage, {all})"));
    page.script("URL.createObjectURL = (blob) => { window.exported = blob; return 'javascript:' }");
    page.click("[name=export]");

    // Starting over needs a confirmation, and keeps files and the entries of other sites.
    for (answer, left) in [
        (false, &all),
        (true, &json!({ "kvs-zoo/file/7": "old", "other": "site" })),
    ] {
        page.script(&format!("window.confirm = () => {answer}"));
        page.click("[name=start-over]");
        assert_eq!(saved(&page), *left);
    }

    // An imported file gets a new number if its own is taken. Further imports change nothing.
    page.script("localStorage['kvs-zoo/file/7'] = 'new'");
    all["kvs-zoo/file/7"] = "new".into();
    all["kvs-zoo/file/8"] = "old".into();
    let file = |last| format!("JSON.stringify({{ format, entries: [['kvs-zoo/place', ''], {last}] }})");
    page.script("window.format = 'kvs-zoo progress 1'");
    for (text, words) in [
        ("exported", "File imported"),
        ("exported", "File imported"),
        ("exported.slice(0, 99)", "is damaged"),
        ("'null'", "is damaged"),
        (&file("['other', '']"), "is damaged"),
        (&file("['kvs-zoo/a', ''], ['kvs-zoo/b', 'x'.repeat(2e7)]"), "no room"),
    ] {
        import(&page, text, words);
        assert_eq!(saved(&page), all, "{text}");
    }
    page.says("#progress li", "1 of 10 solved");
    assert_clean(&page, "the progress");
}

#[test]
fn with_a_damaged_full_or_blocked_storage_a_win_still_opens_its_answer() {
    let damaged = "Storage.prototype.getItem = (key) =>
        !key.startsWith('kvs-zoo/') ? null : key.endsWith('place') ? '{\"file\":[]}' : '{'";
    let full = "Storage.prototype.setItem = () => { throw new DOMException('', 'QuotaExceededError'); }";
    let blocked = "for (const name of ['localStorage', 'sessionStorage'])
        Object.defineProperty(window, name,
            { get() { throw Object.assign(new Error(), { name: 'SecurityError' }); } })";
    let page = browse(LAPTOP);
    // The sidebar of mdBook logs an error without a storage, but works.
    let watch = "({ error }) => { if (!error.stack.includes('/toc')) window.failure = error.stack; }";
    page.prepare_pages(&format!("addEventListener('error', {watch})"));

    for trouble in [damaged, full, blocked] {
        page.prepare_pages(trouble);
        page.go(&address("disk.html#go-on"));
        page.reload();
        play(&page, "everywhere", &["soy"]);
        let mark = mark_with_answer(&page, "everywhere");
        assert_eq!(mark.to_string().contains("can't save"), trouble != damaged, "{trouble}");
        assert_eq!(page.script("return window.failure"), Value::Null, "{trouble}");
    }

    page.go(&address("index.html"));
    page.click("[name=export]");
    page.says(STATUS, "Storage is blocked");
}

fn frame_says(page: &Page, scene: &str, words: &str) {
    let texts = "[it, it.shadowRoot.querySelector('kvs-editor')].map((part) => part?.shadowRoot?.textContent)";
    until(
        page,
        scene,
        words,
        &format!("{texts}.join().includes({})", json!(words)),
    );
}

#[test]
fn a_rule_carries_over_and_the_ending_names_one_that_fails() {
    let page = browse(LAPTOP);
    page.go(&address("raft.html"));
    play(
        &page,
        "two_votes",
        &["Fix it", "Show suggestions", "refuse if I have backed a rival"],
    );
    frame_says(&page, "two_votes", "This is now rule 2 of your program.");
    page.go(&address("raft-log.html"));
    reach(&page, "long_log");
    frame_says(&page, "long_log", "your rule 2");

    // Rule 2 in the place of rule 9 is a mistake that its own hole would have caught.
    let rule = |scene| format!("localStorage['kvs-zoo/hole/small-raft/{scene}/rule']");
    page.script(&format!(
        "{} = {}",
        rule("a-long-log-and-a-short-one"),
        rule("a-friendly-voter")
    ));
    page.go(&address("raft-repair.html"));
    play(
        &page,
        "your_raft",
        &[
            "Test it",
            "Open rule 9",
            "Show suggestions",
            "compare last terms, then lengths",
        ],
    );
    frame_says(&page, "your_raft", "attacks. You have filled 2 of 8 holes");

    // The frames of one page tell each other.
    play(
        &page,
        "figure_8",
        &["Fix it", "Show suggestions", "commit if they end in my term"],
    );
    frame_says(&page, "figure_8", "This is now rule 13");
    reach(&page, "your_raft");
    frame_says(&page, "your_raft", "You have filled 3 of 8 holes");
    play(&page, "your_raft", &["Cluster", "Pause", "Play"]);
}
