//! Chapter "Copies": a leader with followers, and a failover without elections.
//!
//! To stay short, a server saves its whole log at each change, and its clients don't retry.
//!
//! The code is explained in `book/src/copies.md`.
//! `cx.rule(rule, condition)` returns the condition, or `false` if a reader has switched that safety rule off.

use std::collections::VecDeque;

use kvs_zoo::prelude::*;
use kvs_zoo::status::{Label, ServerStatus, ServerValues, Wait};

mod rules;
mod show;

pub use self::rules::{Options, Rule};
pub use self::show::{server, store};

/// One server.
#[derive(Clone, Debug, Deserialize)]
pub struct Copies {
    saved: Saved,
    role: Role,
    /// The result of executing the whole log.
    data: KeyValue,
}

/// The state that survives a crash.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct Saved {
    /// The term of the leader that this log comes from. Terms start at 1, and each failover begins a higher one.
    term: u32,
    log: Vec<Entry>,
}

/// A client's request.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Entry {
    id: RequestId,
    op: KVSOperation,
}

#[derive(Clone, Debug, Deserialize)]
enum Role {
    Follower,
    Leader {
        /// How many entries each follower has said that it has.
        stored: BTreeMap<NodeId, usize>,
        /// The replies that have not left yet, each with the length of the log that it relies on.
        waiting: VecDeque<(usize, RequestId, KVSResponse)>,
    },
}

// ANCHOR: messages
/// A message. It travels with the term of its sender.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Message {
    /// "A client has sent me this, but you are the leader."
    Forward(Entry),
    /// "After this many entries, my log continues with these." Without entries, it is a heartbeat.
    Append(usize, Vec<Entry>),
    /// "I have this many of your entries."
    Stored(usize),
}
// ANCHOR_END: messages

/// A server runs one of these timers.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Timer {
    /// The leader resends what the followers lack.
    Heartbeat,
    /// The leader has been silent for too long.
    Takeover,
}

const HEARTBEAT: Span = Span::from_ms(250);

type Cx<'a> = Context<'a, Copies>;

impl Process for Copies {
    type Message = (u32, Message);
    type Timer = Timer;
    type Options = Options;

    fn boot(cx: &mut Cx<'_>) -> Self {
        let saved = cx.load().unwrap_or(Saved { term: 1, log: Vec::new() });
        let mut server = Self { saved, role: Role::Follower, data: KeyValue::default() };
        for entry in &server.saved.log {
            server.data.apply_command(&entry.op);
        }
        if leader_of(server.saved.term, cx) == cx.me() {
            server.lead(cx);
        } else {
            server.wait_for_leader(cx);
        }
        server
    }

    // ANCHOR: on_request
    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Cx<'_>) {
        if let Role::Leader { .. } = self.role {
            return self.execute(Entry { id, op }, cx);
        }
        let leader = leader_of(self.saved.term, cx);
        if op.is_write() || cx.rule(Rule::LeaderReads, true) {
            self.send(leader, Message::Forward(Entry { id, op }), cx);
        } else {
            cx.durably().reply(id, self.data.apply_command(&op));
        }
    }
    // ANCHOR_END: on_request

    fn on_message(&mut self, from: NodeId, (term, message): (u32, Message), cx: &mut Cx<'_>) {
        match message {
            Message::Forward(entry) => self.execute(entry, cx),
            Message::Append(start, entries) => self.on_append(term, start, entries, cx),
            Message::Stored(length) if term == self.saved.term => self.on_stored(from, length, cx),
            Message::Stored(_) => {} // It is about the log of another term.
        }
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx<'_>) {
        match timer {
            Timer::Heartbeat => self.replicate(cx),
            Timer::Takeover => self.take_over(cx),
        }
    }

    fn status(&self) -> ServerStatus<'_> {
        show::status(self)
    }

    fn waits(&self, _me: NodeId, _servers: &[NodeId], options: &Self::Options) -> Vec<Wait> {
        show::waits(self, options)
    }

    fn values(&self) -> ServerValues<'_> {
        self.data.iter().collect()
    }

    fn describe((_, message): &(u32, Message)) -> Label<'_> {
        show::message(message)
    }

    fn describe_timer(timer: &Timer) -> Label<'_> {
        show::timer(timer)
    }
}

