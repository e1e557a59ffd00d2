//! How a [`Raft`] server changes the members of its cluster, as in sections 4.1 to 4.3 of Ongaro's thesis.
//!
//! An administrator requests a set of members in a numbered *view*. The leader gets there by adding or removing one
//! server per log entry, so that the majorities before and after each change overlap. A new server starts as a
//! *learner*: it receives the log, but doesn't vote until it has caught up.

use alloc::vec::Vec;

use kvs_process::process::{NodeId, StoreContext};
use kvs_process::replication::{LogCommand, Members};
use kvs_process::routing::view::ShardView;

use super::leadership::FollowerProgress;
use super::{CATCHES_UP, Cx, JOINS, LEAVES, RETIRED, Raft, RaftRole, Rule, Timer};

impl Raft {
    /// Returns the current members according to this server's log. A membership change takes effect as soon as it is
    /// appended, and is undone if its entry is truncated.
    pub(super) fn members(&self) -> &Members {
        self.log.members()
    }

    /// Whether this server is a voting member.
    pub(super) fn is_member(&self) -> bool {
        self.members().contains(self.me)
    }

    /// Whether this server may start an election. Every member may. So may a removed server that doesn't know yet that
    /// its removal is committed, because it could be the only server with the newest entry, and so the only one able to
    /// win. Thesis, section 4.2.2.
    pub(super) fn may_start_election(&self) -> bool {
        self.is_member() || self.log.last_change_index() > self.commit
    }

    /// Takes an administrator's request for new members; ignores it if it is not newer than the last one.
    pub(super) fn request_members(&mut self, view: &ShardView, cx: &mut Cx<'_>) {
        if self
            .requested
            .as_ref()
            .is_none_or(|requested| requested.view < view.epoch)
        {
            self.requested = Some(Members::new(view.epoch, view.nodes()));
            if let RaftRole::Leader(leadership) = &mut self.role {
                leadership.removal_round = None;
            }
            self.change_members(cx);
        }
    }

    /// Takes the leader's next step towards the requested members.
    pub(super) fn change_members(&mut self, cx: &mut Cx<'_>) {
        if !self.leads() || (self.requested.is_none() && self.is_member()) {
            return;
        }

        let is_last_change_committed = self.log.last_change_index() <= self.commit;
        let members = self.members().clone();
        // Ignore the administrator's request if the log already has the members from a newer request.
        let requested = match &self.requested {
            Some(requested) if requested.view >= members.view => requested.clone(),
            _ => members.clone(),
        };

        self.add_learners(&requested, cx);
        if is_last_change_committed {
            self.drop_removed_followers(&members, &requested, cx);
        }
        if is_last_change_committed && !self.is_member() {
            self.retire_from_lead(cx);
            return;
        }
        if requested.servers == members.servers {
            return;
        }

        let next = if cx.rule(Rule::OneChangeAtATime, true) {
            // Old and new majorities are only sure to overlap if no other membership change is in progress. An earlier
            // leader may have started a change that this leader never received. Committing an entry of the current term
            // ensures that such a change can't take effect.
            if !is_last_change_committed || cx.rule(Rule::ChangeAfterOwnEntry, !self.has_committed_own_entry()) {
                return;
            }
            let Some(next) = self.next_members(&members, &requested, cx) else {
                return;
            };
            next
        } else {
            requested
        };
        if let RaftRole::Leader(leadership) = &mut self.role {
            leadership.removal_round = None;
        }
        self.append(LogCommand::Members(next), cx);
        self.advance_commit(cx);
        self.replicate(cx);
    }

    /// Returns the next set of members, which differs from the current one by one server, or None if the leader has to
    /// wait.
    ///
    /// Of the servers that have to leave, the dead ones go first, because every later step is safer without them. Then
    /// new servers join as they catch up. Finally, the running servers leave, with the leader last.
    ///
    /// A new server that doesn't reply won't hold up the removals, as long as a majority of the requested servers are
    /// already members.
    fn next_members(&mut self, members: &Members, requested: &Members, cx: &mut Cx<'_>) -> Option<Members> {
        let RaftRole::Leader(leadership) = &self.role else {
            return None;
        };
        let now = cx.now();
        let is_silent = |server: &NodeId| leadership.is_silent(*server, now, self.options.election_timeout);
        let joining = || {
            requested
                .servers
                .iter()
                .copied()
                .filter(|server| !members.contains(*server))
        };
        let leaving = || {
            members
                .servers
                .iter()
                .copied()
                .filter(|server| !requested.contains(*server))
        };

        if let Some(dead) = leaving().find(is_silent) {
            return Some(members.without(requested.view, dead));
        }

        let has_caught_up = |server: &NodeId| leadership.has_caught_up(*server) && !is_silent(server);
        if let Some(new) = joining().find(|server| !self.options.catch_up || has_caught_up(server)) {
            return Some(members.with(requested.view, new));
        }

        let awaits_learner = joining().any(|server| !is_silent(&server));
        let staying = members
            .servers
            .iter()
            .filter(|server| requested.contains(**server))
            .count();
        if awaits_learner || staying < requested.majority() as usize {
            return None;
        }

        let leaving = leaving().collect();
        self.without_running_server(members, requested.view, leaving, cx)
    }

