//! A return must match its call, in every file format.
//!
//! A call is written as its function and its value. A return is written as its type and its value, where the type is
//! `ok`, `fail` or `info` (unknown). Transactions and batches are lists of requests `[function key value]`.

use kvs_check::Budget;
use kvs_check::foreign::{CheckOptions, Error};

use super::{error_for, read};

#[test]
fn transaction_must_return_the_same_functions() {
    assert_mismatch("txn [['r' 1 nil]]", "ok [['append' 1 []]]");
    assert_mismatch("txn [['append' 1 1]]", "ok [['r' 1 nil]]");
    assert_mismatch("txn [['append' 1 1]]", "ok [['w' 1 1]]");
}

#[test]
fn transaction_must_return_the_same_keys() {
    assert_mismatch("txn [['r' 1 nil]]", "ok [['r' 2 nil]]");
    assert_mismatch("txn [['w' 1 1]]", "fail [['w' 2 1]]");
}

#[test]
fn transaction_must_return_the_same_number_of_requests() {
    assert_mismatch("txn [['r' 1 nil]]", "ok []");
    assert_mismatch("txn [['r' 1 nil]]", "ok [['r' 1 nil] ['r' 1 nil]]");
}

#[test]
fn transaction_must_return_its_requests_in_order() {
    assert_mismatch("txn [['r' 1 nil] ['w' 1 1]]", "ok [['w' 1 1] ['r' 1 1]]");
}

#[test]
fn transaction_must_return_the_values_that_it_wrote() {
    assert_mismatch("txn [['w' 1 1]]", "ok [['w' 1 2]]");
    assert_mismatch("txn [['w' 1 1]]", "info [['w' 1 2]]");
}

#[test]
fn batch_must_return_the_same_requests() {
    assert_mismatch("batch [['get' 1 nil]]", "ok [['put' 1 nil]]");
    assert_mismatch("batch [['get' 1 nil]]", "ok [['get' 2 nil]]");
    assert_mismatch("batch [['get' 1 nil]]", "ok [5]");
    assert_mismatch("batch [['put' 1 1]]", "ok [['put' 1 2]]");
}

#[test]
fn unsuccessful_operation_must_return_the_same_numbers() {
    assert_mismatch("write 1", "info 2");
    assert_mismatch("write [1 5]", "fail [2 5]");
    assert_mismatch("cas [1 2]", "info [1 3]");
}

#[test]
fn return_may_fill_in_the_results_of_requests() {
    assert_accepted("txn [['append' 1 1] ['r' 1 nil]]", "ok [['append' 1 1] ['r' 1 [1]]]");
    assert_accepted("txn [['w' 1 1] ['r' 1 nil]]", "fail [['w' 1 1] ['r' 1 1]]");
    assert_accepted("batch [['put' 1 1] ['get' 1 nil]]", "ok [['put' 1 'ok'] ['get' 1 1]]");
}

#[test]
fn transaction_with_an_unknown_outcome_may_omit_its_requests() {
    assert_accepted("txn [['w' 1 1]]", "info nil");
}

#[test]
fn write_with_an_unknown_outcome_may_return_an_explanation() {
    assert_accepted("write 1", "info 'timed-out'");
    assert_accepted("write [1 5]", "info [1 'timed-out']");
}

#[test]
fn mget_must_return_the_keys_that_it_asked_for() {
    let error = error_for(&["0 :invoke :mget [1]", "0 :ok :mget {2 nil}"]);

    assert_eq!(
        error.to_string(),
        "line 2: a return must match its call, but this one has {2 nil} where line 1 has [1]"
    );
}

#[track_caller]
fn assert_mismatch(call: &str, returned: &str) {
    for format in FORMATS {
        let Err(error) = validate(format, call, returned) else {
            panic!("accepted as {format:?}")
        };
        assert!(
            error.to_string().starts_with("line 2: a return must match its call"),
            "{format:?}: {error}"
        );
    }
}

#[track_caller]
fn assert_accepted(call: &str, returned: &str) {
    for format in FORMATS {
        assert_eq!(validate(format, call, returned), Ok(()), "{format:?}");
    }
}

fn validate(format: Format, call: &str, returned: &str) -> Result<(), Error> {
    let (function, argument) = call.split_once(' ').expect("a function and a value");
    let (kind, answer) = returned.split_once(' ').expect("a type and a value");
    let text = format.line("invoke", function, argument) + &format.line(kind, function, answer);

    let history = read(text.as_bytes())?;
    // The reader alone validates transactions, which `judge` doesn't take.
    if function != "txn" {
        history.judge(&CheckOptions::default(), Budget::PATIENT)?;
    }
    Ok(())
}

#[derive(Clone, Copy, Debug)]
enum Format {
    Edn,
    Json,
    HistoryTxt,
    Log,
}

const FORMATS: [Format; 4] = [Format::Edn, Format::Json, Format::HistoryTxt, Format::Log];

impl Format {
    /// Writes a call or a return. Single quotes stand for double quotes.
    fn line(self, kind: &str, function: &str, value: &str) -> String {
        let line = match self {
            Self::Edn => format!("{{:process 0 :type :{kind} :f :{function} :value {value}}}\n"),
            Self::Json => {
                let value = value.replace(' ', ",").replace("nil", "null");
                format!("{{'process':0,'type':'{kind}','f':'{function}','value':{value}}}\n")
            }
            Self::HistoryTxt => format!("0 :{kind} :{function} {value}\n"),
            Self::Log => format!("INFO jepsen.util - 0 :{kind} :{function} {value}\n"),
        };
        line.replace('\'', "\"")
    }
}
