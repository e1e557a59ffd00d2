//! The runs in which faults come in pairs, right after rare events.

use super::Run;
use crate::rig::Mix;

const fn pairs(kind: &'static str, count: u64) -> Run {
    Run {
        mix: |_| Mix::Pairs,
        count,
        ..Run::of("Pairs of faults", kind)
    }
}

pub(super) const RUNS: &[Run] = &[
    pairs("abd", 60),
    pairs("linearizable", 60),
    pairs("local", 60),
    pairs("primary-backup", 60),
    pairs("raft", 60),
    pairs("replicated", 60),
    pairs("sharded", 60),
    pairs("sharded-causal", 60),
    pairs("sharded-raft", 60),
    pairs("sharded-replicated", 120),
    pairs("smr", 60),
    pairs("transactions", 60),
    pairs("versioned", 60),
    // Logs are truncated after each slot, and elections are short enough for a round.
    Run {
        name: "Pairs of faults, truncated logs",
        options: &[
            ("checkpoint-frequency", &["1"]),
            ("f", &["1"]),
            ("loss", &["5%"]),
            ("latency-max", &["5ms"]),
        ],
        ..pairs("linearizable", 300)
    },
    // Only this engine reads its disk while it serves. Other clients go on while one waits to retry.
    Run {
        name: "Pairs of faults, storage errors",
        options: &[
            ("engine", &["embedded"]),
            ("retries", &["4"]),
            ("reply-loss", &["25%"]),
            ("latency-max", &["5ms"]),
        ],
        ..pairs("versioned", 600)
    },
];
