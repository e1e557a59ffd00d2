//! The events, lines, bands and signs of a diagram, before they are laid out.

use kvs_player::{RecordedState, Stamp};
use kvs_process::process::NodeId;

use super::bands::{Band, bands_of};
use super::events::Events;
use super::grid::{Grid, HALF_STRIP};
use super::signs::{SIGN_RADIUS, Sign, state_change_signs};
use crate::figure::RunView;

/// The distance between the end of an arrow and what it points at, in pixels.
const ARROW_GAP: f64 = 1.0;

pub(super) struct Contents<'a> {
    pub(super) events: Events<'a>,
    /// The nodes that have a line, in order.
    pub(super) nodes: Vec<NodeId>,
    /// The servers among `nodes`.
    pub(super) servers: Vec<NodeId>,
    /// The states of all servers, oldest first.
    states: &'a [RecordedState],
    pub(super) bands: Vec<Band>,
    pub(super) signs: Vec<Sign>,
}

impl<'a> Contents<'a> {
    /// Gives a line to each of the `chosen` nodes. The first client comes before the servers, and the others after.
    pub(super) fn new(run: RunView<'_>, events: Events<'a>, chosen: &[NodeId], states: &'a [RecordedState]) -> Self {
        let servers = run.arranged(run.config.server_ids().filter(|node| chosen.contains(node)));
        let mut clients = run.config.client_ids().filter(|node| chosen.contains(node));
        let first_client = clients.next();
        let nodes = first_client.into_iter().chain(servers.clone()).chain(clients).collect();

        let mut bands = Vec::new();
        let mut signs = Vec::new();
        for &server in &servers {
            let own: Vec<&RecordedState> = states.iter().filter(|state| state.node == server).collect();
            // Of the states before the diagram begins, only the last one matters.
            let earlier = own.partition_point(|state| state.stamp() < events.since);
            let own = &own[earlier.saturating_sub(1)..];
            bands.extend(bands_of(run, own));
            signs.extend(state_change_signs(run, own));
        }
        Self {
            events,
            nodes,
            servers,
            states,
            bands,
            signs,
        }
    }

    /// Returns a server's latest state at or before a moment.
    pub(super) fn state_at(&self, node: NodeId, at: Stamp) -> Option<&'a RecordedState> {
        self.states
            .iter()
            .rfind(|state| state.node == node && state.stamp() <= at)
    }

    /// Returns how far from a node's line an arrow must end at a moment, so that no sign, band or bar hides its head.
    pub(super) fn arrow_gap(&self, grid: &Grid, node: NodeId, at: Stamp) -> f64 {
        let is_there = |sign: &&Sign| sign.node == node && grid.along(sign.at) == grid.along(at);
        // Of several signs in the same place, the one that sorts first is drawn.
        let sign = self.signs.iter().filter(is_there).map(|sign| &sign.kind).min();
        let has_strip = !self.servers.contains(&node) || self.bands.iter().any(|band| band.covers(node, at));
        let reach = match sign {
            Some(sign) if grid.runs_down() => sign.half_width().max(HALF_STRIP).min(0.4 * grid.pitch),
            Some(_) => SIGN_RADIUS,
            None if has_strip => HALF_STRIP,
            None => 0.0,
        };
        reach + ARROW_GAP
    }
}
