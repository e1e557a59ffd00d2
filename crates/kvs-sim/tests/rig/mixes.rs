//! Mixes of faults that the default search lacks: damaged disks, large stores, and timeouts that are too short.

use kvs_process::store::{ClusterConfig, Fault};
use kvs_search::explore::{RandomRuns, RequestMix, Style};

/// The size and the timing of the store in a run, and what is checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mix {
    /// The faults and styles of the default search in a small store. Then a phase without faults, after which clients
    /// must have replies and replicas must be equal.
    Usual,
    /// Faults at a steady pace, with more keys, clients, servers and shards, logs that are compacted after a few
    /// entries, and tombstones that expire soon. Then the same phase without faults.
    Large,
    /// Timeouts shorter than the latency: elections, leases, view changes and retries race with late messages. Only
    /// safety is judged.
    Races,
    /// Faults come in [pairs](super::pairs), on lossy links, and may damage many disks. Unless they have, the same
    /// phase without faults follows.
    Pairs,
}

impl Mix {
    /// Returns a search through runs of this mix.
    pub(crate) fn hunt(self, config: ClusterConfig) -> RandomRuns {
        let mut hunt = RandomRuns::new(config);
        // The default search leaves these out, because such a run can hardly be shrunk.
        hunt.faults = hunt.faults.with(&[Fault::FlippedBit, Fault::DamagedFile]);
        match self {
            Self::Usual | Self::Pairs => {}
            // Otherwise so many requests for one key overlap that the checker can't decide the run.
            Self::Large => {
                hunt.faults = hunt.faults.without(&[Fault::BadLinks, Fault::Delay, Fault::EarlyTimer]);
                hunt.style = Some(Style::Steady);
            }
            Self::Races => {
                // The options of the store already make its links slow and unreliable.
                hunt.faults = hunt.faults.without(&[Fault::BadLinks]);
                // The other styles wait for a leader, which these timeouts may never allow.
                hunt.style = Some(Style::Steady);
                hunt.checks_progress = false;
            }
        }
        hunt
    }

    /// Returns the workload, with a random number of keys and steps in some mixes.
    pub(crate) fn workload(self, pick: &mut impl FnMut(&[u32]) -> u32) -> RequestMix {
        let usual = RequestMix::default();
        match self {
            Self::Usual | Self::Pairs => usual,
            Self::Large => RequestMix {
                keys: pick(&[3, 6, 12]),
                moves: pick(&[40, 80, 160]),
                ..usual
            },
            Self::Races => RequestMix {
                keys: pick(&[1, 2, 4]),
                moves: pick(&[60, 120]),
                ..usual
            },
        }
    }

    /// Returns the options that this mix draws in place of the usual ones.
    pub(crate) fn draws(self, kind: &'static str) -> Vec<&'static Draw> {
        let (for_all, for_store) = match self {
            Self::Usual => return Vec::new(),
            Self::Pairs => return LOSSY.iter().collect(),
            Self::Large => (LARGE, large(kind)),
            Self::Races => (LATE, races(kind)),
        };
        for_all.iter().chain(for_store).collect()
    }
}

/// Options that are drawn together, and their possible combinations of values.
pub(crate) type Draw = (&'static [&'static str], &'static [&'static [&'static str]]);

const LARGE: &[Draw] = &[(&["clients"], &[&["3"], &["5"], &["8"]])];

const LOSSY: &[Draw] = &[(&["clients"], &[&["2"], &["3"]]), (&["loss"], &[&["5%"], &["25%"]])];

const LATE: &[Draw] = &[
    (
        &["latency-min", "latency-max"],
        &[&["0s", "60ms"], &["0s", "500ms"], &["5ms", "500ms"]],
    ),
    (&["retry-after"], &[&["50ms"], &["300ms"], &["2s"]]),
    (&["retries"], &[&["4"], &["20"]]),
    (&["clients"], &[&["2"], &["3"], &["5"]]),
];

fn large(kind: &'static str) -> &'static [Draw] {
    match kind {
        "replicated" => &[
            (&["replicas"], &[&["3"], &["5"], &["7"]]),
            (&["anti-entropy-interval"], &[&["100ms"], &["500ms"]]),
            (
                &["certificate-age", "dormant-age"],
                &[&["1s", "1s"], &["1s", "3600s"], &["5s", "60s"]],
            ),
        ],
        "sharded" => &[(&["shards", "spares"], &[&["3", "2"], &["5", "3"], &["8", "4"]])],
        "sharded-replicated" | "sharded-causal" => &[(
            &["shards", "spares", "replicas"],
            &[&["3", "2", "3"], &["4", "2", "2"], &["6", "3", "1"]],
        )],
        "sharded-raft" => &[
            (
                &["shards", "spares", "replicas"],
                &[&["3", "2", "3"], &["6", "2", "1"], &["2", "1", "5"]],
            ),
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
            &[
                &["60ms", "120ms", "40ms"],
                &["60ms", "60ms", "50ms"],
                &["500ms", "300ms", "100ms"],
            ],
        )],
        "transactions" => &[
            (&["lock-timeout"], &[&["10ms"], &["100ms"], &["1s"]]),
            (
                &["latency-max", "election-timeout", "heartbeat"],
                &[&["60ms", "120ms", "40ms"], &["20ms", "1s", "100ms"]],
            ),
        ],
        "replicated" => &[
            (
                &["gossip-interval", "anti-entropy-interval"],
                &[&["20ms", "50ms"], &["100ms", "300ms"]],
            ),
            (
                &["certificate-age", "dormant-age"],
                &[&["300ms", "1s"], &["300ms", "3600s"]],
            ),
        ],
        "sharded-replicated" | "sharded-causal" => &[(
            &["gossip-interval", "anti-entropy-interval"],
            &[&["20ms", "50ms"], &["100ms", "300ms"]],
        )],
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
                &["latency-max", "i-am-leader-check", "i-am-leader-send"],
                &[
                    &["60ms", "120ms", "30ms"],
                    &["60ms", "60ms", "50ms"],
                    &["500ms", "300ms", "100ms"],
                    &["20ms", "20s", "100ms"],
                ],
            ),
            (&["backoff"], &[&["on"], &["off"]]),
        ],
        "primary-backup" => &[(&["latency-max"], &[&["300ms"], &["750ms"], &["20ms"]])],
        _ => &[],
    }
}
