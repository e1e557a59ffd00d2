//! The steps that the scripts of both labs are made of.

use std::fmt;

use kvs_process::message::Call;
use kvs_process::model::{KVSOperation, KVSResponse, Key, Outcome, Value};
use kvs_process::process::NodeId;
use kvs_process::status::ServerStatus;
use kvs_process::store::Guarantee;
use kvs_process::store::invariant::Sequence;
use kvs_process::time::{Span, Time};
use kvs_sim::check::Violation;
use kvs_sim::explore::{CheckTarget, Counterexample, RunCheck};
use kvs_sim::world::MessageStatus;
use kvs_sim::{Fate, Input, Links, Pattern, Recording, Runner};

use crate::lab::failure::{Checked, EXPECTATION, LabFailure};
use crate::lab::setup::Setup;

pub(crate) const S1: Server = Server(NodeId(0));
pub(crate) const S2: Server = Server(NodeId(1));
pub(crate) const S3: Server = Server(NodeId(2));
pub(crate) const S4: Server = Server(NodeId(3));
pub(crate) const S5: Server = Server(NodeId(4));

/// How long servers get for an election or a request. That is more than thirty election timeouts.
pub(crate) const PATIENCE: Span = Span::from_secs(20);
/// A script leaves some clients waiting.
const CLIENTS: u32 = 8;
/// The most events and inputs of a run. Correct servers need a few thousand.
const STEPS_MAX: u64 = 50_000;

/// A server. `Display` writes its name.
#[derive(Clone, Copy, PartialEq)]
pub(crate) struct Server(NodeId);

impl fmt::Display for Server {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "S{}", self.0.0 + 1)
    }
}

pub(crate) fn join(servers: &[Server], separator: &str) -> String {
    servers.iter().map(Server::to_string).collect::<Vec<_>>().join(separator)
}

pub(crate) fn put(key: &str, value: &str) -> KVSOperation {
    KVSOperation::Put(Key::abridged(key), Value::abridged(value))
}

pub(crate) fn get(key: &str) -> KVSOperation {
    KVSOperation::Get(Key::abridged(key))
}

/// Selects messages in flight.
#[derive(Clone, Copy, Default)]
pub(crate) struct Selection {
    from: Option<Server>,
    to: Option<Server>,
    kind: Option<&'static str>,
}

impl Selection {
    pub(crate) fn kind(self, kind: &'static str) -> Self {
        Self { kind: Some(kind), ..self }
    }
}

pub(crate) fn sent_by(server: Server) -> Selection {
    Selection { from: Some(server), ..Selection::default() }
}

pub(crate) fn link(from: Server, to: Server) -> Selection {
    Selection { to: Some(to), ..sent_by(from) }
}

pub(crate) fn requests(server: Server) -> Selection {
    Selection { to: Some(server), ..Selection::default() }.kind("Request")
}

pub(crate) fn replies() -> Selection {
    Selection::default().kind("Response")
}

/// One run of a test. The invariants of consensus are checked after each of its events, and linearizability after each
/// reply.
pub(crate) struct Run {
    runner: Runner,
    checks: RunCheck,
    /// The servers that are neither down nor cut off.
    pub(crate) connected: Vec<Server>,
    is_by_hand: bool,
    /// The number of requests that the script has sent by hand.
    requests: u32,
}

impl Run {
    pub(crate) fn in_real_time(setup: &Setup) -> Result<Self, LabFailure> {
        let store = setup.store(CLIENTS)?;
        let connected = store.server_ids().map(Server).collect();
        let mut checks = RunCheck::of(CheckTarget::Goal(Guarantee::Linearizability), &store, true);
        let runner = Runner::new(Recording::new(store, setup.seed), &mut checks);
        let mut run = Self { runner, checks, connected, is_by_hand: false, requests: 0 };
        run.check_step()?;
        Ok(run)
    }

    /// Starts a run in which each message waits for the script, and too little time passes for a timer. A sync takes
    /// no time, so a crash loses only the writes for which no message has waited.
    pub(crate) fn by_hand(setup: &Setup) -> Result<Self, LabFailure> {
        let mut run = Self::in_real_time(&setup.with_instant_syncs())?;
        run.act(Input::Hold(Pattern::default()))?;
        Ok(Self { is_by_hand: true, ..run })
    }

