//! Starts the nodes of a cluster, and damages their journals.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::thread;
use std::time::{Duration, Instant};

use tempfile::{TempDir, tempdir};

use crate::damage::{Damage, damage_file};
use crate::servers::{
    Result, Server, ask, ask_until_answered, find_in_files, free_addresses, launch, read_tree, start_cluster,
};

pub(super) fn damage_journals(folder: &Path, damage: Damage) -> Result<()> {
    let mut journals = read_tree(folder)?;
    journals.retain(|path, _| path.to_string_lossy().contains("journal-"));
    if journals.is_empty() {
        return Err(format!("{} has no journal", folder.display()).into());
    }
    journals.keys().try_for_each(|path| damage_file(path, damage))
}

/// Repeats a put until each of these servers has its value in a file. A majority is enough for the reply, and a server
/// whose connection is not open yet misses the value.
pub(super) fn put_everywhere(address: &str, key: &str, value: &str, folders: &[PathBuf]) -> Result<()> {
    let began = Instant::now();
    for folder in folders {
        while find_in_files(folder, value)?.is_none() {
            assert!(began.elapsed() < Duration::from_secs(60), "{value} was not written");
            assert_eq!(ask(address, &format!("put {key} {value}"))?, "ok\n");
            thread::sleep(Duration::from_millis(100));
        }
    }
    Ok(())
}

/// Three nodes that a test starts one by one. A node stops when its [`Server`] is dropped.
pub(super) struct Nodes {
    store: &'static str,
    addresses: BTreeMap<&'static str, String>,
    data: TempDir,
}

impl Nodes {
    pub(super) fn new(store: &'static str, names: [&'static str; 3]) -> Result<Self> {
        Ok(Self {
            store,
            addresses: names.into_iter().zip(free_addresses::<3>()?).collect(),
            data: tempdir()?,
        })
    }

    pub(super) fn address(&self, name: &str) -> &str {
        &self.addresses[name]
    }

    pub(super) fn folder(&self, name: &str) -> PathBuf {
        self.data.path().join(name)
    }

    pub(super) fn spawn(&self, name: &str) -> Result<Server> {
        let peers: Vec<String> = self
            .addresses
            .iter()
            .map(|(peer, address)| format!("{peer}={address}"))
            .collect();
        Server::start(self.store, name, &peers.join(","), self.data.path())
    }

    /// Starts a node, and waits until it accepts connections.
    pub(super) fn start(&self, name: &str) -> Result<Server> {
        self.spawn(name)?.wait_for(self.address(name))
    }
}

/// Writes `x`, stops the cluster, damages the nodes, and starts it again. Returns it with its addresses.
pub(super) fn restart_damaged(store: &str, nodes: &[&str], damage: Damage, data: &Path) -> Result<(Server, String)> {
    let cluster = launch(store, data)?;
    let reply = ask_until_answered(&cluster.addresses().join(","), "put x 1");
    assert!(reply.starts_with("ok"), "{store}: {reply}");
    // A node may keep writes in memory for a second if no message waits for them.
    thread::sleep(Duration::from_millis(1_500));
    drop(cluster);

    for node in nodes {
        damage_journals(&data.join(node), damage).map_err(|why| format!("{store}: {why}"))?;
    }
    start_cluster(store, data)
}
