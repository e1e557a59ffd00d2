//! A mistake in a file is reported at its line.

use kvs_interpreter::load;

use super::{BACKUP, STUDENT};
use crate::{line_of, run};

/// Replaces `old` with `new` in `backup.rs`. The error must have these words, and be at the line that had `place`.
#[track_caller]
fn assert_error_at(place: &str, old: &str, new: &str, words: &str) {
    let error = load("mistake", &BACKUP.replace(old, new)).unwrap_err();

    assert!(error.message.contains(words), "no {words:?} in: {error}");
    assert_eq!(error.line, line_of(BACKUP, place), "{error}");
}

/// Like [`assert_error_at`], for an error at the changed line.
#[track_caller]
fn assert_error(old: &str, new: &str, words: &str) {
    assert_error_at(old, old, new, words);
}

#[test]
fn mistakes_in_the_function_server_get_their_lines() {
    assert_error_at("fn server()", "::new(2)", "::new(99)", "`replicas` must be");
    assert_error_at(
        "fn server()",
        "::new(2)",
        "::new(2).option(\"color\", 1)",
        "no option `color`",
    );
    assert_error(".with_deletes()", ".with_transactions()", "doesn't cover");
    assert_error(
        "Servers::<Server>::new",
        "loop {} Servers::<Server>::new",
        "doesn't end",
    );
}

#[test]
fn mistakes_with_traits_get_their_lines() {
    assert_error_at(
        "if self.is_primary { vec!",
        "-> Vec<Timer> {",
        "-> Vec<u32> { return vec![]; }\nfn other(&self) {",
        "method `other` is not a member",
    );
    assert_error(
        "const PRIMARY",
        "impl Default for Timer {} const PRIMARY",
        "missing: `default`",
    );
    assert_error(
        "let (is_primary,",
        "struct Mine; cx.save(&vec![Mine]); let (is_primary,",
        "`Serialize`",
    );
    assert_error_at(
        "impl Process",
        "PartialEq, Serialize, Deserialize)",
        "PartialEq, Serialize)",
        "`Message: Deserialize` is not satisfied",
    );
}

#[test]
fn mistakes_in_declarations_get_their_lines() {
    assert_error("const PRIMARY", "mod other; const PRIMARY", "several files");
    assert_error("pub(crate) enum Timer", "enum Timer", "needs `pub`");
    assert_error("u32 = 1_000", "u32 = LIMIT", "a number");
}

#[test]
fn an_unknown_name_gets_a_suggestion() {
    assert_error("applied: usize", "since: Time", "add `use kvs_zoo::time::Time;`");
    assert_error(
        "applied: usize",
        "queue: VecDeque<u8>",
        "use std::collections::VecDeque;",
    );
    assert_error(
        "self.data.iter().collect()",
        "self.date.iter().collect()",
        "did you mean `data`",
    );
}

#[test]
fn an_incomplete_match_says_what_it_lacks() {
    assert_error(
        "self.confirmed.clear();",
        "match request.op { KVSOperation::Get(_) => {} }",
        "add `_ =>",
    );
    assert_error(
        "self.confirmed.clear();",
        "match Timer::Hurry { Timer::Hurry => {} }",
        "`Timer::Resend` not covered",
    );
}

#[test]
fn an_incomplete_file_says_what_it_lacks() {
    let error = load("empty", "").unwrap_err();
    assert!(error.message.contains("`impl Process`"), "{error}");

    let error = load("mute", &BACKUP.replace("fn server()", "fn other()")).unwrap_err();
    assert!(error.message.contains("`server`"), "{error}");
}

#[test]
fn a_panic_or_an_endless_loop_outside_of_the_steps_fails_the_run_at_its_line() {
    for place in [
        "let role =",
        "self.data.iter()",
        "if *timer ==",
        "let applied =",
        "if self.is_primary { vec!",
    ] {
        for code in ["assert!(1 > 2);", "while 1 < 2 {}"] {
            let store = load("panics", &BACKUP.replace(place, &format!("{code} {place}"))).unwrap();
            let line = line_of(BACKUP, place);

            let what = run(&store.config(), 1).violation.expect(place).what;

            assert!(
                what.contains(&format!("line {line}:")),
                "`{code}` in line {line}: {what}"
            );
        }
    }
}

#[test]
fn a_test_that_fails_is_an_error_at_its_line() {
    for (old, new, place, words) in [
        (
            "*own.get() >= theirs",
            "*own.get() < theirs",
            "assert_eq!(node.table",
            "`the_later_write_wins` fails",
        ),
        (
            ".expect(\"no such value\")",
            "",
            "fn a_new_node",
            "did not panic as expected",
        ),
        (
            "assert_eq!(node.to_string(), \" 1 keys\");",
            "assert!(Map::<u8, u8>::from_iter((0..9).zip(0..9)).keys().is_sorted());",
            "assert_eq!(node.to_string()",
            "`the_later_write_wins` fails",
        ),
    ] {
        let error = load("student", &STUDENT.replace(old, new)).unwrap_err();
        assert!(error.message.contains(words), "no {words:?} in: {error}");
        assert_eq!(error.line, line_of(STUDENT, place), "{error}");
    }
}
