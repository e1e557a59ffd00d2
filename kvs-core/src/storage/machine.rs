//! The replicated state of a server that executes requests in an agreed order.
//!
//! A protocol such as Raft or Paxos decides which requests go into each slot of the log. For each slot, the server
//! calls [`Machine::begin_slot`], and then [`Machine::execute`] for each request. The client table and the ownership of
//! shards are replicated along with the values, so all replicas detect the same retries and refuse the same keys. A
//! replica that has fallen behind catches up from a [`MachineSnapshot`].

use alloc::boxed::Box;
use alloc::sync::Arc;

use kvs_process::model::{
    KVSOperation, KVSResponse, KVStoreError, KeyValue, MachineState, Request, Response, Seen, Snapshot, Write,
};
use kvs_process::status::StorageRef;
use kvs_process::time::Time;
use serde::{Deserialize, Serialize};

use super::group::{Group, GroupSnapshot};
use super::sessions::{RequestStatus, Sessions};

/// A state machine: the values and the last response to each client. Replicas that execute the same requests in the
/// same order stay equal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Machine {
    /// The application's state machine, which holds the values.
    pub state: MachineState,
    /// The client table: the last response to each client.
    pub served: Sessions,
    /// Whether the client table is used to detect retries.
    #[serde(skip)]
    dedupe: bool,
    /// The keys that the replicas own, if the keys are divided into shards.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) group: Option<Box<Group>>,
}

impl Machine {
    /// Creates a machine that has served no requests.
    ///
    /// With `dedupe`, a retried request takes effect only once. `group` is None unless the keys are divided into
    /// shards.
    pub fn new(state: MachineState, dedupe: bool, group: Option<Group>) -> Self {
        Self {
            state,
            served: Sessions::default(),
            dedupe,
            group: group.map(Box::new),
        }
    }

    /// Returns the keys that the replicas own, if the keys are divided into shards.
    pub fn group(&self) -> Option<&Group> {
        self.group.as_deref()
    }

    /// Returns the values for reading.
    pub fn storage(&self) -> StorageRef<'_> {
        StorageRef::Machine(&*self.state)
    }

    /// Looks up a request in the client table. Always [`RequestStatus::New`] without deduplication.
    pub fn request_status(&self, request: &Request) -> RequestStatus {
        // The steps that move keys between shards aren't in the client table. The group's state shows which are done.
        if let KVSOperation::Move(step) = &request.op {
            let is_done = self.has_executed(step);
            return if is_done {
                RequestStatus::Repeated(response_to(request, KVSResponse::PutOk))
            } else {
                RequestStatus::New
            };
        }
        if !self.deduplicates(request) {
            return RequestStatus::New;
        }

        match self.served.status(request.id) {
            // A read of several keys goes to several groups under one request ID. If keys have moved here since, the
            // stored response may be another group's part of the answer, so the read must be executed again.
            RequestStatus::Repeated(_) if self.group.is_some() && request.op.is_splittable() => RequestStatus::New,
            status => status,
        }
    }

    /// Whether retries of this request are answered from the client table. The commands of transactions don't need
    /// that, because repeating them is harmless.
    fn deduplicates(&self, request: &Request) -> bool {
        self.dedupe && !matches!(request.op, KVSOperation::Transaction(_))
    }

    /// Executes the next request of the log, and returns its response. With deduplication, a retry just gets the
    /// original response again.
    ///
    /// Returns None for a duplicate that is older than its client's last served request. Also returns None if the
    /// request moves keys between shards, and the group isn't ready for that step.
    pub fn execute(&mut self, request: &Request) -> Option<Arc<Response>> {
        if let KVSOperation::Move(step) = &request.op {
            return Some(response_to(request, self.execute_step(step)?));
        }

        match self.request_status(request) {
            RequestStatus::Repeated(response) => return Some(response),
            RequestStatus::Outdated => return None,
            RequestStatus::New => {}
        }
        if !self.accepts(request) {
            return Some(response_to(request, KVSResponse::Refused(KVStoreError::WrongShard)));
        }

        let result = self.state.to_mut().execute(&request.op);
        let response = self.respond(request, result);
        if self.deduplicates(request) {
            self.served.remember(response.clone());
        }
        Some(response)
    }

    /// Whether the replicas own all keys of a request and have received them.
    pub(crate) fn accepts(&self, request: &Request) -> bool {
        self.group.as_ref().is_none_or(|group| group.accepts(&request.op))
    }

    /// Begins the next decided slot of the log. `logged` is the time recorded in that slot, and `local` is the time on
    /// this server's own clock. A deterministic state machine ignores `local`.
    pub fn begin_slot(&mut self, logged: Time, local: Time) {
        self.state.to_mut().next_slot(logged, local);
    }

    /// Whether a request must go through the log, even if the server may answer reads locally. That holds for writes,
    /// and for reads of a value that is due to expire, because expiry changes the replicated state.
    pub fn needs_slot(&self, request: &Request) -> bool {
        request.op.is_write() || self.state.must_log(&request.op, request.called)
    }

    /// Answers a read from the local state.
    pub fn read(&mut self, request: &Request) -> Arc<Response> {
        if !self.accepts(request) {
            return response_to(request, KVSResponse::Refused(KVStoreError::WrongShard));
        }
        let result = self.state.to_mut().execute_locally(&request.op);
        self.respond(request, result)
    }

    /// Turns the state machine's `result` into a response. A read that the state machine doesn't support is answered
    /// from the stored values instead. A list of all keys is narrowed to those that this shard owns.
    fn respond(&self, request: &Request, mut result: KVSResponse) -> Arc<Response> {
        if matches!(result, KVSResponse::Refused(KVStoreError::Unsupported)) {
            result = self.storage().look_up(&request.op);
        }
        if let KVSResponse::All { items, .. } = &result
            && let Some(group) = &self.group
        {
            let items = items.iter().filter(|entry| group.owns(&entry.key)).cloned().collect();
            result = KVSResponse::All {
                shard: group.name().as_str().into(),
                epoch: group.epoch(),
                items,
            };
        }
        response_to(request, result)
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

    /// Replaces the whole state with a snapshot. Returns false, and changes nothing, if the snapshot comes from a
    /// different type of state machine.
    #[must_use]
    pub fn install(&mut self, snapshot: &MachineSnapshot) -> bool {
        if let Some(state) = &snapshot.state {
            let is_loaded = self.state.to_mut().load(state).is_some();
            if !is_loaded {
                return false;
            }
        }
        if let Some(group) = &mut self.group
            && let Some(snapshot) = &snapshot.group
        {
            group.install(snapshot);
        }
        self.served = snapshot.served.clone();
        true
    }
}

