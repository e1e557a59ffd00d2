//! Runs that aim at the rounds of a protocol without a leader.
//!
//! In a *round*, a server sends one kind of message to several servers, and collects their replies. Most mistakes of
//! such protocols need rounds that overlap in as few servers as they can. So each round gets a [`Plan`]: it reaches a
//! bare majority, breaks off, waits for other rounds, or gets the replies to an earlier one. Between rounds, servers
//! restart, and the messages that were held back arrive. None of this needs a server's status.

use alloc::borrow::Cow;
use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use kvs_process::client::ClientNode;
use kvs_process::message::Call;
use kvs_process::process::NodeId;
use kvs_process::store::Fault;
use kvs_process::time::Span;

use super::last_step::{LastStep, Sent};
use super::{Random, RandomRun};
use crate::check::Violation;
use crate::{Fate, Input};

/// The most events after a request or a late message. Servers that keep each other busy must not use up the run.
const EVENTS_MAX: u32 = 60;
/// The most events of a wait for a client's timeout.
const WAITING_EVENTS_MAX: u32 = 300;
/// An episode has about as many requests as so many moves of other runs.
const MOVES_PER_EPISODE: u32 = 8;
const WAITING_ROUNDS_MAX: usize = 3;

/// Runs the fault phase.
pub(super) fn play(run: &mut RandomRun<'_>) -> Result<(), Violation> {
    let episodes = run.workload.moves.div_ceil(MOVES_PER_EPISODE);
    let mut rounds = Rounds::new(run);
    (0..episodes).try_for_each(|_| rounds.episode())
}

/// The fate of a round.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Plan {
    /// It reaches a bare majority, which need not include its own server.
    Majority,
    /// It reaches one server.
    BreakOff,
    /// It reaches none before other rounds have had their turn.
    Wait,
    /// It reaches one server, and gets the replies to earlier rounds.
    StaleReplies,
}

/// A reply that is held back.
struct Reply {
    message: Sent,
    /// The kind of message that it answers.
    answers: Cow<'static, str>,
}

struct Rounds<'r, 'a> {
    run: &'r mut RandomRun<'a>,
    /// The plans for each kind of message. Each occurs as often as its weight says.
    plans: BTreeMap<Cow<'static, str>, Vec<Plan>>,
    /// The sender and the receivers of the last round. The next one mostly avoids them, if it is another server's or
    /// if this one broke off.
    last_round: Option<(NodeId, Plan, Vec<NodeId>)>,
    /// The chance that servers restart after a request.
    restart_percent: u32,
    /// The chance that messages of old rounds arrive before a read.
    late_percent: u32,
    /// Whether the episode has come to its reads, whose rounds go on to their end.
    is_reading: bool,
    last_step: LastStep,
    /// The messages of the rounds that wait.
    waiting: Vec<Vec<Sent>>,
    /// The messages of other rounds that haven't arrived.
    late: Vec<Sent>,
    replies: Vec<Reply>,
    /// The messages of rounds that have arrived, until their receivers reply.
    questions: Vec<Sent>,
    /// The server that the last request has gone to.
    coordinator: NodeId,
}

impl<'r, 'a> Rounds<'r, 'a> {
    fn new(run: &'r mut RandomRun<'a>) -> Self {
        let may_crash = run.swarm.allowed.contains(Fault::Crash);
        Self {
            plans: BTreeMap::new(),
            last_round: None,
            restart_percent: if may_crash { run.random.pick(&[0, 40, 90, 90], 0) } else { 0 },
            late_percent: run.random.pick(&[0, 30, 70], 0),
            is_reading: false,
            last_step: LastStep::default(),
            waiting: Vec::new(),
            late: Vec::new(),
            replies: Vec::new(),
            questions: Vec::new(),
            coordinator: NodeId(0),
            run,
        }
    }

