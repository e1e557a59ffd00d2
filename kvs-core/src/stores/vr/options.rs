use crate::options::{LIMITS, Limits, ORDER, SAFETY, options};
use crate::process::Mark;
use crate::time::Span;

/// How long a replica waits for a heartbeat from the primary before it starts a view change. The actual time is random,
/// up to [`LONGEST_SILENCE`].
pub(super) const VIEW_CHANGE_TIMEOUT: Span = Span::from_ms(300);
/// The longest possible timeout before a replica starts a view change.
pub(crate) const LONGEST_SILENCE: Span = VIEW_CHANGE_TIMEOUT.saturating_mul(2);
/// How often the primary sends a heartbeat, and a waiting replica resends its messages.
pub(super) const COMMIT_INTERVAL: Span = Span::from_ms(75);

// The marks of rules that are switched off.
pub(super) const KEPT_OWN_LOG: Mark = Mark("kept its own log, although another one was newer");
pub(super) const SKIPPED_RECOVERY: Mark = Mark("rejoined at once, with an empty log");

options! {
    /// Options of Viewstamped Replication.
    pub struct VrOptions {
        /// How many executed requests a replica repeats in the messages of a view change, for replicas that are behind.
        // All of them would take longer than any timeout once the log is long.
        #[option(ORDER.named("view-change-overlap", "Requests repeated").between(0, 10_000))]
        pub overlap: u32 = 1_000,
        /// How many requests a primary resends to a backup at once.
        #[option(LIMITS)]
        pub limits: Limits = Limits::Usual,
        /// The safety rules.
        #[options(Rules)]
        pub rules: Rules = Rules::default(),
    }
}

options! {
    /// The safety rules. Turning one off breaks a guarantee.
    #[derive(Copy)]
    pub struct Rules {
        /// On: a new primary takes the longest log of the latest view. Off: it keeps its own, and acknowledged writes
        /// can be lost.
        // Section 4.2, step 3.
        #[option(SAFETY.named("longest-log", "Adopt the longest log").marked(KEPT_OWN_LOG))]
        pub takes_longest_log: bool = true,
        /// On: after a crash, a replica first gets its state from a majority. Off: it takes part at once, with an empty
        /// log.
        // Section 4.3.
        #[option(SAFETY.named("recovery-quorum", "Recover from a majority").marked(SKIPPED_RECOVERY))]
        pub recovers_by_quorum: bool = true,
        /// On: a replica writes its view number to disk. Off: after a crash it can return to an older view.
        // The report does not require this, but it is needed: see pitfall 3 of the module.
        #[option(SAFETY.named("keep-view", "View number on disk"))]
        pub keeps_view: bool = true,
    }
}
