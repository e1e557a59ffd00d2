//! The values beside the reader's lines.

use kvs_interpreter::Difference;
use kvs_lesson::workbench::TestVerdict;

use super::Page;

#[test]
fn the_cursor_is_on_the_vote_for_an_old_log_and_its_values_follow_an_edit() {
    let code = "let mine = self.end();\nif theirs.length < mine.length {\n    return; // No.\n}";
    let mut page = Page::open("raft/long_log");

    assert!(matches!(page.write(code).test(0), TestVerdict::Fails(_)));

    let Difference { own, reference: book } = page.step().difference.clone().unwrap();
    assert!(own.starts_with("sends `Vote` to "), "{own}");
    assert_eq!(book, "sends nothing");
    assert!(page.replay().run.mistake < Some(page.replay().steps.len() - 1), "the harm comes later");
    assert_eq!(page.values_at("if theirs.length").unwrap(), "2 < 1 is false");
    assert_eq!(page.values_at("// No."), None);

    let vote = page.values_at("Message::Vote, cx").unwrap();
    page.write(&code.replace("length {", "length\n|| true {"));
    assert_eq!(page.values_at("if theirs.length"), None);
    assert_eq!(page.values_at("Message::Vote, cx"), Some(vote));

    page.bench.show_step(0);
    assert_eq!(page.bench.values(), []);
}

#[test]
fn the_values_are_those_of_the_message_that_the_text_names() {
    let mut page = Page::open("paxos/sync_first");
    let code = "match message.body {\nBody::Accepted => cx.durably().send(to, message),\n_ => cx.send(to, message),\n}";

    assert!(matches!(page.write(code).test(0), TestVerdict::Fails(_)));

    let Difference { own, .. } = page.step().difference.clone().unwrap();
    let receiver = own.split(" to ").nth(1).unwrap().split([' ', ',']).next().unwrap();
    assert!(page.values_at("fn send(").unwrap().starts_with(&format!("to: {receiver}")), "{own}");
}
