//! The leader's log and waits, as pictures and checks see them.

use alloc::boxed::Box;
use alloc::vec::Vec;

use kvs_process::status::{Ballot, EntryState, LogEntry, Wait};

use super::Leader;
use crate::stores::paxos::show::acceptors_wait;

const WHY_VOTES: &str =
    "It takes a majority, because any two majorities overlap. So the next leader will hear of every chosen value.";

impl Leader {
    pub(in crate::stores::paxos) fn ballot(&self) -> Ballot {
        self.ballot
    }

    /// Returns the log, for the proposer's status.
    pub(in crate::stores::paxos) fn entries(&self) -> Box<dyn DoubleEndedIterator<Item = LogEntry> + '_> {
        Box::new(self.log.iter().map(|(slot, proposal)| {
            let state = if proposal.is_chosen {
                EntryState::Chosen
            } else {
                EntryState::Proposed
            };
            LogEntry::new(*slot, &proposal.command, self.ballot.as_term(), state)
        }))
    }

    /// Returns a wait for each open slot.
    pub(in crate::stores::paxos) fn waits(&self) -> Vec<Wait> {
        let mut waits = Vec::new();
        for (slot, proposal) in self.open_slots() {
            let mut blocked: Vec<_> = proposal.command.requests().iter().map(|request| request.id).collect();
            if slot == self.commit {
                // Queued requests are waiting for the commit index to move.
                blocked.extend(self.queue.iter().map(|request| request.id));
            }
            let wait = acceptors_wait(&self.config, &self.cluster, format!("commit slot {slot}"), WHY_VOTES)
                .counting(format!("votes for {}", proposal.command.gist()))
                .about(&proposal.command);
            waits.push(wait.answered_by(proposal.votes.voters()).blocking(blocked));
        }
        waits
    }
}
