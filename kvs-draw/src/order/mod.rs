//! The game of orders. Each operation of a history is a bar from its call to its reply, with a point at which it takes
//! effect. The reader moves the points until every read is right, or says that no order exists.
//!
//! A [`OrderPuzzle`] has the history and the rules, and a [`OrderGame`] the reader's points.

mod puzzle;

use kvs_sim::schedule::OrderTask;
pub(crate) use puzzle::Bar;
pub use puzzle::OrderPuzzle;

/// A puzzle, and the reader's work on it.
#[derive(Clone, Debug, PartialEq)]
pub struct OrderGame {
    pub(crate) puzzle: OrderPuzzle,
    /// One for each reader if each may have an order of its own, and otherwise just one.
    boards: Vec<Board>,
    shown: usize,
    outcome: OrderStatus,
}

/// One order of all operations. It always keeps the rules of the puzzle, but its reads may be wrong.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Board {
    /// The only lane whose reads count, if not all do.
    reader: Option<usize>,
    /// The indices of the bars, from left to right.
    pub(crate) order: Vec<usize>,
    /// The place of each bar's point.
    pub(crate) places: Vec<i32>,
}

/// How far the reader has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OrderStatus {
    /// The reader is looking for an order.
    Open,
    /// The reader has said that there is no order, but the checker has found one.
    Refuted,
    /// The reader has found an order, or has rightly said that there is none.
    Solved,
    /// The reader has asked for the solution.
    Shown,
}

/// An action of the reader.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum OrderMove {
    /// Drags the point of a bar to a fraction of the whole width. It pushes the points that it may not pass.
    Drag(usize, f64),
    /// Moves the point of a bar past one other point to its left, if the rules allow that. It pushes, too.
    Earlier(usize),
    /// Does the same to the right.
    Later(usize),
    /// Shows the order of another reader, by its index among [`OrderGame::readers`].
    Turn(usize),
    /// Says that no order exists.
    Deny,
    /// Asks for the solution.
    Show,
}

impl OrderGame {
    /// Starts a game with each point near the middle of its bar, and shows the first order that needs work.
    pub fn new(puzzle: OrderPuzzle) -> Self {
        let mut boards = Vec::new();
        for reader in puzzle.readers() {
            let mut order = Vec::new();
            let is_complete = puzzle.complete(&mut order, &|_| false);
            debug_assert!(is_complete, "no operation comes before itself");
            let mut board = Board { reader, order, places: puzzle.bars.iter().map(Bar::middle).collect() };
            board.spread(&puzzle);
            boards.push(board);
        }
        let shown = boards.iter().position(|board| board.first_wrong(&puzzle).is_some()).unwrap_or(0);
        Self { puzzle, boards, shown, outcome: OrderStatus::Open }
    }

    /// Returns the guarantee and the texts.
    pub fn task(&self) -> &OrderTask {
        &self.puzzle.task
    }

    /// Returns how far the reader has come.
    pub fn outcome(&self) -> OrderStatus {
        self.outcome
    }

    /// Whether the reader has solved the puzzle, or has seen its solution.
    pub fn is_over(&self) -> bool {
        matches!(self.outcome, OrderStatus::Solved | OrderStatus::Shown)
    }

    /// Whether the checker has found that the guarantee holds.
    pub fn has_order(&self) -> bool {
        self.puzzle.proof.is_empty()
    }

    /// Whether the points show that the guarantee holds.
    pub fn is_legal(&self) -> bool {
        self.boards.iter().all(|board| board.first_wrong(&self.puzzle).is_none())
    }

    /// Returns the name of each client that has an order of its own, and whether its reads are right.
    pub fn readers(&self) -> Vec<(&str, bool)> {
        let mut readers = Vec::new();
        for board in &self.boards {
            if let Some(lane) = board.reader {
                readers.push((self.puzzle.lanes[lane].0.as_str(), board.first_wrong(&self.puzzle).is_none()));
            }
        }
        readers
    }

    /// Returns the index of the reader whose order is shown.
    pub fn shown(&self) -> usize {
        self.shown
    }

    /// Returns the operations from left to right, by their indices in the history.
    pub fn order(&self) -> &[usize] {
        &self.board().order
    }

    /// Describes the first read that is wrong in the order that is shown.
    pub fn complaint(&self) -> Option<String> {
        let (puzzle, board) = (&self.puzzle, self.board());
        let position = board.first_wrong(puzzle)?;
        let read = &puzzle.bars[board.order[position]];
        let (name, key) = (&puzzle.lanes[read.lane].0, &puzzle.keys[read.key]);
        let held = puzzle.value_after(&board.order[..position], read.key).unwrap_or("nothing");
        Some(format!("{name} got {}, but at that point {key} holds {held}.", read.value()))
    }

    pub(crate) fn board(&self) -> &Board {
        &self.boards[self.shown]
    }

