//! The few styles that a text can have.

use crate::Hue;

/// How much a text stands out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Emphasis {
    /// For labels and remarks.
    Small,
    /// For keys, requests and buttons.
    Body,
    /// For the title of a card.
    Name,
    /// For a value or an outcome, which is the point of its card.
    Value,
}

/// The look of a text. It has no size in pixels: only a [`TypeScale`] gives it one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Style {
    /// Which of the scale's sizes the text has.
    pub emphasis: Emphasis,
    /// Whether the text is bold.
    pub is_bold: bool,
    /// The color of the text.
    pub hue: Hue,
    /// Whether the text is highlighted.
    pub is_marked: bool,
}

impl Style {
    /// Small, gray print.
    pub const SMALL: Self = Self::new(Emphasis::Small, false, Hue::Muted);
    /// Small, bold print.
    pub const LABEL: Self = Self::new(Emphasis::Small, true, Hue::None);
    /// Gray text of the usual size.
    pub const BODY: Self = Self::new(Emphasis::Body, false, Hue::Muted);
    /// The title of a card.
    pub const NAME: Self = Self::new(Emphasis::Name, true, Hue::None);
    /// The largest text.
    pub const VALUE: Self = Self::new(Emphasis::Value, true, Hue::None);

    const fn new(emphasis: Emphasis, is_bold: bool, hue: Hue) -> Self {
        Self {
            emphasis,
            is_bold,
            hue,
            is_marked: false,
        }
    }

    /// Returns this style in another color.
    #[must_use]
    pub const fn in_hue(self, hue: Hue) -> Self {
        Self { hue, ..self }
    }

    /// Returns this style with or without a highlight.
    #[must_use]
    pub const fn marked_if(self, is_marked: bool) -> Self {
        Self { is_marked, ..self }
    }

    /// Returns this style in bold.
    #[must_use]
    pub const fn bold(self) -> Self {
        Self { is_bold: true, ..self }
    }
}

/// The font sizes of a picture, which all follow from the smallest.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct TypeScale {
    smallest: f64,
    is_roomy: bool,
}

impl TypeScale {
    /// No text is smaller than this, in pixels.
    pub const FONT_SIZE_MIN: f64 = 13.0;
    /// The scale for a phone.
    pub const SMALLEST: Self = Self {
        smallest: Self::FONT_SIZE_MIN,
        is_roomy: false,
    };

    /// Creates a scale whose small print has this size, or else the least that is allowed. The sizes of a roomy scale
    /// lie farther apart.
    pub fn new(smallest: f64, is_roomy: bool) -> Self {
        Self {
            smallest: smallest.max(Self::FONT_SIZE_MIN),
            is_roomy,
        }
    }

    /// Returns a font size in pixels.
    pub fn font_size(self, emphasis: Emphasis) -> f64 {
        let (compact, roomy) = match emphasis {
            Emphasis::Small => (0.0, 0.0),
            Emphasis::Body => (1.0, 2.0),
            Emphasis::Name => (2.0, 3.0),
            Emphasis::Value => (4.0, 7.0),
        };
        self.smallest + if self.is_roomy { roomy } else { compact }
    }

    pub(crate) fn is_roomy(self) -> bool {
        self.is_roomy
    }

    pub(crate) fn compact(self) -> Self {
        Self::new(self.smallest, false)
    }
}
