//! Chapter "Shards": servers divide the keys by a ring, and move shards while clients write.
//!
//! Each shard has one copy. An operator decides when it moves, and it always goes to the next server.

use kvs_zoo::prelude::*;
use kvs_zoo::routing::{Route, Router};
use kvs_zoo::status::{Label, ServerStatus, ServerValues};

mod ring;
mod rules;
mod show;

pub use self::ring::Ring;
pub use self::rules::Rule;
pub use self::show::{server, store};

/// The number of places that each server has on the ring.
const PLACES: u32 = 3;
const RESEND: Span = Span::from_ms(400);

// ANCHOR: state
/// One server.
#[derive(Clone, Deserialize)]
pub struct SmallShards {
    me: NodeId,
    ring: Ring,
    /// All shards, also those of other servers. They survive a crash.
    shards: Vec<Shard>,
}

/// One server's knowledge of a shard.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct Shard {
    owner: NodeId,
    /// The shard had moved this often when `owner` got it.
    epoch: u32,
    /// This server has sent the shard to `owner`, and has no receipt yet.
    is_leaving: bool,
    contents: Contents,
}

/// All that moves with a shard.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Contents {
    data: KeyValue,
    /// For each client: its latest request, and the reply to it.
    latest: BTreeMap<NodeId, (RequestId, KVSResponse)>,
}
// ANCHOR_END: state

// ANCHOR: messages
/// A message about the shard with this number, and its move into this epoch.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Message {
    /// "This shard is yours now."
    Handover(usize, u32, Contents),
    /// "I have got it."
    Receipt(usize, u32),
}

/// An event that is no message.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Timer {
    /// The operator wants this shard on the next server.
    Move(usize),
    /// A receipt is overdue.
    Resend,
}
// ANCHOR_END: messages

// ANCHOR: router
/// Sends each request to the server that the ring names. It never hears of a move.
#[derive(Clone, Copy, Debug)]
pub struct ByRing;

impl Router for ByRing {
    fn route(&self, request: &Route<'_>) -> NodeId {
        Ring::new(request.servers, PLACES).server_of(request.key)
    }
}
// ANCHOR_END: router

type Cx<'a> = Context<'a, SmallShards>;

impl Process for SmallShards {
    type Message = Message;
    type Timer = Timer;
    type Options = RuleSet<Rule>;

    // ANCHOR: boot
    fn boot(cx: &mut Cx<'_>) -> Self {
        let ring = Ring::new(cx.servers(), PLACES);
        let empty = |owner| Shard { owner, epoch: 0, is_leaving: false, contents: Contents::default() };
        let shards = cx.load().unwrap_or_else(|| ring.servers().map(empty).collect());
        let server = Self { me: cx.me(), ring, shards };
        server.send_leaving(cx);
        server
    }
    // ANCHOR_END: boot

    // ANCHOR: on_request
    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Cx<'_>) {
        let Some(key) = op.key() else { return cx.refuse(id) };
        let shard = &mut self.shards[self.ring.shard_of(key.as_str())];
        if cx.rule(Rule::CheckOwner, shard.owner != self.me && !shard.is_leaving) {
            return cx.redirect(id, Some(shard.owner));
        }
        if cx.rule(Rule::Freeze, shard.is_leaving) {
            return cx.redirect(id, Some(shard.owner));
        }
        if let Some(reply) = shard.contents.execute_once(id, &op) {
            cx.save(&self.shards);
            cx.durably().reply(id, reply);
        }
    }
    // ANCHOR_END: on_request

    // ANCHOR: events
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
            Timer::Resend => self.send_leaving(cx),
        }
    }
    // ANCHOR_END: events

    // ANCHOR: actions
    /// The operator, and so the search, can move each shard that this server owns and that has data.
    fn actions(&self) -> Vec<Timer> {
        let can_move = |shard: &Shard| shard.owner == self.me && shard.contents.data.iter().next().is_some();
        (0..self.shards.len()).filter(|&number| can_move(&self.shards[number])).map(Timer::Move).collect()
    }
    // ANCHOR_END: actions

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
    // ANCHOR: start_move
    fn start_move(&mut self, number: usize, cx: &mut Cx<'_>) {
        let shard = &mut self.shards[number];
        shard.owner = cx.servers()[(self.me.index() + 1) % cx.servers().len()];
        shard.epoch += 1;
        shard.is_leaving = true;
        self.send_leaving(cx);
        if !cx.rule(Rule::KeepCopy, true) {
            self.shards[number].forget();
        }
        cx.save(&self.shards);
    }
    // ANCHOR_END: start_move

    // ANCHOR: send_leaving
    fn send_leaving(&self, cx: &mut Cx<'_>) {
        for (number, shard) in self.shards.iter().enumerate().filter(|(_, shard)| shard.is_leaving) {
            let mut contents = shard.contents.clone();
            if !cx.rule(Rule::MoveRequestIds, true) {
                contents.latest.clear();
            }
            send(shard.owner, Message::Handover(number, shard.epoch, contents), cx);
            cx.set_timer(Timer::Resend, RESEND);
        }
    }
    // ANCHOR_END: send_leaving

    // ANCHOR: on_handover
    fn on_handover(&mut self, number: usize, epoch: u32, contents: Contents, cx: &mut Cx<'_>) {
        let shard = &mut self.shards[number];
        if cx.rule(Rule::InstallOnce, shard.owner == self.me) {
            return;
        }
        if cx.rule(Rule::CompareEpochs, epoch <= shard.epoch) {
            return;
        }
        *shard = Shard { owner: self.me, epoch, is_leaving: false, contents };
        cx.save(&self.shards);
    }
    // ANCHOR_END: on_handover

    // ANCHOR: on_receipt
    fn on_receipt(&mut self, number: usize, epoch: u32, cx: &mut Cx<'_>) {
        let shard = &mut self.shards[number];
        if shard.is_leaving && epoch == shard.epoch {
            shard.forget();
            cx.save(&self.shards);
        }
    }
    // ANCHOR_END: on_receipt

    // ANCHOR: invariant
    fn invariant(servers: &[&Self]) -> Result<(), String> {
        for number in 0..servers.first().map_or(0, |server| server.shards.len()) {
            if servers.iter().filter(|server| server.shards[number].owner == server.me).count() > 1 {
                return Err(format!("two servers own shard {number}"));
            }
        }
        Ok(())
    }
    // ANCHOR_END: invariant
}

// ANCHOR: forget
impl Shard {
    /// Deletes the contents. The owner and the epoch stay.
    fn forget(&mut self) {
        self.is_leaving = false;
        self.contents = Contents::default();
    }
}
// ANCHOR_END: forget

// ANCHOR: execute_once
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
// ANCHOR_END: execute_once

// ANCHOR: send
/// Sends a message when all that this step saves is on the disk.
#[track_caller]
fn send(to: NodeId, message: Message, cx: &mut Cx<'_>) {
    if cx.rule(Rule::SyncFirst, true) {
        cx.durably().send(to, message);
    } else {
        cx.send(to, message);
    }
}
// ANCHOR_END: send
