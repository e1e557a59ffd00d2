//! Replays the run up to its anomaly, and keeps what the explanation needs of it.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::message::Message;
use kvs_process::model::{Key, RequestId, Response};
use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::{Sequence, WorldEvent};
use kvs_process::time::{Span, Time};

use crate::check::{Anomaly, AnomalyKind, replicas};
use crate::edit::{Rerun, Step};
use crate::world::{Observer, Timing};
use crate::{Operation, Recording};

/// A run up to an anomaly.
pub(super) struct Record {
    /// The inputs.
    pub(super) steps: Vec<Step>,
    /// The run at the anomaly.
    pub(super) run: Rerun,
    pub(super) timing: Arc<Timing>,
    pub(super) seen: Sightings,
}

impl Record {
    pub(super) fn new(recording: &Recording, anomaly: &Anomaly) -> Self {
        let mut run = Rerun::new(recording.clone(), Span::ZERO, u64::MAX);
        run.runner.world_mut().follow_timing(Arc::default());
        let mut seen = Sightings { servers: recording.config.servers, ..Sightings::default() };
        let (mut steps, mut ended) = (Vec::new(), Vec::new());
        // Later events and inputs of the same instant don't count.
        while !has_happened(&run, anomaly) && run.runner.has_step_by(anomaly.at) {
            steps.extend(run.transcribe(&mut ended, &mut seen));
        }
        if !has_happened(&run, anomaly) {
            run.runner.advance_to(anomaly.at, &mut seen);
        }
        Self { timing: run.runner.world_mut().take_timing(), steps, run, seen }
    }

    pub(super) fn config(&self) -> &ClusterConfig {
        self.run.runner.config()
    }

    pub(super) fn operations(&self) -> &[Operation] {
        self.run.operations()
    }
}

fn has_happened(run: &Rerun, anomaly: &Anomaly) -> bool {
    let Some(subject) = run.operations().get(anomaly.subject) else { return false };
    run.world().now() >= anomaly.at
        && match anomaly.kind {
            AnomalyKind::WrongAnswer => subject.ended.is_some(),
            AnomalyKind::LostWrite => replicas::has_lost(&run.run(), anomaly.subject),
            AnomalyKind::Divergence => false,
        }
}

/// A message on a link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Transit {
    id: Sequence,
    pub(super) from: NodeId,
    pub(super) to: NodeId,
}

/// A response, with the server that gave it and when. Proxies only pass it on.
#[derive(Clone, Debug)]
pub(super) struct Answer {
    response: Arc<Response>,
    pub(super) server: NodeId,
    pub(super) at: Time,
}

/// The requests and replies of a run.
#[derive(Clone, Debug, Default)]
pub(super) struct Sightings {
    servers: u32,
    /// By request: the last message that brought it from its client to a server, and when.
    pub(super) requests: SortedMap<RequestId, (Transit, Time)>,
    /// By request and server: the answer that the server knows.
    known: SortedMap<(RequestId, NodeId), Answer>,
    in_flight: SortedMap<Sequence, Answer>,
    /// By request: the answers that reached its client.
    received: SortedMap<RequestId, Vec<(Answer, Transit)>>,
}

impl Sightings {
    /// Returns the answer to a request, with the message that brought it to the client. The keys of one read can come
    /// from several servers: then returns the answer that has `key`.
    pub(super) fn answer(&self, request: RequestId, key: Option<&Key>) -> Option<&(Answer, Transit)> {
        let received = self.received.get(&request)?;
        let has_key = |answer: &Answer| answer.response.result.items().iter().any(|item| Some(&item.key) == key);
        received.iter().rfind(|(answer, _)| has_key(answer)).or(received.first())
    }

    fn is_client(&self, node: NodeId) -> bool {
        node.0 >= self.servers
    }

    fn on_sent(&mut self, now: Time, Transit { id, from, .. }: Transit, message: &Message) {
        let Some(response) = message.as_response() else { return };
        // A server that forwards an answer, or sends it again, has not given another one.
        let answer = match self.known.get(&(response.id, from)) {
            Some(known) if known.response == *response => known.clone(),
            _ => Answer { response: response.clone(), server: from, at: now },
        };
        self.known.insert((response.id, from), answer.clone());
        self.in_flight.insert(id, answer);
    }

    fn on_delivered(&mut self, now: Time, transit: Transit, message: &Message) {
        if let Some(request) = message.as_request()
            && !self.received.contains_key(&request.id)
        {
            self.requests.insert(request.id, (transit, now));
        }
        let Some(answer) = self.in_flight.remove(&transit.id) else { return };
        if self.is_client(transit.to) {
            self.received.entry(answer.response.id).or_default().push((answer, transit));
        } else {
            self.known.insert((answer.response.id, transit.to), answer);
        }
    }
}

impl Observer for Sightings {
    fn saw(&mut self, now: Time, event: WorldEvent<'_>) {
        match event {
            WorldEvent::Sent { id, from, to, message, .. } => self.on_sent(now, Transit { id, from, to }, message),
            // A message that is lost at once has no event for its sending.
            WorldEvent::Lost { id, from, to, message, .. } if !self.in_flight.contains_key(&id) => {
                self.on_sent(now, Transit { id, from, to }, message);
            }
            WorldEvent::Delivered { id, from, to, message } => {
                self.on_delivered(now, Transit { id, from, to }, message);
            }
            WorldEvent::Crashed { node } => self.known.retain(|(_, server), _| *server != node),
            _ => {}
        }
    }
}
