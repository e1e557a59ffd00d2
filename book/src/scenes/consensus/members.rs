//! Raft's elections, while the fourth server replaces the third.
//!
//! There is only this change, and no data. So a log shrinks to a `Phase`, which a later leader never has to undo.
//! Unlike in Raft, any server may run and lead, but only the votes of members count.

use std::collections::BTreeSet;

use kvs_zoo::prelude::*;
use kvs_zoo::status::{Field, Label, ServerRole, ServerStatus};

const OLD: [NodeId; 3] = [NodeId(0), NodeId(1), NodeId(2)];
const NEW: [NodeId; 3] = [NodeId(0), NodeId(1), NodeId(3)];
const HEARTBEAT: Span = Span::from_ms(200);
const TIMEOUT_MS: u32 = 500;

type Cx<'a> = Context<'a, Server>;

/// How far a server knows the change to have come.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Phase {
    #[default]
    Before,
    During,
    After,
}

#[derive(Clone, Debug)]
pub struct Server {
    saved: Saved,
    role: ServerRole,
    /// In a candidate: its voters. In a leader: the servers that have stored the beginning of the change.
    supporters: BTreeSet<NodeId>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Saved {
    term: u32,
    voted_for: Option<NodeId>,
    phase: Phase,
}

/// Each message has the term and the phase of its sender.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Message(Kind, u32, Phase);

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
enum Kind {
    AskVote,
    Vote,
    Append,
    Stored,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Timer {
    Election,
    Heartbeat,
    Change,
}

impl Server {
    /// Whether the supporters are enough to elect or to commit.
    fn has_quorum(&self) -> bool {
        match self.saved.phase {
            Phase::Before => self.has_majority(&OLD),
            Phase::During => self.has_quorum_during_change(),
            Phase::After => self.has_majority(&NEW),
        }
    }

    fn has_quorum_during_change(&self) -> bool {
        self.has_majority(&OLD) && self.has_majority(&NEW)
    }

    fn has_majority(&self, members: &[NodeId]) -> bool {
        members.iter().filter(|member| self.supporters.contains(member)).count() > members.len() / 2
    }

    fn start_election(&mut self, cx: &mut Cx<'_>) {
        wait_for_leader(cx);
        self.saved.term += 1;
        self.saved.voted_for = Some(cx.me());
        self.role = ServerRole::Candidate;
        self.supporters = BTreeSet::from([cx.me()]);
        self.broadcast(Kind::AskVote, cx);
    }

    fn on_ask_vote(&mut self, candidate: NodeId, phase: Phase, cx: &mut Cx<'_>) {
        // A candidate in an earlier phase has a log that is behind.
        if self.saved.voted_for.is_none() && phase >= self.saved.phase {
            self.saved.voted_for = Some(candidate);
            self.support(candidate, Kind::Vote, cx);
        }
    }

    fn on_vote(&mut self, voter: NodeId, cx: &mut Cx<'_>) {
        self.supporters.insert(voter);
        if self.has_quorum() {
            self.role = ServerRole::Leader;
            self.supporters = BTreeSet::from([cx.me()]);
            cx.cancel_timer(Timer::Election);
            self.announce(self.saved.phase, cx);
        }
    }

    fn on_append(&mut self, leader: NodeId, phase: Phase, cx: &mut Cx<'_>) {
        self.role = ServerRole::Follower;
        self.saved.phase = self.saved.phase.max(phase);
        self.support(leader, Kind::Stored, cx);
    }

    fn on_stored(&mut self, follower: NodeId, cx: &mut Cx<'_>) {
        self.supporters.insert(follower);
        if self.saved.phase == Phase::During && self.has_quorum() {
            self.announce(Phase::After, cx);
        }
    }

    fn enter_term(&mut self, term: u32, cx: &mut Cx<'_>) {
        if self.role == ServerRole::Leader {
            cx.cancel_timer(Timer::Heartbeat);
            wait_for_leader(cx);
        }
        self.role = ServerRole::Follower;
        self.saved = Saved { term, voted_for: None, phase: self.saved.phase };
    }