    /// Sends a few requests that are mostly writes, and disturbs their rounds. Then reads what has become of them,
    /// because the next write would cover it up.
    fn episode(&mut self) -> Result<(), Violation> {
        self.is_reading = false;
        for _ in 0..2 + self.run.random.below(2) {
            let writes = !self.run.random.one_in(4);
            self.request(writes)?;
            if self.run.random.percent(self.restart_percent) {
                self.restart()?;
            }
        }
        self.is_reading = true;
        for round in take_some(&mut self.waiting, WAITING_ROUNDS_MAX, &mut self.run.random) {
            self.reach(round, Plan::Majority)?;
            self.settle()?;
        }
        for _ in 0..=self.run.random.below(3) {
            if self.run.random.percent(self.late_percent) {
                self.deliver_late_messages()?;
            }
            self.request(false)?;
        }
        Ok(())
    }

    fn request(&mut self, writes: bool) -> Result<(), Violation> {
        let Some(client) = self.await_idle_client()? else { return Ok(()) };
        let Some(op) = self.run.draw_read_or_write(writes) else { return Ok(()) };
        self.coordinator = self.draw_coordinator();
        let to = self.run.addressable(self.coordinator);
        self.act(Input::Call { client, call: Call { op, to }.into() })?;
        self.settle()
    }

    /// Draws another server than those whose rounds wait, so that they compete. Otherwise, it often stays the same.
    fn draw_coordinator(&mut self) -> NodeId {
        let has_broken_off = matches!(self.last_round, Some((_, Plan::BreakOff, _)));
        if self.waiting.is_empty() && !self.is_reading && (has_broken_off || self.run.random.one_in(3)) {
            return self.coordinator;
        }
        let free = self.servers_without_rounds();
        self.run.random.pick(&free, self.coordinator)
    }

    /// Delivers about half of the latest messages that their rounds have done without.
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

    /// Restarts the last coordinator, or else all servers but those whose rounds wait.
    fn restart(&mut self) -> Result<(), Violation> {
        let victims = if self.waiting.is_empty() && self.run.random.one_in(2) {
            vec![self.coordinator]
        } else {
            self.servers_without_rounds()
        };
        for server in victims {
            self.act(Input::Crash(server))?;
            self.act(Input::Restart(server))?;
        }
        Ok(())
    }

    fn servers_without_rounds(&self) -> Vec<NodeId> {
        let mut servers = self.run.servers.clone();
        servers.retain(|server| self.waiting.iter().all(|round| round[0].from != *server));
        servers
    }

    fn await_idle_client(&mut self) -> Result<Option<NodeId>, Violation> {
        for _ in 0..WAITING_EVENTS_MAX {
            let world = self.run.runner.world();
            let mut idle = self.run.clients.clone();
            idle.retain(|client| world.node(*client).as_client().is_some_and(ClientNode::is_idle));
            if let Some(client) = self.run.random.choose(&idle) {
                return Ok(Some(*client));
            }
            self.step()?;
        }
        Ok(None)
    }

