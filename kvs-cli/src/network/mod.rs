//! Carries messages between processes over TCP.
//!
//! Each process opens one connection to every server address, and sends its messages there. Clients have no address,
//! so they receive their replies on the connections that they opened. Messages are lost if a connection breaks or its
//! queue is full; it is up to the store's protocol to resend them.
//!
//! [`TcpNetwork`] routes the messages and runs the threads of each connection. `wire` defines the frames and the
//! handshake, and `error_log` keeps repeated errors out of the log.

mod error_log;
mod wire;

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::sync::{Arc, Condvar, Mutex, OnceLock, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};
use std::thread;
use std::time::{Duration, Instant};

use kvs_process::message::Message;
use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, EncodedConfig};

use self::error_log::ErrorLog;
pub(crate) use self::wire::Addresses;
use self::wire::{
    FRAME_BYTES_MAX, Frame, HANDSHAKE_BYTES_MAX, PeerConnection, protocol_error, read_frame, write_frame,
};
pub use self::wire::{LinkFault, PeerInfo, PeerState, inject_faults, query_peer};
use crate::connection::{ConnectionLimiter, PEER_TIMEOUT, TcpConnection};
use crate::data_folder::MemberIds;
use crate::encryption::{HandshakeRole, Incoming, Outgoing, secure};
use crate::host::{Inbox, InboxMessage, Transport};
use crate::lineage::Lineages;
use crate::secret::Secret;
use crate::witness::Witness;

/// How many frames can wait to be sent on a connection. Further frames are dropped.
const QUEUE_CAPACITY: usize = 4_096;
/// The pause before a failed attempt to connect, bind or accept is repeated.
const RETRY_DELAY: Duration = Duration::from_millis(100);

/// Describes a cluster of real processes: which store it runs, and where its servers are.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Deployment {
    /// The store and its options.
    pub config: ClusterConfig,
    /// The addresses of the servers.
    pub addresses: Addresses,
}

/// Whether other processes may cut links in this process, which is useful in tests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FaultInjection {
    /// Each incoming [`LinkFault`] is applied.
    Allowed,
    /// A connection that sends a [`LinkFault`] is closed.
    Refused,
}

/// An item in the queue of the thread that writes to a connection.
enum WriterCommand {
    Send(Frame),
    /// Tells the writing thread to stop, because the reading thread has lost the connection.
    Stop,
}

type WriterQueue = SyncSender<WriterCommand>;

/// Routes the messages of this process's nodes, both among themselves and to other processes.
pub struct TcpNetwork {
    cluster: Deployment,
    state: RwLock<PeerState>,
    secret: Secret,
    fault_injection: FaultInjection,
    /// Decides which processes are safe to talk to. Clients and single servers have none.
    witness: OnceLock<Arc<Witness>>,
    /// The inboxes of the nodes in this process.
    local_nodes: BTreeMap<NodeId, SyncSender<InboxMessage>>,
    /// The connections to the nodes of other processes.
    remote_nodes: RwLock<BTreeMap<NodeId, Arc<WriterQueue>>>,
    /// The links that are cut, as (sender, receiver). Their messages are dropped on arrival.
    cuts: RwLock<BTreeSet<(NodeId, NodeId)>>,
    error_log: ErrorLog,
    /// For each address, whether the first attempt to connect has succeeded.
    first_attempts: Mutex<BTreeMap<String, bool>>,
    /// Wakes the threads that wait for new entries in `first_attempts`.
    attempt_finished: Condvar,
}

impl TcpNetwork {
    /// Creates the network of a process that runs `nodes`. Also returns an inbox for each of the nodes, in the same
    /// order. Messages to other processes are lost until it [joins](Self::join) a cluster.
    pub fn new(
        cluster: Deployment,
        nodes: impl IntoIterator<Item = NodeId>,
        secret: Secret,
        fault_injection: FaultInjection,
    ) -> (Arc<Self>, Vec<Inbox>) {
        let mut local_nodes = BTreeMap::new();
        let mut inboxes = Vec::new();
        for node in nodes {
            let inbox = Inbox::default();
            local_nodes.insert(node, inbox.sender.clone());
            inboxes.push(inbox);
        }

        let network = Arc::new(Self {
            cluster,
            state: RwLock::new(PeerState::Bootstrapping(MemberIds::new())),
            secret,
            fault_injection,
            witness: OnceLock::new(),
            local_nodes,
            remote_nodes: RwLock::default(),
            cuts: RwLock::default(),
            error_log: ErrorLog::default(),
            first_attempts: Mutex::default(),
            attempt_finished: Condvar::new(),
        });
        (network, inboxes)
    }

