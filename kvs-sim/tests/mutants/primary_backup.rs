//! Primary-backup replication and chain replication.

use crate::Mutant;
use crate::rig::Mix;

pub(crate) const MUTANTS: &[Mutant] = &[
    Mutant {
        id: "M40: a primary answers reads alone",
        kind: "primary-backup",
        under: &[("views", "service"), ("replicas", "3")],
        mix: Mix::Everything,
        off: ("primary-reads", "local"),
        seen_by: &["one primary per view", "Linearizable"],
        budget: 1000,
    },
    Mutant {
        id: "M40: forwarded requests have no view number",
        kind: "primary-backup",
        under: &[("replicas", "3"), ("clients", "3"), ("views", "service"), ("duplication", "25%")],
        mix: Mix::Races,
        off: ("view-fencing", "off"),
        seen_by: &[
            "one primary per view",
            "complete backups",
            "equal backups",
            "primary completeness",
            "equal replies",
            "operations in order",
            "Linearizable",
        ],
        budget: 2_000,
    },
    Mutant {
        id: "M40: a new primary starts without the state",
        kind: "primary-backup",
        under: &[("views", "external"), ("replicas", "3")],
        mix: Mix::NoCrashes,
        off: ("state-transfer", "off"),
        seen_by: &["equal backups", "primary completeness", "Linearizable"],
        budget: 100,
    },
    Mutant {
        id: "M40: gaps in the sequence numbers",
        kind: "primary-backup",
        under: &[("views", "service"), ("backups", "2"), ("replicas", "3"), ("loss", "25%")],
        mix: Mix::NoCrashes,
        off: ("resend", "once"),
        seen_by: &["equal backups", "operations in order", "liveness"],
        budget: 100,
    },
    Mutant {
        id: "primary-backup: requests are not deduplicated",
        kind: "primary-backup",
        under: &[("loss", "25%")],
        mix: Mix::NoCrashes,
        off: ("dedupe", "off"),
        seen_by: &["Linearizable"],
        budget: 300,
    },
    Mutant {
        id: "primary-backup: the disks ignore fsync",
        kind: "primary-backup",
        under: &[("journal", "on"), ("crash-fate", "dropped"), ("sync-latency", "30ms"), ("replicas", "3")],
        mix: Mix::Everything,
        off: ("disk", "lying"),
        seen_by: &["one primary per view", "equal backups", "primary completeness", "Linearizable", "Durable"],
        budget: 500,
    },
    Mutant {
        id: "chain: the head acknowledges writes",
        kind: "primary-backup",
        under: CHAIN,
        mix: Mix::Everything,
        off: ("answered-by", "head"),
        seen_by: &["one primary per view", "primary completeness", "equal replies", "Linearizable", "Durable"],
        budget: 200,
    },
    Mutant {
        id: "chain: every server answers reads",
        kind: "primary-backup",
        under: CHAIN,
        mix: Mix::NoCrashes,
        off: ("primary-reads", "anywhere"),
        seen_by: &["Linearizable"],
        budget: 200,
    },
    Mutant {
        id: "primary-backup: the view service ignores leases",
        kind: "primary-backup",
        under: &[("views", "service"), ("primary-reads", "lease"), ("lease", "5s")],
        mix: Mix::NoCrashes,
        off: ("leases-bind", "off"),
        seen_by: &["primary lease", "Linearizable"],
        budget: 100,
    },
    Mutant {
        id: "chain: the view service ignores leases",
        kind: "primary-backup",
        under: &[("form", "chain"), ("views", "service"), ("primary-reads", "lease"), ("lease", "5s")],
        mix: Mix::NoCrashes,
        off: ("leases-bind", "off"),
        seen_by: &["primary lease", "Linearizable"],
        budget: 100,
    },
];

/// A chain of three servers, with a fourth server as a spare.
const CHAIN: &[(&str, &str)] = &[("form", "chain"), ("views", "service"), ("replicas", "4"), ("backups", "2")];
