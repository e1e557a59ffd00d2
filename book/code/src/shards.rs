//! Chapter "Shards": servers divide the keys by a ring, and move shards while clients write.
//!
//! Each shard has one copy. An operator decides when it moves, and it always goes to the next server.
//!
//! The code is explained in `book/src/shards.md`.
//! `cx.rule(rule, condition)` returns the condition, or `false` if a reader has switched that safety rule off.

use kvs_zoo::prelude::*;
use kvs_zoo::routing::{Route, Router};
use kvs_zoo::status::{Label, ServerStatus, ServerValues};

mod ring;
mod rules;
mod show;

pub use self::ring::Ring;
pub use self::rules::Rule;
pub use self::show::{server, store};

/// The number of places (virtual nodes) that each server has on the hash ring. Each place is one shard.
const PLACES: u32 = 3;
/// How long a server waits for a receipt.
const TIMEOUT: Span = Span::from_ms(400);

/// One server.
#[derive(Clone, Deserialize)]
pub struct SmallShards {
    me: NodeId,
    /// The server that this one hands its shards to.
    next: NodeId,
    ring: Ring,
    /// All shards, including those of other servers. They survive a crash.
    shards: Vec<Shard>,
}

/// What one server knows about a shard.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct Shard {
    owner: NodeId,
    /// How many times the shard has moved, including a move in progress.
    epoch: u32,
    /// This server has sent the shard to the next one, and has no receipt yet.
    is_leaving: bool,
    contents: Contents,
}

/// Everything that moves with a shard.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Contents {
    data: KeyValue,
    /// For each client: its latest request, and the reply to it.
    latest: BTreeMap<NodeId, (RequestId, KVSResponse)>,
}

// ANCHOR: messages
/// Each message begins with the number of a shard and its epoch, which counts the shard's moves.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Message {
    /// "This shard is yours now."
    Handover(usize, u32, Contents),
    /// "I have it."
    Receipt(usize, u32),
}
// ANCHOR_END: messages

/// An event other than a message.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Timer {
    /// The operator wants this shard on the next server.
    Move(usize),
    /// A receipt is overdue.
    Timeout,
}

/// Sends each request to the key's original owner on the ring, even if the shard has moved since.
#[derive(Clone, Copy, Debug)]
pub struct ByRing;

impl Router for ByRing {
    fn route(&self, request: &Route<'_>) -> NodeId {
        Ring::new(request.servers, PLACES).server_of(request.key)
    }
}

type Cx<'a> = Context<'a, SmallShards>;

impl Process for SmallShards {
    type Message = Message;
    type Timer = Timer;
    type Options = RuleSet<Rule>;

    fn boot(cx: &mut Cx<'_>) -> Self {
        let ring = Ring::new(cx.servers(), PLACES);
        let empty = |owner| Shard { owner, epoch: 0, is_leaving: false, contents: Contents::default() };
        let shards = cx.load().unwrap_or_else(|| ring.servers().map(empty).collect());
        let next = cx.servers()[(cx.me().index() + 1) % cx.servers().len()];
        let server = Self { me: cx.me(), next, ring, shards };
        for number in server.leaving() {
            server.send_handover(number, cx);
        }
        server
    }

    // ANCHOR: on_request
    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Cx<'_>) {
        let Some(key) = op.key() else { return cx.refuse(id) };
        let shard = &mut self.shards[self.ring.shard_of(key.as_str())];
        if cx.rule(Rule::CheckOwner, shard.owner != self.me) {
            return cx.redirect(id, Some(shard.owner));
        }
        if cx.rule(Rule::Freeze, shard.is_leaving) {
            return cx.redirect(id, Some(self.next));
        }
        if let Some(reply) = shard.contents.execute_once(id, &op) {
            cx.save(&self.shards);
            cx.durably().reply(id, reply);
        }
    }
    // ANCHOR_END: on_request

    fn on_message(&mut self, from: NodeId, message: Message, cx: &mut Cx<'_>) {
        match message {
            Message::Handover(number, epoch, contents) => {
                self.on_handover(number, epoch, contents, cx);
                send(from, Message::Receipt(number, epoch), cx);
            }
            Message::Receipt(number, epoch) => self.on_receipt(number, epoch, cx),
        }
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx<'_>) {
        match timer {
            Timer::Move(number) => self.start_move(number, cx),
            Timer::Timeout => {
                for number in self.leaving() {
                    self.on_timeout(number, cx);
                }
            }
        }
    }

    /// Returns the moves that an operator, or the search for bugs, can start: one for each nonempty shard served here.
    fn actions(&self) -> Vec<Timer> {
        let can_move = |shard: &Shard| self.serves(shard) && shard.contents.data.iter().next().is_some();
        (0..self.shards.len()).filter(|&number| can_move(&self.shards[number])).map(Timer::Move).collect()
    }

    fn status(&self) -> ServerStatus<'_> {
        show::status(self)
    }

    fn values(&self) -> ServerValues<'_> {
        self.shards.iter().flat_map(|shard| shard.contents.data.iter()).collect()
    }

    fn describe(message: &Message) -> Label<'_> {
        show::message(message)
    }

    fn describe_timer(timer: &Timer) -> Label<'_> {
        show::timer(timer)
    }
}

