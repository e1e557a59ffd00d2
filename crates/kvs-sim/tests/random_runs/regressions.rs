//! Random runs that once reported a violation. Each test repeats one with the seed and the options that it had then.

use kvs_process::store::Fault::{
    self, BadLinks, Crash, DamagedFile, Delay, EarlyTimer, FlippedBit, Overload, PartialView, Partition, Wipe,
};
use kvs_search::explore::{RandomRuns, Style};

use crate::rig::{Coverage, Mix, report, simulate_hunt};
use crate::support::parse_schedule;

/// A seed gives the same run only with the kinds of fault that it had then.
const NEWER_FAULTS: &[Fault] = &[BadLinks, Delay, EarlyTimer, Overload, PartialView, Partition];

fn random_runs(store: &str) -> RandomRuns {
    let config = parse_schedule(&format!("zoo {store}")).expect("a store").config;
    let mut runs = Mix::Usual.hunt(config);
    runs.style = Some(Style::Steady);
    runs.faults = runs.faults.without(NEWER_FAULTS);
    runs
}

#[track_caller]
fn assert_seed_passes(runs: &RandomRuns, seed: u64) {
    if let Err(broken) = simulate_hunt(runs, seed, &mut Coverage::default()) {
        panic!("seed {seed}: {}", report(&broken));
    }
}

/// A late copy of a forwarded request arrived at a server that had since become the owner of the key.
#[test]
fn late_forwarded_request_at_the_new_owner_is_harmless() {
    let store = "sharded shards=2 spares=0 misrouted=forwarded retries=4 latency-min=0s latency-max=5ms loss=5% \
                 routing=sticky duplication=5%";
    let mut runs = random_runs(store);
    runs.faults = runs.faults.without(&[Crash, Wipe, FlippedBit, DamagedFile]);

    assert_seed_passes(&runs, 116_032);
}

/// A read of all keys did not return the versions of the deletes that it had seen.
#[test]
fn read_of_all_keys_returns_the_versions_of_deletes() {
    let store = "sharded-causal shards=3 replicas=3 router=modulo clients=2 routing=round-robin direct-mail=off \
                 anti-entropy-interval=1s misrouted=refused journal=on \
                 retries=20 latency-min=5ms loss=25% sync-latency=1ms";

    assert_seed_passes(&random_runs(store), 128_511);
}

/// The only server of a view crashed. No guarantee survives that.
#[test]
fn crash_of_the_only_server_of_a_view_is_no_violation() {
    let store = "primary-backup clients=1 retries=40 latency-min=5ms latency-max=5ms loss=25% duplication=25% \
                 views=external";

    assert_seed_passes(&random_runs(store), 4_731);
}

#[test]
fn crash_of_the_only_server_of_a_chain_is_no_violation() {
    let store = "primary-backup clients=1 retries=40 latency-min=5ms latency-max=5ms loss=25% duplication=25% \
                 form=chain views=external";

    assert_seed_passes(&random_runs(store), 4_731);
}

/// A reply waited for a disk while its server moved to a view that was not in place yet. The primary of an older
/// view knew nothing of either.
#[test]
fn view_change_while_a_reply_waits_for_the_disk_is_harmless() {
    let store = "primary-backup replicas=5 clients=3 routing=round-robin journal=on retries=40 latency-min=5ms \
                 latency-max=5ms crash-fate=torn sync-latency=30ms backups=3";

    assert_seed_passes(&random_runs(store), 25_717);
}

/// The only member became leader without telling another server, and forgot that in a crash. So it could vote
/// for another server in the same term.
#[test]
fn sole_raft_member_remembers_its_election_after_a_crash() {
    let store = "raft spares=2 clients=1 routing=round-robin reads=read-index retries=20 latency-min=0s loss=25% \
                 fifo=on sync-latency=1ms election-timeout=1s heartbeat=50ms snapshot-every=4";

    assert_seed_passes(&random_runs(store), 43_877);
}

/// A put with a guessed version was refused because that version did not exist yet. Later it did, and another
/// copy of the put arrived.
#[test]
fn late_copy_of_a_refused_put_is_harmless() {
    let store = "versioned retries=20 latency-min=5ms latency-max=500ms loss=25% drop-copies=off \
                 assume-no-dup=off request-loss=25%";

    assert_seed_passes(&random_runs(store), 2_813);
}
