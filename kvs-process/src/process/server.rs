//! Runs a [`Process`] of any type.

use alloc::boxed::Box;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::any::Any;
use core::fmt::{self, Debug};
use core::marker::PhantomData;

use once_cell::race::OnceBox;
use serde::{Serialize, Serializer};

use super::saved::Saved;
use super::steps::Steps;
use super::{Context, Effect, Event, Host, Inspect, NodeId, Process, SendWhen, SourceLine, Timer};
use crate::data::{Data, SortedSet, fail};
use crate::message::{Codec, Message, sharding};
use crate::model::{KVSResponse, Key, KeyValue, RequestId, StateMachine, Value, from_request};
use crate::options::OptionSpec;
use crate::process::StoreContext;
use crate::routing::map::ShardMap;
use crate::status::{ServerStatus, ServerValues, ShardStatus, StorageRef};

/// The optional capabilities of a process `P`.
pub(crate) struct Capabilities<P> {
    pub(crate) clone: Option<fn(&P) -> P>,
    pub(crate) codec: Option<&'static Codec>,
}

impl<P> Clone for Capabilities<P> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<P> Copy for Capabilities<P> {}

/// A server of any store: a [`Process`] with its type erased.
pub struct Server {
    hosted: Box<dyn AnyHosted>,
    stores_values: bool,
    rules_off: Vec<&'static OptionSpec>,
    /// The shard map, if the server must refuse the keys of other shards.
    fixed_shards: Option<Arc<ShardMap>>,
    /// The requests since the boot, if the server drops the copies that the network makes.
    requests: Option<SortedSet<RequestId>>,
    /// Collected at the first look after a step, because most steps aren't looked at.
    values: OnceBox<KeyValue>,
}

impl Server {
    /// Creates a server that will run `P` together with these servers, which are in order and include itself.
    pub fn new<P: Process<M, Message: Data> + Clone, M: StateMachine>(
        options: Arc<P::Options>,
        servers: Arc<[NodeId]>,
    ) -> Self {
        let can = Capabilities { clone: Some(P::clone), codec: Some(Codec::new::<P::Message>()) };
        Self::with_capabilities::<P, M>(options, servers, can)
    }

    pub(crate) fn with_capabilities<P: Process<M>, M: StateMachine>(
        options: Arc<P::Options>,
        servers: Arc<[NodeId]>,
        can: Capabilities<P>,
    ) -> Self {
        debug_assert!(servers.is_sorted());
        let (saved, machine) = (Saved::default(), PhantomData);
        let hosted = Hosted::<P, M> { process: None, options, servers, saved, can, steps: None, machine };
        Self {
            hosted: Box::new(hosted),
            stores_values: true,
            rules_off: Vec::new(),
            fixed_shards: None,
            requests: None,
            values: OnceBox::new(),
        }
    }

    /// Declares that the server keeps no copy of the values, as a proxy or an acceptor. Checks don't compare it with
    /// the replicas.
    #[must_use]
    pub fn without_values(self) -> Self {
        Self { stores_values: false, ..self }
    }

    /// Lets the process get each request at most once between two crashes, for clients that never retry.
    #[must_use]
    pub fn dropping_duplicates(self) -> Self {
        Self { requests: Some(SortedSet::new()), ..self }
    }

    /// Whether the process gets each request [at most once](Self::dropping_duplicates).
    pub fn drops_duplicates(&self) -> bool {
        self.requests.is_some()
    }

    /// Switches off these [safety rules](Context::rule).
    pub(crate) fn without_rules(self, rules_off: Vec<&'static OptionSpec>) -> Self {
        Self { rules_off, ..self }
    }

    /// Lets the process get only requests for the keys of its own shard. The clients of others learn the shard map.
    #[must_use]
    pub(crate) fn in_fixed_shard(self, map: Arc<ShardMap>) -> Self {
        Self { fixed_shards: Some(map), ..self }
    }

    /// Handles one event. A server that has not booted ignores all others.
    pub fn step(&mut self, event: Event, host: Host<'_>) {
        if let (Some(map), Event::Receive { from, message }) = (&self.fixed_shards, &event)
            && let Some(request) = message.as_request()
            && !request.op.keys().iter().all(|key| map.owns(host.me, key))
        {
            let (id, epoch, hint) = (request.id, map.view().epoch, map.view().clone());
            let message = sharding::Message::WrongShard { id, epoch, hint }.into();
            host.effects.push(Effect::Send { to: *from, message, leaves: SendWhen::AtOnce, line: SourceLine::Unknown });
            return;
        }
        if let (Event::Receive { message: Message::Request(request), .. }, Some(seen)) = (&event, &mut self.requests)
            && !seen.insert(request.id)
        {
            return;
        }
        self.values = OnceBox::new();
        self.hosted.step(event, host, &self.rules_off);
    }

