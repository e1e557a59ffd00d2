//! Quorums without a leader, as in Cassandra and Riak. DeCandia et al.,
//! *Dynamo*, SOSP 2007, sections 4.5 and 4.6.
//!
//! Each key has `n` replicas. Any server coordinates a request: it asks
//! all of them, and replies when `w` have stored a write, or `r` have
//! answered a read. With `sloppy`, other servers stand in for the
//! replicas that don't answer.
//!
//! The write with the latest timestamp wins, as in Cassandra; the paper
//! keeps concurrent writes with vector clocks. To stay short, there is
//! no anti-entropy, and a server saves all its data with each change.
//!
//! To break it, change the default of `r` to 1, and test it.

use kvs_zoo::prelude::*;
use kvs_zoo::status::{Color, Field, Label, MessageKind, ServerStatus, ServerValues};
use kvs_zoo::time::Time;

/// How long a coordinator waits for a replica before it asks a stand-in.
const SILENCE: Span = Span::from_ms(300);
/// How long a coordinator remembers a request.
const TIMEOUT: Span = Span::from_secs(1);
/// How often a stand-in tries to hand its hints to their replicas.
const HANDOFF: Span = Span::from_ms(500);

options! {
    /// Options of Dynamo's quorums.
    pub struct DynamoOptions {
        /// How many of the servers store each key. If R + W is no more than N, a read can miss a confirmed write.
        #[option(option("n", "N, copies of a key").between(1, 9))]
        pub n: u32 = 3,
        /// How many servers must answer a read. If R + W is no more than N, a read can miss a confirmed write.
        #[option(option("r", "R, read quorum").between(1, 9))]
        pub r: u32 = 2,
        /// How many servers must store a write before it is confirmed. If R + W is no more than N, a read can miss a
        /// confirmed write.
        #[option(option("w", "W, write quorum").between(1, 9))]
        pub w: u32 = 2,
        /// On: after a read, the replicas with an older value get the newest one. Off: they stay stale.
        #[option(option("read-repair", "Read repair"))]
        pub read_repair: bool = true,
        /// On: other servers stand in for silent replicas, and hand the writes over later. Then quorums need not
        /// overlap. Off: only the key's N replicas count.
        #[option(option("sloppy", "Sloppy quorum"))]
        pub sloppy: bool = false,
    }
}

/// One server.
#[derive(Clone, Debug)]
pub struct Dynamo {
    /// The keys of which this server is a replica.
    data: BTreeMap<Key, Stamped>,
    /// The writes that it keeps for other servers.
    hints: Vec<Hint>,
    /// The requests that it coordinates.
    rounds: Vec<Round>,
}

/// A value with the time of its write. The later one is the greater one.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Stamped {
    time: Time,
    /// Decides between equal times: a later request of a client has a greater ID.
    id: RequestId,
    value: Value,
}

/// A write, and the replica that it is meant for.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Hint {
    replica: NodeId,
    key: Key,
    write: Stamped,
}

#[derive(Clone, Debug)]
struct Round {
    id: RequestId,
    key: Key,
    /// None for a read.
    write: Option<Stamped>,
    replies: Vec<Reply>,
}

/// A server that has replied.
#[derive(Clone, Debug)]
struct Reply {
    from: NodeId,
    /// The server's value, if the request is a read.
    found: Option<Stamped>,
}

/// A message between servers.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Message {
    /// Asks for the value of a key.
    Read(RequestId, Key),
    /// The reply to `Read`.
    Found(RequestId, Option<Stamped>),
    /// Stores a value at a replica, or at its stand-in.
    Write(RequestId, Hint),
    /// The reply to `Write`.
    Stored(RequestId),
    /// Stores a value at a replica that a read has found to be stale.
    Repair(Hint),
    /// Stand-in to replica: a write that the replica has missed.
    Handoff(Hint),
    /// The reply to `Handoff`.
    Received(Hint),
}

/// The kinds of [`Message`].
const KINDS: &[MessageKind] = &[
    MessageKind::new("Read", Color::Query, "asks for a replica's value"),
    MessageKind::new("Found", Color::Answer, "the replica's value"),
    MessageKind::new("Write", Color::Data, "a value to store, with its timestamp"),
    MessageKind::new("Stored", Color::Ack, "the value, or a newer one, is stored"),
    MessageKind::new("Repair", Color::Repair, "the newest value, for a stale replica"),
    MessageKind::new("Handoff", Color::Transfer, "a write that a stand-in has kept for the replica"),
    MessageKind::new("Received", Color::Ack, "the replica has that write"),
];

