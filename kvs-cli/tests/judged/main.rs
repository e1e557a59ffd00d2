//! Real processes under load and real faults: up to five processes, twenty clients, cut links, `SIGSTOP` and `SIGKILL`.
//! The history of all clients is judged by the same checkers as simulated runs. At the end every key is read, so a lost
//! write shows as a stale read.
//!
//! `KVS_NODE_SECONDS` sets how long the faults last for each store.

#![allow(clippy::expect_used, reason = "a failed test panics")]

mod faults;

use std::collections::BTreeSet;
use std::error::Error;
use std::path::Path;
use std::time::{Duration, Instant};
use std::{fs, thread};

use kvs_check::foreign::{CheckOptions, Reader};
use kvs_check::{Budget, Verdict};
use kvs_cli::client::{BlockingClient, connect};
use kvs_cli::cluster::{ClusterSettings, LocalCluster};
use kvs_cli::load::Load;

use self::faults::{Faults, inject_faults};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// A store with fewer servers of each role gets fewer processes.
const PROCESSES_MAX: usize = 5;
const CLIENTS: usize = 20;
/// A history with fewer replies proves too little.
const REPLIES_PER_SECOND_MIN: u64 = 20;
/// How long a store may take to reply after a fault has ended.
const RECOVERY: Duration = Duration::from_secs(120);

#[test]
fn raft_is_linearizable_under_real_faults() -> Result<()> {
    assert_linearizable_under_faults(&["raft", "replicas=5"])
}

#[test]
fn multi_paxos_is_linearizable_under_real_faults() -> Result<()> {
    assert_linearizable_under_faults(&["linearizable", "f=2", "replicas=5", "proposers=5"])
}

#[test]
fn primary_backup_is_linearizable_under_real_faults() -> Result<()> {
    assert_linearizable_under_faults(&["primary-backup", "replicas=4", "backups=2"])
}

#[test]
fn rabia_is_linearizable_under_real_faults() -> Result<()> {
    assert_linearizable_under_faults(&["smr", "replicas=5", "max-entries=1000000", "max-memory=16777216"])
}

/// Clients move money between accounts. Whatever happens to the processes, the sum stays, and each transaction sees the
/// accounts of one moment.
#[test]
fn transfers_keep_the_sum_under_real_faults() -> Result<()> {
    let duration = fault_duration()?;
    let folder = tempfile::tempdir()?;
    let load = Load::default();
    let Setup {
        mut cluster,
        clients,
        probe,
    } = start(&["transactions", "replicas=3"], folder.path(), &load)?;
    let transfers: Vec<_> = clients.into_iter().map(Load::start_transfers).collect();

    let faults = inject_faults(&mut cluster, &probe, duration)?;
    wait_for_more_totals(&load, &faults);
    drop(transfers);

    let totals: BTreeSet<u32> = load.total_balances().into_iter().collect();
    assert_eq!(totals.len(), 1, "the total has changed after {faults:?}: {totals:?}");
    assert_eq!(
        load.judge_isolation(cluster.config()),
        Some(Verdict::Holds),
        "{faults:?}"
    );
    assert_eq!(cluster.failure(), None);
    println!(
        "transactions: {} reads found the total {totals:?}, {faults:?}",
        load.total_balances().len()
    );
    Ok(())
}

/// Waits for reads of all accounts that begin after the last fault. They see whether it has lost anything.
fn wait_for_more_totals(load: &Load, faults: &Faults) {
    let healed = Instant::now();
    let before = load.total_balances().len();
    while load.total_balances().len() < before + 2 * CLIENTS {
        assert!(
            healed.elapsed() < RECOVERY,
            "no transaction could read all accounts after {faults:?}"
        );
        thread::sleep(Duration::from_millis(100));
    }
}

struct Setup {
    cluster: LocalCluster,
    /// The clients that make the load.
    clients: Vec<BlockingClient>,
    /// A client for the requests of the test itself.
    probe: BlockingClient,
}

/// Starts a cluster, and connects clients whose requests `load` records.
fn start(store: &[&str], folder: &Path, load: &Load) -> Result<Setup> {
    let words: Vec<String> = store.iter().map(|word| (*word).to_owned()).collect();
    let program = Path::new(env!("CARGO_BIN_EXE_kvs"));
    let catalog = kvs_core::catalog::built_in();
    let cluster = LocalCluster::start(
        program,
        &words,
        PROCESSES_MAX,
        folder,
        ClusterSettings::default(),
        &catalog,
    )?;
    let mut clients = connect(&cluster.addresses(), None, CLIENTS + 1, &load.history_hook(), &catalog)?;
    let probe = clients.pop().ok_or("there is no client")?;
    Ok(Setup {
        cluster,
        clients,
        probe,
    })
}

fn fault_duration() -> Result<Duration> {
    let seconds = match std::env::var("KVS_NODE_SECONDS") {
        Ok(text) => text
            .parse()
            .map_err(|_| format!("KVS_NODE_SECONDS={text} is not a number"))?,
        Err(_) => 12,
    };
    Ok(Duration::from_secs(seconds))
}

/// A failure leaves the servers' files and the history on the disk.
fn assert_linearizable_under_faults(store: &[&str]) -> Result<()> {
    let duration = fault_duration()?;
    let folder = tempfile::tempdir()?.keep();
    let load = Load::default();
    let mut setup = start(store, &folder, &load)?;

    let outcome = run_load_with_faults(&mut setup, &load, duration);

    let history = load.to_jepsen();
    fs::write(folder.join("history.edn"), &history)?;
    let replies = load.replies();
    let context = format!("{replies} replies, {outcome:?}; see {}", folder.display());
    assert_eq!(setup.cluster.failure(), None, "{context}");
    check_linearizability(&history).expect(&context);
    let faults = outcome.expect(&context);
    assert!(replies > duration.as_secs() * REPLIES_PER_SECOND_MIN, "only {context}");
    println!("{}: linearizable: {replies} replies, {faults:?}", store.join(" "));

    drop(setup);
    Ok(fs::remove_dir_all(folder)?)
}

/// Lets all clients send requests during the faults, and then reads every key.
fn run_load_with_faults(setup: &mut Setup, load: &Load, duration: Duration) -> Result<Faults> {
    let faults = thread::scope(|scope| {
        for (number, client) in setup.clients.iter_mut().enumerate() {
            scope.spawn(move || load.send(client, number));
        }
        let faults = inject_faults(&mut setup.cluster, &setup.probe, duration);
        load.stop();
        faults
    })?;
    load.read_all(&setup.probe, RECOVERY)?;
    Ok(faults)
}

/// Judges a history as `kvs check` does.
fn check_linearizability(history: &str) -> Result<()> {
    let mut reader = Reader::default();
    reader.read(history.as_bytes())?;
    let (_, verdict) = reader.finish()?.judge(&CheckOptions::default(), Budget::PATIENT)?;
    match verdict {
        Verdict::Holds => Ok(()),
        Verdict::Broken(proof) => Err(format!("not linearizable: {proof:?}").into()),
        Verdict::Undecided(why) => Err(format!("undecided: {why}").into()),
    }
}
