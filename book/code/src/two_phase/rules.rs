//! The rules of two-phase commit. A reader can switch each rule off to see why it is needed.
//!
//! A rule has three strings: its option name, its title, and the phrase for what a server did because it was off.

use kvs_zoo::prelude::*;

rules! {
    /// The rules that make two-phase commit safe, in the order in which the chapter finds them.
    pub enum Rule {
        /// On: a participant writes only after the decision. Off: it writes right away, even if another one refuses.
        PrepareFirst = ("prepare-first", "Ask before writing", "wrote before the decision"),
        /// On: the coordinator commits when every participant has said yes. Off: it commits after the first yes.
        EveryVote = ("every-vote", "Wait for every vote", "committed before every participant had voted"),
        /// On: a participant refuses a key that it has promised to another transaction. Off: both can commit, in
        /// different orders.
        Lock = ("lock", "Lock prepared keys", "prepared a key that was locked")
            .saying("votes no, because the key is locked"),
        /// On: a read of a locked key waits. Off: it can miss a write that is committed and confirmed.
        ReadersWait = ("readers-wait", "Readers wait for locks", "read a key that was locked")
            .saying("holds the read back, because the key is locked"),
        /// On: a prepared participant waits for the decision. Off: it aborts after a timeout, and can be wrong.
        NeverGuess = ("never-guess", "Wait for the decision", "guessed the decision")
            .saying("repeats its vote instead of guessing"),
        /// On: a participant is still prepared after a crash. Off: it can lose its part of a committed transaction.
        KeepPrepared = ("keep-prepared", "Promises survive crashes", "forgot what it had promised"),
        /// On: the coordinator remembers its decisions after a crash. Off: it can abort what it has committed.
        KeepDecisions = ("keep-decisions", "Decisions survive crashes", "forgot its decisions"),
        /// On: a yes and a decision leave when they are on disk. Off: a crash can undo them.
        SyncFirst = ("sync-first", "Sync before sending", "sent a message without waiting for its disk"),
    }
}
