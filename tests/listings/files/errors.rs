//! The interpreter explains a mistake in a store's file, and points to its line.
//!
//! The tests plant their mistakes in the texts of `backup.rs` and `student.rs`.

use kvs_interpreter::{Error, load};

use super::{BACKUP, STUDENT};
use crate::{line_of, run};

#[track_caller]
fn load_error(text: &str) -> Error {
    load("mistake", text).unwrap_err()
}

#[track_caller]
fn assert_says(error: &Error, words: &str) {
    assert!(error.message.contains(words), "no {words:?} in: {error}");
}

#[test]
fn too_many_replicas_are_reported_at_the_function_server() {
    let error = load_error(&BACKUP.replace("::new(2)", "::new(99)"));

    assert_says(&error, "`replicas` must be");
    assert_eq!(error.line, line_of(BACKUP, "fn server()"), "{error}");
}

#[test]
fn unknown_option_is_reported_at_the_function_server() {
    let error = load_error(&BACKUP.replace("::new(2)", "::new(2).option(\"color\", 1)"));

    assert_says(&error, "no option `color`");
    assert_eq!(error.line, line_of(BACKUP, "fn server()"), "{error}");
}

#[test]
fn unsupported_builder_method_is_reported_at_its_call() {
    let error = load_error(&BACKUP.replace(".with_deletes()", ".with_transactions()"));

    assert_says(&error, "doesn't cover");
    assert_eq!(error.line, line_of(BACKUP, ".with_deletes()"), "{error}");
}

#[test]
fn endless_loop_in_the_function_server_is_stopped() {
    let error = load_error(&BACKUP.replace("Servers::<Server>::new", "loop {} Servers::<Server>::new"));

    assert_says(&error, "doesn't end");
    assert_eq!(error.line, line_of(BACKUP, "Servers::<Server>::new"), "{error}");
}

#[test]
fn method_that_the_trait_lacks_is_refused() {
    // `other` takes over the body of `actions`, and starts in the line that this body had.
    let error = load_error(&BACKUP.replace("-> Vec<Timer> {", "-> Vec<u32> { return vec![]; }\nfn other(&self) {"));

    assert_says(&error, "method `other` is not a member");
    assert_eq!(error.line, line_of(BACKUP, "if self.is_primary { vec!"), "{error}");
}

#[test]
fn incomplete_impl_names_the_missing_method() {
    let error = load_error(&BACKUP.replace("const PRIMARY", "impl Default for Timer {} const PRIMARY"));

    assert_says(&error, "missing: `default`");
    assert_eq!(error.line, line_of(BACKUP, "const PRIMARY"), "{error}");
}

#[test]
fn saved_type_must_implement_serialize() {
    let error = load_error(&BACKUP.replace("let is_primary", "struct Mine; cx.save(&vec![Mine]); let is_primary"));

    assert_says(&error, "`Serialize`");
    assert_eq!(error.line, line_of(BACKUP, "let is_primary"), "{error}");
}

#[test]
fn message_must_implement_deserialize() {
    let error = load_error(&BACKUP.replace("PartialEq, Serialize, Deserialize)", "PartialEq, Serialize)"));

    assert_says(&error, "`Message: Deserialize` is not satisfied");
    assert_eq!(error.line, line_of(BACKUP, "impl Process"), "{error}");
}

#[test]
fn module_in_another_file_is_refused() {
    let error = load_error(&BACKUP.replace("const PRIMARY", "mod other; const PRIMARY"));

    assert_says(&error, "several files");
    assert_eq!(error.line, line_of(BACKUP, "const PRIMARY"), "{error}");
}

#[test]
fn timer_type_must_be_public() {
    let error = load_error(&BACKUP.replace("pub(crate) enum Timer", "enum Timer"));

    assert_says(&error, "needs `pub`");
    assert_eq!(error.line, line_of(BACKUP, "pub(crate) enum Timer"), "{error}");
}

#[test]
fn default_of_an_option_must_be_a_literal() {
    let error = load_error(&BACKUP.replace("u32 = 1_000", "u32 = LIMIT"));

    assert_says(&error, "a number");
    assert_eq!(error.line, line_of(BACKUP, "u32 = 1_000"), "{error}");
}

#[test]
fn missing_import_from_the_zoo_is_suggested() {
    let error = load_error(&BACKUP.replace("applied: usize", "since: Time"));

    assert_says(&error, "add `use kvs_zoo::time::Time;`");
    assert_eq!(error.line, line_of(BACKUP, "applied: usize"), "{error}");
}

