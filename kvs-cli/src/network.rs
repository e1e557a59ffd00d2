//! The connections between processes.
//!
//! Each process opens one connection to each address of a server and sends its messages there. Clients have no address:
//! they get their messages on the connections that they have opened. Messages are lost if a connection breaks or its
//! queue is full. The protocols resend those that matter.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read, Write};
use std::net::{TcpListener, TcpStream, ToSocketAddrs};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError, RwLock, RwLockWriteGuard};
use std::thread;
use std::time::{Duration, Instant};

use kvs_process::message::Message;
use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, EncodedConfig};
use serde::{Deserialize, Serialize};

use crate::connection::{Admission, Connection, PATIENCE};
use crate::host::{Envelope, Transport};
use crate::log;
use crate::seal::{Incoming, Outgoing, Secret, Side, seal};
use crate::store::Addresses;

/// How many messages can wait for a node or a connection. Further ones are lost.
const QUEUE: usize = 4_096;
/// The longest message, in bytes.
const FRAME_MAX: u32 = 1 << 28;
/// The longest message of a handshake, in bytes: the names and addresses of a cluster.
const GREETING_MAX: u32 = 1 << 16;
/// The pause before a lost connection is opened again. It doubles, up to [`PATIENCE`], while the other side refuses
/// this process.
const RETRY: Duration = Duration::from_millis(100);
const COMPLAINTS: usize = 1_000;

/// What every process of a cluster knows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Deployment {
    /// The store and its options.
    pub config: ClusterConfig,
    /// The addresses of the servers.
    pub addresses: Addresses,
}

/// A [`Deployment`] as a server tells it to those that connect.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EncodedDeployment {
    /// The store and its options.
    pub config: EncodedConfig,
    /// The addresses of the servers.
    pub addresses: Addresses,
}

impl From<&Deployment> for EncodedDeployment {
    fn from(Deployment { config, addresses }: &Deployment) -> Self {
        Self { config: config.into(), addresses: addresses.clone() }
    }
}

#[derive(Serialize, Deserialize)]
enum Frame {
    /// The first frame of the side that has opened the connection, with the nodes of its process.
    Hello(Vec<NodeId>),
    /// The reply to it, also with the nodes of the process.
    Welcome(Box<EncodedDeployment>, Vec<NodeId>),
    Envelope {
        from: NodeId,
        to: NodeId,
        message: Message,
    },
    /// An order to change links.
    Fault(Fault),
}

/// A change to the links of a process, for tests.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Fault {
    /// From now on, messages from the first node to the second are lost.
    Cut(NodeId, NodeId),
    /// All links work again.
    HealAll,
}

/// Frames to send on a connection. None: the connection is lost.
type Queue = SyncSender<Option<Frame>>;

/// Both ends of a node's inbox.
pub type Inbox = (SyncSender<Envelope>, Receiver<Envelope>);

/// The network as a process sees it.
pub struct Network {
    cluster: Deployment,
    secret: Option<Secret>,
    takes_faults: bool,
    here: BTreeMap<NodeId, SyncSender<Envelope>>,
    /// The connections to the nodes of other processes.
    there: RwLock<BTreeMap<NodeId, Arc<Queue>>>,
    cuts: RwLock<BTreeSet<(NodeId, NodeId)>>,
    complaints: Complaints,
    /// For each address, whether the first attempt to connect has succeeded.
    found: Mutex<BTreeMap<String, bool>>,
    has_found: Condvar,
}

impl Network {
    /// Creates the network of a process with these nodes, and opens connections to all servers. Returns it with the
    /// nodes' inboxes. `takes_faults`: whether other processes may cut links here, for tests.
    pub fn join(
        cluster: Deployment,
        nodes: impl IntoIterator<Item = NodeId>,
        secret: Option<Secret>,
        takes_faults: bool,
    ) -> (Arc<Self>, Vec<Inbox>) {
        let (mut here, mut inboxes) = (BTreeMap::new(), Vec::new());
        for node in nodes {
            let (sender, inbox) = sync_channel(QUEUE);
            here.insert(node, sender.clone());
            inboxes.push((sender, inbox));
        }
        let mut by_address: BTreeMap<String, Vec<NodeId>> = BTreeMap::new();
        for (node, address) in cluster.addresses.iter().filter(|(node, _)| !here.contains_key(node)) {
            by_address.entry(address.clone()).or_default().push(*node);
        }
        let network = Arc::new(Self {
            cluster,
            secret,
            takes_faults,
            here,
            there: RwLock::default(),
            cuts: RwLock::default(),
            complaints: Complaints::default(),
            found: Mutex::default(),
            has_found: Condvar::new(),
        });
        for (address, nodes) in by_address {
            let (queue, frames) = sync_channel(QUEUE);
            let queue = Arc::new(queue);
            write(&network.there).extend(nodes.iter().map(|node| (*node, queue.clone())));
            let network = network.clone();
            thread::spawn(move || network.keep_connected(&address, &nodes, &queue, &frames));
        }
        (network, inboxes)
    }

