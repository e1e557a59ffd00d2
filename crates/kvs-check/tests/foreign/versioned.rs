//! Verdicts on a store with conditional puts. A put of `[value version]` succeeds only if the key has that version,
//! which is 0 for a missing key. A get returns `[value version]`.

use kvs_check::foreign::ModelName::Versioned;

use super::{in_sequence, verdict, with_model};

/// A put that ends with `:ok`, `:fail` or `:info` (unknown), and maybe an error.
fn put(argument: &str, end: &str) -> String {
    format!(
        "{{:process 0 :f :put :key 1 :value {argument} :type :invoke}}
         {{:process 0 :f :put :key 1 :value {argument} :type {end}}}"
    )
}

fn get(answer: &str) -> String {
    format!(
        "{{:process 1 :f :get :key 1 :type :invoke}}
         {{:process 1 :f :get :key 1 :type :ok :value {answer}}}"
    )
}

#[test]
fn put_at_version_0_creates_the_key() {
    let text = put("[:a 0]", ":ok") + &get("[:a 1]");

    assert_eq!(verdict(&text, &with_model(Versioned)), Ok("linearizable"));
}

#[test]
fn put_at_version_1_must_not_create_the_key() {
    let text = put("[:a 1]", ":ok") + &get("[:a 1]");

    assert_eq!(verdict(&text, &with_model(Versioned)), Ok("not linearizable"));
}

#[test]
fn put_at_version_1_fails_on_a_missing_key() {
    let text = put("[:a 1]", ":fail :error :no-key") + &get("nil");

    assert_eq!(verdict(&text, &with_model(Versioned)), Ok("linearizable"));
}

#[test]
fn put_at_version_0_must_not_conflict_with_a_missing_key() {
    let text = put("[:a 0]", ":fail :error :version") + &get("nil");

    assert_eq!(verdict(&text, &with_model(Versioned)), Ok("not linearizable"));
}

#[test]
fn put_with_an_unknown_outcome_may_take_effect_after_its_return() {
    let text = put("[:a 0]", ":info") + &get("nil") + &get("[:a 1]");

    assert_eq!(verdict(&text, &with_model(Versioned)), Ok("linearizable"));
}

#[test]
fn put_that_ends_with_maybe_closed_must_not_take_effect_after_its_return() {
    let text = put("[:a 0]", ":info :error :maybe-closed") + &get("nil") + &get("[:a 1]");

    assert_eq!(verdict(&text, &with_model(Versioned)), Ok("not linearizable"));
}

#[test]
fn put_that_ends_with_maybe_closed_may_take_effect_before_its_return() {
    let text = put("[:a 0]", ":info :error [:maybe-closed nil]") + &get("[:a 1]");

    assert_eq!(verdict(&text, &with_model(Versioned)), Ok("linearizable"));
}

#[test]
fn put_must_not_conflict_with_the_version_that_an_earlier_get_found() {
    let operations = [
        "put :x [:a 0] → ok",
        "get :x nil → [:a 1]",
        "put :x [:b 1] → fail :version",
    ];

    assert_eq!(in_sequence(Versioned, &operations), Ok("not linearizable"));
}

#[test]
fn put_must_not_conflict_with_the_version_that_a_later_get_finds() {
    let operations = [
        "put :x [:a 0] → ok",
        "put :x [:b 1] → fail :version",
        "get :x nil → [:a 1]",
    ];

    assert_eq!(in_sequence(Versioned, &operations), Ok("not linearizable"));
}

/// A store starts a new generation when it may have lost track of its versions. `1/1.0` is version 1 of a later one.
#[test]
fn put_conflicts_with_the_same_version_of_a_later_generation() {
    let operations = [
        "put :x [:a 0] → ok",
        "get :x nil → [:a 1/1.0]",
        "put :x [:b 1] → fail :version",
    ];

    assert_eq!(in_sequence(Versioned, &operations), Ok("linearizable"));
}
