//! Replays a run up to its anomaly, and records what the explanation needs.
//!
//! Experiments need the inputs and the timing, so that they can repeat the run with a changed store. Sentences and
//! pictures need to know which server answered each request, which the clients' history doesn't say.

use alloc::sync::Arc;
use alloc::vec::Vec;

use kvs_process::data::SortedMap;
use kvs_process::message::Message;
use kvs_process::model::{Key, RequestId, Response};
use kvs_process::process::NodeId;
use kvs_process::store::ClusterConfig;
use kvs_process::store::invariant::{Sequence, WorldEvent};
use kvs_process::time::{Span, Time};
use kvs_sim::check::{Anomaly, AnomalyKind, is_write_lost};
use kvs_sim::edit::{Rerun, ScriptStep};
use kvs_sim::world::{Observer, Timing};
use kvs_sim::{Operation, Recording};

/// A run up to an anomaly.
pub(super) struct OriginalRun {
    /// The inputs, in a form that can be applied to a changed run.
    pub(super) steps: Vec<ScriptStep>,
    /// The replayed run, stopped at the moment of the anomaly.
    pub(super) run: Rerun,
    /// The random numbers that the run drew. A replay on a changed store can reuse them to get the same message delays.
    pub(super) timing: Arc<Timing>,
    pub(super) routes: RequestRoutes,
}

impl OriginalRun {
    pub(super) fn new(recording: &Recording, anomaly: &Anomaly) -> Self {
        let mut run = Rerun::new(recording.clone(), Span::ZERO, u64::MAX);
        // `follow_timing` also makes the world record its random draws, which is all we want here. Passing an empty
        // timing leaves the run itself unchanged.
        run.runner.world_mut().follow_timing(Arc::default());

        let mut routes = RequestRoutes {
            servers: recording.config.servers,
            ..RequestRoutes::default()
        };
        let mut steps = Vec::new();
        // Stop right at the anomaly, even if more events or inputs follow at the same instant.
        while !has_happened(&run, anomaly) && run.runner.has_step_by(anomaly.at) {
            if let Some(step) = run.transcribe(&mut routes) {
                steps.push(step);
            }
        }
        if !has_happened(&run, anomaly) {
            run.runner.advance_to(anomaly.at, &mut routes);
        }
        Self {
            timing: run.runner.world_mut().take_timing(),
            steps,
            run,
            routes,
        }
    }

    pub(super) fn config(&self) -> &ClusterConfig {
        self.run.runner.config()
    }

    pub(super) fn operations(&self) -> &[Operation] {
        self.run.operations()
    }
}

fn has_happened(run: &Rerun, anomaly: &Anomaly) -> bool {
    let Some(subject) = run.operations().get(anomaly.subject) else {
        return false;
    };
    if run.world().now() < anomaly.at {
        return false;
    }
    match anomaly.kind {
        AnomalyKind::WrongAnswer => subject.ended.is_some(),
        AnomalyKind::LostWrite => is_write_lost(&run.checked_run(), anomaly.subject),
        // No single step causes a divergence, so the replay continues up to the time of the anomaly.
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

/// A response, with the server that produced it and when. A proxy that forwards the response doesn't count.
#[derive(Clone, Debug)]
pub(super) struct ServerAnswer {
    response: Arc<Response>,
    pub(super) server: NodeId,
    pub(super) at: Time,
}

/// An answer, with the message that brought it to the client.
#[derive(Clone, Debug)]
pub(super) struct ReceivedAnswer {
    pub(super) answer: ServerAnswer,
    pub(super) transit: Transit,
}

/// The arrival of a request at a server.
#[derive(Clone, Copy, Debug)]
pub(super) struct ReceivedRequest {
    pub(super) transit: Transit,
    pub(super) at: Time,
}

/// Observes where the requests of a run go, and where their answers come from.
#[derive(Clone, Debug, Default)]
pub(super) struct RequestRoutes {
    /// The number of servers. They have the lowest node IDs, and the clients follow.
    servers: u32,
    /// The last arrival of each request before its client got an answer.
    pub(super) requests: SortedMap<RequestId, ReceivedRequest>,
    /// The answer that each server has most recently sent or received for each request.
    known: SortedMap<(RequestId, NodeId), ServerAnswer>,
    /// The answers that have been sent but not delivered, by message ID.
    in_flight: SortedMap<Sequence, ServerAnswer>,
    /// The answers that have reached the client of each request.
    received: SortedMap<RequestId, Vec<ReceivedAnswer>>,
}

impl RequestRoutes {
    /// Returns the answer that a client got. If several servers have each answered a part of a read, returns the part
    /// that contains `key`.
    pub(super) fn answer(&self, request: RequestId, key: Option<&Key>) -> Option<&ReceivedAnswer> {
        let parts = self.received.get(&request)?;
        parts
            .iter()
            .rfind(|part| {
                part.answer
                    .response
                    .result
                    .items()
                    .iter()
                    .any(|item| Some(&item.key) == key)
            })
            .or(parts.first())
    }

    fn is_client(&self, node: NodeId) -> bool {
        node.0 >= self.servers
    }

    fn on_sent(&mut self, now: Time, Transit { id, from, .. }: Transit, message: &Message) {
        let Some(response) = message.as_response() else { return };
        // An answer that is forwarded or sent again keeps its original server and time.
        let answer = match self.known.get(&(response.id, from)) {
            Some(known) if known.response == *response => known.clone(),
            _ => ServerAnswer {
                response: response.clone(),
                server: from,
                at: now,
            },
        };
        self.known.insert((response.id, from), answer.clone());
        self.in_flight.insert(id, answer);
    }

    fn on_delivered(&mut self, now: Time, transit: Transit, message: &Message) {
        if let Some(request) = message.as_request()
            && !self.received.contains_key(&request.id)
        {
            self.requests.insert(request.id, ReceivedRequest { transit, at: now });
        }

        let Some(answer) = self.in_flight.remove(&transit.id) else {
            return;
        };
        if self.is_client(transit.to) {
            self.received
                .entry(answer.response.id)
                .or_default()
                .push(ReceivedAnswer { answer, transit });
        } else {
            self.known.insert((answer.response.id, transit.to), answer);
        }
    }
}

impl Observer for RequestRoutes {
    fn on_event(&mut self, now: Time, event: WorldEvent<'_>) {
        match event {
            WorldEvent::Sent {
                id, from, to, message, ..
            } => self.on_sent(now, Transit { id, from, to }, message),
            // A message that is lost as soon as it is sent has no `Sent` event, so record the send here.
            WorldEvent::Lost {
                id, from, to, message, ..
            } if !self.in_flight.contains_key(&id) => {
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
