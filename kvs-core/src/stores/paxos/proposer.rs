//! The proposer of Multi-Paxos, and phase 1.
//!
//! A proposer follows as long as it hears a leader's heartbeats. When they stop, it picks a higher ballot and asks the
//! acceptors for promises. With a majority, it becomes the [`Leader`], which runs phase 2, until it sees a higher
//! ballot than its own.

mod disk;
mod failure_detector;
pub(super) mod leader;
mod show;

use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::disk::journal::Journal;
use kvs_process::message::Label;
use kvs_process::model::Request;
use kvs_process::process::{Context, Inspect, Mark, NodeId, Process, StoreContext};
use kvs_process::replication::LogCommand;
use kvs_process::status::{ServerStatus, Wait};
use serde::Serialize;

use self::failure_detector::FailureDetector;
use self::leader::Leader;
use super::{Adopts, Ballot, Message, P1b, PaxosConfig, PaxosGroup, PaxosNodes, Rule, Timer};

/// A proposer becomes leader.
pub const LEADS: Mark = Mark("wins the election");
/// A new leader proposes a no-op for an earlier slot: to fill a gap, or because an acceptor has reported one.
pub const FILLED_GAP: Mark = Mark("proposes the earlier slots again, and fills any gaps with no-ops");
/// No heartbeat has arrived since the last check.
pub const LEADER_SILENT: Mark = Mark("has not heard from a leader in time");
/// A proposer has seen a higher ballot than its own.
pub const STEPPED_DOWN: Mark = Mark("learns of a higher ballot");

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
enum ProposerPhase {
    /// Waits for heartbeats of the leader.
    Follower,
    /// Phase 1: collects promises for its ballot.
    Prepare { promises: SortedMap<NodeId, P1b> },
    /// Phase 2: leads.
    Lead(Box<Leader>),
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
    detector: FailureDetector,
    /// The slot before which acceptors may delete the log, because enough replicas have snapshots of it.
    truncated: u64,
}

impl Proposer {
    /// Creates a proposer that has not booted.
    pub(super) fn new(PaxosGroup { config, cluster }: &PaxosGroup, me: NodeId) -> Self {
        let index = cluster.proposers.iter().take_while(|proposer| **proposer != me).count();
        let proposer_id = u32::try_from(index + 1).unwrap_or(u32::MAX);
        Self {
            config: config.clone(),
            cluster: cluster.clone(),
            proposer_id,
            last_ballot_num: 0,
            journal: Journal::with_prefix("journal-ballot-"),
            ballot: Ballot::default(),
            highest_ballot: Ballot::default(),
            phase: ProposerPhase::Follower,
            detector: FailureDetector::new(config, proposer_id),
            truncated: 0,
        }
    }

    /// Recovers the last ballot number. In a new store, the first proposer then tries to lead at once. In every other
    /// case, the proposer first waits for a heartbeat.
    pub(super) fn on_boot(&mut self, cx: &mut Context<'_, Self>) {
        if let Err(fault) = self.recover(cx) {
            return cx.refuse_to_start(fault);
        }
        if self.proposer_id == 1 && cx.incarnation() == 0 {
            self.start_election(cx);
        } else {
            self.detector.start_interval(cx);
        }
    }

    /// Tries to lead if no heartbeat has arrived since the last check.
    fn on_heartbeat_check(&mut self, cx: &mut Context<'_, Self>) {
        if !matches!(self.phase, ProposerPhase::Follower) {
            return;
        }
        if self.detector.suspects_leader() {
            cx.mark(LEADER_SILENT, u64::from(self.highest_ballot.num));
            self.start_election(cx);
        } else {
            self.detector.reset_backoff();
            self.detector.start_interval(cx);
        }
    }

    // ---- phase 1

    /// Picks a ballot above all that this proposer has used or seen, and asks for promises.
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