    /// Fails with this reason unless the condition holds.
    pub(crate) fn expect(&self, holds: bool, otherwise: impl Into<String>) -> Checked {
        if holds { Ok(()) } else { Err(self.fail(otherwise.into())) }
    }

    pub(crate) fn fail(&self, reason: String) -> LabFailure {
        self.failure(Violation::of_invariant(EXPECTATION, reason))
    }

    pub(crate) fn now(&self) -> Time {
        self.runner.now()
    }

    pub(crate) fn status(&self, server: Server) -> ServerStatus<'_> {
        self.runner.world().node(server.0).status()
    }

    /// Returns how many entries a server has executed.
    pub(crate) fn executed(&self, server: Server) -> u64 {
        self.status(server).next_to_apply.saturating_sub(1)
    }

    pub(crate) fn reboot(&mut self, servers: &[Server]) -> Checked {
        for server in servers {
            self.act(Input::Crash(server.0))?;
            self.act(Input::Restart(server.0))?;
        }
        self.end_step()
    }

    pub(crate) fn crash_for_good(&mut self, server: Server) -> Checked {
        self.connected.retain(|other| *other != server);
        self.act(Input::Crash(server.0))
    }

    pub(crate) fn cut_off(&mut self, server: Server) -> Checked {
        self.connected.retain(|other| *other != server);
        let others = self.connected.iter().map(|other| other.0).collect();
        self.act(Input::Cut(Links::Between(vec![vec![server.0], others])))
    }

    pub(crate) fn reconnect(&mut self, server: Server) -> Checked {
        self.connected.push(server);
        self.act(Input::HealAll)
    }

    /// Lets time pass. Messages that wait for the script go on waiting.
    pub(crate) fn run_for(&mut self, span: Span) -> Checked {
        let end = self.now() + span;
        while self.runner.has_step_by(end) {
            self.runner.step(&mut self.checks);
            self.check_step()?;
        }
        self.runner.advance_to(end, &mut ());
        Ok(())
    }

    /// Lets the client with this index send a request.
    fn call(&mut self, client: u32, server: Server, op: KVSOperation) -> Checked {
        let client = NodeId(self.runner.config().servers + client);
        self.act(Input::Call { client, call: Call { op, to: Some(server.0) }.into() })
    }

    fn act(&mut self, input: Input) -> Checked {
        self.runner.act(input, &mut self.checks).map_err(LabFailure::invalid)?;
        self.check_step()
    }

    fn check_step(&mut self) -> Checked {
        self.checks.after_step(&self.runner).map_err(|violation| self.failure(violation))?;
        let is_short = self.runner.replay().progress() <= STEPS_MAX;
        self.expect(is_short, "the run has too many events: are timers too short, or do servers send too much?")
    }

    fn failure(&self, violation: Violation) -> LabFailure {
        LabFailure::Run(Counterexample::new(violation, &self.runner).into())
    }
}

/// Steps by hand.
impl Run {
    pub(crate) fn fire(&mut self, server: Server, timer: &str) -> Checked {
        match self.act(Input::Fire { node: server.0, timer: timer.into() }) {
            Ok(()) => self.end_step(),
            Err(LabFailure::Invalid(_)) => Err(self.fail(format!("{server} has no timer `{timer}` running"))),
            Err(failure) => Err(failure),
        }
    }

    /// Lets the next client send a request, which stays in flight. All but the last client take turns.
    pub(crate) fn send(&mut self, server: Server, op: KVSOperation) -> Checked {
        let client = self.requests % (CLIENTS - 1);
        self.requests += 1;
        self.call(client, server, op)
    }

    /// Lets the next client send a request, which arrives.
    pub(crate) fn request(&mut self, server: Server, op: KVSOperation) -> Checked {
        self.send(server, op)?;
        self.deliver(requests(server))
    }

    pub(crate) fn count(&self, selection: Selection) -> usize {
        self.in_flight(selection).count()
    }

