//! Runs that aim at the rounds of a protocol without a leader.
//!
//! In a *round*, a server sends one kind of message to several servers, and collects their replies. Most bugs of such
//! protocols need rounds that overlap in as few servers as possible. So each round is intercepted and gets a
//! [`RoundPlan`], which decides how many of its messages arrive. Between rounds, servers restart, and the messages that
//! were held back arrive late.
//!
//! The fault phase is a series of *episodes*: a few writes with disturbed rounds, and then reads that reveal the
//! result. Rounds are recognized by their messages, so servers don't have to report a status.

use alloc::borrow::Cow;
use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use kvs_process::process::NodeId;
use kvs_process::store::Fault;
use kvs_process::time::Span;
use kvs_sim::check::Violation;
use kvs_sim::{Fate, Input};

use super::operations::ReadOrWrite;
use super::step_observer::{MessageHeader, StepObserver};
use super::{RandomRun, RunRng};

/// The maximum number of events to simulate after sending a request or delivering a late message. Without a limit,
/// servers could keep each other busy forever.
const SETTLE_EVENTS_MAX: u32 = 60;
/// The maximum number of events to wait for a client to become idle.
const CLIENT_WAIT_EVENTS_MAX: u32 = 300;
/// How many [moves](super::RequestMix::moves) (single requests or faults) of the workload one episode stands for. An
/// episode is a few writes followed by reads, and sends about as many requests as this many moves.
const MOVES_PER_EPISODE: u32 = 8;
/// The maximum number of rounds (broadcasts) that are held back at the same time. Once released, each of them can
/// trigger further rounds.
const WAITING_ROUNDS_MAX: usize = 3;

/// Runs the fault phase.
pub(super) fn play(run: &mut RandomRun<'_>) -> Result<(), Violation> {
    let episodes = run.workload.moves.div_ceil(MOVES_PER_EPISODE);
    let mut rounds = Rounds::new(run);
    (0..episodes).try_for_each(|_| rounds.play_episode())
}

/// What the network does to a *round*, in which one server sends the same kind of message to several servers.
#[derive(Clone, Copy, PartialEq, Eq)]
enum RoundPlan {
    /// The round reaches a bare majority, which need not include the sender.
    Majority,
    /// The round reaches only one server.
    BreakOff,
    /// All messages of the round are held back until the current series of writes ends, so that other rounds overtake
    /// it.
    Wait,
    /// The round reaches only one server, and its sender receives replies to earlier rounds.
    StaleReplies,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum EpisodePhase {
    /// Clients send mostly writes, and any `RoundPlan` can be applied to the resulting broadcasts.
    Writing,
    /// Clients read, to reveal the result of the writes. The reads should succeed, so `RoundPlan::BreakOff` and
    /// `RoundPlan::Wait` aren't used.
    Reading,
}

/// A reply that is held back for [`RoundPlan::StaleReplies`].
struct HeldReply {
    message: MessageHeader,
    /// The kind of message that it answers.
    answers: Cow<'static, str>,
}

/// A round whose messages are all held back.
struct HeldRound {
    sender: NodeId,
    kind: Cow<'static, str>,
    messages: Vec<MessageHeader>,
}

/// A round (a broadcast) whose messages have been released according to its `RoundPlan`.
struct PastRound {
    sender: NodeId,
    plan: RoundPlan,
    /// The servers that the round has reached.
    receivers: Vec<NodeId>,
}

/// Drives a run in `Style::Rounds`: sends requests, decides which servers each broadcast reaches, and keeps track of
/// the messages that it has held back.
struct Rounds<'r, 'a> {
    run: &'r mut RandomRun<'a>,
    /// For each kind of message, the list from which a plan is picked at random whenever that kind is broadcast. A plan
    /// that is listed several times is more likely.
    plans: BTreeMap<Cow<'static, str>, Vec<RoundPlan>>,
    last_round: Option<PastRound>,
    /// The chance that servers restart after a request.
    restart_percent: u32,
    /// The chance that messages of old rounds arrive before a read.
    late_percent: u32,
    phase: EpisodePhase,
    last_step: StepObserver,
    /// The rounds that are held back by [`RoundPlan::Wait`].
    waiting: Vec<HeldRound>,
    /// The messages that are still held back although the rest of their broadcast was released, oldest first.
    late: Vec<MessageHeader>,
    held_replies: Vec<HeldReply>,
    /// The released messages whose receivers haven't replied yet.
    awaiting_reply: Vec<MessageHeader>,
    /// The server that the last request has gone to.
    coordinator: NodeId,
}

impl<'r, 'a> Rounds<'r, 'a> {
    fn new(run: &'r mut RandomRun<'a>) -> Self {
        let may_crash = run.swarm.allowed.contains(Fault::Crash);
        Self {
            plans: BTreeMap::new(),
            last_round: None,
            restart_percent: if may_crash {
                run.random.one_of([0, 40, 90, 90])
            } else {
                0
            },
            late_percent: run.random.one_of([0, 30, 70]),
            phase: EpisodePhase::Writing,
            last_step: StepObserver::default(),
            waiting: Vec::new(),
            late: Vec::new(),
            held_replies: Vec::new(),
            awaiting_reply: Vec::new(),
            coordinator: NodeId(0),
            run,
        }
    }

