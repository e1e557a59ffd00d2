//! The values beside the reader's lines.

use kvs_interpreter::Difference;
use kvs_lesson::workbench::TestVerdict;

use super::Page;

const COMPARE_LENGTHS: &str = "let mine = self.end();\nif theirs.length < mine.length {\n    return; // No.\n}";

fn refuted(scene: &str, code: &str) -> Page {
    let mut page = Page::open(scene);
    let verdict = page.write(code).test(0);
    assert!(matches!(verdict, TestVerdict::Fails(_)), "{verdict:?}");
    page
}

#[test]
fn the_values_are_those_of_the_vote_for_an_old_log() {
    let page = refuted("raft/long_log", COMPARE_LENGTHS);

    let Difference { own, reference: book } = page.step().difference.clone().unwrap();
    assert!(own.starts_with("sends `Vote` to "), "{own}");
    assert_eq!(book, "sends nothing");
    assert!(
        page.replay().run.mistake < Some(page.replay().steps.len() - 1),
        "the harm must come later:\n{}",
        page.refutation()
    );
    assert_eq!(page.values_at("if theirs.length").unwrap(), "2 < 1 is false");
    assert_eq!(page.values_at("// No."), None);
}

#[test]
fn the_values_follow_an_edit_and_the_cursor() {
    let mut page = refuted("raft/long_log", COMPARE_LENGTHS);
    let vote = page.values_at("Message::Vote, cx").unwrap();

    page.write(&COMPARE_LENGTHS.replace("length {", "length\n|| true {"));
    assert_eq!(page.values_at("if theirs.length"), None);
    assert_eq!(page.values_at("Message::Vote, cx"), Some(vote));

    page.bench.show_step(0);
    assert_eq!(page.bench.values(), []);
}

#[test]
fn the_values_are_those_of_the_message_that_the_text_names() {
    let code = "match message.body {\nBody::Accepted => cx.durably().send(to, message),\n_ => cx.send(to, message),\n}";

    let page = refuted("paxos/sync_first", code);

    let Difference { own, .. } = page.step().difference.clone().unwrap();
    let receiver = own.split_once(" to ").expect(&own).1.split([' ', ',']).next().unwrap();
    let values = page.values_at("fn send(").unwrap();
    assert!(values.starts_with(&format!("to: {receiver}")), "{own}: {values}");
}
