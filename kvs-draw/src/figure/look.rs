//! The styles of shapes and texts, such as `STROKE + DASHED + hue`.
//!
//! Each constant stands for a CSS class: [`STROKE`] is `f-stroke` in `styles/figures.css`.

use std::ops::Add;

use strum::VariantNames;

use crate::colors::{BAD_HUE, GOOD_HUE, Hue, MUTED_HUE};

/// A list of up to eight CSS classes.
///
/// It is one integer, because hundreds of calls pass a look, and each adds to the download. Each class takes a byte,
/// with the last in the lowest. The byte's value, its *code*, counts through the [`Hue`]s and then the [`Class`]es.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Look(u64);

/// The look without any class.
pub(super) const PLAIN: Look = Hue::None.look();
pub(super) const GOOD: Look = GOOD_HUE.look();
pub(super) const BAD: Look = BAD_HUE.look();
pub(super) const MUTED: Look = MUTED_HUE.look();
pub(super) const RULE: Look = Hue::Rule.look();

/// Defines a [`Look`] for each class, so that one class and a sum of several have the same type.
macro_rules! classes {
    ($($name:ident,)*) => {
        #[derive(VariantNames)]
        #[strum(serialize_all = "lowercase")]
        #[expect(clippy::upper_case_acronyms, reason = "the variants share the names of the constants")]
        enum Class {
            $($name,)*
        }

        $(pub(super) const $name: Look = Look(Hue::VARIANTS.len() as u64 + Class::$name as u64);)*
    };
}

classes! {
    // Texts.
    STRONG, BOLD, SMALL, LARGE, ASIDE, STRUCK, BARE, INVERSE,
    // Forms.
    PAPER, PLATE, SOLID, STROKE, OUTLINE, TINT, BAND, AREA, DOTS, ARROW,
    // Variations of forms.
    FAULT, FIRM, THICK, WIDE, ARC, DASHED, DOTTED, RIMMED, AHEAD, FAINT,
    // Controls.
    REACH, REQUEST, GRIP, TRAY, BUTTON, HINTED, TARGET, MARKED, VEIL,
    // Colors that only figures use.
    NOW, GOLD,
    // Hooks for the playground's animations and tests. The figures' style sheet has no rules for them.
    FRESH, ARRIVING, MOVED,
}

impl Look {
    /// Appends the classes of `other`. Unlike `+`, this works in a constant.
    pub(super) const fn and(self, other: Self) -> Self {
        let other_bits = u64::BITS - other.0.leading_zeros() / u8::BITS * u8::BITS;
        debug_assert!(other_bits <= self.0.leading_zeros(), "a look has at most eight classes");
        Self(self.0.wrapping_shl(other_bits) | other.0)
    }

    /// Whether the look includes this single class.
    pub(super) fn contains(self, class: Self) -> bool {
        self.without(class) != self
    }

    /// Removes a single class.
    pub(super) fn without(self, class: Self) -> Self {
        self.codes()
            .map(|code| Self(code.into()))
            .filter(|other| *other != class)
            .fold(PLAIN, Self::and)
    }

    /// Returns the value of an element's `class` attribute.
    pub(super) fn class_attribute(self) -> String {
        let mut attribute = String::new();
        for code in self.codes().map(usize::from) {
            let name = match code.checked_sub(Hue::VARIANTS.len()) {
                Some(index) => Class::VARIANTS[index],
                None => Hue::VARIANTS[code],
            };
            let prefix = if attribute.is_empty() { "f-" } else { " f-" };
            attribute.push_str(prefix);
            attribute.push_str(name);
        }
        attribute
    }

    fn codes(self) -> impl Iterator<Item = u8> {
        self.0.to_be_bytes().into_iter().filter(|code| *code != 0)
    }
}

impl Hue {
    /// Returns the look that sets only this color.
    pub(super) const fn look(self) -> Look {
        Look(self as u64)
    }
}

impl Add for Look {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        self.and(other)
    }
}

impl Add<Hue> for Look {
    type Output = Self;

    fn add(self, hue: Hue) -> Self {
        self.and(hue.look())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_class_is_in_the_style_sheet() {
        let sheet = include_str!("../../styles/figures.css");
        let words: Vec<&str> = sheet.split([' ', ',', '\n']).collect();
        let unstyled = [PLAIN, FRESH, ARRIVING, MOVED];
        let count = Hue::VARIANTS.len() + Class::VARIANTS.len();

        for look in (0..count as u64).map(Look).filter(|look| !unstyled.contains(look)) {
            let selector = format!(".{}", look.class_attribute());
            assert!(words.contains(&selector.as_str()), "{selector} has no rule");
        }
    }

    #[test]
    fn classes_keep_their_order() {
        let look = BAD + PLAIN + (STRONG + ASIDE) + Hue::Term6;

        assert_eq!(look.class_attribute(), "f-bad f-strong f-aside f-term6");
        assert_eq!(look.without(STRONG).class_attribute(), "f-bad f-aside f-term6");
    }
}
