//! The runs of Raft, Multi-Paxos and Rabia.

use kvs_core::server;
use kvs_core::stores::{paxos, rabia, raft};
use kvs_process::client;
use kvs_search::explore::RequestMix;

use super::Run;

pub(super) const RUNS: &[Run] = &[
    Run {
        marks: &[
            raft::ELECTED,
            raft::NOT_YET_COMMITTED,
            raft::DEPOSED,
            raft::REFUSED_VOTE,
            raft::OUTDATED_LOG,
            raft::LEADER_HEARD,
            raft::OLD_TERM,
            raft::LOG_MISMATCH,
            raft::OVERWRITTEN,
            raft::COMPACTED,
            raft::INSTALLED,
            raft::READ_WAITS,
            raft::ALREADY_IN_LOG,
            server::REPEATED,
            client::REDIRECTED,
            raft::JOINS,
            raft::CATCHES_UP,
            raft::LEAVES,
            raft::RETIRED,
        ],
        ..Run::of("Raft", "raft")
    },
    // A crash keeps any subset of the unsynced writes.
    Run {
        options: &[("crash-fate", &["reordered"])],
        count: 40,
        ..Run::of("Raft, disks that reorder", "raft")
    },
    Run {
        options: &[("request-time", &["20ms"]), ("queue-limit", &["1", "3"])],
        count: 40,
        has_full_queues: true,
        ..Run::of("Raft, full queues", "raft")
    },
    Run {
        // Leases are long, and elections start from timers that fire early.
        options: &[
            ("reads", &["lease"]),
            ("replicas", &["3"]),
            ("clients", &["3"]),
            ("pre-vote", &["off", "on"]),
            ("election-timeout", &["3s"]),
            ("latency-max", &["60ms"]),
        ],
        ..Run::rare("Raft, lease reads", "raft")
    },
    Run {
        options: &[
            ("reads", &["read-index"]),
            ("replicas", &["3"]),
            ("clients", &["5"]),
            ("pre-vote", &["off"]),
        ],
        requests: |usual| RequestMix {
            keys: 1,
            reads_percent: 60,
            ..usual
        },
        ..Run::rare("Raft, reads from new leaders", "raft")
    },
    // A leader that was cut off returns with several entries of its own, and gets the new ones one by one.
    Run {
        options: &[
            ("replicas", &["3", "5"]),
            ("spares", &["0"]),
            ("clients", &["8"]),
            ("batch", &["1"]),
            ("snapshot-every", &["32"]),
            ("routing", &["round-robin"]),
        ],
        ..Run::rare("Raft, one entry per message", "raft")
    },
    Run {
        options: &[
            ("replicas", &["2", "3"]),
            ("spares", &["2"]),
            ("snapshot-every", &["1", "4"]),
        ],
        marks: &[raft::JOINS, raft::LEAVES],
        ..Run::rare("Raft, changing members", "raft")
    },
    Run {
        marks: &[
            paxos::FORWARDED_TO_PROXY,
            paxos::BEHIND,
            paxos::CAUGHT_UP,
            paxos::CHECKPOINT,
            paxos::FILLED_GAP,
            paxos::LEADS,
            paxos::QUEUED,
            paxos::STALE_BALLOT,
            paxos::STALE_VOTE,
            paxos::STEPPED_DOWN,
        ],
        ..Run::of("Multi-Paxos", "linearizable")
    },
    Run {
        options: &[("roles", &["together"])],
        marks: &[
            paxos::BEHIND,
            paxos::CAUGHT_UP,
            paxos::CHECKPOINT,
            paxos::FILLED_GAP,
            paxos::LEADS,
            paxos::STALE_BALLOT,
            paxos::STEPPED_DOWN,
        ],
        ..Run::of("Multi-Paxos, roles together", "linearizable")
    },
    Run {
        options: &[("crash-fate", &["reordered"])],
        count: 40,
        ..Run::of("Multi-Paxos, disks that reorder", "linearizable")
    },
    Run {
        options: &[("reads", &["local"]), ("f", &["1"]), ("clients", &["3"])],
        ..Run::rare("Multi-Paxos, local reads", "linearizable")
    },
    // Several proposers use the same number in their ballots.
    Run {
        options: &[
            ("f", &["1", "2"]),
            ("proposers", &["4"]),
            ("loss", &["5%", "25%"]),
            ("clients", &["5"]),
        ],
        ..Run::rare("Multi-Paxos, competing proposers", "linearizable")
    },
    Run {
        options: &[
            ("roles", &["together"]),
            ("crash-fate", &["reordered", "dropped"]),
            ("clients", &["3", "5"]),
        ],
        ..Run::rare("Multi-Paxos, roles together, one key", "linearizable")
    },
    Run {
        marks: &[
            rabia::ADOPTED,
            rabia::FORFEITED,
            rabia::PUSHED_BACK,
            rabia::TOSSED,
            server::REPEATED,
            client::RETRIED,
            rabia::CAUGHT_UP,
            rabia::COMPACTED,
            rabia::RESUMED,
            rabia::STRAGGLER_TOLD,
        ],
        ..Run::of("Rabia", "smr")
    },
];
