//! Follows one key through a run: which writes each node had when, and which messages carried one of these writes.
//!
//! Logs name a write by its request ID. Stores, journals and gossip keep only its value, and clients write `1` all the
//! time. So the trail comes from a replay in which each write has a value of its own, and a deletion is one of them. It
//! counts only if the run itself does the same at each step.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_core::consensus::primary_backup::PrimaryBackup;
use kvs_core::consensus::{EntryState, LogEntry, Term};
use kvs_core::disk::WriteNumber;
use kvs_core::lattice::{CausalVersion, HybridTimestamp};
use kvs_core::op::{BatchOperation, KVSOperation, Key, KeyMove, MoveStep, RequestId, Value};
use kvs_core::process::{Mark, NodeId};
use kvs_core::request::Write;
use kvs_core::server::abd::{self, Tag};
use kvs_core::server::{Message, Node, Server};
use kvs_core::sharding;
use kvs_core::sorted::{SortedMap, SortedSet};
use kvs_core::storage::StorageRef;
use kvs_core::time::Time;
use kvs_core::zoo::Architecture;

use super::contradiction::{found, write_of};
use super::record::{Record, Transit};
use crate::world::{Loss, Moment, Observer, World, WorldEvent};
use crate::{Input, Operation, Recording, Runner};

/// The most events of a run whose logs are followed. A look at a log takes much longer than an event.
const LOGGED_EVENTS_MAX: u64 = 200_000;

/// The version of a value in a store in which the greatest one wins.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Stamp {
    /// The tag of an ABD register.
    Tag(Tag),
    /// A timestamp.
    Time(HybridTimestamp),
    /// A Lamport timestamp.
    Version(CausalVersion),
}

/// A node's state for the key. It is empty while the node is down. Writes are indices into the history.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct State {
    pub(super) is_down: bool,
    /// The writes that a read would find.
    pub(super) writes: Vec<usize>,
    pub(super) stamp: Option<Stamp>,
    /// The slot in which the followed write waits to be applied.
    pub(super) waits_in: Option<u64>,
    /// The slot of its log that has the followed write, applied or not.
    pub(super) slot: Option<u64>,
    /// Whether it knows that this slot is decided, and has not executed it.
    pub(super) is_blocked: bool,
    pub(super) role: &'static str,
    pub(super) leads: bool,
    /// If it leads: its ballot, term or view.
    pub(super) term: Option<Term>,
    /// Whether its shard map gives the key to other servers.
    pub(super) is_foreign: bool,
    /// With primary-backup: the members of its view.
    pub(super) view: Vec<NodeId>,
    /// Whether its shard map has only one server for the key.
    pub(super) has_one_owner: bool,
}

/// A step that changed the state of a node.
#[derive(Clone, Debug, Default)]
pub(super) struct Change {
    pub(super) at: Moment,
    pub(super) state: State,
    /// The message that the node handled, with its kind.
    pub(super) cause: Option<(Transit, &'static str)>,
    /// The mark that it left, if that was the only one.
    pub(super) note: Option<Mark>,
    /// Its last write to its disk. If it went down: the last one that was durable.
    pub(super) disk: WriteNumber,
}

/// A message that matters to the key.
#[derive(Clone, Debug)]
pub(super) struct Passage {
    pub(super) transit: Transit,
    pub(super) kind: &'static str,
    pub(super) content: Content,
    pub(super) sent: Moment,
    /// When it arrived or was lost. None while it is on its way.
    pub(super) end: Option<(Moment, Option<Loss>)>,
    /// The wall clock of the receiver when it handled the message, and its only mark.
    pub(super) clock: Time,
    pub(super) note: Option<Mark>,
    /// Whether the receiver wrote to its disk when it handled the message.
    pub(super) has_written: bool,
    /// Whether the receiver had then served a later request of the followed write's client.
    pub(super) is_overtaken: bool,
}

impl Passage {
    pub(super) fn arrived(&self) -> Option<Moment> {
        self.end.filter(|(_, loss)| loss.is_none()).map(|(at, _)| at)
    }
}

/// Why a message matters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Content {
    /// It is a client's request about the key.
    Request(RequestId),
    /// It brings the followed write from one server to another.
    Write,
    /// It hands keys over to another shard.
    Handoff,
    /// It can be a replica's part of a quorum read.
    Reply,
}

/// The execution of a slot.
#[derive(Clone, Debug)]
pub(super) struct Execution {
    pub(super) at: Moment,
    pub(super) node: NodeId,
    pub(super) slot: u64,
    pub(super) requests: Vec<RequestId>,
}

