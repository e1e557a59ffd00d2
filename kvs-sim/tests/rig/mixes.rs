//! The mixes of random runs: their faults, workloads and unusual options.

use kvs_core::fault::{Fault, Faults};
use kvs_core::zoo::Architecture;
use kvs_sim::explore::{Hunt, RequestMix, Style};

/// The kinds of fault in a run, its size, and what is checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Mix {
    /// Every kind of fault in a small store, then a phase without faults, after which clients must have replies and
    /// replicas must be equal.
    Everything,
    /// Like `Everything`, but without crashes. No server loses its memory, so no acknowledged write may be missing at
    /// the end.
    NoCrashes,
    /// Like `Everything`, with more keys, clients, servers and shards, logs that are compacted after a few entries, and
    /// tombstones that expire soon.
    Large,
    /// Timeouts shorter than the latency: elections, leases, view changes and retries race with late messages. Only
    /// safety is judged.
    Races,
    /// The store of `Everything`, in the styles of run that the other mixes lack. Even seeds take turns among them.
    Styles,
}

impl Mix {
    /// Returns a search through runs of this mix.
    pub(crate) fn hunt(self, architecture: Architecture) -> Hunt {
        let usual = Hunt::new(architecture);
        let style = (self != Self::Styles).then_some(Style::Steady);
        Hunt { faults: self.faults(usual.faults), style, checks_progress: self != Self::Races, ..usual }
    }

    /// Returns the kinds of fault in this mix, from those that apply to the store.
    fn faults(self, usual: Faults) -> Faults {
        // Here, the architecture itself determines how unreliable links are.
        let races = usual.with(&[Fault::FlippedBit, Fault::DamagedFile]).without(&[Fault::BadLinks]);
        let large = races.without(&[Fault::Delay, Fault::EarlyTimer]);
        let small = large.without(&[Fault::Partition]);
        match self {
            Self::Styles => usual,
            Self::Races => races,
            Self::Large => large,
            Self::Everything => small,
            Self::NoCrashes => small.without(&[Fault::Crash, Fault::Wipe, Fault::FlippedBit, Fault::DamagedFile]),
        }
    }

    /// Returns the workload, with a random number of keys and steps in some mixes.
    pub(crate) fn workload(self, pick: &mut impl FnMut(&[u32]) -> u32) -> RequestMix {
        let usual = RequestMix::default();
        match self {
            Self::Everything | Self::NoCrashes | Self::Styles => usual,
            Self::Large => RequestMix { keys: pick(&[3, 6, 12]), moves: pick(&[40, 80, 160]), ..usual },
            Self::Races => RequestMix { keys: pick(&[1, 2, 4]), moves: pick(&[60, 120]), ..usual },
        }
    }

