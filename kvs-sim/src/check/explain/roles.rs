//! Rates how closely a fault or an option is tied to the events of a story.

use core::ops::RangeInclusive;

use kvs_core::fault::Fault;
use kvs_core::process::NodeId;
use kvs_core::time::Time;
use kvs_core::zoo::{Architecture, Kind, OptionSpec, OptionValue, Role as ServerRole};

use super::event::blocks;
use super::experiments::{Lab, Suspect, with_option};
use super::story::{Story, Told};
use super::{EventKind, claim};
use crate::edit::Step;
use crate::world::Loss;
use crate::{Fate, Input};

/// How a suspect relates to the anomaly in the trace, from the least to the most suspicious.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Role {
    /// A fault that had ended before the missing write set out, or that can't explain the anomaly. It is never named.
    Past,
    /// A fault that had ended before the witnesses began, or an option that isn't about safety.
    Doubtful,
    /// A fault that mostly decides when things happen. It isn't named beside one on the write's way.
    Timing,
    /// Any other fault or option.
    Plausible,
    /// A fault that hit another copy of the write, or that was in effect during an election.
    Nearby,
    /// A fault of a server or link on the write's way.
    OnTheWay,
    /// A fault by which a message with the write was lost.
    LostIt,
}

impl Lab<'_> {
    pub(super) fn role(&self, suspect: Suspect, story: &Story) -> Role {
        match suspect {
            Suspect::Step(index) => self.role_of_fault(index, story),
            Suspect::Option(option, default) => self.role_of_option(option, default, story),
        }
    }

    fn role_of_option(&self, option: &OptionSpec, default: OptionValue, story: &Story) -> Role {
        let store = self.store();
        let is_told = story.events.iter().any(|told| told.event.option() == Some(option.name));
        // A number is a suspect only if it bears on a guarantee.
        let is_about_safety = option.group == "Safety" || !matches!(option.kind, Kind::Switch | Kind::Choice(_));
        let gains = |safe: Architecture| !store.changes_of_claims(&safe).is_empty();
        // If the store breaks its own claim, its only changed option is at fault.
        let is_due = claim(&self.record.run.run(), store, self.anomaly.guarantee).is_some_and(|it| it.is_empty());
        let is_only = self.suspects.iter().filter(|it| it.step().is_none()).count() == 1;
        if is_told || self.told_mark(option, story).is_some() {
            Role::OnTheWay
        } else if is_about_safety || (is_due && is_only) || with_option(store, option, default).is_some_and(gains) {
            Role::Plausible
        } else {
            Role::Doubtful
        }
    }

    /// Rates a fault that was in effect during a period, and that can have led to an event.
    fn role_in(&self, told: &Told, fault: &Input, period: RangeInclusive<Time>, story: &Story) -> Role {
        let (store, node) = (self.store(), told.event.node);
        let has_missed = |it: &Told| {
            it.event.node == node
                && matches!(it.event.kind, EventKind::Undelivered { loss, .. } if loss != Some(Loss::Down))
        };
        let began = self.record.run.operations()[told.event.write].called;
        let has_lost_message =
            self.record.seen.losses.iter().any(|(at, it, why)| *at >= began && (it.to, *why) == (node, Loss::Cut));
        match &told.event.kind {
            // It had no copy to lose.
            EventKind::Down { wiped: Some(_), .. } if story.events.iter().any(has_missed) => Role::Nearby,
            EventKind::Down { .. } if told.is_optional && store.timestamp_server() != Some(node) => Role::OnTheWay,
            _ if told.is_optional => Role::Nearby,
            EventKind::Undelivered { .. } | EventKind::CutOff { .. } => Role::LostIt,
            // The event itself tells the damage.
            EventKind::Crashed { .. } if matches!(fault, Input::FlipBit { .. } | Input::DamageFile { .. }) => {
                Role::Nearby
            }
            EventKind::Answered { .. } if matches!(fault, Input::Hold(_)) => Role::OnTheWay,
            EventKind::Answered { .. } if matches!(fault, Input::Cut(_)) && !has_lost_message => Role::Timing,
            EventKind::Answered { .. } if *period.end() < told.event.at => Role::Nearby,
            EventKind::Answered { copies, .. } if story.has_reason(node) => {
                let mut holders = copies.iter().filter(|(_, copy)| copy.exists());
                if holders.all(|(holder, _)| blocks(fault, *holder, node)) { Role::OnTheWay } else { Role::Nearby }
            }
            // It kept the only copy away from the server for all of the time.
            EventKind::Answered { copies, .. } if copies.len() == 1 && story.start >= Some(*period.start()) => {
                Role::LostIt
            }
            // It kept the old leader from hearing of the new one, or from being heard by the view service.
            EventKind::Elected { rival: Some(rival), .. } => {
                let is_unheard = |it: NodeId| store.role(it) == ServerRole::ViewService && blocks(fault, *rival, it);
                if blocks(fault, node, *rival) || store.server_ids().any(is_unheard) {
                    Role::OnTheWay
                } else {
                    Role::Nearby
                }
            }
            EventKind::Elected { .. } => Role::Nearby,
            _ => Role::OnTheWay,
        }
    }

    fn role_of_fault(&self, index: usize, story: &Story) -> Role {
        // Concurrent writes need no fault. Faults only decide which servers the clients meet.
        if story.unaware.is_some() {
            return Role::Past;
        }
        let Step { at, input, .. } = &self.steps[index];
        let called = self.witnesses.first().map_or(Time::ZERO, |first| self.record.run.operations()[*first].called);
        let (until, began) = (self.repair(index).unwrap_or(Time::MAX), story.start.unwrap_or(called));
        let is_over = match input {
            Input::Wipe(_) => story.start.is_some() && until < began,
            Input::Message { fate: Fate::Hold, .. } => false,
            Input::Message { .. } | Input::Fire { .. } => at.time < began,
            _ => until < began,
        };
        let role = |told: &Told| self.role_in(told, input, at.time..=until, story);
        match (story.led_to_by(at.time..=until, input).map(role).max(), input) {
            (Some(role), _) => role,
            _ if is_over && story.start.is_some() => Role::Past,
            _ if is_over => Role::Doubtful,
            (None, Input::Slow { .. } | Input::Fire { .. } | Input::Message { fate: Fate::Deliver, .. }) => {
                Role::Timing
            }
            (None, input) if input.fault() == Some(Fault::BadLinks) => Role::Timing,
            // With a single copy, these only decide which requests are answered before its loss.
            (None, Input::Pause(_) | Input::Cut(_) | Input::Hold(_) | Input::DropNext(_) | Input::Message { .. })
                if self.store().servers == 1 && story.start.is_some() =>
            {
                Role::Timing
            }
            (None, _) if !story.events.is_empty() && !self.concerns(story, input) => Role::Timing,
            (None, _) => Role::Plausible,
        }
    }

    /// Whether a fault hits a server of a story, or its link to another server.
    fn concerns(&self, story: &Story, fault: &Input) -> bool {
        let is_between_servers = |(from, to): (NodeId, NodeId)| {
            self.store().is_server(from) && self.store().is_server(to) && (story.is_about(from) || story.is_about(to))
        };
        match fault {
            Input::Crash(node) | Input::Wipe(node) if self.store().timestamp_server() == Some(*node) => {
                !story.events.iter().any(|told| matches!(told.event.kind, EventKind::ReadAsOf { .. }))
            }
            Input::Crash(node)
            | Input::Wipe(node)
            | Input::Pause(node)
            | Input::Clock { node, .. }
            | Input::ClockSpeed { node, .. }
            | Input::FlipBit { node, .. }
            | Input::DamageFile { node, .. } => story.is_about(*node),
            Input::Cut(links) => links.directions().into_iter().any(is_between_servers),
            Input::Hold(pattern) | Input::DropNext(pattern) => {
                pattern.from.zip(pattern.to).is_none_or(is_between_servers)
            }
            Input::Message { .. } => false,
            _ => true,
        }
    }
}
