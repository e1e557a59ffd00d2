//! Shards whose servers agree on an order. The schedule `responses_move_with_keys` shows that keys must move with the
//! last responses.

use super::Mutant;
use crate::rig::Mix;

/// Elections take little of the time, and keys move often.
const MOVES: &[(&str, &str)] = &[
    ("shards", "2"),
    ("spares", "1"),
    ("replicas", "3"),
    ("latency-max", "60ms"),
    ("clients", "3"),
];

pub(crate) const MUTANTS: &[Mutant] = &[
    Mutant {
        id: "Groups: the old owner answers until the new one has the keys",
        kind: "sharded-raft",
        under: MOVES,
        mix: Mix::Usual,
        off: ("fencing", "off"),
        seen_by: &["one group per key", "one group per write", "Linearizable", "Durable"],
        budget: 200,
        seeds: &[4],
    },
    Mutant {
        id: "Groups: each server enters the shard map when it hears of it",
        kind: "sharded-raft",
        under: MOVES,
        mix: Mix::Usual,
        off: ("map-in-log", "off"),
        seen_by: &[
            "equal states",
            "exactly-once execution",
            "equal replies",
            "one group per key",
            "Linearizable",
            "Durable",
        ],
        budget: 50,
        seeds: &[1],
    },
];
