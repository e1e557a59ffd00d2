//! A cluster of etcd, and a client for it.

use std::io::{self, Write as _};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use bytes::Bytes;

use super::{Caller, Result, SERVERS};

/// Returns the version of etcd. None if it is not installed.
pub fn version() -> Option<String> {
    let output = Command::new("etcd").arg("--version").output().ok()?;
    // The output begins with "etcd Version: 3.4.23".
    String::from_utf8_lossy(&output.stdout)
        .split_whitespace()
        .nth(2)
        .map(String::from)
}

/// A connection to etcd. It speaks gRPC by hand: both requests have only short text fields.
pub struct Client {
    runtime: tokio::runtime::Runtime,
    connection: h2::client::SendRequest<Bytes>,
}

impl Client {
    pub fn connect(address: SocketAddr) -> Result<Self> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build()?;
        let connection = runtime.block_on(async {
            let stream = tokio::net::TcpStream::connect(address).await?;
            stream.set_nodelay(true)?;
            let (sender, connection) = h2::client::handshake(stream).await?;
            tokio::spawn(connection);
            Result::Ok(sender)
        })?;
        Ok(Self { runtime, connection })
    }

    /// Sends a request whose fields have fewer than 128 bytes each. Returns the encoded response.
    fn call(&mut self, method: &str, fields: &[&str]) -> Result<Vec<u8>> {
        let mut message = Vec::new();
        for (number, field) in (1_u8..).zip(fields) {
            message.extend([number << 3 | 2, u8::try_from(field.len())?]);
            message.extend(field.as_bytes());
        }
        let length = u32::try_from(message.len())?.to_be_bytes();
        let frame = Bytes::from([&[0], &length[..], &message].concat());
        let request = http::Request::post(format!("http://localhost/etcdserverpb.KV/{method}"))
            .header("content-type", "application/grpc")
            .header("te", "trailers")
            .body(())?;
        self.runtime.block_on(async {
            let (response, mut body) = self.connection.clone().ready().await?.send_request(request, false)?;
            body.send_data(frame, true)?;
            let mut body = response.await?.into_body();
            let mut encoded = Vec::new();
            while let Some(part) = body.data().await.transpose()? {
                body.flow_control().release_capacity(part.len())?;
                encoded.extend_from_slice(&part);
            }
            let trailers = body.trailers().await?.ok_or("no status")?;
            if trailers.get("grpc-status").is_some_and(|status| status == "0") {
                Ok(encoded)
            } else {
                Err(format!("{trailers:?}").into())
            }
        })
    }
}

impl Caller for Client {
    fn put(&mut self, key: &str, value: &str) -> Result<()> {
        self.call("Put", &[key, value]).map(drop)
    }

    fn get(&mut self, key: &str, expected: &str) -> Result<()> {
        let response = self.call("Range", &[key])?;
        let has_value = response
            .windows(expected.len())
            .any(|bytes| bytes == expected.as_bytes());
        if has_value {
            Ok(())
        } else {
            Err(response.escape_ascii().to_string().into())
        }
    }
}

/// The processes of etcd, which are killed when this is dropped.
pub struct Cluster(Vec<(Child, SocketAddr)>);

impl Drop for Cluster {
    fn drop(&mut self) {
        for (process, _) in &mut self.0 {
            // An error means that it has ended.
            let _ = process.kill();
            let _ = process.wait();
        }
    }
}

impl Cluster {
    pub fn start(data: &Path) -> Result<Self> {
        let ports = (0..2 * SERVERS)
            .map(|_| TcpListener::bind("127.0.0.1:0"))
            .collect::<io::Result<Vec<_>>>()?;
        let addresses = ports
            .iter()
            .map(TcpListener::local_addr)
            .collect::<io::Result<Vec<_>>>()?;
        drop(ports);
        let (clients, peers) = addresses.split_at(SERVERS);
        let cluster: Vec<String> = peers
            .iter()
            .zip(1..)
            .map(|(peer, place)| format!("E{place}=http://{peer}"))
            .collect();
        let mut processes = Self(Vec::new());
        for ((client, peer), place) in clients.iter().zip(peers).zip(1..) {
            let (client_url, peer_url) = (format!("http://{client}"), format!("http://{peer}"));
            let process = Command::new("etcd")
                .args([
                    "--name",
                    &format!("E{place}"),
                    "--initial-cluster",
                    &cluster.join(","),
                    "--log-level",
                    "fatal",
                ])
                .args([
                    "--listen-client-urls",
                    &client_url,
                    "--advertise-client-urls",
                    &client_url,
                ])
                .args([
                    "--listen-peer-urls",
                    &peer_url,
                    "--initial-advertise-peer-urls",
                    &peer_url,
                ])
                .arg("--data-dir")
                .arg(data.join(format!("E{place}")))
                .stdout(Stdio::null())
                .stderr(Stdio::null())
                .spawn()?;
            processes.0.push((process, *client));
        }
        Ok(processes)
    }

    /// Returns the address of the leader, which saves clients a detour. Waits until there is one.
    pub fn leader(&self) -> Result<SocketAddr> {
        let start = Instant::now();
        while start.elapsed() < Duration::from_secs(60) {
            // A process that is still starting refuses the connection.
            if let Some((_, address)) = self.0.iter().find(|(_, address)| leads(*address).unwrap_or(false)) {
                return Ok(*address);
            }
            thread::sleep(Duration::from_millis(200));
        }
        Err("etcd has no leader".into())
    }
}

fn leads(address: SocketAddr) -> io::Result<bool> {
    let mut stream = TcpStream::connect(address)?;
    stream.set_read_timeout(Some(Duration::from_secs(5)))?;
    stream.write_all(b"GET /metrics HTTP/1.0\r\n\r\n")?;
    Ok(io::read_to_string(stream)?
        .lines()
        .any(|line| line == "etcd_server_is_leader 1"))
}
