//! Replays the run up to its anomaly, and keeps what the explanation needs of it.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::RangeInclusive;

use kvs_core::op::{KVSOperation, Key, RequestId};
use kvs_core::process::{Mark, NodeId};
use kvs_core::request::Response;
use kvs_core::server::Node;
use kvs_core::sorted::SortedMap;
use kvs_core::time::{Span, Time};
use kvs_core::transaction::{Action, Timestamp, TransactionOp};

use super::EventKind;
use crate::check::{Anomaly, AnomalyKind, replicas};
use crate::edit::{Rerun, Step, is_open};
use crate::world::{Loss, Moment, Observer, Sequence, Timing, WorldEvent};
use crate::{Input, Recording, Runner};

/// A run up to an anomaly.
pub(super) struct Record {
    /// The inputs. Each request is one of them, even if random traffic made it: that would make other requests in a
    /// changed run. Open traffic doesn't depend on replies, so it stays.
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
        let rules = recording.architecture.options().filter_map(|(option, _)| option.mark).collect();
        let mut seen = Sightings { servers: recording.architecture.servers, rules, ..Sightings::default() };
        let (mut steps, mut ended) = (Vec::new(), Vec::new());
        // Later events and inputs of the same instant don't count.
        while !has_happened(&run, anomaly) && run.runner.has_step_by(anomaly.at) {
            seen.now = run.runner.next_moment().unwrap_or_default();
            let called = run.operations().len();
            match run.transcribe(&mut ended, &mut seen) {
                Some(step) if step.input.makes_requests() && !matches!(step.input, Input::OpenTraffic(_)) => {
                    ended.extend(step.after);
                }
                step => steps.extend(step),
            }
            for (index, operation) in run.operations().iter().enumerate().skip(called).filter(|(_, it)| !is_open(it)) {
                let Some(input) = run.runner.sim().call_of(&operation.request) else { continue };
                // Some operations of transactions end in the step in which they begin.
                let after = ended.extract_if(.., |ended| !run.references[index..].contains(ended)).collect();
                steps.push(Step { at: run.world().moment(), input, after, message: None });
            }
        }
        if !has_happened(&run, anomaly) {
            run.runner.advance_to(anomaly.at, &mut seen);
        }
        Self { timing: run.runner.world_mut().take_timing(), steps, run, seen }
    }

    /// Returns when a server first lost its disk in a period.
    pub(super) fn wipe(&self, node: NodeId, period: RangeInclusive<Moment>) -> Option<Moment> {
        let mut inputs = self.run.runner.inputs().iter();
        inputs.find(|(at, input)| *input == Input::Wipe(node) && period.contains(at)).map(|(at, _)| *at)
    }

    /// Returns an outage as an event, with its moment: that of the lost disk if `is_about_disk`, or else of the crash.
    pub(super) fn down(&self, Outage { node, since, until }: Outage, is_about_disk: bool) -> (Moment, EventKind) {
        let wiped = self.wipe(node, since..=until.unwrap_or(Time::MAX.into()));
        let time = |at: Moment| at.time;
        let kind = EventKind::Down { since: since.time, wiped: wiped.map(time), restart: until.map(time) };
        (wiped.filter(|_| is_about_disk).unwrap_or(since), kind)
    }
}

fn has_happened(run: &Rerun, anomaly: &Anomaly) -> bool {
    let subject = run.operations().get(anomaly.subject).filter(|_| run.world().now() >= anomaly.at);
    subject.is_some_and(|subject| match anomaly.kind {
        AnomalyKind::WrongAnswer => subject.ended.is_some(),
        AnomalyKind::LostWrite => replicas::has_lost(&run.run(), anomaly.subject),
        AnomalyKind::Divergence => false,
    })
}

/// A message on a link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Transit {
    pub(super) id: Sequence,
    pub(super) from: NodeId,
    pub(super) to: NodeId,
}

/// A response, with the server that gave it and when. Proxies only pass it on.
#[derive(Clone, Debug)]
pub(super) struct Answer {
    response: Arc<Response>,
    pub(super) server: NodeId,
    pub(super) at: Moment,
}

/// A period in which a server was down. A start that it refused doesn't end it.
#[derive(Clone, Copy, Debug)]
pub(super) struct Outage {
    pub(super) node: NodeId,
    pub(super) since: Moment,
    pub(super) until: Option<Moment>,
}

/// A step in which a node acted without a safety rule.
#[derive(Clone, Copy, Debug)]
pub(super) struct Lapse {
    pub(super) at: Moment,
    pub(super) node: NodeId,
    pub(super) mark: Mark,
    /// The number that the mark is about, such as that of a request.
    pub(super) subject: u64,
}

