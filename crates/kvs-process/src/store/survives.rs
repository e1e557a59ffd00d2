//! The faults under which a store must go on serving its clients.

use serde::Deserialize;

/// How many servers a store can lose permanently, and still serve its clients.
///
/// In a sharded store, the limit applies to each shard separately. If servers have different roles, it applies to each
/// role separately. A store isn't required to survive a lost or damaged disk.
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
    /// This promise ends when a server at the client's site crashes, or when the shard map changes. After that, the
    /// store only promises [`TransientFaults`](Self::TransientFaults). That is also all it promises to clients that
    /// have switched sites. A client that fails over is also served by any replica that has everything that the client
    /// has seen.
    AllButOwnSite,
}

impl Survives {
    /// Returns how many servers, out of a total of `servers`, the store can do without, no matter which ones are down
    /// or cut off.
    pub fn losses(self, servers: usize) -> usize {
        match self {
            Self::TransientFaults | Self::AllButOwnSite => 0,
            Self::AnyMinority => servers.saturating_sub(1) / 2,
            Self::AllBut(needed) => servers.saturating_sub(needed.max(1) as usize),
        }
    }
}
