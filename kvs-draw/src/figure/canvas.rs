//! The shapes and texts of which figures consist. Texts stay inside the figure, and labels keep clear of each other
//! and, if they can, of lines.
//!
//! A *look* is a list of CSS classes without their prefix `f-`: see `styles/figures.css`.

use super::Figure;
use super::labels::{Clearance, Placer, Spot, TEXT_HEIGHT};
pub(super) use super::labels::{END, MIDDLE, START};
use crate::geometry::{Area, Point, Segment, point};
use crate::markup::{Element, element, number};
use crate::text::{ems, shortened};

/// The coordinates of a [`Point`], or a width and a height.
pub(super) type Pair = (f64, f64);

/// The distance between lines of text.
pub(super) const LINE: f64 = 15.0;
/// The height of a note of one line.
pub(super) const NOTE: f64 = LINE + 2.0 + MARGIN;
/// The distance between texts and the figure's edges.
pub(super) const MARGIN: f64 = 4.0;
/// The length of an arrow's head, and half its width.
const HEAD: Point = point(6.0, 2.6);
/// A line that passes the far end of a label this closely could be taken for the label's own.
const STRANGER: f64 = 28.0;
/// How far the frame of a hint extends beyond its button.
const HINT_OUTSET: f64 = 2.0;

/// A figure that is being drawn. Texts lie above all shapes.
#[derive(Default)]
pub(super) struct Canvas {
    pub(super) width: f64,
    /// Whether all paths of a look become one element, below the other shapes. A browser changes few large shapes much
    /// faster than many small ones, but they can't be told apart.
    pub(super) joins_paths: bool,
    joined: Vec<(String, String)>,
    shapes: Vec<Element>,
    /// The shapes that lie above all others.
    foreground: Vec<Element>,
    texts: Vec<Element>,
    /// The invisible areas that take clicks and the focus. They lie above all else.
    targets: Vec<Element>,
    placer: Placer,
    description: String,
}

/// Estimates the width of a text in pixels.
pub(super) fn breadth(look: &str, text: &str) -> f64 {
    ems(text) * em(look)
}

/// Shortens a text that is wider than `room`.
pub(super) fn fitted(look: &str, text: &str, room: f64) -> String {
    shortened(text, room / em(look))
}

fn em(look: &str) -> f64 {
    match look {
        _ if look.contains("large") => 21.0,
        _ if look.contains("strong") => 14.5,
        _ if look.contains("bold") => 12.5,
        _ if look.contains("small") => 11.0,
        _ => 12.0,
    }
}

/// Appends a command and its point to an SVG path.
pub(super) fn extend(path: &mut String, command: char, to: impl Into<Point>) {
    let Point { x, y } = to.into();
    path.push_str(&format!("{command}{} {}", number(x), number(y)));
}

fn styled(tag: &'static str, look: &str) -> Element {
    let classes = look.split_whitespace().fold(String::new(), |classes, word| classes + " f-" + word);
    element(tag).with("class", classes.trim_start())
}

fn outline(look: &str, area: Area) -> Element {
    let corner = styled("rect", look).at("x", area.left).at("y", area.top);
    corner.at("width", area.width().max(1.0)).at("height", area.height().max(1.0))
}

impl Canvas {
    pub(super) fn new(width: f64) -> Self {
        Self { width, ..Self::default() }
    }

    /// Whether the figure is as narrow as a phone.
    pub(super) fn is_narrow(&self) -> bool {
        self.width < 460.0
    }

    pub(super) fn rect(&mut self, look: &str, (x, y): Pair, (width, height): Pair) {
        let rect = styled("rect", look).at("x", x).at("y", y).at("width", width.max(1.0)).at("height", height.max(1.0));
        self.shapes.push(rect.at("rx", (height / 4.0).clamp(0.0, 6.0)));
    }

