//! The runs of stores with a replicated log in each shard.

use kvs_core::stores::{primary_backup, rabia, raft};
use kvs_core::{server, sharding, transactions};
use kvs_process::client;
use kvs_search::explore::RequestMix;

use super::Run;

/// The options of shards with a primary or a chain.
const WITH_PRIMARIES: &[(&str, &[&str])] = &[
    ("ordering", &["chain", "primary-backup"]),
    ("journal", &["on", "off"]),
    ("backups", &["2", "1"]),
    ("latency-max", &["5ms", "60ms"]),
    ("replicas", &["3", "2"]),
];

pub(super) const RUNS: &[Run] = &[
    Run {
        marks: &[
            raft::ELECTED,
            raft::COMPACTED,
            sharding::HANDED_OVER,
            sharding::INSTALLED,
            sharding::WRONG_SHARD,
            client::REDIRECTED,
            server::REPEATED,
            client::REROUTED,
        ],
        ..Run::of("Sharded Raft", "sharded-raft")
    },
    // A server that is its whole group decides alone, before its disk has synced.
    Run {
        options: &[
            ("replicas", &["1"]),
            ("shards", &["2", "3"]),
            ("spares", &["1"]),
            ("sync-latency", &["30ms"]),
            ("latency-max", &["5ms"]),
        ],
        ..Run::rare("Sharded Raft, one server in each shard", "sharded-raft")
    },
    Run {
        options: &[
            ("ordering", &["rabia"]),
            ("replicas", &["3"]),
            ("latency-max", &["5ms", "60ms"]),
        ],
        marks: &[sharding::HANDED_OVER, sharding::INSTALLED],
        ..Run::rare("Sharded Rabia", "sharded-raft")
    },
    Run {
        options: &[
            ("ordering", &["multi-paxos"]),
            ("replicas", &["3", "2"]),
            ("batch", &["1", "4"]),
            ("latency-max", &["5ms", "60ms"]),
        ],
        marks: &[
            sharding::HANDED_OVER,
            sharding::INSTALLED,
            sharding::WRONG_SHARD,
            client::REROUTED,
        ],
        ..Run::rare("Sharded Multi-Paxos", "sharded-raft")
    },
    Run {
        options: WITH_PRIMARIES,
        marks: &[
            primary_backup::REACHED_TAIL,
            primary_backup::IN_PLACE,
            sharding::HANDED_OVER,
            sharding::INSTALLED,
            sharding::WRONG_SHARD,
        ],
        ..Run::rare("Sharded primary-backup and chain", "sharded-raft")
    },
    Run {
        marks: &[transactions::RESERVED],
        ..Run::of("Transactions", "transactions")
    },
    Run {
        options: &[
            ("ordering", &["rabia"]),
            ("replicas", &["3"]),
            ("latency-max", &["5ms", "60ms"]),
        ],
        marks: &[rabia::TOSSED],
        ..Run::rare("Transactions over Rabia", "transactions")
    },
    Run {
        options: &[
            ("ordering", &["multi-paxos"]),
            ("replicas", &["3", "2"]),
            ("batch", &["1", "4"]),
            ("latency-max", &["5ms", "60ms"]),
        ],
        ..Run::rare("Transactions over Multi-Paxos", "transactions")
    },
    Run {
        options: WITH_PRIMARIES,
        marks: &[sharding::HANDED_OVER],
        ..Run::rare("Transactions over primary-backup and chain", "transactions")
    },
    // With many keys, transactions often read a key that has no value yet.
    Run {
        options: &[
            ("isolation", &["serializable"]),
            ("clients", &["5"]),
            ("replicas", &["1"]),
        ],
        requests: |usual| RequestMix { keys: 12, ..usual },
        ..Run::rare("Transactions, serializable", "transactions")
    },
];
