//! Options supply what a history file doesn't say, and so can change its verdict.

use kvs_check::foreign::{CheckOptions, KeySource, ModelName};

use super::{CALL_OF_WRITE, verdict, with_initial};

#[test]
fn first_cas_succeeds_only_from_the_initial_value() {
    // With an initial value, a read of nil counts as unknown.
    let text = "\
        {:process 0 :type :invoke :f :cas :value [0 2]}
        {:process 0 :type :ok :f :cas :value [0 2]}
        {:process 0 :type :invoke :f :read}
        {:process 0 :type :ok :f :read :value nil}";

    assert_eq!(verdict(text, &with_initial("0")), Ok("linearizable"));
    assert_eq!(verdict(text, &with_initial("1")), Ok("not linearizable"));
    assert_eq!(verdict(text, &CheckOptions::default()), Ok("not linearizable"));
}

#[test]
fn read_of_nil_in_a_log_counts_as_unknown_if_there_is_an_initial_value() {
    let text = "\
        INFO jepsen.util - 0 :invoke :read nil
        INFO jepsen.util - 0 :ok :read nil";

    assert_eq!(verdict(text, &with_initial("0")), Ok("linearizable"));
}

#[test]
fn kv_model_takes_no_initial_value() {
    let options = CheckOptions {
        model: Some(ModelName::Kv),
        ..with_initial("3")
    };

    let error = verdict(CALL_OF_WRITE, &options).unwrap_err();

    assert!(error.cause.contains("remove the option `initial`"), "{error}");
}

/// Either two keys, or one register of pairs with a stale read. The call of the read already contains its result, so it
/// doesn't show which.
const KEYS_OR_PAIRS: &str = "\
    {:process 0 :type :invoke :f :write :value [1 10]}
    {:process 0 :type :ok :f :write :value [1 10]}
    {:process 0 :type :invoke :f :write :value [2 20]}
    {:process 0 :type :ok :f :write :value [2 20]}
    {:process 0 :type :invoke :f :read :value [1 10]}
    {:process 0 :type :ok :f :read :value [1 10]}";

fn with_keys(keys: KeySource) -> CheckOptions {
    CheckOptions {
        keys: Some(keys),
        ..CheckOptions::default()
    }
}

#[test]
fn ambiguous_keys_are_refused_without_the_keys_option() {
    let error = verdict(KEYS_OR_PAIRS, &CheckOptions::default()).unwrap_err();

    assert!(error.cause.contains("set the option `keys`"), "{error}");
}

#[test]
fn keys_option_decides_whether_a_pair_begins_with_a_key() {
    assert_eq!(
        verdict(KEYS_OR_PAIRS, &with_keys(KeySource::InValues)),
        Ok("linearizable")
    );
    assert_eq!(
        verdict(KEYS_OR_PAIRS, &with_keys(KeySource::Apart)),
        Ok("not linearizable")
    );
}
