//! Counts events inside the servers, such as elections, in runs that have passed.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::options::OptionKind;
use kvs_process::store::invariant::ConsensusCounts;
use serde::{Deserialize, Serialize};

use super::RunCheck;
use crate::Runner;
use crate::words::list;

/// The events that have put a protocol to the test. If one never happened, a pass says nothing about its code.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Coverage {
    consensus: ConsensusCounts,
    actions: Option<u64>,
    /// The name of each safety rule of the protocol, and whether it has applied.
    rules: Vec<(String, bool)>,
}

impl Coverage {
    /// Returns the number of terms that have got a leader. None if the checks have seen no leader with a term.
    pub fn elections(&self) -> Option<u64> {
        self.consensus.elections
    }

    /// Returns how often a running server has removed or replaced an uncommitted entry of its log. None if the checks
    /// have seen no such entry.
    pub fn dropped_entries(&self) -> Option<u64> {
        self.consensus.dropped_entries
    }

    /// Returns how many [actions](kvs_process::process::Process::actions) were triggered. None if there was none, and
    /// no server offered one at the end of a run.
    pub fn actions(&self) -> Option<u64> {
        self.actions
    }

    /// Returns the names of the protocol's [safety rules](kvs_process::process::Context::rule) that never applied.
    pub fn unused_rules(&self) -> Vec<&str> {
        self.rules.iter().filter(|(_, has_applied)| !has_applied).map(|(name, _)| name.as_str()).collect()
    }

    /// Counts a run that has ended, with the checks that have followed it.
    pub(super) fn add(&mut self, runner: &Runner, checks: &RunCheck) {
        let (store, world) = (runner.config(), runner.world());
        let has_actions = world.actions() > 0 || store.server_ids().any(|id| !world.node(id).actions().is_empty());
        let mut rules = Vec::new();
        for option in store.protocol.specs() {
            if let (Some(mark), OptionKind::Switch) = (option.mark, option.kind)
                && store.has_effect(option)
            {
                rules.push((option.name.into(), world.applied_rules().contains(&mark)));
            }
        }
        let actions = has_actions.then_some(world.actions());
        self.merge(&Self { consensus: checks.invariants().counts(), actions, rules });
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
        for (count, one, many) in [
            (self.elections(), "election", "elections"),
            (self.dropped_entries(), "dropped entry", "dropped entries"),
            (self.actions(), "action", "actions"),
        ] {
            if let Some(count) = count {
                counts.push(format!("{count} {}", if count == 1 { one } else { many }));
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
