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
//!
//! In any style, a run uses only some kinds of faults and requests ([`swarm`]), and may change some options of the
//! store ([`varied`]). Some seeds also have a batch of [`tiny`] runs.

mod epochs;
mod inputs;
mod leaders;
mod long;
mod message_picker;
mod moves;
mod opening;
mod operations;
mod outage;
mod recovery;
mod rng;
mod rounds;
mod sequences;
mod step_observer;
mod style;
mod swarm;
mod tiny;
mod varied;

use alloc::vec::Vec;

use kvs_process::client::ClientNode;
use kvs_process::model::{OperationKind, numbered_key};
use kvs_process::options::OptionSpec;
use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Fault, Faults, Guarantee};
use kvs_process::time::{Span, Time};

pub(super) use self::leaders::LeaderClaim;
pub(super) use self::operations::reads_several_keys;
pub(super) use self::recovery::{releases, reliable_links, repairs_of};
pub(super) use self::rng::RunRng;
pub use self::style::Style;
use self::swarm::Swarm;
use super::{CheckTarget, Counterexample, RunCheck, Tally};
use crate::check::{Violation, can_judge};
use crate::world::Observer;
use crate::{Input, Pattern, Recording, Runner};

/// The requests of a random run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RequestMix {
    /// The length of the fault phase in *moves*, each of which is at most one request or fault. A typical run makes
    /// between this many and twice as many moves.
    pub moves: u32,
    /// The number of keys.
    pub keys: u32,
    /// The percentage of reads.
    pub reads_percent: u32,
    /// The percentage of deletes among the operations that are not reads.
    pub deletes_percent: u32,
}

impl Default for RequestMix {
    fn default() -> Self {
        Self {
            moves: 40,
            keys: 2,
            reads_percent: 40,
            deletes_percent: 10,
        }
    }
}

/// The kinds of check that are applied to a run.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum CheckScope {
    SafetyOnly,
    /// Also checks progress, if the settings demand it.
    SafetyAndProgress,
}

/// A random run that has failed a check.
pub(crate) struct FailedRun {
    pub(crate) check: FailedCheck,
    pub(crate) counterexample: Counterexample,
}

/// The kind of check that a run has failed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum FailedCheck {
    Safety,
    Liveness,
}

/// The settings for the random runs of one store. Each seed gives one run, and a [`Search`](crate::search::Search)
/// tries many seeds.
#[derive(Clone, Debug)]
pub struct RandomRuns {
    /// The configuration under test.
    pub config: ClusterConfig,
    /// How many requests clients send, and of which kinds.
    pub workload: RequestMix,
    /// The kinds of fault that may occur. Each run draws its own subset.
    pub faults: Faults,
    /// The style of all runs. With `None`, the seeds rotate through the styles that fit the store.
    pub style: Option<Style>,
    /// The guarantees to check.
    pub target: CheckTarget,
    /// Whether internal invariants are checked as well, or only the guarantees to clients.
    pub checks_invariants: bool,
    /// Whether the store must make progress after the faults. Ignored if the store doesn't declare which faults it
    /// survives.
    pub checks_progress: bool,
    /// The store options that some runs change: see [`Self::varying_all_but`].
    pub varied: Vec<&'static OptionSpec>,
    /// Numbers of servers to try besides the one in `config`. Together, they get half of the runs.
    pub sizes: Vec<u32>,
}

impl RandomRuns {
    /// Creates the runs with the default requests and every kind of fault that applies.
    pub fn new(config: ClusterConfig) -> Self {
        let faults = default_faults(&config);
        let deletes_percent = if config.supports(OperationKind::Delete) { 25 } else { 0 };
        let workload = RequestMix {
            keys: key_count(&config),
            deletes_percent,
            ..RequestMix::default()
        };
        Self {
            config,
            workload,
            faults,
            style: None,
            target: CheckTarget::Claims,
            checks_invariants: true,
            checks_progress: true,
            varied: Vec::new(),
            sizes: Vec::new(),
        }
    }

    /// Sets the guarantees to check.
    ///
    /// Unlike a store's own claim, a [goal](CheckTarget::Goal) doesn't list the faults that excuse a violation. So with
    /// a goal, no disk is wiped, and clients don't switch servers if the goal is about their sessions.
    #[must_use]
    pub fn with_target(mut self, target: CheckTarget) -> Self {
        if let CheckTarget::Goal(goal) = target {
            self.faults = self.faults.without(&[Fault::Wipe]);
            if Guarantee::Linearizability.implied().contains(&goal) {
                self.faults = self.faults.without(&[Fault::Roaming]);
            }
        }
        Self { target, ..self }
    }

