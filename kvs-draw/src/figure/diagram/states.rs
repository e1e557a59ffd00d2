//! Queries over the recorded states of servers.
//!
//! The player records a [`RecordedState`] after every step that changes a server. The slices in this module hold the
//! states of all servers together, oldest first.

use kvs_player::{RecordedState, Stamp};
use kvs_process::process::NodeId;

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
