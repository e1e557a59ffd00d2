//! Compares the verdicts on small random histories with brute force, at every isolation level.

use std::collections::BTreeSet;

use kvs_check::transactions::{
    CommitStatus, Dependency, DependencyKind, IsolationFindings, IsolationLevel, MicroOp, Transaction, check,
};
use kvs_check::{Budget, Undecided, Verdict};

use super::brute_force::has_level;
use super::findings;
use super::histories::{Workload, history};
use crate::random::{Random, seeds};

/// The number of sets of levels that a history can break, given which levels imply which.
const LEVEL_COMBINATIONS: usize = 8;

#[test]
fn lists_agree_with_brute_force() {
    let mut coverage = Coverage::default();
    for seed in seeds() {
        let case = Case::new(Workload::Lists, seed);

        assert_verdicts_match_brute_force(&case);
        assert_level_is_judged_correctly_on_its_own(&case);
        assert_anomalies_occur_in_the_history(&case);
        coverage.record(&case.findings);
    }

    assert_eq!(coverage.broken_levels.len(), LEVEL_COMBINATIONS, "{coverage:?}");
    assert!(coverage.anomalies.len() >= 14, "too few kinds: {coverage:?}");
}

#[test]
fn registers_agree_with_brute_force() {
    let mut coverage = Coverage::default();
    for seed in seeds() {
        let case = Case::new(Workload::Registers, seed);

        assert_verdicts_match_brute_force(&case);
        assert_level_is_judged_correctly_on_its_own(&case);
        assert_anomalies_occur_in_the_history(&case);
        coverage.record(&case.findings);
    }

    assert_eq!(coverage.broken_levels.len(), LEVEL_COMBINATIONS, "{coverage:?}");
    assert!(coverage.anomalies.len() >= 12, "too few kinds: {coverage:?}");
}

#[test]
fn registers_with_timestamps_agree_with_brute_force() {
    let mut coverage = Coverage::default();
    for seed in seeds() {
        let case = Case::new(Workload::Timestamps, seed);

        assert_verdicts_match_brute_force(&case);
        assert_level_is_judged_correctly_on_its_own(&case);
        assert_anomalies_occur_in_the_history(&case);
        coverage.record(&case.findings);
    }

    assert_eq!(coverage.broken_levels.len(), LEVEL_COMBINATIONS, "{coverage:?}");
    assert!(coverage.anomalies.len() >= 12, "too few kinds: {coverage:?}");
}

/// A random history, and what the checker found in it.
#[derive(Debug)]
struct Case {
    seed: u64,
    /// The history with all commit timestamps.
    truth: Vec<Transaction>,
    /// The history that the checker gets: a client without a reply doesn't learn its timestamp.
    observed: Vec<Transaction>,
    findings: IsolationFindings,
}

impl Case {
    fn new(workload: Workload, seed: u64) -> Self {
        let truth = history(&mut Random::new(seed), workload);
        let mut observed = truth.clone();
        for transaction in &mut observed {
            if transaction.outcome == CommitStatus::Unknown {
                transaction.timestamp = None;
            }
        }
        let findings = findings(&observed);
        Self {
            seed,
            truth,
            observed,
            findings,
        }
    }

    /// Reads can reveal a hidden timestamp, so the checker knows more than brute force does from `observed`, and less
    /// than brute force does from `truth`.
    fn brute_force_confirms(&self, level: IsolationLevel, verdict: &Verdict<()>) -> bool {
        match verdict {
            Verdict::Holds => has_level(&self.observed, level),
            Verdict::Broken(()) => !has_level(&self.truth, level),
            Verdict::Undecided(why) => *why == Undecided::Ambiguous && appends_twice(&self.observed),
        }
    }

    fn follows_from_another_level(&self, level: IsolationLevel, verdict: &Verdict<()>) -> bool {
        let mut others = self.findings.levels.iter().filter(|(other, _)| *other != level);
        others.any(|(other, other_verdict)| match (verdict, other_verdict) {
            (Verdict::Holds, Verdict::Holds) => other.implies(level),
            (Verdict::Broken(()), Verdict::Broken(())) => level.implies(*other),
            _ => false,
        })
    }
}

