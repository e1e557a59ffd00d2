//! The kinds of operation that a store can offer.

use core::fmt;

use strum::VariantArray;

/// A kind of operation. The search draws requests of the kinds that a store takes, and the page has controls for them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, VariantArray)]
pub enum OperationKind {
    /// Puts and gets. A protocol without them has no clients, as an election.
    PutAndGet,
    /// Deletes.
    Delete,
    /// Puts that name the value that they replace.
    CompareAndSet,
    /// Puts that name the version that they replace. Values then have versions, and each put is such a one.
    ConditionalPut,
    /// Batches, values that expire, and the other [commands](super::OperationOf::is_command) on a whole map.
    Command,
    /// Subscriptions to changes.
    Subscribe,
    /// Begin, commit and abort.
    Transaction,
}

/// A set of kinds of operation.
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
        Self(self.0 | 1 << kind as u8)
    }

    /// Returns the set with this kind removed.
    #[must_use]
    pub const fn without(self, kind: OperationKind) -> Self {
        Self(self.0 & !(1 << kind as u8))
    }

    /// Whether the set has this kind.
    pub const fn contains(self, kind: OperationKind) -> bool {
        self.0 & 1 << kind as u8 != 0
    }
}

impl fmt::Debug for OperationKinds {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(OperationKind::VARIANTS.iter().filter(|kind| self.contains(**kind))).finish()
    }
}
