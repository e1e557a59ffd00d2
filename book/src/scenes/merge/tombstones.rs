//! Replicas that gossip all their entries, and drop tombstones without bringing a deleted value back.
//!
//! The last write of a key wins. The set of replicas is fixed, and no replica loses its disk.

// ANCHOR: all
use kvs_zoo::lattice::{Dot, ReplicaId};
use kvs_zoo::prelude::*;
use kvs_zoo::status::{Color, Field, Label, MessageKind, Routine, ServerStatus, ServerValues};

const ROUND: Span = Span::from_ms(1000);
/// The number of rounds after which a tombstone counts as old.
const GRACE_ROUNDS: u32 = 2;
const KINDS: &[MessageKind] =
    &[MessageKind::new("Gossip", Color::Data, "a replica's entries and its clock").routine(Routine::OnceKnown)];

options! {
    /// The options of this store.
    pub struct Options {
        /// On: a replica drops every old tombstone, so deleted values can come back. Off: it asks `may_drop`.
        #[option(option("expiry", "Expiry by time"))]
        pub expiry: bool = false,
    }
}

type Cx<'a> = Context<'a, Server>;

// ANCHOR: state
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Server {
    me: ReplicaId,
    entries: BTreeMap<Key, Entry>,
    /// The puts and deletes that this replica has seen.
    clock: VectorClock,
    /// For each other replica, the highest clock received from it.
    heard: BTreeMap<NodeId, VectorClock>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Entry {
    /// None in a tombstone.
    value: Option<Value>,
    dot: Dot,
    /// A Lamport timestamp. Of two entries for a key, the later one wins.
    time: u64,
    /// The age of a tombstone, in rounds of gossip.
    age: u32,
}
// ANCHOR_END: state

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Message {
    /// "These are all my entries, and this is what I have seen."
    Gossip { entries: BTreeMap<Key, Entry>, clock: VectorClock },
}

#[allow(unused_variables, reason = "the reader chooses among the arguments")]
impl Server {
    // ANCHOR: may_drop
    fn may_drop(&self, delete: Dot, is_old: bool) -> bool {
        self.heard.values().all(|clock| clock.covers(delete))
    }
    // ANCHOR_END: may_drop

    fn drop_tombstones(&mut self, options: &Options) {
        for (key, mut entry) in self.tombstones() {
            let is_old = entry.age >= GRACE_ROUNDS;
            let may_drop = if options.expiry { is_old } else { self.may_drop(entry.dot, is_old) };
            if may_drop {
                self.entries.remove(&key);
            } else {
                entry.age += 1;
                self.entries.insert(key, entry);
            }
        }
    }

    fn tombstones(&self) -> BTreeMap<Key, Entry> {
        let mut tombstones = self.entries.clone();
        tombstones.retain(|_, entry| entry.value.is_none());
        tombstones
    }

    fn write(&mut self, key: Key, value: Option<Value>, cx: &mut Cx<'_>) {
        let dot = Dot { replica: self.me, count: self.clock.bump(self.me) };
        // The sum is above the time of every write that we have seen, even a delete whose tombstone is gone.
        let time: u64 = self.clock.iter().map(|(_, count)| count).sum();
        self.entries.insert(key, Entry { value, dot, time, age: 0 });
        cx.save(&*self);
    }

    // ANCHOR: is_outdated
    fn is_outdated(&self, from: NodeId, clock: &VectorClock) -> bool {
        clock.happened_before(&self.heard[&from])
    }
    // ANCHOR_END: is_outdated

    fn merge_entries(&mut self, entries: BTreeMap<Key, Entry>) {
        for (key, theirs) in entries {
            if self.entries.get(&key).is_none_or(|mine| (mine.time, mine.dot) < (theirs.time, theirs.dot)) {
                self.entries.insert(key, theirs);
            }
        }
    }

    /// Shows the first tombstone, the replicas that are known to have seen its delete, and the clocks.
    fn fields(&self) -> Vec<Field> {
        let first = self.entries.iter().find(|(_, entry)| entry.value.is_none());
        let heard: Vec<String> = self.heard.values().map(format_clock).collect();
        vec![
            Field::text("tombstone", first.map(|(key, _)| format!("no {key}"))),
            Field::text("seen by", first.map(|(_, entry)| self.seen_by(entry.dot))),
            Field::text("clock", Some(format_clock(&self.clock))),
            Field::text("heard", Some(heard.join(" "))),
        ]
    }

    fn seen_by(&self, delete: Dot) -> String {
        let mut names = vec![self.me.node.to_string()];
        for (other, clock) in &self.heard {
            if clock.covers(delete) {
                names.push(other.to_string());
            }
        }
        names.sort();
        if names.len() > self.heard.len() { "all".to_string() } else { names.join(", ") }
    }
}

impl Process for Server {
    type Message = Message;
    type Timer = ();
    type Options = Options;

    fn boot(cx: &mut Cx<'_>) -> Self {
        cx.set_timer((), ROUND);
        let mut server: Self = cx.load().unwrap_or_default();
        server.me.node = cx.me();
        for other in cx.servers().iter().filter(|node| **node != cx.me()) {
            server.heard.entry(*other).or_default();
        }
        server
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Cx<'_>) {
        let response = match op {
            KVSOperation::Get(key) => KVSResponse::found(self.entries.get(&key).and_then(|entry| entry.value.clone())),
            KVSOperation::Put(key, value) => {
                self.write(key, Some(value), cx);
                KVSResponse::PutOk
            }
            KVSOperation::Delete(key) => {
                self.write(key, None, cx);
                KVSResponse::DeleteOk
            }
            _ => KVSResponse::UNSUPPORTED,
        };
        cx.durably().reply(id, response);
    }

    fn on_message(&mut self, from: NodeId, message: Message, cx: &mut Cx<'_>) {
        let Message::Gossip { entries, clock } = message;
        let mut has_changed = false;
        if !self.is_outdated(from, &clock) {
            self.merge_entries(entries);
            has_changed = self.clock.merge(&clock);
        }
        has_changed |= self.heard.entry(from).or_default().merge(&clock);
        if has_changed {
            cx.save(&*self);
        }
    }

    fn on_timer(&mut self, (): (), cx: &mut Cx<'_>) {
        self.drop_tombstones(cx.options());
        // The others rely on this clock, so a crash must not take it back.
        cx.durably().broadcast(Message::Gossip { entries: self.entries.clone(), clock: self.clock.clone() });
        cx.set_timer((), ROUND);
    }

    fn values(&self) -> ServerValues<'_> {
        self.entries.iter().filter_map(|(key, entry)| Some((key, entry.value.as_ref()?))).collect()
    }

    fn status(&self) -> ServerStatus<'_> {
        let tombstones = self.entries.keys().filter(|key| self.entries[*key].value.is_none()).collect();
        ServerStatus { tombstones, ..ServerStatus::default() }.with_fields(|| self.fields())
    }

    fn describe(message: &Message) -> Label<'_> {
        let Message::Gossip { entries, clock } = message;
        let clock = format_clock(clock);
        let label = match entries.iter().next() {
            Some((key, entry)) => match &entry.value {
                Some(value) => Label::new("Gossip", format!("{key} {clock}")).carrying(key, value),
                None => Label::new("Gossip", format!("tombstone {clock}")),
            },
            None => Label::new("Gossip", format!("clock {clock}")),
        };
        label.among(KINDS)
    }

    fn describe_timer((): &()) -> Label<'_> {
        Label::action("Round", "gossips")
    }
}

