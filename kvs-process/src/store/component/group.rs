//! The options of shards whose servers agree on an order.

use crate::options::{Needs, RuleSet, SAFETY, options, rules};

options! {
    /// Rules for keys that move between groups of replicas. Without them, the store isn't linearizable while keys move.
    pub struct MoveRules {
        /// On: a group refuses keys that it doesn't own any more. Off: it serves them until the new owner has them, and
        /// loses these writes.
        #[option(SAFETY.named("fencing", "Fencing").needs(Needs::Groups))]
        pub fencing: bool = true,
        /// The safety rules.
        #[options(RuleSet<MoveRule>)]
        pub rules: RuleSet<MoveRule> = RuleSet::default(),
        /// On: keys move with the last response to each client. Off: the new owner executes a repeated request again.
        #[option(SAFETY.named("move-responses", "Responses move with keys").needs(Needs::Groups))]
        pub responses_move: bool = true,
    }
}

rules! {
    /// The safety rules of the servers that move keys.
    pub enum MoveRule {
        /// On: each group enters a shard map at one place of its log. Off: each server enters it when it hears of it.
        MapInLog = ("map-in-log", "Shard map in the log", "entered a shard map outside its log").needs(Needs::Groups),
    }
}
