//! `kvs serve` tells its operator what happens when a process ends, and how to start it again.

use std::fs;
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};

use rustix::process::{Pid, Signal, kill_process};
use tempfile::{TempDir, tempdir};

use crate::KVS;
use crate::servers::{Result, Server, free_addresses, launch, start_cluster, used_folder, wait_until_ready};

/// Prepares a shell command that runs in `folder`.
fn shell(line: &str, folder: &Path) -> Command {
    let mut command = Command::new("sh");
    command.args(["-c", &format!("exec {line}")]).current_dir(folder);
    command.stdout(Stdio::piped()).stderr(Stdio::piped());
    command
}

#[test]
fn printed_commands_work_in_another_folder() -> Result<()> {
    let home = TempDir::with_prefix("Alice's files")?;
    let elsewhere = tempdir()?;
    std::os::unix::fs::symlink(KVS, home.path().join("kvs"))?;
    fs::write(home.path().join("secret"), "0123456789abcdef".repeat(4))?;
    let mut cluster = Server(shell("./kvs serve local journal=on --port 0 --secret secret", home.path()).spawn()?);
    let mut output = BufReader::new(cluster.0.stdout.take().ok_or("no pipe")?).lines();
    let process_line = output.next().ok_or("no process")??;
    let (_, process) = process_line.split_once("process ").ok_or("no process ID")?;
    let request_line = output.next().ok_or("no example")??;
    let (_, put) = request_line.split_once("try: ").ok_or("no request")?;

    assert_eq!(shell(put, elsewhere.path()).output()?.stdout, b"ok\n");
    kill_process(Pid::from_raw(process.parse()?).ok_or("no process ID")?, Signal::KILL)?;
    let restart = cluster.wait_for_line("--existing")?;
    let mut server = Server(shell(&restart, elsewhere.path()).spawn()?);
    server.wait_for_line("accepts connections")?;

    let get = put.replace("put x 1", "get x");
    assert_eq!(shell(&get, elsewhere.path()).output()?.stdout, b"1\n");
    Ok(())
}

#[test]
fn a_cluster_does_not_start_while_one_of_its_nodes_runs() -> Result<()> {
    let data = tempdir()?;
    let mut first = launch("primary-backup", data.path())?;
    first.kill(0);
    first.kill(2);

    let (second, _) = start_cluster("primary-backup", data.path())?;

    let message = second.refusal()?;
    let expected = format!("is still running ({})", first.names(1));
    assert!(message.contains(&expected), "{message}");
    Ok(())
}

#[test]
fn a_cluster_says_why_a_process_has_exited() -> Result<()> {
    let root = tempdir()?;
    let data = root.path().join("data");
    let (cluster, address) = start_cluster("local journal=on", &data)?;

    fs::rename(&data, root.path().join("moved"))?;
    let mut put = Command::new(KVS);
    put.args(["put", "x", "1", "--server", &address]);
    let _client = Server(put.stderr(Stdio::null()).spawn()?);

    let message = cluster.refusal()?;
    assert!(message.contains("was removed, moved or replaced"), "{message}");
    Ok(())
}

#[test]
fn a_store_in_memory_says_so_and_names_its_option_for_the_disk() -> Result<()> {
    for (store, expected) in [
        ("local", "use journal=on"),
        ("primary-backup", "use journal=on"),
        ("versioned", "use engine=embedded"),
        ("gossip", "use journal=on"),
    ] {
        let data = tempdir()?;

        let (cluster, _) = start_cluster(store, data.path())?;

        let warnings = cluster.stop()?;
        assert!(warnings.contains(expected), "{store}: {warnings}");
    }
    Ok(())
}

#[test]
fn a_restarted_cluster_says_whether_it_still_has_its_data() -> Result<()> {
    for (store, expected) in [
        ("local", "starts empty again"),
        ("local journal=on", "continues with its files"),
    ] {
        let data = used_folder(store)?;
        let command = format!("'{KVS}' serve {store} --port 0 --data .");

        let mut cluster = Server(shell(&command, data.path()).spawn()?);

        let output = BufReader::new(cluster.0.stdout.take().ok_or("no pipe")?);
        let note = output.lines().nth(1).ok_or("no note")??;
        assert!(note.contains(expected), "{store}: {note}");
    }
    Ok(())
}

#[test]
fn a_cluster_that_needs_one_of_its_processes_says_so() -> Result<()> {
    let folder = tempdir()?;
    let mut command = Command::new(KVS);
    command
        .args(["serve", "transactions", "--port", "0", "--json", "--data"])
        .arg(folder.path());
    let mut cluster = Server(command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn()?);
    let mut said = BufReader::new(cluster.0.stderr.take().ok_or("there is no pipe")?).lines();
    let said = said.next().transpose()?.unwrap_or_default();
    assert!(said.starts_with("warning: if the process of "), "{said}");
    assert!(said.contains("the store stops"), "{said}");
    Ok(())
}

#[test]
fn cluster_continues_when_one_process_is_killed() -> Result<()> {
    let folder = tempdir()?;
    let mut command = Command::new(KVS);
    command
        .args(["serve", "raft", "--port", "0", "--data"])
        .arg(folder.path());
    let mut cluster = Server(command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?);
    let (output, errors) = cluster
        .0
        .stdout
        .take()
        .zip(cluster.0.stderr.take())
        .ok_or("there are no pipes")?;
    let started = BufReader::new(output)
        .lines()
        .take(4)
        .collect::<std::io::Result<Vec<_>>>()?;

    let process = started[1].rsplit_once("process ").ok_or_else(|| started.join("\n"))?.1;
    kill_process(
        Pid::from_raw(process.parse()?).ok_or("a process ID is positive")?,
        Signal::KILL,
    )?;

    let news = BufReader::new(errors)
        .lines()
        .take(2)
        .collect::<std::io::Result<Vec<_>>>()?;
    assert!(news[0].starts_with("S2 has exited"), "{news:?}");
    assert_eq!(cluster.0.try_wait()?, None);

    // The cluster prints the command that starts the process again.
    let again = Command::new("sh")
        .args(["-c", &format!("exec {}", news[1].trim())])
        .stderr(Stdio::piped())
        .spawn()?;
    wait_until_ready(&mut Server(again), "S2")?;
    Ok(())
}

/// The system may need a moment to release the lock and the port of a process that was killed.
#[test]
fn a_killed_server_starts_again_at_once() -> Result<()> {
    let folder = tempdir()?;
    let [address] = free_addresses()?;
    let start = || -> Result<Server> {
        let mut server = Server::start("local journal=on", "S1", &format!("S1={address}"), folder.path())?;
        wait_until_ready(&mut server, "S1")?;
        Ok(server)
    };

    let mut old = start()?;
    for _ in 0..5 {
        // Kills it without waiting for its end.
        old.0.kill()?;
        let new = start()?;
        old = new;
    }
    Ok(())
}