/// A timer of a server.
#[derive(Clone, Debug, PartialEq)]
pub enum Timer {
    /// Ask stand-ins for the replicas that have not replied.
    StandIns(RequestId),
    /// Forget a request.
    Forget(RequestId),
    /// Send all hints to their replicas.
    Handoff,
}

impl Process for Dynamo {
    type Message = Message;
    type Timer = Timer;
    type Options = DynamoOptions;

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        if cx.options().sloppy {
            cx.set_timer(Timer::Handoff, HANDOFF);
        }
        let (data, hints) = cx.load().unwrap_or_default();
        Self { data, hints, rounds: Vec::new() }
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Context<'_, Self>) {
        let time = cx.wall_clock();
        let (key, write) = match op {
            KVSOperation::Put(key, value) => (key, Some(Stamped { time, id, value })),
            KVSOperation::Get(key) => (key, None),
            _ => return cx.reply(id, KVSResponse::UNSUPPORTED),
        };
        let round = Round { id, key, write, replies: Vec::new() };
        self.rounds.push(round.clone());
        let (replicas, _) = preference_list(&round.key, cx);
        for replica in replicas {
            self.send(replica, round.message_for(replica), cx);
        }
        cx.set_timer(Timer::Forget(id), TIMEOUT);
        if cx.options().sloppy {
            cx.set_timer(Timer::StandIns(id), SILENCE);
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, cx: &mut Context<'_, Self>) {
        match message {
            Message::Read(id, key) => self.send(from, Message::Found(id, self.newest(&key).cloned()), cx),
            Message::Found(id, found) => self.count(id, Reply { from, found }, cx),
            Message::Write(id, hint) => {
                self.store(hint, cx);
                self.send(from, Message::Stored(id), cx);
            }
            Message::Stored(id) => self.count(id, Reply { from, found: None }, cx),
            Message::Repair(hint) => self.store(hint, cx),
            Message::Handoff(hint) => {
                self.store(hint.clone(), cx);
                self.send(from, Message::Received(hint), cx);
            }
            Message::Received(hint) => {
                self.hints.retain(|kept| *kept != hint);
                cx.save(&(&self.data, &self.hints));
            }
        }
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Context<'_, Self>) {
        match timer {
            Timer::StandIns(id) => self.ask_stand_ins(id, cx),
            Timer::Forget(id) => self.rounds.retain(|round| round.id != id),
            Timer::Handoff => {
                for hint in &self.hints {
                    cx.send(hint.replica, Message::Handoff(hint.clone()));
                }
                cx.set_timer(Timer::Handoff, HANDOFF);
            }
        }
    }

    fn status(&self) -> ServerStatus<'_> {
        let hints = (!self.hints.is_empty()).then_some(self.hints.len());
        ServerStatus::default().with_fields(move || vec![Field::text("hints", hints)])
    }

    fn values(&self) -> ServerValues<'_> {
        let keys = self.data.keys().chain(self.hints.iter().map(|hint| &hint.key));
        keys.filter_map(|key| Some((key, &self.newest(key)?.value))).collect()
    }

    fn describe(message: &Message) -> Label<'_> {
        let storing = |kind, Hint { key, write, .. }: &Hint| {
            Label::new(kind, format!("{key}={}", write.value)).carrying(key, &write.value)
        };
        let label = match message {
            Message::Read(_, key) => Label::new("Read", key.to_string()),
            Message::Found(_, Some(found)) => Label::new("Found", found.value.to_string()),
            Message::Found(_, None) => Label::new("Found", "no value"),
            Message::Write(_, hint) => storing("Write", hint),
            Message::Stored(_) => Label::named("Stored"),
            Message::Repair(hint) => storing("Repair", hint),
            Message::Handoff(hint) => storing("Handoff", hint),
            Message::Received(_) => Label::named("Received"),
        };
        label.among(KINDS)
    }
}

impl Dynamo {
    /// Counts the reply of a server. Answers the client when a quorum has replied.
    fn count(&mut self, id: RequestId, reply: Reply, cx: &mut Context<'_, Self>) {
        let Some(round) = self.rounds.iter_mut().rfind(|round| round.id == id) else { return };
        // The network may deliver a reply twice.
        if round.has_reply_of(reply.from) {
            return;
        }
        round.replies.push(reply);
        let replies = round.replies.len();
        if round.write.is_some() {
            if replies == cx.options().w as usize {
                cx.durably().reply(id, KVSResponse::PutOk);
            }
            return;
        }
        if replies == cx.options().r as usize {
            let value = round.newest().map(|newest| newest.value);
            cx.durably().reply(id, KVSResponse::found(value));
        }
        // The client doesn't wait for the repairs.
        if replies >= cx.options().r as usize && cx.options().read_repair {
            for hint in round.take_repairs(cx) {
                self.send(hint.replica, Message::Repair(hint), cx);
            }
        }
    }

