//! The workbench: typing a rule, the verdicts with their values, and that nothing is lost or freezes.

use serde_json::json;

use crate::harness::axe::assert_clean;
use crate::harness::editor::EDITOR;
use crate::harness::scene::open_scene;
use crate::harness::{LAPTOP, NARROW, browse, site};
use crate::webdriver::key;

const LONG_LOG: &str = include_str!("../../book/src/scenes/raft/long_log.kvs");
const TWO_VOTES: &str = include_str!("../../book/src/scenes/raft/two_votes.kvs");
const FIGURE_8: &str = include_str!("../../book/src/scenes/raft/figure_8.kvs");
const OLD_IDS: &str = include_str!("../../book/src/scenes/one_server/old_ids.kvs");
const GIFT: &str = include_str!("../../book/src/scenes/calm/gift.kvs");
const COUNTER: &str = include_str!("../../book/src/scenes/merge/counter.kvs");

#[test]
fn with_keys_alone_a_rule_is_typed_refuted_and_stepped_through() {
    let page = browse(LAPTOP);
    open_scene(&page, LONG_LOG);

    // The editor completes names and marks mistakes.
    page.write("if theirs.");
    page.editor_says(".cm-completionLabel", "length");
    page.type_in("length < end().length { return; }");
    page.says("[data-testid=code-error]", "self.end");

    // A rule that compares only lengths is refuted.
    page.write("if theirs.length < self.end().length { return; }");
    page.press_with_control(key::ENTER);
    page.verdict_is("fails");
    page.says(
        "[data-testid=verdict]",
        "Lima sends Vote to Berlin. With the book's rule, it sends nothing",
    );
    page.editor_says(".hole .condition", "2 < 1 is false");
    page.shows(".bench-picture circle.f-bad");
    assert_eq!(
        page.script("return document.querySelector('.workbench').offsetHeight <= 710"),
        true
    );
    assert_eq!(
        page.script(&format!("return /cx.rule|has_voted/.test({EDITOR}.textContent)")),
        false
    );
    assert_clean(&page, "a workbench with a failure");

    // Past the three buttons below the code, and then from the start to the first request for a vote.
    for key in [
        key::TAB,
        key::TAB,
        key::TAB,
        key::TAB,
        key::HOME,
        key::RIGHT,
        key::RIGHT,
    ] {
        page.press(key);
    }
    page.editor_says(".hole .condition", "0 < 0 is false");
}

#[test]
fn on_a_phone_suggestions_are_tried_and_the_whole_search_runs_by_itself() {
    let page = browse(NARROW);
    open_scene(&page, OLD_IDS);
    for button in ["fix-it", "suggestions", "suggestion"] {
        page.click(&format!("[data-testid={button}]"));
    }
    page.says("[data-testid=verdict]", "can still be on its way");
    page.click("[data-testid=run-tab]");
    page.says(".bench-picture", "Server");
    assert_eq!(
        page.script("return document.documentElement.scrollWidth <= innerWidth"),
        true
    );

    for button in ["code-tab", "suggestions", "show-code"] {
        page.click(&format!("[data-testid={button}]"));
    }
    page.verdict_is("alike");
    page.says("[data-testid=verdict]", "That is not a proof");
    page.click("[data-testid=run-tab]");
    page.says("[data-testid=checks] ul", "1000 random runs");
}

#[test]
fn a_rule_that_only_differs_is_not_called_wrong_and_is_kept_only_if_the_reader_chooses() {
    let page = browse(LAPTOP);
    open_scene(&page, TWO_VOTES);
    page.write("if self.saved.voted_for != None { return; }");
    page.click("[data-testid=test-code]");
    page.until(
        "some runs have passed",
        "return document.querySelector('progress')?.value > 10",
    );
    page.says("[data-verdict=differs]", "No failure found so far");
    page.shows(".bench-picture circle.f-now");
    page.says("[data-testid=fate]", "Different code can still be right");

    page.click("[data-testid=accept-rule]");
    page.until(
        "the choice is made",
        "return !document.querySelector('[data-testid=accept-rule]')",
    );
}

