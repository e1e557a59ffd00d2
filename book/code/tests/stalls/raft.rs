//! A small Raft into which a test can plant a mistake that stops its progress.

use std::cell::Cell;
use std::collections::BTreeSet;

use kvs_zoo::prelude::*;
use kvs_zoo::status::{LogEntry, ServerRole, ServerStatus};

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Mistake {
    LeaderDoesNotCountItself,
    CandidateDoesNotCountItself,
    /// <https://github.com/hashicorp/raft/issues/94>
    RefusesAnyShorterLog,
    ReplacedLeaderHasNoTimer,
    CandidateTriesOnce,
    NeverSendsEarlierEntries,
}

thread_local! {
    /// The mistake of all servers that run on this thread.
    pub(super) static PLANTED: Cell<Option<Mistake>> = const { Cell::new(None) };
}

fn has(mistake: Mistake) -> bool {
    PLANTED.get() == Some(mistake)
}

type Term = u32;
type Entry = (Term, RequestId, KVSOperation);
/// The last term of a log, and its length.
type End = (Term, usize);
type Cx<'a> = Context<'a, Server>;

/// Each message begins with the term of its sender.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Message {
    AskVote(Term, End),
    Vote(Term),
    Append(Term, End, Vec<Entry>),
    Stored(Term, usize),
    Mismatch(Term),
}

/// A Raft in which only leaders execute entries.
#[derive(Clone, Debug)]
pub(super) struct Server {
    term: Term,
    voted_for: Option<NodeId>,
    log: Vec<Entry>,
    role: ServerRole,
    votes: BTreeSet<NodeId>,
    /// For each follower, the length of the log after which the next `Append` begins.
    guessed: BTreeMap<NodeId, usize>,
    /// For each follower, the length of the log that it has confirmed.
    stored: BTreeMap<NodeId, usize>,
    committed: usize,
    data: KeyValue,
}

impl Process for Server {
    type Message = Message;
    type Timer = ();
    type Options = ();

    fn boot(cx: &mut Cx<'_>) -> Self {
        let (term, voted_for, log) = cx.load().unwrap_or_default();
        let (votes, guessed, stored, committed, data) = Default::default();
        wait_for_leader(cx);
        Self { term, voted_for, log, role: ServerRole::Follower, votes, guessed, stored, committed, data }
    }

    fn on_request(&mut self, Request { id, op, .. }: Request, cx: &mut Cx<'_>) {
        if self.role != ServerRole::Leader {
            return cx.refuse(id);
        }
        self.log.push((self.term, id, op));
        self.save(cx);
        self.replicate(cx);
    }

    fn on_timer(&mut self, (): (), cx: &mut Cx<'_>) {
        if self.role == ServerRole::Leader {
            return self.replicate(cx);
        }
        self.term += 1;
        self.voted_for = Some(cx.me());
        self.role = ServerRole::Candidate;
        self.votes.clear();
        self.save(cx);
        cx.durably().broadcast(Message::AskVote(self.term, self.end(self.log.len())));
        if !has(Mistake::CandidateTriesOnce) {
            wait_for_leader(cx);
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, cx: &mut Cx<'_>) {
        use Message::{Append, AskVote, Mismatch, Stored, Vote};
        let (AskVote(term, _) | Vote(term) | Append(term, ..) | Stored(term, _) | Mismatch(term)) = message;
        if term > self.term {
            match self.role {
                ServerRole::Leader if has(Mistake::ReplacedLeaderHasNoTimer) => cx.cancel_timer(()),
                ServerRole::Leader => wait_for_leader(cx),
                _ => {}
            }
            self.term = term;
            self.voted_for = None;
            self.role = ServerRole::Follower;
            self.save(cx);
        }
        match message {
            _ if term < self.term => {}
            AskVote(_, end) => self.on_ask_vote(from, end, cx),
            Vote(_) if self.role == ServerRole::Candidate => self.on_vote(from, cx),
            Append(_, after, entries) => self.on_append(from, after, entries, cx),
            Stored(_, length) if self.role == ServerRole::Leader => self.on_stored(from, length, cx),
            Mismatch(_) if !has(Mistake::NeverSendsEarlierEntries) => drop(self.guessed.insert(from, 0)),
            _ => {}
        }
    }

    fn status(&self) -> ServerStatus<'_> {
        let log = self.log.iter().map(|(term, id, op)| LogEntry::of(*id, op.clone()).in_term(*term));
        ServerStatus::new(self.role).in_term(self.term).with_log(log, self.committed)
    }
}

