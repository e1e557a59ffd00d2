//! Random runs in two phases. During the first, faults occur and no guarantee may break. Then all faults end, and the
//! store must recover. Some seeds also have a batch of [`tiny`] runs.
//!
//! Seeds take turns among a few styles (`style`). Most styles make one move after the other. `epochs` follows the
//! servers' statuses, and strikes one leader after the other. `rounds` needs no status, and decides which servers each
//! broadcast reaches. `outage` lets a fault outlast the timers. In any style, a run has only some kinds of fault and of
//! request (`swarm`), and may have other options (`varied`). All that a seed does follows from that seed alone.

mod ambush;
mod draw;
mod epochs;
mod last_step;
mod leaders;
mod long;
mod opening;
mod outage;
mod recovery;
mod rounds;
mod sequences;
mod style;
mod swarm;
mod tiny;
mod varied;

use alloc::vec::Vec;

use kvs_process::message::Traffic;
use kvs_process::model::{OperationKind, numbered_key};
use kvs_process::options::OptionSpec;
use kvs_process::process::NodeId;
use kvs_process::store::{ClusterConfig, Fault, Faults, Guarantee};
use kvs_process::time::{Span, Time};

pub(super) use self::draw::{Random, reads_several_keys};
pub(super) use self::leaders::Leader;
pub(super) use self::recovery::{releases, reliable_links, repairs_of};
pub use self::style::Style;
use self::swarm::Swarm;
use super::{CheckTarget, Counterexample, RunCheck, Tally};
use crate::check::{Violation, can_judge};
use crate::world::Observer;
use crate::{Fate, Input, Pattern, Recording, Runner};

/// The requests of a random run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RequestMix {
    /// The minimum number of steps in the fault phase, each with at most one request or fault. A run has fewer than
    /// twice as many.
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
        Self { moves: 40, keys: 2, reads_percent: 40, deletes_percent: 10 }
    }
}

/// Returns the usual number of keys, or a few more if it takes those to reach a second shard.
fn keys_for(config: &ClusterConfig) -> u32 {
    const KEYS_MAX: u32 = 8;
    let (usual, map) = (RequestMix::default().keys, config.first_map());
    let owner = |number| map.owner(&numbered_key(number));
    (usual..=KEYS_MAX).find(|last| owner(*last) != owner(1)).unwrap_or(usual)
}

/// The check during which a run has failed.
pub(crate) enum Phase {
    Safety,
    Liveness,
}

/// The random runs of one store: each seed gives one. A [`Search`](crate::search::Search) tries many of them.
#[derive(Clone, Debug)]
pub struct RandomRuns {
    /// The configuration under test.
    pub config: ClusterConfig,
    /// The requests.
    pub workload: RequestMix,
    /// The kinds of fault that may occur. Each run draws its own subset.
    pub faults: Faults,
    /// The style of all runs. None to let the seeds take turns among those that fit the store.
    pub style: Option<Style>,
    /// The guarantees to check.
    pub target: CheckTarget,
    /// Whether internal invariants are checked as well, or only the guarantees to clients.
    pub watches_inside: bool,
    /// Whether the store must make progress after the faults, if it says what it survives.
    pub checks_progress: bool,
    /// The options that have other values in some runs: see [`Self::varying_all_but`].
    pub varied: Vec<&'static OptionSpec>,
    /// Other numbers of servers. Together, they get half of the runs.
    pub sizes: Vec<u32>,
}

