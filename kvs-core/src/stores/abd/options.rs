//! The options and safety rules of ABD registers.

use kvs_process::options::{LIMITS, Limits, ORDER, RuleSet, SAFETY, options, rules};
use kvs_process::replication::majority;
use kvs_process::time::Span;

options! {
    /// Options of ABD registers.
    pub struct Options {
        /// How long a coordinator waits for replies from the other replicas before it resends its messages.
        #[option(ORDER.named("quorum-resend", "Resend after").between(10, 60_000))]
        pub resend_after: Span = Span::from_ms(100),
        /// How many replicas a read asks. A write asks the same number before it chooses a tag. 0 means a majority.
        /// Unless the read and write quorums add up to more than the number of replicas, a read can miss the newest
        /// value.
        #[option(ORDER.named("read-quorum", "Read quorum").between(0, 9))]
        pub read_quorum: u32 = 0,
        /// How many replicas must store a value before the client gets its reply. 0 means a majority. Unless the read
        /// and write quorums add up to more than the number of replicas, a read can miss the newest value.
        #[option(ORDER.named("write-quorum", "Write quorum").between(0, 9))]
        pub write_quorum: u32 = 0,
        /// The safety rules.
        #[options(RuleSet<Rule>)]
        pub rules: RuleSet<Rule> = RuleSet::default(),
        /// On: a client retries a write at the replica that chose the write's tag. Off: it tries the next replica, and
        /// the write can happen twice.
        #[option(SAFETY.named("one-coordinator", "Retry writes at one replica"))]
        pub one_coordinator: bool = true,
        /// How many records its journal holds.
        #[option(LIMITS)]
        pub limits: Limits = Limits::Usual,
    }
}

rules! {
    /// The safety rules of ABD registers.
    pub enum Rule {
        /// On: a read writes its value back to a majority before returning. Off: a later read can return an older
        /// value.
        ReadWritesBack =
            ("read-writes-back", "Reads write back", "returned a value without storing it at a majority first"),
        /// On: a write first asks a majority for their tags, and picks a newer one. Off: its tag can be too old, so
        /// replicas ignore the write.
        WriteAsksFirst =
            ("write-asks-first", "Writes ask for tags", "chose the tag of a write without asking the other replicas"),
        /// On: a coordinator waits for replies from a majority. Off: it answers the client without waiting, and the
        /// other replicas may not have the value.
        AskMajority = ("ask-majority", "Wait for a majority", "replied without waiting for any other replica"),
    }
}

impl Options {
    /// Returns the quorum sizes for a group of `replicas`, with a majority in place of each size that is set to 0.
    pub(super) fn quorum_sizes(&self, replicas: u32) -> QuorumSizes {
        let size = |quorum| if quorum == 0 { majority(replicas) } else { quorum };
        QuorumSizes {
            read: size(self.read_quorum),
            write: size(self.write_quorum),
        }
    }
}

/// How many replicas take part in each phase of an operation, including the coordinator.
pub(super) struct QuorumSizes {
    /// How many replicas must answer a query.
    pub(super) read: u32,
    /// How many replicas must acknowledge an update.
    pub(super) write: u32,
}
