//! Six servers in three zones. A ring chooses three replicas for each key, and the last write wins.
//!
//! Servers keep their data in memory, and ask the others for it after a restart. To stay short, they don't resend
//! lost messages.

use std::collections::BTreeSet;

use kvs_zoo::prelude::*;
use kvs_zoo::status::{Field, Label, ServerStatus, ServerValues};
use kvs_zoo::time::Time;

const COPIES: usize = 3;
const SERVERS: u32 = 6;
const SERVERS_PER_ZONE: usize = 2;
/// The server at each place of the ring, clockwise. Server 2 is twice as large as the others, so it has two places.
/// A real store would get this order from hashes.
const RING: [u32; 7] = [2, 2, 3, 0, 4, 1, 5];

rules! {
    /// The rule that places the copies.
    pub enum Rule {
        /// On: each copy of a key is in a different zone. Off: one outage can destroy all of them.
        SpreadCopies = ("spread-copies", "One copy per zone", "chose a replica without checking its zone"),
    }
}

type Cx<'a> = Context<'a, Server>;

#[derive(Clone, Debug, Default)]
pub struct Server {
    /// This server's places on the ring, counted from 1.
    places: Vec<usize>,
    data: BTreeMap<Key, Write>,
    /// The replicas of each key that a client has asked this server about.
    placed: BTreeMap<Key, Vec<NodeId>>,
}

/// A value with its timestamp. The later write is the greater one.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Write {
    time: Time,
    value: Value,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Message {
    /// "Store this, too."
    Copy(Key, Write),
    /// "I restarted. Send me my keys."
    Refill,
}

fn zone(server: NodeId) -> usize {
    server.index() / SERVERS_PER_ZONE
}

/// Returns the server of each place, once around the ring. The sum of the key's bytes stands in for its hash.
fn clockwise_from(key: &Key) -> Vec<NodeId> {
    let hash: usize = key.as_str().bytes().map(usize::from).sum();
    (1..=RING.len()).map(|step| NodeId(RING[(hash + step) % RING.len()])).collect()
}

fn replicas(key: &Key, cx: &mut Cx<'_>) -> Vec<NodeId> {
    let mut chosen = Vec::new();
    for server in clockwise_from(key) {
        if chosen.len() < COPIES && gets_copy(server, &chosen, cx) {
            chosen.push(server);
        }
    }
    chosen
}

fn gets_copy(server: NodeId, chosen: &[NodeId], cx: &mut Cx<'_>) -> bool {
    !cx.rule(Rule::SpreadCopies, chosen.iter().any(|other| zone(*other) == zone(server)))
}

impl Server {
    fn merge(&mut self, key: Key, write: Write) {
        if self.data.get(&key) < Some(&write) {
            self.data.insert(key, write);
        }
    }
}

impl Process for Server {
    type Message = Message;
    type Timer = ();
    type Options = RuleSet<Rule>;

    fn boot(cx: &mut Cx<'_>) -> Self {
        if cx.incarnation() > 0 {
            cx.broadcast(Message::Refill);
        }
        let places = (1..=RING.len()).filter(|place| NodeId(RING[place - 1]) == cx.me()).collect();
        Self { places, ..Self::default() }
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Cx<'_>) {
        let Some(key) = op.key() else { return cx.refuse(id) };
        let chosen = replicas(key, cx);
        self.placed.insert(key.clone(), chosen.clone());
        if !chosen.contains(&cx.me()) {
            return cx.redirect(id, chosen.first().copied());
        }
        match op {
            KVSOperation::Put(key, value) => {
                let write = Write { time: cx.wall_clock(), value };
                for replica in chosen {
                    if replica != cx.me() {
                        cx.send(replica, Message::Copy(key.clone(), write.clone()));
                    }
                }
                self.merge(key, write);
                cx.reply(id, KVSResponse::PutOk);
            }
            KVSOperation::Get(key) => {
                let value = self.data.get(&key).map(|write| write.value.clone());
                cx.reply(id, KVSResponse::found(value));
            }
            _ => cx.refuse(id),
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, cx: &mut Cx<'_>) {
        match message {
            Message::Copy(key, write) => self.merge(key, write),
            Message::Refill => {
                for (key, write) in &self.data {
                    if replicas(key, cx).contains(&from) {
                        cx.send(from, Message::Copy(key.clone(), write.clone()));
                    }
                }
            }
        }
    }

    fn values(&self) -> ServerValues<'_> {
        self.data.iter().map(|(key, write)| (key, &write.value)).collect()
    }

    fn status(&self) -> ServerStatus<'_> {
        ServerStatus::default().with_fields(|| {
            let places: Vec<String> = self.places.iter().map(usize::to_string).collect();
            vec![Field::text("place", Some(places.join(" and ")))]
        })
    }

    fn describe(message: &Message) -> Label<'_> {
        match message {
            Message::Copy(key, write) => Label::new("Copy", key.to_string()).carrying(key, &write.value),
            Message::Refill => Label::named("Refill"),
        }
    }
}

fn check_placement(servers: &[&Server]) -> Result<(), String> {
    for (key, chosen) in servers.iter().flat_map(|server| &server.placed) {
        let zones: BTreeSet<usize> = chosen.iter().map(|server| zone(*server)).collect();
        if zones.len() < COPIES {
            return Err(format!("`{key}` has copies in {} of the {COPIES} zones", zones.len()));
        }
        // Otherwise the same three servers could get all keys.
        if !chosen.contains(&clockwise_from(key)[0]) {
            return Err(format!("`{key}` has no copy on its owner, the first server clockwise"));
        }
    }
    Ok(())
}

pub fn server() -> Servers<Server> {
    let durable = Claim::new(Guarantee::Durability, &[Fault::Crash, Fault::Wipe, Fault::Skew, Fault::Tie]);
    Servers::new(SERVERS).claiming(durable).invariant("copies are spread out", check_placement)
}
