//! A server of any store, as the simulator and real processes see it.
//!
//! [`Server`] hides the type of its [`Process`]. It passes events to the process, after filtering out requests for
//! other shards and duplicates if it is configured to. It also gives checks and figures read access to the process's
//! status and stored values.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::any::Any;
use core::fmt::{self, Debug};

use once_cell::race::OnceBox;
use serde::{Serialize, Serializer};

use super::hosted::{AnyHosted, Capabilities, Hosted};
use super::{Effect, Event, Host, NodeId, Process, SendWhen, SourceLine, Timer, fields, split_field};
use crate::data::{Data, SortedSet};
use crate::message::{Codec, Message, health_check, sharding};
use crate::model::{KVSResponse, Key, KeyValue, RequestId, StateMachine, Value};
use crate::options::OptionSpec;
use crate::routing::map::ShardMap;
use crate::status::{KeyLine, ServerStatus, ServerValues, ShardStatus, StorageRef, Wait};

/// A server of any store: a [`Process`] with its type erased.
pub struct Server {
    hosted: Box<dyn AnyHosted>,
    stores_values: bool,
    /// The safety rules that are switched off.
    rules_off: Vec<&'static OptionSpec>,
    /// The shard map, if the server must refuse the keys of other shards.
    fixed_shards: Option<Arc<ShardMap>>,
    /// The IDs of the requests received since the boot. None unless the server drops duplicates.
    seen_requests: Option<SortedSet<RequestId>>,
    /// A copy of the process's values. It is made on demand, because nothing reads the values after most steps.
    cached_values: OnceBox<KeyValue>,
}

impl Server {
    /// Creates a server that will run `P`. `servers` must be sorted and include this server.
    pub fn new<P: Process<M, Message: Data> + Clone, M: StateMachine>(
        options: Arc<P::Options>,
        servers: Arc<[NodeId]>,
    ) -> Self {
        let capabilities = Capabilities {
            clone: Some(P::clone),
            codec: Some(Codec::new::<P::Message>()),
        };
        Self::with_capabilities::<P, M>(options, servers, capabilities)
    }

    pub(crate) fn with_capabilities<P: Process<M>, M: StateMachine>(
        options: Arc<P::Options>,
        servers: Arc<[NodeId]>,
        capabilities: Capabilities<P>,
    ) -> Self {
        debug_assert!(servers.is_sorted());
        Self {
            hosted: Box::new(Hosted::<P, M>::new(options, servers, capabilities)),
            stores_values: true,
            rules_off: Vec::new(),
            fixed_shards: None,
            seen_requests: None,
            cached_values: OnceBox::new(),
        }
    }

    /// Declares that the server keeps no copy of the values, like a proxy or an acceptor. Checks then don't compare it
    /// with the replicas.
    #[must_use]
    pub fn without_values(self) -> Self {
        Self {
            stores_values: false,
            ..self
        }
    }

    /// Makes the server drop any request that it has already received since it booted. Use this only with clients that
    /// never retry, because a retry would be dropped, too.
    #[must_use]
    pub fn dropping_duplicates(self) -> Self {
        Self {
            seen_requests: Some(SortedSet::new()),
            ..self
        }
    }

    /// Whether the process gets each request [at most once](Self::dropping_duplicates).
    pub fn drops_duplicates(&self) -> bool {
        self.seen_requests.is_some()
    }

    /// Switches off these [safety rules](super::Context::rule).
    pub(crate) fn without_rules(self, rules_off: Vec<&'static OptionSpec>) -> Self {
        Self { rules_off, ..self }
    }

    /// Makes the server refuse requests for the keys of other shards. The refusal tells the client the shard map.
    #[must_use]
    pub(crate) fn in_fixed_shard(self, map: Arc<ShardMap>) -> Self {
        Self {
            fixed_shards: Some(map),
            ..self
        }
    }

    /// Handles one event. Until the process has booted, it ignores all events except [`Event::Boot`].
    pub fn step(&mut self, event: Event, host: Host<'_>) {
        if let Event::Receive { from, message } = &event {
            if let Some(reply) = self.reply_without_process(host.me, message) {
                host.effects.push(Effect::Send {
                    to: *from,
                    message: reply,
                    leaves: SendWhen::AtOnce,
                    line: SourceLine::Unknown,
                });
                return;
            }
            if let Message::Request(request) = message
                && let Some(seen) = &mut self.seen_requests
            {
                let is_new = seen.insert(request.id);
                if !is_new {
                    return;
                }
            }
        }

        // The step may change the values, so discard the cached copy.
        self.cached_values = OnceBox::new();
        self.hosted.step(event, host, &self.rules_off);
    }

    /// Returns the reply to a message that the process doesn't get to see.
    fn reply_without_process(&self, me: NodeId, message: &Message) -> Option<Message> {
        match message {
            Message::HealthCheck(health_check::Message::HealthCheck(id)) => {
                Some(Message::HealthCheck(health_check::Message::Healthy(*id)))
            }
            _ => self.wrong_shard_refusal(me, message),
        }
    }

