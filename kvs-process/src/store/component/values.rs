//! The options of replicas that merge values.

use core::fmt;

use crate::model::Key;
use crate::options::{Setting, choices};

choices! {
    /// How a store represents the values of a key.
    pub enum Values {
        /// All concurrent versions (siblings).
        MvRegister = ("mv-register", "Conflicting versions (siblings)"),
        /// Last write wins: only the version with the latest timestamp.
        Lww = ("lww", "Last write wins"),
        /// The value that arrived last, without any timestamp. Not a lattice.
        LwwWrapper = ("lww-wrapper", "Last arrival wins"),
        /// The set of values with the greater vector clock; the union where the clocks are concurrent. Not a lattice.
        DomPair = ("dom-pair", "Broken merge: clock and value"),
        /// The greatest version, with its dependencies.
        CausalWrapper = ("causal", "Versions with dependencies"),
        /// One of two concurrent values, with the join of both clocks. Not a lattice.
        JoinedClock = ("joined-clock", "Broken merge: joined clocks"),
        /// One set that clients add to. Merging gives the union.
        Set = ("set", "A set that merges"),
        /// One counter that clients add to. Merging keeps the additions at each replica.
        Counter = ("counter", "A counter that merges"),
    }
}

impl fmt::Display for Values {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.to_value().fmt(f)
    }
}

impl Values {
    /// Returns the key under which a set or a counter is stored.
    pub fn only_key(self) -> Option<Key> {
        match self {
            Self::Set => Key::new("set").ok(),
            Self::Counter => Key::new("counter").ok(),
            _ => None,
        }
    }
}

choices! {
    /// The source of the timestamps of [`Values::Lww`].
    pub enum Timestamps {
        /// A hybrid logical clock: a write gets a later timestamp than all that its client or its replica has seen.
        Hybrid = ("hybrid", "Hybrid logical clock"),
        /// The replica's wall clock. If that clock is slow, a write loses to the older value that it should replace.
        WallClock = ("wall-clock", "Wall clock"),
    }
}
