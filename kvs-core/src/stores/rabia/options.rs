//! The options of Rabia, and the safety rules that can be switched off to see what goes wrong without them.
//!
//! The doc comments of options and rules are also the help texts that users see.

use kvs_process::options::{LIMITS, Limits, Needs, ORDER, RuleSet, SAFETY, choices, options, rules};
use kvs_process::replication::{READS, ReadMode};
use kvs_process::time::Span;

use super::coin::Coin;

options! {
    /// Options of Rabia. Changing a safety option from its default breaks a guarantee.
    pub struct RabiaOptions {
        /// How long a replica waits before it resends its messages about a slot.
        #[option(ORDER.named("resend-after", "Resend after").between(10, 10_000))]
        pub resend_after: Span = Span::from_ms(300),
        /// The maximum number of requests that a replica proposes together.
        #[option(ORDER.named("batch", "Requests per batch").between(1, 16))]
        pub batch_max: u32 = 1,
        /// How reads are answered: in the log, or by the contacted replica from its own state.
        #[option(READS)]
        pub reads: ReadMode = ReadMode::Log,
        /// How many slots a replica executes before it writes a snapshot and drops decisions that most replicas have.
        #[option(ORDER.named("snapshot-every", "Slots per snapshot").between(1, 1_000).needs(Needs::NoGroups))]
        pub snapshot_every: u32 = 16,
        /// For how many slots and phases ahead a replica keeps messages.
        #[option(LIMITS)]
        pub limits: Limits = Limits::Usual,
        /// Which coin replicas toss when a vote is inconclusive. Common: all replicas get the same result. Private:
        /// each replica tosses its own coin, which can delay a decision.
        #[option(SAFETY.named("coin", "Coin"))]
        pub coin: Coin = Coin::Common,
        /// On: a replica never changes its vote. Off: later messages can change it, and replicas can decide
        /// differently.
        #[option(SAFETY.named("frozen-votes", "Votes are final"))]
        pub votes_are_frozen: bool = true,
        /// What the replicas agree on for each slot: the request itself, or only whether the slot is filled. In the
        /// second case, each replica fills it with its own request.
        #[option(SAFETY.named("agree-on", "Replicas agree on"))]
        pub agree_on: AgreeOn = AgreeOn::Request,
        /// The safety rules.
        #[options(RuleSet<Rule>)]
        pub rules: RuleSet<Rule> = RuleSet::default(),
    }
}

rules! {
    /// The safety rules of Rabia.
    pub enum Rule {
        /// On: a replica writes its votes to disk before it sends them. Off: after a crash it can vote differently.
        PersistVotes = ("persist-votes", "Votes on disk", "sent a message about a slot without writing it to disk"),
        /// On: a replica that is behind gets the decisions that it missed. Off: it stays behind.
        AnswerStragglers = ("answer-stragglers", "Help slow replicas", "did not tell another replica the decisions"),
    }
}

choices! {
    /// What the replicas agree on.
    pub enum AgreeOn {
        /// The request that a majority has proposed.
        Request = ("request", "The request"),
        /// Only whether the slot gets a request. Each replica then executes its own proposal.
        Bit = ("bit", "Yes or no"),
    }
}
