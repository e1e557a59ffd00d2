//! Extends [`Diagram`] to divide a server's line into periods, in each of which its [role](super::roles) and its
//! [values](super::values) stay the same.

use kvs_player::{RecordedState, Stamp};
use kvs_process::process::NodeId;

use crate::figure::diagram::Diagram;
use crate::geometry::Area;

/// A state of a server, with the part of its line during which the state lasts.
pub(super) struct StatePeriod<'a> {
    pub(super) state: &'a RecordedState,
    pub(super) area: Area,
}

impl Diagram<'_> {
    /// Returns a server's periods from `since` to the current moment, oldest first.
    ///
    /// `changes` are the [`visible_changes`](crate::figure::diagram::states::visible_changes) of all servers.
    pub(super) fn state_periods<'a>(
        &self,
        node: NodeId,
        changes: &[&'a RecordedState],
        since: Stamp,
    ) -> Vec<StatePeriod<'a>> {
        let Some(y) = self.across(node) else { return Vec::new() };
        let current_step = self.run.player.progress();
        let mut states = changes
            .iter()
            .copied()
            .filter(|state| state.node == node && state.step <= current_step)
            .peekable();

        let mut periods = Vec::new();
        while let Some(state) = states.next() {
            let end = states.peek().map_or(self.now, |next| next.stamp());
            if end >= since {
                let start = state.stamp().max(since);
                let area = self.strip(y, self.axis.position(start), self.axis.position(end));
                periods.push(StatePeriod { state, area });
            }
        }
        periods
    }
}
