//! The faults that a scene offers as buttons, and the move that it marks.
//!
//! A reader can crash any server and cut any link. If the author's solution does so, the stage says that in words. It
//! says it on all servers, or on all links of that kind, so that the buttons don't give the solution away.

use kvs_process::process::NodeId;
use kvs_sim::Input;

use super::view::ClusterView;

impl ClusterView<'_> {
    pub(super) fn offers_crashes(&self) -> bool {
        let mut moves = self.options.authors_moves.iter();
        moves.any(|input| matches!(input, Input::Crash(_) | Input::Restart(_)))
    }

    /// Whether a link gets a button. It does if the author cuts one that also leads to a client, or also doesn't.
    pub(super) fn offers_cut(&self, (one, other): (NodeId, NodeId)) -> bool {
        let has_client = |one: NodeId, other: NodeId| !self.config.is_server(one.max(other));
        let mut cuts = self.options.authors_moves.iter().flat_map(links_cut_by);
        cuts.any(|(from, to)| has_client(from, to) == has_client(one, other))
    }

    pub(super) fn marks_power(&self, server: NodeId) -> bool {
        matches!(self.options.marked_move, Some(Input::Crash(marked) | Input::Restart(marked)) if marked == server)
    }

    pub(super) fn marks_cut(&self, link: (NodeId, NodeId)) -> bool {
        let mut cuts = self.options.marked_move.iter().flat_map(links_cut_by);
        cuts.any(|cut| cut == link)
    }
}

fn links_cut_by(input: &Input) -> Vec<(NodeId, NodeId)> {
    match input {
        Input::Cut(links) => links.directions(),
        _ => Vec::new(),
    }
}
