//! The options of gossip. Most of them select among the variants in Demers et al., *Epidemic Algorithms for Replicated
//! Database Maintenance*, PODC 1987. The doc comments of options and rules are also their help texts.

use kvs_process::options::{Condition, GOSSIP, RuleSet, choices, options, rules};
use kvs_process::random::Probability;
use kvs_process::time::Span;

use super::certificates::Certificates;

// Conditions for `only_with`: an option that names one of these has an effect only if the condition holds.
const RUMORS: &[Condition] = &[Condition::Is("rumors", "on")];
const COUNTER: &[Condition] = &[Condition::Is("rumors", "on"), Condition::Is("cooling", "counter")];
const COIN: &[Condition] = &[Condition::Is("rumors", "on"), Condition::Is("cooling", "coin")];
const ANTI_ENTROPY: &[Condition] = &[Condition::Is("anti-entropy", "on")];
const CAUSAL: &[Condition] = &[Condition::Is("delivery", "causal")];

options! {
    /// Options of gossip replication.
    pub struct GossipConfig {
        /// On: a replica immediately sends each change to all the others. Off: changes spread only by rumors and
        /// anti-entropy.
        #[option(GOSSIP.named("direct-mail", "Direct mail"))]
        pub direct_mail: bool = false,
        /// On: a replica keeps sending each recent change (a rumor) to randomly chosen replicas.
        #[option(GOSSIP.named("rumors", "Rumor mongering"))]
        pub rumor_mongering: bool = true,
        /// How often a replica sends its rumors.
        #[option(GOSSIP.named("gossip-interval", "Gossip interval").between(1, 60_000).only_with(RUMORS))]
        pub gossip_interval: Span = Span::from_ms(500),
        /// How many replicas a rumor is sent to in each round.
        #[option(GOSSIP.named("fanout", "Fan-out").between(1, 16).only_with(RUMORS))]
        pub gossip_fanout: u32 = 1,
        /// When replicas gossip. Independent: each replica has its own timer. In rounds: all replicas gossip at the
        /// same time, as in the paper by Demers et al.
        #[option(GOSSIP.named("ticks", "Gossip timing").only_with(RUMORS))]
        pub ticks: Ticks = Ticks::Apart,
        /// Which contacts count toward making a rumor go cold, so that a replica stops spreading it. Feedback: a
        /// contact counts only if the other replica already knew the rumor. Blind: all contacts count.
        #[option(GOSSIP.named("contacts", "Contacts that cool a rumor").only_with(RUMORS))]
        pub contacts: Contacts = Contacts::Feedback,
        /// When a replica stops spreading a rumor. Counter: a rumor goes cold after a fixed number of contacts. Coin:
        /// each contact has a chance of making it go cold.
        #[option(GOSSIP.named("cooling", "Rumors go cold by").only_with(RUMORS))]
        pub cooling: Cooling = Cooling::Counter,
        /// How many contacts it takes for a rumor to go cold, so that a replica stops spreading it.
        #[option(GOSSIP.named("counter-limit", "Counter limit").between(1, 10).only_with(COUNTER))]
        pub counter_limit: u32 = 2,
        /// The chance that a contact makes a rumor go cold, so that a replica stops spreading it.
        // The tombstone in this name marks a cold rumor, not a deleted key.
        #[option(GOSSIP.named("tombstone-prob", "Coin probability").only_with(COIN))]
        pub tombstone_prob: Probability = Probability::from_percent(50),
        /// On: two replicas regularly compare all their data and exchange what differs. Off: changes that rumors miss
        /// never arrive.
        #[option(GOSSIP.named("anti-entropy", "Anti-entropy"))]
        pub anti_entropy: bool = true,
        /// How often a replica compares its data with another replica's.
        #[option(GOSSIP.named("anti-entropy-interval", "Anti-entropy interval")
            .between(1, 60_000)
            .only_with(ANTI_ENTROPY))]
        pub anti_entropy_interval: Span = Span::from_secs(3),
        /// When a replica applies an update. Eventual: as soon as the update arrives. Causal: only after applying the
        /// update's dependencies.
        #[option(GOSSIP.named("delivery", "Delivery"))]
        pub delivery: Delivery = Delivery::Eventual,
        /// The safety rules.
        #[options(RuleSet<Rule>)]
        pub rules: RuleSet<Rule> = RuleSet::default(),
        /// How long the death certificates (tombstones) of deleted keys are kept.
        #[options(Certificates)]
        pub certificates: Certificates = Certificates::default(),
    }
}

rules! {
    /// The safety rules of gossip.
    pub enum Rule {
        /// On: an update waits for the updates that it depends on. Off: clients can see a write without its
        /// dependencies.
        HeedCauses = ("heed-causes", "Wait for dependencies", "applied an update before the updates that it depends on")
            .only_with(CAUSAL),
    }
}

choices! {
    /// When replicas gossip.
    pub enum Ticks {
        /// Each replica on its own timer, which starts at a random offset.
        Apart = ("apart", "Independent"),
        /// All replicas at once, in rounds, as in the tables of Demers et al. A receiver reports a rumor as new if it
        /// didn't know the rumor when the round started. The latency must be shorter than a round.
        Together = ("together", "In rounds"),
    }
}

choices! {
    /// Which contacts count against a rumor.
    pub enum Contacts {
        /// Contacts with a replica that already knew the rumor; receivers send feedback.
        Feedback = ("feedback", "Feedback"),
        /// All contacts; receivers send no feedback.
        Blind = ("blind", "Blind"),
    }
}

choices! {
    /// How a replica decides to stop spreading a rumor.
    pub enum Cooling {
        /// After a fixed number of [contacts that count](Contacts) against the rumor. With feedback, the count starts
        /// over whenever the rumor is new to a receiver.
        Counter = ("counter", "Counter"),
        /// With some probability after each such contact.
        Coin = ("coin", "Coin"),
    }
}

choices! {
    /// When a replica applies updates from others.
    pub enum Delivery {
        /// At once.
        Eventual = ("eventual", "Eventual"),
        /// After all updates that they depend on.
        Causal = ("causal", "Causal"),
    }
}
