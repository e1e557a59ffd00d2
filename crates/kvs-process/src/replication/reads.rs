//! The ways in which consensus-based stores answer reads.
//!
//! Putting a read in the log is always safe, but costs as much as a write. The other modes are cheaper, and differ in
//! what they assume and guarantee. Citations refer to Ongaro, *Consensus: Bridging Theory and Practice*, 2014.

use crate::mark::Mark;
use crate::options::{ORDER, OptionSpec, choices};

choices! {
    /// How a store with a replicated log answers reads.
    #[derive(Default)]
    pub enum ReadMode {
        /// Like a write: the read gets a slot, and the reply is sent when that slot is executed.
        #[default]
        Log = ("log", "Through the log"),
        /// The leader replies after a majority has confirmed, since the read arrived, that it still leads. Ongaro 2014,
        /// section 6.4.
        ReadIndex = ("read-index", "Read index"),
        /// The leader replies at once while it holds a lease: a majority has promised to follow no other leader.
        /// Depends on clocks that run at nearly the same speed. Ongaro 2014, section 6.4.1.
        Lease = ("lease", "Lease"),
        /// The contacted replica replies from its own state, which may be stale.
        Local = ("local", "Local (can be stale)"),
    }
}

/// The event-log entry that a server records when it answers a read in [`ReadMode::Local`].
pub const READ_LOCALLY: Mark = Mark("answered a read without asking the other servers");

/// The `reads` option, shared by all protocols that support more than one [`ReadMode`].
pub const READS: OptionSpec = ORDER.named("reads", "Reads").marked(READ_LOCALLY).help(
    "How reads are answered. Through the log: like writes. Read index: the leader first checks with a majority that it \
     still leads. Lease: the leader skips that check while it holds a lease, which is safe if clocks run at nearly the \
     same speed. Local: any server replies from its own copy, which can be stale. Only Raft has a read index and \
     leases.",
);
