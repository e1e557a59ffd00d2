//! Histories written by other tools: their verdicts, their errors, and robustness against damaged input.

use kvs_check::foreign::{CheckOptions, Error, ForeignHistory, KeySource, ModelName, Reader};
use kvs_check::{Budget, Verdict};
use proptest::prelude::*;

use crate::histories::HISTORIES;
use crate::random::fixed_cases;

fn read(text: &[u8]) -> Result<ForeignHistory, Error> {
    let mut reader = Reader::default();
    reader.read(text)?;
    reader.finish()
}

fn verdict(text: &str, options: &CheckOptions) -> Result<&'static str, Error> {
    Ok(match read(text.as_bytes())?.judge(options, Budget::PATIENT)?.1 {
        Verdict::Holds => "linearizable",
        Verdict::Broken(_) => "not linearizable",
        Verdict::Undecided(_) => "undecided",
    })
}

fn judged(text: &str) -> &'static str {
    verdict(text, &CheckOptions::default()).unwrap_or_else(|error| panic!("{error}\n{text}"))
}

fn from(initial: &str) -> CheckOptions {
    CheckOptions {
        initial: Some(CheckOptions::parse_initial(initial).expect("a value")),
        ..CheckOptions::default()
    }
}

#[test]
fn example_histories_get_their_verdicts() {
    for (what, expected, text) in HISTORIES {
        assert_eq!(judged(text), *expected, "{what}");
    }
    assert_eq!(judged("[]"), "linearizable", "nothing happened");
}

#[test]
fn registers_can_have_an_initial_value() {
    let text = "{:process 0 :type :invoke :f :cas :value [0 2]} {:process 0 :type :ok :f :cas :value [0 2]}
                {:process 0 :type :invoke :f :read} {:process 0 :type :ok :f :read :value nil}";
    assert_eq!(judged(text), "not linearizable");
    assert_eq!(
        verdict(text, &from("0")),
        Ok("linearizable"),
        "a read of nil then counts as unknown"
    );
    assert_eq!(verdict(text, &from("1")), Ok("not linearizable"));
    let log = "INFO jepsen.util - 0 :invoke :read nil\nINFO jepsen.util - 0 :ok :read nil\n";
    assert_eq!(verdict(log, &from("0")), Ok("linearizable"), "in a log, too");
}

#[test]
fn errors_of_versioned_puts_are_checked() {
    let versioned = CheckOptions {
        model: Some(ModelName::Versioned),
        ..CheckOptions::default()
    };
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

/// Judges operations that follow one another. Each is written as `f key argument → answer`; `→ fail …` gives an error.
fn in_sequence(model: ModelName, operations: &[&str]) -> Result<&'static str, Error> {
    let mut text = String::new();
    for operation in operations {
        let (call, answer) = operation.split_once(" → ").expect("an answer");
        let [f, key, argument] = call.splitn(3, ' ').collect::<Vec<_>>().try_into().expect("three parts");
        let end = match answer.strip_prefix("fail ") {
            Some(error) => format!(":type :fail :error {error}"),
            None => format!(":type :ok :value {answer}"),
        };
        text += &format!("{{:process 0 :f :{f} :key {key} :type :invoke :value {argument}}}\n");
        text += &format!("{{:process 0 :f :{f} :key {key} {end}}}\n");
    }
    verdict(
        &text,
        &CheckOptions {
            model: Some(model),
            ..CheckOptions::default()
        },
    )
}

