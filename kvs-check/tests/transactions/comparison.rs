//! Compares the verdicts on small random histories with brute force, at every level.

use std::collections::BTreeSet;

use kvs_check::transactions::{
    CommitStatus, DependencyKind, IsolationAnomaly, IsolationLevel, MicroOp, Transaction, analyze, check,
};
use kvs_check::{Budget, Undecided, Verdict};

use super::brute_force::has_level;
use super::histories::{Workload, history};
use crate::random::{Random, seeds};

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
    let mut kinds = BTreeSet::new();
    let mut verdicts = BTreeSet::new();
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
                let found = check(&all, alone, Budget::LIVE)
                    .map(|anomaly| assert!(level.forbids(&anomaly), "seed {seed}: {level:?} allows {anomaly:?}"));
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
        .filter(|request| matches!(request, MicroOp::Append { .. }))
        .collect();
    (0..appends.len()).any(|index| appends[..index].contains(&appends[index]))
}

#[test]
fn lists_agree_with_brute_force() {
    let kinds = compare(Workload::Lists);
    assert!(kinds.len() >= 14, "too few kinds of anomalies: {kinds:?}");
}

#[test]
fn registers_agree_with_brute_force() {
    let kinds = compare(Workload::Registers);
    assert!(kinds.len() >= 12, "too few kinds of anomalies: {kinds:?}");
}

#[test]
fn registers_with_timestamps_agree_with_brute_force() {
    let kinds = compare(Workload::Timestamps);
    assert!(kinds.len() >= 12, "too few kinds of anomalies: {kinds:?}");
}
