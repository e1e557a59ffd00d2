//! One order of a puzzle's operations, and the ways in which the reader can change it.
//!
//! Each operation (a *bar*) has a point at which it takes effect. The point's *place* is its coordinate on the axis,
//! and its *position* is its index in the order. Dragging changes the places, and derives the order from them. All
//! other moves change the order, and adjust the places to match.

use super::puzzle::{OrderBar, OrderPuzzle, sort_by_place};

/// An order of all operations. It always satisfies the puzzle's constraints, but it may fail to explain some reads.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Arrangement {
    /// The lane of the only client whose reads this order must explain. If None, it must explain all reads.
    pub(super) owner: Option<usize>,
    /// The indices of the bars, from left to right.
    pub(crate) order: Vec<usize>,
    /// The place of each bar's point, indexed by bar.
    pub(crate) places: Vec<i32>,
}

impl Arrangement {
    /// Puts each point near the middle of its bar, regardless of what the reads returned.
    pub(super) fn new(puzzle: &OrderPuzzle, owner: Option<usize>) -> Self {
        let mut order = Vec::new();
        let is_complete = puzzle.complete_order(&mut order, &|_| false);
        debug_assert!(is_complete, "no operation comes before itself");

        let places = puzzle.bars.iter().map(OrderBar::middle).collect();
        let mut arrangement = Self { owner, order, places };
        arrangement.fit_places_to_order(puzzle);
        arrangement
    }

    pub(crate) fn position(&self, bar: usize) -> usize {
        self.order.iter().take_while(|other| **other != bar).count()
    }

    /// Whether the bar is a read that this order must explain.
    pub(crate) fn must_explain(&self, bar: &OrderBar) -> bool {
        !bar.is_write && self.owner.is_none_or(|lane| lane == bar.lane)
    }

    /// Whether the operation at a position is a read that this order must explain, but doesn't.
    pub(crate) fn is_wrong_read(&self, position: usize, puzzle: &OrderPuzzle) -> bool {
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
        let mut order = Vec::new();
        let is_found = puzzle.complete_order(&mut order, &|bar| self.must_explain(bar));
        if is_found {
            self.order = order;
            self.fit_places_to_order(puzzle);
        }
        is_found
    }

    /// Moves a bar's point to the left, past the nearest point that it may pass. The points in between move along.
    pub(super) fn move_earlier(&mut self, bar: usize, puzzle: &OrderPuzzle) {
        let end = self.position(bar);
        if let Some(start) = self.order[..end]
            .iter()
            .rposition(|other| !puzzle.must_precede(*other, bar))
        {
            for position in start..end {
                self.swap_with_next(position);
            }
            self.fit_places_to_order(puzzle);
        }
    }

    /// Moves a bar's point to the right, past the nearest point that it may pass. The points in between move along.
    pub(super) fn move_later(&mut self, bar: usize, puzzle: &OrderPuzzle) {
        let start = self.position(bar);
        if let Some(between) = self.order[start + 1..]
            .iter()
            .position(|other| !puzzle.must_precede(bar, *other))
        {
            for position in (start..=start + between).rev() {
                self.swap_with_next(position);
            }
            self.fit_places_to_order(puzzle);
        }
    }

    /// Moves a bar's point to a fraction of the axis, or as close to it as the constraints allow.
    pub(super) fn drag(&mut self, bar: usize, fraction: f64, puzzle: &OrderPuzzle) {
        #[expect(clippy::cast_possible_truncation, reason = "the cast saturates")]
        let place = (fraction * f64::from(puzzle.width)) as i32;
        self.places[bar] = place.max(puzzle.earliest_place(bar)).min(puzzle.latest_place(bar));

        // Push aside the points that it may not pass. Work outward, so that each pushed point can push the next one.
        let (before, after) = self.order.split_at(self.position(bar));
        for (index, &first) in after.iter().enumerate() {
            for &second in after[index..]
                .iter()
                .filter(|second| puzzle.must_precede(first, **second))
            {
                self.places[second] = self.places[second].max(self.places[first] + puzzle.gap());
            }
        }
        for &second in before.iter().chain([&bar]).rev() {
            for &first in before.iter().filter(|first| puzzle.must_precede(**first, second)) {
                self.places[first] = self.places[first].min(self.places[second] - puzzle.gap());
            }
        }

        sort_by_place(&mut self.order, &self.places);
    }

    fn swap_with_next(&mut self, position: usize) {
        self.places.swap(self.order[position], self.order[position + 1]);
        self.order.swap(position, position + 1);
    }

    /// Moves the points so that they appear in order, each within its allowed range and clear of its neighbors.
    fn fit_places_to_order(&mut self, puzzle: &OrderPuzzle) {
        // Push each point to the right of its predecessor.
        let mut earliest = 0;
        for &bar in &self.order {
            self.places[bar] = self.places[bar].max(earliest).max(puzzle.earliest_place(bar));
            earliest = self.places[bar] + puzzle.gap();
        }

        // Some points may now be too far right, so push back from the other end.
        let mut latest = puzzle.width;
        for &bar in self.order.iter().rev() {
            self.places[bar] = self.places[bar].min(latest).min(puzzle.latest_place(bar));
            latest = self.places[bar] - puzzle.gap();
        }
    }
}
