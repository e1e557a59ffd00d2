//! TCP connections whose handshake has a deadline, and a limit for their number.
//!
//! Everyone who reaches the port can open connections. Without these limits, they could use up the files and threads of
//! the process.

use std::io::{self, Read, Write};
use std::net::{Shutdown, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::thread;
use std::time::{Duration, Instant};

/// How long the other side may take to accept a connection, to complete the handshake, and to confirm that data has
/// arrived.
pub(crate) const PATIENCE: Duration = Duration::from_secs(5);
/// The maximum number of incoming connections, if the process may open at least twice as many files.
const CONNECTIONS: usize = 512;

/// A connection. Its copies share one file descriptor.
#[derive(Clone)]
pub(crate) struct Connection(Arc<Shared>);

struct Shared {
    stream: TcpStream,
    /// When the handshake must be complete.
    deadline: Instant,
    is_established: AtomicBool,
}

impl Connection {
    /// Sets the options of a connection, and begins its handshake.
    pub(crate) fn new(stream: TcpStream) -> io::Result<Self> {
        stream.set_nodelay(true)?;
        // Otherwise, a client whose machine has lost its power would stay connected forever.
        rustix::net::sockopt::set_socket_keepalive(&stream, true)?;
        #[cfg(target_os = "linux")]
        {
            use rustix::net::sockopt::{set_tcp_keepidle, set_tcp_keepintvl, set_tcp_user_timeout};
            set_tcp_keepidle(&stream, 2 * PATIENCE)?;
            set_tcp_keepintvl(&stream, PATIENCE)?;
            // After a partition, TCP would wait for minutes before it sends again. A new connection does so at once.
            set_tcp_user_timeout(&stream, 5_000)?;
        }
        let (deadline, is_established) = (Instant::now() + PATIENCE, AtomicBool::new(false));
        Ok(Self(Arc::new(Shared { stream, deadline, is_established })))
    }

    /// Ends the handshake: from now on, the other side may be silent for as long as it likes.
    pub(crate) fn establish(&self) -> io::Result<()> {
        self.0.is_established.store(true, Ordering::Relaxed);
        self.0.stream.set_read_timeout(None)
    }

    /// Ends both directions, so that the threads that use them end, too.
    pub(crate) fn hang_up(&self) {
        self.0.hang_up();
    }
}

impl Shared {
    fn is_established(&self) -> bool {
        self.is_established.load(Ordering::Relaxed)
    }

    fn hang_up(&self) {
        // An error means that it has ended.
        let _ = self.stream.shutdown(Shutdown::Both);
    }
}

impl Read for Connection {
    fn read(&mut self, bytes: &mut [u8]) -> io::Result<usize> {
        let mut stream = &self.0.stream;
        if self.0.is_established() {
            return stream.read(bytes);
        }
        let late =
            || io::Error::new(io::ErrorKind::TimedOut, format!("no handshake within {} seconds", PATIENCE.as_secs()));
        let left = self.0.deadline.checked_duration_since(Instant::now()).filter(|left| !left.is_zero());
        stream.set_read_timeout(Some(left.ok_or_else(late)?))?;
        stream.read(bytes).map_err(|why| if why.kind() == io::ErrorKind::WouldBlock { late() } else { why })
    }
}

impl Write for Connection {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        (&self.0.stream).write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// The incoming connections of a process, the oldest first.
pub(crate) struct Admission {
    max: usize,
    open: Vec<Weak<Shared>>,
}

impl Default for Admission {
    fn default() -> Self {
        let files = rustix::process::getrlimit(rustix::process::Resource::Nofile).current;
        // The other half is for the nodes' files and for connections to other processes.
        let max = usize::try_from(files.unwrap_or(u64::MAX) / 2).map_or(CONNECTIONS, |half| half.min(CONNECTIONS));
        Self { max, open: Vec::new() }
    }
}

impl Admission {
    /// Counts a connection. If there are too many, ends the older half of those that are in their handshake, or refuses
    /// this one if there are none.
    ///
    /// A process that knows the secret needs only a moment for its handshake, so strangers can't keep it out.
    pub(crate) fn admit(&mut self, connection: &Connection) -> io::Result<()> {
        loop {
            self.open.retain(|open| open.strong_count() > 0);
            if self.open.len() < self.max {
                self.open.push(Arc::downgrade(&connection.0));
                return Ok(());
            }
            let open = self.open.iter().filter_map(Weak::upgrade);
            let handshakes: Vec<_> = open.filter(|open| !open.is_established()).collect();
            if handshakes.is_empty() {
                return Err(io::Error::other(format!("refused, because there are {} connections", self.max)));
            }
            handshakes[..handshakes.len().div_ceil(2)].iter().for_each(|oldest| oldest.hang_up());
            drop(handshakes);
            // Their threads need a moment to end.
            thread::sleep(Duration::from_millis(1));
        }
    }
}
