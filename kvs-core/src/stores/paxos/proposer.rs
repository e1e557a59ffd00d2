use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::disk::journal::Journal;
use kvs_process::message::Label;
use kvs_process::model::Request;
use kvs_process::process::{Context, Inspect, Mark, NodeId, Process, StoreContext};
use kvs_process::replication::{LogCommand, ReadMode, Votes};
use kvs_process::status::{ServerRole, ServerStatus};
use kvs_process::time::Span;
use serde::Serialize;

use super::leader::Leader;
use super::{Adopts, Ballot, Instance, LogValue, Message, PaxosConfig, PaxosNodes, Reproposes, Rule, Timer};

/// A proposer becomes leader.
pub const LEADS: Mark = Mark("becomes leader: a majority of acceptors promised");
/// A proposer has seen a higher ballot than its own.
pub const STEPPED_DOWN: Mark = Mark("steps down: preempted by a higher ballot");

/// How often the random part of the timeout can double.
const DOUBLINGS_MAX: u32 = 3;

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
enum Phase {
    /// Waits for heartbeats of the leader.
    Follower,
    /// Phase 1: collects promises for its ballot.
    Prepare(Prepare),
    /// Phase 2: leads.
    Lead(Box<Leader>),
}

/// The promises that a proposer has collected in phase 1.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Prepare {
    /// The first slot that acceptors have to report.
    from: u64,
    promises: SortedMap<NodeId, Promise>,
    votes: Votes,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Promise {
    accepted: Arc<[(u64, LogValue)]>,
    truncated: u64,
}

/// A proposer: orders requests while it leads, and tries to lead when it hears no heartbeat.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Proposer {
    #[serde(skip)]
    config: Arc<PaxosConfig>,
    #[serde(skip)]
    cluster: Arc<PaxosNodes>,
    /// The proposer's position among the proposers, from 1.
    proposer_id: u32,
    // On disk: the number of its last ballot, so that it never uses a ballot twice.
    max_num: u32,
    journal: Journal<u32, (), 1>,
    // In memory.
    /// The proposer's last ballot.
    ballot: Ballot,
    /// The highest ballot it has seen.
    seen: Ballot,
    phase: Phase,
    /// Whether a heartbeat has arrived since the last check.
    has_heard: bool,
    /// How many of its attempts were preempted since it last heard a heartbeat or led.
    attempts: u32,
    /// Enough replicas have snapshots of all slots before this one, so acceptors may delete those slots.
    truncated: u64,
}

impl Process for Proposer {
    type Message = Message;
    type Timer = Timer;
    type Options = Instance;

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        let mut proposer = Self::new(cx.options(), cx.me());
        proposer.on_boot(cx);
        proposer
    }

    /// Clients send their requests to proxies.
    fn on_request(&mut self, _request: Request, _cx: &mut Context<'_, Self>) {}

    fn on_message(&mut self, from: NodeId, message: Message, cx: &mut Context<'_, Self>) {
        match message {
            Message::Propose { request } => {
                let goes_by_log = request.op.is_write() || self.config.reads == ReadMode::Log;
                self.on_propose(from, &request, goes_by_log, cx);
            }
            Message::NeedsSlot { request } => self.on_propose(from, &request, true, cx),
            Message::P1b { promised, ballot, accepted, truncated } => {
                self.on_p1b(from, promised, ballot, Promise { accepted, truncated }, cx);
            }
            Message::P2b { promised, ballot, slot, truncated } => {
                self.observe_ballot(promised, cx);
                self.with_leader(cx, |leader, cx| leader.on_p2b(from, promised, ballot, slot, truncated, cx));
            }
            Message::IAmLeader { ballot, .. } => self.on_i_am_leader(ballot, cx),
            Message::Applied { slot_out, snapshot } => {
                self.with_leader(cx, |leader, cx| leader.on_applied(from, slot_out, snapshot, cx));
            }
            Message::Learn { from: slot } => self.with_leader(cx, |leader, cx| leader.on_learn(from, slot, cx)),
            Message::ReadIndexReply { id, promised, .. } => {
                self.observe_ballot(promised, cx);
                self.with_leader(cx, |leader, cx| leader.on_read_index_reply(from, id, promised, cx));
            }
            Message::LeaseGrant { ballot, round } => {
                self.with_leader(cx, |leader, _| leader.on_lease_grant(from, ballot, round));
            }
            // Messages for other roles.
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Context<'_, Self>) {
        match timer {
            Timer::CheckIAmLeader => self.on_check(cx),
            Timer::SendIAmLeader => self.with_leader(cx, Leader::on_send_i_am_leader),
            Timer::Resend => self.on_resend(cx),
            _ => debug_assert!(false, "{timer:?} is a timer of another role"),
        }
    }

    fn status(&self) -> ServerStatus<'_> {
        let (role, ballot) = match &self.phase {
            Phase::Follower => (ServerRole::Follower, self.seen),
            Phase::Prepare(_) => (ServerRole::Candidate, self.ballot),
            Phase::Lead(_) => (ServerRole::Leader, self.ballot),
        };
        let votes = match &self.phase {
            Phase::Prepare(prepare) => Some((prepare.votes.count(), self.config.f + 1)),
            Phase::Follower | Phase::Lead(_) => None,
        };
        let longest = self.config.i_am_leader_check_timeout.saturating_mul(2) + self.config.stagger(self.proposer_id);
        ServerStatus {
            term: ballot.as_term(),
            log: self.leader().map(Leader::entries),
            votes,
            timer: (role == ServerRole::Follower).then(|| (Timer::CheckIAmLeader.into(), longest)),
            ..ServerStatus::new(role)
        }
    }

    fn inspect(&self) -> Option<&dyn Inspect> {
        Some(self)
    }

    fn describe(message: &Message) -> Label<'_> {
        message.label()
    }

    fn describe_timer(timer: &Timer) -> Label<'_> {
        timer.label()
    }
}

