//! Plays a batch of [tiny runs](super), which continue from each other's rare states.
//!
//! A batch is played in *legs*: short stretches of a run, each with its own mix of [moves](TinyMove) and its own
//! network [`Delays`]. Along the way, states are classified by their [shape](super::shape), and saved in an
//! [`Archive`]. Most legs start from a state of that archive, and the others begin a new run.

use alloc::vec::Vec;

use kvs_process::client::ClientNode;
use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::store::Fault;
use kvs_sim::check::Violation;
use kvs_sim::{Fate, Input, Links, Recording, Runner};

use super::archive::{Archive, PathCost};
use super::network::{Delays, HeldMessages};
use super::shape::ClusterFacts;
use crate::explore::RunCheck;
use crate::explore::random::operations::ReadOrWrite::{Read, Write};
use crate::explore::random::step_observer::StepObserver;
use crate::explore::random::{LeaderClaim, RandomRun};

/// The length of a *leg*, counted in events and `TinyMove`s. A leg is a short stretch of a run, after which the search
/// may jump to a saved state.
const STEPS_PER_LEG: u32 = 90;
/// The percentage of legs (short stretches of a run) that start a new run, instead of continuing from a saved state.
const NEW_RUNS_PERCENT: u32 = 15;
/// As long as there is no saved state to continue from, each run lasts this many legs of `STEPS_PER_LEG` steps, and
/// then a new run begins.
const LEGS_PER_RUN: u32 = 3;

#[derive(Clone, Copy)]
struct BatchLimits {
    legs: u32,
    /// The maximum number of requests or transactions in a run.
    requests: u32,
    /// A run stops saving states after this many [changes](PathCost::changes) per server. Beyond that, almost every
    /// state is rare, so rarity is no longer a useful guide.
    changes_per_server: usize,
}

impl BatchLimits {
    /// The limits for every other batch, if the store has a replicated log. Very few requests can be enough there,
    /// because invariants detect a wrong log without any read.
    const SHORT_LOGS: Self = Self {
        legs: 180,
        requests: 3,
        changes_per_server: 7,
    };
    /// The limits for a store with a replicated log, in the batches that don't use `SHORT_LOGS`. They allow more
    /// requests per run.
    const LONG_LOGS: Self = Self {
        legs: 180,
        requests: 7,
        changes_per_server: 13,
    };
    /// The limits for stores without a replicated log. Such stores have far fewer distinguishable states, so a shorter
    /// batch is enough.
    const WITHOUT_LOGS: Self = Self {
        legs: 100,
        requests: 7,
        changes_per_server: 13,
    };
}

/// What a batch tracks about the current run, in addition to the [`RandomRun`] itself.
#[derive(Clone)]
struct RunMetadata {
    cost: PathCost,
    facts: ClusterFacts,
    held: HeldMessages,
    /// The server that most recently took a step.
    active: NodeId,
}

impl RunMetadata {
    fn new(runner: &Runner) -> Self {
        Self {
            cost: PathCost::default(),
            facts: ClusterFacts::new(runner),
            held: HeldMessages::default(),
            active: NodeId(0),
        }
    }
}

/// A saved copy of a run, from which the search can continue later.
struct BranchPoint {
    runner: Runner,
    checks: RunCheck,
    values_drawn: u32,
    metadata: RunMetadata,
}

/// A request or a fault that is injected into a tiny run between two events.
#[derive(Clone, Copy, PartialEq, Eq)]
enum TinyMove {
    /// A client sends a request or a transaction.
    Request,
    /// A message that was held back arrives.
    DeliverLate,
    /// A server performs one of the [actions](kvs_process::process::Process::actions) that it offers.
    Action,
    /// A server crashes, and restarts at once.
    Reboot,
    /// A minority of the servers is cut off.
    Isolate,
}