    /// Sends a few requests, mostly writes, and interferes with the broadcasts that they cause. Then reads the result,
    /// before another write can cover it up.
    fn play_episode(&mut self) -> Result<(), Violation> {
        self.phase = EpisodePhase::Writing;
        for _ in 0..self.run.random.one_of([2, 3]) {
            let kind = if self.run.random.one_in(4) {
                ReadOrWrite::Read
            } else {
                ReadOrWrite::Write
            };
            self.send_request(kind)?;
            if self.run.random.percent(self.restart_percent) {
                self.restart()?;
            }
        }

        self.phase = EpisodePhase::Reading;
        for round in shuffled(core::mem::take(&mut self.waiting), &mut self.run.random) {
            self.release_round(round, RoundPlan::Majority)?;
            self.settle()?;
        }

        for _ in 0..self.run.random.one_of([1, 2, 3]) {
            if self.run.random.percent(self.late_percent) {
                self.deliver_late_messages()?;
            }
            self.send_request(ReadOrWrite::Read)?;
        }
        Ok(())
    }

    fn send_request(&mut self, kind: ReadOrWrite) -> Result<(), Violation> {
        let Some(client) = self.await_idle_client()? else {
            return Ok(());
        };
        let Some(op) = self.run.draw_preferring(kind) else {
            return Ok(());
        };
        self.coordinator = self.draw_coordinator();
        let to = self.run.addressable(self.coordinator);
        self.act(Input::call(client, op, to))?;
        self.settle()
    }

    /// Draws the server for the next request. Servers with a held-back round are avoided, so that the new request
    /// competes with their rounds. If no round is held back, consecutive writes often go to the same server.
    fn draw_coordinator(&mut self) -> NodeId {
        let may_stay = self.waiting.is_empty() && self.phase == EpisodePhase::Writing;
        let has_broken_off = self
            .last_round
            .as_ref()
            .is_some_and(|round| round.plan == RoundPlan::BreakOff);
        if may_stay && (has_broken_off || self.run.random.one_in(3)) {
            return self.coordinator;
        }
        let free = self.servers_without_waiting_round();
        self.run.random.pick(&free, self.coordinator)
    }

    /// Delivers about half of the newest messages that are still held back from earlier broadcasts.
    fn deliver_late_messages(&mut self) -> Result<(), Violation> {
        const LATEST: usize = 8;

        for message in self.late.split_off(self.late.len().saturating_sub(LATEST)) {
            if self.run.random.one_in(2) {
                self.deliver(message)?;
            } else {
                self.late.push(message);
            }
        }
        self.settle()
    }

    /// Restarts either the server that got the last request, or all servers except those with a round in
    /// `self.waiting`.
    fn restart(&mut self) -> Result<(), Violation> {
        let targets = if self.waiting.is_empty() && self.run.random.one_in(2) {
            vec![self.coordinator]
        } else {
            self.servers_without_waiting_round()
        };
        for server in targets {
            self.act(Input::Crash(server))?;
            self.act(Input::Restart(server))?;
        }
        Ok(())
    }

    fn servers_without_waiting_round(&self) -> Vec<NodeId> {
        let mut servers = self.run.servers.clone();
        servers.retain(|server| self.waiting.iter().all(|round| round.sender != *server));
        servers
    }

