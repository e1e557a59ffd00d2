//! Message loss at the endpoints: a client drops its request before sending it, or a server drops its response after
//! executing the request.

use kvs_process::process::{Context, Protocol};
use kvs_process::random::Probability;

/// Drops messages before they reach the network.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PacketLossWrapper {
    rate: Probability,
}

impl PacketLossWrapper {
    /// Creates a wrapper that drops messages with this probability.
    pub fn new(rate: Probability) -> Self {
        Self { rate }
    }

    /// Decides at random whether to drop the next message.
    pub fn drops<R: Protocol>(self, cx: &mut Context<'_, R>) -> bool {
        const MILLION: u32 = 1_000_000;
        // At a rate of 0% or 100%, don't consume a random number.
        match self.rate.as_ppm() {
            0 => false,
            MILLION => true,
            ppm => cx.random_below(MILLION) < ppm,
        }
    }
}
