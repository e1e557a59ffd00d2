//! Tells how the servers of a group came to disagree: by an election, or by a slot that was decided twice.

use alloc::vec::Vec;
use core::ops::RangeInclusive;

use kvs_core::consensus::ReadMode;
use kvs_core::op::RequestId;
use kvs_core::process::NodeId;
use kvs_core::time::Time;
use kvs_core::zoo::Role;

use super::is_volatile;
use super::teller::Teller;
use crate::check::explain::EventKind;
use crate::check::explain::event::CATCH_UP;
use crate::check::explain::trail::{Change, Execution};
use crate::world::Moment;

impl<'a> Teller<'a> {
    /// Tells that a slot was executed with two commands in a period, in the group of a server. Returns whether it was.
    pub(super) fn conflict(&mut self, node: NodeId, period: RangeInclusive<Moment>) -> bool {
        let id = self.operations[self.write].id;
        let conflicts = self.trail.conflicts.iter();
        let conflicts =
            conflicts.filter(|[_, it]| period.contains(&it.at) && self.trail.group(it.node) == self.trail.group(node));
        // A server that had the write and lost it doesn't lack it because of what the slot had before.
        let has_lost = *period.start() > Moment::default();
        let conflicts = conflicts.filter(|[_, it]| !has_lost || !it.requests.contains(&id));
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
        // A server that has lost its disk, or has none, has forgotten its votes.
        for outage in self.record.seen.outages.iter().filter(|it| self.trail.group(it.node) == self.trail.group(node)) {
            let (at, kind) = self.record.down(*outage, true);
            let has_forgotten = is_volatile(self.store) || matches!(kind, EventKind::Down { wiped: Some(_), .. });
            let Some(until) = outage.until.filter(|until| *until < second.at) else { continue };
            // With some options, any restart shortly before the decision makes a server forget its vote.
            let is_near = until.time + CATCH_UP > first.at.time && until.time < first.at.time + CATCH_UP;
            if self.has_copy(outage.node) && (is_near || has_forgotten && until > first.at) {
                let executor = if until > first.at { second.node } else { first.node };
                self.add_outage((at, kind), outage.node, !has_forgotten || outage.node != executor);
            }
        }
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
        elections.sort_by_key(|(_, change)| change.at);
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
                // A slow server can win an old election after a newer one. Without terms, both are None.
                election.state.term >= self.trail.state(actor, at).term
                    && *leader != actor
                    && since.map(|it| &it.state).all(|it| it.leads || it.is_down)
                    && (self.trail.state(actor, at).waits_in.is_none() || *leader == confirmer)
            };
            chosen.extend(self.elected(actor, at).into_iter().find(has_missed).map(|it| (it, Some(actor))));
        }
        let is_ignorant = |(leader, change): &(NodeId, &Change)| {
            // A leader that gets the write back later has done no harm.
            let mut since = self.trail.changes(*leader, until).iter().filter(|it| it.at >= change.at);
            let is_without = !since.any(|it| self.has(&it.state)) || self.has_dropped_log(*leader, change);
            change.at > confirmed && self.has_copy(*leader) && is_without
        };
        let is_home = self.trail.group(node) == self.trail.group(confirmer);
        let ignorant = self.elected(node, until).into_iter().find(is_ignorant).filter(|_| is_home);
        // The last leader before a conflict has proposed the second command.
        let conflict = self.story.events.iter().find(|told| matches!(told.event.kind, EventKind::Conflict { .. }));
        let proposer = conflict.and_then(|conflict| self.elected(node, conflict.at).pop());
        let proposer = proposer.filter(|(leader, change)| change.at > confirmed && !self.has_copy(*leader));
        chosen.extend(ignorant.or(proposer).map(|it| (it, None)));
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
            let is_log_short = !is_lacking && self.has_dropped_log(leader, change);
            let kind = EventKind::Elected { role: change.state.role, is_lacking, is_log_short, voter, rival };
            self.add(change.at, leader, self.write, kind, vote.iter().map(|vote| vote.id).collect());
            for outage in self.record.seen.outages.iter().filter(|it| self.store.role(it.node) == Role::ViewService) {
                if let (at, kind @ EventKind::Down { wiped: Some(_), .. }) = self.record.down(*outage, true)
                    && at < change.at
                {
                    self.add(at, outage.node, self.write, kind, Vec::new()).is_optional = true;
                }
            }
            is_lacking.then_some(leader).into_iter().chain(voter).for_each(|node| self.lack(node, change.at));
        }
    }

    /// Whether a new primary of Viewstamped Replication has the write applied, but has adopted a log without it.
    fn has_dropped_log(&self, leader: NodeId, election: &Change) -> bool {
        let had_it = self.trail.changes(leader, election.at).iter().any(|change| change.state.slot.is_some());
        self.store.vr().is_some() && had_it && election.state.slot.is_none()
    }

    /// Returns since when no server in the group of a server has led. None if one leads, or none has led.
    pub(super) fn leaderless_since(&self, member: NodeId, at: Moment) -> Option<Time> {
        // A new primary may answer reads before it leads.
        self.store.primary_backup().is_none().then_some(())?;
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
