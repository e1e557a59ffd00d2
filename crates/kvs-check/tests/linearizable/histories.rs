//! Generates short histories for each model, with few keys and values, so that operations often conflict.

use kvs_check::model::{
    Access, CounterOp, Modification, Observed, ObservedText, StoreOp, TextFingerprint, TextOp, Version,
};
use proptest::collection::vec;
use proptest::prelude::*;

use super::brute_force::{End, Interval, TEXTS};

/// Generates histories in which operations overlap in any way.
pub(super) fn history<Op: Clone + std::fmt::Debug>(
    op: impl Strategy<Value = Op>,
) -> impl Strategy<Value = Vec<Interval<Op>>> {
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

pub(super) fn single_key_op() -> impl Strategy<Value = StoreOp> {
    access(1)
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

    // A quarter of the accesses read and write, a quarter only write, and the rest only read.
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

pub(super) fn text_op() -> impl Strategy<Value = TextOp> {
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

pub(super) fn counter_op() -> impl Strategy<Value = CounterOp> {
    prop_oneof![
        (-2..3_i64, proptest::option::of(-2..4_i64)).prop_map(|(amount, sum)| CounterOp::Add(amount, sum)),
        (-2..4_i64).prop_map(CounterOp::Read),
    ]
}

pub(super) fn store_op() -> impl Strategy<Value = StoreOp> {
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
