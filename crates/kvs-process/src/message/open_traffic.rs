//! Open traffic: requests arrive at a rate, whether or not earlier ones have been answered, so they can overload a
//! store.
//!
//! In closed traffic ([`Traffic`](super::Traffic)), a client waits for each reply, so the number of requests falls when
//! the store is slow. See Schroeder et al. 2006, "Open Versus Closed: A Cautionary Tale".

use core::fmt;

use serde::{Deserialize, Serialize};

/// Random requests that arrive at random moments (a Poisson process).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpenTraffic {
    /// The average number of requests per second, for all clients together.
    pub rate: u32,
    /// The number of keys: `k1`, `k2` and so on.
    pub keys: u32,
    /// The percentage of reads.
    pub reads_percent: u32,
    /// The percentage of requests that go to the hot key `k1`. The remaining requests are spread over all keys.
    pub popular_percent: u32,
}

impl OpenTraffic {
    /// The maximum of [`Self::rate`].
    pub const RATE_MAX: u32 = 100_000;
}

/// User to client: start, change or stop open traffic.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Message {
    /// Start sending this client's share of the traffic.
    Start {
        /// The traffic of all clients.
        traffic: OpenTraffic,
        /// The number of clients that share the traffic.
        clients: u32,
        /// The seed of the run.
        seed: u64,
    },
    /// Stop sending requests.
    Stop,
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Start { traffic, .. } => write!(f, "open traffic at {}/s", traffic.rate),
            Self::Stop => f.write_str("open traffic off"),
        }
    }
}
