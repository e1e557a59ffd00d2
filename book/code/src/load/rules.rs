//! The rules and options of the shop under load. A reader can switch each rule off to see why it is needed.
//!
//! A rule has three strings: its option name, its title, and the phrase for what a server did because it was off.

use kvs_zoo::prelude::*;

options! {
    /// The speed of the database, its limits, and the rules.
    pub struct Tuning {
        /// How long the database works on one request.
        #[option(option("work", "Work for a request").between(1, 100))]
        pub work: Span = Span::from_ms(5),
        /// How many requests the database keeps, if it sheds load.
        #[option(option("room", "Room in the queue").between(1, 100_000))]
        pub room: u32 = 20,
        /// How long a request may wait in the queue, if there are deadlines.
        #[option(option("longest-wait", "Longest wait").between(1, 10_000))]
        pub longest_wait: Span = Span::from_ms(200),
        /// The switches.
        #[options(RuleSet<Rule>)]
        pub rules: RuleSet<Rule> = RuleSet::default(),
    }
}

rules! {
    /// The rules against overload, in the order in which the chapter finds them.
    pub enum Rule {
        /// On: the database drops a request if its queue is full. Off: the queue, and the wait, can grow without bound.
        Shed = ("shed", "Shed load", "let its queue grow"),
        /// On: the database skips a request that has waited too long. Off: it works for clients that have given up.
        Deadline = ("deadline", "Deadlines", "worked on a request that had waited too long"),
        /// On: a web server doubles its pause before each retry. Off: it retries immediately.
        Backoff = ("back-off", "Backoff", "retried without a pause"),
        /// On: retries are at most a tenth of new requests. Off: each request may be sent nine times.
        Budget = ("budget", "Retry budget", "retried beyond its budget"),
        /// On: the pause is random. Off: requests that have failed together come back together.
        Jitter = ("jitter", "Jitter", "retried in step with the others"),
    }
}