#[test]
fn each_model_judges_its_answers() {
    use ModelName::{Cache, Counter, Kv, Map, Store, Versioned};
    const YES: &str = "linearizable";
    const NO: &str = "not linearizable";
    let cases: &[(ModelName, &[&str], &str)] = &[
        // A key that `mget` omits has no value.
        (Store, &["put :a 1 → ok", "mget nil [:a] → {}"], NO),
        (Store, &["put :a 1 → ok", "mget nil [:a :b] → {:a 1}"], YES),
        (Store, &["mget nil nil → {:b 1}"], NO),
        (Map, &["mget nil [:a] → {}"], YES),
        (Map, &["put :a 1 → ok", "mget nil [:a] → {}"], NO),
        // Without later generations, a key begins at version 1.
        (
            Versioned,
            &[
                "put :x [:a 0] → ok",
                "get :x nil → [:a 1]",
                "put :x [:b 1] → fail :version",
            ],
            NO,
        ),
        (
            Versioned,
            &[
                "put :x [:a 0] → ok",
                "put :x [:b 1] → fail :version",
                "get :x nil → [:a 1]",
            ],
            NO,
        ),
        (
            Versioned,
            &[
                "put :x [:a 0] → ok",
                "get :x nil → [:a 1/1.0]",
                "put :x [:b 1] → fail :version",
            ],
            YES,
        ),
        // In a batch, writing nil deletes the key, whether or not it exists.
        (
            Store,
            &["batch nil [[:put :a nil] [:get :a nil]] → [[:put :a nil] [:get :a nil]]"],
            YES,
        ),
        (
            Store,
            &[
                "put :a 1 → ok",
                "batch nil [[:put :a nil] [:get :a nil]] → [[:put :a nil] [:get :a nil]]",
            ],
            YES,
        ),
        (
            Store,
            &[
                "put :a 1 → ok",
                "batch nil [[:put :a nil]] → [[:put :a nil]]",
                "get :a nil → 1",
            ],
            NO,
        ),
        // A sum may need more than 64 bits.
        (
            Counter,
            &[
                "add nil 9223372036854775807 → ok",
                "add nil 1 → ok",
                "add nil -1 → ok",
                "add nil -1 → ok",
            ],
            YES,
        ),
        (
            Counter,
            &[
                "add nil 9223372036854775807 → ok",
                "add nil 1 → ok",
                "read nil nil → -9223372036854775808",
            ],
            NO,
        ),
        // The number 1 is not the text "1".
        (Kv, &["put :a 1 → ok", "get :a nil → \"1\""], NO),
        (Kv, &["put :a 1 → ok", "get :a nil → 1"], YES),
        // Only a value that was written to expire can expire.
        (Store, &["put-for :a 1 → ok", "get :a nil → nil"], YES),
        (Store, &["put-for :a 1 → ok", "put :a 1 → ok", "get :a nil → nil"], NO),
        (Store, &["put :a 1 → ok", "put-for :a 1 → ok", "get :a nil → nil"], YES),
        (Cache, &["put-for :a 1 → ok", "put :a 1 → ok", "get :a nil → nil"], YES),
    ];
    for (model, operations, expected) in cases {
        assert_eq!(
            in_sequence(*model, operations),
            Ok(*expected),
            "{model}: {operations:?}"
        );
    }
}

#[test]
fn operations_that_no_model_understands_are_errors() {
    use ModelName::{Kv, Map, Store, Versioned};
    let cases: &[(ModelName, &[&str], u64, &str)] = &[
        (Versioned, &["put :x [:a -1] → ok"], 1, "must be [value version]"),
        (
            Kv,
            &["put :a 1 → ok", "delete :a nil → false"],
            4,
            "`delete` must return ok",
        ),
        (
            Map,
            &["put :a 1 → ok", "delete :a nil → false"],
            4,
            "`delete` must return ok",
        ),
        (Store, &["delete :a nil → 7"], 2, "`delete` must return ok"),
        (Kv, &["append :a 1 → ok"], 1, "must be a text"),
        (
            Kv,
            &["put :a 1 → ok", "get nil nil → 1"],
            3,
            "`get` needs a `key`, since the operation in line 1 has one",
        ),
    ];
    for (model, operations, line, cause) in cases {
        let error = in_sequence(*model, operations).expect_err(cause);
        assert_eq!(error.line, *line, "{error}");
        assert!(error.cause.contains(cause), "{error}");
    }
}

