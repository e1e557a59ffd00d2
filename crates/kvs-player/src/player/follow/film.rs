//! Decides when each round and each message of an [`Episode`] is on the screen.
//!
//! A simulated message takes some milliseconds, and messages of different rounds overlap. A [`Film`] stretches that to
//! a pace that a person can follow. It never reorders events: it only maps simulated time to *film time*, which is in
//! milliseconds at the default speed. So the cards always show a moment that has existed.
//!
//! Only flights are retimed. A message leaves when its round begins, and waits at its receiver for its real turn.

use kvs_explain::When;
use kvs_explain::rounds::{Episode, Flight, FlightKind, Round, RoundTrigger};
use kvs_process::process::NodeId;
use kvs_process::time::{Span, Time};

use super::shown_flight::{FlightPhase, ShownFlight};

/// The time between the beginning of a round and the departure of its messages.
const LEAD_MS: f64 = 100.0;
const FLIGHT_MS: f64 = 850.0;
/// The time of a flight that only passes something on.
const HOP_MS: f64 = 560.0;
/// The least time between two arrivals.
const ARRIVAL_GAP_MS: f64 = 100.0;
/// The least time between two arrivals at one node, so that replies form a line.
const QUEUE_GAP_MS: f64 = 300.0;
/// How long a round goes on after a card has changed.
const CHANGE_MS: f64 = 550.0;
/// How long a round goes on after the answer that fills a tally.
const DECISION_MS: f64 = 1_000.0;
/// How long a round goes on after a fault, or after a message is lost.
const FAULT_MS: f64 = 1_100.0;
/// How long a timer is shown running out.
const TIMEOUT_MS: f64 = 1_000.0;
/// How long any round goes on after its last event.
const REST_MS: f64 = 150.0;
const READING_MS_PER_WORD: f64 = 210.0;
/// The time in which the reader looks up from the stage to a new caption.
const GLANCE_MS: f64 = 250.0;
/// A wait between two rounds plays at most this many times faster than real time, so that the reader can still act.
const SPEEDUP_MAX: f64 = 2.0;
/// The simulated time that passes between the last event of an episode and the end of its film.
const TAIL: Span = Span::from_ms(20);
/// The smallest unit of simulated time.
const TICK: Span = Span::from_us(1);
/// A film time that is too short to be seen, and far above any rounding error.
const INSTANT_MS: f64 = 1e-4;

/// The film time of everything that is over when a film begins.
const PAST: f64 = f64::NEG_INFINITY;

/// The timing of an episode, from some moment on.
pub(super) struct Film {
    /// The first step that the film shows.
    pub(super) from: When,
    clock: Clock,
    /// When each round begins.
    starts: Vec<f64>,
    /// The timing of each flight of each round.
    pub(super) flights: Vec<Vec<FlightTiming>>,
    pub(super) length: f64,
}

/// When a message is on the screen.
#[derive(Clone, Copy)]
pub(super) struct FlightTiming {
    pub(super) leaves: f64,
    /// When it reaches its receiver, or the place where it is lost.
    pub(super) arrives: f64,
    /// When its receiver handles it.
    pub(super) lands: f64,
    /// The fraction of its way that it has behind it when it leaves. That is more than 0 if an earlier film of the same
    /// run has already shown its departure.
    pub(super) head_start: f64,
    /// Whether it has no time of its own, and is only a dot.
    pub(super) is_minor: bool,
}

impl FlightTiming {
    const OVER: Self = Self::new(PAST, 0.0);

    /// Whether the message has ended before the film begins.
    pub(super) fn is_over(&self) -> bool {
        self.leaves == PAST
    }

    const fn new(leaves: f64, duration: f64) -> Self {
        Self {
            leaves,
            arrives: leaves + duration,
            lands: leaves + duration,
            head_start: 0.0,
            is_minor: false,
        }
    }

    /// Returns the fraction of its way that the message has behind it.
    pub(super) fn progress(&self, position: f64) -> f64 {
        if position >= self.arrives {
            return 1.0;
        }
        let flown = ((position - self.leaves) / (self.arrives - self.leaves)).max(0.0);
        self.head_start + flown * (1.0 - self.head_start)
    }
}