impl Proposer {
    /// Creates a proposer that has not booted.
    pub(super) fn new(Instance { config, cluster }: &Instance, me: NodeId) -> Self {
        let before = cluster.proposers.iter().take_while(|proposer| **proposer != me);
        Self {
            config: config.clone(),
            cluster: cluster.clone(),
            proposer_id: before.fold(1, |id, _| id + 1),
            max_num: 0,
            journal: Journal::in_files("journal-ballot-"),
            ballot: Ballot::default(),
            seen: Ballot::default(),
            phase: Phase::Follower,
            has_heard: false,
            attempts: 0,
            truncated: 0,
        }
    }

    /// In a new store the first proposer tries to lead at once. All others first wait for a heartbeat.
    pub(super) fn on_boot(&mut self, cx: &mut Context<'_, Self>) {
        if self.config.rules.is_on(Rule::BallotJournal) {
            self.max_num = match self.journal.recover(cx.disk()) {
                Ok(recovered) => recovered.map_or(0, |(max_num, _)| max_num),
                // The promise repeats the number.
                Err(damaged) => match damaged.promise.and_then(|[max_num]| u32::try_from(max_num).ok()) {
                    Some(max_num) => max_num,
                    None => return cx.refuse_to_start(damaged.fault),
                },
            };
            self.persist_ballot(cx);
        }
        if self.proposer_id == 1 && cx.incarnation() == 0 {
            self.start_election(cx);
        } else {
            self.await_heartbeat(cx);
        }
    }

    fn persist_ballot(&mut self, cx: &mut Context<'_, Self>) {
        self.journal.promise([self.max_num.into()]);
        self.journal.checkpoint(cx.disk(), &self.max_num);
    }

    fn await_heartbeat(&mut self, cx: &mut Context<'_, Self>) {
        const PARTS: u32 = 16;
        self.has_heard = false;
        let usual = self.config.i_am_leader_check_timeout;
        let part = usual.as_us() * u64::from(cx.random_below(PARTS)) / u64::from(PARTS);
        let random = Span::from_us(part << self.attempts.min(DOUBLINGS_MAX));
        cx.set_timer(Timer::CheckIAmLeader, usual + self.config.stagger(self.proposer_id) + random);
    }

    /// Tries to lead if no heartbeat has arrived since the last check.
    fn on_check(&mut self, cx: &mut Context<'_, Self>) {
        if !matches!(self.phase, Phase::Follower) {
            return;
        }
        if self.has_heard {
            self.attempts = 0;
            self.await_heartbeat(cx);
        } else {
            self.start_election(cx);
        }
    }

    // ---- phase 1

    fn start_election(&mut self, cx: &mut Context<'_, Self>) {
        self.max_num = self.max_num.max(self.seen.num).saturating_add(1);
        if cx.rule(Rule::BallotJournal, true) {
            self.persist_ballot(cx);
        }
        self.ballot = Ballot { num: self.max_num, proposer_id: self.proposer_id };
        self.seen = self.seen.max(self.ballot);
        let votes = Votes::new(self.config.counted);
        self.phase = Phase::Prepare(Prepare { from: self.truncated, promises: SortedMap::new(), votes });
        cx.cancel_timer(Timer::CheckIAmLeader);
        self.send_p1a(cx);
    }

    /// Sends phase 1 requests to the acceptors that have not replied.
    fn send_p1a(&self, cx: &mut Context<'_, Self>) {
        let Phase::Prepare(prepare) = &self.phase else { return };
        for acceptor in self.cluster.acceptors.iter().filter(|node| !prepare.promises.contains_key(node)) {
            cx.durably().send(*acceptor, Message::P1a { ballot: self.ballot, from: prepare.from });
        }
        cx.set_timer(Timer::Resend, self.config.resend_after());
    }

    fn on_p1b(&mut self, from: NodeId, promised: Ballot, ballot: Ballot, promise: Promise, cx: &mut Context<'_, Self>) {
        self.observe_ballot(promised, cx);
        let Phase::Prepare(prepare) = &mut self.phase else { return };
        if ballot != self.ballot || promised != self.ballot {
            return;
        }
        prepare.promises.insert(from, promise);
        if prepare.votes.add(from) > self.config.f {
            self.become_leader(cx);
        }
    }

