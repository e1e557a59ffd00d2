//! Queries over the recorded states of servers.
//!
//! The player records a [`RecordedState`] after every step that changes a server. The slices in this module hold the
//! states of all servers together, oldest first.

use kvs_process::process::NodeId;
use kvs_process::status::{ServerRole, Term};

use crate::player::{RecordedState, Stamp};

/// Returns each server's first state, and the later states in which its values or its role have changed.
pub(super) fn visible_changes(states: &[RecordedState]) -> Vec<&RecordedState> {
    let mut changes: Vec<&RecordedState> = Vec::new();
    for state in states {
        let previous = changes.iter().rfind(|previous| previous.node == state.node);
        if previous.is_none_or(|previous| !previous.has_same_values(state) || !previous.has_same_role(state)) {
            changes.push(state);
        }
    }
    changes
}

/// Returns a server's latest state at or before a moment.
pub(super) fn state_at<'a>(states: &[&'a RecordedState], node: NodeId, at: Stamp) -> Option<&'a RecordedState> {
    states
        .iter()
        .copied()
        .rfind(|state| state.node == node && state.stamp() <= at)
}

impl RecordedState {
    /// Returns the server's term, or None if it is down or its protocol has no terms.
    pub(super) fn term(&self) -> Option<Term> {
        self.status.as_ref()?.term
    }

    /// Returns the server's role, or None if it is down or reports no status.
    pub(super) fn role(&self) -> Option<ServerRole> {
        self.status.as_ref().map(|status| status.role)
    }

    pub(super) fn is_leader(&self) -> bool {
        self.status.as_ref().is_some_and(|status| status.leads)
    }

    pub(super) fn has_same_role(&self, other: &Self) -> bool {
        self.role() == other.role() && self.is_leader() == other.is_leader()
    }

    fn has_same_values(&self, other: &Self) -> bool {
        self.values.len() == other.values.len()
            && self
                .values
                .iter()
                .zip(&other.values)
                .all(|(a, b)| a.key == b.key && a.value == b.value)
    }
}
