//! The options of the server implementations that the built-in stores share.
//!
//! Most options have a deliberately unsafe value, to show what breaks. When such a value changes what a server does,
//! the server can record a [`Mark`], so that a report can point to that step. The doc comment of each option is the
//! help text that users see.

use crate::mark::Mark;
use crate::options::{CLUSTER, Condition, LIMITS, Limits, Needs, RuleSet, SAFETY, choices, options, rules};

const JOURNAL: &[Condition] = &[Condition::Is("journal", "on")];

/// Recorded when a server replies too early because of `sync-before-reply=off`.
pub const CONFIRMED_EARLY: Mark = Mark("confirmed a write before its disk had it");

options! {
    /// How a server handles retries, crashes and replicated values.
    pub struct ServerOptions {
        /// On: a server answers a repeated request with the response that it saved. Off: it executes the request again.
        #[option(SAFETY.named("dedupe", "Deduplicate requests").needs(Needs::SharedServer))]
        pub dedupe: bool = true,
        /// On: a server writes each operation to disk. Off: a server that crashes loses all its data.
        #[option(SAFETY.named("journal", "Journal").needs(Needs::Journal))]
        pub journal: bool = false,
        /// How many records its journal holds.
        #[option(LIMITS.needs(Needs::Journal).only_with(JOURNAL))]
        pub limits: Limits = Limits::Usual,
        /// On: a server replies only after the write is on disk. Off: a crash can lose acknowledged writes.
        #[option(SAFETY.named("sync-before-reply", "Sync before reply")
            .marked(CONFIRMED_EARLY)
            .needs(Needs::Journal)
            .only_with(JOURNAL))]
        pub sync_before_reply: bool = true,
        /// Which clock gives a write its timestamp. Hybrid logical clock: the timestamp is always later than any that
        /// the client has seen. Wall clock: a replica with a slow clock can lose acknowledged writes.
        #[option(CLUSTER.named("timestamps", "Timestamps").needs(Needs::Timestamps))]
        pub timestamps: Timestamps = Timestamps::Hybrid,
        /// The safety rules.
        #[options(RuleSet<ServerRule>)]
        pub rules: RuleSet<ServerRule> = RuleSet::default(),
    }
}

rules! {
    /// The safety rules of servers that merge values.
    pub enum ServerRule {
        /// On: a replica that lost its memory numbers its writes under a new ID. Off: it reuses old version numbers.
        NewIncarnation =
            ("new-incarnation", "New ID after a crash", "numbered a write under its ID from before the crash")
                .needs(Needs::MergedValues),
        /// On: a write replaces the client's earlier write. Off: it replaces only what the client has read, so the
        /// client's own earlier writes can survive, even after a deletion.
        OwnWrites = ("own-writes", "Replace own writes", "let a write replace only what its client had read")
            .needs(Needs::Dots),
        /// On: a read waits until the replica has everything that the client has seen. Off: a client that changes
        /// sites can read older data than before.
        WaitForCauses =
            ("wait-for-causes", "Reads wait for updates", "did not wait for versions that the client had seen")
                .needs(Needs::Dependencies),
        /// On: a replica shows a write only when its site has the write's dependencies. Off: a client can see the
        /// write, and then have to wait for its dependencies until a partition heals.
        CheckDependencies =
            ("check-dependencies", "Check dependencies", "showed a write without checking for its dependencies")
                .needs(Needs::Dependencies),
        /// On: a read of a deleted key returns the version of the deletion. Off: clients don't remember deletions that
        /// they have seen.
        NameDeletions = ("name-deletions", "Versioned deletions", "left the version of a deletion out of its reply")
            .needs(Needs::Dependencies),
    }
}

impl ServerOptions {
    /// Whether messages wait until the writes they depend on are durable.
    pub fn syncs_first(&self) -> bool {
        self.journal && self.sync_before_reply
    }
}

choices! {
    /// The clock that timestamps writes to last-writer-wins values.
    pub enum Timestamps {
        /// A hybrid logical clock: a write gets a later timestamp than all that its client or its replica has seen.
        Hybrid = ("hybrid", "Hybrid logical clock"),
        /// The replica's wall clock. If that clock is slow, a write loses to the older value that it should replace.
        WallClock = ("wall-clock", "Wall clock"),
    }
}
