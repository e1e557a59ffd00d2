//! Raft.

use super::Mutant;
use crate::rig::Mix;

pub(crate) const MUTANTS: &[Mutant] = &[
    Mutant {
        id: "Raft: two votes in one term",
        kind: "raft",
        under: ELECTIONS,
        mix: Mix::Usual,
        off: ("vote-once", "off"),
        seen_by: &["one vote per term", "election safety"],
        budget: 20,
        seeds: &[3],
    },
    Mutant {
        id: "Raft: a vote is lost in a crash",
        kind: "raft",
        under: ELECTIONS,
        mix: Mix::Usual,
        off: ("keep-vote", "off"),
        seen_by: &["one vote per term", "election safety"],
        budget: 500,
        seeds: &[8],
    },
    Mutant {
        id: "Raft: outdated candidates get votes",
        kind: "raft",
        under: ELECTIONS,
        mix: Mix::Usual,
        off: ("vote-for-whole-logs", "off"),
        seen_by: LOST_ENTRIES,
        budget: 50,
        seeds: &[2],
    },
    Mutant {
        id: "Raft: a late message deletes newer entries",
        kind: "raft",
        under: LATE_MESSAGES,
        mix: Mix::Races,
        off: ("truncate-on-conflict", "off"),
        seen_by: LOST_ENTRIES,
        budget: 6_000,
        seeds: &[332],
    },
    Mutant {
        id: "Raft: followers ignore leases",
        kind: "raft",
        under: &[
            ("reads", "lease"),
            ("replicas", "3"),
            ("spares", "0"),
            ("pre-vote", "off"),
            ("latency-max", "60ms"),
            ("election-timeout", "300ms"),
        ],
        mix: Mix::Usual,
        off: ("heed-leader", "off"),
        seen_by: &["leader lease", "Linearizable"],
        budget: 100,
        seeds: &[1],
    },
    Mutant {
        id: "Raft: requests are not deduplicated",
        kind: "raft",
        under: &[("duplication", "25%"), ("replicas", "3"), ("reads", "log")],
        mix: Mix::Usual,
        off: ("dedupe", "off"),
        seen_by: &["exactly-once execution", "Linearizable"],
        budget: 20,
        seeds: &[5],
    },
    Mutant {
        id: "Raft: the disk ignores fsync",
        kind: "raft",
        under: &[("replicas", "3"), ("crash-fate", "dropped")],
        mix: Mix::Usual,
        off: ("disk", "lying"),
        seen_by: FORGOTTEN_PROMISES,
        budget: 50,
        seeds: &[1],
    },
    Mutant {
        id: "Raft: a damaged log is taken for a short one",
        kind: "raft",
        under: &[("replicas", "3"), ("spares", "0")],
        mix: Mix::Usual,
        off: ("find-damage", "off"),
        seen_by: FORGOTTEN_PROMISES,
        budget: 200,
        seeds: &[22],
    },
    Mutant {
        id: "Raft: several members change at once",
        kind: "raft",
        under: &[
            ("replicas", "3"),
            ("spares", "2"),
            ("latency-max", "60ms"),
            ("election-timeout", "300ms"),
        ],
        mix: Mix::Usual,
        off: ("one-change-at-a-time", "off"),
        seen_by: &[
            "election safety",
            "leader completeness",
            "state machine safety",
            "overlapping majorities",
        ],
        budget: 50,
        seeds: &[9],
    },
    Mutant {
        id: "Raft: a lease counts from the reply",
        kind: "raft",
        under: &[
            ("reads", "lease"),
            ("replicas", "3"),
            ("spares", "0"),
            ("pre-vote", "off"),
            ("latency-max", "60ms"),
            ("election-timeout", "120ms"),
            ("heartbeat", "40ms"),
        ],
        mix: Mix::Races,
        off: ("lease-from-request", "off"),
        seen_by: &["leader lease", "Linearizable"],
        budget: 500,
        seeds: &[5],
    },
];

/// The checks that can find the loss of a committed entry.
const LOST_ENTRIES: &[&str] = &[
    "leader completeness",
    "state machine safety",
    "equal states",
    "Linearizable",
    "Durable",
];

/// The checks that can find a server that has lost entries, its vote or its term.
const FORGOTTEN_PROMISES: &[&str] = &[
    "leader completeness",
    "state machine safety",
    "one vote per term",
    "monotonic terms",
    "equal states",
    "Linearizable",
    "Durable",
];

/// Options that cause many elections.
const ELECTIONS: &[(&str, &str)] = &[
    ("replicas", "3"),
    ("spares", "0"),
    ("pre-vote", "off"),
    ("latency-max", "60ms"),
    ("election-timeout", "300ms"),
];

/// Options that cause late and duplicated messages.
const LATE_MESSAGES: &[(&str, &str)] = &[
    ("replicas", "3"),
    ("spares", "0"),
    ("clients", "3"),
    ("duplication", "25%"),
    ("fifo", "off"),
    ("batch", "1"),
    ("snapshot-every", "32"),
    ("latency-max", "500ms"),
    ("election-timeout", "3s"),
];