    /// Waits until the first attempt to connect to each address has ended, but not longer than this. Returns the nodes
    /// that can be reached.
    pub fn reachable(&self, patience: Duration) -> BTreeSet<NodeId> {
        let all: BTreeSet<&String> = self.cluster.addresses.values().collect();
        let found = self.found.lock().unwrap_or_else(PoisonError::into_inner);
        let waited = self.has_found.wait_timeout_while(found, patience, |found| found.len() < all.len());
        let (found, _) = waited.unwrap_or_else(PoisonError::into_inner);
        let reached = self.cluster.addresses.iter().filter(|(_, address)| found.get(*address) == Some(&true));
        reached.map(|(node, _)| *node).collect()
    }

    /// Accepts connections at an address, on threads of their own.
    pub fn listen(self: &Arc<Self>, address: &str) -> io::Result<()> {
        let began = Instant::now();
        let listener = loop {
            match TcpListener::bind(address) {
                // A process that was killed may need a moment to end.
                Err(why) if why.kind() == io::ErrorKind::AddrInUse && began.elapsed() < PATIENCE => {
                    thread::sleep(RETRY);
                }
                end => break end?,
            }
        };
        let (network, mut admission) = (self.clone(), Admission::default());
        thread::spawn(move || {
            loop {
                match listener.accept() {
                    Ok((stream, from)) => {
                        let from = format!("connection from {}", from.ip());
                        if let Err(why) = network.serve(stream, &from, &mut admission) {
                            network.complaints.print(&from, &why);
                        }
                    }
                    // There may be too many open files, and the connection stays in the queue.
                    Err(_) => thread::sleep(RETRY),
                }
            }
        });
        Ok(())
    }

    fn serve(self: &Arc<Self>, stream: TcpStream, from: &str, admission: &mut Admission) -> io::Result<()> {
        let connection = Connection::new(stream)?;
        admission.admit(&connection)?;
        let (network, from) = (self.clone(), from.to_owned());
        let serve = move || {
            if let Err(why) = network.accept(&connection, &from)
                && why.kind() != io::ErrorKind::UnexpectedEof
            {
                network.complaints.print(&from, &why);
            }
            connection.hang_up();
        };
        thread::Builder::new().spawn(serve).map(drop)
    }

    fn accept(self: &Arc<Self>, connection: &Connection, from: &str) -> io::Result<()> {
        let (mut incoming, mut outgoing) = seal(connection, self.secret.as_ref(), Side::Accepts)?;
        let Frame::Hello(nodes) = read_frame(&mut incoming, GREETING_MAX)? else { return Err(unexpected()) };
        let here = self.here.keys().copied().collect();
        write_frame(&mut outgoing, &Frame::Welcome(Box::new((&self.cluster).into()), here))?;
        outgoing.flush()?;
        connection.establish()?;
        self.complaints.forget(from);

        let clients: Vec<NodeId> = nodes.into_iter().filter(|node| !self.cluster.config.is_server(*node)).collect();
        if clients.is_empty() {
            return self.read(&mut incoming);
        }
        let (queue, frames) = sync_channel(QUEUE);
        let (queue, network) = (Arc::new(queue), self.clone());
        thread::Builder::new().spawn(move || network.write_frames(outgoing, &frames))?;
        write(&self.there).extend(clients.into_iter().map(|client| (client, queue.clone())));
        let end = self.read(&mut incoming);
        // The client may have opened another connection meanwhile.
        write(&self.there).retain(|_, other| !Arc::ptr_eq(other, &queue));
        end
    }

