// The interpreter's version of the `kvs_zoo` API that event handlers and mergeable types use.
//
// This file is interpreted, never compiled, and is kept compact because it ships in the download. `README.md` describes
// its dialect of Rust. Values cross into compiled code as bytes, so each type must have the same encoding as the real
// one. Explicit discriminants skip the variants that aren't covered.

// The members of `Process` and `Crdt` are built into the parser.
trait Process {}
trait Crdt {}
pub trait Merge { pub fn merge(&mut self, other: &Self) -> bool; }

// `Process::X` names a type of the reader's `impl Process`.
type ProcessState = Process::Self;
type ProcessMessage = Process::Message;
type ProcessTimer = Process::Timer;
type ProcessOptions = Process::Options;
type RedirectTarget = Option<NodeId>;

// The entry points that `src/store` calls for each event. Each returns the server's new state.
fn boot() -> ProcessState { ProcessState::boot(&mut context()) }
fn on_request(mut server: ProcessState, request: Request) -> ProcessState {
    server.on_request(request, &mut context());
    server
}
fn on_message(mut server: ProcessState, from: NodeId, message: ProcessMessage) -> ProcessState {
    server.on_message(from, message, &mut context());
    server
}
fn on_timer(mut server: ProcessState, timer: ProcessTimer) -> ProcessState {
    server.on_timer(timer, &mut context());
    server
}

// The default methods of `Process`.
impl<P> P {
    fn on_request(&mut self, request: Request, cx: &mut Context<P>) { cx.refuse(request.id) }
    fn on_timer(&mut self, timer: ProcessTimer, cx: &mut Context<P>) {}
}

// When a message leaves its server. `src/store/sent.rs` depends on the order of the variants.
enum SendTiming { AtOnce, WhenWritten, WhenSynced }
struct Context<P>(SendTiming);

fn context() -> Context<ProcessState> { Context(SendTiming::AtOnce) }
// Functions without a body are implemented in `src/store/host.rs`.
fn send_message(timing: SendTiming, to: NodeId, message: ProcessMessage);
fn send_reply(timing: SendTiming, id: RequestId, response: KVSResponse);
fn send_redirect(timing: SendTiming, id: RequestId, to: RedirectTarget);

impl Context<ProcessState> {
    pub fn me(&self) -> NodeId;
    pub fn servers(&self) -> &[NodeId];
    pub fn options(&self) -> &ProcessOptions;
    pub fn incarnation(&self) -> u32;
    pub fn now(&self) -> Instant;
    pub fn wall_clock(&self) -> Time;
    pub fn random_below(&mut self, bound: u32) -> u32;
    pub fn rule(&mut self, rule: Process::Rule, applies: bool) -> bool;
    pub fn explain(&mut self, decision: &str);
    fn start_timer(&mut self, timer: ProcessTimer, after: Span);
    pub fn set_timer(&mut self, timer: ProcessTimer, after: impl Into<Span>) { self.start_timer(timer, after.into()) }
    pub fn cancel_timer(&mut self, timer: ProcessTimer);
    pub fn save<T: Serialize>(&mut self, state: &T);
    pub fn load<T: Deserialize>(&mut self) -> Option<T>;
    pub fn disk(&mut self) -> &mut Disk { &mut Disk(()) }
    pub fn durably(&mut self) -> Self { Self(SendTiming::WhenWritten) }
    pub fn durably_if(&mut self, waits: bool) -> Self { if waits { self.durably() } else { *self } }
    pub fn when_synced(&mut self) -> Self { Self(SendTiming::WhenSynced) }
    pub fn send(&mut self, to: NodeId, message: ProcessMessage) { send_message(self.0, to, message) }
    pub fn broadcast(&mut self, message: ProcessMessage) {
        for &server in self.servers() { if server != self.me() { self.send(server, message); } }
    }
    pub fn reply(&mut self, id: RequestId, response: KVSResponse) { send_reply(self.0, id, response) }
    pub fn refuse(&mut self, id: RequestId) { self.reply(id, KVSResponse::Refused(KVStoreError::Declined)) }
    pub fn redirect(&mut self, id: RequestId, to: Option<NodeId>) { send_redirect(self.0, id, to) }
}

struct Disk(());

impl Disk {
    pub fn read(&self, file: &str) -> Option<&[u8]>;
    pub fn append(&mut self, file: &str, bytes: &[u8]);
    pub fn remove(&mut self, file: &str);
    pub fn truncate(&mut self, file: &str);
    pub fn rename(&mut self, from: &str, to: &str);
    pub fn sync(&mut self, file: &str);
    pub fn sync_directory(&mut self);
}

// A bit mask of the rules that are turned off.
#[derive(Clone, Copy, PartialEq, Eq)] struct RuleSet<R>(u64);
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Display)] struct NodeId(pub u32);
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Display)]
struct Ballot { pub num: u32, pub proposer_id: u32 }

impl<R> RuleSet<R> { pub fn is_on(self, rule: R) -> bool { self.0 >> identity::<R, u64>(rule) & 1 == 0 } }
impl NodeId { pub fn index(self) -> usize { self.0 as usize } }

