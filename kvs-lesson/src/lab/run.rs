//! A simulated run under the control of a test script.
//!
//! A run is in one of two modes. In *manual* mode, each message stays in flight until the script delivers or drops it,
//! and the script fires timers itself. That is how a test forces a race. In *automatic* mode, the network and the
//! timers work as usual. Many scripts set up a race manually, and then call [`TestRun::finish`] to see whether the
//! cluster still serves clients correctly.
//!
//! Any step can fail the test, because the consensus invariants are checked after each event, and linearizability after
//! each reply. Many scripts therefore need no assertion of their own.

use kvs_process::message::Call;
use kvs_process::model::{KVSOperation, KVSResponse, Key, Outcome, Value};
use kvs_process::process::NodeId;
use kvs_process::status::ServerStatus;
use kvs_process::store::Guarantee;
use kvs_process::store::invariant::Sequence;
use kvs_process::time::{Span, Time};
use kvs_search::explore::{CheckTarget, Counterexample, RunCheck};
use kvs_sim::check::Violation;
use kvs_sim::world::MessageStatus;
use kvs_sim::{Fate, Input, Links, Pattern, Recording, Runner};

use crate::lab::failure::{LabFailure, ScriptResult};
use crate::lab::filter::{MessageFilter, requests_to};
use crate::lab::server::{TestServer, join_names};
use crate::lab::setup::TestSetup;

/// How long the servers may take to elect a leader or serve a request. This is more than thirty election timeouts.
pub(crate) const PROGRESS_TIMEOUT: Span = Span::from_secs(20);
/// The number of clients. Scripts leave several requests unanswered, and each of those ties up a client.
const CLIENTS: u32 = 8;
/// The limit on the events and inputs in a run. Correct servers need a few thousand.
const STEPS_MAX: u64 = 50_000;
/// The simulated time that passes after a script delivers a message, fires a timer or reboots a server. It is far
/// shorter than any reasonable timeout.
const STEP_DURATION: Span = Span::from_us(10);
/// The name of the violation that is reported if a script's own assertion fails. A replay without the script can't
/// detect such a violation, so its run can't be shrunk.
const EXPECTATION: &str = "expectation";

/// A cluster of the reader's servers, with the checks that watch it.
pub(crate) struct TestRun {
    runner: Runner,
    checks: RunCheck,
    /// The servers that are neither down nor cut off.
    pub(crate) connected: Vec<TestServer>,
    is_manual: bool,
    /// How often [`Self::send`] has been called. The clients take turns, so this determines which one sends the next
    /// request.
    requests_sent: u32,
}

impl TestRun {
    /// Starts a run in automatic mode, in which messages arrive and timers fire by themselves.
    pub(crate) fn automatic(setup: &TestSetup) -> Result<Self, LabFailure> {
        let config = setup.build_config(CLIENTS)?;
        let connected = config.server_ids().map(TestServer).collect();
        let mut checks = RunCheck::new(CheckTarget::Goal(Guarantee::Linearizability), &config).with_invariants(true);
        let runner = Runner::new(Recording::new(config, setup.seed), &mut checks);

        let mut run = Self {
            runner,
            checks,
            connected,
            is_manual: false,
            requests_sent: 0,
        };
        run.check_step()?;
        Ok(run)
    }

    /// Starts a run in manual mode, in which each message stays in flight until the script delivers or drops it.
    ///
    /// Disk syncs take no time in this run, so a crash loses a write only if the server never waited for it to be
    /// durable.
    pub(crate) fn manual(setup: &TestSetup) -> Result<Self, LabFailure> {
        let mut run = Self::automatic(&setup.with_instant_syncs())?;
        run.act(Input::Hold(Pattern::default()))?;
        Ok(Self { is_manual: true, ..run })
    }

    /// Fails the test with `reason` unless `condition` holds.
    pub(crate) fn ensure(&self, condition: bool, reason: impl Into<String>) -> ScriptResult {
        if condition {
            Ok(())
        } else {
            Err(self.fail(reason.into()))
        }
    }

    /// Builds the error for a failed assertion, which includes the run so far.
    pub(crate) fn fail(&self, reason: String) -> LabFailure {
        self.failure(Violation::invariant(EXPECTATION, reason))
    }

    pub(crate) fn now(&self) -> Time {
        self.runner.now()
    }

