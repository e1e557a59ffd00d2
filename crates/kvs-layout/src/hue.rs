//! The names of colors.

use strum::{Display, IntoStaticStr, VariantArray};

/// A color. It is displayed as its name in the style sheets.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Display, IntoStaticStr, VariantArray)]
#[strum(serialize_all = "lowercase")]
#[expect(missing_docs, reason = "the style sheets define the colors")]
pub enum Hue {
    /// The color is inherited. Its name is empty.
    #[default]
    #[strum(serialize = "")]
    None,
    Hue0,
    Hue1,
    Hue2,
    Hue3,
    Hue4,
    Term0,
    Term1,
    Term2,
    Term3,
    Term4,
    Term5,
    Term6,
    Good,
    Bad,
    Muted,
    Rule,
}