    /// Draws a rectangle whose corners have this radius.
    pub(super) fn rounded(&mut self, look: &str, area: Area, radius: f64) {
        self.shapes.push(outline(look, area).at("rx", radius));
    }

    /// Draws a frame around the button that a hint points at. `radius` is the radius of the button's corners.
    pub(super) fn hint_at(&mut self, button: Area, radius: f64) {
        self.rounded("hinted", button.shrunk(-HINT_OUTSET), radius + HINT_OUTSET / 2.0);
    }

    /// Makes an area a button with a name for screen readers. `data` says which one it is.
    pub(super) fn target(&mut self, area: Area, name: String, data: (&'static str, usize)) {
        let target = outline("target", area).at("rx", 8.0).with("role", "button").with("tabindex", "0");
        self.targets.push(target.key(&*name).with("aria-label", name).with(data.0, data.1.to_string()));
    }

    /// Makes an area the handle of the present, which is after `shown` of `all` steps.
    pub(super) fn slider(&mut self, area: Area, shown: usize, all: usize) {
        let mut control = outline("target", area).at("rx", 8.0).key("control").with("tabindex", "0");
        let attributes = [
            ("role", "slider".into()),
            ("aria-label", "Now".into()),
            ("aria-valuemin", "0".into()),
            ("aria-valuemax", all.to_string()),
            ("aria-valuenow", shown.to_string()),
            ("aria-valuetext", format!("after {shown} of {all} steps")),
            ("data-now", String::new()),
        ];
        control.attributes.extend(attributes.map(|(name, value)| (name.into(), value)));
        self.targets.insert(0, control);
    }

    pub(super) fn dot(&mut self, look: &str, middle: impl Into<Point>, radius: f64) {
        let Point { x, y } = middle.into();
        self.shapes.push(styled("circle", look).at("cx", x).at("cy", y).at("r", radius));
    }

    pub(super) fn path(&mut self, look: &str, path: String) {
        match self.joined.iter_mut().find(|(known, _)| known == look) {
            Some((_, joined)) => joined.push_str(&path),
            None if self.joins_paths => self.joined.push((look.into(), path)),
            None => self.shapes.push(styled("path", look).with("d", path)),
        }
    }

    pub(super) fn line(&mut self, look: &str, points: &[impl Into<Point> + Copy]) {
        let mut path = String::new();
        for point in points {
            let command = if path.is_empty() { 'M' } else { 'L' };
            extend(&mut path, command, *point);
        }
        self.path(look, path);
    }

    /// Draws an arrow that ends `gap` pixels before `to`.
    pub(super) fn arrow(&mut self, look: &str, from: impl Into<Point>, to: impl Into<Point>, gap: f64) {
        let (from, to) = (from.into(), to.into());
        let ahead = from.direction_to(to);
        let tip = to - ahead * gap;
        let (base, aside) = (tip - ahead * HEAD.x, ahead.turned() * HEAD.y);
        self.line(&format!("arrow {look}"), &[from, tip, base + aside, base - aside, tip]);
    }

    /// Draws the red cross of a loss.
    pub(super) fn cross(&mut self, middle: impl Into<Point>) {
        let Point { x, y } = middle.into();
        self.path("stroke thick bad", format!("M{} {}l8 8m0-8l-8 8", number(x - 4.0), number(y - 4.0)));
    }

    /// Keeps later labels away from a point, such as that of a cross.
    pub(super) fn reserve(&mut self, middle: impl Into<Point>) {
        self.placer.take(Area::around(middle.into(), 6.0, TEXT_HEIGHT));
    }

    /// Keeps later labels out of an area.
    pub(super) fn reserve_area(&mut self, area: Area) {
        self.placer.take(area);
    }

    /// Whether an area lies in the figure, and touches no text.
    pub(super) fn is_free(&self, area: Area) -> bool {
        area.left >= 0.0 && area.right <= self.width && self.placer.is_free(area)
    }

    /// Makes later labels prefer spots that a line through these points doesn't cross.
    pub(super) fn avoid(&mut self, points: &[impl Into<Point> + Copy]) {
        for pair in points.windows(2) {
            self.placer.avoid(Segment { from: pair[0].into(), to: pair[1].into() });
        }
    }

    /// Adds an attribute to the last shape.
    pub(super) fn tag(&mut self, name: &'static str, value: u64) {
        if let Some(shape) = self.shapes.last_mut() {
            shape.attributes.push((name.into(), value.to_string()));
        }
    }

    /// Puts the shapes that `draw` adds above all others, also later ones.
    pub(super) fn in_foreground(&mut self, draw: impl FnOnce(&mut Self)) {
        let (first, joins_paths) = (self.shapes.len(), std::mem::take(&mut self.joins_paths));
        draw(self);
        self.joins_paths = joins_paths;
        self.foreground.extend(self.shapes.drain(first..));
    }

    /// Lets the shapes and texts that `draw` adds slide to their place from this far away, above all others.
    pub(super) fn arriving(&mut self, from: Point, draw: impl FnOnce(&mut Self)) {
        let (shapes, texts) = (self.shapes.len(), self.texts.len());
        draw(self);
        // The two shifts cancel out, and the animation begins without the inner one. A strict content security policy
        // would forbid a style attribute.
        let shift = |by: Point| format!("translate({} {})", number(by.x), number(by.y));
        let group = styled("g", "arriving").with("transform", shift(from * -1.0));
        let group = group.children(self.shapes.drain(shapes..)).children(self.texts.drain(texts..));
        self.texts.push(element("g").with("transform", shift(from)).child(group));
    }

    /// Makes the last shape a new element of the page if this key is new, so that its animation begins.
    pub(super) fn renew(&mut self, key: String) {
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

    /// Returns the area of a text of this width, moved into the figure.
    fn area_at(&self, Spot { at, anchor }: Spot, width: f64) -> Area {
        let left = (at.x - width * anchor).min(self.width - MARGIN - width).max(MARGIN);
        Area::from_corner(point(left, at.y - TEXT_HEIGHT / 2.0), width, TEXT_HEIGHT)
    }

    /// Writes a text whose vertical middle is at `y`.
    pub(super) fn text(&mut self, look: &str, at: impl Into<Point>, anchor: f64, text: &str) {
        let Point { x, y } = at.into();
        if text.is_empty() {
            return;
        }
        let text = fitted(look, text, self.width - 2.0 * MARGIN);
        let breadth = breadth(look, &text);
        let area @ Area { left, .. } = self.area_at(Spot { at: point(x, y), anchor }, breadth);
        self.placer.take(area);
        let name = ["start", "middle", "end"][super::count(anchor * 2.0)];
        let placed = styled("text", look).at("x", left + breadth * anchor).at("y", y + 4.3).with("text-anchor", name);
        self.texts.push(placed.text(text));
    }

    /// Writes a text in the middle of a box of this width, shortened if necessary.
    pub(super) fn text_in(&mut self, look: &str, middle: impl Into<Point>, width: f64, text: &str) {
        let look = if breadth(look, text) > width - 4.0 { &look.replace("strong", "") } else { look };
        self.text(look, middle, MIDDLE, &fitted(look, text, width - 2.0));
    }

    /// Writes a text at one of these spots where it touches no other text: the first one that the fewest lines cross.
    /// Returns false if there is none.
    pub(super) fn label(&mut self, look: &str, text: &str, spots: &[impl Into<Spot> + Copy]) -> bool {
        self.place(look, text, spots, Clearance::Fewest).is_some()
    }

    /// Like [`label`](Self::label), on a plate with the look `plate`, which hides the lines below the text.
    pub(super) fn label_on(&mut self, plate: &str, look: &str, text: &str, spots: &[Spot]) -> bool {
        // The width of a text is an estimate, so it stands in the middle of its plate.
        let width = breadth(look, text);
        let centered = |spot: &Spot| Spot { at: self.area_at(*spot, width).middle(), anchor: MIDDLE };
        let spots: Vec<Spot> = spots.iter().map(centered).collect();
        let Some(area) = self.place(look, text, &spots, Clearance::Fewest) else { return false };
        let area = if look.contains("inverse") { area.shrunk(-MARGIN) } else { area };
        self.foreground.push(outline(plate, area).at("rx", area.height() / 2.0));
        self.placer.take(area);
        true
    }

    /// Like [`label`](Self::label), but only at a spot that no line crosses.
    pub(super) fn clear_label(&mut self, look: &str, text: &str, spots: &[impl Into<Spot> + Copy]) -> bool {
        [STRANGER, 0.0].into_iter().any(|extra| self.place(look, text, spots, Clearance::Clear(extra)).is_some())
    }

    fn place(
        &mut self,
        look: &str,
        text: &str,
        spots: &[impl Into<Spot> + Copy],
        clearance: Clearance,
    ) -> Option<Area> {
        let width = breadth(look, text).min(self.width - 2.0 * MARGIN);
        let mut areas = spots.iter().map(|&spot| (spot.into(), self.area_at(spot.into(), width)));
        let best = self.placer.choose(&mut areas, clearance)?;
        self.text(look, best.at, best.anchor, text);
        Some(self.area_at(best, width))
    }

    pub(super) fn has(&self, text: &str) -> bool {
        self.texts.iter().any(|known| known.text == text)
    }

    /// Writes a sentence across the figure below `top`, in as many lines as it needs. Returns where it ends.
    pub(super) fn note(&mut self, look: &str, mut top: f64, sentence: &str) -> f64 {
        self.say(sentence);
        let mut line = String::new();
        let mut words = sentence.split(' ').peekable();
        while let Some(word) = words.next() {
            line = format!("{line} {word}");
            let is_full = |next: &&str| breadth(look, &line) + breadth(look, next) > self.width - 4.0 * MARGIN;
            if words.peek().is_none_or(is_full) {
                top += LINE + 2.0;
                self.text(look, (self.width / 2.0, top - 7.0), MIDDLE, core::mem::take(&mut line).trim_start());
            }
        }
        top + MARGIN
    }

    /// Says why the figure is empty. Returns its height.
    pub(super) fn empty(&mut self, sentence: &str) -> f64 {
        self.note("muted", 40.0, sentence) + 40.0
    }

    /// Adds a sentence to the description for screen readers.
    pub(super) fn say(&mut self, sentence: &str) {
        self.description.push(' ');
        self.description.push_str(sentence.trim_end_matches('.'));
        self.description.push('.');
    }

    /// Returns the `svg` element and the description.
    pub(super) fn finish(self, figure: Figure, height: f64) -> (Element, String) {
        self.finish_as(figure.name(), figure.title(), height)
    }

    /// Like [`finish`](Self::finish), for a figure that is not drawn from a run.
    pub(super) fn finish_as(self, name: &str, title: &str, height: f64) -> (Element, String) {
        let description = format!("{title}.{}", self.description);
        let joined = self.joined.into_iter().map(|(look, path)| styled("path", &look).with("d", path));
        let root = element("svg")
            .with("class", "figure")
            .with("data-figure", name)
            .with("viewBox", format!("0 0 {} {}", number(self.width), number(height)))
            .at("width", self.width)
            .at("height", height)
            .with("role", if self.targets.is_empty() { "img" } else { "group" })
            .with("aria-label", &*description)
            .child(element("g").key("joined").children(joined))
            .child(element("g").key("shapes").children(self.shapes).children(self.foreground))
            .child(element("g").key("texts").children(self.texts));
        let targets = (!self.targets.is_empty()).then(|| element("g").key("targets").children(self.targets));
        (root.children(targets), description)
    }
}
