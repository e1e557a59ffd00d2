//! Invariants of a single server.
//!
//! - **reference map**: the server equals a reference map that applies requests in order of arrival, each once.
//! - **journal replay** (with a journal): replaying the journal gives the server's state.
//! - **durable prefix** (with a journal): after a crash, a prefix of the writes is left that includes all acknowledged
//!   ones.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::disk::Disk;
use kvs_process::message::Message;
use kvs_process::model::{ClientId, KVSOperation, KVSResponse, Key, Request, RequestId, Response, Value, VectorClock};
use kvs_process::process::{NodeId, Server};
use kvs_process::store::component::server::ServerOptions;
use kvs_process::store::invariant::{Checked, Facts, Invariant, Step, WorldEvent, check, violated};

use crate::server::DirectServer;
use crate::storage::{KVSCore, Sessions};
use crate::stores::shared_invariants::shown;

type ReferenceMap = SortedMap<Key, Value>;

#[derive(Clone)]
struct ExpectedAnswer {
    sequence: u32,
    values: Vec<Value>,
    /// The number of writes that the answer depends on: for a read, those before it; for a write, also the write
    /// itself.
    rests_on: usize,
}

#[derive(Clone, Default)]
pub(super) struct LocalInvariants {
    has_journal: bool,
    has_dedupe: bool,
    /// The expected data of the server.
    map: ReferenceMap,
    /// Each client's latest request since the last boot.
    expected: SortedMap<ClientId, ExpectedAnswer>,
    /// Every write that took effect and was not lost since, oldest first.
    writes: Vec<(RequestId, KVSOperation)>,
    /// The number of these writes that a crash must not erase, because an answer that left the server depends on them.
    required: usize,
    has_crashed: bool,
}

impl Invariant for LocalInvariants {
    fn on_event(&mut self, event: &WorldEvent<'_>, _facts: &Facts) -> Checked {
        match event {
            WorldEvent::Delivered { message: Message::Request(request), .. } => self.arrived(request),
            WorldEvent::Crashed { .. } => self.has_crashed = true,
            _ => {}
        }
        Ok(())
    }

    fn on_reply(&mut self, _server: NodeId, _request: &Request, response: &Arc<Response>) -> Checked {
        self.check_answer(response)
    }

    fn on_step(&mut self, step: &Step<'_>) -> Checked {
        let disk = step.cluster.disk(step.node);
        let Some(server) = step.server() else { return Ok(()) };
        self.compare(server, disk)
    }
}

impl LocalInvariants {
    pub(super) fn new(options: &ServerOptions) -> Self {
        Self { has_journal: options.journal, has_dedupe: options.dedupe, ..Self::default() }
    }

    /// A request arrives: applies it to the reference map, unless that was done before.
    fn arrived(&mut self, request: &Request) {
        let last = self.expected.get(&request.id.client).map_or(0, |expected| expected.sequence);
        if request.id.sequence <= last {
            return;
        }
        apply(&mut self.map, &request.op);
        // A read of several keys is always executed anew, and not remembered.
        let Some(key) = request.op.key() else { return };
        let values = self.map.get(key).filter(|_| !request.op.is_write()).cloned().into_iter().collect();
        if request.op.is_write() {
            self.writes.push((request.id, request.op.clone()));
        }
        let expected = ExpectedAnswer { sequence: request.id.sequence, values, rests_on: self.writes.len() };
        self.expected.insert(request.id.client, expected);
    }

    /// An answer leaves the server. From now on, a crash must not erase the writes that it depends on.
    fn check_answer(&mut self, response: &Response) -> Checked {
        let newest = self.expected.get(&response.id.client);
        let Some(ExpectedAnswer { values: expected, rests_on, .. }) =
            newest.filter(|newest| newest.sequence == response.id.sequence)
        else {
            // The client has moved on to another request and ignores this answer.
            return Ok(());
        };
        if let KVSResponse::GetResult { values, .. } = &response.result
            && values != expected
        {
            let expected = KVSResponse::GetResult { values: expected.clone(), context: VectorClock::default() };
            return violated(
                "reference map",
                format!("{} was answered {}, but the reference map says {expected}", response.id, response.result),
            );
        }
        self.required = self.required.max(*rests_on);
        Ok(())
    }

    fn compare(&mut self, server: &Server, disk: &Disk) -> Checked {
        let Some(core) = server.storage().machine::<KVSCore>() else { return Ok(()) };
        let Some(server) = server.get::<DirectServer>() else { return Ok(()) };
        let held: ReferenceMap = core.iter().map(|(key, value)| (key.clone(), value.clone())).collect();
        if self.has_crashed {
            self.has_crashed = false;
            self.check_recovery(server.sessions(), &held)?;
        }
        if held != self.map {
            return violated(
                "reference map",
                format!("the server stores {}, but the reference map has {}", shown(&held), shown(&self.map)),
            );
        }
        // The server will notice damage, and not start.
        let is_intact = self.has_journal && !disk.has_rotted();
        check(!is_intact || server.replay(disk) == *core, "journal replay", || {
            format!("replaying the journal doesn't lead to {}", shown(&held))
        })
    }

    /// Checks the state after a crash. With a journal, it must be the result of a prefix of the writes that
    /// includes all acknowledged ones.
    fn check_recovery(&mut self, sessions: &Sessions, held: &ReferenceMap) -> Checked {
        let kept = if self.has_journal {
            let mut map = ReferenceMap::new();
            let mut prefixes = Vec::from([map.clone()]);
            for (_, op) in &self.writes {
                apply(&mut map, op);
                prefixes.push(map.clone());
            }
            // Several prefixes can lead to equal states. Where the prefix ends, and whether a retry would count as a
            // new request, follows from the server's table of clients.
            let is_forgotten = |(id, _): &(RequestId, KVSOperation)| sessions.last_sequence(id.client) < id.sequence;
            let forgotten = self.writes.iter().position(is_forgotten).filter(|_| self.has_dedupe);
            let remembered = forgotten.unwrap_or(self.writes.len());
            let matching = prefixes[..=remembered].iter().rposition(|prefix| prefix == held);
            let Some(kept) = matching.filter(|kept| *kept >= self.required) else {
                let last = match self.required.checked_sub(1).map(|last| &self.writes[last]) {
                    Some((id, op)) => format!(" (the last acknowledged one is {op}, {id})"),
                    None => String::new(),
                };
                let (held, required) = (shown(held), self.required);
                return violated(
                    "durable prefix",
                    format!(
                        "after a crash, the server holds {held}, not the result of its first {required} or more \
                         writes{last}"
                    ),
                );
            };
            kept
        } else {
            0
        };
        self.writes.truncate(kept);
        self.required = self.required.min(kept);
        self.map.clone_from(held);
        // The server's table of clients says which request of each client it has executed last.
        self.expected.clear();
        for served in sessions.iter() {
            let answer = match &served.result {
                KVSResponse::GetResult { values, .. } => values.clone(),
                _ => Vec::new(),
            };
            let expected = ExpectedAnswer { sequence: served.id.sequence, values: answer, rests_on: kept };
            self.expected.insert(served.id.client, expected);
        }
        Ok(())
    }
}

fn apply(map: &mut ReferenceMap, op: &KVSOperation) {
    match op {
        KVSOperation::Put(key, value) => {
            map.insert(key.clone(), value.clone());
        }
        KVSOperation::Delete(key) => {
            map.remove(key);
        }
        _ => {}
    }
}
