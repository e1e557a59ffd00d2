//! Reads the trips of messages from a run's trace, each with the one that has caused it.

use std::collections::BTreeMap;

use kvs_process::message::Message;
use kvs_process::model::RequestId;
use kvs_process::process::NodeId;
use kvs_process::store::invariant::{LossReason, Sequence};
use kvs_process::time::Time;
use kvs_sim::{Operation, TraceEntry, TraceEvent};

/// A message's trip through the network.
pub(super) struct Trip<'a> {
    pub(super) id: Sequence,
    pub(super) from: NodeId,
    pub(super) to: NodeId,
    pub(super) message: &'a Message,
    began: Time,
    /// The index of the trip to whose arrival this one is a reaction.
    pub(super) cause: Option<usize>,
    /// The request with which the chain of causes begins.
    pub(super) request: Option<RequestId>,
    pub(super) end: TripEnd,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum TripEnd {
    Open,
    Arrived(Time),
    Lost(LossReason),
}

impl Trip<'_> {
    pub(super) fn has_arrived(&self) -> bool {
        matches!(self.end, TripEnd::Arrived(_))
    }

    /// Whether both have arrived, and this one not after the `other`.
    pub(super) fn has_arrived_by(&self, other: &Self) -> bool {
        matches!((self.end, other.end), (TripEnd::Arrived(own), TripEnd::Arrived(others)) if own <= others)
    }

    /// Whether both have left a node together, for the same request, and to different receivers.
    pub(super) fn is_copy_of(&self, other: &Self) -> bool {
        self.from == other.from && self.began == other.began && self.request == other.request && self.to != other.to
    }

    /// Whether this trip carries the message of an `earlier` one from the same sender to another receiver.
    pub(super) fn is_retry_of(&self, earlier: &Self) -> bool {
        self.from == earlier.from
            && self.to != earlier.to
            && self.began > earlier.began
            && self.message == earlier.message
    }

    pub(super) fn has_way_of(&self, other: &Self) -> bool {
        self.from == other.from && self.to == other.to
    }

    /// Whether this trip began after another, and joins the same two nodes.
    pub(super) fn follows_on_link(&self, other: &Self) -> bool {
        self.began > other.began && self.joins(other.from) && self.joins(other.to)
    }

    pub(super) fn joins(&self, node: NodeId) -> bool {
        self.from == node || self.to == node
    }
}

/// Returns the trips in the order in which they begin.
pub(super) fn read(entries: &[TraceEntry]) -> Vec<Trip<'_>> {
    let mut log = TripLog::default();
    for entry in entries {
        log.add(entry);
    }
    log.trips
}

/// A client who runs her own transactions makes several requests for one operation. This counts them all as her
/// latest `operation`, from its call on.
pub(super) fn attribute_to(operation: &Operation, trips: &mut [Trip<'_>]) {
    for trip in trips.iter_mut().filter(|trip| trip.began >= operation.called) {
        if trip
            .request
            .is_some_and(|request| request.client.node == operation.client())
        {
            trip.request = Some(operation.id);
        }
    }
}

#[derive(Default)]
struct TripLog<'a> {
    now: Time,
    trips: Vec<Trip<'a>>,
    by_id: BTreeMap<Sequence, usize>,
    /// The trip whose arrival the current step handles.
    cause: Option<usize>,
    /// The last trip to each node that isn't routine. A message that has waited for the disk counts as its reaction.
    last_arrivals: BTreeMap<NodeId, usize>,
}

impl<'a> TripLog<'a> {
    fn add(&mut self, entry: &'a TraceEntry) {
        self.now = entry.time;
        match &entry.event {
            TraceEvent::Sent {
                id, from, to, message, ..
            } => self.record(*id, *from, *to, message, TripEnd::Open),
            TraceEvent::Lost {
                id,
                from,
                to,
                message,
                why,
            } => self.record(*id, *from, *to, message, TripEnd::Lost(*why)),
            TraceEvent::Delivered { id, from, to, message } => {
                self.cause = None;
                self.record(*id, *from, *to, message, TripEnd::Arrived(entry.time));
                self.cause = self.by_id.get(id).copied();
                if !message.is_periodic() {
                    self.last_arrivals.extend(self.cause.map(|trip| (*to, trip)));
                }
            }
            TraceEvent::Synced { node } => self.cause = self.last_arrivals.get(node).copied(),
            TraceEvent::ToOutside { .. } | TraceEvent::Marked { .. } => {}
            _ => self.cause = None,
        }
    }

    /// A message on a cut link is lost without having been sent, and a held one is sent twice.
    fn record(&mut self, id: Sequence, from: NodeId, to: NodeId, message: &'a Message, end: TripEnd) {
        if let Some(known) = self.by_id.get(&id) {
            self.trips[*known].end = end;
            return;
        }
        let own = message.as_request().map(|request| request.id);
        let answered = message.as_response().map(|response| response.id);
        self.by_id.insert(id, self.trips.len());
        self.trips.push(Trip {
            id,
            from,
            to,
            message,
            began: self.now,
            cause: self.cause,
            request: own.or(answered).or_else(|| self.trips[self.cause?].request),
            end,
        });
    }
}
