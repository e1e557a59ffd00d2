//! The server of versioned values.

use super::Mutant;
use crate::rig::Mix;

pub(crate) const MUTANTS: &[Mutant] = &[
    Mutant {
        id: "versioned: finding the value after a retry counts as success",
        kind: "versioned",
        under: &[("clients", "3"), ("reply-loss", "25%"), ("engine", "memory")],
        mix: Mix::Usual,
        off: ("recovery", "false-recovery"),
        seen_by: &["one put per version", "versions count puts", "Linearizable"],
        budget: 50,
        seeds: &[2],
    },
    Mutant {
        id: "the server executes duplicates that clients rule out",
        kind: "versioned",
        under: &[
            ("duplication", "25%"),
            ("drop-copies", "on"),
            ("assume-no-dup", "on"),
            ("engine", "memory"),
        ],
        mix: Mix::Usual,
        off: ("drop-copies", "off"),
        seen_by: &["versions count puts", "Linearizable"],
        budget: 200,
        seeds: &[2],
    },
    Mutant {
        id: "clients wrongly rule out duplicates",
        kind: "versioned",
        under: &[
            ("duplication", "25%"),
            ("drop-copies", "off"),
            ("assume-no-dup", "off"),
            ("engine", "memory"),
        ],
        mix: Mix::Usual,
        off: ("assume-no-dup", "on"),
        seen_by: &["versions count puts", "Linearizable"],
        budget: 200,
        seeds: &[2],
    },
    Mutant {
        id: "versioned: the file is rewritten in place",
        kind: "versioned",
        under: &[
            ("engine", "flat-file"),
            ("flat-file", "atomic-replace"),
            ("crash-fate", "torn"),
        ],
        mix: Mix::Usual,
        off: ("flat-file", "rewrite-in-place"),
        seen_by: &["confirmed puts on disk", "durable versions", "Linearizable", "Durable"],
        budget: 50,
        seeds: &[1],
    },
    Mutant {
        id: "versioned: the log is not synced before the reply",
        kind: "versioned",
        under: &[("engine", "embedded"), ("crash-fate", "dropped")],
        mix: Mix::Usual,
        off: ("log-sync", "off"),
        seen_by: &["confirmed puts on disk", "durable versions"],
        budget: 50,
        seeds: &[1],
    },
    Mutant {
        id: "versioned: the disk ignores fsync",
        kind: "versioned",
        under: &[("engine", "flat-file"), ("crash-fate", "dropped")],
        mix: Mix::Usual,
        off: ("disk", "lying"),
        seen_by: &["confirmed puts on disk", "durable versions"],
        budget: 50,
        seeds: &[1],
    },
];
