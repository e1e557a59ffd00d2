//! Runs thousands of random clusters with every safety option on: no guarantee and no invariant may break. Unlike those
//! of the default search, these runs have random options and damaged disks.
//!
//! `KVS_EFFORT=long` makes ten times as many runs. `KVS_SEED=4711 KVS_RUNS=100` adds 100 runs from that seed on, before
//! the usual ones. Those always take place, because the tests also check what they cover.

mod coverage;

use std::sync::OnceLock;

use kvs_process::process::Mark;
use kvs_process::store::Fault;
use kvs_sim::explore::{RequestMix, Style};

use crate::effort::effort;
use crate::rig::{Coverage, Mix, Variety, report, simulate, simulate_hunt};
use crate::support::parse_schedule;

/// The random runs of one store.
struct Run {
    /// The name in the report.
    name: &'static str,
    kind: &'static str,
    /// Options with fixed values instead of random ones. Runs use the listed values in turn.
    options: &'static [(&'static str, &'static [&'static str])],
    /// Changes the requests of the mix.
    requests: fn(RequestMix) -> RequestMix,
    /// The usual number of runs.
    count: u64,
}

impl Run {
    const fn of(name: &'static str, kind: &'static str) -> Self {
        Self {
            name,
            kind,
            options: &[],
            requests: |usual| usual,
            count: 160,
        }
    }

    /// A combination of options that the random ones rarely have, but that some rules need. All clients use one key.
    const fn rare(name: &'static str, kind: &'static str) -> Self {
        Self {
            requests: |usual| RequestMix { keys: 1, ..usual },
            count: 100,
            ..Self::of(name, kind)
        }
    }
}

/// The options of shards with a primary or a chain.
const WITH_PRIMARIES: &[(&str, &[&str])] = &[
    ("ordering", &["chain", "primary-backup"]),
    ("journal", &["on", "off"]),
    ("backups", &["2", "1"]),
    ("primary-reads", &["in-order", "lease"]),
    ("latency-max", &["5ms", "60ms"]),
    ("replicas", &["3", "2"]),
];

/// Among few servers, faults often hit the proxy.
const BEHIND_A_PROXY: &[(&str, &[&str])] = &[
    ("routing", &["proxy"]),
    ("shards", &["1"]),
    ("spares", &["1"]),
    ("replicas", &["1"]),
];