// All three time types count microseconds.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Display)] struct Span(u64);
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)] struct Instant(u64);
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)] struct Time(u64);

impl Span {
    pub const ZERO: Self = Self(0);
    pub fn from_us(us: u64) -> Self { Self(us) }
    pub fn from_ms(ms: u64) -> Self { Self(ms).saturating_mul(1_000) }
    pub fn from_secs(secs: u64) -> Self { Self(secs).saturating_mul(1_000_000) }
    pub fn as_us(self) -> u64 { self.0 }
    pub fn saturating_mul(self, times: u64) -> Self { Self(self.0.checked_mul(times).unwrap_or(u64::MAX)) }
}

impl Instant { pub const START: Self = Self(0); }
impl Instant | Time { pub fn since(self, earlier: Self) -> Span { Span(self.0.saturating_sub(earlier.0)) } }
impl Time {
    pub const ZERO: Self = Self(0);
    pub fn from_us(us: u64) -> Self { Self(us) }
    pub fn as_us(self) -> u64 { self.0 }
}

impl From<Duration> for Span {
    fn from(duration: Duration) -> Self { Self(duration.as_micros().min(u64::MAX as u128) as u64) }
}
impl Add<Span> for Span | Instant | Time {
    type Output = Self;
    fn add(self, span: Span) -> Self { Self(self.0.saturating_add(span.0)) }
}
impl Sub<Span> for Span | Instant | Time {
    type Output = Self;
    fn sub(self, span: Span) -> Self { Self(self.0.saturating_sub(span.0)) }
}
impl Sub for Instant | Time { type Output = Span; fn sub(self, earlier: Self) -> Span { self.since(earlier) } }
impl Mul<u32> for Span { type Output = Self; fn mul(self, times: u32) -> Self { self.saturating_mul(times as u64) } }
impl Div<u32> for Span { type Output = Self; fn div(self, parts: u32) -> Self { Self(self.0 / parts as u64) } }
impl AddAssign<Span> for Span | Instant | Time { fn add_assign(&mut self, span: Span) { *self = *self + span } }
impl SubAssign<Span> for Span | Instant | Time { fn sub_assign(&mut self, span: Span) { *self = *self - span } }
impl Mul<Span> for u32 { type Output = Span; fn mul(self, span: Span) -> Span { span * self } }

#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Display)] struct Key(String);
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Display)] struct Value(String);

#[derive(Clone, PartialEq, Eq)] struct TooLong;

impl Key { pub const CHARS_MAX: u32 = 64; }
impl Value { pub const CHARS_MAX: u32 = 256; }
impl Key | Value {
    pub fn as_str(&self) -> &str { &self.0 }
    pub fn abridged(text: &str) -> Self { Self(text.chars().take(Self::CHARS_MAX as usize).collect()) }
    pub fn new(text: &str) -> Result<Self, TooLong> {
        Some(Self::abridged(text)).filter(|short| short.0 == text).ok_or(TooLong)
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)] struct ClientId { pub node: NodeId, pub session: u32 }
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Display)]
struct RequestId { pub client: ClientId, pub sequence: u32 }

#[derive(Clone, PartialEq, Eq)]
struct Request { pub id: RequestId, pub op: KVSOperation, pub called: Time, pub context: VectorClock }

#[derive(Clone, PartialEq, Eq, Display)]
enum KVSOperation {
    Put(Key, Value),
    Get(Key),
    Delete(Key),
    Cas(Key, Value, Value) = 12,
    Transaction(TransactionOp) = 15,
}

#[derive(Clone, PartialEq, Eq)] enum TransactionOp { Begin, Commit, Abort }

impl KVSOperation {
    pub fn brief(&self) -> String {
        if let Self::Put(key, value) = self { format!("{key}={value}") } else { display(self) }
    }
    pub fn is_write(&self) -> bool {
        !matches!(self, Self::Get(_) | Self::Transaction(TransactionOp::Begin | TransactionOp::Abort))
    }
    pub fn written(&self) -> Option<&Key> { if self.is_write() { self.key() } else { None } }
    pub fn key(&self) -> Option<&Key> {
        match self {
            Self::Put(key, _) | Self::Get(key) | Self::Delete(key) | Self::Cas(key, ..) => Some(key),
            Self::Transaction(_) => None,
        }
    }
}

#[derive(Clone, PartialEq, Eq)]
enum KVSResponse { PutOk, DeleteOk, GetResult { values: Vec<Value>, context: VectorClock }, Refused(KVStoreError) = 10 }

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum KVStoreError { Unsupported = 4, KeyNotFound, Declined = 9, ValueMismatch, Conflict = 12, NoTransaction }

impl KVSResponse {
    pub const UNSUPPORTED: Self = Self::Refused(KVStoreError::Unsupported);
    pub fn found(value: Option<Value>) -> Self {
        let values = if let Some(value) = value { vec![value] } else { vec![] };
        Self::GetResult { values, context: VectorClock::default() }
    }
}

#[derive(Clone, Default, PartialEq, Eq)] struct KeyValue(BTreeMap<Key, Value>);