#[test]
fn starting_over_outlasts_a_reload_and_loses_no_text() {
    let page = browse(LAPTOP);
    open_scene(&page, TWO_VOTES);
    page.write("let mine = 2;");

    page.click("[data-testid=more]");
    page.click("[data-testid=reset-code]");
    page.reload();
    page.editor_says(".hole", "");
    assert_eq!(
        page.script(&format!("return {EDITOR}.textContent.includes('let mine')")),
        false
    );

    page.click("[data-testid=fix-it]");
    page.click("[data-testid=more]");
    page.says(".bench-drawer", "let mine = 2;");
}

#[test]
fn no_tab_link_or_suggestion_costs_the_reader_a_text_or_a_win() {
    let page = browse(LAPTOP);
    open_scene(&page, TWO_VOTES);
    for target in [
        "[data-testid=scene-next]",
        "[data-offer][aria-label^='Tokyo: time']",
        EXCHANGE,
    ] {
        page.click(target);
    }
    page.says("[data-testid=scene-done]", "You did it");

    // A second tab has the win, and shares a text of its own.
    let first_tab = page.go_in_new_tab(&page.address());
    page.says("[data-testid=scene-done]", "You did it");
    page.write("let friend = 1;");
    let link = page.copy_link();

    // Each text that a suggestion or a link replaces is kept.
    page.show_tab(&first_tab);
    page.write("let mine = 2;");
    page.reload();
    page.editor_says(".hole", "let mine = 2;");
    page.click("[data-testid=suggestions]");
    page.click("[data-testid=show-code]");
    page.says("[data-testid=checks]", "Your own attack");
    page.write("let suggestion = 3;");
    page.go(&link);
    page.verdict_is("fails");
    page.editor_says(".hole", "let friend = 1;");
    page.write("let link = 4;");
    page.reload();
    page.click("[data-testid=more]");
    page.says(
        ".bench-drawer",
        "let link = 4; let suggestion = 3; let mine = 2; let friend = 1;",
    );

    // In a chapter, the link needs no schedule.
    let (_, answer) = link.split_once('&').expect("a schedule and an answer");
    page.go(&format!("{}book/raft.html#{answer}", site()));
    let in_sight = "const scene = document.querySelector('[src$=\"two_votes.kvs\"]');
        return Math.abs(scene.getBoundingClientRect().top) < 200
            && !!scene.shadowRoot?.querySelector('[data-verdict=fails]')";
    page.until("the chapter shows the verdict", in_sight);
}

/// The target that delivers Tokyo's request to Lima, and brings the answer.
const EXCHANGE: &str = "[data-exchange][aria-label*='Tokyo'][aria-label*='Lima']";

#[test]
fn an_endless_loop_is_stopped_at_its_line_and_without_workers_nothing_is_checked() {
    let page = browse(LAPTOP);
    open_scene(&page, TWO_VOTES);
    page.write("loop {}");
    page.click("[data-testid=test-code]");
    page.says("[data-testid=code-error]", "doesn't end");
    page.editor_says(".hole .cm-lintRange", "loop");

    page.prepare_pages("delete window.Worker");
    page.reload();
    page.click("[data-testid=test-code]");
    page.says("[data-testid=code-error]", "can't start a background worker");
    page.verdict_is("none");
}

#[test]
fn a_replica_climbs_out_of_the_green_region_which_follows_the_typed_question() {
    let page = browse(LAPTOP);
    let green = |count| format!("return document.querySelectorAll('.f-area.f-good').length == {count}");
    open_scene(&page, GIFT);
    page.until("six carts have more milk than eggs", &green(6));
    for (number, title) in (1..).zip(["Alice tells", "Bob tells", "Berlin merges"]) {
        page.click(&format!("[title^='{title}']"));
        page.says("[data-testid=caption]", &format!("Move {number}"));
    }
    page.says("[data-verdict=won]", "You did it");
    page.editor_says(".hole .condition", "1 > 1 is false");
    assert_clean(&page, "a lattice");

    page.write("cart.milk == 2");
    page.until("four carts have two bottles", &green(4));
    page.press_with_control(key::ENTER);
    page.says(
        "[data-verdict=fails]",
        "Now that its value is 3 milk, it retracts its answer",
    );

    page.write("cart.milk >= 2");
    page.press_with_control(key::ENTER);
    page.verdict_is("passes");
    page.until("eight carts have two bottles or more", &green(8));
}

