//! The options that all clients have. The playground and the command line show their doc comments as help texts.

use crate::options::{CLIENTS, options};
use crate::time::Span;

options! {
    /// How a client behaves.
    pub struct ClientOptions {
        /// How long a client waits for a reply before it retries.
        #[option(CLIENTS.named("retry-after", "Retry after").between(10, 60_000))]
        pub retry_after: Span = Span::from_ms(300),
        /// How many times a client retries before the request times out.
        #[option(CLIENTS.named("retries", "Retries").between(0, 100))]
        pub retries: u32 = 8,
    }
}
