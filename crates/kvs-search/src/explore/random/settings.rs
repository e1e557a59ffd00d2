//! The settings that all random runs of a store share, and the entry points that simulate and check one seed.
//!
//! A seed gets up to three tests. Its [`RandomRun`] is checked for *safety*: no guarantee or invariant may break. A
//! copy of that run is checked for *progress*: the store must not stall once the faults end. Finally, some seeds have
//! a batch of [tiny runs](super::tiny) or of runs on [slow disks](super::slow_disks), which are checked for safety.

use alloc::vec::Vec;

use kvs_process::model::{OperationKind, numbered_key};
use kvs_process::options::OptionSpec;
use kvs_process::store::{Claim, ClusterConfig, Fault, Faults, Guarantee};
use kvs_sim::check::{Violation, can_judge};
use kvs_sim::world::Observer;

use super::style::RequestMix;
use super::{RandomRun, Style, WorkLimit};
use crate::explore::{CheckTarget, Counterexample, RunCheck, Tally};

/// The minimum number of clients, unless the user has set their number. Many races need a third client.
pub const CLIENTS_MIN: u32 = 3;

/// The kinds of check that are applied to a run.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum CheckScope {
    SafetyOnly,
    /// Checks safety, and also checks that the store makes progress after the faults, if the settings ask for that.
    SafetyAndProgress,
}

/// A random run that has failed a check.
pub(crate) struct FailedRun {
    pub(crate) check: FailedCheck,
    pub(crate) counterexample: Counterexample,
}

impl FailedRun {
    fn safety(counterexample: Counterexample) -> Self {
        Self {
            check: FailedCheck::Safety,
            counterexample,
        }
    }

    fn progress(counterexample: Counterexample) -> Self {
        Self {
            check: FailedCheck::Progress,
            counterexample,
        }
    }
}