/// Plays a batch of tiny runs in short stretches, called *legs*. Most legs continue from a rare state that an earlier
/// leg has saved. `run` and `metadata` are overwritten whenever a leg jumps to another state.
pub(super) struct TinyBatch<'a> {
    limits: BatchLimits,
    /// Whether servers report terms, which suggests that they elect a leader.
    has_terms: bool,
    /// Whether states are saved in `archive`. This is false if the servers aren't `Clone`, because copying them would
    /// mean replaying their steps, which costs as much as a new run.
    keeps_states: bool,
    archive: Archive<BranchPoint>,
    run: RandomRun<'a>,
    metadata: RunMetadata,
    last_step: StepObserver,
}

impl<'a> TinyBatch<'a> {
    pub(super) fn new(run: RandomRun<'a>, batch_number: u64) -> Self {
        let metadata = RunMetadata::new(&run.runner);
        let limits = if !metadata.facts.has_logs() {
            BatchLimits::WITHOUT_LOGS
        } else if batch_number.is_multiple_of(2) {
            BatchLimits::SHORT_LOGS
        } else {
            BatchLimits::LONG_LOGS
        };
        Self {
            limits,
            has_terms: run.has_terms(),
            keeps_states: run.config.testability().can_clone,
            archive: Archive::default(),
            run,
            metadata,
            last_step: StepObserver::default(),
        }
    }

    pub(super) fn has_terms(&self) -> bool {
        self.has_terms
    }

    pub(super) fn has_logs(&self) -> bool {
        self.metadata.facts.has_logs()
    }

    /// The current run. After [`Self::play`] has failed, this is the run with the violation.
    pub(super) fn runner(&self) -> &Runner {
        &self.run.runner
    }

    /// Plays the whole batch, and stops at the first violation.
    pub(super) fn play(&mut self) -> Result<(), Violation> {
        for leg in 0..self.limits.legs {
            if self.archive.is_empty() {
                if leg.is_multiple_of(LEGS_PER_RUN) {
                    self.begin_run()?;
                }
            } else if self.run.random.percent(NEW_RUNS_PERCENT) {
                self.begin_run()?;
            } else {
                self.return_to_rare_state();
            }
            self.play_leg()?;
        }
        Ok(())
    }

    fn begin_run(&mut self) -> Result<(), Violation> {
        let run = &mut self.run;
        let recording = Recording::new(run.config.clone(), run.random.next_seed());
        run.checks = run.settings.checks();
        run.runner = Runner::new(recording, &mut run.checks);
        run.values_drawn = 0;
        run.checks.after_step(&run.runner)?;
        self.metadata = RunMetadata::new(&run.runner);
        Ok(())
    }

    fn return_to_rare_state(&mut self) {
        let Some(saved) = self.archive.draw(&mut self.run.random) else {
            return;
        };
        self.run.runner = saved.runner.clone();
        self.run.checks = saved.checks.fork(self.run.config);
        self.run.values_drawn = saved.values_drawn;
        self.metadata = saved.metadata.clone();
    }

    fn play_leg(&mut self) -> Result<(), Violation> {
        self.heal()?;
        let delays = Delays::draw(self.run.swarm.allowed, self.has_terms, &mut self.run.random);
        let moves = self.draw_moves();
        let steps_per_move = self.run.random.one_of([4, 8, 16]);

        self.provoke_conflict(&delays)?;
        for _ in 0..STEPS_PER_LEG {
            // If no event is due soon, only timeouts are left. In that case, usually inject a request or a fault
            // instead of waiting for them.
            let soon = self.run.now() + self.run.config.links.latency_max;
            let is_quiet = !self.run.runner.has_step_by(soon);
            if self.run.random.one_in(steps_per_move) || (is_quiet && !self.run.random.one_in(5)) {
                let next = self.run.random.pick(&moves, TinyMove::Request);
                self.make_move(next, &delays)?;
            } else {
                self.step(&delays, &moves)?;
            }
        }
        Ok(())
    }

