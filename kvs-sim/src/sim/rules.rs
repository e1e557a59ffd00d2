//! The rules by which a [`Sim`] holds or drops messages as soon as they are sent.
//!
//! The world knows nothing about these rules. While it takes a step, an observer collects the messages that match a
//! rule. They are held or dropped right after the step, before any of them can arrive.

use alloc::vec::Vec;

use kvs_process::process::SourceLine;
use kvs_process::store::invariant::{Sequence, WorldEvent};
use kvs_process::time::Time;

use super::Sim;
use crate::Pattern;
use crate::world::{Observer, World};

/// A rule that holds or drops matching messages as they are sent. If several rules match a message, the oldest rule
/// applies.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct MessageRule {
    pattern: Pattern,
    action: RuleAction,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RuleAction {
    /// Hold every matching message.
    Hold,
    /// Drop the next matching message, and then remove the rule.
    DropOnce,
}

impl Sim {
    /// Holds all matching messages, both those in flight and those that are sent later.
    pub(super) fn hold_matching(&mut self, pattern: &Pattern) {
        self.rules.push(MessageRule {
            pattern: pattern.clone(),
            action: RuleAction::Hold,
        });
        for (id, _) in pattern.find(&self.world) {
            self.world.hold_message(id);
        }
    }

    /// Releases all matching messages, and removes the rules that hold messages with exactly this pattern.
    pub(super) fn release_matching(&mut self, pattern: &Pattern, observer: &mut dyn Observer) {
        self.rules
            .retain(|rule| rule.action != RuleAction::Hold || rule.pattern != *pattern);
        for (id, _) in pattern.find(&self.world) {
            self.world.release_message(id, observer);
        }
    }

    /// Drops the next matching message that is sent. Messages in flight are not affected.
    pub(super) fn drop_next_matching(&mut self, pattern: &Pattern) {
        self.rules.push(MessageRule {
            pattern: pattern.clone(),
            action: RuleAction::DropOnce,
        });
    }

    /// Runs `change` on the world, and then applies the rules to the messages that were sent during it.
    pub(super) fn with_rules<T>(
        &mut self,
        observer: &mut dyn Observer,
        change: impl FnOnce(&mut World, &mut dyn Observer) -> T,
    ) -> T {
        if self.rules.is_empty() {
            return change(&mut self.world, observer);
        }

        let mut rule_observer = RuleObserver {
            inner: observer,
            rules: &mut self.rules,
            matches: Vec::new(),
        };
        let result = change(&mut self.world, &mut rule_observer);
        for (id, action) in rule_observer.matches {
            match action {
                RuleAction::Hold => self.world.hold_message(id),
                RuleAction::DropOnce => self.world.drop_message(id, observer),
            };
        }
        result
    }
}

/// An observer that forwards all events and collects the messages that match a rule.
struct RuleObserver<'a> {
    inner: &'a mut dyn Observer,
    rules: &'a mut Vec<MessageRule>,
    matches: Vec<(Sequence, RuleAction)>,
}

impl Observer for RuleObserver<'_> {
    fn on_event(&mut self, now: Time, event: WorldEvent<'_>) {
        self.inner.on_event(now, event);
        if let WorldEvent::Sent {
            id, from, to, message, ..
        } = event
            && let Some(index) = self
                .rules
                .iter()
                .position(|rule| rule.pattern.matches(from, to, message))
        {
            let action = self.rules[index].action;
            if action == RuleAction::DropOnce {
                self.rules.remove(index);
            }
            self.matches.push((id, action));
        }
    }

    fn on_source_line(&mut self, line: SourceLine) {
        self.inner.on_source_line(line);
    }
}
