//! Builds the basic SVG elements of the stage, and measures their text.
//!
//! The elements carry only geometry. Their colors and strokes come from their CSS classes, which
//! `styles/stage.css` defines.

use super::style::{Class, Styled};
use crate::colors::{Hue, MUTED_HUE};
use crate::geometry::{Area, Point, Segment, point};
use crate::markup::{Element, element, number};
use crate::text::{ems, isolated, lines, shortened};

/// The smallest font size on the stage.
pub(super) const FONT_SIZE_MIN: f64 = 9.5;
/// A text that would have to shrink by more than this is wrapped.
const ONE_LINE_SHRINKING_MAX: f64 = 1.5;
/// How much wider bold text is than the regular text that [`ems`] measures.
const BOLD_FACTOR: f64 = 1.07;
/// [`ems`] measures generously, and a card has no room to spare for that.
const REGULAR_FACTOR: f64 = 0.96;
/// The distance from the middle of a line of text to its baseline, in ems.
const BASELINE_EMS: f64 = 0.35;
const LINE_GAP: f64 = 2.0;
pub(super) const CROSS_PATH: &str = "M-5-5L5 5M5-5L-5 5";
/// The head of an arrow that points right.
const HEAD_PATH: &str = "M-8-5L-1 0-8 5";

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
        // One line in a slightly smaller font reads better than two.
        let one_line_size = (room.width() / text_width(words, 1.0)).min(font_size);
        if one_line_size >= (font_size - ONE_LINE_SHRINKING_MAX).max(FONT_SIZE_MIN) {
            return Self {
                lines: vec![words.into()],
                font_size: one_line_size,
            };
        }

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

/// The point of a text by which it is positioned.
#[derive(Clone, Copy)]
pub(super) enum Anchor {
    Start,
    Middle,
    End,
}

impl Anchor {
    /// Returns the point of an area at which a text with this anchor is aligned with it.
    pub(super) fn place_in(self, area: Area) -> Point {
        area.at(point(self.side(), 0.0))
    }

    /// Returns the area of a text of this size that is anchored at `at`.
    pub(super) fn area_at(self, at: Point, width: f64, height: f64) -> Area {
        Area::around(at - point(self.side() * width / 2.0, 0.0), width, height)
    }

    fn side(self) -> f64 {
        match self {
            Self::Start => -1.0,
            Self::Middle => 0.0,
            Self::End => 1.0,
        }
    }
}

/// One line of text, whose parts may differ in weight and color.
#[derive(Clone, Default)]
pub(super) struct Phrase {
    parts: Vec<PhrasePart>,
}

#[derive(Clone)]
struct PhrasePart {
    words: String,
    hue: Hue,
    is_bold: bool,
}

impl Phrase {
    pub(super) fn new() -> Self {
        Self::default()
    }

    /// Adds regular words.
    pub(super) fn plain(self, words: &str, hue: Hue) -> Self {
        self.with_part(words, hue, false)
    }

    pub(super) fn muted(self, words: &str) -> Self {
        self.plain(words, MUTED_HUE)
    }

    /// Adds bold words.
    pub(super) fn value(self, words: &str, hue: Hue) -> Self {
        self.with_part(words, hue, true)
    }

    pub(super) fn strong(self, words: &str) -> Self {
        self.value(words, Hue::None)
    }

    fn with_part(mut self, words: &str, hue: Hue, is_bold: bool) -> Self {
        self.parts.push(PhrasePart {
            words: words.into(),
            hue,
            is_bold,
        });
        self
    }

    pub(super) fn width(&self, size: f64) -> f64 {
        let part_ems = |part: &PhrasePart| ems(&part.words) * if part.is_bold { BOLD_FACTOR } else { REGULAR_FACTOR };
        self.parts.iter().map(part_ems).sum::<f64>() * size
    }

    /// Draws the phrase in the largest font up to `size` in which it fits. If there is none, its end is cut off.
    pub(super) fn draw_within(mut self, room: Area, size: f64, anchor: Anchor) -> Element {
        let size = (room.width() / self.width(1.0)).min(size).max(FONT_SIZE_MIN);
        let excess_ems = (self.width(size) - room.width()) / size;
        if excess_ems > 0.01
            && let Some(last) = self.parts.last_mut()
        {
            last.words = shortened(&last.words, ems(&last.words) - excess_ems);
        }
        self.draw(anchor.place_in(room), size, anchor)
    }

    pub(super) fn draw(&self, at: Point, size: f64, anchor: Anchor) -> Element {
        let styled = |element: Element, part: &PhrasePart| {
            let element = element.class_if(!part.is_bold, Class::Regular);
            if part.hue == Hue::None {
                element
            } else {
                element.hue(part.hue)
            }
        };
        let line = match &self.parts[..] {
            [only] => styled(text(at, size, &only.words), only),
            parts => {
                let spans = parts
                    .iter()
                    .map(|part| styled(element("tspan").text(isolated(&part.words)), part));
                // Outside of browsers, a space at the end of a part would otherwise be dropped.
                text(at, size, "").with("xml:space", "preserve").children(spans)
            }
        };
        match anchor {
            Anchor::Start => line.class(Class::Start),
            Anchor::Middle => line,
            Anchor::End => line.class(Class::End),
        }
    }
}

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
    sign(Class::Way, HEAD_PATH, at, direction).class(Class::Head)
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