/// How the writes of a replay are told apart.
#[derive(Clone, Copy)]
struct Renaming {
    /// Whether a value keeps its length, on which disk faults depend. Otherwise, it keeps its place in the order of
    /// values, by which some stores break ties.
    keeps_length: bool,
    /// Whether deletions become puts.
    has_deletions: bool,
}

/// The last known positions in a node's log, and on its disk.
#[derive(Clone, Copy, Default)]
struct LogView {
    /// The slot with the followed write.
    slot: Option<u64>,
    /// The last slot that it has applied since it booted.
    applied: Option<u64>,
    /// The last write to its disk, and the last one that is durable.
    written: WriteNumber,
    durable: WriteNumber,
}

/// The history of a key up to a moment, and the way of one of its writes.
pub(super) struct Trail<'a> {
    store: &'a Architecture,
    pub(super) key: &'a Key,
    /// The operations of the run.
    operations: &'a [Operation],
    /// The same operations, with a value of its own for each write.
    pub(super) renamed: Vec<Operation>,
    /// By renamed value: its write.
    writers: SortedMap<Value, usize>,
    /// The followed write, and its renamed content once it has begun.
    write: (usize, Option<Write>),
    /// The server that answered the followed write.
    confirmer: Option<NodeId>,
    /// By server: its changes, beginning with an empty state.
    changes: Vec<Vec<Change>>,
    /// In the order in which they were sent.
    pub(super) passages: Vec<Passage>,
    /// Two executions of one slot with different commands, in the order of time.
    pub(super) conflicts: Vec<[Execution; 2]>,
    /// By group and slot: the first execution.
    executions: SortedMap<(Option<usize>, u64), Execution>,
    /// By server and slot: the last execution.
    executed: SortedMap<(NodeId, u64), Execution>,
    logs: Vec<LogView>,
    /// The step in progress: its moment, the servers that have acted, and the message and marks of the receiver.
    now: Moment,
    acted: SortedSet<NodeId>,
    cause: Option<(Transit, &'static str)>,
    marks: SortedSet<Mark>,
}

impl<'a> Trail<'a> {
    /// Follows a key and one of its writes to the end of a run. None if its writes can't be told apart.
    pub(super) fn new(record: &'a Record, key: &'a Key, write: usize) -> Option<Self> {
        let run = &record.run.runner;
        let is_too_long = run.architecture().is_ordered() && run.world().events() > LOGGED_EVENTS_MAX;
        // What the variables of a program mean can't be seen from outside.
        (!is_too_long && run.architecture().program.is_none()).then_some(())?;
        [(true, true), (true, false), (false, false)].into_iter().find_map(|(keeps_length, has_deletions)| {
            Self::replay(record, key, write, Renaming { keeps_length, has_deletions })
        })
    }

    fn replay(record: &'a Record, key: &'a Key, write: usize, renaming: Renaming) -> Option<Self> {
        let run = &record.run.runner;
        let (store, operations) = (run.architecture(), run.history().operations());
        let mut trail = Self {
            store,
            key,
            operations,
            renamed: Vec::new(),
            writers: SortedMap::new(),
            write: (write, None),
            confirmer: record.seen.answer(operations[write].id, None).map(|(answer, _)| answer.server),
            changes: vec![vec![Change::default()]; store.servers as usize],
            passages: Vec::new(),
            conflicts: Vec::new(),
            executions: SortedMap::new(),
            executed: SortedMap::new(),
            logs: vec![LogView::default(); store.servers as usize],
            now: Moment::default(),
            acted: SortedSet::new(),
            cause: None,
            marks: SortedSet::new(),
        };
        let mut plain = Runner::new(run.recording().clone(), &mut ());
        let mut renamed = Runner::new(rename(run, key, renaming), &mut trail);
        let mut known = 0;
        loop {
            for (index, operation) in renamed.history().operations().iter().enumerate().skip(known) {
                let content = write_of(operation, key);
                trail.writers.extend(content.iter().filter_map(|it| Some((it.value.clone()?, index))));
                trail.write.1 = if index == write { content } else { trail.write.1 };
                known += 1;
            }
            trail.look(renamed.world(), plain.world())?;
            if plain.replay().progress() >= run.replay().progress() {
                break;
            }
            trail.now = plain.next_moment().filter(|now| renamed.next_moment() == Some(*now))?;
            (plain.step(&mut ()) && renamed.step(&mut trail)).then_some(())?;
        }
        trail.renamed = renamed.history().operations().to_vec();
        (trail.renamed.len() == operations.len()).then_some(trail)
    }

    pub(super) fn write(&self) -> usize {
        self.write.0
    }

