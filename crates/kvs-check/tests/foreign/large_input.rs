//! Very long or deeply nested input gets a verdict or an error, and never overflows the stack.

use kvs_check::foreign::{CheckOptions, Reader};
use kvs_check::{Budget, Verdict};

use super::{error_for, read, read_lines, verdict, write_lines};

#[test]
fn stale_read_after_a_million_writes_is_found_only_with_a_large_budget() {
    let writes = 1_000_000;
    let processes = 7;
    let stale_value = 5;
    let mut reader = Reader::default();
    for value in 0..writes {
        reader.read(write_lines(value % processes, value).as_bytes()).unwrap();
    }
    reader.read(read_lines(0, stale_value).as_bytes()).unwrap();
    let history = reader.finish().unwrap();
    let small_budget = Budget {
        steps: 1_000,
        ..Budget::PATIENT
    };

    let (_, patient) = history.judge(&CheckOptions::default(), Budget::PATIENT).unwrap();
    let (_, hasty) = history.judge(&CheckOptions::default(), small_budget).unwrap();

    let index_of_read = writes;
    assert_eq!(
        patient.map(|proof| proof.cannot_be_placed),
        Verdict::Broken(index_of_read)
    );
    assert!(
        matches!(hasty, Verdict::Undecided(why) if why.is_out_of_budget()),
        "{hasty:?}"
    );
}

#[test]
fn unknown_writes_that_nobody_reads_cost_no_steps() {
    const ROUNDS: u32 = 2_000;
    for (write, read_name) in [("write", "read"), ("put", "get")] {
        let mut text = String::new();
        for round in 1..=ROUNDS {
            // Each round has two unknown writes, and a read finds the second.
            for (process, value) in [(2 * round, "lost"), (2 * round + 1, "kept")] {
                let operation = format!(r#":process {process} :f :{write} :key "k" :value "{value}{round}""#);
                text += &format!("{{:type :invoke {operation}}}\n{{:type :info {operation}}}\n");
            }
            let operation = format!(r#":process 0 :f :{read_name} :key "k""#);
            text += &format!("{{:type :invoke {operation}}}\n{{:type :ok {operation} :value \"kept{round}\"}}\n");
        }
        let linear_budget = Budget {
            steps: 20 * u64::from(ROUNDS),
            ..Budget::PATIENT
        };

        let history = read(text.as_bytes()).unwrap();
        let (_, verdict) = history.judge(&CheckOptions::default(), linear_budget).unwrap();

        assert_eq!(verdict, Verdict::Holds, "{write}");
    }
}

#[test]
fn unknown_appends_that_no_client_reads_cost_no_steps() {
    const ROUNDS: u32 = 2_000;
    let mut text = String::new();
    let mut add = |process: u32, function: &str, end: &str, value: &str| {
        let operation = format!(r#":process {process} :f :{function} :key "k""#);
        let argument = if function == "get" {
            "nil".into()
        } else {
            format!("{value:?}")
        };
        text += &format!("{{:type :invoke {operation} :value {argument}}}\n");
        text += &format!("{{:type :{end} {operation} :value {value:?}}}\n");
    };
    for round in 1..=ROUNDS {
        add(0, "put", "ok", "start");
        add(2 * round, "append", "info", &format!("(lost {round})"));
        add(2 * round + 1, "append", "info", &format!("(kept {round})"));
        add(0, "get", "ok", &format!("start(kept {round})"));
    }
    let linear_budget = Budget {
        steps: 20 * u64::from(ROUNDS),
        ..Budget::PATIENT
    };

    let history = read(text.as_bytes()).unwrap();
    let (_, verdict) = history.judge(&CheckOptions::default(), linear_budget).unwrap();

    assert_eq!(verdict, Verdict::Holds);
}

#[test]
fn operation_of_three_megabytes_is_refused() {
    let text = format!(r#"{{:process 0 :value "{}"}}"#, "x".repeat(3 * 1024 * 1024));

    let error = read(text.as_bytes()).map(drop).unwrap_err();

    assert!(error.cause.contains("longer than"), "{error}");
}

/// Just beyond the limit of eight levels, and far beyond it.
const DEPTHS: [usize; 2] = [9, 10_000];

/// A collection in EDN.
#[derive(Clone, Copy, Debug)]
enum Collection {
    Vector,
    Map,
    Set,
}

const COLLECTIONS: [Collection; 3] = [Collection::Vector, Collection::Map, Collection::Set];

fn nested(collection: Collection, depth: usize) -> String {
    let nest = |open: &str, close: &str| format!("{}1{}", open.repeat(depth), close.repeat(depth));
    match collection {
        Collection::Vector => nest("[", "]"),
        Collection::Map => nest("{1 ", "}"),
        Collection::Set => nest("#{", "}"),
    }
}

#[test]
fn deeply_nested_value_is_refused() {
    for collection in COLLECTIONS {
        for depth in DEPTHS {
            let value = nested(collection, depth);

            let error = error_for(&[&format!("{{:process 0 :type :invoke :f :write :value {value}}}")]);

            assert!(
                error.cause.contains("nested deeper"),
                "{collection:?}, depth {depth}: {error}"
            );
        }
    }
}

#[test]
fn deep_nesting_in_place_of_an_operation_is_refused() {
    for (collection, cause) in [
        (Collection::Vector, "expected a map"),
        (Collection::Map, "expected the name of a field"),
        (Collection::Set, "expected a map"),
    ] {
        for depth in DEPTHS {
            let error = error_for(&[&nested(collection, depth)]);

            assert!(error.cause.contains(cause), "{collection:?}, depth {depth}: {error}");
        }
    }
}

#[test]
fn deep_nesting_in_an_unknown_field_is_skipped() {
    for collection in COLLECTIONS {
        for depth in DEPTHS {
            let ignored = nested(collection, depth);
            let text = format!("{{:process 0 :type :invoke :f :write :value 1 :debug {ignored}}}");

            let found = verdict(&text, &CheckOptions::default());

            assert_eq!(found, Ok("linearizable"), "{collection:?}, depth {depth}");
        }
    }
}

#[test]
fn long_chain_of_tags_is_skipped() {
    for depth in DEPTHS {
        let tags = "#a ".repeat(depth);
        let text = format!("{{:process 0 :type :invoke :f :write :value {tags}1}}");

        let found = verdict(&text, &CheckOptions::default());

        assert_eq!(found, Ok("linearizable"), "{depth} tags");
    }
}

#[test]
fn json_with_thousands_of_unclosed_brackets_is_refused() {
    let brackets = "[".repeat(10_000);
    let text = format!(r#"{{"process":0,"type":"invoke","f":"write","value":{brackets}1"#);

    let error = error_for(&[&text]);

    assert_eq!(error.cause, "the text ends in the middle of an operation");
}
