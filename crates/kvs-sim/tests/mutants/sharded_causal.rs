//! Replicated shards with causal consistency.

use super::Mutant;
use crate::rig::Mix;

pub(crate) const MUTANTS: &[Mutant] = &[
    Mutant {
        id: "reads don't wait for their client's dependencies",
        kind: "sharded-causal",
        under: &[
            ("replicas", "3"),
            ("rumors", "off"),
            ("direct-mail", "off"),
            ("journal", "off"),
        ],
        mix: Mix::Usual,
        off: ("wait-for-causes", "off"),
        seen_by: CAUSAL,
        budget: 200,
        seeds: &[3],
    },
    Mutant {
        id: "a site shows a write without its dependencies",
        kind: "sharded-causal",
        under: &[("replicas", "3")],
        mix: Mix::Usual,
        off: ("check-dependencies", "off"),
        seen_by: &["dependencies at the site"],
        budget: 200,
        seeds: &[46],
    },
    Mutant {
        id: "causal: the reply is sent before the sync",
        kind: "sharded-causal",
        under: &[("journal", "on"), ("crash-fate", "dropped")],
        mix: Mix::Usual,
        off: ("sync-before-reply", "off"),
        seen_by: &["Durable", "Causally convergent", "Read your writes", "Monotonic reads"],
        budget: 300,
        seeds: &[6],
    },
    Mutant {
        id: "causal: a deletion without its version",
        kind: "sharded-causal",
        under: &[
            ("replicas", "3"),
            ("rumors", "off"),
            ("direct-mail", "off"),
            ("journal", "off"),
        ],
        mix: Mix::Usual,
        off: ("name-deletions", "off"),
        seen_by: CAUSAL,
        budget: 6_000,
        seeds: &[113],
    },
];

/// Causal convergence and the guarantees that follow from it.
const CAUSAL: &[&str] = &[
    "Causally convergent",
    "Causally consistent",
    "Read your writes",
    "Monotonic reads",
    "Monotonic writes",
    "Writes follow reads",
];
