use crate::options::{LIMITS, Limits, ORDER, SAFETY, options};
use crate::process::Mark;
use crate::quorum::majority;
use crate::time::Span;

// The marks of rules that are switched off.
pub(super) const SKIPPED_WRITE_BACK: Mark = Mark("returned a value without storing it at a majority first");
pub(super) const REPLIED_ALONE: Mark = Mark("replied without waiting for any other replica");
pub(super) const SKIPPED_QUERY: Mark = Mark("chose the tag of a write without asking the other replicas");

options! {
    /// Options of ABD registers.
    pub struct Options {
        /// How long a coordinator waits for replies from the other replicas before it resends its messages.
        #[option(ORDER.named("quorum-resend", "Resend after").between(10, 60_000))]
        pub resend_after: Span = Span::from_ms(100),
        /// How many replicas a read asks, and a write before it chooses a tag. 0: a majority. If read and write quorums
        /// together are no more than all replicas, a read can miss the newest value.
        #[option(ORDER.named("read-quorum", "Read quorum").between(0, 9))]
        pub read_quorum: u32 = 0,
        /// How many replicas must store a value before the client gets its reply. 0: a majority. If read and write
        /// quorums together are no more than all replicas, a read can miss the newest value.
        #[option(ORDER.named("write-quorum", "Write quorum").between(0, 9))]
        pub write_quorum: u32 = 0,
        /// On: a read stores its value at a majority before it returns it. Off: a later read can return an older value.
        #[option(SAFETY.named("read-writes-back", "Reads write back").marked(SKIPPED_WRITE_BACK))]
        pub writes_back: bool = true,
        /// On: a write gets a newer tag than a majority has. Off: it can get an older one, and replicas ignore it.
        #[option(SAFETY.named("write-asks-first", "Writes ask for tags").marked(SKIPPED_QUERY))]
        pub writes_ask: bool = true,
        /// On: a coordinator waits for replies from a majority. Off: it replies alone, and the other replicas may not
        /// have the value.
        #[option(SAFETY.named("ask-majority", "Wait for a majority").marked(REPLIED_ALONE))]
        pub asks_majority: bool = true,
        /// On: a client retries a write at the replica that gave it its tag. Off: it tries the next replica, and the
        /// write can happen twice.
        #[option(SAFETY.named("one-coordinator", "Retry writes at one replica"))]
        pub one_coordinator: bool = true,
        /// How many records its journal holds.
        #[option(LIMITS)]
        pub limits: Limits = Limits::Usual,
    }
}

impl Options {
    /// Returns how many of `replicas` a coordinator asks for their newest value, and how many must store one.
    pub fn quorums(&self, replicas: u32) -> (u32, u32) {
        let size = |quorum| if quorum == 0 { majority(replicas) } else { quorum };
        (size(self.read_quorum), size(self.write_quorum))
    }
}
