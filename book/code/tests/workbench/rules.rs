//! The reader writes Raft one rule at a time, each in the hole of a scene. Later scenes run the reader's earlier rules.

use kvs_lesson::workbench::{TestVerdict, TextOrigin, Workbench};

use super::{Page, answer};

// The numbers that the chapter gives these rules.
const QUORUM_RULE: u32 = 1;
pub(super) const VOTE_RULE: u32 = 2;
const LOG_RULE: u32 = 9;
const COMMIT_RULE: u32 = 13;

/// A correct `VOTE_RULE` that differs from the book's.
pub(super) const VOTE_ONCE: &str = "if self.saved.voted_for.is_some() { return; }";
/// A correct `COMMIT_RULE`, which the scene `raft/figure_8` asks for.
const OWN_TERM: &str = "if self.position(length).term < self.saved.term { return; }";

/// Opens the scene of `LOG_RULE` for a reader who has written one earlier rule and one later rule.
fn between_two_written_rules() -> Workbench {
    Page::with_rules("raft/long_log", &[(VOTE_RULE, answer(VOTE_ONCE)), (COMMIT_RULE, answer(OWN_TERM))]).bench
}

/// Returns the label that the editor shows in place of the folded lines with this code.
fn fold_label(bench: &Workbench, code: &str) -> String {
    let text = bench.draft().text();
    let folds = &bench.exercise().folds;
    let (_, label) = folds.iter().find(|(lines, _)| lines.contains(code) && text.contains(lines)).expect(code);
    label.clone()
}

/// Whether the first line of the hole has an error, or the values of a step.
fn is_hole_marked(bench: &Workbench) -> bool {
    let line = bench.draft().hole().start;
    let has_error = bench.error().is_some_and(|error| error.line == line);
    has_error || bench.values().iter().any(|values| values.line == line && values.has_run)
}

#[test]
fn file_has_only_the_earlier_rules_of_the_reader() {
    let text = between_two_written_rules().draft().text();

    assert!(text.contains(VOTE_ONCE), "the reader's earlier rule is missing: {text}");
    assert!(!text.contains("other != candidate"), "the book's version of it is still there: {text}");
    assert!(!text.contains(OWN_TERM), "the reader's later rule is there: {text}");
}

#[test]
fn label_of_a_folded_rule_says_whose_it_is() {
    let bench = between_two_written_rules();

    let written = fold_label(&bench, VOTE_ONCE);
    let skipped = fold_label(&bench, "votes.len()");
    let later = fold_label(&bench, "self.position(length).term");

    assert!(written.starts_with("your rule 2"), "{written}");
    assert!(skipped.starts_with("the book's rule 1"), "{skipped}");
    assert_eq!(later, "rule 13, which comes later");
}

#[test]
fn earlier_rule_keeps_the_constant_that_it_has_added_outside_of_its_hole() {
    let mut earlier = Page::with_rules("raft/who_wins", &[]).bench;
    let mut draft = earlier.exercise().with_code(&["if votes.len() < QUORUM { return; }".into()]);
    draft.before = draft.before.replace("type Cx", "const QUORUM: usize = 2;\ntype Cx");
    earlier.edit(draft);
    let rules = [(QUORUM_RULE, earlier.answer()), (VOTE_RULE, answer(VOTE_ONCE))];
    let mut page = Page::with_rules("raft/figure_8", &rules);

    let verdict = page.write(OWN_TERM).test();

    assert!(matches!(verdict, TestVerdict::MatchesReference(1..)), "{verdict:?}");
}

#[test]
fn failure_is_traced_to_the_line_of_a_faulty_earlier_rule() {
    for (fault, code) in [
        ("is wrong", "if theirs.length < self.end().length { return; }"),
        ("panics", "assert!(theirs.length < 1);"),
        ("doesn't compile", "self.gone();"),
    ] {
        let mut page = Page::with_rules("raft/figure_8", &[(VOTE_RULE, answer(VOTE_ONCE)), (LOG_RULE, answer(code))]);
        page.write(OWN_TERM).test();

        // Switch to the blamed rule, and take the result of the test along.
        let blamed = page.bench.blamed_rule().expect(fault);
        page.bench.keep(page.bench.answer_to_keep());
        let mut earlier = page.open_rule(blamed);
        earlier.adopt_test(page.bench);

        assert_eq!(earlier.chapter().rules[blamed].number, LOG_RULE, "a rule that {fault}");
        assert!(is_hole_marked(&earlier), "a rule that {fault} isn't marked");
    }
}

#[test]
fn correct_earlier_rule_is_not_blamed_for_an_unsolved_hole() {
    let mut page = Page::with_rules("raft/figure_8", &[(VOTE_RULE, answer(VOTE_ONCE))]);

    let verdict = page.test();

    assert!(matches!(verdict, TestVerdict::Fails(_)), "{verdict:?}");
    assert_eq!(page.bench.blamed_rule(), None);
}

#[test]
fn viewing_another_answer_does_not_overwrite_the_readers_rule() {
    let mut bench = Page::with_rules("raft/two_votes", &[(VOTE_RULE, answer(VOTE_ONCE))]).bench;

    for origin in [TextOrigin::Book, TextOrigin::Suggestion(bench.exercise().solution), TextOrigin::Link] {
        bench.replace(bench.exercise().with_solution(), origin);

        assert_eq!(bench.answer_to_keep(), Some(answer(VOTE_ONCE)), "{origin:?}");
    }
}
