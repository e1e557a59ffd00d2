//! The episode that the player follows, as the stage and the panels see it at the current moment.

use kvs_explain::lesson::Ending;
use kvs_explain::rounds::{Episode, Flight, Round, RoundTrigger};
use kvs_process::process::NodeId;
use kvs_process::store::invariant::Sequence;
use kvs_process::time::Time;

use super::film::Film;
use super::shown_flight::{FlightPhase, ShownFlight};

/// For how many milliseconds of the film the traces of the last round stay on the stage after its end.
const AFTERGLOW_MS: f64 = 1_200.0;
/// The milliseconds of the film in which a pill vanishes into its receiver, or into its cross.
pub const VANISHING_MS: f64 = 160.0;
/// A message that would cross the stage in fewer milliseconds of the film would only flicker.
const GLIMPSE_MS: f64 = 350.0;

/// The episode that the player follows.
#[derive(Clone, Copy)]
pub struct Followed<'a> {
    /// All rounds, including those that are still to come.
    pub episode: &'a Episode,
    /// The conclusion that follows the last round.
    pub ending: &'a Ending,
    /// The index of the current round. After the last one, it equals their number, and the ending is shown.
    pub round_index: usize,
    pub(super) film: &'a Film,
    pub(super) position: f64,
}

impl<'a> Followed<'a> {
    /// Returns the round that is shown, or `None` after the last one.
    pub fn round(self) -> Option<&'a Round> {
        self.episode.rounds.get(self.round_index)
    }

    /// Returns the number of rounds that have been played to their end.
    pub fn rounds_done(self) -> usize {
        let is_over = self.round().is_some() && self.position >= self.film.end_of(self.round_index) - 1.0;
        self.round_index + usize::from(is_over)
    }

    /// Returns the round that Next plays. That is the rest of the current one after a pause, but not while it plays.
    pub fn next_round(self, is_playing: bool) -> usize {
        if is_playing {
            self.round_index + 1
        } else {
            self.rounds_done()
        }
    }

    /// Iterates over the instants at which each round is complete, followed by the one at which the ending begins.
    pub fn stops(self) -> impl Iterator<Item = Time> {
        let ends = (0..self.episode.rounds.len()).map(|round| self.film.end_of(round));
        ends.chain([self.film.length]).map(|end| self.film.time_at(end))
    }

    /// Returns the index of the round whose traces are on the stage. The last round lingers for a moment, or for as
    /// long as its request is stuck.
    pub fn round_on_stage(self) -> Option<usize> {
        if self.round().is_some() {
            return Some(self.round_index);
        }
        let lingers = self.position < self.film.length + AFTERGLOW_MS || self.ending.is_stuck();
        if lingers { self.round_index.checked_sub(1) } else { None }
    }

    /// Returns for how many milliseconds of the film a round has been over. That is 0 while it is on the stage.
    pub fn since_end_of(self, round: usize) -> f64 {
        if self.round_on_stage() == Some(round) {
            return 0.0;
        }
        (self.position - self.film.start_of(round + 1)).max(0.0)
    }

    /// Whether a round is playing, or its traces are about to fade.
    pub(crate) fn is_moving(self) -> bool {
        self.position < self.film.length + AFTERGLOW_MS
    }

    /// Returns the simulated time at which the round on the stage has begun.
    pub fn round_began(self) -> Option<Time> {
        Some(self.film.time_at(self.film.start_of(self.round_on_stage()?)))
    }

    /// Returns the server whose timer runs out in the current round, and how far it has run, from 0 to 1.
    pub fn timeout(self) -> Option<(NodeId, f64)> {
        let RoundTrigger::Timeout(when, server) = self.round()?.trigger else {
            return None;
        };
        let start = self.film.start_of(self.round_index).max(0.0);
        let duration = self.film.position_of(when.time) - start;
        Some((server, ((self.position - start) / duration.max(1.0)).min(1.0)))
    }

    /// Returns the messages of the episode that are on the stage.
    pub fn flights(self) -> Vec<ShownFlight<'a>> {
        let on_stage = self.round_on_stage();
        let mut shown = Vec::new();
        for (round, timings) in self.film.flights.iter().enumerate() {
            for (flight, timing) in self.episode.rounds[round].flights.iter().zip(timings) {
                let is_current = on_stage == Some(round);
                // A request shows at once, so that a reader who has paused the run can decide its fate.
                let trigger = self.episode.rounds[round].trigger;
                let is_ready = is_current && matches!(trigger, RoundTrigger::Action(when) if when.time == flight.sent);
                let phase = if (self.position < timing.leaves && !is_ready) || timing.is_over() {
                    continue;
                } else if self.position >= timing.lands {
                    FlightPhase::Ended(self.position - timing.lands)
                } else if timing.is_minor || (self.position >= timing.arrives && !is_current) {
                    FlightPhase::Minor
                } else {
                    FlightPhase::Flying
                };

                let is_gone = match phase {
                    FlightPhase::Ended(ms) => timing.is_minor || ms.min(self.since_end_of(round)) >= VANISHING_MS,
                    FlightPhase::Minor => timing.lands - timing.leaves < GLIMPSE_MS,
                    FlightPhase::Flying => false,
                };
                if !is_gone {
                    shown.push(ShownFlight {
                        flight,
                        round,
                        progress: timing.progress(self.position),
                        head_start: timing.head_start,
                        phase,
                    });
                }
            }
        }
        shown
    }

    /// Returns the message of the episode that has this ID.
    pub fn flight(self, id: Sequence) -> Option<&'a Flight> {
        let mut flights = self.episode.rounds.iter().flat_map(|round| &round.flights);
        flights.find(|flight| flight.id == id)
    }

    /// Returns how far a message outside of all rounds has come, from 0 to 1, or `None` if it is too quick to be seen.
    pub fn progress_between(self, sent: Time, due: Time) -> Option<f64> {
        let leaves = self.film.position_of(sent);
        let duration = self.film.position_of(due) - leaves;
        (duration >= GLIMPSE_MS).then(|| ((self.position - leaves) / duration).clamp(0.0, 1.0))
    }
}
