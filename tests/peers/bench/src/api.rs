//! Uses one feature of the Rust API, as in `api cluster 1000`. `tests/speed` times it as a whole process.

use std::env;
use std::error::Error;
use std::time::Duration;

use kvs_core::storage::engine::{Batch, Change, Database, EmbeddedDbOptions, EngineOptions, ExpectedVersion};
use kvs_process::model::{Key, Value};
use kvs_zoo::backend::{Gossip, MultiPaxos};
use kvs_zoo::prelude::*;
use kvs_zoo::values::LastWriteWins;
use tempfile::TempDir;

type Outcome = Result<(), Box<dyn Error>>;

const BATCH_KEYS: usize = 1_000;

fn main() -> Outcome {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let [feature, size] = arguments.as_slice() else {
        return Err("usage: api FEATURE SIZE".into());
    };
    let size = size.parse()?;
    match feature.as_str() {
        "paxos" => write_and_read_with_paxos(size),
        "gossip" => gossip_keys(size),
        "idle" => let_time_pass(size),
        "hunt" => search(size),
        "database" => fill_and_read_database(size),
        _ => Err(format!("there is no feature `{feature}`").into()),
    }
}

fn write_and_read_with_paxos(requests: u32) -> Outcome {
    let store = KVSServer::<KeyValue, _, _>::new(MultiPaxos, Sticky).replicas(3);
    let mut cluster = Cluster::new(&store, Seed(1))?;
    for number in 0..requests / 2 {
        let key = format!("key-{}", number % 20);
        let value = number.to_string();
        cluster.client("Alice").put(&key, &value)?;
        assert_eq!(cluster.client("Bob").get(&key)?, Some(value));
    }
    Ok(())
}

fn gossip_keys(keys: u32) -> Outcome {
    let store = KVSServer::<LastWriteWins, _, _>::new(Gossip::default(), RoundRobin).replicas(3);
    let mut cluster = Cluster::new(&store, Seed(1))?;
    for number in 0..keys {
        cluster.client("Alice").put(&format!("key-{number}"), "1")?;
    }
    cluster.settle()?;
    assert_eq!(cluster.client("Bob").get("key-0")?.as_deref(), Some("1"));
    Ok(())
}

fn let_time_pass(seconds: u32) -> Outcome {
    let mut cluster = Cluster::new(&kvs_book::raft::server(), Seed(1))?;
    cluster.run_for(Duration::from_secs(seconds.into()))?;
    assert!(cluster.leader().is_some());
    Ok(())
}

fn search(runs: u32) -> Outcome {
    hunt(&kvs_book::raft::server()).runs(runs).check_all()?;
    Ok(())
}

fn fill_and_read_database(keys: u32) -> Outcome {
    let folder = TempDir::new()?;
    let mut database = Database::open(folder.path(), EngineOptions::Embedded(EmbeddedDbOptions::default()))?;
    let value = Value::new(&"v".repeat(100))?;
    // The factor is odd, so each number occurs once, and in no order.
    let keys: Vec<Key> = (0..keys)
        .map(|number| Key::abridged(&format!("key-{:010}", number.wrapping_mul(2_654_435_761))))
        .collect();
    for batch in keys.chunks(BATCH_KEYS) {
        let puts = batch.iter().map(|key| Change::Put {
            key: key.clone(),
            value: value.clone(),
            expected: ExpectedVersion::Any,
        });
        database.batch(&Batch {
            changes: puts.collect(),
        })?;
    }
    for key in &keys {
        assert_eq!(database.get(key)?.map(|found| found.value).as_ref(), Some(&value));
    }
    Ok(())
}