fn response_to(request: &Request, result: KVSResponse) -> Arc<Response> {
    Response {
        id: request.id,
        result,
        seen: Seen::default(),
    }
    .into()
}

/// A snapshot of a [`Machine`], to be sent to another server or written to disk.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct MachineSnapshot {
    /// The state machine's values. None in the empty snapshot that a server has before it takes its first one.
    pub state: Option<Snapshot>,
    /// The client table: the last response to each client.
    pub served: Sessions,
    /// The keys that the replicas own, if the keys are divided into shards.
    pub group: Option<GroupSnapshot>,
    /// The state that the snapshot was taken from, so that the simulator can look up values without decoding the
    /// snapshot. It isn't serialized.
    #[serde(skip)]
    pub origin: Option<MachineState>,
}

/// Leaves out `origin`, which is not part of the encoded snapshot.
impl core::fmt::Debug for MachineSnapshot {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        let Self {
            state,
            served,
            group,
            origin: _,
        } = self;
        f.debug_struct("MachineSnapshot")
            .field("state", state)
            .field("served", served)
            .field("group", group)
            .finish()
    }
}

impl PartialEq for MachineSnapshot {
    fn eq(&self, other: &Self) -> bool {
        self.state == other.state && self.served == other.served && self.group == other.group
    }
}

impl Eq for MachineSnapshot {}

impl MachineSnapshot {
    /// Returns the number of keys, if this is a snapshot of a [`KeyValue`] store.
    pub(crate) fn key_count(&self) -> Option<usize> {
        Some(self.state.as_ref()?.get::<KeyValue>()?.iter().count())
    }

    /// Whether this snapshot has the value of `write` under its key. The lookup needs `origin`, so this returns false
    /// if the snapshot's values were deserialized.
    pub fn carries(&self, write: &Write) -> bool {
        // An empty snapshot has no keys, so it only agrees with a deletion.
        if self.state.is_none() {
            return write.value.is_none();
        }
        self.origin
            .as_ref()
            .is_some_and(|machine| machine.value(&write.key) == write.value)
    }
}
