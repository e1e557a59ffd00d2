//! Tiny runs: a few requests for one key, and messages that can arrive at any later time.
//!
//! Some mistakes need a dozen choices in the right order, which a long run with random faults hardly ever makes. A tiny
//! run has few choices, and most tiny runs don't begin at the start: they go on from a rare state of an earlier one. So
//! the luck that led there is needed only once (Ecoffet et al., *First return, then explore*, 2021).
//!
//! The runs that share their states are a *batch*. It follows from one seed, so threads and workers can divide the
//! seeds of a search in any way. Tiny runs have no phase without faults, and check only safety.

mod archive;
mod network;
mod shape;

use alloc::vec::Vec;

use kvs_process::client::ClientNode;
use kvs_process::message::Call;
use kvs_process::model::KVSOperation;
use kvs_process::process::NodeId;
use kvs_process::store::Fault;

use self::archive::{Archive, Cost};
use self::network::{Delays, HeldMessages};
use self::shape::Outline;
use super::last_step::LastStep;
use super::{Counterexample, Leader, Random, RandomRun, RandomRuns, RequestMix, RunCheck, Style};
use crate::check::Violation;
use crate::{Fate, Input, Links, Recording, Runner};

/// One of this many seeds has a batch. Then batches take up to about half of a search's time.
const SEEDS_PER_BATCH: u64 = 40;
/// If servers show terms, the first so many seeds of each thousand have no batch. [Epochs](Style::Epochs) find most
/// mistakes by then, in runs that are quicker to shrink.
const HEAD_START_OF_EPOCHS: u64 = 150;
/// The number of events and moves in a *leg*: a part of a run with one mix of delays and moves.
const STEPS_PER_LEG: u32 = 90;
/// The percentage of legs that begin a new run.
const NEW_RUNS_PERCENT: u32 = 15;
/// The length of a run if no states are kept.
const LEGS_PER_RUN: u32 = 3;
/// The number of runs in a batch that keeps no states, and has the style [`Style::Rounds`].
const RUNS_OF_ROUNDS: u32 = 40;

/// The bounds of a batch.
#[derive(Clone, Copy)]
struct Size {
    legs: u32,
    /// The most requests or transactions in a run.
    requests: u32,
    /// A state is kept only if it has taken at most this many changes for each server. Almost all later ones are rare.
    changes_per_server: usize,
}

impl Size {
    /// Invariants see a mistake in a log without any read, so very few requests can suffice.
    const WITH_LOGS: [Self; 2] = [
        Self { legs: 180, requests: 3, changes_per_server: 7 },
        Self { legs: 180, requests: 7, changes_per_server: 13 },
    ];
    /// Without logs, there are far fewer shapes.
    const WITHOUT_LOGS: Self = Self { legs: 100, requests: 7, changes_per_server: 13 };
}

impl RandomRuns {
    /// Simulates the tiny runs of a seed, and returns the first one that fails. Most seeds have none, and neither has a
    /// search that has a fixed [style](Self::style) or may not delay messages.
    pub fn tiny_runs(&self, seed: u64) -> Option<Counterexample> {
        let has_batch = seed % SEEDS_PER_BATCH == SEEDS_PER_BATCH - 1;
        if !has_batch || self.style.is_some() || !self.faults.contains(Fault::Delay) {
            return None;
        }
        let hunt =
            Self { style: Some(Style::Mixed), workload: RequestMix { keys: 1, ..self.workload }, ..self.clone() };
        let mut observer = ();
        let mut batch = Batch::new(RandomRun::new(&hunt, seed, &mut observer), seed / SEEDS_PER_BATCH);
        if batch.shows_terms && seed % 1_000 < HEAD_START_OF_EPOCHS {
            return None;
        }
        let may_aim_at_rounds = Style::all_for(self, &batch.run.runner).contains(&Style::Rounds);
        let has_logs = batch.notes.outline.has_logs();
        // With logs and without a leader, either kind of batch can win, and both would take too long.
        if may_aim_at_rounds && has_logs && !batch.shows_terms && (seed / SEEDS_PER_BATCH) % 2 == 1 {
            return self.batch_of_rounds(seed);
        }
        // Without logs, states look too much alike to guide the runs to a mistake in a round.
        if may_aim_at_rounds
            && !has_logs
            && let Some(found) = self.batch_of_rounds(seed)
        {
            return Some(found);
        }
        let violation = batch.play().err()?;
        Some(Counterexample::new(violation, &batch.run.runner))
    }

