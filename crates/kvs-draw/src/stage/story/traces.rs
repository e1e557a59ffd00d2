//! Selects the messages of a moment: those on their way, and the *traces* of earlier ones.
//!
//! Each direction of a link shows one message, in this order of preference:
//!
//! 1. one that is on its way for a shown request,
//! 2. one that such a request has lost to a fault that lasts,
//! 3. one on the chain of causes from such a request to its reply, or one of the answers that were awaited on that way,
//! 4. the retry with which the sender of a lost one has reached another server,
//! 5. the one that has first brought a server a value that it still has, under the key of such a request.

use std::cmp::Reverse;
use std::iter::successors;

use kvs_explain::rounds::pill_of;
use kvs_layout::cluster::MessageState;
use kvs_player::{FlightPhase, ShownFlight};
use kvs_process::message::Tone;
use kvs_process::model::{Outcome, Write};
use kvs_process::process::NodeId;
use kvs_process::store::invariant::LossReason;
use kvs_process::time::Time;
use kvs_sim::check::AnomalyKind;
use kvs_sim::{Operation, TraceEntry};

use super::person::shown_request;
use super::reply::anomaly_of;
use super::trips::{self, Trip, TripEnd};
use crate::colors::{BAD_HUE, Hue, MUTED_HUE};
use crate::hidden::hides_message;
use crate::stage::detail::WIRED_PEERS_MAX;
use crate::stage::message_words::{hue_of, label_of};
use crate::stage::plot::StoryRun;
use crate::stage::view::ClusterView;

/// How many of the latest trace entries are searched.
const ENTRIES_MAX: usize = 5_000;

/// A message as the picture shows it.
pub(super) struct Trace {
    pub(super) from: NodeId,
    pub(super) to: NodeId,
    pub(super) label: String,
    pub(super) hue: Hue,
    pub(super) state: MessageState,
}

pub(super) fn select(view: &ClusterView<'_>) -> Vec<Trace> {
    // A reader who is the network has all messages in front of her.
    let is_by_hand = view.player.sim().is_by_hand() && !view.options.is_still;
    if is_by_hand || (view.has_traffic() && !view.is_at_stop()) {
        return Vec::new();
    }
    let shown = view.people.iter().filter_map(|person| shown_request(view, *person));
    let mut requests: Vec<&(usize, Operation)> = shown.collect();
    requests.sort_by_key(|(number, _)| Reverse(*number));
    let Some((_, newest)) = requests.first().copied() else {
        return Vec::new();
    };
    let mut trips = trips::read(searched_entries(view, newest));
    if view.config.clients_run_transactions() {
        for (_, operation) in &requests {
            trips::attribute_to(operation, &mut trips);
        }
    }
    let selector = Selector {
        view,
        start: view.options.story_run().map_or(Time::ZERO, StoryRun::start),
        requests,
        trips,
    };

    if view.has_traffic() {
        // Among so many requests, only the way of this one tells anything.
        let mut chain = selector.chain_of(newest);
        chain.retain(|trip| selector.is_visible(trip));
        return chain.into_iter().map(|trip| selector.trace_of(trip, &[])).collect();
    }

    let changes = selector.changes();
    let mut candidates = selector.on_their_way();
    let lost = selector.lost();
    candidates.extend(&lost);
    selector.add_chains(&mut candidates, &changes);
    candidates.extend(lost.iter().filter_map(|trip| selector.detour_of(trip)));
    candidates.extend(&changes);
    let mut chosen: Vec<&Trip<'_>> = Vec::new();
    for trip in candidates {
        if selector.is_visible(trip) && !chosen.iter().any(|other| other.has_way_of(trip)) {
            chosen.push(trip);
        }
    }
    if !view.options.is_still {
        let busy = busy_links(view, &chosen);
        // Free play has no story that such a trace would explain.
        chosen.retain(|trip| view.options.is_scene || !selector.precedes_fault(trip));
        chosen.retain(|trip| !busy.iter().any(|[one, other]| trip.joins(*one) && trip.joins(*other)));
    }
    let trace_of = |trip: &&Trip<'_>| {
        let mut trace = selector.trace_of(trip, &changes);
        // The parts of a request to several servers share a door. Her card says what she has asked for.
        let is_part = !view.config.is_server(trip.from) && chosen.iter().any(|other| other.is_copy_of(trip));
        if is_part && trip.has_arrived() {
            trace.label.clear();
        }
        trace
    };
    chosen.iter().map(trace_of).collect()
}

