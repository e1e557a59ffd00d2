//! The proposer of Multi-Paxos: failure detection, and phase 1.
//!
//! A proposer follows as long as it hears a leader's heartbeats. When they stop, it picks a higher ballot and asks the
//! acceptors for promises. With `f + 1` promises it becomes the [`Leader`], which runs phase 2, until it sees a higher
//! ballot than its own.

use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::disk::journal::Journal;
use kvs_process::message::Label;
use kvs_process::model::Request;
use kvs_process::process::{Context, Inspect, Mark, NodeId, Process, StoreContext};
use kvs_process::replication::{LogCommand, ReadMode, Votes};
use kvs_process::status::{ServerRole, ServerStatus, Wait};
use kvs_process::time::Span;
use serde::Serialize;

use super::leader::Leader;
use super::waits::{WHY_PROMISES, acceptors_wait};
use super::{Adopts, Ballot, LogValue, Message, PaxosConfig, PaxosGroup, PaxosNodes, Reproposes, Rule, Timer};

/// A proposer becomes leader.
pub const LEADS: Mark = Mark("wins the election");
/// No heartbeat has arrived since the last check.
pub const LEADER_SILENT: Mark = Mark("has not heard from a leader in time");
/// A proposer has seen a higher ballot than its own.
pub const STEPPED_DOWN: Mark = Mark("learns of a higher ballot");

/// The random part of the leader timeout doubles with each failed election, up to this many times.
const DOUBLINGS_MAX: u32 = 3;
/// The number of evenly spaced values from which the random part of the leader timeout is drawn.
const JITTER_STEPS: u32 = 16;

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
enum ProposerPhase {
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

/// An acceptor's report in phase 1.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Promise {
    /// The commands that the acceptor has accepted, sorted by slot.
    accepted: Arc<[(u64, LogValue)]>,
    /// The first slot that the acceptor has not deleted. All earlier slots are chosen.
    truncated: u64,
}

impl Promise {
    fn accepted_in(&self, slot: u64) -> Option<&LogValue> {
        let index = self.accepted.binary_search_by_key(&slot, |(slot, _)| *slot).ok()?;
        let (_, value) = &self.accepted[index];
        Some(value)
    }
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

    // On disk.
    /// The number of the proposer's last ballot, kept so that it never uses a ballot twice.
    last_ballot_num: u32,
    journal: Journal<u32, (), 1>,

    // In memory.
    /// The proposer's last ballot.
    ballot: Ballot,
    /// The highest ballot it has seen.
    highest_ballot: Ballot,
    phase: ProposerPhase,
    /// Whether a heartbeat has arrived since the last check.
    has_heartbeat: bool,
    /// How many elections this proposer has lost to a higher ballot since it last heard a heartbeat or was leader.
    failed_elections: u32,
    /// The slot before which acceptors may delete the log, because enough replicas have snapshots of it.
    truncated: u64,
}

impl Process for Proposer {
    type Message = Message;
    type Timer = Timer;
    type Options = PaxosGroup;

    fn boot(cx: &mut Context<'_, Self>) -> Self {
        let mut proposer = Self::new(cx.options(), cx.me());
        proposer.on_boot(cx);
        proposer
    }