    /// Asks the next servers of the preference list in place of the replicas that are silent.
    fn ask_stand_ins(&mut self, id: RequestId, cx: &mut Context<'_, Self>) {
        let Some(round) = self.rounds.iter().rfind(|round| round.id == id).cloned() else { return };
        let (replicas, stand_ins) = preference_list(&round.key, cx);
        let silent = replicas.into_iter().filter(|replica| !round.has_reply_of(*replica));
        for (replica, stand_in) in silent.zip(stand_ins) {
            self.send(stand_in, round.message_for(replica), cx);
        }
    }

    /// Stores a write unless this replica has a later one. A stand-in keeps it as a hint.
    fn store(&mut self, hint: Hint, cx: &mut Context<'_, Self>) {
        if hint.replica != cx.me() {
            self.hints.push(hint);
        } else if self.data.get(&hint.key) < Some(&hint.write) {
            self.data.insert(hint.key, hint.write);
        }
        cx.save(&(&self.data, &self.hints));
    }

    /// Returns the latest value of a key that this server has, as a replica or as a stand-in.
    fn newest(&self, key: &Key) -> Option<&Stamped> {
        let hinted = self.hints.iter().filter(|hint| hint.key == *key).map(|hint| &hint.write);
        hinted.chain(self.data.get(key)).max()
    }

    /// Sends a message once this server's data is on its disk. Handles it at once if it is for this server.
    fn send(&mut self, to: NodeId, message: Message, cx: &mut Context<'_, Self>) {
        if to == cx.me() { self.on_message(to, message, cx) } else { cx.durably().send(to, message) }
    }
}

impl Round {
    fn message_for(&self, replica: NodeId) -> Message {
        match self.write.clone() {
            Some(write) => Message::Write(self.id, Hint { replica, key: self.key.clone(), write }),
            None => Message::Read(self.id, self.key.clone()),
        }
    }

    fn has_reply_of(&self, server: NodeId) -> bool {
        self.replies.iter().any(|reply| reply.from == server)
    }

    fn newest(&self) -> Option<Stamped> {
        self.replies.iter().filter_map(|reply| reply.found.as_ref()).max().cloned()
    }

    /// Returns the newest value for each replica that has replied with an older one, and counts these as repaired.
    fn take_repairs(&mut self, cx: &Context<'_, Dynamo>) -> Vec<Hint> {
        let Some(write) = self.newest() else { return Vec::new() };
        let (replicas, _) = preference_list(&self.key, cx);
        let mut repairs = Vec::new();
        for reply in &mut self.replies {
            if reply.found.as_ref() != Some(&write) && replicas.contains(&reply.from) {
                reply.found = Some(write.clone());
                repairs.push(Hint { replica: reply.from, key: self.key.clone(), write: write.clone() });
            }
        }
        repairs
    }
}

/// Returns the replicas of a key, and the servers that may stand in for them. The servers form a ring, and the sum of
/// the key's bytes says where on it the list begins.
fn preference_list(key: &Key, cx: &Context<'_, Dynamo>) -> (Vec<NodeId>, Vec<NodeId>) {
    let ring = cx.servers();
    let sum: usize = key.as_str().bytes().map(usize::from).sum();
    let mut replicas: Vec<NodeId> = (sum..sum + ring.len()).map(|place| ring[place % ring.len()]).collect();
    let stand_ins = replicas.split_off(ring.len().min(cx.options().n as usize));
    (replicas, stand_ins)
}

/// Claims that confirmed writes are kept, and that clients read their own writes. The second takes R + W > N.
///
/// Clients don't retry: a late copy of a write would get a new timestamp, and replace later writes.
pub fn server() -> Servers<Dynamo> {
    // A wrong clock, or two equal timestamps, can make an earlier write win.
    let durable = Claim::new(Guarantee::Durability, &[Fault::Wipe, Fault::DamagedDisk, Fault::Skew, Fault::Tie]);
    let own_writes = Claim::new(Guarantee::ReadYourWrites, &[Fault::Wipe, Fault::Skew, Fault::Tie]);
    Servers::new(3)
        .claiming(durable)
        .claiming(own_writes)
        .surviving(Survives::TransientFaults)
        .with_concurrent_requests()
}
