//! Long histories of transactions are checked within a limited budget of steps.

use kvs_check::transactions::{CommitStatus, IsolationLevel, MicroOp, Phenomenon, Transaction, analyze, check};
use kvs_check::{Budget, Undecided, Verdict};

use super::findings;
use crate::random::Random;

/// Returns a transaction that ends before the one with the next number begins.
fn serial_transaction(number: u32, requests: Vec<MicroOp>) -> Transaction {
    Transaction {
        began: 2 * number,
        outcome: CommitStatus::Committed { ended: 2 * number + 1 },
        timestamp: None,
        requests,
    }
}

fn read_empty_list(key: u32) -> MicroOp {
    MicroOp::ReadList {
        key,
        values: Vec::new(),
    }
}

/// Returns a history of a correct store, in which each transaction reads key 0 or 1, and appends to key 2 or 3.
fn serial_appends(length: u32) -> Vec<Transaction> {
    let transactions = (0..length).map(|number| {
        let append = MicroOp::Append {
            key: 2 + number % 2,
            value: number,
        };
        serial_transaction(number, vec![read_empty_list(number % 2), append])
    });
    transactions.collect()
}

#[test]
fn long_serial_history_passes() {
    let history = serial_appends(100_000);

    assert_eq!(findings(&history).verdict(), Verdict::Holds);
}

#[test]
fn stale_read_in_a_long_history_is_proved_by_a_cycle_of_two() {
    let length = 100_000;
    let appended_key = 3;
    let mut history = serial_appends(length);
    history.push(serial_transaction(length, vec![read_empty_list(appended_key)]));

    let found = findings(&history);

    let anomaly = found.anomalies.first().expect("an anomaly");
    assert_eq!(anomaly.kind, Phenomenon::StaleRead);
    assert_eq!(anomaly.steps.len(), 2, "{anomaly:?}");
}

const REGISTERS: u32 = 8;
const REQUESTS_MAX: u32 = 4;

/// Reads a random register, or writes `new_value` to it.
fn random_request(random: &mut Random, registers: &mut [Option<u32>], new_value: u32) -> MicroOp {
    let key = random.below(REGISTERS);
    let register = &mut registers[key as usize];
    if random.one_in(2) {
        MicroOp::Read {
            key,
            value: *register,
            timestamp: None,
        }
    } else {
        *register = Some(new_value);
        MicroOp::Write { key, value: *register }
    }
}

/// Returns a history of a correct store, in which about `clients` transactions run at a time.
fn busy_registers(length: u32, clients: u32) -> Vec<Transaction> {
    let mut random = Random::new(1);
    let mut registers = [None; REGISTERS as usize];
    let mut history = Vec::new();
    for number in 0..length {
        let requests = (0..=number % REQUESTS_MAX)
            .map(|index| random_request(&mut random, &mut registers, REQUESTS_MAX * number + index))
            .collect();
        let executed = clients + number;
        let ended = executed + random.below(clients);
        let began = executed - random.below(clients);
        history.push(Transaction {
            began,
            outcome: CommitStatus::Committed { ended },
            timestamp: None,
            requests,
        });
    }
    history
}

#[test]
fn search_needs_at_most_200_steps_per_transaction() {
    let length = 10_000;
    let clients = 25;
    let history = busy_registers(length, clients);
    let budget = Budget {
        steps: 200 * u64::from(length),
        ..Budget::LIVE
    };

    let verdict = check(&history, IsolationLevel::StrictSerializable, budget);

    assert_eq!(verdict, Verdict::Holds);
}

#[test]
fn search_that_runs_out_of_steps_reports_how_far_it_got() {
    let length = 5_000;
    let clients = 2_000;
    let history = busy_registers(length, clients);
    // Progress is reported every 2,000,000 steps.
    let budget = Budget {
        steps: 3_000_000,
        ..Budget::PATIENT
    };

    let mut reports = Vec::new();
    let found = analyze(&history, IsolationLevel::Serializable, budget, &mut |progress| {
        reports.push(progress);
    });

    assert_eq!(found.verdict(), Verdict::Undecided(Undecided::OutOfSteps));
    let [_read_uncommitted, read_committed, ..] = &found.levels[..] else {
        panic!("too few levels: {found:?}")
    };
    assert_eq!(*read_committed, (IsolationLevel::ReadCommitted, Verdict::Holds));

    let progress = reports.first().expect("a report of progress");
    assert_eq!(progress.total, u64::from(length));
    assert!(progress.ordered < progress.total, "{progress:?}");
}