    pub(crate) fn status(&self, server: TestServer) -> ServerStatus<'_> {
        self.runner.world().node(server.0).status()
    }

    /// Returns how many entries a server has executed.
    pub(crate) fn executed(&self, server: TestServer) -> u64 {
        self.status(server).next_to_apply.saturating_sub(1)
    }

    pub(crate) fn reboot(&mut self, servers: &[TestServer]) -> ScriptResult {
        for server in servers {
            self.act(Input::Crash(server.0))?;
            self.act(Input::Restart(server.0))?;
        }
        self.end_step()
    }

    pub(crate) fn crash_permanently(&mut self, server: TestServer) -> ScriptResult {
        self.connected.retain(|other| *other != server);
        self.act(Input::Crash(server.0))
    }

    /// Partitions a server from all connected servers.
    pub(crate) fn cut_off(&mut self, server: TestServer) -> ScriptResult {
        self.connected.retain(|other| *other != server);
        let others = self.connected.iter().map(|other| other.0).collect();
        self.act(Input::Cut(Links::Between(vec![vec![server.0], others])))
    }

    /// Undoes [`Self::cut_off`]. This heals all links, so `server` should be the only server that is cut off.
    pub(crate) fn reconnect(&mut self, server: TestServer) -> ScriptResult {
        self.connected.push(server);
        self.act(Input::HealAll)
    }

    /// Advances time by `span`. A run in manual mode stays in that mode, so timers can expire, but no messages are
    /// delivered.
    pub(crate) fn run_for(&mut self, span: Span) -> ScriptResult {
        let end = self.now() + span;
        while self.runner.has_step_by(end) {
            self.runner.step(&mut self.checks);
            self.check_step()?;
        }
        self.runner.advance_to(end, &mut ());
        Ok(())
    }

    /// Has a client send a request to `server`.
    fn call(&mut self, client_index: u32, server: TestServer, op: KVSOperation) -> ScriptResult {
        // Clients are numbered after the servers.
        let client = NodeId(self.runner.config().servers + client_index);
        self.act(Input::Call {
            client,
            call: Call { op, to: Some(server.0) }.into(),
        })
    }

    fn act(&mut self, input: Input) -> ScriptResult {
        self.runner.act(input, &mut self.checks).map_err(LabFailure::invalid)?;
        self.check_step()
    }

    fn check_step(&mut self) -> ScriptResult {
        self.checks
            .after_step(&self.runner)
            .map_err(|violation| self.failure(violation))?;
        let is_within_limit = self.runner.replay().progress() <= STEPS_MAX;
        self.ensure(
            is_within_limit,
            "the run has too many events: are timers too short, or do servers send too much?",
        )
    }

    fn failure(&self, violation: Violation) -> LabFailure {
        LabFailure::Run(Counterexample::new(violation, &self.runner).into())
    }
}

/// The steps with which a script controls individual messages and timers in manual mode.
impl TestRun {
    /// Fires a timer early. Fails the test if the timer isn't running.
    pub(crate) fn fire(&mut self, server: TestServer, timer: &str) -> ScriptResult {
        match self.act(Input::Fire {
            node: server.0,
            timer: timer.into(),
        }) {
            Ok(()) => self.end_step(),
            Err(LabFailure::Invalid(_)) => Err(self.fail(format!("{server} has no timer `{timer}` running"))),
            Err(failure) => Err(failure),
        }
    }

    /// Has the next client send a request, without delivering it.
    pub(crate) fn send(&mut self, server: TestServer, op: KVSOperation) -> ScriptResult {
        // The clients take turns, except for the last one, which is reserved for `serve`.
        let client = self.requests_sent % (CLIENTS - 1);
        self.requests_sent += 1;
        self.call(client, server, op)
    }

    /// Has the next client send a request, and delivers all requests that are on their way to `server`.
    pub(crate) fn request(&mut self, server: TestServer, op: KVSOperation) -> ScriptResult {
        self.send(server, op)?;
        self.deliver(requests_to(server))
    }

    /// Counts the matching messages in flight.
    pub(crate) fn count(&self, filter: MessageFilter) -> usize {
        self.in_flight(filter).count()
    }

    /// Duplicates the oldest matching message. The copy becomes the newest message in flight.
    pub(crate) fn duplicate_oldest(&mut self, filter: MessageFilter) -> ScriptResult {
        self.apply_to_oldest(filter, Fate::Duplicate)
    }

    pub(crate) fn deliver_oldest(&mut self, filter: MessageFilter) -> ScriptResult {
        self.apply_to_oldest(filter, Fate::Deliver)?;
        self.end_step()
    }

