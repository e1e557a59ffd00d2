//! Plays, pauses, seeks and edits a simulated run.
//!
//! A [`Player`] holds a recording, and a replay of it that stands at the *current moment*. The replay advances in
//! *steps*, each of which is an event of the simulation or a recorded input. Seeking backward replays from the nearest
//! keyframe, a saved copy of an earlier state. An input in the past starts a new *branch*, and discards the inputs
//! after it.
//!
//! A run can be long, but a frame must be short. So a command does only a [limited](Player::set_work_limit) amount
//! of work, and leaves the rest of its seek to later frames.
//!
//! - A [`Command`] moves the player through time or changes its run, and [`statements`] turns text into commands.
//! - [`order`] turns a run's history into a game, in which the reader looks for a valid order of its operations.
//!
//! The crate `kvs-draw` draws both the player's current moment and the game.

mod command;
pub mod order;
mod player;

pub use command::{Command, Speed};
pub use player::*;
