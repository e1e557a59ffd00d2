use alloc::boxed::Box;
use alloc::sync::Arc;

use kvs_process::data::SortedMap;
use kvs_process::model::{
    ClientId, KVSOperation, KVSResponse, KVStoreError, KeyValue, MachineState, Request, RequestId, Response, Seen,
    Snapshot, Write,
};
use kvs_process::status::StorageRef;
use kvs_process::time::Time;
use serde::{Deserialize, Serialize};

use super::group::{Group, GroupSnapshot};

/// The client table: the last response to each client. It lets a retried request take effect only once.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Sessions(SortedMap<ClientId, Arc<Response>>);

/// The client table's answer about a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Known {
    /// The request is new.
    New,
    /// The request was served before, with this response.
    Repeated(Arc<Response>),
    /// The client has had a later request served.
    Outdated,
}

impl Sessions {
    pub(crate) fn recall(&self, id: RequestId) -> Known {
        match self.0.get(&id.client) {
            Some(served) if id.sequence < served.id.sequence => Known::Outdated,
            Some(served) if id.sequence == served.id.sequence => Known::Repeated(served.clone()),
            _ => Known::New,
        }
    }

    /// Stores a response. It replaces the previous one to the same client.
    pub fn remember(&mut self, response: Arc<Response>) {
        self.0.insert(response.id.client, response);
    }

    /// Returns the sequence number of the client's last served request; 0 if there is none.
    pub fn last_sequence(&self, client: ClientId) -> u32 {
        self.0.get(&client).map_or(0, |served| served.id.sequence)
    }

    /// Iterates over the last responses, in client order.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = &Arc<Response>> {
        self.0.values()
    }
}

/// A state machine: the values and the last response to each client. Replicas that execute the same requests in the
/// same order stay equal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Machine {
    /// The values.
    pub state: MachineState,
    /// The client table.
    pub served: Sessions,
    #[serde(skip)]
    dedupe: bool,
    /// The keys that the replicas own, if the keys are divided into shards.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) group: Option<Box<Group>>,
}

/// A snapshot of a machine for totally ordered operations, to be sent to another server or written to disk.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct MachineSnapshot {
    /// The values; None in the snapshot of a server that has not taken one yet.
    pub state: Option<Snapshot>,
    /// The client table.
    pub served: Sessions,
    /// The keys that the replicas own, if the keys are divided into shards.
    pub group: Option<GroupSnapshot>,
    /// The machine that it was taken of, in which checks and pictures look values up. It isn't encoded.
    #[serde(skip)]
    pub origin: Option<MachineState>,
}

/// Shows only what travels in a message.
impl core::fmt::Debug for MachineSnapshot {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        let Self { state, served, group, origin: _ } = self;
        f.debug_struct("MachineSnapshot").field("state", state).field("served", served).field("group", group).finish()
    }
}

impl PartialEq for MachineSnapshot {
    fn eq(&self, other: &Self) -> bool {
        self.state == other.state && self.served == other.served && self.group == other.group
    }
}

impl Eq for MachineSnapshot {}

impl MachineSnapshot {
    pub(crate) fn key_count(&self) -> Option<usize> {
        Some(self.state.as_ref()?.get::<KeyValue>()?.iter().count())
    }

    /// Whether the value of a key is the result of this write. False for a snapshot that has been decoded.
    pub fn carries(&self, write: &Write) -> bool {
        if self.state.is_none() {
            return write.value.is_none();
        }
        self.origin.as_ref().is_some_and(|machine| machine.value(&write.key) == write.value)
    }
}

impl Machine {
    /// A machine that has served no requests. `dedupe`: whether a retried request takes effect only once. `group`: the
    /// keys that it owns, if the keys are divided into shards.
    pub fn new(state: MachineState, dedupe: bool, group: Option<Group>) -> Self {
        Self { state, served: Sessions::default(), dedupe, group: group.map(Box::new) }
    }

    /// Returns the keys that the replicas own, if the keys are divided into shards.
    pub fn group(&self) -> Option<&Group> {
        self.group.as_deref()
    }

