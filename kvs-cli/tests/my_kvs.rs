//! The command with a user's store or engine, from the examples. Plain `cargo test` builds them first, and so does
//! `cargo build --examples`.

use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use crate::KVS;
use crate::program::assert_contains;
use crate::servers::{Result, Server, ask, free_addresses, place_of};

fn my_kvs() -> PathBuf {
    Path::new(KVS).with_file_name("examples").join("my_kvs")
}

/// Runs a program, checks its exit code, and returns all that it has printed.
#[track_caller]
fn run(program: &Path, words: &str, code: i32) -> String {
    let output = Command::new(program)
        .args(words.split(' '))
        .output()
        .expect("the example is built");
    let printed = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert_eq!(output.status.code(), Some(code), "{words}: {printed}");
    printed
}

#[test]
fn a_users_store_is_listed() {
    assert_contains(&run(&my_kvs(), "stores", 0), "\nrelay\n\n`kvs stores NAME`");
}

#[test]
fn a_users_store_is_described() {
    let text = run(&my_kvs(), "stores relay", 0);
    assert!(text.starts_with("relay\n\nGuarantees\n  linearizable\n"), "{text}");
}

#[test]
fn a_users_store_is_simulated() {
    let story = run(&my_kvs(), "run relay replicas=2", 0);
    assert!(story.contains("C2 reads `1`"), "{story}");
    assert!(!story.contains("anomaly"), "{story}");
}

#[test]
fn a_users_store_is_surveyed() {
    assert_contains(&run(&my_kvs(), "survey relay", 0), "median latency");
}

#[test]
fn a_search_finds_that_a_duplicate_breaks_a_users_store() {
    let found = run(&my_kvs(), "hunt relay", 1);
    assert!(found.contains("\nzoo relay"), "{found}");
    assert!(found.contains("duplicate"), "{found}");
}

#[test]
fn a_users_store_passes_a_search_with_only_crashes() {
    run(&my_kvs(), "hunt relay --faults crash --runs 50", 0);
}

#[test]
fn a_panic_of_a_users_store_is_a_finding_with_a_seed_and_a_schedule() {
    let picky = my_kvs().with_file_name("picky");
    let found = run(&picky, "hunt picky", 1);
    assert!(found.contains("this server has crashed before"), "{found}");
    assert!(found.contains("from seed"), "{found}");

    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("found.kvs");
    std::fs::write(
        &file,
        Command::new(&picky).args(["hunt", "picky"]).output().unwrap().stdout,
    )
    .unwrap();
    run(&picky, &format!("run {}", file.display()), 0);
}

#[test]
fn a_users_store_runs_as_real_processes() {
    let data = tempfile::tempdir().unwrap();
    let mut serve = Command::new(my_kvs());
    serve
        .args(["serve", "relay", "--port", "0", "--json", "--data"])
        .arg(data.path());
    let mut serving = Server(serve.stdout(Stdio::piped()).spawn().expect("the example is built"));
    let address = |line: String| serde_json::from_str::<serde_json::Value>(&line).unwrap()["address"].to_string();
    let lines = BufReader::new(serving.0.stdout.take().unwrap()).lines().take(3);
    let addresses: Vec<String> = lines.map(|line| address(line.unwrap()).replace('"', "")).collect();
    let [_, second, third] = &addresses[..] else {
        panic!("the cluster has not started")
    };

    // Both requests are forwarded to S1. That message is lost until the processes are connected, and the store's
    // clients don't retry.
    let insist = |words: String| {
        let mut attempts = (0..20).map(|_| Command::new(my_kvs()).args(words.split(' ')).output().unwrap());
        String::from_utf8(attempts.find(|output| output.status.success()).expect(&words).stdout).unwrap()
    };
    assert_eq!(insist(format!("put x 1 --server {second}")), "ok\n");
    assert_eq!(insist(format!("get x --server {third}")), "1\n");
    assert_contains(
        &run(&my_kvs(), &format!("txn get x --server {third}"), 2),
        "no transactions",
    );
    let refusal = run(Path::new(KVS), &format!("get x --server {third}"), 2);
    assert_contains(&refusal, "runs a store that this program doesn't include");
}

#[test]
fn a_users_engine_serves_and_keeps_its_values_when_it_is_killed() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let [address] = free_addresses()?;
    let example = Path::new(KVS).with_file_name("examples").join("serve_my_engine");
    let start = || Server(Command::new(&example).arg(&address).arg(folder.path()).spawn()?).wait_for(&address);
    let server = start()?;
    let reply = ask(&address, "put a 1111")?;
    assert!(reply.starts_with("ok"), "{reply}");

    drop(server);
    let _server = start()?;

    let reply = ask(&address, "get a")?;
    assert!(reply.starts_with("1111"), "{reply}");
    assert_eq!(
        place_of(&folder.path().join("S1"), "1111")?,
        None,
        "no built-in engine has it"
    );
    Ok(())
}
