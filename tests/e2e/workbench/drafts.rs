//! A reader's work is never lost: code that gets replaced is kept in a list of drafts.

use super::TWO_VOTES;
use crate::harness::editor::EDITOR;
use crate::harness::scene::open_scene;
use crate::harness::{LAPTOP, Page, browse, site};

const DRAFTS: &str = ".bench-drawer";
/// The part of the listing that the reader can edit.
const HOLE: &str = ".hole";

/// Wins the puzzle of [`TWO_VOTES`]: Tokyo times out, and gets Lima's second vote.
fn elect_a_second_leader(page: &Page) {
    page.click("[data-testid=scene-next]");
    page.click("[data-offer][aria-label^='Tokyo: time']");
    page.click("[data-exchange][aria-label*='Tokyo'][aria-label*='Lima']");
    page.wait_for_text("[data-testid=scene-done]", "You did it");
}

#[test]
fn starting_over_moves_the_code_to_the_drafts() {
    let page = browse(LAPTOP);
    open_scene(&page, TWO_VOTES);
    page.type_code("let mine = 2;");

    page.click("[data-testid=more]");
    page.click("[data-testid=reset-code]");
    page.reload();
    page.wait_for_editor_text(HOLE, "");
    let code = page.string(&format!("return {EDITOR}.textContent"));
    assert!(!code.contains("let mine"), "{code}");

    page.click("[data-testid=fix-it]");
    page.click("[data-testid=more]");
    page.wait_for_text(DRAFTS, "let mine = 2;");
}

#[test]
fn hole_with_a_similar_title_does_not_open_with_the_code_of_another() {
    let page = browse(LAPTOP);
    let titled = |title| TWO_VOTES.replace("A friendly voter", title);
    open_scene(&page, &titled("Raft: старые запросы"));
    page.type_code("let mine = 2;");

    open_scene(&page, &titled("Raft: кто ждёт"));
    page.wait_for_editor_text(HOLE, "");
    let code = page.string(&format!("return {EDITOR}.textContent"));
    assert!(!code.contains("let mine = 2;"), "{code}");
}

#[test]
fn overwriting_the_code_of_another_tab_moves_it_to_the_drafts() {
    let page = browse(LAPTOP);
    open_scene(&page, TWO_VOTES);
    elect_a_second_leader(&page);
    let first_tab = page.go_in_new_tab(&page.address());
    page.wait_for_text("[data-testid=scene-done]", "You did it");
    page.type_code("let other = 1;");

    page.show_tab(&first_tab);
    page.type_code("let mine = 2;");
    page.reload();

    page.wait_for_editor_text(HOLE, "let mine = 2;");
    page.click("[data-testid=more]");
    page.wait_for_text(DRAFTS, "let other = 1;");
}

#[test]
fn showing_the_books_answer_moves_the_code_to_the_drafts() {
    let page = browse(LAPTOP);
    open_scene(&page, TWO_VOTES);
    elect_a_second_leader(&page);
    page.type_code("let mine = 2;");
    page.reload();
    page.wait_for_editor_text(HOLE, "let mine = 2;");

    page.click("[data-testid=suggestions]");
    page.click("[data-testid=show-code]");
    page.wait_for_text("[data-testid=checks]", "Your own attack");
    page.type_code("let edited = 3;");

    page.click("[data-testid=more]");
    page.wait_for_text(DRAFTS, "let mine = 2;");
}

#[test]
fn opening_a_link_moves_the_code_to_the_drafts() {
    let page = browse(LAPTOP);
    open_scene(&page, TWO_VOTES);
    elect_a_second_leader(&page);
    page.type_code("let friend = 1;");
    let link = page.copy_link();
    page.type_code("let mine = 2;");

    page.go(&link);
    page.wait_for_verdict("fails");
    page.wait_for_editor_text(HOLE, "let friend = 1;");
    page.type_code("let edited = 3;");
    // Reloading opens the link again.
    page.reload();

    page.click("[data-testid=more]");
    page.wait_for_text(DRAFTS, "let edited = 3; let mine = 2;");
}

#[test]
fn drafts_of_all_origins_are_listed_newest_first() {
    let page = browse(LAPTOP);
    open_scene(&page, TWO_VOTES);
    elect_a_second_leader(&page);
    let first_tab = page.go_in_new_tab(&page.address());
    page.wait_for_text("[data-testid=scene-done]", "You did it");
    page.type_code("let a = 1;");
    let link = page.copy_link();

    // Another tab replaces the first text, and the book's answer the second.
    page.show_tab(&first_tab);
    page.type_code("let b = 2;");
    page.reload();
    page.wait_for_editor_text(HOLE, "let b = 2;");
    page.click("[data-testid=suggestions]");
    page.click("[data-testid=show-code]");
    page.wait_for_text("[data-testid=checks]", "Your own attack");

    // The link replaces the other two.
    page.type_code("let c = 3;");
    page.go(&link);
    page.wait_for_verdict("fails");
    page.wait_for_editor_text(HOLE, "let a = 1;");
    page.type_code("let d = 4;");
    page.reload();

    page.click("[data-testid=more]");
    page.wait_for_text(DRAFTS, "let d = 4; let c = 3; let b = 2; let a = 1;");
}

#[test]
fn link_restores_its_code_in_the_chapter() {
    let page = browse(LAPTOP);
    open_scene(&page, TWO_VOTES);
    elect_a_second_leader(&page);
    page.type_code("let friend = 1;");
    let link = page.copy_link();
    page.type_code("let mine = 2;");

    // The chapter has the scene already, so it needs only the code.
    let (_scene, code) = link.split_once('&').expect("a scene and its code");
    page.go(&format!("{}book/raft.html#{code}", site()));

    let shows_verdict = "const scene = document.querySelector('[src$=\"two_votes.kvs\"]');
        const isInView = Math.abs(scene.getBoundingClientRect().top) < 200;
        return isInView && !!scene.shadowRoot?.querySelector('[data-verdict=fails]')";
    page.wait_until("the verdict on the code is in view", shows_verdict);
}