#[test]
fn a_count_that_stops_at_fifteen_fails_in_a_diagram_of_real_gossip() {
    let page = browse(LAPTOP);
    open_scene(&page, COUNTER);
    page.paste(
        "type Count = [u32; 3];
        const ZERO: Count = [0; 3];
        fn like(count: &mut Count, me: usize) { count[me] = (count[me] + 1).min(15); }
        fn merge(mine: &Count, theirs: &Count) -> Count { [0, 1, 2].map(|i| mine[i].max(theirs[i])) }
        fn total(count: &Count) -> u32 { count.iter().sum() }",
    );

    page.click("[data-testid=test-code]");
    page.says("[data-verdict=fails]", "has heard of 16");
    page.says("[data-testid=run]", "Berlin");
}

/// Whether the middle of each element that a selector finds is in the window, and not scrolled away or covered.
fn is_in_view(selector: &str) -> String {
    format!(
        "const all = [...document.querySelectorAll({})];
        return all.length > 0 && all.every((part) => {{
            const {{ x, y, width, height }} = part.getBoundingClientRect();
            return (part.closest('svg') ?? part).contains(document.elementFromPoint(x + width / 2, y + height / 2));
        }})",
        json!(selector)
    )
}

#[test]
fn on_a_phone_a_skipped_attack_is_offered_and_its_failure_comes_into_view() {
    let page = browse(LAPTOP);
    page.resize(390, 700);
    open_scene(&page, LONG_LOG);
    page.click("[data-testid=fix-it]");
    page.says("[data-testid=show-attack]", "Show the attack");
    page.click("[data-testid=suggestions]");

    page.script("document.body.style.paddingBottom = '100vh'; scrollTo(0, 400)");
    page.script("document.querySelector('[data-testid=suggestion]').click()");
    page.verdict_is("fails");
    for part in [
        "[data-verdict]",
        "[data-figure=names] text",
        "[data-figure=cards] text",
        "circle.f-thick.f-bad",
    ] {
        page.until(&format!("{part} is in view"), &is_in_view(part));
    }

    let cards = page
        .script("return document.querySelector('[data-figure=cards]').textContent")
        .to_string();
    for words in ["tea", "milk", "Alice", "A dashed entry"] {
        assert!(cards.contains(words), "{words} in {cards}");
    }
}

#[test]
fn a_long_failure_runs_downward_on_a_small_laptop_and_no_label_covers_its_circle() {
    let page = browse(LAPTOP);
    page.resize(1100, 768);
    open_scene(&page, FIGURE_8);
    page.click("[data-testid=fix-it]");
    page.click("[data-testid=show-attack]");
    page.verdict_is("fails");
    for part in ["[data-figure=names] text", "circle.f-thick.f-bad"] {
        page.until(&format!("{part} is in view"), &is_in_view(part));
    }

    let covering = "const circle = document.querySelector('.bench-picture circle.f-thick').getBBox();
        return [...document.querySelectorAll('.bench-picture .f-plate')].map((label) => label.getBBox())
            .filter(({ x, width }) => x < circle.x + circle.width && circle.x < x + width)
            .filter(({ y, height }) => y < circle.y + circle.height && circle.y < y + height).length";
    assert_eq!(page.script(covering), 0);
}

#[test]
fn a_recursion_without_an_end_is_explained() {
    let page = browse(LAPTOP);
    open_scene(&page, LONG_LOG);
    page.write("fn f(n: u64) -> u64 { f(n + 1) + 1 } f(0);");
    page.press_with_control(key::ENTER);
    page.says(".workbench", "does this recursion end?");
}
