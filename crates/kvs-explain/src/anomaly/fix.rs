//! Finds what prevents an anomaly: changes to the store's options, or else another store.
//!
//! A change *avoids* the anomaly if that doesn't recur in replays of the run with several seeds. That may be luck, so
//! it only *prevents* the anomaly if the changed store also claims the broken guarantee under the faults of the run,
//! and passes a search through random runs.
//!
//! If no change prevents the anomaly, the result may be a *correction* that avoids it: a new value for an option that
//! the run had changed from its default.

use alloc::string::ToString;
use alloc::vec::Vec;

use kvs_process::options::OptionSpec;
use kvs_process::store::{ClusterConfig, CustomParts, Guarantee, Store};
use kvs_sim::check::{AnomalyKind, CheckedRun};
use kvs_sim::edit::ScriptStep;
use kvs_sim::{Input, Pattern, Sim};

use super::experiments::{Experimenter, Randomness, RunVariant, SEEDS};
use super::options::{
    SuspectOption, alternatives, harmless_resets, is_count, majority_quorums, safety_resets, suspect_options,
    with_changes, with_option,
};
use super::{Experiment, ExperimentResult, Fix, FixKind, FixSearch, OptionChange, faults_ending_claim};

/// Why a store may have had an anomaly.
struct Diagnosis {
    /// The options that the run has moved away from their defaults in a way that may weaken the store.
    suspects: Vec<SuspectOption>,
    /// The options in `suspects` that are blamed for the anomaly. In a small run, these are the ones whose reset makes
    /// the anomaly disappear.
    faulty: Vec<&'static OptionSpec>,
    /// Whether a store with stronger guarantees is needed: this store doesn't promise the broken guarantee under the
    /// run's faults, and no option was shown to be at fault.
    needs_stronger_store: bool,
}

/// A change of an option that may prevent the anomaly.
struct ProposedChange {
    change: OptionChange,
    is_correction: bool,
}

/// Returns the first change that prevents the anomaly, or else the first correction that avoids it.
pub(super) fn find(mut experimenter: Experimenter<'_>, search: FixSearch) -> Option<Fix> {
    let config = experimenter.config();
    if !is_built_in(config) {
        return None;
    }
    // Give up if the anomaly doesn't recur even on the unchanged store, because then every change would look like a
    // fix.
    if experimenter.is_small && !experimenter.recurs(config) {
        return None;
    }

    let run = experimenter.original.run.checked_run();
    let diagnosis = Diagnosis::by_experiment(&mut experimenter, &run);
    let mut tester = FixTester {
        experimenter,
        run,
        search,
    };
    if let Some(fix) = tester.find_options(&diagnosis) {
        return Some(fix);
    }
    if diagnosis.needs_stronger_store
        && let Some(fix) = tester.find_other_store()
    {
        return Some(fix);
    }
    tester.find_correction(&diagnosis)
}

impl Diagnosis {
    fn by_experiment(experimenter: &mut Experimenter<'_>, run: &CheckedRun<'_>) -> Self {
        let guarantee = experimenter.anomaly.guarantee;
        let suspects = suspect_options(run.config, guarantee);

        // Reset the suspect options to their defaults, one at a time. If the anomaly still recurs, the option isn't to
        // blame and stays reset. Otherwise, it is faulty. A long run is too expensive to replay that often, so all its
        // suspects count as faulty.
        let mut config = run.config.clone();
        let mut faulty = Vec::new();
        for &SuspectOption { option, default } in suspects.iter().rev() {
            // Resetting another option may have removed this one.
            let Some(reset) = with_option(&config, option, default) else {
                continue;
            };
            if experimenter.is_small && experimenter.recurs(&reset) {
                config = reset;
            } else {
                faulty.push(option);
            }
        }

        // If an option is known to be at fault, don't suggest a stronger store, because that would distract from the
        // real cause.
        let is_cause_known = experimenter.is_small && !faulty.is_empty();
        let needs_stronger_store = !guarantees(run, run.config, guarantee) && !is_cause_known;
        Self {
            suspects,
            faulty,
            needs_stronger_store,
        }
    }

