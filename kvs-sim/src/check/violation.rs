//! The properties of runs, and their violations.

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;

use kvs_process::process::NodeId;
use kvs_process::store::Guarantee;

use super::Proof;

/// The name of the invariant that no code panics.
pub const PANIC: &str = "Panic";

/// A property that each run must have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Property {
    /// The invariant with this name, such as "election safety".
    Invariant(&'static str),
    /// A guarantee that the store claims, until a fault ends the claim.
    Claim(Guarantee),
    /// A guarantee under all faults, whether or not the store claims it.
    Goal(Guarantee),
    /// Liveness: after the faults, the store serves its clients, and its own conditions come true.
    Progress,
}

impl Property {
    /// Returns the name of the invariant, the title of the guarantee, or `Progress`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Invariant(name) => name,
            Self::Claim(guarantee) | Self::Goal(guarantee) => guarantee.title(),
            Self::Progress => "Progress",
        }
    }

    /// Returns the guarantee, if the property is one.
    pub fn guarantee(self) -> Option<Guarantee> {
        match self {
            Self::Claim(guarantee) | Self::Goal(guarantee) => Some(guarantee),
            Self::Invariant(_) | Self::Progress => None,
        }
    }
}

/// A property that does not hold, and the evidence.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The property. Shrinking keeps it.
    pub property: Property,
    /// The node that violates it, if a single one does.
    pub node: Option<NodeId>,
    /// The operations that prove it, as indices into the history, in no fixed order.
    pub operations: Vec<usize>,
    /// A description, with the keys, values and requests involved. Nodes can have their IDs in it, such as `n2`.
    pub what: String,
    /// Whether a user's code has written the description. Then a word such as `n2` may be data, and stays as it is.
    pub has_users_words: bool,
}

impl Violation {
    /// Creates a violation that belongs to no single node, and needs no operation as evidence.
    pub fn new(property: Property, what: String) -> Self {
        Self { property, node: None, operations: Vec::new(), what, has_users_words: false }
    }

    /// Like [`Self::new`], for the invariant with this name.
    pub fn of_invariant(name: &'static str, what: String) -> Self {
        Self::new(Property::Invariant(name), what)
    }

    /// Like [`Self::of_invariant`], with a description that a user's code has written.
    pub fn in_users_words(name: &'static str, what: String) -> Self {
        Self { has_users_words: true, ..Self::of_invariant(name, what) }
    }

    /// Creates the violation of a guarantee.
    pub fn proven(property: Property, Proof { operations, what }: Proof) -> Self {
        Self { property, node: None, operations, what, has_users_words: false }
    }

    /// Returns the [name](Property::name) of the property.
    pub fn name(&self) -> &'static str {
        self.property.name()
    }

    /// Whether both are the same failure, though maybe of other runs: they have the same name, and if code has
    /// panicked, then at the same place.
    pub fn is_like(&self, other: &Self) -> bool {
        self.name() == other.name() && self.place() == other.place()
    }

    /// Returns the place of a panic, which compiled and interpreted code name before its message.
    fn place(&self) -> Option<&str> {
        let rest = ["panicked at ", "it stops in "].iter().find_map(|start| self.what.strip_prefix(start))?;
        rest.split(": ").next()
    }
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.node {
            Some(node) => write!(f, "{} at {node}: {}", self.name(), self.what),
            None => write!(f, "{}: {}", self.name(), self.what),
        }
    }
}
