//! `kvs` against real processes: its writes take effect, it asks all shards, and it finds the servers that are up.

use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use kvs_cli::cluster::LocalCluster;

use crate::program::{CommandExt, kvs};
use crate::servers::{Result, ask, launch};

/// A cluster of three processes.
struct Zoo {
    cluster: LocalCluster,
    _folder: tempfile::TempDir,
}

impl Zoo {
    fn start(store: &str) -> Result<Self> {
        let folder = tempfile::tempdir()?;
        Ok(Self {
            cluster: launch(store, folder.path())?,
            _folder: folder,
        })
    }

    fn command(&self, words: &[&str]) -> Command {
        let mut command = Command::new(crate::KVS);
        command
            .args(["--server", &self.cluster.addresses().join(",")])
            .args(words);
        command
    }

    /// Runs `kvs` with these words. Returns its exit code and what it has printed.
    fn kvs(&self, words: &str) -> Result<(i32, String)> {
        let output = self.command(&words.split(' ').collect::<Vec<_>>()).output()?;
        let text = String::from_utf8(output.stdout)? + &String::from_utf8(output.stderr)?;
        Ok((output.status.code().unwrap_or(-1), text.trim_end().to_owned()))
    }

    /// Checks the exit code and the output of each call.
    fn expect(&self, calls: &[(&str, i32, &str)]) -> Result<()> {
        for (words, code, text) in calls {
            assert_eq!(self.kvs(words)?, (*code, (*text).to_owned()), "kvs {words}");
        }
        Ok(())
    }

    /// Waits until a read of `key` that is sent to this process gets the `expected` reply.
    fn wait_for_value(&self, member: usize, key: &str, expected: &str) -> Result<()> {
        let began = Instant::now();
        loop {
            let reply = ask(&self.cluster.addresses()[member], &format!("get {key}"))?;
            if reply == format!("{expected}\n") {
                return Ok(());
            }
            let names = self.cluster.names(member);
            assert!(
                began.elapsed() < Duration::from_secs(30),
                "{names} still replies {reply:?}, not {expected}"
            );
            thread::sleep(Duration::from_millis(100));
        }
    }

    /// Waits until the store can lose any process without losing this value of `key`.
    fn wait_for_replication(&self, key: &str, value: &str) -> Result<()> {
        let uses_gossip = self.cluster.config().name() == "replicated";
        if uses_gossip {
            // A replica that has missed the rumor gets the value only by anti-entropy with a random peer.
            for member in 0..self.cluster.size() {
                self.wait_for_value(member, key, value)?;
            }
        } else {
            // A leader or a quorum answers each read, so no reply shows whether a restarted process has caught up.
            thread::sleep(Duration::from_secs(2));
        }
        Ok(())
    }

    /// Kills each process in turn. Each time, the others must serve the client, and know what it wrote before.
    fn survives_any_death(mut self) -> Result<()> {
        self.expect(&[("put x 0", 0, "ok")])?;

        for member in 0..self.cluster.size() {
            self.wait_for_replication("x", &member.to_string())?;
            self.cluster.kill(member);

            let names = self.cluster.names(member);
            assert_eq!(
                self.kvs("get x")?,
                (0, member.to_string()),
                "after the death of {names}"
            );
            // A server that has stopped with the request can leave the outcome unknown, but only once.
            let write = format!("put x {}", member + 1);
            assert!(
                self.kvs(&write)?.0 == 0 || self.kvs(&write)?.0 == 0,
                "{write} after the death of {names}"
            );

            self.cluster.start_process(member)?;
            self.cluster.wait_for(member)?;
        }
        Ok(())
    }
}

#[test]
fn raft_survives_the_death_of_any_process() -> Result<()> {
    Zoo::start("raft")?.survives_any_death()
}

#[test]
fn other_stores_survive_the_death_of_any_process() -> Result<()> {
    let stores = [
        "paxos",
        "rabia",
        "abd",
        "primary-backup",
        "primary-backup form=chain",
        "sharded-raft replicas=3",
        "gossip",
    ];
    for store in stores {
        println!("{store}");
        Zoo::start(store)?.survives_any_death()?;
    }
    Ok(())
}

