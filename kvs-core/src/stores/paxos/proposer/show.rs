//! The proposer's status and waits, as pictures and checks see them.

use alloc::vec::Vec;

use kvs_process::status::{ServerRole, ServerStatus, Wait};

use super::leader::Leader;
use super::{Proposer, ProposerPhase};
use crate::stores::paxos::Timer;
use crate::stores::paxos::show::acceptors_wait;

const WHY_PROMISES: &str = "Any two majorities share an acceptor, so a new leader can't overlook a committed slot.";

impl Proposer {
    pub(super) fn server_status(&self) -> ServerStatus<'_> {
        match &self.phase {
            ProposerPhase::Follower => ServerStatus {
                term: self.highest_ballot.as_term(),
                timer: Some((Timer::CheckIAmLeader.into(), self.detector.longest_interval())),
                ..ServerStatus::new(ServerRole::Follower)
            },
            ProposerPhase::Prepare { promises } => ServerStatus {
                term: self.ballot.as_term(),
                votes: Some((
                    u32::try_from(promises.len()).unwrap_or(u32::MAX),
                    self.config.majority(),
                )),
                ..ServerStatus::new(ServerRole::Candidate)
            },
            ProposerPhase::Lead(leader) => ServerStatus {
                term: self.ballot.as_term(),
                log: Some(leader.entries()),
                ..ServerStatus::new(ServerRole::Leader)
            },
        }
    }

    /// Returns the waits of the current phase.
    pub(in crate::stores::paxos) fn phase_waits(&self) -> Vec<Wait> {
        match &self.phase {
            ProposerPhase::Follower => Vec::new(),
            ProposerPhase::Prepare { promises } => {
                let wait = acceptors_wait(&self.config, &self.cluster, "win the election".into(), WHY_PROMISES);
                vec![
                    wait.counting("promises")
                        .answered_by(promises.keys().copied())
                        .blocking_all(),
                ]
            }
            ProposerPhase::Lead(leader) => leader.waits(),
        }
    }

    pub(in crate::stores::paxos) fn leader(&self) -> Option<&Leader> {
        match &self.phase {
            ProposerPhase::Lead(leader) => Some(leader),
            ProposerPhase::Follower | ProposerPhase::Prepare { .. } => None,
        }
    }
}