    /// Opens a connection to an address whenever there is none, and sends what is in the queue.
    fn keep_connected(
        self: &Arc<Self>,
        address: &str,
        nodes: &[NodeId],
        queue: &Queue,
        frames: &Receiver<Option<Frame>>,
    ) {
        let (name, mut pause) = (format!("connection to {address}"), RETRY);
        loop {
            let opened = self.open(address, nodes);
            self.found
                .lock()
                .unwrap_or_else(PoisonError::into_inner)
                .entry(address.to_owned())
                .or_insert(opened.is_ok());
            self.has_found.notify_all();
            let end = opened.and_then(|(connection, mut incoming, outgoing)| {
                self.complaints.forget(&name);
                pause = RETRY;
                thread::scope(|scope| {
                    let reader = thread::Builder::new().spawn_scoped(scope, || {
                        let end = self.read(&mut incoming);
                        // If the queue is full, the next write fails, because the connection is gone.
                        let _ = queue.try_send(None);
                        end
                    })?;
                    let end = self.write_frames(outgoing, frames);
                    connection.hang_up();
                    // If the reader has stopped, the writer ends without an error.
                    end.and(match reader.join() {
                        Ok(Err(why)) if why.kind() != io::ErrorKind::UnexpectedEof => Err(why),
                        _ => Ok(()),
                    })
                })
            });
            if let Err(why) = end {
                // Only servers print this. A client asks another server instead, and reports to its user if none
                // replies.
                if self.here.keys().any(|node| self.cluster.config.is_server(*node)) {
                    self.complaints.print(&name, &why);
                }
                // `Other`: not an error of the system. The other side refuses this process, probably until a person
                // changes its options.
                pause = if why.kind() == io::ErrorKind::Other { PATIENCE.min(pause * 2) } else { RETRY };
            }
            thread::sleep(pause);
            // What has waited for a connection is out of date.
            frames.try_iter().for_each(drop);
        }
    }

    fn open(&self, address: &str, nodes: &[NodeId]) -> io::Result<(Connection, Incoming, Outgoing)> {
        let here = self.here.keys().copied().collect();
        let (connection, incoming, outgoing, cluster, there) = open(address, self.secret.as_ref(), here)?;
        if cluster.config != EncodedConfig::from(&self.cluster.config) {
            return Err(io::Error::other("it runs a different store: start all nodes with the same STORE and options"));
        }
        if !nodes.iter().all(|node| there.contains(node)) {
            return Err(io::Error::other("it doesn't run the nodes in --peers: start all nodes with the same --peers"));
        }
        Ok((connection, incoming, outgoing))
    }

    fn write_frames(&self, mut outgoing: Outgoing, frames: &Receiver<Option<Frame>>) -> io::Result<()> {
        while let Ok(Some(first)) = frames.recv() {
            self.write_or_lose(&mut outgoing, &first)?;
            for frame in frames.try_iter() {
                let Some(frame) = frame else { return Ok(()) };
                self.write_or_lose(&mut outgoing, &frame)?;
            }
            outgoing.flush()?;
        }
        Ok(())
    }

    /// Writes a frame. A message that is too long is lost, so that the connection can carry the others.
    fn write_or_lose(&self, outgoing: &mut Outgoing, frame: &Frame) -> io::Result<()> {
        match (write_frame(outgoing, frame), frame) {
            (Err(why), Frame::Envelope { message, .. }) if why.kind() == io::ErrorKind::FileTooLarge => {
                self.complaints.print(&message.kind(), &why);
                Ok(())
            }
            (end, _) => end,
        }
    }

    /// Delivers what arrives on a connection, until it ends.
    fn read(&self, incoming: &mut Incoming) -> io::Result<()> {
        loop {
            match read_frame(incoming, FRAME_MAX)? {
                // `OUTSIDE` is the user of this process, so no other process may send in its name.
                Frame::Envelope { from: NodeId::OUTSIDE, .. } | Frame::Hello(_) | Frame::Welcome(..) => {
                    return Err(unexpected());
                }
                Frame::Envelope { from, to, message } => self.deliver(from, to, message),
                Frame::Fault(fault) if self.takes_faults => match fault {
                    Fault::Cut(from, to) => drop(write(&self.cuts).insert((from, to))),
                    Fault::HealAll => write(&self.cuts).clear(),
                },
                Frame::Fault(_) => return Err(io::Error::other("to cut links, start `kvs serve` with --allow-faults")),
            }
        }
    }

    fn deliver(&self, from: NodeId, to: NodeId, message: Message) {
        let Some(inbox) = self.here.get(&to) else { return };
        if !self.cuts.read().unwrap_or_else(PoisonError::into_inner).contains(&(from, to)) {
            // Lost if the node can't keep up.
            let _ = inbox.try_send(Envelope { from, message });
        }
    }
}

impl Transport for Network {
    fn send(&self, from: NodeId, to: NodeId, message: Message) {
        if self.here.contains_key(&to) {
            self.deliver(from, to, message);
        } else if let Some(queue) = self.there.read().unwrap_or_else(PoisonError::into_inner).get(&to) {
            // Lost if the connection can't keep up.
            let _ = queue.try_send(Some(Frame::Envelope { from, to, message }));
        }
    }
}