    /// Delivers the matching messages that are currently in flight, oldest first.
    pub(crate) fn deliver(&mut self, filter: MessageFilter) -> ScriptResult {
        for _ in 0..self.count(filter) {
            self.deliver_oldest(filter)?;
        }
        Ok(())
    }

    /// Like [`Self::deliver`], but a copy of each message stays in flight.
    pub(crate) fn deliver_and_keep(&mut self, filter: MessageFilter) -> ScriptResult {
        for _ in 0..self.count(filter) {
            self.duplicate_oldest(filter)?;
            self.deliver_oldest(filter)?;
        }
        Ok(())
    }

    /// Drops all matching messages in flight.
    pub(crate) fn lose(&mut self, filter: MessageFilter) -> ScriptResult {
        for _ in 0..self.count(filter) {
            self.apply_to_oldest(filter, Fate::Drop)?;
        }
        Ok(())
    }

    /// Lets a moment pass, so that pending disk syncs complete and the next step gets a later timestamp.
    fn end_step(&mut self) -> ScriptResult {
        self.run_for(STEP_DURATION)
    }

    fn apply_to_oldest(&mut self, filter: MessageFilter, fate: Fate) -> ScriptResult {
        let Some(id) = self.in_flight(filter).next() else {
            return Err(self.fail("a message that the test needs is no longer in flight".into()));
        };
        self.act(Input::Message { id, fate })
    }

    /// Returns the IDs of the matching messages, oldest first. Messages that still wait for a disk sync don't count.
    fn in_flight(&self, filter: MessageFilter) -> impl Iterator<Item = Sequence> {
        filter
            .to_pattern()
            .find(self.runner.world())
            .into_iter()
            .filter(|(_, status)| *status != MessageStatus::Parked)
            .map(|(id, _)| id)
    }
}

/// Steps that switch the run to automatic mode, which releases any messages that the script has left in flight.
impl TestRun {
    /// Like [`Self::run_for`], but switches to automatic mode first.
    pub(crate) fn wait(&mut self, span: Span) -> ScriptResult {
        if self.is_manual {
            self.is_manual = false;
            self.act(Input::Release(Pattern::default()))?;
        }
        self.run_for(span)
    }

    /// Sends a request to the connected servers in turn, with growing pauses, until one of them executes it.
    pub(crate) fn serve(&mut self, op: &KVSOperation) -> Result<KVSResponse, LabFailure> {
        let deadline = self.now() + PROGRESS_TIMEOUT;
        let mut pause = Span::from_secs(1);
        while self.now() < deadline {
            self.wait(pause)?;
            for server in self.connected.clone() {
                let outcome = self.call_and_wait(server, op)?;
                if let Some(Outcome::Ok(response)) = outcome
                    && response.refusal().is_none()
                {
                    return Ok(response);
                }
            }
            pause = pause + pause;
        }

        let servers = join_names(&self.connected, ", ");
        Err(self.fail(format!(
            "no progress: {servers} are connected, but none serves `{op}` in {PROGRESS_TIMEOUT}"
        )))
    }

    /// Ends a test by checking that the cluster still serves a read and a write of `x`, and that the whole history is
    /// linearizable.
    pub(crate) fn finish(&mut self) -> ScriptResult {
        self.serve(&get("x"))?;
        self.serve(&put("x", "last"))?;
        self.checks
            .judge(&self.runner)
            .map_err(|violation| self.failure(violation))?;
        self.ensure(
            !self.checks.is_undecided(),
            "the grader can't decide whether these replies are linearizable",
        )
    }

    /// Sends a request, and runs until it is answered or times out. Returns `None` if the simulation runs out of events
    /// first.
    fn call_and_wait(&mut self, server: TestServer, op: &KVSOperation) -> Result<Option<Outcome>, LabFailure> {
        let index = self.runner.history().operations().len();
        let unused_client = self.requests_sent.min(CLIENTS - 1);
        self.call(unused_client, server, op.clone())?;

        loop {
            if let Some(operation) = self.runner.history().operations().get(index)
                && let Some(ended) = &operation.ended
            {
                return Ok(Some(ended.outcome.clone()));
            }
            let has_stepped = self.runner.step(&mut self.checks);
            if !has_stepped {
                return Ok(None);
            }
            self.check_step()?;
        }
    }
}

pub(crate) fn put(key: &str, value: &str) -> KVSOperation {
    KVSOperation::Put(Key::abridged(key), Value::abridged(value))
}

pub(crate) fn get(key: &str) -> KVSOperation {
    KVSOperation::Get(Key::abridged(key))
}
