//! Invariants of a single server.
//!
//! - **reference map**: the server equals a reference map that applies requests in order of arrival, each once.
//! - **journal replay** (with a journal): replaying the journal gives the server's state.
//! - **durable prefix** (with a journal): the writes that survive a crash are a prefix of all writes, and include every
//!   acknowledged one.

use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::disk::Disk;
use kvs_process::message::Message;
use kvs_process::model::{ClientId, KVSOperation, KVSResponse, Key, Request, RequestId, Response, Value, VectorClock};
use kvs_process::process::{NodeId, Server};
use kvs_process::store::component::server::ServerOptions;
use kvs_process::store::invariant::{Invariant, InvariantResult, ObservedStep, RunFacts, WorldEvent, check, violated};

use crate::server::DirectServer;
use crate::storage::{KVSCore, Sessions};
use crate::stores::shared_invariants::format_entries;

type ReferenceMap = SortedMap<Key, Value>;

/// The reply that the reference map gives to a client's latest request.
#[derive(Clone)]
struct ExpectedReply {
    sequence: u32,
    values: Vec<Value>,
    /// How many writes the reply depends on: all that came before the request, plus the request itself if it is a
    /// write.
    required_writes: usize,
}

#[derive(Clone, Default)]
pub(super) struct LocalInvariants {
    has_journal: bool,
    has_dedupe: bool,
    /// The expected data of the server.
    map: ReferenceMap,
    /// The reply that each client's latest request must get.
    expected: SortedMap<ClientId, ExpectedReply>,
    /// Every write that took effect and was not lost since, oldest first.
    writes: Vec<(RequestId, KVSOperation)>,
    /// How many of the first `writes` must survive a crash, because the server has sent a reply that depends on them.
    required_writes: usize,
    /// Whether the server has crashed, and its recovered state has yet to be checked.
    is_recovering: bool,
}

impl Invariant for LocalInvariants {
    fn on_event(&mut self, event: &WorldEvent<'_>, _facts: &RunFacts) -> InvariantResult {
        match event {
            WorldEvent::Delivered {
                message: Message::Request(request),
                ..
            } => self.on_request(request),
            WorldEvent::Crashed { .. } => self.is_recovering = true,
            _ => {}
        }
        Ok(())
    }

    fn on_reply(&mut self, _server: NodeId, _request: &Request, response: &Arc<Response>) -> InvariantResult {
        self.check_reply(response)
    }

    fn on_step(&mut self, step: &ObservedStep<'_>) -> InvariantResult {
        let disk = step.cluster.disk(step.node);
        let Some(server) = step.server() else { return Ok(()) };
        self.check_state(server, disk)
    }
}

impl LocalInvariants {
    pub(super) fn new(options: &ServerOptions) -> Self {
        Self {
            has_journal: options.journal,
            has_dedupe: options.dedupe,
            ..Self::default()
        }
    }

    /// Applies a request that has reached the server to the reference map, unless it is a duplicate or outdated.
    fn on_request(&mut self, request: &Request) {
        let last = self
            .expected
            .get(&request.id.client)
            .map_or(0, |expected| expected.sequence);
        if request.id.sequence <= last {
            return;
        }
        apply(&mut self.map, &request.op);

        // The server doesn't remember its replies to reads of several keys, so these have no single expected reply.
        let Some(key) = request.op.key() else { return };
        let mut values = Vec::new();
        if request.op.is_write() {
            self.writes.push((request.id, request.op.clone()));
        } else if let Some(value) = self.map.get(key) {
            values.push(value.clone());
        }
        let expected = ExpectedReply {
            sequence: request.id.sequence,
            values,
            required_writes: self.writes.len(),
        };
        self.expected.insert(request.id.client, expected);
    }

