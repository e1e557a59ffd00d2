//! The rules and options of the transactional database. A reader can switch each rule off to see why it is needed.
//!
//! A rule has three strings: its option name, its title, and the phrase for what a server did because it was off.

use kvs_zoo::prelude::*;

rules! {
    /// The rules that isolate transactions, in the order in which the chapter finds them.
    pub enum Rule {
        /// On: other transactions see a write after its commit. Off: they see it right away, and can overwrite it.
        PrivateWrites = ("private-writes", "Keep writes private", "showed a write before its commit"),
        /// On: a transaction reads as of its start. Off: it reads the newest version, and can see half of another one.
        Snapshot = ("snapshot", "Read from a snapshot", "read a version from after the transaction's start"),
        /// On: a commit fails if a key that it writes has changed. Off: an update can get lost.
        CheckWrites = ("check-writes", "First committer wins", "overwrote a key that had changed"),
        /// On: a commit with writes fails if a key that it has read has changed. Off: write skew is possible.
        CheckReads = ("check-reads", "Check reads, too", "committed although a key that was read had changed"),
    }
}

options! {
    /// The options of the database.
    pub struct Options {
        /// On: reads and writes lock their keys until the transaction ends. Off: no request waits.
        #[option(option("locks", "Two-phase locking"))]
        pub locks: bool = false,
        /// With locks. On: a transaction ends if it would have to wait for an older one. Off: two can wait forever.
        #[option(option("wait-die", "Abort the younger one"))]
        pub wait_die: bool = true,
        /// The safety rules.
        #[options(RuleSet<Rule>)]
        pub rules: RuleSet<Rule> = RuleSet::default(),
    }
}
