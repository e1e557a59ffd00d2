//! Judges histories of transactions: which isolation levels they have, and which anomalies break the others.
//!
//! The check has three phases.
//!
//! 1. **Reads.** Each read is matched with the writes that it may have seen. This finds aborted, intermediate and
//!    invented values, and lists that contradict each other.
//! 2. **Cycles.** A transaction depends on another if it reads or overwrites what the other wrote, or changes what the
//!    other read. The kinds of dependencies in a cycle determine which levels forbid it: Adya, Liskov and O'Neil,
//!    *Generalized Isolation Level Definitions*, ICDE 2000; Cerone and Gotsman, *Analysing Snapshot Isolation*, PODC
//!    2016. The order of a key's versions comes from lists, as in Kingsbury and Alvaro, *Elle*, VLDB 2020, or from
//!    timestamps.
//! 3. **Search.** The absence of cycles doesn't prove that a level holds: the order of versions may be unknown, and
//!    several transactions may have written the value that a read returned. A level holds only if a search finds an
//!    execution that reproduces all replies.
//!
//! The first two phases take time in proportion to the history. The third is NP-complete, so it has a
//! [`Budget`](crate::Budget).
//!
//! ```
//! use kvs_check::Budget;
//! use kvs_check::transactions::{CommitStatus, IsolationLevel, MicroOp, Phenomenon, Transaction, check};
//!
//! // Each transaction finds the other one's key empty, and writes its own.
//! let history = [(0, 1), (1, 0)].map(|(own, other)| Transaction {
//!     began: own,
//!     outcome: CommitStatus::Committed { ended: 2 + own },
//!     timestamp: None,
//!     requests: vec![
//!         MicroOp::Read { key: other, value: None, timestamp: None },
//!         MicroOp::Write { key: own, value: Some(7) },
//!     ],
//! });
//! assert!(!check(&history, IsolationLevel::Snapshot, Budget::LIVE).is_broken());
//! let verdict = check(&history, IsolationLevel::Serializable, Budget::LIVE);
//! assert_eq!(verdict.map(|anomaly| anomaly.kind), kvs_check::Verdict::Broken(Phenomenon::WriteSkew));
//! ```

mod anomaly;
mod checker;
mod cycle_finder;
mod cycles;
mod dependencies;
mod graph;
mod groups;
mod level;
mod replay;
mod search;
mod versions;

use alloc::vec::Vec;

pub use anomaly::{Dependency, DependencyKind, IsolationAnomaly, Phenomenon};
pub use checker::{IsolationFindings, analyze, check};
pub use level::{IsolationLevel, ParseLevelError};

/// A transaction as its client saw it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Transaction {
    /// When the transaction began, in any unit. In real time, it follows all transactions that ended strictly earlier.
    pub began: u32,
    /// Whether the transaction took effect.
    pub outcome: CommitStatus,
    /// The commit timestamp, if the store reports one. Timestamps give the order of a register's versions.
    pub timestamp: Option<u64>,
    /// The transaction's reads and writes, in order. Reads whose result is unknown are left out.
    pub requests: Vec<MicroOp>,
}

/// Whether a transaction took effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CommitStatus {
    /// The transaction committed.
    Committed {
        /// When its client got the reply, in the unit of [`Transaction::began`].
        ended: u32,
    },
    /// The transaction was rolled back. Its reads are not judged.
    Aborted,
    /// The transaction got no reply, so it may commit at any time after it began, or never. Its reads of registers are
    /// judged only if it committed.
    Unknown,
}

/// A read or write within a transaction. Each key holds either a register (a single value) or a list. Number the keys
/// consecutively from 0, because unused numbers still take up memory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MicroOp {
    /// Sets a register.
    Write {
        /// The key.
        key: u32,
        /// The value. None deletes the key.
        value: Option<u32>,
    },
    /// Reads a register, or finds that a list doesn't exist yet.
    Read {
        /// The key.
        key: u32,
        /// The value, or None if the key had no value.
        value: Option<u32>,
        /// The commit timestamp of this version, if the store reports it.
        timestamp: Option<u64>,
    },
    /// Appends a value to a list.
    Append {
        /// The key.
        key: u32,
        /// The value.
        value: u32,
    },
    /// Reads a list.
    ReadList {
        /// The key.
        key: u32,
        /// The values, the oldest first.
        values: Vec<u32>,
    },
}

impl Transaction {
    /// Returns when the client learned that the transaction had committed, if it ever did.
    fn ended(&self) -> Option<u32> {
        if let CommitStatus::Committed { ended } = self.outcome {
            Some(ended)
        } else {
            None
        }
    }
}

impl MicroOp {
    /// Returns the key.
    pub fn key(&self) -> u32 {
        match *self {
            Self::Write { key, .. }
            | Self::Read { key, .. }
            | Self::Append { key, .. }
            | Self::ReadList { key, .. } => key,
        }
    }
}

/// The index that stands for no transaction, node, edge or write.
const NONE: u32 = u32::MAX;

/// Narrows a length or an index to 32 bits. A history that fits into memory has fewer than 2³¹ transactions, writes and
/// dependencies.
pub(crate) fn to_u32(length: usize) -> u32 {
    u32::try_from(length).unwrap_or(NONE)
}
