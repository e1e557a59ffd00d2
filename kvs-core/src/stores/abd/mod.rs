//! ABD registers: a majority of the replicas keeps each value, without a leader, a log or an election.
//!
//! Attiya, Bar-Noy and Dolev, *Sharing Memory Robustly in Message-Passing Systems*, JACM 42, 1995, for a single writer;
//! Lynch and Shvartsman, *Robust Emulation of Shared Memory Using Dynamic Quorum-Acknowledged Broadcasts*, FTCS 1997,
//! for several. The replica that a client contacts is the coordinator of the request.
//!
//! **Guarantee**: linearizable and durable, whatever messages are lost, late or repeated and whichever servers crash. A
//! request gets its reply as long as its coordinator reaches a majority. Registers can only be read and written:
//! compare-and-set needs consensus.
//!
//! # State
//!
//! | | |
//! |---|---|
//! | `registers` | on disk: the newest value of each key with its tag, and the tag that each client's last write got here |
//! | `operations` | in memory: the requests that this replica coordinates |
//!
//! # Rules
//!
//! ```text
//! request      coordinator: send Query to all replicas
//! Query        reply with tags and values
//! QueryReply   from a majority: a write gets a tag above all tags in the replies; a read takes the newest value. Send
//!              Update to all
//! Update       store the value if its tag is newer. Acknowledge it in any case
//! UpdateAck    from a majority: reply to the client
//! timeout      resend to the replicas that have not replied
//! ```
//!
//! A read needs no Update if a majority already has the value.
//!
//! Instead of majorities, reads and writes can have quorums of other sizes, as in Gifford, *Weighted Voting for
//! Replicated Data*, SOSP 1979. The store is linearizable as long as each read quorum has a replica in common with each
//! write quorum.
//!
//! # Damaged disks
//!
//! A replica with a damaged disk refuses to start. It can't take the lost values from a majority and go on: a write
//! that it had acknowledged may still be on its way to that majority, and a tag that it gave to a write could get a
//! second value. After Alagappan et al., *Protocol-Aware Recovery for Consensus-Based Storage*, FAST 2018: data can
//! come from others, promises can't.
//!
//! # Invariants
//!
//! A replica never returns to an older value, a tag has one value, and a write has one tag. See `invariants.rs`.
//!
//! # Pitfalls
//!
//! 1. *A read doesn't write back*: it returns a value that only one replica has, and a later read returns an older one.
//! 2. *A write gets two tags*, because its client retries it and another replica, or a restarted one, executes it
//!    again. It then overwrites a write that came between. So the tag is on disk before an Update leaves, and a client
//!    retries a write only at the coordinator that it began with ([`Retries`](kvs_process::routing::Retries)). If that
//!    one stays down, the outcome is unknown: a second coordinator can't know whether the first one's Update will still
//!    arrive.

mod invariants;
mod message;
mod options;
mod registers;
mod store;

use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::disk::journal::Journal;
use kvs_process::message::Label;
use kvs_process::model::{KVSOperation, KVSResponse, Key, KeyEntry, Request, Sender, Value};
use kvs_process::process::{Context, Inspect, Mark, NodeId, Process, StoreContext};
use kvs_process::status::{ServerStatus, ServerValues, StorageRef};
pub use message::{Message, Register, RegisterList, Round, Tag, Timer};
pub use options::{Options, Rule};
use registers::{Record, Registers};
use serde::Serialize;

pub use self::store::store;
use crate::server::{OUTDATED, RECOVERED};

/// A read has found older copies, so it stores the newest value at a majority.
pub const WRITES_BACK: Mark = Mark("replicas differ: stores the newest value at a majority first");
/// A retried write has a tag already.
pub const KEEPS_TAG: Mark = Mark("repeated write: continues with the same tag");
/// An update was not stored, because its tag is older.
pub const HAS_NEWER: Mark = Mark("keeps its newer value");

/// After how many records the journal is usually replaced with a checkpoint.
const CHECKPOINT_AFTER_RECORDS: u32 = 64;