    /// Starts connecting to the other servers of the cluster that `state` names. Call it only once.
    pub fn join(self: &Arc<Self>, state: PeerState) {
        self.set_state(state);
        for (address, nodes) in self.remote_processes() {
            let (queue, commands) = sync_channel(QUEUE_CAPACITY);
            let queue = Arc::new(queue);
            write_lock(&self.remote_nodes).extend(nodes.iter().map(|node| (*node, queue.clone())));
            let network = self.clone();
            thread::spawn(move || network.keep_connected(&address, &nodes, &queue, &commands));
        }
    }

    /// Lets `witness` learn what the other processes have seen. Call it only once, before [`join`](Self::join).
    pub(crate) fn set_witness(&self, witness: Arc<Witness>) {
        self.witness.get_or_init(|| witness);
    }

    /// Sends lineages to each other server process, ahead of all later messages.
    pub(crate) fn announce(&self, lineages: &Lineages) {
        let mut addresses = BTreeSet::new();
        let queues = read_lock(&self.remote_nodes);
        for (node, address) in &self.cluster.addresses {
            if let Some(queue) = queues.get(node)
                && addresses.insert(address)
            {
                // If the connection can't keep up, a later announcement makes up for this one.
                let _ = queue.try_send(WriterCommand::Send(Frame::Seen(lineages.clone())));
            }
        }
    }

    fn learn(&self, lineages: &Lineages) -> io::Result<()> {
        self.witness.get().map_or(Ok(()), |witness| witness.learn(lineages))
    }

    /// Sets what this process tells others in the handshake.
    pub(crate) fn set_state(&self, state: PeerState) {
        *write_lock(&self.state) = state;
    }

    /// Asks each other server process for its state, and yields that with its address. If a process is down or was
    /// started with other settings, logs why, and yields no state.
    pub(crate) fn peer_states(&self) -> impl Iterator<Item = (String, Option<PeerState>)> {
        self.remote_processes()
            .into_iter()
            .map(|(address, nodes)| match self.connect(&address, &nodes) {
                Ok(peer) => (address, Some(peer.info.state)),
                Err(why) => {
                    self.error_log.print(&format!("connection to {address}"), &why);
                    (address, None)
                }
            })
    }

    /// Returns the servers of other processes, by address.
    fn remote_processes(&self) -> BTreeMap<String, Vec<NodeId>> {
        let mut by_address: BTreeMap<String, Vec<NodeId>> = BTreeMap::new();
        for (node, address) in &self.cluster.addresses {
            if !self.local_nodes.contains_key(node) {
                by_address.entry(address.clone()).or_default().push(*node);
            }
        }
        by_address
    }

    /// Returns the servers that were reached at the first attempt to connect. Waits up to `timeout` for attempts that
    /// are still in progress.
    pub fn reachable(&self, timeout: Duration) -> BTreeSet<NodeId> {
        let addresses: BTreeSet<&String> = self.cluster.addresses.values().collect();
        let attempts = self.first_attempts.lock().unwrap_or_else(PoisonError::into_inner);
        let (attempts, _) = self
            .attempt_finished
            .wait_timeout_while(attempts, timeout, |attempts| attempts.len() < addresses.len())
            .unwrap_or_else(PoisonError::into_inner);

        self.cluster
            .addresses
            .iter()
            .filter(|(_, address)| attempts.get(*address) == Some(&true))
            .map(|(node, _)| *node)
            .collect()
    }

