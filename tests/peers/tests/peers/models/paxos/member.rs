//! The nodes of the model, each with its disk.

use std::collections::BTreeMap;
use std::sync::{Arc, RwLock};

use kvs_core::stores::paxos::{Acceptor, Message, P1b, P2a, P2b, PaxosConfig, PaxosNodes, Proposer, Timer};
use kvs_process::disk::{CrashFate, Disk, Honesty};
use kvs_process::message;
use kvs_process::message::PeerMessage;
use kvs_process::process::{ClockReadings, Effect, Event, Host, NodeId, Process, Server};
use kvs_process::random::Choose;
use kvs_process::status::Ballot;
use kvs_process::store::{ClusterConfig, Node};
use kvs_search::explore::exhaustive::fingerprint_of;

use super::names::{Mentions, mentions};

/// A proposer or acceptor with its disk.
pub(super) struct Member {
    part: Server,
    disk: Arc<Disk>,
    incarnation: u32,
    pub(super) fingerprint: u128,
    /// For a proposer: fingerprints of what it knows of each acceptor, and of the rest of its state.
    pub(super) mentions: Mentions,
    /// The current role, such as `leader`, `candidate` or `follower`.
    pub(super) role: &'static str,
    /// The ballot that an acceptor has promised.
    pub(super) promised: Ballot,
}

impl Member {
    fn new(part: Server, disk: Arc<Disk>, incarnation: u32) -> Self {
        let (fingerprint, mentions, role, promised) = if let Some(acceptor) = part.get::<Acceptor>() {
            (
                fingerprint_of(&remembered(acceptor)),
                Mentions::default(),
                "acceptor",
                acceptor.promised(),
            )
        } else {
            let state = (part.get::<Proposer>().expect("the model has two roles"), incarnation);
            (
                fingerprint_of(&state),
                mentions(&state),
                part.status().role.unwrap().name(),
                Ballot::default(),
            )
        };
        Self {
            part,
            disk,
            incarnation,
            fingerprint,
            mentions,
            role,
            promised,
        }
    }
}

/// Returns the state that an acceptor recovers after a restart. The history of its journal doesn't matter.
fn remembered(acceptor: &Acceptor) -> impl serde::Serialize {
    let accepted: Vec<_> = acceptor.accepted().map(|(slot, value)| (slot, value.clone())).collect();
    (acceptor.promised(), accepted, acceptor.truncated())
}

/// A message in flight.
pub(super) struct Envelope {
    pub(super) from: NodeId,
    pub(super) to: NodeId,
    pub(super) message: Message,
    pub(super) kind: Kind,
    pub(super) fingerprint: u128,
    /// The fingerprint without the acceptor's name.
    pub(super) nameless: u128,
}

/// The purpose of a message.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// Asks an acceptor to promise this ballot, or to accept a command with it.
    Asks(Ballot),
    /// An acceptor promises a ballot.
    Promise,
    /// An acceptor has accepted a command.
    Vote,
    /// An acceptor has promised a higher ballot.
    Refusal,
    Other,
}

impl Kind {
    fn of(message: &Message) -> Self {
        match message {
            Message::P1a { ballot, .. } | Message::P2a(P2a { ballot, .. }) => Self::Asks(*ballot),
            Message::P1b(P1b { promised, ballot, .. }) | Message::P2b(P2b { promised, ballot, .. })
                if promised != ballot =>
            {
                Self::Refusal
            }
            Message::P1b(_) => Self::Promise,
            Message::P2b(_) => Self::Vote,
            _ => Self::Other,
        }
    }
}

/// Replaces randomness: always takes the first option.
struct First;

impl Choose for First {
    fn choose(&mut self, _bound: u32) -> u32 {
        0
    }
}

/// An event at a node.
pub(super) enum StepEvent<'a> {
    /// The node receives a message.
    Receives(&'a Envelope),
    /// A proposer's election timeout fires.
    ElectionTimeout,
    /// The node crashes and restarts. All its writes were durable, so it loses only its memory.
    Restarts,
}

/// The result of an event: the node's new state and the messages that it sends.
pub(super) struct Step {
    pub(super) member: Arc<Member>,
    pub(super) sent: Vec<Arc<Envelope>>,
}

