//! Transactions.

use super::Mutant;
use crate::rig::Mix;

pub(crate) const MUTANTS: &[Mutant] = &[
    Mutant {
        id: "Transactions: no check for conflicts",
        kind: "transactions",
        under: USUAL,
        mix: Mix::Usual,
        off: ("check-conflicts", "off"),
        seen_by: &["Snapshot isolation"],
        budget: 100,
        seeds: &[1],
    },
    Mutant {
        id: "Transactions: readers ignore locks",
        kind: "transactions",
        under: &[
            ("isolation", "snapshot"),
            ("clients", "5"),
            ("latency-max", "60ms"),
            ("retry-after", "2s"),
        ],
        mix: Mix::Races,
        off: ("heed-locks", "off"),
        seen_by: &["Snapshot isolation"],
        budget: 1_000,
        seeds: &[43],
    },
    Mutant {
        id: "Transactions: the primary key is not committed first",
        kind: "transactions",
        under: USUAL,
        mix: Mix::Usual,
        off: ("primary-first", "off"),
        seen_by: &["atomic commit", "primary commits first", "Snapshot isolation"],
        budget: 50,
        seeds: &[10],
    },
    Mutant {
        id: "Transactions: shards forget rollbacks",
        kind: "transactions",
        under: &[
            ("isolation", "snapshot"),
            ("clients", "3"),
            ("lock-timeout", "10ms"),
            ("latency-max", "60ms"),
        ],
        mix: Mix::Usual,
        off: ("note-rollbacks", "off"),
        seen_by: &["atomic commit", "committed writes stay", "Snapshot isolation"],
        budget: 600,
        seeds: &[14],
    },
    Mutant {
        id: "Transactions: timestamps start from 1 after a crash",
        kind: "transactions",
        under: USUAL,
        mix: Mix::Usual,
        off: ("keep-timestamps", "off"),
        seen_by: &[
            "atomic commit",
            "one commit timestamp",
            "unique timestamps",
            "Snapshot isolation",
        ],
        budget: 50,
        seeds: &[8],
    },
    Mutant {
        id: "Transactions: timestamps from the clients' clocks",
        kind: "transactions",
        under: USUAL,
        mix: Mix::Usual,
        off: ("timestamps-from", "clock"),
        seen_by: &[
            "atomic commit",
            "one commit timestamp",
            "primary commits first",
            "committed writes stay",
            "Snapshot isolation",
        ],
        budget: 50,
        seeds: &[9],
    },
];

const USUAL: &[(&str, &str)] = &[("isolation", "snapshot"), ("clients", "3"), ("latency-max", "60ms")];