    /// Binds to `address`, and accepts connections in the background. Each connection gets its own thread.
    pub fn listen(self: &Arc<Self>, address: &str) -> io::Result<()> {
        let listener = bind_with_retries(address)?;
        let network = self.clone();
        let mut limiter = ConnectionLimiter::default();
        thread::spawn(move || {
            loop {
                let Ok((stream, from)) = listener.accept() else {
                    // If we are out of file descriptors, the connection stays pending, so retrying at once would spin.
                    thread::sleep(RETRY_DELAY);
                    continue;
                };
                let name = format!("connection from {}", from.ip());
                if let Err(why) = network.spawn_handler(stream, &name, &mut limiter) {
                    network.error_log.print(&name, &why);
                }
            }
        });
        Ok(())
    }

    /// Starts the thread that serves an incoming connection. `name` identifies the connection in the log.
    fn spawn_handler(
        self: &Arc<Self>,
        stream: TcpStream,
        name: &str,
        limiter: &mut ConnectionLimiter,
    ) -> io::Result<()> {
        let connection = TcpConnection::new(stream)?;
        limiter.admit(&connection)?;

        let network = self.clone();
        let name = name.to_owned();
        thread::Builder::new().spawn(move || {
            if let Err(why) = network.run_incoming(&connection, &name)
                && why.kind() != io::ErrorKind::UnexpectedEof
            {
                network.error_log.print(&name, &why);
            }
            connection.shut_down();
        })?;
        Ok(())
    }

    /// Answers the handshake of an incoming connection, and then serves it until it ends.
    fn run_incoming(self: &Arc<Self>, connection: &TcpConnection, name: &str) -> io::Result<()> {
        let (mut incoming, mut outgoing) = secure(connection, &self.secret, HandshakeRole::Responder)?;
        let Frame::Hello(nodes) = read_frame(&mut incoming, HANDSHAKE_BYTES_MAX)? else {
            return Err(protocol_error());
        };
        let info = PeerInfo {
            config: EncodedConfig::from(&self.cluster.config),
            addresses: self.cluster.addresses.clone(),
            nodes: self.local_nodes.keys().copied().collect(),
            state: read_lock(&self.state).clone(),
        };
        let seen = self.witness.get().map(|witness| witness.seen()).unwrap_or_default();
        write_frame(&mut outgoing, &Frame::Welcome(Box::new(info), seen))?;
        outgoing.flush()?;
        connection.establish()?;
        self.error_log.forget(name);

        let clients: Vec<NodeId> = nodes
            .into_iter()
            .filter(|node| !self.cluster.config.is_server(*node))
            .collect();
        if clients.is_empty() {
            return self.read_frames(&mut incoming);
        }

        // Clients have no address that we could connect to, so their replies go back over this connection.
        let (queue, commands) = sync_channel(QUEUE_CAPACITY);
        let queue = Arc::new(queue);
        let network = self.clone();
        thread::Builder::new().spawn(move || network.write_frames(outgoing, &commands))?;
        write_lock(&self.remote_nodes).extend(clients.into_iter().map(|client| (client, queue.clone())));
        let result = self.read_frames(&mut incoming);
        // Remove only the routes that still use this connection. A client may have reconnected in the meantime, and its
        // new route has to stay.
        write_lock(&self.remote_nodes).retain(|_, other| !Arc::ptr_eq(other, &queue));
        result
    }

    /// Sends the queued frames to the process at `address`, and reconnects whenever necessary. Never returns.
    fn keep_connected(
        self: &Arc<Self>,
        address: &str,
        nodes: &[NodeId],
        queue: &WriterQueue,
        commands: &Receiver<WriterCommand>,
    ) {
        let name = format!("connection to {address}");
        let mut pause = RETRY_DELAY;
        loop {
            let attempt = self.connect_to_member(address, nodes);
            self.record_attempt(address, attempt.is_ok());
            if attempt.is_ok() {
                self.error_log.forget(&name);
                pause = RETRY_DELAY;
            }

            let result = attempt.and_then(|peer| self.run_outgoing(peer, queue, commands));
            if let Err(why) = result {
                // Only a server process logs the error. A client just tries another server, and tells its user if none
                // replies.
                if self.local_nodes.keys().any(|node| self.cluster.config.is_server(*node)) {
                    self.error_log.print(&name, &why);
                }
                // Errors of kind `Other` come from our own checks, such as for a wrong secret. They are likely to last
                // until an operator steps in, so back off.
                pause = if why.kind() == io::ErrorKind::Other {
                    PEER_TIMEOUT.min(pause * 2)
                } else {
                    RETRY_DELAY
                };
            }

            thread::sleep(pause);
            // The frames that piled up while we were disconnected are stale.
            commands.try_iter().for_each(drop);
        }
    }

