//! The single server.

use super::Mutant;
use crate::rig::Mix;

pub(crate) const MUTANTS: &[Mutant] = &[
    Mutant {
        id: "local: requests are not deduplicated",
        kind: "local",
        under: &[("duplication", "25%"), ("journal", "off")],
        mix: Mix::Usual,
        off: ("dedupe", "off"),
        seen_by: &["reference map"],
        budget: 20,
        seeds: &[1],
    },
    Mutant {
        id: "local: the reply is sent before the sync",
        kind: "local",
        under: &[("journal", "on"), ("crash-fate", "dropped")],
        mix: Mix::Usual,
        off: ("sync-before-reply", "off"),
        seen_by: &["durable prefix"],
        budget: 50,
        seeds: &[3],
    },
    Mutant {
        id: "local: the disk ignores fsync",
        kind: "local",
        under: &[("journal", "on"), ("crash-fate", "dropped")],
        mix: Mix::Usual,
        off: ("disk", "lying"),
        seen_by: &["durable prefix"],
        budget: 50,
        seeds: &[3],
    },
];
