//! The encoding of a text and the ends of its lines never change what `kvs` makes of it.

use std::fs::{self, File};

use serde_json::Value;

use crate::program::{CommandExt, ERROR, FAILURE, SUCCESS, assert_contains, kvs};

const SCHEDULE: &str = r#"# Grüße
zoo local
put k="é🦀" expect ok
get k expect "é🦀"
"#;

/// Returns a text in UTF-8, and with a byte order mark in UTF-8 and both kinds of UTF-16, each with both line endings.
fn encodings(text: &str) -> Vec<Vec<u8>> {
    let mut encodings = Vec::new();
    for line_ending in ["\n", "\r\n"] {
        let text = text.replace('\n', line_ending);
        let marked = format!("\u{feff}{text}");
        encodings.push(marked.encode_utf16().flat_map(u16::to_le_bytes).collect());
        encodings.push(marked.encode_utf16().flat_map(u16::to_be_bytes).collect());
        encodings.push(marked.into_bytes());
        encodings.push(text.into_bytes());
    }
    encodings
}

/// Runs `kvs` with these bytes both in the file `input` and on standard input, and returns all its output.
#[track_caller]
fn output_for(words: &str, input: &[u8], exit_code: i32) -> String {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("input");
    fs::write(&path, input).unwrap();
    let file = File::open(path).unwrap();
    kvs(words).current_dir(&folder).stdin(file).exits_with(exit_code).text()
}

/// Returns the output for a text. Panics unless it is the same in every encoding.
#[track_caller]
fn output_in_every_encoding(words: &str, text: &str, exit_code: i32) -> String {
    let output = output_for(words, text.as_bytes(), exit_code);
    for bytes in encodings(text) {
        assert_eq!(output_for(words, &bytes, exit_code), output, "{}", bytes.escape_ascii());
    }
    output
}

#[test]
fn schedule_file_is_read_in_every_encoding() {
    let output = output_in_every_encoding("run input", SCHEDULE, SUCCESS);

    assert_contains(&output, "é🦀");
}

#[test]
fn schedule_on_standard_input_is_read_in_every_encoding() {
    let output = output_in_every_encoding("run -", SCHEDULE, SUCCESS);

    assert_contains(&output, "all expectations hold");
}

#[test]
fn history_file_is_read_in_every_encoding() {
    let stale_read = r#"{:process 0 :type :invoke :f :write :value "é🦀"}
{:process 0 :type :ok :f :write :value "é🦀"}
{:process 1 :type :invoke :f :read :value nil}
{:process 1 :type :ok :f :read :value nil}
"#;

    let output = output_in_every_encoding("check input", stale_read, FAILURE);

    assert_contains(&output, "é🦀");
}

#[test]
fn jepsen_log_on_standard_input_is_read_in_every_encoding() {
    let log = "\
0\t:invoke\t:write\t1
0\t:ok\t:write\t1
1\t:invoke\t:read\tnil
1\t:ok\t:read\t1
";

    let output = output_in_every_encoding("check -", log, SUCCESS);

    assert_contains(&output, "linearizable");
}

#[test]
fn stress_configuration_is_read_in_every_encoding() {
    let mut config: Value = serde_json::from_str(include_str!("../stress.json")).unwrap();
    config["test_duration_seconds"] = 1.into();

    let output = output_in_every_encoding("stress input", &format!("{config:#}\n"), SUCCESS);

    assert_contains(&output, "linearizable");
}

#[test]
fn secret_is_read_in_every_encoding() {
    let secret = "5a".repeat(32) + "\n";

    let output = output_in_every_encoding("get x --server 127.0.0.1:1 --secret input", &secret, ERROR);

    // The client has accepted the secret, and tried to connect.
    assert_contains(&output, "no server replied");
}

#[test]
fn maelstrom_message_is_read_in_every_encoding() {
    let init = r#"{"src":"c0","dest":"n0","body":{"type":"init","msg_id":1,"node_id":"n0","node_ids":["n0"]}}"#;

    let output = output_in_every_encoding("serve local --maelstrom lin-kv", &format!("{init}\n"), SUCCESS);

    assert_contains(&output, "init_ok");
}

#[test]
fn invalid_encoding_is_refused_with_the_fix() {
    let utf32 = b"\xff\xfe\0\0z\0\0\0";
    let utf16_without_a_mark = b"z\0o\0o\0";
    let latin1 = b"say \"Z\xfcrich\"";

    for input in [&utf32[..], utf16_without_a_mark, latin1] {
        for words in ["run input", "check input", "stress input", "get x --secret input"] {
            let output = output_for(words, input, ERROR);

            assert!(output.contains(" as UTF-8"), "{words} with {input:?}: {output}");
        }
    }
}

#[test]
fn broken_utf16_does_not_become_part_of_a_value() {
    let mut half_a_surrogate_pair: Vec<u8> = "\u{feff}put x=a".encode_utf16().flat_map(u16::to_le_bytes).collect();
    half_a_surrogate_pair.extend(b"\x3e\xd8b\0\n\0");

    let output = output_for("run input", &half_a_surrogate_pair, ERROR);

    assert_contains(&output, "save the file as UTF-8");
}
