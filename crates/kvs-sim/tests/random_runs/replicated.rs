//! The runs of gossip replication.

use kvs_core::{gossip, server};
use kvs_process::client;
use kvs_search::explore::RequestMix;

use super::Run;

pub(super) const RUNS: &[Run] = &[
    Run {
        marks: &[
            gossip::COOLED,
            gossip::DIFFERENCE_FOUND,
            gossip::DROPPED,
            server::REPEATED,
            client::RETRIED,
            client::GAVE_UP,
            client::FAILED_OVER,
        ],
        has_siblings: true,
        ..Run::of("Gossip replication", "replicated")
    },
    Run {
        options: &[("values", &["counter", "set"])],
        count: 40,
        ..Run::of("Counters and sets", "replicated")
    },
    Run {
        options: &[
            ("values", &["lww"]),
            ("certificates", &["limited"]),
            ("certificate-age", &["300ms", "1s"]),
            ("dormant-age", &["500ms", "2s"]),
            ("retention-sites", &["1", "2"]),
            ("latency-max", &["5ms"]),
            ("anti-entropy-interval", &["100ms"]),
        ],
        requests: |usual| RequestMix {
            keys: 2,
            deletes_percent: 40,
            ..usual
        },
        marks: &[gossip::AWAKENED, gossip::DROPPED],
        ..Run::rare("Gossip replication, short-lived tombstones", "replicated")
    },
    Run {
        options: &[("delivery", &["causal"]), ("replicas", &["3"]), ("clients", &["3"])],
        requests: |usual| RequestMix { keys: 2, ..usual },
        ..Run::rare("Gossip replication, causal delivery", "replicated")
    },
];