#[test]
fn proof_is_minimal_and_names_its_lines() {
    let mut text = String::new();
    for value in 0..200 {
        text += &format!(
            "{{:process 0 :type :invoke :f :write :value {value}}}\n{{:process 0 :type :ok :f :write :value {value}}}\n"
        );
    }
    text += "{:process 1 :type :invoke :f :read}\n{:process 1 :type :ok :f :read :value 198}\n";
    let history = read(text.as_bytes()).expect("a history");
    let (model, Verdict::Broken(proof)) = history.judge(&CheckOptions::default(), Budget::LIVE).expect("judged") else {
        panic!("it is stale");
    };
    assert_eq!(model, ModelName::CasRegister);
    let told: Vec<String> = proof
        .operations
        .iter()
        .map(|number| {
            let operation = &history.operations()[*number as usize];
            format!(
                "{}-{} {}",
                operation.called,
                operation.returned.unwrap(),
                history.describe(operation)
            )
        })
        .collect();
    assert_eq!(told, ["397-398 write 198", "399-400 write 199", "401-402 read → 198"]);
}

/// Until a versioned put returns, it may have written the value that a read returned.
#[test]
fn proof_includes_an_operation_that_failed_later() {
    let history = read_all(
        "0 :invoke :put [3 0]\n1 :invoke :put [1 1]\n2 :invoke :get nil\n2 :ok :get [1 2]\n1 :fail :put [1 1] :no-key",
    );
    let options = CheckOptions {
        model: Some(ModelName::Versioned),
        ..CheckOptions::default()
    };
    let Ok((_, Verdict::Broken(proof))) = history.judge(&options, Budget::PATIENT) else {
        panic!("no operation wrote 1");
    };
    assert_eq!((proof.operations, proof.cannot_be_placed), (vec![1, 2], 1));
}

#[test]
fn proof_is_minimal_despite_repeated_writes() {
    let write = "{:process 0 :type :invoke :f :write :value 3} {:process 0 :type :ok :f :write :value 3}\n";
    let read =
        |value| format!("{{:process 1 :type :invoke :f :read}} {{:process 1 :type :ok :f :read :value {value}}}\n");
    let other = write.replace('3', "4");
    for (text, expected) in [
        (write.repeat(60) + &read(3) + &read(77), 1),
        (write.repeat(400) + &read(3) + &read(77), 1),
        // No write of 3 may come after the write of 4.
        (write.repeat(30) + &other + &read(3), 32),
        (write.repeat(30) + &other + write + &other + &read(4) + &read(3), 33),
    ] {
        let history = read_all(&text);
        let Ok((_, Verdict::Broken(proof))) = history.judge(&CheckOptions::default(), Budget::PATIENT) else {
            panic!("{text}");
        };
        assert_eq!((proof.operations.len(), proof.is_minimal), (expected, true), "{text}");
    }
}

fn read_all(text: &str) -> ForeignHistory {
    read(text.as_bytes()).unwrap_or_else(|error| panic!("{error}\n{text}"))
}

