//! Transactions from the command line.

use std::thread;
use std::time::Duration;

use super::{Cluster, Reply, success};
use crate::program::SUCCESS;
use crate::servers::Result;

#[test]
fn txn_prints_one_reply_for_each_step_from_begin_to_commit() {
    let cluster = Cluster::start("transactions");

    let write = cluster.request("txn put a=1, put b=2");
    let read = cluster.request("--json txn get a");

    let write_replies = ["ok", "ok", "ok", "ok v2"];
    assert_eq!(write, success(&write_replies.join("\n")));
    let read_replies = [
        r#"{"outcome":"ok"}"#,
        r#"{"outcome":"ok","values":["1"],"version":"2"}"#,
        r#"{"outcome":"ok"}"#,
    ];
    assert_eq!(read, success(&read_replies.join("\n")));
}

/// `kvs load SECONDS` transfers money between accounts that have 800 in total. A client that is killed in the middle of
/// a transfer leaves locked keys. Others finish the transfer, or roll it back.
#[test]
fn killed_clients_lose_no_money() -> Result<()> {
    let cluster = Cluster::start("transactions lock-timeout=100ms");
    for lifetime_ms in (70..=700).step_by(70) {
        let mut clients = cluster.command("load 60").spawn()?;
        thread::sleep(Duration::from_millis(lifetime_ms));
        clients.kill()?;
        clients.wait()?;
    }

    let Reply { code, text } = cluster.request("load 2");

    assert_eq!(code, SUCCESS, "{text}");
    assert!(
        text.ends_with("transactions read all accounts, and found 800 there"),
        "{text}"
    );
    Ok(())
}
