//! The replicated state machine on Rabia.

use super::Mutant;
use crate::rig::Mix;

pub(crate) const MUTANTS: &[Mutant] = &[
    Mutant {
        id: "Rabia: replicas have private coins",
        kind: "smr",
        under: &[("replicas", "3"), ("batch", "1")],
        mix: Mix::Usual,
        off: ("coin", "private"),
        seen_by: &["common coin"],
        budget: 30,
        seeds: &[1],
    },
    Mutant {
        id: "Rabia: a vote changes with later messages",
        kind: "smr",
        under: &[("replicas", "3"), ("batch", "1")],
        mix: Mix::Usual,
        off: ("frozen-votes", "off"),
        seen_by: &["no equivocation"],
        budget: 20,
        seeds: &[3],
    },
    Mutant {
        id: "Rabia: replicas agree on a bit instead of a request",
        kind: "smr",
        under: &[("replicas", "3"), ("batch", "1")],
        mix: Mix::Usual,
        off: ("agree-on", "bit"),
        seen_by: &["slot agreement", "equal states"],
        budget: 60,
        seeds: &[1],
    },
    Mutant {
        id: "Rabia: votes are not persisted",
        kind: "smr",
        under: &[("replicas", "3"), ("batch", "1")],
        mix: Mix::Usual,
        off: ("persist-votes", "off"),
        seen_by: &["no equivocation", "slot agreement"],
        budget: 40,
        seeds: &[2],
    },
    Mutant {
        id: "Rabia: the wall clock in the state",
        kind: "smr",
        under: &[("replicas", "3"), ("batch", "1")],
        mix: Mix::Usual,
        off: ("dates", "local"),
        seen_by: &["equal states"],
        budget: 20,
        seeds: &[1],
    },
    Mutant {
        id: "Rabia: stragglers don't learn decisions",
        kind: "smr",
        under: &[("replicas", "3"), ("loss", "25%")],
        mix: Mix::Usual,
        off: ("answer-stragglers", "off"),
        seen_by: &["liveness", "replicas catch up"],
        budget: 20,
        seeds: &[2],
    },
];