    fn await_idle_client(&mut self) -> Result<Option<NodeId>, Violation> {
        for _ in 0..CLIENT_WAIT_EVENTS_MAX {
            let idle = self.run.idle_clients();
            if let Some(client) = self.run.random.choose(&idle) {
                return Ok(Some(*client));
            }
            self.step()?;
        }
        Ok(None)
    }

    /// Runs until the next event is further away than a message delay, which means that only timeouts are left.
    fn settle(&mut self) -> Result<(), Violation> {
        let soon = self.run.config.links.latency_max + Span::from_ms(10);
        for _ in 0..SETTLE_EVENTS_MAX {
            if !self.run.runner.has_step_by(self.run.now() + soon) {
                break;
            }
            self.step()?;
        }
        Ok(())
    }

    fn step(&mut self) -> Result<(), Violation> {
        self.run.step_seen_by(&mut self.last_step)?;
        self.intercept()
    }

    fn act(&mut self, input: Input) -> Result<(), Violation> {
        self.run.act_seen_by(input, &mut self.last_step)?;
        self.intercept()
    }

    /// Decides what happens to the messages that servers have just sent to each other. Messages of the same kind to
    /// several receivers are treated as a new round. Any other message is treated as a possible reply to a round.
    fn intercept(&mut self) -> Result<(), Violation> {
        let config = self.run.config;
        let mut sent = core::mem::take(&mut self.last_step).sent;
        sent.retain(|message| config.is_server(message.from) && config.is_server(message.to));

        while let Some(first) = sent.first().cloned() {
            let same_kind: Vec<MessageHeader> = sent.extract_if(.., |message| message.kind == first.kind).collect();
            if same_kind.iter().any(|message| message.to != first.to) {
                self.begin_round(HeldRound {
                    sender: first.from,
                    kind: first.kind,
                    messages: same_kind,
                })?;
            } else {
                same_kind
                    .into_iter()
                    .try_for_each(|message| self.maybe_hold_reply(message))?;
            }
        }
        Ok(())
    }

    /// Holds back all messages of a new round, picks a random `RoundPlan` for the round, and carries out that plan.
    fn begin_round(&mut self, round: HeldRound) -> Result<(), Violation> {
        for message in &round.messages {
            self.run.act(Input::message(message.id, Fate::Hold))?;
        }

        let random = &mut self.run.random;
        let plans = self
            .plans
            .entry(round.kind.clone())
            .or_insert_with(|| draw_plans(random));
        let plan = match &self.waiting[..] {
            // If the only waiting round has the same kind as this one, usually make this one wait, too. The two can
            // then be released in either order.
            [other] if other.kind == round.kind && !random.one_in(4) => RoundPlan::Wait,
            _ => random.pick(plans, RoundPlan::Majority),
        };

        match plan {
            RoundPlan::BreakOff | RoundPlan::Wait if self.phase == EpisodePhase::Reading => {
                self.release_round(round, RoundPlan::Majority)?;
            }
            RoundPlan::Wait if self.waiting.len() < WAITING_ROUNDS_MAX => self.waiting.push(round),
            plan => self.release_round(round, plan)?,
        }
        Ok(())
    }

    /// Releases as many messages of a round as its plan allows. The rest may arrive late.
    fn release_round(&mut self, round: HeldRound, plan: RoundPlan) -> Result<(), Violation> {
        let HeldRound { sender, kind, messages } = round;

        // A server that sends no message to itself is assumed to count its own vote.
        let counts_itself = messages.iter().all(|message| message.to != sender);
        let arriving_count = match plan {
            RoundPlan::Majority if counts_itself => messages.len().div_ceil(2),
            RoundPlan::Majority => messages.len() / 2 + 1,
            RoundPlan::StaleReplies if counts_itself => 0,
            // `Wait` only gets here if too many rounds are waiting already.
            RoundPlan::BreakOff | RoundPlan::Wait | RoundPlan::StaleReplies => 1,
        };

        // Only the first `arriving_count` messages are released now. Usually, move the messages for
        // `receivers_to_avoid` to the end of the list, so that they are the ones that stay held.
        let mut arriving = shuffled(messages, &mut self.run.random);
        if !self.run.random.one_in(4) {
            let avoided = self.receivers_to_avoid(sender);
            arriving.sort_by_key(|message| avoided.contains(&message.to));
        }
        let late = arriving.split_off(arriving_count.min(arriving.len()));

        let receivers = arriving.iter().map(|message| message.to).collect();
        self.last_round = Some(PastRound {
            sender,
            plan,
            receivers,
        });
        for message in arriving {
            self.run.act(Input::message(message.id, Fate::Release))?;
            self.awaiting_reply.push(message);
        }
        self.late.extend(late);

        if plan == RoundPlan::StaleReplies {
            self.deliver_stale_replies(sender, &kind)?;
        }
        Ok(())
    }