#[test]
fn errors_name_the_line_and_the_cause() {
    let open = "{:process 0 :type :invoke :f :write :value 1}\n";
    let call =
        |process: u32, f: &str, value: &str| format!("{{:process {process} :type :invoke :f :{f} :value {value}}}\n");
    for (text, line, cause) in [
        (String::new(), 1, "no operation found"),
        ("This is a letter.\nIt has two lines.\n".into(), 2, "no operation found"),
        (format!("[{open}"), 2, "not closed by `]`"),
        (format!("[{open}{{:process 1 :ty"), 2, "in the middle of an operation"),
        (format!("[{open}] {open}"), 2, "unexpected `{` after the end"),
        (format!("{open}}}"), 2, "unmatched `}`"),
        (
            format!("{open}{{:process 1 :type :invoke :f :write :value 1 :value 2}}"),
            2,
            "`value` is given twice",
        ),
        (format!("{open}{{:process 1 :type}}"), 2, "`type` has no value"),
        (
            format!("{open}\n\n{open}"),
            4,
            "process 0 has not returned yet from its call in line 1",
        ),
        (
            "{:process 3 :type :ok :f :read :value 1}".into(),
            1,
            "process 3 returns without a call",
        ),
        (
            "{:process \"c3\" :type :ok :f :read :value 1}".into(),
            1,
            "process c3 returns without a call",
        ),
        (
            format!("{open}{{:process 0 :type :ok :f :read}}"),
            2,
            "returns from read, but called write in line 1",
        ),
        (
            "{:process 0 :type :invoke :f :get :key 1}\n{:process 0 :type :ok :f :get :key 2}".into(),
            2,
            "the key differs from that of the call in line 1",
        ),
        (format!("{open}3"), 2, "expected a map"),
        ("{:type :invoke :f :read}".into(), 1, "`process` is missing"),
        (
            "{:process nil :type :invoke :f :read}".into(),
            1,
            "`process` is missing",
        ),
        ("{:process 0 :f :read}".into(), 1, "`type` is missing"),
        ("{:process 0 :type :invoke}".into(), 1, "`f` is missing"),
        (
            "{:process [0] :type :invoke :f :read}".into(),
            1,
            "`process` must be a whole number or a name, not [0]",
        ),
        (
            "{:process 0 :type :invokes :f :read}".into(),
            1,
            "unknown type `invokes`",
        ),
        (
            "{:process 0 :type :invoke :f :reed}".into(),
            1,
            "not supported: `reed` is none of the operations read, write",
        ),
        (
            "{:process 0 :type :invoke :f :write :value \"\\q\"}".into(),
            1,
            "unknown escape `\\q`",
        ),
        (
            open.to_owned() + &call(1, "cas", "3"),
            2,
            "the value of `cas` must be [from to], not 3",
        ),
        (
            format!("{open}{{:process 1 :type :invoke :f :append :value 3}}"),
            2,
            "the model cas-register has no `append`",
        ),
        // The call and the return disagree on the written value.
        (
            format!("{open}{{:process 0 :type :ok :f :write :value 2}}"),
            2,
            "`write` must return ok or its argument, not 2",
        ),
        // Values with and without keys are mixed.
        (
            call(0, "read", "[1 nil]") + &call(1, "write", "3"),
            2,
            "line 1 has a [key value], but this one does not",
        ),
        (
            call(0, "write", "[1 2]") + &call(1, "read", "[1 2]"),
            2,
            "can be a pair or [key value]",
        ),
        (
            call(0, "read", "[1 nil]") + "{:process 0 :type :ok :f :read :value [2 3]}",
            2,
            "expected [1 value], not [2 3]",
        ),
        (
            "INFO jepsen.util - 0 :invoke :write\n".into(),
            1,
            "the line ends before the value",
        ),
        (
            "\nINFO jepsen.util - 0 :done :write 3\n".into(),
            2,
            "unknown type `done`",
        ),
        (
            "INFO jepsen.util: 0 :invoke :write [3\n".into(),
            1,
            "a value is missing",
        ),
        (
            "0 :invoke :write 3\n0 ok :write 3\n".into(),
            2,
            "expected an operation such as",
        ),
        (
            "0 invoke :write 3\n0 :ok :write 3\n".into(),
            1,
            "expected an operation such as",
        ),
        (
            "{\"process\":0,\"type\":\"invoke\",\"f\":\"read\"}\n{\"process\":0,".into(),
            2,
            "in the middle of an operation",
        ),
        (
            "{\"process\":0.5,\"type\":\"invoke\",\"f\":\"read\"}".into(),
            1,
            "`process` must be a whole number or a name, not 0.5",
        ),
        (
            "{\"process\":0,\"type\":\"invoke\",\"f\":\"write\",\"value\":one}".into(),
            1,
            "`one` is not valid JSON",
        ),
        // JSON has no comments, so a semicolon must not hide the rest of the history.
        (
            "{\"process\":0,\"type\":\"invoke\",\"f\":\"read\"}\n;\n{}".into(),
            2,
            ";",
        ),
        (format!("; kvs-zoo model: queue\n{open}"), 1, "unknown model `queue`"),
        (
            "{:process 0 :type :invoke :f :batch :value [[:append 1 2]]}".into(),
            1,
            "a batch has no operation `append`",
        ),
    ] {
        let error = verdict(&text, &CheckOptions::default()).expect_err(&text);
        assert_eq!(error.line, line, "{error}\n{text}");
        assert!(error.cause.contains(cause), "{error}\n{text:?}");
    }
    let Err(error) = read(b"{:process 0 :type :invoke :f :read}\n\xff") else {
        panic!("this is no text")
    };
    assert_eq!((error.line, error.cause.as_str()), (2, "this is not valid UTF-8"));
    // The reader reports the first of two mistakes.
    let Err(error) = read(b"{:process 0}\n\xff") else {
        panic!("this is no text")
    };
    assert_eq!((error.line, error.cause.as_str()), (1, "`type` is missing"));
    let Err(error) = read(format!("{{:process 0 :value \"{}\"}}", "x".repeat(3 << 20)).as_bytes()) else {
        panic!("this is too long");
    };
    assert!(error.cause.contains("longer than"), "{error}");
    let wrong = CheckOptions {
        model: Some(ModelName::Kv),
        ..from("3")
    };
    assert!(
        verdict(open, &wrong)
            .expect_err("texts begin empty")
            .cause
            .contains("remove the option `initial`")
    );
    // Deep nesting is refused without a stack overflow.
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
    let json = |depth| {
        format!(
            "{{\"process\":0,\"type\":\"invoke\",\"f\":\"write\",\"value\":{}1",
            "[".repeat(depth)
        )
    };
    assert!(verdict(&json(10_000), &CheckOptions::default()).is_err());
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
    assert!(verdict(text, &CheckOptions::default()).is_err());
    assert_eq!(
        (with(KeySource::InValues), with(KeySource::Apart)),
        (Ok("linearizable"), Ok("not linearizable"))
    );
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn a_million_operations_are_streamed() {
    let mut reader = Reader::default();
    for value in 0..1_000_000 {
        let process = value % 7;
        let line = format!(
            "{{:process {process}, :type :invoke, :f :write, :value {value}}}\n{{:process {process}, :type :ok, :f \
             :write, :value {value}}}\n"
        );
        reader.read(line.as_bytes()).unwrap_or_else(|error| panic!("{error}"));
    }
    reader
        .read(b"{:process 0, :type :invoke, :f :read}\n{:process 0, :type :ok, :f :read, :value 5}\n")
        .unwrap();
    let history = reader.finish().expect("a history");
    let (_, verdict) = history
        .judge(&CheckOptions::default(), Budget::PATIENT)
        .expect("judged");
    let Verdict::Broken(proof) = verdict else {
        panic!("the read is stale")
    };
    assert_eq!(proof.cannot_be_placed, 1_000_000);
    let few = Budget {
        steps: 1_000,
        ..Budget::PATIENT
    };
    let (_, verdict) = history.judge(&CheckOptions::default(), few).expect("judged");
    assert!(matches!(verdict, Verdict::Undecided(_)), "{verdict:?}");
}

fn pieces_agree(text: &[u8], length: usize) {
    let whole = read(text).map(|history| format!("{:?}", history.operations()));
    let mut reader = Reader::default();
    let in_pieces = text
        .chunks(length.max(1))
        .try_for_each(|piece| reader.read(piece))
        .and_then(|()| reader.finish())
        .map(|history| format!("{:?}", history.operations()));
    assert_eq!(whole, in_pieces, "pieces of {length}");
}

#[test]
fn chunk_size_does_not_matter() {
    for (_, _, text) in HISTORIES {
        for length in [1, 2, 3, 7, 64, 1_000] {
            pieces_agree(format!("\u{feff}{text}").as_bytes(), length);
        }
    }
}

proptest! {
    #![proptest_config(fixed_cases(4_000))]

    /// A damaged history gets a verdict or an error, never a panic.
    #[test]
    fn damaged_histories_cause_no_panic(
        which in 0..HISTORIES.len(), at in any::<proptest::sample::Index>(), length in 0..20_usize,
        instead in prop_oneof!["[\\[\\](){}:;\"#\\\\ ,0-9a-z\n]{0,6}", "\\PC{0,4}"],
    ) {
        let mut text = HISTORIES[which].2.as_bytes().to_vec();
        let at = at.index(text.len());
        let end = (at + length).min(text.len());
        text.splice(at..end, instead.bytes());
        if let Ok(history) = read(&text) {
            for &model in ModelName::ALL {
                let options = CheckOptions { model: Some(model), ..CheckOptions::default() };
                let _refused = history.report(&options, Budget::LIVE, &mut |_| {});
            }
        }
        pieces_agree(&text, 5);
    }

    #[test]
    fn random_bytes_cause_no_panic(bytes in proptest::collection::vec(any::<u8>(), 0..200)) {
        let _refused = read(&bytes);
    }
}

/// Writes a call and its return in each format, and returns whether each text is accepted. `returned` is a type and a
/// value, such as `ok 3`. Strings are in single quotes.
fn in_each_format(function: &str, called: &str, returned: &str) -> [Result<(), Error>; 4] {
    let (kind, returned) = returned.split_once(' ').expect("a type and a value");
    let formats: [fn(&str, &str, &str) -> String; 4] = [
        |kind, f, value| format!("{{:process 0 :type :{kind} :f :{f} :value {value}}}\n"),
        |kind, f, value| {
            let value = value.replace(' ', ",").replace("nil", "null");
            format!("{{'process':0,'type':'{kind}','f':'{f}','value':{value}}}\n")
        },
        |kind, f, value| format!("0 :{kind} :{f} {value}\n"),
        |kind, f, value| format!("INFO jepsen.util - 0 :{kind} :{f} {value}\n"),
    ];
    formats.map(|line| {
        let text = line("invoke", function, called) + &line(kind, function, returned);
        let history = read(text.replace('\'', "\"").as_bytes())?;
        if function != "txn" {
            history.judge(&CheckOptions::default(), Budget::PATIENT)?;
        }
        Ok(())
    })
}

#[test]
fn a_return_that_contradicts_its_call_is_refused() {
    for (function, called, returned) in [
        ("txn", "[['r' 1 nil]]", "ok [['append' 1 []]]"),
        ("txn", "[['r' 1 nil]]", "ok [['r' 2 nil]]"),
        ("txn", "[['r' 1 nil]]", "ok []"),
        ("txn", "[['r' 1 nil]]", "ok [['r' 1 nil] ['r' 1 nil]]"),
        ("txn", "[['r' 1 nil] ['w' 1 1]]", "ok [['w' 1 1] ['r' 1 1]]"),
        ("txn", "[['append' 1 1]]", "ok [['r' 1 nil]]"),
        ("txn", "[['append' 1 1]]", "ok [['w' 1 1]]"),
        ("txn", "[['w' 1 1]]", "ok [['w' 1 2]]"),
        ("txn", "[['w' 1 1]]", "info [['w' 1 2]]"),
        ("txn", "[['w' 1 1]]", "fail [['w' 2 1]]"),
        ("batch", "[['get' 1 nil]]", "ok [['put' 1 nil]]"),
        ("batch", "[['get' 1 nil]]", "ok [['get' 2 nil]]"),
        ("batch", "[['get' 1 nil]]", "ok [5]"),
        ("batch", "[['put' 1 1]]", "ok [['put' 1 2]]"),
        ("write", "1", "info 2"),
        ("write", "[1 5]", "fail [2 5]"),
        ("cas", "[1 2]", "info [1 3]"),
    ] {
        for result in in_each_format(function, called, returned) {
            let error = result.expect_err(returned).to_string();
            assert!(error.starts_with("line 2: a return must match its call"), "{error}");
        }
    }
}

#[test]
fn a_return_may_have_results_or_an_explanation() {
    for (function, called, returned) in [
        ("txn", "[['append' 1 1] ['r' 1 nil]]", "ok [['append' 1 1] ['r' 1 [1]]]"),
        ("txn", "[['w' 1 1] ['r' 1 nil]]", "fail [['w' 1 1] ['r' 1 1]]"),
        ("txn", "[['w' 1 1]]", "info nil"),
        (
            "batch",
            "[['put' 1 1] ['get' 1 nil]]",
            "ok [['put' 1 'ok'] ['get' 1 1]]",
        ),
        ("write", "1", "info 'timed-out'"),
        ("write", "[1 5]", "info [1 'timed-out']"),
    ] {
        for result in in_each_format(function, called, returned) {
            assert_eq!(result, Ok(()), "{returned}");
        }
    }
}

#[test]
fn an_mget_that_returns_another_key_is_refused() {
    let text = "0 :invoke :mget [1]\n0 :ok :mget {2 nil}";

    let error = verdict(text, &CheckOptions::default()).unwrap_err();

    assert_eq!(
        error.to_string(),
        "line 2: a return must match its call, but this one has {2 nil} where line 1 has [1]"
    );
}
