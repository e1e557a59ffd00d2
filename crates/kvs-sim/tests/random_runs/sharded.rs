//! The runs of sharded stores without a replicated log.

use kvs_core::{gossip, server, sharding};
use kvs_process::client;
use kvs_search::explore::RequestMix;

use super::Run;

/// Among few servers, faults often hit the proxy.
const BEHIND_A_PROXY: &[(&str, &[&str])] = &[
    ("routing", &["proxy"]),
    ("shards", &["1"]),
    ("spares", &["1"]),
    ("replicas", &["1"]),
];

pub(super) const RUNS: &[Run] = &[
    Run {
        marks: &[
            sharding::AWAITS_HANDOFF,
            sharding::FORWARDED,
            sharding::HANDED_OVER,
            sharding::INSTALLED,
            sharding::WRONG_SHARD,
            server::RECOVERED,
            server::REPEATED,
            client::REROUTED,
        ],
        ..Run::of("Sharded", "sharded")
    },
    Run {
        options: &[("routing", &["proxy"]), ("shards", &["1"])],
        ..Run::of("Sharded behind a proxy", "sharded")
    },
    Run {
        options: &[
            ("shards", &["3"]),
            ("spares", &["0", "1"]),
            ("misrouted", &["forwarded"]),
            ("journal", &["on", "off"]),
            ("clients", &["3"]),
        ],
        requests: |usual| RequestMix { keys: 2, ..usual },
        marks: &[sharding::FORWARDED, sharding::WRONG_SHARD],
        ..Run::rare("Sharded, forwarded requests", "sharded")
    },
    Run {
        marks: &[
            gossip::DIFFERENCE_FOUND,
            sharding::AWAITS_HANDOFF,
            sharding::FORWARDED,
            sharding::HANDED_OVER,
            sharding::INSTALLED,
            sharding::STRAY,
            sharding::WRONG_SHARD,
        ],
        ..Run::of("Sharded + replicated", "sharded-replicated")
    },
    Run {
        options: BEHIND_A_PROXY,
        marks: &[sharding::WRONG_SHARD],
        ..Run::of("Behind a proxy", "sharded-replicated")
    },
    Run {
        options: &[
            ("shards", &["2"]),
            ("spares", &["1"]),
            ("replicas", &["2"]),
            ("values", &["lww"]),
            ("certificates", &["limited"]),
            ("certificate-age", &["1s"]),
            ("dormant-age", &["2s"]),
        ],
        requests: |usual| RequestMix {
            keys: 2,
            deletes_percent: 40,
            ..usual
        },
        marks: &[gossip::DROPPED],
        ..Run::rare("Sharded + replicated, short-lived tombstones", "sharded-replicated")
    },
    Run {
        marks: &[
            server::HELD_BACK,
            server::PARKED,
            sharding::AWAITS_HANDOFF,
            sharding::FORWARDED,
            sharding::HANDED_OVER,
            sharding::INSTALLED,
            sharding::STRAY,
            sharding::WRONG_SHARD,
        ],
        ..Run::of("Sharded + causal", "sharded-causal")
    },
    Run {
        options: BEHIND_A_PROXY,
        ..Run::of("Causal behind a proxy", "sharded-causal")
    },
];