    /// Returns the servers that a new round from `sender` should avoid, so that it overlaps the previous round as
    /// little as possible. The list is empty unless the previous round came from another server, or had the plan
    /// `BreakOff`.
    fn receivers_to_avoid(&self, sender: NodeId) -> &[NodeId] {
        match &self.last_round {
            Some(last) if last.sender != sender || last.plan == RoundPlan::BreakOff => &last.receivers,
            _ => &[],
        }
    }

    /// Delivers some of the held-back replies to messages of this `kind` that `server` sent in earlier rounds.
    fn deliver_stale_replies(&mut self, server: NodeId, kind: &str) -> Result<(), Violation> {
        let mut stale: Vec<HeldReply> = self
            .held_replies
            .extract_if(.., |reply| reply.message.to == server && reply.answers == kind)
            .collect();
        let count = 1 + self.run.random.index(self.run.servers.len()).unwrap_or_default();
        for reply in remove_random(&mut stale, count, &mut self.run.random) {
            self.act(Input::message(reply.message.id, Fate::Deliver))?;
        }
        self.held_replies.extend(stale);
        Ok(())
    }

    fn deliver(&mut self, message: MessageHeader) -> Result<(), Violation> {
        let id = message.id;
        self.awaiting_reply.push(message);
        self.act(Input::message(id, Fate::Deliver))
    }

    /// Holds a message back if it is a reply that a later round can use for [`RoundPlan::StaleReplies`].
    fn maybe_hold_reply(&mut self, message: MessageHeader) -> Result<(), Violation> {
        let is_answered = |request: &MessageHeader| request.from == message.to && request.to == message.from;
        let Some(index) = self.awaiting_reply.iter().rposition(is_answered) else {
            return Ok(());
        };
        let request = self.awaiting_reply.remove(index);
        let plans = self.plans.get(&request.kind);
        if !plans.is_some_and(|plans| plans.contains(&RoundPlan::StaleReplies)) {
            return Ok(());
        }

        // If possible, duplicate the reply, so that the current round still gets a copy. Otherwise, holding the reply
        // takes it away from the current round, so do that only occasionally.
        if self.run.swarm.allowed.contains(Fault::Duplicate) {
            self.run.act(Input::message(message.id, Fate::Duplicate))?;
        } else if !self.run.random.one_in(4) {
            return Ok(());
        }
        self.run.act(Input::message(message.id, Fate::Hold))?;
        self.held_replies.push(HeldReply {
            message,
            answers: request.kind,
        });
        Ok(())
    }
}

/// Draws the list from which the rounds of one message kind pick their plans. Some plans are left out and others are
/// repeated, because triggering a bug may take the same plan several times.
fn draw_plans(random: &mut RunRng) -> Vec<RoundPlan> {
    let mut plans = vec![RoundPlan::Majority; 4];
    for plan in [
        RoundPlan::BreakOff,
        RoundPlan::Wait,
        RoundPlan::Wait,
        RoundPlan::StaleReplies,
    ] {
        let weight = random.one_of([0, 0, 0, 1, 4]);
        plans.extend(core::iter::repeat_n(plan, weight));
    }
    plans
}

fn shuffled<T>(mut items: Vec<T>, random: &mut RunRng) -> Vec<T> {
    let count = items.len();
    remove_random(&mut items, count, random)
}

/// Removes up to `count` random items from a list, and returns them in random order.
fn remove_random<T>(items: &mut Vec<T>, count: usize, random: &mut RunRng) -> Vec<T> {
    let mut removed = Vec::new();
    while removed.len() < count {
        let Some(index) = random.index(items.len()) else { break };
        removed.push(items.swap_remove(index));
    }
    removed
}
