//! Draws small random histories of transactions.

use kvs_check::transactions::{CommitStatus, MicroOp, Transaction};

use super::brute_force::KEYS;
use crate::random::Random;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Workload {
    Lists,
    Registers,
    /// Registers in a store that names commit timestamps.
    Timestamps,
}

/// Draws the history of a careless store: transactions mostly read a recent snapshot, and sometimes anything else.
pub(super) fn history(random: &mut Random, workload: Workload) -> Vec<Transaction> {
    let keys = 1 + random.below(3);
    let length = 2 + random.below(4);
    let spread = 1 + random.below(12);
    let repeats = random.one_in(if workload == Workload::Lists { 12 } else { 2 });
    let mut fresh = 0;
    let mut transaction = |number: u32| {
        let request = |_| {
            let key = random.below(keys);
            fresh += 1;
            let value = if repeats { random.below(3) } else { fresh };
            match (workload, random.one_in(2)) {
                (Workload::Lists, true) => MicroOp::Append { key, value },
                (Workload::Lists, false) => MicroOp::ReadList {
                    key,
                    values: Vec::new(),
                },
                (_, true) => MicroOp::Write {
                    key,
                    value: if random.one_in(5) { None } else { Some(value) },
                },
                (_, false) => MicroOp::Read {
                    key,
                    value: None,
                    timestamp: None,
                },
            }
        };
        let mut requests: Vec<MicroOp> = (0..4).map(request).collect();
        requests.truncate(1 + random.index(4));
        let outcome = match random.below(10) {
            0 => CommitStatus::Aborted,
            1 | 2 => CommitStatus::Unknown,
            _ => CommitStatus::Committed {
                ended: 20 + 2 * number + random.below(spread),
            },
        };
        let timestamp = (workload == Workload::Timestamps).then_some(u64::from(number));
        Transaction {
            began: 20 + 2 * number - random.below(spread),
            outcome,
            timestamp,
            requests,
        }
    };

    let mut all: Vec<Transaction> = (0..length).map(&mut transaction).collect();
    let took_effect: Vec<bool> = all
        .iter()
        .map(|one| match one.outcome {
            CommitStatus::Committed { .. } => true,
            CommitStatus::Aborted => random.one_in(8),
            CommitStatus::Unknown => random.one_in(2),
        })
        .collect();
    for reader in 0..all.len() {
        answer(random, &mut all, reader, &took_effect);
    }
    for number in 0..all.len() {
        // The order of the list must not give away the order of execution.
        all.swap(number, random.index(number + 1));
    }
    all
}

/// Fills in the results of a transaction's reads.
fn answer(random: &mut Random, all: &mut [Transaction], reader: usize, took_effect: &[bool]) {
    let snapshot = reader - random.index(reader + 1).min(random.index(4));
    let is_forked = random.one_in(6);
    for index in 0..all[reader].requests.len() {
        let end = if random.one_in(if is_forked { 1 } else { 12 }) {
            random.index(all.len() + 1)
        } else {
            snapshot
        };
        let others = (0..end).filter(|other| took_effect[*other] && *other != reader);
        let others = others.map(|other| (&all[other].requests[..], all[other].timestamp));
        let mut log = [const { Vec::new() }; KEYS];
        for (requests, timestamp) in others.chain([(&all[reader].requests[..index], None)]) {
            for request in requests {
                match *request {
                    MicroOp::Write { key, value } => log[key as usize].push((value, timestamp)),
                    MicroOp::Append { key, value } => log[key as usize].push((Some(value), timestamp)),
                    _ => {}
                }
            }
        }

        // Now and then, the store garbles what it returns.
        let log = &mut log[all[reader].requests[index].key() as usize];
        if let Some(last) = log.len().checked_sub(1) {
            let place = random.index(log.len());
            match random.below(60) {
                0 => log.swap(place, last),
                1 => drop(log.remove(place)),
                2 => log.push(log[place]),
                3 => log[place].0 = Some(random.below(12)),
                _ => {}
            }
        }

        match &mut all[reader].requests[index] {
            MicroOp::ReadList { values, .. } => *values = log.iter().filter_map(|(value, _)| *value).collect(),
            MicroOp::Read { value, timestamp, .. } => {
                (*value, *timestamp) = log
                    .last()
                    .copied()
                    .filter(|(value, _)| value.is_some())
                    .unwrap_or_default();
            }
            _ => {}
        }
    }
    if all[reader].outcome == CommitStatus::Unknown {
        all[reader]
            .requests
            .retain(|request| !matches!(request, MicroOp::ReadList { .. }));
    }
}