    /// Returns the refusal to send back if `message` is a request for a key outside this server's fixed shard.
    fn wrong_shard_refusal(&self, me: NodeId, message: &Message) -> Option<Message> {
        let map = self.fixed_shards.as_ref()?;
        let request = message.as_request()?;
        if request.op.keys().iter().all(|key| map.owns(me, key)) {
            return None;
        }
        let view = map.view();
        Some(
            sharding::Message::WrongShard {
                id: request.id,
                epoch: view.epoch,
                hint: view.clone(),
            }
            .into(),
        )
    }

    /// Returns the process if it is a `P`. None while the server is down or has not booted yet.
    pub fn get<P: Any>(&self) -> Option<&P> {
        self.state()?.downcast_ref()
    }

    /// Returns the process, whatever its type. None before the boot.
    pub fn state(&self) -> Option<&dyn Any> {
        self.hosted.state()
    }

    /// Whether the server keeps a copy of the values.
    pub fn stores_values(&self) -> bool {
        self.stores_values
    }

    /// Returns what the process reports about itself, such as its role, term and log. Empty before the boot.
    pub fn status(&self) -> ServerStatus<'_> {
        let mut status = self.hosted.status();
        if let Some(map) = &self.fixed_shards {
            status.shards = Some(ShardStatus {
                map,
                group: None,
                waits_for: None,
                is_handing_over: false,
                leaving: None,
                is_settled: true,
            });
        }
        status
    }

    /// Returns what the process [waits for](Process::waits). `me` is the ID of this server.
    pub fn waits(&self, me: NodeId) -> Vec<Wait> {
        self.hosted.waits(me)
    }

    /// Returns the [actions](Process::actions) that the process offers now.
    pub fn actions(&self) -> Vec<Timer> {
        self.hosted.actions()
    }

    /// Whether the server is declared to store values, but its process doesn't expose them through `Process::values`.
    pub fn hides_values(&self) -> bool {
        self.stores_values && matches!(self.hosted.values(), ServerValues::Hidden)
    }

    /// Whether the process keeps its values in a built-in store.
    pub fn has_storage(&self) -> bool {
        matches!(self.hosted.values(), ServerValues::Storage(_))
    }

    /// Returns the stored values.
    pub fn storage(&self) -> StorageRef<'_> {
        if let Some(cached) = self.cached_values.get() {
            return StorageRef::Machine(cached);
        }
        let collected = match self.hosted.values() {
            ServerValues::Storage(storage) => return storage,
            ServerValues::Hidden => self.cached_values.get_or_init(Box::default),
            ServerValues::Pairs(pairs) | ServerValues::Siblings(pairs) => {
                let pairs = pairs.into_iter().map(|(key, value)| (key.clone(), value.clone()));
                self.cached_values.get_or_init(|| Box::new(pairs.collect()))
            }
        };
        StorageRef::Machine(collected)
    }

    /// Returns the response to a read of this key on this server.
    pub fn read(&self, key: &Key) -> KVSResponse {
        self.status().read_copy.unwrap_or_else(|| self.storage()).read(key)
    }

    /// Returns the stored value of `key` if clients can't see it yet, because the server answers reads from a separate,
    /// stale copy of its data. Otherwise, returns `None`.
    pub fn held_back(&self, key: &Key) -> Option<KVSResponse> {
        let visible = self.status().read_copy?.read(key);
        let stored = self.storage().read(key);
        (stored.values() != visible.values()).then_some(stored)
    }

    /// Returns all keys and values if the process reports them as [siblings](ServerValues::Siblings), meaning that a
    /// key can have several concurrent values. Otherwise, returns `None`.
    pub fn siblings(&self) -> Option<Vec<(&Key, &Value)>> {
        let ServerValues::Siblings(pairs) = self.hosted.values() else {
            return None;
        };
        Some(pairs)
    }

    /// Returns the stored values as text, such as `x = 1`.
    pub fn lines(&self) -> Vec<String> {
        self.keyed_lines().into_iter().map(|(_, line)| line).collect()
    }

    /// Like [`lines`](Self::lines), with the key of each.
    pub fn keyed_lines(&self) -> Vec<KeyLine> {
        match self.status().lines {
            Some(lines) => lines(),
            None => self.storage().lines(),
        }
    }
}

impl Clone for Server {
    fn clone(&self) -> Self {
        Self {
            hosted: self.hosted.duplicate(&self.rules_off),
            stores_values: self.stores_values,
            rules_off: self.rules_off.clone(),
            fixed_shards: self.fixed_shards.clone(),
            seen_requests: self.seen_requests.clone(),
            cached_values: OnceBox::new(),
        }
    }
}

/// Prints the process, or nothing if it has not booted.
impl Debug for Server {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.hosted.debug().map_or(Ok(()), |process| process.fmt(f))
    }
}

/// Writes the state of the process: see [`Process::inspect`].
impl Serialize for Server {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if let Some(state) = self.hosted.inspect() {
            return state.serialize(serializer);
        }
        let fields = self.hosted.debug().map(fields).unwrap_or_default();
        serializer.collect_map(
            fields
                .iter()
                .map(|field| split_field(field).unwrap_or(("state", field))),
        )
    }
}
