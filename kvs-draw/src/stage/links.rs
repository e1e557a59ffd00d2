//! Draws the links between nodes.

use kvs_process::data::SortedSet;
use kvs_process::process::NodeId;
use kvs_process::store::Role;
use kvs_sim::TraceEvent;

use super::layout::is_chain;
use super::shapes::{button, circle, curve, group, path};
use super::{Interaction, Stage};
use crate::geometry::{Curve, Point};
use crate::markup::{Element, element, number};
use crate::player::statements::Highlight;

/// How many of the latest trace entries are searched for the server that answered a person.
const ENTRIES_MAX: usize = 1_000;
/// The fraction of a link at which its own cut is. In the middle, links cross.
pub(super) const CUT_AT: f64 = 0.41;
/// The radius of the dot at the server's end of a person's link.
const PLUG: f64 = 4.0;
/// How far the middle of a person's link may lie below the straight line, in radii of a server. The best come first.
const DETOURS: [f64; 8] = [0.5, -0.5, 1.0, -1.0, 1.5, -1.5, 2.0, -2.0];
/// The room between a detour and the server that it avoids.
const CLEARANCE: f64 = 10.0;
/// The distance from a person's center at which the link ends.
const PERSON_RIM: f64 = 27.0;
/// A short wall across a link that points right.
const BAR: &str = "M0-19V19";
/// An arrow that points right at such a wall.
const BLOCKED: &str = "M0-19V19M-22 0H-8M-14-6L-8 0-14 6";

