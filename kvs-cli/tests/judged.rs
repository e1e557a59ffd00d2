//! Real processes under load and real faults: up to five processes, twenty clients, cut links, `SIGSTOP` and `SIGKILL`.
//! The history of all clients is judged by the same checkers as simulated runs. At the end every key is read, so a lost
//! write shows as a stale read.
//!
//! `KVS_NODE_SECONDS` sets how long the faults last for each store.

use std::error::Error;
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant, SystemTime};

use kvs_check::foreign::{CheckOptions, Reader};
use kvs_check::{Budget, Verdict};
use kvs_cli::client::{BlockingClient, connect};
use kvs_cli::cluster::{ClusterSettings, LocalCluster};
use kvs_cli::load::{Load, call_until_answered};
use kvs_process::model::{KVSOperation, Key};
use kvs_process::random::{Choose, Stream, StreamPurpose};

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
    judge(&["raft", "replicas=5"])
}

#[test]
fn multi_paxos_is_linearizable_under_real_faults() -> Result<()> {
    judge(&["linearizable", "f=2", "replicas=5", "proposers=5"])
}

#[test]
fn primary_backup_is_linearizable_under_real_faults() -> Result<()> {
    judge(&["primary-backup", "replicas=4", "backups=2"])
}

#[test]
fn rabia_is_linearizable_under_real_faults() -> Result<()> {
    judge(&["smr", "replicas=5", "max-entries=1000000", "max-memory=16777216"])
}

/// Clients move money between accounts. Whatever happens to the processes, the sum stays, and each transaction sees the
/// accounts of one moment.
#[test]
fn transfers_keep_the_sum_under_real_faults() -> Result<()> {
    let duration = fault_duration()?;
    let folder = tempfile::tempdir()?;
    let load = Load::default();
    let (mut cluster, clients, probe) = start(&["transactions", "replicas=3"], folder.path(), &load)?;
    let transfers: Vec<_> = clients.into_iter().map(Load::start_transfers).collect();

    let faults = inflict(&mut cluster, &probe, duration)?;
    // Reads that begin after the last fault see whether it has lost anything.
    let healed = Instant::now();
    let before = load.total_balances().len();
    while load.total_balances().len() < before + 2 * CLIENTS {
        assert!(
            healed.elapsed() < RECOVERY,
            "no transaction could read all accounts after {faults:?}"
        );
        thread::sleep(Duration::from_millis(100));
    }
    drop(transfers);

    let sums = load.total_balances();
    assert!(sums.iter().all(|sum| *sum == sums[0]), "{faults:?}: {sums:?}");
    let isolation = load.judge_isolation(cluster.config());
    assert_eq!(isolation, Some(Verdict::Holds), "{faults:?}");
    assert_eq!(cluster.failure(), None);
    println!(
        "transactions: {} times, all accounts had {} together, {faults:?}",
        sums.len(),
        sums[0]
    );
    Ok(())
}

/// Starts a cluster and connects clients to it. The last one is for requests of the test.
fn start(store: &[&str], folder: &Path, load: &Load) -> Result<(LocalCluster, Vec<BlockingClient>, BlockingClient)> {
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
    Ok((cluster, clients, probe))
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

fn judge(store: &[&str]) -> Result<()> {
    let duration = fault_duration()?;
    let folder = tempfile::tempdir()?;
    let load = Load::default();
    let (mut cluster, mut clients, probe) = start(store, folder.path(), &load)?;

    let faults = thread::scope(|scope| {
        for (number, client) in clients.iter_mut().enumerate() {
            let load = &load;
            scope.spawn(move || load.send(client, number));
        }
        let faults = inflict(&mut cluster, &probe, duration);
        load.stop();
        faults
    });
    let faults = faults.and_then(|faults| Ok(load.read_all(&probe, RECOVERY).map(|()| faults)?));

    let history = load.to_jepsen();
    let replies = load.replies();
    match (check(&history), faults, cluster.failure()) {
        (Ok(()), Ok(faults), None) if replies > duration.as_secs() * REPLIES_PER_SECOND_MIN => {
            println!("{}: linearizable: {replies} replies, {faults:?}", store.join(" "));
            Ok(())
        }
        (judged, faults, failure) => {
            let kept = folder.keep();
            std::fs::write(kept.join("history.edn"), history)?;
            let store = store.join(" ");
            let kept = kept.display();
            Err(format!("{store}: {judged:?}, {replies} replies, {faults:?}, {failure:?}; see {kept}").into())
        }
    }
}

#[derive(Debug, Default)]
struct Faults {
    kills: u32,
    pauses: u32,
    cuts: u32,
}

/// Inflicts one fault after the other, and waits after each until the store replies. So at most one process has lost
/// its memory at a time.
fn inflict(cluster: &mut LocalCluster, probe: &BlockingClient, duration: Duration) -> Result<Faults> {
    let until = Instant::now() + duration;
    let seed = SystemTime::UNIX_EPOCH.elapsed()?.as_micros();
    let mut luck = Stream::new(u64::try_from(seed)?, StreamPurpose::Workload);
    let mut faults = Faults::default();
    let processes = cluster.size();
    while Instant::now() < until || faults.kills == 0 || faults.pauses == 0 || faults.cuts == 0 {
        thread::sleep(Duration::from_millis(300 + u64::from(luck.choose(500))));
        let process = luck.choose(u32::try_from(processes)?) as usize;
        let wait = Duration::from_millis(u64::from(luck.choose(1_500)));
        match (faults.kills + faults.pauses + faults.cuts) % 4 {
            0 | 2 => {
                cluster.kill(process);
                thread::sleep(wait);
                cluster.start_process(process)?;
                cluster.wait_for(process)?;
                faults.kills += 1;
            }
            1 => {
                cluster.pause(process)?;
                thread::sleep(wait);
                cluster.resume(process)?;
                faults.pauses += 1;
            }
            _ => {
                cut_off_minority(cluster, process, &mut luck)?;
                thread::sleep(wait + Duration::from_millis(500));
                cluster.heal()?;
                faults.cuts += 1;
            }
        }
        call_until_answered(probe, &KVSOperation::Get(Key::new("probe")?), RECOVERY)
            .map_err(|why| format!("{why} after {faults:?}, the last of process {}", process + 1))?;
    }
    Ok(faults)
}

/// Cuts off a minority that includes `process`, in one direction or both.
fn cut_off_minority(cluster: &LocalCluster, process: usize, luck: &mut Stream) -> Result<()> {
    let processes = cluster.size();
    let others = (1..processes)
        .map(|step| (process + step) % processes)
        .collect::<Vec<_>>();
    let minority_max = u32::try_from((processes - 1) / 2)?;
    let (more, rest) = others.split_at(luck.choose(minority_max) as usize);
    let minority = [&[process], more].concat();
    let directions = luck.choose(3);
    if directions != 1 {
        cluster.cut(rest, &minority)?;
    }
    if directions != 2 {
        cluster.cut(&minority, rest)?;
    }
    Ok(())
}

/// Judges a history as `kvs check` does.
fn check(history: &str) -> Result<()> {
    let mut reader = Reader::default();
    reader.read(history.as_bytes())?;
    match reader.finish()?.judge(&CheckOptions::default(), Budget::PATIENT)?.1 {
        Verdict::Holds => Ok(()),
        Verdict::Broken(proof) => Err(format!("not linearizable: {proof:?}").into()),
        Verdict::Undecided(why) => Err(format!("undecided: {why}").into()),
    }
}
