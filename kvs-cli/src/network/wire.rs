//! The wire protocol between processes.
//!
//! A connection carries [`Frame`]s, each encoded with `postcard` and prefixed with its length as a little-endian `u32`.
//! Once encryption is set up, the side that opened the connection sends `Hello`, and the other side answers with
//! `Welcome`. After this handshake, the nodes exchange their messages.

use std::collections::BTreeMap;
use std::io::{self, Read, Write};
use std::net::{TcpStream, ToSocketAddrs};

use kvs_process::message::Message;
use kvs_process::process::NodeId;
use kvs_process::store::EncodedConfig;
use serde::{Deserialize, Serialize};

use crate::connection::{PEER_TIMEOUT, TcpConnection};
use crate::data_folder::MemberIds;
use crate::encryption::{HandshakeRole, Incoming, Outgoing, secure};
use crate::lineage::Lineages;
use crate::secret::Secret;

const MIB: u32 = 1024 * 1024;
/// The size limit for frames after the handshake.
pub(super) const FRAME_BYTES_MAX: u32 = 256 * MIB;
/// The size limit for `Hello` and `Welcome`, which only describe a cluster.
pub(super) const HANDSHAKE_BYTES_MAX: u32 = 64 * 1024;

/// The address of each server. Servers that share an address run in the same process.
pub(crate) type Addresses = BTreeMap<NodeId, String>;

#[derive(Serialize, Deserialize)]
pub(super) enum Frame {
    /// Opens the handshake, and lists the nodes that run in the sender's process.
    Hello(Vec<NodeId>),
    /// The reply to `Hello`, with what the process has seen of the members' folders.
    Welcome(Box<PeerInfo>, Lineages),
    /// A message from one node to another.
    Envelope { from: NodeId, to: NodeId, message: Message },
    /// Asks the receiver to cut or heal links.
    Fault(LinkFault),
    /// Tells how far the folders of some members have come.
    Seen(Lineages),
}

/// How a server process describes itself and its cluster in the handshake.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PeerInfo {
    /// The store and its options.
    pub config: EncodedConfig,
    /// The addresses of all servers in the cluster.
    pub addresses: Addresses,
    /// The nodes that run in this process.
    pub nodes: Vec<NodeId>,
    /// Which cluster the process belongs to.
    pub state: PeerState,
}

/// Which cluster a process belongs to. Processes exchange messages only if they run with the same members.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PeerState {
    /// The process waits for the other members of a new cluster. It knows only the IDs of its own nodes.
    Bootstrapping(MemberIds),
    /// The process belongs to the cluster that has these members.
    Running(MemberIds),
}

impl PeerState {
    pub(super) fn check_running(&self) -> io::Result<()> {
        match self {
            Self::Running(_) => Ok(()),
            Self::Bootstrapping(_) => Err(io::Error::new(
                io::ErrorKind::NotConnected,
                "it is new, and waits until all nodes in its --peers are up",
            )),
        }
    }
}

/// A change to the links of a process, for tests.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LinkFault {
    /// From now on, messages from the first node to the second are lost.
    Cut(NodeId, NodeId),
    /// All links work again.
    HealAll,
}

/// An outgoing connection whose handshake is complete.
pub(super) struct PeerConnection {
    pub(super) connection: TcpConnection,
    pub(super) incoming: Incoming,
    pub(super) outgoing: Outgoing,
    pub(super) info: PeerInfo,
    pub(super) seen: Lineages,
}

/// Asks the process at `address` to describe itself and its cluster. Fails if its nodes don't run yet.
pub fn query_peer(address: &str, secret: &Secret) -> io::Result<PeerInfo> {
    let info = connect(address, secret, Vec::new())?.info;
    info.state.check_running()?;
    Ok(info)
}

/// Tells the process at `address` to cut or heal network links. That process must have been started with
/// `--allow-faults`.
pub fn inject_faults(address: &str, secret: &Secret, faults: &[LinkFault]) -> io::Result<()> {
    let mut outgoing = connect(address, secret, Vec::new())?.outgoing;
    for &fault in faults {
        write_frame(&mut outgoing, &Frame::Fault(fault))?;
    }
    outgoing.flush()
}

/// Tries each IP address that `address` resolves to, and performs the handshake with the first one that accepts.
pub(super) fn connect(address: &str, secret: &Secret, local_nodes: Vec<NodeId>) -> io::Result<PeerConnection> {
    let mut last_error = io::Error::other("this host name has no IP address");
    for address in address.to_socket_addrs()? {
        match TcpStream::connect_timeout(&address, PEER_TIMEOUT) {
            Ok(stream) => return handshake(stream, secret, local_nodes).map_err(|why| explain_failure(why, secret)),
            Err(why) => last_error = why,
        }
    }
    Err(last_error)
}

fn handshake(stream: TcpStream, secret: &Secret, local_nodes: Vec<NodeId>) -> io::Result<PeerConnection> {
    let connection = TcpConnection::new(stream)?;
    let (mut incoming, mut outgoing) = secure(&connection, secret, HandshakeRole::Initiator)?;

    write_frame(&mut outgoing, &Frame::Hello(local_nodes))?;
    outgoing.flush()?;
    let Frame::Welcome(info, seen) = read_frame(&mut incoming, HANDSHAKE_BYTES_MAX)? else {
        return Err(protocol_error());
    };

    connection.establish()?;
    Ok(PeerConnection {
        connection,
        incoming,
        outgoing,
        info: *info,
        seen,
    })
}

/// Rewords the common errors of a handshake, so that the user can tell what to fix.
fn explain_failure(why: io::Error, secret: &Secret) -> io::Error {
    match why.kind() {
        io::ErrorKind::UnexpectedEof => {
            io::Error::other(format!("it closed the connection: {}", secret.explain_mismatch()))
        }
        io::ErrorKind::TimedOut => {
            let seconds = PEER_TIMEOUT.as_secs();
            let why = format!("it accepted the connection, but didn't reply within {seconds} seconds");
            io::Error::new(io::ErrorKind::TimedOut, why)
        }
        _ => why,
    }
}

pub(super) fn protocol_error() -> io::Error {
    io::Error::other("unexpected message: both sides must run the same version of kvs, with the same stores")
}

/// Writes a frame. If it exceeds [`FRAME_BYTES_MAX`], fails with `FileTooLarge` and writes nothing.
pub(super) fn write_frame(outgoing: &mut impl Write, frame: &Frame) -> io::Result<()> {
    let bytes = postcard::to_allocvec(frame).map_err(io::Error::other)?;
    let length = u32::try_from(bytes.len()).unwrap_or(u32::MAX);
    if length > FRAME_BYTES_MAX {
        let why = format!(
            "longer than {} MiB, so it can't be sent: keep less data in this store",
            FRAME_BYTES_MAX / MIB
        );
        return Err(io::Error::new(io::ErrorKind::FileTooLarge, why));
    }

    outgoing.write_all(&length.to_le_bytes())?;
    outgoing.write_all(&bytes)
}

/// Reads a frame. Fails without allocating a buffer if the frame is longer than `max_bytes`.
pub(super) fn read_frame(incoming: &mut impl Read, max_bytes: u32) -> io::Result<Frame> {
    let mut length = [0; 4];
    incoming.read_exact(&mut length)?;
    let length = u32::from_le_bytes(length);
    if length > max_bytes {
        return Err(protocol_error());
    }

    let mut bytes = Vec::new();
    // The length may be bogus, so the buffer grows only as data actually arrives.
    incoming.take(length.into()).read_to_end(&mut bytes)?;
    postcard::from_bytes(&bytes).map_err(|_| protocol_error())
}
