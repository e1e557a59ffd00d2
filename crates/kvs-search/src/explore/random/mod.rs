//! Turns a seed into a random run of a store.
//!
//! [`RandomRuns`] holds the settings that all seeds share, and a [`RandomRun`] simulates one seed in two phases. In the
//! *fault phase*, clients send requests while faults occur, and no guarantee may break. In the [`recovery`] phase, all
//! faults end, and the store must catch up. With the same settings, a seed always gives the same run.
//!
//! The seeds rotate through several [`Style`]s of fault phase:
//!
//! - [`moves`] draws one random request or fault after another. Most styles use it.
//! - [`epochs`] aims its faults at one leader after another.
//! - [`rounds`] decides which servers each broadcast reaches.
//! - [`outage`] lets a fault outlast the store's timers.
//! - [`long`] sends enough writes to trigger snapshots and compaction.
//! - [`long_transactions`] keeps a transaction open while many others commit.
//!
//! In any style, a run uses only some kinds of faults and requests ([`swarm`]), and may change some options of the
//! store ([`varied`]). Some seeds also have a batch of [`tiny`] runs, or of runs on [`slow_disks`].

mod clients;
mod epochs;
mod inputs;
mod leaders;
mod long;
mod long_transactions;
mod message_picker;
mod moves;
mod operations;
mod outage;
mod recovery;
mod rng;
mod rotation;
mod rounds;
mod sequences;
mod settings;
mod slow_disks;
mod step_observer;
mod style;
mod swarm;
mod timed_restarts;
mod tiny;
mod varied;
mod work_limit;

use alloc::vec::Vec;

use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use kvs_process::time::{Span, Time};
use kvs_sim::check::Violation;
use kvs_sim::world::Observer;
use kvs_sim::{Input, Pattern, Recording, Runner};

pub(super) use self::leaders::LeaderClaim;
pub(super) use self::operations::reads_several_keys;
pub(super) use self::recovery::{releases, repairs_of, view_of_current_members};
pub(super) use self::rng::RunRng;
pub use self::settings::{CLIENTS_MIN, RandomRuns};
pub(crate) use self::settings::{CheckScope, FailedCheck};
pub use self::style::{RequestMix, Style};
use self::swarm::Swarm;
pub use self::work_limit::WorkLimit;
pub(super) use super::tally::reliable_links;
use super::{Counterexample, RunCheck};

/// One random run, which is checked after every event and input.
///
/// Each method that advances the run stops at the first [`Violation`], and returns it as its error. This module has the
/// basic ways to advance a run. The submodules add the methods that draw its requests and faults.
pub struct RandomRun<'a> {
    settings: &'a RandomRuns,
    /// Short for `settings.config`.
    config: &'a ClusterConfig,
    random: RunRng,
    style: Style,
    /// The kinds of faults and requests that this run uses.
    swarm: Swarm,
    /// The mix of requests from `settings`, adapted to this run's `style`.
    workload: RequestMix,
    runner: Runner,
    checks: RunCheck,
    observer: &'a mut dyn Observer,
    servers: Vec<NodeId>,
    clients: Vec<NodeId>,
    /// The counter that gives each written value a unique number.
    values_drawn: u32,
    /// The only server whose disk may be damaged, because guarantees tolerate damage only on a minority of servers.
    damage_target: NodeId,
    /// The patterns of the messages that the network currently holds back.
    held_patterns: Vec<Pattern>,
    /// Whether a membership view was announced to only some of the servers.
    is_partly_announced: bool,
}

impl<'a> RandomRun<'a> {
    /// Starts the run of a seed.
    pub fn new(settings: &'a RandomRuns, seed: u64, observer: &'a mut dyn Observer) -> Self {
        let mut random = RunRng::new(seed);
        let recording = Recording::new(settings.config.clone(), seed);
        let mut checks = settings.checks();
        let runner = Runner::new(recording, &mut (&mut checks, &mut *observer));
        let style = Style::for_seed(settings, seed, &runner);
        let servers: Vec<_> = settings.config.server_ids().collect();

        // Changing the order of these draws would change the run that each seed stands for.
        let swarm = Swarm::draw(settings, style, &mut random);
        let workload = style.workload(settings.workload, &mut random);
        let damage_target = random.pick(&servers, NodeId(0));
        Self {
            settings,
            config: &settings.config,
            style,
            swarm,
            workload,
            damage_target,
            random,
            runner,
            checks,
            observer,
            servers,
            clients: settings.config.client_ids().collect(),
            values_drawn: 0,
            held_patterns: Vec::new(),
            is_partly_announced: false,
        }
    }

