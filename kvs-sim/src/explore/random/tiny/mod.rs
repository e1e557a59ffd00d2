//! Tiny runs: a few requests for one key, on a network that can deliver a message at any later time.
//!
//! Some bugs need a dozen choices in the right order, which a long run with random faults hardly ever makes. A tiny run
//! has few choices, and usually continues from a rare state of an earlier run instead of starting over. So the luck
//! that led to that state is needed only once (Ecoffet et al., *First return, then explore*, 2021).
//!
//! The runs that share their states form a *batch*, which is played in *legs*: short stretches with one mix of moves
//! and [`network`] delays. Along the way, states are classified by their [`shape`] and saved in an [`archive`], from
//! which later legs start. A batch depends on only one seed, so threads and workers can divide the seeds of a search in
//! any way. Tiny runs have no recovery phase, and check only safety.

mod archive;
mod network;
mod shape;

use alloc::vec::Vec;

use kvs_process::client::ClientNode;
use kvs_process::message::Call;
use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::store::Fault;

use self::archive::{Archive, PathCost};
use self::network::{Delays, HeldMessages};
use self::shape::ClusterFacts;
use super::operations::ReadOrWrite::{Read, Write};
use super::step_observer::StepObserver;
use super::{Counterexample, LeaderClaim, RandomRun, RandomRuns, RequestMix, RunCheck, RunRng, Style};
use crate::check::Violation;
use crate::{Fate, Input, Links, Recording, Runner};

/// One in this many seeds has a batch. At this rate, batches take up to about half of a search's time.
const SEEDS_PER_BATCH: u64 = 40;
/// If servers report terms, this many seeds at the start of each thousand have no batch. [Epochs](Style::Epochs) find
/// most bugs by then, in runs that are quicker to shrink.
const EPOCHS_HEAD_START: u64 = 150;
/// The number of events and moves in a leg.
const STEPS_PER_LEG: u32 = 90;
/// The percentage of legs that begin a new run.
const NEW_RUNS_PERCENT: u32 = 15;
/// The length of a run while the archive is empty.
const LEGS_PER_RUN: u32 = 3;
/// The number of runs in [`RandomRuns::batch_of_rounds`].
const ROUNDS_BATCH_RUNS: u32 = 40;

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
    /// Invariants detect a wrong log without any read, so very few requests can be enough.
    const SHORT_LOGS: Self = Self {
        legs: 180,
        requests: 3,
        changes_per_server: 7,
    };
    const LONG_LOGS: Self = Self {
        legs: 180,
        requests: 7,
        changes_per_server: 13,
    };
    /// Stores without logs have far fewer shapes, so they need fewer legs.
    const WITHOUT_LOGS: Self = Self {
        legs: 100,
        requests: 7,
        changes_per_server: 13,
    };
}

impl RandomRuns {
    /// Simulates the tiny runs of a seed, and returns the first one that fails.
    ///
    /// Most seeds have no tiny runs. No seed has any if the [style](Self::style) is fixed or messages may not be
    /// delayed.
    pub fn tiny_runs(&self, seed: u64) -> Option<Counterexample> {
        let has_batch = seed % SEEDS_PER_BATCH == SEEDS_PER_BATCH - 1;
        if !has_batch || self.style.is_some() || !self.faults.contains(Fault::Delay) {
            return None;
        }

        let workload = RequestMix {
            keys: 1,
            ..self.workload
        };
        let settings = Self {
            style: Some(Style::Mixed),
            workload,
            ..self.clone()
        };
        let batch_number = seed / SEEDS_PER_BATCH;
        let mut observer = ();
        let mut batch = TinyBatch::new(RandomRun::new(&settings, seed, &mut observer), batch_number);
        if batch.has_terms && seed % 1_000 < EPOCHS_HEAD_START {
            return None;
        }

        if Style::rotation(self, &batch.run.runner).contains(&Style::Rounds) {
            let has_logs = batch.metadata.facts.has_logs();
            // With logs but no leader, either kind of batch may find a bug first. Playing both would take too long, so
            // they alternate.
            if has_logs && !batch.has_terms && batch_number % 2 == 1 {
                return self.batch_of_rounds(seed);
            }
            // Without logs, states look too much alike for the archive to guide runs to a bug in a round.
            if !has_logs && let Some(found) = self.batch_of_rounds(seed) {
                return Some(found);
            }
        }

        let violation = batch.play().err()?;
        Some(Counterexample::new(violation, &batch.run.runner))
    }

