//! Places the cards of the versions figure. All lengths are in pixels.
//!
//! Each replica has a *lane*, and each step of the history a *column* across the lanes. Time runs to the right, or down
//! if much more history would fit that way, as on a phone. That depends only on the room, so it never changes in a run.

use crate::figure::canvas::{LINE, MARGIN};
use crate::floor_to_usize;
use crate::geometry::{Area, Point, point};

const TITLE_HEIGHT: f64 = 22.0;
/// The height that is kept free for the title, and for a note below the cards.
const RESERVED_HEIGHT: f64 = 46.0;

const ROW_HEIGHT_MIN: f64 = 54.0;
const ROW_HEIGHT_MAX: f64 = 80.0;
const ROW_GAP: f64 = 12.0;
/// The minimum number of columns, as long as that many fit. It applies even while there are too few versions to fill
/// them.
const COLUMNS_MIN: usize = 3;
/// More columns than fit into any figure.
const ENDLESS_COLUMNS: usize = 100;
/// The minimum width of a card, not counting a clock or a timestamp.
const CARD_WIDTH_MIN: f64 = 62.5;
const CARD_WIDTH_MAX: f64 = 190.0;
const CARD_HEIGHT_MAX: f64 = 54.0;
const CARD_GAP_MIN: f64 = 6.0;
const CARD_GAP_MAX: f64 = 40.0;
/// The distance between two columns that leaves room for an arrow.
const ARROW_ROOM: f64 = 20.0;
/// The distances between two vertical lanes at which an arrow can cross straight from card to card.
const GUTTER_MIN: f64 = 14.0;
const GUTTER_MAX: f64 = 56.0;
/// How far from the middle of an edge an arrow from another lane begins or ends.
const ARROW_OFFSET: f64 = 10.0;

/// The room for a grid, and what has to fit into it.
#[derive(Clone, Copy)]
pub(super) struct Needs {
    pub size: Point,
    /// The width of the replicas' names.
    pub names_width: f64,
    /// The width of a card's clock or timestamp.
    pub metadata_width: f64,
    pub lanes: usize,
    pub columns: usize,
}

pub(super) struct Grid {
    pub runs_down: bool,
    /// The first column that is shown. Older ones don't fit.
    pub first_column: usize,
    pub card_size: Point,
    /// The top left corner of the first cell.
    origin: Point,
    /// The size of a card with the gaps around it.
    cell: Point,
    /// The numbers of cells from left to right, and from top to bottom.
    counts: (usize, usize),
}

impl Grid {
    pub(super) fn new(needs: Needs) -> Self {
        let endless = Needs {
            columns: ENDLESS_COLUMNS,
            ..needs
        };
        let rightward_capacity = Self::rightward(endless).counts.0;
        let has_more_room = |downward: Self| downward.counts.1 > rightward_capacity + 1;
        match Self::downward(needs) {
            Some(downward) if Self::downward(endless).is_some_and(has_more_room) => downward,
            _ => Self::rightward(needs),
        }
    }

    fn rightward(needs: Needs) -> Self {
        let width_min = CARD_WIDTH_MIN + needs.metadata_width + ARROW_ROOM;
        let room = needs.size - point(needs.names_width, RESERVED_HEIGHT);
        let columns = floor_to_usize(room.x / width_min).clamp(1, needs.columns.max(COLUMNS_MIN));
        let width = room.x / columns as f64;
        let height = (room.y / needs.lanes.max(1) as f64).clamp(ROW_HEIGHT_MIN, ROW_HEIGHT_MAX);
        let gap = (width - width_min).clamp(ARROW_ROOM, CARD_GAP_MAX);
        Self {
            runs_down: false,
            first_column: needs.columns.saturating_sub(columns),
            card_size: card_size(point(width - gap, height - ROW_GAP)),
            origin: point(needs.names_width, TITLE_HEIGHT),
            cell: point(width, height),
            counts: (columns, needs.lanes),
        }
    }

