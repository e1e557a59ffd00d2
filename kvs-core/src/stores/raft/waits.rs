//! What a Raft server waits for, and why.

use alloc::string::String;
use alloc::vec::Vec;

use kvs_process::options::RuleSet;
use kvs_process::process::NodeId;
use kvs_process::status::Wait;

use super::leadership::Leadership;
use super::{Raft, RaftRole, Rule};

const WHY_LEADER: &str = "Only a leader can add entries to the log.";
const WHY_PRE_VOTE: &str = "Only a majority can elect a leader, so a server first asks whether it could win.";
const WHY_VOTE: &str = "Any two majorities share a server, which votes only once, so a term has at most one leader.";
const WHY_COMMIT: &str =
    "It takes a majority, because any two majorities overlap. So the next leader will have every committed entry.";
const WHY_OWN_TERM: &str = "A leader commits an entry of an earlier term only together with an entry of its own term.";
const WHY_READ: &str = "A majority must confirm that it still leads, because a newer leader could have newer values.";
const WHY_CATCH_UP: &str = "A member that is far behind could delay commits.";

impl Raft {
    /// Returns the waits of the server's current role.
    pub(super) fn role_waits(&self) -> Vec<Wait> {
        let election = match &self.role {
            RaftRole::Leader(leadership) => {
                let mut waits = self.commit_waits(leadership);
                waits.extend(self.read_waits(leadership));
                waits.extend(self.membership_waits(leadership));
                return waits;
            }
            RaftRole::Follower if self.leader.is_some() || !self.may_start_election() => return Vec::new(),
            RaftRole::Follower => {
                let peers: Vec<NodeId> = self.peers().collect();
                Wait::needing("get new entries", "a leader", &peers).because(WHY_LEADER)
            }
            RaftRole::PreCandidate(votes) => self
                .majority_wait("start an election".into(), WHY_PRE_VOTE)
                .answered_by(votes.voters()),
            RaftRole::Candidate(votes) => self
                .majority_wait("win the election".into(), WHY_VOTE)
                .answered_by(votes.voters()),
        };
        vec![election.blocking_all()]
    }

    /// Returns a wait for each entry that is not committed.
    fn commit_waits(&self, leadership: &Leadership) -> Vec<Wait> {
        let first_own = self.log.first_of_term_at(self.log.last().index);
        let mut waits = Vec::new();
        for (index, entry) in self.log.iter().filter(|(index, _)| *index > self.commit) {
            let (counted_index, reason) = if index < first_own && self.options.rules.is_on(Rule::CommitOwnTerm) {
                (first_own, WHY_OWN_TERM)
            } else {
                (index, WHY_COMMIT)
            };
            let stored = leadership.matched().filter(|(_, matched)| *matched >= counted_index);

            let mut blocked: Vec<_> = entry.command.requests().iter().map(|request| request.id).collect();
            if index == first_own && !self.has_committed_own_entry() {
                blocked.extend(leadership.reads.iter().map(|read| read.request.id));
            }

            let wait = self
                .majority_wait(format!("commit entry {index}"), reason)
                .answered_by([self.me])
                .answered_by(stored.map(|(follower, _)| follower));
            waits.push(wait.blocking(blocked));
        }
        waits
    }

    /// Returns a wait for each read whose heartbeat round is not confirmed.
    fn read_waits(&self, leadership: &Leadership) -> Vec<Wait> {
        let confirmed = leadership.confirmed_round(self.members());
        let mut waits = Vec::new();
        for read in leadership.reads.iter().filter(|read| read.round > confirmed) {
            let id = read.request.id;
            let answered = leadership
                .followers
                .iter()
                .filter(|(_, progress)| progress.round >= read.round);
            let wait = self
                .majority_wait(format!("answer {}'s read", id.client.node), WHY_READ)
                .answered_by([self.me])
                .answered_by(answered.map(|(follower, _)| *follower));
            waits.push(wait.blocking([id]));
        }
        waits
    }

    /// Returns what the leader needs before it appends the next change of members.
    fn membership_waits(&self, leadership: &Leadership) -> Vec<Wait> {
        let mut waits = Vec::new();
        let Some(requested) = &self.requested else { return waits };

        for server in leadership.followers() {
            let is_joining = requested.contains(server) && !self.members().contains(server);
            if is_joining && self.options.catch_up && !leadership.has_caught_up(server) {
                let goal = format!("make {server} a member");
                waits.push(Wait::needing(goal, "that server to catch up", &[server]).because(WHY_CATCH_UP));
            }
        }
        if leadership.removal_round.is_some() {
            let peers: Vec<NodeId> = self.peers().collect();
            waits.push(Wait::needing(
                "remove a member",
                "a majority of the remaining members",
                &peers,
            ));
        }
        waits
    }

    /// Creates a wait for a majority of the members. The reasons rely on the safety rules, so it gives none if a rule
    /// is off.
    fn majority_wait(&self, goal: String, reason: &'static str) -> Wait {
        let wait = Wait::quorum(goal, self.majority() as usize, &self.members().servers);
        if self.options.rules == RuleSet::default() {
            wait.because(reason)
        } else {
            wait
        }
    }
}
