//! Histories that are refused, with the line and the cause of each error.

use kvs_check::foreign::ModelName::{Kv, Map, Store, Versioned};
use kvs_check::foreign::{CheckOptions, ModelName};

use super::{in_sequence, read, verdict, with_initial};

const OPEN_CALL: &str = "{:process 0 :type :invoke :f :write :value 1}\n";

fn call(process: u32, f: &str, value: &str) -> String {
    format!("{{:process {process} :type :invoke :f :{f} :value {value}}}\n")
}

#[track_caller]
fn assert_refused(text: &str, line: u64, cause: &str) {
    let error = verdict(text, &CheckOptions::default()).expect_err(text);
    assert_eq!(error.line, line, "{error}\n{text}");
    assert!(error.cause.contains(cause), "{error}\n{text:?}");
}

#[test]
fn text_without_operations_is_refused() {
    assert_refused("", 1, "no operation found");
    assert_refused("This is a letter.\nIt has two lines.\n", 2, "no operation found");
}

#[test]
fn malformed_edn_is_refused() {
    assert_refused(&format!("[{OPEN_CALL}"), 2, "not closed by `]`");
    assert_refused(
        &format!("[{OPEN_CALL}{{:process 1 :ty"),
        2,
        "in the middle of an operation",
    );
    assert_refused(&format!("[{OPEN_CALL}] {OPEN_CALL}"), 2, "unexpected `{` after the end");
    assert_refused(&format!("{OPEN_CALL}}}"), 2, "unmatched `}`");
    assert_refused(
        &format!("{OPEN_CALL}{{:process 1 :type :invoke :f :write :value 1 :value 2}}"),
        2,
        "`value` is given twice",
    );
    assert_refused(&format!("{OPEN_CALL}{{:process 1 :type}}"), 2, "`type` has no value");
    assert_refused(&format!("{OPEN_CALL}3"), 2, "expected a map");
    assert_refused(
        "{:process 0 :type :invoke :f :write :value \"\\q\"}",
        1,
        "unknown escape `\\q`",
    );
}

#[test]
fn calls_and_returns_must_form_pairs() {
    assert_refused(
        &format!("{OPEN_CALL}\n\n{OPEN_CALL}"),
        4,
        "process 0 has not returned yet from its call in line 1",
    );
    assert_refused(
        "{:process 3 :type :ok :f :read :value 1}",
        1,
        "process 3 returns without a call",
    );
    assert_refused(
        "{:process \"c3\" :type :ok :f :read :value 1}",
        1,
        "process c3 returns without a call",
    );
    assert_refused(
        &format!("{OPEN_CALL}{{:process 0 :type :ok :f :read}}"),
        2,
        "returns from read, but called write in line 1",
    );
    assert_refused(
        "{:process 0 :type :invoke :f :get :key 1}\n{:process 0 :type :ok :f :get :key 2}",
        2,
        "the key differs from that of the call in line 1",
    );
    assert_refused(
        &format!("{OPEN_CALL}{{:process 0 :type :ok :f :write :value 2}}"),
        2,
        "`write` must return ok or its argument, not 2",
    );
}

#[test]
fn missing_or_invalid_fields_are_refused() {
    assert_refused("{:type :invoke :f :read}", 1, "`process` is missing");
    assert_refused("{:process nil :type :invoke :f :read}", 1, "`process` is missing");
    assert_refused("{:process 0 :f :read}", 1, "`type` is missing");
    assert_refused("{:process 0 :type :invoke}", 1, "`f` is missing");
    assert_refused(
        "{:process [0] :type :invoke :f :read}",
        1,
        "`process` must be a whole number or a name, not [0]",
    );
    assert_refused("{:process 0 :type :invokes :f :read}", 1, "unknown type `invokes`");
    assert_refused(
        "{\"process\":0.5,\"type\":\"invoke\",\"f\":\"read\"}",
        1,
        "`process` must be a whole number or a name, not 0.5",
    );
}

#[test]
fn unknown_models_and_unsupported_operations_are_refused() {
    assert_refused(
        "{:process 0 :type :invoke :f :reed}",
        1,
        "not supported: `reed` is none of the operations read, write",
    );
    assert_refused(
        &(OPEN_CALL.to_owned() + &call(1, "cas", "3")),
        2,
        "the value of `cas` must be [from to], not 3",
    );
    assert_refused(
        &format!("{OPEN_CALL}{{:process 1 :type :invoke :f :append :value 3}}"),
        2,
        "the model cas-register has no `append`",
    );
    assert_refused(
        &format!("; kvs-zoo model: queue\n{OPEN_CALL}"),
        1,
        "unknown model `queue`",
    );
    assert_refused(
        "{:process 0 :type :invoke :f :batch :value [[:append 1 2]]}",
        1,
        "a batch has no operation `append`",
    );
}

#[test]
fn values_with_and_without_keys_cannot_be_mixed() {
    assert_refused(
        &(call(0, "read", "[1 nil]") + &call(1, "write", "3")),
        2,
        "line 1 has a [key value], but this one does not",
    );
    assert_refused(
        &(call(0, "write", "[1 2]") + &call(1, "read", "[1 2]")),
        2,
        "can be a pair or [key value]",
    );
    assert_refused(
        &(call(0, "read", "[1 nil]") + "{:process 0 :type :ok :f :read :value [2 3]}"),
        2,
        "expected [1 value], not [2 3]",
    );
}