    /// Returns the process if it is a `P`. None before the boot, and so while the server is down.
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

    /// Returns the role, the term, the log and the other parts that the process shows. Empty before the boot.
    pub fn status(&self) -> ServerStatus<'_> {
        let mut status = self.hosted.status();
        if let Some(map) = &self.fixed_shards {
            let (group, waits_for, leaving) = (None, None, None);
            status.shards =
                Some(ShardStatus { map, group, waits_for, is_handing_over: false, leaving, is_settled: true });
        }
        status
    }

    /// Returns the [actions](Process::actions) that the process offers now.
    pub fn actions(&self) -> Vec<Timer> {
        self.hosted.actions()
    }

    /// Whether the server may have values that its process doesn't show.
    pub fn hides_values(&self) -> bool {
        self.stores_values && matches!(self.hosted.values(), ServerValues::Hidden)
    }

    /// Whether the process keeps its values in a built-in store.
    pub fn has_storage(&self) -> bool {
        matches!(self.hosted.values(), ServerValues::Storage(_))
    }

    /// Returns the stored values.
    pub fn storage(&self) -> StorageRef<'_> {
        let collected = match self.values.get() {
            Some(collected) => collected,
            None => match self.hosted.values() {
                ServerValues::Storage(storage) => return storage,
                ServerValues::Hidden => self.values.get_or_init(Box::default),
                ServerValues::Pairs(pairs) | ServerValues::Siblings(pairs) => {
                    let pairs = pairs.into_iter().map(|(key, value)| (key.clone(), value.clone()));
                    self.values.get_or_init(|| Box::new(pairs.collect()))
                }
            },
        };
        StorageRef::Machine(collected)
    }

    /// Returns the response to a read of this key on this server.
    pub fn read(&self, key: &Key) -> KVSResponse {
        self.status().read_copy.unwrap_or_else(|| self.storage()).read(key)
    }

    /// Returns the value that it has stored under a key, if readers don't get that yet.
    pub fn held_back(&self, key: &Key) -> Option<KVSResponse> {
        let shown = self.status().read_copy?.read(key);
        Some(self.storage().read(key)).filter(|stored| stored.values() != shown.values())
    }

    /// Returns all keys and values, if the process shows [siblings](ServerValues::Siblings).
    pub fn siblings(&self) -> Option<Vec<(&Key, &Value)>> {
        let ServerValues::Siblings(pairs) = self.hosted.values() else { return None };
        Some(pairs)
    }

    /// Returns the stored values as text, such as `x = 1`.
    pub fn lines(&self) -> Vec<String> {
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
            requests: self.requests.clone(),
            values: OnceBox::new(),
        }
    }
}

/// Prints the process; nothing before the boot.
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
        serializer.collect_map(fields.iter().map(|field| field.split_once(": ").unwrap_or(("state", field))))
    }
}

/// A process with what its context needs.
struct Hosted<P: Process<M>, M: StateMachine> {
    /// None before the boot.
    process: Option<P>,
    options: Arc<P::Options>,
    servers: Arc<[NodeId]>,
    saved: Saved,
    can: Capabilities<P>,
    /// The steps since the boot, if the process can't be cloned, or if its clones would share a disk.
    steps: Option<Box<Steps>>,
    machine: PhantomData<M>,
}

trait AnyHosted: Send + Sync {
    fn step(&mut self, event: Event, host: Host<'_>, rules_off: &[&'static OptionSpec]);
    fn duplicate(&self, rules_off: &[&'static OptionSpec]) -> Box<dyn AnyHosted>;
    fn state(&self) -> Option<&dyn Any>;
    fn debug(&self) -> Option<&dyn Debug>;
    fn inspect(&self) -> Option<&dyn Inspect>;
    fn actions(&self) -> Vec<Timer>;
    fn status(&self) -> ServerStatus<'_>;
    fn values(&self) -> ServerValues<'_>;
}

impl<P: Process<M>, M: StateMachine> Hosted<P, M> {
    fn handle(&mut self, event: Event, mut host: Host<'_>, rules_off: &[&'static OptionSpec]) {
        let (first_effect, codec) = (host.effects.len(), self.can.codec);
        let mut cx =
            Context::<P, M>::new(host.reborrow(), &self.servers, &self.options, rules_off, &mut self.saved, codec);
        match (event, &mut self.process) {
            (Event::Boot, process) => *process = Some(P::boot(&mut cx)),
            (Event::Receive { from, message }, Some(process)) => receive(process, from, message, codec, &mut cx),
            (Event::Timer(timer), Some(process)) => match timer.get::<P::Timer>() {
                Some(timer) => process.on_timer(timer.clone(), &mut cx),
                None => debug_assert!(false, "the timer {timer:?} was set by another process"),
            },
            (_, None) => {}
        }
        cx.finish(first_effect);
    }
}

