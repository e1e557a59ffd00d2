//! Histories of transactions and of unknown workloads, from the text to the report.

use kvs_check::Budget;
use kvs_check::foreign::{CheckOptions, Reader};

/// Returns the report or the error. It must not depend on the pieces in which the text arrives.
fn report(text: &str, level: Option<&str>) -> String {
    let options = CheckOptions {
        level: level.map(|level| level.parse().expect("a level")),
        ..CheckOptions::default()
    };
    report_with(text, &options)
}

fn report_with(text: &str, options: &CheckOptions) -> String {
    let [whole, pieces] = [text.len(), 3].map(|length| {
        let mut reader = Reader::default();
        let history = text
            .as_bytes()
            .chunks(length)
            .try_for_each(|piece| reader.read(piece))
            .and_then(|()| reader.finish());
        let report = history.and_then(|history| history.report(options, Budget::LIVE, &mut |_| {}));
        report.map_or_else(|error| error.to_string(), |report| report.to_string())
    });
    assert_eq!(whole, pieces);
    whole
}

const SKEW_AND_STALE_READ: &str = "\
{:process 0, :type :invoke, :f :txn, :value [[:r :x nil] [:append :y 1]]}
{:process 1, :type :invoke, :f :txn, :value [[:r :y nil] [:append :x 1]]}
{:process 0, :type :ok, :f :txn, :value [[:r :x nil] [:append :y 1]]}
{:process 1, :type :ok, :f :txn, :value [[:r :y nil] [:append :x 1]]}
{:process 2, :type :invoke, :f :txn, :value [[:append :z 1]]}
{:process 2, :type :ok, :f :txn, :value [[:append :z 1]]}
{:process 3, :type :invoke, :f :txn, :value [[:r :z nil]]}
{:process 3, :type :ok, :f :txn, :value [[:r :z nil]]}";

#[test]
fn a_report_names_each_anomaly_and_what_the_level_says_about_it() {
    let expected = "\
strong snapshot isolation is broken
  stale read, which strong snapshot isolation forbids
    process 3 (line 7) read key z before process 2 (line 5) changed it.
    process 2 (line 5) had ended when process 3 (line 7) began.
    lines 5 to 6, process 2: txn [append z 1]
    lines 7 to 8, process 3: txn [r z nil]
  write skew (G2), which strong snapshot isolation allows
    process 0 (line 1) read key x before process 1 (line 2) changed it.
    process 1 (line 2) read key y before process 0 (line 1) changed it.
    lines 1 to 3, process 0: txn [r x nil] [append y 1]
    lines 2 to 4, process 1: txn [r y nil] [append x 1]
  levels
    read-uncommitted: holds
    read-committed: holds
    snapshot-isolation: holds
    strong-snapshot-isolation: broken";
    assert_eq!(report(SKEW_AND_STALE_READ, Some("strong-snapshot-isolation")), expected);
    assert!(
        report(SKEW_AND_STALE_READ, Some("snapshot-isolation")).starts_with("snapshot isolation holds\n  write skew")
    );
}

#[test]
fn registers_get_the_weakest_level_and_a_proof() {
    let text = "\
{:process 0, :type :invoke, :f :txn, :value [[:w :x 1] [:w :y 1]]}
{:process 0, :type :ok, :f :txn, :value [[:w :x 1] [:w :y 1]]}
{:process 1, :type :invoke, :f :txn, :value [[:r :x nil] [:w :y 2]]}
{:process 2, :type :invoke, :f :txn, :value [[:r :y nil] [:w :x 2]]}
{:process 1, :type :ok, :f :txn, :value [[:r :x 1] [:w :y 2]]}
{:process 2, :type :ok, :f :txn, :value [[:r :y 1] [:w :x 2]]}";
    let expected = "\
strict serializability is broken
  write skew (G2), which serializability forbids
    process 1 (line 3) read key x before process 2 (line 4) changed it.
    process 2 (line 4) read key y before process 1 (line 3) changed it.
    Every other order of the writes contradicts process 0 (line 1).
    lines 1 to 2, process 0: txn [w x 1] [w y 1]
    lines 3 to 5, process 1: txn [r x 1] [w y 2]
    lines 4 to 6, process 2: txn [r y 1] [w x 2]
  levels";
    assert_eq!(&report(text, None)[..expected.len()], expected);
}

