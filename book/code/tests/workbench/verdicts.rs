//! How the page reaches its verdict on the code in a hole. A hole is a gap in a store's code that the reader of the
//! book fills in.

use kvs_lesson::work::SCENE_SEARCH_RUNS;
use kvs_lesson::workbench::{TestPhase, TestVerdict};

use super::{Page, RUNS_TO_REFUTE};

#[test]
fn answer_that_can_keep_a_tombstone_forever_fails() {
    let mut page = Page::open("merge/tombstone_rule");

    page.write("self.heard.values().all(|c| c.get(delete.replica) == delete.count)").test_with_search(RUNS_TO_REFUTE);

    let headline = &page.replay().headline;
    assert!(headline.contains("never drops its tombstone"), "{headline}");
}

#[test]
fn added_call_to_explain_still_matches_the_books_answer() {
    let mut page = Page::open("load/slow_write");
    let mut draft = page.bench.exercise().with_solution();
    draft.after = draft.after.replace("cx.refuse(id);", "cx.explain(\"is too busy\"); cx.refuse(id);");
    assert!(draft.text().contains("cx.explain"), "the listing has no `cx.refuse(id);`");

    page.bench.edit(draft);

    let verdict = page.test();
    assert!(matches!(verdict, TestVerdict::MatchesReference(1..)), "{verdict:?}");
}

/// Opens a scene in which the reader has already attacked Raft by making a server vote twice.
fn page_after_attack() -> Page {
    let mut page = Page::open("raft/two_votes");
    page.attack = page.scene.puzzle.as_ref().unwrap().solution.clone();
    page
}

#[test]
fn unsolved_hole_fails_the_readers_attack_before_it_passes_anything() {
    let mut page = page_after_attack();

    page.test();

    assert_eq!(page.bench.test().unwrap().passed, []);
}

#[test]
fn correct_answer_passes_the_readers_attack_first() {
    let mut page = page_after_attack();

    page.write("if self.saved.voted_for.is_some() { return; }").test_with_search(1);

    let (first_phase, runs) = page.bench.test().unwrap().passed.first().unwrap();
    assert_eq!(*first_phase, TestPhase::Attack);
    assert_eq!(*runs, 1);
}

#[test]
fn code_that_cannot_finish_gets_an_error_at_the_readers_line() {
    let fill_the_disk = "let mut s = String::from(\"x\"); \
                         for _ in 0..19 { s = format!(\"{s}{s}\"); } \
                         loop { cx.disk().append(&s, &[0]); }";
    let mut page = Page::open("raft/early_ok");

    for (flaw, code) in [
        ("unknown field", "if self.voted { return; }"),
        ("index out of bounds", "if self.saved.log[7].term > 0 { return; }"),
        ("invalid argument", "self.commit(length + 9, cx);"),
        ("endless loop", "while self.committed < length { self.replicate(cx); }"),
        ("too much work", "for _ in 0..100_000 {} return self.replicate(cx);"),
        ("endless recursion", "self.try_commit(length, cx);"),
        ("endless writes", fill_the_disk),
    ] {
        page.write(code).test_with_search(SCENE_SEARCH_RUNS);

        let error = page.bench.error().expect(flaw);
        assert_eq!(error.line, page.bench.draft().hole().start, "{flaw}: {error}");
    }
}
