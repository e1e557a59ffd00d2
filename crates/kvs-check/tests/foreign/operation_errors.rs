//! A file is refused unless its entries form operations. An operation is a call (`:invoke`) of a function (`:f`) by a
//! process, and at most one return (such as `:ok`) from the same function.

use super::{CALL_OF_WRITE, Line, assert_error, error_for};

#[test]
fn entry_needs_a_process() {
    let error = error_for(&["{:type :invoke :f :read}"]);

    assert_error(&error, Line(1), "`process` is missing");
}

#[test]
fn entry_needs_a_type() {
    let error = error_for(&["{:process 0 :f :read}"]);

    assert_error(&error, Line(1), "`type` is missing");
}

#[test]
fn entry_needs_a_function() {
    let error = error_for(&["{:process 0 :type :invoke}"]);

    assert_error(&error, Line(1), "`f` is missing");
}

#[test]
fn process_cannot_be_nil() {
    let error = error_for(&["{:process nil :type :invoke :f :read}"]);

    assert_error(&error, Line(1), "`process` is missing");
}

#[test]
fn process_cannot_be_a_list() {
    let error = error_for(&["{:process [0] :type :invoke :f :read}"]);

    assert_error(&error, Line(1), "`process` must be a whole number or a name, not [0]");
}

#[test]
fn process_cannot_be_a_fraction() {
    let error = error_for(&[r#"{"process":0.5,"type":"invoke","f":"read"}"#]);

    assert_error(&error, Line(1), "`process` must be a whole number or a name, not 0.5");
}

#[test]
fn misspelled_type_is_refused() {
    let error = error_for(&["{:process 0 :type :invokes :f :read}"]);

    assert_error(&error, Line(1), "unknown type `invokes`");
}

#[test]
fn misspelled_function_is_refused() {
    let error = error_for(&["{:process 0 :type :invoke :f :reed}"]);

    assert_error(
        &error,
        Line(1),
        "not supported: `reed` is none of the operations read, write",
    );
}

#[test]
fn process_cannot_call_again_before_it_has_returned() {
    let error = error_for(&[CALL_OF_WRITE, "", "", CALL_OF_WRITE]);

    assert_error(
        &error,
        Line(4),
        "process 0 has not returned yet from its call in line 1",
    );
}

#[test]
fn numbered_process_cannot_return_without_a_call() {
    let error = error_for(&["{:process 3 :type :ok :f :read :value 1}"]);

    assert_error(&error, Line(1), "process 3 returns without a call");
}

#[test]
fn named_process_cannot_return_without_a_call() {
    let error = error_for(&[r#"{:process "c3" :type :ok :f :read :value 1}"#]);

    assert_error(&error, Line(1), "process c3 returns without a call");
}

#[test]
fn return_must_have_the_function_of_its_call() {
    let error = error_for(&[CALL_OF_WRITE, "{:process 0 :type :ok :f :read}"]);

    assert_error(&error, Line(2), "returns from read, but called write in line 1");
}

#[test]
fn return_must_have_the_key_field_of_its_call() {
    let error = error_for(&[
        "{:process 0 :type :invoke :f :get :key 1}",
        "{:process 0 :type :ok :f :get :key 2}",
    ]);

    assert_error(&error, Line(2), "the key differs from that of the call in line 1");
}

#[test]
fn returned_pair_must_begin_with_the_key_of_its_call() {
    let error = error_for(&[
        "{:process 0 :type :invoke :f :read :value [1 nil]}",
        "{:process 0 :type :ok :f :read :value [2 3]}",
    ]);

    assert_error(&error, Line(2), "expected [1 value], not [2 3]");
}

#[test]
fn write_cannot_return_another_value() {
    let error = error_for(&[CALL_OF_WRITE, "{:process 0 :type :ok :f :write :value 2}"]);

    assert_error(&error, Line(2), "`write` must return ok or its argument, not 2");
}