#[test]
fn a_read_that_changes_is_the_whole_proof() {
    let text = "\
{:process 0, :type :invoke, :f :txn, :value [[:w 1 2]]}
{:process 1, :type :invoke, :f :txn, :value [[:w 1 3]]}
{:process 2, :type :invoke, :f :txn, :value [[:r 1 nil] [:r 1 nil]]}
{:process 0, :type :ok, :f :txn, :value [[:w 1 2]]}
{:process 1, :type :ok, :f :txn, :value [[:w 1 3]]}
{:process 2, :type :ok, :f :txn, :value [[:r 1 2] [:r 1 3]]}";
    let proof = report(text, None);
    assert!(
        proof.contains("process 2 (line 3) read key 1 twice, and got different values."),
        "{proof}"
    );
    assert!(
        proof.contains("txn [r 1 2] [r 1 3]") && !proof.contains("contradicts"),
        "{proof}"
    );
}

#[test]
fn every_form_that_elle_reads_is_read() {
    for text in [
        // Without `f`, without `process`, without calls.
        "{:process 0 :type :invoke :value [[:append 1 1]]} {:process 0 :type :fail}
         {:process 0 :type :invoke :value [[:r 1 nil]]} {:process 0 :type :ok :value [[:r 1 [1]]]}",
        "{:type :invoke :value [[:w :x \"a\"]]} {:type :fail :value [[:w :x \"a\"]]}
         {:type :invoke :value [[:r :x nil]]} {:type :ok :value [[:r :x \"a\"]]}",
        "[{:type :fail :value ([:append 1 -5])} {:type :ok :value []} {:type :ok :value ([:r 1 (-5)])}]",
        // With any `f`, and with lists in registers.
        "{:process 0 :type :invoke :f :write :value [[:w 1 [2 3]]]} {:process 0 :type :fail :f :write :value nil}
         {:process 0 :type :invoke :f :read :value [[:r 1 nil]]} {:process 0 :type :ok :f :read :value [[:r 1 [2 3]]]}",
        r#"[{"type":"fail","value":[["append","x",4294967296]]},{"type":"ok","value":[["r","x",[4294967296]]]}]"#,
        "0 :invoke :txn [[:append 1 1]]\n0 :fail :txn [[:append 1 1]] :conflict\n\
         1 :invoke :txn [[:r 1 nil]]\n1 :ok :txn [[:r 1 [1]]]\n",
    ] {
        let report = report(text, Some("read-committed"));
        assert!(
            report.starts_with("read committed is broken\n  aborted read (G1a)"),
            "{text}\n{report}"
        );
    }
    let without_calls = "{:type :ok :value [[:append 1 1]]} {:type :ok :value [[:r 1 []]]}";
    assert_eq!(
        report(without_calls, None),
        "strict serializability holds",
        "the read may have begun first"
    );
}

#[test]
fn what_cannot_be_judged_is_refused() {
    let pair = |f: &str, call: &str, answer: &str| {
        format!(
            "{{:process 0 :type :invoke :f :{f} :value {call}}}\n{{:process 0 :type :ok :f :{f} :value {answer}}}\n"
        )
    };
    for (text, error) in [
        (
            pair("add", "0", "0") + &pair("read", "nil", "[0 1]"),
            "line 4: this workload is not supported",
        ),
        (
            pair("add", "[0 1]", "[0 1]") + &pair("read", "[0 nil]", "[0 #{1}]"),
            "workload `set`",
        ),
        (pair("read", "nil", "{0 10, 1 10}"), "workload `bank`"),
        (
            pair("transfer", "{:from 0}", "{:from 0}"),
            "line 1: this workload is not supported: `transfer`",
        ),
        (
            pair("txn", "[[:append 1 1] [:w 2 1]]", "[[:append 1 1] [:w 2 1]]"),
            "has no request such as [w 2 1]",
        ),
        (
            pair("txn", "[[:append 1 1] [:r 1 nil]]", "[[:append 1 1] [:r 1 1]]"),
            "has no request such as [r 1 1]",
        ),
        (
            pair("txn", "[[:r 1 nil] [:cas 1 1]]", "nil"),
            "line 1: a transaction has r, w and append, but no `cas`",
        ),
        (pair("txn", "[[:w 1 1]]", "nil"), "line 2: a transaction must be a list"),
    ] {
        let report = report(&text, None);
        assert!(report.contains(error), "{text}\n{report}");
    }
    assert!(report(&pair("write", "1", "1"), Some("serializable")).contains("remove the option `level`"));
}

#[test]
fn a_history_without_a_success_is_undecided() {
    let undecided = |why| format!("undecided (nothing was tested)\n  {why}");
    assert_eq!(report("[]", None), undecided("The history has no operations."));
    for text in [
        "0 :invoke :write 1\n0 :fail :write 1\n1 :invoke :read nil\n1 :info :read nil\n",
        "0 :invoke :add 1\n0 :info :add 1\n",
        r#"{"process":0,"type":"invoke","f":"put","key":"x","value":"1"}"#,
        "{:type :fail :value [[:append 1 1]]}",
        "{:type :info :value [[:w 1 1]]}",
    ] {
        assert_eq!(report(text, None), undecided("No operation succeeded."));
    }
    for (text, initial) in [
        ("0 :invoke :getall nil\n0 :ok :getall {}\n", None),
        (
            "0 :invoke :read nil\n0 :ok :read nil\n",
            CheckOptions::parse_initial("0").ok(),
        ),
    ] {
        let report = report_with(
            text,
            &CheckOptions {
                initial,
                ..CheckOptions::default()
            },
        );
        assert!(report.starts_with(&undecided("Only reads succeeded")), "{report}");
    }
    assert_eq!(report("0 :invoke :read nil\n0 :ok :read nil\n", None), "linearizable");
}

#[test]
fn a_verdict_says_what_was_not_tested() {
    let options = CheckOptions {
        initial: CheckOptions::parse_initial("0").ok(),
        ..CheckOptions::default()
    };
    let read = |call: &str, answer: &str| {
        format!(
            "{{:process 0 :type :invoke :f :read :value {call}}}\n{{:process 0 :type :ok :f :read :value {answer}}}\n"
        )
    };
    for (call, found) in [("nil", "0"), ("[7 nil]", "[7 0]")] {
        assert_eq!(report_with(&read(call, found), &options), "linearizable");
        let report = report_with(&(read(call, found) + &read(call, call) + &read(call, call)), &options);
        assert!(
            report.contains("Reads of nil were not checked (2, the first in lines 3 to 4)"),
            "{report}"
        );
    }
}

#[test]
fn a_garbled_list_is_no_intermediate_read() {
    let kinds = |list: &str| {
        let text = format!("{{:type :ok :value [[:append 1 1] [:append 1 2]]}} {{:type :ok :value [[:r 1 {list}]]}}");
        let report = report(&text, None);
        ["garbled list", "G1b"].map(|kind| report.contains(kind))
    };
    assert_eq!(
        ["[2 1]", "[1]", "[1 2]"].map(kinds),
        [[true, false], [false, true], [false, false]]
    );
}

#[test]
fn a_proof_tells_keys_from_values() {
    let text = "\
{:process 0, :type :invoke, :f :txn, :value [[:r 5 nil] [:w 5 5]]}
{:process 1, :type :invoke, :f :txn, :value [[:r 5 nil] [:w 5 6]]}
{:process 0, :type :ok, :f :txn, :value [[:r 5 70] [:w 5 5]]}
{:process 1, :type :ok, :f :txn, :value [[:r 5 70] [:w 5 6]]}";
    let invented = "
  invented value, which read uncommitted forbids
    process 0 (line 1) read the value 70 from key 5, but no transaction wrote it there.
    lines 1 to 3, process 0: txn [r 5 70] [w 5 5]";
    let lost = "
  lost update, which snapshot isolation forbids
    process 0 (line 1) read key 5 before process 1 (line 2) changed it.
    process 1 (line 2) read key 5 before process 0 (line 1) changed it.
    lines 1 to 3, process 0: txn [r 5 70] [w 5 5]
    lines 2 to 4, process 1: txn [r 5 70] [w 5 6]
  levels";
    let report = report(text, None);
    assert!(
        report.starts_with(&format!("strict serializability is broken{invented}{lost}")),
        "{report}"
    );
    for initial in ["70", "{5 70, 6 1}"] {
        let options = CheckOptions {
            initial: CheckOptions::parse_initial(initial).ok(),
            ..CheckOptions::default()
        };
        let report = report_with(text, &options);
        assert!(
            report.starts_with(&format!("strict serializability is broken{lost}")),
            "{report}"
        );
    }
    let list = "{:type :ok :value [[:append 5 2]]} {:type :ok :value [[:r 5 [1 2 5]]]}";
    let options = CheckOptions {
        initial: CheckOptions::parse_initial("[1]").ok(),
        ..CheckOptions::default()
    };
    assert!(report_with(list, &options).contains("read the value 5 from key 5, but"));
}

#[test]
fn a_proof_names_the_initial_value_that_a_read_lacks() {
    for (initial, write, read, named) in [("[1 2]", ":append", "[3]", "[1 2]"), ("{7 70}", ":w", "nil", "70")] {
        let text = format!("{{:type :ok :value [[{write} 7 3]]}} {{:type :ok :value [[:r 7 {read}]]}}");
        let options = CheckOptions {
            initial: CheckOptions::parse_initial(initial).ok(),
            ..CheckOptions::default()
        };
        let report = report_with(&text, &options);
        assert!(
            report.contains(&format!("read key 7 as if it had not begun with {named}.")),
            "{report}"
        );
    }
}

#[test]
fn a_list_without_an_order_misses_no_value_that_it_contains() {
    for last in ["[3 2]", "[3 9 2]", "[3 2 2]"] {
        let requests = [
            "[:append 1 2]",
            "[:append 1 3]",
            "[:r 1 [2 3]]",
            &format!("[:r 1 {last}]"),
        ];
        let text = requests
            .map(|request| format!("0 :invoke :txn [{request}]\n0 :ok :txn [{request}]\n"))
            .concat();
        let report = report(&text, None);
        assert!(
            report.contains("read-uncommitted: broken") && !report.contains("changed it"),
            "{report}"
        );
    }
}

/// Returns operations of one process, such as `read nil → 1`. Without an arrow, one returns its argument.
fn in_sequence(operations: &[&str]) -> String {
    let lines = |operation: &&str| {
        let (f, values) = operation.split_once(' ').expect("a value");
        let (argument, answer) = values.split_once(" → ").unwrap_or((values, values));
        format!("0 :invoke :{f} {argument}\n0 :ok :{f} {answer}\n")
    };
    operations.iter().map(lines).collect()
}

#[test]
fn errors_advise_only_what_helps() {
    let cases: &[(&[&str], &str)] = &[
        (
            &[
                "write [:door :shut]",
                "cas [:door :shut :open]",
                "read [:door nil] → [:door :open]",
            ],
            "line 3: the value of `cas` must be [key [from to]], not [door shut open]",
        ),
        (&["cas [1 2 3]"], "must be [key [from to]], not [1 2 3]"),
        (&["read [1 nil]", "cas 3"], "must be [key [from to]], not 3"),
        (
            &["read [1 nil]", "cas [1 2]"],
            "give it a key, or set the option `keys` to apart",
        ),
        (
            &["add [1 2]", "read [1 nil] → [1 2]", "add 3"],
            "the value of `add` must be [key value], not 3",
        ),
        (&["add [1 2]", "read [1 2]"], "set the option `keys` to in-values"),
        (
            &["write [1 2]", "read [1 2]"],
            "set the option `keys` to in-values or apart",
        ),
        (&["add 1", "read nil → #{1}"], "set the option `model` to set"),
        (&["add [1 2]", "read [1 nil] → [1 #{2}]"], "counters and transactions"),
        (&["read nil → {0 10}"], "counters and transactions"),
    ];
    for (operations, end) in cases {
        let text = in_sequence(operations);
        let error = report(&text, None);
        assert!(error.ends_with(end), "{error}");
        let Some((_, advice)) = error.split_once("set the option ") else {
            continue;
        };
        for value in advice.split_once(" to ").expect("a value").1.split(" or ") {
            let options = CheckOptions {
                keys: value.parse().ok(),
                model: value.parse().ok(),
                ..CheckOptions::default()
            };
            assert!(!report_with(&text, &options).starts_with("line "), "{error}");
        }
    }
    let options = CheckOptions {
        initial: CheckOptions::parse_initial("0").ok(),
        ..CheckOptions::default()
    };
    assert!(report_with(&in_sequence(&["txn [[:append 1 1]]"]), &options).contains("to a list such as [1 2]"));
}

#[test]
fn read_of_an_unwritten_value_suggests_it_as_the_initial_one_only_if_that_helps() {
    let read =
        |value| format!("{{:process 0 :type :invoke :f :read}} {{:process 0 :type :ok :f :read :value {value}}}\n");
    let write = "{:process 1 :type :invoke :f :write :value 8} {:process 1 :type :ok :f :write :value 8}\n";
    let told = report(&(read(0) + write), None);
    assert!(
        told.contains("No write explains") && told.contains("`--initial 0`"),
        "{told}"
    );
    for history in [read(0) + &read(1), read(0) + write + &read(0)] {
        let told = report(&history, None);
        assert!(
            told.starts_with("not linearizable") && !told.contains("--initial"),
            "{told}"
        );
    }
}
