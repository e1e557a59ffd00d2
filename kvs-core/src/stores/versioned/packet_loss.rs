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

    /// Whether the next message is dropped.
    pub fn drops<R: Protocol>(self, cx: &mut Context<'_, R>) -> bool {
        const WHOLE: u32 = 1_000_000;
        // Certain outcomes draw no random number.
        match self.rate.as_ppm() {
            0 => false,
            WHOLE => true,
            ppm => cx.random_below(WHOLE) < ppm,
        }
    }
}