impl<P: Process<M>, M: StateMachine> AnyHosted for Hosted<P, M> {
    fn step(&mut self, event: Event, host: Host<'_>, rules_off: &[&'static OptionSpec]) {
        let steps = if matches!(event, Event::Boot) { Some(Box::new(Steps::new(&host))) } else { self.steps.take() };
        let Some(mut steps) = steps else {
            self.handle(event, host, rules_off);
            if !self.saved.shared.is_empty() {
                fail("`shared_disk` can be called only in `boot`".into());
            }
            return;
        };
        steps.record(event, host, &mut |event, host| self.handle(event, host, rules_off));
        if self.can.clone.is_none() || !self.saved.shared.is_empty() {
            self.steps = Some(steps);
        }
    }

    fn duplicate(&self, rules_off: &[&'static OptionSpec]) -> Box<dyn AnyHosted> {
        let (options, servers, steps) = (self.options.clone(), self.servers.clone(), self.steps.clone());
        let mut copy = Self { process: None, options, servers, saved: Saved::default(), steps, ..*self };
        if let Some(steps) = &self.steps {
            steps.repeat(&mut |event, host| copy.handle(event, host, rules_off));
        } else if let Some(clone) = self.can.clone {
            (copy.process, copy.saved) = (self.process.as_ref().map(clone), self.saved.clone());
        }
        Box::new(copy)
    }

    fn state(&self) -> Option<&dyn Any> {
        Some(self.process.as_ref()?)
    }

    fn debug(&self) -> Option<&dyn Debug> {
        Some(self.process.as_ref()?)
    }

    fn actions(&self) -> Vec<Timer> {
        let mut timers = Vec::new();
        for action in self.process.as_ref().map(P::actions).unwrap_or_default() {
            timers.push(Timer::new(action, P::describe_timer));
        }
        timers
    }

    fn inspect(&self) -> Option<&dyn Inspect> {
        self.process.as_ref()?.inspect()
    }

    fn status(&self) -> ServerStatus<'_> {
        self.process.as_ref().map_or_else(ServerStatus::default, P::status)
    }

    fn values(&self) -> ServerValues<'_> {
        self.process.as_ref().map_or(ServerValues::Pairs(Vec::new()), P::values)
    }
}

/// Passes a message to the method that handles it. On a real network, any node can send anything: a message is ignored
/// if it is not from the node that it must be from, or can't be decoded.
fn receive<P: Process<M>, M: StateMachine>(
    process: &mut P,
    from: NodeId,
    message: Message,
    codec: Option<&Codec>,
    cx: &mut Context<'_, P, M>,
) {
    match message {
        Message::Request(request) if request.id.client.node != from => {}
        Message::Request(request) => match from_request::<M>(&request) {
            Some(request) => process.on_request(request, cx),
            None => cx.send_common(from, Message::response(request.id, KVSResponse::UNSUPPORTED)),
        },
        Message::Peer(message) => {
            if cx.servers().binary_search(&from).is_ok()
                && let Some(message) = message.take(codec)
            {
                process.on_message(from, message, cx);
            }
        }
        message => process.on_common_message(from, message, cx),
    }
}

/// Returns the fields of a struct as `Debug` prints them, such as `term: 3`. Other types are a single field.
pub fn fields(state: &dyn Debug) -> Vec<String> {
    let text = format!("{state:?}");
    let inner = text.split_once(" { ").filter(|(name, _)| name.chars().all(char::is_alphanumeric));
    let Some(inner) = inner.and_then(|(_, rest)| rest.strip_suffix(" }")) else { return vec![text] };
    let (mut depth, mut is_quoted, mut is_escaped) = (0, false, false);
    let ends_field = |sign: char| {
        match sign {
            '"' if !is_escaped => is_quoted = !is_quoted,
            '(' | '[' | '{' if !is_quoted => depth += 1,
            ')' | ']' | '}' if !is_quoted => depth -= 1,
            _ => {}
        }
        is_escaped = sign == '\\' && !is_escaped;
        sign == ',' && depth == 0 && !is_quoted
    };
    inner.split(ends_field).map(|field| field.trim().into()).collect()
}
