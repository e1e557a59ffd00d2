//! The rules of the book's Raft. A reader can switch each rule off to see why it is needed.
//!
//! A rule has three strings: its option name, its title, and the phrase for what a server did because it was off.

use kvs_zoo::prelude::*;

rules! {
    /// The rules that make Raft safe, in the order in which the chapter finds them.
    pub enum Rule {
        /// On: a candidate needs the votes of a majority. Off: its own is enough, so a term can have two leaders.
        MajorityElects = ("majority-elects", "A majority elects", "became leader with too few votes"),
        /// On: a server votes for one candidate in a term. Off: two candidates can each get a majority.
        VoteOnce = ("vote-once", "One vote in a term", "voted for a second candidate")
            .saying("refuses, because it has already voted in this term"),
        /// On: a server remembers its vote after a crash. Off: it can vote again in the same term.
        KeepVote = ("keep-vote", "Votes survive crashes", "forgot its vote"),
        /// On: an entry is committed when a majority has it. Off: at once, and the next leader may lack it.
        MajorityCommits = ("majority-commits", "A majority commits", "committed an entry with too few copies"),
        /// On: a server ignores leaders and candidates of earlier terms. Off: a replaced leader can overwrite logs.
        IgnoreOldTerms = ("ignore-old-terms", "Ignore old leaders", "obeyed a message of an earlier term")
            .saying("ignores the message, which has an old term"),
        /// On: a server ignores replies of earlier terms. Off: it counts votes and copies that may be gone.
        IgnoreOldReplies = ("ignore-old-replies", "Ignore old replies", "counted a reply of an earlier term")
            .saying("ignores the reply, which has an old term"),
        /// On: a message leaves when its sender's state is on disk. Off: a crash can undo a vote or a copy.
        SyncFirst = ("sync-first", "Sync before sending", "sent a message without waiting for its disk"),
        /// On: a server votes for no candidate whose log is behind its own. Off: a leader can lack committed entries.
        CompareLogs = ("compare-logs", "Compare logs", "voted for a candidate whose log was behind")
            .saying("refuses, because the candidate's log is behind"),
        /// On: the log that ends in the later term is ahead. Off: the longer one is, even if its entries are old.
        CompareLastTerm = ("compare-last-term", "Compare last terms", "compared two logs only by their lengths")
            .saying("compares the two logs by their last terms"),
        /// On: a follower appends only after the same entry as the leader. Off: logs can differ in the middle.
        CheckPrevious = ("check-previous", "Check the previous entry", "accepted entries that follow another log")
            .saying("refuses, because its log differs from the leader's"),
        /// On: a follower drops its entries from the first that the leader contradicts. Off: it executes its own.
        DropConflicts = ("drop-conflicts", "Drop conflicting entries", "kept an entry that the leader contradicted")
            .saying("gives up the entries that conflict with the leader's"),
        /// On: a follower keeps entries that the leader doesn't contradict. Off: a late message shortens its log.
        KeepMatching = ("keep-matching", "Keep other entries", "dropped entries that were not contradicted")
            .saying("keeps its later entries"),
        /// On: a leader counts copies only for entries of its own term. Off: an entry can be committed, and then
        /// overwritten (figure 8 of the paper).
        OwnTerm = ("own-term", "Count only in the own term", "committed an entry that could still be replaced")
            .saying("doesn't commit the entry, because it is from an earlier term"),
        /// On: a read goes through the log. Off: the leader answers at once, even if it has been replaced.
        ReadsInLog = ("reads-in-log", "Reads go through the log", "answered a read without asking the others"),
    }
}