    /// Simulates the fault phases of some runs that aim at [rounds](Style::Rounds).
    fn batch_of_rounds(&self, seed: u64) -> Option<Counterexample> {
        let hunt = Self { style: Some(Style::Rounds), ..self.clone() };
        let mut seeds = Random::new(seed);
        (0..RUNS_OF_ROUNDS).find_map(|_| {
            let mut observer = ();
            let mut run = RandomRun::new(&hunt, seeds.below(u32::MAX).into(), &mut observer);
            let violation = run.faults().err()?;
            Some(Counterexample::new(violation, &run.runner))
        })
    }
}

/// The state of one run in a batch, besides its simulation and its checks.
#[derive(Clone)]
struct Notes {
    cost: Cost,
    outline: Outline,
    held: HeldMessages,
    /// The server that has last taken a step.
    active: NodeId,
}

impl Notes {
    fn new(runner: &Runner) -> Self {
        Self { cost: Cost::default(), outline: Outline::new(runner), held: HeldMessages::default(), active: NodeId(0) }
    }
}

/// A state from which runs can go on.
struct Checkpoint {
    runner: Runner,
    watch: RunCheck,
    values: u32,
    notes: Notes,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Move {
    Request,
    DeliverLate,
    Action,
    Reboot,
    Isolate,
}

struct Batch<'a> {
    size: Size,
    shows_terms: bool,
    /// A process without `Clone` is copied by repeating its steps, which costs as much as a new run.
    keeps_states: bool,
    archive: Archive<Checkpoint>,
    run: RandomRun<'a>,
    notes: Notes,
    last_step: LastStep,
}

impl<'a> Batch<'a> {
    fn new(run: RandomRun<'a>, number: u64) -> Self {
        let notes = Notes::new(&run.runner);
        let has_logs = notes.outline.has_logs();
        Self {
            size: if has_logs { Size::WITH_LOGS[usize::from(number % 2 == 1)] } else { Size::WITHOUT_LOGS },
            shows_terms: run.shows_terms(),
            keeps_states: run.hunt.config.testability().can_clone,
            archive: Archive::default(),
            run,
            notes,
            last_step: LastStep::default(),
        }
    }

    fn play(&mut self) -> Result<(), Violation> {
        for leg in 0..self.size.legs {
            if !self.archive.is_empty() && !self.run.random.percent(NEW_RUNS_PERCENT) {
                self.return_to_rare_state();
            } else if !self.archive.is_empty() || leg.is_multiple_of(LEGS_PER_RUN) {
                self.begin_run()?;
            }
            self.play_leg()?;
        }
        Ok(())
    }

    fn begin_run(&mut self) -> Result<(), Violation> {
        let run = &mut self.run;
        let recording = Recording::new(run.hunt.config.clone(), run.random.below(u32::MAX).into());
        run.watch = run.hunt.checks();
        run.runner = Runner::new(recording, &mut run.watch);
        run.values = 0;
        run.watch.after_step(&run.runner)?;
        self.notes = Notes::new(&run.runner);
        Ok(())
    }

    fn return_to_rare_state(&mut self) {
        let Some(checkpoint) = self.archive.draw(&mut self.run.random) else { return };
        self.run.runner = checkpoint.runner.clone();
        self.run.watch = checkpoint.watch.fork(&self.run.hunt.config);
        self.run.values = checkpoint.values;
        self.notes = checkpoint.notes.clone();
    }

