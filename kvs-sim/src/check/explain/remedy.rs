//! Finds what prevents an anomaly: one of the store's own options, or else another store.
//!
//! A change counts only if the anomaly recurs there with none of several seeds, and if the changed store guarantees
//! what broke, under the faults of the run. To correct a changed option, the replays are enough, but a value
//! with which the store guarantees more comes first.

use alloc::string::ToString;
use alloc::vec::Vec;

use kvs_process::options::{OptionKind, OptionSpec, OptionValue};
use kvs_process::store::{ClaimChange, ClusterConfig, CustomParts, Guarantee, Store};

use super::experiments::{Lab, SEEDS};
use super::{Experiment, ExperimentResult, Fix, FixKind, claim};
use crate::check::{AnomalyKind, CheckedRun};
use crate::edit::Step;
use crate::{Input, Pattern, Sim};

/// The most values of a number that are tried. That is enough for each size of a quorum.
const COUNTS_MAX: usize = 10;

/// An option with a value.
type Setting = (&'static OptionSpec, OptionValue);

/// Returns the first change that prevents the anomaly.
pub(super) fn find(lab: &mut Lab<'_>) -> Option<Fix> {
    let (store, guarantee, run) = (lab.config(), lab.anomaly.guarantee, &lab.record.run.run());
    // If not even an unchanged replay has the anomaly, a changed one shows nothing.
    if !is_built_in(store) || (lab.is_small && !lab.recurs(store)) {
        return None;
    }
    let defaults = changed_options(store, guarantee);
    let faulty = faulty_options(lab, &defaults);
    // Beside an option that is at fault, other advice would point away from it.
    let needs_more = !keeps(run, store, guarantee) && (faulty.is_empty() || !lab.is_small);
    let mut candidates = Vec::new();
    for (option, value, is_correction) in changes(store, &defaults, &faulty, needs_more) {
        let Some(changed) = with_option(store, option, value).filter(|it| it != store) else { continue };
        // A store keeps its claims if safety rules are off. In a long run, one replay can't tell which is at fault.
        let is_guaranteed = keeps(run, &changed, guarantee) && (lab.is_small || faulty.len() < 2);
        let is_correction = is_correction && lab.is_small;
        let is_better = is_guaranteed || (is_correction && guarantees_more(run, store, &changed));
        if is_better || (is_correction && !is_count(option)) {
            candidates.push((is_better, FixKind::Option(option, value), changed));
        }
    }
    candidates.sort_by_key(|(is_better, ..)| !is_better);
    for (_, change, changed) in candidates {
        if let Some(experiment) = attempt(lab, &changed, &[]) {
            return Some(Fix { change, experiment, claim: claim(run, &changed, guarantee) });
        }
    }
    let other = counterpart(store).filter(|other| needs_more && keeps(run, other, guarantee))?;
    let sim = Sim::new(&other, 0, &mut ());
    let (mut skipped, mut left_out) = (Vec::new(), 0);
    for (index, step) in lab.steps.iter().enumerate().filter(|(_, step)| !is_portable(step, &sim)) {
        if step.input.makes_requests() {
            return None;
        }
        skipped.push(index);
        left_out += usize::from(step.input.fault().is_some() || matches!(step.input, Input::View { .. }));
    }
    let experiment = attempt(lab, &other, &skipped)?;
    Some(Fix {
        change: FixKind::Store { store: *other.info(), left_out },
        experiment,
        claim: claim(run, &other, guarantee),
    })
}

/// Whether a store gives a guarantee under the faults of a run.
fn keeps(run: &CheckedRun<'_>, config: &ClusterConfig, guarantee: Guarantee) -> bool {
    claim(run, config, guarantee).is_some_and(|ended_by| ended_by.is_empty())
}

fn guarantees_more(run: &CheckedRun<'_>, config: &ClusterConfig, changed: &ClusterConfig) -> bool {
    changed.claims().iter().any(|new| keeps(run, changed, new.guarantee) && !keeps(run, config, new.guarantee))
}

/// Resets changed options while the anomaly recurs, and returns those that remain. In a long run, all of them do.
fn faulty_options(lab: &mut Lab<'_>, defaults: &[Setting]) -> Vec<&'static OptionSpec> {
    let (mut store, mut faulty) = (lab.config().clone(), Vec::new());
    for &(option, default) in defaults.iter().rev() {
        // The option can have gone with another one.
        let Some(reset) = with_option(&store, option, default) else { continue };
        if lab.is_small && lab.recurs(&reset) {
            store = reset;
        } else {
            faulty.push(option);
        }
    }
    faulty
}

/// Returns the changes to try, in order: an option, its new value, and whether the run has changed that option.
fn changes(
    config: &ClusterConfig,
    defaults: &[Setting],
    faulty: &[&OptionSpec],
    needs_more: bool,
) -> Vec<(&'static OptionSpec, OptionValue, bool)> {
    let is_faulty = |option: &OptionSpec| faulty.iter().any(|it| it.name == option.name);
    let mut changes = Vec::new();
    for &(option, default) in defaults {
        if is_count(option) && (needs_more || faulty.iter().any(|it| is_count(it))) {
            // Numbers act together, as quorums do. The default of one may be too small, and another can make up for it.
            let larger = alternatives(option).into_iter().skip_while(|it| Some(*it) != config.option(option.name));
            changes.extend(larger.chain([default]).map(|value| (option, value, true)));
        } else if is_faulty(option) {
            changes.push((option, default, true));
        }
    }
    changes.sort_by_key(|(option, ..)| !is_faulty(option));
    for (option, _) in config.options().filter(|(option, _)| needs_more && !is_count(option)) {
        changes.extend(alternatives(option).into_iter().map(|value| (option, value, false)));
    }
    changes
}

fn is_count(option: &OptionSpec) -> bool {
    matches!(option.kind, OptionKind::Count { .. })
}

/// Returns a run of a changed store without some steps, if the change prevents the anomaly.
fn attempt(lab: &mut Lab<'_>, changed: &ClusterConfig, skipped: &[usize]) -> Option<Experiment> {
    let mut first = None;
    // The budget would not be enough to replay a long run often.
    for nth in 0..if lab.is_small { SEEDS } else { 1 } {
        let run = lab.play(changed.clone(), skipped, nth, None);
        let ending = lab.ending(&run);
        // Other faults of the run can be too much for any store. But the replay that is shown must be right.
        let is_due = lab.anomaly.kind == AnomalyKind::WrongAnswer
            && (nth == 0 || keeps(&run.run(), changed, lab.anomaly.guarantee));
        if lab.is_exhausted || ending == ExperimentResult::Recurs || (is_due && lab.is_broken(&run)) {
            return None;
        }
        if nth == 0 {
            first = Some(Experiment { at: run.world().now(), recording: run.runner.finish().0, ending });
        }
    }
    first
}

/// Returns a recommended store that has the same nodes, links, disks and load, so that each fault hits the same node.
fn counterpart(config: &ClusterConfig) -> Option<ClusterConfig> {
    let mut recommended = config.store.as_ref()?.recommended().iter().map(Store::config);
    let defaults = recommended.find(|other| other.sharding.is_some() == config.sharding.is_some())?;
    let ClusterConfig { clients, links, disks, load, .. } = *config;
    let names = config.names.clone();
    let mut other = ClusterConfig { clients, links, disks, load, names, ..defaults };
    for size in ["shards", "spares", "replicas"] {
        if let Some(value) = config.option(size).filter(|_| other.option(size).is_some()) {
            other.set(size, &value.to_string()).ok()?;
        }
    }
    let is_comparable = other.servers == config.servers && other.workload() == config.workload();
    (is_comparable && !config.is_one_copy() && other.validate().is_ok()).then_some(other)
}

/// Whether a step means the same in another store.
fn is_portable(step: &Step, other: &Sim) -> bool {
    let is_general = |pattern: &Pattern| matches!(pattern.kind.as_deref(), None | Some("Request" | "Response"));
    match &step.input {
        Input::Hold(pattern) | Input::Release(pattern) | Input::DropNext(pattern) => is_general(pattern),
        Input::Message { .. } => step.message.as_ref().is_some_and(|it| is_general(&it.pattern)),
        Input::Fire { .. } | Input::FlipBit { .. } | Input::DamageFile { .. } | Input::View { .. } => false,
        input => other.check(input).is_ok(),
    }
}

/// Returns a store with another value of an option. None if it is invalid, or has other nodes or requests.
fn with_option(config: &ClusterConfig, option: &OptionSpec, value: OptionValue) -> Option<ClusterConfig> {
    let mut changed = config.clone();
    changed.set(option.name, &value.to_string()).and_then(|()| changed.validate()).ok()?;
    let shape = |it: &ClusterConfig| (it.servers, it.clients, it.workload());
    (shape(&changed) == shape(config)).then_some(changed)
}

/// Whether all parts of a store are those of the catalog, so that its options say what it does.
fn is_built_in(config: &ClusterConfig) -> bool {
    let CustomParts { has_own_storage, router, specification, .. } = &config.custom;
    !has_own_storage && specification.is_none() && router.is_none()
}

/// Returns the values of an option that are worth a try: all of them, but of a number only the smallest ones.
fn alternatives(option: &OptionSpec) -> Vec<OptionValue> {
    match option.kind {
        OptionKind::Switch => [false, true].map(OptionValue::Switch).into(),
        OptionKind::Choice(names) => names.iter().map(|(name, _)| OptionValue::Choice(name)).collect(),
        OptionKind::Count { min, max } => (min..=max).take(COUNTS_MAX).map(OptionValue::Count).collect(),
        OptionKind::Span { .. } | OptionKind::Percent => Vec::new(),
    }
}

/// Whether a store would guarantee more with the default of an option, or with another value.
fn costs_a_claim(config: &ClusterConfig, option: &OptionSpec, default: OptionValue) -> bool {
    let mut others = alternatives(option).into_iter().chain([default]).filter_map(|it| with_option(config, option, it));
    others.any(|other| config.changes_of_claims(&other).iter().any(ClaimChange::is_gain))
}

/// Returns the defaults of the options whose change may have weakened a store. A size or a time is one only if it costs
/// a claim, as a small quorum does. Otherwise it describes the cluster, and is no mistake.
fn changed_options(config: &ClusterConfig, guarantee: Guarantee) -> Vec<Setting> {
    // A change can bring further options, with defaults of their own.
    let (mut plain, mut defaults) = (config.with_defaults(), Vec::new());
    for (option, value) in config.changes() {
        let Some(default) = plain.option(option.name).filter(|default| *default != value) else { continue };
        let is_choice = matches!(option.kind, OptionKind::Switch | OptionKind::Choice(_))
            || option.group == "Safety"
            || costs_a_claim(config, option, default);
        if plain.set(option.name, &value.to_string()).is_ok()
            && is_choice
            // Less loss makes an anomaly rarer, and prevents none.
 && option.kind != OptionKind::Percent
            && with_option(config, option, default).is_some_and(|reset| is_no_weaker(config, &reset, guarantee))
        {
            defaults.push((option, default));
        }
    }
    defaults
}

/// Whether a store with an option reset places its keys alike, and has not given up a guarantee for nothing.
fn is_no_weaker(config: &ClusterConfig, reset: &ClusterConfig, guarantee: Guarantee) -> bool {
    let changes = config.changes_of_claims(reset);
    let both_claim = [config, reset].iter().all(|it| it.claims().iter().any(|claim| claim.guarantee == guarantee));
    reset.first_map() == config.first_map()
        && (changes.is_empty() || both_claim || changes.iter().any(ClaimChange::is_gain))
}
