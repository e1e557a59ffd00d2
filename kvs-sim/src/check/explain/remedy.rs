//! Finds what prevents an anomaly: one of the store's own options, or else another store.
//!
//! A change counts only if the anomaly recurs there with none of several seeds, and if the changed store guarantees
//! what broke, under the faults that the anomaly needs. To correct a changed option, it is enough that the store then
//! guarantees more.

use alloc::string::ToString;
use alloc::vec::Vec;

use kvs_core::server::Message;
use kvs_core::zoo::{Architecture, Guarantee, Kind, OptionSpec, catalog};

use super::experiments::{Lab, SEEDS, Suspect, alternatives, is_built_in, with_option};
use super::{Ending, Evidence, Experiment, Fact, Statement, claim};
use crate::check::AnomalyKind;
use crate::edit::{Rerun, Step};
use crate::{Input, Pattern, Recording, Sim};

/// Returns the first change that prevents the anomaly. `needed` is a run with only the faults that it needs.
pub(super) fn find(lab: &mut Lab<'_>, causes: &[Fact], needed: &Rerun) -> Option<Fact> {
    let (store, guarantee) = (lab.store(), lab.anomaly.guarantee);
    let keeps = |it: &Architecture, what: Guarantee| claim(&needed.run(), it, what).is_some_and(|ends| ends.is_empty());
    let gains =
        |it: &Architecture| it.claims().iter().any(|new| keeps(it, new.guarantee) && !keeps(store, new.guarantee));
    let remedy = |statement, experiment| Fact { statement, evidence: Evidence::default(), experiment };
    is_built_in(store).then_some(())?;
    let faulty = causes.iter().filter(|fact| fact.is_needed_option()).filter_map(|fact| match fact.statement {
        Statement::Option { option, .. } => Some(option),
        _ => None,
    });
    let faulty = Vec::from_iter(faulty);
    let is_faulty = |option: &OptionSpec| faulty.iter().any(|it| it.name == option.name);
    // Less loss makes an anomaly rarer, and prevents none.
    let rules = faulty.iter().filter(|option| option.kind != Kind::Percent).count();
    // Beside an option that is at fault, other advice would point away from it.
    let needs_more = !keeps(store, guarantee) && faulty.is_empty();
    let is_count = |option: &OptionSpec| matches!(option.kind, Kind::Count { .. });
    let mut changes = Vec::new();
    for suspect in &lab.suspects {
        let Suspect::Option(option, default) = *suspect else { continue };
        // Numbers act together, as quorums do. The default of one may not be enough, and another can make up for it.
        let larger = alternatives(option).into_iter().skip_while(|it| Some(*it) != store.option(option.name));
        if is_count(option) && (needs_more || faulty.iter().any(|it| is_count(it))) {
            changes.extend(larger.chain([default]).map(|value| (option, value, true)));
        } else if is_faulty(option) && option.kind != Kind::Percent {
            changes.push((option, default, true));
        }
    }
    changes.sort_by_key(|(option, ..)| !is_faulty(option));
    for (option, _) in store.options().filter(|(option, _)| needs_more && !is_count(option)) {
        changes.extend(alternatives(option).into_iter().map(|value| (option, value, false)));
    }
    for (option, value, is_correction) in changes {
        let Some(changed) = with_option(store, option, value).filter(|it| it != store) else { continue };
        // A store keeps its claims if safety rules are off. If two are at fault, neither alone restores them.
        let is_guaranteed = keeps(&changed, guarantee) && rules < 2;
        if (is_guaranteed || is_correction && gains(&changed))
            && let Some(found) = attempt(lab, &changed, &[])?.filter(|it| is_guaranteed || !it.is_broken)
        {
            return Some(remedy(Statement::BetterOption(option, value), Some(found)));
        }
    }
    let other = counterpart(store).filter(|other| needs_more && keeps(other, guarantee))?;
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
        Input::Message { .. } => step.message.as_ref().is_some_and(|it| is_general(&it.pattern)),
        Input::Fire { .. } | Input::FlipBit { .. } | Input::DamageFile { .. } | Input::View { .. } => false,
        input => other.check(input).is_ok(),
    }
}
