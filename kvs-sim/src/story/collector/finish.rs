//! The methods of [`Collector`] that tidy up the facts once the whole run has been replayed.

use alloc::string::String;

use kvs_process::process::NodeId;

use super::{CollectedFacts, Collector, is_aborted};
use crate::Runner;
use crate::story::facts::{FactKind, collapse_repeats};
use crate::story::fields::omit_frequent_fields;
use crate::world::{Moment, World};

/// The maximum number of messages that are printed in full below the story.
const FULL_MESSAGES_MAX: usize = 2;

impl Collector<'_> {
    /// Removes repetitive facts, points out where disabled safety rules would have acted, and makes sure that the story
    /// reaches the moment of the violation.
    pub(super) fn finish(mut self, runner: &Runner) -> CollectedFacts {
        let world = runner.world();
        // `collapse_repeats` must come after the other three passes. It compares the final texts, and must not merge
        // repetitions that have a fact about a disabled rule between them.
        self.point_out_lost_replies(runner);
        omit_frequent_fields(&mut self.draft.facts, self.names);
        self.unguarded_steps.insert_facts(&mut self.draft.facts, self.names);
        self.draft.facts = collapse_repeats(self.draft.facts);
        self.add_ending(world);

        let servers = self
            .config()
            .server_ids()
            .map(|server| self.final_state(server, world))
            .collect();
        let first_shown = self.draft.unusual_messages.len().saturating_sub(FULL_MESSAGES_MAX);
        let messages = self.draft.unusual_messages.split_off(first_shown);
        CollectedFacts {
            facts: self.draft.facts,
            messages,
            servers,
        }
    }

    /// Makes sure that the story reaches the violation. If no fact falls at that time, adds a closing one, such as
    /// "Time passes". Then moves the last fact to the end of the run.
    fn add_ending(&mut self, world: &World) {
        let reaches_violation = self
            .draft
            .facts
            .last()
            .is_some_and(|last| last.at.time == self.counterexample.at);
        if !reaches_violation && !is_aborted(world) {
            let is_at_server = self.counterexample.violation.node.is_some();
            match self.draft.fallback_ending.take() {
                Some(text) if is_at_server => self.add_fact(FactKind::Change, text),
                _ => {
                    self.at = self.at.max(Moment {
                        time: self.counterexample.at,
                        events: 0,
                    });
                    self.add_fact(FactKind::Fault, "Time passes".into());
                }
            }
        }
        if let Some(last) = self.draft.facts.last_mut() {
            last.at = self.at;
            last.event_number = self.event_number;
        }
    }

    /// Describes a server at the end of the run, or as it last was if it is no longer running.
    fn final_state(&self, server: NodeId, world: &World) -> String {
        let note = if world.first_panic().is_some_and(|(failed, _)| *failed == server) {
            ", before it failed"
        } else if !world.is_up(server) {
            ", before it crashed"
        } else {
            ""
        };
        format!("{}{note}: {}", self.names.name(server), self.servers.summary(server))
    }
}
