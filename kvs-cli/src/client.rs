//! Clients for a cluster of real processes.
//!
//! Each client runs the simulator's [`ClientNode`](kvs_process::client::ClientNode) on its own thread, so it routes
//! and retries requests just as in a simulation. The caller talks to that node through messages from and to
//! [`NodeId::OUTSIDE`]. Start with [`connect`].

use std::sync::Arc;
use std::sync::mpsc::{Receiver, SyncSender, channel, sync_channel};
use std::time::{Duration, Instant};
use std::{io, thread};

use kvs_process::message::{Call, Message};
use kvs_process::model::{KVSOperation, Outcome};
use kvs_process::process::NodeId;
use kvs_process::store::{Catalog, ClusterConfig, Node};

use crate::host::{Inbox, InboxMessage, NodeHost, Transport};
use crate::network::{Deployment, FaultInjection, PeerInfo, TcpNetwork};
use crate::secret::Secret;
use crate::{Error, Result, error, network, random_u32};

/// The prefix of the keys of all random requests, so that they leave the keys of users alone.
pub(crate) const LOAD_PREFIX: &str = "kvs-load/";
/// The lowest node ID of a client. Servers are numbered from 0, so they stay well below it.
const CLIENT_ID_MIN: u32 = 1 << 16;
/// How long to wait for the replies of the other addresses, once one server has replied.
const REPLY_GRACE: Duration = Duration::from_millis(500);

/// A client of a cluster. It runs one operation after the other.
pub struct BlockingClient {
    inbox: SyncSender<InboxMessage>,
    outcomes: Receiver<Outcome>,
}

/// Called with [`Message::Called`] before a client sends a request, and with [`Message::Returned`] when the response
/// has arrived or the client has given up.
pub type HistoryHook = Arc<dyn Fn(NodeId, &Message) + Send + Sync>;

impl BlockingClient {
    /// Runs an operation, and returns its outcome when it is known or the client has given up.
    pub fn call(&self, op: KVSOperation) -> Outcome {
        let message = Message::Invoke(Arc::new(Call { op, to: None }));
        let sent = self.inbox.send(InboxMessage {
            from: NodeId::OUTSIDE,
            message,
        });
        match sent {
            Ok(()) => self.outcomes.recv().unwrap_or(Outcome::Maybe),
            Err(_) => Outcome::Maybe,
        }
    }

    /// Starts background traffic by sending the client the message `start`, which makes it generate random requests.
    /// Dropping the returned guard sends `stop`.
    pub fn start_traffic(self, start: Message, stop: Message) -> TrafficGuard {
        let guard = TrafficGuard {
            inbox: self.inbox,
            stop: Some(stop),
        };
        guard.send(start);
        guard
    }

    /// Runs a client node on a thread of its own. It reaches the servers through `transport`.
    pub(crate) fn start(
        id: NodeId,
        node: Node,
        inbox: Inbox,
        transport: Arc<dyn Transport>,
        history_hook: HistoryHook,
    ) -> Self {
        let (outcome_sender, outcomes) = sync_channel(1);
        let client_transport = Arc::new(ClientTransport {
            transport,
            history_hook,
            outcome_sender,
        });
        let Inbox { sender, receiver } = inbox;
        // The result can be ignored: a host fails only on storage faults, and a client has no files.
        thread::spawn(move || NodeHost::new(id, node, client_transport).run(&receiver));
        Self {
            inbox: sender,
            outcomes,
        }
    }
}

/// Stops a client's random requests when dropped. Requests that are in flight still complete.
pub struct TrafficGuard {
    inbox: SyncSender<InboxMessage>,
    /// The message that tells the client to stop generating requests. It is an `Option` only so that `drop` can move it
    /// out.
    stop: Option<Message>,
}

impl TrafficGuard {
    fn send(&self, message: Message) {
        // Fails only if the client has stopped.
        let _ = self.inbox.send(InboxMessage {
            from: NodeId::OUTSIDE,
            message,
        });
    }
}

impl Drop for TrafficGuard {
    fn drop(&mut self) {
        if let Some(stop) = self.stop.take() {
            self.send(stop);
        }
    }
}

/// Intercepts the messages that a client node sends to its user, and passes all others on to `transport`.
struct ClientTransport {
    transport: Arc<dyn Transport>,
    history_hook: HistoryHook,
    outcome_sender: SyncSender<Outcome>,
}

impl Transport for ClientTransport {
    fn send(&self, from: NodeId, to: NodeId, message: Message) {
        if to != NodeId::OUTSIDE {
            return self.transport.send(from, to, message);
        }
        (self.history_hook)(from, &message);
        if let Message::Returned(returned) = message {
            // Sending fails if nobody waits for outcomes anymore, as after `start_traffic`.
            let _ = self.outcome_sender.send(returned.outcome.clone());
        }
    }
}

