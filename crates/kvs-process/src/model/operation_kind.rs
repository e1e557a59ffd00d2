//! The kinds of operation that a store can support.
//!
//! Each store declares its [`OperationKinds`]. They determine which random requests the search generates, and which
//! controls the playground shows.

use core::fmt;

use strum::VariantArray;

/// A group of related operations that a store may support.
#[derive(Clone, Copy, Debug, PartialEq, Eq, VariantArray)]
pub enum OperationKind {
    /// Puts and gets. A protocol that doesn't support them, such as a leader election, has no clients.
    PutAndGet,
    /// Deletes.
    Delete,
    /// Puts that succeed only if the key has an expected value.
    CompareAndSet,
    /// Puts that succeed only if the key has an expected version. In a store that supports them, all values have
    /// versions, and all puts are conditional.
    ConditionalPut,
    /// Batches, values that expire, and the other [commands](super::OperationOf::is_command) on a whole map.
    Command,
    /// Subscriptions to changes.
    Subscribe,
    /// Begin, commit and abort.
    Transaction,
}

impl OperationKind {
    const fn bit(self) -> u8 {
        1 << self as u8
    }
}

/// A set of [`OperationKind`]s, stored as a bit mask.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct OperationKinds(u8);

impl OperationKinds {
    /// The empty set.
    pub const NONE: Self = Self(0);
    /// Puts and gets.
    pub const PUT_AND_GET: Self = Self::NONE.with(OperationKind::PutAndGet);

    /// Returns the set with this kind added.
    #[must_use]
    pub const fn with(self, kind: OperationKind) -> Self {
        Self(self.0 | kind.bit())
    }

    /// Returns the set with this kind removed.
    #[must_use]
    pub const fn without(self, kind: OperationKind) -> Self {
        Self(self.0 & !kind.bit())
    }

    /// Whether the set has this kind.
    pub const fn contains(self, kind: OperationKind) -> bool {
        self.0 & kind.bit() != 0
    }
}

impl fmt::Debug for OperationKinds {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kinds = OperationKind::VARIANTS.iter().filter(|kind| self.contains(**kind));
        f.debug_set().entries(kinds).finish()
    }
}