    /// Carries out an action.
    pub fn play(&mut self, action: OrderMove) {
        let (is_over, has_order) = (self.is_over(), self.has_order());
        let (puzzle, board) = (&self.puzzle, &mut self.boards[self.shown]);
        match action {
            OrderMove::Drag(bar, fraction) => board.drag(bar, fraction, puzzle),
            OrderMove::Earlier(bar) => board.earlier(bar, puzzle),
            OrderMove::Later(bar) => board.later(bar, puzzle),
            OrderMove::Turn(index) => self.shown = index.min(self.boards.len() - 1),
            OrderMove::Deny if is_over => {}
            OrderMove::Deny => self.outcome = if has_order { OrderStatus::Refuted } else { OrderStatus::Solved },
            OrderMove::Show => {
                for (index, board) in self.boards.iter_mut().enumerate() {
                    if !board.solve(puzzle) {
                        self.shown = index;
                    }
                }
                self.outcome = OrderStatus::Shown;
            }
        }
        if !self.is_over() && action != OrderMove::Deny && self.is_legal() {
            self.outcome = OrderStatus::Solved;
        }
    }
}

impl Board {
    pub(crate) fn position(&self, bar: usize) -> usize {
        self.order.iter().take_while(|other| **other != bar).count()
    }

    /// Whether this is a read whose value counts in this order.
    pub(crate) fn checks(&self, bar: &Bar) -> bool {
        !bar.is_write && self.reader.is_none_or(|lane| lane == bar.lane)
    }

    /// Whether the operation at a position is a read that counts, and returned something else than it should.
    pub(crate) fn is_wrong(&self, position: usize, puzzle: &OrderPuzzle) -> bool {
        let bar = &puzzle.bars[self.order[position]];
        self.checks(bar) && !puzzle.fits(&self.order[..position], bar)
    }

    fn first_wrong(&self, puzzle: &OrderPuzzle) -> Option<usize> {
        (0..self.order.len()).find(|position| self.is_wrong(*position, puzzle))
    }

    /// Takes an order in which all reads are right. Returns false if there is none.
    fn solve(&mut self, puzzle: &OrderPuzzle) -> bool {
        let mut order = Vec::new();
        let is_found = puzzle.complete(&mut order, &|bar| self.checks(bar));
        if is_found {
            self.order = order;
            self.spread(puzzle);
        }
        is_found
    }

    /// Moves a bar's point before the nearest one that it may pass, with those between them.
    fn earlier(&mut self, bar: usize, puzzle: &OrderPuzzle) {
        let end = self.position(bar);
        if let Some(start) = self.order[..end].iter().rposition(|other| !puzzle.must_precede(*other, bar)) {
            for position in start..end {
                self.swap(position);
            }
            self.spread(puzzle);
        }
    }

    /// Moves a bar's point past the nearest one that it may pass, with those between them.
    fn later(&mut self, bar: usize, puzzle: &OrderPuzzle) {
        let start = self.position(bar);
        if let Some(between) = self.order[start + 1..].iter().position(|other| !puzzle.must_precede(bar, *other)) {
            for position in (start..=start + between).rev() {
                self.swap(position);
            }
            self.spread(puzzle);
        }
    }

    /// Swaps the point at a position with the next one.
    fn swap(&mut self, position: usize) {
        self.places.swap(self.order[position], self.order[position + 1]);
        self.order.swap(position, position + 1);
    }

    /// Moves the points so that they show the order, each within its range and clear of its neighbors.
    fn spread(&mut self, puzzle: &OrderPuzzle) {
        let mut least = 0;
        for &bar in &self.order {
            self.places[bar] = self.places[bar].max(least).max(puzzle.range(bar).0);
            least = self.places[bar] + puzzle.gap();
        }
        let mut most = puzzle.width;
        for &bar in self.order.iter().rev() {
            self.places[bar] = self.places[bar].min(most).min(puzzle.range(bar).1);
            most = self.places[bar] - puzzle.gap();
        }
    }

    fn drag(&mut self, bar: usize, fraction: f64, puzzle: &OrderPuzzle) {
        let (least, most) = puzzle.range(bar);
        #[expect(clippy::cast_possible_truncation, reason = "it saturates")]
        let place = (fraction * f64::from(puzzle.width)) as i32;
        self.places[bar] = place.max(least).min(most);
        // From the dragged point outward, so that each pushed point pushes the next one.
        let (before, after) = self.order.split_at(self.position(bar));
        for (index, &first) in after.iter().enumerate() {
            for &second in after[index..].iter().filter(|second| puzzle.must_precede(first, **second)) {
                self.places[second] = self.places[second].max(self.places[first] + puzzle.gap());
            }
        }
        for &second in before.iter().chain([&bar]).rev() {
            for &first in before.iter().filter(|first| puzzle.must_precede(**first, second)) {
                self.places[first] = self.places[first].min(self.places[second] - puzzle.gap());
            }
        }
        sort(&mut self.order, &self.places);
    }
}

/// Sorts indices by their places, stably. The standard sort would add kilobytes to the page for these few.
fn sort(order: &mut [usize], places: &[i32]) {
    for end in 1..order.len() {
        let start = order[..end].partition_point(|bar| places[*bar] <= places[order[end]]);
        for position in (start..end).rev() {
            order.swap(position, position + 1);
        }
    }
}