impl Server {
    fn on_ask_vote(&mut self, candidate: NodeId, theirs: End, cx: &mut Cx<'_>) {
        let mine = self.end(self.log.len());
        let (_, my_length) = mine;
        let (_, their_length) = theirs;
        let is_behind = theirs < mine || (has(Mistake::RefusesAnyShorterLog) && their_length < my_length);
        if !is_behind && self.voted_for.is_none() {
            self.voted_for = Some(candidate);
            self.save(cx);
            cx.durably().send(candidate, Message::Vote(self.term));
            wait_for_leader(cx);
        }
    }

    fn on_vote(&mut self, voter: NodeId, cx: &mut Cx<'_>) {
        self.votes.insert(voter);
        if self.votes.len() + usize::from(!has(Mistake::CandidateDoesNotCountItself)) > cx.servers().len() / 2 {
            self.role = ServerRole::Leader;
            self.guessed = cx.servers().iter().map(|server| (*server, self.log.len())).collect();
            self.guessed.remove(&cx.me());
            self.stored.clear();
            self.replicate(cx);
        }
    }

    fn replicate(&self, cx: &mut Cx<'_>) {
        for (&follower, &guessed) in &self.guessed {
            cx.durably().send(follower, Message::Append(self.term, self.end(guessed), self.log[guessed..].to_vec()));
        }
        cx.set_timer((), Span::from_ms(120));
    }

    fn on_append(&mut self, leader: NodeId, after: End, entries: Vec<Entry>, cx: &mut Cx<'_>) {
        let (_, start) = after;
        let length = start + entries.len();
        self.role = ServerRole::Follower;
        wait_for_leader(cx);
        if start > self.log.len() || self.end(start) != after {
            return cx.durably().send(leader, Message::Mismatch(self.term));
        }
        if !self.log[start..].starts_with(&entries) {
            self.log.splice(start.., entries);
            self.save(cx);
        }
        cx.durably().send(leader, Message::Stored(self.term, length));
    }

    fn on_stored(&mut self, follower: NodeId, length: usize, cx: &mut Cx<'_>) {
        self.guessed.insert(follower, length);
        self.stored.insert(follower, length);
        let own = usize::from(!has(Mistake::LeaderDoesNotCountItself));
        let copies = own + self.stored.values().filter(|stored| **stored >= length).count();
        if copies <= cx.servers().len() / 2 {
            return;
        }
        let (last_term, _) = self.end(length);
        if last_term == self.term && length > self.committed {
            for (_, id, op) in &self.log[self.committed..length] {
                cx.reply(*id, self.data.apply_command(op));
            }
            self.committed = length;
        }
    }

    fn end(&self, length: usize) -> End {
        (self.log[..length].last().map_or(0, |(term, ..)| *term), length)
    }

    fn save(&self, cx: &mut Cx<'_>) {
        cx.save(&(self.term, self.voted_for, &self.log));
    }
}

fn wait_for_leader(cx: &mut Cx<'_>) {
    let timeout = 300 + cx.random_below(300);
    cx.set_timer((), Span::from_ms(timeout.into()));
}

pub(super) fn store() -> Servers<Server> {
    Servers::new(3).routing(Leader).surviving(Survives::AnyMinority)
}
