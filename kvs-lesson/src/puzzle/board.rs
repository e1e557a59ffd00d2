//! The picture of a puzzle, and the turns that its buttons stand for.

use kvs_draw::board::Board;
use kvs_draw::figure::{Controls, MoveOptions};
use kvs_process::process::NodeId;
use kvs_process::store::Figure;
use kvs_sim::Fate;
use kvs_sim::moves::MoveInput;

use super::{Attempt, Hint, Puzzle, Turn};

impl Puzzle {
    /// Returns the figure on which it is played. That of a disk has no place for messages that wait.
    pub fn figure(&self) -> Figure {
        let has_messages = self.config.servers > 1 || self.front.network.holds_clients(&self.config);
        if self.front.figure == Some(Figure::Disk) && !has_messages { Figure::Disk } else { Figure::Time }
    }
}

impl Attempt {
    /// Returns the picture of the moment that is shown.
    pub fn board(&self) -> Board {
        let front = &self.puzzle().front;
        let play = self.play();
        let hinted = if let Some(Hint::Move(action, _)) = self.hint() { Some(action.clone()) } else { None };
        let is_locked = self.caption().is_some();
        let controls = Controls { inbox: self.inbox(), offers: self.offers(), hinted, turned: None, is_locked };
        let moves = MoveOptions {
            instants: self.story().steps.iter().map(|step| step.at.time).collect(),
            set_up: self.set_up(),
            shows_people: front.shows_people || play.network().holds_clients(play.runner().config()),
            controls: (self.is_open() || is_locked).then_some(controls),
        };
        Board::of_moves(play.runner().recording().clone(), moves, self.shown().moves().len())
            .directed_by(front, self.puzzle().figure())
            .circling(self.culprit(), self.is_repelled())
    }
}

impl Turn {
    /// The attributes of the buttons on a board. The value of each is an index.
    pub const BUTTONS: [&str; 4] = ["data-deliver", "data-exchange", "data-offer", "data-more"];

    /// Presses one of the [buttons](Self::BUTTONS), and returns its turn. That for more messages only changes the
    /// board.
    pub fn press(board: &mut Board, attribute: &str, index: usize) -> Option<Self> {
        let Controls { inbox, offers, .. } = board.controls()?;
        match attribute {
            "data-deliver" => Some(Self::Move(MoveInput::Message(Fate::Deliver, inbox.get(index)?.name.clone()))),
            "data-exchange" => Some(Self::Exchange(inbox.get(index)?.name.clone())),
            "data-offer" => Some(Self::Move(offers.get(index)?.action.clone())),
            _ => {
                board.turn_inbox(NodeId(u32::try_from(index).ok()?));
                None
            }
        }
    }
}
