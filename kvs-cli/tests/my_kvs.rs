//! Users can build their own `kvs`. The example `my_kvs` adds the store `relay`, `picky` adds a store that panics, and
//! `serve_my_engine` has its own storage engine.
//!
//! Plain `cargo test` builds them first, and so does `cargo build --examples`.

use std::path::Path;
use std::process::{Command, Stdio};

use serde_json::Value;

use crate::KVS;
use crate::program::{CommandExt, ERROR, FAILURE, Printed, SUCCESS, assert_contains, assert_lacks, kvs, save};
use crate::servers::{Result, Server, ask, find_in_files, free_addresses};

fn example(name: &str) -> Command {
    Command::new(Path::new(KVS).with_file_name("examples").join(name))
}

fn my_kvs(words: &str) -> Command {
    let mut command = example("my_kvs");
    command.args(words.split(' '));
    command
}

#[test]
fn a_users_store_is_listed() {
    let text = my_kvs("stores").exits_with(SUCCESS).text();

    assert_contains(&text, "\nrelay\n\n`kvs stores NAME`");
}

#[test]
fn a_users_store_is_described() {
    let text = my_kvs("stores relay").exits_with(SUCCESS).text();

    assert!(text.starts_with("relay\n\nGuarantees\n  linearizable\n"), "{text}");
}

#[test]
fn a_users_store_is_simulated() {
    let story = my_kvs("run relay replicas=2").exits_with(SUCCESS).text();

    assert_contains(&story, "C2 reads `1`");
    assert_lacks(&story, "anomaly");
}

#[test]
fn a_search_finds_that_a_duplicate_breaks_a_users_store() {
    let found = my_kvs("hunt relay").exits_with(FAILURE).text();

    assert_contains(&found, "\nzoo relay");
    assert_contains(&found, "duplicate");
}

#[test]
fn a_users_store_passes_a_search_with_only_crashes() {
    my_kvs("hunt relay --faults crash --runs 50").exits_with(SUCCESS);
}

#[test]
fn a_panic_of_a_users_store_becomes_a_replayable_counterexample() {
    let printed = example("picky").args(["hunt", "picky"]).exits_with(FAILURE);
    let schedule = save(&printed.stdout);
    let report = printed.text();

    assert_contains(&report, "this server has crashed before");
    assert_contains(&report, "from seed");
    example("picky").arg("run").arg(&schedule).exits_with(SUCCESS);
}

/// Starts `relay` as three processes, and returns the cluster with their addresses.
fn serve_relay(data: &Path) -> (Server, [String; 3]) {
    let mut serve = my_kvs("serve relay --port 0 --json --data");
    let mut cluster = Server::spawn(serve.arg(data).stdout(Stdio::piped())).unwrap();
    let mut lines = cluster.stdout_lines();
    let addresses = std::array::from_fn(|_| {
        let line = lines.next().expect("a line for each process").unwrap();
        let process: Value = serde_json::from_str(&line).unwrap();
        process["address"].as_str().unwrap().to_owned()
    });
    (cluster, addresses)
}

/// `relay` forwards requests to S1. That message is lost until the processes are connected, and the store's clients
/// don't retry.
fn repeat_until_success(words: &str) -> String {
    let mut attempts = (0..20).map(|_| my_kvs(words).output().unwrap());
    let output = attempts.find(|output| output.status.success()).expect(words);
    Printed::from(output).stdout
}

#[test]
fn a_users_cluster_answers_only_supported_requests_from_the_users_program() {
    let data = tempfile::tempdir().unwrap();
    let (_cluster, [_, s2, s3]) = serve_relay(data.path());

    let put = repeat_until_success(&format!("put x 1 --server {s2}"));
    let get = repeat_until_success(&format!("get x --server {s3}"));
    let transaction = my_kvs(&format!("txn get x --server {s3}")).exits_with(ERROR);
    let get_from_plain_kvs = kvs(&format!("get x --server {s3}")).exits_with(ERROR);

    assert_eq!(put, "ok\n");
    assert_eq!(get, "1\n");
    assert_contains(&transaction.text(), "no transactions");
    assert_contains(
        &get_from_plain_kvs.text(),
        "runs a store that this program doesn't include",
    );
}

#[test]
fn a_users_engine_keeps_its_values_when_its_server_is_killed() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let [address] = free_addresses()?;
    let start = || Server::spawn(example("serve_my_engine").arg(&address).arg(folder.path()))?.wait_for(&address);
    let server = start()?;
    let reply = ask(&address, "put a 1111")?;
    assert!(reply.starts_with("ok"), "{reply}");

    drop(server);
    let _server = start()?;

    let reply = ask(&address, "get a")?;
    assert!(reply.starts_with("1111"), "{reply}");
    assert_eq!(
        find_in_files(&folder.path().join("S1"), "1111")?,
        None,
        "a built-in engine has stored the value"
    );
    Ok(())
}
