use alloc::boxed::Box;
use alloc::sync::Arc;

use serde::{Deserialize, Serialize};

use super::group::{Group, GroupSnapshot};
use super::smr::{KVStoreError, KVStoreSMR, Snapshot};
use super::transactions::{Records, TransactionOptions};
use super::{KVSCore, StorageRef, smr};
use crate::custom::{CustomMachine, Encoded, Part};
use crate::op::{ClientId, KVSOperation, KVSResponse, Key, RequestId};
use crate::request::{Request, Response, Seen, Write};
use crate::sorted::SortedMap;
use crate::time::Time;
use crate::transaction::{Action, ShardCommand, TransactionOp};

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
    /// Looks up a request.
    pub fn recall(&self, id: RequestId) -> Known {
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

/// The values of a state machine.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum MachineState {
    /// One value per key. Supports puts, deletes and reads.
    Core(KVSCore),
    /// Supports all commands.
    Smr(Arc<KVStoreSMR>),
    /// Versions and locks. Supports the commands of transactions.
    Transactions(Records, #[serde(skip)] TransactionOptions),
    /// A user's state machine for each key. Supports the commands of that machine.
    Custom(SortedMap<Key, Encoded>, #[serde(skip)] Part<dyn CustomMachine>),
}

/// A state machine: the values and the last response to each client. Replicas that execute the same requests in the
/// same order stay equal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Machine {
    /// The values.
    pub state: MachineState,
    /// The client table.
    pub served: Sessions,
    /// Whether requests are deduplicated.
    #[serde(skip)]
    dedupe: bool,
    /// The keys that the replicas own, if the keys are divided into shards.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) group: Option<Box<Group>>,
}

/// A snapshot of a machine for totally ordered operations, to be sent to another server or written to disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MachineSnapshot {
    /// The values.
    pub core: KVSCore,
    /// The client table.
    pub served: Sessions,
    /// The parts that only some machines have.
    pub extra: ExtraState,
}

/// The part of a snapshot that only some machines have.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum ExtraState {
    /// Nothing.
    #[default]
    Nothing,
    /// The state of a [`KVStoreSMR`]. Then `core` is empty.
    Smr(Snapshot),
    /// The keys that the replicas own.
    Group(GroupSnapshot),
    /// The versions and locks of transactions, and the keys that the replicas own. Then `core` is empty.
    Transactions(Records, Option<GroupSnapshot>),
    /// The states of a user's machines, and the keys that the replicas own. Then `core` is empty.
    Custom(SortedMap<Key, Encoded>, Option<GroupSnapshot>),
}

impl MachineSnapshot {
    /// Whether the value of a key is the result of this write.
    pub fn carries(&self, write: &Write) -> bool {
        let value = match &self.extra {
            ExtraState::Smr(smr) => smr.state.data.get(&write.key).map(|entry| &entry.value),
            ExtraState::Nothing | ExtraState::Group(_) => self.core.get(&write.key),
            ExtraState::Transactions(records, _) => records.newest(&write.key),
            ExtraState::Custom(..) => return false,
        };
        value == write.value.as_ref()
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
        match &self.state {
            MachineState::Core(core) => StorageRef::Core(core),
            MachineState::Smr(store) => StorageRef::Smr(store),
            MachineState::Transactions(records, _) => StorageRef::Transactions(records),
            MachineState::Custom(states, _) => StorageRef::Custom(states),
        }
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
        let response = match &mut self.state {
            MachineState::Smr(store) => answer(request, smr::execute(Arc::make_mut(store), &request.op)),
            MachineState::Core(core) if request.op.written().is_some() => answer(request, core.apply(&request.op)),
            MachineState::Transactions(records, options) => match &request.op {
                KVSOperation::Transaction(TransactionOp::Command(command)) => {
                    answer(request, records.execute(command, *options))
                }
                _ => self.read(request),
            },
            MachineState::Custom(states, machine)
                if let KVSOperation::Custom(op) = &request.op
                    && op.is_write =>
            {
                let (state, response) = machine.apply(states.get(&op.key), &op.data);
                states.insert(op.key.clone(), state);
                answer(request, KVSResponse::Custom(response))
            }
            MachineState::Core(_) | MachineState::Custom(..) => self.read(request),
        };
        if self.remembers(request) {
            self.served.remember(response.clone());
        }
        Some(response)
    }

    /// Whether the replicas own all keys of a request and have received them.
    fn accepts(&self, request: &Request) -> bool {
        self.group.as_ref().is_none_or(|group| group.accepts(&request.op))
    }

    /// Begins the next decided slot. `logged` is the time decided with it, `here` the server's own clock. A
    /// deterministic state machine ignores `here`.
    pub fn begin_slot(&mut self, logged: Time, here: Time) {
        if let MachineState::Smr(store) = &mut self.state {
            let slot = store.state().slot.map_or(0, |last| last.saturating_add(1));
            Arc::make_mut(store).begin_slot(slot, logged, here);
        }
    }