/// Formats a clock as `[2,0,1]`. Trailing zeros are left out, because a clock doesn't know how many replicas there are.
fn format_clock(clock: &VectorClock) -> String {
    let last = clock.iter().map(|(replica, _)| replica.node.index()).max().unwrap_or(0);
    let mut counts = vec!["0".to_string(); last + 1];
    for (replica, count) in clock.iter() {
        counts[replica.node.index()] = count.to_string();
    }
    format!("[{}]", counts.join(","))
}

fn no_value_outlives_its_tombstone(servers: &[&Server]) -> Result<(), String> {
    for holder in servers {
        for (key, entry) in holder.entries.iter().filter(|(_, entry)| entry.value.is_some()) {
            // A replica that has seen this put, and has no entry for its key, must have dropped a tombstone.
            if servers.iter().any(|other| other.clock.covers(entry.dot) && !other.entries.contains_key(key)) {
                return Err(format!("a tombstone for {key} is gone, but a replica has the deleted value"));
            }
        }
    }
    Ok(())
}

fn no_tombstone_is_left(servers: &[&Server]) -> Result<(), String> {
    if servers.iter().any(|server| !server.tombstones().is_empty()) {
        return Err("a replica never drops its tombstone".into());
    }
    Ok(())
}

pub fn server() -> Servers<Server> {
    Servers::new(3)
        .with_deletes()
        .with_early_timers()
        .claiming(Claim::new(Guarantee::Convergence, &[Fault::Wipe]))
        .claiming(Claim::new(Guarantee::ReadYourWrites, &[Fault::Wipe, Fault::Roaming]))
        .surviving(Survives::TransientFaults)
        .invariant("no value outlives its tombstone", no_value_outlives_its_tombstone)
        .eventually(no_tombstone_is_left)
}
// ANCHOR_END: all
