//! Leaves out causes whose experiments may have ended the anomaly by chance.
//!
//! Any change to a run shifts its timing, and can send a client to another server. So a replay without the anomaly
//! proves little by itself. It counts if the story shows how the cause acted, or if there is no better one.

use alloc::vec::Vec;

use kvs_core::sorted::SortedSet;

use super::experiments::{Lab, Suspect};
use super::roles::Role;
use super::story::{Story, Told, is_volatile};
use super::{EventKind, Experiment, Statement};
use crate::Input;

/// A fault or an option, with a replay that is without it and without the anomaly.
pub(super) struct Cause {
    /// Its index among the suspects.
    pub(super) suspect: usize,
    pub(super) role: Role,
    pub(super) is_option: bool,
    /// Whether it is an option that has left its mark in a step that matters.
    pub(super) is_marked: bool,
    pub(super) experiment: Experiment,
}

impl Cause {
    /// Whether the story shows how it acted.
    fn is_told(&self) -> bool {
        self.role >= Role::OnTheWay
    }

    /// Whether its experiment takes nothing else away.
    fn is_enough(&self) -> bool {
        self.experiment.also_without.is_empty()
    }
}

impl Lab<'_> {
    /// Removes the causes that are doubtful beside the other ones.
    pub(super) fn drop_doubtful(&mut self, causes: &mut Vec<Cause>, story: &Story) -> Option<()> {
        let events = || story.events.iter().filter(|told| !told.is_optional).map(|told| &told.event);
        let is_wipe = |cause: &Cause| {
            self.suspects[cause.suspect].step().is_some_and(|it| matches!(self.steps[it].input, Input::Wipe(_)))
        };
        let has_wipe = causes.iter().any(|it| it.is_told() && is_wipe(it))
            || events().any(|it| {
                matches!(it.kind, EventKind::Down { wiped: Some(_), .. })
                    && self.store().timestamp_server() == Some(it.node)
            });
        let has_loss = has_wipe || events().any(|it| matches!(it.kind, EventKind::Crashed { is_logged: false, .. }));
        let options = causes.iter().filter(|it| it.is_option).count();
        let has_told_option = causes.iter().any(|it| it.is_option && it.is_told());
        let has_told_cause = causes.iter().any(Cause::is_told);
        let has_mark = causes.iter().any(|it| it.is_marked);

        // An experiment that takes other causes away, too, shows little.
        if !story.events.is_empty() && (has_told_cause || options > 0) {
            causes.retain(|it| it.is_option || it.is_told() || it.is_enough());
        }
        if has_loss || causes.iter().any(|it| !it.is_option && it.is_enough()) {
            causes.retain(|it| it.experiment.also_without.len() < 2);
        }

        // After the loss of a disk or of the only copy, no option keeps the guarantee.
        let is_lost_anyway = has_wipe || (has_loss && is_volatile(self.store()) && !self.store().is_one_copy());
        let is_idle = |it: &Cause| match it.is_marked {
            true => has_told_option && self.is_marked_too_late(it, story),
            false => is_lost_anyway || ((has_mark || it.role == Role::Doubtful) && it.experiment.elsewhere.is_some()),
        };
        causes.retain(|it| !it.is_option || it.is_told() || !is_idle(it));

        // An option may only have shifted the timing. Then the guarantee also breaks without it.
        let mut lucky = Vec::new();
        for it in causes.iter().filter(|it| it.is_option && !it.is_told()) {
            if (has_told_option && it.role == Role::Doubtful) || (options > 1 && self.ever_breaks(&[it.suspect])?) {
                lucky.push(it.suspect);
            }
        }
        for cause in causes.iter_mut() {
            self.prefer_partner(cause, story)?;
        }
        let mut seen = SortedSet::new();
        causes.retain(|it| seen.insert(it.suspect));

        // A cause says little if the anomaly only moves or hides, or if it has other causes, too.
        let is_weak = |it: &Cause| {
            let Experiment { ending, is_broken, .. } = &it.experiment;
            let is_hidden = self.is_overwritten(ending) || (has_told_cause && ending.is_silent());
            !it.is_told() && (!it.is_enough() || *is_broken || is_hidden || lucky.contains(&it.suspect))
        };
        // No fault is blamed if its replay is wrong, too, or may only have escaped the anomaly.
        let is_in_doubt = |it: &Cause| {
            let Experiment { elsewhere, early, is_broken, .. } = &it.experiment;
            *is_broken || is_weak(it) || (!it.is_told() && (elsewhere.is_some() || early.is_some()))
        };
        causes.retain(|it| it.is_option || !is_in_doubt(it));
        if has_loss || !causes.iter().all(is_weak) {
            // A rule that was missing in this run stays, unless there is a better one.
            let has_better_option = causes.iter().any(|it| it.is_option && !is_weak(it));
            let needs_no_fault =
                |it: &Cause| it.experiment.also_without.iter().all(|other| matches!(other, Statement::Option { .. }));
            causes
                .retain(|it| !is_weak(it) || ((it.is_marked || !has_loss) && needs_no_fault(it) && !has_better_option));
        }
        Some(())
    }

    /// Whether an option left its mark on a read that no server could have answered better.
    fn is_marked_too_late(&self, cause: &Cause, story: &Story) -> bool {
        let Suspect::Option(option, _) = self.suspects[cause.suspect] else { return false };
        let Some((at, node, _)) = self.mark(option, story) else { return false };
        story
            .events
            .iter()
            .any(|Told { event, .. }| story.is_beyond_help(event) && (event.at, event.node) == (at, node))
    }

    /// Replaces a cause that matters only together with another one of its kind, if that one matters alone.
    fn prefer_partner(&mut self, cause: &mut Cause, story: &Story) -> Option<()> {
        let is_partner = |it: &Suspect| match (&*cause.experiment.also_without, *it) {
            ([Statement::Option { option, .. }], Suspect::Option(it, _)) => it.name == option.name,
            ([Statement::Fault { at, input, .. }], Suspect::Step(it)) if !cause.is_option => {
                (self.steps[it].at.time, &self.steps[it].input) == (*at, input)
                    && self.role(Suspect::Step(it), story) >= Role::OnTheWay
            }
            _ => false,
        };
        if let Some(partner) = self.suspects.iter().position(is_partner)
            && let Some(found) = self.try_cause(partner, self.role(self.suspects[partner], story), &[], story)?
            && (found.is_option || !found.experiment.is_broken)
        {
            *cause = found;
        }
        Some(())
    }
}
