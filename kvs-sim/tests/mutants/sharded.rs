//! Shards with one server each.

use super::Mutant;
use crate::rig::Mix;

pub(crate) const MUTANTS: &[Mutant] = &[
    Mutant {
        id: "sharded: clients and servers hash keys differently",
        kind: "sharded",
        under: &[("shards", "3")],
        mix: Mix::Usual,
        off: ("client-hash", "text"),
        seen_by: &["shard map agreement"],
        budget: 10,
        seeds: &[1],
    },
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
    Mutant {
        id: "sharded: shards are placed on the ring by index",
        kind: "sharded",
        under: &[("shards", "4"), ("router", "ring")],
        mix: Mix::Usual,
        off: ("placed-by", "ordinal"),
        seen_by: &["minimal movement"],
        budget: 100,
        seeds: &[1],
    },
    Mutant {
        id: "sharded: keys are dropped before their handoff is acknowledged",
        kind: "sharded",
        under: &[("shards", "3"), ("spares", "1"), ("loss", "25%")],
        mix: Mix::Usual,
        off: ("handoff", "a-few-tries"),
        seen_by: &["handoff before deletion", "Durable", "Linearizable"],
        budget: 500,
        seeds: &[38],
    },
];