    /// Runs until only timeouts are left.
    fn settle(&mut self) -> Result<(), Violation> {
        let soon = self.run.hunt.config.links.latency_max + Span::from_ms(10);
        for _ in 0..EVENTS_MAX {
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

    /// Decides the fate of the messages between servers that were just sent.
    fn intercept(&mut self) -> Result<(), Violation> {
        let config = &self.run.hunt.config;
        let mut sent = core::mem::take(&mut self.last_step).sent;
        sent.retain(|message| config.is_server(message.from) && config.is_server(message.to));
        while let Some(first) = sent.first().cloned() {
            let alike: Vec<Sent> = sent.extract_if(.., |message| message.kind == first.kind).collect();
            if alike.iter().any(|message| message.to != first.to) {
                self.begin_round(alike)?;
            } else {
                alike.into_iter().try_for_each(|message| self.keep_copy_of_reply(message))?;
            }
        }
        Ok(())
    }

    fn begin_round(&mut self, round: Vec<Sent>) -> Result<(), Violation> {
        for message in &round {
            self.run.act(Input::Message { id: message.id, fate: Fate::Hold })?;
        }
        let random = &mut self.run.random;
        let plans = self.plans.entry(round[0].kind.clone()).or_insert_with(|| draw_plans(random));
        let plan = match &self.waiting[..] {
            // Two rounds that wait in the same phase can go on in either order.
            [other] if other[0].kind == round[0].kind && !random.one_in(4) => Plan::Wait,
            _ => random.pick(plans, Plan::Majority),
        };
        match plan {
            Plan::BreakOff | Plan::Wait if self.is_reading => self.reach(round, Plan::Majority)?,
            // Each round that goes on can begin further ones, so their number needs a bound.
            Plan::Wait if self.waiting.len() < WAITING_ROUNDS_MAX => self.waiting.push(round),
            plan => self.reach(round, plan)?,
        }
        Ok(())
    }

    /// Releases those messages of a round that its plan lets arrive.
    fn reach(&mut self, mut round: Vec<Sent>, plan: Plan) -> Result<(), Violation> {
        let Sent { from, kind, .. } = round[0].clone();
        let counts_itself = round.iter().all(|message| message.to != from);
        let reached = match plan {
            Plan::Majority if counts_itself => round.len().div_ceil(2),
            Plan::Majority => round.len() / 2 + 1,
            Plan::StaleReplies if counts_itself => 0,
            Plan::BreakOff | Plan::Wait | Plan::StaleReplies => 1,
        };
        let avoided = match &self.last_round {
            Some((sender, last_plan, receivers)) if *sender != from || *last_plan == Plan::BreakOff => {
                receivers.clone()
            }
            _ => Vec::new(),
        };
        let mut arriving = take_some(&mut round, usize::MAX, &mut self.run.random);
        if !self.run.random.one_in(4) {
            arriving.sort_by_key(|message| avoided.contains(&message.to));
        }
        let round = arriving.split_off(reached.min(arriving.len()));
        self.last_round = Some((from, plan, arriving.iter().map(|message| message.to).collect()));
        for message in arriving {
            self.run.act(Input::Message { id: message.id, fate: Fate::Release })?;
            self.questions.push(message);
        }
        self.late.extend(round);
        if plan == Plan::StaleReplies {
            self.deliver_stale_replies(from, &kind)?;
        }
        Ok(())
    }

    /// Delivers replies that a server would have got after earlier messages of this kind.
    fn deliver_stale_replies(&mut self, server: NodeId, kind: &str) -> Result<(), Violation> {
        let mut stale: Vec<Reply> =
            self.replies.extract_if(.., |reply| reply.message.to == server && reply.answers == kind).collect();
        let count = 1 + self.run.random.index(self.run.servers.len()).unwrap_or_default();
        for reply in take_some(&mut stale, count, &mut self.run.random) {
            self.act(Input::Message { id: reply.message.id, fate: Fate::Deliver })?;
        }
        self.replies.extend(stale);
        Ok(())
    }

    fn deliver(&mut self, message: Sent) -> Result<(), Violation> {
        let id = message.id;
        self.questions.push(message);
        self.act(Input::Message { id, fate: Fate::Deliver })
    }

    /// Holds a reply back, in a run that has a use for it. If it may be duplicated, a copy goes on its way.
    fn keep_copy_of_reply(&mut self, message: Sent) -> Result<(), Violation> {
        let is_question = |question: &Sent| question.from == message.to && question.to == message.from;
        let Some(index) = self.questions.iter().rposition(is_question) else { return Ok(()) };
        let question = self.questions.remove(index);
        if !self.plans.get(&question.kind).is_some_and(|plans| plans.contains(&Plan::StaleReplies)) {
            return Ok(());
        }
        if self.run.swarm.allowed.contains(Fault::Duplicate) {
            self.run.act(Input::Message { id: message.id, fate: Fate::Duplicate })?;
        } else if !self.run.random.one_in(4) {
            return Ok(());
        }
        self.run.act(Input::Message { id: message.id, fate: Fate::Hold })?;
        self.replies.push(Reply { message, answers: question.kind });
        Ok(())
    }
}

/// Draws the plans for one kind of message. Mostly one plan stands out, because a mistake may need it several times.
fn draw_plans(random: &mut Random) -> Vec<Plan> {
    let mut plans = vec![Plan::Majority; 4];
    for plan in [Plan::BreakOff, Plan::Wait, Plan::Wait, Plan::StaleReplies] {
        plans.extend(core::iter::repeat_n(plan, random.pick(&[0, 0, 0, 1, 4], 0)));
    }
    plans
}

/// Removes up to `count` random items from a list.
fn take_some<T>(items: &mut Vec<T>, count: usize, random: &mut Random) -> Vec<T> {
    (0..count).map_while(|_| Some(items.swap_remove(random.index(items.len())?))).collect()
}
