//! The requests that the clients of a store send. Most stores map keys to values, and need nothing of this module.

use crate::model::{KVSOperation, Key, Keyless, Value};

/// The kind of data that the requests of a store are about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Workload {
    /// Keys with values.
    Map,
    /// One set that elements are added to.
    Set,
    /// One counter.
    Counter,
}

impl Workload {
    /// Whether requests name keys. Otherwise they are [`Keyless`].
    pub fn has_keys(self) -> bool {
        self == Self::Map
    }

    /// Returns a read, or a write of something that follows from `number`, which is unique in the run. None if requests
    /// are gets and puts.
    pub fn request(self, reads: bool, number: u32) -> Option<KVSOperation> {
        let amount = i64::from(number % 7) + 1;
        let added = match self {
            Self::Map => return None,
            Self::Set | Self::Counter if reads => return Some(KVSOperation::Keyless(Keyless::Read)),
            Self::Set => number.into(),
            Self::Counter if number.is_multiple_of(3) => -amount,
            Self::Counter => amount,
        };
        Some(KVSOperation::Keyless(Keyless::Add(Value::new(&format!("{added}")).ok()?)))
    }

    /// Says what must hold for replies, in a sentence or two.
    pub fn rule(self) -> &'static str {
        match self {
            Self::Map => "The store must behave like a single copy.",
            Self::Set => "Each read must return all values. A new one may take 10 s to reach the other servers.",
            Self::Counter => "Each read must return the sum. A new number may take 10 s to reach the other servers.",
        }
    }
}

/// Returns a key of random requests: `k1`, `k2` and so on.
pub fn numbered_key(number: u32) -> Key {
    Key::abridged(&format!("k{number}"))
}
