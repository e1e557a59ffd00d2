//! The servers of a crowded cluster, which are only dots in the color of their values.

use std::f64::consts::TAU;

use kvs_layout::PanelKind;
use kvs_process::process::NodeId;

use super::frame::Frame;
use super::labels::{Labels, Reach};
use super::rumor::RumorState;
use super::servers::contents::Contents;
use super::shapes::{circle, hit_circle, path, polyline};
use super::style::{Class, Styled};
use super::view::ClusterView;
use crate::colors::MUTED_HUE;
use crate::geometry::{Point, point};
use crate::markup::Element;

/// The most dots that get their names because they take part in the current round.
const NAMED_MAX: usize = 8;
/// The distance between a dot and the middle of its name.
const NAME_DISTANCE: f64 = 13.0;
const RAY_COUNT: u32 = 8;
// The measures of a ray, as multiples of the disc's radius.
const RAY_START: f64 = 1.4;
const RAY_END: f64 = 1.85;
const RAY_WIDTH: f64 = 0.26;

pub(super) fn draw(frame: &Frame<'_>, labels: &mut Labels<'_>) -> Vec<Element> {
    let Frame { view, layout, .. } = frame;
    let mut elements = Vec::new();
    for (&id, area) in view.servers.iter().zip(layout.areas_of(&view.servers)) {
        let node = frame.node(id, area.middle()).child(hit_circle(area.width()));
        elements.push(node.children(dot(view, id, area.width() / 2.0)));

        let above = area.at(point(0.0, -1.0)) - point(0.0, NAME_DISTANCE);
        if view.options.notes.iter().any(|(node, _)| *node == id) {
            labels.add(view.name(id), PanelKind::Note, above, Reach::Far);
        } else if view.active.contains(&id) && view.active.len() <= NAMED_MAX {
            labels.add(view.name(id), PanelKind::FadedPill, above, Reach::Exact);
        }
    }
    elements
}

/// Draws a server around the origin.
fn dot(view: &ClusterView<'_>, id: NodeId, radius: f64) -> Vec<Element> {
    let contents = Contents::new(view, id);
    let dot = circle(Class::Body, radius).class(Class::Dot);
    let value_hue = contents.hue_of_value();
    let hue = value_hue.unwrap_or(MUTED_HUE);
    match contents.rumor_state() {
        Some(RumorState::Unheard) => vec![dot.class(Class::Hollow).hue(hue)],
        Some(RumorState::Spreading) => vec![dot.class(Class::Solid).hue(hue), rays(radius).hue(hue)],
        None if value_hue.is_none() => vec![dot],
        Some(RumorState::Stopped) | None => vec![dot.class(Class::Solid).hue(hue)],
    }
}

/// Draws rays around a disc at the origin.
pub(super) fn rays(radius: f64) -> Element {
    let ray = |index: u32| {
        let edge = Point::at_angle(TAU * f64::from(index) / f64::from(RAY_COUNT)) * radius;
        polyline(&[edge * RAY_START, edge * RAY_END])
    };
    let rays: String = (0..RAY_COUNT).map(ray).collect();
    path(Class::Rays, &rays).at("stroke-width", RAY_WIDTH * radius)
}
