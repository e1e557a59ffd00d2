//! A return must match its call, in every format.

use kvs_check::Budget;
use kvs_check::foreign::{CheckOptions, Error};

use super::{read, verdict};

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
            assert!(
                error.starts_with("line 2: a return must match its call"),
                "{called} → {returned}: {error}"
            );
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
