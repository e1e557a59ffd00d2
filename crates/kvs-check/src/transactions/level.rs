//! Isolation levels, after Adya, *Weak Consistency* (MIT, 1999), chapters 3 and 4.

use alloc::string::String;
use core::str::FromStr;

/// An isolation level. The levels are only partly ordered: see [`implies`](Self::implies).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum IsolationLevel {
    /// Committed transactions don't overwrite each other's changes in different orders.
    ReadUncommitted,
    /// Like read uncommitted, but a transaction reads only the final values of transactions that committed before it.
    ReadCommitted,
    /// Each transaction reads from one snapshot, and two that overlap don't write the same key.
    Snapshot,
    /// The result is that of some serial order.
    Serializable,
    /// Snapshot isolation in which a transaction's snapshot includes all transactions that ended before it began.
    StrongSnapshot,
    /// The result is that of a serial order that agrees with real time.
    #[default]
    StrictSerializable,
}

impl IsolationLevel {
    /// All levels, each listed after the weaker levels that it implies.
    pub const ALL: [Self; 6] = [
        Self::ReadUncommitted,
        Self::ReadCommitted,
        Self::Snapshot,
        Self::Serializable,
        Self::StrongSnapshot,
        Self::StrictSerializable,
    ];

    /// Returns the name that command-line options use. Jepsen's checker Elle uses the same names.
    pub fn name(self) -> &'static str {
        match self {
            Self::ReadUncommitted => "read-uncommitted",
            Self::ReadCommitted => "read-committed",
            Self::Snapshot => "snapshot-isolation",
            Self::Serializable => "serializable",
            Self::StrongSnapshot => "strong-snapshot-isolation",
            Self::StrictSerializable => "strict-serializable",
        }
    }

    /// Returns the name for use in a sentence.
    pub fn title(self) -> &'static str {
        match self {
            Self::ReadUncommitted => "read uncommitted",
            Self::ReadCommitted => "read committed",
            Self::Snapshot => "snapshot isolation",
            Self::Serializable => "serializability",
            Self::StrongSnapshot => "strong snapshot isolation",
            Self::StrictSerializable => "strict serializability",
        }
    }

    /// Whether every history with this level also has the other one.
    pub fn implies(self, other: Self) -> bool {
        // The variants go from weak to strong, except that strong snapshot isolation still allows write skew.
        other as u8 <= self as u8 && (self, other) != (Self::StrongSnapshot, Self::Serializable)
    }

    /// Whether a transaction must be ordered after all transactions that ended before it began.
    pub(super) fn has_real_time(self) -> bool {
        matches!(self, Self::StrongSnapshot | Self::StrictSerializable)
    }

    /// Whether a transaction reads at one instant and writes at a later one.
    pub(super) fn has_snapshots(self) -> bool {
        matches!(self, Self::Snapshot | Self::StrongSnapshot)
    }
}

impl FromStr for IsolationLevel {
    type Err = ParseLevelError;

    fn from_str(name: &str) -> Result<Self, Self::Err> {
        Self::ALL
            .into_iter()
            .find(|level| level.name() == name)
            .ok_or_else(|| ParseLevelError { name: name.into() })
    }
}

/// The error for a string that is not the [name](IsolationLevel::name) of an isolation level.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("unknown level `{name}`: expected one of {}", IsolationLevel::ALL.map(IsolationLevel::name).join(", "))]
pub struct ParseLevelError {
    name: String,
}
