//! A finished picture, as plain data. All lengths are in CSS pixels.

use kurbo::{Point, Rect, Size, Vec2};
use strum::{IntoStaticStr, VariantArray};

use crate::Hue;

/// A picture in which everything has its place.
#[derive(Clone, Debug, PartialEq)]
pub struct Sheet {
    /// The width that was asked for, and the height that the content needs.
    pub size: Size,
    /// Later items are painted over earlier ones.
    pub items: Vec<Item>,
    /// The texts that the picture was asked to show, for [`flaws`](Self::flaws).
    pub required: Vec<String>,
}

/// A part of a picture.
#[derive(Clone, Debug, PartialEq)]
#[expect(missing_docs, reason = "each variant has the type of its name")]
pub enum Item {
    Text(Text),
    Sign(Sign),
    Panel(Panel),
    Line(Line),
}

/// Words of one style on one line.
#[derive(Clone, Debug, PartialEq)]
pub struct Text {
    /// The words, without control characters.
    pub words: String,
    /// The room that they take at most.
    pub area: Rect,
    /// The distance from the top of the area to the baseline.
    pub ascent: f64,
    /// The size of the font.
    pub font_size: f64,
    /// Whether the font is bold.
    pub is_bold: bool,
    /// The color, unless it is that of the surrounding panel.
    pub hue: Hue,
    /// Whether the words are centered in their area, and don't begin at its left edge. A real font is often narrower.
    pub is_centered: bool,
    /// Whether the words are highlighted.
    pub is_marked: bool,
}

/// An icon at its place.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Sign {
    /// The shape.
    pub icon: Icon,
    /// The square that it fills.
    pub area: Rect,
    /// The color, unless it is that of the surrounding panel.
    pub hue: Hue,
}

/// A small shape that stands for a word.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the names say what the shapes show")]
pub enum Icon {
    Person,
    Crown,
    Scissors,
    Power,
    Stopwatch,
    Check,
    Ring,
    Disc,
    /// A disc with rays.
    Sun,
    /// The only icon that may stand on a line.
    Cross,
}

/// A rounded rectangle, with what is in it.
#[derive(Clone, Debug, PartialEq)]
pub struct Panel {
    /// Decides how the panel looks, and what it may cover.
    pub kind: PanelKind,
    /// The outline.
    pub area: Rect,
    /// The color of the outline, and of children that have none.
    pub hue: Hue,
    /// The nodes that the panel belongs to: one for a card or a note, and two for anything on a link.
    pub nodes: Vec<usize>,
    /// The items inside the outline.
    pub children: Vec<Item>,
}

/// The purpose of a [`Panel`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, IntoStaticStr, VariantArray)]
#[strum(serialize_all = "kebab-case")]
pub enum PanelKind {
    /// The ground below cards that belong together. Anything may cover it.
    Band,
    /// A person or a running server.
    Card,
    /// A server that is down.
    DownCard,
    /// An author's remark, which hangs from the edge of a card.
    Note,
    /// A message that has arrived or is lost.
    Pill,
    /// A message that is on its way.
    FlyingPill,
    /// A message that is older than the state that the cards show.
    FadedPill,
    /// A button that sends a request.
    Button,
    /// A small button that causes or ends a fault.
    Handle,
    /// Something that a card lists, such as an entry of a log.
    Chip,
    /// A chip whose content is final.
    FirmChip,
    /// The place of something that isn't there.
    Blank,
    /// The place of a clock's face.
    Dial,
}

/// A path of straight parts. A painter may round its corners.
#[derive(Clone, Debug, PartialEq)]
pub struct Line {
    /// Decides how the line looks, and what it may cross.
    pub kind: LineKind,
    /// The ends and the corners.
    pub points: Vec<Point>,
    /// The color of an arrow.
    pub hue: Hue,
    /// The nodes that the line joins, or those that a wall parts.
    pub nodes: Vec<usize>,
    /// Whether the last point is the tip of an arrowhead.
    pub has_head: bool,
}

/// The purpose of a [`Line`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, IntoStaticStr, VariantArray)]
#[strum(serialize_all = "kebab-case")]
pub enum LineKind {
    /// A link that works.
    Wire,
    /// A link that is cut.
    CutWire,
    /// A partition.
    Wall,
    /// A part of the mark for a cut in one direction.
    Bar,
    /// The way that a message has taken.
    Arrow,
    /// The way of a message that hasn't arrived yet.
    FlyingArrow,
    /// The way of a message that is older than the state that the cards show.
    FadedArrow,
}

impl LineKind {
    /// Whether the line stops messages.
    pub(crate) fn is_obstacle(self) -> bool {
        matches!(self, Self::Wall | Self::Bar)
    }
}

impl Item {
    /// Returns the smallest rectangle around the item.
    pub fn area(&self) -> Rect {
        match self {
            Self::Text(Text { area, .. }) | Self::Sign(Sign { area, .. }) | Self::Panel(Panel { area, .. }) => *area,
            Self::Line(line) => {
                let points = line.points.iter().map(|point| Rect::from_points(*point, *point));
                points.reduce(|area, point| area.union(point)).unwrap_or_default()
            }
        }
    }

    /// Moves the item, with all that is in it.
    pub fn shift(&mut self, by: Vec2) {
        match self {
            Self::Text(Text { area, .. }) | Self::Sign(Sign { area, .. }) => *area = *area + by,
            Self::Panel(panel) => {
                panel.area = panel.area + by;
                panel.children.iter_mut().for_each(|child| child.shift(by));
            }
            Self::Line(line) => line.points.iter_mut().for_each(|point| *point += by),
        }
    }
}
