//! Outlines the quorums of the last write and the last read, so that the reader can see whether they overlap.

use super::frame::Frame;
use super::story::quorums::latest;
use super::style::{Class, Styled};
use super::walls::Region;
use crate::geometry::Area;
use crate::markup::Element;

/// The distances between an outline and its servers. They differ, so that neither outline covers the other.
const WRITE_PADDING: f64 = 9.0;
const READ_PADDING: f64 = 5.0;

pub(super) fn draw(frame: &Frame<'_>) -> Vec<Element> {
    let Frame { view, layout, .. } = frame;
    let mut outlines = Vec::new();
    for (operation, members) in latest(view) {
        let padding = if operation.op().is_write() {
            WRITE_PADDING
        } else {
            READ_PADDING
        };
        let areas: Vec<Area> = members.iter().filter_map(|member| layout.area_of(*member)).collect();

        // If one outline would touch another node, that one would seem to belong to the quorum.
        let hull = Region::around(&areas, padding);
        let others = view.nodes().into_iter().filter(|node| !members.contains(node));
        let touches_other = others
            .filter_map(|other| layout.area_of(other))
            .any(|area| hull.touches(area));
        for group in areas.chunks(if touches_other { 1 } else { areas.len().max(1) }) {
            let outline = Region::around(group, padding).draw(Class::Outline);
            outlines.push(outline.hue(view.hue_of(operation.client())));
        }
    }
    outlines
}