#[test]
fn missing_import_from_std_is_suggested() {
    let error = load_error(&BACKUP.replace("applied: usize", "queue: VecDeque<u8>"));

    assert_says(&error, "use std::collections::VecDeque;");
    assert_eq!(error.line, line_of(BACKUP, "applied: usize"), "{error}");
}

#[test]
fn misspelled_field_gets_a_suggestion() {
    let error = load_error(&BACKUP.replace("self.data.iter().collect()", "self.date.iter().collect()"));

    assert_says(&error, "did you mean `data`");
    assert_eq!(error.line, line_of(BACKUP, "self.data.iter().collect()"), "{error}");
}

#[test]
fn incomplete_match_on_an_operation_asks_for_a_wildcard() {
    let error = load_error(&BACKUP.replace(
        "self.confirmed.clear();",
        "match request.op { KVSOperation::Get(_) => {} }",
    ));

    assert_says(&error, "add `_ =>");
    assert_eq!(error.line, line_of(BACKUP, "self.confirmed.clear();"), "{error}");
}

#[test]
fn incomplete_match_on_an_own_enum_names_the_missing_variant() {
    let error = load_error(&BACKUP.replace("self.confirmed.clear();", "match Timer::Hurry { Timer::Hurry => {} }"));

    assert_says(&error, "`Timer::Resend` not covered");
    assert_eq!(error.line, line_of(BACKUP, "self.confirmed.clear();"), "{error}");
}

#[test]
fn file_needs_a_process() {
    assert_says(&load_error(""), "`impl Process`");
}

#[test]
fn file_needs_the_function_server() {
    let error = load_error(&BACKUP.replace("fn server()", "fn other()"));

    assert_says(&error, "`server`");
}

#[test]
fn failing_test_is_reported_at_its_assertion() {
    let error = load_error(&STUDENT.replace("*own.get() >= theirs", "*own.get() < theirs"));

    assert_says(&error, "`the_later_write_wins` fails");
    assert_eq!(error.line, line_of(STUDENT, "assert_eq!(node.table"), "{error}");
}

#[test]
fn test_that_should_panic_but_does_not_is_reported_at_its_name() {
    let error = load_error(&STUDENT.replace(".expect(\"no such value\")", ""));

    assert_says(&error, "did not panic as expected");
    assert_eq!(error.line, line_of(STUDENT, "fn a_new_node"), "{error}");
}

#[test]
fn test_that_expects_a_sorted_hash_map_fails() {
    let error = load_error(&STUDENT.replace(
        "assert_eq!(node.to_string(), \" 1 keys\");",
        "assert!(Map::<u8, u8>::from_iter((0..9).zip(0..9)).keys().is_sorted());",
    ));

    assert_says(&error, "`the_later_write_wins` fails");
    assert_eq!(error.line, line_of(STUDENT, "assert_eq!(node.to_string()"), "{error}");
}

/// The functions of `backup.rs` that only inspect servers, each with the start of one of its lines.
const INSPECTING_FUNCTIONS: [(&str, &str); 5] = [
    ("status", "let role ="),
    ("values", "self.data.iter()"),
    ("describe_timer", "if *timer =="),
    ("the invariant", "let applied ="),
    ("actions", "if self.is_primary { vec!"),
];

/// Inserts `code` before `place` in `backup.rs`, and returns why a run then fails.
fn run_error(code: &str, place: &str) -> Option<String> {
    let store = load("mistake", &BACKUP.replace(place, &format!("{code} {place}"))).unwrap();
    let seed = 1;
    Some(run(&store.config(), seed).violation?.what)
}

#[test]
fn panic_while_inspecting_a_server_fails_the_run_at_its_line() {
    for (function, place) in INSPECTING_FUNCTIONS {
        let error = run_error("assert!(1 > 2);", place).expect(function);

        let expected = format!("line {}:", line_of(BACKUP, place));
        assert!(error.contains(&expected), "{function}: no `{expected}` in: {error}");
    }
}

#[test]
fn endless_loop_while_inspecting_a_server_fails_the_run_at_its_line() {
    for (function, place) in INSPECTING_FUNCTIONS {
        let error = run_error("while 1 < 2 {}", place).expect(function);

        let expected = format!("line {}:", line_of(BACKUP, place));
        assert!(error.contains(&expected), "{function}: no `{expected}` in: {error}");
    }
}
