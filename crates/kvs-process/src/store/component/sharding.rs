//! The options of stores that divide their keys among shards.
//!
//! The doc comment of each option is the help text that users see.

use crate::mark::Mark;
use crate::options::{CLUSTER, Needs, SAFETY, choices, options};
use crate::routing::map::Placement;
use crate::routing::ring::RingOptions;

/// Recorded when a server serves a request that it would have refused with `fencing=on`.
pub const UNFENCED: Mark = Mark("served a key that it did not own");

options! {
    /// The sharding options of servers.
    pub struct ShardingOptions {
        /// How keys are assigned to shards. Hash ring: few keys move when a shard joins or leaves. Hash modulo shards:
        /// at least half of the keys move.
        #[option(CLUSTER.named("router", "Assign keys by"))]
        pub placement: Placement = Placement::Ring(RingOptions::default()),
        /// On: a server refuses keys that it doesn't own yet, or no longer owns. Off: two servers can accept writes for
        /// one key.
        #[option(SAFETY.named("fencing", "Fencing").marked(UNFENCED).needs(Needs::NoGroups))]
        pub fencing: bool = true,
        /// What a server does with a request for a key that it doesn't own: refuse it and name the owner, or forward
        /// it.
        #[option(SAFETY.named("misrouted", "Request at the wrong server").needs(Needs::NoGroups))]
        pub misrouted: Misrouted = Misrouted::Refused,
    }
}

choices! {
    /// How a server handles a request for another shard's key.
    pub enum Misrouted {
        /// Refuse the request and send the newest view.
        Refused = ("refused", "Name the owner"),
        /// Forward the request to an owner and pass the response back. A read of several keys is still refused.
        Forwarded = ("forwarded", "Forward it"),
    }
}
