//! The book's memory: solved scenes, folded answers, the reader's place, and the file that has them all.

use serde_json::{Value, json};

use crate::access::assert_clean;
use crate::embed::{look, until};
use crate::harness::{LAPTOP, Page, browse, site};

const STATUS: &str = "#progress [role=status]";

fn address(file: &str) -> String {
    format!("{}book/{file}", site())
}

/// Scrolls to a scene, whose name becomes its ID.
async fn reach(page: &Page, scene: &str) {
    page.script(&format!("document.querySelector('[src$=\"/{scene}.kvs\"]').id = '{scene}'")).await;
    // The page holds its place after a reload, until the reader acts.
    page.script("dispatchEvent(new Event('wheel'))").await;
    until(page, scene, "the scene runs", "it.scrollIntoView(), run !== undefined").await;
}

/// Presses the buttons with these labels.
async fn play(page: &Page, scene: &str, labels: &[&str]) {
    reach(page, scene).await;
    for label in labels {
        let buttons = "[...it.shadowRoot.querySelectorAll('button:enabled, [role=button]')]";
        let button = format!("{buttons}.find((button) => button.textContent.trim() === {})", json!(label));
        let click = "new MouseEvent('click', { bubbles: true, composed: true })";
        until(page, scene, label, &format!("{button}?.dispatchEvent({click}) !== undefined")).await;
    }
}

/// Waits until the answer of a scene is open, and returns the scene's mark.
async fn mark_with_answer(page: &Page, scene: &str) -> Value {
    reach(page, scene).await;
    until(page, scene, "the answer is open", "it.nextElementSibling.open").await;
    look(page, scene, "it.dataset.solved").await
}

async fn saved(page: &Page) -> Value {
    page.script("return { ...localStorage }").await
}

async fn import(page: &Page, text: &str, words: &str) {
    let choose = format!(
        "const picker = document.querySelector('#progress input'), chosen = new DataTransfer();
         document.querySelector('{STATUS}').textContent = '';
         chosen.items.add(new File([{text}], 'progress.json'));
         picker.files = chosen.files;
         picker.dispatchEvent(new Event('change'))"
    );
    page.script(&choose).await;
    page.says(STATUS, words).await;
}

#[tokio::test]
async fn the_wins_of_two_tabs_add_up_and_the_front_page_leads_back() {
    browse(LAPTOP, |page| {
        Box::pin(async move {
            page.go(&address("disk.html")).await;
            let first = page.go_in_new_tab(&address("disk.html")).await;
            play(&page, "everywhere", &["soy"]).await;
            assert_eq!(mark_with_answer(&page, "everywhere").await, "✓ Solved");
            page.show_tab(first).await;
            play(&page, "delete", &["Show me"]).await;
            assert_eq!(mark_with_answer(&page, "delete").await, Value::Null);
            play(&page, "filters", &["rum"]).await;
            page.says(".sidebar .active", "2 of 10 solved").await;
            // The browser reports the scrolling with its next frame.
            look(&page, "filters", "it.scrollIntoView(), new Promise(requestAnimationFrame)").await;

            page.go(site()).await;
            page.says("[data-testid=front] .tracks [href$='disk.html']", "2 of 10 solved").await;
            page.click(".go-on").await;
            let top = "document.querySelector('[src$=\"/filters.kvs\"][data-live]')?.getBoundingClientRect().top";
            page.until("the last scene is in sight", &format!("return Math.abs({top}) < 200")).await;
            assert_eq!(mark_with_answer(&page, "everywhere").await, "✓ Solved");
            assert_eq!(page.script("return document.querySelectorAll('.answer[open]').length").await, 3);
        })
    })
    .await;
}