    /// Returns `members` minus one of the `leaving` servers, all of which are still running. Returns None until a
    /// majority of the servers that would remain has answered a heartbeat round, and starts that round if necessary.
    fn without_running_server(
        &mut self,
        members: &Members,
        view: u32,
        mut leaving: Vec<NodeId>,
        cx: &mut Cx<'_>,
    ) -> Option<Members> {
        if leaving.is_empty() {
            return None;
        }
        // The leader goes last, because its removal causes an election.
        leaving.sort_by_key(|server| *server == self.me);

        // A removal that too few servers can commit would stay pending and block all later changes. So the leader first
        // checks that a majority of the remaining members replies.
        let round = self.ensure_removal_round(cx)?;
        let RaftRole::Leader(leadership) = &self.role else {
            return None;
        };
        leaving
            .into_iter()
            .map(|server| members.without(view, server))
            .find(|next| leadership.confirmed_round(next) >= round)
    }

    /// Returns the heartbeat round that must be answered before the next removal, and starts it if there is none yet.
    fn ensure_removal_round(&mut self, cx: &mut Cx<'_>) -> Option<u64> {
        let RaftRole::Leader(leadership) = &self.role else {
            return None;
        };
        if let Some(round) = leadership.removal_round {
            return Some(round);
        }

        self.begin_round(cx);
        let RaftRole::Leader(leadership) = &mut self.role else {
            return None;
        };
        leadership.removal_round = Some(leadership.round);
        leadership.removal_round
    }

    /// Starts to replicate the log to new servers. They are learners and do not vote yet.
    fn add_learners(&mut self, requested: &Members, cx: &mut Cx<'_>) {
        let me = self.me;
        let last = self.log.last().index;
        for server in requested.servers.iter().copied().filter(|server| *server != me) {
            let RaftRole::Leader(leadership) = &mut self.role else {
                return;
            };
            let is_new = leadership.start_replicating(server, FollowerProgress::for_learner(last, cx.now()));
            if is_new {
                cx.mark(JOINS, server_number(server));
                self.send_entries(server, cx);
            }
        }
    }

    /// Stops replicating to removed servers, after one last message that tells them of their removal. A server that
    /// misses this message may request votes, but the members will ignore it.
    fn drop_removed_followers(&mut self, members: &Members, requested: &Members, cx: &mut Cx<'_>) {
        let RaftRole::Leader(leadership) = &self.role else {
            return;
        };
        let is_gone = |server: &NodeId| !members.contains(*server) && !requested.contains(*server);
        let gone: Vec<NodeId> = leadership.followers().filter(is_gone).collect();
        for server in gone {
            cx.mark(LEAVES, server_number(server));
            self.send_entries(server, cx);
            if let RaftRole::Leader(leadership) = &mut self.role {
                leadership.stop_replicating(server);
            }
        }
    }

    /// Steps down after this leader's own removal is committed. A last round of heartbeats tells the other servers,
    /// which then elect a new leader.
    fn retire_from_lead(&mut self, cx: &mut Cx<'_>) {
        self.begin_round(cx);
        self.step_down(self.term, None, cx);
        self.retire(cx);
    }

    /// Leaves the cluster: becomes a follower without a leader and stops the election timer.
    pub(super) fn retire(&mut self, cx: &mut Cx<'_>) {
        cx.mark(RETIRED, u64::from(self.members().view));
        self.leader = None;
        self.role = RaftRole::Follower;
        cx.cancel_timer(Timer::Election);
    }

    /// Checks the progress of a learner (a joining server) after its reply. The learner has caught up if it received
    /// the whole log within one election timeout. Otherwise it gets another try, with the entries that were added in
    /// the meantime.
    pub(super) fn update_learner(&mut self, server: NodeId, cx: &mut Cx<'_>) {
        let last = self.log.last().index;
        let RaftRole::Leader(leadership) = &mut self.role else {
            return;
        };
        let has_caught_up = leadership.update_learner(server, last, cx.now(), self.options.election_timeout);
        if has_caught_up {
            cx.mark(CATCHES_UP, server_number(server));
        }
    }
}

/// Returns the number by which users know a server. It counts from 1, while node IDs count from 0.
fn server_number(server: NodeId) -> u64 {
    u64::from(server.0) + 1
}

#[cfg(test)]
mod tests {
    use super::*;

    fn members(servers: &[u32]) -> Members {
        Members::new(1, servers.iter().copied().map(NodeId))
    }

    #[test]
    fn majorities_overlap_when_one_server_changes() {
        for n in 1..8 {
            let members = Members::new(1, (0..n).map(NodeId));
            assert!(members.majorities_overlap(&members));
            assert!(members.majorities_overlap(&members.with(2, NodeId(9))));
            assert!(members.with(2, NodeId(9)).majorities_overlap(&members));
        }
    }

    #[test]
    fn majorities_may_not_overlap_when_two_servers_change() {
        assert!(!members(&[0, 1, 2]).majorities_overlap(&members(&[0, 1, 2, 3, 4])));
        assert!(!members(&[0, 1, 2]).majorities_overlap(&members(&[0, 3, 4])));
        assert!(!members(&[0]).majorities_overlap(&members(&[1])));
        assert!(members(&[0, 1, 2, 3]).majorities_overlap(&members(&[0, 1, 2])));
    }
}
