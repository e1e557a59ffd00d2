//! ABD registers.

use super::Mutant;
use crate::rig::Mix;

pub(crate) const MUTANTS: &[Mutant] = &[
    Mutant {
        id: "ABD: a read returns a value that only one replica has",
        kind: "abd",
        // A lost Update is not resent, so a write can stay with one replica.
        under: &[
            ("replicas", "3"),
            ("loss", "25%"),
            ("clients", "3"),
            ("routing", "round-robin"),
            ("quorum-resend", "60s"),
        ],
        mix: Mix::Usual,
        off: ("read-writes-back", "off"),
        seen_by: &["write quorum", "Linearizable"],
        budget: 150,
        seeds: &[2],
    },
    Mutant {
        id: "ABD: a write doesn't ask for the newest tag",
        kind: "abd",
        under: LOSSY,
        mix: Mix::Usual,
        off: ("write-asks-first", "off"),
        seen_by: &["Linearizable", "Durable"],
        budget: 60,
        seeds: &[32],
    },
    Mutant {
        id: "ABD: a replica replies alone",
        kind: "abd",
        under: LOSSY,
        mix: Mix::Usual,
        off: ("ask-majority", "off"),
        seen_by: &["write quorum", "Linearizable", "Durable"],
        budget: 20,
        seeds: &[1],
    },
    Mutant {
        id: "ABD: two replicas execute one write",
        kind: "abd",
        under: LOSSY,
        mix: Mix::Usual,
        off: ("one-coordinator", "off"),
        seen_by: &["one tag per write", "Linearizable"],
        budget: 20,
        seeds: &[1],
    },
    Mutant {
        id: "ABD: a repeated write gets a new tag",
        kind: "abd",
        under: &[("duplication", "25%"), ("replicas", "3")],
        mix: Mix::Usual,
        off: ("dedupe", "off"),
        seen_by: &["one tag per write", "Linearizable"],
        budget: 30,
        seeds: &[1],
    },
];

const LOSSY: &[(&str, &str)] = &[("replicas", "3"), ("loss", "25%")];
