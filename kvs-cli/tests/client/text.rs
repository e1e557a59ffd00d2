//! A key or a value on the command line is one piece of text, whatever characters it has.

use serde_json::{Value, json};

use super::{Cluster, success};
use crate::program::{CommandExt, ERROR, SUCCESS, assert_contains, kvs};

fn values(cluster: &Cluster, key: &str) -> Value {
    let reply = cluster.request_with(&["--json", "get", key]);
    serde_json::from_str::<Value>(&reply.text).expect(key)["values"].take()
}

#[test]
fn get_prints_the_value_that_put_was_given() {
    let cluster = Cluster::start("local");
    for value in ["hello world", "none", "", "\"a\" \\ #b, {c}", "two\nlines\n", "-x"] {
        assert_eq!(cluster.request_with(&["put", "--", "a=b", value]), success("ok"));

        let printed = cluster.command("get a=b").exits_with(SUCCESS);

        assert_eq!(printed.stdout, format!("{value}\n"));
    }
}

#[test]
fn an_argument_of_a_step_is_never_split() {
    for (store, command) in [("transactions", "txn"), ("rabia", "batch")] {
        let cluster = Cluster::start(store);
        for steps in [
            &["put", "victim=alive"][..],
            &["put", "note=hi, delete victim"],
            &["put", "tag=a #b,", "put", "other=2"],
            &["put", "list=a,", ",", "put", "a=b", "=", "\"c\""],
            &["put quoted=1, put number -5"],
        ] {
            let reply = cluster.request_with(&[&[command], steps].concat());
            assert_eq!(reply.code, SUCCESS, "{steps:?}: {reply:?}");
        }

        for (key, value) in [
            ("victim", "alive"),
            ("note", "hi, delete victim"),
            ("tag", "a #b"),
            ("other", "2"),
            ("list", "a,"),
            ("a=b", "\"c\""),
            ("quoted", "1"),
            ("number", "-5"),
        ] {
            assert_eq!(values(&cluster, key), json!([value]), "{command}: {key}");
        }
    }
}

#[test]
fn a_put_in_a_batch_takes_a_ttl() {
    let cluster = Cluster::start("rabia");

    let reply = cluster.request("batch {put a=1 ttl=100s, put b = ttl=1s, get a}");

    assert_eq!(reply, success("ok, ok, 1"));
    assert_eq!(values(&cluster, "b"), json!(["ttl=1s"]));
}

#[test]
fn steps_that_could_mean_two_things_are_refused() {
    for (arguments, expected) in [
        (&["txn", "put", "a=1", "b=2"][..], "a comma and a space between steps"),
        (&["txn", "put tag=a #b, put other=2"], "`put tag=a #b`: expected"),
        (&["txn", "put a=\"b c\""], "give the verb as an argument of its own"),
        (&["txn", "put", "a=1,"], "no step follows"),
        (&["txn", "get", "a,", ",", ",", "get", "b"], "a step is missing"),
        (&["put", "x = 1"], "leave out the spaces around `=`"),
        (&["txn", ""], "a step is missing"),
        (&["batch", "put", "a=1", "clear"], "a comma and a space between steps"),
        (&["batch", "{", "get", "a"], "must end with `}`"),
    ] {
        let mut command = kvs("--server 127.0.0.1:1");

        assert_contains(&command.args(arguments).exits_with(ERROR).stderr, expected);
    }
}