impl KeyValue {
    pub fn get(&self, key: &Key) -> Option<&Value> { self.0.get(key) }
    pub fn iter(&self) -> Iterator<(&Key, &Value)> { self.0.iter() }
    pub fn from_iter(pairs: impl IntoIterator<Item = (Key, Value)>) -> Self { Self(BTreeMap::from_iter(pairs)) }
    pub fn apply_command(&mut self, command: &KVSOperation) -> KVSResponse {
        match *command {
            KVSOperation::Get(key) => KVSResponse::found(self.0.get(&key).cloned()),
            KVSOperation::Put(key, value) => { self.0.insert(key, value); KVSResponse::PutOk }
            KVSOperation::Delete(key) => { self.0.remove(&key); KVSResponse::DeleteOk }
            KVSOperation::Cas(key, expected, value) => match self.0.get_mut(&key) {
                Some(kept) if *kept == expected => { *kept = value; KVSResponse::PutOk }
                Some(_) => KVSResponse::Refused(KVStoreError::ValueMismatch),
                None => KVSResponse::Refused(KVStoreError::KeyNotFound),
            },
            KVSOperation::Transaction(_) => KVSResponse::UNSUPPORTED,
        }
    }
}

#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct ReplicaId { pub node: NodeId, pub incarnation: u32, pub epoch: u32 }

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)] struct Dot { pub replica: ReplicaId, pub count: u64 }
#[derive(Clone, Default, PartialEq, Eq)] struct VectorClock(BTreeMap<ReplicaId, u64>);

impl VectorClock {
    pub fn get(&self, replica: ReplicaId) -> u64 { if let Some(count) = self.0.get(&replica) { *count } else { 0 } }
    pub fn bump(&mut self, replica: ReplicaId) -> u64 {
        let count = self.0.entry(replica).or_insert(0);
        *count += 1;
        *count
    }
    pub fn raise(&mut self, replica: ReplicaId, count: u64) -> bool {
        let is_new = count > self.get(replica);
        if is_new { self.0.insert(replica, count); }
        is_new
    }
    pub fn is_empty(&self) -> bool { self.0.is_empty() }
    pub fn iter(&self) -> Iterator<(ReplicaId, u64)> { self.0.into_iter() }
    pub fn covers(&self, dot: Dot) -> bool { dot.count <= self.get(dot.replica) }
    pub fn has_seen(&self, other: &Self) -> bool { other.iter().all(|(replica, count)| count <= self.get(replica)) }
    pub fn happened_before(&self, other: &Self) -> bool { self < other }
    pub fn is_concurrent(&self, other: &Self) -> bool { !(self <= other || self >= other) }
}

impl Merge for VectorClock {
    fn merge(&mut self, other: &Self) -> bool { other.iter().filter(|dot| self.raise(dot.0, dot.1)).count() > 0 }
}

impl PartialOrd for VectorClock {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        if self.is_concurrent(other) { None } else { Some((self >= other).cmp(&(self <= other))) }
    }
    fn ge(&self, other: &Self) -> bool { self.has_seen(other) }
    fn le(&self, other: &Self) -> bool { other.has_seen(self) }
    fn gt(&self, other: &Self) -> bool { self.has_seen(other) && !other.has_seen(self) }
    fn lt(&self, other: &Self) -> bool { other > self }
}

// The mergeable types. `Crdt::Self` is the type of the reader's `impl Crdt`.
type CrdtState = Crdt::Self;

#[derive(Clone, Copy)] struct Replica { pub id: ReplicaId }
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)] struct Max<T>(pub T);
#[derive(Clone, Copy, Default, PartialEq, Eq)] struct Pair<A, B>(pub A, pub B);
#[derive(Clone, Default, PartialEq, Eq)] struct SetUnion<T>(pub BTreeSet<T>);
#[derive(Clone, Default, PartialEq, Eq)] struct MapUnion<K, V>(pub BTreeMap<K, V>);
#[derive(Clone, Default, PartialEq, Eq)] struct DomPair<K, V> { pub clock: K, pub value: V }

impl<T: Ord> Merge for Max<T> {
    fn merge(&mut self, other: &Self) -> bool { other.0 > self.0 && { *self = *other; true } }
}
impl<A, B> Merge for Pair<A, B> {
    fn merge(&mut self, other: &Self) -> bool { self.0.merge(&other.0) | self.1.merge(&other.1) }
}
impl<T: Ord> Merge for SetUnion<T> {
    fn merge(&mut self, other: &Self) -> bool { other.0.iter().filter(|item| self.0.insert(**item)).count() > 0 }
}
impl<K: Ord, V> Merge for MapUnion<K, V> {
    fn merge(&mut self, other: &Self) -> bool {
        let old = *self;
        for (key, value) in other.0 {
            if let Some(mine) = self.0.get_mut(&key) { mine.merge(&value); } else { self.0.insert(key, value); }
        }
        *self != old
    }
}
impl<K, V> Merge for DomPair<K, V> {
    fn merge(&mut self, other: &Self) -> bool {
        if self.clock > other.clock { return false; }
        if self.clock < other.clock { *self = *other; return true; }
        self.clock.merge(&other.clock) | self.value.merge(&other.value)
    }
}