impl Stage<'_> {
    pub(super) fn links(&self, interaction: &Interaction) -> Vec<Element> {
        let pairs = self.pairs();
        let stop = interaction.link_stop.filter(|stop| pairs.contains(stop)).or(pairs.first().copied());
        pairs.into_iter().filter_map(|pair| self.link(pair, stop == Some(pair), interaction)).collect()
    }

    /// Returns the server that a person's link leads to: the one that the person waits for, that answered last, or that
    /// gets the next request.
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
        let mut recent = self.player.trace().iter().rev().take(ENTRIES_MAX);
        let last = recent.find_map(|entry| match entry.what {
            TraceEvent::Delivered { from, to, .. } if to == person && self.servers.contains(&from) => Some(from),
            _ => None,
        });
        let first = || client.router().server(0).filter(|_| self.config.sharding.is_none());
        last.or_else(|| self.direction.servers_of(person).next()).or_else(first)
    }

    /// Returns the links to draw, the lower ID first. Among dots, these are only the people's.
    fn pairs(&self) -> SortedSet<(NodeId, NodeId)> {
        let mut pairs = SortedSet::new();
        for seat in &self.layout.seats {
            pairs.extend(self.server_of(seat.client).map(|server| (server, seat.client)));
        }
        if self.layout.has_dots() {
            return pairs;
        }
        for (index, &one) in self.servers.iter().enumerate() {
            let wired = self.servers[index + 1..].iter().filter(|other| self.are_wired(one, **other));
            pairs.extend(wired.map(|other| (one, *other)));
        }
        let cuts = self.world.cuts().filter(|(from, to)| !self.wall.is_between(*from, *to));
        pairs.extend(cuts.map(|(from, to)| (from.min(to), from.max(to))));
        pairs
    }

    /// Whether two servers exchange messages as a rule. Different shards do so only when keys move, so they
    /// have links only if they have no others.
    fn are_wired(&self, one: NodeId, other: NodeId) -> bool {
        if self.config.proxy() == Some(other) {
            // It forwards the requests of each client to that client's site.
            return one.0 % self.config.sites() < self.config.clients;
        }
        let has_other_links = !self.layout.shards.is_empty() || self.config.proxy().is_some();
        if self.config.shard_index(one) != self.config.shard_index(other) && has_other_links {
            return false;
        }
        if !self.layout.layers.is_empty() {
            // The links of the replicas would pass behind the other layers, and take the clicks on theirs.
            let roles = [one, other].map(|server| self.config.role(server));
            return matches!(
                roles,
                [Role::Proposer, Role::Proxy | Role::Acceptor] | [Role::Proxy | Role::Acceptor, Role::Proposer]
            );
        }
        match (self.config.role(one), self.config.role(other)) {
            (Role::Acceptor, other) | (other, Role::Acceptor) => other == Role::Proposer,
            (Role::Proposer, other) | (other, Role::Proposer) => other != Role::Proposer,
            (Role::Proxy, other) | (other, Role::Proxy) => other == Role::Replica,
            (Role::ViewService, _) | (_, Role::ViewService) => true,
            // In a row, a longer link would cover the short ones, and take their clicks.
            _ if is_chain(self.config) => !self.servers.iter().any(|between| one < *between && *between < other),
            _ => true,
        }
    }

    /// Returns the course of a link or a message, `aside` pixels to the right of the link. None if an end is hidden.
    pub(super) fn course(&self, from: NodeId, to: NodeId, aside: f64) -> Option<Curve> {
        let lane = self.lane(from, to, aside)?;
        let Some(control) = self.detour(from.min(to), from.max(to)) else { return Some(Curve::straight(lane)) };
        let shift = lane.direction().turned() * aside;
        let rim = |node: NodeId| {
            let center = self.layout.position_of(node)?;
            Some(center + shift + center.direction_to(control) * self.layout.rim(node))
        };
        Some(Curve { from: rim(from)?, control: control + shift, to: rim(to)? })
    }

    /// Returns the control point of a curve around the servers that stand between a person and a server, because the
    /// person would seem to use those. None if the straight line is free, or if no curve is.
    fn detour(&self, server: NodeId, person: NodeId) -> Option<Point> {
        if self.config.is_server(person) || self.layout.has_dots() {
            return None;
        }
        let from = self.layout.position_of(server)?;
        let to = self.layout.position_of(person)?;
        let radius = self.layout.radius;
        let others = self.servers.iter().filter(|other| **other != server);
        let obstacles: Vec<Point> = others.filter_map(|other| self.layout.position_of(*other)).collect();
        // Above a server, the link would end at the button of its menu.
        let across = from.direction_to(to).turned();
        let down = across * across.y.signum();
        let bent = |radii: f64| {
            let control = from.towards(to, 0.5) + down * (2.0 * radii * radius);
            Curve { from, control, to }
        };
        let is_free = |curve: Curve, distance: f64| {
            curve.pieces().map(|piece| piece.to).all(|at| {
                let is_on_stage = self.layout.whole.keep_inside(at, CLEARANCE, CLEARANCE) == at;
                is_on_stage && obstacles.iter().all(|obstacle| obstacle.distance(at) > distance)
            })
        };
        if is_free(bent(0.0), radius) {
            return None;
        }
        DETOURS.into_iter().map(bent).find(|curve| is_free(*curve, radius + CLEARANCE)).map(|curve| curve.control)
    }

    fn link(&self, (a, b): (NodeId, NodeId), is_stop: bool, interaction: &Interaction) -> Option<Element> {
        let mut lane = self.course(a, b, 0.0)?;
        let name_a = self.name(a);
        let name_b = self.name(b);
        if !self.config.is_server(b) {
            // Unlike messages, a link goes on behind a person's bubble.
            let person = self.layout.position_of(b)?;
            lane.to = person + person.direction_to(lane.control) * PERSON_RIM;
        }
        let (there, back) = (self.world.is_cut(a, b), self.world.is_cut(b, a));
        let (state, words, verb) = match (there, back) {
            (false, false) => ("up", String::from("up"), "cut"),
            (true, true) => ("cut", "cut".into(), "heal"),
            (true, false) => ("cut one-way", format!("cut from {name_a} to {name_b} only"), "heal"),
            (false, true) => ("cut one-way", format!("cut from {name_b} to {name_a} only"), "heal"),
        };
        let kind = if self.config.is_server(b) { String::new() } else { format!(" client f-{}", self.hue_of(b)) };
        let lit = if interaction.lit == Highlight::Link(a, b) { " lit" } else { "" };
        let bright = if interaction.spotlight.as_ref().is_some_and(|it| it.shows_link(a, b)) { " bright" } else { "" };
        let name = format!("{name_a}-{name_b}");
        let mut link = element("g")
            .key(name.clone())
            .with("class", format!("link {state}{kind}{lit}{bright}"))
            .with("data-link", name)
            .with("data-a", a.0.to_string())
            .with("data-b", b.0.to_string())
            .with("aria-pressed", (there || back).to_string())
            .child(curve("reach", lane))
            .child(curve("wire", lane));
        if !self.config.is_server(b) && !self.layout.has_dots() {
            // It may pass behind another server, so a dot shows where it ends.
            let plug = lane.from + lane.from.direction_to(lane.control) * PLUG;
            link = link.child(group("", plug).child(circle("plug", PLUG)));
        }
        if (there || back) && !self.wall.is_between(a, b) {
            link = link.child(cut_mark(lane, (there, back)));
        }
        Some(button(link, is_stop, format!("Link {name_a} – {name_b}: {words}. Press Enter to {verb} it.")))
    }
}

/// Returns the mark of a single cut: a short wall, with an arrow if messages are lost in only one direction.
fn cut_mark(lane: Curve, (there, back): (bool, bool)) -> Element {
    let direction = lane.chord().direction();
    let degrees = direction.y.atan2(direction.x).to_degrees() + if there { 0.0 } else { 180.0 };
    let mark = element("g").with("transform", format!("rotate({})", number(degrees)));
    let parts = [path("glow", BAR), path("bar", if there == back { BAR } else { BLOCKED })];
    group("", lane.at(CUT_AT)).child(mark.children(parts))
}
