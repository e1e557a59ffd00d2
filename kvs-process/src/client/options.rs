//! The options that all clients have. The playground and the command line show their doc comments as help texts.

use crate::options::{CLIENTS, Condition, Needs, choices, options};
use crate::time::Span;

/// Restricts an option to stores whose values track causal dependencies.
const CAUSAL_VALUES: &[Condition] = &[Condition::Is("values", "causal")];

options! {
    /// How a client behaves.
    pub struct ClientOptions {
        /// What a client's next write depends on: everything the client has read, or only the result of its last read.
        #[option(CLIENTS.named("read-context", "Writes depend on").needs(Needs::MergedValues).only_with(CAUSAL_VALUES))]
        pub read_context: ReadContext = ReadContext::Carried,
        /// How long a client waits for a reply before it retries.
        #[option(CLIENTS.named("retry-after", "Retry after").between(10, 60_000))]
        pub retry_after: Span = Span::from_ms(300),
        /// How many times a client retries before the request times out.
        #[option(CLIENTS.named("retries", "Retries").between(0, 100))]
        pub retries: u32 = 8,
    }
}

choices! {
    /// The reads on which a client's write depends.
    pub enum ReadContext {
        /// Everything that the client has ever read or written.
        Carried = ("carried", "All that was read"),
        /// Only the client's last read or write.
        Nearest = ("nearest", "The last read"),
    }
}
