//! The cost of checking long histories.

use kvs_check::transactions::{CommitStatus, IsolationLevel, MicroOp, Phenomenon, Transaction, analyze, check};
use kvs_check::{Budget, Undecided, Verdict};

use super::findings;
use crate::random::Random;

/// Transactions read the keys 0 and 1, and append to 2 and 3. A last one misses all appends to key 3.
#[test]
fn a_single_stale_read_is_found_in_a_long_history() {
    let transaction = |number: u32| Transaction {
        began: 2 * number,
        outcome: CommitStatus::Committed { ended: 2 * number + 1 },
        timestamp: None,
        requests: vec![
            MicroOp::ReadList {
                key: number % 2,
                values: Vec::new(),
            },
            MicroOp::Append {
                key: 2 + number % 2,
                value: number,
            },
        ],
    };
    let mut all: Vec<Transaction> = (0..100_000).map(transaction).collect();
    assert_eq!(findings(&all).verdict(), Verdict::Holds);

    all.push(Transaction {
        requests: vec![MicroOp::ReadList {
            key: 3,
            values: Vec::new(),
        }],
        ..transaction(100_000)
    });
    let found = findings(&all).anomalies;
    assert_eq!(found[0].kind, Phenomenon::StaleRead);
    assert_eq!(found[0].steps.len(), 2);
}

/// Returns a history of a correct store, in which about `clients` transactions run at a time.
fn busy_registers(length: u32, clients: u32) -> Vec<Transaction> {
    let mut random = Random::new(1);
    let mut registers = [None; 8];
    let transaction = |number: u32| {
        let request = |index: u32| {
            let key = random.below(8);
            if random.one_in(2) {
                return MicroOp::Read {
                    key,
                    value: registers[key as usize],
                    timestamp: None,
                };
            }
            registers[key as usize] = Some(4 * number + index);
            MicroOp::Write {
                key,
                value: registers[key as usize],
            }
        };
        let requests = (0..=number % 4).map(request).collect();
        let outcome = CommitStatus::Committed {
            ended: clients + number + random.below(clients),
        };
        Transaction {
            began: clients + number - random.below(clients),
            outcome,
            timestamp: None,
            requests,
        }
    };
    (0..length).map(transaction).collect()
}

#[test]
fn the_search_needs_few_steps_for_each_transaction() {
    let steps_per_transaction = 200;
    let clients = 25;
    let budget = Budget {
        steps: steps_per_transaction * 10_000,
        ..Budget::LIVE
    };
    assert_eq!(
        check(
            &busy_registers(10_000, clients),
            IsolationLevel::StrictSerializable,
            budget
        ),
        Verdict::Holds
    );
}

#[test]
fn a_search_that_runs_out_of_steps_reports_its_progress_and_is_undecided() {
    let budget = Budget {
        steps: 3_000_000,
        ..Budget::PATIENT
    };
    let mut reports = Vec::new();
    let all = busy_registers(5_000, 2_000);
    let found = analyze(&all, IsolationLevel::Serializable, budget, &mut |progress| {
        reports.push(progress);
    });
    assert_eq!(found.verdict(), Verdict::Undecided(Undecided::OutOfSteps));
    assert_eq!(found.levels[1], (IsolationLevel::ReadCommitted, Verdict::Holds));

    let first = reports.first().expect("a report of progress");
    assert!(first.ordered < 5_000, "{first:?}");
    assert_eq!(first.total, 5_000);
}