    /// Returns the options that this mix draws in place of the usual ones.
    pub(crate) fn draws(self, kind: &'static str) -> Vec<&'static Draw> {
        let (for_all, for_store) = match self {
            Self::Everything | Self::NoCrashes | Self::Styles => return Vec::new(),
            Self::Large => (LARGE, large(kind)),
            Self::Races => (LATE, races(kind)),
        };
        for_all.iter().chain(for_store).collect()
    }
}

/// Options that are drawn together, and their possible combinations of values.
pub(crate) type Draw = (&'static [&'static str], &'static [&'static [&'static str]]);

const LARGE: &[Draw] = &[(&["clients"], &[&["3"], &["5"], &["8"]])];

const LATE: &[Draw] = &[
    (&["latency-min", "latency-max"], &[&["0s", "60ms"], &["0s", "500ms"], &["5ms", "500ms"]]),
    (&["retry-after"], &[&["50ms"], &["300ms"], &["2s"]]),
    (&["retries"], &[&["4"], &["20"]]),
    (&["clients"], &[&["2"], &["3"], &["5"]]),
];

fn large(kind: &'static str) -> &'static [Draw] {
    match kind {
        "replicated" => &[
            (&["replicas"], &[&["3"], &["5"], &["7"]]),
            (&["anti-entropy-interval"], &[&["100ms"], &["500ms"]]),
            (&["certificate-age", "dormant-age"], &[&["1s", "1s"], &["1s", "3600s"], &["5s", "60s"]]),
        ],
        "sharded" => &[(&["shards", "spares"], &[&["3", "2"], &["5", "3"], &["8", "4"]])],
        "sharded-replicated" | "sharded-causal" => {
            &[(&["shards", "spares", "replicas"], &[&["3", "2", "3"], &["4", "2", "2"], &["6", "3", "1"]])]
        }
        "sharded-raft" => &[
            (&["shards", "spares", "replicas"], &[&["3", "2", "3"], &["6", "2", "1"], &["2", "1", "5"]]),
            (&["snapshot-every"], &[&["1"], &["3"], &["8"]]),
        ],
        "raft" => &[
            (&["replicas", "spares"], &[&["5", "0"], &["5", "2"], &["7", "1"]]),
            (&["snapshot-every"], &[&["1"], &["3"], &["8"]]),
        ],
        "abd" => &[(&["replicas"], &[&["5"], &["6"], &["7"]])],
        "smr" => &[
            (&["replicas"], &[&["4"], &["5"], &["7"]]),
            (&["snapshot-every"], &[&["1"], &["3"]]),
            (&["max-entries"], &[&["2"], &["10000"]]),
        ],
        "linearizable" => &[
            (&["f", "replicas", "proposers"], &[&["1", "5", "4"], &["2", "5", "5"]]),
            (&["checkpoint-frequency"], &[&["1"], &["3"]]),
        ],
        "primary-backup" => &[(&["replicas", "backups"], &[&["5", "2"], &["5", "3"], &["5", "4"]])],
        _ => &[],
    }
}

fn races(kind: &'static str) -> &'static [Draw] {
    match kind {
        "sharded-raft" => &[(
            &["latency-max", "election-timeout", "heartbeat"],
            &[&["60ms", "120ms", "40ms"], &["60ms", "60ms", "50ms"], &["500ms", "300ms", "100ms"]],
        )],
        "transactions" => &[
            (&["lock-timeout"], &[&["10ms"], &["100ms"], &["1s"]]),
            (
                &["latency-max", "election-timeout", "heartbeat"],
                &[&["60ms", "120ms", "40ms"], &["20ms", "1s", "100ms"]],
            ),
        ],
        "replicated" => &[
            (&["gossip-interval", "anti-entropy-interval"], &[&["20ms", "50ms"], &["100ms", "300ms"]]),
            (&["certificate-age", "dormant-age"], &[&["300ms", "1s"], &["300ms", "3600s"]]),
        ],
        "sharded-replicated" | "sharded-causal" => {
            &[(&["gossip-interval", "anti-entropy-interval"], &[&["20ms", "50ms"], &["100ms", "300ms"]])]
        }
        "raft" => &[
            (&["replicas", "spares"], &[&["3", "0"], &["3", "1"], &["5", "0"]]),
            (&["pre-vote"], &[&["off"], &["off"], &["on"]]),
            // With the last combination, leaders stay for a while, and elections start only from timers that fire
            // early.
            (
                &["latency-max", "election-timeout", "heartbeat"],
                &[
                    &["60ms", "120ms", "40ms"],
                    &["60ms", "60ms", "50ms"],
                    &["500ms", "300ms", "100ms"],
                    &["20ms", "20s", "100ms"],
                ],
            ),
        ],
        "abd" => &[(&["quorum-resend"], &[&["20ms"], &["100ms"]])],
        "smr" => &[(&["resend-after"], &[&["20ms"], &["100ms"]])],
        "linearizable" => &[
            (
                &["latency-max", "i-am-leader-check", "i-am-leader-send", "lease"],
                &[
                    &["60ms", "120ms", "30ms", "200ms"],
                    &["60ms", "60ms", "50ms", "100ms"],
                    &["500ms", "300ms", "100ms", "500ms"],
                    &["20ms", "20s", "100ms", "200ms"],
                ],
            ),
            (&["backoff"], &[&["on"], &["off"]]),
        ],
        "primary-backup" => {
            &[(&["latency-max", "lease"], &[&["300ms", "1s"], &["750ms", "750ms"], &["20ms", "200ms"]])]
        }
        _ => &[],
    }
}