    /// Returns the guarantees that are checked, not counting the weaker ones that they imply.
    pub fn guarantees(&self) -> Vec<Guarantee> {
        match self.target {
            CheckTarget::Claims => {
                let claimed = self.config.strongest_claims().into_iter().map(|claim| claim.guarantee);
                claimed
                    .filter(|guarantee| can_judge(*guarantee, &self.config))
                    .collect()
            }
            CheckTarget::Goal(goal) => vec![goal],
            CheckTarget::Invariants | CheckTarget::Assertions => Vec::new(),
        }
    }

    /// Returns the guarantees of a store that a search can be told to break.
    pub fn goals(config: &ClusterConfig) -> impl Iterator<Item = Guarantee> + '_ {
        Guarantee::ALL
            .into_iter()
            .filter(move |guarantee| can_be_goal(*guarantee, config))
    }

    /// Simulates the random run of this seed, and then its [tiny runs](Self::tiny_runs). Returns the first violation.
    pub fn run(&self, seed: u64) -> Option<Counterexample> {
        let failure = self.run_counted(seed, CheckScope::SafetyAndProgress, &mut Tally::default())?;
        Some(failure.counterexample)
    }

    /// Like [`Self::run`], but skips the tiny runs, and reports each event to `observer`.
    pub fn run_seen_by(&self, seed: u64, observer: &mut dyn Observer) -> Option<Counterexample> {
        let settings = self.with_options_of(seed);
        let failure = settings.simulate(seed, CheckScope::SafetyAndProgress, observer, &mut Tally::default())?;
        Some(failure.counterexample)
    }

    /// Like [`Self::run`], but skips the tiny runs and the progress check.
    pub(crate) fn run_for_safety(&self, seed: u64) -> Option<Counterexample> {
        let settings = self.with_options_of(seed);
        let failure = settings.simulate(seed, CheckScope::SafetyOnly, &mut (), &mut Tally::default())?;
        Some(failure.counterexample)
    }

    /// Like [`Self::run`], but also records in `tally` what the run has tested. Tiny runs aren't recorded.
    pub(crate) fn run_counted(&self, seed: u64, scope: CheckScope, tally: &mut Tally) -> Option<FailedRun> {
        let settings = self.with_options_of(seed);
        let failure = settings.simulate(seed, scope, &mut (), tally);
        if failure
            .as_ref()
            .is_some_and(|failure| failure.check == FailedCheck::Safety)
        {
            return failure;
        }

        // A safety violation in a tiny run takes precedence over a stall.
        match settings.tiny_runs(seed) {
            Some(counterexample) => Some(FailedRun {
                check: FailedCheck::Safety,
                counterexample,
            }),
            None => failure,
        }
    }

    /// Creates the checks of a run.
    pub fn checks(&self) -> RunCheck {
        RunCheck::new(self.target, &self.config).with_invariants(self.checks_invariants)
    }

    /// Whether the store has clients that can generate background traffic of plain puts and gets.
    fn may_have_traffic(&self) -> bool {
        self.config.custom.specification.is_none() && self.config.has_clients()
    }

    /// Plays the run of a seed. If it has no safety violation, goes on to look for a stall.
    fn simulate(
        &self,
        seed: u64,
        scope: CheckScope,
        observer: &mut dyn Observer,
        tally: &mut Tally,
    ) -> Option<FailedRun> {
        let mut run = RandomRun::new(self, seed, observer);
        let checks_progress = scope == CheckScope::SafetyAndProgress && self.demanded_progress().is_ok();
        match run.play(checks_progress) {
            Ok(after_faults) => {
                tally.add(&run.runner, &run.checks, &self.guarantees());
                let counterexample = self.find_stall(after_faults?, tally)?;
                Some(FailedRun {
                    check: FailedCheck::Liveness,
                    counterexample,
                })
            }
            Err(violation) => {
                let counterexample = Counterexample::new(violation, &run.runner);
                Some(FailedRun {
                    check: FailedCheck::Safety,
                    counterexample,
                })
            }
        }
    }
}

