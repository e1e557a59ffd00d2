//! The options of Raft, and the safety rules that can be switched off to see what goes wrong without them.
//!
//! The doc comments inside the macros are also the help texts that users see. Section numbers refer to the Raft paper,
//! unless they name Ongaro's thesis.

use kvs_process::options::{CLUSTER, Condition, LIMITS, Limits, Needs, ORDER, RuleSet, SAFETY, options, rules};
use kvs_process::replication::{READS, ReadMode};
use kvs_process::time::Span;

/// How long a leader relies on its lease, in tenths of the election timeout.
const TRUSTED_LEASE_TENTHS: u64 = 9;

// Some options have an effect only under one of these conditions.
const LEASES: &[Condition] = &[Condition::Is("reads", "lease")];
const READ_ROUNDS: &[Condition] = &[Condition::Any(&[
    Condition::Is("reads", "read-index"),
    Condition::Is("reads", "lease"),
])];
const SPARES: &[Condition] = &[Condition::IsNot("spares", "0")];

options! {
    /// Options of Raft.
    pub struct RaftOptions {
        /// How many extra servers there are. They can join later.
        #[option(CLUSTER.named("spares", "Spares").between(0, 4).needs(Needs::NoGroups))]
        pub spares: u32 = 0,
        /// How long a follower waits for a heartbeat before it starts an election. The actual time is random, up to
        /// twice as long.
        #[option(ORDER.named("election-timeout", "Election timeout").between(10, 60_000))]
        pub election_timeout: Span = Span::from_ms(300),
        /// How often the leader sends a heartbeat.
        #[option(ORDER.named("heartbeat", "Heartbeat").between(5, 30_000))]
        pub heartbeat: Span = Span::from_ms(75),
        /// How many entries a server executes before it replaces them with a snapshot.
        #[option(ORDER.named("snapshot-every", "Entries per snapshot").between(1, 1_000))]
        pub snapshot_every: u32 = 32,
        /// The maximum number of log entries in one message.
        #[option(ORDER.named("batch", "Entries per message").between(1, 64).varied(&["1"]))]
        pub batch: u32 = 16,
        /// On: before starting an election, a server asks the others whether it could win. Off: a server that was cut
        /// off disrupts the leader when it returns.
        // Thesis, section 9.6.
        #[option(ORDER.named("pre-vote", "Pre-votes"))]
        pub pre_vote: bool = true,
        /// On: a joining server gets the log first and votes when it has caught up. Off: it votes immediately, which
        /// can delay commits.
        // Thesis, section 4.2.1.
        #[option(ORDER.named("catch-up", "Learners catch up first").needs(Needs::NoGroups).only_with(SPARES))]
        pub catch_up: bool = true,
        /// How reads are answered.
        #[option(READS)]
        pub reads: ReadMode = ReadMode::Log,
        /// How many records its journal holds.
        #[option(LIMITS)]
        pub limits: Limits = Limits::Usual,
        /// The safety rules.
        #[options(RuleSet<Rule>)]
        pub rules: RuleSet<Rule> = RuleSet::default(),
        /// On: a lease begins when the leader asks for it. Off: it begins when the answer arrives, and the leader
        /// trusts the lease for longer than its followers do.
        // Thesis, section 6.4.1.
        #[option(SAFETY.named("lease-from-request", "Leases count from the request").only_with(LEASES))]
        pub lease_from_request: bool = true,
    }
}

rules! {
    /// The safety rules of Raft.
    pub enum Rule {
        /// On: a server votes for at most one candidate in each term. Off: two leaders can be elected in one term.
        // Section 5.2.
        VoteOnce = ("vote-once", "One vote per term", "ignored that it had voted for another candidate in this term"),
        /// On: a server writes its vote to disk. Off: after a crash it can vote twice in one term.
        // Figure 2, "persistent state".
        KeepVote = ("keep-vote", "Votes on disk", "kept its vote in memory only"),
        /// On: a server votes only for candidates whose log is at least as up to date as its own. Off: a new leader can
        /// lack committed entries.
        // Section 5.4.1.
        VoteForWholeLogs =
            ("vote-for-whole-logs", "Compare logs before voting", "accepted a candidate whose log was behind its own"),
        /// On: a leader commits an entry by counting its copies only if the entry is from the current term. Earlier
        /// entries are committed along with it. Off: a confirmed write can be overwritten.
        // Section 5.4.2.
        CommitOwnTerm =
            ("commit-own-term", "Commit only own term", "committed an entry of an earlier term by counting its copies"),
        /// On: a follower deletes only entries that conflict with the leader's. Off: a late message can make it delete
        /// newer entries.
        // Figure 2, "AppendEntries", rule 3.
        TruncateOnConflict = (
            "truncate-on-conflict",
            "Delete only conflicts",
            "deleted entries that were in no conflict with the leader",
        ),
        /// On: a follower that still hears from the leader votes for no one else. Off: lease reads can be stale. Stale
        /// reads are rare with pre-vote on, because a pre-vote makes the same check.
        // Thesis, section 6.4.1.
        HeedLeader = ("heed-leader", "Honor leases", "did not wait for the leader's lease to end").only_with(LEASES),
        /// On: servers join and leave one at a time. Off: several members change at once, so there can be two
        /// majorities with no server in common.
        // Thesis, section 4.1.
        OneChangeAtATime =
            ("one-change-at-a-time", "One member change at a time", "changed to the requested members in one step")
                .needs(Needs::NoGroups)
                .only_with(SPARES),
        /// On: a new leader commits an entry of its own term before it changes the cluster's membership. Off: committed
        /// entries can be lost.
        // Ongaro, *bug in single-server membership changes*, raft-dev, 10 July 2015.
        ChangeAfterOwnEntry = (
            "change-after-own-entry",
            "Commit before member changes",
            "began a member change without a commit in its own term",
        )
            .needs(Needs::NoGroups)
            .only_with(SPARES),
        /// On: a leader counts only replies from its own term. Off: late replies from earlier terms count too, even if
        /// the follower no longer has the entries that it acknowledged.
        RepliesByTerm = ("replies-by-term", "Replies count in their term", "accepted a reply from an earlier term"),
        /// On: a read waits for a round of heartbeats that starts after the read arrives. Off: it joins the round
        /// already in progress, whose replies may be older than the read.
        // Thesis, section 6.4.
        ReadsStartRound = ("reads-start-round", "Reads start a round", "let a read join a round that had already begun")
            .only_with(READ_ROUNDS),
    }
}

impl RaftOptions {
    /// Returns the longest possible election timeout.
    pub fn longest_election_timeout(&self) -> Span {
        self.election_timeout.saturating_mul(2)
    }

    /// Returns how long a leader trusts its lease. It is 10 % shorter than the followers' timeout, because clocks may
    /// run at different speeds.
    pub fn lease(&self) -> Span {
        Span::from_us(self.election_timeout.as_us() / 10 * TRUSTED_LEASE_TENTHS)
    }
}