    /// Ignores the request, because clients send their requests to proxies.
    fn on_request(&mut self, _request: Request, _cx: &mut Context<'_, Self>) {}

    fn on_message(&mut self, from: NodeId, message: Message, cx: &mut Context<'_, Self>) {
        match message {
            Message::Propose { request } => {
                let mode = if request.op.is_write() {
                    ReadMode::Log
                } else {
                    self.config.reads
                };
                self.on_propose(from, &request, mode, cx);
            }
            Message::NeedsSlot { request } => self.on_propose(from, &request, ReadMode::Log, cx),
            Message::P1b {
                promised,
                ballot,
                accepted,
                truncated,
            } => {
                self.on_p1b(from, promised, ballot, Promise { accepted, truncated }, cx);
            }
            Message::P2b {
                promised,
                ballot,
                slot,
                truncated,
            } => {
                self.observe_ballot(promised, cx);
                self.with_leader(cx, |leader, cx| {
                    leader.on_p2b(from, promised, ballot, slot, truncated, cx);
                });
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
            Timer::CheckIAmLeader => self.on_heartbeat_check(cx),
            Timer::SendIAmLeader => self.with_leader(cx, Leader::on_send_i_am_leader),
            Timer::Resend => self.on_resend(cx),
            _ => debug_assert!(false, "{timer:?} is a timer of another role"),
        }
    }

    fn status(&self) -> ServerStatus<'_> {
        let (role, ballot) = match &self.phase {
            ProposerPhase::Follower => (ServerRole::Follower, self.highest_ballot),
            ProposerPhase::Prepare(_) => (ServerRole::Candidate, self.ballot),
            ProposerPhase::Lead(_) => (ServerRole::Leader, self.ballot),
        };
        let votes = match &self.phase {
            ProposerPhase::Prepare(prepare) => Some((prepare.votes.count(), self.config.f + 1)),
            ProposerPhase::Follower | ProposerPhase::Lead(_) => None,
        };
        let longest_timeout =
            self.config.i_am_leader_check_timeout.saturating_mul(2) + self.config.stagger(self.proposer_id);
        ServerStatus {
            term: ballot.as_term(),
            log: self.leader().map(Leader::entries),
            votes,
            timer: (role == ServerRole::Follower).then(|| (Timer::CheckIAmLeader.into(), longest_timeout)),
            ..ServerStatus::new(role)
        }
    }

    fn waits(&self, _me: NodeId, _servers: &[NodeId], _options: &PaxosGroup) -> Vec<Wait> {
        self.phase_waits()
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
    pub(super) fn new(PaxosGroup { config, cluster }: &PaxosGroup, me: NodeId) -> Self {
        let index = cluster.proposers.iter().take_while(|proposer| **proposer != me).count();
        Self {
            config: config.clone(),
            cluster: cluster.clone(),
            proposer_id: u32::try_from(index + 1).unwrap_or(u32::MAX),
            last_ballot_num: 0,
            journal: Journal::with_prefix("journal-ballot-"),
            ballot: Ballot::default(),
            highest_ballot: Ballot::default(),
            phase: ProposerPhase::Follower,
            has_heartbeat: false,
            failed_elections: 0,
            truncated: 0,
        }
    }

    /// Recovers the last ballot number. In a new store, the first proposer then tries to lead at once. In every other
    /// case, the proposer first waits for a heartbeat.
    pub(super) fn on_boot(&mut self, cx: &mut Context<'_, Self>) {
        if self.config.rules.is_on(Rule::BallotJournal) {
            self.last_ballot_num = match self.journal.recover(cx.disk()) {
                Ok(recovered) => recovered.map_or(0, |(num, _)| num),
                // The journal keeps a second copy of the number, which may have survived the damage.
                Err(damaged) => match damaged.promise.and_then(|[num]| u32::try_from(num).ok()) {
                    Some(num) => num,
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
        self.journal.promise([self.last_ballot_num.into()]);
        self.journal.checkpoint(cx.disk(), &self.last_ballot_num);
    }

    /// Sets the timer that checks for a heartbeat. Its length varies, so that proposers rarely compete for the lead.
    fn await_heartbeat(&mut self, cx: &mut Context<'_, Self>) {
        self.has_heartbeat = false;

        let timeout = self.config.i_am_leader_check_timeout;
        let jitter_us = timeout.as_us() * u64::from(cx.random_below(JITTER_STEPS)) / u64::from(JITTER_STEPS);
        let backoff = Span::from_us(jitter_us << self.failed_elections.min(DOUBLINGS_MAX));
        cx.set_timer(
            Timer::CheckIAmLeader,
            timeout + self.config.stagger(self.proposer_id) + backoff,
        );
    }

    /// Tries to lead if no heartbeat has arrived since the last check.
    fn on_heartbeat_check(&mut self, cx: &mut Context<'_, Self>) {
        if !matches!(self.phase, ProposerPhase::Follower) {
            return;
        }
        if self.has_heartbeat {
            self.failed_elections = 0;
            self.await_heartbeat(cx);
        } else {
            cx.mark(LEADER_SILENT, u64::from(self.highest_ballot.num));
            self.start_election(cx);
        }
    }

    // ---- phase 1

    fn start_election(&mut self, cx: &mut Context<'_, Self>) {
        self.last_ballot_num = self.last_ballot_num.max(self.highest_ballot.num).saturating_add(1);
        if cx.rule(Rule::BallotJournal, true) {
            self.persist_ballot(cx);
        }
        self.ballot = Ballot {
            num: self.last_ballot_num,
            proposer_id: self.proposer_id,
        };
        self.highest_ballot = self.highest_ballot.max(self.ballot);

        let votes = Votes::new(self.config.counted);
        self.phase = ProposerPhase::Prepare(Prepare {
            from: self.truncated,
            promises: SortedMap::new(),
            votes,
        });
        cx.cancel_timer(Timer::CheckIAmLeader);
        self.send_p1a(cx);
    }

    /// Sends phase 1 requests to the acceptors that have not replied.
    fn send_p1a(&self, cx: &mut Context<'_, Self>) {
        let ProposerPhase::Prepare(prepare) = &self.phase else {
            return;
        };
        for acceptor in self
            .cluster
            .acceptors
            .iter()
            .filter(|node| !prepare.promises.contains_key(node))
        {
            cx.durably().send(
                *acceptor,
                Message::P1a {
                    ballot: self.ballot,
                    from: prepare.from,
                },
            );
        }
        cx.set_timer(Timer::Resend, self.config.resend_after());
    }

    fn on_p1b(&mut self, from: NodeId, promised: Ballot, ballot: Ballot, promise: Promise, cx: &mut Context<'_, Self>) {
        self.observe_ballot(promised, cx);
        let ProposerPhase::Prepare(prepare) = &mut self.phase else {
            return;
        };
        if ballot != self.ballot || promised != self.ballot {
            return;
        }

        prepare.promises.insert(from, promise);
        let votes = prepare.votes.add(from);
        if votes > self.config.f {
            self.become_leader(cx);
        }
    }

    /// Becomes leader. Before it takes new requests, it proposes again, with its own ballot, every command that may
    /// already be chosen.
    fn become_leader(&mut self, cx: &mut Context<'_, Self>) {
        let ProposerPhase::Prepare(Prepare { from, promises, .. }) =
            core::mem::replace(&mut self.phase, ProposerPhase::Follower)
        else {
            return;
        };
        cx.mark(LEADS, u64::from(self.ballot.num));

        // Only the slots in `first..next` are in doubt. Earlier slots are truncated, so they are chosen. No acceptor of
        // this majority has voted on a later slot, so no lower ballot can have chosen a command there.
        let first = promises
            .values()
            .map(|promise| promise.truncated)
            .max()
            .unwrap_or(0)
            .max(from);
        let reported = promises
            .values()
            .flat_map(|promise| promise.accepted.iter().map(|(slot, _)| slot + 1));
        let next = reported.max().unwrap_or(0).max(first);

        let mut leader = Box::new(Leader::new(
            self.config.clone(),
            self.cluster.clone(),
            self.ballot,
            first,
        ));
        for slot in first..next {
            match self.command_to_adopt(slot, &promises, cx) {
                Some(command) => leader.propose_recovered(slot, command, cx),
                None => leader.skip_slot(slot),
            }
        }
        leader.propose_first_noop(cx);
        leader.on_send_i_am_leader(cx);
        self.failed_elections = 0;
        self.phase = ProposerPhase::Lead(leader);
    }

    /// Returns the command that a new leader proposes for `slot`: the one that may already have been chosen, or a no-op
    /// if no acceptor reports any. Returns None if an unsafe option makes the leader skip the slot.
    fn command_to_adopt(
        &self,
        slot: u64,
        promises: &SortedMap<NodeId, Promise>,
        cx: &mut Context<'_, Self>,
    ) -> Option<LogCommand> {
        let reported: Vec<&LogValue> = promises
            .values()
            .filter_map(|promise| promise.accepted_in(slot))
            .collect();
        // `WhatLooksOpen` is a deliberate bug: it skips a command that a majority reports, although the replicas may
        // never have learned of it.
        let count_reports = |value: &LogValue| reported.iter().filter(|other| other.value == value.value).count();
        let looks_chosen = reported
            .iter()
            .any(|value| count_reports(value) > self.config.f as usize);
        if self.config.reproposes == Reproposes::WhatLooksOpen && looks_chosen {
            return None;
        }

        let adopted = match self.config.adopts {
            Adopts::HighestBallot => reported.into_iter().max_by_key(|value| value.ballot),
            Adopts::Any => reported.into_iter().next(),
        };
        match adopted {
            Some(adopted) => Some(adopted.value.clone()),
            None if cx.rule(Rule::FillHoles, true) => Some(LogCommand::Noop),
            None => None,
        }
    }

    // ---- leading

    /// Calls `act` with the leader state, if this proposer leads. Afterward, saves how far the leader has truncated the
    /// log: the next election needs to know that, and by then the leader state is gone.
    fn with_leader(&mut self, cx: &mut Context<'_, Self>, act: impl FnOnce(&mut Leader, &mut Context<'_, Self>)) {
        if let ProposerPhase::Lead(leader) = &mut self.phase {
            act(leader, cx);
            self.truncated = self.truncated.max(leader.truncated());
        }
    }

    /// Handles a request if this proposer leads, and rejects it otherwise. If `mode` is [`ReadMode::Log`], the request
    /// goes into the log. Otherwise it is a read that bypasses the log.
    fn on_propose(&mut self, from: NodeId, request: &Arc<Request>, mode: ReadMode, cx: &mut Context<'_, Self>) {
        match &mut self.phase {
            ProposerPhase::Lead(leader) => {
                if mode == ReadMode::Log {
                    leader.on_request(request, cx);
                } else {
                    leader.on_read(from, request, cx);
                }
            }
            ProposerPhase::Follower | ProposerPhase::Prepare(_) => {
                cx.send(
                    from,
                    Message::NotLeader {
                        id: request.id,
                        ballot: self.highest_ballot,
                    },
                );
            }
        }
    }

    fn on_resend(&mut self, cx: &mut Context<'_, Self>) {
        match &mut self.phase {
            ProposerPhase::Follower => {}
            ProposerPhase::Prepare(_) => self.send_p1a(cx),
            ProposerPhase::Lead(leader) => leader.on_resend(cx),
        }
    }

    // ---- other ballots

    fn on_i_am_leader(&mut self, ballot: Ballot, cx: &mut Context<'_, Self>) {
        self.observe_ballot(ballot, cx);
        // Heartbeats of a leader that has been replaced must not delay an election.
        if ballot >= self.highest_ballot {
            self.has_heartbeat = true;
        }
    }

    /// Records a ballot seen in a message, and steps down if that ballot is higher than this proposer's own. If
    /// `backoff` is off, stepping down immediately starts a new election.
    fn observe_ballot(&mut self, ballot: Ballot, cx: &mut Context<'_, Self>) {
        self.highest_ballot = self.highest_ballot.max(ballot);
        if ballot <= self.ballot || matches!(self.phase, ProposerPhase::Follower) {
            return;
        }

        cx.mark(STEPPED_DOWN, u64::from(ballot.num));
        if matches!(self.phase, ProposerPhase::Prepare(_)) {
            self.failed_elections = self.failed_elections.saturating_add(1);
        }
        self.phase = ProposerPhase::Follower;
        cx.cancel_timer(Timer::SendIAmLeader);
        cx.cancel_timer(Timer::Resend);

        if self.config.backoff {
            self.await_heartbeat(cx);
        } else {
            self.start_election(cx);
        }
    }

    /// Returns the waits of the current phase.
    pub(super) fn phase_waits(&self) -> Vec<Wait> {
        match &self.phase {
            ProposerPhase::Follower => Vec::new(),
            ProposerPhase::Prepare(prepare) => {
                let goal = "win the election".into();
                let wait = acceptors_wait(&self.config, &self.cluster, goal, &prepare.votes, WHY_PROMISES);
                vec![wait.blocking_all()]
            }
            ProposerPhase::Lead(leader) => leader.waits(),
        }
    }

    pub(super) fn leader(&self) -> Option<&Leader> {
        match &self.phase {
            ProposerPhase::Lead(leader) => Some(leader),
            ProposerPhase::Follower | ProposerPhase::Prepare(_) => None,
        }
    }
}