    fn announce(&mut self, phase: Phase, cx: &mut Cx<'_>) {
        self.saved.phase = phase;
        self.broadcast(Kind::Append, cx);
        cx.set_timer(Timer::Heartbeat, HEARTBEAT);
    }

    fn broadcast(&self, kind: Kind, cx: &mut Cx<'_>) {
        cx.save(&self.saved);
        cx.durably().broadcast(Message(kind, self.saved.term, self.saved.phase));
    }

    /// Answers a candidate or a leader, and gives it time.
    fn support(&self, server: NodeId, kind: Kind, cx: &mut Cx<'_>) {
        cx.save(&self.saved);
        cx.durably().send(server, Message(kind, self.saved.term, self.saved.phase));
        wait_for_leader(cx);
    }
}

fn wait_for_leader(cx: &mut Cx<'_>) {
    let timeout = TIMEOUT_MS + cx.random_below(TIMEOUT_MS);
    cx.set_timer(Timer::Election, Span::from_ms(timeout.into()));
}

impl Process for Server {
    type Message = Message;
    type Timer = Timer;
    type Options = ();

    fn boot(cx: &mut Cx<'_>) -> Self {
        wait_for_leader(cx);
        Self { saved: cx.load().unwrap_or_default(), role: ServerRole::Follower, supporters: BTreeSet::new() }
    }

    fn on_request(&mut self, request: Request, cx: &mut Cx<'_>) {
        cx.refuse(request.id);
    }

    fn on_message(&mut self, from: NodeId, Message(kind, term, phase): Message, cx: &mut Cx<'_>) {
        if term < self.saved.term {
            return;
        }
        if term > self.saved.term {
            self.enter_term(term, cx);
        }
        match kind {
            Kind::AskVote => self.on_ask_vote(from, phase, cx),
            Kind::Vote if self.role == ServerRole::Candidate => self.on_vote(from, cx),
            Kind::Append => self.on_append(from, phase, cx),
            Kind::Stored if self.role == ServerRole::Leader && phase > Phase::Before => self.on_stored(from, cx),
            Kind::Vote | Kind::Stored => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Cx<'_>) {
        match timer {
            Timer::Election => self.start_election(cx),
            Timer::Heartbeat => self.announce(self.saved.phase, cx),
            Timer::Change => self.announce(Phase::During, cx),
        }
    }

    fn actions(&self) -> Vec<Timer> {
        if self.role == ServerRole::Leader && self.saved.phase == Phase::Before { vec![Timer::Change] } else { vec![] }
    }

    fn status(&self) -> ServerStatus<'_> {
        let status = ServerStatus::new(self.role).in_term(self.saved.term);
        status.with_fields(|| vec![Field::text("phase", Some(format!("{:?}", self.saved.phase)))])
    }

    fn describe(Message(kind, _, phase): &Message) -> Label<'_> {
        match (kind, phase) {
            (Kind::AskVote, _) => Label::named("AskVote"),
            (Kind::Vote, _) => Label::named("Vote"),
            (Kind::Append, Phase::Before) => Label::named("Heartbeat").idle(),
            (Kind::Append, Phase::During) => Label::new("Append", "change begun"),
            (Kind::Append, Phase::After) => Label::new("Append", "change done"),
            (Kind::Stored, _) => Label::named("Stored"),
        }
    }

    fn describe_timer(timer: &Timer) -> Label<'_> {
        match timer {
            Timer::Election => Label::new("Election", "election timeout"),
            Timer::Heartbeat => Label::new("Heartbeat", "time for a heartbeat").idle(),
            Timer::Change => Label::action("Change", "begins the change"),
        }
    }
}

fn check_progress(servers: &[&Server]) -> Result<(), String> {
    if servers.iter().any(|server| server.role == ServerRole::Leader && server.saved.phase != Phase::During) {
        return Ok(());
    }
    Err("no leader finishes the change".into())
}

pub fn server() -> Servers<Server> {
    Servers::new(4)
        .routing(Leader)
        .without_clients()
        .with_early_timers()
        .surviving(Survives::AnyMinority)
        .eventually(check_progress)
}
