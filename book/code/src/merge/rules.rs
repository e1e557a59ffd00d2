//! The rules and options of the gossip protocol. A reader can switch each rule off to see why it is needed.
//!
//! A rule has three strings: its option name, its title, and the phrase for what a server did because it was off.

use kvs_zoo::prelude::*;

rules! {
    /// The rules of the gossip.
    pub enum Rule {
        /// On: a replica regularly sends its whole cart to another. Off: one that misses a rumor stays behind.
        AntiEntropy = ("anti-entropy", "Anti-entropy", "started without anti-entropy"),
        /// On: a lower amount makes a higher line, such as a tombstone. Off: the next merge undoes a removal.
        OnlyUpward = ("only-upward", "Tombstones", "lowered an amount without counting a reset"),
    }
}

options! {
    /// The options of the small gossip.
    pub struct Options {
        /// How many replicas are told a rumor in each round.
        #[option(option("fanout", "Fan-out").between(1, 24))]
        pub fanout: u32 = 1,
        /// The time between two rounds of rumors.
        #[option(option("round", "Round of rumors").between(10, 600_000))]
        pub round: Span = Span::from_ms(100),
        /// How often a replica sends its whole cart to another.
        #[option(option("cart-every", "Round of anti-entropy").between(10, 600_000))]
        pub cart_every: Span = Span::from_ms(250),
        /// The safety rules.
        #[options(RuleSet<Rule>)]
        pub rules: RuleSet<Rule> = RuleSet::default(),
    }
}
