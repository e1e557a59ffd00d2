//! A game in which the reader looks for a valid order of a history's operations.
//!
//! Each operation is drawn as a *bar* from its call to its reply, and has a *point* at which it takes effect. The
//! reader moves the points until every read returns the latest write before it, or claims that no such order exists.
//!
//! An [`OrderPuzzle`] has the history, and the constraints that a consistency guarantee puts on the order. An
//! [`OrderGame`] adds the reader's arrangement of the points. `kvs_draw::figure::order` draws the game.

mod arrangement;
mod puzzle;

use kvs_sim::schedule::OrderTask;

pub use self::arrangement::Arrangement;
pub use self::puzzle::{ClientLane, OrderBar, OrderPuzzle};

/// A puzzle, and the reader's work on it.
#[derive(Clone, Debug, PartialEq)]
pub struct OrderGame {
    /// The history to put in order.
    pub puzzle: OrderPuzzle,
    /// The orders in which the reader has put the operations. Under causal consistency, there is one for each client
    /// that reads. Otherwise, all clients share one.
    arrangements: Vec<Arrangement>,
    /// The index of the arrangement that the reader sees and edits.
    selected: usize,
    status: OrderStatus,
}

/// The reader's progress in the ordering game.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OrderStatus {
    /// The reader is looking for an order.
    Open,
    /// The reader has claimed that there is no order, but the checker has found one.
    Refuted,
    /// The reader has found an order, or has correctly claimed that there is none.
    Solved,
    /// The reader has asked for the solution.
    SolutionShown,
}

/// An action of the reader in the ordering game. Operations are identified by their index in the history.
///
/// If the guarantee requires two operations to stay in order, moving one into the other pushes the other along.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum OrderMove {
    /// Drags the point at which an operation takes effect to a position on the axis, from 0 (left) to 1 (right).
    Drag(usize, f64),
    /// Moves an operation earlier in the order, past the nearest operation that isn't required to precede it.
    Earlier(usize),
    /// Moves an operation later in the order, past the nearest operation that isn't required to follow it.
    Later(usize),
    /// Switches to the [`ClientOrder`] with this index.
    SelectClient(usize),
    /// Claims that no order exists.
    ClaimNoOrder,
    /// Asks for the solution.
    ShowSolution,
}

/// The state of one client's order, under a guarantee that lets each client see a different order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClientOrder<'a> {
    /// The name of the client.
    pub name: &'a str,
    /// Whether each of the client's reads returned the latest write before it in this order.
    pub is_valid: bool,
}

impl OrderGame {
    /// Starts a game in which each operation takes effect about halfway between its call and its reply. If clients have
    /// their own orders, the first invalid one is selected.
    pub fn new(puzzle: OrderPuzzle) -> Self {
        let lanes = puzzle.lanes_with_own_order();
        let arrangements: Vec<Arrangement> = if lanes.is_empty() {
            vec![Arrangement::new(&puzzle, None)]
        } else {
            lanes
                .into_iter()
                .map(|lane| Arrangement::new(&puzzle, Some(lane)))
                .collect()
        };
        let selected = arrangements
            .iter()
            .position(|arrangement| !arrangement.is_valid(&puzzle))
            .unwrap_or(0);
        Self {
            puzzle,
            arrangements,
            selected,
            status: OrderStatus::Open,
        }
    }

    /// Returns the task as its author wrote it: the guarantee to check, and the texts for the reader.
    pub fn task(&self) -> &OrderTask {
        &self.puzzle.task
    }

    /// Returns how far the reader has come.
    pub fn status(&self) -> OrderStatus {
        self.status
    }

    /// Whether the reader has solved the puzzle, or has seen its solution.
    pub fn is_over(&self) -> bool {
        matches!(self.status, OrderStatus::Solved | OrderStatus::SolutionShown)
    }

    /// Whether a valid order exists, according to the consistency checker.
    pub fn has_order(&self) -> bool {
        self.puzzle.proof.is_empty()
    }

    /// Whether the current order is valid, meaning that every read returned the latest write before it. If clients have
    /// their own orders, all of them must be valid.
    pub fn is_valid(&self) -> bool {
        self.arrangements
            .iter()
            .all(|arrangement| arrangement.is_valid(&self.puzzle))
    }

    /// Lists the clients that have an order of their own. The list is empty if all clients share one order.
    pub fn client_orders(&self) -> Vec<ClientOrder<'_>> {
        let mut orders = Vec::new();
        for arrangement in &self.arrangements {
            if let Some(lane) = arrangement.owner {
                let name = &self.puzzle.lanes[lane].name;
                orders.push(ClientOrder {
                    name,
                    is_valid: arrangement.is_valid(&self.puzzle),
                });
            }
        }
        orders
    }

    /// Returns the index of the selected [`ClientOrder`].
    pub fn selected(&self) -> usize {
        self.selected
    }

    /// Returns the selected order: the indices of the operations, from left to right.
    pub fn order(&self) -> &[usize] {
        &self.arrangement().order
    }

    /// Describes the first read in the selected order that didn't return the latest write before it, if there is one.
    pub fn describe_wrong_read(&self) -> Option<String> {
        let position = self.arrangement().first_wrong_read(&self.puzzle)?;
        let read = &self.puzzle.bars[self.order()[position]];
        let name = &self.puzzle.lanes[read.lane].name;
        let key = &self.puzzle.keys[read.key];
        let expected = self
            .puzzle
            .value_after(&self.order()[..position], read.key)
            .unwrap_or("nothing");
        Some(format!(
            "{name} got {}, but at that point {key} holds {expected}.",
            read.value()
        ))
    }

    /// The arrangement that the reader is working on.
    pub fn arrangement(&self) -> &Arrangement {
        &self.arrangements[self.selected]
    }

    /// Carries out an action of the reader. The puzzle is solved as soon as every read matches the latest write before
    /// it.
    pub fn play(&mut self, action: OrderMove) {
        let arrangement = &mut self.arrangements[self.selected];
        match action {
            OrderMove::Drag(bar, fraction) => arrangement.drag(bar, fraction, &self.puzzle),
            OrderMove::Earlier(bar) => arrangement.move_earlier(bar, &self.puzzle),
            OrderMove::Later(bar) => arrangement.move_later(bar, &self.puzzle),
            OrderMove::SelectClient(index) => self.selected = index.min(self.arrangements.len() - 1),
            OrderMove::ClaimNoOrder => self.claim_no_order(),
            OrderMove::ShowSolution => self.show_solution(),
        }
        // Mark the puzzle as solved if the order is valid, unless the reader has just claimed that no valid order
        // exists.
        if !self.is_over() && action != OrderMove::ClaimNoOrder && self.is_valid() {
            self.status = OrderStatus::Solved;
        }
    }

    fn claim_no_order(&mut self) {
        if !self.is_over() {
            self.status = if self.has_order() {
                OrderStatus::Refuted
            } else {
                OrderStatus::Solved
            };
        }
    }

    /// Replaces each of the reader's orders with a valid one. If some client has no valid order, selects that client's
    /// order, so that the reader can see why.
    fn show_solution(&mut self) {
        for (index, arrangement) in self.arrangements.iter_mut().enumerate() {
            let is_solved = arrangement.solve(&self.puzzle);
            if !is_solved {
                self.selected = index;
            }
        }
        self.status = OrderStatus::SolutionShown;
    }
}
