//! The styles of shapes and texts, such as `STROKE + DASHED + hue`.
//!
//! Each constant stands for a CSS class: [`STROKE`] is `f-stroke` in `styles/figures.css`.

use std::ops::Add;

use crate::colors::Hue;

const CLASSES_MAX: usize = 8;

/// A list of CSS classes. Unlike a `Vec`, it can be copied, and built in a constant.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Look {
    /// The names without their prefix `f-`. Those from `count` on are empty.
    names: [&'static str; CLASSES_MAX],
    count: usize,
}

/// The look without any class.
pub(super) const PLAIN: Look = Look {
    names: [""; CLASSES_MAX],
    count: 0,
};

// Colors that are also hues.
pub(super) const GOOD: Look = PLAIN.with("good");
pub(super) const BAD: Look = PLAIN.with("bad");
pub(super) const MUTED: Look = PLAIN.with("muted");
pub(super) const RULE: Look = PLAIN.with("rule");

// Texts.
pub(super) const STRONG: Look = PLAIN.with("strong");
pub(super) const BOLD: Look = PLAIN.with("bold");
pub(super) const SMALL: Look = PLAIN.with("small");
pub(super) const ASIDE: Look = PLAIN.with("aside");
pub(super) const STRUCK: Look = PLAIN.with("struck");
pub(super) const BARE: Look = PLAIN.with("bare");
pub(super) const INVERSE: Look = PLAIN.with("inverse");

// Forms.
pub(super) const PAPER: Look = PLAIN.with("paper");
pub(super) const PLATE: Look = PLAIN.with("plate");
pub(super) const SOLID: Look = PLAIN.with("solid");
pub(super) const STROKE: Look = PLAIN.with("stroke");
pub(super) const OUTLINE: Look = PLAIN.with("outline");
pub(super) const TINT: Look = PLAIN.with("tint");
pub(super) const BAND: Look = PLAIN.with("band");
pub(super) const LANE: Look = PLAIN.with("lane");
pub(super) const AREA: Look = PLAIN.with("area");
pub(super) const DOTS: Look = PLAIN.with("dots");
pub(super) const ARROW: Look = PLAIN.with("arrow");

// Variations of forms.
pub(super) const FAULT: Look = PLAIN.with("fault");
pub(super) const FIRM: Look = PLAIN.with("firm");
pub(super) const THICK: Look = PLAIN.with("thick");
pub(super) const WIDE: Look = PLAIN.with("wide");
pub(super) const ARC: Look = PLAIN.with("arc");
pub(super) const DASHED: Look = PLAIN.with("dashed");
pub(super) const DOTTED: Look = PLAIN.with("dotted");
pub(super) const RIMMED: Look = PLAIN.with("rimmed");
pub(super) const AHEAD: Look = PLAIN.with("ahead");
pub(super) const FAINT: Look = PLAIN.with("faint");

// Controls.
pub(super) const REACH: Look = PLAIN.with("reach");
pub(super) const REQUEST: Look = PLAIN.with("request");
pub(super) const GRIP: Look = PLAIN.with("grip");
pub(super) const TRAY: Look = PLAIN.with("tray");
pub(super) const BUTTON: Look = PLAIN.with("button");
pub(super) const HINTED: Look = PLAIN.with("hinted");
pub(super) const TARGET: Look = PLAIN.with("target");
pub(super) const MARKED: Look = PLAIN.with("marked");
pub(super) const VEIL: Look = PLAIN.with("veil");

// Colors that only figures use.
pub(super) const NOW: Look = PLAIN.with("now");
pub(super) const BLANK: Look = PLAIN.with("blank");
pub(super) const GOLD: Look = PLAIN.with("gold");

// Hooks for the playground's animations and tests. The figures' style sheet has no rules for them.
pub(super) const FRESH: Look = PLAIN.with("fresh");
pub(super) const ARRIVING: Look = PLAIN.with("arriving");
pub(super) const MOVED: Look = PLAIN.with("moved");

impl Look {
    const fn with(mut self, name: &'static str) -> Self {
        self.names[self.count] = name;
        self.count += 1;
        self
    }

    /// Appends a single class. Unlike `+`, this works in a constant.
    pub(super) const fn and(self, class: Self) -> Self {
        assert!(class.count == 1, "`and` takes a single class");
        self.with(class.names[0])
    }

    /// Whether the look includes all classes of `other`.
    pub(super) fn contains(self, other: Self) -> bool {
        other.names().all(|name| self.names.contains(&name))
    }

    /// Removes the classes of `other`.
    pub(super) fn without(self, other: Self) -> Self {
        self.names()
            .filter(|name| !other.names.contains(name))
            .fold(PLAIN, Self::with)
    }

    /// Returns the value of an element's `class` attribute.
    pub(super) fn class_attribute(self) -> String {
        let mut attribute = String::new();
        for name in self.names() {
            let prefix = if attribute.is_empty() { "f-" } else { " f-" };
            attribute.push_str(prefix);
            attribute.push_str(name);
        }
        attribute
    }

    fn names(&self) -> impl Iterator<Item = &'static str> {
        self.names[..self.count].iter().copied()
    }
}

impl From<Hue> for Look {
    /// Returns the look that sets only this color.
    fn from(hue: Hue) -> Self {
        match hue {
            Hue::None => PLAIN,
            _ => PLAIN.with(hue.into()),
        }
    }
}

impl Add for Look {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        other.names().fold(self, Self::with)
    }
}

impl Add<Hue> for Look {
    type Output = Self;

    fn add(self, hue: Hue) -> Self {
        self + Self::from(hue)
    }
}

#[cfg(test)]
mod tests {
    use strum::VariantArray;

    use super::*;

    /// Reads the constants from this file, so that no list of them can go stale.
    fn declared_classes() -> Vec<Look> {
        let rests = include_str!("look.rs").split("PLAIN.with(\"").skip(1);
        rests.map(|rest| PLAIN.with(rest.split_once('"').unwrap().0)).collect()
    }

    #[test]
    fn every_class_is_in_the_style_sheet() {
        let sheet = include_str!("../../styles/figures.css");
        let words: Vec<&str> = sheet.split([' ', ',', '\n']).collect();
        let unstyled = [PLAIN, FRESH, ARRIVING, MOVED];
        let mut looks = declared_classes();
        assert!(looks.contains(&STRONG), "the constants weren't found");
        looks.extend(Hue::VARIANTS.iter().copied().map(Look::from));

        for look in looks.iter().filter(|look| !unstyled.contains(look)) {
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
