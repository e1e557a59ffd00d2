//! Chapter "Time and order": replicas without a leader, and four ways to decide which write replaces which.
//!
//! To stay short, the store doesn't support deletes, and keeps every write in its log forever.
//!
//! The code is explained in `book/src/time.md`.
//! `cx.rule(rule, condition)` returns the condition, or `false` if a reader has switched that safety rule off.

use kvs_zoo::lattice::{Dot, ReplicaId};
use kvs_zoo::prelude::*;
use kvs_zoo::status::{Label, ServerStatus, ServerValues, Wait};
use kvs_zoo::time::Time;

mod rules;
mod show;

pub use self::rules::Rule;
pub use self::show::{server, store};

const RESEND: Span = Span::from_ms(500);

/// One replica. All of it survives a crash.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Leaderless {
    /// All writes that this replica has applied.
    log: Vec<Write>,
    /// Those that no other write has replaced. A read returns them.
    current: Vec<Write>,
    /// Writes that have arrived before their turn.
    waiting: Vec<Write>,
    /// How many of this replica's own writes each of the others has applied.
    confirmed: BTreeMap<NodeId, u64>,
    /// All replicas, for the pictures.
    replicas: Vec<NodeId>,
    /// The highest Lamport timestamp in the log.
    lamport: u64,
    /// The vector clock: how many writes of each replica are in the log.
    clock: VectorClock,
}

// ANCHOR: write
/// A client's write, with its stamps. A real store would keep only those that it uses.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct Write {
    key: Key,
    value: Value,
    id: RequestId,
    /// The replica that took the write, and its number there.
    dot: Dot,
    /// When that replica took the write: by its wall clock, its Lamport clock, and its vector clock.
    wall_clock: Time,
    lamport: u64,
    clock: VectorClock,
    /// The writes that the client had read.
    context: VectorClock,
}
// ANCHOR_END: write

/// A message between replicas.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Message {
    /// "I have taken this write."
    Write(Write),
    /// "I have applied this many of your writes."
    Applied(u64),
}

type Cx<'a> = Context<'a, Leaderless>;

impl Process for Leaderless {
    type Message = Message;
    type Timer = ();
    type Options = RuleSet<Rule>;

    fn on_request(&mut self, Request { id, op, context, .. }: Request, cx: &mut Cx<'_>) {
        match op {
            KVSOperation::Get(key) => {
                let current = self.current.iter().filter(|write| write.key == key);
                let mut values: Vec<Value> = current.map(|write| write.value.clone()).collect();
                values.sort();
                cx.durably().reply(id, KVSResponse::GetResult { values, context: self.clock.clone() });
            }
            KVSOperation::Put(key, value) => {
                let write = self.stamp(key, value, id, context, cx);
                self.apply(write.clone(), cx);
                cx.durably().broadcast(Message::Write(write));
                cx.durably().reply(id, KVSResponse::PutOk);
            }
            _ => cx.reply(id, KVSResponse::UNSUPPORTED),
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, cx: &mut Cx<'_>) {
        match message {
            Message::Write(write) => {
                let sender = write.dot.replica;
                if !self.clock.covers(write.dot) && !self.waiting.contains(&write) {
                    self.waiting.push(write);
                }
                while let Some(index) = self.waiting.iter().position(|write| self.is_ready(write, cx)) {
                    let write = self.waiting.remove(index);
                    self.apply(write, cx);
                }
                cx.durably().send(from, Message::Applied(self.clock.get(sender)));
            }
            Message::Applied(count) => {
                let confirmed = self.confirmed.entry(from).or_default();
                *confirmed = count.max(*confirmed);
            }
        }
    }

    fn boot(cx: &mut Cx<'_>) -> Self {
        cx.set_timer((), RESEND);
        Self { replicas: cx.servers().to_vec(), ..cx.load().unwrap_or_default() }
    }

    /// Resends this replica's own writes to each replica that has not confirmed them.
    fn on_timer(&mut self, (): (), cx: &mut Cx<'_>) {
        let me = cx.me();
        for &other in cx.servers().iter().filter(|server| **server != me) {
            let confirmed = self.confirmed.get(&other).copied().unwrap_or(0);
            for write in self.log.iter().filter(|write| write.dot.replica.node == me && write.dot.count > confirmed) {
                cx.durably().send(other, Message::Write(write.clone()));
            }
        }
        cx.set_timer((), RESEND);
    }

    fn status(&self) -> ServerStatus<'_> {
        show::status(self)
    }

