//! The faults under which a store must go on serving its clients.

use serde::Deserialize;

/// How many servers a store can lose for good, and still serve its clients.
///
/// With shards, this holds for each shard. If servers have different roles, it holds for each role. A store need not
/// survive a disk that is lost or damaged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub enum Survives {
    /// None, but the store serves its clients again once all faults have ended.
    TransientFaults,
    /// Fewer than half of them, as Raft and Paxos do.
    AnyMinority,
    /// All but this many, such as the larger of a read quorum and a write quorum.
    AllBut(u32),
    /// All but those of one [site](super::Sites), which has one replica of each shard. A client that has never left its
    /// site is served there, while the site is cut off from all others.
    ///
    /// This is demanded until a server of that site crashes, or the shard map changes. From then on, and for other
    /// clients, it means [`TransientFaults`](Self::TransientFaults).
    AllButOwnSite,
}

impl Survives {
    /// Returns how many of so many servers may be down or cut off, whichever they are.
    pub fn losses(self, servers: usize) -> usize {
        match self {
            Self::TransientFaults | Self::AllButOwnSite => 0,
            Self::AnyMinority => servers.saturating_sub(1) / 2,
            Self::AllBut(needed) => servers.saturating_sub(needed.max(1) as usize),
        }
    }
}
