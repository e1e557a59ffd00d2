//! Estimates the width of a text, and fits it into a box.

use crate::colors::{Hue, MUTED_HUE};
use crate::geometry::{Area, Point, point};
use crate::markup::{Element, element};
use crate::stage::style::{Class, Styled};
use crate::text::{ems, isolated, shortened};

/// The smallest font size on a card.
pub(super) const FONT_SIZE_MIN: f64 = 9.5;
/// How much wider bold text is than the regular text that [`ems`] measures.
const BOLD_FACTOR: f64 = 1.07;
/// [`ems`] measures generously, and a card has no room to spare for that.
const REGULAR_FACTOR: f64 = 0.96;
/// The distance from the middle of a line of text to its baseline, in ems.
const BASELINE_EMS: f64 = 0.35;

/// Estimates the width of a bold text at a font size.
pub(super) fn text_width(text: &str, size: f64) -> f64 {
    ems(text) * BOLD_FACTOR * size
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

/// Returns a text that is centered on `at`.
pub(super) fn text(at: Point, size: f64, text: &str) -> Element {
    element("text")
        .at("x", at.x)
        .at("y", at.y + size * BASELINE_EMS)
        .at("font-size", size)
        .text(isolated(text))
}