fn assert_verdicts_match_brute_force(case: &Case) {
    assert_eq!(case.findings.levels.len(), IsolationLevel::ALL.len(), "{case:?}");
    for (level, verdict) in &case.findings.levels {
        // Brute force is slow, so it skips the verdicts that follow from others.
        if !case.follows_from_another_level(*level, verdict) {
            assert!(case.brute_force_confirms(*level, verdict), "{level:?}: {case:?}");
        }
    }
}

/// Tries [`check`], which judges a single level, on a random one.
fn assert_level_is_judged_correctly_on_its_own(case: &Case) {
    // The inverted seed makes the level independent of the history.
    let (level, confirmed_verdict) = Random::new(!case.seed).pick(&case.findings.levels);

    let verdict = check(&case.observed, level, Budget::LIVE);

    if let Verdict::Broken(anomaly) = &verdict {
        assert!(level.forbids(anomaly), "{level:?} allows {anomaly:?}: {case:?}");
    }
    let verdict = verdict.map(drop);
    if verdict != confirmed_verdict {
        assert!(
            case.brute_force_confirms(level, &verdict),
            "{level:?} alone is {verdict:?}: {case:?}"
        );
    }
}

/// An anomaly is a single invalid read, or a closed cycle of dependencies. Both must be about requests that were made.
fn assert_anomalies_occur_in_the_history(case: &Case) {
    for anomaly in &case.findings.anomalies {
        assert!(!anomaly.transactions().is_empty(), "{anomaly:?}: {case:?}");
        if let [step] = anomaly.steps[..]
            && let DependencyKind::Read(key) = step.why
        {
            assert!(reads(&case.observed[step.to as usize], key), "{step:?}: {case:?}");
            continue;
        }

        let next_steps = anomaly.steps.iter().cycle().skip(1);
        for (step, next) in anomaly.steps.iter().zip(next_steps) {
            assert_eq!(step.to, next.from, "the cycle has a gap: {case:?}");
            assert_ne!(step.from, step.to, "a transaction depends on itself: {case:?}");
            assert!(is_possible(step, &case.observed), "{step:?}: {case:?}");
        }
    }
}

fn is_possible(dependency: &Dependency, history: &[Transaction]) -> bool {
    let from = &history[dependency.from as usize];
    let to = &history[dependency.to as usize];
    match dependency.why {
        DependencyKind::Changed(key) => writes(from, key) && writes(to, key),
        DependencyKind::Read(key) => writes(from, key) && reads(to, key),
        DependencyKind::Missed(key) => reads(from, key) && writes(to, key),
        DependencyKind::Time => matches!(from.outcome, CommitStatus::Committed { ended } if ended < to.began),
    }
}

fn reads(transaction: &Transaction, key: u32) -> bool {
    let mut requests = transaction.requests.iter().filter(|request| request.key() == key);
    requests.any(|request| matches!(request, MicroOp::Read { .. } | MicroOp::ReadList { .. }))
}

fn writes(transaction: &Transaction, key: u32) -> bool {
    let mut requests = transaction.requests.iter().filter(|request| request.key() == key);
    requests.any(|request| matches!(request, MicroOp::Write { .. } | MicroOp::Append { .. }))
}

fn appends_twice(history: &[Transaction]) -> bool {
    let appends: Vec<_> = history
        .iter()
        .flat_map(|transaction| &transaction.requests)
        .filter(|request| matches!(request, MicroOp::Append { .. }))
        .collect();
    (0..appends.len()).any(|index| appends[..index].contains(&appends[index]))
}

/// The results that have occurred. A comparison proves little unless they vary.
#[derive(Debug, Default)]
struct Coverage {
    anomalies: BTreeSet<&'static str>,
    broken_levels: BTreeSet<Vec<&'static str>>,
}

impl Coverage {
    fn record(&mut self, findings: &IsolationFindings) {
        let titles = findings.anomalies.iter().map(|anomaly| anomaly.kind.name());
        self.anomalies.extend(titles);

        let broken = findings.levels.iter().filter(|(_, verdict)| verdict.is_broken());
        self.broken_levels
            .insert(broken.map(|(level, _)| level.name()).collect());
    }
}