/// The kind of check that a run has failed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum FailedCheck {
    Safety,
    Progress,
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
    pub varied_options: Vec<&'static OptionSpec>,
    /// Other numbers of servers to try, besides the number in `config`. Half of the runs use a random size from this
    /// list.
    pub cluster_sizes: Vec<u32>,
    /// The limit for code that may be very slow, such as a reader's.
    pub work_limit: Option<WorkLimit>,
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
            varied_options: Vec::new(),
            cluster_sizes: Vec::new(),
            work_limit: None,
        }
    }

    /// Sets the guarantees to check.
    ///
    /// A store's own claim lists the faults that excuse a violation, but a [goal](CheckTarget::Goal) has no such list.
    /// So setting a goal disables disk wipes. If the goal is a weaker guarantee that linearizability implies, such as
    /// read-your-writes, it also keeps clients from switching servers.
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

    /// Returns the claims that the runs should test, not counting those that they imply. No fault voids a goal.
    pub(crate) fn claims(&self) -> Vec<Claim> {
        match self.target {
            CheckTarget::Claims => self.config.strongest_claims(),
            CheckTarget::Goal(goal) => vec![Claim::new(goal, &[])],
            CheckTarget::Invariants | CheckTarget::Assertions => Vec::new(),
        }
    }

    /// Returns the guarantees that are checked, not counting the weaker ones that they imply.
    pub fn guarantees(&self) -> Vec<Guarantee> {
        let mut guarantees = Vec::new();
        for Claim { guarantee, .. } in self.claims() {
            if can_judge(guarantee, &self.config) && !guarantees.contains(&guarantee) {
                guarantees.push(guarantee);
            }
        }
        guarantees
    }

    /// Returns the guarantees that go unchecked because the store claims them by default, but not with these options.
    pub fn dropped_guarantees(&self) -> Vec<Guarantee> {
        if self.target != CheckTarget::Claims {
            return Vec::new();
        }
        let has_claim = |claims: &[Claim], goal| claims.iter().any(|claim| claim.guarantee == goal);
        let by_default = self.config.store_defaults().strongest_claims();
        let current = self.config.claims();
        Self::goals(&self.config)
            .filter(|goal| has_claim(&by_default, *goal) && !has_claim(&current, *goal))
            .collect()
    }

    /// Returns the guarantees that can be the [goal](CheckTarget::Goal) of a search in this store.
    pub fn goals(config: &ClusterConfig) -> impl Iterator<Item = Guarantee> + '_ {
        Guarantee::ALL
            .into_iter()
            .filter(move |guarantee| can_be_goal(*guarantee, config))
    }

    /// Simulates the random run of this seed, and then its extra runs, such as the [tiny](Self::tiny_runs) ones.
    /// Returns the first violation.
    pub fn run(&self, seed: u64) -> Option<Counterexample> {
        let failure = self.run_counted(seed, CheckScope::SafetyAndProgress, &mut Tally::default())?;
        Some(failure.counterexample)
    }

    /// Like [`Self::run`], but skips the extra runs, and reports each event to `observer`.
    pub fn run_with_observer(&self, seed: u64, observer: &mut dyn Observer) -> Option<Counterexample> {
        let settings = self.for_seed(seed);
        let failure = settings.simulate(seed, CheckScope::SafetyAndProgress, observer, &mut Tally::default())?;
        Some(failure.counterexample)
    }

    /// Like [`Self::run`], but skips the extra runs and the progress check. Counts the run in `tally` unless it fails.
    pub fn run_for_safety(&self, seed: u64, tally: &mut Tally) -> Option<Counterexample> {
        let settings = self.for_seed(seed);
        let failure = settings.simulate(seed, CheckScope::SafetyOnly, &mut (), tally)?;
        Some(failure.counterexample)
    }

    /// Like [`Self::run`], but also records in `tally` what the run has tested. Extra runs aren't recorded.
    pub(crate) fn run_counted(&self, seed: u64, scope: CheckScope, tally: &mut Tally) -> Option<FailedRun> {
        let settings = self.for_seed(seed);
        let failure = settings.simulate(seed, scope, &mut (), tally);
        if failure
            .as_ref()
            .is_some_and(|failure| failure.check == FailedCheck::Safety)
        {
            return failure;
        }

        // A safety violation in an extra run takes precedence over a stall.
        match settings.tiny_runs(seed).or_else(|| settings.runs_on_slow_disks(seed)) {
            Some(found) if !WorkLimit::has_caused(&found.violation) => Some(FailedRun::safety(found)),
            _ => failure,
        }
    }

    /// Creates the checks of a run.
    pub fn checks(&self) -> RunCheck {
        RunCheck::new(self.target, &self.config).with_invariants(self.checks_invariants)
    }

    /// Whether the store has clients that can generate background traffic of plain puts and gets.
    pub(super) fn may_have_traffic(&self) -> bool {
        self.config.custom.specification.is_none() && self.config.has_clients()
    }

    /// Simulates the run for `seed`. If the run has no safety violation, and `scope` asks for it, also checks that the
    /// store still makes progress.
    fn simulate(
        &self,
        seed: u64,
        scope: CheckScope,
        observer: &mut dyn Observer,
        tally: &mut Tally,
    ) -> Option<FailedRun> {
        let mut run = RandomRun::new(self, seed, observer);
        match self.play(&mut run, scope, tally) {
            Ok(stall) => stall.map(FailedRun::progress),
            Err(violation) if WorkLimit::has_caused(&violation) => {
                tally.cut_short += 1;
                None
            }
            Err(violation) => Some(FailedRun::safety(Counterexample::new(violation, &run.runner))),
        }
    }

    /// Runs the fault phase and the recovery phase. Returns `Err` for a safety violation, `Ok(Some(_))` if the store
    /// stops making progress, and `Ok(None)` if the run passes.
    fn play(
        &self,
        run: &mut RandomRun<'_>,
        scope: CheckScope,
        tally: &mut Tally,
    ) -> Result<Option<Counterexample>, Violation> {
        let checks_progress = scope == CheckScope::SafetyAndProgress && self.demanded_progress().is_ok();
        run.play_fault_phase()?;
        // Copy the run for the progress check now. That check leaves some servers down, but `recover` is about to
        // restart them all.
        let after_faults = checks_progress.then(|| run.runner.clone());
        run.recover()?;

        tally.add(&run.runner, &run.checks, &self.guarantees());
        Ok(after_faults.and_then(|runner| self.find_stall(runner, tally)))
    }
}

/// Returns the kinds of fault that a search injects into this store by default.
fn default_faults(config: &ClusterConfig) -> Faults {
    let mut faults = Faults::INJECTABLE;
    // Only wipe disks in stores that gossip. In other stores, no guarantee survives a lost disk.
    if !config.replication().gossips() {
        faults = faults.without(&[Fault::Wipe]);
    }
    if !config.has_views() {
        faults = faults.without(&[Fault::Resharding, Fault::PartialView]);
    }
    // Only damage disks if the safety rule `find-damage` is off, since no other fault shows why that rule is needed.
    // Otherwise we avoid it, because such runs shrink poorly: removing an input moves the damage to other records.
    if config.disks.finds_damage {
        faults = faults.without(&[Fault::FlippedBit, Fault::DamagedFile]);
    }
    if !config.testability().tolerates_early_timers {
        faults = faults.without(&[Fault::EarlyTimer]);
    }
    // A roaming client sends requests to arbitrary servers, bypassing its router. That is not safe with a custom
    // router, because only that router knows which servers can take a request.
    if config.custom.router.is_some() || !config.has_clients() {
        faults = faults.without(&[Fault::Roaming]);
    }
    faults
}

/// Returns how many keys the requests use. This is the default number, unless all those keys are in one shard and a few
/// more keys would reach a second shard.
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