        self.phase = ProposerPhase::Prepare {
            promises: SortedMap::new(),
        };
        cx.cancel_timer(Timer::CheckIAmLeader);
        self.send_p1a(cx);
    }

    /// Asks the acceptors that have not promised yet.
    fn send_p1a(&self, cx: &mut Context<'_, Self>) {
        let ProposerPhase::Prepare { promises } = &self.phase else {
            return;
        };
        let p1a = Message::P1a {
            ballot: self.ballot,
            from: self.truncated,
        };
        for &acceptor in self.cluster.acceptors.iter() {
            if !promises.contains_key(&acceptor) {
                cx.durably().send(acceptor, p1a.clone());
            }
        }
        cx.set_timer(Timer::Resend, self.config.resend_after());
    }

    // ANCHOR: phase_1
    /// Counts a promise. With a majority, the proposer leads.
    fn on_p1b(&mut self, from: NodeId, reply: P1b, cx: &mut Context<'_, Self>) {
        // A rejection names a higher ballot, which ends this election.
        self.observe_ballot(reply.promised, cx);
        let ProposerPhase::Prepare { promises } = &mut self.phase else {
            return;
        };
        if reply.ballot != self.ballot || reply.promised != self.ballot {
            return;
        }

        promises.insert(from, reply);
        if promises.len() >= self.config.majority() as usize {
            let promises: Vec<P1b> = promises.values().cloned().collect();
            cx.mark(LEADS, u64::from(self.ballot.num));
            self.become_leader(&promises, cx);
        }
    }

    /// Proposes again, in the new ballot, every command that may already be chosen.
    fn become_leader(&mut self, promises: &[P1b], cx: &mut Context<'_, Self>) {
        // Only the slots in `first..end` are in doubt. Earlier ones are truncated, so they are
        // chosen. A later one has no vote in this majority, so no lower ballot can choose it.
        let mut first = self.truncated;
        let mut end = self.truncated;
        for promise in promises {
            first = first.max(promise.truncated);
            end = end.max(promise.next_slot());
        }

        let mut leader = Leader::new(&self.config, &self.cluster, self.ballot, first);
        for slot in first..end {
            // If a command was chosen, the vote with the highest ballot has it.
            let mut votes = promises.iter().filter_map(|promise| promise.accepted_in(slot));
            let adopted = match self.config.adopts {
                Adopts::HighestBallot => votes.max_by_key(|vote| vote.ballot),
                Adopts::Any => votes.next(), // A mistake that you can switch on.
            };
            let command = match adopted {
                Some(vote) => vote.value.clone(),
                // Replicas can't execute past an empty slot.
                None if cx.rule(Rule::FillHoles, true) => LogCommand::Noop,
                None => continue, // Another such mistake.
            };
            if command == LogCommand::Noop {
                cx.mark(FILLED_GAP, slot);
            }
            leader.propose(slot, command, cx);
        }
        // Safety doesn't need this, but it tells the ballot to acceptors that missed phase 1.
        leader.propose(end, LogCommand::Noop, cx);
        leader.send_heartbeats(cx);
        self.detector.reset_backoff();
        self.phase = ProposerPhase::Lead(Box::new(leader));
    }
    // ANCHOR_END: phase_1

    // ---- leading

    /// Calls `act` with the leader state, if this proposer leads. Afterward, saves how far the leader has truncated the
    /// log: the next election needs to know that, and by then the leader state is gone.
    fn with_leader(&mut self, cx: &mut Context<'_, Self>, act: impl FnOnce(&mut Leader, &mut Context<'_, Self>)) {
        if let ProposerPhase::Lead(leader) = &mut self.phase {
            act(leader, cx);
            self.truncated = self.truncated.max(leader.truncated());
        }
    }

    /// Takes a request if this proposer leads. Otherwise, names the ballot whose proposer probably does.
    fn on_propose(&mut self, from: NodeId, request: &Arc<Request>, cx: &mut Context<'_, Self>) {
        if let ProposerPhase::Lead(leader) = &mut self.phase {
            leader.on_request(request, cx);
        } else {
            let ballot = self.highest_ballot;
            cx.send(from, Message::NotLeader { id: request.id, ballot });
        }
    }

    fn on_resend(&mut self, cx: &mut Context<'_, Self>) {
        match &mut self.phase {
            ProposerPhase::Follower => {}
            ProposerPhase::Prepare { .. } => self.send_p1a(cx),
            ProposerPhase::Lead(leader) => leader.on_resend(cx),
        }
    }

    // ---- other ballots

    fn on_i_am_leader(&mut self, ballot: Ballot, cx: &mut Context<'_, Self>) {
        self.observe_ballot(ballot, cx);
        // Heartbeats of a leader that has been replaced must not delay an election.
        if ballot >= self.highest_ballot {
            self.detector.on_heartbeat();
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
        if matches!(self.phase, ProposerPhase::Prepare { .. }) {
            self.detector.increase_backoff();
        }
        self.phase = ProposerPhase::Follower;
        cx.cancel_timer(Timer::SendIAmLeader);
        cx.cancel_timer(Timer::Resend);

        if self.config.backoff {
            self.detector.start_interval(cx);
        } else {
            self.start_election(cx);
        }
    }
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
            Message::Propose { request } => self.on_propose(from, &request, cx),
            Message::P1b(reply) => self.on_p1b(from, reply, cx),
            Message::P2b(reply) => {
                self.observe_ballot(reply.promised, cx);
                self.with_leader(cx, |leader, cx| leader.on_p2b(from, reply, cx));
            }
            Message::IAmLeader { ballot, .. } => self.on_i_am_leader(ballot, cx),
            Message::Applied { slot_out, snapshot } => {
                self.with_leader(cx, |leader, cx| leader.on_applied(from, slot_out, snapshot, cx));
            }
            Message::Learn { from: slot } => self.with_leader(cx, |leader, cx| leader.on_learn(from, slot, cx)),
            // Messages for other roles.
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, cx: &mut Context<'_, Self>) {
        match timer {
            Timer::CheckIAmLeader => self.on_heartbeat_check(cx),
            Timer::SendIAmLeader => self.with_leader(cx, Leader::send_heartbeats),
            Timer::Resend => self.on_resend(cx),
            _ => debug_assert!(false, "{timer:?} is a timer of another role"),
        }
    }

    fn status(&self) -> ServerStatus<'_> {
        self.server_status()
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
