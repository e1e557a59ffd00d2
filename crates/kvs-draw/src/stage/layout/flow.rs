//! The direction in which requests cross the stage.
//!
//! On a wide stage, the people are on the left. On a narrow one, they are at the bottom, near the thumb. Patterns are
//! worked out in *flow coordinates*, which are the same for both: x leads away from the people, and y runs across.

use crate::geometry::{Area, Point, point};

/// Converts between flow coordinates and those of the screen.
#[derive(Clone, Copy)]
pub(super) struct Flow {
    pub(super) is_upward: bool,
    /// The height of the stage.
    pub(super) height: f64,
}

impl Flow {
    pub(super) fn to_screen(self, at: Point) -> Point {
        if self.is_upward {
            point(at.y, self.height - at.x)
        } else {
            at
        }
    }

    pub(super) fn area_to_screen(self, area: Area) -> Area {
        let size = self.size(point(area.width(), area.height()));
        Area::around(self.to_screen(area.middle()), size.x, size.y)
    }

    pub(super) fn area_from_screen(self, area: Area) -> Area {
        let at = area.middle();
        let middle = if self.is_upward {
            point(self.height - at.y, at.x)
        } else {
            at
        };
        let size = self.size(point(area.width(), area.height()));
        Area::around(middle, size.x, size.y)
    }

    /// Converts a size, in either direction.
    pub(super) fn size(self, size: Point) -> Point {
        if self.is_upward { point(size.y, size.x) } else { size }
    }
}