    /// Records the result of a connection attempt for [`reachable`](Self::reachable). Only the first attempt for each
    /// address is kept.
    fn record_attempt(&self, address: &str, has_succeeded: bool) {
        self.first_attempts
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .entry(address.to_owned())
            .or_insert(has_succeeded);
        self.attempt_finished.notify_all();
    }

    /// Like [`connect`](Self::connect), but also checks that the process has joined the cluster. The two sides then
    /// compare what they have seen of the members' folders.
    fn connect_to_member(&self, address: &str, nodes: &[NodeId]) -> io::Result<PeerConnection> {
        let mut peer = self.connect(address, nodes)?;
        peer.info.state.check_running()?;
        if let Some(witness) = self.witness.get() {
            // Speak first, so that a process on an older copy learns of it even if we hang up.
            write_frame(&mut peer.outgoing, &Frame::Seen(witness.seen()))?;
            peer.outgoing.flush()?;
            witness.learn(&peer.seen)?;
        }
        Ok(peer)
    }

    /// Connects to a process, and checks that it is in no other cluster, runs our store and the given `nodes`, and
    /// knows our address.
    fn connect(&self, address: &str, nodes: &[NodeId]) -> io::Result<PeerConnection> {
        let local_nodes = self.local_nodes.keys().copied().collect();
        let peer = wire::connect(address, &self.secret, local_nodes)?;
        // This comes first, because the advice below would make things worse for a process of another cluster.
        if let PeerState::Running(ours) = &*read_lock(&self.state)
            && let PeerState::Running(theirs) = &peer.info.state
            && ours != theirs
        {
            return Err(io::Error::other(
                "it belongs to another cluster: check --peers and --data on both sides",
            ));
        }
        if peer.info.config != EncodedConfig::from(&self.cluster.config) {
            return Err(io::Error::other(
                "it runs another store or other options: start all nodes with the same ones. First copy out any data \
                 that is only in memory, because a restart loses it",
            ));
        }
        if !nodes.iter().all(|node| peer.info.nodes.contains(node)) {
            return Err(io::Error::other(
                "it doesn't run the nodes in --peers: start all nodes with the same --peers",
            ));
        }
        // Otherwise, a second process could speak for our nodes, from a copy of their files.
        let knows_address = |node| peer.info.addresses.get(node) == self.cluster.addresses.get(node);
        if !self.local_nodes.keys().all(knows_address) {
            return Err(io::Error::other(
                "it has another address for this process: start all nodes with the same --peers",
            ));
        }
        Ok(peer)
    }

    /// Writes to an outgoing connection on this thread and reads from it on another, until either direction ends.
    fn run_outgoing(
        &self,
        peer: PeerConnection,
        queue: &WriterQueue,
        commands: &Receiver<WriterCommand>,
    ) -> io::Result<()> {
        let PeerConnection {
            connection,
            mut incoming,
            outgoing,
            ..
        } = peer;
        thread::scope(|scope| {
            let reader = thread::Builder::new().spawn_scoped(scope, || {
                let result = self.read_frames(&mut incoming);
                // Tell the writer to stop. If the queue is full, it will notice the lost connection at its next write.
                let _ = queue.try_send(WriterCommand::Stop);
                result
            })?;
            let write_result = self.write_frames(outgoing, commands);
            connection.shut_down();

            let read_result = match reader.join() {
                Ok(Err(why)) if why.kind() != io::ErrorKind::UnexpectedEof => Err(why),
                _ => Ok(()),
            };
            write_result.and(read_result)
        })
    }

