//! Compares three processes of `kvs serve raft` with three of etcd, on this machine and the same disk.
//!
//! Both sync a write on a majority before they acknowledge it, and confirm the leader before they answer a read.

mod etcd;

use std::error::Error;
use std::sync::Arc;
use std::{env, thread};

use kvs_cli::client::{BlockingClient, HistoryHook, connect};
use kvs_cli::cluster::{ClusterSettings, LocalCluster};
use kvs_process::model::{KVSOperation, KVSResponse, Key, Outcome, Value};
use tempfile::TempDir;

use crate::table::{Figures, Row};
use crate::timing::{compare, elapsed_time};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// The defaults suit the pictures on the page: a snapshot after 32 entries, and reads in the log.
const RAFT: [&str; 4] = ["raft", "snapshot-every=1000", "batch=64", "reads=read-index"];
const SERVERS: usize = 3;
const CLIENTS: usize = 64;
const KEYS_PER_CLIENT: usize = 100;

#[derive(Clone, Copy)]
enum Operation {
    Put,
    Get,
}

/// A client that waits for each response before it sends the next request.
trait Caller: Send {
    fn put(&mut self, key: &str, value: &str) -> Result<()>;

    /// Reads a key, and fails if it has another value.
    fn get(&mut self, key: &str, expected: &str) -> Result<()>;
}

pub fn rows() -> Vec<Row> {
    match etcd::version() {
        Some(version) => measure(&format!("etcd {version}")).expect("both clusters start"),
        None => vec![Row {
            task: "puts and gets".into(),
            peer: "etcd".into(),
            figures: Figures::NotInstalled,
        }],
    }
}

fn measure(peer: &str) -> Result<Vec<Row>> {
    // The system's temporary folder may be in memory.
    let folder = TempDir::new_in(env!("CARGO_TARGET_TMPDIR"))?;
    let (program, data) = (env::current_exe()?, folder.path().join("raft"));
    let our_cluster = LocalCluster::start(
        &program,
        &RAFT.map(String::from),
        SERVERS,
        &data,
        ClusterSettings::default(),
        &kvs_core::catalog::built_in(),
    )?;
    let their_cluster = etcd::Cluster::start(folder.path())?;
    let leader = their_cluster.leader()?;

    let no_history: HistoryHook = Arc::new(|_, _| {});
    let mut ours = connect(
        &our_cluster.addresses(),
        None,
        CLIENTS,
        &no_history,
        &kvs_core::catalog::built_in(),
    )?;
    let mut theirs = (0..CLIENTS)
        .map(|_| etcd::Client::connect(leader))
        .collect::<Result<Vec<_>>>()?;
    // Our clients find the leader with their first request.
    ours.iter_mut().try_for_each(|client| client.put("first", "1"))?;

    let tasks = [
        ("put, 1 client", Operation::Put, 1),
        ("put, 64 clients", Operation::Put, CLIENTS),
        ("get, 64 clients", Operation::Get, CLIENTS),
    ];
    let rows = tasks.map(|(task, operation, clients)| {
        let figures = compare(
            KEYS_PER_CLIENT,
            || elapsed_time(|| run(&mut ours[..clients], operation)),
            || elapsed_time(|| run(&mut theirs[..clients], operation)),
        );
        Row {
            task: task.into(),
            peer: peer.into(),
            figures,
        }
    });
    Ok(rows.into())
}

/// Runs all clients at once, each on keys of its own, with values of 100 bytes.
fn run(clients: &mut [impl Caller], operation: Operation) {
    thread::scope(|scope| {
        for (nth, client) in clients.iter_mut().enumerate() {
            scope.spawn(move || {
                for number in (nth..).step_by(CLIENTS).take(KEYS_PER_CLIENT) {
                    let (key, value) = (format!("key-{number:010}"), format!("{number:0100}"));
                    match operation {
                        Operation::Put => client.put(&key, &value).expect("the put succeeds"),
                        Operation::Get => client.get(&key, &value).expect("the get returns what was put"),
                    }
                }
            });
        }
    });
}

impl Caller for BlockingClient {
    fn put(&mut self, key: &str, value: &str) -> Result<()> {
        match self.call(KVSOperation::Put(Key::new(key)?, Value::new(value)?)) {
            Outcome::Ok(KVSResponse::PutOk) => Ok(()),
            outcome => Err(outcome.to_string().into()),
        }
    }

    fn get(&mut self, key: &str, expected: &str) -> Result<()> {
        match self.call(KVSOperation::Get(Key::new(key)?)) {
            Outcome::Ok(KVSResponse::GetResult { values, .. }) if values == [Value::new(expected)?] => Ok(()),
            outcome => Err(outcome.to_string().into()),
        }
    }
}
