//! The book's small Raft as a model for `stateright`, with the same rules and the same invariants.
//!
//! A model checker can't run a `Process`, so this is a port. It has no clients, values or clocks: an entry is its term,
//! a timer can fire at any moment, and a message can arrive at any time or never. No message arrives twice.

use std::collections::{BTreeMap, BTreeSet};
use std::iter::zip;
use std::sync::atomic::{AtomicBool, Ordering};

use kvs_book::raft::Rule;
use kvs_process::options::SafetyRule;
use stateright::{Model, Property};

const SERVERS: usize = 3;
const MAJORITY: usize = SERVERS / 2 + 1;
/// Figure 8 needs four terms.
const TERMS_MAX: u8 = 4;
const WRITES_MAX: u8 = 3;
const REBOOTS_MAX: u8 = 1;

/// Three servers that lack one rule, or none.
pub struct RaftModel {
    /// The rule's position in `Rule::OPTIONS`.
    pub without: Option<usize>,
    /// Whether the search has met a broken state. `Checker::discovery` can't replay a walk that skips a step.
    pub has_failed: AtomicBool,
}

#[derive(Clone, Debug, Default, Hash, PartialEq)]
pub struct State {
    servers: [Server; SERVERS],
    network: BTreeSet<Envelope>,
    writes: u8,
    reboots: u8,
    /// The first leader of each term.
    leaders: BTreeMap<u8, usize>,
    /// Each committed entry, with the term in which it was committed first.
    committed: Vec<(u8, u8)>,
    is_broken: bool,
}

#[derive(Clone, Debug, Default, Hash, PartialEq)]
struct Server {
    saved: Saved,
    /// Equals `saved`, unless servers don't wait for their disks.
    on_disk: Saved,
    role: Role,
    committed: usize,
}

#[derive(Clone, Debug, Default, Hash, PartialEq)]
struct Saved {
    term: u8,
    voted_for: Option<usize>,
    log: Vec<u8>,
}

#[derive(Clone, Debug, Default, Hash, PartialEq)]
enum Role {
    #[default]
    Follower,
    Candidate {
        votes: BTreeSet<usize>,
    },
    Leader {
        guessed: [usize; SERVERS],
        stored: [usize; SERVERS],
    },
}

#[derive(Clone, Debug, Hash, PartialEq, Eq, PartialOrd, Ord)]
pub struct Envelope {
    from: usize,
    to: usize,
    term: u8,
    message: Message,
}

/// The term of a log's last entry, and its length.
type Position = (u8, usize);

#[derive(Clone, Debug, Hash, PartialEq, Eq, PartialOrd, Ord)]
enum Message {
    AskVote(Position),
    Vote,
    Append {
        after: Position,
        entries: Vec<u8>,
        committed: usize,
    },
    Stored(usize),
    Mismatch(usize),
}

#[derive(Clone, Debug, PartialEq)]
pub enum Event {
    Timer(usize),
    Write(usize),
    LocalRead(usize),
    Sync(usize),
    Reboot(usize),
    Deliver(Envelope),
}