impl RandomRuns {
    /// Creates the runs with the default requests and every kind of fault that applies.
    pub fn new(config: ClusterConfig) -> Self {
        let mut faults = Faults::INJECTABLE;
        // Without gossip, no guarantee survives a lost disk.
        if !config.replication().gossips() {
            faults = faults.without(&[Fault::Wipe]);
        }
        if !config.has_views() {
            faults = faults.without(&[Fault::Resharding, Fault::PartialView]);
        }
        // A run with a damaged disk can hardly be shrunk: if an input is left out, the damage hits other records. But
        // only such a run can show what this rule is for.
        if config.disks.finds_damage {
            faults = faults.without(&[Fault::FlippedBit, Fault::DamagedFile]);
        }
        if !config.testability().tolerates_early_timers {
            faults = faults.without(&[Fault::EarlyTimer]);
        }
        // Only a user's router knows which servers a request may go to.
        if config.custom.router.is_some() || !config.has_clients() {
            faults = faults.without(&[Fault::Roaming]);
        }
        let deletes_percent = if config.takes(OperationKind::Delete) { 25 } else { 0 };
        let workload = RequestMix { keys: keys_for(&config), deletes_percent, ..RequestMix::default() };
        Self {
            config,
            workload,
            faults,
            style: None,
            target: CheckTarget::Claims,
            watches_inside: true,
            checks_progress: true,
            varied: Vec::new(),
            sizes: Vec::new(),
        }
    }

    /// Sets the guarantees to check. A claim says which faults end it, and a goal doesn't. So with a goal, no disk is
    /// lost, and clients keep to their routers if it is about their sessions.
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

    /// Returns the guarantees that are checked, without those that follow from them.
    pub fn guarantees(&self) -> Vec<Guarantee> {
        match self.target {
            CheckTarget::Claims => {
                let claimed = self.config.own_claims().into_iter().map(|claim| claim.guarantee);
                claimed.filter(|guarantee| can_judge(*guarantee, &self.config)).collect()
            }
            CheckTarget::Goal(goal) => vec![goal],
            CheckTarget::Invariants | CheckTarget::Assertions => Vec::new(),
        }
    }

    /// Returns the guarantees of a store that a search can be told to break.
    pub fn goals(config: &ClusterConfig) -> impl Iterator<Item = Guarantee> + '_ {
        let can_be_found = move |guarantee: Guarantee| match guarantee {
            _ if !config.has_clients() => false,
            _ if let Some(specification) = &config.custom.specification => guarantee == specification.guarantee,
            // It needs reads of several keys, which only sharded stores get.
            Guarantee::SnapshotReads => config.sharding.is_some(),
            // Versions are only checked for linearizability. If it is broken, what it implies is undecided.
            _ => {
                !config.takes(OperationKind::ConditionalPut)
                    || !Guarantee::Linearizability.implied().contains(&guarantee)
            }
        };
        Guarantee::ALL.into_iter().filter(move |guarantee| can_judge(*guarantee, config) && can_be_found(*guarantee))
    }

    /// Simulates the random run of this seed, and then its [tiny runs](Self::tiny_runs). Returns the first violation.
    pub fn run(&self, seed: u64) -> Option<Counterexample> {
        self.run_counted(seed, true, &mut Tally::default()).map(|(_, found)| found)
    }

    /// Like [`Self::run`] without the tiny runs, and with an observer.
    pub fn run_seen_by(&self, seed: u64, observer: &mut dyn Observer) -> Option<Counterexample> {
        self.with_options_of(seed).simulate(seed, true, observer, &mut Tally::default()).map(|(_, found)| found)
    }

    /// Like [`Self::run`] without the tiny runs and the check of progress.
    pub(crate) fn run_for_safety(&self, seed: u64) -> Option<Counterexample> {
        self.with_options_of(seed).simulate(seed, false, &mut (), &mut Tally::default()).map(|(_, found)| found)
    }

    /// Like [`Self::run`], and adds the random run to a tally. Tiny runs don't count.
    pub(crate) fn run_counted(
        &self,
        seed: u64,
        checks_progress: bool,
        tally: &mut Tally,
    ) -> Option<(Phase, Counterexample)> {
        let hunt = self.with_options_of(seed);
        match hunt.simulate(seed, checks_progress, &mut (), tally) {
            found @ Some((Phase::Safety, _)) => found,
            stall => hunt.tiny_runs(seed).map(|found| (Phase::Safety, found)).or(stall),
        }
    }

    /// Creates the checks of a run.
    pub fn checks(&self) -> RunCheck {
        RunCheck::of(self.target, &self.config, self.watches_inside)
    }

    /// Whether clients can send random puts and gets by themselves.
    fn may_have_traffic(&self) -> bool {
        self.config.custom.specification.is_none() && self.config.has_clients()
    }

    fn simulate(
        &self,
        seed: u64,
        checks_progress: bool,
        observer: &mut dyn Observer,
        tally: &mut Tally,
    ) -> Option<(Phase, Counterexample)> {
        let mut run = RandomRun::new(self, seed, observer);
        match run.play(checks_progress && self.demanded_progress().is_ok()) {
            Ok(after_faults) => {
                tally.add(&run.runner, &run.watch, &self.guarantees());
                Some((Phase::Liveness, self.find_stall(after_faults?, tally)?))
            }
            Err(violation) => Some((Phase::Safety, Counterexample::new(violation, &run.runner))),
        }
    }
}