/// Replication of the log.
impl Copies {
    // ANCHOR: execute
    /// Executes a request, if this server leads.
    fn execute(&mut self, entry: Entry, cx: &mut Cx<'_>) {
        let Role::Leader { waiting, .. } = &mut self.role else { return };
        if self.saved.log.contains(&entry) {
            return; // The network has duplicated it.
        }
        let id = entry.id;
        let response = self.data.apply_command(&entry.op);
        if entry.op.is_write() {
            self.saved.log.push(entry);
            cx.save(&self.saved);
        }
        waiting.push_back((self.saved.log.len(), id, response));
        self.replicate(cx);
        self.confirm(cx);
    }

    /// Sends each follower the entries that it may lack.
    fn replicate(&self, cx: &mut Cx<'_>) {
        let Role::Leader { stored, .. } = &self.role else { return };
        for (&follower, &start) in stored {
            self.send(follower, Message::Append(start, self.saved.log[start..].to_vec()), cx);
        }
        cx.set_timer(Timer::Heartbeat, HEARTBEAT);
    }
    // ANCHOR_END: execute

    // ANCHOR: on_append
    fn on_append(&mut self, term: u32, start: usize, entries: Vec<Entry>, cx: &mut Cx<'_>) {
        if cx.rule(Rule::LaterTermWins, term < self.saved.term) {
            return;
        }
        if term != self.saved.term {
            // A new leader first sends its whole log, which replaces this one.
            *self = Self { saved: Saved { term, log: Vec::new() }, role: Role::Follower, data: KeyValue::default() };
            cx.save(&self.saved);
        }
        self.wait_for_leader(cx);
        let Some(known) = self.saved.log.len().checked_sub(start) else { return };
        for entry in entries.into_iter().skip(known) {
            self.data.apply_command(&entry.op);
            self.saved.log.push(entry);
            cx.save(&self.saved);
        }
        self.send(leader_of(term, cx), Message::Stored(self.saved.log.len()), cx);
    }
    // ANCHOR_END: on_append

    // ANCHOR: confirm
    fn on_stored(&mut self, follower: NodeId, length: usize, cx: &mut Cx<'_>) {
        let Role::Leader { stored, .. } = &mut self.role else { return };
        stored.insert(follower, length.min(self.saved.log.len()));
        self.confirm(cx);
    }

    /// Sends the replies whose entries enough followers have.
    fn confirm(&mut self, cx: &mut Cx<'_>) {
        let Role::Leader { stored, waiting } = &mut self.role else { return };
        while let Some((length, id, response)) = waiting.front() {
            let copies = stored.values().filter(|stored| *stored >= length).count();
            if cx.rule(Rule::WaitForOne, copies == 0) || cx.rule(Rule::WaitForAll, copies < stored.len()) {
                return;
            }
            cx.durably().reply(*id, response.clone());
            waiting.pop_front();
        }
    }
    // ANCHOR_END: confirm

    /// Sends a message once everything that this server has saved is on its disk.
    #[track_caller]
    fn send(&self, to: NodeId, message: Message, cx: &mut Cx<'_>) {
        cx.durably().send(to, (self.saved.term, message));
    }
}

/// Failover.
impl Copies {
    // ANCHOR: take_over
    /// Restarts the timer. The next server in line waits one second, and the one after it two.
    fn wait_for_leader(&self, cx: &mut Cx<'_>) {
        if cx.options().failover {
            let place_in_line = next_own_term(self.saved.term, cx) - self.saved.term;
            cx.set_timer(Timer::Takeover, Span::from_secs(place_in_line.into()));
        }
    }

    fn take_over(&mut self, cx: &mut Cx<'_>) {
        self.saved.term = next_own_term(self.saved.term, cx);
        cx.save(&self.saved);
        self.lead(cx);
    }
    // ANCHOR_END: take_over

    fn lead(&mut self, cx: &mut Cx<'_>) {
        let followers = cx.servers().iter().filter(|server| **server != cx.me());
        let stored = followers.map(|follower| (*follower, 0)).collect();
        self.role = Role::Leader { stored, waiting: VecDeque::new() };
        self.replicate(cx);
    }
}

/// Returns the leader of a term. The servers take turns.
fn leader_of(term: u32, cx: &Cx<'_>) -> NodeId {
    cx.servers()[(term as usize - 1) % cx.servers().len()]
}

/// Returns the first term after `term` in which it is this server's turn to lead.
fn next_own_term(mut term: u32, cx: &Cx<'_>) -> u32 {
    term += 1;
    while leader_of(term, cx) != cx.me() {
        term += 1;
    }
    term
}