    /// Tries to make servers compete with each other. If the protocol has a leader, this usually creates a partition,
    /// because a leader is only challenged once it is cut off. Otherwise, it usually sends two overlapping requests.
    fn provoke_conflict(&mut self, delays: &Delays) -> Result<(), Violation> {
        let isolation_percent = if self.has_terms { 70 } else { 10 };
        if self.run.random.percent(isolation_percent) {
            self.make_move(TinyMove::Isolate, delays)?;
        }
        if !self.has_terms && !self.run.random.one_in(4) {
            for _ in self.metadata.cost.requests..2 {
                self.make_move(TinyMove::Request, delays)?;
            }
        }
        Ok(())
    }

    /// Draws the list of `TinyMove`s from which the next stretch of the run picks at random. An entry that is listed
    /// several times is more likely.
    fn draw_moves(&mut self) -> Vec<TinyMove> {
        const OPTIONAL_MOVES: [(TinyMove, usize); 4] = [
            (TinyMove::DeliverLate, 4),
            (TinyMove::Action, 2),
            (TinyMove::Reboot, 1),
            (TinyMove::Isolate, 1),
        ];

        let mut moves = vec![TinyMove::Request; 4];
        for (kind, weight) in OPTIONAL_MOVES {
            let is_allowed = kind != TinyMove::Reboot || self.run.swarm.allowed.contains(Fault::Crash);
            if self.run.random.one_in(2) && is_allowed {
                moves.extend(core::iter::repeat_n(kind, weight));
            }
        }
        moves
    }

    /// Executes the next event. If `moves` includes reboots, a server that sends a message in this event may reboot
    /// right away, and forget what it has just said.
    fn step(&mut self, delays: &Delays, moves: &[TinyMove]) -> Result<(), Violation> {
        self.run.step_seen_by(&mut self.last_step)?;
        let sender = self.last_step.sender();
        self.finish_step(delays)?;

        if let Some(sender) = sender
            && moves.contains(&TinyMove::Reboot)
            && self.run.servers.contains(&sender)
            && self.run.random.one_in(10)
        {
            self.reboot(sender)?;
            self.finish_step(delays)?;
        }
        Ok(())
    }

    fn make_move(&mut self, next: TinyMove, delays: &Delays) -> Result<(), Violation> {
        match next {
            TinyMove::Request => self.send_request()?,
            TinyMove::DeliverLate => {
                if let Some(id) = self.metadata.held.take(self.metadata.active, &mut self.run.random) {
                    self.act(Input::message(id, Fate::Deliver))?;
                }
            }
            TinyMove::Action => {
                let node = self.draw_server();
                let actions = self.run.runner.world().node(node).actions();
                if let Some(action) = self.run.random.choose(&actions) {
                    self.act(Input::Fire {
                        node,
                        timer: action.name().into(),
                    })?;
                }
            }
            TinyMove::Reboot => {
                let server = self.draw_server();
                self.reboot(server)?;
            }
            TinyMove::Isolate => self.isolate()?,
        }
        self.finish_step(delays)
    }

    fn act(&mut self, input: Input) -> Result<(), Violation> {
        self.run.act_seen_by(input, &mut self.last_step)
    }

    fn heal(&mut self) -> Result<(), Violation> {
        if self.run.has_cut_links() {
            self.act(Input::HealAll)
        } else {
            Ok(())
        }
    }

    /// Heals the current partition, and cuts a new minority off from the other servers.
    fn isolate(&mut self) -> Result<(), Violation> {
        if !self.run.swarm.allowed.contains(Fault::Partition) || self.run.servers.len() < 2 {
            return Ok(());
        }

        let minority_max = self.run.config.group_size().saturating_sub(1) / 2;
        let mut drawn = vec![self.draw_server()];
        for _ in 1..minority_max {
            drawn.push(self.run.any_server());
        }
        let (minority, others) = self.run.servers.iter().partition(|server| drawn.contains(server));
        self.heal()?;
        self.act(Input::Cut(Links::Between(vec![minority, others])))
    }

    fn reboot(&mut self, server: NodeId) -> Result<(), Violation> {
        self.act(Input::Crash(server))?;
        self.act(Input::Restart(server))
    }

