//! Builds the basic SVG elements of the stage.
//!
//! The elements carry only geometry. Their colors and strokes come from their CSS classes, which
//! `styles/stage.css` defines.

use super::style::{Class, Styled};
use crate::geometry::{Area, Point, Segment, point};
use crate::markup::{Element, element, number};

pub(super) const CROSS_PATH: &str = "M-5-5L5 5M5-5L-5 5";
/// How far the clickable area of a small button reaches beyond it.
pub(super) const HANDLE_HIT_MARGIN: f64 = 4.0;
/// The head of an arrow that points right.
const HEAD_PATH: &str = "M-8-5L-1 0-8 5";

/// Returns a layer of the picture.
pub(super) fn layer(class: Class, children: Vec<Element>) -> Element {
    element("g").key(<&str>::from(class)).class(class).children(children)
}

/// Returns a group whose children are positioned relative to `at`.
pub(super) fn group(class: Class, at: Point) -> Element {
    element("g")
        .class(class)
        .with("transform", path_command("translate(", at) + ")")
}

/// Returns a path whose origin is at `at`, and whose x axis points in this direction.
pub(super) fn sign(class: Class, data: &str, at: Point, direction: Point) -> Element {
    let degrees = number(direction.angle().to_degrees());
    path(class, data).with(
        "transform",
        format!("{}) rotate({degrees})", path_command("translate(", at)),
    )
}

/// Returns the head of an arrow whose tip is at `at`.
pub(super) fn arrowhead(at: Point, direction: Point) -> Element {
    sign(Class::Way, HEAD_PATH, at, direction)
}

/// Returns an arrow along these points, whose head points in this direction.
pub(super) fn arrow(points: &[Point], direction: Point) -> Element {
    let head = points.last().map(|tip| arrowhead(*tip, direction));
    element("g").child(path(Class::Way, &polyline(points))).children(head)
}

/// Returns the arrow of a message that doesn't arrive.
pub(super) fn crossed_arrow(points: &[Point]) -> Element {
    let cross = points
        .last()
        .map(|end| sign(Class::Cross, CROSS_PATH, *end, point(1.0, 0.0)));
    element("g").child(path(Class::Way, &polyline(points))).children(cross)
}

/// Whether the Tab key stops at a button.
#[derive(Clone, Copy)]
pub(super) enum TabStop {
    Yes,
    No,
}

impl From<bool> for TabStop {
    fn from(is_tab_stop: bool) -> Self {
        if is_tab_stop { Self::Yes } else { Self::No }
    }
}

/// Makes an element a button, which screen readers announce with this label.
pub(super) fn button(element: Element, tab_stop: TabStop, label: String) -> Element {
    let tab_index = match tab_stop {
        TabStop::Yes => "0",
        TabStop::No => "-1",
    };
    element
        .with("role", "button")
        .with("tabindex", tab_index)
        .with("aria-label", label)
}

/// Returns an invisible circle that makes a small shape easier to click.
pub(super) fn hit_circle(radius: f64) -> Element {
    circle(Class::Reach, radius)
}

/// Returns an invisible rectangle that catches clicks up to `margin` outside an area.
pub(super) fn hit_rect(area: Area, margin: f64) -> Element {
    rect(Class::Reach, area.shrunk(-margin), 0.0)
}

pub(super) fn circle(class: Class, radius: f64) -> Element {
    element("circle").class(class).at("r", radius)
}

pub(super) fn rect(class: Class, area: Area, corner_radius: f64) -> Element {
    element("rect")
        .class(class)
        .at("x", area.left)
        .at("y", area.top)
        .at("width", area.width())
        .at("height", area.height())
        .at("rx", corner_radius)
}

pub(super) fn line(class: Class, Segment { from, to }: Segment) -> Element {
    element("line")
        .class(class)
        .at("x1", from.x)
        .at("y1", from.y)
        .at("x2", to.x)
        .at("y2", to.y)
}

pub(super) fn path(class: Class, data: &str) -> Element {
    element("path").class(class).with("d", data)
}

/// Formats an SVG path command with its point, such as `L10 20`.
fn path_command(command: &str, to: Point) -> String {
    [command, &number(to.x), " ", &number(to.y)].concat()
}

/// Returns the path data for a line of length 0, which round line caps turn into a dot.
pub(super) fn path_dot(at: Point) -> String {
    path_command("M", at) + "h0"
}

/// Returns the path data for a line through these points.
pub(super) fn polyline(points: &[Point]) -> String {
    let mut data = String::new();
    for at in points {
        data += &path_command(if data.is_empty() { "M" } else { "L" }, *at);
    }
    data
}
