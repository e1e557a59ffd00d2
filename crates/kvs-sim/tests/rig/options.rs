//! Draws the options with which faults have the most effect. Known seeds depend on the order of the draws.

use kvs_process::store::{ClusterConfig, ConflictResolution};

use super::{Luck, Mix};
use crate::support::catalog;

/// Sets an option to a value.
type Set<'a> = &'a mut dyn FnMut(&'static str, &str);

/// Draws the options of a store from values that fit together, then sets the `fixed` ones. Also returns the names of
/// all these options.
pub(super) fn draw(
    kind: &'static str,
    mix: Mix,
    luck: &mut Luck,
    fixed: &[(&'static str, &str)],
) -> (ClusterConfig, Vec<&'static str>) {
    let mut config = catalog().get(kind).config();
    let mut chosen = Vec::new();
    let mut set = |name: &'static str, value: &str| {
        chosen.push(name);
        config.set(name, value).unwrap_or_else(|error| panic!("{error}"));
    };

    draw_clients_and_links(luck, &mut set);
    draw_shards(kind, luck, &mut set);
    draw_protocol(kind, luck, &mut set);
    for (names, values) in mix.draws(kind) {
        let values = luck.pick(values);
        names.iter().zip(values).for_each(|(name, value)| set(name, value));
    }
    for (name, value) in fixed {
        set(name, value);
    }

    let has_timestamps = config
        .values
        .merging()
        .is_some_and(|merging| merging.resolution == Some(ConflictResolution::Timestamp));
    if has_timestamps && !fixed.iter().any(|(name, _)| *name == "certificates") {
        config
            .set("certificates", luck.pick(&["kept", "limited"]))
            .expect("there are timestamps");
    } else if kind == "replicated" && fixed.is_empty() {
        config
            .set("delivery", luck.pick(&["eventual", "causal"]))
            .expect("a valid combination");
    }
    (config, chosen)
}

fn draw_clients_and_links(luck: &mut Luck, set: Set<'_>) {
    set("clients", luck.pick(&["1", "2", "3"]));
    set("retries", luck.pick(&["1", "4", "20"]));
    set("loss", luck.pick(&["0%", "0%", "5%", "25%"]));
    set("duplication", luck.pick(&["0%", "0%", "5%", "25%"]));
    set("fifo", luck.pick(&["off", "off", "on"]));
    set("latency-min", luck.pick(&["0s", "5ms"]));
    set("latency-max", luck.pick(&["5ms", "60ms", "500ms"]));
}

fn draw_shards(kind: &str, luck: &mut Luck, set: Set<'_>) {
    if matches!(kind, "sharded" | "sharded-replicated" | "sharded-causal") {
        set("shards", luck.pick(&["1", "2", "3", "4"]));
        set("spares", luck.pick(&["0", "1", "2"]));
        let router = luck.pick(&["ring", "ring", "modulo"]);
        set("router", router);
        if router == "ring" {
            set("virtual-nodes", luck.pick(&["1", "8", "100"]));
        }
        set("misrouted", luck.pick(&["refused", "forwarded"]));
        set("journal", luck.pick(&["on", "off"]));
        set("crash-fate", luck.pick(&["dropped", "kept", "torn"]));
        set("sync-latency", luck.pick(&["1ms", "30ms"]));
    }
    if matches!(kind, "sharded-replicated" | "sharded-causal") {
        set("replicas", luck.pick(&["1", "2", "3"]));
        set(
            "routing",
            luck.pick(&["failover", "failover", "sticky", "proxy", "round-robin"]),
        );
        set("direct-mail", luck.pick(&["on", "off"]));
        set("rumors", luck.pick(&["on", "off"]));
        set("gossip-interval", luck.pick(&["20ms", "200ms"]));
        set("anti-entropy-interval", luck.pick(&["100ms", "1s"]));
    }
    if kind == "sharded-raft" {
        set("shards", luck.pick(&["1", "2", "3"]));
        set("spares", luck.pick(&["0", "1", "1", "2"]));
        set("router", luck.pick(&["ring", "ring", "modulo"]));
    }
}

fn draw_protocol(kind: &str, luck: &mut Luck, set: Set<'_>) {
    match kind {
        // The proxy has runs of its own, because it hides the clients' stale shard maps.
        "sharded" => set("routing", "sticky"),
        "sharded-replicated" => {
            set("values", luck.pick(&["mv-register", "mv-register", "lww"]));
        }
        "raft" | "sharded-raft" => draw_raft(kind, luck, set),
        "abd" => draw_abd(luck, set),
        "transactions" => draw_transactions(luck, set),
        "smr" => draw_smr(luck, set),
        "linearizable" => draw_linearizable(luck, set),
        "versioned" => draw_versioned(luck, set),
        "local" => draw_local(luck, set),
        "primary-backup" => draw_primary_backup(luck, set),
        "replicated" => draw_replicated(luck, set),
        _ => {}
    }
}

fn draw_raft(kind: &str, luck: &mut Luck, set: Set<'_>) {
    // A reply takes many messages, each of which may take half a second.
    set("retries", luck.pick(&["20", "40"]));
    let (members, spares) = luck.pick(&[
        ("1", "0"),
        ("2", "0"),
        ("3", "0"),
        ("3", "1"),
        ("3", "2"),
        ("4", "1"),
        ("5", "0"),
        ("1", "3"),
    ]);
    set("replicas", members);
    let catch_up = luck.pick(&["on", "on", "off"]);
    if kind == "raft" {
        set("spares", spares);
        set("catch-up", catch_up);
    }
    set("routing", luck.pick(&["leader", "leader", "sticky", "round-robin"]));
    set("reads", luck.pick(&["log", "log", "read-index", "lease", "local"]));
    // Raft makes progress only if messages are faster than the election timeout.
    let (latency, timeout) = luck.pick(&[
        ("5ms", "300ms"),
        ("60ms", "300ms"),
        ("60ms", "1s"),
        ("60ms", "300ms"),
        ("500ms", "3s"),
    ]);
    set("latency-max", latency);
    set("election-timeout", timeout);
    set("heartbeat", luck.pick(&["50ms", "150ms"]));
    set("snapshot-every", luck.pick(&["1", "4", "32"]));
    set("batch", luck.pick(&["1", "3", "16"]));
    set("pre-vote", luck.pick(&["on", "on", "off"]));
    set("crash-fate", luck.pick(&["dropped", "kept", "torn"]));
    set("sync-latency", luck.pick(&["1ms", "30ms"]));
}

fn draw_abd(luck: &mut Luck, set: Set<'_>) {
    set("replicas", luck.pick(&["3", "3", "3", "4", "5"]));
    set("routing", luck.pick(&["failover", "failover", "sticky", "round-robin"]));
    set("quorum-resend", luck.pick(&["50ms", "100ms", "300ms"]));
    set("crash-fate", luck.pick(&["dropped", "kept", "torn", "reordered"]));
    set("sync-latency", luck.pick(&["1ms", "30ms"]));
}

fn draw_transactions(luck: &mut Luck, set: Set<'_>) {
    // A commit takes many requests, each of which needs several messages.
    set("retries", luck.pick(&["20", "40"]));
    set(
        "isolation",
        luck.pick(&["snapshot", "snapshot", "serializable", "read-committed"]),
    );
    set("lock-timeout", luck.pick(&["50ms", "1s"]));
    set("shards", luck.pick(&["1", "2", "3"]));
    set("spares", luck.pick(&["0", "1"]));
    set("replicas", luck.pick(&["1", "1", "3"]));
    set("reads", luck.pick(&["log", "log", "read-index", "lease"]));
    let (latency, timeout) = luck.pick(&[("5ms", "300ms"), ("60ms", "300ms"), ("60ms", "1s"), ("500ms", "3s")]);
    set("latency-max", latency);
    set("election-timeout", timeout);
    set("snapshot-every", luck.pick(&["1", "4", "32"]));
    set("crash-fate", luck.pick(&["dropped", "kept", "torn"]));
    set("sync-latency", luck.pick(&["1ms", "30ms"]));
}

fn draw_smr(luck: &mut Luck, set: Set<'_>) {
    // A client with enough retries must get a reply in the end; the liveness check requires that.
    set("retries", luck.pick(&["20", "60"]));
    set("replicas", luck.pick(&["3", "3", "3", "4", "5"]));
    set("routing", luck.pick(&["sticky", "round-robin"]));
    set("crash-fate", luck.pick(&["dropped", "kept", "torn"]));
    set("sync-latency", luck.pick(&["1ms", "30ms"]));
    set("resend-after", luck.pick(&["100ms", "300ms"]));
    set("snapshot-every", luck.pick(&["2", "5", "16"]));
    set("batch", luck.pick(&["1", "1", "3"]));
    set("eviction", luck.pick(&["none", "none", "oldest-write", "lru"]));
    set("max-entries", luck.pick(&["1", "2", "10000"]));
    set("notification-buffer", luck.pick(&["1", "3", "64"]));
    set("snapshot-compression", luck.pick(&["on", "off"]));
}

fn draw_linearizable(luck: &mut Luck, set: Set<'_>) {
    // A request passes through five nodes, and each message may take half a second.
    set("retries", luck.pick(&["10", "20"]));
    set("f", luck.pick(&["1", "1", "2"]));
    set("replicas", luck.pick(&["3", "4"]));
    set("proposers", luck.pick(&["3", "4"]));
    set("batch", luck.pick(&["1", "4"]));
    set("window", luck.pick(&["1", "4", "16"]));
    set("checkpoint-frequency", luck.pick(&["1", "4", "16"]));
    set("crash-fate", luck.pick(&["dropped", "kept", "torn"]));
    set("sync-latency", luck.pick(&["1ms", "30ms"]));
}

fn draw_versioned(luck: &mut Luck, set: Set<'_>) {
    let engine = luck.pick(&["memory", "flat-file", "embedded"]);
    set("engine", engine);
    if engine == "flat-file" {
        set("flat-file", luck.pick(&["atomic-replace", "append"]));
    }
    set("generations", luck.pick(&["on", "on", "off"]));
    set("request-loss", luck.pick(&["0%", "5%", "25%"]));
    set("reply-loss", luck.pick(&["0%", "5%", "25%"]));
    // Either of these two options is enough for correctness.
    let (drop_copies, assume) = luck.pick(&[("on", "on"), ("on", "on"), ("on", "off"), ("off", "off")]);
    set("drop-copies", drop_copies);
    set("assume-no-dup", assume);
    set("crash-fate", luck.pick(&["dropped", "kept", "torn"]));
    set("sync-latency", luck.pick(&["1ms", "30ms"]));
}

fn draw_local(luck: &mut Luck, set: Set<'_>) {
    set("journal", luck.pick(&["on", "off"]));
    set("crash-fate", luck.pick(&["dropped", "kept", "torn"]));
    set("sync-latency", luck.pick(&["1ms", "30ms"]));
}

fn draw_primary_backup(luck: &mut Luck, set: Set<'_>) {
    set("replicas", luck.pick(&["2", "3", "4", "5"]));
    set("backups", luck.pick(&["1", "1", "2", "3"]));
    set("views", luck.pick(&["service", "service", "external"]));
    set("journal", luck.pick(&["on", "off"]));
    set("crash-fate", luck.pick(&["dropped", "kept", "torn"]));
    set("sync-latency", luck.pick(&["1ms", "30ms"]));
    set("routing", luck.pick(&["leader", "leader", "sticky", "round-robin"]));
    // Without faults, every request must be answered, so clients must not time out early.
    set("retries", "40");
}

fn draw_replicated(luck: &mut Luck, set: Set<'_>) {
    set("replicas", luck.pick(&["2", "3", "4", "5"]));
    set("values", luck.pick(&["mv-register", "mv-register", "lww"]));
    set("routing", luck.pick(&["failover", "failover", "sticky", "round-robin"]));
    set("direct-mail", luck.pick(&["on", "off"]));
    set("rumors", luck.pick(&["on", "on", "off"]));
    set("gossip-interval", luck.pick(&["20ms", "200ms"]));
    set("ticks", luck.pick(&["apart", "apart", "together"]));
    set("contacts", luck.pick(&["feedback", "blind"]));
    set("cooling", luck.pick(&["counter", "coin"]));
    set("counter-limit", luck.pick(&["1", "2", "3"]));
    set("anti-entropy-interval", luck.pick(&["100ms", "1s"]));
    set("certificate-age", luck.pick(&["20s", "60s"]));
    set("dormant-age", luck.pick(&["1s", "3600s"]));
    set("retention-sites", luck.pick(&["1", "2"]));
}