/// The events of a run that can be evidence.
#[derive(Clone, Debug, Default)]
pub(super) struct Sightings {
    servers: u32,
    /// The marks of the store's safety rules.
    rules: Vec<Mark>,
    /// The moment of the event in progress.
    now: Moment,
    /// By request: the last message that brought it from its client to a server.
    pub(super) requests: SortedMap<RequestId, Transit>,
    /// By request and server: the answer that the server knows.
    known: SortedMap<(RequestId, NodeId), Answer>,
    in_flight: SortedMap<Sequence, Answer>,
    /// By request: the answers that reached its client.
    received: SortedMap<RequestId, Vec<(Answer, Transit)>>,
    pub(super) losses: Vec<(Time, Transit, Loss)>,
    /// The reads of transactions that reached a server, with the timestamps as of which they read.
    pub(super) snapshot_reads: Vec<(Moment, Transit, Key, Timestamp)>,
    /// The replies that were lost, as indices into `losses`.
    pub(super) lost_replies: Vec<(RequestId, usize)>,
    pub(super) lapses: Vec<Lapse>,
    pub(super) outages: Vec<Outage>,
}

impl Sightings {
    /// Watches a run up to an instant, without the moments of its events.
    pub(super) fn of(recording: &Recording, until: Time) -> Self {
        let mut seen = Self { servers: recording.architecture.servers, ..Self::default() };
        Runner::new(recording.clone(), &mut seen).advance_to(until, &mut seen);
        seen
    }

    /// Returns when a node last restarted before a moment.
    pub(super) fn restart(&self, node: NodeId, at: Moment) -> Option<Moment> {
        self.outages
            .iter()
            .rev()
            .filter(|outage| outage.node == node)
            .find_map(|outage| outage.until.filter(|end| *end <= at))
    }

    /// Returns the outage of a node at a moment.
    pub(super) fn outage(&self, node: NodeId, at: Moment) -> Option<Outage> {
        let last = self.outages.iter().rfind(|outage| outage.node == node && outage.since <= at)?;
        last.until.is_none_or(|until| at <= until).then_some(*last)
    }

    /// Returns the answer to a request, with the message that brought it to the client. The keys of one read can come
    /// from several servers: then returns the answer that has `key`.
    pub(super) fn answer(&self, request: RequestId, key: Option<&Key>) -> Option<&(Answer, Transit)> {
        let received = self.received.get(&request)?;
        let has_key = |answer: &Answer| answer.response.result.items().iter().any(|item| Some(&item.key) == key);
        received.iter().rfind(|(answer, _)| has_key(answer)).or(received.first())
    }
}

impl Observer<Node> for Sightings {
    fn saw(&mut self, now: Time, event: WorldEvent<'_, Node>) {
        match event {
            WorldEvent::Sent { id, from, to, message, .. } | WorldEvent::Lost { id, from, to, message, .. } => {
                if let WorldEvent::Lost { why, .. } = event {
                    self.lost_replies.extend(message.as_response().map(|response| (response.id, self.losses.len())));
                    self.losses.push((now, Transit { id, from, to }, why));
                }
                let Some(response) = message.as_response().filter(|_| self.in_flight.get(&id).is_none()) else {
                    return;
                };
                // A server that forwards an answer, or sends it again, has not given another one.
                let known = self.known.get(&(response.id, from)).filter(|known| known.response == *response).cloned();
                let answer = known.unwrap_or_else(|| Answer { response: response.clone(), server: from, at: self.now });
                self.known.insert((response.id, from), answer.clone());
                self.in_flight.insert(id, answer);
            }
            WorldEvent::Delivered { id, from, to, message } => {
                let transit = Transit { id, from, to };
                if let Some(request) = message.as_request().filter(|request| !self.received.contains_key(&request.id)) {
                    self.requests.insert(request.id, transit);
                }
                if let Some(KVSOperation::Transaction(TransactionOp::Command(command))) =
                    message.as_request().map(|it| &it.op)
                    && command.action == Action::Read
                {
                    self.snapshot_reads.push((self.now, transit, command.key.clone(), command.start));
                }
                match self.in_flight.remove(&id) {
                    Some(answer) if to.0 < self.servers => _ = self.known.insert((answer.response.id, to), answer),
                    Some(answer) => self.received.entry(answer.response.id).or_default().push((answer, transit)),
                    None => {}
                }
            }
            WorldEvent::Crashed { node } => {
                self.known.retain(|(_, server), _| *server != node);
                match self.outages.iter_mut().rfind(|outage| outage.node == node) {
                    Some(last) if last.until.is_none_or(|until| until.time == now) => last.until = None,
                    _ => self.outages.push(Outage { node, since: self.now, until: None }),
                }
            }
            WorldEvent::Booted { node } => {
                if let Some(last) = self.outages.iter_mut().rfind(|outage| outage.node == node) {
                    last.until.get_or_insert(self.now);
                }
            }
            WorldEvent::Marked { node, mark, subject } if self.rules.contains(&mark) => {
                self.lapses.push(Lapse { at: self.now, node, mark, subject });
            }
            _ => {}
        }
    }
}
