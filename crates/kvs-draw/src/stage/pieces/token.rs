//! Tokens: short labels in a figure, such as a message.

use kvs_process::message::Tone;

use super::text::{text, text_width};
use crate::colors::Hue;
use crate::geometry::{Area, Point};
use crate::markup::{Element, element};
use crate::stage::shapes::rect;
use crate::stage::style::{Class, Styled};

/// The room on each side of the text in a box, in ems.
const PADDING_EMS: f64 = 0.35;
const HEIGHT_EMS: f64 = 1.45;
/// The corner radius of a rectangle with something that is stored.
pub(super) const CELL_RADIUS: f64 = 3.0;
pub(super) const NOTE_RADIUS: f64 = 5.0;

/// A few words in a rounded box.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Token {
    words: String,
    hue: Hue,
    fill: Class,
}

impl Token {
    /// Creates a filled token.
    pub(crate) fn solid(words: String, hue: Hue) -> Self {
        Self {
            words,
            hue,
            fill: Class::Solid,
        }
    }

    /// Creates the pill of a message, which is hollow for a refusal.
    pub(crate) fn pill(words: String, hue: Hue, tone: Tone) -> Self {
        Self {
            fill: if tone == Tone::No { Class::Hollow } else { Class::Solid },
            ..Self::solid(words, hue)
        }
    }

    /// Like [`pill`](Self::pill), but only tinted, for a message that lies in the past.
    pub(crate) fn pale_pill(words: String, hue: Hue, tone: Tone) -> Self {
        Self {
            fill: if tone == Tone::No { Class::Hollow } else { Class::Past },
            ..Self::solid(words, hue)
        }
    }

    /// Creates the cell of something that is stored. It is tinted if that is final.
    pub(crate) fn cell(words: String, hue: Hue, is_final: bool) -> Self {
        Self {
            fill: if is_final { Class::Final } else { Class::Cell },
            ..Self::solid(words, hue)
        }
    }

    /// Creates an author's note.
    pub(crate) fn note(words: String) -> Self {
        Self {
            fill: Class::Remark,
            ..Self::solid(words, Hue::None)
        }
    }

    /// Returns the width as a multiple of the font size.
    fn ems(&self) -> f64 {
        (text_width(&self.words, 1.0) + 2.0 * PADDING_EMS).max(HEIGHT_EMS)
    }

    pub(crate) fn area(&self, middle: Point, font_size: f64) -> Area {
        Area::around(middle, self.ems() * font_size, HEIGHT_EMS * font_size)
    }

    pub(crate) fn draw(&self, middle: Point, font_size: f64) -> Element {
        let words = text(middle, font_size, &self.words);
        let area = self.area(middle, font_size);
        let token = element("g").class(Class::Token).hue(self.hue);
        if matches!(self.fill, Class::Cell | Class::Final) {
            // The tint is translucent, so it needs the plain cell beneath it.
            let cell = || rect(Class::Cell, area, CELL_RADIUS);
            let tint = (self.fill == Class::Final).then(|| cell().class(Class::Final));
            return token.child(cell()).children(tint).child(words);
        }
        if self.fill == Class::Past {
            let body = |class| rect(class, area, area.height() / 2.0);
            return token.child(body(Class::Paper)).child(body(Class::Tint)).child(words);
        }
        let radius = if self.fill == Class::Remark {
            NOTE_RADIUS
        } else {
            area.height() / 2.0
        };
        token
            .class(self.fill)
            .child(rect(Class::Body, area, radius))
            .child(words)
    }
}
