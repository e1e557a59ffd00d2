//! A file that is no well-formed EDN, JSON or Jepsen log is refused, with the line and the cause of the error.

use super::{CALL_OF_WRITE, Line, assert_error, error_for, read};

#[test]
fn empty_file_is_refused() {
    let error = error_for(&[]);

    assert_error(&error, Line(1), "no operation found");
}

#[test]
fn prose_is_refused() {
    let error = error_for(&["This is a letter.", "It has two lines.", ""]);

    assert_error(&error, Line(2), "no operation found");
}

#[test]
fn unclosed_list_is_refused() {
    let error = error_for(&["[{:process 0 :type :invoke :f :write :value 1}", ""]);

    assert_error(&error, Line(2), "not closed by `]`");
}

#[test]
fn truncated_edn_is_refused() {
    let error = error_for(&["[{:process 0 :type :invoke :f :write :value 1}", "{:process 1 :ty"]);

    assert_error(&error, Line(2), "in the middle of an operation");
}

#[test]
fn operation_after_the_end_of_the_list_is_refused() {
    let error = error_for(&[
        "[{:process 0 :type :invoke :f :write :value 1}",
        "] {:process 0 :type :invoke :f :write :value 1}",
    ]);

    assert_error(&error, Line(2), "unexpected `{` after the end");
}

#[test]
fn unmatched_brace_is_refused() {
    let error = error_for(&[CALL_OF_WRITE, "}"]);

    assert_error(&error, Line(2), "unmatched `}`");
}

#[test]
fn repeated_field_is_refused() {
    let error = error_for(&[CALL_OF_WRITE, "{:process 1 :type :invoke :f :write :value 1 :value 2}"]);

    assert_error(&error, Line(2), "`value` is given twice");
}

#[test]
fn field_without_a_value_is_refused() {
    let error = error_for(&[CALL_OF_WRITE, "{:process 1 :type}"]);

    assert_error(&error, Line(2), "`type` has no value");
}

#[test]
fn number_in_place_of_an_operation_is_refused() {
    let error = error_for(&[CALL_OF_WRITE, "3"]);

    assert_error(&error, Line(2), "expected a map");
}

#[test]
fn unknown_escape_is_refused() {
    let error = error_for(&[r#"{:process 0 :type :invoke :f :write :value "\q"}"#]);

    assert_error(&error, Line(1), r"unknown escape `\q`");
}

#[test]
fn log_line_without_a_value_is_refused() {
    let error = error_for(&["INFO jepsen.util - 0 :invoke :write", ""]);

    assert_error(&error, Line(1), "the line ends before the value");
}

#[test]
fn log_line_with_an_unknown_type_is_refused() {
    let error = error_for(&["", "INFO jepsen.util - 0 :done :write 3", ""]);

    assert_error(&error, Line(2), "unknown type `done`");
}

#[test]
fn log_line_with_an_unclosed_value_is_refused() {
    let error = error_for(&["INFO jepsen.util: 0 :invoke :write [3", ""]);

    assert_error(&error, Line(1), "a value is missing");
}

#[test]
fn missing_colon_in_the_first_line_is_refused() {
    let error = error_for(&["0 invoke :write 3", "0 :ok :write 3", ""]);

    assert_error(&error, Line(1), "expected an operation such as");
}

#[test]
fn missing_colon_in_a_later_line_is_refused() {
    let error = error_for(&["0 :invoke :write 3", "0 ok :write 3", ""]);

    assert_error(&error, Line(2), "expected an operation such as");
}

#[test]
fn truncated_json_is_refused() {
    let error = error_for(&[r#"{"process":0,"type":"invoke","f":"read"}"#, r#"{"process":0,"#]);

    assert_error(&error, Line(2), "in the middle of an operation");
}

#[test]
fn unquoted_word_in_json_is_refused() {
    let error = error_for(&[r#"{"process":0,"type":"invoke","f":"write","value":one}"#]);

    assert_error(&error, Line(1), "`one` is not valid JSON");
}

#[test]
fn semicolon_starts_no_comment_in_json() {
    let error = error_for(&[r#"{"process":0,"type":"invoke","f":"read"}"#, ";", "{}"]);

    assert_error(&error, Line(2), ";");
}

#[test]
fn invalid_utf8_is_refused() {
    let bytes = b"{:process 0 :type :invoke :f :read}\n\xff";

    let error = read(bytes).map(drop).unwrap_err();

    assert_eq!(
        error.to_string(),
        "line 2: this is not valid UTF-8: save the file as UTF-8"
    );
}

#[test]
fn invalid_utf8_does_not_hide_an_earlier_error() {
    let bytes = b"{:process 0}\n\xff";

    let error = read(bytes).map(drop).unwrap_err();

    assert_eq!(error.to_string(), "line 1: `type` is missing");
}
