//! The episode that the player follows, as the stage and the panels see it at the current moment.

use kvs_explain::Conclusion;
use kvs_explain::fault::FaultStory;
use kvs_explain::path::RequestPath;
use kvs_explain::rounds::{Episode, Flight, Round, RoundTrigger};
use kvs_process::process::NodeId;
use kvs_process::store::invariant::Sequence;
use kvs_process::time::Time;

use super::film::Film;

/// For how many milliseconds of the film the traces of the last round stay on the stage after its end.
const AFTERGLOW_MS: f64 = 1_200.0;
/// The milliseconds of the film in which a pill vanishes into its receiver, or into its cross.
pub const VANISHING_MS: f64 = 160.0;
/// A message that would cross the stage in fewer milliseconds of the film would only flicker.
const GLIMPSE_MS: f64 = 350.0;

/// How an episode ends.
pub enum Ending {
    /// With the result of the latest request.
    Request(RequestPath),
    /// With what clients can do after the latest fault.
    Fault(FaultStory),
    /// Without a conclusion, as after a new shard map.
    Open,
}

impl Ending {
    /// Returns what the clients get, and why, as far as they can tell themselves.
    pub fn conclusion(&self) -> Conclusion {
        match self {
            Self::Request(path) => path.conclusion.clone(),
            Self::Fault(story) => story.conclusion.clone(),
            Self::Open => Conclusion::default(),
        }
    }

    /// Returns why the store works that way, in its own words. It may be empty.
    pub fn reason(&self) -> &str {
        match self {
            Self::Request(path) => &path.reason,
            Self::Fault(story) => &story.reason,
            Self::Open => "",
        }
    }

    /// Whether the latest request gets no reply, unless something changes.
    pub fn is_stuck(&self) -> bool {
        matches!(self, Self::Request(path) if path.latency().is_none())
    }
}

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

impl<'a> Followed<'a> {
    /// Returns the round that is shown, or `None` after the last one.
    pub fn round(self) -> Option<&'a Round> {
        self.episode.rounds.get(self.round_index)
    }

    /// Returns the headline and the reason of the current round as one text, or the conclusion after the last round.
    pub fn caption(self) -> String {
        match self.round() {
            Some(Round { caption, .. }) if caption.reason.is_empty() => caption.headline.clone(),
            Some(Round { caption, .. }) => format!("{} {}", caption.headline, caption.reason),
            None => self.ending.conclusion().to_string(),
        }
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
