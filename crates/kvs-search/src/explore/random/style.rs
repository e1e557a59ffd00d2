//! The styles of random runs.
//!
//! A style decides which kinds of fault a run may have, how they are timed, and what the workload looks like. No single
//! style finds every bug, so the seeds of a search rotate through all styles that fit the store.

use alloc::vec::Vec;

use kvs_process::routing::RoutingOptions;
use kvs_process::store::{Fault, Faults, Guarantee};
use kvs_sim::Runner;

use super::{RandomRuns, RequestMix, RunRng};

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

/// One in this many seeds has a [long](Style::Long) run, which takes as much time as dozens of others.
const SEEDS_PER_LONG_RUN: u64 = 250;
/// In a store with transactions, one in this many seeds has [long ones](Style::LongTransactions).
const SEEDS_PER_LONG_TRANSACTIONS: u64 = 100;
/// One in this many seeds has a [steady](Style::Steady) run.
const SEEDS_PER_STEADY_RUN: u64 = 6;

impl Style {
    /// Returns the style of a seed's run. `runner` holds the freshly booted cluster.
    pub(super) fn for_seed(settings: &RandomRuns, seed: u64, runner: &Runner) -> Self {
        if let Some(style) = settings.style {
            return style;
        }
        if seed % SEEDS_PER_LONG_RUN == SEEDS_PER_LONG_RUN - 1 {
            return Self::Long;
        }
        if settings.config.has_transactions() && seed % SEEDS_PER_LONG_TRANSACTIONS == SEEDS_PER_LONG_TRANSACTIONS - 1 {
            return Self::LongTransactions;
        }
        if seed.is_multiple_of(SEEDS_PER_STEADY_RUN) {
            return Self::Steady;
        }

        // Leave the seeds of steady runs out of the count. Otherwise, each of them would skip one style in the
        // rotation.
        let position = seed - seed / SEEDS_PER_STEADY_RUN;
        let styles = Self::rotation(settings, runner);
        styles[usize::try_from(position % styles.len() as u64).unwrap_or_default()]
    }

    /// Returns the styles through which a store's seeds rotate. A style that is listed twice gets twice as many seeds.
    pub(super) fn rotation(settings: &RandomRuns, runner: &Runner) -> Vec<Self> {
        use Style::{Calm, Crashes, Epochs, Mixed, Network, OneKey, Outage, Rounds};

        let config = &settings.config;
        let has_terms = config
            .server_ids()
            .any(|server| runner.world().node(server).status().term.is_some());
        let has_leader = has_terms || config.is_ordered() || config.routing == RoutingOptions::Leader;

        let mut styles = if config.servers == 1 {
            vec![Calm, Mixed, Network, Crashes, OneKey, Outage]
        } else if has_leader {
            vec![
                Epochs, Mixed, Epochs, Network, Epochs, Crashes, Epochs, OneKey, Epochs, Calm, Rounds, Epochs, Outage,
            ]
        } else if config.replication().gossips() {
            vec![Calm, Mixed, Outage, Network, Crashes, OneKey, Outage, Epochs]
        } else if !settings.guarantees().contains(&Guarantee::Linearizability) && config.has_clients() {
            // Give weakly consistent stores more `Outage` runs, because they may forget data over time. They get fewer
            // `Rounds` runs, because they have fewer rounds of messages to get wrong.
            vec![
                Calm, Mixed, Outage, Network, Rounds, Outage, Crashes, OneKey, Outage, Rounds, Epochs,
            ]
        } else {
            vec![
                Calm, Mixed, Rounds, Network, Rounds, Crashes, Rounds, Outage, Rounds, OneKey, Epochs,
            ]
        };

        // Drop the `Rounds` style where it can't work: it has to delay messages, and needs clients that send single
        // requests, not transactions.
        if !settings.faults.contains(Fault::Delay) || !config.has_clients() || config.has_transactions() {
            styles.retain(|style| *style != Rounds);
        }
        styles
    }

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