    /// Draws a server, with a bias toward the leader and the server that most recently took a step.
    fn draw_server(&mut self) -> NodeId {
        let active = self.metadata.active;
        match self.run.random.below(3) {
            0 => self.run.random.pick(&self.run.servers, active),
            1 => LeaderClaim::latest(&self.run.servers, &self.run.runner).map_or(active, |leader| leader.node),
            _ => active,
        }
    }

    /// Lets a client send a request or a transaction, unless the run has used up its requests.
    fn send_request(&mut self) -> Result<(), Violation> {
        if self.metadata.cost.requests >= self.limits.requests.min(self.run.workload.moves) {
            return Ok(());
        }
        let Some(calls) = self.draw_calls() else { return Ok(()) };
        self.metadata.cost.requests += 1;
        calls.into_iter().try_for_each(|call| self.act(call))
    }

    /// Draws a transaction, or a request of an idle client.
    fn draw_calls(&mut self) -> Option<Vec<Input>> {
        let run = &mut self.run;
        if run.config.has_transactions() {
            let accesses = [run.random.one_of([Write, Read]), run.random.one_of([Write, Read])];
            return run.draw_transaction(accesses);
        }

        let idle = run.idle_clients();
        let client = *run.random.choose(&idle)?;
        let leaders = run.leaders();
        let to = match self.run.random.choose(&leaders) {
            Some(leader) => self.run.addressable(*leader),
            // There is no leader right now, so almost always send nothing. A run has only a few requests, and one that
            // is sent during an election is usually wasted.
            None if self.has_terms && !self.run.random.one_in(16) => return None,
            None => self.draw_coordinator(),
        };
        let op = self.draw_operation()?;
        Some(vec![Input::call(client, op, to)])
    }

    /// Draws the server for a request. It is usually one that isn't handling another client's request, so that two
    /// servers compete. `None` lets the client's router choose.
    fn draw_coordinator(&mut self) -> Option<NodeId> {
        let run = &mut self.run;
        if run.random.one_in(4) {
            return None;
        }

        let mut free = run.servers.clone();
        for client in &run.clients {
            let client = run.runner.world().node(*client).as_client();
            if let Some((_, awaited)) = client.and_then(ClientNode::pending) {
                free.retain(|server| *server != awaited);
            }
        }
        let server = *run.random.choose(&free)?;
        run.addressable(server)
    }

    /// Draws an operation, preferring a write for a run's first request and a read for most later ones.
    fn draw_operation(&mut self) -> Option<KVSOperation> {
        let is_write = self.metadata.cost.requests == 0 || self.run.random.percent(40);
        self.run.draw_preferring(if is_write { Write } else { Read })
    }

    /// Holds back some of the messages that were just sent, and passes the new state to the archive, which may save it.
    fn finish_step(&mut self, delays: &Delays) -> Result<(), Violation> {
        let StepObserver { node, sent } = core::mem::take(&mut self.last_step);
        delays.apply(sent, &mut self.run, &mut self.metadata.held)?;

        if let Some(node) = node {
            if self.run.servers.contains(&node) {
                self.metadata.active = node;
            }
            self.archive_state(node);
        }
        Ok(())
    }

    /// Passes the current state to the archive, which may save it as a starting point for later runs. Does nothing
    /// unless the step that `node` just took has changed the `ClusterFacts`.
    fn archive_state(&mut self, node: NodeId) {
        let changes_max = self.limits.changes_per_server * self.run.servers.len();
        if !self.keeps_states || self.metadata.cost.changes >= changes_max {
            return;
        }

        let has_changed = self.metadata.facts.update(node, &self.run.runner);
        if has_changed {
            self.metadata.cost.changes += 1;
            self.archive
                .visit(self.metadata.facts.shape(), self.metadata.cost, || BranchPoint {
                    runner: self.run.runner.clone(),
                    checks: self.run.checks.fork(self.run.config),
                    values_drawn: self.run.values_drawn,
                    metadata: self.metadata.clone(),
                });
        }
    }
}