/// One random run.
pub struct RandomRun<'a> {
    /// The search that the run belongs to.
    hunt: &'a RandomRuns,
    /// The source of the run's choices.
    random: Random,
    style: Style,
    swarm: Swarm,
    workload: RequestMix,
    runner: Runner,
    watch: RunCheck,
    observer: &'a mut dyn Observer,
    servers: Vec<NodeId>,
    clients: Vec<NodeId>,
    values: u32,
    /// The server whose disk can be damaged. The guarantees hold for a minority of them.
    damaged: NodeId,
    /// The patterns of messages that are held. The phase without faults releases them.
    delayed: Vec<Pattern>,
    /// Whether a view was announced to some servers only.
    is_partly_announced: bool,
}

impl<'a> RandomRun<'a> {
    /// Starts the run of a seed.
    pub fn new(hunt: &'a RandomRuns, seed: u64, observer: &'a mut dyn Observer) -> Self {
        let mut random = Random::new(seed);
        let recording = Recording::new(hunt.config.clone(), seed);
        let mut watch = hunt.checks();
        let runner = Runner::new(recording, &mut (&mut watch, &mut *observer));
        let style = Style::of(hunt, seed, &runner);
        let servers: Vec<_> = hunt.config.server_ids().collect();
        Self {
            hunt,
            style,
            swarm: Swarm::draw(hunt, style, &mut random),
            workload: style.workload(hunt.workload, &mut random),
            damaged: random.pick(&servers, NodeId(0)),
            random,
            runner,
            watch,
            observer,
            servers,
            clients: hunt.config.client_ids().collect(),
            values: 0,
            delayed: Vec::new(),
            is_partly_announced: false,
        }
    }

    /// The run so far.
    pub fn runner(&self) -> &Runner {
        &self.runner
    }

    /// The checks.
    pub fn watch(&self) -> &RunCheck {
        &self.watch
    }

    fn now(&self) -> Time {
        self.runner.now()
    }

    /// Executes the next event, and checks the run. Returns false if there is none.
    pub fn step(&mut self) -> Result<bool, Violation> {
        self.step_seen_by(&mut ())
    }

    fn step_seen_by(&mut self, observer: &mut dyn Observer) -> Result<bool, Violation> {
        let mut usual = (&mut self.watch, &mut *self.observer);
        let stepped = self.runner.step(&mut (&mut usual, observer));
        self.watch.after_step(&self.runner)?;
        Ok(stepped)
    }

    /// Applies an input, and checks the run.
    pub fn act(&mut self, input: Input) -> Result<(), Violation> {
        self.act_seen_by(input, &mut ())
    }

    fn act_seen_by(&mut self, input: Input, observer: &mut dyn Observer) -> Result<(), Violation> {
        let mut usual = (&mut self.watch, &mut *self.observer);
        // An input that does not apply now, such as a crash of a server that is down, is refused.
        let _refused = self.runner.act(input, &mut (&mut usual, observer));
        self.watch.after_step(&self.runner)
    }

