//! The encoding of a text and the ends of its lines never change what `kvs` makes of it.

use std::fs::{self, File};
use std::process::Command;

use crate::KVS;

/// Returns a text in each form that an editor may save.
fn forms(text: &str) -> Vec<Vec<u8>> {
    let texts = [text.to_owned(), text.replace('\n', "\r\n")];
    let marked = texts.into_iter().flat_map(|text| [format!("\u{feff}{text}"), text]);
    let encoded = marked.flat_map(|text| {
        let wide = |bytes: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(bytes).collect::<Vec<u8>>();
        [
            wide(u16::to_le_bytes),
            wide(u16::to_be_bytes),
            text.clone().into_bytes(),
        ]
    });
    encoded.collect()
}

/// Runs `kvs` with these bytes in the file `input`, and on standard input. Returns its exit code and all its output.
fn kvs(words: &str, input: &[u8]) -> (Option<i32>, String) {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("input");
    fs::write(&path, input).expect("there is room");
    let mut command = Command::new(KVS);
    command
        .args(words.split(' '))
        .current_dir(&folder)
        .stdin(File::open(path).expect("it was written"));
    let output = command.output().expect("kvs runs");
    (
        output.status.code(),
        String::from_utf8([output.stdout, output.stderr].concat()).expect("it prints UTF-8"),
    )
}

#[test]
fn every_text_is_read_in_every_form() {
    let schedule = "# Grüße\nzoo local\nput k=\"é🦀\" expect ok\nget k expect \"é🦀\"\n";
    let history = "{:process 0 :type :invoke :f :write :value \"é🦀\"}\n\
                   {:process 0 :type :ok :f :write :value \"é🦀\"}\n\
                   {:process 1 :type :invoke :f :read :value nil}\n{:process 1 :type :ok :f :read :value nil}\n";
    let log = "0\t:invoke\t:write\t1\n0\t:ok\t:write\t1\n1\t:invoke\t:read\tnil\n1\t:ok\t:read\t1\n";
    let mut config: serde_json::Value = serde_json::from_str(include_str!("../stress.json")).expect("it is JSON");
    config["test_duration_seconds"] = 1.into();
    let init = r#"{"src":"c0","dest":"n0","body":{"type":"init","msg_id":1,"node_id":"n0","node_ids":["n0"]}}"#;

    for (words, text, code, piece) in [
        ("run input", schedule, 0, "é🦀"),
        ("run -", schedule, 0, "all expectations hold"),
        ("check input", history, 1, "é🦀"),
        ("check -", log, 0, "linearizable"),
        ("stress input", &format!("{config:#}\n"), 0, "linearizable"),
        (
            "get x --server 127.0.0.1:1 --secret input",
            &format!("{}\n", "5a".repeat(32)),
            2,
            "no server replied",
        ),
        ("serve local --maelstrom lin-kv", &format!("{init}\n"), 0, "init_ok"),
    ] {
        let plain = kvs(words, text.as_bytes());
        assert_eq!(plain.0, Some(code), "kvs {words}: {plain:?}");
        assert!(plain.1.contains(piece), "kvs {words}: {plain:?}");
        for form in forms(text) {
            assert_eq!(kvs(words, &form), plain, "kvs {words}: {form:?}");
        }
    }
}

#[test]
fn other_encodings_are_refused_with_the_fix() {
    let utf32 = b"\xff\xfe\0\0z\0\0\0";
    let half_a_unit = b"\xff\xfez\0o";
    let half_a_pair = b"\xff\xfez\0\x3e\xd8";

    for input in [&utf32[..], half_a_unit, half_a_pair] {
        for words in ["run input", "check input", "stress input", "get x --secret input"] {
            let (code, said) = kvs(words, input);
            assert_eq!(code, Some(2), "{words}: {said}");
            assert!(
                said.contains("input: this is not text in UTF-8 or UTF-16"),
                "{words}: {said}"
            );
        }
    }
}