    fn waits(&self, _me: NodeId, _servers: &[NodeId], _options: &Self::Options) -> Vec<Wait> {
        show::waits(self)
    }

    fn values(&self) -> ServerValues<'_> {
        show::values(self)
    }

    fn describe(message: &Message) -> Label<'_> {
        show::message(message)
    }

    fn describe_timer((): &()) -> Label<'_> {
        Label::new("Resend", "time to resend").idle()
    }
}

impl Leaderless {
    // ANCHOR: stamp
    fn stamp(&self, key: Key, value: Value, id: RequestId, context: VectorClock, cx: &Cx<'_>) -> Write {
        let me = ReplicaId { node: cx.me(), ..ReplicaId::default() };
        let mut clock = self.clock.clone();
        let dot = Dot { replica: me, count: clock.bump(me) };
        Write { key, value, id, dot, wall_clock: cx.wall_clock(), lamport: self.lamport + 1, clock, context }
    }
    // ANCHOR_END: stamp

    // ANCHOR: apply
    fn apply(&mut self, write: Write, cx: &mut Cx<'_>) {
        self.lamport = self.lamport.max(write.lamport);
        self.clock.bump(write.dot.replica);
        self.current.retain(|old| !write.replaces(old, cx));
        if !self.log.iter().any(|other| other.replaces(&write, cx)) {
            self.current.push(write.clone());
        }
        self.log.push(write);
        cx.save(self);
    }
    // ANCHOR_END: apply

    // ANCHOR: is_ready
    fn is_ready(&self, write: &Write, cx: &mut Cx<'_>) -> bool {
        let mut afterward = self.clock.clone();
        if afterward.bump(write.dot.replica) != write.dot.count {
            return false;
        }
        if cx.rule(Rule::CausalDelivery, !afterward.has_seen(&write.clock)) {
            return false;
        }
        true
    }
    // ANCHOR_END: is_ready
}

impl Write {
    /// Whether this write makes `old` obsolete. The chapter tries four ways to decide, and the best that is on applies.
    fn replaces(&self, old: &Self, cx: &mut Cx<'_>) -> bool {
        if self.key != old.key {
            return false;
        }
        let had_seen = self.author_had_seen(old);
        // If comparing the two vectors gives the same answer, then this case doesn't need dots.
        if had_seen == self.has_later_vector(old) && cx.rule(Rule::VectorClocks, true) {
            return had_seen;
        }
        if cx.rule(Rule::Dots, true) {
            return had_seen;
        }
        if cx.rule(Rule::VectorClocks, true) {
            return self.has_later_vector(old);
        }
        if cx.rule(Rule::Lamport, true) {
            return self.has_later_count(old);
        }
        self.has_later_time(old)
    }

    // ANCHOR: wall_clock
    fn has_later_time(&self, old: &Self) -> bool {
        (self.wall_clock, self.dot) > (old.wall_clock, old.dot)
    }
    // ANCHOR_END: wall_clock

    // ANCHOR: lamport
    fn has_later_count(&self, old: &Self) -> bool {
        (self.lamport, self.dot) > (old.lamport, old.dot)
    }
    // ANCHOR_END: lamport

    // ANCHOR: vector
    fn has_later_vector(&self, old: &Self) -> bool {
        self.clock.has_seen(&old.clock) && self.clock != old.clock
    }
    // ANCHOR_END: vector

    // ANCHOR: dots
    fn author_had_seen(&self, old: &Self) -> bool {
        self.follows_own(old) || self.context.covers(old.dot)
    }

    /// Whether `old` is an earlier write by the same client.
    fn follows_own(&self, old: &Self) -> bool {
        self.id.client == old.id.client && self.id.sequence > old.id.sequence
    }
    // ANCHOR_END: dots
}
