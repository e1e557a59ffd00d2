//! The surface on which figures are drawn. All lengths are in pixels.
//!
//! A [`Canvas`] collects shapes, texts, controls and a description for screen readers, and turns them into an `svg`
//! element. A *text* goes where the caller says, as long as it stays inside the figure. A *label* takes the best of
//! several spots, and is left out if none of them is free.
//!
//! A [`Look`] styles a shape or a text, whereas a *piece* of the stage brings its own style. A *hue* is the color of a
//! client, term or shard. A *tone* is any color: either a hue, or a verdict such as good or bad.

use super::Figure;
use super::look::{ARRIVING, ARROW, BAD, BOLD, HINTED, Look, MUTED, PLATE, SMALL, STROKE, STRONG, TARGET, THICK};
use crate::geometry::{Area, Point, Segment, point};
use crate::markup::{Element, element, number};
use crate::placer::{Clearance, Placer};
use crate::stage::Token;
use crate::text::{ems, shortened};

// The values for `Spot::anchor`, named after those of SVG's `text-anchor`.
pub(super) const START: f64 = 0.0;
pub(super) const MIDDLE: f64 = 0.5;
pub(super) const END: f64 = 1.0;

/// The distance between lines of text.
pub(super) const LINE: f64 = 15.0;
/// The height of a [note](Canvas::note) that fits on one line.
pub(super) const NOTE_HEIGHT: f64 = NOTE_LINE + MARGIN;
/// The distance between texts and the figure's edges.
pub(super) const MARGIN: f64 = 4.0;

/// The height that a line of text occupies.
pub(super) const TEXT_HEIGHT: f64 = 13.5;
/// The font size of pills and cells.
pub(super) const TOKEN_FONT_SIZE: f64 = 11.0;

/// Figures narrower than this use their layout for phones.
const NARROW_WIDTH: f64 = 460.0;
/// The distance between the lines of a note.
const NOTE_LINE: f64 = LINE + 2.0;
/// The distance from the bottom of a note's line up to the middle of its text.
const NOTE_TEXT_RISE: f64 = 7.0;
/// The room above and below the text of an empty figure.
const PLACEHOLDER_PADDING: f64 = 40.0;
/// The distance from the vertical middle of a text down to its baseline.
const BASELINE_OFFSET: f64 = 4.3;
/// How much narrower than its box a text must be.
pub(super) const BOX_PADDING: f64 = 2.0;
/// The width that labels keep free around a [reserved](Canvas::reserve) point.
const RESERVED_WIDTH: f64 = 6.0;
const ARROWHEAD_LENGTH: f64 = 6.0;
const ARROWHEAD_HALF_WIDTH: f64 = 2.6;
const CORNER_RADIUS_MAX: f64 = 6.0;
const CONTROL_CORNER_RADIUS: f64 = 8.0;
/// The gap between a button and the frame that highlights it as a hint.
const HINT_OUTSET: f64 = 2.0;

/// The size of one em in pixels, for each CSS class that changes the font. The sizes of bold fonts are overstated to
/// allow for their wider letters.
const EM_BY_CLASS: [(Look, f64); 3] = [(STRONG, 14.5), (BOLD, 12.5), (SMALL, 11.0)];
const DEFAULT_EM: f64 = 12.0;

/// A position for a text.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Spot {
    /// The point that the text is aligned to. The text is vertically centered on it.
    pub(super) at: Point,
    /// The fraction of the text's width that lies to the left of `at`: [`START`], [`MIDDLE`] or [`END`].
    pub(super) anchor: f64,
}

pub(super) const fn spot(x: f64, y: f64, anchor: f64) -> Spot {
    Spot {
        at: point(x, y),
        anchor,
    }
}

