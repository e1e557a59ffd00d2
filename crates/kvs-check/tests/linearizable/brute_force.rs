//! Linearizability by its definition: tries every order, with models of its own.

use std::collections::BTreeMap;

use kvs_check::model::{
    Access, CounterOp, Modification, Observed, ObservedText, StoreOp, TextFingerprint, TextOp, Version,
};

/// The end of an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum End {
    /// It returned its outcome.
    Done,
    /// It returned without an outcome: it has taken effect by then, or never will.
    Unknown,
    /// It never returned, and may take effect at any time after its call.
    Never,
}

/// An operation with the positions of its call and its end. All positions are distinct.
#[derive(Clone, Debug)]
pub(super) struct Interval<Op> {
    pub(super) op: Op,
    pub(super) call: usize,
    pub(super) end: usize,
    pub(super) how: End,
}

/// An operation that the brute force can execute.
pub(super) trait Executable: Clone + std::fmt::Debug {
    type Data: Clone + Default;

    /// Changes the data. Returns whether the operation can have had its outcome.
    fn execute(&self, data: &mut Self::Data) -> bool;
}

impl Executable for CounterOp {
    type Data = i64;

    fn execute(&self, sum: &mut i64) -> bool {
        match *self {
            Self::Add(amount, returned) => {
                *sum += amount;
                returned.unwrap_or(*sum) == *sum
            }
            Self::Read(returned) => returned == *sum,
        }
    }
}

pub(super) const TEXTS: [&str; 5] = ["", "a", "b", "ab", "ba"];

impl Executable for TextOp {
    type Data = String;

    fn execute(&self, text: &mut String) -> bool {
        let plain = |state: &TextFingerprint| {
            TEXTS
                .into_iter()
                .find(|known| TextFingerprint::new(known) == *state)
                .unwrap()
        };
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
        let is_at =
            |expected: Version| version == Some(expected) || (version == Some(Version::ABSENT) && expected.number == 1);
        match change {
            Modification::None => None,
            Modification::Delete => data.remove(&key),
            put => data.insert(key, put),
        };
        match found {
            Observed::Anything => true,
            Observed::Nothing => value.is_none(),
            Observed::Something => value.is_some(),
            Observed::Value(expected) => value == Some(expected),
            Observed::NotValue(expected) => value != Some(expected),
            Observed::ValueAt(expected, at) => value == Some(expected) && is_at(at),
            Observed::Version(at) => is_at(at),
            Observed::NotVersion(at) => version.is_some_and(|version| version != at),
            Observed::Expiring(expected) => last == Some(Modification::PutExpiring(expected)),
            Observed::Impossible => false,
        }
    }
}

/// Checks whether a valid order exists, by trying all. Completed operations must be in it; the others are optional.
pub(super) fn has_order<Op: Executable>(history: &[Interval<Op>]) -> bool {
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
            .filter(|(other, candidate)| {
                *other != at && !(candidate.how == End::Unknown && candidate.end < interval.call)
            })
            .map(|(_, interval)| interval.clone())
            .collect();
        let mut data = data.clone();
        interval.op.execute(&mut data) && has_order_from(&data, &rest)
    })
}
