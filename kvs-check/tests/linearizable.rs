//! Tests the linearizability checker against a brute-force search over all orders. Checks each proof for correctness
//! and minimality. The brute force has models of its own.

use std::collections::BTreeMap;

use kvs_check::linearizable::Linearizability;
use kvs_check::model::{
    Access, Counter, CounterOp, Model, Modification, Observed, ObservedText, StoreModel, StoreOp, TextFingerprint,
    TextModel, TextOp, Version,
};
use kvs_check::{Budget, Verdict};
use proptest::collection::vec;
use proptest::prelude::*;

use crate::random::fixed_cases;

/// The end of an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum End {
    Done,
    Unknown,
    Never,
}

/// An operation with the positions of its call and its end. All positions are distinct.
#[derive(Clone, Debug)]
struct Interval<Op> {
    op: Op,
    call: usize,
    end: usize,
    how: End,
}

/// An operation that the brute force can execute.
trait Executable: Clone + std::fmt::Debug {
    type Data: Clone + Default;

    /// Changes the data. Returns whether the operation can have had its outcome.
    fn execute(&self, data: &mut Self::Data) -> bool;
}

impl Executable for CounterOp {
    type Data = i64;

    fn execute(&self, sum: &mut i64) -> bool {
        match *self {
            Self::Add(amount, told) => {
                *sum += amount;
                told.unwrap_or(*sum) == *sum
            }
            Self::Read(told) => told == *sum,
        }
    }
}

const TEXTS: [&str; 5] = ["", "a", "b", "ab", "ba"];

impl Executable for TextOp {
    type Data = String;

    fn execute(&self, text: &mut String) -> bool {
        let plain = |state: &TextFingerprint| TEXTS.into_iter().find(|it| TextFingerprint::new(it) == *state).unwrap();
        match self {
            Self::Get(seen) => return ObservedText::new(text) == *seen,
            Self::Put(new) => *text = plain(new).into(),
            Self::Append(more) => *text += plain(more),
        }
        true
    }
}

impl Executable for StoreOp {
    /// The last change of each key that has a value.
    type Data = BTreeMap<u64, Modification>;

    fn execute(&self, data: &mut Self::Data) -> bool {
        let Access { key, found, change } = match self {
            Self::One(access) => *access,
            Self::Batch(all) => return all.iter().all(|op| op.execute(data)),
            Self::Size(size) => return data.len() as u64 == *size,
            Self::List(keys) => return keys.as_ref().is_none_or(|keys| data.keys().eq(keys.iter())),
            Self::Clear => {
                data.clear();
                return true;
            }
        };
        let last = data.get(&key).copied();
        let (value, version) = match last {
            Some(Modification::Put(value) | Modification::PutExpiring(value)) => (Some(value), Some(Version::ABSENT)),
            Some(Modification::PutAt(value, version)) => (Some(value), Some(version)),
            _ => (None, None),
        };
        // A value without a version may be the first of any generation.
        let is_at = |it: Version| version == Some(it) || (version == Some(Version::ABSENT) && it.number == 1);
        match change {
            Modification::None => None,
            Modification::Delete => data.remove(&key),
            put => data.insert(key, put),
        };
        match found {
            Observed::Anything => true,
            Observed::Nothing => value.is_none(),
            Observed::Something => value.is_some(),
            Observed::Value(it) => value == Some(it),
            Observed::NotValue(it) => value != Some(it),
            Observed::ValueAt(it, at) => value == Some(it) && is_at(at),
            Observed::Version(at) => is_at(at),
            Observed::NotVersion(at) => version.is_some_and(|version| version != at),
            Observed::Expiring(it) => last == Some(Modification::PutExpiring(it)),
            Observed::Impossible => false,
        }
    }
}

/// Checks whether a valid order exists, by trying all. Completed operations must be in it; the others are optional.
fn has_order<Op: Executable>(history: &[Interval<Op>]) -> bool {
    has_order_from(&Op::Data::default(), history)
}