    /// Returns the option changes to try. Changes to the options that are blamed for the anomaly come first.
    fn proposals(&self, config: &ClusterConfig) -> Vec<ProposedChange> {
        let should_vary_counts = self.needs_stronger_store || self.faulty.iter().any(|option| is_count(option));
        let mut proposals = Vec::new();
        for &SuspectOption { option, default } in &self.suspects {
            let correction = |value| ProposedChange {
                change: OptionChange { option, value },
                is_correction: true,
            };
            if is_count(option) && should_vary_counts {
                // Try larger values as well as the default, because numeric options depend on each other. For example,
                // the default read quorum may be too small for the chosen write quorum, and raising either of them can
                // help.
                let current = config.option(option.name);
                let larger = alternatives(option)
                    .into_iter()
                    .skip_while(|value| Some(*value) != current);
                proposals.extend(larger.map(correction));
                proposals.push(correction(default));
            } else if self.is_faulty(option) {
                proposals.push(correction(default));
            }
        }
        proposals.sort_by_key(|proposal| !self.is_faulty(proposal.change.option));

        if self.needs_stronger_store {
            for (option, _) in config.options().filter(|(option, _)| !is_count(option)) {
                for value in alternatives(option) {
                    proposals.push(ProposedChange {
                        change: OptionChange { option, value },
                        is_correction: false,
                    });
                }
            }
        }
        proposals.retain(|ProposedChange { change, .. }| config.option(change.option.name) != Some(change.value));
        proposals
    }

    /// Returns the sets of changes that may prevent the anomaly, the most promising first.
    ///
    /// Each set turns all safety rules back on, because a short search can't show that a store is safe without one.
    /// The later sets also reset the other suspects, and the last one makes the quorums overlap.
    fn change_sets(&self, config: &ClusterConfig) -> Vec<Vec<OptionChange>> {
        let mut sets = Vec::new();
        for resets in [safety_resets(config), harmless_resets(config)] {
            for ProposedChange { change, .. } in self.proposals(config) {
                let mut set = resets.clone();
                if !set.contains(&change) {
                    set.retain(|reset| reset.option.name != change.option.name);
                    set.insert(0, change);
                }
                if !sets.contains(&set) {
                    sets.push(set);
                }
            }
        }

        let quorums = majority_quorums(config);
        if !quorums.is_empty() {
            sets.push([quorums, safety_resets(config)].concat());
        }
        sets
    }

    fn is_faulty(&self, option: &OptionSpec) -> bool {
        self.faulty.iter().any(|faulty| faulty.name == option.name)
    }
}

/// Tests changes to the store of a run, by replays and by searches.
struct FixTester<'a> {
    experimenter: Experimenter<'a>,
    /// The original run.
    run: CheckedRun<'a>,
    search: FixSearch,
}

/// The evidence that a changed store prevents the anomaly.
struct Prevention {
    experiment: Experiment,
    runs_passed: u32,
}

