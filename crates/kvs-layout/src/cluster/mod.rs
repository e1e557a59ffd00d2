//! Lays out a cluster: the cards of people and servers, the wires between them, and the messages on those wires.
//!
//! A [`Cluster`] says what to show at each of its moments. A [`ClusterLayout`] gives each thing a place that is large
//! enough for all of them, so nothing moves from one moment to the next. It takes these steps:
//!
//! 1. `plans` lists the arrangements that suit the cluster's shape, from wide to narrow. The first wins in which each
//!    link has a wire of its own, and no word breaks.
//! 2. `card` finds how high each slot of a card has to be at the plan's width.
//! 3. `wiring` gives each link two *ports*, and `rests` gives each port a *rest*: the room in which its messages lie.
//! 4. `rows` goes down the rows of cards and the channels between them, and gives everything its height.
//!
//! A moment only fills those places (`picture`), and adds its `walls` and `arrows`.

mod arrows;
mod card;
mod content;
mod layout;
mod picture;
mod pieces;
mod plans;
mod rests;
mod rows;
mod seating;
mod walls;
mod wiring;

pub use self::content::{
    Button, Card, Chip, Cluster, LinkButton, Message, MessageState, Moment, Node, NodeKind, Piece, Row,
};
pub use self::layout::ClusterLayout;
use crate::Sheet;

impl ClusterLayout {
    /// Fills the places with one of the moments for which they were made.
    pub fn draw(&self, moment: &Moment) -> Sheet {
        picture::draw(self, moment)
    }
}
