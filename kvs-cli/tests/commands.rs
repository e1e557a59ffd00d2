//! `kvs serve` and its clients as users run them: errors, limits, and what happens when a process ends.

use std::error::Error;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{IpAddr, TcpListener, TcpStream, UdpSocket};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::{Child, Command, Output, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};

use crate::KVS;

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// A process that ends with the test.
struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        // An error means that it has ended.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Starts a single server that may open 64 files, and whose output no program reads. Returns its address, too.
fn start_server(data: &Path) -> Result<(Running, String)> {
    let address = TcpListener::bind("127.0.0.1:0")?.local_addr()?.to_string();
    let mut command = Command::new("sh");
    command.args([
        "-c",
        "ulimit -n 64 && exec \"$0\" \"$@\"",
        KVS,
        "serve",
        "local",
        "--id",
        "S1",
        "--events",
    ]);
    command.args(["--peers", &format!("S1={address}"), "--data"]).arg(data);
    let mut server = Running(command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?);
    drop((server.0.stdout.take(), server.0.stderr.take()));
    let began = Instant::now();
    while TcpStream::connect(&address).is_err() {
        if began.elapsed() > Duration::from_secs(60) {
            return Err("the server did not start".into());
        }
        thread::sleep(Duration::from_millis(10));
    }
    Ok((server, address))
}

/// Waits until a server accepts connections. Returns what it printed until then, such as warnings.
fn wait_until_ready(server: &mut Running, name: &str) -> Result<String> {
    let ready = format!("{name} accepts connections");
    let mut printed = String::new();
    for line in BufReader::new(server.0.stderr.take().ok_or("there is no pipe")?).lines() {
        let line = line?;
        if line.starts_with(&ready) {
            return Ok(printed);
        }
        printed = printed + &line + "\n";
    }
    Err(format!("{name} ended before it accepted connections:\n{printed}").into())
}

fn run(words: &str) -> Result<Output> {
    Ok(Command::new(KVS).args(words.split_whitespace()).output()?)
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn strangers_cannot_stop_a_server_or_keep_clients_out() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let (_server, address) = start_server(folder.path())?;
    let mut strangers = (0..200)
        .map(|_| TcpStream::connect(&address))
        .collect::<std::io::Result<Vec<_>>>()?;
    for stranger in &mut strangers {
        // The server complains about it, or has already closed the connection.
        let _ = stranger.write_all(&[0xff; 8]);
    }
    let idle = (0..200)
        .map(|_| TcpStream::connect(&address))
        .collect::<std::io::Result<Vec<_>>>()?;
    let reply = run(&format!("--server {address} put x 1"))?;
    assert_eq!(
        String::from_utf8(reply.stdout)?,
        "ok\n",
        "{}",
        String::from_utf8(reply.stderr)?
    );
    drop(idle);

    let second = format!(
        "serve local --id S1 --peers S1=127.0.0.1:1 --data {}",
        folder.path().display()
    );
    let second = String::from_utf8(run(&second)?.stderr)?;
    assert!(
        second.contains("another process is using this directory: stop it, or choose another"),
        "{second}"
    );
    assert_eq!(second.matches(&*folder.path().to_string_lossy()).count(), 1, "{second}");
    Ok(())
}

#[test]
#[ignore = "slow: the second tier runs it"]
fn errors_name_the_option_and_the_rule() -> Result<()> {
    // Accepts connections, but never replies.
    let silent = TcpListener::bind("127.0.0.1:0")?;
    let silent = format!("--server {} get x", silent.local_addr()?);
    for (words, expected) in [
        (
            silent.as_str(),
            "it accepted the connection, but didn't reply within 5 seconds",
        ),
        (
            "--server localhost get x",
            "--server: expected HOST:PORT, not \"localhost\"",
        ),
        ("--server :1 get x", "--server: can't find the host of :1"),
        (
            "--server 192.0.2.1:1 get x",
            "--server: 192.0.2.1:1 is not on this machine",
        ),
        ("--server a:1 get x --server b:1", "--server is given twice"),
        (
            "--server 127.0.0.1:1 get x",
            "no server replied. Start a cluster with `kvs serve raft`",
        ),
        ("--server 127.0.0.1:1 run raft", "are for requests, such as put and get"),
        ("put x", "the value is missing"),
        ("put x=1 ttl=2s", "already has a value"),
        ("serve raft --id S1 --id S2", "cannot be used multiple times"),
        (
            "serve raft --cluster 3 --id S1 --peers S1=127.0.0.1:1",
            "cannot be used with",
        ),
        ("serve raft --listen 127.0.0.1:1", "--peers"),
        (
            "serve raft --id S1 --peers S1=127.0.0.1:1",
            "--peers has no address for S2",
        ),
        (
            "serve raft replicas=2 --id S1 --peers S1=127.0.0.1:1,S2=127.0.0.1:1",
            "and no others",
        ),
        ("serve zab", "choose one of local, replicated"),
    ] {
        let output = run(words)?;
        let message = String::from_utf8(output.stderr)?;
        assert!(
            output.status.code() == Some(2) && message.contains(expected),
            "{words}: {message}"
        );
    }
    Ok(())
}