    /// Returns the values for reading.
    pub fn storage(&self) -> StorageRef<'_> {
        StorageRef::Machine(&*self.state)
    }

    /// Looks up a request in the client table. Always [`Known::New`] without deduplication.
    pub fn known(&self, request: &Request) -> Known {
        if let KVSOperation::Move(step) = &request.op {
            let is_done = self.has_done(step);
            return if is_done { Known::Repeated(answer(request, KVSResponse::PutOk)) } else { Known::New };
        }
        match self.served.recall(request.id) {
            _ if !self.remembers(request) => Known::New,
            // Another part of the same read, for another group. Keys that moved have brought its response along.
            Known::Repeated(_) if self.group.is_some() && request.op.is_asked_in_parts() => Known::New,
            known => known,
        }
    }

    /// Whether the client table has the responses to such requests. Repeating a command of a transaction is harmless.
    fn remembers(&self, request: &Request) -> bool {
        self.dedupe && !matches!(request.op, KVSOperation::Transaction(_))
    }

    /// Executes a request after all earlier ones. With deduplication, a duplicate gets the first response again, or
    /// None if its client has already had a later request served.
    pub fn execute(&mut self, request: &Request) -> Option<Arc<Response>> {
        if let KVSOperation::Move(step) = &request.op {
            return Some(answer(request, self.take_step(step)?));
        }
        match self.known(request) {
            Known::Repeated(response) => return Some(response),
            Known::Outdated => return None,
            Known::New => {}
        }
        if !self.accepts(request) {
            return Some(answer(request, KVSResponse::Refused(KVStoreError::WrongShard)));
        }
        let result = self.state.to_mut().execute(&request.op);
        let response = self.respond(request, result);
        if self.remembers(request) {
            self.served.remember(response.clone());
        }
        Some(response)
    }

    /// Whether the replicas own all keys of a request and have received them.
    pub(crate) fn accepts(&self, request: &Request) -> bool {
        self.group.as_ref().is_none_or(|group| group.accepts(&request.op))
    }

    /// Begins the next decided slot. `logged` is the time decided with it, `here` the server's own clock. A
    /// deterministic state machine ignores `here`.
    pub fn begin_slot(&mut self, logged: Time, here: Time) {
        self.state.to_mut().next_slot(logged, here);
    }

    /// Whether a request must go through the log in any read mode: a write, or a read of a value that has expired.
    pub fn needs_slot(&self, request: &Request) -> bool {
        request.op.is_write() || self.state.must_log(&request.op, request.called)
    }

    /// Answers a read from the local state.
    pub fn read(&mut self, request: &Request) -> Arc<Response> {
        if !self.accepts(request) {
            return answer(request, KVSResponse::Refused(KVStoreError::WrongShard));
        }
        let result = self.state.to_mut().execute_locally(&request.op);
        self.respond(request, result)
    }

    /// Completes the result of the state machine: answers the reads that it doesn't support from its stored values, and
    /// leaves out the keys of other shards.
    fn respond(&self, request: &Request, mut result: KVSResponse) -> Arc<Response> {
        if matches!(result, KVSResponse::Refused(KVStoreError::Unsupported)) {
            result = self.storage().look_up(&request.op);
        }
        if let (KVSResponse::All { items, .. }, Some(group)) = (&result, &self.group) {
            let items = items.iter().filter(|kept| group.owns(&kept.key)).cloned().collect();
            result = KVSResponse::All { shard: group.name().as_str().into(), epoch: group.epoch(), items };
        }
        answer(request, result)
    }

    /// Takes a snapshot.
    pub fn snapshot(&self) -> MachineSnapshot {
        let group = self.group.as_ref().map(|group| group.snapshot());
        MachineSnapshot {
            state: Some(self.state.save()),
            served: self.served.clone(),
            group,
            origin: Some(self.state.clone()),
        }
    }

    /// Replaces the whole state with a snapshot. Returns false, and changes nothing, if it is that of another type of
    /// machine.
    #[must_use]
    pub fn install(&mut self, snapshot: &MachineSnapshot) -> bool {
        if let Some(state) = &snapshot.state
            && self.state.to_mut().load(state).is_none()
        {
            return false;
        }
        if let (Some(group), Some(snapshot)) = (&mut self.group, &snapshot.group) {
            group.install(snapshot);
        }
        self.served = snapshot.served.clone();
        true
    }
}

fn answer(request: &Request, result: KVSResponse) -> Arc<Response> {
    Response { id: request.id, result, seen: Seen::default() }.into()
}
