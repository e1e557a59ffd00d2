//! Viewstamped Replication.

use super::Mutant;
use crate::rig::Mix;

pub(crate) const MUTANTS: &[Mutant] = &[
    Mutant {
        id: "VR: a new primary keeps its own log",
        kind: "vr",
        under: &[("replicas", "3"), ("loss", "25%")],
        mix: Mix::Everything,
        off: ("longest-log", "off"),
        seen_by: &["leader completeness", "state machine safety", "equal states", "Linearizable", "Durable"],
        budget: 300,
        seeds: &[2],
    },
    Mutant {
        id: "VR: a restarted replica skips recovery",
        kind: "vr",
        under: &[("replicas", "3")],
        mix: Mix::Everything,
        off: ("recovery-quorum", "off"),
        seen_by: &[
            "one log per view",
            "leader completeness",
            "state machine safety",
            "equal states",
            "Linearizable",
            "Durable",
        ],
        budget: 200,
        seeds: &[3],
    },
    Mutant {
        id: "M24, VR: requests are not deduplicated",
        kind: "vr",
        under: &[("duplication", "25%"), ("replicas", "3")],
        mix: Mix::Everything,
        off: ("dedupe", "off"),
        seen_by: &["exactly-once execution", "Linearizable"],
        budget: 50,
        seeds: &[1],
    },
];
