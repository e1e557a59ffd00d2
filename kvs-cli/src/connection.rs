//! TCP connections with a deadline for the handshake, and a limit on how many can be open.
//!
//! Anyone who can reach the port can open connections. Without these limits, an attacker could use up the file
//! descriptors and threads of the process.

use std::io::{self, Read, Write};
use std::net::{Shutdown, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::thread;
use std::time::{Duration, Instant};

/// How long the other side may take to accept a connection, to complete the handshake, and to confirm that data has
/// arrived.
pub(crate) const PEER_TIMEOUT: Duration = Duration::from_secs(5);
/// The maximum number of incoming connections. A process that is short of file descriptors uses a lower limit.
const CONNECTIONS_MAX: usize = 512;

/// A handle to a TCP connection. Clones share one file descriptor.
#[derive(Clone)]
pub(crate) struct TcpConnection(Arc<SharedSocket>);

struct SharedSocket {
    stream: TcpStream,
    /// When the handshake must be complete.
    deadline: Instant,
    is_established: AtomicBool,
}

impl TcpConnection {
    /// Sets the socket options, and starts the clock for the handshake.
    pub(crate) fn new(stream: TcpStream) -> io::Result<Self> {
        stream.set_nodelay(true)?;
        // Without keepalive, a client whose machine has lost its power would stay connected forever.
        rustix::net::sockopt::set_socket_keepalive(&stream, true)?;
        #[cfg(target_os = "linux")]
        {
            use rustix::net::sockopt::{set_tcp_keepidle, set_tcp_keepintvl, set_tcp_user_timeout};
            set_tcp_keepidle(&stream, 2 * PEER_TIMEOUT)?;
            set_tcp_keepintvl(&stream, PEER_TIMEOUT)?;
            // After a partition, TCP's backoff can delay the next retransmission by minutes. It is faster to give up on
            // the connection and open a new one.
            let timeout_ms = u32::try_from(PEER_TIMEOUT.as_millis()).unwrap_or(u32::MAX);
            set_tcp_user_timeout(&stream, timeout_ms)?;
        }

        let deadline = Instant::now() + PEER_TIMEOUT;
        Ok(Self(Arc::new(SharedSocket {
            stream,
            deadline,
            is_established: AtomicBool::new(false),
        })))
    }

    /// Marks the handshake as complete, which removes the read timeout.
    pub(crate) fn establish(&self) -> io::Result<()> {
        self.0.is_established.store(true, Ordering::Relaxed);
        self.0.stream.set_read_timeout(None)
    }

    /// Shuts down both directions, which wakes any thread that is blocked on the connection.
    pub(crate) fn shut_down(&self) {
        self.0.shut_down();
    }
}

impl SharedSocket {
    fn is_established(&self) -> bool {
        self.is_established.load(Ordering::Relaxed)
    }

    fn shut_down(&self) {
        // An error means that the connection is already closed.
        let _ = self.stream.shutdown(Shutdown::Both);
    }
}

impl Read for TcpConnection {
    fn read(&mut self, bytes: &mut [u8]) -> io::Result<usize> {
        let mut stream = &self.0.stream;
        if self.0.is_established() {
            return stream.read(bytes);
        }

        // The deadline covers the whole handshake, so a peer can't extend it by sending one byte at a time.
        let time_left = self.0.deadline.saturating_duration_since(Instant::now());
        if time_left.is_zero() {
            return Err(handshake_timeout());
        }
        stream.set_read_timeout(Some(time_left))?;
        match stream.read(bytes) {
            Err(why) if why.kind() == io::ErrorKind::WouldBlock => Err(handshake_timeout()),
            result => result,
        }
    }
}

fn handshake_timeout() -> io::Error {
    io::Error::new(
        io::ErrorKind::TimedOut,
        format!("no handshake within {} seconds", PEER_TIMEOUT.as_secs()),
    )
}

impl Write for TcpConnection {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        (&self.0.stream).write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Limits the number of incoming connections.
pub(crate) struct ConnectionLimiter {
    max: usize,
    /// The admitted connections, oldest first.
    open: Vec<Weak<SharedSocket>>,
}

impl Default for ConnectionLimiter {
    fn default() -> Self {
        let files = rustix::process::getrlimit(rustix::process::Resource::Nofile).current;
        // Leave half of the file descriptors for the nodes' files and for outgoing connections.
        let max =
            usize::try_from(files.unwrap_or(u64::MAX) / 2).map_or(CONNECTIONS_MAX, |half| half.min(CONNECTIONS_MAX));
        Self { max, open: Vec::new() }
    }
}

impl ConnectionLimiter {
    /// Registers a new connection. If the limit has been reached, this makes room by closing the older half of the
    /// connections that are still in their handshake. Fails if there are no such connections to close.
    ///
    /// A peer that knows the secret completes its handshake quickly, so idle connections can't lock it out.
    pub(crate) fn admit(&mut self, connection: &TcpConnection) -> io::Result<()> {
        loop {
            self.open.retain(|open| open.strong_count() > 0);
            if self.open.len() < self.max {
                self.open.push(Arc::downgrade(&connection.0));
                return Ok(());
            }

            let handshakes: Vec<_> = self
                .open
                .iter()
                .filter_map(Weak::upgrade)
                .filter(|socket| !socket.is_established())
                .collect();
            if handshakes.is_empty() {
                return Err(io::Error::other(format!(
                    "refused, because there are {} connections",
                    self.max
                )));
            }
            for socket in &handshakes[..handshakes.len().div_ceil(2)] {
                socket.shut_down();
            }
            drop(handshakes);

            // A closed connection still counts toward the limit until its thread has exited, so wait a moment.
            thread::sleep(Duration::from_millis(1));
        }
    }
}