/// The runs of the test command.
const RUNS: [Run; 49] = [
    Run::of("Single server", "local"),
    Run::of("Gossip replication", "replicated"),
    Run::of("Sharded", "sharded"),
    Run::of("Sharded + replicated", "sharded-replicated"),
    Run {
        options: BEHIND_A_PROXY,
        ..Run::of("Behind a proxy", "sharded-replicated")
    },
    Run {
        options: &[("routing", &["proxy"]), ("shards", &["1"])],
        ..Run::of("Sharded behind a proxy", "sharded")
    },
    Run::of("Sharded + causal", "sharded-causal"),
    Run {
        options: BEHIND_A_PROXY,
        ..Run::of("Causal behind a proxy", "sharded-causal")
    },
    Run::of("Raft", "raft"),
    Run::of("Sharded Raft", "sharded-raft"),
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
        ..Run::rare("Sharded Rabia", "sharded-raft")
    },
    Run {
        options: &[
            ("ordering", &["multi-paxos"]),
            ("replicas", &["3", "2"]),
            ("batch", &["1", "4"]),
            ("latency-max", &["5ms", "60ms"]),
        ],
        ..Run::rare("Sharded Multi-Paxos", "sharded-raft")
    },
    Run {
        options: WITH_PRIMARIES,
        ..Run::rare("Sharded primary-backup and chain", "sharded-raft")
    },
    Run::of("Rabia", "smr"),
    Run::of("Primary-backup", "primary-backup"),
    Run {
        options: &[("form", &["chain"])],
        ..Run::of("Chain replication", "primary-backup")
    },
    Run {
        options: &[
            ("views", &["service"]),
            ("form", &["primary-backup", "chain"]),
            ("primary-reads", &["lease"]),
        ],
        ..Run::of("Primary-backup and chain with leases", "primary-backup")
    },
    Run::of("ABD registers", "abd"),
    Run::of("Multi-Paxos", "linearizable"),
    Run {
        options: &[("roles", &["together"])],
        ..Run::of("Multi-Paxos, roles together", "linearizable")
    },
    Run::of("Versioned", "versioned"),
    Run::of("Transactions", "transactions"),
    Run {
        options: &[
            ("ordering", &["rabia"]),
            ("replicas", &["3"]),
            ("latency-max", &["5ms", "60ms"]),
        ],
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
        ..Run::rare("Transactions over primary-backup and chain", "transactions")
    },
    // A crash keeps any subset of the unsynced writes.
    Run {
        options: &[("crash-fate", &["reordered"])],
        count: 40,
        ..Run::of("Raft, disks that reorder", "raft")
    },
    Run {
        options: &[("crash-fate", &["reordered"])],
        count: 40,
        ..Run::of("Multi-Paxos, disks that reorder", "linearizable")
    },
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
    // Rare combinations.
    Run {
        options: &[("values", &["counter", "set"])],
        count: 40,
        ..Run::of("Counters and sets", "replicated")
    },
    Run {
        options: &[("request-time", &["20ms"]), ("queue-limit", &["1", "3"])],
        count: 40,
        ..Run::of("Raft, full queues", "raft")
    },
    Run {
        options: &[
            ("reads", &["lease"]),
            ("f", &["1"]),
            ("clients", &["3"]),
            ("lease", &["500ms", "5s"]),
        ],
        ..Run::rare("Multi-Paxos, lease reads", "linearizable")
    },
    Run {
        options: &[("reads", &["read-index"]), ("f", &["1"]), ("clients", &["3"])],
        ..Run::rare("Multi-Paxos, read index", "linearizable")
    },
    Run {
        options: &[
            ("form", &["chain"]),
            ("views", &["service"]),
            ("primary-reads", &["lease"]),
            ("replicas", &["3", "4"]),
            ("backups", &["2"]),
            ("clients", &["3"]),
        ],
        ..Run::rare("Chain of three, lease reads", "primary-backup")
    },
    Run {
        options: &[
            ("replicas", &["3"]),
            ("clients", &["3"]),
            ("loss", &["25%"]),
            ("quorum-resend", &["300ms", "60s"]),
        ],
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
        ..Run::rare("Gossip replication, short-lived tombstones", "replicated")
    },
    Run {
        options: &[("delivery", &["causal"]), ("replicas", &["3"]), ("clients", &["3"])],
        requests: |usual| RequestMix { keys: 2, ..usual },
        ..Run::rare("Gossip replication, causal delivery", "replicated")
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
            ("reads", &["lease", "read-index", "log"]),
            ("crash-fate", &["reordered", "dropped"]),
            ("clients", &["3", "5"]),
        ],
        ..Run::rare("Multi-Paxos, roles together, one key", "linearizable")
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
    Run {
        options: &[
            ("replicas", &["2", "3"]),
            ("spares", &["2"]),
            ("snapshot-every", &["1", "4"]),
        ],
        ..Run::rare("Raft, changing members", "raft")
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
    Run {
        options: &[
            ("shards", &["3"]),
            ("spares", &["0", "1"]),
            ("misrouted", &["forwarded"]),
            ("journal", &["on", "off"]),
            ("clients", &["3"]),
        ],
        requests: |usual| RequestMix { keys: 2, ..usual },
        ..Run::rare("Sharded, forwarded requests", "sharded")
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
        ..Run::rare("Sharded + replicated, short-lived tombstones", "sharded-replicated")
    },
];

/// Returns the mix of a run. Three quarters are `Races`, which take a tenth of the time of the others, because they
/// have no final phase without faults.
fn mix_of(seed: u64) -> Mix {
    match seed % 16 {
        1 => Mix::Large,
        0 | 2 | 3 => Mix::Usual,
        _ => Mix::Races,
    }
}