#[test]
fn malformed_log_lines_are_refused() {
    assert_refused(
        "INFO jepsen.util - 0 :invoke :write\n",
        1,
        "the line ends before the value",
    );
    assert_refused("\nINFO jepsen.util - 0 :done :write 3\n", 2, "unknown type `done`");
    assert_refused("INFO jepsen.util: 0 :invoke :write [3\n", 1, "a value is missing");
    assert_refused(
        "0 :invoke :write 3\n0 ok :write 3\n",
        2,
        "expected an operation such as",
    );
    assert_refused(
        "0 invoke :write 3\n0 :ok :write 3\n",
        1,
        "expected an operation such as",
    );
}

#[test]
fn malformed_json_is_refused() {
    assert_refused(
        "{\"process\":0,\"type\":\"invoke\",\"f\":\"read\"}\n{\"process\":0,",
        2,
        "in the middle of an operation",
    );
    assert_refused(
        "{\"process\":0,\"type\":\"invoke\",\"f\":\"write\",\"value\":one}",
        1,
        "`one` is not valid JSON",
    );

    // JSON has no comments, so a semicolon must not hide the rest of the history.
    assert_refused("{\"process\":0,\"type\":\"invoke\",\"f\":\"read\"}\n;\n{}", 2, ";");
}

#[test]
fn invalid_utf8_is_refused() {
    let Err(error) = read(b"{:process 0 :type :invoke :f :read}\n\xff") else {
        panic!("this is no text")
    };
    assert_eq!(error.line, 2);
    assert_eq!(error.cause.as_str(), "this is not valid UTF-8");
}

#[test]
fn first_of_two_mistakes_is_reported() {
    let Err(error) = read(b"{:process 0}\n\xff") else {
        panic!("this is no text")
    };
    assert_eq!(error.line, 1);
    assert_eq!(error.cause.as_str(), "`type` is missing");
}

#[test]
fn operation_of_several_megabytes_is_refused() {
    let Err(error) = read(format!("{{:process 0 :value \"{}\"}}", "x".repeat(3 << 20)).as_bytes()) else {
        panic!("this is too long");
    };
    assert!(error.cause.contains("longer than"), "{error}");
}

#[test]
fn model_of_texts_takes_no_initial_value() {
    let wrong = CheckOptions {
        model: Some(Kv),
        ..with_initial("3")
    };

    let error = verdict(OPEN_CALL, &wrong).expect_err("texts begin empty");

    assert!(error.cause.contains("remove the option `initial`"), "{error}");
}

#[test]
fn deep_edn_is_refused_or_skipped_without_a_stack_overflow() {
    for (open, close) in [("[", "]"), ("{1 ", "}"), ("#{", "}")] {
        for depth in [9, 10_000_usize] {
            let nested = format!("{}1{}", open.repeat(depth), close.repeat(depth));
            let operation = format!("{{:process 0 :type :invoke :f :write :value {nested}}}");
            let error = verdict(&operation, &CheckOptions::default()).expect_err("too deep");
            assert!(error.cause.contains("nested deeper"), "{error}");
            assert!(verdict(&nested, &CheckOptions::default()).is_err(), "{open}");

            let elsewhere = format!(
                "{{:process 0 :type :invoke :f :write :value {}1 :debug {nested}}}",
                "#a ".repeat(depth)
            );
            assert_eq!(
                verdict(&elsewhere, &CheckOptions::default()),
                Ok("linearizable"),
                "{depth}"
            );
        }
    }
}

#[test]
fn deep_json_is_refused_without_a_stack_overflow() {
    let json = format!(
        "{{\"process\":0,\"type\":\"invoke\",\"f\":\"write\",\"value\":{}1",
        "[".repeat(10_000)
    );

    verdict(&json, &CheckOptions::default()).expect_err("too deep");
}

#[track_caller]
fn assert_model_refuses(model: ModelName, operations: &[&str], line: u64, cause: &str) {
    let error = in_sequence(model, operations).expect_err(cause);
    assert_eq!(error.line, line, "{error}");
    assert!(error.cause.contains(cause), "{error}");
}

#[test]
fn operations_that_no_model_understands_are_errors() {
    assert_model_refuses(Versioned, &["put :x [:a -1] → ok"], 1, "must be [value version]");
    assert_model_refuses(
        Kv,
        &["put :a 1 → ok", "delete :a nil → false"],
        4,
        "`delete` must return ok",
    );
    assert_model_refuses(
        Map,
        &["put :a 1 → ok", "delete :a nil → false"],
        4,
        "`delete` must return ok",
    );
    assert_model_refuses(Store, &["delete :a nil → 7"], 2, "`delete` must return ok");
    assert_model_refuses(Kv, &["append :a 1 → ok"], 1, "must be a text");
    assert_model_refuses(
        Kv,
        &["put :a 1 → ok", "get nil nil → 1"],
        3,
        "`get` needs a `key`, since the operation in line 1 has one",
    );
}
