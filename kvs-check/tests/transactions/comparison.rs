//! Compares the verdicts on small random histories with brute force, at every level.

use std::collections::BTreeSet;

use kvs_check::transactions::{
    CommitStatus, DependencyKind, IsolationAnomaly, IsolationLevel, MicroOp, Transaction, analyze, check,
};
use kvs_check::{Budget, Undecided, Verdict};

use super::brute_force::{KEYS, has_level};
use crate::random::{Random, seeds};

#[derive(Clone, Copy, PartialEq, Eq)]
enum Workload {
    Lists,
    Registers,
    /// Registers in a store that names commit timestamps.
    Timestamps,
}

/// Draws the history of a careless store: transactions mostly read a recent snapshot, and sometimes anything else.
fn history(random: &mut Random, workload: Workload) -> Vec<Transaction> {
    let (keys, length, spread) = (1 + random.below(3), 2 + random.below(4), 1 + random.below(12));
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
                    value: Some(value).filter(|_| !random.one_in(5)),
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

/// Checks what can be said about an anomaly without the checker: that a cycle is closed, and that each of its steps is
/// about requests that these transactions made.
fn assert_is_plausible(anomaly: &IsolationAnomaly, all: &[Transaction]) {
    assert!(!anomaly.transactions().is_empty(), "{anomaly:?}");
    let has = |number: u32, key: u32, is_write: bool| {
        let writes = |request: &MicroOp| matches!(request, MicroOp::Write { .. } | MicroOp::Append { .. });
        all[number as usize]
            .requests
            .iter()
            .any(|request| request.key() == key && writes(request) == is_write)
    };
    for (step, next) in anomaly.steps.iter().zip(anomaly.steps.iter().cycle().skip(1)) {
        let is_true = match step.why {
            DependencyKind::Read(key) if anomaly.steps.len() == 1 => has(step.to, key, false),
            _ if step.to != next.from || step.from == step.to => false,
            DependencyKind::Changed(key) => has(step.from, key, true) && has(step.to, key, true),
            DependencyKind::Read(key) => has(step.from, key, true) && has(step.to, key, false),
            DependencyKind::Missed(key) => has(step.from, key, false) && has(step.to, key, true),
            DependencyKind::Time => {
                let began = all[step.to as usize].began;
                matches!(all[step.from as usize].outcome, CommitStatus::Committed { ended } if ended < began)
            }
        };
        assert!(is_true, "{step:?} of {anomaly:?} in {all:?}");
    }
}

/// Compares all verdicts. Returns the kinds of anomalies that were found.
fn compare(workload: Workload) -> BTreeSet<&'static str> {
    let (mut kinds, mut verdicts) = (BTreeSet::new(), BTreeSet::new());
    for seed in seeds() {
        let truth = history(&mut Random::new(seed), workload);
        // A client that gets no reply doesn't learn the timestamp. Reads can reveal it, so the checker knows more than
        // brute force does without it, and less than brute force with it.
        let mut all = truth.clone();
        all.iter_mut()
            .filter(|one| one.outcome == CommitStatus::Unknown)
            .for_each(|one| one.timestamp = None);
        let findings = analyze(&all, IsolationLevel::StrictSerializable, Budget::LIVE, &mut |_| {});
        assert_eq!(findings.levels.len(), IsolationLevel::ALL.len());
        let alone = IsolationLevel::ALL[Random::new(!seed).index(IsolationLevel::ALL.len())];
        for (level, verdict) in &findings.levels {
            let is_right = |verdict: &Verdict<()>| match verdict {
                Verdict::Holds => has_level(&all, *level),
                Verdict::Broken(()) => !has_level(&truth, *level),
                Verdict::Undecided(why) => *why == Undecided::Ambiguous && appends_twice(&all),
            };
            // Brute force is slow, so it skips the verdicts that follow from others.
            let follows = findings.levels.iter().any(|(other, same)| match verdict {
                _ if other == level || same != verdict => false,
                Verdict::Holds => other.implies(*level),
                _ => level.implies(*other) && verdict.is_broken(),
            });
            assert!(
                follows || is_right(verdict),
                "seed {seed}: {level:?} {verdict:?}\n{findings:?}\n{all:?}"
            );
            if *level == alone {
                let found = check(&all, alone, Budget::LIVE).map(|anomaly| assert!(level.forbids(&anomaly)));
                assert!(
                    found == *verdict || is_right(&found),
                    "seed {seed}: {level:?} alone {found:?}\n{all:?}"
                );
            }
        }
        for anomaly in &findings.anomalies {
            assert_is_plausible(anomaly, &all);
            kinds.insert(anomaly.kind.title());
        }
        verdicts.insert(
            findings
                .levels
                .iter()
                .map(|(_, verdict)| verdict.is_broken())
                .collect::<Vec<_>>(),
        );
    }
    assert_eq!(
        verdicts.len(),
        8,
        "every possible combination of levels occurs: {verdicts:?}"
    );
    kinds
}

fn appends_twice(all: &[Transaction]) -> bool {
    let appends: Vec<_> = all
        .iter()
        .flat_map(|one| &one.requests)
        .filter(|it| matches!(it, MicroOp::Append { .. }))
        .collect();
    (0..appends.len()).any(|index| appends[..index].contains(&appends[index]))
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn lists_agree_with_brute_force() {
    let kinds = compare(Workload::Lists);
    assert!(kinds.len() >= 14, "{kinds:?}");
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn registers_agree_with_brute_force() {
    let kinds = compare(Workload::Registers);
    assert!(kinds.len() >= 12, "{kinds:?}");
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn registers_with_timestamps_agree_with_brute_force() {
    let kinds = compare(Workload::Timestamps);
    assert!(kinds.len() >= 12, "{kinds:?}");
}
