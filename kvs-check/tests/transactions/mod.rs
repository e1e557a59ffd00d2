//! Anomalies of transactions: known examples get their names, and random histories the verdicts of brute force.

mod brute_force;
mod comparison;
mod cost;
mod histories;

use kvs_check::Budget;
use kvs_check::transactions::{
    CommitStatus, IsolationFindings, IsolationLevel, MicroOp, Phenomenon, Transaction, analyze,
};

#[derive(Clone, Copy)]
enum Data {
    List,
    Register,
}

/// Parses transactions, one per line: `0-3 r x 1 2, w y 5`. The numbers are the times of begin and end. `!` marks one
/// that was rolled back, `?` one without a reply. A write without a value deletes its key.
fn parse(data: Data, text: &str) -> Vec<Transaction> {
    let transaction = |line: &str| {
        let (times, requests) = line.split_once(' ').expect("times and requests");
        let (began, ended) = times.split_once('-').expect("two times");
        let outcome = match ended.parse() {
            Ok(ended) => CommitStatus::Committed { ended },
            Err(_) if ended == "?" => CommitStatus::Unknown,
            Err(_) => CommitStatus::Aborted,
        };
        let requests = requests
            .split(',')
            .map(|request| parse_request(data, request))
            .collect();
        Transaction {
            began: began.parse().expect("a time"),
            outcome,
            timestamp: None,
            requests,
        }
    };
    text.lines()
        .map(str::trim)
        .filter(|line| !line.is_empty())
        .map(transaction)
        .collect()
}

fn parse_request(data: Data, request: &str) -> MicroOp {
    let mut words = request.split_whitespace();
    let kind = words.next().expect("a kind");
    let key = u32::from(words.next().expect("a key").as_bytes()[0] - b'x');
    let values: Vec<u32> = words.map(|word| word.parse().expect("a number")).collect();
    match (kind, data) {
        ("w", Data::List) => MicroOp::Append { key, value: values[0] },
        ("w", Data::Register) => MicroOp::Write {
            key,
            value: values.first().copied(),
        },
        (_, Data::List) => MicroOp::ReadList { key, values },
        (_, Data::Register) => MicroOp::Read {
            key,
            value: values.first().copied(),
            timestamp: None,
        },
    }
}

fn findings(all: &[Transaction]) -> IsolationFindings {
    analyze(all, IsolationLevel::StrictSerializable, Budget::LIVE, &mut |_| {})
}

fn kinds(data: Data, text: &str) -> Vec<Phenomenon> {
    findings(&parse(data, text))
        .anomalies
        .iter()
        .map(|anomaly| anomaly.kind)
        .collect()
}

#[test]
fn known_anomalies_of_lists_are_named() {
    for (kind, text) in [
        // The examples of Adya, Liskov and O'Neil, and of Kingsbury and Alvaro, with keys and values of our own.
        (
            Some(Phenomenon::DirtyWrite),
            "0-9 w x 1, w y 1\n1-8 w x 2, w y 2\n10-11 r x 1 2, r y 2 1",
        ),
        (Some(Phenomenon::AbortedRead), "0-!9 w x 1\n1-8 r x 1"),
        (
            Some(Phenomenon::IntermediateRead),
            "0-9 w x 1, w x 2\n1-8 r x 1\n10-11 r x 1 2",
        ),
        (Some(Phenomenon::CircularFlow), "0-9 w x 1, r y 1\n1-8 w y 1, r x 1"),
        (
            Some(Phenomenon::LostUpdate),
            "0-9 r x, w x 1\n1-8 r x, w x 2\n10-11 r x 1 2",
        ),
        (
            Some(Phenomenon::ReadSkew),
            "0-9 r x, r y 1\n1-8 w x 1, w y 1\n10-11 r x 1, r y 1",
        ),
        (
            Some(Phenomenon::LongFork),
            "0-9 w x 1\n1-8 w y 1\n2-7 r x 1, r y\n3-6 r x, r y 1\n10-11 r x 1, r y 1",
        ),
        (Some(Phenomenon::WriteSkew), "0-9 r x, w y 1\n1-8 r y, w x 1"),
        (Some(Phenomenon::StaleRead), "0-1 w x 1\n2-3 r x\n4-5 r x 1"),
        (Some(Phenomenon::Invented), "0-1 r x 7"),
        (Some(Phenomenon::OwnWriteMissed), "0-1 w x 1, r x"),
        // It sees its own value, and one that another transaction appended after it.
        (Some(Phenomenon::CircularFlow), "0-9 w x 1, r x 1 2\n1-8 w x 2"),
        (Some(Phenomenon::Garbled), "0-1 w x 1, w x 2, r x 2 1"),
        (Some(Phenomenon::Garbled), "0-1 w x 1, w x 2\n2-3 w x 3\n4-5 r x 2 1 3"),
        (Some(Phenomenon::Garbled), "0-1 w x 1\n4-5 r x 1 1"),
        (
            Some(Phenomenon::Disordered),
            "0-9 w x 1\n1-8 w x 2\n10-11 r x 1 2\n12-13 r x 2 1",
        ),
        (None, "0-9 w x 1, r x 1\n1-8 r x\n2-? w x 2\n10-11 r x 1 2"),
        // It was confirmed, and is missing for ever.
        (Some(Phenomenon::StaleRead), "0-1 w x 1\n2-3 r x\n4-5 r x"),
    ] {
        assert_eq!(kinds(Data::List, text).first().copied(), kind, "{text}");
    }
}