/// A cache of all steps. The same node in the same state always reacts in the same way, so each step is computed only
/// once.
pub(super) struct Steps {
    pub(super) cluster: Arc<PaxosNodes>,
    /// All servers before their boot.
    fresh: Vec<Server>,
    /// The steps by node, fingerprint of its state, and event.
    taken: RwLock<BTreeMap<(NodeId, u128, u128), Arc<Step>>>,
}

impl Steps {
    pub(super) fn new(config: PaxosConfig) -> Self {
        let nodes: Vec<NodeId> = (0..config.nodes()).map(NodeId).collect();
        let cluster = Arc::new(PaxosNodes::new(&config, &nodes));
        let store = ClusterConfig {
            servers: config.nodes(),
            ..ClusterConfig::new(config)
        };
        let fresh = store
            .build()
            .into_iter()
            .filter_map(|node| {
                if let Node::Server(server) = node {
                    Some(server)
                } else {
                    None
                }
            })
            .collect();
        Self {
            cluster,
            fresh,
            taken: RwLock::default(),
        }
    }

    /// Boots a node for the first time.
    pub(super) fn boot(&self, node: NodeId) -> Step {
        self.boot_from(node, Arc::new(Disk::new(Honesty::Honest)), 0)
    }

    fn boot_from(&self, node: NodeId, disk: Arc<Disk>, incarnation: u32) -> Step {
        let part = self.fresh[node.index()].clone();
        self.take(node, part, disk, incarnation, Event::Boot)
    }

    /// Returns the result of an event at a node.
    pub(super) fn after(&self, node: NodeId, member: &Member, step_event: &StepEvent<'_>) -> Arc<Step> {
        let what = match step_event {
            StepEvent::Receives(envelope) => envelope.fingerprint,
            StepEvent::ElectionTimeout => 0,
            StepEvent::Restarts => 1,
        };
        let key = (node, member.fingerprint, what);
        if let Some(step) = self.taken.read().expect("no thread panicked").get(&key) {
            return step.clone();
        }
        let event = match step_event {
            StepEvent::Receives(Envelope { from, message, .. }) => Event::Receive {
                from: *from,
                message: message::Message::Peer(PeerMessage::new(message.clone(), Proposer::describe)),
            },
            StepEvent::ElectionTimeout => {
                Event::Timer(message::Timer::new(Timer::CheckIAmLeader, Proposer::describe_timer))
            }
            StepEvent::Restarts => Event::Boot,
        };
        let step = if let StepEvent::Restarts = step_event {
            let mut disk = member.disk.clone();
            Arc::make_mut(&mut disk).crash(CrashFate::Dropped, &mut First);
            self.boot_from(node, disk, member.incarnation + 1)
        } else {
            self.take(
                node,
                member.part.clone(),
                member.disk.clone(),
                member.incarnation,
                event,
            )
        };
        let step = Arc::new(step);
        self.taken
            .write()
            .expect("no thread panicked")
            .insert(key, step.clone());
        step
    }

    fn take(&self, node: NodeId, mut part: Server, mut disk: Arc<Disk>, incarnation: u32, event: Event) -> Step {
        let mut effects = Vec::new();
        let clocks = ClockReadings::default();
        part.step(
            event,
            Host {
                me: node,
                incarnation,
                clocks,
                effects: &mut effects,
                disk: &mut disk,
                choices: &mut First,
            },
        );
        // Disks take no time here.
        if disk.durable() != disk.last_write() {
            let last = disk.last_write();
            Arc::make_mut(&mut disk).reach_medium(last);
        }
        let sent = effects.into_iter().filter_map(|effect| match effect {
            Effect::Send { to, message, .. } => {
                Some(Arc::new(self.envelope(node, to, message.get::<Message>()?.clone())))
            }
            _ => None,
        });
        let sent = sent.collect();
        Step {
            member: Arc::new(Member::new(part, disk, incarnation)),
            sent,
        }
    }

    pub(super) fn is_member(&self, node: NodeId) -> bool {
        self.cluster.proposers.contains(&node) || self.cluster.acceptors.contains(&node)
    }

    pub(super) fn envelope(&self, from: NodeId, to: NodeId, message: Message) -> Envelope {
        let fingerprint = fingerprint_of(&(from, to, &message));
        let proposers = [from, to].map(|end| Some(end).filter(|end| self.cluster.proposers.contains(end)));
        let nameless = fingerprint_of(&(proposers, &message));
        let kind = Kind::of(&message);
        Envelope {
            from,
            to,
            message,
            kind,
            fingerprint,
            nameless,
        }
    }
}
