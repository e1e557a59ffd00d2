//! The options of stores whose clients run transactions.

use kvs_process::options::{CLIENTS, Condition, RuleSet, SAFETY, STORE, choices, options, rules};
use kvs_process::time::Span;

const SNAPSHOTS: &[Condition] = &[Condition::IsNot("isolation", "read-committed")];
const TIMESTAMP_SERVER: &[Condition] = &[Condition::Is("timestamps-from", "server")];

options! {
    /// The options of a store with transactions.
    #[derive(Copy)]
    pub struct TransactionOptions {
        /// Which anomalies the store prevents. Read committed prevents dirty reads and dirty writes. Snapshot isolation
        /// also prevents read skew and lost updates. Serializable prevents all of these, plus write skew.
        #[option(STORE.named("isolation", "Isolation"))]
        pub isolation: Isolation = Isolation::Snapshot,
        /// How long a client waits for another transaction's lock before rolling that transaction back.
        #[option(CLIENTS.named("lock-timeout", "Lock timeout").between(10, 60_000).varied(&["10ms"]))]
        pub lock_timeout: Span = Span::from_ms(1_000),
        /// On: a transaction can't commit a write to a key that changed after the transaction began. Off: it overwrites
        /// the change.
        #[option(SAFETY.named("check-conflicts", "Check for conflicts").only_with(SNAPSHOTS))]
        pub checks_conflicts: bool = true,
        /// On: before reading a locked key, a client finds out whether the new value is committed. Off: the client gets
        /// the old value.
        #[option(SAFETY.named("heed-locks", "Readers heed locks"))]
        pub heeds_locks: bool = true,
        /// On: a transaction commits its primary key before its other keys. Off: the primary key comes later, and may
        /// never be committed.
        #[option(SAFETY.named("primary-first", "Commit the primary key first"))]
        pub commits_primary_first: bool = true,
        /// On: a shard remembers which transactions were rolled back. Off: a late message can lock a key for such a
        /// transaction.
        #[option(SAFETY.named("note-rollbacks", "Remember rollbacks"))]
        pub notes_rollbacks: bool = true,
        /// The safety rules.
        #[options(RuleSet<Rule>)]
        pub rules: RuleSet<Rule> = RuleSet::default(),
        /// Where a client gets its timestamps: from the timestamp server, or from its own clock, which may be wrong.
        #[option(SAFETY.named("timestamps-from", "Timestamps"))]
        pub source: TimestampSource = TimestampSource::Server,
    }
}

rules! {
    /// The safety rules of the timestamp server.
    pub enum Rule {
        /// On: after a crash, the timestamp server issues only timestamps that are higher than all earlier ones. Off:
        /// it starts from 1 again.
        KeepTimestamps = ("keep-timestamps", "Timestamps survive crashes", "began to count its timestamps from 1 again")
            .only_with(TIMESTAMP_SERVER),
    }
}

choices! {
    /// The isolation level of transactions.
    pub enum Isolation {
        /// Each read sees the newest committed value.
        ReadCommitted = ("read-committed", "Read committed"),
        /// All reads of a transaction see the values of one moment.
        Snapshot = ("snapshot", "Snapshot isolation"),
        /// In addition, no other transaction may change what the transaction has read before it ends.
        Serializable = ("serializable", "Serializable"),
    }
}

choices! {
    /// Where timestamps come from.
    pub enum TimestampSource {
        /// A server that gives out each number once.
        Server = ("server", "From the timestamp server"),
        /// The wall clock of the client. Not safe.
        Clock = ("clock", "From the client's clock"),
    }
}
