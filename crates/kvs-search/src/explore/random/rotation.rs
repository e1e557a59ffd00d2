//! Decides which [`Style`] a seed gets.

use alloc::vec::Vec;

use kvs_process::routing::RoutingOptions;
use kvs_process::store::{Fault, Guarantee};
use kvs_sim::Runner;

use super::RandomRuns;
use super::style::Style;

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
}