    /// Returns `None` if the lanes don't fit side by side.
    fn downward(needs: Needs) -> Option<Self> {
        // The names take a line, and so narrow a figure needs a second one for its note.
        let room = needs.size - point(MARGIN, RESERVED_HEIGHT + 2.0 * LINE + MARGIN);
        let width = room.x / needs.lanes.max(1) as f64;
        let columns = floor_to_usize(room.y / ROW_HEIGHT_MIN).clamp(1, needs.columns);
        let height = (room.y / columns as f64).clamp(ROW_HEIGHT_MIN, ROW_HEIGHT_MAX);
        let spare = width - CARD_WIDTH_MIN - needs.metadata_width;
        (spare >= CARD_GAP_MIN).then(|| Self {
            runs_down: true,
            first_column: needs.columns - columns,
            card_size: card_size(point(
                width - (spare / 4.0).clamp(CARD_GAP_MIN, GUTTER_MAX),
                height - ROW_GAP,
            )),
            origin: point(MARGIN / 2.0, TITLE_HEIGHT + LINE),
            cell: point(width, height),
            counts: (needs.lanes, columns),
        })
    }

    /// Returns the area of a card. One that is too old to be shown is in the first column.
    pub(super) fn card(&self, lane: usize, column: usize) -> Area {
        let column = column.saturating_sub(self.first_column);
        let (x, y) = if self.runs_down { (lane, column) } else { (column, lane) };
        let indent = if self.runs_down {
            (self.cell.x - self.card_size.x) / 2.0
        } else {
            0.0
        };
        let left = self.origin.x + self.cell.x * x as f64 + indent;
        let middle = self.origin.y + self.cell.y * (y as f64 + 0.5);
        let corner = point(left, middle - self.card_size.y / 2.0);
        Area::from_corner(corner, self.card_size.x, self.card_size.y)
    }

    /// Returns the points of an arrow from one card to a later one. It is empty if there is no room for one.
    pub(super) fn way(&self, from: Area, to: Area) -> Vec<Point> {
        let (start, end) = (from.middle(), to.middle());
        let along = |at: Point| if self.runs_down { at.y } else { at.x };
        if along(start) >= along(end) {
            return self.way_to_copy(from, to);
        }

        let side = |distance: f64| if distance.abs() < 1.0 { 0.0 } else { distance.signum() };
        if !self.runs_down {
            let offset = side(end.y - start.y) * ARROW_OFFSET;
            return vec![point(from.right, start.y + offset), point(to.left, end.y - offset)];
        }

        let side = side(end.x - start.x);
        let gutter = (end.x - start.x).abs() - self.card_size.x;
        if (GUTTER_MIN..self.card_size.x).contains(&gutter) {
            let shift = point(side * self.card_size.x / 2.0, ARROW_OFFSET);
            return vec![start + shift, end - shift];
        }
        // A straight line would be nearly level, and run along the edges of cards.
        let offset = side * 2.0 * ARROW_OFFSET;
        let level = to.top - (self.cell.y - self.card_size.y) * 0.65;
        vec![
            point(start.x + offset, from.bottom),
            point(start.x + offset, level),
            point(end.x - offset, level),
            point(end.x - offset, to.top),
        ]
    }

    /// Like [`way`](Self::way), for a copy that stands in the column of its source.
    fn way_to_copy(&self, from: Area, to: Area) -> Vec<Point> {
        if from == to {
            return Vec::new();
        }
        let (tail, tip) = (from.edge_toward(to.middle()), to.edge_toward(from.middle()));
        let is_neighbor = tail.distance(tip) < self.card_size.y.max(GUTTER_MAX + 1.0);
        if is_neighbor {
            return vec![tail, tip];
        }

        // Go around the cards in between, through the gap after the column.
        let gap = self.cell - self.card_size;
        let (side, detour) = if self.runs_down {
            (point(0.5, 1.0), point(0.0, 0.48 * gap.y))
        } else {
            (point(1.0, 0.6), point(0.5 * gap.x.min(ARROW_ROOM), 0.0))
        };
        let (tail, tip) = (from.at(side), to.at(side));
        vec![tail, tail + detour, tip + detour, tip]
    }

    /// Returns the ends of the line through the cards of a lane.
    pub(super) fn lane(&self, lane: usize) -> [Point; 2] {
        let middle = self.card(lane, 0).middle();
        if self.runs_down {
            [point(middle.x, self.origin.y), point(middle.x, self.bottom())]
        } else {
            let right = self.origin.x + self.cell.x * self.counts.0 as f64 - MARGIN;
            [point(self.origin.x, middle.y), point(right, middle.y)]
        }
    }

    pub(super) fn bottom(&self) -> f64 {
        self.origin.y + self.cell.y * self.counts.1 as f64
    }
}

fn card_size(room: Point) -> Point {
    point(room.x.min(CARD_WIDTH_MAX), room.y.min(CARD_HEIGHT_MAX))
}