#[test]
fn a_write_replaces_what_earlier_calls_have_written() -> Result<()> {
    for store in [
        "gossip",
        "gossip values=lww",
        "gossip delivery=causal",
        "sharded-causal",
    ] {
        println!("{store}");
        Zoo::start(store)?.expect(&[
            ("get k", 3, "none"),
            ("put k v2", 0, "ok"),
            ("put k new", 0, "ok"),
            ("get k", 0, "new"),
            ("delete k", 0, "ok"),
            ("get k", 3, "none"),
        ])?;
    }
    Ok(())
}

/// Calls at the same time share no state, so none of them can take the request ID or the reply of another.
#[test]
fn concurrent_puts_are_stored_and_can_be_deleted() -> Result<()> {
    for store in ["gossip replicas=1", "raft replicas=1"] {
        let zoo = Zoo::start(store)?;
        let put = |key: u32| {
            zoo.command(&["put", &format!("k{key}={key}")])
                .stdout(Stdio::null())
                .spawn()
        };
        for mut put in (0..10).map(put).collect::<std::io::Result<Vec<_>>>()? {
            assert!(put.wait()?.success(), "{store}");
        }
        for key in 0..10 {
            zoo.expect(&[
                (&format!("get k{key}"), 0, &key.to_string()),
                (&format!("delete k{key}"), 0, "ok"),
            ])?;
        }
        zoo.expect(&[("all", 0, "nothing")])?;
    }
    Ok(())
}

#[test]
fn a_delete_removes_a_value_that_its_replica_has_not_got_yet() -> Result<()> {
    let zoo = Zoo::start("gossip replicas=2")?;
    let addresses = zoo.cluster.addresses();
    zoo.cluster.cut(&[0], &[1])?;

    let put = kvs("put k 1").env("KVS_SERVER", &addresses[0]).printed();
    let delete = kvs("delete k").env("KVS_SERVER", &addresses[1]).printed();
    zoo.cluster.heal()?;

    assert_eq!(put.stdout, "ok\n");
    assert_eq!(delete.stdout, "ok\n");
    zoo.wait_for_value(0, "k", "none")
}

#[test]
fn operations_that_a_store_would_ignore_are_refused() -> Result<()> {
    let counter = Zoo::start("gossip replicas=1 values=counter")?;
    counter.expect(&[("add 5", 0, "ok"), ("add -2", 0, "ok"), ("read", 0, "3")])?;
    let plain = Zoo::start("local")?;
    for (zoo, words) in [
        (
            &counter,
            &["put c 5", "get c", "delete c", "all", "load 1", "add many"][..],
        ),
        (
            &plain,
            &[
                "add 1",
                "put k v --ttl 1s",
                "put k v --if-version 1",
                "txn put k=v",
                "batch put k=v",
                "subscribe",
            ],
        ),
    ] {
        for words in words {
            let (code, text) = zoo.kvs(words)?;
            assert!([1, 2].contains(&code), "kvs {words}: {text}");
        }
    }
    counter.expect(&[("read", 0, "3")])?;
    plain.expect(&[("get k", 3, "none")])
}

#[test]
fn a_refused_put_names_the_option_that_the_store_lacks() -> Result<()> {
    for (store, option, expected) in [
        ("raft replicas=1", "--if-version 5", "this store has no versions"),
        (
            "transactions",
            "--if-version 0",
            "--if-version needs the store versioned",
        ),
        ("versioned", "--ttl 1s", "--ttl needs the store rabia"),
        ("rabia expiration=off", "--ttl 1s", "expiration=on"),
    ] {
        let zoo = Zoo::start(store)?;

        let (_, text) = zoo.kvs(&format!("put x 1 {option}"))?;

        assert!(text.contains(expected), "{store}: {text}");
    }
    Ok(())
}