/// A figure that is being drawn. Texts lie above all shapes.
#[derive(Default)]
pub(super) struct Canvas {
    pub(super) width: f64,
    /// Whether all paths with the same CSS classes are merged into one element, below the other shapes. A browser
    /// updates a few large shapes much faster than many small ones, but merged paths can't be clicked individually.
    pub(super) joins_paths: bool,
    /// The merged paths: one for each look that was used while `joins_paths` was set.
    joined: Vec<JoinedPath>,
    shapes: Vec<Element>,
    /// The shapes that lie above all others.
    foreground: Vec<Element>,
    texts: Vec<Element>,
    /// The invisible areas that take clicks and the focus. They lie above all else.
    controls: Vec<Element>,
    placer: Placer,
    description: String,
    /// Why the figure is empty, if it is.
    pub(super) placeholder: Option<&'static str>,
}

struct JoinedPath {
    look: Look,
    /// The SVG path data of all paths with this look.
    data: String,
}

impl Canvas {
    pub(super) fn new(width: f64) -> Self {
        Self {
            width,
            ..Self::default()
        }
    }

    /// Whether the figure is as narrow as a phone.
    pub(super) fn is_narrow(&self) -> bool {
        self.width < NARROW_WIDTH
    }

    /// Draws a rectangle whose corners are rounded in proportion to its height.
    pub(super) fn rect(&mut self, look: Look, top_left: Point, size: Point) {
        let rect = styled("rect", look)
            .at("x", top_left.x)
            .at("y", top_left.y)
            .at("width", size.x.max(1.0))
            .at("height", size.y.max(1.0))
            .at("rx", (size.y / 4.0).clamp(0.0, CORNER_RADIUS_MAX));
        self.shapes.push(rect);
    }

    /// Draws a rectangle whose corners have this radius.
    pub(super) fn rounded(&mut self, look: Look, area: Area, radius: f64) {
        self.shapes.push(rect_element(look, area).at("rx", radius));
    }

    /// Draws a frame around the button that a hint points at. `radius` is the radius of the button's corners.
    pub(super) fn hint_at(&mut self, button: Area, radius: f64) {
        self.rounded(HINTED, button.shrunk(-HINT_OUTSET), radius + HINT_OUTSET / 2.0);
    }