/// Asks a server about its cluster. Also returns the nodes of its process.
pub fn ask(address: &str, secret: Option<&Secret>) -> io::Result<(EncodedDeployment, Vec<NodeId>)> {
    open(address, secret, Vec::new()).map(|(_, _, _, cluster, nodes)| (cluster, nodes))
}

/// Changes the links of the process at an address, which must have been started with `--allow-faults`.
pub fn inflict(address: &str, secret: Option<&Secret>, faults: &[Fault]) -> io::Result<()> {
    let (_, _, mut outgoing, ..) = open(address, secret, Vec::new())?;
    faults.iter().try_for_each(|fault| write_frame(&mut outgoing, &Frame::Fault(*fault)))?;
    outgoing.flush()
}

type Opened = (Connection, Incoming, Outgoing, EncodedDeployment, Vec<NodeId>);

fn open(address: &str, secret: Option<&Secret>, nodes: Vec<NodeId>) -> io::Result<Opened> {
    let mut last = io::Error::other("this host name has no IP address");
    for address in address.to_socket_addrs()? {
        match TcpStream::connect_timeout(&address, PATIENCE) {
            Err(why) => last = why,
            Ok(stream) => {
                return greet(stream, secret, nodes).map_err(|why| match why.kind() {
                    io::ErrorKind::UnexpectedEof => io::Error::other(match secret {
                        Some(_) => "it closed the connection: both sides need the same --secret",
                        None => "it closed the connection: add its --secret",
                    }),
                    io::ErrorKind::TimedOut => {
                        let seconds = PATIENCE.as_secs();
                        let why = format!("it accepted the connection, but didn't reply within {seconds} seconds");
                        io::Error::new(io::ErrorKind::TimedOut, why)
                    }
                    _ => why,
                });
            }
        }
    }
    Err(last)
}

fn greet(stream: TcpStream, secret: Option<&Secret>, nodes: Vec<NodeId>) -> io::Result<Opened> {
    let connection = Connection::new(stream)?;
    let (mut incoming, mut outgoing) = seal(&connection, secret, Side::Opens)?;
    write_frame(&mut outgoing, &Frame::Hello(nodes))?;
    outgoing.flush()?;
    let Frame::Welcome(cluster, there) = read_frame(&mut incoming, GREETING_MAX)? else { return Err(unexpected()) };
    connection.establish()?;
    Ok((connection, incoming, outgoing, *cluster, there))
}

fn unexpected() -> io::Error {
    io::Error::other("unexpected message: both sides must run the same version of kvs, with the same stores")
}

fn write_frame(outgoing: &mut impl Write, frame: &Frame) -> io::Result<()> {
    let bytes = postcard::to_allocvec(frame).map_err(io::Error::other)?;
    let Some(length) = u32::try_from(bytes.len()).ok().filter(|length| *length <= FRAME_MAX) else {
        let why = format!("longer than {} MiB, so it can't be sent: keep less data in this store", FRAME_MAX >> 20);
        return Err(io::Error::new(io::ErrorKind::FileTooLarge, why));
    };
    outgoing.write_all(&length.to_le_bytes())?;
    outgoing.write_all(&bytes)
}

/// Reads a frame. Fails if it is longer than `max`, before it takes memory for it.
fn read_frame(incoming: &mut impl Read, max: u32) -> io::Result<Frame> {
    let mut length = [0; 4];
    incoming.read_exact(&mut length)?;
    let length = u32::from_le_bytes(length);
    if length > max {
        return Err(unexpected());
    }
    let mut bytes = Vec::new();
    // The length may be wrong, so no memory is reserved for it.
    incoming.take(length.into()).read_to_end(&mut bytes)?;
    postcard::from_bytes(&bytes).map_err(|_| unexpected())
}

fn write<T>(lock: &RwLock<T>) -> RwLockWriteGuard<'_, T> {
    lock.write().unwrap_or_else(PoisonError::into_inner)
}

/// Prints each error of a connection once, until the connection succeeds.
#[derive(Default)]
struct Complaints(Mutex<BTreeMap<String, String>>);

impl Complaints {
    fn print(&self, subject: &str, why: &io::Error) {
        let (mut printed, why) = (self.lock(), why.to_string());
        let is_new = printed.get(subject) != Some(&why);
        // Otherwise, strangers with many addresses could fill the log.
        if is_new && (printed.len() < COMPLAINTS || printed.contains_key(subject)) {
            log(format_args!("{subject}: {why}"));
            printed.insert(subject.to_owned(), why);
        }
    }

    fn forget(&self, subject: &str) {
        self.lock().remove(subject);
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<String, String>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