    /// Checks a reply as it leaves the server, and records that the writes on which the reply depends must now survive
    /// a crash.
    fn check_reply(&mut self, response: &Response) -> InvariantResult {
        let newest = self.expected.get(&response.id.client);
        let Some(expected) = newest.filter(|newest| newest.sequence == response.id.sequence) else {
            // The client has moved on to another request and ignores this reply.
            return Ok(());
        };
        if let KVSResponse::GetResult { values, .. } = &response.result
            && *values != expected.values
        {
            let expected = KVSResponse::GetResult {
                values: expected.values.clone(),
                context: VectorClock::default(),
            };
            return violated(
                "reference map",
                format!(
                    "{} was answered {}, but the right reply is {expected}",
                    response.id, response.result
                ),
            );
        }
        self.required_writes = self.required_writes.max(expected.required_writes);
        Ok(())
    }

    /// Checks that the server's data equals both the reference map and the result of replaying its journal.
    fn check_state(&mut self, server: &Server, disk: &Disk) -> InvariantResult {
        let Some(core) = server.storage().machine::<KVSCore>() else {
            return Ok(());
        };
        let Some(server) = server.get::<DirectServer>() else {
            return Ok(());
        };
        let stored: ReferenceMap = core.iter().map(|(key, value)| (key.clone(), value.clone())).collect();

        if self.is_recovering {
            self.is_recovering = false;
            self.on_recovery(server.sessions(), &stored)?;
        }
        if stored != self.map {
            return violated(
                "reference map",
                format!(
                    "it stores {}, but should store {}",
                    format_entries(&stored),
                    format_entries(&self.map)
                ),
            );
        }

        // A damaged journal is never replayed: the server would detect the damage and refuse to start.
        let is_intact = self.has_journal && !disk.has_rotted();
        check(!is_intact || server.replay(disk) == *core, "journal replay", || {
            format!("replaying the journal doesn't lead to {}", format_entries(&stored))
        })
    }

    /// Checks the state after a crash, and rewinds the reference map to it. With a journal, that state must be the
    /// result of a prefix of the writes that includes all acknowledged ones.
    fn on_recovery(&mut self, sessions: &Sessions, stored: &ReferenceMap) -> InvariantResult {
        let kept = if self.has_journal {
            self.surviving_writes(sessions, stored)
        } else {
            Some(0)
        };
        let Some(kept) = kept else {
            return violated("durable prefix", self.describe_loss(stored));
        };

        self.writes.truncate(kept);
        self.required_writes = self.required_writes.min(kept);
        self.map.clone_from(stored);

        // The server now answers retries from its recovered client table, so expect the replies stored there.
        self.expected.clear();
        for served in sessions.iter() {
            let values = match &served.result {
                KVSResponse::GetResult { values, .. } => values.clone(),
                _ => Vec::new(),
            };
            let expected = ExpectedReply {
                sequence: served.id.sequence,
                values,
                required_writes: kept,
            };
            self.expected.insert(served.id.client, expected);
        }
        Ok(())
    }

    /// Returns how many writes survived a crash: the length of the longest prefix of `writes` that produces the
    /// recovered state. Returns `None` if there is no such prefix, or if it is shorter than `required_writes`.
    fn surviving_writes(&self, sessions: &Sessions, stored: &ReferenceMap) -> Option<usize> {
        let mut map = ReferenceMap::new();
        let mut longest = stored.is_empty().then_some(0);
        for (length, (id, op)) in (1..).zip(&self.writes) {
            // Several prefixes can lead to the same data, but a write that is missing from the client table is
            // certainly lost.
            if self.has_dedupe && sessions.last_sequence(id.client) < id.sequence {
                break;
            }
            apply(&mut map, op);
            if map == *stored {
                longest = Some(length);
            }
        }
        longest.filter(|length| *length >= self.required_writes)
    }

    fn describe_loss(&self, stored: &ReferenceMap) -> String {
        let last = match self.writes[..self.required_writes].last() {
            Some((id, op)) => format!(" (the last acknowledged one is {op}, {id})"),
            None => String::new(),
        };
        let stored = format_entries(stored);
        let required = self.required_writes;
        format!("after a crash, the server holds {stored}, not the result of its first {required} or more writes{last}")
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
