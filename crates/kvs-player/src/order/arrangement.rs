//! One order of a puzzle's operations, and the ways in which the reader can change it.
//!
//! Each operation is drawn as a *bar*, and has a *point* at which it takes effect. An order *explains* a read if the
//! read returned the value of the last write to its key in that order.
//!
//! Dragging changes the x coordinates of the points, and derives the order from them. All other moves change the order,
//! and adjust the coordinates to match.

use super::puzzle::{OrderBar, OrderPuzzle};

/// An order of all operations. It always respects the ordering that the guarantee requires, but some reads may not
/// match the latest write before them.
#[derive(Clone, Debug, PartialEq)]
pub struct Arrangement {
    /// The client that this order belongs to, as an index into the puzzle's `lanes`. Only that client's reads are
    /// checked against the order. If `None`, all reads are checked.
    pub(super) owner: Option<usize>,
    /// The indices of the operations, in the order in which they take effect.
    pub order: Vec<usize>,
    /// The x coordinate at which each operation takes effect, indexed like the puzzle's `bars`.
    pub point_xs: Vec<i32>,
}

impl Arrangement {
    /// Creates an order in which each operation takes effect about halfway between its call and its reply, regardless
    /// of what the reads returned.
    pub(super) fn new(puzzle: &OrderPuzzle, owner: Option<usize>) -> Self {
        let must_explain = |_: &OrderBar| false;
        let order = puzzle.find_order(&must_explain);
        debug_assert!(order.is_some(), "no operation comes before itself");
        let order = order.unwrap_or_default();

        let point_xs = puzzle.bars.iter().map(OrderBar::middle).collect();
        let mut arrangement = Self { owner, order, point_xs };
        arrangement.fit_points_to_order(puzzle);
        arrangement
    }

    /// Returns the position of the operation `bar` in the order.
    pub fn position(&self, bar: usize) -> usize {
        self.order.iter().take_while(|other| **other != bar).count()
    }

    /// Whether `bar` is a read whose result is checked against this order. If the order belongs to one client, only
    /// that client's reads are checked.
    pub fn must_explain(&self, bar: &OrderBar) -> bool {
        !bar.is_write && self.owner.is_none_or(|lane| lane == bar.lane)
    }

    /// Whether the operation at `position` is a read that didn't return the latest write before it in this order. Reads
    /// that aren't checked against this order are never wrong.
    pub fn is_wrong_read(&self, position: usize, puzzle: &OrderPuzzle) -> bool {
        let bar = &puzzle.bars[self.order[position]];
        self.must_explain(bar) && !puzzle.explains(&self.order[..position], bar)
    }

    pub(super) fn first_wrong_read(&self, puzzle: &OrderPuzzle) -> Option<usize> {
        (0..self.order.len()).find(|position| self.is_wrong_read(*position, puzzle))
    }

    pub(super) fn is_valid(&self, puzzle: &OrderPuzzle) -> bool {
        self.first_wrong_read(puzzle).is_none()
    }

    /// Switches to a valid order. Returns false, and changes nothing, if there is none.
    pub(super) fn solve(&mut self, puzzle: &OrderPuzzle) -> bool {
        let Some(order) = puzzle.find_order(&|bar| self.must_explain(bar)) else {
            return false;
        };
        self.order = order;
        self.fit_points_to_order(puzzle);
        true
    }

    /// Moves an operation earlier in the order, past the nearest operation that isn't required to precede it. Any
    /// operations in between are required to precede it, so they move along.
    pub(super) fn move_earlier(&mut self, bar: usize, puzzle: &OrderPuzzle) {
        let end = self.position(bar);
        if let Some(start) = self.order[..end]
            .iter()
            .rposition(|other| !puzzle.must_precede(*other, bar))
        {
            for position in start..end {
                self.swap_with_next(position);
            }
            self.fit_points_to_order(puzzle);
        }
    }

    /// Moves an operation later in the order, past the nearest operation that isn't required to follow it. Any
    /// operations in between are required to follow it, so they move along.
    pub(super) fn move_later(&mut self, bar: usize, puzzle: &OrderPuzzle) {
        let start = self.position(bar);
        if let Some(between) = self.order[start + 1..]
            .iter()
            .position(|other| !puzzle.must_precede(bar, *other))
        {
            for position in (start..=start + between).rev() {
                self.swap_with_next(position);
            }
            self.fit_points_to_order(puzzle);
        }
    }

    /// Moves the point at which an operation takes effect to `fraction` of the axis's length, or as close to that as
    /// the guarantee allows.
    pub(super) fn drag(&mut self, bar: usize, fraction: f64, puzzle: &OrderPuzzle) {
        #[expect(clippy::cast_possible_truncation, reason = "the cast saturates")]
        let x = (fraction * f64::from(puzzle.width)) as i32;
        self.point_xs[bar] = x.max(puzzle.x_min(bar)).min(puzzle.x_max(bar));

        self.push_aside(bar, puzzle);
        self.order.sort_by_key(|bar| self.point_xs[*bar]);
    }

    /// Restores the required ordering after an operation was dragged. Operations that must follow it are pushed to the
    /// right, and those that must precede it to the left.
    fn push_aside(&mut self, bar: usize, puzzle: &OrderPuzzle) {
        // Work outward from the dragged point, so that each pushed point can push the next one.
        let (before, after) = self.order.split_at(self.position(bar));
        for (index, &first) in after.iter().enumerate() {
            for &second in after[index..]
                .iter()
                .filter(|second| puzzle.must_precede(first, **second))
            {
                self.point_xs[second] = self.point_xs[second].max(self.point_xs[first] + puzzle.point_spacing());
            }
        }
        for &second in before.iter().chain([&bar]).rev() {
            for &first in before.iter().filter(|first| puzzle.must_precede(**first, second)) {
                self.point_xs[first] = self.point_xs[first].min(self.point_xs[second] - puzzle.point_spacing());
            }
        }
    }

    fn swap_with_next(&mut self, position: usize) {
        self.point_xs.swap(self.order[position], self.order[position + 1]);
        self.order.swap(position, position + 1);
    }

    /// Adjusts `point_xs` to match `order`, keeping each point within its allowed range and clear of its neighbors.
    fn fit_points_to_order(&mut self, puzzle: &OrderPuzzle) {
        // Push each point to the right of its predecessor.
        let mut earliest = 0;
        for &bar in &self.order {
            self.point_xs[bar] = self.point_xs[bar].max(earliest).max(puzzle.x_min(bar));
            earliest = self.point_xs[bar] + puzzle.point_spacing();
        }

        // Some points may now be too far right, so push back from the other end.
        let mut latest = puzzle.width;
        for &bar in self.order.iter().rev() {
            self.point_xs[bar] = self.point_xs[bar].min(latest).min(puzzle.x_max(bar));
            latest = self.point_xs[bar] - puzzle.point_spacing();
        }
    }
}
