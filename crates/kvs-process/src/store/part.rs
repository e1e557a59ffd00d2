//! How the parts of a store, such as its protocol, are identified and presented to users.

/// The names of a protocol, or of another part that a store is made of.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PartNames {
    /// The name in URLs, tests and schedules, such as `multi-paxos`.
    pub name: &'static str,
    /// The label in the playground.
    pub label: &'static str,
}

impl PartNames {
    /// The names of any protocol that consists of a single [`Process`](crate::process::Process) type.
    pub const PROCESS: Self = Self::new("process", "Its own protocol");

    /// Pairs a name with its label.
    pub const fn new(name: &'static str, label: &'static str) -> Self {
        Self { name, label }
    }
}

/// How the playground's menu shows a part of a store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MenuEntry {
    /// The name of the part's Rust type.
    pub type_name: &'static str,
    /// A one-sentence description of the part.
    pub description: &'static str,
}