    /// Becomes leader. Before it takes new requests, it proposes again, with its own ballot, every command that may
    /// already be chosen.
    fn become_leader(&mut self, cx: &mut Context<'_, Self>) {
        let Phase::Prepare(Prepare { from, promises, .. }) = core::mem::replace(&mut self.phase, Phase::Follower)
        else {
            return;
        };
        cx.mark(LEADS, u64::from(self.ballot.num));
        let first = promises.values().map(|promise| promise.truncated).max().unwrap_or(0).max(from);
        let reported = promises.values().flat_map(|promise| promise.accepted.iter().map(|(slot, _)| slot + 1));
        let next = reported.max().unwrap_or(0).max(first);
        let mut leader = Box::new(Leader::new(self.config.clone(), self.cluster.clone(), self.ballot, first));
        for slot in first..next {
            match self.adopted(slot, &promises, cx) {
                Some(command) => leader.propose(slot, command, cx),
                None => leader.skip_slot(slot),
            }
        }
        leader.propose_own(cx);
        leader.on_send_i_am_leader(cx);
        self.attempts = 0;
        self.phase = Phase::Lead(leader);
    }

    /// Returns the command to propose for a slot: the one that may have been chosen, otherwise a no-op. None if the
    /// slot is to be skipped.
    fn adopted(
        &self,
        slot: u64,
        promises: &SortedMap<NodeId, Promise>,
        cx: &mut Context<'_, Self>,
    ) -> Option<LogCommand> {
        let of_slot = |promise: &'_ Promise| {
            let index = promise.accepted.binary_search_by_key(&slot, |(slot, _)| *slot).ok()?;
            Some(promise.accepted[index].1.clone())
        };
        let reported: Vec<LogValue> = promises.values().filter_map(of_slot).collect();
        let alike = |value: &LogValue| reported.iter().filter(|other| other.value == value.value).count();
        let looks_chosen = reported.iter().any(|value| alike(value) > self.config.f as usize);
        if self.config.reproposes == Reproposes::WhatLooksOpen && looks_chosen {
            return None;
        }
        let adopted = match self.config.adopts {
            Adopts::HighestBallot => reported.into_iter().max_by_key(|value| value.ballot),
            Adopts::Any => reported.into_iter().next(),
        };
        match adopted {
            Some(adopted) => Some(adopted.value),
            None if cx.rule(Rule::FillHoles, true) => Some(LogCommand::Noop),
            None => None,
        }
    }

    // ---- leading

    /// Calls `act` with the leader state, if this proposer leads.
    fn with_leader(&mut self, cx: &mut Context<'_, Self>, act: impl FnOnce(&mut Leader, &mut Context<'_, Self>)) {
        if let Phase::Lead(leader) = &mut self.phase {
            act(leader, cx);
            self.truncated = self.truncated.max(leader.truncated());
        }
    }

    fn on_propose(&mut self, from: NodeId, request: &Arc<Request>, goes_by_log: bool, cx: &mut Context<'_, Self>) {
        match &mut self.phase {
            Phase::Lead(leader) => {
                if goes_by_log {
                    leader.on_request(request, cx);
                } else {
                    leader.on_read(from, request, cx);
                }
            }
            Phase::Follower | Phase::Prepare(_) => {
                cx.send(from, Message::NotLeader { id: request.id, ballot: self.seen });
            }
        }
    }

    fn on_resend(&mut self, cx: &mut Context<'_, Self>) {
        match &mut self.phase {
            Phase::Follower => {}
            Phase::Prepare(_) => self.send_p1a(cx),
            Phase::Lead(leader) => leader.on_resend(cx),
        }
    }

    // ---- other ballots

    fn on_i_am_leader(&mut self, ballot: Ballot, cx: &mut Context<'_, Self>) {
        self.observe_ballot(ballot, cx);
        self.has_heard |= ballot >= self.seen;
    }

    /// Records a ballot. Steps down if it is higher than the proposer's own; without `backoff`, tries to lead again at
    /// once.
    fn observe_ballot(&mut self, ballot: Ballot, cx: &mut Context<'_, Self>) {
        self.seen = self.seen.max(ballot);
        if ballot <= self.ballot || matches!(self.phase, Phase::Follower) {
            return;
        }
        cx.mark(STEPPED_DOWN, u64::from(ballot.num));
        self.attempts = self.attempts.saturating_add(u32::from(matches!(self.phase, Phase::Prepare(_))));
        self.phase = Phase::Follower;
        cx.cancel_timer(Timer::SendIAmLeader);
        cx.cancel_timer(Timer::Resend);
        if self.config.backoff {
            self.await_heartbeat(cx);
        } else {
            self.start_election(cx);
        }
    }

    pub(super) fn leader(&self) -> Option<&Leader> {
        match &self.phase {
            Phase::Lead(leader) => Some(leader),
            Phase::Follower | Phase::Prepare(_) => None,
        }
    }
}
