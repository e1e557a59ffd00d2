//! A history that a program or a person has written a little differently is read as meant, or refused with the cause.

use kvs_check::foreign::{CheckOptions, KeySource};

use super::{in_sequence, report, report_with};

/// Returns a history in JSON that writes one value, and then reads another.
fn write_and_read(written: &str, read: &str) -> String {
    format!(
        r#"{{"process":0,"type":"invoke","f":"write","value":{written}}}
           {{"process":0,"type":"ok","f":"write"}}
           {{"process":1,"type":"invoke","f":"read"}}
           {{"process":1,"type":"ok","f":"read","value":{read}}}"#
    )
}

#[track_caller]
fn assert_reports(text: &str, start: &str) {
    let report = report(text);
    assert!(report.starts_with(start), "{text}\n{report}");
}

#[test]
fn written_value_under_another_name_is_refused() {
    let text = write_and_read("1", "2").replace("value", "val");

    assert_reports(&text, "line 1: `value` is missing, and the checker doesn't read `val`");
}

#[test]
fn result_under_another_name_is_refused() {
    let text = r#"{"process":1,"type":"invoke","f":"read"}
                  {"process":1,"type":"ok","f":"read","output":2}"#;

    assert_reports(
        text,
        "line 2: `value` is missing, and the checker doesn't read `output`",
    );
}

#[test]
fn read_may_leave_out_a_null_result() {
    let text = r#"{"process":1,"type":"invoke","f":"read","time":1}
                  {"process":1,"type":"ok","f":"read","time":2}"#;

    assert_reports(text, "linearizable");
}

#[test]
fn key_under_another_name_is_refused_unless_there_is_only_one() {
    let text = r#"{"process":0,"type":"invoke","f":"put","path":"x","value":1}
                  {"process":0,"type":"ok","f":"put","path":"x","value":1}
                  {"process":1,"type":"invoke","f":"get","path":"y"}
                  {"process":1,"type":"ok","f":"get","path":"y","value":1}"#;
    let of_registers = text
        .replace("put", "write")
        .replace("get", "read")
        .replace("path", "Key");
    let with_one_key = CheckOptions {
        keys: Some(KeySource::Apart),
        ..CheckOptions::default()
    };

    assert_reports(
        text,
        "line 1: no operation has a `key`, and the checker doesn't read `path`",
    );
    assert_reports(
        &of_registers,
        "line 1: no operation has a `key`, and the checker doesn't read `Key`",
    );
    assert_eq!(report_with(text, &with_one_key), "linearizable");
}

#[test]
fn spellings_of_a_number_are_equal() {
    for (one, other) in [
        ("1000000", "1e+06"),
        ("-1500", "-1.5E3"),
        ("0.00025", "2.5e-4"),
        ("12.5", "1250e-2"),
        ("0", "-0.0"),
        ("100000000000000000000000", "1e23"),
        ("10e299", "1e300"),
    ] {
        assert_reports(&write_and_read(one, other), "linearizable");
    }
    assert_reports(&in_sequence(&["write 1.0E7", "read nil → 10000000N"]), "linearizable");
}

#[test]
fn different_values_stay_different() {
    for (one, other) in [
        ("1e6", "1e7"),
        ("1e6", "-1e6"),
        ("0.1", "0.01"),
        ("1e300", "1e-300"),
        ("9007199254740993", "9.007199254740992e15"),
        (r#""\udc80""#, r#""\udc81""#),
    ] {
        assert_reports(&write_and_read(one, other), "not linearizable");
    }
}

#[test]
fn number_with_separators_is_refused() {
    assert_reports(
        &write_and_read("1,000,000", "1"),
        "line 1: expected the name of a field, not `000`",
    );
    assert_reports(&write_and_read("1_000", "1000"), "line 1: `1_000` is not valid JSON");
}

#[test]
fn text_before_the_first_map_is_named() {
    let text = format!("starting test\n{}", write_and_read("1", "1"));

    assert_reports(&text, "line 1: this text comes before the operation in line 2");
}

#[test]
fn single_and_curly_quotes_are_named() {
    for text in [
        "{'process': 0, 'type': 'invoke', 'f': 'read'}",
        "{“process”: 0, “type”: “invoke”, “f”: “read”}",
        "{:process 0 :type :invoke :f :write :value “a”}",
    ] {
        assert_reports(text, "line 1: a string needs straight double quotes");
    }
}

#[test]
fn lines_may_end_in_a_carriage_return_alone() {
    let text = "0 :invoke :write 1\r0 :ok :write 1\r1 :invoke :read nil\r1 :ok :read 2\r";

    assert_reports(text, "not linearizable");
}

#[test]
fn line_without_colons_is_not_taken_for_the_rest_of_a_remark() {
    let text = "\
        1 :invoke :read nil
        0 :invoke :write 1
        0 :info :write 1 timed out
        1 ok read 2";

    assert_reports(text, "line 4: expected an operation");
}

#[test]
fn wrapped_line_of_a_log_is_refused() {
    for wrapped in ["jepsen.util -\n0 :ok :read 2", "jepsen.util - 0\n:ok :read 2"] {
        let text = format!("INFO jepsen.util - 0 :invoke :read nil\nINFO {wrapped}");

        assert_reports(&text, "line 3: this operation has no logger before it");
    }
}

#[test]
fn key_that_is_both_a_number_and_a_string_is_refused() {
    let text = r#"{"process":0,"type":"invoke","f":"put","key":1,"value":5}
                  {"process":0,"type":"ok","f":"put","key":1,"value":5}
                  {"process":0,"type":"invoke","f":"get","key":"1"}
                  {"process":0,"type":"ok","f":"get","key":"1","value":null}"#;

    assert_reports(text, r#"line 3: the key 1 is also written as "1""#);
}