    /// Adds a copy of the oldest message, which is then the newest.
    pub(crate) fn repeat_oldest(&mut self, selection: Selection) -> Checked {
        self.decide_oldest(selection, Fate::Duplicate)
    }

    pub(crate) fn deliver_oldest(&mut self, selection: Selection) -> Checked {
        self.decide_oldest(selection, Fate::Deliver)?;
        self.end_step()
    }

    /// Delivers the messages that are in flight now, oldest first.
    pub(crate) fn deliver(&mut self, selection: Selection) -> Checked {
        for _ in 0..self.count(selection) {
            self.deliver_oldest(selection)?;
        }
        Ok(())
    }

    /// Like `deliver`, but a copy of each message stays in flight.
    pub(crate) fn deliver_and_keep(&mut self, selection: Selection) -> Checked {
        for _ in 0..self.count(selection) {
            self.repeat_oldest(selection)?;
            self.deliver_oldest(selection)?;
        }
        Ok(())
    }

    pub(crate) fn lose(&mut self, selection: Selection) -> Checked {
        for _ in 0..self.count(selection) {
            self.decide_oldest(selection, Fate::Drop)?;
        }
        Ok(())
    }

    /// Lets the disks sync, and gives the next step an instant of its own.
    fn end_step(&mut self) -> Checked {
        self.run_for(Span::from_us(10))
    }

    fn decide_oldest(&mut self, selection: Selection, fate: Fate) -> Checked {
        let id = self.in_flight(selection).next();
        let id = id.ok_or_else(|| self.fail("a message that the test needs is no longer in flight".into()))?;
        self.act(Input::Message { id, fate })
    }

    /// Returns the selected messages, oldest first. Those that wait for a disk haven't left yet.
    fn in_flight(&self, Selection { from, to, kind }: Selection) -> impl Iterator<Item = Sequence> {
        let pattern = Pattern { kind: kind.map(Into::into), from: from.map(|it| it.0), to: to.map(|it| it.0) };
        let found = pattern.find(self.runner.world()).into_iter();
        found.filter(|(_, status)| *status != MessageStatus::Parked).map(|(id, _)| id)
    }
}

/// Steps in real time. The first one releases the messages that a script has left in flight.
impl Run {
    pub(crate) fn wait(&mut self, span: Span) -> Checked {
        if std::mem::take(&mut self.is_by_hand) {
            self.act(Input::Release(Pattern::default()))?;
        }
        self.run_for(span)
    }

    /// Sends a request to the connected servers in turn, with growing pauses, until one of them executes it.
    pub(crate) fn serve(&mut self, op: &KVSOperation) -> Result<KVSResponse, LabFailure> {
        let deadline = self.now() + PATIENCE;
        let mut pause = Span::from_secs(1);
        while self.now() < deadline {
            self.wait(pause)?;
            for server in self.connected.clone() {
                if let Some(Outcome::Ok(response)) = self.call_and_wait(server, op)?
                    && response.refusal().is_none()
                {
                    return Ok(response);
                }
            }
            pause = pause + pause;
        }
        let servers = join(&self.connected, ", ");
        Err(self.fail(format!("no progress: {servers} are connected, but none serves `{op}` in {PATIENCE}")))
    }

    /// Demands a read of `x` and a write, and judges all replies of the run.
    pub(crate) fn finish(&mut self) -> Checked {
        self.serve(&get("x"))?;
        self.serve(&put("x", "last"))?;
        self.checks.judge(&self.runner).map_err(|violation| self.failure(violation))?;
        self.expect(!self.checks.is_undecided(), "the grader can't decide whether these replies are linearizable")
    }

    /// Lets a client that the script hasn't used send a request, and runs until its reply or its timeout.
    fn call_and_wait(&mut self, server: Server, op: &KVSOperation) -> Result<Option<Outcome>, LabFailure> {
        let index = self.runner.history().operations().len();
        self.call(self.requests.min(CLIENTS - 1), server, op.clone())?;
        loop {
            if let Some(ended) = self.runner.history().operations().get(index).and_then(|it| it.ended.as_ref()) {
                return Ok(Some(ended.outcome.clone()));
            }
            if !self.runner.step(&mut self.checks) {
                return Ok(None);
            }
            self.check_step()?;
        }
    }
}
