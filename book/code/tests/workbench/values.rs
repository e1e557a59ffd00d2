//! After a failure, the editor shows the values of one step beside each line of the reader's code that has run in it.

use kvs_interpreter::Difference;
use kvs_lesson::workbench::TestVerdict;

use super::Page;

/// A wrong rule for Raft's votes: it ignores the terms of the logs.
const COMPARE_LENGTHS: &str = "\
let mine = self.end();
if theirs.length < mine.length {
    return; // No.
}";

/// Returns the page of a scene after this code has failed its test.
fn refuted(scene: &str, code: &str) -> Page {
    let mut page = Page::open(scene);
    let verdict = page.write(code).test();
    assert!(matches!(verdict, TestVerdict::Fails(_)), "{verdict:?}");
    page
}

#[test]
fn values_are_those_of_the_wrong_vote_rather_than_the_last_step() {
    let page = refuted("raft/long_log", COMPARE_LENGTHS);

    let Difference { own, reference } = page.blamed_step().difference.clone().unwrap();
    assert!(own.starts_with("sends `Vote` to "), "{own}");
    assert_eq!(reference, "sends nothing");
    let last_step = page.replay().steps.len() - 1;
    assert!(page.replay().run.mistake < Some(last_step), "the harm must come later:\n{}", page.refutation());

    assert_eq!(page.values_at("if theirs.length").unwrap(), "2 < 1 is false");
    assert_eq!(page.values_at("// No."), None, "this line hasn't run");
}

#[test]
fn edit_clears_only_the_values_of_the_edited_line() {
    let mut page = refuted("raft/long_log", COMPARE_LENGTHS);
    let values_below = page.values_at("Message::Vote, cx").unwrap();

    page.write(&COMPARE_LENGTHS.replace("length {", "length\n|| true {"));

    assert_eq!(page.values_at("if theirs.length"), None);
    assert_eq!(page.values_at("Message::Vote, cx"), Some(values_below));
}

#[test]
fn values_disappear_when_the_reader_goes_back_to_the_first_step() {
    let mut page = refuted("raft/long_log", COMPARE_LENGTHS);

    page.bench.show_step(0);

    assert_eq!(page.bench.values(), []);
}

#[test]
fn values_of_send_belong_to_the_blamed_message() {
    let code = "match message.body {
        Body::Accepted => cx.durably().send(to, message),
        _ => cx.send(to, message),
    }";

    let page = refuted("paxos/sync_first", code);

    let blame = &page.blamed_step().difference.as_ref().unwrap().own;
    let (_, receivers) = blame.split_once(" to ").expect(blame);
    let first_receiver = receivers.split([' ', ',']).next().unwrap();
    let values = page.values_at("fn send(").unwrap();
    assert!(values.starts_with(&format!("to: {first_receiver}")), "{blame}: {values}");
}
