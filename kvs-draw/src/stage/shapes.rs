//! Builds the basic SVG elements of the stage, and measures their text.
//!
//! The elements carry only geometry, in pixels. Their colors and strokes come from their CSS classes, which
//! `styles/stage.css` defines.

use std::ops::RangeInclusive;

use crate::geometry::{Area, Curve, Point, Segment};
use crate::markup::{Element, element, number};
use crate::text::{ems, isolated};

/// The smallest font size on the stage.
pub(super) const FONT_SIZE_MIN: f64 = 9.5;
/// How much wider bold text is than the regular text that [`ems`] measures.
const BOLD_FACTOR: f64 = 1.07;
/// The distance from the middle of a line of text to its baseline, in ems.
const BASELINE_EMS: f64 = 0.35;
const LINE_GAP: f64 = 2.0;

/// Estimates the width of a bold text at a font size.
pub(super) fn text_width(text: &str, size: f64) -> f64 {
    ems(text) * BOLD_FACTOR * size
}

pub(super) fn line_height(size: f64) -> f64 {
    size + LINE_GAP
}

/// Estimates the area that a line of bold text covers if it is centered on `at`.
pub(super) fn text_area(at: Point, size: f64, text: &str) -> Area {
    Area::around(at, text_width(text, size), line_height(size))
}

/// Returns how many ems of bold text fit into a width.
pub(super) fn ems_in(width: f64, size: f64) -> f64 {
    width / (BOLD_FACTOR * size)
}

/// Returns the largest of the font `sizes` at which a text fits into a width, or the smallest if none fits.
pub(super) fn fitting_size(text: &str, width: f64, sizes: RangeInclusive<f64>) -> f64 {
    let (min, max) = sizes.into_inner();
    (width / text_width(text, 1.0)).clamp(min, max.max(min))
}

/// Returns a group whose children are positioned relative to `at`.
pub(super) fn group(class: impl Into<String>, at: Point) -> Element {
    element("g")
        .with("class", class)
        .with("transform", format!("translate({} {})", number(at.x), number(at.y)))
}

/// Rotates an element clockwise around its origin. The element must not have a transform yet.
pub(super) fn rotated(element: Element, degrees: f64) -> Element {
    element.with("transform", format!("rotate({})", number(degrees)))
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
    circle("reach", radius)
}

/// Returns an invisible rectangle that catches clicks up to `margin` outside an area.
pub(super) fn hit_rect(area: Area, margin: f64, corner_radius: f64) -> Element {
    rect("reach", area.shrunk(-margin), corner_radius)
}

/// Returns a text that is centered on `at`.
pub(super) fn text(class: &str, at: Point, size: f64, text: &str) -> Element {
    element("text")
        .with("class", class)
        .at("x", at.x)
        .at("y", at.y + size * BASELINE_EMS)
        .at("font-size", size)
        .text(isolated(text))
}

pub(super) fn circle(class: &str, radius: f64) -> Element {
    element("circle").with("class", class).at("r", radius)
}

pub(super) fn rect(class: &str, area: Area, corner_radius: f64) -> Element {
    element("rect")
        .with("class", class)
        .at("x", area.left)
        .at("y", area.top)
        .at("width", area.width())
        .at("height", area.height())
        .at("rx", corner_radius)
}

pub(super) fn line(class: &str, Segment { from, to }: Segment) -> Element {
    element("line")
        .with("class", class)
        .at("x1", from.x)
        .at("y1", from.y)
        .at("x2", to.x)
        .at("y2", to.y)
}

pub(super) fn curve(class: &str, Curve { from, control, to }: Curve) -> Element {
    path(
        class,
        path_command("M", from) + &path_command("Q", control) + &path_command(" ", to),
    )
}

pub(super) fn path(class: &str, data: impl Into<String>) -> Element {
    element("path").with("class", class).with("d", data)
}

/// Formats an SVG path command with its point, such as `L10 20`.
pub(super) fn path_command(command: &str, to: Point) -> String {
    format!("{command}{} {}", number(to.x), number(to.y))
}

/// Returns the path data for a line of length 0, which round line caps turn into a dot.
pub(super) fn path_dot(at: Point) -> String {
    path_command("M", at) + "h0"
}
