//! Gossip replication.

use crate::Mutant;
use crate::rig::Mix;

pub(crate) const MUTANTS: &[Mutant] = &[
    Mutant {
        id: "M4: the last arrival wins",
        kind: "replicated",
        under: &[],
        mix: Mix::Everything,
        off: ("values", "lww-wrapper"),
        seen_by: &["lattice laws", "monotonic state", "replica convergence", "replaced versions stay gone"],
        budget: 20,
    },
    Mutant {
        id: "M5: a broken merge function",
        kind: "replicated",
        under: &[("replicas", "4"), ("anti-entropy", "on")],
        mix: Mix::Everything,
        off: ("values", "dom-pair"),
        seen_by: &["lattice laws", "replaced versions stay gone"],
        budget: 50,
    },
    Mutant {
        id: "M6: new rumors about a cold key are not spread",
        kind: "replicated",
        under: QUIET_RUMORS,
        mix: Mix::NoCrashes,
        off: ("rumor-identity", "key"),
        seen_by: &["replica convergence", "Eventually consistent", "Durable"],
        budget: 50,
    },
    Mutant {
        id: "M7: no anti-entropy",
        kind: "replicated",
        under: &[("rumors", "on"), ("counter-limit", "1"), ("direct-mail", "off")],
        mix: Mix::Everything,
        off: ("anti-entropy", "off"),
        seen_by: &["replica convergence", "Eventually consistent", "Durable"],
        budget: 50,
    },
    Mutant {
        id: "M8: no replica keeps dormant death certificates",
        kind: "replicated",
        under: &[
            ("values", "lww"),
            ("certificates", "limited"),
            ("certificate-age", "1s"),
            // With two replicas, a single cut link separates them.
            ("replicas", "2"),
            ("latency-min", "1ms"),
            ("latency-max", "5ms"),
            ("anti-entropy-interval", "100ms"),
            ("dormant-age", "3600s"),
            ("anti-entropy", "on"),
            ("retries", "1"),
        ],
        mix: Mix::NoCrashes,
        off: ("retention-sites", "0"),
        seen_by: &["no resurrection"],
        budget: 600,
    },
    Mutant {
        id: "M9: IDs of writes are reused after a crash",
        kind: "replicated",
        under: &[("values", "mv-register")],
        mix: Mix::Everything,
        off: ("new-incarnation", "off"),
        seen_by: &["unique versions"],
        budget: 100,
    },
    Mutant {
        id: "a write doesn't replace earlier writes of its client",
        kind: "replicated",
        under: &[("values", "mv-register")],
        mix: Mix::NoCrashes,
        off: ("own-writes", "off"),
        seen_by: &["Read your writes", "Monotonic reads", "Eventually consistent", "Durable"],
        budget: 50,
    },
    Mutant {
        id: "M10: updates are applied before their dependencies",
        kind: "replicated",
        under: &[("delivery", "causal"), ("replicas", "3"), ("anti-entropy", "on"), ("certificates", "kept")],
        mix: Mix::Everything,
        off: ("heed-causes", "off"),
        seen_by: &["causal delivery"],
        budget: 50,
    },
    Mutant {
        id: "M11: gossip goes into a second store",
        kind: "replicated",
        under: &[],
        mix: Mix::Everything,
        off: ("replicated-into", "second-store"),
        seen_by: &["replica convergence", "Eventually consistent", "Durable"],
        budget: 20,
    },
];

/// Rumors that reach every replica, so that the run is safe without anti-entropy as long as the tested option is on.
const QUIET_RUMORS: &[(&str, &str)] = &[
    ("anti-entropy", "off"),
    ("rumors", "on"),
    ("direct-mail", "off"),
    ("replicas", "2"),
    ("contacts", "feedback"),
    ("cooling", "counter"),
    ("counter-limit", "1"),
    ("latency-max", "5ms"),
    ("values", "mv-register"),
];