/// Returns the latest entries of the trace. Traffic soon buries the `newest` request, so then they begin with its call.
fn searched_entries<'a>(view: &ClusterView<'a>, newest: &Operation) -> &'a [TraceEntry] {
    let trace = view.player.trace();
    let first = if view.has_traffic() {
        trace.partition_point(|entry| entry.time < newest.called)
    } else {
        trace.len().saturating_sub(ENTRIES_MAX)
    };
    &trace[first..trace.len().min(first + ENTRIES_MAX)]
}

/// Returns the links on which a pill moves. Their traces give way to it.
fn busy_links(view: &ClusterView<'_>, chosen: &[&Trip<'_>]) -> Vec<[NodeId; 2]> {
    let open = chosen.iter().filter(|trip| trip.end == TripEnd::Open);
    let mut links: Vec<[NodeId; 2]> = open.map(|trip| [trip.from, trip.to]).collect();
    if let Some(followed) = view.player.retimed() {
        let shown = followed.flights().into_iter();
        // A pill that is lost stays at its cross for a while, which isn't the place of its trace.
        let lingers = |shown: &ShownFlight<'_>| shown.flight.loss.is_some() && view.player.is_playing();
        let moving = shown
            .filter(|shown| shown.phase == FlightPhase::Flying || lingers(shown))
            .map(|shown| shown.flight);
        let flights = moving.chain(followed.round().into_iter().flat_map(|round| &round.flights));
        links.extend(flights.map(|flight| [flight.from, flight.to]));
    }
    links
}

struct Selector<'a> {
    view: &'a ClusterView<'a>,
    /// When the setup ends.
    start: Time,
    /// The requests that the people's cards show, newest first, with their numbers in the history.
    requests: Vec<&'a (usize, Operation)>,
    trips: Vec<Trip<'a>>,
}