/// A replica, which is also the coordinator of its clients' requests.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Abd {
    #[serde(skip)]
    options: Arc<Options>,
    #[serde(skip)]
    servers: Arc<[NodeId]>,
    /// Whether a repeated write keeps its tag.
    #[serde(skip)]
    dedupe: bool,
    me: NodeId,
    // On disk:
    registers: Registers,
    #[serde(skip)]
    journal: Journal<Registers, Record>,
    // In memory:
    /// By client: the request that this replica coordinates.
    operations: SortedMap<Sender, QuorumOperation>,
    /// The number of rounds since the last crash.
    rounds: u32,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct QuorumOperation {
    request: Arc<Request>,
    round: Round,
    phase: QuorumPhase,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
enum QuorumPhase {
    /// Asks a majority for tags and values. These replicas have replied.
    Query(SortedMap<NodeId, RegisterList>),
    /// Stores these values at a majority. These replicas have acknowledged them.
    Update(RegisterList, SortedSet<NodeId>),
}

impl Process for Abd {
    type Message = Message;
    type Timer = Timer;
    /// The options, and whether a repeated write keeps its tag.
    type Options = (Arc<Options>, bool);

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        let (options, dedupe) = cx.options().clone();
        let mut replica = Self {
            options,
            servers: cx.servers().into(),
            dedupe,
            me: cx.me(),
            registers: Registers::default(),
            journal: Journal::default(),
            operations: SortedMap::new(),
            rounds: 0,
        };
        replica.recover(cx);
        replica
    }

    /// Begins to coordinate a request. A retry of the request in progress changes nothing.
    fn on_request(&mut self, request: Request, cx: &mut Context<'_, Self>) {
        let request = &Arc::new(request);
        let (id, subject) = (request.id, u64::from(request.id.sequence));
        let (given, newest) = if self.dedupe {
            let running = self.operations.get(&id.client.sender());
            (self.registers.last_tag_of(id.client), running.map(|running| running.request.id))
        } else {
            (None, None)
        };
        if newest == Some(id) {
            return;
        }
        if newest > Some(id) || given.is_some_and(|(sequence, _)| sequence > id.sequence) {
            return cx.mark(OUTDATED, subject);
        }
        let Some(write) = written(&request.op) else {
            return match &request.op {
                KVSOperation::Get(_) | KVSOperation::MGet(_) | KVSOperation::GetAll => self.query(request, cx),
                _ => self.reply(request, KVSResponse::UNSUPPORTED, cx),
            };
        };
        match given {
            Some((sequence, tag)) if sequence == id.sequence => {
                cx.mark(KEEPS_TAG, subject);
                self.update(request, [write.tagged(tag)].into(), cx);
            }
            _ if cx.rule(Rule::WriteAsksFirst, true) => self.query(request, cx),
            _ => self.choose_tag(request, write, None, cx),
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, cx: &mut Context<'_, Self>) {
        match message {
            Message::Query { round, keys } => {
                let entries = self.registers.entries(keys.as_deref());
                cx.durably().send(from, Message::QueryReply { round, entries });
            }
            Message::QueryReply { round, entries } => self.on_query_reply(from, round, entries, cx),
            Message::Update { round, entries, .. } => {
                self.store(&entries, cx);
                cx.durably().send(from, Message::UpdateAck { round });
            }
            Message::UpdateAck { round } => self.on_update_ack(from, round, cx),
        }
    }

    /// Sends the messages again that replicas have not answered.
    fn on_timer(&mut self, Timer::Resend: Timer, cx: &mut Context<'_, Self>) {
        for operation in self.operations.values() {
            operation.send(&self.servers, self.me, cx);
        }
        if !self.operations.is_empty() {
            cx.set_timer(Timer::Resend, self.options.resend_after);
        }
    }

    fn status(&self) -> ServerStatus<'_> {
        ServerStatus { lines: Some(Box::new(|| self.registers.lines())), ..ServerStatus::default() }
    }

    fn values(&self) -> ServerValues<'_> {
        ServerValues::Storage(StorageRef::Machine(self.registers.values()))
    }

    fn inspect(&self) -> Option<&dyn Inspect> {
        Some(self)
    }

    fn describe(message: &Message) -> Label<'_> {
        Label::lazy(message.into(), message).among(message::KINDS)
    }

    fn describe_timer(timer: &Timer) -> Label<'_> {
        timer.label()
    }
}

impl Abd {
    /// Returns the tags of all keys, including deleted ones.
    fn tags(&self) -> &SortedMap<Key, Tag> {
        self.registers.tags()
    }

