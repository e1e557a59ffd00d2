//! A leader that numbers its requests, and sends each to its follower until that confirms it.

use std::collections::BTreeSet;

use kvs_zoo::prelude::*;
use kvs_zoo::status::{Label, LogEntry, ServerRole, ServerStatus};

const LEADER: NodeId = NodeId(0);
const FOLLOWER: NodeId = NodeId(1);
const RESEND: Span = Span::from_ms(300);
/// The most entries that wait for the follower.
const WINDOW: usize = 8;

type Cx<'a> = Context<'a, Server>;
type Entry = (RequestId, KVSOperation);

#[derive(Clone, Debug, Default)]
pub struct Server {
    is_leader: bool,
    log: Vec<Entry>,
    /// In the follower: entries that it has put aside, by their index in the leader's log.
    early: BTreeMap<usize, Entry>,
    /// In the follower: the indexes that have arrived, for the invariant.
    arrived: BTreeSet<usize>,
    /// In the leader: the number of entries that are confirmed, and executed on `data`.
    confirmed: usize,
    data: KeyValue,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Message {
    /// "My log has this entry at this index."
    Entry(usize, Entry),
    /// "I have this many of your entries."
    Stored(usize),
}

impl Server {
    fn on_entry(&mut self, index: usize, entry: Entry, cx: &mut Cx<'_>) {
        if index >= self.log.len() {
            self.early.insert(index, entry);
        }
        while let Some(next) = self.early.remove(&self.log.len()) {
            self.log.push(next);
        }
        cx.save(&self.log);
        cx.durably().send(LEADER, Message::Stored(self.log.len()));
    }

    fn on_stored(&mut self, length: usize, cx: &mut Cx<'_>) {
        for (id, op) in self.log.iter().take(length).skip(self.confirmed) {
            cx.reply(*id, self.data.apply_command(op));
            self.confirmed += 1;
        }
    }
}

impl Process for Server {
    type Message = Message;
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Cx<'_>) -> Self {
        let is_leader = cx.me() == LEADER;
        if is_leader {
            cx.set_timer((), RESEND);
        }
        Self { is_leader, log: cx.load().unwrap_or_default(), ..Self::default() }
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Cx<'_>) {
        if !self.is_leader {
            return cx.redirect(id, Some(LEADER));
        }
        if self.log.len() >= self.confirmed + WINDOW {
            return cx.refuse(id);
        }
        self.log.push((id, op.clone()));
        cx.save(&self.log);
        cx.durably().send(FOLLOWER, Message::Entry(self.log.len() - 1, (id, op)));
    }

    fn on_message(&mut self, _from: NodeId, message: Message, cx: &mut Cx<'_>) {
        match message {
            Message::Entry(index, entry) => {
                self.arrived.insert(index);
                self.on_entry(index, entry, cx);
            }
            Message::Stored(length) => self.on_stored(length, cx),
        }
    }

    fn on_timer(&mut self, (): (), cx: &mut Cx<'_>) {
        for (index, entry) in self.log.iter().enumerate().skip(self.confirmed).take(WINDOW) {
            cx.durably().send(FOLLOWER, Message::Entry(index, entry.clone()));
        }
        cx.set_timer((), RESEND);
    }

    fn status(&self) -> ServerStatus<'_> {
        let log = self.log.iter().map(|(id, op)| LogEntry::of(*id, op.clone()));
        let role = if self.is_leader { ServerRole::Leader } else { ServerRole::Follower };
        ServerStatus::new(role).with_log(log, self.confirmed)
    }

    fn describe(message: &Message) -> Label<'_> {
        match message {
            Message::Entry(index, (_, op)) => Label::new("Entry", format!("#{index}, {op}")),
            Message::Stored(length) => Label::new("Stored", length.to_string()),
        }
    }

    fn describe_timer((): &()) -> Label<'_> {
        Label::new("Resend", "time to resend").idle()
    }
}

fn log_prefix(servers: &[&Server]) -> Result<(), String> {
    let [leader, follower] = servers else { return Ok(()) };
    if !leader.log.starts_with(&follower.log) {
        return Err("the follower's log is not the beginning of the leader's".into());
    }
    Ok(())
}

fn no_needless_wait(servers: &[&Server]) -> Result<(), String> {
    for server in servers {
        let next = server.log.len();
        if server.arrived.contains(&next) {
            return Err(format!("the entry for index {next} has arrived, but the follower hasn't appended it"));
        }
    }
    Ok(())
}

pub fn server() -> Servers<Server> {
    let linearizable = Claim::new(Guarantee::Linearizability, &[Fault::Wipe]);
    Servers::new(2)
        .routing(Leader)
        .claiming(linearizable)
        .surviving(Survives::TransientFaults)
        .invariant("log prefix", log_prefix)
        .invariant("no needless wait", no_needless_wait)
}
