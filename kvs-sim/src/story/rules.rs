//! Chooses where the story of a timed run points out a safety rule that is switched off.
//!
//! A disabled rule leaves a mark in the trace wherever it would have acted. Some rules would act all the time, so
//! [`UnguardedSteps`] collects all these steps during the replay, and then mentions only the few most relevant ones.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::data::{SortedMap, SortedSet};
use kvs_process::process::{Mark, NodeId, SourceLine};
use kvs_process::store::Names;
use kvs_process::store::invariant::Sequence;

use super::facts::{EventNumber, FactKind, StoryFact};
use crate::world::Moment;

/// If a disabled rule would have acted in many equally relevant steps, the story mentions this many of the earliest.
const FIRST_STEPS: usize = 1;
/// If a disabled rule would have acted in many equally relevant steps, the story mentions this many of the latest.
const LAST_STEPS: usize = 2;

/// A step in which a disabled rule would have acted.
pub(super) struct UnguardedStep {
    pub(super) rule_name: &'static str,
    /// Says what the server did without the rule.
    pub(super) mark: Mark,
    pub(super) server: NodeId,
    /// The message or timer that caused the step, such as `its timer fires`.
    pub(super) cause: Option<String>,
    pub(super) line: SourceLine,
    pub(super) at: Moment,
    pub(super) event_number: EventNumber,
    /// Whether a later crash has lost a write that the server made in or before this step.
    pub(super) is_undone: bool,
}

/// For a step in which a disabled rule would have acted, how likely it is to have caused the failure. Later variants
/// are more likely.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Relevance {
    NoVisibleEffect,
    VisibleEffect,
    /// The step had a visible effect, and then the server lost its write in a crash.
    Undone,
}

/// Collects the steps in which a disabled safety rule would have acted, so that the story can mention the most relevant
/// ones.
#[derive(Default)]
pub(super) struct UnguardedSteps {
    steps: Vec<UnguardedStep>,
    /// The events that appear in the story, or that sent a message whose effect appears there.
    visible: SortedSet<EventNumber>,
    /// For each message of an unguarded step that had to wait for a disk sync, the event number of that step.
    parked_by: SortedMap<Sequence, EventNumber>,
}

impl UnguardedSteps {
    pub(super) fn add(&mut self, step: UnguardedStep) {
        self.steps.push(step);
    }

    /// Records that an unguarded step has created `message`, which is *parked*: it only leaves after a disk sync.
    pub(super) fn note_parked(&mut self, message: Sequence, event_number: EventNumber) {
        self.parked_by.insert(message, event_number);
    }

    /// If an unguarded step has [parked](Self::note_parked) `message`, returns the event number of that step.
    pub(super) fn parked_by(&self, message: Sequence) -> Option<EventNumber> {
        self.parked_by.get(&message).copied()
    }

    /// Records that an event has an effect that the story shows.
    pub(super) fn note_visible_effect(&mut self, event_number: EventNumber) {
        self.visible.insert(event_number);
    }

    /// Records that a crash has lost the writes that `server` made in or after the event `since`.
    pub(super) fn note_lost_writes(&mut self, server: NodeId, since: EventNumber) {
        for step in &mut self.steps {
            if step.server == server && step.event_number >= since {
                step.is_undone = true;
            }
        }
    }

    /// For each disabled rule, inserts facts about the most relevant steps in which it would have acted. Keeps `facts`
    /// in chronological order.
    pub(super) fn insert_facts(&self, facts: &mut Vec<StoryFact>, names: &Names) {
        let rule_names: SortedSet<_> = self.steps.iter().map(|step| step.rule_name).collect();
        for rule_name in &rule_names {
            for step in self.most_relevant(rule_name) {
                step.insert_fact(facts, names);
            }
        }
    }

    fn most_relevant(&self, rule_name: &str) -> Vec<&UnguardedStep> {
        let mut steps: Vec<_> = self.steps.iter().filter(|step| step.rule_name == rule_name).collect();
        let highest = steps.iter().map(|step| self.relevance(step)).max();
        steps.retain(|step| Some(self.relevance(step)) == highest);
        if steps.len() > FIRST_STEPS + LAST_STEPS {
            steps.drain(FIRST_STEPS..steps.len() - LAST_STEPS);
        }
        steps
    }

    fn relevance(&self, step: &UnguardedStep) -> Relevance {
        if !self.visible.contains(&step.event_number) {
            Relevance::NoVisibleEffect
        } else if step.is_undone {
            Relevance::Undone
        } else {
            Relevance::VisibleEffect
        }
    }
}

impl UnguardedStep {
    fn insert_fact(&self, facts: &mut Vec<StoryFact>, names: &Names) {
        let index = facts.partition_point(|fact| fact.event_number <= self.event_number);
        // If the previous fact is about the same step, it may already have mentioned the cause.
        let continues_step = facts[..index]
            .last()
            .is_some_and(|previous| previous.event_number == self.event_number);

        let rule = self.rule_name;
        let server = names.name(self.server);
        let action = self.mark.0;
        let text = match &self.cause {
            Some(cause) if !continues_step => format!("After {cause}, without the rule `{rule}`, {server} {action}"),
            _ => format!("Without the rule `{rule}`, {server} {action}"),
        };
        let kind = FactKind::Unguarded {
            line: self.line,
            server: self.server,
            mark: self.mark,
        };
        facts.insert(
            index,
            StoryFact {
                kind,
                text,
                at: self.at,
                event_number: self.event_number,
            },
        );
    }
}
