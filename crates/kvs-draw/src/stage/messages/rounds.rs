//! Places the messages of the rounds that the player follows.

use kvs_explain::rounds::{FlightKind, pill_of};
use kvs_player::{FlightPhase, Followed, RoutedMessage, ShownFlight, VANISHING_MS};

use super::pill::{PillShape, Pills};
use super::sprite::{CROSS_RADIUS, Look, Sprite, State, is_hidden, place_of_loss};
use crate::geometry::Area;
use crate::stage::frame::Frame;
use crate::stage::route::Route;

/// The share of its flight in which a pill speeds up, and again in which it slows down.
const EASING_SHARE: f64 = 0.2;
/// The opacity with which a pill sets off, and the share of its flight in which it becomes opaque.
const FIRST_OPACITY: f64 = 0.6;
const APPEARING_SHARE: f64 = 0.2;
/// A pill that vanishes is gone after this share of the way to its receiver, so that it covers no card.
const FADING_SHARE: f64 = 0.28;
/// The distance from its receiver at which a dot waits for its turn.
const DOORSTEP: f64 = 6.0;
/// The room for the head of an arrow, between a pill and its receiver.
const ARROW_ROOM: f64 = 8.0;
/// A pill stops at its rest unless that lies before this share of its route.
const REST_SHARE_MIN: f64 = 0.45;
/// After this share of its flight, a pill begins to displace the one that rests at its stop.
const DISPLACING_SHARE: f64 = 0.4;

/// A message that is on the stage, with its route. The numbers are distances from its sender.
struct Traveler<'a> {
    shown: ShownFlight<'a>,
    routed: RoutedMessage<'a>,
    pill: PillShape,
    route: Route,
    /// Where the pill is now, if it is still flying.
    place: f64,
    /// Where the pill stops, in front of its receiver or its cross.
    stop: f64,
    /// Where the message is lost, if it is.
    loss: Option<f64>,
}

pub(super) fn sprites<'a>(frame: &Frame<'a>, followed: Followed<'a>, pills: &Pills) -> Vec<Sprite<'a>> {
    let mut flights = followed.flights();
    // Where pills meet, the later one stays. That should be the one that the caption is about, or a hop that goes on.
    flights.sort_by_cached_key(|ShownFlight { flight, round, .. }| {
        let is_named = pill_of(&flight.message).text == followed.episode.rounds[*round].name;
        (*round, is_named || flight.kind == FlightKind::Hop)
    });
    let travelers: Vec<Traveler<'a>> = flights
        .into_iter()
        .filter_map(|shown| Traveler::new(frame, followed, shown, pills))
        .collect();

    let mut sprites = Vec::new();
    for (index, traveler) in travelers.iter().enumerate() {
        // Two arrows on one link wouldn't show which way the latest message goes.
        let is_answered = travelers[index + 1..].iter().any(|later| later.returns(traveler));
        if is_answered && matches!(traveler.shown.phase, FlightPhase::Ended(ms) if ms >= VANISHING_MS) {
            continue;
        }

        // A pill rests at its stop until its round is over, so that a still picture has its words.
        let faded = followed.since_end_of(traveler.shown.round) / VANISHING_MS;
        let displaced = travelers[index + 1..]
            .iter()
            .map(|later| later.displacement_of(traveler));
        sprites.push(traveler.sprite(frame, displaced.fold(faded, f64::max)));
    }
    sprites
}

impl<'a> Traveler<'a> {
    fn new(frame: &Frame<'_>, followed: Followed<'_>, shown: ShownFlight<'a>, pills: &Pills) -> Option<Self> {
        let flight = shown.flight;
        let routed = RoutedMessage {
            id: flight.id,
            from: flight.from,
            to: flight.to,
            message: &flight.message,
            at: flight.sent,
        };
        if is_hidden(frame, routed) {
            return None;
        }
        let pill = pills.get(frame, routed);
        let route = frame.layout.route(flight.from, flight.to)?;

        let length = route.length();
        let first = pill.reach_from_card(&route, 0.0, frame.layout.area_of(flight.from)?);
        let doorstep = pill.reach_from_card(&route, length, frame.layout.area_of(flight.to)?);
        let rest = pill
            .rest
            .map(|rest| route.nearest_to(rest))
            .filter(|rest| *rest > REST_SHARE_MIN * length);
        let last = rest.unwrap_or((length - doorstep - ARROW_ROOM).max(length / 2.0));
        let lead = (longest_copy(frame, followed, shown) - length).max(0.0);
        let place_at = |progress: f64| (first + eased(progress) * (last - first + lead)).min(last);

        // A wall that is drawn behind a pill mustn't pull it back.
        let flown = place_at(shown.head_start);
        let mut loss = flight.loss.map(|reason| place_of_loss(frame, routed, &route, reason));
        if shown.head_start > 0.0 {
            loss = loss.map(|place| place.max(flown));
        }
        let stop = match loss {
            Some(place) => (place - pill.reach(&route, place) - CROSS_RADIUS).max(flown),
            None => last,
        };
        Some(Self {
            shown,
            routed,
            place: place_at(shown.progress).min(stop),
            pill,
            route,
            stop,
            loss,
        })
    }