fn number(name: &str) -> Option<u64> {
    let value = std::env::var(name).ok()?;
    Some(
        value
            .parse()
            .unwrap_or_else(|_| panic!("{name} must be a number, not `{value}`")),
    )
}

/// Returns the seeds that the environment asks for, and then the usual ones.
fn seeds(usual: u64) -> impl Iterator<Item = u64> {
    let (seed, runs) = (number("KVS_SEED"), number("KVS_RUNS"));
    let first = seed.unwrap_or(usual + 1);
    (first..first + runs.unwrap_or(seed.is_some().into())).chain(1..=effort(usual, 10 * usual))
}

/// Returns what the runs with this name have reached. They take place once, however many tests ask.
fn run(name: &str) -> &'static Coverage {
    static DONE: [OnceLock<Result<Coverage, String>>; RUNS.len()] = [const { OnceLock::new() }; RUNS.len()];
    let index = RUNS.iter().position(|run| run.name == name).expect("it is in the list");
    DONE[index]
        .get_or_init(|| simulate_all(&RUNS[index]))
        .as_ref()
        .unwrap_or_else(|failure| panic!("{failure}"))
}

/// Returns the combination of these values of options that has this place among all.
fn in_turn(options: &[(&'static str, &[&'static str])], mut place: u64) -> Vec<(&'static str, &'static str)> {
    let mut fixed = Vec::new();
    for (option, values) in options {
        let count = values.len() as u64;
        fixed.push((*option, values[usize::try_from(place % count).expect("few")]));
        place /= count;
    }
    fixed
}

/// Runs a store with random faults.
fn simulate_all(
    Run {
        name,
        kind,
        options,
        requests,
        count,
    }: &Run,
) -> Result<Coverage, String> {
    let mut coverage = Coverage::default();
    for seed in seeds(*count) {
        let fixed = in_turn(options, seed / 16);
        if let Err(broken) = simulate(
            kind,
            seed,
            &fixed,
            (mix_of(seed), Variety::All),
            *requests,
            &mut coverage,
        ) {
            return Err(format!("{name}, KVS_SEED={seed}: {}", report(&broken)));
        }
    }
    // A search for an order of many concurrent operations can take too long, rarely.
    if coverage.undecided.len() > seeds(*count).count().div_ceil(200) {
        return Err(format!(
            "{name}: with these seeds, a check ran out of its budget: {:?}",
            coverage.undecided
        ));
    }
    Ok(coverage)
}