#[test]
fn known_anomalies_of_registers_are_named() {
    for (kind, text) in [
        (Some(Phenomenon::AbortedRead), "0-!9 w x 1\n1-8 r x 1"),
        (Some(Phenomenon::IntermediateRead), "0-9 w x 1, w x 2\n1-8 r x 1"),
        (Some(Phenomenon::CircularFlow), "0-9 w x 1, r y 1\n1-8 w y 1, r x 1"),
        (
            Some(Phenomenon::LostUpdate),
            "0-1 w x 5\n2-9 r x 5, w x 1\n3-8 r x 5, w x 2",
        ),
        (Some(Phenomenon::WriteSkew), "0-9 r x, w y 1\n1-8 r y, w x 1"),
        (Some(Phenomenon::StaleRead), "0-1 w x 1\n2-3 r x"),
        (Some(Phenomenon::OwnWriteMissed), "0-1 w x 1, r x 2\n0-1 w x 2"),
        (Some(Phenomenon::AbortedRead), "0-!2 w x 2\n1-3 w x 1, r x 2"),
        (Some(Phenomenon::StaleRead), "0-1 w x 1\n2-3 w x 2\n4-5 r x 1"),
        // Only the reads tell that the first transaction's values are the older ones.
        (
            Some(Phenomenon::WriteSkew),
            "0-1 w x 1, w y 1\n2-4 r x 1, w y 2\n3-5 r y 1, w x 2",
        ),
        // A later delete can't explain these reads.
        (Some(Phenomenon::WriteSkew), "0-3 r y, w x 1\n1-4 r x, w y 1\n5-6 w x"),
        (Some(Phenomenon::StaleRead), "0-1 w x 1\n2-3 r x\n5-6 w x"),
        (None, "0-1 w x 1\n2-? w x\n5-6 r x"),
        (None, "0-1 w x 1\n2-3 w x 2\n4-5 w x 1\n6-7 r x 1"),
        (None, "0-9 w x 1, r x 1\n1-8 r x\n10-11 r x 1, w x 2, r x 2"),
    ] {
        assert_eq!(kinds(Data::Register, text).first().copied(), kind, "{text}");
    }
}

#[test]
fn a_write_skew_hides_no_other_anomaly() {
    use Phenomenon::{LostUpdate, StaleRead, WriteSkew};
    for data in [Data::List, Data::Register] {
        let skew = "0-2 r x, w y 1\n1-3 r y, w x 1\n";
        assert_eq!(kinds(data, skew), [WriteSkew]);
        assert_eq!(
            kinds(data, &format!("{skew}4-5 w z 1\n6-7 r z")),
            [WriteSkew, StaleRead]
        );
        assert_eq!(
            kinds(data, &format!("{skew}4-6 r z, w z 1\n5-7 r z, w z 2")),
            [LostUpdate, WriteSkew]
        );
    }
}

#[test]
fn a_cycle_is_told_in_sentences() {
    let found = findings(&parse(Data::List, "0-9 r x, w y 1\n1-8 r y, w x 1")).anomalies;
    let names = |number: u32| ["Alice", "Bob"][number as usize].into();
    let sentences = found[0].sentences(names, |key| ["x", "y"][key as usize].into());

    assert_eq!(
        sentences,
        [
            "Alice read x before Bob changed it.",
            "Bob read y before Alice changed it."
        ]
    );
}
