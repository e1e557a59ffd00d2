//! Strangers on the network can neither stop a server nor use it.

use std::fs;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream, UdpSocket};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use crate::KVS;
use crate::program::{CommandExt, SUCCESS, folder_with, kvs};
use crate::servers::{Result, Server, free_addresses, wait_until_ready};

const NODES: [&str; 3] = ["S1", "S2", "S3"];

/// Starts a single server that may open 64 files, and whose output no program reads. Returns its address, too.
fn start_server(data: &Path) -> Result<(Server, String)> {
    let [address] = free_addresses()?;
    let mut command = Command::new("sh");
    command.args(["-c", r#"ulimit -n 64 && exec "$0" "$@""#, KVS]);
    command.args(["serve", "local", "--id", "S1", "--events"]);
    command.args(["--peers", &format!("S1={address}"), "--data"]).arg(data);
    let mut server = Server::spawn(command.stdout(Stdio::piped()).stderr(Stdio::piped()))?;
    drop(server.process.stdout.take());
    drop(server.process.stderr.take());
    Ok((server.wait_for(&address)?, address))
}

/// Opens more connections than the server may have open files.
fn flood(address: &str) -> std::io::Result<Vec<TcpStream>> {
    (0..200).map(|_| TcpStream::connect(address)).collect()
}

#[test]
fn a_server_answers_a_client_during_a_flood_of_connections() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let (_server, address) = start_server(folder.path())?;
    let mut strangers = flood(&address)?;
    let garbage = [0xff; 8];
    for stranger in &mut strangers {
        // The server may have closed the connection already.
        let _ = stranger.write_all(&garbage);
    }
    let _idle_strangers = flood(&address)?;

    let reply = kvs(&format!("--server {address} put x 1")).printed();

    assert_eq!(reply.stdout, "ok\n", "{}", reply.stderr);
    Ok(())
}

/// Before the handshake, a stranger must not make the server take memory.
#[test]
fn a_server_disconnects_a_stranger_who_announces_a_huge_message() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let (_server, address) = start_server(folder.path())?;
    let mut stranger = TcpStream::connect(&address)?;
    stranger.set_read_timeout(Some(Duration::from_secs(3)))?;

    let announced_length: u32 = 200 * 1024 * 1024;
    stranger.write_all(&announced_length.to_le_bytes())?;

    let bytes_read = stranger.read(&mut [0])?;
    assert_eq!(bytes_read, 0, "the server should close the connection");
    Ok(())
}

/// Returns three free addresses of this machine that other machines could reach.
fn outside_addresses() -> Result<[SocketAddr; 3]> {
    // Connecting a UDP socket chooses a network interface, but sends no packet.
    let socket = UdpSocket::bind("0.0.0.0:0")?;
    socket.connect("192.0.2.1:9")?;
    let host = socket.local_addr()?.ip();
    assert!(!host.is_loopback(), "{host}");

    let listeners = NODES.map(|_| TcpListener::bind((host, 0)).unwrap());
    Ok(listeners.map(|listener| listener.local_addr().unwrap()))
}

fn raft_node(name: &str, [first, second, third]: [SocketAddr; 3], data: &Path) -> Command {
    let mut command = kvs(&format!(
        "serve raft --id {name} --peers S1={first},S2={second},S3={third}"
    ));
    command.arg("--data").arg(data).stderr(Stdio::piped());
    command
}

#[test]
fn servers_on_a_network_refuse_to_start_without_a_secret() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let addresses = outside_addresses()?;

    for name in NODES {
        let errors = raft_node(name, addresses, folder.path()).printed().stderr;

        assert!(errors.contains("add --secret FILE"), "{name}: {errors}");
    }
    Ok(())
}

#[test]
fn servers_with_a_world_readable_secret_serve_clients_after_a_warning() -> Result<()> {
    let folder = folder_with(&[("secret", &"0123456789abcdef".repeat(4))]);
    let secret = folder.path().join("secret");
    fs::set_permissions(&secret, PermissionsExt::from_mode(0o644))?;
    let addresses = outside_addresses()?;

    let mut servers = Vec::new();
    for name in NODES {
        let mut command = raft_node(name, addresses, folder.path());
        servers.push(Server::spawn(command.arg("--secret").arg(&secret))?);
    }

    for (server, name) in servers.iter_mut().zip(NODES) {
        let log = wait_until_ready(server, name)?;
        assert!(log.contains("other users of this machine can read it"), "{name}: {log}");
    }

    fs::set_permissions(&secret, PermissionsExt::from_mode(0o600))?;
    let [_, address, _] = addresses;
    let client = format!("--server {address} --secret {}", secret.display());
    assert_eq!(kvs(&format!("{client} put x 1")).exits_with(SUCCESS).stdout, "ok\n");
    assert_eq!(kvs(&format!("{client} get x")).exits_with(SUCCESS).stdout, "1\n");
    Ok(())
}