impl Model for RaftModel {
    type State = State;
    type Action = Event;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, state: &State, events: &mut Vec<Event>) {
        events.extend(state.network.iter().cloned().map(Event::Deliver));
        for (me, server) in state.servers.iter().enumerate() {
            let leads = matches!(server.role, Role::Leader { .. });
            let possible = [
                (Event::Timer(me), leads || server.saved.term < TERMS_MAX),
                (Event::Write(me), leads && state.writes < WRITES_MAX),
                (Event::LocalRead(me), leads && !self.has(Rule::ReadsInLog)),
                (Event::Sync(me), server.on_disk != server.saved),
                (Event::Reboot(me), state.reboots < REBOOTS_MAX),
            ];
            events.extend(
                possible
                    .into_iter()
                    .filter(|(_, is_possible)| *is_possible)
                    .map(|(event, _)| event),
            );
        }
    }

    fn next_state(&self, before: &State, event: Event) -> Option<State> {
        let mut state = before.clone();
        let (Event::Timer(me)
        | Event::Write(me)
        | Event::LocalRead(me)
        | Event::Sync(me)
        | Event::Reboot(me)
        | Event::Deliver(Envelope { to: me, .. })) = event;
        let mut step = Step {
            model: self,
            me,
            server: &mut state.servers[me],
            network: &mut state.network,
        };
        match event {
            Event::Timer(_) => step.on_timer(),
            Event::Write(_) => {
                state.writes += 1;
                step.on_write();
            }
            Event::LocalRead(_) => state.is_broken |= step.server.committed < state.committed.len(),
            Event::Sync(_) => step.server.on_disk = step.server.saved.clone(),
            Event::Reboot(_) => {
                state.reboots += 1;
                step.reboot();
            }
            Event::Deliver(envelope) => {
                step.network.remove(&envelope);
                step.on_message(envelope);
            }
        }
        if self.has(Rule::SyncFirst) {
            state.servers[me].on_disk = state.servers[me].saved.clone();
        }
        state.check(me);
        // A random walk ends at a state that it has seen.
        (state != *before).then_some(state)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("safe", |model: &Self, state: &State| {
            if state.is_broken {
                model.has_failed.store(true, Ordering::Relaxed);
            }
            !state.is_broken
        })]
    }
}

impl RaftModel {
    fn has(&self, rule: Rule) -> bool {
        self.without != Some(rule.index())
    }
}

impl State {
    /// Checks the four standard invariants, after a step of one server.
    fn check(&mut self, me: usize) {
        let Server {
            saved: Saved { term, log, .. },
            role,
            committed,
            ..
        } = &self.servers[me];
        self.is_broken |= log.len() < *committed;
        for (index, entry) in log.iter().take(*committed).enumerate() {
            match self.committed.get(index) {
                Some((first, _)) => self.is_broken |= first != entry,
                None => self.committed.push((*entry, *term)),
            }
        }
        if let Role::Leader { .. } = role {
            self.is_broken |= *self.leaders.entry(*term).or_insert(me) != me;
            for (index, (entry, since)) in self.committed.iter().enumerate() {
                self.is_broken |= since < term && log.get(index) != Some(entry);
            }
        }
    }
}

/// One step of a server. Its methods are those of `SmallRaft`.
struct Step<'a> {
    model: &'a RaftModel,
    me: usize,
    server: &'a mut Server,
    network: &'a mut BTreeSet<Envelope>,
}

