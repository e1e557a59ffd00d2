//! Finds the step in which a missing rule mattered, among all those in which it left its mark.

use alloc::vec::Vec;

use kvs_core::process::{Mark, NodeId};
use kvs_core::time::{Span, Time};
use kvs_core::zoo::OptionSpec;

use super::experiments::Lab;
use super::record::Lapse;
use super::story::{Story, Told};
use super::{EventKind, Possession};

/// The longest time from a vote to the election that it is part of.
const VOTING: Span = Span::from_secs(1);

impl Lab<'_> {
    /// Returns where a node acted without the rule of an option in an event of a story.
    pub(super) fn told_mark(&self, option: &OptionSpec, story: &Story) -> Option<&Lapse> {
        let lapses = || self.record.seen.lapses.iter().filter(|lapse| Some(lapse.mark) == option.mark);
        let at = |node: NodeId, at: Time| lapses().rfind(|lapse| (lapse.node, lapse.at.time) == (node, at));
        let since_restart = |node: NodeId, at: Time| {
            let restart = self.record.seen.restart(node, at.into());
            lapses().filter(move |it| it.node == node && it.at.time <= at && Some(it.at) >= restart)
        };
        let find = |Told { event, .. }: &Told| match &event.kind {
            EventKind::Crashed { restart, .. } | EventKind::Down { restart, .. } => at(event.node, (*restart)?),
            EventKind::ReadAsOf { server, .. } => at(*server, event.at),
            // A vote comes before its election.
            EventKind::Elected { is_lacking: true, .. }
                if option.group == "Safety" && self.store().raft().is_some() =>
            {
                let group = self.store().groups().find(|group| group.contains(&event.node.0))?;
                lapses().rfind(|it| group.contains(&it.node.0) && (it.at.time..it.at.time + VOTING).contains(&event.at))
            }
            // Asking others helps only a server that didn't know the greatest version.
            EventKind::Stamped { unaware: None, .. } => None,
            _ if story.is_beyond_help(event) => None,
            // A reply waits for the disk.
            EventKind::Answered { read, had, .. } => {
                let read = &self.record.run.operations()[*read];
                let mut before = since_restart(event.node, event.at);
                let is_own = |it: &&Lapse| it.subject == u64::from(read.id.sequence) && read.called <= it.at.time;
                // A replica that is stuck, or has skipped a slot, went wrong before the read.
                let is_astray = matches!(had, Possession::Blocked(_) | Possession::Behind(_, Some(_)));
                before
                    .clone()
                    .rfind(is_own)
                    .or_else(|| before.next_back().filter(|it| is_astray || it.at.time == event.at))
            }
            // A slot that came too early was executed before the one that replaces its value.
            EventKind::Replaced { .. } if self.store().paxos().is_some() && option.group == "Safety" => {
                since_restart(event.node, event.at).next_back()
            }
            _ => at(event.node, event.at),
        };
        let is_told = |told: &&Told| !told.is_optional || matches!(told.event.kind, EventKind::Down { .. });
        // If another write has a greater version, the damage was done when the missing one got its own.
        let is_decisive = |told: &&Told| match told.event.kind {
            // A backup or the head of a chain has shown a write that was not committed.
            EventKind::Confirmed { read: Some(_), role, .. } => {
                self.store().primary_backup().is_some() && !["primary", "tail"].contains(&role)
            }
            EventKind::Stamped { .. } | EventKind::Replaced { .. } | EventKind::Answered { .. } => true,
            _ => false,
        };
        let conflict = story.events.iter().position(|told| matches!(told.event.kind, EventKind::Conflict { .. }));
        let (before, after) = story.events.split_at(conflict.unwrap_or(story.events.len()));
        story.events.iter().filter(is_decisive).chain(before.iter().rev().chain(after).filter(is_told)).find_map(find)
    }

    /// Returns where a node acted without the rule of an option: in an event of the story, or the last time before it
    /// answered the wrong read or the subject, or while it served another witness, or else the only time.
    pub(super) fn mark(&self, option: &OptionSpec, story: &Story) -> Option<(Time, NodeId, Mark)> {
        let (seen, operations) = (&self.record.seen, self.record.run.operations());
        let lapses: Vec<&Lapse> = seen.lapses.iter().filter(|lapse| option.mark == Some(lapse.mark)).collect();
        let mut own = story.read().into_iter().chain(self.witnesses.iter().rev().copied()).filter_map(|index| {
            let (answer, _) = seen.answer(operations[index].id, None)?;
            let mut before = lapses.iter().filter(|it| it.node == answer.server && it.at <= answer.at);
            let last = before.clone().next_back()?;
            let is_own = last.at.time >= operations[index].called;
            let is_wrong = index == self.anomaly.subject || Some(index) == story.read();
            // An earlier one matters if it is the first since the write began, and since the server restarted.
            let began = story.events.last().map_or(Time::MAX, |told| operations[told.event.write].called);
            let restart = seen.restart(answer.server, answer.at);
            let first = before.find(|it| it.at.time >= began && Some(it.at) >= restart);
            if is_own { Some(last) } else { is_wrong.then(|| first.unwrap_or(last)) }
        });
        let of_client = self.witnesses.iter().rev().find_map(|index| {
            let (operation, client) = (&operations[*index], operations[*index].client());
            let period = operation.called..=operation.ended.as_ref()?.at;
            lapses.iter().rfind(|it| it.node == client && period.contains(&it.at.time))
        });
        let other = own.next().or(of_client).or(lapses.first().filter(|_| lapses.len() == 1)).copied();
        let lapse = self.told_mark(option, story).or(other)?;
        Some((lapse.at.time, lapse.node, lapse.mark))
    }
}