impl SmallShards {
    fn serves(&self, shard: &Shard) -> bool {
        shard.owner == self.me && !shard.is_leaving
    }

    /// Returns the numbers of the shards that are waiting for a receipt.
    fn leaving(&self) -> Vec<usize> {
        (0..self.shards.len()).filter(|&number| self.shards[number].is_leaving).collect()
    }

    fn start_move(&mut self, number: usize, cx: &mut Cx<'_>) {
        let shard = &mut self.shards[number];
        shard.epoch += 1;
        shard.is_leaving = true;
        cx.save(&self.shards);
        self.send_handover(number, cx);
    }

    fn send_handover(&self, number: usize, cx: &mut Cx<'_>) {
        let shard = &self.shards[number];
        let mut contents = shard.contents.clone();
        if !cx.rule(Rule::MoveRequestIds, true) {
            contents.latest.clear();
        }
        send(self.next, Message::Handover(number, shard.epoch, contents), cx);
        cx.set_timer(Timer::Timeout, TIMEOUT);
    }

    fn on_timeout(&mut self, number: usize, cx: &mut Cx<'_>) {
        if cx.rule(Rule::KeepCopy, true) {
            // Either the handover or its receipt may be lost, and this is safe in both cases.
            self.send_handover(number, cx);
        } else {
            self.finish_move(number, cx);
        }
    }

    // ANCHOR: on_handover
    fn on_handover(&mut self, number: usize, epoch: u32, contents: Contents, cx: &mut Cx<'_>) {
        let shard = &mut self.shards[number];
        if cx.rule(Rule::CompareEpochs, epoch <= shard.epoch) {
            return;
        }
        *shard = Shard { owner: self.me, epoch, is_leaving: false, contents };
        cx.save(&self.shards);
    }
    // ANCHOR_END: on_handover

    // ANCHOR: on_receipt
    fn on_receipt(&mut self, number: usize, epoch: u32, cx: &mut Cx<'_>) {
        let shard = &self.shards[number];
        if shard.is_leaving && epoch == shard.epoch {
            self.finish_move(number, cx);
        }
    }

    fn finish_move(&mut self, number: usize, cx: &mut Cx<'_>) {
        let shard = &mut self.shards[number];
        shard.owner = self.next;
        shard.is_leaving = false;
        shard.contents = Contents::default();
        cx.save(&self.shards);
    }
    // ANCHOR_END: on_receipt

    fn invariant(servers: &[&Self]) -> Result<(), String> {
        let shard_count = servers.first().map_or(0, |server| server.shards.len());
        // A server that is down isn't in the list, but may own shards.
        let all_are_up = servers.len() * PLACES as usize == shard_count;
        for number in 0..shard_count {
            if all_are_up && servers.iter().all(|server| server.shards[number].owner != server.me) {
                return Err(format!("no server has shard {number}"));
            }
            if servers.iter().filter(|server| server.serves(&server.shards[number])).count() > 1 {
                return Err(format!("two servers serve shard {number}"));
            }
        }
        Ok(())
    }
}

impl Contents {
    /// Executes a request, unless it is a duplicate. Returns the reply, if the client may still wait for one.
    fn execute_once(&mut self, id: RequestId, op: &KVSOperation) -> Option<KVSResponse> {
        match self.latest.get(&id.client.node) {
            Some((latest, reply)) if id == *latest => Some(reply.clone()),
            Some((latest, _)) if id < *latest => None,
            _ => {
                let reply = self.data.apply_command(op);
                self.latest.insert(id.client.node, (id, reply.clone()));
                Some(reply)
            }
        }
    }
}

/// Sends a message once everything that this step saves is on disk.
#[track_caller]
fn send(to: NodeId, message: Message, cx: &mut Cx<'_>) {
    if cx.rule(Rule::SyncFirst, true) {
        cx.durably().send(to, message);
    } else {
        cx.send(to, message);
    }
}
