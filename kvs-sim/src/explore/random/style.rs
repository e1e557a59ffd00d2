//! The styles of random run. No single one finds every mistake, so the seeds of a search take turns among them.

use alloc::vec::Vec;

use kvs_process::routing::RoutingOptions;
use kvs_process::store::{Fault, Faults, Guarantee};

use super::{Random, RandomRuns, RequestMix};
use crate::Runner;

/// A style of random run: its faults, and how it times them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Style {
    /// All kinds of fault at a steady pace, often under the clients' own random traffic.
    Steady,
    /// No faults, and many requests for one key. Faults keep clients waiting, so races between requests need this.
    Calm,
    /// All kinds of fault, at a pace that differs between runs.
    Mixed,
    /// The same with one key.
    OneKey,
    /// Only faults that change the order of messages, and one key.
    Network,
    /// Only crashes.
    Crashes,
    /// One fault after the other hits the leader, and lasts until the others have replaced it.
    Epochs,
    /// Each broadcast reaches only some servers, and the other messages arrive late. One key.
    Rounds,
    /// A few requests, and a fault that outlasts the store's timers.
    Outage,
    /// Hundreds of writes and a few restarts, for the mistakes in snapshots and compaction.
    Long,
}

/// One of so many seeds has a [long](Style::Long) run, which takes as much time as dozens of others.
const SEEDS_PER_LONG_RUN: u64 = 250;
/// One of so many seeds has a [steady](Style::Steady) run.
const SEEDS_PER_STEADY_RUN: u64 = 6;

impl Style {
    /// Returns the style of a run that has just booted.
    pub(super) fn of(hunt: &RandomRuns, seed: u64, runner: &Runner) -> Self {
        if let Some(style) = hunt.style {
            return style;
        }
        if seed % SEEDS_PER_LONG_RUN == SEEDS_PER_LONG_RUN - 1 {
            return Self::Long;
        }
        if seed.is_multiple_of(SEEDS_PER_STEADY_RUN) {
            return Self::Steady;
        }
        let turn = seed - seed / SEEDS_PER_STEADY_RUN;
        let styles = Self::all_for(hunt, runner);
        styles[usize::try_from(turn % styles.len() as u64).unwrap_or_default()]
    }

    /// Returns the styles among which the seeds of a store take turns. Each occurs as often as its weight says.
    pub(super) fn all_for(hunt: &RandomRuns, runner: &Runner) -> Vec<Self> {
        use Style::{Calm, Crashes, Epochs, Mixed, Network, OneKey, Outage, Rounds};
        let config = &hunt.config;
        let has_terms = config.server_ids().any(|server| runner.world().node(server).status().term.is_some());
        let has_leader = has_terms || config.is_ordered() || config.routing == RoutingOptions::Leader;
        let mut styles = match config.servers {
            1 => vec![Calm, Mixed, Network, Crashes, OneKey, Outage],
            _ if has_leader => {
                vec![
                    Epochs, Mixed, Epochs, Network, Epochs, Crashes, Epochs, OneKey, Epochs, Calm, Rounds, Epochs,
                    Outage,
                ]
            }
            _ if config.replication().gossips() => vec![Calm, Mixed, Outage, Network, Crashes, OneKey, Outage, Epochs],
            // Such servers are free to forget, and have fewer rounds to get wrong.
            _ if !hunt.guarantees().contains(&Guarantee::Linearizability) && config.has_clients() => {
                vec![Calm, Mixed, Outage, Network, Rounds, Outage, Crashes, OneKey, Outage, Rounds, Epochs]
            }
            _ => vec![Calm, Mixed, Rounds, Network, Rounds, Crashes, Rounds, Outage, Rounds, OneKey, Epochs],
        };
        if !hunt.faults.contains(Fault::Delay) || !config.has_clients() || config.has_transactions() {
            styles.retain(|style| *style != Rounds);
        }
        styles
    }

    /// Returns those of a search's kinds of fault that fit this style.
    pub(super) fn faults(self, of_search: Faults) -> Faults {
        use Fault::{BadLinks, Crash, Delay, Duplicate, Loss, Partition, Pause, Roaming, Wipe};
        let fitting = match self {
            Self::Steady | Self::Mixed | Self::OneKey => return of_search,
            Self::Epochs => return of_search.without(&[Fault::Overload]),
            Self::Long => Faults::of(&[Roaming, Crash]),
            Self::Rounds => Faults::of(&[Roaming, Crash, Duplicate, Delay]),
            Self::Outage => Faults::of(&[Roaming, Crash, Partition, Pause, Delay]),
            Self::Calm => Faults::of(&[Roaming]),
            Self::Network => Faults::of(&[Roaming, Loss, Duplicate, Delay, BadLinks, Pause]),
            Self::Crashes => Faults::of(&[Roaming, Crash, Wipe]),
        };
        of_search.iter().filter(|fault| fitting.contains(*fault)).collect()
    }

    /// Returns the requests of a search, changed for this style.
    pub(super) fn workload(self, usual: RequestMix, random: &mut Random) -> RequestMix {
        let (length, keys) = match self {
            Self::Steady | Self::Mixed | Self::Crashes => (1, usual.keys),
            Self::Long => return RequestMix { reads_percent: usual.reads_percent / 2, ..usual },
            Self::Calm => (3, 1),
            Self::Network => (2, 1),
            Self::OneKey | Self::Rounds => (1, 1),
            Self::Outage => {
                let reads_percent = if usual.reads_percent == 100 { 100 } else { usual.reads_percent / 4 };
                let deletes_percent = usual.deletes_percent.saturating_mul(2).min(50).max(usual.deletes_percent);
                return RequestMix { reads_percent, deletes_percent, ..usual };
            }
            Self::Epochs => (1, random.pick(&[1, usual.keys], 1)),
        };
        RequestMix { moves: usual.moves.saturating_mul(length), keys, ..usual }
    }

    /// Whether a run begins with restarts that are aimed at the protocol's rounds.
    pub(super) fn has_opening(self) -> bool {
        matches!(self, Self::Mixed | Self::OneKey | Self::Crashes)
    }
}
