//! Compares the verdicts on random histories with brute force, and checks that each proof is correct and minimal.

use std::collections::BTreeMap;

use kvs_check::linearizable::Linearizability;
use kvs_check::model::{
    Access, Counter, CounterOp, Model, Modification, Observed, ObservedText, StoreModel, StoreOp, TextFingerprint,
    TextModel, TextOp, Version,
};
use kvs_check::{Budget, Verdict};
use proptest::collection::vec;
use proptest::prelude::*;

use super::brute_force::{End, Executable, Interval, TEXTS, has_order};
use crate::random::fixed_cases;

/// Returns the calls and ends in order: the position, the index of the operation, and whether it is a call.
fn events<Op>(history: &[Interval<Op>]) -> Vec<(usize, usize, bool)> {
    let mut events = Vec::new();
    for (at, interval) in history.iter().enumerate() {
        events.push((interval.call, at, true));
        if interval.how != End::Never {
            events.push((interval.end, at, false));
        }
    }
    events.sort_unstable();
    events
}

/// Feeds a history to the checker, and asks for a verdict after every event or only at the end. Returns the verdict and
/// the number of events fed.
fn judge<M: Model>(
    model: &M,
    history: &[Interval<M::Op>],
    is_asked_often: bool,
    budget: Budget,
) -> (Verdict<Vec<usize>>, usize) {
    let mut check = Linearizability::new(model.clone());
    let mut numbers = vec![0; history.len()];
    let mut by_number = Vec::new();
    let events = events(history);
    for (done, &(_, at, is_call)) in events.iter().enumerate() {
        let Interval { op, how, .. } = &history[at];
        match (is_call, how) {
            (true, _) => {
                numbers[at] = check.call(0, op.clone());
                by_number.push(at);
            }
            (false, End::Done) => check.returned(numbers[at], op.clone()),
            (false, _) => check.returned_unknown(numbers[at]),
        }
        if is_asked_often && check.judge(budget).is_broken() {
            return (named(check.judge(budget), &by_number), done + 1);
        }
    }
    (named(check.judge(budget), &by_number), events.len())
}

fn named(verdict: Verdict<kvs_check::linearizable::NotLinearizable>, by_number: &[usize]) -> Verdict<Vec<usize>> {
    verdict.map(|proof| {
        proof
            .operations
            .iter()
            .map(|number| by_number[*number as usize])
            .collect()
    })
}

/// Returns the operations as they are known after `length` events, by their index in the history.
fn known_after<Op: Clone>(history: &[Interval<Op>], length: usize) -> BTreeMap<usize, Interval<Op>> {
    let mut known = BTreeMap::new();
    for &(_, at, is_call) in &events(history)[..length] {
        let how = if is_call { End::Never } else { history[at].how };
        known.insert(
            at,
            Interval {
                how,
                ..history[at].clone()
            },
        );
    }
    known
}

fn prefix<Op: Clone>(history: &[Interval<Op>], length: usize) -> Vec<Interval<Op>> {
    known_after(history, length).into_values().collect()
}

/// Like [`prefix`], but operations outside the proof may take effect at any time, or never.
fn relaxed<Op: Clone>(history: &[Interval<Op>], length: usize, proof: &[usize]) -> Vec<Interval<Op>> {
    let mut known = known_after(history, length);
    for (at, interval) in &mut known {
        if !proof.contains(at) {
            interval.call = 0;
            interval.how = End::Never;
        }
    }
    known.into_values().collect()
}

fn compare<M: Model>(model: &M, history: &[Interval<M::Op>])
where
    M::Op: Executable,
{
    let expected = has_order(history);
    let (at_once, _) = judge(model, history, false, Budget::PATIENT);
    let (growing, fed) = judge(model, history, true, Budget::PATIENT);
    assert_eq!(at_once.is_broken(), !expected, "{history:#?}");
    assert_eq!(growing.is_broken(), !expected, "growing: {history:#?}");
    let (Verdict::Broken(proof), Verdict::Broken(_)) = (&at_once, &growing) else {
        return;
    };

    // The checker must report the violation at the first event that causes it.
    assert!(!has_order(&prefix(history, fed)), "reported too early: {history:#?}");
    assert!(has_order(&prefix(history, fed - 1)), "reported too late: {history:#?}");

    // The proof must hold no matter what the other operations did, and it must need each of its own operations.
    assert!(
        !has_order(&relaxed(history, fed, proof)),
        "{proof:?} is no proof for {history:#?}"
    );
    for spared in proof {
        let rest: Vec<usize> = proof.iter().copied().filter(|at| at != spared).collect();
        assert!(
            has_order(&relaxed(history, fed, &rest)),
            "{spared} is needless in {proof:?} of {history:#?}"
        );
    }
}

/// Generates histories in which operations overlap in any way.
fn history<Op: Clone + std::fmt::Debug>(op: impl Strategy<Value = Op>) -> impl Strategy<Value = Vec<Interval<Op>>> {
    let end = prop_oneof![8 => Just(End::Done), 1 => Just(End::Unknown), 1 => Just(End::Never)];
    vec((op, 0..1_000_usize, 1..400_usize, end), 1..7).prop_map(|drawn| {
        // Scaled so that all positions are distinct.
        let interval = |(at, (op, call, length, how)): (usize, (Op, usize, usize, End))| Interval {
            op,
            call: call * 20 + 2 * at + 1,
            end: (call + length) * 20 + 2 * at + 2,
            how,
        };
        drawn.into_iter().enumerate().map(interval).collect()
    })
}