    /// Returns the changes of a server up to a moment. There is at least one.
    pub(super) fn changes(&self, node: NodeId, until: Moment) -> &[Change] {
        let all = &self.changes[node.index()];
        &all[..all.partition_point(|change| change.at <= until)]
    }

    pub(super) fn state(&self, node: NodeId, at: Moment) -> &State {
        &self.changes[node.index()][self.changes(node, at).len() - 1].state
    }

    /// Returns the writes that a read found. None if it isn't a read of the key with a reply.
    pub(super) fn found(&self, read: usize) -> Option<Vec<usize>> {
        self.writers_of(found(&self.renamed[read], self.key)?)
    }

    /// Returns the first slot in which each request was executed. Empty unless all servers agree on a single log.
    pub(super) fn slots(&self) -> SortedMap<RequestId, u64> {
        let executions =
            self.executions.values().rev().filter(|_| self.conflicts.is_empty() && !self.store.has_groups());
        let mut slots = SortedMap::new();
        executions.for_each(|it| slots.extend(it.requests.iter().map(|id| (*id, it.slot))));
        slots
    }

    /// Returns what a server had executed by a moment, in the order of slots.
    pub(super) fn executed(&self, node: NodeId, at: Moment) -> impl Iterator<Item = &Execution> {
        self.executed.values().filter(move |it| it.node == node && it.at <= at)
    }

    /// Returns the instance of the protocol that a server belongs to.
    pub(super) fn group(&self, node: NodeId) -> Option<usize> {
        self.store.groups().position(|group| group.contains(&node.0))
    }

    fn writers_of(&self, values: &[Value]) -> Option<Vec<usize>> {
        values.iter().map(|value| self.writers.get(value).copied()).collect()
    }

    /// Notes the state of the servers that have acted. None if they don't show the same writes as in the run itself.
    fn look(&mut self, world: &World<Node>, plain: &World<Node>) -> Option<()> {
        let (cause, marks) = (self.cause.take(), core::mem::take(&mut self.marks));
        let note = marks.first().copied().filter(|_| marks.len() == 1);
        let RequestId { client, sequence } = self.operations[self.write.0].id;
        if let Some((Transit { id, to, .. }, _)) = cause
            && let Ok(index) = self.passages.binary_search_by_key(&id, |passage| passage.transit.id)
        {
            let passage = &mut self.passages[index];
            (passage.clock, passage.note) = (world.now().shifted(world.clock_offset_us(to)), note);
            passage.has_written = self.logs[to.index()].written < plain.disk(to).last_write();
            passage.is_overtaken = world.node(to).as_server().is_some_and(|it| it.last_served(client) > sequence);
        }
        for node in core::mem::take(&mut self.acted) {
            let state = self.state_of(world, node)?;
            let values = |write: &usize| write_of(self.operations.get(*write)?, self.key)?.value;
            let expected: SortedSet<Value> = state.writes.iter().filter_map(values).collect();
            (expected == shown(plain, node, self.key).into_iter().flatten().collect()).then_some(())?;
            if state != *self.state(node, self.now) {
                let cause = cause.filter(|(transit, _)| transit.to == node);
                let disk = if state.is_down { self.logs[node.index()].durable } else { plain.disk(node).last_write() };
                self.changes[node.index()].push(Change { at: self.now, state, cause, note, disk });
            }
        }
        for (node, log) in self.store.server_ids().zip(&mut self.logs) {
            (log.written, log.durable) = (plain.disk(node).last_write(), plain.disk(node).durable());
        }
        Some(())
    }

