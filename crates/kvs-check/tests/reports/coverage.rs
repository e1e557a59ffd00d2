//! A check counts the results that it has judged, and names what it has left out.

use kvs_check::foreign::{CheckOptions, Reader};

use super::in_sequence;

fn coverage(text: &str) -> String {
    let mut reader = Reader::default();
    reader.read(text.as_bytes()).unwrap();
    reader.finish().unwrap().coverage(&CheckOptions::default()).to_string()
}

#[test]
fn only_reads_and_conditional_writes_have_results() {
    let text = in_sequence(&["write 1", "cas [1 2]", "read nil → 2"]) + "{:process 0 :type :invoke :f :read}";

    assert_eq!(
        coverage(&text),
        "Model: cas-register. Operations: 4, of which 3 succeeded. Results checked: 2."
    );
}

#[test]
fn reads_that_are_not_judged_are_counted() {
    let text = in_sequence(&["add 1", "read nil → nil", "read nil → 1"]);

    assert!(coverage(&text).ends_with("Results checked: 1. Reads that can't be checked: 1."));
}

#[test]
fn unknown_fields_of_clients_are_listed() {
    let text = r#"{:process :nemesis :type :info :f :kill :targets [1]}
                  {:process 0 :type :invoke :f :read :node "n1" :index 1 :time "noon"}"#;

    assert!(coverage(text).ends_with("Fields not read: `node`, `time`."));
}
