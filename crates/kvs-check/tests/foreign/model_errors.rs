//! A history is refused if it doesn't fit its *model*: the kind of store, such as a register, that it is judged as.
//!
//! `in_sequence` takes operations as `function key argument → answer`, and writes two lines for each.

use kvs_check::foreign::ModelName::{Kv, Map, Store, Versioned};

use super::{CALL_OF_WRITE, Line, assert_error, error_for, in_sequence};

#[test]
fn comment_must_name_a_known_model() {
    let error = error_for(&["; kvs-zoo model: queue", CALL_OF_WRITE]);

    assert_error(&error, Line(1), "unknown model `queue`");
}

#[test]
fn cas_needs_a_pair() {
    let error = error_for(&[CALL_OF_WRITE, "{:process 1 :type :invoke :f :cas :value 3}"]);

    assert_error(&error, Line(2), "the value of `cas` must be [from to], not 3");
}

#[test]
fn register_has_no_append() {
    let error = error_for(&[CALL_OF_WRITE, "{:process 1 :type :invoke :f :append :value 3}"]);

    assert_error(&error, Line(2), "the model cas-register has no `append`");
}

#[test]
fn batch_has_no_append() {
    let error = error_for(&["{:process 0 :type :invoke :f :batch :value [[:append 1 2]]}"]);

    assert_error(&error, Line(1), "a batch has no operation `append`");
}

#[test]
fn value_needs_a_key_if_another_value_has_one() {
    let error = error_for(&[
        "{:process 0 :type :invoke :f :read :value [1 nil]}",
        "{:process 1 :type :invoke :f :write :value 3}",
    ]);

    assert_error(&error, Line(2), "line 1 has a [key value], but this one does not");
}

#[test]
fn read_that_is_called_with_a_pair_is_ambiguous() {
    let error = error_for(&[
        "{:process 0 :type :invoke :f :write :value [1 2]}",
        "{:process 1 :type :invoke :f :read :value [1 2]}",
    ]);

    assert_error(&error, Line(2), "can be a pair or [key value]");
}

#[test]
fn operation_needs_a_key_field_if_another_operation_has_one() {
    let error = in_sequence(Kv, &["put :a 1 → ok", "get nil nil → 1"]).unwrap_err();

    assert_error(
        &error,
        Line(3),
        "`get` needs a `key`, since the operation in line 1 has one",
    );
}

#[test]
fn version_cannot_be_negative() {
    let error = in_sequence(Versioned, &["put :x [:a -1] → ok"]).unwrap_err();

    assert_error(&error, Line(1), "must be [value version]");
}

#[test]
fn delete_cannot_return_false_in_the_kv_model() {
    let error = in_sequence(Kv, &["put :a 1 → ok", "delete :a nil → false"]).unwrap_err();

    assert_error(&error, Line(4), "`delete` must return ok");
}

#[test]
fn delete_cannot_return_false_in_the_map_model() {
    let error = in_sequence(Map, &["put :a 1 → ok", "delete :a nil → false"]).unwrap_err();

    assert_error(&error, Line(4), "`delete` must return ok");
}

#[test]
fn delete_cannot_return_a_number_in_the_store_model() {
    let error = in_sequence(Store, &["delete :a nil → 7"]).unwrap_err();

    assert_error(&error, Line(2), "`delete` must return ok");
}

#[test]
fn append_needs_a_text() {
    let error = in_sequence(Kv, &["append :a 1 → ok"]).unwrap_err();

    assert_error(&error, Line(1), "must be a text");
}
