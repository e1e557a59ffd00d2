//! Primary-backup replication and chain replication.

use super::Mutant;
use crate::rig::Mix;

pub(crate) const MUTANTS: &[Mutant] = &[
    Mutant {
        id: "primary-backup: a primary answers reads alone",
        kind: "primary-backup",
        under: &[("views", "service"), ("replicas", "3")],
        mix: Mix::Usual,
        off: ("primary-reads", "local"),
        seen_by: &["one primary per view", "Linearizable"],
        budget: 1000,
        seeds: &[4],
    },
    Mutant {
        id: "primary-backup: forwarded requests have no view number",
        kind: "primary-backup",
        under: &[
            ("replicas", "3"),
            ("clients", "3"),
            ("views", "service"),
            ("duplication", "25%"),
        ],
        mix: Mix::Races,
        off: ("view-fencing", "off"),
        seen_by: &[
            "one primary per view",
            "complete backups",
            "equal backups",
            "primary completeness",
            "equal replies",
            "operations in order",
            "Linearizable",
        ],
        budget: 2_000,
        seeds: &[112],
    },
    Mutant {
        id: "primary-backup: a new primary starts without the state",
        kind: "primary-backup",
        under: &[("views", "external"), ("replicas", "3")],
        mix: Mix::Usual,
        off: ("state-transfer", "off"),
        seen_by: &["equal backups", "primary completeness", "Linearizable"],
        budget: 100,
        seeds: &[1],
    },
    Mutant {
        id: "primary-backup: requests are not deduplicated",
        kind: "primary-backup",
        under: &[("loss", "25%")],
        mix: Mix::Usual,
        off: ("dedupe", "off"),
        seen_by: &["Linearizable"],
        budget: 300,
        seeds: &[161],
    },
    Mutant {
        id: "primary-backup: the disks ignore fsync",
        kind: "primary-backup",
        under: &[
            ("journal", "on"),
            ("crash-fate", "dropped"),
            ("sync-latency", "30ms"),
            ("replicas", "3"),
        ],
        mix: Mix::Usual,
        off: ("disk", "lying"),
        seen_by: &[
            "one primary per view",
            "equal backups",
            "primary completeness",
            "Linearizable",
            "Durable",
        ],
        budget: 500,
        seeds: &[8],
    },
    Mutant {
        id: "chain: the head acknowledges writes",
        kind: "primary-backup",
        under: CHAIN,
        mix: Mix::Usual,
        off: ("answered-by", "head"),
        seen_by: &[
            "one primary per view",
            "primary completeness",
            "equal replies",
            "Linearizable",
            "Durable",
        ],
        budget: 200,
        seeds: &[4],
    },
];

/// A chain of three servers, with a fourth server as a spare.
const CHAIN: &[(&str, &str)] = &[
    ("form", "chain"),
    ("views", "service"),
    ("replicas", "4"),
    ("backups", "2"),
];
