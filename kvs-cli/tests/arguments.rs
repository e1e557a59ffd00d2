//! Invalid arguments are refused, with a message that says what to change.

use std::net::TcpListener;

use crate::program::{CommandExt, kvs};
use crate::servers::Result;

#[track_caller]
fn assert_refused(words: &str, expected: &str) {
    let errors = kvs(words).exits_with(2).stderr;
    assert!(errors.contains(expected), "{words}: {errors}");
}

#[test]
fn errors_name_the_option_and_the_rule() -> Result<()> {
    // Accepts connections, but never replies.
    let silent = TcpListener::bind("127.0.0.1:0")?;
    let silent = format!("--server {} get x", silent.local_addr()?);
    for (words, expected) in [
        (
            silent.as_str(),
            "it accepted the connection, but didn't reply within 5 seconds",
        ),
        (
            "--server localhost get x",
            "--server: expected HOST:PORT, not \"localhost\"",
        ),
        ("--server :1 get x", "--server: can't find the host of :1"),
        (
            "--server 192.0.2.1:1 get x",
            "--server: 192.0.2.1:1 is not on this machine",
        ),
        ("--server a:1 get x --server b:1", "--server is given twice"),
        (
            "--server 127.0.0.1:1 get x",
            "no server replied. Start a cluster with `kvs serve raft`",
        ),
        ("--server 127.0.0.1:1 run raft", "are for requests, such as put and get"),
        ("put x", "the value is missing"),
        ("put x=1 ttl=2s", "already has a value"),
        ("serve raft --id S1 --id S2", "cannot be used multiple times"),
        (
            "serve raft --cluster 3 --id S1 --peers S1=127.0.0.1:1",
            "cannot be used with",
        ),
        ("serve raft --listen 127.0.0.1:1", "--peers"),
        (
            "serve raft --id S1 --peers S1=127.0.0.1:1",
            "--peers has no address for S2",
        ),
        (
            "serve raft replicas=2 --id S1 --peers S1=127.0.0.1:1,S2=127.0.0.1:1",
            "and no others",
        ),
        ("serve zab", "choose one of local, replicated"),
    ] {
        assert_refused(words, expected);
    }
    Ok(())
}

#[test]
fn errors_suggest_names_and_use_those_of_protocols() {
    for (words, expected) in [
        ("run rafft", "did you mean `raft`?"),
        ("run gosip", "did you mean `gossip`?"),
        ("run zookeeper", "each store in `kvs stores` has a built-in one"),
        ("hunt pxaos", "did you mean `paxos`?"),
        ("hunt raft replica=5", "did you mean `replicas`?"),
        (
            "hunt paxos rumors=off",
            "the store `paxos` has no option `rumors`; `kvs stores paxos` lists",
        ),
    ] {
        let errors = kvs(words).printed().stderr;
        assert!(errors.contains(expected), "{words}: {errors}");
    }
}

#[test]
fn duplicate_options_are_refused() {
    assert_refused(
        "hunt raft replicas=3 replicas=5",
        "`replicas` is given twice, as 3 and as 5",
    );
    assert_refused("hunt --runs 1 local --runs=2", "multiple times");
    assert_refused("run --quiet --quiet x", "multiple times");
    assert_refused("check --model kv --model map x", "multiple times");
    assert_refused("stress --seed 1 --seed 2 stress.json", "multiple times");
}

#[test]
fn hunt_with_invalid_arguments_prints_only_an_error() {
    for words in [
        "zab",
        "--drops 1 local",
        "--exhaustive --seed 2 local",
        "--keys 0 local",
        "local journal=maybe",
        "--faults earthquakes local",
        "--exhaustive local",
        "no-such.kvs",
        "--reads 101% local",
        "--runs -1 local",
        "",
    ] {
        let printed = kvs(&format!("hunt {words}")).exits_with(2);

        assert_eq!(printed.stdout, "", "{words}");
        assert_ne!(printed.stderr, "", "{words}");
    }
}
