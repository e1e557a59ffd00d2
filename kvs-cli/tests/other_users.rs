//! A local cluster is open only to the user who has started it. Here, a home folder stands for each user.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use tempfile::{TempDir, tempdir};

use crate::program::{CommandExt, ERROR, KEY_NOT_FOUND, SUCCESS, assert_contains, kvs};
use crate::servers::{Result, Server, free_addresses};

struct User {
    home: TempDir,
}

impl User {
    fn new() -> Result<Self> {
        Ok(Self { home: tempdir()? })
    }

    fn kvs(&self, words: &str) -> Command {
        let mut command = kvs(words);
        command.env("HOME", self.home.path()).current_dir(&self.home);
        command
    }

    fn secret(&self) -> PathBuf {
        self.home.path().join(".local/state/kvs-zoo/secret")
    }

    /// Starts a cluster of one process, and returns it with its address.
    fn serve(&self) -> Result<(Server, String)> {
        let [address] = free_addresses()?;
        let (_, port) = address.split_once(':').expect(&address);
        let mut command = self.kvs(&format!("serve local --port {port}"));
        let mut cluster = Server::spawn(command.stdout(Stdio::piped()).stderr(Stdio::null()))?;
        let mut output = cluster.stdout_lines();
        output.nth(1).ok_or("the cluster has not started")??;
        Ok((cluster, address))
    }
}

fn mode(path: &Path) -> Result<u32> {
    Ok(fs::metadata(path)?.permissions().mode() & 0o777)
}

#[test]
fn a_stranger_can_neither_read_nor_write() -> Result<()> {
    let owner = User::new()?;
    let stranger = User::new()?;
    let (_cluster, address) = owner.serve()?;
    owner.kvs(&format!("put x mine --server {address}")).exits_with(SUCCESS);

    for request in ["get x", "put x yours", "load 1"] {
        let reply = stranger.kvs(&format!("{request} --server {address}")).exits_with(ERROR);

        assert_eq!(reply.stdout, "");
        assert_contains(&reply.stderr, "it belongs to another user");
    }
    let reply = owner.kvs(&format!("get x --server {address}")).exits_with(SUCCESS);
    assert_eq!(reply.stdout, "mine\n");
    Ok(())
}

#[test]
fn a_client_passes_over_the_cluster_of_a_stranger() -> Result<()> {
    let owner = User::new()?;
    let stranger = User::new()?;
    let (_theirs, their_address) = stranger.serve()?;
    let (_ours, our_address) = owner.serve()?;

    let put = format!("put x 1 --server {their_address},{our_address}");
    owner.kvs(&put).exits_with(SUCCESS);

    owner.kvs(&format!("get x --server {our_address}")).exits_with(SUCCESS);
    let get = format!("get x --server {their_address}");
    stranger.kvs(&get).exits_with(KEY_NOT_FOUND);
    Ok(())
}

#[test]
fn only_the_owner_can_read_the_secret_and_the_data() -> Result<()> {
    let owner = User::new()?;
    let data = owner.home.path().join("kvs-data/local");
    fs::create_dir_all(data.join("S1"))?;
    fs::set_permissions(data.join("S1"), PermissionsExt::from_mode(0o755))?;

    let _cluster = owner.serve()?;

    assert_eq!(mode(&owner.secret())?, 0o600);
    assert_eq!(mode(&data.join("S1"))?, 0o700);
    assert_eq!(mode(&data.join("process-1.log"))?, 0o600);
    Ok(())
}

#[test]
fn no_cluster_starts_with_a_default_secret_that_others_can_read() -> Result<()> {
    let owner = User::new()?;
    drop(owner.serve()?);
    fs::set_permissions(owner.secret(), PermissionsExt::from_mode(0o644))?;

    let refusal = owner.kvs("serve local --port 0 --data second").exits_with(ERROR);

    assert_contains(&refusal.stderr, "other users have access to it");
    Ok(())
}
