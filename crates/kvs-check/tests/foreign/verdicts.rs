//! The corner cases of each *model*: the kind of store, such as a map or a cache, that a history is judged as.
//!
//! Operations follow one another, and are written as `function key argument → answer`, with `nil` for a missing part.

use kvs_check::foreign::ModelName::{self, Cache, Counter, Kv, Map, Store};

use super::in_sequence;

#[track_caller]
fn assert_linearizable(model: ModelName, operations: &[&str]) {
    assert_eq!(in_sequence(model, operations), Ok("linearizable"));
}

#[track_caller]
fn assert_not_linearizable(model: ModelName, operations: &[&str]) {
    assert_eq!(in_sequence(model, operations), Ok("not linearizable"));
}

#[test]
fn key_that_mget_omits_has_no_value() {
    assert_not_linearizable(Store, &["put :a 1 → ok", "mget nil [:a] → {}"]);
    assert_linearizable(Store, &["put :a 1 → ok", "mget nil [:a :b] → {:a 1}"]);
    assert_linearizable(Map, &["mget nil [:a] → {}"]);
    assert_not_linearizable(Map, &["put :a 1 → ok", "mget nil [:a] → {}"]);
}

#[test]
fn mget_must_not_invent_a_key() {
    assert_not_linearizable(Store, &["mget nil nil → {:b 1}"]);
}

#[test]
fn batch_may_write_nil_to_a_missing_key() {
    assert_linearizable(
        Store,
        &["batch nil [[:put :a nil] [:get :a nil]] → [[:put :a nil] [:get :a nil]]"],
    );
}

#[test]
fn batch_that_writes_nil_deletes_the_key() {
    assert_linearizable(
        Store,
        &[
            "put :a 1 → ok",
            "batch nil [[:put :a nil] [:get :a nil]] → [[:put :a nil] [:get :a nil]]",
        ],
    );
    assert_not_linearizable(
        Store,
        &[
            "put :a 1 → ok",
            "batch nil [[:put :a nil]] → [[:put :a nil]]",
            "get :a nil → 1",
        ],
    );
}

#[test]
fn counter_may_exceed_i64_max() {
    assert_linearizable(
        Counter,
        &[
            "add nil 9223372036854775807 → ok",
            "add nil 1 → ok",
            "add nil -1 → ok",
            "add nil -1 → ok",
        ],
    );
}

#[test]
fn counter_must_not_wrap_around_to_i64_min() {
    assert_not_linearizable(
        Counter,
        &[
            "add nil 9223372036854775807 → ok",
            "add nil 1 → ok",
            "read nil nil → -9223372036854775808",
        ],
    );
}

#[test]
fn number_differs_from_its_text() {
    assert_not_linearizable(Kv, &["put :a 1 → ok", "get :a nil → \"1\""]);
    assert_linearizable(Kv, &["put :a 1 → ok", "get :a nil → 1"]);
}

#[test]
fn key_of_a_store_may_expire_only_if_its_last_write_was_a_put_for() {
    assert_linearizable(Store, &["put-for :a 1 → ok", "get :a nil → nil"]);
    assert_not_linearizable(Store, &["put-for :a 1 → ok", "put :a 1 → ok", "get :a nil → nil"]);
    assert_linearizable(Store, &["put :a 1 → ok", "put-for :a 1 → ok", "get :a nil → nil"]);
}

#[test]
fn cache_may_evict_even_a_permanent_value() {
    assert_linearizable(Cache, &["put-for :a 1 → ok", "put :a 1 → ok", "get :a nil → nil"]);
}