    /// Returns the number of slots between two snapshots.
    pub fn snapshot_every(&self) -> u32 {
        const OTHERWISE: u32 = 16;
        match &self.state {
            MachineState::Smr(store) => store.config().snapshot_every.max(1),
            MachineState::Core(_) | MachineState::Transactions(..) | MachineState::Custom(..) => OTHERWISE,
        }
    }

    /// Answers a read from the local state.
    pub fn read(&mut self, request: &Request) -> Arc<Response> {
        if !self.accepts(request) {
            return answer(request, KVSResponse::Refused(KVStoreError::WrongShard));
        }
        if let (MachineState::Smr(store), Some(key)) = (&mut self.state, request.op.key()) {
            Arc::make_mut(store).read_here(key);
        }
        if let (
            MachineState::Transactions(records, options),
            KVSOperation::Transaction(TransactionOp::Command(command)),
        ) = (&self.state, &request.op)
            && let ShardCommand { key, start, action: Action::Read } = &**command
        {
            return answer(request, records.read(key, *start, *options));
        }
        if let (MachineState::Custom(states, machine), KVSOperation::Custom(op)) = (&self.state, &request.op) {
            let (_, response) = machine.apply(states.get(&op.key), &op.data);
            return answer(request, KVSResponse::Custom(response));
        }
        let storage = self.storage();
        let result = match &request.op {
            KVSOperation::GetAll => self.read_all(),
            KVSOperation::MGet(keys) => storage.read_several(keys),
            KVSOperation::Get(key) => storage.read(key),
            KVSOperation::Exists(key) => KVSResponse::Exists(!storage.kept(key).values.is_empty()),
            KVSOperation::ListKeys => KVSResponse::Keys(storage.keys().into()),
            KVSOperation::Size => KVSResponse::Size(storage.keys().len() as u64),
            KVSOperation::Put(..)
            | KVSOperation::PutIf(..)
            | KVSOperation::PutFor(..)
            | KVSOperation::Delete(_)
            | KVSOperation::Clear
            | KVSOperation::Batch(_)
            | KVSOperation::Cas(..)
            | KVSOperation::Keyless(_)
            | KVSOperation::Move(_)
            | KVSOperation::Transaction(_)
            | KVSOperation::Custom(_) => KVSResponse::Refused(KVStoreError::Unsupported),
        };
        answer(request, result)
    }

    fn read_all(&self) -> KVSResponse {
        let all = self.storage().all();
        match &self.group {
            None => KVSResponse::All { shard: "all".into(), epoch: 1, items: all },
            Some(group) => {
                let items = all.iter().filter(|kept| group.owns(&kept.key)).cloned().collect();
                KVSResponse::All { shard: group.name().as_str().into(), epoch: group.epoch(), items }
            }
        }
    }

    /// Takes a snapshot.
    pub fn snapshot(&self) -> MachineSnapshot {
        let (core, extra) = match &self.state {
            MachineState::Core(core) => (
                core.clone(),
                self.group.as_ref().map_or(ExtraState::Nothing, |group| ExtraState::Group(group.snapshot())),
            ),
            MachineState::Smr(store) => {
                let (state, is_compressed) = (Arc::new(store.state().clone()), store.config().snapshot_compression);
                (KVSCore::default(), ExtraState::Smr(Snapshot { state, is_compressed }))
            }
            MachineState::Transactions(records, _) => {
                let group = self.group.as_ref().map(|group| group.snapshot());
                (KVSCore::default(), ExtraState::Transactions(records.clone(), group))
            }
            MachineState::Custom(states, _) => {
                let group = self.group.as_ref().map(|group| group.snapshot());
                (KVSCore::default(), ExtraState::Custom(states.clone(), group))
            }
        };
        MachineSnapshot { core, served: self.served.clone(), extra }
    }

    /// Replaces the whole state with a snapshot.
    pub fn install(&mut self, snapshot: &MachineSnapshot) {
        match &mut self.state {
            MachineState::Smr(store) => {
                let state = if let ExtraState::Smr(snapshot) = &snapshot.extra {
                    (*snapshot.state).clone()
                } else {
                    Default::default()
                };
                Arc::make_mut(store).set_state(state);
            }
            MachineState::Transactions(records, _) => {
                *records = match &snapshot.extra {
                    ExtraState::Transactions(records, _) => records.clone(),
                    _ => Records::default(),
                };
            }
            MachineState::Custom(states, _) => {
                *states = match &snapshot.extra {
                    ExtraState::Custom(states, _) => states.clone(),
                    _ => SortedMap::new(),
                };
            }
            MachineState::Core(core) => core.clone_from(&snapshot.core),
        }
        if let (
            Some(group),
            ExtraState::Group(snapshot)
            | ExtraState::Transactions(_, Some(snapshot))
            | ExtraState::Custom(_, Some(snapshot)),
        ) = (&mut self.group, &snapshot.extra)
        {
            group.install(snapshot);
        }
        self.served = snapshot.served.clone();
    }
}

fn answer(request: &Request, result: KVSResponse) -> Arc<Response> {
    Response { id: request.id, result, seen: Seen::default() }.into()
}
