//! When a reader's code fails, it may differ from the book's in many steps. The page blames the one that does the harm.

use kvs_lesson::workbench::{TestVerdict, TracedStep};

use super::{HARMLESS_WRITE, Page, refutation_of};

/// Returns the steps in which the reader's code acts differently from the book's.
fn differing_steps(page: &Page) -> Vec<&TracedStep> {
    page.replay().steps.iter().filter(|step| step.difference.is_some()).collect()
}

#[test]
fn harmful_change_is_blamed_rather_than_its_side_effect() {
    // The sentence that lays the blame is bold, so it ends with `**`.
    for (scene, code, blame) in [
        ("merge/tombstone_rule", "is_old", "drops its tombstone for `photo`.**"),
        ("load/slow_write", "waited + WORK > TIMEOUT", "keeps Alice's `put price=20` in `queue`.**"),
    ] {
        let text = refutation_of(scene, code);

        assert!(text.contains(blame), "{scene}: {text}");
    }
}

#[test]
fn harmless_message_in_the_step_of_the_mistake_is_not_blamed() {
    let text = refutation_of("shards/twice", "cx.send(self.next, Message::Receipt(0, 99));");

    assert!(text.contains("from `eggs` to `milk`.**"), "{text}");
}

#[test]
fn harmless_difference_before_the_mistake_is_not_blamed() {
    let mut page = Page::open("raft/two_votes");

    // This runs for both requests for a vote, but only granting the second is a mistake.
    page.write(HARMLESS_WRITE).test();

    let steps = differing_steps(&page);
    let [_, second_vote] = steps[..] else { panic!("expected two votes: {steps:#?}") };
    assert_eq!(page.blamed_step(), second_vote);
}

#[test]
fn second_of_two_equal_ballots_is_blamed() {
    let mut page = Page::open("paxos/same_ballot");

    let verdict = page.write("let tie_breaker = cx.random_below(1000);").test();

    assert!(matches!(verdict, TestVerdict::Fails(_)), "{verdict:?}");
    let steps = differing_steps(&page);
    let [first, second, ..] = steps[..] else { panic!("expected two ballots: {steps:#?}") };
    assert_eq!(first.difference.as_ref().unwrap().own, second.difference.as_ref().unwrap().own);
    assert_eq!(page.blamed_step(), second);
}

#[test]
fn stall_after_a_split_vote_is_shown_from_the_scenes_first_ballots() {
    let suggestion = "if acceptor.accepted.as_ref().is_some_and(|old| proposal.entry != old.entry) { return refusal; }";
    for code in [suggestion, "if acceptor.accepted.is_some() { return refusal; }"] {
        let refutation = refutation_of("paxos/promise.kvs", code);

        let mistake = refutation.lines().nth(1).unwrap();
        assert!(refutation.contains("No progress") && refutation.contains("The servers start"), "{refutation}");
        assert!(["ballot 1.", "ballot 2."].iter().any(|ballot| mistake.contains(ballot)), "{refutation}");
    }
}

#[test]
fn refusal_of_a_seat_that_the_setup_has_sold_is_no_stall() {
    let mut page = Page::open("paxos/same_ballot");

    let verdict = page.write("let tie_breaker = 100 - cx.me().0;").test_with_search(20);

    assert!(!matches!(verdict, TestVerdict::Fails(_)), "{verdict:?}");
}
