//! Tells how the servers of a group came to disagree: by an election, or by a slot that was decided twice.

use alloc::vec::Vec;

use kvs_core::consensus::ReadMode;
use kvs_core::op::RequestId;
use kvs_core::process::NodeId;
use kvs_core::sorted::{self};
use kvs_core::time::Time;

use super::teller::Teller;
use crate::check::explain::EventKind;
use crate::check::explain::trail::{Change, Execution};
use crate::world::Moment;

impl<'a> Teller<'a> {
    /// Tells that a slot was executed with two commands in the group of a server. Returns whether it was.
    pub(super) fn conflict(&mut self, node: NodeId, until: Moment) -> bool {
        let id = self.operations[self.write].id;
        let conflicts = self.trail.conflicts.iter();
        let conflicts =
            conflicts.filter(|[_, it]| it.at <= until && self.trail.group(it.node) == self.trail.group(node));
        let is_unrelated = |both: &&[Execution; 2]| both.iter().all(|it| !it.requests.contains(&id));
        // The fate of some other slot tells less than an election, and nothing about a read that uses no slot.
        let is_any_enough = !self.has_leader_with_log() && self.store.reads() != Some(ReadMode::Local);
        let conflict = conflicts.min_by_key(is_unrelated).filter(|both| is_any_enough || !is_unrelated(both));
        let has_peers = self.store.groups().any(|group| group.len() > 1);
        let Some([first, second]) = conflict.filter(|_| has_peers) else { return false };
        let index = |id: &RequestId| self.operations.iter().position(|it| it.id == *id);
        let command = |execution: &Execution| execution.requests.iter().filter_map(index).collect();
        let earlier = (first.node, first.at.time, command(first));
        let kind = EventKind::Conflict { slot: first.slot, command: command(second), earlier };
        self.add(second.at, second.node, self.write, kind, Vec::new());
        true
    }

    /// Returns the elections in the group of a server, in the order of time.
    fn elected(&self, member: NodeId, until: Moment) -> Vec<(NodeId, &'a Change)> {
        let mut elections = Vec::new();
        for node in self.store.server_ids().filter(|it| self.trail.group(*it) == self.trail.group(member)) {
            // A server that leads as soon as it boots was not elected.
            let steps = self.trail.changes(node, until).windows(2).filter(|it| !it[0].state.is_down);
            elections.extend(steps.filter(|it| it[1].state.leads && !it[0].state.leads).map(|it| (node, &it[1])));
        }
        sorted::sort_by_key(&mut elections, |(_, change)| change.at);
        elections
    }

    /// Tells the elections that matter: one that an older leader had missed when it acted, and the first one of a
    /// leader without the write.
    pub(super) fn elections(&mut self, node: NodeId, until: Moment) {
        let Some((_, confirmer, confirmed)) = self.confirmed else { return };
        let mut chosen = Vec::new();
        for (actor, at) in [(node, until), (confirmer, confirmed)] {
            let has_missed = |(leader, election): &(NodeId, &Change)| {
                let since = self.trail.changes(actor, at).iter().skip(self.trail.changes(actor, election.at).len() - 1);
                *leader != actor
                    && since.map(|it| &it.state).all(|it| it.leads)
                    && self.trail.state(actor, at).waits_in.is_none()
            };
            chosen.extend(self.elected(actor, at).pop().filter(has_missed).map(|it| (it, Some(actor))));
        }
        let has_conflict = self.story.events.iter().any(|told| matches!(told.event.kind, EventKind::Conflict { .. }));
        let is_ignorant = |(leader, change): &(NodeId, &Change)| {
            change.at > confirmed && if self.has_copy(*leader) { !self.has(&change.state) } else { has_conflict }
        };
        let is_home = self.trail.group(node) == self.trail.group(confirmer);
        chosen.extend(self.elected(node, until).into_iter().find(is_ignorant).filter(|_| is_home).map(|it| (it, None)));
        for ((leader, change), rival) in chosen {
            if self
                .story
                .events
                .iter()
                .any(|it| it.at == change.at && matches!(it.event.kind, EventKind::Elected { .. }))
            {
                continue;
            }
            let (is_late, vote) = (change.at > confirmed, change.cause.map(|(transit, _)| transit));
            let vote =
                vote.filter(|it| is_late && self.store.primary_backup().is_none() && self.lacks(it.from, change.at));
            let (is_lacking, voter) = (is_late && self.lacks(leader, change.at), vote.map(|vote| vote.from));
            let kind = EventKind::Elected { role: change.state.role, is_lacking, voter, rival };
            self.add(change.at, leader, self.write, kind, vote.iter().map(|vote| vote.id).collect());
            is_lacking.then_some(leader).into_iter().chain(voter).for_each(|node| self.lack(node, change.at));
        }
    }

    /// Returns since when no server in the group of a server has led. None if one leads, or none has led.
    pub(super) fn leaderless_since(&self, member: NodeId, at: Moment) -> Option<Time> {
        let mut since = None;
        for node in self.store.server_ids().filter(|it| self.trail.group(*it) == self.trail.group(member)) {
            (!self.trail.state(node, at).leads).then_some(())?;
            since = since.max(self.parting(node, at, |state| state.leads).map(|parting| parting.after.at.time));
        }
        since
    }

    pub(super) fn has_leader_with_log(&self) -> bool {
        self.store.raft().is_some() || self.store.vr().is_some()
    }
}