    fn state_of(&mut self, world: &World<Node>, node: NodeId) -> Option<State> {
        if !world.is_up(node) {
            self.logs[node.index()].applied = None;
            return Some(State { is_down: true, ..State::default() });
        }
        let (server, status) = (world.node(node).as_server(), world.node(node).status());
        let log = status.as_ref().map_or(&[][..], |status| &status.log);
        let leading = status.as_ref().filter(|status| status.leads);
        let mut writes = self.writers_of(&shown(world, node, self.key).unwrap_or_default())?;
        if writes.is_empty() {
            writes.extend(server.and_then(|server| self.deletion(server, node)));
        }
        if let Node::Acceptor(acceptor) = &**world.node(node) {
            self.logs[node.index()].slot.take_if(|slot| *slot < acceptor.truncated());
        }
        let view = server.and_then(Server::primary_backup).map(PrimaryBackup::view);
        let map = server.and_then(Server::shard_map);
        // With primary-backup, only the primary has requests that wait.
        let id = self.operations[self.write.0].id;
        let open = log.iter().find(|slot| slot.state == EntryState::Proposed && slot.has(id));
        // A status has only the newest slots, and a primary finishes them in order.
        let is_hidden = |waiting: &u64| {
            log.first().is_some_and(|first| first.index > *waiting && first.state == EntryState::Proposed)
        };
        let hidden = self.state(node, self.now).waits_in.filter(|slot| is_hidden(slot) && writes != [self.write.0]);
        let open = hidden.or(open.map(|slot| slot.index)).filter(|_| view.is_some());
        // In the log of another shard than the one that confirmed it, the write has no effect.
        let is_home = self.confirmer.is_none_or(|confirmer| self.group(confirmer) == self.group(node));
        let has_log = server.and_then(Server::applied).is_some() || matches!(**world.node(node), Node::Acceptor(_));
        Some(State {
            is_down: false,
            writes,
            stamp: server.and_then(|server| stamp(server, self.key)),
            waits_in: if has_log { self.look_at_log(node, log) } else { open }.filter(|_| is_home),
            slot: self.logs[node.index()].slot,
            is_blocked: log.iter().any(|slot| slot.state == EntryState::Chosen && slot.has(id)),
            role: status.as_ref().map_or("", |status| status.role.name()),
            leads: leading.is_some(),
            term: leading.and_then(|status| status.term),
            view: Vec::from_iter(view.iter().flat_map(|it| it.primary.iter().chain(&*it.backups)).map(|it| it.node)),
            has_one_owner: map.is_some_and(|map| map.shard_of(self.key).nodes.len() == 1),
            is_foreign: map.is_some_and(|map| !map.owns(node, self.key)),
        })
    }

    /// Returns the deletion because of which a server has no value, among those that have not become puts.
    fn deletion(&self, server: &Server, node: NodeId) -> Option<usize> {
        let deletes = |it: &Operation| write_of(it, self.key).is_some_and(|write| write.value.is_none());
        let before = self.state(node, self.now).writes.first().copied();
        let is_deleted = match server.storage() {
            storage @ StorageRef::Lattice(_) => storage.holds(self.key),
            _ => before.is_some(),
        };
        let is_unnamed = |index: &usize| self.writers.values().all(|write| write != index);
        let last = || {
            let called = self.operations.partition_point(|operation| operation.called <= self.now.time);
            (0..called).rfind(|index| deletes(&self.operations[*index]) && is_unnamed(index))
        };
        is_deleted.then(|| before.filter(is_unnamed).or_else(last))?
    }

    /// Notes the slots that a node has applied. Returns the one in which the followed write waits.
    fn look_at_log(&mut self, node: NodeId, slots: &[LogEntry]) -> Option<u64> {
        let LogView { slot: before, applied, .. } = self.logs[node.index()];
        let done = || slots.iter().filter(|slot| slot.state == EntryState::Applied);
        for entry in done() {
            let (number, requests) = (&entry.index, Vec::from_iter(entry.requests()));
            let execution = Execution { at: self.now, node, slot: *number, requests: requests.clone() };
            let first = self.executions.entry((self.group(node), *number)).or_insert_with(|| execution.clone());
            if first.requests != requests && Some(*number) > applied {
                self.conflicts.push([first.clone(), execution.clone()]);
            }
            if Some(*number) > applied || !self.executed.contains_key(&(node, *number)) {
                self.executed.insert((node, *number), execution);
            }
        }
        let id = self.operations[self.write.0].id;
        // In Rabia, a replica only proposes a request until the slot is decided.
        let stored = if self.store.smr().is_some() { EntryState::Chosen } else { EntryState::Accepted };
        let seen = slots.iter().find(|slot| slot.state >= stored && slot.has(id));
        // A status has only the newest slots.
        let older = before.filter(|number| slots.first().is_some_and(|first| first.index > *number));
        let view = LogView {
            slot: seen.map(|slot| slot.index).or(older),
            applied: done().map(|slot| slot.index).max().max(applied),
            ..self.logs[node.index()]
        };
        self.logs[node.index()] = view;
        view.slot.filter(|_| seen.map_or(view.slot > view.applied, |slot| slot.state != EntryState::Applied))
    }

    fn content(&self, message: &Message) -> Option<Content> {
        match (message, message.as_request()) {
            (_, Some(request)) => match &request.op {
                KVSOperation::Move(KeyMove { step: MoveStep::Install, .. }) => Some(Content::Handoff),
                op => (op.keys().contains(self.key) || op.writes(self.key)).then_some(Content::Request(request.id)),
            },
            (Message::Abd(abd::Message::QueryReply { .. }), _) => Some(Content::Reply),
            _ if self.write.1.as_ref().is_some_and(|write| message.carries(write)) => Some(Content::Write),
            (Message::Sharding(sharding::Message::Handoff { .. }), _) => Some(Content::Handoff),
            (Message::Program(_), _) => self.store.dynamo().map(|_| Content::Reply),
            _ => None,
        }
    }
}

