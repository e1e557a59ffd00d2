//! The faults under which a store must go on serving its clients.

use serde::Deserialize;

/// How many servers a store can lose permanently, and still serve its clients.
///
/// With shards, this holds for each shard. If servers have different roles, it holds for each role. A store need not
/// survive a disk that is lost or damaged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub enum Survives {
    /// The store may need all its servers, but it serves clients again once all faults have ended.
    TransientFaults,
    /// The store can lose fewer than half of its servers, like Raft and Paxos.
    AnyMinority,
    /// The store needs only this many servers, for example the larger of a read quorum and a write quorum.
    AllBut(u32),
    /// The store needs only the client's own [site](super::Sites), which has one replica of each shard. A client that
    /// has never left its site is served there, even while the site is cut off from all others.
    ///
    /// This is required only until a server of that site crashes, or the shard map changes. From then on, and for other
    /// clients, it means the same as [`TransientFaults`](Self::TransientFaults).
    AllButOwnSite,
}

impl Survives {
    /// Returns how many arbitrary servers may be down or cut off, out of a total of `servers`.
    pub fn losses(self, servers: usize) -> usize {
        match self {
            Self::TransientFaults | Self::AllButOwnSite => 0,
            Self::AnyMinority => servers.saturating_sub(1) / 2,
            Self::AllBut(needed) => servers.saturating_sub(needed.max(1) as usize),
        }
    }
}
