//! Data folders that earlier programs have written open with all their keys. `tests/stored/README.md` lists them.

mod later_versions;
mod migration;
mod types;

use std::fs;
use std::path::Path;

use serde_json::Value;

use crate::servers::{Result, ask_until_answered, launch, unpack, used_folder};

/// Returns the version that the program writes into a new folder.
fn current_version() -> Result<u64> {
    let data = used_folder("local")?;
    let record: Value = serde_json::from_slice(&fs::read(data.path().join("S1/node.json"))?)?;
    Ok(record["version"].as_u64().ok_or("node.json has no version")?)
}

/// Returns the values of a key, as JSON.
fn values(servers: &str, key: &str) -> String {
    let mut replies = (0..20).map(|_| ask_until_answered(servers, &format!("--json get {key}")));
    let reply = replies.find(|reply| reply.contains(r#""outcome":"ok""#));
    let reply: Value = serde_json::from_str(&reply.expect(key)).unwrap();
    reply["values"].to_string()
}

/// Starts a cluster in a folder of `scripts/freeze-data`, and checks the keys that the script has written.
fn assert_has_frozen_keys(store: &str, data: &Path) -> Result<()> {
    let cluster = launch(store, data).map_err(|why| format!("{store}: {why}"))?;
    let servers = cluster.addresses().join(",");

    assert_eq!(values(&servers, "apple"), r#"["2"]"#, "{store}");
    assert_eq!(values(&servers, "pear"), r#"["zwei Wörter"]"#, "{store}");
    assert_eq!(values(&servers, "gone"), "[]", "{store}");
    // Each read takes a process. These keys are spread over the snapshots and the records after them.
    for number in (1..=70).step_by(3) {
        let expected = format!(r#"["value{number}"]"#);
        assert_eq!(values(&servers, &format!("key{number}")), expected, "{store}");
    }
    Ok(())
}

fn assert_each_folder_opens(origin: &str) -> Result<()> {
    let sample = unpack(&format!("tests/stored/{origin}/data-folders.tar.gz"))?;
    let folders = fs::read_dir(&sample)?.collect::<std::io::Result<Vec<_>>>()?;
    assert!(folders.len() >= 15, "the sample lacks stores: {folders:?}");

    for folder in folders {
        let store = folder.file_name().to_string_lossy().replace(',', " ");
        assert_has_frozen_keys(&store, &folder.path())?;
    }
    Ok(())
}

#[test]
fn each_store_opens_its_folder_of_version_1() -> Result<()> {
    assert_each_folder_opens("b5be7711")
}

#[test]
fn each_store_opens_its_folder_of_version_2() -> Result<()> {
    assert_each_folder_opens("a2dc00731")
}

#[test]
fn each_store_opens_its_folder_of_each_numbered_version() -> Result<()> {
    (3..=current_version()?).try_for_each(|version| assert_each_folder_opens(&format!("data-{version}")))
}

#[test]
fn raft_opens_the_folder_of_the_first_release() -> Result<()> {
    let sample = unpack("tests/stored/a2dc00731/raft-data.tar.gz")?;

    let cluster = launch("raft", &sample.path().join("raft-data"))?;

    let servers = cluster.addresses().join(",");
    assert_eq!(ask_until_answered(&servers, "get apple"), "2\n");
    assert_eq!(ask_until_answered(&servers, "get pear"), "zwei Wörter\n");
    assert_eq!(ask_until_answered(&servers, "get gone"), "none\n");
    Ok(())
}
