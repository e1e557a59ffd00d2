/// The names of a protocol, or of another part that a store is made of.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PartNames {
    /// The name in links, tests and schedules, such as `multi-paxos`.
    pub name: &'static str,
    /// The label on the page.
    pub label: &'static str,
}

impl PartNames {
    /// The protocol whose servers all run one [`Process`](crate::process::Process).
    pub const PROCESS: Self = Self::new("process", "Its own protocol");

    /// Creates a part with its name and its label.
    pub const fn new(name: &'static str, label: &'static str) -> Self {
        Self { name, label }
    }
}

/// How the zoo's menu shows a part of a store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MenuEntry {
    /// The name of its type in Rust.
    pub type_name: &'static str,
    /// A sentence about it.
    pub about: &'static str,
}