    /// Runs the fault phase.
    pub fn play_fault_phase(&mut self) -> Result<(), Violation> {
        // Requests are refused until there is a leader, so most runs wait for one. `Style::Epochs` is left out here,
        // because `epochs::play` waits by itself.
        let may_await_leader = !matches!(self.style, Style::Steady | Style::Epochs) && self.has_terms();
        if may_await_leader && !self.random.one_in(4) {
            self.await_leader()?;
        }

        match self.style {
            Style::Epochs => epochs::play(self),
            Style::Long => long::play(self),
            Style::LongTransactions => long_transactions::play(self),
            Style::Outage => outage::play(self),
            Style::Rounds => rounds::play(self),
            Style::Steady | Style::Calm | Style::Mixed | Style::OneKey | Style::Network | Style::Crashes => {
                moves::play(self)
            }
        }
    }

    /// The run so far.
    pub fn runner(&self) -> &Runner {
        &self.runner
    }

    /// The checks that observe the run.
    pub fn checks(&self) -> &RunCheck {
        &self.checks
    }

    fn now(&self) -> Time {
        self.runner.now()
    }

    fn any_server(&mut self) -> NodeId {
        self.random.pick(&self.servers, NodeId(0))
    }

    fn any_client(&mut self) -> NodeId {
        self.random.pick(&self.clients, NodeId(self.config.servers))
    }

    fn has_cut_links(&self) -> bool {
        self.runner.world().cuts().next().is_some()
    }

    /// Executes the next event, and checks the run. Returns false if no event is left.
    pub fn step(&mut self) -> Result<bool, Violation> {
        self.step_seen_by(&mut ())
    }

    fn step_seen_by(&mut self, observer: &mut dyn Observer) -> Result<bool, Violation> {
        let mut own_observers = (&mut self.checks, &mut *self.observer);
        let stepped = self.runner.step(&mut (&mut own_observers, observer));
        self.checks.after_step(&self.runner)?;
        if let Some(limit) = &self.settings.work_limit {
            limit.check()?;
        }
        Ok(stepped)
    }

    /// Applies an input, and checks the run.
    pub fn act(&mut self, input: Input) -> Result<(), Violation> {
        self.act_seen_by(input, &mut ())
    }

    fn act_seen_by(&mut self, input: Input, observer: &mut dyn Observer) -> Result<(), Violation> {
        let mut own_observers = (&mut self.checks, &mut *self.observer);
        // The simulator refuses an input that is impossible right now, such as crashing a server that is already down.
        // That is fine, so ignore it.
        let _refused = self.runner.act(input, &mut (&mut own_observers, observer));
        self.checks.after_step(&self.runner)
    }

    fn act_all(&mut self, inputs: Vec<Input>) -> Result<(), Violation> {
        inputs.into_iter().try_for_each(|input| self.act(input))
    }

    /// Returns an input that holds back all messages that match `pattern`. Also remembers the pattern, so that the
    /// messages are released when the faults are repaired.
    fn register_hold(&mut self, pattern: Pattern) -> Input {
        self.held_patterns.push(pattern.clone());
        Input::Hold(pattern)
    }

    /// Crashes a server, and restarts it at once.
    fn reboot(&mut self, server: NodeId) -> Result<(), Violation> {
        self.act(Input::Crash(server))?;
        self.act(Input::Restart(server))
    }

    /// Lets the simulation run for `span`.
    fn wait(&mut self, span: Span) -> Result<(), Violation> {
        self.run_until(span, &mut (), |_, ()| false)
    }

    /// Runs until `is_done` returns true, but no longer than `limit`. `observer` sees each step on the way.
    fn run_until<O: Observer>(
        &mut self,
        limit: Span,
        observer: &mut O,
        is_done: impl Fn(&Runner, &O) -> bool,
    ) -> Result<(), Violation> {
        let until = self.now() + limit;
        while !is_done(&self.runner, observer) {
            if !self.runner.has_step_by(until) {
                self.runner
                    .advance_to(until, &mut (&mut self.checks, &mut *self.observer));
                break;
            }
            self.step_seen_by(observer)?;
        }
        Ok(())
    }
}
