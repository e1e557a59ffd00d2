//! Draws the links between nodes, and their buttons.

use kvs_layout::cluster::Moment;
use kvs_layout::{Line, Panel};
use kvs_player::statements::Highlight;
use kvs_process::process::NodeId;

use super::frame::Frame;
use super::layout::Layout;
use super::route::Route;
use super::shapes::{HANDLE_HIT_MARGIN, TabStop, button, hit_rect, path, polyline};
use super::style::{Class, Styled};
use crate::Selection;
use crate::geometry::Segment;
use crate::markup::{Element, element};
use crate::sheet::fill_panel;

/// Returns the links that a moment has, including those of its traces.
pub(super) fn shown(layout: &Layout, moment: &Moment) -> Vec<(NodeId, NodeId)> {
    let traced = moment.messages.iter().map(|message| [message.from, message.to]);
    let mut links = Vec::new();
    for link in moment
        .links
        .iter()
        .copied()
        .chain(traced)
        .map(|link| link_of(layout, &link))
    {
        if !links.contains(&link) {
            links.push(link);
        }
    }
    links
}

fn link_of(layout: &Layout, indices: &[usize]) -> (NodeId, NodeId) {
    let [one, other] = [0, 1].map(|end| layout.roster.nodes()[indices[end]]);
    (one.min(other), one.max(other))
}

/// Returns the straight parts of the links, if there is a wall whose button has to avoid them.
pub(super) fn lanes(frame: &Frame<'_>) -> Vec<Segment> {
    let mut lanes = Vec::new();
    if !frame.moment.cuts.is_empty() {
        for (one, other) in shown(frame.layout, frame.moment) {
            lanes.extend(frame.layout.route(one, other).iter().flat_map(Route::segments));
        }
    }
    lanes
}

/// Draws each link. One that isn't among the `wires` of the sheet only takes clicks, since an arrow stands for it.
pub(super) fn draw(frame: &Frame<'_>, wires: &[Line]) -> Vec<Element> {
    let mut links = shown(frame.layout, frame.moment);
    if let Selection::Link(one, other) = frame.selection
        && !links.contains(&(one, other))
    {
        links.push((one, other));
    }
    let tab_stop = frame
        .link_tab_stop
        .filter(|link| links.contains(link))
        .or(links.first().copied());
    let drawn = links.into_iter().filter_map(|link| {
        let has_wire = wires.iter().any(|wire| link_of(frame.layout, &wire.nodes) == link);
        draw_link(frame, link, has_wire, (tab_stop == Some(link)).into())
    });
    drawn.collect()
}

/// Draws the buttons on the links. They lie above the messages' ways, and only repeat what a click on the link does.
pub(super) fn draw_buttons(frame: &Frame<'_>, buttons: &[Panel]) -> Vec<Element> {
    let view = frame.view;
    let draw = |panel: &Panel| {
        let (a, b) = link_of(frame.layout, &panel.nodes);
        let is_cut = view.world.is_cut(a, b) || view.world.is_cut(b, a);
        let is_marked = view.marks_cut((a, b)) || *frame.highlight == Highlight::Link(a, b);
        let offer = element("g")
            .key(format!("{} {}", a.0, b.0))
            .class(Class::Offer)
            .class_if(is_marked && !is_cut, Class::Marked)
            .with("data-a", a.0.to_string())
            .with("data-b", b.0.to_string())
            .child(hit_rect(panel.area.into(), HANDLE_HIT_MARGIN));
        let verb = if is_cut { "Heal" } else { "Cut" };
        let label = format!("{verb} the link {} – {}", view.name(a), view.name(b));
        button(fill_panel(offer, panel), TabStop::No, label)
    };
    buttons.iter().map(draw).collect()
}

fn draw_link(frame: &Frame<'_>, (a, b): (NodeId, NodeId), has_wire: bool, tab_stop: TabStop) -> Option<Element> {
    let view = frame.view;
    let wire = polyline(frame.layout.route(a, b)?.points());
    let one_way = |from, to| format!("cut from {} to {} only", view.name(from), view.name(to));
    let (state, class) = match (view.world.is_cut(a, b), view.world.is_cut(b, a)) {
        (false, false) => ("up".into(), Class::Up),
        (true, true) => ("cut".into(), Class::Cut),
        (true, false) => (one_way(a, b), Class::OneWay),
        (false, true) => (one_way(b, a), Class::OneWay),
    };
    let is_up = class == Class::Up;

    let name = format!("{}-{}", view.name(a), view.name(b));
    let is_hinted = is_up && view.marks_cut((a, b));
    let is_lit = *frame.highlight == Highlight::Link(a, b) || frame.selection == Selection::Link(a, b) || is_hinted;
    let link = element("g")
        .key(name.clone())
        .class(Class::Link)
        .class(class)
        .class_if(!has_wire, Class::Bare)
        .class_if(!view.config.is_server(b), Class::Client)
        .class_if(is_lit, Class::Lit)
        .class_if(
            frame.anomaly.is_some_and(|anomaly| anomaly.involves_link(a, b)),
            Class::Bright,
        )
        .with("data-link", name)
        .with("data-a", a.0.to_string())
        .with("data-b", b.0.to_string())
        .with("aria-pressed", (!is_up).to_string())
        .child(path(Class::Reach, &wire))
        .child(path(Class::Wire, &wire));

    let effect = match is_up {
        _ if view.options.has_link_menus => "for its menu",
        false => "to heal it",
        true => "to cut it",
    };
    let label = format!(
        "Link {} – {}: {state}. Press Enter {effect}.",
        view.name(a),
        view.name(b)
    );
    Some(button(link, tab_stop, label))
}