impl FixTester<'_> {
    /// Finds changes of options that together prevent the anomaly.
    fn find_options(&mut self, diagnosis: &Diagnosis) -> Option<Fix> {
        for changes in diagnosis.change_sets(self.run.config) {
            if let Some(prevention) = self.test_options(&changes) {
                let change = self.separate_precautions(changes);
                return Some(self.fix(change, prevention.experiment, Some(prevention.runs_passed)));
            }
        }
        None
    }

    /// Leaves out one change after the other, to see which of them the tests can do without.
    fn separate_precautions(&mut self, changes: Vec<OptionChange>) -> FixKind {
        let mut needed = changes.clone();
        let mut precautions = Vec::new();
        // Quorums that just fail to overlap can pass a short search.
        let quorums = majority_quorums(self.run.config);
        for change in changes.into_iter().filter(|change| !quorums.contains(change)) {
            let mut others = needed.clone();
            others.retain(|other| *other != change);
            if !others.is_empty() && self.test_options(&others).is_some() {
                needed = others;
                precautions.push(change);
            }
        }
        FixKind::Options { needed, precautions }
    }

    /// Finds a correction that avoids the anomaly in this run. Prefers one that gains a guarantee.
    fn find_correction(&mut self, diagnosis: &Diagnosis) -> Option<Fix> {
        // A long run is replayed only once, which shows too little.
        if !self.experimenter.is_small {
            return None;
        }

        let mut preferred = Vec::new();
        let mut fallbacks = Vec::new();
        let proposals = diagnosis.proposals(self.run.config);
        for &ProposedChange { change, .. } in proposals.iter().filter(|proposal| proposal.is_correction) {
            let Some(changed) = with_changes(self.run.config, &[change]) else {
                continue;
            };
            if guarantees_more(&self.run, &changed) {
                preferred.push((change, changed));
            } else if !is_count(change.option) {
                fallbacks.push((change, changed));
            }
        }

        preferred.into_iter().chain(fallbacks).find_map(|(change, changed)| {
            let experiment = replay_change(&mut self.experimenter, &RunVariant::with_all_steps(&changed))?;
            let change = FixKind::Options {
                needed: vec![change],
                precautions: Vec::new(),
            };
            Some(self.fix(change, experiment, None))
        })
    }

    /// Tests whether a [comparable store](comparable_store) prevents the anomaly.
    fn find_other_store(&mut self) -> Option<Fix> {
        let other = comparable_store(self.run.config)?;

        // The replay may skip faults that make no sense for the other store, but it must have all the requests.
        let sim = Sim::new(&other, 0, &mut ());
        let mut skipped = Vec::new();
        let mut left_out = 0;
        let steps = self.experimenter.steps.iter().enumerate();
        for (index, step) in steps.filter(|(_, step)| !is_portable(step, &sim)) {
            if step.input.makes_requests() {
                return None;
            }
            skipped.push(index);
            if step.input.fault().is_some() || matches!(step.input, Input::View { .. }) {
                left_out += 1;
            }
        }

        let prevention = self.test(&RunVariant {
            config: &other,
            skipped_steps: &skipped,
        })?;
        let change = FixKind::Store {
            store: *other.info(),
            left_out,
        };
        Some(self.fix(change, prevention.experiment, Some(prevention.runs_passed)))
    }

    fn test_options(&mut self, changes: &[OptionChange]) -> Option<Prevention> {
        let changed = with_changes(self.run.config, changes)?;
        self.test(&RunVariant::with_all_steps(&changed))
    }

    /// Tests whether a changed store prevents the anomaly. The cheapest test comes first.
    fn test(&mut self, variant: &RunVariant<'_>) -> Option<Prevention> {
        if !guarantees(&self.run, variant.config, self.experimenter.anomaly.guarantee) {
            return None;
        }
        let experiment = replay_change(&mut self.experimenter, variant)?;
        let original = self.experimenter.original.run.runner.recording();
        let runs_passed = (self.search)(variant.config, original)?;
        Some(Prevention {
            experiment,
            runs_passed,
        })
    }

    fn fix(&self, change: FixKind, experiment: Experiment, runs_passed: Option<u32>) -> Fix {
        let guarantee = self.experimenter.anomaly.guarantee;
        Fix {
            claim_ended_by: faults_ending_claim(&self.run, &experiment.recording.config, guarantee),
            change,
            experiment,
            runs_passed,
        }
    }
}