impl Film {
    /// Plans the film of an episode from a step on. The messages that are `shown` at that moment fly on from where
    /// they are. `next_action` is the time of an action that is already recorded, and will replace the episode.
    pub(super) fn plan(episode: &Episode, from: When, shown: &[ShownFlight<'_>], next_action: Option<Time>) -> Self {
        let mut planner = Planner {
            rounds: &episode.rounds,
            from,
            shown,
            next_action,
            clock: Clock::new(from.time),
            starts: Vec::new(),
            flights: Vec::new(),
            busy_until: 0.0,
            last_arrivals: Vec::new(),
        };
        for round in &episode.rounds {
            planner.flights.push(vec![FlightTiming::OVER; round.flights.len()]);
        }
        for cue in cues(&episode.rounds) {
            planner.place(cue);
        }
        planner.finish()
    }

    /// Returns the index of the round that is shown at a position, or the number of rounds after the last one.
    pub(super) fn round_at(&self, position: f64) -> usize {
        if position >= self.length {
            return self.starts.len();
        }
        self.starts
            .partition_point(|start| *start <= position)
            .saturating_sub(1)
    }

    /// Returns the position at which a round begins, or the film's length if there is no such round.
    pub(super) fn start_of(&self, round: usize) -> f64 {
        self.starts.get(round).copied().unwrap_or(self.length)
    }

    /// Returns the last position at which a round is shown.
    pub(super) fn end_of(&self, round: usize) -> f64 {
        self.start_of(round + 1) - INSTANT_MS
    }

    /// Returns the simulated time at a position.
    pub(super) fn time_at(&self, position: f64) -> Time {
        self.clock.time_at(position.min(self.length))
    }

    /// Returns the first position at which the run has reached a time. After its end, the film goes on at the default
    /// speed.
    pub(super) fn position_of(&self, time: Time) -> f64 {
        self.clock.position_of(time)
    }

    /// Returns the position that shows this time, and is nearest to the `wanted` one.
    pub(super) fn position_near(&self, wanted: f64, time: Time) -> f64 {
        let last = self.position_of(time + TICK) - INSTANT_MS;
        wanted.min(last).max(self.position_of(time))
    }
}

/// A piecewise linear map between simulated time and film time. Both only go forward.
struct Clock {
    knots: Vec<Knot>,
}

#[derive(Clone, Copy)]
struct Knot {
    time: Time,
    position: f64,
    /// Whether messages arrive at this time, and nothing else that is shown happens.
    is_arrival: bool,
}

impl Clock {
    fn new(time: Time) -> Self {
        let first = Knot {
            time,
            position: 0.0,
            is_arrival: false,
        };
        Self { knots: vec![first] }
    }

    fn last(&self) -> Knot {
        self.knots[self.knots.len() - 1]
    }

    /// Lets the run reach a time at a position, or as soon after it as possible. Returns that position.
    fn reach(&mut self, time: Time, position: f64, is_arrival: bool) -> f64 {
        let last = self.last();
        let wait_ms = time.since(last.time).as_us() as f64 / 1_000.0 / SPEEDUP_MAX;
        let knot = Knot {
            time: time.max(last.time),
            position: position.max(last.position + wait_ms),
            is_arrival,
        };
        // The events of one instant happen at once, so the cards wait for the last message of that instant.
        if is_arrival && last.is_arrival && knot.time == last.time {
            self.knots.pop();
        }
        self.knots.push(knot);
        knot.position
    }

    fn position_of(&self, time: Time) -> f64 {
        let next = self.knots.partition_point(|knot| knot.time < time);
        let Some(before) = next.checked_sub(1).map(|index| self.knots[index]) else {
            return 0.0;
        };
        let elapsed_us = time.since(before.time).as_us() as f64;
        match self.knots.get(next) {
            Some(after) if after.time == time => after.position,
            Some(after) => {
                let fraction = elapsed_us / after.time.since(before.time).as_us() as f64;
                before.position + fraction * (after.position - before.position)
            }
            None => before.position + elapsed_us / 1_000.0 / crate::Speed::default().factor(),
        }
    }

    fn time_at(&self, position: f64) -> Time {
        let next = self.knots.partition_point(|knot| knot.position <= position);
        let Some(before) = next.checked_sub(1).map(|index| self.knots[index]) else {
            return self.knots[0].time;
        };
        let Some(after) = self.knots.get(next) else {
            return before.time;
        };
        let fraction = (position - before.position) / (after.position - before.position);
        #[expect(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            reason = "a few minutes at most"
        )]
        let elapsed_us = (fraction * after.time.since(before.time).as_us() as f64) as u64;
        before.time + Span::from_us(elapsed_us)
    }
}

/// An event that the film must show.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Cue {
    when: When,
    round: usize,
    /// The index of the flight that ends, or `None` for the trigger of the round.
    flight: Option<usize>,
}

fn cues(rounds: &[Round]) -> Vec<Cue> {
    let mut cues = Vec::new();
    for (round, Round { trigger, flights, .. }) in rounds.iter().enumerate() {
        if let RoundTrigger::Action(when) | RoundTrigger::Timeout(when, _) = *trigger {
            cues.push(Cue {
                when,
                round,
                flight: None,
            });
        }
        for (index, flight) in flights.iter().enumerate() {
            cues.push(Cue {
                when: flight.end,
                round,
                flight: Some(index),
            });
        }
    }
    cues.sort();
    cues
}

