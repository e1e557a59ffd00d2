//! Nodes that are started by hand form a cluster once, and then accept only its members.

use std::fs;
use std::path::PathBuf;

use tempfile::{TempDir, tempdir};

use crate::program::assert_contains;
use crate::servers::{
    Result, Server, ask_until_answered, free_addresses, read_tree, refusal_of_s1, used_folder, wait_for_bootstrap,
};

/// A Raft cluster whose three nodes are started by hand, each with a data folder of its own.
pub(crate) struct Machines {
    /// The addresses of S1, S2 and S3.
    addresses: [String; 3],
    root: TempDir,
}

impl Machines {
    pub(crate) fn new() -> Result<Self> {
        Ok(Self {
            addresses: free_addresses()?,
            root: tempdir()?,
        })
    }

    /// Returns the folder of a node, inside its own data folder.
    pub(crate) fn folder(&self, name: &str) -> PathBuf {
        self.root.path().join(name).join(name)
    }

    pub(crate) fn ask(&self, words: &str) -> String {
        // The servers may still be starting.
        let mut replies = (0..200).map(|_| ask_until_answered(&self.addresses.join(","), words));
        replies.find(|reply| !reply.is_empty()).unwrap_or_default()
    }

    fn peers(&self) -> String {
        let [first, second, third] = &self.addresses;
        format!("S1={first},S2={second},S3={third}")
    }

    pub(crate) fn start(&self, name: &str) -> Result<Server> {
        Server::start("raft", name, &self.peers(), &self.root.path().join(name))
    }

    pub(crate) fn start_all(&self) -> Result<[Server; 3]> {
        wait_for_bootstrap([self.start("S1")?, self.start("S2")?, self.start("S3")?])
    }
}

#[test]
fn a_member_without_its_files_is_refused_by_any_other_member() -> Result<()> {
    let machines = Machines::new()?;
    let [first, second, _third] = machines.start_all()?;
    let empty = tempdir()?;

    drop((first, second));

    let refusal = refusal_of_s1("raft", &machines.peers(), empty.path())?;

    assert_contains(&refusal.message, "has already joined the cluster");
    assert!(refusal.changed_files.is_empty(), "{refusal:?}");
    Ok(())
}

#[test]
fn a_majority_without_its_files_is_refused_once_the_last_member_is_back() -> Result<()> {
    let machines = Machines::new()?;
    drop(machines.start_all()?);
    let empty = tempdir()?;
    let mut waiting = Vec::new();
    for name in ["S1", "S2"] {
        let mut server = Server::start("raft", name, &machines.peers(), empty.path())?;
        server.wait_for_line("has no cluster yet")?;
        waiting.push(server);
    }

    let _third = machines.start("S3")?;

    for server in waiting {
        let message = server.refusal()?;
        assert_contains(&message, "has already joined the cluster");
        assert_contains(&message, "is new and has no data");
    }
    Ok(())
}

#[test]
fn a_node_that_crashed_during_the_bootstrap_can_still_join() -> Result<()> {
    let machines = Machines::new()?;
    let mut first = machines.start("S1")?;
    first.wait_for_line("has no cluster yet")?;
    let data = machines.root.path().join("S1");
    let files_while_waiting = read_tree(&data)?;
    drop(first);
    drop(machines.start_all()?);

    // This is what the nodes have if S1 crashes after the others have got its ID.
    for name in ["S2", "S3"] {
        fs::remove_file(machines.folder(name).join("seen"))?;
    }
    fs::remove_dir_all(&data)?;
    fs::create_dir_all(data.join("S1"))?;
    for (path, content) in files_while_waiting {
        fs::write(path, content)?;
    }

    let mut second = machines.start("S2")?;
    second.wait_for_line("accepts connections")?;
    let _first = machines.start("S1")?;
    assert_eq!(machines.ask("put x 1"), "ok\n");
    Ok(())
}

#[test]
fn nodes_of_different_clusters_do_not_connect() -> Result<()> {
    let machines = Machines::new()?;
    let [first, mut second, _third] = machines.start_all()?;
    let other = used_folder("raft")?;

    drop(first);
    let mut stranger = Server::start("raft", "S1", &machines.peers(), other.path())?;

    stranger.wait_for_line("it belongs to another cluster")?;
    second.wait_for_line("it belongs to another cluster")?;
    Ok(())
}

#[test]
fn a_node_does_not_connect_to_peers_that_expect_it_elsewhere() -> Result<()> {
    let mut machines = Machines::new()?;
    let [first, _second, _third] = machines.start_all()?;
    let [elsewhere] = free_addresses()?;

    drop(first);
    let [address_of_s1, ..] = &mut machines.addresses;
    *address_of_s1 = elsewhere;

    machines
        .start("S1")?
        .wait_for_line("it has another address for this process")?;
    Ok(())
}
