//! The rules of the single server. A reader can switch each rule off to see why it is needed.
//!
//! A rule has three strings: its option name, its title, and the phrase for what a server did because it was off.

use kvs_zoo::prelude::*;

rules! {
    /// The rules that make one server safe, in the order in which the chapter finds them.
    pub enum Rule {
        /// On: a retry gets the reply of the first attempt. Off: it is executed again, and can undo a later write.
        RepeatReply = ("repeat-reply", "Repeat the reply", "executed a retry again")
            .saying("repeats its reply, because it has already executed this request"),
        /// On: the server ignores a client's earlier requests. Off: a late copy of one is executed again.
        IgnoreOldIds = ("ignore-old-ids", "Ignore earlier requests", "executed a late copy of an earlier request")
            .saying("ignores the request, because the client has sent a later one"),
        /// On: a write is confirmed when the disk has it. Off: a crash can undo a confirmed write.
        WritesWait = ("writes-wait", "Writes wait for fsync", "confirmed a write without waiting for its disk"),
        /// On: a read waits for the disk, too. Off: it can return a value that a crash then undoes.
        ReadsWait = ("reads-wait", "Reads wait for fsync", "answered a read without waiting for its disk"),
        /// On: the server recovers the request IDs from its log. Off: it executes a retry again after a crash.
        RecoverIds = ("recover-ids", "Recover request IDs", "forgot the request IDs"),
        /// On: recovery removes an incomplete record. Off: it hides all later records from the next recovery.
        CutTornEnd = ("cut-torn-end", "Cut off a torn record", "left a torn record in its log"),
    }
}
