//! What a Rabia replica waits for, and why.

use alloc::vec::Vec;

use kvs_process::process::NodeId;
use kvs_process::status::Wait;

use super::agreement::AgreementStage;
use super::{Rabia, Rule};

const WHY_PROPOSALS: &str = "There is no leader, so a slot is filled only if a majority proposes the same request.";
const WHY_STATES: &str = "Any two majorities share a replica, so they can't disagree on whether to fill the slot.";
const WHY_VOTES: &str = "Any two majorities share a replica, so no two replicas can decide a slot differently.";
const WHY_SLOT_ORDER: &str = "All replicas execute the slots in the same order, so none may skip a slot.";

impl Rabia {
    /// Returns what the replica needs to get on with the open slot. All pending requests queue behind that slot.
    pub(super) fn slot_wait(&self) -> Option<Wait> {
        let wait = self.round_wait().or_else(|| self.decision_wait())?;
        Some(wait.called("replica").blocking(self.pending.ids()))
    }

    /// Returns the wait for the messages of the current round, if the replica takes part in one.
    fn round_wait(&self) -> Option<Wait> {
        if self.sent.is_empty() || self.is_silent() {
            return None;
        }
        let (action, reason) = match self.agreement.stage() {
            AgreementStage::Proposals => ("compare the proposals for", WHY_PROPOSALS),
            AgreementStage::States(_) => ("vote on", WHY_STATES),
            AgreementStage::Votes(_) => ("count the votes on", WHY_VOTES),
            AgreementStage::Decided(_) => return None,
        };
        let goal = match self.agreement.phase() {
            0 | 1 => format!("{action} slot {}", self.slot),
            phase => format!("{action} slot {} in phase {phase}", self.slot),
        };

        let heard = self
            .replicas
            .iter()
            .copied()
            .filter(|replica| self.agreement.has_heard_from(*replica));
        let wait = Wait::quorum(goal, self.parameters().quorum() as usize, &self.replicas).answered_by(heard);
        // The reasons assume that no replica changes or forgets what it has sent.
        let is_safe = self.options.votes_are_frozen && self.options.rules.is_on(Rule::PersistVotes);
        Some(if is_safe { wait.because(reason) } else { wait })
    }

    /// Returns the wait of a replica that can only learn the open slot's decision from the others.
    fn decision_wait(&self) -> Option<Wait> {
        let is_behind = self.peer_slots.values().any(|slot| *slot > self.slot);
        if !is_behind && self.pending.is_empty() {
            return None;
        }
        let others: Vec<NodeId> = self.others().collect();
        let goal = format!("execute slot {}", self.slot);
        Some(Wait::needing(goal, "the decision from another replica", &others).because(WHY_SLOT_ORDER))
    }
}
