//! Which code counts toward a reader's progress. A *hole* is a gap in a listing that the reader fills, by typing or by
//! picking a suggestion.

use serde_json::{Value, json};

use super::{badge_once_answered, book_address, local_storage, press_buttons, scroll_to_scene};
use crate::harness::element::Element;
use crate::harness::{LAPTOP, Page, browse};

const IS_SOLVED: &str = "'solved' in element.dataset";

/// Replaces the code in a scene's hole.
fn fill_hole(page: &Page, scene: &Element<'_>, code: &str) {
    let content = "find('kvs-editor')?.shadowRoot?.querySelector('.cm-content:has(.hole)')";
    scene.wait_until("the editor is open", &format!("!!{content}"));

    scene.eval(&format!("{content}.focus()"));
    page.press_with_control('a');
    page.type_in(code);
    let has_code = format!("{content}.textContent.includes({})", json!(code));
    scene.wait_until("the editor has the code", &has_code);
}

/// Waits for words anywhere in a scene, including its editor.
pub(crate) fn wait_for_words(scene: &Element<'_>, words: &str) {
    let text = "[element, find('kvs-editor')].map((part) => part?.shadowRoot?.textContent).join()";
    scene.wait_until(words, &format!("{text}.includes({})", json!(words)));
}

struct Hole {
    chapter: &'static str,
    scene: &'static str,
    wrong_suggestion: &'static str,
    right_suggestion: &'static str,
}

const HOLES: [Hole; 2] = [
    Hole {
        chapter: "one-server-crashes.html",
        scene: "who_waits",
        wrong_suggestion: "the reply to each write",
        right_suggestion: "the reply to each request",
    },
    Hole {
        chapter: "merge.html",
        scene: "swap",
        wrong_suggestion: "keep mine",
        right_suggestion: "add them up",
    },
];

#[test]
fn wrong_suggestion_leaves_the_answer_folded() {
    let page = browse(LAPTOP);
    for hole in HOLES {
        page.go(&book_address(hole.chapter));

        let scene = press_buttons(&page, hole.scene, &["Show suggestions", hole.wrong_suggestion]);

        scene.wait_for("[data-verdict=fails]");
        let is_answer_open = scene.eval("element.nextElementSibling.open");
        assert_eq!(is_answer_open, false, "the answer of {} is open", hole.scene);
    }
}

#[test]
fn hole_is_solved_by_a_right_suggestion_but_not_by_the_books_answer() {
    let page = browse(LAPTOP);
    for hole in HOLES {
        page.go(&book_address(hole.chapter));

        let scene = press_buttons(&page, hole.scene, &["Show suggestions", "Show the book's answer"]);
        scene.wait_for("[data-verdict=alike], [data-verdict=passes]");
        assert_eq!(badge_once_answered(&page, hole.scene), Value::Null, "{}", hole.scene);

        press_buttons(&page, hole.scene, &["Show suggestions", hole.right_suggestion]);
        scene.wait_until("the hole is solved", IS_SOLVED);
    }
}

#[test]
fn hole_is_no_longer_solved_when_the_long_search_refutes_its_code() {
    // Only a long run uses this key, and the search takes hundreds of other runs to get to one.
    let code = r#"let waits = true; assert!(op.key().is_none_or(|key| key.as_str() != "k8"));"#;
    let entry = "kvs-zoo/book(/book/)/solved/scenes/one_server/who_waits.kvs";
    let page = browse(LAPTOP);
    page.go(&book_address("one-server-crashes.html"));
    let scene = scroll_to_scene(&page, "who_waits");
    fill_hole(&page, &scene, code);

    scene.click("[data-testid=test-code]");
    scene.wait_until("the hole is solved", IS_SOLVED);
    assert_eq!(local_storage(&page)[entry], "true");

    scene.wait_for("[data-verdict=fails]");
    assert_eq!(scene.eval("element.dataset.solved"), Value::Null);
    assert_eq!(local_storage(&page)[entry], Value::Null);
}

/// Fills a hole of the Raft chapters. Each is a numbered rule of one program, which their last scene tests.
pub(crate) fn fill_raft_rule_2(page: &Page) {
    page.go(&book_address("raft.html"));
    let fill_rule_2 = ["Fix it", "Show suggestions", "refuse if I have backed a rival"];
    let two_votes = press_buttons(page, "two_votes", &fill_rule_2);
    wait_for_words(&two_votes, "This is now rule 2 of your program.");
}

#[test]
fn filled_hole_carries_over_to_the_next_page() {
    let page = browse(LAPTOP);
    fill_raft_rule_2(&page);

    page.go(&book_address("raft-log.html"));

    wait_for_words(&scroll_to_scene(&page, "long_log"), "your rule 2");
}

#[test]
fn last_scene_counts_the_holes_wherever_they_are_filled() {
    let page = browse(LAPTOP);
    fill_raft_rule_2(&page);

    // Fill a second hole in the last scene, which opens a rule that fails. So plant the wrong code in rule 9.
    let rule_2 = "localStorage['kvs-zoo/book(/book/)/hole/small-raft/a-friendly-voter/rule']";
    let rule_9 = "localStorage['kvs-zoo/book(/book/)/hole/small-raft/a-long-log-and-a-short-one/rule']";
    page.script(&format!("{rule_9} = {rule_2}"));
    page.go(&book_address("raft-repair.html"));
    let repair_rule_9 = [
        "Test it",
        "Open rule 9",
        "Show suggestions",
        "compare last terms, then lengths",
    ];
    let your_raft = press_buttons(&page, "your_raft", &repair_rule_9);
    wait_for_words(&your_raft, "attacks. You have filled 2 of 8 holes");

    // Fill a third in another scene of the same page. The updated program must run without a reload.
    let fill_rule_13 = ["Fix it", "Show suggestions", "commit if they end in my term"];
    let figure_8 = press_buttons(&page, "figure_8", &fill_rule_13);
    wait_for_words(&figure_8, "This is now rule 13");
    scroll_to_scene(&page, "your_raft");
    wait_for_words(&your_raft, "You have filled 3 of 8 holes");
    press_buttons(&page, "your_raft", &["Cluster", "Pause", "Play"]);
}
