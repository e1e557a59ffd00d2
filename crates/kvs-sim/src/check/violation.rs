//! The properties of runs, and their violations.

use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;

use kvs_process::process::NodeId;
use kvs_process::store::invariant::Origin;
use kvs_process::store::{CaughtPanic, Guarantee};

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
    /// A guarantee that the user asks for. It must hold under all faults, whether or not the store claims it.
    Goal(Guarantee),
    /// Liveness: once the faults end, the store serves its clients again and meets its own liveness conditions.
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

    /// Returns the property as a sentence has it: `linearizability`, or `“election safety”` with its quotes.
    pub fn term(self) -> String {
        self.guarantee()
            .map_or_else(|| format!("“{}”", self.name()), Guarantee::term)
    }

    /// Returns the guarantee of a claim or a goal, and `None` for other properties.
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
    /// The property that is violated. A shrunk run must still violate the same property.
    pub property: Property,
    /// The node at fault, if the violation can be attributed to a single node.
    pub node: Option<NodeId>,
    /// The operations that prove the violation, as indices into the history, in no particular order.
    pub operations: Vec<usize>,
    /// A description, with the keys, values and requests involved. It can refer to nodes by ID, such as `n2`.
    pub what: String,
    /// The code that has written the description.
    pub origin: Origin,
}

impl Violation {
    /// Creates a violation that belongs to no single node, and needs no operation as evidence.
    pub fn new(property: Property, what: String) -> Self {
        Self {
            property,
            node: None,
            operations: Vec::new(),
            what,
            origin: Origin::Check,
        }
    }

    /// Like [`Self::new`], for the invariant with this name.
    pub fn invariant(name: &'static str, what: String) -> Self {
        Self::new(Property::Invariant(name), what)
    }

    /// Like [`Self::invariant`], with a description that a user's code has written.
    pub fn user_written(name: &'static str, what: String) -> Self {
        Self {
            origin: Origin::UserCode,
            ..Self::invariant(name, what)
        }
    }

    /// Creates the violation that a panic is.
    pub fn from_panic(name: &'static str, panic: &CaughtPanic) -> Self {
        let mut violation = Self::user_written(name, format!("{panic}"));
        if let CaughtPanic::Ordinary { location, .. } = panic {
            violation.origin = Origin::Panic(location.clone());
        }
        violation
    }

    /// Creates the violation of a guarantee.
    pub fn from_proof(property: Property, Proof { operations, what }: Proof) -> Self {
        Self {
            property,
            node: None,
            operations,
            what,
            origin: Origin::Check,
        }
    }

    /// Returns the [name](Property::name) of the property.
    pub fn name(&self) -> &'static str {
        self.property.name()
    }

    /// Whether two violations, possibly from different runs, are the same failure. They must have the same name, and
    /// panics must also have the same source location.
    pub fn is_same_failure(&self, other: &Self) -> bool {
        self.name() == other.name() && self.panic_location() == other.panic_location()
    }

    /// Whether the description comes from a user's code. If so, a word such as `n2` may be the user's data, so reports
    /// must not replace it with the name of a node.
    pub fn is_user_written(&self) -> bool {
        self.origin != Origin::Check
    }

    fn panic_location(&self) -> Option<&str> {
        match &self.origin {
            Origin::Panic(location) => Some(location),
            _ => None,
        }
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
