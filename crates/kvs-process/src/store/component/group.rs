//! The options for moving keys between replica groups: shards whose servers agree on an order of requests.
//!
//! Each option can be switched off to show what breaks without it. Its doc comment is the help text that users see.

use crate::options::{Needs, RuleSet, SAFETY, options, rules};

options! {
    /// Rules for keys that move between groups of replicas. Without them, the store isn't linearizable while keys move.
    pub struct MoveRules {
        /// On: a shard's replica group refuses keys that it no longer owns. Off: it serves them until the new owner has
        /// them, and writes made during the move are lost.
        #[option(SAFETY.named("fencing", "Fencing").needs(Needs::Groups))]
        pub fencing: bool = true,
        /// The safety rules.
        #[options(RuleSet<MoveRule>)]
        pub rules: RuleSet<MoveRule> = RuleSet::default(),
        /// On: when keys move, the last response to each client moves with them. Off: the new owner executes a repeated
        /// request again.
        #[option(SAFETY.named("move-responses", "Responses move with keys").needs(Needs::Groups))]
        pub responses_move: bool = true,
    }
}

rules! {
    /// The safety rules of the servers that move keys.
    pub enum MoveRule {
        /// On: all servers in a replica group switch to a new shard map at the same point in their log. Off: each
        /// server switches as soon as it gets the map.
        MapInLog = ("map-in-log", "Shard map in the log", "entered a shard map outside its log").needs(Needs::Groups),
    }
}