/// Returns the kinds of fault that a search injects into this store by default.
fn default_faults(config: &ClusterConfig) -> Faults {
    let mut faults = Faults::INJECTABLE;
    // Without gossip, no guarantee survives a lost disk.
    if !config.replication().gossips() {
        faults = faults.without(&[Fault::Wipe]);
    }
    if !config.has_views() {
        faults = faults.without(&[Fault::Resharding, Fault::PartialView]);
    }
    // Runs with a damaged disk shrink poorly, because removing an input moves the damage to other records. So disks are
    // only damaged when the safety rule `find-damage` is off, since no other fault shows why that rule is needed.
    if config.disks.finds_damage {
        faults = faults.without(&[Fault::FlippedBit, Fault::DamagedFile]);
    }
    if !config.testability().tolerates_early_timers {
        faults = faults.without(&[Fault::EarlyTimer]);
    }
    // Roaming bypasses the router, but only a custom router knows which servers its requests may go to.
    if config.custom.router.is_some() || !config.has_clients() {
        faults = faults.without(&[Fault::Roaming]);
    }
    faults
}

/// Returns the default number of keys, or a few more if that makes requests reach a second shard.
fn key_count(config: &ClusterConfig) -> u32 {
    const KEYS_MAX: u32 = 8;

    let default = RequestMix::default().keys;
    let shard_map = config.initial_shard_map();
    let owner = |number| shard_map.owner(&numbered_key(number));
    (default..=KEYS_MAX)
        .find(|last| owner(*last) != owner(1))
        .unwrap_or(default)
}

/// Whether random runs of this store can detect a violation of `guarantee`.
fn can_be_goal(guarantee: Guarantee, config: &ClusterConfig) -> bool {
    if !can_judge(guarantee, config) || !config.has_clients() {
        return false;
    }
    if let Some(specification) = &config.custom.specification {
        return guarantee == specification.guarantee;
    }
    if guarantee == Guarantee::SnapshotReads {
        // This needs reads of several keys, which are only sent to sharded stores.
        return config.sharding.is_some();
    }

    // A history with conditional puts is only checked for linearizability. If that check fails, the weaker
    // guarantees remain undecided.
    !config.supports(OperationKind::ConditionalPut) || !Guarantee::Linearizability.implied().contains(&guarantee)
}

/// One random run, which is checked after every event and input.
///
/// Each method that advances the run stops at the first [`Violation`], and returns it as its error.
pub struct RandomRun<'a> {
    settings: &'a RandomRuns,
    /// Short for `settings.config`.
    config: &'a ClusterConfig,
    random: RunRng,
    style: Style,
    swarm: Swarm,
    /// The workload of `settings`, adapted to the style.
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
        Self {
            settings,
            config: &settings.config,
            style,
            swarm: Swarm::draw(settings, style, &mut random),
            workload: style.workload(settings.workload, &mut random),
            damage_target: random.pick(&servers, NodeId(0)),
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

    /// Runs both phases. With `checks_progress`, returns the state between them, for [`RandomRuns::find_stall`].
    fn play(&mut self, checks_progress: bool) -> Result<Option<Runner>, Violation> {
        self.play_fault_phase()?;
        let after_faults = checks_progress.then(|| self.runner.clone());
        self.recover()?;
        Ok(after_faults)
    }

    /// Runs the fault phase.
    pub fn play_fault_phase(&mut self) -> Result<(), Violation> {
        let may_await_leader = !matches!(self.style, Style::Steady | Style::Epochs) && self.has_terms();
        if may_await_leader && !self.random.one_in(4) {
            self.await_leader()?;
        }

        match self.style {
            Style::Epochs => epochs::play(self),
            Style::Long => long::play(self),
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

    /// Returns the clients that have no pending or queued operation.
    fn idle_clients(&self) -> Vec<NodeId> {
        let world = self.runner.world();
        let mut idle = self.clients.clone();
        idle.retain(|client| world.node(*client).as_client().is_some_and(ClientNode::is_idle));
        idle
    }

    fn queued_operations(&self, client: NodeId) -> usize {
        self.runner
            .world()
            .node(client)
            .as_client()
            .map_or(0, ClientNode::waiting_count)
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
        Ok(stepped)
    }

    /// Applies an input, and checks the run.
    pub fn act(&mut self, input: Input) -> Result<(), Violation> {
        self.act_seen_by(input, &mut ())
    }

    fn act_seen_by(&mut self, input: Input, observer: &mut dyn Observer) -> Result<(), Violation> {
        let mut own_observers = (&mut self.checks, &mut *self.observer);
        // An input that does not apply now, such as a crash of a server that is down, is refused.
        let _refused = self.runner.act(input, &mut (&mut own_observers, observer));
        self.checks.after_step(&self.runner)
    }

    fn act_all(&mut self, inputs: Vec<Input>) -> Result<(), Violation> {
        inputs.into_iter().try_for_each(|input| self.act(input))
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
