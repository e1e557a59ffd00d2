//! Finds room for labels, on the stage and in figures.
//!
//! A picture proposes several places for each label, best first. The [`Placer`] knows the boxes and lines drawn so far,
//! and picks a place where the label covers no box, and as few lines as possible.

use crate::geometry::{Area, Point, Segment};

/// How far a label must stay from the rest of a picture.
#[derive(Clone, Copy)]
pub(crate) struct Clearance {
    /// The horizontal and the vertical distance from boxes.
    pub(crate) from_boxes: Point,
    /// A line that comes closer than this counts as crossing the label.
    pub(crate) from_lines: Point,
    pub(crate) crossings_max: usize,
}

/// The parts of a picture that labels avoid.
#[derive(Default)]
pub(crate) struct Placer {
    boxes: Vec<Area>,
    lines: Vec<Segment>,
}

impl Placer {
    /// Keeps later labels out of an area.
    pub(crate) fn reserve(&mut self, area: Area) {
        self.boxes.push(area);
    }

    /// Makes later labels prefer places that a line doesn't cross.
    pub(crate) fn avoid(&mut self, line: Segment) {
        self.lines.push(line);
    }

    pub(crate) fn is_free(&self, area: Area) -> bool {
        !self.boxes.iter().any(|reserved| reserved.overlaps(area))
    }

    /// Reserves the free candidate that the fewest lines cross, or the first of those, and returns it.
    pub(crate) fn place(&mut self, candidates: impl Iterator<Item = Area>, clearance: Clearance) -> Option<Area> {
        let padded = |area: Area, gap: Point| {
            Area::around(area.middle(), area.width() + 2.0 * gap.x, area.height() + 2.0 * gap.y)
        };
        let mut best: Option<(Area, usize)> = None;
        for area in candidates.filter(|area| self.is_free(padded(*area, clearance.from_boxes))) {
            let surroundings = padded(area, clearance.from_lines);
            let crossings = self.lines.iter().filter(|line| line.crosses(surroundings)).count();
            if crossings <= clearance.crossings_max && best.is_none_or(|(_, fewest)| crossings < fewest) {
                best = Some((area, crossings));
            }
            if crossings == 0 {
                break;
            }
        }

        let (area, _) = best?;
        self.reserve(area);
        Some(area)
    }
}
