//! The runs of primary-backup and chain replication.

use kvs_core::stores::primary_backup;

use super::Run;

pub(super) const RUNS: &[Run] = &[
    Run {
        marks: &[
            primary_backup::BEHIND,
            primary_backup::DEPOSED,
            primary_backup::ENTERED,
            primary_backup::GAP,
            primary_backup::IN_PLACE,
            primary_backup::INSTALLED,
            primary_backup::REFUSED,
            primary_backup::REPEATED,
            primary_backup::STUCK,
            primary_backup::VIEW_CHANGED,
            primary_backup::WITHOUT_STATE,
        ],
        ..Run::of("Primary-backup", "primary-backup")
    },
    Run {
        options: &[("form", &["chain"])],
        marks: &[
            primary_backup::BEHIND,
            primary_backup::ENTERED,
            primary_backup::REACHED_TAIL,
            primary_backup::GAP,
            primary_backup::IN_PLACE,
            primary_backup::INSTALLED,
            primary_backup::REFUSED,
            primary_backup::REPEATED,
            primary_backup::STUCK,
            primary_backup::VIEW_CHANGED,
            primary_backup::WITHOUT_STATE,
        ],
        ..Run::of("Chain replication", "primary-backup")
    },
    Run {
        options: &[
            ("form", &["chain"]),
            ("views", &["service"]),
            ("replicas", &["3", "4"]),
            ("backups", &["2"]),
            ("clients", &["3"]),
        ],
        ..Run::rare("Chain of three", "primary-backup")
    },
    Run {
        options: &[
            ("views", &["external"]),
            ("journal", &["on"]),
            ("replicas", &["3"]),
            ("form", &["primary-backup", "chain"]),
        ],
        ..Run::rare("Primary-backup and chain, views by hand", "primary-backup")
    },
];
