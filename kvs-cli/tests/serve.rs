//! `kvs serve` helps its operator to deal with processes that exit.

use std::fs;
use std::io::{BufRead, Lines};
use std::path::Path;
use std::process::{Command, Stdio};

use rustix::process::{Pid, Signal, kill_process};
use tempfile::{TempDir, tempdir};

use crate::KVS;
use crate::program::{CommandExt, assert_contains, kvs};
use crate::servers::{Result, Server, free_addresses, launch, start_cluster, used_folder, wait_until_ready};

/// Prepares a shell command that runs in `folder`.
fn shell(line: &str, folder: &Path) -> Command {
    let mut command = Command::new("sh");
    command.args(["-c", &format!("exec {line}")]).current_dir(folder);
    command.stdout(Stdio::piped()).stderr(Stdio::piped());
    command
}

fn next_line(lines: &mut Lines<impl BufRead>) -> Result<String> {
    Ok(lines.next().ok_or("the output has ended")??)
}

/// Kills the process of a line such as `S1 runs at ADDRESS, process 42`.
fn kill_announced_process(line: &str) -> Result<()> {
    let (_, id) = line.rsplit_once("process ").expect(line);
    let process = Pid::from_raw(id.parse()?).expect(line);
    Ok(kill_process(process, Signal::KILL)?)
}

#[test]
fn printed_commands_work_in_another_folder() -> Result<()> {
    // The cluster gets relative paths, in a folder whose name needs quotes.
    let home = TempDir::with_prefix("Alice's files")?;
    std::os::unix::fs::symlink(KVS, home.path().join("kvs"))?;
    fs::write(home.path().join("secret"), "0123456789abcdef".repeat(4))?;
    let serve = "./kvs serve local journal=on --port 0 --secret secret";
    let mut cluster = Server::spawn(&mut shell(serve, home.path()))?;
    let mut output = cluster.stdout_lines();
    let announcement = next_line(&mut output)?;
    let hint = next_line(&mut output)?;
    let elsewhere = tempdir()?;

    // The suggested request reaches the server.
    let (_, put) = hint.split_once("try: ").expect(&hint);
    assert_eq!(shell(put, elsewhere.path()).printed().stdout, "ok\n");

    // The suggested restart finds the server's data.
    kill_announced_process(&announcement)?;
    let restart = cluster.wait_for_line("--existing")?;
    let mut server = Server::spawn(&mut shell(&restart, elsewhere.path()))?;
    server.wait_for_line("accepts connections")?;
    let get = put.replace("put x 1", "get x");
    assert_eq!(shell(&get, elsewhere.path()).printed().stdout, "1\n");
    Ok(())
}

#[test]
fn a_cluster_does_not_start_while_one_of_its_nodes_runs() -> Result<()> {
    let data = tempdir()?;
    let mut first = launch("primary-backup", data.path())?;
    let survivor = 1;
    for member in (0..first.size()).filter(|member| *member != survivor) {
        first.kill(member);
    }

    let (second, _) = start_cluster("primary-backup", data.path())?;

    let message = second.refusal()?;
    let expected = format!("is still running ({})", first.names(survivor));
    assert_contains(&message, &expected);
    Ok(())
}

#[test]
fn a_cluster_says_why_a_process_has_exited() -> Result<()> {
    let root = tempdir()?;
    let data = root.path().join("data");
    let (cluster, address) = start_cluster("local journal=on", &data)?;

    fs::rename(&data, root.path().join("moved"))?;
    // The server notices the move when it writes.
    let mut put = kvs(&format!("put x 1 --server {address}"));
    let _client = Server::spawn(put.stderr(Stdio::null()))?;

    let message = cluster.refusal()?;
    assert_contains(&message, "was removed, moved or replaced");
    Ok(())
}

#[test]
fn a_store_in_memory_names_the_option_that_makes_it_durable() -> Result<()> {
    for (store, expected) in [
        ("local journal=off", "use journal=on"),
        ("primary-backup journal=off", "use journal=on"),
        ("versioned engine=memory", "use engine=embedded"),
        ("gossip journal=off", "use journal=on"),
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
        ("local journal=off", "starts empty again"),
        ("local", "continues with its files"),
    ] {
        let data = used_folder(store)?;
        let command = format!("'{KVS}' serve {store} --port 0 --data .");

        let mut cluster = Server::spawn(&mut shell(&command, data.path()))?;

        let mut output = cluster.stdout_lines();
        let _announcement = next_line(&mut output)?;
        let note = next_line(&mut output)?;
        assert!(note.contains(expected), "{store}: {note}");
    }
    Ok(())
}

#[test]
fn a_cluster_warns_of_a_single_point_of_failure() -> Result<()> {
    let data = tempdir()?;
    let serve = format!("'{KVS}' serve transactions --port 0 --json --data .");

    let mut cluster = Server::spawn(&mut shell(&serve, data.path()))?;

    let warning = next_line(&mut cluster.stderr_lines())?;
    assert!(warning.starts_with("warning: if the process of "), "{warning}");
    assert_contains(&warning, "the store stops");
    Ok(())
}

#[test]
fn a_killed_process_rejoins_its_running_cluster_with_the_printed_command() -> Result<()> {
    let data = tempdir()?;
    let serve = format!("'{KVS}' serve raft --port 0 --data .");
    let mut cluster = Server::spawn(&mut shell(&serve, data.path()))?;
    let mut output = cluster.stdout_lines();
    let [_s1, s2, _s3, _hint] = std::array::from_fn(|_| next_line(&mut output).unwrap());

    kill_announced_process(&s2)?;

    let mut log = cluster.stderr_lines();
    let notice = next_line(&mut log)?;
    let restart = next_line(&mut log)?;
    assert!(notice.starts_with("S2 has exited"), "{notice}");
    assert_eq!(cluster.process.try_wait()?, None, "the cluster has exited");

    let mut restarted = Server::spawn(&mut shell(&restart, data.path()))?;
    wait_until_ready(&mut restarted, "S2")?;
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
        old.process.kill()?;
        old = start()?;
    }
    Ok(())
}

#[test]
fn a_cluster_that_cannot_write_its_log_names_that_file() -> Result<()> {
    let data = used_folder("local")?;
    let log = data.path().join("process-1.log");
    // Unlike a read-only folder, this also stops the superuser.
    fs::remove_file(&log)?;
    fs::create_dir(&log)?;

    let (cluster, _) = start_cluster("local", data.path())?;

    assert_contains(&cluster.refusal()?, "process-1.log: can't write this log file");
    Ok(())
}
