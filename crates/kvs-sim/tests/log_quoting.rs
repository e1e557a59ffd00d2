//! The event log quotes a value that could be mistaken for a missing value, or for a set of concurrent values
//! (siblings).

use kvs_explain::describe;
use kvs_process::store::Names;
use kvs_sim::Trace;

use crate::helpers::parse;

/// Runs a schedule, and returns the lines of its log that have the result of a read.
fn logged_reads(text: &str) -> Vec<String> {
    let schedule = parse(text);
    let mut trace = Trace::default();
    assert_eq!(schedule.run(&mut trace).failure, None, "{text}");

    let names = Names::new(&schedule.config);
    let lines = trace.entries().iter().filter_map(|entry| describe(entry, &names));
    lines
        .filter(|line| line.contains("C1 reads ") || line.contains("C1 finds "))
        .collect()
}

#[test]
fn missing_value_is_described_in_words() {
    let text = "zoo replicated
                get q -> R1 expect none
                run 1s";

    assert_eq!(logged_reads(text), ["C1 finds no value"]);
}

#[test]
fn value_named_none_is_quoted() {
    let text = "zoo replicated
                put k=\"none\" -> R1 expect ok
                get k -> R1
                run 1s";

    assert_eq!(logged_reads(text), ["C1 reads `\"none\"`"]);
}

#[test]
fn siblings_are_not_quoted() {
    let text = "zoo replicated
                cut R1 | R2 R3
                C1: put j=a -> R1 expect ok
                C2: put j=b -> R2 expect ok
                heal
                run 30s
                get j -> R1
                run 1s";

    assert_eq!(logged_reads(text), ["C1 reads `{a, b}`"]);
}

#[test]
fn value_that_looks_like_siblings_is_quoted() {
    let text = "zoo replicated
                put k=\"{a, b}\" -> R1 expect ok
                get k -> R1
                run 1s";

    assert_eq!(logged_reads(text), ["C1 reads `\"{a, b}\"`"]);
}
