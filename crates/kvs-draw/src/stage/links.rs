//! Chooses and draws the links between nodes.
//!
//! Any node can send to any other, but drawing every link would clutter the stage. A person gets a link to the server
//! that she currently uses, and servers get links to the peers that they regularly talk to. A link is named by its two
//! nodes, the lower ID first.

use kvs_player::statements::Highlight;
use kvs_process::process::NodeId;
use kvs_process::store::Role;
use kvs_sim::{Input, TraceEvent};

use super::frame::Frame;
use super::labels::{Labels, Reach};
use super::layout::{Layout, is_chain};
use super::offers;
use super::shapes::{CROSS_PATH, TabStop, button, path, polyline, sign};
use super::style::{Class, Styled};
use super::view::ClusterView;
use super::walls::CUT_POSITION;
use crate::Selection;
use crate::geometry::{Area, Segment, point};
use crate::markup::{Element, element};

/// How many of the latest trace entries are searched for the server that a client has last dealt with.
const ENTRIES_MAX: usize = 1_000;
/// With more servers in a group than this, only a leader's links are drawn. All of them would be a gray mesh.
const MESH_SERVERS_MAX: u32 = 9;
/// The mark for a cut: a bar across a horizontal link.
const BAR_PATH: &str = "M0-14V14";
/// The mark for a one-way cut: an arrow that runs into the bar from the left.
const ONE_WAY_BAR_PATH: &str = "M0-14V14M-22 0H-6M-12-6L-6 0-12 6";
const MARK_SIZE: f64 = 16.0;
/// More buttons for cutting would hide the links. A wall is then the better way.
const CUT_BUTTONS_MAX: usize = 4;

/// Returns the links that are drawn even if nothing is cut.
pub(super) fn usual(view: &ClusterView<'_>, layout: &Layout) -> Vec<(NodeId, NodeId)> {
    // Where links cross, the later one takes the click. That should be the one between servers.
    let mut links = Vec::new();
    for &person in &view.people {
        links.extend(server_of(view, person).map(|server| (server, person)));
    }
    if layout.scale.is_some() {
        for (index, &one) in view.servers.iter().enumerate() {
            let peers = view.servers[index + 1..]
                .iter()
                .filter(|other| are_peers(view, one, **other));
            links.extend(peers.map(|other| (one, *other)));
        }
    }
    links
}

/// Returns the straight parts of the usual links.
pub(super) fn lanes(frame: &Frame<'_>) -> Vec<Segment> {
    lanes_of(&usual(frame.view, frame.layout), frame.layout)
}

/// Like [`lanes`], for only those links that a wall cuts.
pub(super) fn lanes_across_walls(frame: &Frame<'_>) -> Vec<Segment> {
    let mut links = usual(frame.view, frame.layout);
    links.retain(|(one, other)| frame.walls.is_between(*one, *other));
    lanes_of(&links, frame.layout)
}

fn lanes_of(links: &[(NodeId, NodeId)], layout: &Layout) -> Vec<Segment> {
    let mut lanes = Vec::new();
    for route in links.iter().filter_map(|(one, other)| layout.route(*one, *other)) {
        lanes.extend(route.segments());
    }
    lanes
}

pub(super) fn draw(frame: &Frame<'_>, labels: &mut Labels) -> Vec<Element> {
    let Frame {
        view, layout, walls, ..
    } = frame;
    let mut links = usual(view, layout);
    let mut add = |link| {
        if !links.contains(&link) {
            links.push(link);
        }
    };
    if let Selection::Link(one, other) = frame.selection {
        add((one, other));
    }
    if layout.scale.is_some() {
        // Every cut has to be visible, unless it is between two clients, who never talk to each other.
        for (from, to) in view.world.cuts() {
            if view.config.is_server(from.min(to)) && !walls.is_between(from, to) {
                add((from.min(to), from.max(to)));
            }
        }
    }

    let tab_stop = frame
        .link_tab_stop
        .filter(|link| links.contains(link))
        .or(links.first().copied());
    let offered = links.iter().filter(|link| view.offers_cut(**link)).count();
    let mut elements = Vec::new();
    for link in links {
        let Some(mut element) = draw_link(frame, link, (tab_stop == Some(link)).into(), labels) else {
            continue;
        };
        if view.offers_cut(link) && offered <= CUT_BUTTONS_MAX {
            element = element.children(cut_button(frame, link, labels));
        }
        elements.push(element);
    }
    elements
}

/// Draws a button on a link that is up, if it has room for one.
fn cut_button(frame: &Frame<'_>, (a, b): (NodeId, NodeId), labels: &mut Labels) -> Option<Element> {
    const LABEL: &str = "Cut";
    let view = frame.view;
    if view.world.is_cut(a, b) || view.world.is_cut(b, a) {
        return None;
    }
    let route = frame.layout.route(a, b)?;
    let wanted = offers::button_area(LABEL, route.at(route.length() / 2.0));
    let middle = labels.place(wanted, Reach::Exact)?;
    let group = element("g").key(LABEL).class_if(view.marks_cut((a, b)), Class::Marked);
    Some(offers::draw_button(group, LABEL, offers::button_area(LABEL, middle)))
}