    fn resting_area(&self) -> Area {
        self.pill.area_on(&self.route, self.stop)
    }

    /// Whether the message is a hop that goes back along the route of an `earlier` one.
    fn returns(&self, earlier: &Self) -> bool {
        let is_opposite = self.routed.from == earlier.routed.to && self.routed.to == earlier.routed.from;
        is_opposite && self.shown.flight.kind == FlightKind::Hop && self.shown.phase != FlightPhase::Minor
    }

    /// Whether the message is lost so near its sender that its pill has no room to rest there.
    fn covers_its_cross(&self) -> bool {
        self.loss
            .is_some_and(|place| self.resting_area().contains(self.route.at(place)))
    }

    /// Returns how far an `earlier` pill has to vanish, from 0 to 1, because this one carries it on or needs its place.
    fn displacement_of(&self, earlier: &Self) -> f64 {
        let ShownFlight { flight, progress, .. } = self.shown;
        if self.shown.phase == FlightPhase::Minor {
            0.0
        } else if flight.kind == FlightKind::Hop && flight.from == earlier.routed.to {
            1.0
        } else if self.resting_area().overlaps(earlier.resting_area()) {
            (progress / DISPLACING_SHARE - 1.0).clamp(0.0, 1.0)
        } else {
            0.0
        }
    }

    /// `yielded` says how far the pill may vanish once its flight has ended, from 0 to 1.
    fn sprite(&self, frame: &Frame<'_>, yielded: f64) -> Sprite<'a> {
        let ShownFlight { flight, progress, .. } = self.shown;
        let length = self.route.length();
        let is_doomed = self.loss.is_some() && flight.end.progress <= frame.view.player.progress();
        let flying = if is_doomed { State::Doomed } else { State::Flying };

        let (distance, look, state) = match self.shown.phase {
            FlightPhase::Minor => (progress * self.loss.unwrap_or(length - DOORSTEP), Look::Dot, flying),
            FlightPhase::Flying => {
                let opacity = FIRST_OPACITY + (1.0 - FIRST_OPACITY) * (progress / APPEARING_SHARE).min(1.0);
                (self.place, Look::Pill(self.pill.clone(), opacity), flying)
            }
            FlightPhase::Ended(ms) => {
                let yielded = if self.covers_its_cross() { 1.0 } else { yielded };
                let gone = (ms / VANISHING_MS).min(yielded).min(1.0);
                let distance = self.stop + gone * (self.loss.unwrap_or(length) - self.stop);
                let state = self.loss.map_or(State::Arrived, State::Lost);
                let opacity = (1.0 - gone / FADING_SHARE).max(0.0);
                (distance, Look::Pill(self.pill.clone(), opacity), state)
            }
        };
        Sprite {
            routed: self.routed,
            route: self.route.clone(),
            distance,
            look,
            state,
        }
    }
}

/// Returns the length of the longest route of a broadcast on shared lanes, and 0 for any other message. All copies have
/// the speed of the fastest, so that they are one pill until their routes part.
fn longest_copy(frame: &Frame<'_>, followed: Followed<'_>, shown: ShownFlight<'_>) -> f64 {
    if shown.flight.kind != FlightKind::Copy || !frame.layout.places.shares_lanes() {
        return 0.0;
    }
    let flights = &followed.episode.rounds[shown.round].flights;
    let copies = flights
        .iter()
        .filter(|other| other.from == shown.flight.from && other.kind == FlightKind::Copy);
    let routes = copies.filter_map(|copy| frame.layout.route(copy.from, copy.to));
    routes.map(|route| route.length()).fold(0.0, f64::max)
}

/// Maps the share of a flight's time to the share of its way: it speeds up, keeps its speed, and slows down.
fn eased(time: f64) -> f64 {
    let ramp = |time: f64| time * time / (2.0 * EASING_SHARE * (1.0 - EASING_SHARE));
    if time < EASING_SHARE {
        ramp(time)
    } else if time > 1.0 - EASING_SHARE {
        1.0 - ramp(1.0 - time)
    } else {
        (time - EASING_SHARE / 2.0) / (1.0 - EASING_SHARE)
    }
}
