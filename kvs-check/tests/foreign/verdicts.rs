//! The verdicts of each model on small histories.

use kvs_check::foreign::ModelName::{Cache, Counter, Kv, Map, Store, Versioned};
use kvs_check::foreign::{CheckOptions, KeySource, ModelName};

use super::histories::HISTORIES;
use super::{in_sequence, verdict, with_initial, with_model};

fn judged(text: &str) -> &'static str {
    verdict(text, &CheckOptions::default()).unwrap_or_else(|error| panic!("{error}\n{text}"))
}

#[test]
fn example_histories_get_their_verdicts() {
    for (what, expected, text) in HISTORIES {
        assert_eq!(judged(text), *expected, "{what}");
    }
}

#[test]
fn empty_history_is_linearizable() {
    assert_eq!(judged("[]"), "linearizable");
}

#[test]
fn registers_can_have_an_initial_value() {
    let text = "{:process 0 :type :invoke :f :cas :value [0 2]} {:process 0 :type :ok :f :cas :value [0 2]}
                {:process 0 :type :invoke :f :read} {:process 0 :type :ok :f :read :value nil}";
    assert_eq!(judged(text), "not linearizable");
    assert_eq!(
        verdict(text, &with_initial("0")),
        Ok("linearizable"),
        "a read of nil then counts as unknown"
    );
    assert_eq!(verdict(text, &with_initial("1")), Ok("not linearizable"));

    let log = "INFO jepsen.util - 0 :invoke :read nil\nINFO jepsen.util - 0 :ok :read nil\n";
    assert_eq!(verdict(log, &with_initial("0")), Ok("linearizable"), "in a log, too");
}

#[test]
fn errors_of_versioned_puts_are_checked() {
    let versioned = with_model(Versioned);
    let put = |kind: &str, version: u32, error: &str| {
        format!(
            "{{:process 0 :type :invoke :f :put :key 1 :value [:a {version}]}}
             {{:process 0 :type :{kind} :f :put :key 1 :value [:a {version}] {error}}}"
        )
    };
    let get = |seen: &str| {
        format!("{{:process 1 :type :invoke :f :get :key 1}} {{:process 1 :type :ok :f :get :key 1 :value {seen}}}")
    };
    for (text, expected) in [
        (put("ok", 0, "") + &get("[:a 1]"), "linearizable"),
        (put("ok", 1, "") + &get("[:a 1]"), "not linearizable"),
        (put("fail", 1, ":error :no-key") + &get("nil"), "linearizable"),
        (put("fail", 0, ":error :version") + &get("nil"), "not linearizable"),
        (put("info", 0, "") + &get("nil") + &get("[:a 1]"), "linearizable"),
        (
            put("info", 0, ":error :maybe-closed") + &get("nil") + &get("[:a 1]"),
            "not linearizable",
        ),
        (
            put("info", 0, ":error [:maybe-closed nil]") + &get("[:a 1]"),
            "linearizable",
        ),
    ] {
        assert_eq!(verdict(&text, &versioned), Ok(expected), "{text}");
    }
}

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
    assert_not_linearizable(Store, &["mget nil nil → {:b 1}"]);
    assert_linearizable(Map, &["mget nil [:a] → {}"]);
    assert_not_linearizable(Map, &["put :a 1 → ok", "mget nil [:a] → {}"]);
}

#[test]
fn key_begins_at_version_1_unless_it_has_a_later_generation() {
    assert_not_linearizable(
        Versioned,
        &[
            "put :x [:a 0] → ok",
            "get :x nil → [:a 1]",
            "put :x [:b 1] → fail :version",
        ],
    );
    assert_not_linearizable(
        Versioned,
        &[
            "put :x [:a 0] → ok",
            "put :x [:b 1] → fail :version",
            "get :x nil → [:a 1]",
        ],
    );
    assert_linearizable(
        Versioned,
        &[
            "put :x [:a 0] → ok",
            "get :x nil → [:a 1/1.0]",
            "put :x [:b 1] → fail :version",
        ],
    );
}

#[test]
fn writing_nil_in_a_batch_deletes_the_key_whether_or_not_it_exists() {
    assert_linearizable(
        Store,
        &["batch nil [[:put :a nil] [:get :a nil]] → [[:put :a nil] [:get :a nil]]"],
    );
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
fn sum_may_need_more_than_64_bits() {
    assert_linearizable(
        Counter,
        &[
            "add nil 9223372036854775807 → ok",
            "add nil 1 → ok",
            "add nil -1 → ok",
            "add nil -1 → ok",
        ],
    );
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
fn only_a_value_written_to_expire_can_expire_outside_a_cache() {
    assert_linearizable(Store, &["put-for :a 1 → ok", "get :a nil → nil"]);
    assert_not_linearizable(Store, &["put-for :a 1 → ok", "put :a 1 → ok", "get :a nil → nil"]);
    assert_linearizable(Store, &["put :a 1 → ok", "put-for :a 1 → ok", "get :a nil → nil"]);
    assert_linearizable(Cache, &["put-for :a 1 → ok", "put :a 1 → ok", "get :a nil → nil"]);
}

#[test]
fn ambiguous_keys_need_an_option() {
    // Calls of reads already contain the values that were returned.
    let text = "{:process 0 :type :invoke :f :write :value [1 10]} {:process 0 :type :ok :f :write :value [1 10]}
                {:process 0 :type :invoke :f :write :value [2 20]} {:process 0 :type :ok :f :write :value [2 20]}
                {:process 0 :type :invoke :f :read :value [1 10]} {:process 0 :type :ok :f :read :value [1 10]}";
    let with = |keys| {
        verdict(
            text,
            &CheckOptions {
                keys: Some(keys),
                ..CheckOptions::default()
            },
        )
    };

    verdict(text, &CheckOptions::default()).expect_err("the keys are ambiguous");
    assert_eq!(with(KeySource::InValues), Ok("linearizable"));
    assert_eq!(with(KeySource::Apart), Ok("not linearizable"));
}
