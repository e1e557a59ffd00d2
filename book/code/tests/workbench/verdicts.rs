//! The wording of verdicts.

use kvs_interpreter::Difference;
use kvs_lesson::work::SCENE_SEARCH_RUNS;
use kvs_lesson::workbench::{TestPhase, TestVerdict};

use super::{Page, RUNS_TO_REFUTE, assert_refuted_with};

#[test]
fn a_verdict_says_when_its_run_has_more_servers_than_the_scene() {
    let mut page = Page::open("copies/how_many");

    page.write("if copies < 2 { return; }").test(RUNS_TO_REFUTE);

    let headline = &page.replay().headline;
    assert!(["With 4 servers: ", "With 5 servers: "].iter().any(|start| headline.starts_with(start)), "{headline}");
    assert!(headline.contains("Alice"), "{headline}");
    assert!(headline.contains("seat=booked"), "{headline}");
}

#[test]
fn a_verdict_names_no_number_of_servers_if_it_is_that_of_the_scene() {
    let mut page = Page::open("copies/how_many");

    page.write("").test(0);

    assert_eq!(page.replay().servers, None);
}

#[test]
fn a_verdict_on_a_stall_uses_the_words_of_the_scene() {
    let mut page = Page::open("transactions/first_yes");

    page.write("if true { return; }").test(0);

    let headline = &page.replay().headline;
    assert!(headline.contains("`put june=Alice` never succeeds"), "{headline}");
    assert_eq!(page.step().difference.as_ref().unwrap().reference, "replies `ok` to Alice");
}

#[test]
fn a_verdict_on_transactions_uses_the_keys_of_the_scene() {
    let mut page = Page::open("transactions/which_version");

    page.write("self.versions.iter().rfind(|old| old.key == *key && old.timestamp < self.clock)").test(RUNS_TO_REFUTE);

    let headline = &page.replay().headline;
    assert!(headline.contains("ann"), "{headline}");
    assert!(!headline.contains("k1"), "{headline}");
}

#[test]
fn a_verdict_prints_no_nested_struct() {
    let mut page = Page::open("shards/twice");

    page.test(0);

    let Difference { own, reference: book } = page.step().difference.clone().unwrap();
    assert_eq!(own, "changes `shards[4].contents.data[cart]` from `eggs` to `milk`");
    assert_eq!(book, "leaves it at `eggs`");
}

#[test]
fn a_tombstone_that_stays_after_a_write_of_another_key_is_refuted() {
    let mut page = Page::open("merge/tombstone_rule");

    page.write("self.heard.values().all(|c| c.get(delete.replica) == delete.count)").test(RUNS_TO_REFUTE);

    let headline = &page.replay().headline;
    assert!(headline.contains("never drops its tombstone"), "{headline}");
}

#[test]
fn a_refutation_keeps_the_setup_of_its_scene() {
    assert_refuted_with("transactions/which_commit", "false", &["`put pay=100`"]);
    assert_refuted_with("load/slow_write", "false", &["`put price=35`"]);
}

#[test]
fn a_failure_of_a_random_run_gets_the_keys_and_values_of_the_scene() {
    assert_refuted_with("shards/twice", "if epoch == shard.epoch { return; }", &["`put cart=milk`", "`shards[4]."]);
}

#[test]
fn an_explanation_is_no_difference() {
    let mut page = Page::open("load/slow_write");
    let mut draft = page.bench.exercise().with_solution();
    draft.after = draft.after.replace("cx.refuse(id);", "cx.explain(\"is too busy\"); cx.refuse(id);");
    assert!(draft.text().contains("cx.explain"), "the listing has no `cx.refuse(id);`");

    page.bench.edit(draft);

    let verdict = page.test(0);
    assert!(matches!(verdict, TestVerdict::MatchesReference(1..)), "{verdict:?}");
}

#[test]
fn the_picture_says_that_a_sibling_is_dropped_only_if_it_is() {
    let mut page = Page::open("time/who_has_seen");
    for replaces in [true, false] {
        page.write(&replaces.to_string()).test(0);
        assert_eq!(page.picture().contains(">drops "), replaces);
    }
}

#[test]
fn the_readers_attack_comes_first() {
    let mut page = Page::open("raft/two_votes");
    page.attack = page.scene.puzzle.as_ref().unwrap().solution.clone();

    page.test(0);
    assert_eq!(page.bench.test().unwrap().passed, []);

    page.write("if self.saved.voted_for.is_some() { return; }").test(1);
    assert_eq!(page.bench.test().unwrap().passed[0], (TestPhase::Attack, 1));
}

#[test]
fn an_error_a_panic_and_a_hostile_text_are_shown_at_the_readers_line() {
    let mut page = Page::open("raft/early_ok");
    for code in [
        "if self.voted { return; }",
        "if self.saved.log[7].term > 0 { return; }",
        "self.commit(length + 9, cx);",
        "while self.committed < length { self.replicate(cx); }",
        "for _ in 0..100_000 {} return self.replicate(cx);",
        "self.try_commit(length, cx);",
        "let mut s = String::from(\"x\"); for _ in 0..19 { s = format!(\"{s}{s}\"); } \
         loop { cx.disk().append(&s, &[0]); }",
    ] {
        page.write(code).test(SCENE_SEARCH_RUNS);
        assert_eq!(page.bench.error().map(|error| error.line), Some(page.bench.draft().hole().start), "{code}");
    }
}
