//! Connects a puzzle to its [`Board`], the picture on which the reader plays.
//!
//! An [`Attempt`] tells the board what to draw and which buttons to offer. When the reader presses one of those
//! buttons, [`Turn::press`] translates it back into a turn.

use kvs_draw::board::Board;
use kvs_draw::figure::{Controls, MoveOptions, WaitingMessage};
use kvs_process::process::NodeId;
use kvs_process::store::Figure;
use kvs_search::moves::MoveInput;
use kvs_sim::Fate;

use super::{Attempt, Hint, Puzzle, Turn};

impl Puzzle {
    /// Returns the figure on which the puzzle is played. The disk figure can't show waiting messages, so a puzzle that
    /// has any always uses the space-time diagram.
    pub fn figure(&self) -> Figure {
        let has_messages = self.config.servers > 1 || self.header.network.holds_clients(&self.config);
        if self.header.figure == Some(Figure::Disk) && !has_messages {
            Figure::Disk
        } else {
            Figure::Time
        }
    }
}

impl Attempt {
    /// Returns the picture of the moment that is shown.
    pub fn board(&self) -> Board {
        let header = &self.puzzle().header;
        let play = self.play();

        let hinted = match self.hint() {
            Some(Hint::Move { action, .. }) => Some(action.clone()),
            _ => self.obvious_first_delivery(),
        };
        // While captions explain the setup, the reader sees the waiting messages, but can't deliver them yet.
        let is_locked = self.caption().is_some();
        let inbox = self.inbox();
        let has_controls = self.can_move() || !inbox.is_empty();
        let controls = Controls {
            inbox,
            offers: self.offers(),
            hinted,
            pages_turned: None,
            is_locked,
        };

        let moves = MoveOptions {
            instants: self.story().steps.iter().map(|step| step.at.time).collect(),
            setup_moves: self.setup_len(),
            ending_moves: self.ending_len(),
            timer_buttons: header
                .allowed_moves
                .iter()
                .filter_map(|allowed| allowed.timer.clone())
                .collect(),
            shows_people: header.shows_people || play.network().holds_clients(play.runner().config()),
            controls: has_controls.then_some(controls),
        };
        let mut board = Board::from_moves(play.runner().recording().clone(), moves, self.shown().moves().len())
            .with_figure(self.puzzle().figure())
            .with_header(header);
        match self.culprit() {
            Some(culprit) if self.is_repelled() => board.circle_prevented_failure(&culprit),
            Some(culprit) => board.circle_failure(&culprit),
            None => {}
        }
        board
    }

    /// Returns the solution's first move if the reader has yet to begin, and it delivers the only kind of message that
    /// is waiting, from its only sender. That gives away no trick.
    fn obvious_first_delivery(&self) -> Option<MoveInput> {
        let first = &self.puzzle().solution.first()?.action;
        let MoveInput::Message(Fate::Deliver, name) = first else {
            return None;
        };
        let is_at_start = self.play().moves().len() == self.setup_len() && self.caption().is_none();
        let is_alike = |other: &WaitingMessage| other.name.kind == name.kind && other.name.from == name.from;
        (is_at_start && self.inbox().iter().all(is_alike)).then(|| first.clone())
    }
}

impl Turn {
    /// The SVG attributes that mark the buttons on a board. The value of each attribute is an index.
    pub const BUTTONS: [&str; 4] = ["data-deliver", "data-exchange", "data-offer", "data-more"];

    /// Returns the turn for one of the [buttons](Self::BUTTONS), given its attribute and that attribute's value.
    ///
    /// The `data-more` button only makes `board` show the next page of a node's inbox, so for that button the result is
    /// `None`.
    pub fn press(board: &mut Board, attribute: &str, index: usize) -> Option<Self> {
        let Controls { inbox, offers, .. } = board.move_controls()?;
        match attribute {
            "data-deliver" => Some(Self::Move(MoveInput::Message(
                Fate::Deliver,
                inbox.get(index)?.name.clone(),
            ))),
            "data-exchange" => Some(Self::Exchange(inbox.get(index)?.name.clone())),
            "data-offer" => Some(Self::Move(offers.get(index)?.action.clone())),
            _ => {
                let node = NodeId(u32::try_from(index).ok()?);
                board.show_next_inbox_page(node);
                None
            }
        }
    }
}
