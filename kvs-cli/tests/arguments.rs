//! Invalid arguments are refused, with a message that says what to change.

use std::net::TcpListener;

use crate::program::{CommandExt, ERROR, assert_contains, kvs};

#[track_caller]
fn assert_refused(words: &str, expected: &str) {
    let errors = kvs(words).exits_with(ERROR).stderr;
    assert!(errors.contains(expected), "{words}: {errors}");
}

#[test]
fn invalid_server_addresses_are_refused() {
    assert_refused(
        "--server localhost get x",
        "--server: expected HOST:PORT, not \"localhost\"",
    );
    assert_refused("--server :1 get x", "--server: can't find the host of :1");
    assert_refused(
        "--server 192.0.2.1:1 get x",
        "--server: 192.0.2.1:1 is not on this machine",
    );
}

#[test]
fn address_without_a_server_gets_the_advice_to_start_one() {
    assert_refused(
        "--server 127.0.0.1:1 get x",
        "no server replied. Start a cluster with `kvs serve raft`",
    );
}

#[test]
fn address_of_a_program_that_never_replies_times_out() {
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = silent.local_addr().unwrap();

    assert_refused(
        &format!("--server {address} get x"),
        "it accepted the connection, but didn't reply within 5 seconds",
    );
}

#[test]
fn simulation_refuses_a_server_address() {
    assert_refused("--server 127.0.0.1:1 run raft", "are for requests, such as put and get");
}

#[test]
fn put_needs_exactly_one_value() {
    assert_refused("put x", "the value is missing");
    assert_refused("put x=1 ttl=2s", "already has a value");
}

#[test]
fn serve_refuses_to_start_both_a_cluster_and_a_single_node() {
    assert_refused(
        "serve raft --cluster 3 --id S1 --peers S1=127.0.0.1:1",
        "cannot be used with",
    );
}

#[test]
fn single_node_needs_a_separate_address_for_each_peer() {
    assert_refused("serve raft --listen 127.0.0.1:1", "--peers");
    assert_refused(
        "serve raft --id S1 --peers S1=127.0.0.1:1",
        "--peers has no address for S2",
    );
    assert_refused(
        "serve raft replicas=2 --id S1 --peers S1=127.0.0.1:1,S2=127.0.0.1:1",
        "and no others",
    );
}

#[test]
fn misspelled_name_gets_a_suggestion() {
    assert_refused("run rafft", "did you mean `raft`?");
    assert_refused("run gosip", "did you mean `gossip`?");
    assert_refused("hunt pxaos", "did you mean `paxos`?");
    assert_refused("hunt raft replica=5", "did you mean `replicas`?");
}

#[test]
fn unknown_name_gets_a_pointer_to_the_valid_ones() {
    assert_refused("serve zab", "more (see `kvs stores`)");
    assert_refused("run zookeeper", "each store in `kvs stores` has a built-in one");
    assert_refused(
        "hunt paxos rumors=off",
        "the store `paxos` has no option `rumors`; `kvs stores paxos` lists",
    );
}

#[test]
fn duplicate_options_are_refused() {
    assert_refused(
        "hunt raft replicas=3 replicas=5",
        "`replicas` is given twice, as 3 and as 5",
    );
    assert_refused("--server a:1 get x --server b:1", "--server is given twice");
    assert_refused("serve raft --id S1 --id S2", "cannot be used multiple times");
    assert_refused("hunt --runs 1 local --runs=2", "multiple times");
    assert_refused("run --quiet --quiet x", "multiple times");
    assert_refused("check --model kv --model map x", "multiple times");
    assert_refused("stress --seed 1 --seed 2 stress.json", "multiple times");
}

#[test]
fn hunt_with_invalid_arguments_prints_only_an_error() {
    for (words, expected) in [
        ("zab", "there is no store `zab`"),
        ("--drops 1 local", "--exhaustive"),
        ("--exhaustive --seed 2 local", "cannot be used with"),
        ("--keys 0 local", "0 is not in 1..=1000"),
        ("local journal=maybe", "`journal` must be on or off"),
        ("--faults earthquakes local", "invalid value 'earthquakes'"),
        ("--exhaustive local", "--exhaustive needs a schedule"),
        ("no-such.kvs", "no-such.kvs: No such file"),
        ("--reads 101% local", "expected a percentage"),
        ("--runs -1 local", "unexpected argument '-1'"),
        ("", "required arguments were not provided"),
    ] {
        let printed = kvs(&format!("hunt {words}")).exits_with(ERROR);

        assert_eq!(printed.stdout, "", "{words}");
        assert_contains(&printed.stderr, expected);
    }
}