/// Fetches the cluster's configuration from one of the `addresses`, then creates `clients` clients that are connected
/// to all of the cluster's servers. Without a `secret`, they use the user's [own](Secret::personal).
pub fn connect(
    addresses: &[String],
    secret: Option<Secret>,
    clients: usize,
    history_hook: &HistoryHook,
    catalog: &Catalog,
) -> Result<Vec<BlockingClient>> {
    let secret = secret.map_or_else(Secret::personal, Ok)?;
    let (cluster, contacted) = discover(addresses, &secret, catalog)?;
    let nodes: Vec<_> = (0..clients)
        .map(|_| new_client(&cluster.config, random_u32()))
        .collect();
    let ids = nodes.iter().map(|(id, _)| *id);
    let (network, inboxes) = TcpNetwork::new(cluster, ids, secret, FaultInjection::Refused);
    network.join(contacted.state);

    Ok(nodes
        .into_iter()
        .zip(inboxes)
        .map(|((id, node), inbox)| BlockingClient::start(id, node, inbox, network.clone(), history_hook.clone()))
        .collect())
}

/// Learns about a cluster from the first process in `addresses` that is up. Also returns the reply of that process.
/// Fails if the addresses lead to several clusters.
pub fn discover(addresses: &[String], secret: &Secret, catalog: &Catalog) -> Result<(Deployment, PeerInfo)> {
    secret.check_addresses("--server", addresses)?;

    let mut peers = Vec::new();
    let mut failures = Vec::new();
    for (address, reply) in addresses.iter().zip(query_all(addresses, secret)) {
        match reply {
            Some(Ok(peer)) => peers.push((address, peer)),
            Some(Err(why)) => failures.push((address, why)),
            None => {}
        }
    }

    let Some((address, peer)) = peers.first() else {
        return Err(no_server_error(&failures));
    };
    if let Some((other, _)) = peers.iter().find(|(_, other)| other.state != peer.state) {
        return Err(error(format!(
            "{address} and {other} belong to different clusters: name only the servers of one"
        )));
    }
    secret.check_addresses("--peers of the server", peer.addresses.values())?;
    let Some(config) = catalog.decode(&peer.config) else {
        return Err(error(format!(
            "{address} runs a store that this program doesn't include: use the same program as the server"
        )));
    };
    let addresses = peer.addresses.clone();
    Ok((Deployment { config, addresses }, peer.clone()))
}

fn no_server_error(failures: &[(&String, io::Error)]) -> Error {
    // Errors of kind `Other` come from a failed handshake, so some program does run there.
    let is_turned_away = failures.iter().any(|(_, why)| why.kind() == io::ErrorKind::Other);
    let mut message = String::from(if is_turned_away {
        "no server accepts this client, so nothing was sent."
    } else {
        "no server replied. Start a cluster with `kvs serve raft`, or name one with --server."
    });
    for (address, why) in failures {
        message += &format!("\n  {address}: {why}");
    }
    error(message)
}

/// Queries all addresses in parallel, until it is clear which one to use. Returns the result for each address, or
/// `None` if it is still outstanding.
fn query_all(addresses: &[String], secret: &Secret) -> Vec<Option<io::Result<PeerInfo>>> {
    let (sender, receiver) = channel();
    for (index, address) in addresses.iter().cloned().enumerate() {
        let secret = secret.clone();
        let sender = sender.clone();
        thread::spawn(move || {
            let reply = network::query_peer(&address, &secret);
            // The receiver is gone if another server has already been chosen.
            let _ = sender.send((index, reply));
        });
    }
    drop(sender);

    let began = Instant::now();
    let mut replies: Vec<Option<io::Result<PeerInfo>>> = addresses.iter().map(|_| None).collect();
    loop {
        let timeout = match replies.iter().flatten().flatten().next() {
            Some(peer) if is_settled(addresses, &replies, peer) => break,
            // Don't wait long for the other addresses: a paused server accepts connections, but never replies.
            Some(_) => REPLY_GRACE.saturating_sub(began.elapsed()),
            None => Duration::MAX,
        };
        let Ok((index, reply)) = receiver.recv_timeout(timeout) else {
            break;
        };
        replies[index] = Some(reply);
    }
    replies
}

/// Whether no outstanding reply can replace that of `first`, or could come from another cluster.
fn is_settled(addresses: &[String], replies: &[Option<io::Result<PeerInfo>>], first: &PeerInfo) -> bool {
    let mut has_passed_first = false;
    for (address, reply) in addresses.iter().zip(replies) {
        let is_member = first.addresses.values().any(|member| member == address);
        match reply {
            Some(reply) => has_passed_first |= reply.is_ok(),
            None if has_passed_first && is_member => {}
            None => return false,
        }
    }
    true
}

/// Creates a client that sends its first request to the server with the index `server`. Its node ID and session number
/// are random, so clients in different processes can be told apart without any coordination.
pub(crate) fn new_client(config: &ClusterConfig, server: u32) -> (NodeId, Node) {
    let client = config
        .new_client(server)
        .in_session(random_session())
        .with_key_prefix(LOAD_PREFIX);
    (random_client_id(), Node::Client(client))
}

/// Returns a random ID that is neither a server's nor [`NodeId::OUTSIDE`].
pub(crate) fn random_client_id() -> NodeId {
    NodeId(random_u32().clamp(CLIENT_ID_MIN, u32::MAX - 1))
}

/// Returns a random 31-bit session number.
pub(crate) fn random_session() -> u32 {
    random_u32() >> 1
}
