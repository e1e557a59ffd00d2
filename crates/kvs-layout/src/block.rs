//! Boxes that have been measured, but not placed yet.

use kurbo::{Point, Rect, Size, Vec2};

use crate::{Hue, Icon, Item, Panel, PanelKind, Sign, longest};

/// Items whose top left corner is the origin.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Block {
    /// The room that the items take.
    pub size: Size,
    /// The least width at which the same content could be set without breaking a word of a usual length.
    pub least_width: f64,
    pub(crate) items: Vec<Item>,
}

impl Block {
    /// Returns an icon in a square of this size.
    pub fn icon(icon: Icon, hue: Hue, side: f64) -> Self {
        let size = Size::new(side, side);
        let area = size.to_rect();
        Self {
            size,
            least_width: side,
            items: vec![Item::Sign(Sign { icon, area, hue })],
        }
    }

    /// Puts blocks below each other. Empty ones get no gap.
    pub fn stack(blocks: Vec<Self>, gap: f64) -> Self {
        let mut stack = Self {
            least_width: longest(blocks.iter().map(|block| block.least_width)),
            ..Self::default()
        };
        for block in blocks.into_iter().filter(|block| block.size.height > 0.0) {
            let top = if stack.items.is_empty() {
                0.0
            } else {
                stack.size.height + gap
            };
            stack.size = Size::new(stack.size.width.max(block.size.width), top + block.size.height);
            stack.items.extend(block.at(Point::new(0.0, top)));
        }
        stack
    }

    /// Centers the block in a larger room.
    #[must_use]
    pub fn at_least(self, room: Size) -> Self {
        let size = self.size.max(room);
        let corner = ((size - self.size) / 2.0).to_vec2().to_point();
        Self {
            size,
            least_width: self.least_width,
            items: self.at(corner),
        }
    }

    /// Puts a panel around the block, with this padding on each side. `nodes` are the owners of the panel.
    #[must_use]
    pub fn framed(self, kind: PanelKind, hue: Hue, padding: Vec2, nodes: &[usize]) -> Self {
        let size = self.size + 2.0 * padding.to_size();
        Self {
            size,
            least_width: self.least_width + 2.0 * padding.x,
            items: vec![Item::Panel(Panel {
                kind,
                area: size.to_rect(),
                hue,
                nodes: nodes.into(),
                children: self.at(padding.to_point()),
            })],
        }
    }

    /// Places the block with its top left corner at this point.
    pub fn at(mut self, corner: Point) -> Vec<Item> {
        self.items.iter_mut().for_each(|item| item.shift(corner.to_vec2()));
        self.items
    }

    /// Places the block with its middle at this point.
    pub fn around(self, middle: Point) -> Vec<Item> {
        let corner = Rect::from_center_size(middle, self.size).origin();
        self.at(corner)
    }
}