#[tokio::test]
async fn a_hole_is_solved_by_a_right_idea_and_not_by_a_wrong_one_or_by_the_books_answer() {
    browse(LAPTOP, |page| {
        Box::pin(async move {
            for (file, scene, wrong, right) in [
                ("one-server.html", "who_waits", "the reply to each write", "the reply to each request"),
                ("merge.html", "swap", "keep mine", "add them up"),
            ] {
                page.go(&address(file)).await;
                play(&page, scene, &["Give me ideas", wrong]).await;
                until(&page, scene, "it fails", "find('[data-verdict=fails]') !== null").await;
                assert_eq!(look(&page, scene, "it.nextElementSibling.open").await, false);
                play(&page, scene, &["Give me ideas", "Show the book's answer"]).await;
                until(&page, scene, "it passes", "find('[data-verdict=alike], [data-verdict=passes]') !== null").await;
                assert_eq!(mark_with_answer(&page, scene).await, Value::Null);
                play(&page, scene, &["Give me ideas", right]).await;
                until(&page, scene, "it is solved", "'solved' in it.dataset").await;
            }
        })
    })
    .await;
}

#[tokio::test]
async fn an_answer_opens_for_a_search_a_click_and_paper_and_moves_no_later_text() {
    browse(LAPTOP, |page| {
        Box::pin(async move {
            let rules = "return [...document.querySelectorAll('.answer blockquote strong')]
                .filter((it) => it.checkVisibility()).map((it) => it.textContent).join(' ')";
            page.go(&address("disk.html?highlight=tombstone#compaction")).await;
            assert_eq!(page.script(rules).await, "Rule 4.");
            page.script("document.querySelector('.answer summary').focus()").await;
            page.press(' ').await;
            assert_eq!(page.script(rules).await, "Rule 1. Rule 4.");

            // Not all browsers anchor the text by themselves.
            let jump = "document.documentElement.style.overflowAnchor = 'none';
                const heading = document.getElementById('bloom-filters');
                heading.scrollIntoView();
                const before = heading.getBoundingClientRect().top;
                document.querySelector('[src$=\"/delete.kvs\"]')
                    .dispatchEvent(new CustomEvent('kvs-zoo:solved', { detail: 'reader' }));
                return Math.floor(Math.abs(heading.getBoundingClientRect().top - before))";
            assert_eq!(page.script(jump).await, 0);
            assert_eq!(page.script(rules).await, "Rule 1. Rule 3. Rule 4.");
            page.on_paper(true).await;
            assert_eq!(page.script(rules).await, "Rule 1. Rule 3. Rule 4. Rule 5.");
        })
    })
    .await;
}

#[tokio::test]
async fn an_exported_file_undoes_starting_over_and_no_import_loses_anything() {
    browse(LAPTOP, |page| {
        Box::pin(async move {
            page.go(&address("index.html")).await;
            let mut all = json!({
                "kvs-zoo/solved/scenes/disk/delete.kvs": "true", "kvs-zoo/hole/a/b/code/f": "rule",
                "kvs-zoo/place": "{\"file\":\"disk.html\"}", "kvs-zoo/file/7": "old", "other": "site",
            });
            page.script(&format!("localStorage.clear(); Object.assign(localStorage, {all})")).await;
            page.script("URL.createObjectURL = (blob) => { window.exported = blob; return 'javascript:' }").await;
            page.click("[name=export]").await;
            for (answer, left) in [(false, &all), (true, &json!({ "kvs-zoo/file/7": "old", "other": "site" }))] {
                page.script(&format!("window.confirm = () => {answer}")).await;
                page.click("[name=start-over]").await;
                assert_eq!(saved(&page).await, *left);
            }

            page.script("localStorage['kvs-zoo/file/7'] = 'new'").await;
            (all["kvs-zoo/file/7"], all["kvs-zoo/file/8"]) = ("new".into(), "old".into());
            let file = |last| format!("JSON.stringify({{ format, entries: [['kvs-zoo/place', ''], {last}] }})");
            page.script("window.format = 'kvs-zoo progress 1'").await;
            for (text, words) in [
                ("exported", "is imported"),
                ("exported", "is imported"),
                ("exported.slice(0, 99)", "is damaged"),
                ("'null'", "is damaged"),
                (&file("['other', '']"), "is damaged"),
                (&file("['kvs-zoo/a', ''], ['kvs-zoo/b', 'x'.repeat(2e7)]"), "no room"),
            ] {
                import(&page, text, words).await;
                assert_eq!(saved(&page).await, all, "{text}");
            }
            page.says("#progress li", "1 of 10 solved").await;
            assert_clean(&page, "the progress").await;
        })
    })
    .await;
}