impl<'a> Selector<'a> {
    /// Once a request has ended, only those of its messages matter that can still arrive.
    fn on_their_way(&self) -> Vec<&Trip<'a>> {
        let world = self.view.world;
        let matters = |trip: &&Trip<'_>| {
            let can_arrive = world.is_up(trip.to) && !world.is_cut(trip.from, trip.to);
            self.request_of(trip)
                .is_some_and(|(_, operation)| can_arrive || operation.ended.is_none())
        };
        let open = self.trips.iter().rev().filter(|trip| trip.end == TripEnd::Open);
        open.filter(matters).collect()
    }

    fn lost(&self) -> Vec<&Trip<'a>> {
        let world = self.view.world;
        let matters = |trip: &&Trip<'_>| match trip.end {
            TripEnd::Open | TripEnd::Arrived(_) => false,
            TripEnd::Lost(_) if self.request_of(trip).is_none() || self.is_needless_retry(trip) => false,
            TripEnd::Lost(_) if self.view.servers.len() > WIRED_PEERS_MAX && self.is_made_up_for(trip) => false,
            TripEnd::Lost(LossReason::Cut) => world.is_cut(trip.from, trip.to),
            TripEnd::Lost(LossReason::Down) => !world.is_up(trip.to),
            TripEnd::Lost(_) => !self.has_arrived_anyway(trip),
        };
        // Of the messages that a request has lost on a link, the first says most about it.
        let mut lost: Vec<&Trip<'a>> = self.trips.iter().filter(matters).collect();
        lost.sort_by_cached_key(|trip| Reverse(self.request_of(trip).map(|(number, _)| *number)));
        lost
    }

    /// Returns the retry with which the sender of a lost message has reached another server instead.
    fn detour_of(&self, lost: &Trip<'a>) -> Option<&Trip<'a>> {
        let mut arrived = self.trips.iter().filter(|trip| trip.has_arrived());
        arrived.find(|trip| trip.is_retry_of(lost) && !trip.message.is_periodic())
    }

    /// Whether a copy of a lost message has arrived over the same link.
    fn has_arrived_anyway(&self, lost: &Trip<'a>) -> bool {
        let mut arrived = self.trips.iter().filter(|trip| trip.has_arrived());
        arrived.any(|trip| trip.has_way_of(lost) && trip.message == lost.message)
    }

    /// Whether the receiver of a lost write has got it from another server. Where links share lanes, a cross at its
    /// door would seem to end that other way.
    fn is_made_up_for(&self, lost: &Trip<'a>) -> bool {
        let mut arrived = self
            .trips
            .iter()
            .filter(|trip| trip.has_arrived() && trip.to == lost.to);
        let write = self.carried_by(lost);
        write.is_some() && arrived.any(|trip| trip.from != lost.from && self.carried_by(trip) == write)
    }

    /// Whether a lost message is a client's retry at another server, after an earlier attempt had arrived.
    fn is_needless_retry(&self, lost: &Trip<'_>) -> bool {
        let mut earlier = self.trips.iter().take_while(|trip| trip.id != lost.id);
        let is_same_request = |trip: &Trip<'_>| trip.from == lost.from && trip.request == lost.request;
        !self.view.config.is_server(lost.from)
            && earlier.any(|trip| is_same_request(trip) && trip.to != lost.to && trip.has_arrived())
    }

    /// A chain keeps only its person's own messages if another request has taken one of its links, because half of it
    /// would seem to be a part of that request. So it does if a newer chain leads from server to server.
    fn add_chains<'b>(&'b self, chosen: &mut Vec<&'b Trip<'a>>, changes: &[&Trip<'a>]) {
        // A story of transactions isn't about the replication below them.
        let mut is_crowded = self.view.config.clients_run_transactions();
        for (number, operation) in &self.requests {
            if operation.is_answered_by(self.start) {
                continue;
            }
            let is_foreign = |other: &&&Trip<'_>| self.request_of(other).is_none_or(|(own, _)| own != number);
            let is_taken = |trip: &&Trip<'a>| chosen.iter().filter(is_foreign).any(|other| other.has_way_of(trip));
            let mut chain = self.chain_of(operation);
            // An answer such as "has no value" would contradict the card that has got one since.
            chain.retain(|trip| !changes.iter().any(|change| change.follows_on_link(trip)));
            if is_crowded || chain.iter().any(is_taken) {
                chain.retain(|trip| trip.joins(operation.client()));
            }
            // In free play, an older chain would seem to be that of the request which is still on its way.
            let is_open = operation.ended.is_none() && !self.view.options.is_scene;
            is_crowded |= is_open || chain.iter().any(|trip| !trip.joins(operation.client()));
            chosen.extend(chain);
        }
    }

    /// Returns the trips that have led to a request's reply, in their order, beginning with the request itself.
    fn chain_of(&self, operation: &Operation) -> Vec<&Trip<'a>> {
        let is_part = |trip: &&Trip<'_>| trip.request == Some(operation.id) && trip.has_arrived();
        let parts = || self.trips.iter().filter(is_part);
        let client = operation.client();
        // A reply after the timeout is no reply for her.
        let has_reply = matches!(&operation.ended, Some(ended) if matches!(ended.outcome, Outcome::Ok(_)));
        let reply = parts().rfind(|trip| has_reply && trip.to == client);
        let mut chain = Vec::new();
        // Earlier attempts, which may have led to a redirect, aren't part of it.
        for trip in successors(reply, |trip| self.trips.get(trip.cause?)).filter(is_part) {
            chain.push(trip);
            if trip.from == client {
                break;
            }
        }
        if chain.last().is_none_or(|first| first.from != client) {
            chain.extend(parts().rfind(|trip| trip.from == client));
        }
        chain.reverse();
        let others: Vec<&Trip<'a>> = chain.iter().flat_map(|answer| self.exchanges_beside(answer)).collect();
        [chain, others].concat()
    }

    /// If an answer is to one copy of a broadcast, returns the other copies that were answered by then, each with its
    /// answer. Without them, the last answer would seem to be the only one.
    fn exchanges_beside(&self, answer: &Trip<'a>) -> Vec<&Trip<'a>> {
        let question_of = |answer: &Trip<'_>| {
            let question = self.trips.get(answer.cause?)?;
            (question.from == answer.to).then_some(question)
        };
        let Some(question) = question_of(answer) else {
            return Vec::new();
        };
        let mut exchanges = Vec::new();
        for other in self.trips.iter().filter(|other| other.has_arrived_by(answer)) {
            if let Some(copy) = question_of(other).filter(|copy| copy.is_copy_of(question)) {
                exchanges.extend([copy, other]);
            }
        }
        exchanges
    }

    fn changes(&self) -> Vec<&Trip<'a>> {
        let running = self.view.servers.iter().filter(|id| self.view.world.is_up(**id));
        running.filter_map(|id| self.last_change_of(*id)).collect()
    }

    /// Returns the latest trip from another server that has brought this one a new value, which it still has.
    fn last_change_of(&self, id: NodeId) -> Option<&Trip<'a>> {
        let server = self.view.world.node(id).as_server()?;
        let mut seen: Vec<&Write> = Vec::new();
        let mut change = None;
        for trip in self.trips.iter().filter(|trip| trip.to == id) {
            let (TripEnd::Arrived(at), Some(carried)) = (trip.end, self.carried_by(trip)) else {
                continue;
            };
            let is_subject = |(_, operation): &&(usize, Operation)| operation.op().keys().contains(&carried.key);
            if seen.contains(&carried) || !self.requests.iter().any(is_subject) {
                continue;
            }
            seen.push(carried);
            let stored = server.read(&carried.key);
            let is_kept = carried.is_reflected_in(stored.values().unwrap_or_default());
            if is_kept && at > self.start && self.view.config.is_server(trip.from) {
                change = Some(trip);
            }
        }
        change
    }

    /// Returns the newest write that a trip carries.
    fn carried_by(&self, trip: &Trip<'_>) -> Option<&Write> {
        Some(&self.view.recent_writes.write_in(trip.message)?.write)
    }

    /// Returns the shown request that has caused a trip, or whose write it carries.
    fn request_of(&self, trip: &Trip<'_>) -> Option<&(usize, Operation)> {
        let carried = self.carried_by(trip);
        self.requests.iter().copied().find(|(_, operation)| {
            let is_reaction = trip.request == Some(operation.id) && !trip.message.is_periodic();
            let is_own = |write: &Write| Write::from_op(operation.op(), &write.key).as_ref() == Some(write);
            is_reaction || carried.is_some_and(is_own)
        })
    }

    fn is_visible(&self, trip: &Trip<'_>) -> bool {
        let is_shown = |node| self.view.servers.contains(node) || self.view.people.contains(node);
        // In a larger cluster, the outlines of quorums say which servers have answered.
        let is_outlined = self.view.options.shows_quorums && self.view.servers.len() > WIRED_PEERS_MAX;
        let is_between_servers = self.view.config.is_server(trip.from.max(trip.to));
        trip.from != trip.to
            && !(is_outlined && is_between_servers)
            && is_shown(&trip.from)
            && is_shown(&trip.to)
            && trip.message.is_between_nodes()
            && !hides_message(&self.view.options.hidden, trip.message)
    }

    /// `changes` are the trips that have given the cards their values.
    fn trace_of(&self, trip: &Trip<'_>, changes: &[&Trip<'_>]) -> Trace {
        let state = match trip.end {
            TripEnd::Open => MessageState::Flying,
            TripEnd::Lost(_) => MessageState::Lost,
            TripEnd::Arrived(_) if self.precedes_fault(trip) || self.precedes_change(trip, changes) => {
                MessageState::Outdated
            }
            TripEnd::Arrived(_) => MessageState::Arrived,
        };
        Trace {
            from: trip.from,
            to: trip.to,
            label: label_of(self.view, trip.message),
            hue: self.hue_of(trip),
            state,
        }
    }

    /// Whether a trip that has arrived couldn't be made now.
    fn precedes_fault(&self, trip: &Trip<'_>) -> bool {
        let world = self.view.world;
        trip.has_arrived() && (world.is_cut(trip.from, trip.to) || !world.is_up(trip.from) || !world.is_up(trip.to))
    }

    /// Whether a trip's request had ended before another write changed one of the cards that the trip joins.
    fn precedes_change(&self, trip: &Trip<'_>, changes: &[&Trip<'_>]) -> bool {
        let Some((number, operation)) = self.request_of(trip) else {
            return false;
        };
        let outdates = |change: &&Trip<'_>| {
            let is_later = matches!(change.end, TripEnd::Arrived(at) if operation.is_answered_by(at));
            let is_own = self.request_of(change).is_some_and(|(other, _)| other == number);
            is_later && !is_own && trip.joins(change.to)
        };
        changes.iter().all(|change| change.id != trip.id) && changes.iter().any(outdates)
    }

    fn hue_of(&self, trip: &Trip<'_>) -> Hue {
        let view = self.view;
        let found = trip.message.as_response().and_then(|response| response.result.values());
        let anomaly = self.request_of(trip).and_then(|(number, _)| anomaly_of(view, *number));
        let is_wrong = anomaly == Some(AnomalyKind::WrongAnswer) && found.is_some_and(|values| values.len() <= 1);
        match (hue_of(view, trip.message), trip.request) {
            _ if is_wrong => BAD_HUE,
            (MUTED_HUE, Some(request)) if pill_of(trip.message).tone == Tone::Neutral => {
                view.hue_of(request.client.node)
            }
            (hue, _) => hue,
        }
    }
}
