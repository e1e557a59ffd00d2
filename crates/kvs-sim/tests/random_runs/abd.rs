//! The runs of ABD registers.

use kvs_core::server;
use kvs_core::stores::abd;
use kvs_process::client;

use super::Run;

pub(super) const RUNS: &[Run] = &[
    Run {
        marks: &[
            abd::HAS_NEWER,
            abd::KEEPS_TAG,
            abd::WRITES_BACK,
            client::FAILED_OVER,
            client::GAVE_UP,
            server::OUTDATED,
            server::RECOVERED,
            client::RETRIED,
        ],
        ..Run::of("ABD registers", "abd")
    },
    Run {
        options: &[
            ("replicas", &["3"]),
            ("clients", &["3"]),
            ("loss", &["25%"]),
            ("quorum-resend", &["300ms", "60s"]),
        ],
        marks: &[abd::HAS_NEWER, abd::WRITES_BACK],
        ..Run::rare("ABD registers, one key", "abd")
    },
    Run {
        options: &[
            ("replicas", &["4"]),
            ("read-quorum", &["2", "3"]),
            ("write-quorum", &["3", "4"]),
            ("clients", &["3"]),
        ],
        ..Run::rare("ABD registers, quorums of other sizes", "abd")
    },
];
