//! Builds the basic SVG elements of the stage, and measures their text.
//!
//! The elements carry only geometry. Their colors and strokes come from their CSS classes, which
//! `styles/stage.css` defines.

use super::style::{Class, Styled};
use crate::geometry::{Area, Curve, Point, Segment, point};
use crate::markup::{Element, element, number};
use crate::text::{ems, isolated, lines, shortened};

/// The smallest font size on the stage.
pub(super) const FONT_SIZE_MIN: f64 = 9.5;
/// How much wider bold text is than the regular text that [`ems`] measures.
const BOLD_FACTOR: f64 = 1.07;
/// The distance from the middle of a line of text to its baseline, in ems.
const BASELINE_EMS: f64 = 0.35;
const LINE_GAP: f64 = 2.0;
pub(super) const CROSS_PATH: &str = "M-5-5L5 5M5-5L-5 5";
/// The head of an arrow that points right.
const HEAD_PATH: &str = "M1 0L-11-6V6Z";

/// Estimates the width of a bold text at a font size.
pub(super) fn text_width(text: &str, size: f64) -> f64 {
    ems(text) * BOLD_FACTOR * size
}

pub(super) fn line_height(size: f64) -> f64 {
    size + LINE_GAP
}

pub(super) fn widest_line(lines: &[String], size: f64) -> f64 {
    lines.iter().map(|line| text_width(line, size)).fold(0.0, f64::max)
}

/// Returns how many ems of bold text fit into a width.
pub(super) fn ems_in(width: f64, size: f64) -> f64 {
    width / (BOLD_FACTOR * size)
}

/// A text that has been wrapped and shrunk to fit into an area.
pub(super) struct FittedText {
    lines: Vec<String>,
    font_size: f64,
}

impl FittedText {
    /// Takes the largest font up to `font_size` in which the text fits. If there is none, the text is shortened.
    pub(super) fn new(words: &str, room: Area, font_size: f64) -> Self {
        let ems = ems_in(room.width(), font_size);
        let mut fitted = Self {
            lines: lines(words, ems),
            font_size,
        };
        if fitted.size().x <= room.width() && fitted.size().y <= room.height() {
            return fitted;
        }
        if font_size > FONT_SIZE_MIN {
            return Self::new(words, room, font_size - 0.5);
        }

        while fitted.size().y > room.height()
            && let [.., previous, last] = &mut fitted.lines[..]
        {
            *previous += &format!(" {last}");
            fitted.lines.pop();
        }
        for line in &mut fitted.lines {
            *line = shortened(line, ems);
        }
        fitted
    }

    pub(super) fn size(&self) -> Point {
        point(
            widest_line(&self.lines, self.font_size),
            self.lines.len() as f64 * line_height(self.font_size),
        )
    }

    pub(super) fn draw(&self, middle: Point) -> Vec<Element> {
        text_block(middle, self.font_size, &self.lines)
    }
}

/// Returns a layer of the picture.
pub(super) fn layer(class: Class, children: Vec<Element>) -> Element {
    element("g").class(class).children(children)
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

pub(super) fn arrow(way: Curve) -> Element {
    let head = sign(Class::Head, HEAD_PATH, way.to, way.to - way.control);
    element("g")
        .child(curve(Class::Way, way))
        .children((way.from != way.to).then_some(head))
}

/// Returns the arrow of a message that doesn't arrive.
pub(super) fn crossed_arrow(way: Curve) -> Element {
    let cross = sign(Class::Cross, CROSS_PATH, way.to, point(1.0, 0.0));
    element("g").child(curve(Class::Way, way)).child(cross)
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

/// Returns a text that is centered on `at`.
pub(super) fn text(at: Point, size: f64, text: &str) -> Element {
    element("text")
        .at("x", at.x)
        .at("y", at.y + size * BASELINE_EMS)
        .at("font-size", size)
        .text(isolated(text))
}

/// Returns lines of text that are centered on `middle`.
pub(super) fn text_block(middle: Point, size: f64, lines: &[String]) -> Vec<Element> {
    let offset = |row: usize| (row as f64 + 0.5 - lines.len() as f64 / 2.0) * line_height(size);
    lines
        .iter()
        .enumerate()
        .map(|(row, line)| text(middle + point(0.0, offset(row)), size, line))
        .collect()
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

pub(super) fn curve(class: Class, Curve { from, control, to }: Curve) -> Element {
    path(
        class,
        &(path_command("M", from) + &path_command("Q", control) + &path_command(" ", to)),
    )
}

pub(super) fn path(class: Class, data: &str) -> Element {
    element("path").class(class).with("d", data)
}

/// Formats an SVG path command with its point, such as `L10 20`.
fn path_command(command: &str, to: Point) -> String {
    format!("{command}{} {}", number(to.x), number(to.y))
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