    /// Turns an area into a button, with a `name` for screen readers. The button gets the data attribute `attribute`
    /// with this `value`, so that a click handler can identify it.
    pub(super) fn button(&mut self, area: Area, name: String, (attribute, value): (&'static str, usize)) {
        let button = rect_element(TARGET, area)
            .key(&*name)
            .at("rx", CONTROL_CORNER_RADIUS)
            .with("role", "button")
            .with("tabindex", "0")
            .with("aria-label", name)
            .with(attribute, value.to_string());
        self.controls.push(button);
    }

    pub(super) fn dot(&mut self, look: Look, middle: Point, radius: f64) {
        self.shapes.push(
            styled("circle", look)
                .at("cx", middle.x)
                .at("cy", middle.y)
                .at("r", radius),
        );
    }

    pub(super) fn path(&mut self, look: Look, path: String) {
        match self.joined.iter_mut().find(|joined| joined.look == look) {
            Some(joined) => joined.data.push_str(&path),
            None if self.joins_paths => self.joined.push(JoinedPath { look, data: path }),
            None => self.shapes.push(styled("path", look).with("d", path)),
        }
    }

    pub(super) fn line(&mut self, look: Look, points: &[Point]) {
        let mut path = String::new();
        for point in points {
            let command = if path.is_empty() { 'M' } else { 'L' };
            extend_path(&mut path, command, *point);
        }
        self.path(look, path);
    }

    /// Draws an arrow that ends `gap` pixels before `to`.
    pub(super) fn arrow(&mut self, look: Look, from: Point, to: Point, gap: f64) {
        let ahead = from.direction_to(to);
        let tip = to - ahead * gap;
        let base = tip - ahead * ARROWHEAD_LENGTH;
        let aside = ahead.perpendicular() * ARROWHEAD_HALF_WIDTH;
        self.line(ARROW + look, &[from, tip, base + aside, base - aside, tip]);
    }

    /// Draws a red cross, 8 pixels wide, that marks something as lost or wrong.
    pub(super) fn cross(&mut self, middle: Point) {
        let corner = middle - point(4.0, 4.0);
        self.path(
            STROKE + THICK + BAD,
            format!("M{} {}l8 8m0-8l-8 8", number(corner.x), number(corner.y)),
        );
    }

    /// Keeps later labels away from a point, such as that of a cross.
    pub(super) fn reserve(&mut self, middle: Point) {
        self.placer.reserve(Area::around(middle, RESERVED_WIDTH, TEXT_HEIGHT));
    }

    /// Keeps later labels out of an area.
    pub(super) fn reserve_area(&mut self, area: Area) {
        self.placer.reserve(area);
    }

    /// Whether an area lies in the figure, and touches no text.
    pub(super) fn is_free(&self, area: Area) -> bool {
        area.left >= 0.0 && area.right <= self.width && self.placer.is_free(area)
    }

    /// Makes later labels prefer spots that a line through these points doesn't cross.
    pub(super) fn avoid(&mut self, points: &[Point]) {
        for pair in points.windows(2) {
            self.placer.avoid(Segment {
                from: pair[0],
                to: pair[1],
            });
        }
    }

    /// Adds an attribute to the last shape.
    pub(super) fn set_attribute(&mut self, name: &'static str, value: u64) {
        if let Some(shape) = self.shapes.last_mut() {
            shape.attributes.push((name.into(), value.to_string()));
        }
    }

    /// Puts the shapes that `draw` adds above all others, including those that are drawn later.
    pub(super) fn in_foreground(&mut self, draw: impl FnOnce(&mut Self)) {
        let first = self.shapes.len();
        let joins_paths = std::mem::replace(&mut self.joins_paths, false);
        draw(self);
        self.joins_paths = joins_paths;
        self.foreground.extend(self.shapes.drain(first..));
    }

    /// Animates what `draw` adds: it starts out displaced by `offset`, and slides into place above all shapes.
    pub(super) fn slide_in(&mut self, offset: Point, draw: impl FnOnce(&mut Self)) {
        let first_shape = self.shapes.len();
        let first_text = self.texts.len();
        draw(self);

        // A strict content security policy forbids passing the offset in a `style` attribute. Instead, an outer group
        // is translated by `offset` and an inner group by `-offset`. The CSS animation starts the inner translation at
        // zero, so the content slides until the two cancel out.
        let translate = |by: Point| format!("translate({} {})", number(by.x), number(by.y));
        let inner = styled("g", ARRIVING)
            .with("transform", translate(-offset))
            .children(self.shapes.drain(first_shape..))
            .children(self.texts.drain(first_text..));
        self.texts
            .push(element("g").with("transform", translate(offset)).child(inner));
    }

    /// Moves the last shape to the foreground, and gives it a key. Whenever the key changes, the shape gets a new DOM
    /// node, which restarts its CSS animation.
    pub(super) fn restart_animation(&mut self, key: String) {
        if let Some(shape) = self.shapes.pop() {
            self.foreground.push(shape.key(key));
        }
    }

    /// Gives the last shape a tooltip.
    pub(super) fn tooltip(&mut self, text: String) {
        if let Some(shape) = self.shapes.last_mut() {
            shape.children.push(element("title").text(text));
        }
    }

    /// Returns the area that a text of this width covers at a spot, shifted sideways if it would leave the figure.
    fn area_at(&self, Spot { at, anchor }: Spot, width: f64) -> Area {
        let left = (at.x - width * anchor).min(self.width - MARGIN - width).max(MARGIN);
        Area::from_corner(point(left, at.y - TEXT_HEIGHT / 2.0), width, TEXT_HEIGHT)
    }

    /// Writes a text that is vertically centered on `at`. `anchor` is [`START`], [`MIDDLE`] or [`END`].
    pub(super) fn text(&mut self, look: Look, at: Point, anchor: f64, text: &str) {
        if text.is_empty() {
            return;
        }
        let text = fitted(look, text, self.width - 2.0 * MARGIN);
        let width = text_width(look, &text);
        let area = self.area_at(Spot { at, anchor }, width);
        self.placer.reserve(area);

        let text_anchor = match anchor {
            ..MIDDLE => "start",
            MIDDLE..END => "middle",
            _ => "end",
        };
        let element = styled("text", look)
            .at("x", area.left + width * anchor)
            .at("y", at.y + BASELINE_OFFSET)
            .with("text-anchor", text_anchor)
            .text(text);
        self.texts.push(element);
    }

    /// Centers a text in a box of this width. If the text is too wide, [`STRONG`] is removed from `look`. If it
    /// still doesn't fit, it is shortened.
    pub(super) fn text_in(&mut self, look: Look, middle: Point, width: f64, text: &str) {
        let is_tight = text_width(look, text) > width - 2.0 * BOX_PADDING;
        let look = if is_tight { look.without(STRONG) } else { look };
        self.text(look, middle, MIDDLE, &fitted(look, text, width - BOX_PADDING));
    }

    /// Writes a label at whichever of `spots` is crossed by the fewest lines, or the first such spot in a tie. Returns
    /// false, and writes nothing, if the label would touch another text at every spot.
    pub(super) fn label(&mut self, look: Look, text: &str, spots: &[Spot]) -> bool {
        self.place(look, text, spots, usize::MAX).is_some()
    }

    /// Like [`label`](Self::label), but on a plate that hides the lines under the text.
    pub(super) fn label_on_plate(&mut self, look: Look, text: &str, spots: &[Spot]) -> bool {
        // The text's width is only an estimate. Centering the text on its background spreads the error over both sides.
        let width = text_width(look, text);
        let centered = |spot: &Spot| Spot {
            at: self.area_at(*spot, width).middle(),
            anchor: MIDDLE,
        };
        let spots: Vec<Spot> = spots.iter().map(centered).collect();
        let Some(area) = self.place(look, text, &spots, usize::MAX) else {
            return false;
        };
        self.foreground
            .push(rect_element(PLATE, area).at("rx", area.height() / 2.0));
        true
    }

    /// Like [`label`](Self::label), but only at a spot that at most `crossings_max` lines cross.
    pub(super) fn clear_label(&mut self, look: Look, text: &str, spots: &[Spot], crossings_max: usize) -> bool {
        self.place(look, text, spots, crossings_max).is_some()
    }

    /// Writes a label at the best spot, if there is one, and returns its area.
    fn place(&mut self, look: Look, text: &str, spots: &[Spot], crossings_max: usize) -> Option<Area> {
        let width = text_width(look, text).min(self.width - 2.0 * MARGIN);
        let areas: Vec<Area> = spots.iter().map(|spot| self.area_at(*spot, width)).collect();
        let area = self.reserve_best(&areas, crossings_max)?;
        let best = spots[areas.iter().position(|candidate| *candidate == area)?];
        self.text(look, best.at, best.anchor, text);
        Some(area)
    }

    fn reserve_best(&mut self, areas: &[Area], crossings_max: usize) -> Option<Area> {
        let clearance = Clearance {
            from_boxes: point(MARGIN, 0.0),
            from_lines: point(MARGIN / 2.0, 0.0),
            crossings_max,
        };
        self.placer
            .place(areas.iter().copied().filter(|area| area.top > 0.0), clearance)
    }

    /// Adds a piece of the stage, such as a server's card.
    pub(super) fn add_piece(&mut self, piece: Element) {
        self.shapes.push(element("g").with("class", "pieces").child(piece));
    }

    /// Draws a pill or a cell above all shapes.
    pub(super) fn token(&mut self, token: &Token, middle: Point) {
        self.in_foreground(|canvas| canvas.add_piece(token.draw(middle, TOKEN_FONT_SIZE)));
    }

    /// Like [`label`](Self::label), for a token that at most `crossings_max` lines may pass under.
    pub(super) fn token_label(&mut self, token: &Token, middles: &[Point], crossings_max: usize) -> bool {
        let inside = |middle: &Point| {
            let width = token.area(*middle, TOKEN_FONT_SIZE).width();
            let x = self.area_at(spot(middle.x, middle.y, MIDDLE), width).middle().x;
            token.area(point(x, middle.y), TOKEN_FONT_SIZE)
        };
        let areas: Vec<Area> = middles.iter().map(inside).collect();
        let Some(area) = self.reserve_best(&areas, crossings_max) else {
            return false;
        };
        self.token(token, area.middle());
        true
    }

    pub(super) fn has_text(&self, text: &str) -> bool {
        self.texts.iter().any(|known| known.text == text)
    }

    /// Writes a centered, wrapped sentence below `top`, and adds it to the description for screen readers. Returns the
    /// y coordinate of the note's bottom edge.
    pub(super) fn note(&mut self, look: Look, top: f64, sentence: &str) -> f64 {
        self.describe(sentence);

        let room = self.width - 4.0 * MARGIN;
        let mut bottom = top;
        let mut line = String::new();
        let mut words = sentence.split(' ').peekable();
        while let Some(word) = words.next() {
            line.push(' ');
            line.push_str(word);
            let is_complete = words
                .peek()
                .is_none_or(|next| text_width(look, &line) + text_width(look, next) > room);
            if is_complete {
                bottom += NOTE_LINE;
                self.text(
                    look,
                    point(self.width / 2.0, bottom - NOTE_TEXT_RISE),
                    MIDDLE,
                    line.trim_start(),
                );
                line.clear();
            }
        }
        bottom + MARGIN
    }

    /// Writes a sentence that explains why the figure is empty. Returns the height of the figure.
    pub(super) fn placeholder(&mut self, sentence: &'static str) -> f64 {
        self.placeholder = Some(sentence);
        self.note(MUTED, PLACEHOLDER_PADDING, sentence) + PLACEHOLDER_PADDING
    }

    /// Adds a sentence to the description for screen readers.
    pub(super) fn describe(&mut self, sentence: &str) {
        self.description.push(' ');
        self.description.push_str(sentence.trim_end_matches('.'));
        self.description.push('.');
    }

    /// Returns the `svg` element and the description.
    pub(super) fn finish(self, figure: Figure, height: f64) -> (Element, String) {
        self.finish_as(figure.name(), figure.title(), height)
    }

    /// Like [`finish`](Self::finish), for a drawing that is not one of the [`Figure`]s.
    pub(super) fn finish_as(self, name: &str, title: &str, height: f64) -> (Element, String) {
        let description = format!("{title}.{}", self.description);
        let joined = self
            .joined
            .into_iter()
            .map(|joined| styled("path", joined.look).with("d", joined.data));
        let mut root = element("svg")
            .with("class", "figure")
            .with("data-figure", name)
            .with("viewBox", format!("0 0 {} {}", number(self.width), number(height)))
            .at("width", self.width)
            .at("height", height)
            .with("role", if self.controls.is_empty() { "img" } else { "group" })
            .with("aria-label", &*description)
            .child(element("g").key("joined").children(joined))
            .child(
                element("g")
                    .key("shapes")
                    .children(self.shapes)
                    .children(self.foreground),
            )
            .child(element("g").key("texts").children(self.texts));
        if !self.controls.is_empty() {
            root = root.child(element("g").key("targets").children(self.controls));
        }
        (root, description)
    }
}

/// Estimates the width of a text in pixels.
pub(super) fn text_width(look: Look, text: &str) -> f64 {
    ems(text) * em(look)
}

/// Shortens a text that is wider than `room`.
pub(super) fn fitted(look: Look, text: &str, room: f64) -> String {
    shortened(text, room / em(look))
}

fn em(look: Look) -> f64 {
    EM_BY_CLASS
        .iter()
        .find(|(class, _)| look.contains(*class))
        .map_or(DEFAULT_EM, |(_, em)| *em)
}

/// Appends a command, such as `M` or `L`, and its point to SVG path data.
pub(super) fn extend_path(path: &mut String, command: char, to: Point) {
    path.push_str(&format!("{command}{} {}", number(to.x), number(to.y)));
}

fn styled(tag: &'static str, look: Look) -> Element {
    element(tag).with("class", look.class_attribute())
}

fn rect_element(look: Look, area: Area) -> Element {
    styled("rect", look)
        .at("x", area.left)
        .at("y", area.top)
        .at("width", area.width().max(1.0))
        .at("height", area.height().max(1.0))
}