impl Step<'_> {
    fn reboot(&mut self) {
        let mut saved = self.server.on_disk.clone();
        if !self.model.has(Rule::KeepVote) {
            saved.voted_for = None;
        }
        *self.server = Server {
            on_disk: saved.clone(),
            saved,
            ..Server::default()
        };
    }

    fn on_timer(&mut self) {
        if let Role::Leader { .. } = self.server.role {
            return self.replicate();
        }
        self.server.saved.term += 1;
        self.server.saved.voted_for = Some(self.me);
        self.server.role = Role::Candidate { votes: BTreeSet::new() };
        for other in self.others() {
            self.send(other, Message::AskVote(self.end()));
        }
        self.on_vote(self.me);
    }

    fn on_write(&mut self) {
        self.server.saved.log.push(self.server.saved.term);
        self.replicate();
        self.try_commit(self.server.saved.log.len());
    }

    fn on_message(
        &mut self,
        Envelope {
            from, term, message, ..
        }: Envelope,
    ) {
        let is_reply = matches!(message, Message::Vote | Message::Stored(_) | Message::Mismatch(_));
        let rule = if is_reply {
            Rule::IgnoreOldReplies
        } else {
            Rule::IgnoreOldTerms
        };
        if term < self.server.saved.term && self.model.has(rule) {
            return;
        }
        if term > self.server.saved.term {
            self.server.role = Role::Follower;
            self.server.saved.term = term;
            self.server.saved.voted_for = None;
        }
        match message {
            Message::AskVote(end) => self.on_ask_vote(from, end),
            Message::Vote => self.on_vote(from),
            Message::Append {
                after,
                entries,
                committed,
            } => self.on_append(from, after, &entries, committed),
            Message::Stored(length) => self.on_stored(from, length.min(self.server.saved.log.len())),
            Message::Mismatch(length) => {
                if let Role::Leader { guessed, .. } = &mut self.server.role {
                    guessed[from] = guessed[from].min(length);
                }
            }
        }
    }

    fn on_ask_vote(&mut self, candidate: usize, theirs: Position) {
        let has_voted = self.server.saved.voted_for.is_some_and(|other| other != candidate);
        let is_behind = if self.model.has(Rule::CompareLastTerm) {
            theirs < self.end()
        } else {
            theirs.1 < self.end().1
        };
        if (has_voted && self.model.has(Rule::VoteOnce)) || (is_behind && self.model.has(Rule::CompareLogs)) {
            return;
        }
        self.server.saved.voted_for = Some(candidate);
        self.send(candidate, Message::Vote);
    }

    fn on_vote(&mut self, voter: usize) {
        let Role::Candidate { votes } = &mut self.server.role else {
            return;
        };
        votes.insert(voter);
        if votes.len() >= MAJORITY || !self.model.has(Rule::MajorityElects) {
            self.server.role = Role::Leader {
                guessed: [self.server.saved.log.len(); SERVERS],
                stored: [0; SERVERS],
            };
            self.replicate();
        }
    }

    fn replicate(&mut self) {
        let Role::Leader { guessed, .. } = self.server.role else {
            return;
        };
        for other in self.others() {
            let (after, entries) = (
                self.position(guessed[other]),
                self.server.saved.log[guessed[other]..].to_vec(),
            );
            self.send(
                other,
                Message::Append {
                    after,
                    entries,
                    committed: self.server.committed,
                },
            );
        }
    }

    fn on_append(&mut self, leader: usize, after: Position, entries: &[u8], committed: usize) {
        self.server.role = Role::Follower;
        let (start, end) = (after.1, after.1 + entries.len());
        if start > self.server.saved.log.len() {
            return self.send(leader, Message::Mismatch(self.server.saved.log.len()));
        }
        if self.position(start) != after && self.model.has(Rule::CheckPrevious) {
            return self.send(leader, Message::Mismatch(start - 1));
        }
        let log = &mut self.server.saved.log;
        let agreed = start
            + zip(&log[start..], entries)
                .take_while(|(mine, theirs)| mine == theirs)
                .count();
        if agreed < end && self.model.has(Rule::DropConflicts) {
            log.truncate(agreed);
        }
        if !self.model.has(Rule::KeepMatching) {
            log.truncate(end);
        }
        if log.len() < end {
            log.extend_from_slice(&entries[log.len() - start..]);
        }
        self.server.committed = self.server.committed.max(committed.min(end));
        self.send(leader, Message::Stored(end));
    }

    fn on_stored(&mut self, follower: usize, length: usize) {
        let Role::Leader { guessed, stored } = &mut self.server.role else {
            return;
        };
        stored[follower] = stored[follower].max(length);
        guessed[follower] = stored[follower];
        self.try_commit(length);
    }

    fn try_commit(&mut self, length: usize) {
        let Role::Leader { stored, .. } = self.server.role else {
            return;
        };
        let copies = 1 + self.others().filter(|other| stored[*other] >= length).count();
        let is_safe = copies >= MAJORITY || !self.model.has(Rule::MajorityCommits);
        let is_own = self.position(length).0 == self.server.saved.term || !self.model.has(Rule::OwnTerm);
        if is_safe && is_own {
            self.server.committed = self.server.committed.max(length);
        }
    }

    fn send(&mut self, to: usize, message: Message) {
        self.network.insert(Envelope {
            from: self.me,
            to,
            term: self.server.saved.term,
            message,
        });
    }

    fn others(&self) -> impl Iterator<Item = usize> + use<> {
        let me = self.me;
        (0..SERVERS).filter(move |other| *other != me)
    }

    fn position(&self, length: usize) -> Position {
        (self.server.saved.log[..length].last().copied().unwrap_or(0), length)
    }

    fn end(&self) -> Position {
        self.position(self.server.saved.log.len())
    }
}