fn draw_link(frame: &Frame<'_>, (a, b): (NodeId, NodeId), tab_stop: TabStop, labels: &mut Labels) -> Option<Element> {
    let view = frame.view;
    let route = frame.layout.route(a, b)?;
    let wire = polyline(route.points());
    let bar_distance = CUT_POSITION * route.length();
    let forward = route.direction_at(bar_distance);
    let one_way = |from, to| format!("cut from {} to {} only", view.name(from), view.name(to));
    let (state, mark) = match (view.world.is_cut(a, b), view.world.is_cut(b, a)) {
        (false, false) => ("up".into(), None),
        (true, true) => ("cut".into(), Some((BAR_PATH, forward))),
        (true, false) => (one_way(a, b), Some((ONE_WAY_BAR_PATH, forward))),
        (false, true) => (one_way(b, a), Some((ONE_WAY_BAR_PATH, -forward))),
    };

    let name = format!("{}-{}", view.name(a), view.name(b));
    let is_hinted = mark.is_none() && view.marks_cut((a, b));
    let is_lit = *frame.highlight == Highlight::Link(a, b) || frame.selection == Selection::Link(a, b) || is_hinted;
    // Where links share their lanes, a mark on one would seem to cut them all.
    let is_walled = frame.walls.is_between(a, b);
    let is_crossed_out = is_walled && view.is_small_scene() && !frame.layout.shares_lanes();
    let mut link = element("g")
        .key(name.clone())
        .class(Class::Link)
        .class(if mark.is_some() { Class::Cut } else { Class::Up })
        .class_if(is_walled && !is_crossed_out, Class::Walled)
        .class_if(is_lit, Class::Lit)
        .class_if(
            frame.anomaly.is_some_and(|anomaly| anomaly.involves_link(a, b)),
            Class::Bright,
        )
        .with("data-link", name)
        .with("data-a", a.0.to_string())
        .with("data-b", b.0.to_string())
        .with("aria-pressed", mark.is_some().to_string())
        .child(path(Class::Reach, &wire))
        .child(path(Class::Wire, &wire));
    if !view.config.is_server(b) {
        link = link.class(Class::Client).hue(view.hue_of(b));
    }
    if let Some((shape, direction)) = mark
        && !is_walled
    {
        labels.reserve(Area::around(route.at(bar_distance), MARK_SIZE, MARK_SIZE));
        link = link.child(sign(Class::Bar, shape, route.at(bar_distance), direction));
    }
    if is_crossed_out {
        let at = route.at(frame.walls.stop(a, b, &route));
        link = link.child(sign(Class::Cross, CROSS_PATH, at, point(1.0, 0.0)));
    }

    let effect = match mark {
        _ if view.options.has_link_menus => "for its menu",
        Some(_) => "to heal it",
        None => "to cut it",
    };
    let label = format!(
        "Link {} – {}: {state}. Press Enter {effect}.",
        view.name(a),
        view.name(b)
    );
    Some(button(link, tab_stop, label))
}

/// Returns the server to which a client's link is drawn. This is the first of the following that exists: the server
/// that the client was moved to, the proxy, the server that the client is waiting for, the server that it has dealt
/// with last, or the server that will get its next request.
pub(super) fn server_of(view: &ClusterView<'_>, person: NodeId) -> Option<NodeId> {
    let client = view.world.node(person).as_client()?;
    if let Some(server) = view.player.sim().connection_of(person).or(view.config.proxy()) {
        return Some(server);
    }
    if let Some((_, server)) = client.pending() {
        return Some(server);
    }
    if let [only] = view.servers[..] {
        return Some(only);
    }

    for entry in view.player.trace().iter().rev().take(ENTRIES_MAX) {
        match entry.event {
            // A request without a reply matters more than an earlier one that got one.
            TraceEvent::Sent { from, to, .. } if from == person && view.servers.contains(&to) => return Some(to),
            TraceEvent::Delivered { from, to, .. } if to == person && view.servers.contains(&from) => {
                return Some(from);
            }
            TraceEvent::Input(Input::Connect { client, .. }) if client == person => break,
            _ => {}
        }
    }
    if let Some(server) = view.options.servers_of(person).next() {
        return Some(server);
    }
    if view.config.sharding.is_some() {
        // The next server depends on the key, which isn't known yet.
        return None;
    }
    client.router().server(0)
}

/// Whether two servers talk to each other regularly enough to get a link. `one` must have the lower ID.
pub(super) fn are_peers(view: &ClusterView<'_>, one: NodeId, other: NodeId) -> bool {
    let config = view.config;
    if config.proxy() == Some(other) {
        // The proxy forwards each request to a server at the client's site. The nth client is at the nth site.
        return one.0 % config.sites() < config.clients;
    }
    if config.shard_index(one) != config.shard_index(other) {
        // Shards only talk when keys move. That gets a link only if there would otherwise be none at all.
        return config.shard_size() == Some(1) && config.proxy().is_none() && config.servers <= MESH_SERVERS_MAX;
    }

    let has_leader = || view.world.node(one).status().leads || view.world.node(other).status().leads;
    match (config.role(one), config.role(other)) {
        (Role::Proposer, role) | (role, Role::Proposer) => match role {
            Role::Proxy | Role::Acceptor => true,
            Role::Proposer => false,
            _ => has_leader(),
        },
        (Role::Acceptor | Role::Proxy, _) | (_, Role::Acceptor | Role::Proxy) => false,
        (Role::ViewService, _) | (_, Role::ViewService) => true,
        _ if config.has_role(Role::Acceptor) => false,
        _ if is_chain(config) => !view.servers.iter().any(|server| one < *server && *server < other),
        _ => config.sites() <= MESH_SERVERS_MAX || has_leader(),
    }
}
