//! A message of an episode at one moment of its film.

use kvs_explain::rounds::Flight;

/// A message of an episode, as far as it has come on the screen.
#[derive(Clone, Copy)]
pub struct ShownFlight<'a> {
    /// The message, and what becomes of it.
    pub flight: &'a Flight,
    /// The index of its round.
    pub round: usize,
    /// How much of its flight time is over, from 0 to 1.
    pub progress: f64,
    /// The progress that it had made before the reader's latest action. A wall can't stop it any earlier.
    pub head_start: f64,
    /// The part of its life that it is in.
    pub phase: FlightPhase,
}

/// A part of the life of a [`ShownFlight`].
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum FlightPhase {
    /// It is on its way, or has just reached its receiver.
    Flying,
    /// It is only a dot, because it isn't what the reader should look at.
    Minor,
    /// It was handled or lost this many milliseconds of the film ago.
    Ended(f64),
}
