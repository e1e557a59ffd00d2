//! Multi-Paxos.

use super::Mutant;
use crate::rig::Mix;

pub(crate) const MUTANTS: &[Mutant] = &[
    // Random runs almost never need `votes-by-ballot`, `ballot-journal` and `adopts`. The tests in `paxos` have
    // schedules that do, and `model_checked` finds such runs.
    Mutant {
        id: "Multi-Paxos: an acceptor loses its state in a crash",
        kind: "linearizable",
        under: &[("crash-fate", "dropped"), ("retries", "20")],
        mix: Mix::Usual,
        off: ("acceptor-journal", "off"),
        seen_by: &[
            "monotonic promises",
            "chosen values stay",
            "learned values are chosen",
            "equal states",
        ],
        budget: 50,
        seeds: &[2, 1],
    },
    Mutant {
        id: "Multi-Paxos: the disks of acceptors ignore fsync",
        kind: "linearizable",
        under: &[("crash-fate", "dropped"), ("retries", "20"), ("sync-latency", "30ms")],
        mix: Mix::Usual,
        off: ("disk", "lying"),
        seen_by: &[
            "monotonic promises",
            "one proposal per ballot",
            "chosen values stay",
            "learned values are chosen",
            "equal states",
        ],
        budget: 100,
        seeds: &[2, 1],
    },
    Mutant {
        id: "Multi-Paxos: gaps are not filled",
        kind: "linearizable",
        under: &[
            ("f", "1"),
            ("loss", "25%"),
            ("latency-max", "60ms"),
            ("retries", "20"),
            ("window", "16"),
            ("batch", "1"),
            ("clients", "3"),
            // Long timeouts keep a gap open for a while. If the leader crashes, it stays open forever.
            ("i-am-leader-send", "2s"),
            ("i-am-leader-check", "3s"),
        ],
        mix: Mix::Usual,
        off: ("fill-holes", "off"),
        seen_by: &["liveness"],
        budget: 150,
        seeds: &[7, 2],
    },
    Mutant {
        id: "Multi-Paxos: replicas don't deduplicate requests",
        kind: "linearizable",
        under: &[("loss", "25%"), ("retries", "20")],
        mix: Mix::Usual,
        off: ("dedupe", "off"),
        seen_by: &["exactly-once execution"],
        budget: 50,
        seeds: &[1, 1],
    },
    Mutant {
        id: "Multi-Paxos: snapshots omit the client table",
        kind: "linearizable",
        under: &[("checkpoint-frequency", "1"), ("retries", "20")],
        mix: Mix::Usual,
        off: ("table-in-snapshot", "off"),
        seen_by: &["equal states", "exactly-once execution", "client table"],
        budget: 100,
        seeds: &[1, 1],
    },
];
