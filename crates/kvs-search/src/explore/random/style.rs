//! The styles of random runs.
//!
//! A style decides which kinds of fault a run may have, how they are timed, and what the workload looks like. No single
//! style finds every bug, so the seeds of a search rotate through all styles that fit the store.

use kvs_process::store::{Fault, Faults};

use super::RunRng;

/// A style of random run: its faults, and how it times them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Style {
    /// All kinds of fault at a steady pace, often under the clients' own random traffic.
    Steady,
    /// No faults, and many requests for one key. This finds races between requests, which are rare when faults keep
    /// clients waiting.
    Calm,
    /// All kinds of fault, at a pace that differs between runs.
    Mixed,
    /// Like [`Mixed`](Self::Mixed), but all requests use the same key.
    OneKey,
    /// Only faults that lose, duplicate or delay messages. All requests use the same key.
    Network,
    /// Only crashes.
    Crashes,
    /// Faults hit one leader after another, and last until the other servers have replaced it.
    Epochs,
    /// Each broadcast reaches only some servers in time. All requests use the same key.
    Rounds,
    /// A few requests, and a fault that outlasts the store's timers.
    Outage,
    /// Hundreds of writes and a few restarts, to find bugs in snapshots and compaction.
    Long,
    /// No faults, and transactions that stay open while dozens of others commit.
    LongTransactions,
}

impl Style {
    /// Returns the subset of the `enabled` kinds of fault that this style uses.
    pub(super) fn faults(self, enabled: Faults) -> Faults {
        use Fault::{BadLinks, Crash, Delay, Duplicate, Loss, Partition, Pause, Roaming, Wipe};

        let fitting = match self {
            Self::Steady | Self::Mixed | Self::OneKey => return enabled,
            Self::Epochs => return enabled.without(&[Fault::Overload]),
            Self::Long => Faults::new(&[Roaming, Crash]),
            Self::Rounds => Faults::new(&[Roaming, Crash, Duplicate, Delay]),
            Self::Outage => Faults::new(&[Roaming, Crash, Partition, Pause, Delay]),
            Self::Calm | Self::LongTransactions => Faults::new(&[Roaming]),
            Self::Network => Faults::new(&[Roaming, Loss, Duplicate, Delay, BadLinks, Pause]),
            Self::Crashes => Faults::new(&[Roaming, Crash, Wipe]),
        };
        enabled.iter().filter(|fault| fitting.contains(*fault)).collect()
    }

    /// Adapts the workload of a search to this style.
    pub(super) fn workload(self, base: RequestMix, random: &mut RunRng) -> RequestMix {
        match self {
            Self::Steady | Self::Mixed | Self::Crashes | Self::LongTransactions => base,
            Self::Calm => RequestMix {
                moves: base.moves.saturating_mul(3),
                keys: 1,
                ..base
            },
            Self::Network => RequestMix {
                moves: base.moves.saturating_mul(2),
                keys: 1,
                ..base
            },
            Self::OneKey | Self::Rounds => RequestMix { keys: 1, ..base },
            Self::Epochs => RequestMix {
                keys: random.one_of([1, base.keys]),
                ..base
            },
            Self::Long => RequestMix {
                reads_percent: base.reads_percent / 2,
                ..base
            },
            Self::Outage => {
                // Use fewer reads and more deletes, so that there are changes for the outage to lose. A read-only
                // workload stays read-only.
                let reads_percent = if base.reads_percent == 100 {
                    100
                } else {
                    base.reads_percent / 4
                };
                let doubled_deletes = base.deletes_percent.saturating_mul(2).min(50);
                RequestMix {
                    reads_percent,
                    deletes_percent: doubled_deletes.max(base.deletes_percent),
                    ..base
                }
            }
        }
    }

    /// Whether a run begins with a few [precisely timed restarts](super::timed_restarts).
    pub(super) fn has_timed_restarts(self) -> bool {
        matches!(self, Self::Mixed | Self::OneKey | Self::Crashes)
    }
}

/// The requests of a random run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RequestMix {
    /// The length of the fault phase in *moves*, each of which is at most one request or fault. A typical run makes
    /// between this many and twice as many moves.
    pub moves: u32,
    /// The number of keys.
    pub keys: u32,
    /// The percentage of reads.
    pub reads_percent: u32,
    /// The percentage of deletes among the operations that are not reads.
    pub deletes_percent: u32,
}

impl Default for RequestMix {
    fn default() -> Self {
        Self {
            moves: 40,
            keys: 2,
            reads_percent: 40,
            deletes_percent: 10,
        }
    }
}
