//! Shards with one server each.

use super::Mutant;
use crate::rig::Mix;

pub(crate) const MUTANTS: &[Mutant] = &[
    Mutant {
        id: "sharded: old shard maps are not fenced off",
        kind: "sharded",
        under: &[("shards", "3")],
        mix: Mix::Usual,
        off: ("fencing", "off"),
        seen_by: &["one owner per key"],
        budget: 20,
        seeds: &[1],
    },
    Mutant {
        id: "sharded: old shard maps are not fenced off, in a large store",
        kind: "sharded",
        under: &[("journal", "on")],
        mix: Mix::Large,
        off: ("fencing", "off"),
        seen_by: &["one owner per key"],
        budget: 20,
        seeds: &[2],
    },
];