    /// Writes queued frames until the connection is lost, and flushes whenever the queue runs empty.
    fn write_frames(&self, mut outgoing: Outgoing, commands: &Receiver<WriterCommand>) -> io::Result<()> {
        while let Ok(WriterCommand::Send(first)) = commands.recv() {
            self.write_or_drop(&mut outgoing, &first)?;
            for command in commands.try_iter() {
                let WriterCommand::Send(frame) = command else {
                    return Ok(());
                };
                self.write_or_drop(&mut outgoing, &frame)?;
            }
            outgoing.flush()?;
        }
        Ok(())
    }

    /// Writes a frame. An oversized message is logged and dropped, so that the connection stays up for other messages.
    fn write_or_drop(&self, outgoing: &mut Outgoing, frame: &Frame) -> io::Result<()> {
        match (write_frame(outgoing, frame), frame) {
            (Err(why), Frame::Envelope { message, .. }) if why.kind() == io::ErrorKind::FileTooLarge => {
                self.error_log.print(&message.kind(), &why);
                Ok(())
            }
            (result, _) => result,
        }
    }

    /// Delivers what arrives on a connection, until it ends.
    fn read_frames(&self, incoming: &mut Incoming) -> io::Result<()> {
        loop {
            match read_frame(incoming, FRAME_BYTES_MAX)? {
                // `NodeId::OUTSIDE` stands for this process's own user, so reject any message from the network that
                // claims to come from it.
                Frame::Envelope {
                    from: NodeId::OUTSIDE, ..
                }
                | Frame::Hello(_)
                | Frame::Welcome(..) => {
                    return Err(protocol_error());
                }
                Frame::Envelope { from, to, message } => self.deliver(from, to, message),
                Frame::Fault(fault) => self.apply_fault(fault)?,
                Frame::Seen(lineages) => self.learn(&lineages)?,
            }
        }
    }

    fn apply_fault(&self, fault: LinkFault) -> io::Result<()> {
        if self.fault_injection == FaultInjection::Refused {
            return Err(io::Error::other("to cut links, start `kvs serve` with --allow-faults"));
        }
        match fault {
            LinkFault::Cut(from, to) => {
                write_lock(&self.cuts).insert((from, to));
            }
            LinkFault::HealAll => write_lock(&self.cuts).clear(),
        }
        Ok(())
    }

    /// Puts a message into the inbox of a local node. Drops it if the node isn't here, or if the link is cut.
    fn deliver(&self, from: NodeId, to: NodeId, message: Message) {
        let Some(inbox) = self.local_nodes.get(&to) else { return };
        if !read_lock(&self.cuts).contains(&(from, to)) {
            // The message is dropped if the node can't keep up.
            let _ = inbox.try_send(InboxMessage { from, message });
        }
    }
}

impl Transport for TcpNetwork {
    fn send(&self, from: NodeId, to: NodeId, message: Message) {
        if self.local_nodes.contains_key(&to) {
            self.deliver(from, to, message);
        } else if let Some(queue) = read_lock(&self.remote_nodes).get(&to) {
            // The message is dropped if the connection can't keep up.
            let _ = queue.try_send(WriterCommand::Send(Frame::Envelope { from, to, message }));
        }
    }
}

/// Binds to an address. Retries for a while if it is in use, because a process that was just killed may still hold it.
fn bind_with_retries(address: &str) -> io::Result<TcpListener> {
    let began = Instant::now();
    loop {
        match TcpListener::bind(address) {
            Err(why) if why.kind() == io::ErrorKind::AddrInUse && began.elapsed() < PEER_TIMEOUT => {
                thread::sleep(RETRY_DELAY);
            }
            result => return result,
        }
    }
}

fn read_lock<T>(lock: &RwLock<T>) -> RwLockReadGuard<'_, T> {
    lock.read().unwrap_or_else(PoisonError::into_inner)
}

fn write_lock<T>(lock: &RwLock<T>) -> RwLockWriteGuard<'_, T> {
    lock.write().unwrap_or_else(PoisonError::into_inner)
}
