//! Lays out a cluster: the cards of people and servers, the links between them, and the messages on those links.
//!
//! A [`Cluster`] says what to show at each of its moments. A [`ClusterLayout`] gives each thing a place that is large
//! enough for all of them, so nothing moves from one moment to the next. For [wires](Arrangement::Wires), `drafts`
//! takes these steps:
//!
//! 1. `plans` lists the arrangements that suit the cluster's shape, from wide to narrow. The first wins in which each
//!    link has a wire of its own, and no word breaks.
//! 2. `card` finds how high each slot of a card has to be at the plan's width.
//! 3. `wiring` gives each link two *ports*, and `rests` gives each port a *rest*: the room in which its messages lie.
//! 4. `rows` goes down the rows of cards and the channels between them, and gives everything its height.
//!
//! A larger cluster stands in `blocks`, or is only `dots`. There, and for a link that the plan hasn't foreseen, `links`
//! finds a way around the cards. A moment only fills the places (`picture`), and adds its `walls` and `arrows`.

mod arrows;
mod blocks;
mod card;
mod content;
mod dots;
mod drafts;
mod layout;
mod links;
mod picture;
mod pieces;
mod plans;
mod rests;
mod router;
mod rows;
mod seating;
mod typesetters;
mod walls;
mod wiring;

pub use self::card::corner_of;
pub use self::content::{Button, Card, Chip, Cluster, LinkButton, Message, MessageState, Moment, NodeKind, Piece, Row};
pub use self::layout::{Arrangement, ClusterLayout, Room};
pub use self::walls::{Crossing, DrawnWall, Walls};