#[tokio::test]
async fn with_a_damaged_full_or_blocked_storage_a_win_still_opens_its_answer() {
    let damaged = "Storage.prototype.getItem = (key) =>
        !key.startsWith('kvs-zoo/') ? null : key.endsWith('place') ? '{\"file\":[]}' : '{'";
    let full = "Storage.prototype.setItem = () => { throw new DOMException('', 'QuotaExceededError'); }";
    let blocked = "for (const name of ['localStorage', 'sessionStorage'])
        Object.defineProperty(window, name,
            { get() { throw Object.assign(new Error(), { name: 'SecurityError' }); } })";
    browse(LAPTOP, |page| {
        Box::pin(async move {
            // The sidebar of mdBook logs an error without a storage, but works.
            let watch = "({ error }) => { if (!error.stack.includes('/toc')) window.failure = error.stack; }";
            page.prepare_pages(&format!("addEventListener('error', {watch})")).await;
            for trouble in [damaged, full, blocked] {
                page.prepare_pages(trouble).await;
                page.go(&address("disk.html#go-on")).await;
                page.reload().await;
                play(&page, "everywhere", &["soy"]).await;
                let mark = mark_with_answer(&page, "everywhere").await;
                assert_eq!(mark.to_string().contains("doesn't save"), trouble != damaged);
                assert_eq!(page.script("return window.failure").await, Value::Null);
            }
            page.go(&address("index.html")).await;
            page.click("[name=export]").await;
            page.says(STATUS, "blocks its storage").await;
        })
    })
    .await;
}

async fn frame_says(page: &Page, scene: &str, words: &str) {
    let texts = "[it, it.shadowRoot.querySelector('kvs-editor')].map((part) => part?.shadowRoot?.textContent)";
    until(page, scene, words, &format!("{texts}.join().includes({})", json!(words))).await;
}

#[tokio::test]
async fn a_rule_carries_over_and_the_ending_names_one_that_fails() {
    browse(LAPTOP, |page| {
        Box::pin(async move {
            page.go(&address("raft.html")).await;
            play(&page, "two_votes", &["Mend it", "Give me ideas", "refuse if I have backed a rival"]).await;
            frame_says(&page, "two_votes", "This is now rule 2 of your program.").await;
            page.go(&address("raft-log.html")).await;
            reach(&page, "long_log").await;
            frame_says(&page, "long_log", "your rule 2").await;

            // Rule 2 in the place of rule 9 is a mistake that its own hole would have caught.
            let rule = |scene| format!("localStorage['kvs-zoo/hole/small-raft/{scene}/rule']");
            page.script(&format!("{} = {}", rule("a-long-log-and-a-short-one"), rule("a-friendly-voter"))).await;
            page.go(&address("raft-repair.html")).await;
            play(&page, "your_raft", &["Test it", "Open rule 9", "Give me ideas", "compare last terms, then lengths"])
                .await;
            frame_says(&page, "your_raft", "attacks. You have filled 2 of 8 holes").await;

            // The frames of one page tell each other.
            play(&page, "figure_8", &["Mend it", "Give me ideas", "commit if they end in my term"]).await;
            frame_says(&page, "figure_8", "This is now rule 13").await;
            reach(&page, "your_raft").await;
            frame_says(&page, "your_raft", "You have filled 3 of 8 holes").await;
            play(&page, "your_raft", &["Cluster", "Pause", "Play"]).await;
        })
    })
    .await;
}