    fn play_leg(&mut self) -> Result<(), Violation> {
        self.heal()?;
        let delays = Delays::draw(self.run.swarm.allowed, self.shows_terms, &mut self.run.random);
        let moves = self.draw_moves();
        let pace = self.run.random.pick(&[4, 8, 16], 8);
        // A leader stays until it is cut off. Without one, requests that overlap cause the conflicts.
        if self.run.random.percent(if self.shows_terms { 70 } else { 10 }) {
            self.make(Move::Isolate, &delays)?;
        }
        if !self.shows_terms && !self.run.random.one_in(4) {
            for _ in self.notes.cost.requests..2 {
                self.make(Move::Request, &delays)?;
            }
        }
        for _ in 0..STEPS_PER_LEG {
            // If only timeouts are left, a move mostly comes before them.
            let soon = self.run.now() + self.run.hunt.config.links.latency_max;
            let is_quiet = !self.run.runner.has_step_by(soon);
            if self.run.random.one_in(pace) || (is_quiet && !self.run.random.one_in(5)) {
                let next = self.run.random.pick(&moves, Move::Request);
                self.make(next, &delays)?;
            } else {
                self.step(&delays, moves.contains(&Move::Reboot))?;
            }
        }
        Ok(())
    }

    /// Draws the kinds of move of a leg. Each occurs in the list as often as its weight says.
    fn draw_moves(&mut self) -> Vec<Move> {
        let reboots = usize::from(self.run.swarm.allowed.contains(Fault::Crash));
        let mut moves = vec![Move::Request; 4];
        for (kind, weight) in [(Move::DeliverLate, 4), (Move::Action, 2), (Move::Reboot, reboots), (Move::Isolate, 1)] {
            if self.run.random.one_in(2) {
                moves.extend(core::iter::repeat_n(kind, weight));
            }
        }
        moves
    }

    /// Executes the next event. A server that sends in it may then reboot, and forget what it has just said.
    fn step(&mut self, delays: &Delays, may_reboot: bool) -> Result<(), Violation> {
        self.run.step_seen_by(&mut self.last_step)?;
        let sender = self.last_step.sender();
        self.finish_step(delays)?;
        match sender {
            Some(sender) if may_reboot && self.run.servers.contains(&sender) && self.run.random.one_in(10) => {
                self.reboot(sender)?;
                self.finish_step(delays)
            }
            _ => Ok(()),
        }
    }

    fn make(&mut self, next: Move, delays: &Delays) -> Result<(), Violation> {
        match next {
            Move::Request => self.request()?,
            Move::DeliverLate => {
                if let Some(id) = self.notes.held.take(self.notes.active, &mut self.run.random) {
                    self.act(Input::Message { id, fate: Fate::Deliver })?;
                }
            }
            Move::Action => {
                let node = self.draw_server();
                let actions = self.run.runner.world().node(node).actions();
                if let Some(action) = self.run.random.choose(&actions) {
                    self.act(Input::Fire { node, timer: action.name().into() })?;
                }
            }
            Move::Reboot => {
                let server = self.draw_server();
                self.reboot(server)?;
            }
            Move::Isolate => self.isolate()?,
        }
        self.finish_step(delays)
    }

    fn act(&mut self, input: Input) -> Result<(), Violation> {
        self.run.act_seen_by(input, &mut self.last_step)
    }

    fn heal(&mut self) -> Result<(), Violation> {
        if self.run.runner.world().cuts().next().is_some() { self.act(Input::HealAll) } else { Ok(()) }
    }

    /// Cuts a minority off from the other servers, in place of the last one.
    fn isolate(&mut self) -> Result<(), Violation> {
        if !self.run.swarm.allowed.contains(Fault::Partition) || self.run.servers.len() < 2 {
            return Ok(());
        }
        let mut drawn = vec![self.draw_server()];
        for _ in 1..self.run.hunt.config.group_size().saturating_sub(1) / 2 {
            drawn.extend(self.run.random.choose(&self.run.servers));
        }
        let (minority, others) = self.run.servers.iter().partition(|server| drawn.contains(server));
        self.heal()?;
        self.act(Input::Cut(Links::Between(vec![minority, others])))
    }

