//! Lays out pictures, and knows no simulator. **The width and the size of the type are inputs, and the height is an
//! output.**
//!
//! A text is measured before it is placed: a [`Paragraph`] wraps into a [`Block`], which knows its size. Nothing here
//! can shrink, cut or drop a text. Blocks end up on a [`Sheet`], which a painter turns into SVG, and which can list its
//! own [`Flaw`]s.
//!
//! [`cluster`] lays out the cards of people and servers, with the wires and messages between them.
//!
//! ```
//! use kvs_layout::{Align, Paragraph, Style, TypeScale};
//!
//! let note = Paragraph::new(TypeScale::SMALLEST).words("has the only copy", Style::SMALL);
//! let wide = note.wrap(200.0, Align::Start);
//! let narrow = note.wrap(60.0, Align::Start);
//! assert!(narrow.size.width <= 60.0);
//! assert_eq!(narrow.size.height, 2.0 * wide.size.height);
//! ```

mod block;
pub mod cluster;
mod flaws;
mod font;
mod geometry;
mod hue;
mod paragraph;
mod printable;
mod sheet;
mod style;

pub use kurbo::{Point, Rect, Size, Vec2};

pub use self::block::Block;
pub use self::flaws::Flaw;
pub use self::hue::Hue;
pub use self::paragraph::{Align, Paragraph};
pub use self::printable::printable;
pub use self::sheet::{Icon, Item, Line, LineKind, Panel, PanelKind, Sheet, Sign, Text};
pub use self::style::{Emphasis, Style, TypeScale};

/// Returns the largest of some lengths, or 0 if there is none.
fn longest(lengths: impl IntoIterator<Item = f64>) -> f64 {
    lengths.into_iter().fold(0.0, f64::max)
}

/// Returns the smallest of some lengths, or infinity if there is none.
fn shortest(lengths: impl IntoIterator<Item = f64>) -> f64 {
    lengths.into_iter().fold(f64::INFINITY, f64::min)
}
