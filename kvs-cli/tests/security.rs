//! Strangers on the network can neither stop a server nor use it.

use std::io::{Read, Write};
use std::net::{IpAddr, TcpListener, TcpStream, UdpSocket};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use crate::KVS;
use crate::program::{CommandExt, kvs};
use crate::servers::{Result, Server, free_addresses, wait_until_ready};

/// Starts a single server that may open 64 files, and whose output no program reads. Returns its address, too.
fn start_server(data: &Path) -> Result<(Server, String)> {
    let [address] = free_addresses()?;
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
    let mut server = Server(command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?);
    drop((server.0.stdout.take(), server.0.stderr.take()));
    Ok((server.wait_for(&address)?, address))
}

#[test]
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

    let reply = kvs(&format!("--server {address} put x 1")).printed();
    assert_eq!(reply.stdout, "ok\n", "{}", reply.stderr);
    drop(idle);

    // Nor can a second server take its folder.
    let second = format!(
        "serve local --id S1 --peers S1=127.0.0.1:1 --data {}",
        folder.path().display()
    );
    let second = kvs(&second).printed().stderr;
    assert!(
        second.contains("another process is using this directory: stop it, or choose another"),
        "{second}"
    );
    assert_eq!(second.matches(&*folder.path().to_string_lossy()).count(), 1, "{second}");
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
    let folder = tempfile::tempdir()?;
    let host = outside_address()?;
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

    // Each server starts only with the secret, and warns that its file is not private.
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
        servers.push(Server(
            command.arg("--secret").arg(&secret).stderr(Stdio::piped()).spawn()?,
        ));
    }
    for (server, id) in servers.iter_mut().zip(1..) {
        let printed = wait_until_ready(server, &format!("S{id}"))?;
        assert!(printed.contains("other users of this machine can read it"), "{printed}");
    }

    // A client with the secret is served.
    std::fs::set_permissions(&secret, PermissionsExt::from_mode(0o600))?;
    let server = format!("--server {} --secret {}", addresses[1], secret.display());
    for (words, expected) in [("put x 1", "ok\n"), ("get x", "1\n")] {
        let reply = kvs(&format!("{server} {words}")).printed();
        assert_eq!(reply.stdout, expected, "{words}: {}", reply.stderr);
    }
    Ok(())
}
