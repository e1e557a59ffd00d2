//! The methods of [`Stage`] that choose and draw the links between nodes.
//!
//! Any node can send to any other, but drawing every link would clutter the stage. A person (a client) gets a link to
//! the server that they currently use, and servers get links to the peers that they regularly talk to.
//! [`link_geometry`](super::link_geometry) computes the shape of each link. All lengths are in pixels.

use kvs_process::data::SortedSet;
use kvs_process::process::NodeId;
use kvs_process::store::Role;
use kvs_sim::TraceEvent;

use super::layout::is_chain;
use super::link_geometry::CUT_POSITION;
use super::shapes::{button, circle, curve, group, path, rotated};
use super::{Interaction, Stage};
use crate::geometry::Curve;
use crate::markup::{Element, element};
use crate::player::statements::Highlight;

/// How many of the latest trace entries are searched for the server that last answered a client.
const ENTRIES_MAX: usize = 1_000;
/// The radius of the dot at the server's end of a person's link.
const PLUG_RADIUS: f64 = 4.0;
/// The distance from a person's center at which the link ends.
const PERSON_RADIUS: f64 = 27.0;
/// The mark for a cut: a bar across a horizontal link.
const BAR_PATH: &str = "M0-19V19";
/// The mark for a one-way cut: an arrow that runs into the bar from the left.
const ONE_WAY_BAR_PATH: &str = "M0-19V19M-22 0H-8M-14-6L-8 0-14 6";

/// Which directions of a link are cut. Forward is from the lower node ID to the higher.
#[derive(Clone, Copy, PartialEq, Eq)]
enum LinkState {
    Up,
    Cut,
    CutForward,
    CutBackward,
}