impl Observer<Node> for Trail<'_> {
    fn saw(&mut self, _: Time, event: WorldEvent<'_, Node>) {
        self.acted.extend(Some(event.node()).filter(|node| self.store.is_server(*node)));
        let (transit, message, end) = match event {
            WorldEvent::Sent { id, from, to, message, .. } => (Transit { id, from, to }, message, None),
            WorldEvent::Lost { id, from, to, message, why } => (Transit { id, from, to }, message, Some(Some(why))),
            WorldEvent::Delivered { id, from, to, message } => (Transit { id, from, to }, message, Some(None)),
            WorldEvent::Marked { mark, .. } => return self.marks.extend([mark]),
            _ => return,
        };
        let (kind, sent, end) = (message.kind(), self.now, end.map(|loss| (self.now, loss)));
        if matches!(event, WorldEvent::Delivered { .. }) {
            self.cause = Some((transit, kind));
        }
        match self.passages.binary_search_by_key(&transit.id, |passage| passage.transit.id) {
            Ok(index) => self.passages[index].end = end,
            Err(index) if let Some(content) = self.content(message).filter(|_| self.store.is_server(transit.to)) => {
                let (clock, note, has_written, is_overtaken) = Default::default();
                self.passages.insert(
                    index,
                    Passage { transit, kind, content, sent, end, clock, note, has_written, is_overtaken },
                );
            }
            Err(_) => {}
        }
    }
}

/// Returns the values that a server shows under a key. None if it is down, or runs a user's program.
pub(super) fn shown(world: &World<Node>, node: NodeId, key: &Key) -> Option<Vec<Value>> {
    let server = world.node(node).as_server().filter(|_| world.is_up(node))?;
    let own = server.storage().kept(key).values;
    Some(server.sharding().filter(|_| own.is_empty()).map_or(own, |sharding| sharding.leaving().kept(key).values))
}

fn stamp(server: &Server, key: &Key) -> Option<Stamp> {
    match (server.abd(), server.storage()) {
        (Some(abd), _) => abd.tags().get(key).copied().map(Stamp::Tag),
        (_, StorageRef::Lattice(store)) => {
            let stored = store.get(key)?;
            stored.timestamp().map(Stamp::Time).or(stored.version().map(Stamp::Version))
        }
        _ => None,
    }
}

/// Returns the recording of a run in which no two calls write the same value to a key.
fn rename(run: &Runner, key: &Key, renaming: Renaming) -> Recording {
    let mut counts = SortedMap::<Value, usize>::new();
    for value in run.history().operations().iter().filter_map(|it| write_of(it, key)?.value) {
        *counts.entry(value).or_default() += 1;
    }
    let mut fresh = |old: &str| {
        if Value::new(old).is_ok_and(|old| counts.get(&old) == Some(&1)) {
            return None;
        }
        let mut stem = String::from(old);
        let is_shortened = renaming.keeps_length && stem.pop().is_some();
        let short = ('!'..='~').filter(|_| is_shortened).map(|last| format!("{stem}{last}"));
        let long = (0..=counts.len()).map(|number| format!("{old}\0{number}"));
        let new = short.chain(long).filter_map(|new| Value::new(&new).ok()).find(|new| !counts.contains_key(new))?;
        counts.insert(new.clone(), 0);
        Some(new)
    };
    let mut recording = run.recording().clone();
    let mut inputs = recording.swap_tail(0, Vec::new());
    for (_, input) in &mut inputs {
        let Input::Call { call, .. } = input else { continue };
        match &mut Arc::make_mut(call).op {
            op if !op.writes(key) => {}
            KVSOperation::Put(_, value) | KVSOperation::PutFor(_, value, _) | KVSOperation::PutIf(_, value, _) => {
                *value = fresh(value.as_str()).unwrap_or_else(|| value.clone());
            }
            KVSOperation::Batch(batch) => {
                for command in Arc::make_mut(batch) {
                    if let BatchOperation::Put(written, value) = command
                        && written == key
                    {
                        *value = fresh(value.as_str()).unwrap_or_else(|| value.clone());
                    }
                }
            }
            op @ KVSOperation::Delete(_) if renaming.has_deletions => {
                *op = fresh("\0").map_or_else(|| op.clone(), |value| KVSOperation::Put(key.clone(), value));
            }
            _ => {}
        }
    }
    recording.swap_tail(0, inputs);
    recording
}