/// Gives the cues their film times, one after another.
struct Planner<'a> {
    rounds: &'a [Round],
    from: When,
    shown: &'a [ShownFlight<'a>],
    next_action: Option<Time>,
    clock: Clock,
    starts: Vec<f64>,
    flights: Vec<Vec<FlightTiming>>,
    /// Until when the reader is still looking at the effects of the cues so far.
    busy_until: f64,
    /// When the latest message has arrived at each receiver.
    last_arrivals: Vec<(NodeId, f64)>,
}

impl Planner<'_> {
    fn place(&mut self, cue: Cue) {
        let round = &self.rounds[cue.round];
        if cue.when.progress < self.from.progress {
            return self.place_past(cue);
        }
        let is_new_round = cue.round >= self.starts.len();
        match (cue.flight, round.trigger) {
            (Some(index), _) => {
                if is_new_round {
                    self.begin(cue.round, departure(&round.flights[index]));
                }
                self.flights[cue.round][index] = self.place_flight(&round.flights[index], cue.round);
            }
            (None, RoundTrigger::Timeout(when, _)) => {
                // The last stretch of the timeout passes during its round.
                let remaining = when.time.since(self.clock.last().time).as_us() / 2;
                let remaining_us = remaining.min(Span::from_ms(200).as_us());
                let start = self.begin(cue.round, Time::from_us(when.time.as_us().saturating_sub(remaining_us)));
                self.busy_until = self.clock.reach(when.time, start + TIMEOUT_MS, false) + CHANGE_MS;
            }
            (None, _) => {
                let start = self.begin(cue.round, cue.when.time);
                if round.flights.is_empty() {
                    self.busy_until = self.busy_until.max(start + FAULT_MS);
                }
            }
        }
    }

    /// Skips a cue, except that a lost message may still be on its way to the wall.
    fn place_past(&mut self, cue: Cue) {
        if cue.round >= self.starts.len() {
            self.starts.resize(cue.round + 1, PAST);
        }
        if let Some(index) = cue.flight
            && let Some(timing) = self.resumed(&self.rounds[cue.round].flights[index])
        {
            self.busy_until = self.busy_until.max(timing.arrives);
            self.flights[cue.round][index] = timing;
        }
    }

    /// Begins a round once the one before is over, and the run has reached `time`. Returns when that is.
    fn begin(&mut self, round: usize, time: Time) -> f64 {
        let mut start = self.end_of_latest_round();
        let is_first_action = matches!(self.rounds[round].trigger, RoundTrigger::Action(_))
            && self.starts.last().is_none_or(|latest| *latest == PAST);
        if is_first_action {
            // The reader's action is answered at once, even if other messages are still flying.
            start = 0.0;
        }
        if time > self.clock.last().time {
            start = self.reach_between_rounds(time, start);
        }
        self.starts.resize(round + 1, start);
        self.busy_until = self.busy_until.max(start);
        start
    }

    /// Lets the run reach a time when a round ends at `position`, or as soon after that as possible. A recorded action
    /// on the way waits for that end, so that it doesn't cut the round short. Returns when the time is reached.
    fn reach_between_rounds(&mut self, time: Time, position: f64) -> f64 {
        if let Some(action) = self.next_action
            && self.clock.last().time < action
            && action <= time
        {
            self.clock.reach(action, position, false);
        }
        self.clock.reach(time, position, false)
    }

    fn end_of_latest_round(&self) -> f64 {
        let Some(&start) = self.starts.last() else { return 0.0 };
        let caption = &self.rounds[self.starts.len() - 1].caption;
        let mut words = caption.headline.split(' ').count();
        if caption.is_decisive {
            words += caption.reason.split(' ').count();
        }
        let is_read = start + GLANCE_MS + words as f64 * READING_MS_PER_WORD;
        is_read.max(self.busy_until.max(self.clock.last().position) + REST_MS)
    }

    fn place_flight(&mut self, flight: &Flight, round: usize) -> FlightTiming {
        if self.starts[round] == PAST && self.was_seen_to_fail(flight) {
            return FlightTiming::OVER;
        }
        let is_straggler = round + 1 < self.starts.len();
        let is_unimportant = flight.kind == FlightKind::Extra || (is_straggler && !flight.has_effect);
        if departure(flight) > self.clock.last().time && !is_unimportant {
            let position = self.clock.last().position + ARRIVAL_GAP_MS / 2.0;
            self.clock.reach(departure(flight), position, false);
        }
        let is_sent = flight.sent <= self.clock.last().time;
        let earliest = (self.starts[round].max(0.0) + LEAD_MS).max(self.clock.position_of(flight.sent));
        let mut timing = self
            .resumed(flight)
            .unwrap_or_else(|| FlightTiming::new(earliest, duration(flight)));

        if is_unimportant {
            let fits_into_round = is_sent && self.starts.get(round + 1).is_some_and(|next| timing.arrives <= *next);
            let keeps_label = flight.kind != FlightKind::Extra && (fits_into_round || timing.head_start > 0.0);
            timing.is_minor = !keeps_label;
            if flight.has_effect {
                let position = self.clock.last().position + ARRIVAL_GAP_MS / 2.0;
                let lands = self.clock.reach(flight.end.time, position, true);
                self.busy_until = self.busy_until.max(lands + CHANGE_MS);
            }
        } else if flight.loss.is_some() {
            self.busy_until = self.busy_until.max(timing.arrives + FAULT_MS);
        } else {
            let lands = self.land(flight, timing.arrives);
            // The copies of a broadcast leave together. Any other message leaves just in time, but within its round.
            if flight.kind != FlightKind::Copy && timing.head_start == 0.0 {
                let round_ends = self.starts.get(round + 1).copied().unwrap_or(lands);
                let leaves = (lands.min(round_ends) - duration(flight)).max(timing.leaves);
                timing = FlightTiming::new(leaves, duration(flight));
            }
        }
        timing
    }

    /// Lets the run reach the arrival of a message no sooner than the message has been seen to fly there. Returns when
    /// that is.
    fn land(&mut self, flight: &Flight, arrives: f64) -> f64 {
        let previous = self.last_arrivals.iter().rfind(|(node, _)| *node == flight.to);
        let in_line = previous.map_or(0.0, |(_, position)| position + QUEUE_GAP_MS);
        let wanted = arrives.max(in_line).max(self.clock.last().position + ARRIVAL_GAP_MS);
        let lands = self.clock.reach(flight.end.time, wanted, true);
        self.last_arrivals.push((flight.to, lands));

        let rest = if flight.is_deciding {
            DECISION_MS
        } else if flight.has_effect && flight.kind != FlightKind::Hop {
            CHANGE_MS
        } else {
            0.0
        };
        self.busy_until = self.busy_until.max(lands + rest);
        lands
    }

    /// Whether the earlier film has shown how a message is lost, which it does ahead of the run.
    fn was_seen_to_fail(&self, flight: &Flight) -> bool {
        let is_same_loss = |shown: &ShownFlight<'_>| shown.flight.id == flight.id && shown.flight.loss == flight.loss;
        flight.loss.is_some() && self.shown.iter().any(is_same_loss)
    }

    /// Returns the rest of a flight that is already on the screen.
    fn resumed(&self, flight: &Flight) -> Option<FlightTiming> {
        let shown = self.shown.iter().find(|shown| shown.flight.id == flight.id)?;
        // The action may have moved the wall that a pill was flying to, and the pill would jump with it.
        let flies_on = shown.phase == FlightPhase::Flying && shown.progress > 0.0 && shown.flight.loss.is_none();
        flies_on.then(|| FlightTiming {
            head_start: shown.progress,
            ..FlightTiming::new(0.0, (1.0 - shown.progress) * duration(flight))
        })
    }

    fn finish(mut self) -> Film {
        let is_empty = self.starts.last().is_none_or(|latest| *latest == PAST) && self.clock.knots.len() == 1;
        let mut length = 0.0;
        if !is_empty || self.busy_until > 0.0 {
            length = self.reach_between_rounds(self.clock.last().time + TAIL, self.end_of_latest_round());
        }

        for (round, timings) in self.rounds.iter().zip(&mut self.flights) {
            for (flight, timing) in round.flights.iter().zip(timings) {
                let handled = self.clock.position_of(flight.end.time);
                if timing.is_minor {
                    let leaves = self.clock.position_of(flight.sent).max(timing.leaves);
                    timing.leaves = leaves.max(handled - FLIGHT_MS);
                    timing.arrives = handled.max(timing.leaves);
                }
                if !timing.is_over() {
                    timing.lands = if flight.loss.is_some() {
                        timing.arrives
                    } else {
                        handled.max(timing.arrives)
                    };
                }
            }
        }
        Film {
            from: self.from,
            clock: self.clock,
            starts: self.starts,
            flights: self.flights,
            length,
        }
    }
}

/// Returns the time that the run must have reached for a message to leave. One that is lost as it is sent flies just
/// before that instant, because the reader may have taken down its wall in the same instant.
fn departure(flight: &Flight) -> Time {
    if flight.loss.is_some() && flight.end.time == flight.sent {
        Time::from_us(flight.sent.as_us().saturating_sub(TICK.as_us()))
    } else {
        flight.sent
    }
}

fn duration(flight: &Flight) -> f64 {
    if flight.kind == FlightKind::Hop {
        HOP_MS
    } else {
        FLIGHT_MS
    }
}
