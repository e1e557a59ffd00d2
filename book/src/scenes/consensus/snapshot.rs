//! A leader and a follower that shorten their logs with snapshots. An entry is committed when both have it.
//!
//! In place of elections, an operator can tell the follower to go on alone, for good. So logs never conflict, and the
//! follower never needs the leader's snapshot.

use kvs_zoo::prelude::*;
use kvs_zoo::status::{Field, Label, ServerRole, ServerStatus, ServerValues};

const LEADER: NodeId = NodeId(0);
const FOLLOWER: NodeId = NodeId(1);
const HEARTBEAT: Span = Span::from_ms(300);
/// The most entries in one message.
const BATCH: usize = 8;
/// The most entries that the invariant lets a log keep without need.
const SPARE: usize = 3;

type Cx<'a> = Context<'a, Server>;
type Entry = (RequestId, KVSOperation);

#[derive(Clone, Debug, Default)]
pub struct Server {
    saved: Saved,
    /// The index of the last entry that is executed on `data`.
    executed: usize,
    data: KeyValue,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Saved {
    is_leader: bool,
    /// The values of `executed` and `data` after a restart.
    snapshot: (usize, KeyValue),
    /// The entries by their index, from 1.
    log: BTreeMap<usize, Entry>,
    /// The index of the last entry, even if that is deleted.
    last: usize,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Message {
    /// "This many entries are committed, and these come next."
    Append(usize, Vec<(usize, Entry)>),
    /// "I have stored the entries up to this index."
    Stored(usize),
}

#[derive(Clone, Debug, PartialEq)]
pub enum Timer {
    Heartbeat,
    Snapshot,
    TakeOver,
}

impl Server {
    fn take_snapshot(&mut self, cx: &mut Cx<'_>) {
        let saved = &mut self.saved;
        saved.snapshot = (self.executed, self.data.clone());
        saved.log.retain(|index, _| *index > self.executed);
        cx.save(&self.saved);
    }

    fn append(&mut self, entry: Entry, cx: &mut Cx<'_>) {
        self.saved.last += 1;
        self.saved.log.insert(self.saved.last, entry);
        cx.save(&self.saved);
    }

    fn replicate(&self, cx: &mut Cx<'_>) {
        let next = self.saved.log.range(self.executed + 1..).take(BATCH);
        let entries = next.map(|(index, entry)| (*index, entry.clone())).collect();
        cx.durably().send(FOLLOWER, Message::Append(self.executed, entries));
        cx.set_timer(Timer::Heartbeat, HEARTBEAT);
    }

    fn on_append(&mut self, committed: usize, entries: Vec<(usize, Entry)>, cx: &mut Cx<'_>) {
        for (index, entry) in entries {
            if index == self.saved.last + 1 {
                self.append(entry, cx);
            }
        }
        self.commit(committed, cx);
        if committed < self.saved.last {
            cx.durably().send(LEADER, Message::Stored(self.saved.last));
        }
    }

    fn commit(&mut self, end: usize, cx: &mut Cx<'_>) {
        for (index, (id, op)) in self.saved.log.range(self.executed + 1..).take_while(|(index, _)| **index <= end) {
            let response = self.data.apply_command(op);
            self.executed = *index;
            if self.saved.is_leader {
                cx.durably().reply(*id, response);
            }
        }
    }

    fn fields(&self) -> Vec<Field> {
        let log: Vec<usize> = self.saved.log.keys().copied().collect();
        vec![Field::text("entries", Some(format!("{log:?}"))), Field::text("executed", Some(self.executed))]
    }
}

impl Process for Server {
    type Message = Message;
    type Timer = Timer;
    type Options = ();

    fn boot(cx: &mut Cx<'_>) -> Self {
        let is_leader = cx.me() == LEADER;
        if is_leader {
            cx.set_timer(Timer::Heartbeat, HEARTBEAT);
        }
        let saved: Saved = cx.load().unwrap_or_else(|| Saved { is_leader, ..Saved::default() });
        let (executed, data) = saved.snapshot.clone();
        Self { saved, executed, data }
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Cx<'_>) {
        if !self.saved.is_leader {
            return cx.redirect(id, Some(LEADER));
        }
        self.append((id, op), cx);
        if cx.me() == LEADER {
            self.replicate(cx);
        } else {
            self.commit(self.saved.last, cx);
        }
    }

    fn on_message(&mut self, _from: NodeId, message: Message, cx: &mut Cx<'_>) {
        match message {
            // After a takeover, the old leader must commit no new entry.
            Message::Append(..) if self.saved.is_leader => {}
            Message::Append(committed, entries) => self.on_append(committed, entries, cx),
            Message::Stored(last) => self.commit(last, cx),
        }
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx<'_>) {
        match timer {
            Timer::Heartbeat => self.replicate(cx),
            Timer::Snapshot => self.take_snapshot(cx),
            Timer::TakeOver => {
                self.saved.is_leader = true;
                cx.save(&self.saved);
                self.commit(self.saved.last, cx);
            }
        }
    }

    fn actions(&self) -> Vec<Timer> {
        if self.saved.is_leader { vec![Timer::Snapshot] } else { vec![Timer::Snapshot, Timer::TakeOver] }
    }

    fn values(&self) -> ServerValues<'_> {
        self.data.iter().collect()
    }

    fn status(&self) -> ServerStatus<'_> {
        let role = if self.saved.is_leader { ServerRole::Leader } else { ServerRole::Follower };
        ServerStatus::new(role).with_fields(|| self.fields())
    }

    fn describe(message: &Message) -> Label<'_> {
        match message {
            Message::Append(committed, entries) => match entries.last() {
                Some((index, _)) => Label::new("Append", format!("up to {index}")),
                None => Label::new("Heartbeat", format!("{committed} committed")).idle(),
            },
            Message::Stored(last) => Label::new("Stored", format!("up to {last}")),
        }
    }

    fn describe_timer(timer: &Timer) -> Label<'_> {
        match timer {
            Timer::Heartbeat => Label::new("Heartbeat", "time for a heartbeat").idle(),
            Timer::Snapshot => Label::action("Snapshot", "takes a snapshot"),
            Timer::TakeOver => Label::action("TakeOver", "takes over"),
        }
    }
}

fn check(servers: &[&Server]) -> Result<(), String> {
    if servers.iter().any(|server| server.saved.log.range(..=server.saved.snapshot.0).count() > SPARE) {
        return Err(format!("a snapshot has left more than {SPARE} needless entries in the log"));
    }
    Ok(())
}

pub fn server() -> Servers<Server> {
    let linearizable = Claim::new(Guarantee::Linearizability, &[Fault::Wipe]);
    Servers::new(2)
        .routing(Leader)
        .claiming(linearizable)
        .surviving(Survives::TransientFaults)
        .invariant("short log", check)
}