fn has_order_from<Op: Executable>(data: &Op::Data, left: &[Interval<Op>]) -> bool {
    if left.iter().all(|interval| interval.how != End::Done) {
        return true;
    }
    (0..left.len()).any(|at| {
        let interval = &left[at];
        // An operation that ended before this call must come first.
        let is_late = |other: &Interval<Op>| other.how == End::Done && other.end < interval.call;
        if left.iter().any(is_late) {
            return false;
        }
        let rest: Vec<_> = left
            .iter()
            .enumerate()
            .filter(|(other, interval_)| {
                *other != at && !(interval_.how == End::Unknown && interval_.end < interval.call)
            })
            .map(|(_, interval)| interval.clone())
            .collect();
        let mut data = data.clone();
        interval.op.execute(&mut data) && has_order_from(&data, &rest)
    })
}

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
    let known = |length: usize| -> Vec<(usize, Interval<M::Op>)> {
        let known = &events(history)[..length];
        let has_ended = |at: usize| known.iter().any(|(_, other, is_call)| *other == at && !is_call);
        let begun = known.iter().filter(|(_, _, is_call)| *is_call);
        let as_known = |at: usize| Interval {
            how: if has_ended(at) { history[at].how } else { End::Never },
            ..history[at].clone()
        };
        begun.map(|(_, at, _)| (*at, as_known(*at))).collect()
    };
    let prefix = |length| {
        known(length)
            .into_iter()
            .map(|(_, interval)| interval)
            .collect::<Vec<_>>()
    };
    assert!(!has_order(&prefix(fed)), "{history:#?}");
    assert!(has_order(&prefix(fed - 1)), "{history:#?}");

    // The proof must hold no matter what the other operations did, and it must need each of its own operations.
    let relaxed = |proof: &[usize]| -> Vec<Interval<M::Op>> {
        let relax = |(at, interval): (usize, Interval<M::Op>)| match proof.contains(&at) {
            true => interval,
            false => Interval {
                call: 0,
                how: End::Never,
                ..interval
            },
        };
        known(fed).into_iter().map(relax).collect()
    };
    assert!(!has_order(&relaxed(proof)), "{proof:?} of {history:#?}");
    for spared in proof {
        let rest: Vec<usize> = proof.iter().copied().filter(|at| at != spared).collect();
        assert!(has_order(&relaxed(&rest)), "{spared} of {proof:?} of {history:#?}");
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
    fn single_keys(history in history(access(1))) {
        compare(&StoreModel { has_one_key: true }, &history);
    }

    #[test]
    fn texts(history in history(text_op())) {
        compare(&TextModel, &history);
    }

    #[test]
    fn counters(history in history(counter_op())) {
        compare(&Counter, &history);
    }

    #[test]
    #[ignore = "slow: the second tier runs it"]
    fn whole_stores(history in history(store_op())) {
        compare(&StoreModel::default(), &history);
    }

    /// Interrupted by small budgets again and again, the search reaches the same verdict.
    #[test]
    #[ignore = "slow: the second tier runs it"]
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
            prop_assert!(rounds < 10_000);
            verdict = check.judge(Budget { steps: 2, ..Budget::LIVE });
        }
        prop_assert_eq!(verdict.is_broken(), !has_order(&history));
    }
}

#[test]
fn a_stale_read_is_proved_by_three_operations() {
    let mut check = Linearizability::new(StoreModel { has_one_key: true });
    let mut whole = |op: StoreOp| {
        let number = check.call(0, op.clone());
        check.returned(number, op);
        number
    };
    for value in 10..500 {
        whole(StoreOp::write(0, Some(value)));
        whole(StoreOp::read(0, Some(value)));
    }
    let old = whole(StoreOp::write(0, Some(1)));
    let new = whole(StoreOp::write(0, Some(2)));
    let stale = whole(StoreOp::read(0, Some(1)));
    let Verdict::Broken(proof) = check.judge(Budget::LIVE) else {
        panic!("it is stale")
    };
    assert_eq!(proof.operations, [old, new, stale]);
    assert_eq!(proof.cannot_be_placed, stale);
}

#[test]
fn proof_reports_that_it_may_not_be_minimal() {
    // This is a subset-sum problem, which is too hard to solve within the budget.
    let mut check = Linearizability::new(Counter);
    let mut whole = |op: CounterOp| {
        let number = check.call(0, op);
        check.returned(number, op);
    };
    for place in 0..40 {
        whole(CounterOp::Add((1 << place) + 1, None));
    }
    whole(CounterOp::Read(1 << 50));
    let Verdict::Broken(proof) = check.judge(Budget::PATIENT) else {
        panic!("no sum is that")
    };
    assert!(!proof.is_minimal && proof.operations.len() > 1, "{proof:?}");
}

#[test]
fn search_that_exceeds_its_budget_is_undecided() {
    // All operations overlap, and no order is valid.
    let mut check = Linearizability::new(Counter);
    let numbers: Vec<u32> = (0..40)
        .map(|place| check.call(0, CounterOp::Add(1 << place, None)))
        .collect();
    let odd = check.call(0, CounterOp::Read(-1));
    for (place, number) in numbers.into_iter().enumerate() {
        check.returned(number, CounterOp::Add(1 << place, None));
    }
    check.returned(odd, CounterOp::Read(-1));
    assert!(matches!(check.judge(Budget::LIVE), Verdict::Undecided(_)));
}