impl Stage<'_> {
    pub(super) fn draw_links(&self, interaction: &Interaction) -> Vec<Element> {
        let links = self.visible_links();
        let tab_stop = interaction
            .link_tab_stop
            .filter(|link| links.contains(link))
            .or(links.first().copied());
        links
            .into_iter()
            .filter_map(|link| self.draw_link(link, tab_stop == Some(link), interaction))
            .collect()
    }

    /// Returns the server to which a client's link is drawn. This is the first of the following that exists: the proxy,
    /// the server that the client is waiting for, the server that answered it last, or the server that will get its
    /// next request.
    pub(super) fn server_of(&self, person: NodeId) -> Option<NodeId> {
        let client = self.world.node(person).as_client()?;
        if let Some(proxy) = self.config.proxy() {
            return Some(proxy);
        }
        if let Some((_, server)) = client.pending() {
            return Some(server);
        }
        if let [only] = self.servers[..] {
            return Some(only);
        }

        let last_to_answer = self
            .player
            .trace()
            .iter()
            .rev()
            .take(ENTRIES_MAX)
            .find_map(|entry| match entry.event {
                TraceEvent::Delivered { from, to, .. } if to == person && self.servers.contains(&from) => Some(from),
                _ => None,
            });
        if let Some(server) = last_to_answer.or_else(|| self.options.servers_of(person).next()) {
            return Some(server);
        }
        // With shards, the next server depends on the key, which isn't known yet.
        if self.config.sharding.is_some() {
            None
        } else {
            client.router().server(0)
        }
    }

    /// Returns the links to draw, each with the lower ID first. Servers have lower IDs than people.
    fn visible_links(&self) -> SortedSet<(NodeId, NodeId)> {
        let mut links = SortedSet::new();
        for seat in &self.layout.seats {
            if let Some(server) = self.server_of(seat.client) {
                links.insert((server, seat.client));
            }
        }
        if self.layout.servers_are_dots() {
            return links;
        }

        for (index, &one) in self.servers.iter().enumerate() {
            let peers = self.servers[index + 1..]
                .iter()
                .filter(|other| self.are_peers(one, **other));
            links.extend(peers.map(|other| (one, *other)));
        }

        // Every cut has to be visible. So add each cut link, unless the wall drawn for a partition already separates
        // its two nodes.
        let cuts = self.world.cuts().filter(|(from, to)| !self.wall.is_between(*from, *to));
        links.extend(cuts.map(|(from, to)| (from.min(to), from.max(to))));
        links
    }

    /// Whether two servers talk to each other regularly enough to get a link. `one` must have the lower ID.
    fn are_peers(&self, one: NodeId, other: NodeId) -> bool {
        if self.config.proxy() == Some(other) {
            // The proxy forwards each request to a server at the client's site, so link it only to servers whose site
            // has a client. The nth client is at the nth site.
            let site = one.0 % self.config.sites();
            return site < self.config.clients;
        }

        // Servers of different shards only talk when keys move, so they normally get no link. The exception is a store
        // with one server per shard and no proxy, whose servers would otherwise have no links at all.
        let has_other_links = self.layout.has_shard_boxes() || self.config.proxy().is_some();
        if self.config.shard_index(one) != self.config.shard_index(other) && has_other_links {
            return false;
        }

        let roles = (self.config.role(one), self.config.role(other));
        if self.layout.has_role_columns() {
            // Each role has a column. Leave out the replicas' links, which would cross other columns and steal the
            // clicks that are meant for the links there.
            return matches!(
                roles,
                (Role::Proposer, Role::Proxy | Role::Acceptor) | (Role::Proxy | Role::Acceptor, Role::Proposer)
            );
        }
        match roles {
            (Role::Acceptor, role) | (role, Role::Acceptor) => role == Role::Proposer,
            (Role::Proposer, role) | (role, Role::Proposer) => role != Role::Proposer,
            (Role::Proxy, role) | (role, Role::Proxy) => role == Role::Replica,
            (Role::ViewService, _) | (_, Role::ViewService) => true,
            // Other servers are all linked, except in chain replication. A chain is drawn in a straight row, where any
            // longer link would cover those between neighbors.
            _ => !is_chain(self.config) || self.are_neighbors(one, other),
        }
    }

    fn are_neighbors(&self, lower: NodeId, higher: NodeId) -> bool {
        !self.servers.iter().any(|server| lower < *server && *server < higher)
    }

    /// Draws the link between two nodes. `a` has the lower ID, so if the link has a person at one end, that is `b`.
    fn draw_link(&self, (a, b): (NodeId, NodeId), is_tab_stop: bool, interaction: &Interaction) -> Option<Element> {
        let mut wire = self.link_curve(a, b, 0.0)?;
        let ends_at_person = !self.config.is_server(b);
        if ends_at_person {
            // Messages stop at a person's speech bubble, but the link continues behind it.
            let person = self.layout.position_of(b)?;
            wire.to = person + person.direction_to(wire.control) * PERSON_RADIUS;
        }

        let state = self.link_state(a, b);
        let is_cut = state != LinkState::Up;
        let name = format!("{}-{}", self.name(a), self.name(b));
        let mut link = element("g")
            .key(name.clone())
            .with("class", self.link_class(a, b, state, interaction))
            .with("data-link", name)
            .with("data-a", a.0.to_string())
            .with("data-b", b.0.to_string())
            .with("aria-pressed", is_cut.to_string())
            .child(curve("reach", wire))
            .child(curve("wire", wire));

        if ends_at_person && !self.layout.servers_are_dots() {
            // The link may pass behind another server, so a dot shows where it really ends.
            let plug = wire.from + wire.from.direction_to(wire.control) * PLUG_RADIUS;
            link = link.child(group("", plug).child(circle("plug", PLUG_RADIUS)));
        }
        if is_cut && !self.wall.is_between(a, b) {
            link = link.child(draw_cut_mark(wire, state));
        }
        Some(button(
            link,
            is_tab_stop.into(),
            describe_link(self.name(a), self.name(b), state),
        ))
    }

    fn link_state(&self, a: NodeId, b: NodeId) -> LinkState {
        match (self.world.is_cut(a, b), self.world.is_cut(b, a)) {
            (false, false) => LinkState::Up,
            (true, true) => LinkState::Cut,
            (true, false) => LinkState::CutForward,
            (false, true) => LinkState::CutBackward,
        }
    }

    fn link_class(&self, a: NodeId, b: NodeId, state: LinkState, interaction: &Interaction) -> String {
        let state = match state {
            LinkState::Up => "up",
            LinkState::Cut => "cut",
            LinkState::CutForward | LinkState::CutBackward => "cut one-way",
        };
        let is_in_anomaly = interaction
            .anomaly
            .as_ref()
            .is_some_and(|anomaly| anomaly.involves_link(a, b));
        let kind = if self.config.is_server(b) {
            String::new()
        } else {
            format!(" client f-{}", self.hue_of(b))
        };
        let lit = if interaction.highlight == Highlight::Link(a, b) {
            " lit"
        } else {
            ""
        };
        let bright = if is_in_anomaly { " bright" } else { "" };
        format!("link {state}{kind}{lit}{bright}")
    }
}

/// Describes the link between the nodes named `a` and `b` for screen readers.
fn describe_link(a: &str, b: &str, state: LinkState) -> String {
    let words = match state {
        LinkState::Up => "up".into(),
        LinkState::Cut => "cut".into(),
        LinkState::CutForward => format!("cut from {a} to {b} only"),
        LinkState::CutBackward => format!("cut from {b} to {a} only"),
    };
    let verb = if state == LinkState::Up { "cut" } else { "heal" };
    format!("Link {a} – {b}: {words}. Press Enter to {verb} it.")
}

/// Draws a bar across a cut link, with an arrow if messages are lost in only one direction.
fn draw_cut_mark(wire: Curve, state: LinkState) -> Element {
    let mut degrees = wire.chord().direction().angle().to_degrees();
    if state == LinkState::CutBackward {
        degrees += 180.0;
    }
    let shape = if state == LinkState::Cut {
        BAR_PATH
    } else {
        ONE_WAY_BAR_PATH
    };
    let mark = rotated(element("g"), degrees)
        .child(path("glow", BAR_PATH))
        .child(path("bar", shape));
    group("", wire.at(CUT_POSITION)).child(mark)
}