/// Checks that the runs had these events, and lost messages in each way.
#[track_caller]
fn assert_seen(coverage: &Coverage, marks: &[Mark]) {
    let marks = marks
        .iter()
        .map(|mark| mark.0)
        .filter(|mark| !coverage.marks.contains(mark));
    let losses = ["Random", "Cut", "Down", "Dropped"]
        .into_iter()
        .filter(|loss| !coverage.losses.contains(*loss));
    let missing: Vec<_> = marks.chain(losses).collect();
    assert!(missing.is_empty(), "no run had: {missing:#?}");
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn local_keeps_its_invariants() {
    use kvs_core::server::{OUTDATED, RECOVERED, REPEATED};
    use kvs_process::client::{GAVE_UP, RETRIED};
    assert_seen(run("Single server"), &[REPEATED, OUTDATED, RECOVERED, RETRIED, GAVE_UP]);
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn replicated_keeps_its_invariants() {
    use kvs_core::gossip::{COOLED, DIFFERENCE_FOUND, DROPPED};
    use kvs_core::server::REPEATED;
    use kvs_process::client::{GAVE_UP, RETRIED};
    let coverage = run("Gossip replication");
    assert_seen(
        coverage,
        &[COOLED, DIFFERENCE_FOUND, DROPPED, REPEATED, RETRIED, GAVE_UP],
    );
    assert!(coverage.siblings, "no read returned siblings");
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn sharded_keeps_its_invariants() {
    use kvs_core::server::{RECOVERED, REPEATED};
    use kvs_core::sharding::{AWAITS_HANDOFF, FORWARDED, HANDED_OVER, INSTALLED, WRONG_SHARD};
    use kvs_process::client::REROUTED;
    let marks = [
        AWAITS_HANDOFF,
        FORWARDED,
        HANDED_OVER,
        INSTALLED,
        WRONG_SHARD,
        RECOVERED,
        REPEATED,
        REROUTED,
    ];
    assert_seen(run("Sharded"), &marks);
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn sharded_raft_keeps_its_invariants() {
    use kvs_core::server::REPEATED;
    use kvs_core::sharding::{HANDED_OVER, INSTALLED, WRONG_SHARD};
    use kvs_core::stores::raft::{COMPACTED, ELECTED};
    use kvs_process::client::{REDIRECTED, REROUTED};
    let marks = [
        ELECTED,
        COMPACTED,
        HANDED_OVER,
        INSTALLED,
        WRONG_SHARD,
        REDIRECTED,
        REPEATED,
        REROUTED,
    ];
    assert_seen(run("Sharded Raft"), &marks);
    run("Sharded Raft, one server in each shard");
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn sharded_rabia_keeps_its_invariants() {
    use kvs_core::sharding::{HANDED_OVER, INSTALLED};
    assert_seen(run("Sharded Rabia"), &[HANDED_OVER, INSTALLED]);
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn sharded_paxos_keeps_its_invariants() {
    use kvs_core::sharding::{HANDED_OVER, INSTALLED, WRONG_SHARD};
    use kvs_process::client::REROUTED;
    assert_seen(
        run("Sharded Multi-Paxos"),
        &[HANDED_OVER, INSTALLED, WRONG_SHARD, REROUTED],
    );
    run("Transactions over Multi-Paxos");
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn shards_with_primaries_keep_their_invariants() {
    use kvs_core::sharding::{HANDED_OVER, INSTALLED, WRONG_SHARD};
    use kvs_core::stores::primary_backup::{IN_PLACE, REACHED_TAIL};
    assert_seen(
        run("Sharded primary-backup and chain"),
        &[REACHED_TAIL, IN_PLACE, HANDED_OVER, INSTALLED, WRONG_SHARD],
    );
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn transactions_over_primaries_keep_their_invariants() {
    assert_seen(
        run("Transactions over primary-backup and chain"),
        &[kvs_core::sharding::HANDED_OVER],
    );
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn transactions_keep_their_invariants() {
    assert_seen(run("Transactions"), &[kvs_core::transactions::RESERVED]);
    run("Transactions, serializable");
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn transactions_over_rabia_keep_their_invariants() {
    assert_seen(run("Transactions over Rabia"), &[kvs_core::stores::rabia::TOSSED]);
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn sharded_and_replicated_keeps_its_invariants() {
    use kvs_core::gossip::DIFFERENCE_FOUND;
    use kvs_core::sharding::{AWAITS_HANDOFF, FORWARDED, HANDED_OVER, INSTALLED, STRAY, WRONG_SHARD};
    let marks = [
        DIFFERENCE_FOUND,
        AWAITS_HANDOFF,
        FORWARDED,
        HANDED_OVER,
        INSTALLED,
        STRAY,
        WRONG_SHARD,
    ];
    assert_seen(run("Sharded + replicated"), &marks);
    assert_seen(run("Behind a proxy"), &[WRONG_SHARD]);
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn sharded_causal_keeps_its_invariants() {
    use kvs_core::server::{HELD_BACK, PARKED};
    use kvs_core::sharding::{AWAITS_HANDOFF, FORWARDED, HANDED_OVER, INSTALLED, STRAY, WRONG_SHARD};
    let marks = [
        HELD_BACK,
        PARKED,
        AWAITS_HANDOFF,
        FORWARDED,
        HANDED_OVER,
        INSTALLED,
        STRAY,
        WRONG_SHARD,
    ];
    assert_seen(run("Sharded + causal"), &marks);
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn raft_keeps_its_invariants() {
    use kvs_core::server::REPEATED;
    use kvs_core::stores::raft::{
        ALREADY_IN_LOG, CATCHES_UP, COMPACTED, DEPOSED, ELECTED, INSTALLED, JOINS, LEADER_HEARD, LEAVES, LOG_MISMATCH,
        NOT_YET_COMMITTED, OLD_TERM, OUTDATED_LOG, OVERWRITTEN, READ_WAITS, REFUSED_VOTE, RETIRED,
    };
    use kvs_process::client::REDIRECTED;
    let votes = [
        ELECTED,
        NOT_YET_COMMITTED,
        DEPOSED,
        REFUSED_VOTE,
        OUTDATED_LOG,
        LEADER_HEARD,
        OLD_TERM,
    ];
    let entries = [
        LOG_MISMATCH,
        OVERWRITTEN,
        COMPACTED,
        INSTALLED,
        READ_WAITS,
        ALREADY_IN_LOG,
        REPEATED,
        REDIRECTED,
    ];
    let members = [JOINS, CATCHES_UP, LEAVES, RETIRED];
    assert_seen(run("Raft"), &[&votes[..], &entries[..], &members[..]].concat());
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn smr_keeps_its_invariants() {
    use kvs_core::server::REPEATED;
    use kvs_core::stores::rabia::{
        ADOPTED, CAUGHT_UP, COMPACTED, FORFEITED, PUSHED_BACK, RESUMED, STRAGGLER_TOLD, TOSSED,
    };
    use kvs_process::client::RETRIED;
    let slots = [ADOPTED, FORFEITED, PUSHED_BACK, TOSSED, REPEATED, RETRIED];
    assert_seen(
        run("Rabia"),
        &[&slots[..], &[CAUGHT_UP, COMPACTED, RESUMED, STRAGGLER_TOLD]].concat(),
    );
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn primary_backup_keeps_its_invariants() {
    use kvs_core::stores::primary_backup::{
        BEHIND, DEPOSED, ENTERED, GAP, IN_PLACE, INSTALLED, REFUSED, REPEATED, STUCK, VIEW_CHANGED, WITHOUT_STATE,
    };
    let marks = [
        BEHIND,
        DEPOSED,
        ENTERED,
        GAP,
        IN_PLACE,
        INSTALLED,
        REFUSED,
        REPEATED,
        STUCK,
        VIEW_CHANGED,
        WITHOUT_STATE,
    ];
    assert_seen(run("Primary-backup"), &marks);
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn primary_backup_in_a_chain_keeps_its_invariants() {
    use kvs_core::stores::primary_backup::{
        BEHIND, ENTERED, GAP, IN_PLACE, INSTALLED, REACHED_TAIL, REFUSED, REPEATED, STUCK, VIEW_CHANGED, WITHOUT_STATE,
    };
    let marks = [
        BEHIND,
        ENTERED,
        REACHED_TAIL,
        GAP,
        IN_PLACE,
        INSTALLED,
        REFUSED,
        REPEATED,
        STUCK,
        VIEW_CHANGED,
        WITHOUT_STATE,
    ];
    assert_seen(run("Chain replication"), &marks);
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn primary_backup_with_leases_keeps_its_invariants() {
    use kvs_core::stores::primary_backup::{LEASED, NO_LEASE};
    assert_seen(run("Primary-backup and chain with leases"), &[LEASED, NO_LEASE]);
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn abd_keeps_its_invariants() {
    use kvs_core::server::{OUTDATED, RECOVERED};
    use kvs_core::stores::abd::{HAS_NEWER, KEEPS_TAG, WRITES_BACK};
    use kvs_process::client::{GAVE_UP, RETRIED};
    assert_seen(
        run("ABD registers"),
        &[HAS_NEWER, KEEPS_TAG, WRITES_BACK, GAVE_UP, OUTDATED, RECOVERED, RETRIED],
    );
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn linearizable_keeps_its_invariants() {
    use kvs_core::stores::paxos::{
        BEHIND, CAUGHT_UP, CHECKPOINT, FILLED_GAP, FORWARDED_TO_PROXY, LEADS, LEASED, NO_LEASE, QUEUED, STALE_BALLOT,
        STALE_VOTE, STEPPED_DOWN,
    };
    let coverage = run("Multi-Paxos");
    assert_seen(
        coverage,
        &[FORWARDED_TO_PROXY, BEHIND, CAUGHT_UP, CHECKPOINT, FILLED_GAP, LEADS],
    );
    assert_seen(
        coverage,
        &[LEASED, NO_LEASE, QUEUED, STALE_BALLOT, STALE_VOTE, STEPPED_DOWN],
    );
    let together = run("Multi-Paxos, roles together");
    assert_seen(
        together,
        &[
            BEHIND,
            CAUGHT_UP,
            CHECKPOINT,
            FILLED_GAP,
            LEADS,
            LEASED,
            STALE_BALLOT,
            STEPPED_DOWN,
        ],
    );
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn versioned_keeps_its_invariants() {
    use kvs_core::server::RECOVERED;
    use kvs_core::stores::versioned::clerk::{
        BEFORE_RESTART, CONFLICT_ON_ONLY_ATTEMPT, COPIES_POSSIBLE, MAY_HAVE_ARRIVED, MAY_STILL_ARRIVE,
        NO_KEY_ON_ONLY_ATTEMPT, REQUEST_DROPPED,
    };
    use kvs_core::stores::versioned::{COPY_DROPPED, REPLY_DROPPED};
    use kvs_process::client::{GAVE_UP, RETRIED};
    let sent = [
        REQUEST_DROPPED,
        REPLY_DROPPED,
        COPY_DROPPED,
        RETRIED,
        GAVE_UP,
        RECOVERED,
    ];
    let concluded = [
        COPIES_POSSIBLE,
        CONFLICT_ON_ONLY_ATTEMPT,
        BEFORE_RESTART,
        MAY_HAVE_ARRIVED,
        MAY_STILL_ARRIVE,
        NO_KEY_ON_ONLY_ATTEMPT,
    ];
    assert_seen(run("Versioned"), &[&sent[..], &concluded[..]].concat());
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn journals_survive_disks_that_reorder() {
    run("Raft, disks that reorder");
    run("Multi-Paxos, disks that reorder");
}

/// A reply waits for the engine's own syncs and for nothing else.
#[test]
#[ignore = "slow: the second tier runs it"]
fn engines_survive_disks_that_reorder() {
    run("Versioned in a flat file, disks that reorder");
    run("Versioned in an embedded database, disks that reorder");
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn leases_hold_in_races_for_one_key() {
    use kvs_core::stores::{paxos, primary_backup};
    assert_seen(run("Multi-Paxos, lease reads"), &[paxos::LEASED, paxos::NO_LEASE]);
    assert_seen(
        run("Chain of three, lease reads"),
        &[primary_backup::LEASED, primary_backup::NO_LEASE],
    );
    assert_seen(run("Raft, lease reads"), &[]);
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn competing_leaders_agree_on_one_log() {
    run("Raft, reads from new leaders");
    run("Raft, one entry per message");
    run("Multi-Paxos, competing proposers");
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn majorities_agree_on_one_key() {
    run("Multi-Paxos, read index");
    run("Multi-Paxos, roles together, one key");
    assert_seen(
        run("ABD registers, one key"),
        &[kvs_core::stores::abd::HAS_NEWER, kvs_core::stores::abd::WRITES_BACK],
    );
    run("ABD registers, quorums of other sizes");
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn deleted_keys_stay_deleted_with_short_lived_tombstones() {
    use kvs_core::gossip::{AWAKENED, DROPPED};
    assert_seen(run("Gossip replication, short-lived tombstones"), &[AWAKENED, DROPPED]);
    assert_seen(run("Sharded + replicated, short-lived tombstones"), &[DROPPED]);
    run("Gossip replication, causal delivery");
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn members_and_shard_maps_change_one_server_at_a_time() {
    use kvs_core::sharding::{FORWARDED, WRONG_SHARD};
    use kvs_core::stores::raft::{JOINS, LEAVES};
    assert_seen(run("Raft, changing members"), &[JOINS, LEAVES]);
    assert_seen(run("Sharded, forwarded requests"), &[FORWARDED, WRONG_SHARD]);
    run("Primary-backup and chain, views by hand");
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn counters_sets_and_full_queues_break_no_invariant() {
    run("Counters and sets");
    assert!(
        run("Raft, full queues").losses.contains("Overload"),
        "no queue was full"
    );
}

/// Regression tests: random runs that once broke something, with their options.
#[test]
fn past_failures_stay_fixed() {
    // A seed gives the same run only with the kinds of fault that it had then.
    use Fault::{BadLinks, Crash, DamagedFile, Delay, EarlyTimer, FlippedBit, Overload, PartialView, Partition, Wipe};
    let with_crashes: &[Fault] = &[];
    let without_crashes: &[Fault] = &[Crash, Wipe, FlippedBit, DamagedFile];
    let broken = [
        // A late copy of a forwarded request arrived at a server that had since become the owner of the key.
        (
            116_032,
            without_crashes,
            "sharded shards=2 spares=0 misrouted=forwarded retries=4 latency-min=0s latency-max=5ms loss=5% \
             routing=sticky duplication=5%",
        ),
        // A read of all keys did not return the versions of the deletes that it had seen.
        (
            128_511,
            with_crashes,
            "sharded-causal shards=3 replicas=3 router=modulo clients=2 routing=round-robin direct-mail=off \
             anti-entropy-interval=1s misrouted=refused journal=on \
             retries=20 latency-min=5ms loss=25% sync-latency=1ms",
        ),
        // The only server of a view crashed. No guarantee survives that.
        (
            4_731,
            with_crashes,
            "primary-backup clients=1 retries=40 latency-min=5ms latency-max=5ms loss=25% duplication=25% \
             views=external",
        ),
        (
            4_731,
            with_crashes,
            "primary-backup clients=1 retries=40 latency-min=5ms latency-max=5ms loss=25% duplication=25% \
             form=chain views=external",
        ),
        // A reply waited for a disk while its server moved to a view that was not in place yet. The primary of an older
        // view knew nothing of either.
        (
            25_717,
            with_crashes,
            "primary-backup replicas=5 clients=3 routing=round-robin journal=on retries=40 latency-min=5ms \
             latency-max=5ms crash-fate=torn sync-latency=30ms backups=3 primary-reads=lease",
        ),
        // The only member became leader without telling another server, and forgot that in a crash. So it could vote
        // for another server in the same term.
        (
            43_877,
            with_crashes,
            "raft spares=2 clients=1 routing=round-robin reads=read-index retries=20 latency-min=0s loss=25% fifo=on \
             sync-latency=1ms election-timeout=1s heartbeat=50ms snapshot-every=4",
        ),
        // A put with a guessed version was refused because that version did not exist yet. Later it did, and another
        // copy of the put arrived.
        (
            2_813,
            with_crashes,
            "versioned retries=20 latency-min=5ms latency-max=500ms loss=25% drop-copies=off \
             assume-no-dup=off request-loss=25%",
        ),
    ];
    for (seed, left_out, zoo) in broken {
        let mut hunt = Mix::Usual.hunt(parse_schedule(&format!("zoo {zoo}")).expect("a store").config);
        hunt.style = Some(Style::Steady);
        hunt.faults = hunt
            .faults
            .without(&[BadLinks, Delay, EarlyTimer, Overload, PartialView, Partition]);
        hunt.faults = hunt.faults.without(left_out);
        if let Err(broken) = simulate_hunt(&hunt, seed, &mut Coverage::default()) {
            panic!("{zoo}, seed {seed}: {}", report(&broken));
        }
    }
}
