//! Nodes that are started by hand form a cluster once, and then accept only its members.

use std::fs;

use tempfile::{TempDir, tempdir};

use crate::servers::{Result, Server, assert_s1_refuses, free_addresses, read_tree, used_folder, wait_for_bootstrap};

/// A Raft cluster whose three nodes are started by hand, each with a data folder of its own.
struct Machines {
    addresses: [String; 3],
    root: TempDir,
}

impl Machines {
    fn new() -> Result<Self> {
        Ok(Self {
            addresses: free_addresses()?,
            root: tempdir()?,
        })
    }

    fn peers(&self) -> String {
        let [first, second, third] = &self.addresses;
        format!("S1={first},S2={second},S3={third}")
    }

    fn start(&self, name: &str) -> Result<Server> {
        Server::start("raft", name, &self.peers(), &self.root.path().join(name))
    }

    fn start_all(&self) -> Result<[Server; 3]> {
        wait_for_bootstrap([self.start("S1")?, self.start("S2")?, self.start("S3")?])
    }
}

#[test]
fn a_member_without_its_files_is_refused_by_any_other_member() -> Result<()> {
    let machines = Machines::new()?;
    let [first, second, _third] = machines.start_all()?;
    let empty = tempdir()?;

    drop((first, second));

    assert_s1_refuses(
        "raft",
        &machines.peers(),
        empty.path(),
        "has already joined the cluster",
    )
}

#[test]
fn a_majority_without_its_files_waits_and_is_refused_by_the_last_member() -> Result<()> {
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
        assert!(message.contains("has already joined the cluster"), "{message}");
        assert!(message.contains("is new and has no data"), "{message}");
    }
    Ok(())
}

#[test]
fn a_first_start_that_was_interrupted_continues() -> Result<()> {
    let machines = Machines::new()?;
    let mut first = machines.start("S1")?;
    first.wait_for_line("has no cluster yet")?;
    let data = machines.root.path().join("S1");
    let files_while_waiting = read_tree(&data)?;
    drop(first);
    let [first, _second, _third] = machines.start_all()?;

    // This is what S1 has if it crashes after the others have got its ID.
    drop(first);
    fs::remove_dir_all(&data)?;
    fs::create_dir_all(data.join("S1"))?;
    for (path, content) in files_while_waiting {
        fs::write(path, content)?;
    }

    machines.start("S1")?.wait_for_line("accepts connections")?;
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
    machines.addresses[0] = elsewhere;

    machines
        .start("S1")?
        .wait_for_line("it has another address for this process")?;
    Ok(())
}