fn version() -> impl Strategy<Value = Version> {
    prop_oneof![
        Just(Version::new(1)),
        Just(Version::new(2)),
        Just(Version::new(1).after(1, 0))
    ]
}

/// Generates accesses to the first `keys` keys.
fn access(keys: u64) -> impl Strategy<Value = StoreOp> {
    let value = || 0..3_u64;
    let found = prop_oneof![
        4 => value().prop_map(Observed::Value),
        2 => Just(Observed::Nothing),
        2 => Just(Observed::Anything),
        1 => Just(Observed::Something),
        1 => value().prop_map(Observed::NotValue),
        1 => value().prop_map(Observed::Expiring),
        1 => (value(), version()).prop_map(|(value, version)| Observed::ValueAt(value, version)),
        1 => version().prop_map(Observed::Version),
        1 => version().prop_map(Observed::NotVersion),
    ];
    let change = prop_oneof![
        4 => value().prop_map(Modification::Put),
        2 => Just(Modification::Delete),
        1 => value().prop_map(Modification::PutExpiring),
        1 => (value(), prop_oneof![version(), Just(Version::ABSENT)])
            .prop_map(|(value, version)| Modification::PutAt(value, version)),
    ];
    let one = (0..keys, found, change, 0..4).prop_map(|(key, found, change, kind)| match kind {
        0 => Access { key, found, change },
        1 => Access {
            key,
            found: Observed::Anything,
            change,
        },
        _ => Access {
            key,
            found,
            change: Modification::None,
        },
    });
    one.prop_map(StoreOp::One)
}

fn text_op() -> impl Strategy<Value = TextOp> {
    let read = proptest::sample::select(&TEXTS[..]);
    let text = read.clone().prop_map(TextFingerprint::new);
    let read = read.prop_map(ObservedText::new);
    prop_oneof![
        text.clone().prop_map(TextOp::Put),
        text.prop_map(TextOp::Append),
        read.clone().prop_map(TextOp::Get),
        read.prop_map(TextOp::Get),
    ]
}

fn counter_op() -> impl Strategy<Value = CounterOp> {
    prop_oneof![
        (-2..3_i64, proptest::option::of(-2..4_i64)).prop_map(|(amount, sum)| CounterOp::Add(amount, sum)),
        (-2..4_i64).prop_map(CounterOp::Read),
    ]
}

fn store_op() -> impl Strategy<Value = StoreOp> {
    let batch = vec(single_store_op(), 0..3).prop_map(|ops| StoreOp::Batch(ops.into()));
    prop_oneof![4 => single_store_op(), 1 => batch]
}

fn single_store_op() -> impl Strategy<Value = StoreOp> {
    prop_oneof![
        7 => access(2),
        1 => (0..3_u64).prop_map(StoreOp::Size),
        1 => proptest::sample::subsequence(vec![0_u64, 1], 0..3).prop_map(|keys| StoreOp::List(Some(keys.into()))),
        1 => Just(StoreOp::Clear),
    ]
}

proptest! {
    #![proptest_config(fixed_cases(6_000))]

    #[test]
    fn single_keys_agree_with_brute_force(history in history(access(1))) {
        compare(&StoreModel { has_one_key: true }, &history);
    }

    #[test]
    fn texts_agree_with_brute_force(history in history(text_op())) {
        compare(&TextModel, &history);
    }

    #[test]
    fn counters_agree_with_brute_force(history in history(counter_op())) {
        compare(&Counter, &history);
    }

    #[test]
    fn whole_stores_agree_with_brute_force(history in history(store_op())) {
        compare(&StoreModel::default(), &history);
    }

    /// Interrupted by small budgets again and again, the search reaches the same verdict.
    #[test]
    fn interrupted_searches_reach_the_same_verdict(history in history(access(1))) {
        let mut check = Linearizability::new(StoreModel { has_one_key: true });
        let mut numbers = vec![0; history.len()];
        for (_, at, is_call) in events(&history) {
            let Interval { op, how, .. } = &history[at];
            match (is_call, how) {
                (true, _) => numbers[at] = check.call(0, op.clone()),
                (false, End::Done) => check.returned(numbers[at], op.clone()),
                (false, _) => check.returned_unknown(numbers[at]),
            }
            let _verdict = check.judge(Budget { steps: 2, ..Budget::LIVE });
        }
        let mut verdict = check.judge(Budget { steps: 2, ..Budget::LIVE });
        let mut rounds = 0;
        while matches!(verdict, Verdict::Undecided(_)) {
            rounds += 1;
            prop_assert!(rounds < 10_000, "the search makes no progress");
            verdict = check.judge(Budget { steps: 2, ..Budget::LIVE });
        }
        prop_assert_eq!(verdict.is_broken(), !has_order(&history));
    }
}
