//! A short notation for transactions, such as `0-3 r x 1 2, w y 5`.
//!
//! - `0-3` are the times of the begin and the end. The end may also be `aborted`, or `unknown` if there was no reply.
//! - `r x 1 2` reads the key `x` and finds these values. `r x` finds nothing.
//! - `w y 5` appends to a list, or overwrites a register. `w y` deletes a register.

use kvs_check::transactions::{CommitStatus, MicroOp, Transaction};

/// What the keys hold.
#[derive(Clone, Copy, Debug)]
pub(super) enum Data {
    List,
    Register,
}

pub(super) fn parse(data: Data, lines: &[&str]) -> Vec<Transaction> {
    lines.iter().map(|line| parse_transaction(data, line)).collect()
}

fn parse_transaction(data: Data, line: &str) -> Transaction {
    let (times, requests) = line.split_once(' ').expect("times and requests");
    let (began, ended) = times.split_once('-').expect("two times");
    let outcome = match ended {
        "aborted" => CommitStatus::Aborted,
        "unknown" => CommitStatus::Unknown,
        time => CommitStatus::Committed {
            ended: time.parse().expect("a time"),
        },
    };
    Transaction {
        began: began.parse().expect("a time"),
        outcome,
        timestamp: None,
        requests: requests
            .split(',')
            .map(|request| parse_request(data, request))
            .collect(),
    }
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