    /// Simulates the fault phases of some runs that aim at [rounds](Style::Rounds).
    fn batch_of_rounds(&self, seed: u64) -> Option<Counterexample> {
        let settings = Self {
            style: Some(Style::Rounds),
            ..self.clone()
        };
        let mut seeds = RunRng::new(seed);
        (0..ROUNDS_BATCH_RUNS).find_map(|_| {
            let mut observer = ();
            let mut run = RandomRun::new(&settings, seeds.next_seed(), &mut observer);
            let violation = run.play_fault_phase().err()?;
            Some(Counterexample::new(violation, &run.runner))
        })
    }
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

/// A copy of a run, from which later legs can continue.
struct BranchPoint {
    runner: Runner,
    checks: RunCheck,
    values_drawn: u32,
    metadata: RunMetadata,
}

/// Something that a batch does to a run between two events.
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

/// Plays the legs of a batch. `run` and `metadata` are overwritten whenever a leg starts from another state.
struct TinyBatch<'a> {
    limits: BatchLimits,
    /// Whether servers report terms, which suggests that they elect a leader.
    has_terms: bool,
    /// Whether the archive is used. It isn't if servers lack `Clone`: copying them would mean replaying their steps,
    /// which costs as much as a new run.
    keeps_states: bool,
    archive: Archive<BranchPoint>,
    run: RandomRun<'a>,
    metadata: RunMetadata,
    last_step: StepObserver,
}

impl<'a> TinyBatch<'a> {
    fn new(run: RandomRun<'a>, number: u64) -> Self {
        let metadata = RunMetadata::new(&run.runner);
        let limits = if !metadata.facts.has_logs() {
            BatchLimits::WITHOUT_LOGS
        } else if number.is_multiple_of(2) {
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

    fn play(&mut self) -> Result<(), Violation> {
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

        // Begin with a conflict. With a leader, that takes a partition, because the leader stays until it is cut off.
        // Without a leader, two overlapping requests are enough.
        let isolation_percent = if self.has_terms { 70 } else { 10 };
        if self.run.random.percent(isolation_percent) {
            self.make_move(TinyMove::Isolate, &delays)?;
        }
        if !self.has_terms && !self.run.random.one_in(4) {
            for _ in self.metadata.cost.requests..2 {
                self.make_move(TinyMove::Request, &delays)?;
            }
        }

        for _ in 0..STEPS_PER_LEG {
            // If only timeouts are left, usually make a move instead of waiting for them.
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

    /// Draws the list from which a leg picks its moves. A move that is repeated in the list is more likely.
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
            TinyMove::Request => self.request()?,
            TinyMove::DeliverLate => {
                if let Some(id) = self.metadata.held.take(self.metadata.active, &mut self.run.random) {
                    self.act(Input::Message {
                        id,
                        fate: Fate::Deliver,
                    })?;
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

    fn request(&mut self) -> Result<(), Violation> {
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
            // A run has only a few requests, and a request during an election is usually wasted.
            None if self.has_terms && !self.run.random.one_in(16) => return None,
            None => self.draw_coordinator(),
        };
        let op = self.draw_operation()?;
        Some(vec![Input::Call {
            client,
            call: Call { op, to }.into(),
        }])
    }

    /// Usually draws a server that no client waits for, so that two servers compete. `None` lets the router choose.
    fn draw_coordinator(&mut self) -> Option<NodeId> {
        let run = &mut self.run;
        if run.random.one_in(4) {
            return None;
        }

        let mut free = run.servers.clone();
        for client in &run.clients {
            if let Some((_, asked)) = run
                .runner
                .world()
                .node(*client)
                .as_client()
                .and_then(ClientNode::pending)
            {
                free.retain(|server| *server != asked);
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

    /// Delays some of the messages that were just sent, and offers the new state to the archive.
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

    /// Offers the current state to the archive, if the step of `node` has changed any facts.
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