    fn reboot(&mut self, server: NodeId) -> Result<(), Violation> {
        self.act(Input::Crash(server))?;
        self.act(Input::Restart(server))
    }

    /// Mostly draws the leader, or the server that has last taken a step.
    fn draw_server(&mut self) -> NodeId {
        let active = self.notes.active;
        match self.run.random.below(3) {
            0 => self.run.random.pick(&self.run.servers, active),
            1 => Leader::among(&self.run.servers, &self.run.runner).map_or(active, |leader| leader.node),
            _ => active,
        }
    }

    fn request(&mut self) -> Result<(), Violation> {
        if self.notes.cost.requests >= self.size.requests.min(self.run.workload.moves) {
            return Ok(());
        }
        let Some(calls) = self.draw_calls() else { return Ok(()) };
        self.notes.cost.requests += 1;
        calls.into_iter().try_for_each(|call| self.act(call))
    }

    /// Draws a transaction, or a request of an idle client.
    fn draw_calls(&mut self) -> Option<Vec<Input>> {
        let run = &mut self.run;
        if run.hunt.config.has_transactions() {
            let writes = [run.random.one_in(2), run.random.one_in(2)];
            return run.draw_transaction(writes);
        }
        let mut idle = run.clients.clone();
        idle.retain(|client| run.runner.world().node(*client).as_client().is_some_and(ClientNode::is_idle));
        let client = *run.random.choose(&idle)?;
        let leaders = run.leaders();
        let to = match self.run.random.choose(&leaders) {
            Some(leader) => self.run.addressable(*leader),
            // During an election, one of the few requests would mostly be wasted.
            None if self.shows_terms && !self.run.random.one_in(16) => return None,
            None => self.draw_coordinator(),
        };
        Some(vec![Input::Call { client, call: Call { op: self.draw_operation()?, to }.into() }])
    }

    /// Mostly draws a server that no client waits for, so that two servers compete. None lets the router choose.
    fn draw_coordinator(&mut self) -> Option<NodeId> {
        let run = &mut self.run;
        if run.random.one_in(4) {
            return None;
        }
        let mut free = run.servers.clone();
        for client in &run.clients {
            if let Some((_, asked)) = run.runner.world().node(*client).as_client().and_then(ClientNode::pending) {
                free.retain(|server| *server != asked);
            }
        }
        let server = *run.random.choose(&free)?;
        run.addressable(server)
    }

    /// Draws a write at first, and then mostly reads, as far as the workload has them.
    fn draw_operation(&mut self) -> Option<KVSOperation> {
        let writes = self.notes.cost.requests == 0 || self.run.random.percent(40);
        self.run.draw_read_or_write(writes)
    }

    /// Delays some of the messages that were just sent, and offers the state to the archive if it has changed.
    fn finish_step(&mut self, delays: &Delays) -> Result<(), Violation> {
        let LastStep { node, sent } = core::mem::take(&mut self.last_step);
        let (run, notes) = (&mut self.run, &mut self.notes);
        delays.apply(sent, run, &mut notes.held)?;
        let Some(node) = node else { return Ok(()) };
        if run.servers.contains(&node) {
            notes.active = node;
        }
        let is_early = notes.cost.changes < self.size.changes_per_server * run.servers.len();
        if self.keeps_states && is_early && notes.outline.update(node, &run.runner) {
            notes.cost.changes += 1;
            self.archive.visit(notes.outline.shape(), notes.cost, || Checkpoint {
                runner: run.runner.clone(),
                watch: run.watch.fork(&run.hunt.config),
                values: run.values,
                notes: notes.clone(),
            });
        }
        Ok(())
    }
}