#[test]
fn a_cluster_that_needs_one_of_its_processes_says_so() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let mut command = Command::new(KVS);
    command
        .args(["serve", "transactions", "--port", "0", "--json", "--data"])
        .arg(folder.path());
    let mut cluster = Running(command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn()?);
    let mut said = BufReader::new(cluster.0.stderr.take().ok_or("there is no pipe")?).lines();
    let said = said.next().transpose()?.unwrap_or_default();
    assert!(
        said.starts_with("warning: if the process of ") && said.contains("the store stops"),
        "{said}"
    );
    Ok(())
}

#[test]
fn cluster_continues_when_one_process_is_killed() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let mut command = Command::new(KVS);
    command
        .args(["serve", "raft", "--port", "0", "--data"])
        .arg(folder.path());
    let mut cluster = Running(command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?);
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
    wait_until_ready(&mut Running(again), "S2")?;
    Ok(())
}

/// The system may need a moment to release the lock and the port of a process that was killed.
#[test]
fn a_killed_server_starts_again_at_once() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let address = TcpListener::bind("127.0.0.1:0")?.local_addr()?.to_string();
    let start = || {
        let mut command = Command::new(KVS);
        command.args([
            "serve",
            "local",
            "journal=on",
            "--id",
            "S1",
            "--peers",
            &format!("S1={address}"),
            "--data",
        ]);
        let mut server = Running(command.arg(folder.path()).stderr(Stdio::piped()).spawn()?);
        wait_until_ready(&mut server, "S1")?;
        Ok::<_, Box<dyn Error>>(server)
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

/// Before the handshake, a stranger must not make the server take memory.
#[test]
fn a_long_greeting_is_refused_by_its_length() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let (_server, address) = start_server(folder.path())?;
    let mut stranger = TcpStream::connect(&address)?;
    stranger.write_all(&(200_u32 << 20).to_le_bytes())?;
    stranger.set_read_timeout(Some(Duration::from_secs(3)))?;
    // The server ends the connection without waiting for the rest.
    assert_eq!(stranger.read(&mut [0])?, 0);
    Ok(())
}

/// Returns an address of this machine that other machines could reach. No packet is sent.
fn outside_address() -> Result<IpAddr> {
    let socket = UdpSocket::bind("0.0.0.0:0")?;
    socket.connect("192.0.2.1:9")?;
    Ok(socket.local_addr()?.ip())
}

#[test]
fn servers_on_a_network_need_a_secret() -> Result<()> {
    let (folder, host) = (tempfile::tempdir()?, outside_address()?);
    assert!(!host.is_loopback());
    let ports = (0..3)
        .map(|_| TcpListener::bind((host, 0)))
        .collect::<std::io::Result<Vec<_>>>()?;
    let addresses: Vec<_> = ports
        .iter()
        .map(TcpListener::local_addr)
        .collect::<std::io::Result<_>>()?;
    drop(ports);
    let peers: Vec<String> = addresses
        .iter()
        .zip(1..)
        .map(|(address, id)| format!("S{id}={address}"))
        .collect();
    let peers = peers.join(",");
    let secret = folder.path().join("secret");
    std::fs::write(&secret, "0123456789abcdef".repeat(4))?;
    std::fs::set_permissions(&secret, PermissionsExt::from_mode(0o644))?;
    let mut servers = Vec::new();
    for id in 1..=3 {
        let mut command = Command::new(KVS);
        command
            .args(["serve", "raft", "--id", &format!("S{id}"), "--peers", &peers, "--data"])
            .arg(folder.path());
        let refused = command.output()?;
        assert!(
            String::from_utf8(refused.stderr)?.contains("add --secret FILE"),
            "{peers}"
        );
        servers.push(Running(
            command.arg("--secret").arg(&secret).stderr(Stdio::piped()).spawn()?,
        ));
    }
    for (server, id) in servers.iter_mut().zip(1..) {
        let printed = wait_until_ready(server, &format!("S{id}"))?;
        assert!(printed.contains("other users of this machine can read it"), "{printed}");
    }
    std::fs::set_permissions(&secret, PermissionsExt::from_mode(0o600))?;
    let server = format!("--server {} --secret {}", addresses[1], secret.display());
    for (words, expected) in [("put x 1", "ok\n"), ("get x", "1\n")] {
        let reply = run(&format!("{server} {words}"))?;
        assert_eq!(
            String::from_utf8(reply.stdout)?,
            expected,
            "{}",
            String::from_utf8(reply.stderr)?
        );
    }
    Ok(())
}