    fn recover(&mut self, cx: &mut Context<'_, Self>) {
        // A replica that has forgotten a tag could give it to another value, and a client's retry a second tag. So it
        // stays out.
        let recovered = match self.journal.recover(cx.disk()) {
            Ok(recovered) => recovered,
            Err(damaged) => return cx.refuse_to_start(damaged.fault),
        };
        if let Some((registers, records)) = recovered {
            self.registers = records.iter().fold(registers, Registers::after);
            cx.mark(RECOVERED, self.tags().len() as u64);
        }
        self.journal.checkpoint(cx.disk(), &self.registers);
    }

    /// Changes the registers, here and on disk.
    fn write(&mut self, record: &Record, cx: &mut Context<'_, Self>) {
        self.registers = core::mem::take(&mut self.registers).after(record);
        self.journal.append(cx.disk(), record);
        if self.journal.is_due(self.options.limits.records(CHECKPOINT_AFTER_RECORDS), cx.disk()) {
            self.journal.checkpoint(cx.disk(), &self.registers);
        }
    }

    /// Stores the values whose tags are newer.
    fn store(&mut self, entries: &[Register], cx: &mut Context<'_, Self>) {
        for entry in entries {
            match self.tags().get(&entry.key) {
                Some(tag) if *tag > entry.tag => cx.mark(HAS_NEWER, tag.number),
                Some(tag) if *tag == entry.tag => {}
                _ => self.write(&Record { entry: entry.clone(), given_to: None }, cx),
            }
        }
    }

    /// Starts the first phase: asks for the newest tags and values.
    fn query(&mut self, request: &Arc<Request>, cx: &mut Context<'_, Self>) {
        let round = self.start(request, QuorumPhase::Query(SortedMap::new()), cx);
        self.on_query_reply(self.me, round, self.registers.entries(requested_keys(&request.op).as_deref()), cx);
    }

    fn on_query_reply(&mut self, from: NodeId, round: Round, entries: RegisterList, cx: &mut Context<'_, Self>) {
        let Some(QuorumOperation { request, phase: QuorumPhase::Query(replies), .. }) = self.in_round(round) else {
            return;
        };
        replies.insert(from, entries);
        let (to_read, to_write) = quorums(cx);
        if replies.len() < to_read {
            return;
        }
        let (request, replies) = (request.clone(), core::mem::take(replies));
        let newest = newest(&replies);
        if let Some(write) = written(&request.op) {
            return self.choose_tag(&request, write, newest.first().map(|entry| entry.tag), cx);
        }
        let have_it = replies.values().filter(|entries| **entries == newest).count();
        if cx.rule(Rule::ReadWritesBack, have_it < to_write) {
            cx.mark(WRITES_BACK, u64::from(request.id.sequence));
            self.update(&request, newest, cx);
        } else {
            self.reply(&request, result(&request.op, &newest), cx);
        }
    }

    /// Gives a write a tag above `newest` and above this replica's tag for the key, which covers the earlier writes
    /// that it has coordinated.
    fn choose_tag(
        &mut self,
        request: &Arc<Request>,
        write: Written<'_>,
        newest: Option<Tag>,
        cx: &mut Context<'_, Self>,
    ) {
        let highest = newest.max(self.tags().get(write.key).copied());
        let tag = Tag { number: highest.map_or(0, |tag| tag.number) + 1, replica: self.me };
        let entry = write.tagged(tag);
        self.write(&Record { entry: entry.clone(), given_to: Some(request.id) }, cx);
        self.update(request, [entry].into(), cx);
    }

    /// Starts the second phase: stores values at a majority.
    fn update(&mut self, request: &Arc<Request>, entries: RegisterList, cx: &mut Context<'_, Self>) {
        self.store(&entries, cx);
        let round = self.start(request, QuorumPhase::Update(entries, SortedSet::new()), cx);
        self.on_update_ack(self.me, round, cx);
    }

    fn on_update_ack(&mut self, from: NodeId, round: Round, cx: &mut Context<'_, Self>) {
        let Some(QuorumOperation { request, phase: QuorumPhase::Update(entries, stored), .. }) = self.in_round(round)
        else {
            return;
        };
        stored.insert(from);
        let (_, to_write) = quorums(cx);
        if stored.len() >= to_write {
            let (request, entries) = (request.clone(), entries.clone());
            self.reply(&request, result(&request.op, &entries), cx);
        }
    }