    /// Runs until the condition holds, but no longer than `limit`. The condition can use what the observer has found.
    fn run_until<O: Observer>(
        &mut self,
        limit: Span,
        observer: &mut O,
        is_done: impl Fn(&Runner, &O) -> bool,
    ) -> Result<(), Violation> {
        let until = self.now() + limit;
        while !is_done(&self.runner, observer) {
            if !self.runner.has_step_by(until) {
                self.runner.advance_to(until, &mut (&mut self.watch, &mut *self.observer));
                break;
            }
            self.step_seen_by(observer)?;
        }
        Ok(())
    }

    /// Draws worse options for all links, if this run has that kind of fault.
    fn disturb_links(&mut self) -> Result<(), Violation> {
        if !self.swarm.faults.contains(Fault::BadLinks) {
            return Ok(());
        }
        let links = self.draw_links();
        self.act(Input::LinksEverywhere(links))
    }

    /// Runs both phases. With `checks_progress`, returns the state between them, for [`RandomRuns::find_stall`].
    fn play(&mut self, checks_progress: bool) -> Result<Option<Runner>, Violation> {
        self.faults()?;
        let after_faults = checks_progress.then(|| self.runner.clone());
        self.recover()?;
        Ok(after_faults)
    }

    /// Runs the fault phase.
    pub fn faults(&mut self) -> Result<(), Violation> {
        if self.style == Style::Epochs {
            return epochs::play(self);
        }
        if self.style != Style::Steady && self.shows_terms() && !self.random.one_in(4) {
            self.await_leader()?;
        }
        match self.style {
            Style::Long => return long::play(self),
            Style::Outage => return outage::play(self),
            Style::Rounds => return rounds::play(self),
            _ => {}
        }
        if self.style.has_opening() && self.swarm.allowed.contains(Fault::Crash) {
            opening::play(self)?;
        }
        self.disturb_links()?;
        if self.style == Style::Steady && self.random.one_in(3) && self.hunt.may_have_traffic() {
            let every = Span::from_ms(u64::from(self.random.pick(&[20_u32, 100, 400], 100)));
            let RequestMix { keys, reads_percent, .. } = self.workload;
            self.act(Input::Traffic(Some(Traffic { every, keys: keys.clamp(1, Traffic::KEYS_MAX), reads_percent })))?;
        }
        self.make_moves()
    }

    /// Makes one request or fault after the other, with a few events between them.
    fn make_moves(&mut self) -> Result<(), Violation> {
        let (moves, is_steady) = (self.workload.moves, self.style == Style::Steady);
        // A protocol may send few messages or many. With too many events between moves, none would overlap.
        let pace = if is_steady { 12 } else { self.random.pick(&[3, 3, 6, 12, 24], 12) };
        for _ in 0..moves + self.random.below(moves.max(1)) {
            for _ in 0..self.random.below(pace) {
                if !self.step()? {
                    break;
                }
            }
            if let Some(inputs) = self.draw_sequence() {
                inputs.into_iter().try_for_each(|input| self.act(input))?;
                continue;
            }
            match self.draw() {
                // A copy that arrives right after the original is mostly harmless. So one of the two is held back.
                Some(Input::Message { id, fate: Fate::Duplicate }) if !is_steady => {
                    self.act(Input::Message { id, fate: Fate::Duplicate })?;
                    if self.random.one_in(2) {
                        self.act(Input::Message { id, fate: Fate::Hold })?;
                    }
                }
                // Most mistakes in recovery show only if the server is soon back.
                Some(Input::Crash(server)) if !is_steady && self.random.one_in(2) => {
                    self.act(Input::Crash(server))?;
                    self.act(Input::Restart(server))?;
                }
                Some(input) => self.act(input)?,
                None => {}
            }
        }
        Ok(())
    }
}
