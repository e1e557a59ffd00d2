//! Which step and which change a refutation blames.

use kvs_lesson::workbench::{TestVerdict, TracedStep};

use super::{Page, assert_refuted_with};

#[test]
fn the_change_that_does_the_harm_is_blamed_and_not_its_side_effect() {
    assert_refuted_with("merge/tombstone_rule", "is_old", &["drops its tombstone for `photo`.**"]);
    assert_refuted_with("load/slow_write", "waited + WORK > TIMEOUT", &["keeps Alice's `put price=20` in `queue`.**"]);
}

#[test]
fn a_harmless_message_in_the_step_of_the_mistake_is_not_blamed() {
    let code = "cx.send(self.next, Message::Receipt(0, 99));";
    assert_refuted_with("shards/twice", code, &["from `eggs` to `milk`.**"]);
}

#[test]
fn a_harmless_difference_before_the_mistake_is_not_blamed() {
    let mut page = Page::open("raft/two_votes");

    // Each request for a vote differs in this, also the first.
    page.write("cx.disk().append(\"notes\", &[0]);").test(0);

    let differing: Vec<&TracedStep> = page.replay().steps.iter().filter(|step| step.difference.is_some()).collect();
    assert_eq!(differing.len(), 2, "{differing:#?}");
    assert_eq!(page.step(), differing[1]);
}

#[test]
fn of_two_equal_ballots_the_second_has_the_circle() {
    let mut page = Page::open("paxos/same_ballot");
    let verdict = page.write("let tie_breaker = cx.random_below(1000);").test(0);
    assert!(matches!(verdict, TestVerdict::Fails(_)), "{verdict:?}");

    let differing: Vec<&TracedStep> = page.replay().steps.iter().filter(|step| step.difference.is_some()).collect();
    assert_eq!(page.step(), differing[1]);
    assert_eq!(differing[0].difference.as_ref().unwrap().own, differing[1].difference.as_ref().unwrap().own);
}