#[test]
fn a_versioned_key_can_be_updated() -> Result<()> {
    Zoo::start("versioned")?.expect(&[
        ("put k 1", 0, "ok v1"),
        ("put k 2 --if-version 0", 1, "refused: the key already exists"),
        ("put k 2", 0, "ok v2"),
        ("put k=3 --if-version v2", 0, "ok v3"),
        ("put k=4 --if-version 2", 1, "refused: the version is v3, not v2"),
        ("--json get k", 0, r#"{"outcome":"ok","values":["3"],"version":"3"}"#),
        ("get k", 0, "3 v3"),
    ])
}

#[test]
fn a_read_of_all_keys_asks_every_shard() -> Result<()> {
    for store in ["sharded", "sharded-replicated", "sharded-causal"] {
        let zoo = Zoo::start(store)?;
        let keys: Vec<String> = (10..30).map(|number| format!("k{number}")).collect();
        for key in &keys {
            assert_eq!(zoo.kvs(&format!("put {key} v"))?, (0, "ok".into()), "{store}");
        }
        let (code, text) = zoo.kvs("--json all")?;
        let all: serde_json::Value = serde_json::from_str(&text)?;
        let found: Vec<&String> = all["items"].as_object().ok_or("there are no items")?.keys().collect();
        assert_eq!(code, 0, "{store}");
        assert_eq!(found, keys.iter().collect::<Vec<_>>(), "{store}");
    }
    Ok(())
}

#[test]
fn a_transaction_is_one_command() -> Result<()> {
    let zoo = Zoo::start("transactions")?;
    zoo.expect(&[
        ("txn put a=1, put b=2", 0, "ok\nok\nok\nok v2"),
        (
            "--json txn get a",
            0,
            "{\"outcome\":\"ok\"}\n{\"outcome\":\"ok\",\"values\":[\"1\"],\"version\":\"2\"}\n{\"outcome\":\"ok\"}",
        ),
    ])
}

/// A client that is killed in the middle of a transfer leaves locked keys. Others finish the transfer, or roll it back.
#[test]
fn killed_clients_lose_no_money() -> Result<()> {
    let zoo = Zoo::start("transactions lock-timeout=100ms")?;
    for step in 1..=10 {
        let mut clients = zoo.command(&["load", "60"]).spawn()?;
        thread::sleep(Duration::from_millis(step * 70));
        clients.kill()?;
        clients.wait()?;
    }
    let (code, text) = zoo.kvs("load 2")?;
    assert_eq!(code, 0, "{text}");
    assert!(
        text.ends_with("transactions read all accounts, and found 800 there"),
        "{text}"
    );
    Ok(())
}

#[test]
fn rabia_has_batches_expiry_and_subscriptions() -> Result<()> {
    let zoo = Zoo::start("smr")?;
    let mut watcher = zoo.command(&["subscribe", "s"]).stdout(Stdio::piped()).spawn()?;
    let mut changes = BufReader::new(watcher.stdout.take().ok_or("there is no pipe")?).lines();
    assert_eq!(changes.next().transpose()?.as_deref(), Some("subscribed"));

    zoo.expect(&[
        ("batch put a=1, put b=2, get a", 0, "ok, ok, 1"),
        (
            "--json batch { get a, exists c }",
            0,
            r#"{"outcome":"ok","results":[{"values":["1"]},{"exists":false}]}"#,
        ),
        ("exists a", 0, "yes"),
        ("exists c", 3, "no"),
        ("mget a b c", 0, "a = 1, b = 2, c = none"),
        ("keys", 0, "a, b"),
        ("--json size", 0, r#"{"outcome":"ok","size":2}"#),
        ("put short=1 --ttl 300ms", 0, "ok"),
        ("clear", 0, "ok"),
        ("all", 0, "nothing"),
    ])?;

    // The subscriber hears only of keys with its prefix.
    assert_eq!(changes.next().transpose()?.as_deref(), Some("short = 1"));
    watcher.kill()?;
    watcher.wait()?;

    // The first value was cleared, so another one has to show expiry.
    zoo.expect(&[("put short=1 --ttl 300ms", 0, "ok")])?;
    let began = Instant::now();
    while zoo.kvs("get short")?.0 != 3 {
        assert!(began.elapsed() < Duration::from_secs(30), "the value never expires");
    }

    let (code, text) = zoo.kvs("txn get a")?;
    assert_eq!(code, 2, "{text}");
    assert!(text.contains("this store has no transactions"), "{text}");
    Ok(())
}
