//! Counts events inside the servers, such as elections, for the summary of a search that has passed.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::options::OptionKind;
use kvs_process::store::invariant::ConsensusCounts;
use kvs_sim::Runner;
use kvs_sim::words::list;
use serde::{Deserialize, Serialize};

use super::RunCheck;

/// Counts of the events that put a protocol to the test. If some kind of event never happened, a passing search says
/// nothing about the code that handles it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Coverage {
    consensus: ConsensusCounts,
    actions: Option<u64>,
    /// The name of each safety rule of the protocol, and whether any run has reached the situation that the rule guards
    /// against.
    rules: Vec<(String, bool)>,
}

impl Coverage {
    /// Returns the number of terms in which a leader was elected, or `None` if the checks never saw a leader with a
    /// term.
    pub fn elections(&self) -> Option<u64> {
        self.consensus.elections
    }

    /// Returns how often a running server has removed or replaced an uncommitted entry of its log, or `None` if the
    /// checks have seen no such entry.
    pub fn dropped_entries(&self) -> Option<u64> {
        self.consensus.dropped_entries
    }

    /// Returns how many [actions](kvs_process::process::Process::actions) were triggered. Returns `None` if the store
    /// doesn't seem to have actions: none was triggered, and no server offered any at the end of a run.
    pub fn actions(&self) -> Option<u64> {
        self.actions
    }

    /// Returns the names of the protocol's [safety rules](kvs_process::process::Context::rule) that weren't tested,
    /// because no run reached the situation that they guard against.
    pub fn unused_rules(&self) -> Vec<&str> {
        self.rules
            .iter()
            .filter(|(_, has_applied)| !has_applied)
            .map(|(name, _)| name.as_str())
            .collect()
    }

    /// Adds the events of a finished run. `checks` must have observed that run.
    pub(super) fn add(&mut self, runner: &Runner, checks: &RunCheck) {
        let config = runner.config();
        let world = runner.world();
        let has_actions = world.actions() > 0 || config.server_ids().any(|id| !world.node(id).actions().is_empty());
        let actions = has_actions.then_some(world.actions());

        let mut rules = Vec::new();
        for option in config.protocol.specs() {
            // The safety rules are the on/off options that have a `mark`. The world records that mark whenever a run
            // reaches the situation that the rule guards against.
            if let Some(mark) = option.mark
                && matches!(option.kind, OptionKind::Switch)
                && config.has_effect(option)
            {
                let has_applied = world.applied_rules().contains(&mark);
                rules.push((option.name.into(), has_applied));
            }
        }

        self.merge(&Self {
            consensus: checks.invariants().counts(),
            actions,
            rules,
        });
    }

    pub(super) fn merge(&mut self, other: &Self) {
        self.consensus = self.consensus + other.consensus;
        if let Some(actions) = other.actions {
            *self.actions.get_or_insert(0) += actions;
        }
        for (name, has_applied) in &other.rules {
            match self.rules.iter_mut().find(|(known, _)| known == name) {
                Some((_, has_ever_applied)) => *has_ever_applied |= has_applied,
                None => self.rules.push((name.clone(), *has_applied)),
            }
        }
    }

    /// Returns up to two clauses, such as `the runs had 9 elections` and `rules that never applied: a, b`.
    pub fn clauses(&self) -> Vec<String> {
        let mut counts = Vec::new();
        for (count, singular, plural) in [
            (self.elections(), "election", "elections"),
            (self.dropped_entries(), "dropped entry", "dropped entries"),
            (self.actions(), "action", "actions"),
        ] {
            if let Some(count) = count {
                let noun = if count == 1 { singular } else { plural };
                counts.push(format!("{count} {noun}"));
            }
        }

        let mut clauses = Vec::new();
        if !counts.is_empty() {
            clauses.push(format!("the runs had {}", list(counts)));
        }
        let unused = self.unused_rules();
        if !unused.is_empty() {
            clauses.push(format!("rules that never applied: {}", unused.join(", ")));
        }
        clauses
    }
}
