//! The rules of the sharded store. A reader can switch each rule off to see why it is needed.
//!
//! A rule has three strings: its option name, its title, and the phrase for what a server did because it was off.

use kvs_zoo::prelude::*;

rules! {
    /// The rules that make a move safe, in the order in which the chapter finds them.
    pub enum Rule {
        /// On: a server redirects requests for the shards of others. Off: an outdated map leads to a second copy.
        CheckOwner = ("check-owner", "Check the owner", "served a shard that it didn't own"),
        /// On: a shard that is leaving takes no requests. Off: a write can miss the copy, and a read can be stale.
        Freeze = ("freeze", "Freeze a shard that leaves", "served a shard that it had already sent"),
        /// On: a server keeps and resends a shard until it has a receipt. Off: one lost message loses the shard.
        KeepCopy = ("keep-copy", "Wait for a receipt", "deleted a shard without a receipt"),
        /// On: a server takes a shard only with a higher epoch. Off: a duplicate handover can undo writes.
        CompareEpochs = ("compare-epochs", "Compare epochs", "took a shard from an old handover"),
        /// On: a message leaves when its sender's state is on disk. Off: a crash can undo one half of a move.
        SyncFirst = ("sync-first", "Sync before sending", "sent a message without waiting for its disk"),
        /// On: request IDs move with their shard. Off: the new owner executes a retry again.
        MoveRequestIds = ("move-request-ids", "Request IDs move, too", "sent a shard without its request IDs"),
    }
}