/// Replays a variant of the run with several seeds. If none of the replays has the anomaly, returns the one with the
/// original seed, to be shown to the user.
fn replay_change(experimenter: &mut Experimenter<'_>, variant: &RunVariant<'_>) -> Option<Experiment> {
    let anomaly = experimenter.anomaly;
    // Replay a long run with only one seed, because the event budget isn't enough for many replays.
    let seeds = if experimenter.is_small { SEEDS } else { 1 };

    let mut shown = None;
    for seed_offset in 0..seeds {
        let replay = experimenter.replay(variant, Randomness::SeedOffset(seed_offset));
        let result = experimenter.compare(&replay);
        if experimenter.is_exhausted || result == ExperimentResult::Recurs {
            return None;
        }

        // The original anomaly is gone, but the replay may have a different wrong answer. If so, reject the change in
        // two cases: the changed store claims the guarantee under these faults, or this is the replay that the user
        // will see.
        let is_shown = seed_offset == 0;
        let must_keep_guarantee = anomaly.kind == AnomalyKind::WrongAnswer
            && (is_shown || guarantees(&replay.checked_run(), variant.config, anomaly.guarantee));
        if must_keep_guarantee && experimenter.breaks_guarantee(&replay) {
            return None;
        }
        if is_shown {
            shown = Some(Experiment {
                at: replay.world().now(),
                recording: replay.runner.finish().0,
                result,
            });
        }
    }
    shown
}

/// Whether the store with this `config` claims a guarantee even under the faults of `run`.
fn guarantees(run: &CheckedRun<'_>, config: &ClusterConfig, guarantee: Guarantee) -> bool {
    faults_ending_claim(run, config, guarantee).is_some_and(|faults| faults.is_empty())
}

/// Whether the `changed` store has a guarantee that the store of `run` lacks.
fn guarantees_more(run: &CheckedRun<'_>, changed: &ClusterConfig) -> bool {
    changed
        .claims()
        .iter()
        .any(|claim| guarantees(run, changed, claim.guarantee) && !guarantees(run, run.config, claim.guarantee))
}

/// Picks a recommended store, and gives it the same nodes, links, disks and load as `config`, so that each replayed
/// fault hits the same node. Returns `None` if no store is suitable.
fn comparable_store(config: &ClusterConfig) -> Option<ClusterConfig> {
    let mut recommended = config.store.as_ref()?.recommended().iter().map(Store::config);
    let defaults = recommended.find(|other| other.sharding.is_some() == config.sharding.is_some())?;

    let ClusterConfig {
        clients,
        links,
        disks,
        load,
        ..
    } = *config;
    let names = config.names.clone();
    let mut other = ClusterConfig {
        clients,
        links,
        disks,
        load,
        names,
        ..defaults
    };
    for size in ["shards", "spares", "replicas"] {
        if let Some(value) = config.option(size)
            && other.option(size).is_some()
        {
            other.set(size, &value.to_string()).ok()?;
        }
    }

    let is_comparable = other.servers == config.servers && other.workload() == config.workload();
    (is_comparable && !config.acts_as_one_copy() && other.validate().is_ok()).then_some(other)
}

/// Whether the input in `step` can be replayed on the store `other` with the same meaning. For example, firing one of
/// the original protocol's timers can't.
fn is_portable(step: &ScriptStep, other: &Sim) -> bool {
    let applies_to_any_store =
        |pattern: &Pattern| matches!(pattern.kind.as_deref(), None | Some("Request" | "Response"));
    match &step.input {
        Input::Hold(pattern) | Input::Release(pattern) | Input::DropNext(pattern) => applies_to_any_store(pattern),
        Input::Message { .. } => step
            .message
            .as_ref()
            .is_some_and(|message| applies_to_any_store(&message.pattern)),
        Input::Fire { .. } | Input::FlipBit { .. } | Input::DamageFile { .. } | Input::View { .. } => false,
        input => other.check(input).is_ok(),
    }
}

/// Whether a store has no custom parts, so that its options fully describe its behavior.
fn is_built_in(config: &ClusterConfig) -> bool {
    let CustomParts {
        has_own_storage,
        router,
        specification,
        ..
    } = &config.custom;
    !has_own_storage && specification.is_none() && router.is_none()
}