    /// Starts a phase of a request and sends its message to the other replicas. Returns its round.
    fn start(&mut self, request: &Arc<Request>, phase: QuorumPhase, cx: &mut Context<'_, Self>) -> Round {
        self.rounds += 1;
        let round = Round { incarnation: cx.incarnation(), number: self.rounds };
        let operation = QuorumOperation { request: request.clone(), round, phase };
        operation.send(&self.servers, self.me, cx);
        // If other requests are in progress, the timer is already running. Restarting it for each new request could
        // delay it forever.
        if self.operations.is_empty() {
            cx.set_timer(Timer::Resend, self.options.resend_after);
        }
        self.operations.insert(request.id.client.sender(), operation);
        round
    }

    fn in_round(&mut self, round: Round) -> Option<&mut QuorumOperation> {
        self.operations.values_mut().find(|operation| operation.round == round)
    }

    #[track_caller]
    fn reply(&mut self, request: &Request, result: KVSResponse, cx: &mut Context<'_, Self>) {
        self.operations.remove(&request.id.client.sender());
        cx.durably().reply(request.id, result);
    }
}

impl QuorumOperation {
    /// Sends the phase's message to the other replicas that have not answered it.
    fn send(&self, servers: &[NodeId], me: NodeId, cx: &mut Context<'_, Abd>) {
        let round = self.round;
        for server in servers.iter().copied().filter(|server| *server != me) {
            match &self.phase {
                QuorumPhase::Query(replies) if !replies.contains_key(&server) => {
                    cx.durably().send(server, Message::Query { round, keys: requested_keys(&self.request.op) });
                }
                QuorumPhase::Update(entries, stored) if !stored.contains(&server) => {
                    let (id, entries) = (self.request.id, entries.clone());
                    cx.durably().send(server, Message::Update { round, id, entries });
                }
                QuorumPhase::Query(_) | QuorumPhase::Update(..) => {}
            }
        }
    }
}

/// Returns how many replicas must answer a query, and how many must store a value, this one included.
#[expect(clippy::cast_possible_truncation, reason = "nodes are numbered by u32")]
fn quorums(cx: &mut Context<'_, Abd>) -> (usize, usize) {
    let (read, write) = cx.options().0.quorums(cx.servers().len() as u32);
    if cx.rule(Rule::AskMajority, read > 1 || write > 1) { (read as usize, write as usize) } else { (1, 1) }
}

/// What a write stores. None is a deletion.
#[derive(Clone, Copy)]
struct Written<'a> {
    key: &'a Key,
    value: Option<&'a Value>,
}

impl Written<'_> {
    fn tagged(self, tag: Tag) -> Register {
        Register { key: self.key.clone(), tag, value: self.value.cloned() }
    }
}

/// Returns the key and the value that an operation writes; None unless it is a put or a delete.
fn written(op: &KVSOperation) -> Option<Written<'_>> {
    match op {
        KVSOperation::Put(key, value) => Some(Written { key, value: Some(value) }),
        KVSOperation::Delete(key) => Some(Written { key, value: None }),
        _ => None,
    }
}

/// Returns the keys whose registers an operation needs; None for all.
fn requested_keys(op: &KVSOperation) -> Option<Arc<[Key]>> {
    if *op == KVSOperation::GetAll { None } else { Some(op.keys().into()) }
}

/// Returns the newest entry of each key.
fn newest(replies: &SortedMap<NodeId, RegisterList>) -> RegisterList {
    let mut newest: SortedMap<&Key, &Register> = SortedMap::new();
    for entry in replies.values().flat_map(|entries| entries.iter()) {
        let known = newest.entry(&entry.key).or_insert(entry);
        if known.tag < entry.tag {
            *known = entry;
        }
    }
    newest.into_values().cloned().collect()
}

/// Returns the response to an operation that has read or written these entries.
fn result(op: &KVSOperation, entries: &[Register]) -> KVSResponse {
    let values = |key: &Key| -> Vec<Value> {
        entries.iter().filter(|entry| entry.key == *key).filter_map(|entry| entry.value.clone()).collect()
    };
    let kept =
        |key: &Key| KeyEntry { key: key.clone(), values: values(key), context: Default::default(), version: None };
    match op {
        KVSOperation::Put(..) => KVSResponse::PutOk,
        KVSOperation::Delete(_) => KVSResponse::DeleteOk,
        KVSOperation::Get(key) => KVSResponse::GetResult { values: values(key), context: Default::default() },
        KVSOperation::MGet(keys) => KVSResponse::Items(keys.iter().map(kept).collect()),
        _ => {
            let items = entries.iter().filter(|entry| entry.value.is_some()).map(|entry| kept(&entry.key)).collect();
            KVSResponse::All { shard: "all".into(), epoch: 1, items }
        }
    }
}
