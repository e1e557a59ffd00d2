//! The runs of stores with a single server.

use kvs_core::server;
use kvs_core::stores::versioned::{self, clerk};
use kvs_process::client;

use super::Run;

pub(super) const RUNS: &[Run] = &[
    Run {
        marks: &[
            server::REPEATED,
            server::OUTDATED,
            server::RECOVERED,
            client::RETRIED,
            client::GAVE_UP,
        ],
        ..Run::of("Single server", "local")
    },
    Run {
        marks: &[
            clerk::REQUEST_DROPPED,
            versioned::REPLY_DROPPED,
            versioned::COPY_DROPPED,
            client::RETRIED,
            client::GAVE_UP,
            server::RECOVERED,
            clerk::COPIES_POSSIBLE,
            clerk::CONFLICT_ON_ONLY_ATTEMPT,
            clerk::BEFORE_RESTART,
            clerk::MAY_HAVE_ARRIVED,
            clerk::MAY_STILL_ARRIVE,
            clerk::NO_KEY_ON_ONLY_ATTEMPT,
        ],
        ..Run::of("Versioned", "versioned")
    },
    // A reply waits for the engine's own syncs and for nothing else.
    Run {
        options: &[
            ("engine", &["flat-file"]),
            ("flat-file", &["atomic-replace", "append"]),
            ("crash-fate", &["reordered"]),
        ],
        count: 40,
        ..Run::of("Versioned in a flat file, disks that reorder", "versioned")
    },
    Run {
        options: &[
            ("engine", &["embedded"]),
            ("log-sync", &["on"]),
            ("crash-fate", &["reordered"]),
        ],
        count: 40,
        ..Run::of("Versioned in an embedded database, disks that reorder", "versioned")
    },
];
