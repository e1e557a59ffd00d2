//! Finds what prevents an anomaly: one of the store's own options, or else another store.
//!
//! A change counts only if the changed store guarantees what broke, under the faults that the anomaly needs, and if the
//! anomaly recurs there with none of several seeds.

use alloc::string::ToString;
use alloc::vec::Vec;

use kvs_core::server::Message;
use kvs_core::zoo::{Architecture, Kind, OptionValue, catalog};

use super::experiments::{Lab, SEEDS, is_built_in, with_option};
use super::rerun::{Rerun, Step};
use super::{Ending, Evidence, Experiment, Fact, Statement, claim};
use crate::check::AnomalyKind;
use crate::{Input, Pattern, Recording, Sim};

/// Returns the first change that prevents the anomaly. `needed` is a run with only the faults that it needs.
pub(super) fn find(lab: &mut Lab<'_>, causes: &[Fact], needed: &Rerun) -> Option<Fact> {
    let (store, guarantee) = (lab.store(), lab.anomaly.guarantee);
    let guarantees =
        |changed: &Architecture| claim(&needed.run(), changed, guarantee).is_some_and(|ended_by| ended_by.is_empty());
    let remedy = |statement, experiment| Fact { statement, evidence: Evidence::default(), experiment };
    is_built_in(store).then_some(())?;
    // A store keeps its claims if a safety rule is off.
    let is_claimed = guarantees(store);
    let mut changes = Vec::new();
    // If two options are at fault, each has its replay, and neither alone restores the guarantee.
    let faulty = causes.iter().filter(|fact| fact.is_needed_option()).count();
    (faulty < 2).then_some(())?;
    for fact in causes.iter().filter(|fact| fact.is_needed_option()) {
        if let (Statement::Option { option, .. }, Some(reset)) = (&fact.statement, &fact.experiment) {
            changes.extend(reset.recording.architecture.option(option.name).map(|default| (*option, default)));
        }
    }
    // Beside an option that is at fault, other advice would point away from it.
    let needs_more = !is_claimed && faulty == 0;
    for (option, present) in store.options().filter(|_| needs_more) {
        match (option.kind, present) {
            (_, OptionValue::Switch(is_on)) => changes.push((option, OptionValue::Switch(!is_on))),
            (Kind::Choice(names), _) => changes.extend(names.iter().map(|it| (option, OptionValue::Choice(it.0)))),
            _ => {}
        }
    }
    // Less loss makes an anomaly rarer, and prevents none.
    for (option, value) in changes.into_iter().filter(|(option, _)| option.kind != Kind::Percent) {
        let Some(changed) = with_option(store, option, value).filter(guarantees) else { continue };
        let found = attempt(lab, &changed, &[])?;
        if found.is_some() {
            return Some(remedy(Statement::BetterOption(option, value), found));
        }
    }
    let other = counterpart(store).filter(|other| needs_more && guarantees(other))?;
    let sim = Sim::new(&other, 0, &mut ());
    let skipped: Vec<usize> = (0..lab.steps.len()).filter(|it| !is_portable(&lab.steps[*it], &sim)).collect();
    let is_essential = |step: &Step| step.input.makes_requests() || causes.iter().any(|fact| fact.blames(&step.input));
    (!skipped.iter().any(|index| is_essential(&lab.steps[*index]))).then_some(())?;
    let is_fault = |input: &Input| input.fault().is_some() || matches!(input, Input::View { .. });
    let left_out = skipped.iter().filter(|index| is_fault(&lab.steps[**index].input)).count();
    let experiment = attempt(lab, &other, &skipped)??;
    Some(remedy(Statement::BetterStore { store: catalog::info(other.kind), left_out }, Some(experiment)))
}

/// Returns a run of a changed store without some steps, if the change prevents the anomaly.
fn attempt(lab: &mut Lab<'_>, changed: &Architecture, skipped: &[usize]) -> Option<Option<Experiment>> {
    let mut first = None;
    for nth in 0..SEEDS {
        let run = lab.play(Recording::new(changed.clone(), lab.seed(nth)), skipped, None)?;
        let ending = lab.ending(&run);
        // Other faults of the run can be too much for any store.
        let is_due = claim(&run.run(), changed, lab.anomaly.guarantee).is_some_and(|ended_by| ended_by.is_empty());
        if ending == Ending::Recurs || (is_due && lab.anomaly.kind == AnomalyKind::WrongAnswer && lab.is_broken(&run)) {
            return Some(None);
        }
        first = first.or_else(|| Some(lab.experiment(run, ending)));
    }
    Some(first)
}

/// Returns a store with Raft that has the same nodes, links, disks and load, so that each fault hits the same node.
fn counterpart(store: &Architecture) -> Option<Architecture> {
    let name = if store.sharding.is_some() { "sharded-raft" } else { "raft" };
    let Architecture { clients, links, disks, load, .. } = *store;
    let names = store.names.clone();
    let mut other = Architecture { clients, links, disks, load, names, ..catalog::find(name)?.architecture() };
    for size in ["shards", "spares", "replicas"] {
        if let Some(value) = store.option(size).filter(|_| other.option(size).is_some()) {
            other.set(size, &value.to_string()).ok()?;
        }
    }
    let is_comparable = other.servers == store.servers && other.workload() == store.workload();
    (is_comparable && !store.is_one_copy() && other.validate().is_ok()).then_some(other)
}

/// Whether a step means the same in another store.
fn is_portable(step: &Step, other: &Sim) -> bool {
    let is_general = |pattern: &Pattern| {
        pattern.kind.is_none_or(|kind| matches!(Message::KINDS.get(usize::from(kind)), Some(&("Request" | "Response"))))
    };
    match &step.input {
        Input::Hold(pattern) | Input::Release(pattern) | Input::DropNext(pattern) => is_general(pattern),
        Input::Message { .. } => step.message.as_ref().is_some_and(|(pattern, _)| is_general(pattern)),
        Input::Fire { .. } | Input::FlipBit { .. } | Input::DamageFile { .. } | Input::View { .. } => false,
        input => other.check(input).is_ok(),
    }
}
