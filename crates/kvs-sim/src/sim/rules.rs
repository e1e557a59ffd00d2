//! The rules by which a [`Sim`] holds or drops messages as soon as they are sent.
//!
//! The world knows nothing about these rules. While it takes a step, an observer collects the messages that match a
//! rule. They are held or dropped right after the step, before any of them can arrive.

use alloc::vec::Vec;

use kvs_process::process::SourceLine;
use kvs_process::store::invariant::{Sequence, WorldEvent};
use kvs_process::time::Time;

use super::Sim;
use super::by_hand::Occasion;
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
    /// Iterates over the patterns of the messages that are held as soon as they are sent.
    pub fn hold_rules(&self) -> impl Iterator<Item = &Pattern> {
        let holds = self.rules.iter().filter(|rule| rule.action == RuleAction::Hold);
        holds.map(|rule| &rule.pattern)
    }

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

    /// Releases all matching messages, and removes the rules that hold messages with exactly this pattern. If the
    /// user is the network, the messages keep waiting for her.
    pub(super) fn release_matching(&mut self, pattern: &Pattern, observer: &mut dyn Observer) {
        self.rules
            .retain(|rule| rule.action != RuleAction::Hold || rule.pattern != *pattern);
        if self.is_by_hand() {
            return;
        }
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
        if self.rules.is_empty() && !self.is_by_hand() {
            return change(&mut self.world, observer);
        }

        let mut rule_observer = RuleObserver {
            inner: observer,
            is_by_hand: self.by_hand_since.is_some(),
            rules: &mut self.rules,
            matches: Vec::new(),
            occasion: Occasion::Other,
            unmatched: Vec::new(),
        };
        let result = change(&mut self.world, &mut rule_observer);
        let RuleObserver { matches, unmatched, .. } = rule_observer;
        for (id, action) in matches {
            match action {
                RuleAction::Hold => self.world.hold_message(id),
                RuleAction::DropOnce => self.world.drop_message(id, observer),
            };
        }
        if self.is_by_hand() {
            for (id, occasion) in unmatched {
                self.hold_or_pass(id, occasion, observer);
            }
        }
        result
    }
}

/// An observer that forwards all events and collects the messages that match a rule.
struct RuleObserver<'a> {
    inner: &'a mut dyn Observer,
    is_by_hand: bool,
    rules: &'a mut Vec<MessageRule>,
    matches: Vec<(Sequence, RuleAction)>,
    /// The occasion of the step that is being taken.
    occasion: Occasion,
    /// The messages that match no rule.
    unmatched: Vec<(Sequence, Occasion)>,
}

impl Observer for RuleObserver<'_> {
    fn on_event(&mut self, now: Time, event: WorldEvent<'_>) {
        self.inner.on_event(now, event);
        match event {
            WorldEvent::Fired { .. } => self.occasion = Occasion::Routine,
            WorldEvent::Delivered { message, .. } if self.is_by_hand && message.is_periodic() => {
                self.occasion = Occasion::Routine;
            }
            WorldEvent::Sent {
                id, from, to, message, ..
            } => {
                let mut rules = self.rules.iter();
                let Some(index) = rules.position(|rule| rule.pattern.matches(from, to, message)) else {
                    return self.unmatched.push((id, self.occasion));
                };
                let action = self.rules[index].action;
                if action == RuleAction::DropOnce {
                    self.rules.remove(index);
                }
                self.matches.push((id, action));
            }
            _ => {}
        }
    }

    fn on_source_line(&mut self, line: SourceLine) {
        self.inner.on_source_line(line);
    }
}
